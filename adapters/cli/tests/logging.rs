//! Logging of `evenkeel run`: one line per change, filtered by level, and JSON for log collectors.

use crate::kit::assert_contains;
use serde_json::Value;
use std::{
    fs,
    process::{Command, Output},
    thread,
};

/// A group that fails to start, and then backs off for a minute.
const BACKING_OFF: &str = "fleet: demo
for: 6s
config: {engine: none, healthy_after: 60s, backoff_first: 60s, max_failures: 100}
groups: {small: {target: 3, image: worker}}
simulation: {start: 50ms, stop: 50ms, crash_rate: 600/min}
";
/// A group that reaches its target immediately.
const HEALTHY: &str = "fleet: demo
for: 1s
config: {engine: none, healthy_after: 100ms}
groups: {small: {target: 2, image: worker}}
simulation: {start: 50ms, stop: 50ms}
";

/// Runs the fleet `file` with `args`, and with `envs` as its only logging variables. Returns
/// standard output and standard error.
fn run_fleet(file: &str, args: &[&str], envs: &[(&str, &str)]) -> (String, String) {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("fleet.yaml");
    fs::write(&path, file).expect("the file is writable");
    let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
    for name in ["EVENKEEL_LOG", "EVENKEEL_LOG_FORMAT", "RUST_LOG"] {
        command.env_remove(name);
    }
    let command = command.arg("run").arg(&path).args(args);
    let Output { stdout, stderr, .. } = command
        .envs(envs.to_vec())
        .output()
        .expect("the process starts");
    let text = |bytes| String::from_utf8(bytes).expect("text");
    (text(stdout), text(stderr))
}

/// A fleet file, arguments and environment variables.
type Run<'a> = (&'a str, &'a [&'a str], &'a [(&'a str, &'a str)]);

/// Executes `runs` concurrently, and returns their output.
fn run_concurrently<const N: usize>(runs: [Run<'_>; N]) -> [(String, String); N] {
    thread::scope(|scope| {
        let runs = runs.map(|(file, args, envs)| scope.spawn(move || run_fleet(file, args, envs)));
        runs.map(|run| run.join().expect("no panic"))
    })
}

/// Parses JSON log lines, and asserts that each has the fields that collectors expect.
#[track_caller]
fn objects(err: &str) -> Vec<Value> {
    let object = |line: &str| -> Value {
        let object: Value =
            serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
        for key in ["timestamp", "level", "target", "message"] {
            assert!(object[key].is_string(), "{key} is not in {line}");
        }
        object
    };
    err.lines().map(object).collect()
}

#[test]
fn backoff_countdown_is_logged_once() {
    let (out, err) = run_fleet(BACKING_OFF, &[], &[]);
    assert_eq!(err, "");
    let backoffs = out.lines().filter(|line| line.contains(" backing off ("));
    let mut states: Vec<_> = backoffs
        .map(|line| {
            let (_, line) = line.split_once("s  ").expect("a time");
            let (before, after) = line.split_once(" backing off (").expect("the path exists");
            let (_, after) = after.split_once(')').expect("the parenthesis is closed");
            format!("{before}{after}")
        })
        .collect();
    assert!(!states.is_empty(), "{out}");
    let all = states.len();
    states.dedup();
    assert_eq!(states.len(), all, "{out}");
}

#[test]
fn log_level_filters_run_output() {
    let [(quiet, err), (out, _), (json, _)] = run_concurrently([
        (HEALTHY, &["--log", "warn"], &[]),
        (BACKING_OFF, &["--log", "warn"], &[]),
        (HEALTHY, &["--log", "off", "--format", "json"], &[]),
    ]);
    assert_eq!(
        (quiet.as_str(), err.as_str()),
        ("", ""),
        "a healthy run prints no warnings"
    );
    assert_contains(&out, "lost 1-");
    assert_contains(&out, " is backing off, ");
    assert!(
        !out.contains("create 1-") && !out.contains("started "),
        "{out}"
    );
    // `--format json` is for programs, so the log level does not filter it.
    assert!(
        json.contains(r#""type":"start""#) && json.contains(r#""type":"summary""#),
        "{json}"
    );
}

#[test]
fn log_flag_overrides_environment() {
    let (ours, rust) = (("EVENKEEL_LOG", "debug"), ("RUST_LOG", "off"));
    let [by_ours, by_flag, by_none, by_others] = run_concurrently([
        (HEALTHY, &[], &[ours, rust]),
        (HEALTHY, &["--log=off"], &[ours]),
        (HEALTHY, &[], &[("EVENKEEL_LOG", ""), rust]),
        (HEALTHY, &[], &[("RUST_LOG", "my_engine=trace")]),
    ]);
    let (out, err) = by_ours;
    assert!(
        out.contains("at target: small 2/2") && err.contains("DEBUG"),
        "{out}{err}"
    );
    for (out, err) in [by_flag, by_none] {
        assert_eq!((out.as_str(), err.as_str()), ("", ""));
    }
    // Another program's filter changes nothing.
    let (out, err) = by_others;
    assert!(
        out.contains("at target: small 2/2") && err.is_empty(),
        "{out}{err}"
    );
}

#[test]
fn invalid_log_level_is_reported() {
    let (out, err) = run_fleet(HEALTHY, &["--log", "warning"], &[]);
    assert_eq!(out, "");
    assert!(
        err.contains(r#""warning" is not a valid log level; use off, error, warn"#),
        "{err}"
    );
    let (_, err) = run_fleet(HEALTHY, &[], &[("EVENKEEL_LOG", "dbug")]);
    assert!(
        err.starts_with("warning: EVENKEEL_LOG=dbug: ") && err.contains("DEBUG"),
        "{err}"
    );
}

#[test]
fn the_log_is_json_on_demand() {
    let (_, err) = run_fleet(HEALTHY, &["--log", "debug", "--log-format", "json"], &[]);
    let logged = objects(&err);
    let started = logged
        .iter()
        .find(|object| object["message"] == "action started");
    let started = started.unwrap_or_else(|| panic!("{err}"));
    assert_eq!(started["level"], "DEBUG");
    assert_eq!(started["target"], "evenkeel::runtime::task");
    assert_eq!(started["span"]["fleet"], "demo");
    assert!(started["action"].is_string(), "{started}");

    // The CLI's own errors are JSON too, regardless of the log level.
    let json = ("EVENKEEL_LOG_FORMAT", "json");
    let (_, err) = run_fleet("fleet: demo\ngroups: 3\n", &[], &[json]);
    let logged = objects(&err);
    assert_eq!(logged.len(), 1, "{err}");
    assert_eq!(logged[0]["level"], "ERROR");
    let message = logged[0]["message"].as_str().expect("text");
    assert_contains(message, "fleet.yaml:2:9: groups: ");
}
