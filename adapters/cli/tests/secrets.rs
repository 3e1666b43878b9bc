//! Secrets in a fleet file must not appear in any output, log, flight record, report or error.

use crate::kit::{Driver, Machine, TIMEOUT, until};
use std::{
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt,
    path::Path,
    process::{Command, Output},
};

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).expect("the test owns the file");
}

/// Returns a file's permission bits.
fn mode(path: &Path) -> u32 {
    path.metadata()
        .expect("the path exists")
        .permissions()
        .mode()
        & 0o777
}

const SECRET: &str = "canary-7f3a";
/// A password may be a number, too.
const NUMBER: &str = "8675309";

fn evenkeel(dir: &Path, args: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_evenkeel"))
        .args(args)
        .current_dir(dir)
        .env_remove("KUBECONFIG")
        .env("HOME", "/nonexistent")
        .env("EVENKEEL_LOG", "trace")
        .output()
        .expect("the process starts")
}

/// Returns all output, after asserting that it contains no secret.
fn checked_output(output: &Output) -> String {
    let text = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    let text = text.concat();
    for secret in [SECRET, NUMBER] {
        assert!(!text.contains(secret), "{text}");
    }
    text
}

#[test]
fn run_output_and_records_contain_no_secrets() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    let fleet = format!(
        "fleet: demo
for: 2s
config: {{engine: none, healthy_after: 100ms}}
groups: {{small: {{target: 3, image: worker, args: [--password, {SECRET}], env: {{TOKEN: {SECRET}, PIN: '{NUMBER}'}}}}}}
simulation: {{start: 100ms, stop: 50ms, crash_rate: 30/min}}
"
    );
    fs::write(dir.join("fleet.yaml"), fleet).expect("the file is writable");
    for format in ["text", "json"] {
        let args = [
            "run",
            "fleet.yaml",
            "--record",
            "flight.jsonl",
            "--format",
            format,
            "--log-format",
            format,
        ];
        let output = evenkeel(dir, &args);
        assert!(output.status.success(), "{}", checked_output(&output));
        // Check that trace logging is on, so that a leak would show.
        assert!(checked_output(&output).contains("Create {"));
    }
    let page = dir.join("report.html");
    fs::write(&page, "").expect("written");
    set_mode(&page, 0o644);
    let report = evenkeel(dir, &["report", "flight.jsonl", "-o", "report.html"]);
    assert!(report.status.success(), "{}", checked_output(&report));
    assert_eq!(mode(&page), 0o600);
    for file in ["flight.jsonl", "report.html"] {
        let text = fs::read_to_string(dir.join(file)).expect("it was written");
        assert!(text.contains("1-1"), "{file} mentions executors");
        assert!(!text.contains(SECRET) && !text.contains(NUMBER), "{file}");
    }
}

#[test]
fn records_and_reports_contain_no_output_of_executors() {
    let fleet = format!(
        "fleet: demo
cluster: process
config: {{engine: none}}
groups: {{message: {{target: 1, command: [sh, -c, 'echo cannot log in with {SECRET}; exit 1']}}}}
"
    );
    let machine = Machine::with_files(&[("fleet.yaml", &fleet)]);
    let driver = Driver::start(&machine, "--record flight.jsonl");
    let get = |path: &str| driver.request("", &format!("GET /v1/{path}"), "").1;
    until(TIMEOUT, || {
        get("executors/1-1").contains("app_failed").then_some(())
    });
    assert!(
        get("past").contains(SECRET),
        "the owner still sees the output"
    );
    let downloaded = get("flight");
    assert!(downloaded.contains("app_failed") && !downloaded.contains(SECRET));
    driver.run.interrupt();

    let record = machine.read("flight.jsonl");
    assert!(record.contains("app_failed") && !record.contains(SECRET));
    // Earlier releases recorded the messages.
    let old = record.replace("(omitted)", SECRET);
    assert_ne!(old, record);
    machine.write("old.jsonl", &old);
    for name in ["flight.jsonl", "old.jsonl"] {
        machine.run_ok(&["replay", name]);
        machine.run_ok(&["report", name, "-o", "report.html"]);
        let report = machine.read("report.html");
        assert!(
            report.contains("app_failed") && !report.contains(SECRET),
            "{name}"
        );
    }
}

#[test]
fn validation_errors_contain_no_secrets() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    for env in [
        format!("env: {SECRET}"),
        format!("env: [{SECRET}]"),
        format!("env: {{PIN: {NUMBER}}}"),
        format!("env: {{TOKEN: [{SECRET}]}}"),
        format!("env: {{TOKEN: {{value: {SECRET}}}}}"),
        format!("env: {{TOKEN: '{SECRET}}}"),
        format!(
            "template: {{spec: {{containers: [{{name: a, image: b, env: [{{name: PIN, value: {NUMBER}}}]}}]}}}}"
        ),
        format!("template: {{spec: {{containers: [{{name: a, image: b, env: {SECRET}}}]}}}}"),
        format!("args: {SECRET}"),
    ] {
        let fleet = format!("fleet: demo\ngroups:\n  small:\n    target: 3\n    {env}\n");
        fs::write(dir.join("fleet.yaml"), &fleet).expect("the file is writable");
        let output = evenkeel(dir, &["validate", "fleet.yaml"]);
        assert_eq!(output.status.code(), Some(2), "{fleet}");
        assert!(
            checked_output(&output).contains("fleet.yaml:5:"),
            "{}",
            checked_output(&output)
        );
    }
}

#[test]
fn imported_file_is_private_to_its_owner() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    // Manifests from other tools may contain any character.
    let pod = "kind: Pod\nmetadata: {name: web}\nspec: {containers: [{name: a, image: i, env: [{name: KEY, value: \"a\\x7f\\x9b\"}]}]}\n";
    fs::write(dir.join("pod.yaml"), pod).expect("written");
    for before in [None, Some(0o644)] {
        let imported = dir.join("fleet.yaml");
        if let Some(before) = before {
            set_mode(&imported, before);
        }
        let args = ["import", "pod.yaml", "-o", "fleet.yaml", "--force"];
        let import = evenkeel(dir, &args);
        assert!(import.status.success(), "{}", checked_output(&import));
        assert_eq!(mode(&imported), 0o600);
        let text = fs::read_to_string(&imported).expect("written");
        assert!(text.contains(r#""a\u007f\u009b""#), "{text}");
    }
}

#[test]
fn readable_token_is_warned_of_and_server_text_is_sanitized() {
    let server = crate::server::serve(|_, _| {
        let problem = r#"{"detail": "not\u001b[2J now"}"#;
        (400, String::new(), problem.to_owned())
    });
    let dir = tempfile::tempdir().expect("a directory");
    let (dir, token) = (dir.path(), dir.path().join("token"));
    fs::write(&token, SECRET).expect("written");
    for (dir_mode, file_mode, is_world_readable) in [
        (0o755, 0o644, true),
        (0o755, 0o640, false),
        (0o700, 0o644, false),
    ] {
        set_mode(dir, dir_mode);
        set_mode(&token, file_mode);
        let url = format!("http://{server}");
        let output = evenkeel(dir, &["status", &url, "--token-file", "token"]);
        let text = checked_output(&output);
        assert!(text.contains(r"not\u001b[2J now"), "{text}");
        let warned = text.contains("other users can read this token");
        assert_eq!(warned, is_world_readable, "{text}");
    }
}
