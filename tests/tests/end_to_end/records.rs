//! Replays a run's flight record: unchanged, with one value altered, and truncated.

use crate::TIMEOUT;
use evenkeel_tests::end_to_end::{Command, Fleet, Output, TestEnv};
use serde_json::{Value, json};

async fn replay(fleet: &Fleet, lines: &[String]) -> Output {
    let path = fleet.write("played.jsonl", &lines.join("\n"));
    Command::new().arg("replay").arg(path).run(TIMEOUT).await
}

/// Applies `alter` to the first line that it changes, and asserts that the replay fails at that
/// line or a later one.
async fn assert_alteration_detected(
    fleet: &Fleet,
    lines: &[String],
    what: &str,
    alter: impl Fn(&mut Value) -> bool,
) {
    let mut lines = lines.to_vec();
    let mut found = None;
    for (index, line) in lines.iter_mut().enumerate().skip(1) {
        let mut step: Value = serde_json::from_str(line).expect("JSON");
        if alter(&mut step) {
            *line = step.to_string();
            found = Some(index + 1);
            break;
        }
    }
    let number = found.unwrap_or_else(|| panic!("no line to alter: {what}"));
    let output = replay(fleet, &lines).await;
    let errors = output.errors();
    assert_eq!(
        output.code(),
        Some(1),
        "{what} of line {number}: {}{errors}",
        output.text()
    );
    let reported_line = errors
        .split_once("line ")
        .and_then(|(_, rest)| rest.split(':').next()?.parse::<usize>().ok());
    let reported_line =
        reported_line.unwrap_or_else(|| panic!("{what}: the error names no line: {errors}"));
    assert!(
        reported_line >= number,
        "{what} of line {number} was found in line {reported_line}"
    );
    assert!(
        errors.contains("recorded:") && errors.contains("replayed:"),
        "{errors}"
    );
}

pub async fn flight(env: &mut TestEnv) {
    let fleet = env.fleet("flight").await;
    let file = fleet.file(40, "delete", json!({}));
    let record = fleet.path("flight.jsonl");
    let output = fleet
        .run(&file)
        .args(["--until-converged", "--record"])
        .arg(&record)
        .run(TIMEOUT)
        .await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    let text = std::fs::read_to_string(&record).expect("a record");
    let lines: Vec<String> = text.lines().map(str::to_owned).collect();

    let output = Command::new().arg("replay").arg(&record).run(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    let is_step = |line: &&String| !line.starts_with(r#"{"fleet":"#);
    let steps = lines[1..].iter().filter(is_step).count();
    assert!(steps < lines.len() - 1, "the fleet has lines too");
    assert!(
        output.text().contains(&format!("{steps} steps")),
        "{}",
        output.text()
    );
    assert!(output.err.is_empty(), "{}", output.errors());

    assert_alteration_detected(&fleet, &lines, "a pod's phase", |step| {
        let phase = step.pointer_mut("/input/Watched/event/Seen/phase");
        let Some(phase) = phase.filter(|phase| *phase == "Running") else {
            return false;
        };
        *phase = json!("Failed");
        true
    })
    .await;
    assert_alteration_detected(&fleet, &lines, "the end of the lease", |step| {
        let Some(until) = step.pointer_mut("/input/Lease/Held/until") else {
            return false;
        };
        let at = until.as_u64().expect("a time");
        *until = json!(at + 1);
        true
    })
    .await;
    assert_alteration_detected(&fleet, &lines, "an output", |step| {
        let outputs = step.get_mut("outputs").and_then(Value::as_array_mut);
        outputs.is_some_and(|outputs| outputs.pop().is_some())
    })
    .await;

    // Truncate the last line, as SIGKILL would.
    let mut broken = lines.clone();
    let last = broken.last_mut().expect("lines");
    last.truncate(last.len() / 2);
    let output = replay(&fleet, &broken).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    assert!(
        output.errors().contains("the record is truncated"),
        "{}",
        output.errors()
    );
    // A truncated line in the middle of the record is an error.
    let mut broken = lines.clone();
    broken[3].truncate(20);
    let output = replay(&fleet, &broken).await;
    assert_eq!(output.code(), Some(2), "{}", output.errors());
    assert!(output.errors().contains("line 4"), "{}", output.errors());
}
