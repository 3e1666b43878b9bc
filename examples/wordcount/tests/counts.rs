//! Checks that the counts are correct even if workers are killed.

use std::{
    collections::BTreeMap,
    fs,
    io::Write,
    process::{Command, Stdio},
    thread,
    time::Duration,
};

/// Returns a text of four parts, with words of varying length, some of which span two parts.
fn text() -> Vec<u8> {
    let mut text = Vec::new();
    let mut seed = 7u64;
    while text.len() < 3 << 20 {
        seed = seed
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        let word = (seed >> 40) % 5000;
        let space = [" ", "\n", "\t  "][(seed >> 60) as usize % 3];
        write!(
            text,
            "{word:x}{}{space}",
            "y".repeat((seed >> 55) as usize % 30)
        )
        .expect("written");
    }
    text
}

/// Kills one worker of the given driver, and returns whether there was one. Workers are not looked
/// up by name, because other drivers may be running.
fn kill_one(driver: u32) -> bool {
    let state = std::env::temp_dir().join(format!("wordcount-{driver}/pods"));
    let pods = fs::read_dir(state).into_iter().flatten().flatten();
    let first = pods
        .filter_map(|pod| fs::read_to_string(pod.path().join("process")).ok())
        .next();
    let pid = first.and_then(|text| {
        Some(
            text.split(['"', ':', ','])
                .find(|part| part.parse::<u32>().is_ok())?
                .to_owned(),
        )
    });
    pid.is_some_and(|pid| {
        let status = Command::new("kill")
            .args(["-KILL", "--", &format!("-{pid}")])
            .status();
        status.is_ok_and(|status| status.success())
    })
}

#[test]
fn counts_are_correct_when_workers_are_killed() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let path = dir.path().join("text");
    let text = text();
    fs::write(&path, &text).expect("written");
    let mut expected: BTreeMap<&[u8], u64> = BTreeMap::new();
    for word in text
        .split(u8::is_ascii_whitespace)
        .filter(|word| !word.is_empty())
    {
        *expected.entry(word).or_default() += 1;
    }
    let driver = Command::new(env!("CARGO_BIN_EXE_wordcount"))
        .arg(&path)
        .args(["--workers", "3"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let driver = driver.expect("the driver starts");
    let id = driver.id();
    thread::spawn(move || {
        let mut remaining = 3;
        while remaining > 0 {
            thread::sleep(Duration::from_millis(10));
            remaining -= u8::from(kill_one(id));
        }
    });
    let output = driver.wait_with_output().expect("the driver exits");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    assert!(
        errors.contains("lost"),
        "no worker was killed in time: {errors}"
    );
    // The workers must have been lost because they were killed, not because they hung.
    assert!(!errors.contains("unhealthy"), "{errors}");
    let lines = output.stdout.split(|byte| *byte == b'\n');
    let counted = lines.filter(|line| !line.is_empty()).map(|line| {
        let line = line.trim_ascii_start();
        let space = line
            .iter()
            .position(|byte| *byte == b' ')
            .expect("a count and a word");
        let count = std::str::from_utf8(&line[..space]).expect("a number");
        (&line[space + 1..], count.parse::<u64>().expect("a number"))
    });
    assert_eq!(counted.collect::<BTreeMap<_, _>>(), expected);
}
