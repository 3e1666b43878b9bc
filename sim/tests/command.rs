//! The help of `evenkeel-sim`, `-` as a file name, and the choice of a simulation.

use std::{
    fs,
    io::Write,
    path::Path,
    process::{Command, Stdio},
};

/// Runs the command with `input` piped to it. Returns the exit status and all output.
fn run(args: &[&str], input: &str) -> (Option<i32>, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel-sim"));
    command.args(args).stdin(Stdio::piped());
    let child = command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let mut child = child.expect("evenkeel-sim should start");
    let mut stdin = child.stdin.take().expect("standard input should be piped");
    // A command that fails before reading closes the pipe.
    let _ = stdin.write_all(input.as_bytes());
    drop(stdin);
    let output = child.wait_with_output().expect("evenkeel-sim should exit");
    let text = [output.stdout, output.stderr].concat();
    (output.status.code(), String::from_utf8_lossy(&text).into())
}

#[test]
fn help_fits_in_80_columns_and_has_the_exit_status() {
    for command in ["run", "check", "search", "explore", "replay", "report"] {
        let (_, help) = run(&[command, "--help"], "");
        assert!(help.contains("\nExit status:\n  0 "), "{help}");
        let mut lines = help.lines();
        assert!(lines.all(|line| line.chars().count() <= 80), "{help}");
    }
}

#[test]
fn dash_is_a_standard_stream_or_is_rejected() {
    let read = |path: &str| {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        fs::read_to_string(root.join(path)).expect("file should be readable")
    };
    let fleet = "fleet: a\ngroups: {a: {target: 1, image: i}}\n";
    let scenario = read("tests/scenarios/failing/halts-once.yaml");
    let case = read("tests/corpus/registration-without-an-engine.yaml");
    for (args, input, status, expected) in [
        (&["run", "-"][..], fleet, 0, "\"at_target\":true"),
        (&["check", "-"], &scenario, 0, "1 passed"),
        (&["replay", "-"], &case, 0, "no invariant was violated"),
        (&["report", "-"], &case, 0, "</html>"),
        (&["report", "-"], "hello", 2, "standard input: "),
        (&["search", "--story", "-"], "", 2, "specify a file"),
        (&["explore", "--path", "-"], "", 2, "specify a file"),
    ] {
        let (code, output) = run(args, input);
        assert!(
            code == Some(status) && output.contains(expected),
            "{args:?}: {code:?} {output}"
        );
    }
}

#[test]
fn search_and_replay_select_the_simulation() {
    let search = |target, faults| {
        [
            "search",
            "--seeds=1",
            "--target",
            target,
            "--faults",
            faults,
        ]
    };
    for (args, input, status, expected) in [
        (&search("backend", "cloud")[..], "", 0, "1 test cases"),
        (&search("backend", "pool"), "", 2, "`swarm` or `cloud`"),
        (
            &["replay", "-"],
            "format: 1\ntarget: x\n",
            2,
            "unknown simulation x",
        ),
    ] {
        let (code, output) = run(args, input);
        assert!(
            code == Some(status) && output.contains(expected),
            "{args:?}: {code:?} {output}"
        );
    }
}
