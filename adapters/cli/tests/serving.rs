//! End-to-end tests of `--listen`, `explain` and `completions`.

use crate::kit::run_in;
use std::{
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

const FLEET: &str = "fleet: demo
config: {engine: none, healthy_after: 100ms}
groups: {small: {target: 2, image: worker}}
simulation: {start: 100ms, stop: 50ms}
";

fn run_cli(dir: &Path, args: &[&str]) -> (i32, String, String) {
    run_in(dir, args, "")
}

/// Starts a run with the control API on a free port. Returns the process and the URL.
pub fn start_serving(dir: &Path, more: &[&str]) -> (Child, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
    command.args(["run", "fleet.yaml", "--listen", "127.0.0.1:0"]);
    let command = command.args(more).current_dir(dir);
    let mut run = command
        .stdout(Stdio::piped())
        .spawn()
        .expect("the process starts");
    let lines = BufReader::new(run.stdout.as_mut().expect("piped")).lines();
    let mut urls = lines.filter_map(|line| {
        let line = line.expect("text");
        Some(line.split_once("control API at ")?.1.to_owned())
    });
    let url = urls.next().expect("the URL is printed");
    (run, url)
}

#[test]
fn a_fleet_that_is_served_explains_itself() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    fs::write(dir.join("fleet.yaml"), FLEET).expect("written");
    fs::write(dir.join("token"), "canary\n").expect("written");
    let (mut run, url) = start_serving(dir, &["--token-file", "token"]);
    let (status, _, err) = run_cli(dir, &["explain", &url]);
    assert!(
        status == 2 && err.contains("--token-file"),
        "{status} {err}"
    );
    let token = ["--token-file", "token"];
    let (status, out, err) = run_cli(dir, &[&["explain", &url][..], &token].concat());
    assert!(
        status == 0 && out.starts_with("small "),
        "{status} {out} {err}"
    );
    let (status, _, err) = run_cli(dir, &[&["explain", &url, "large"][..], &token].concat());
    assert!(
        status == 2 && err.contains("available groups: small"),
        "{status} {err}"
    );
    run.kill().expect("the test owns the process");
    run.wait().expect("the process exits");
    let (status, _, err) = run_cli(dir, &["explain", &url]);
    assert!(status == 3 && err.contains(&url), "{status} {err}");
}

#[test]
fn invalid_listen_options_are_reported() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    fs::write(dir.join("fleet.yaml"), FLEET).expect("written");
    fs::write(dir.join("empty"), "\n").expect("written");
    let other = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let taken = other.local_addr().expect("an address").to_string();
    for (args, expected) in [
        (&["--listen", "0.0.0.0:0"][..], "requires a token"),
        (&["--listen", &taken], "use port 0 to pick a free port"),
        (&["--listen", "here"], "e.g. 127.0.0.1:7370"),
        (&["--token-file", "empty"], "--listen"),
        (
            &["--listen", "127.0.0.1:0", "--token-file", "empty"],
            "the first line does not contain a token",
        ),
        (
            &["--listen", "127.0.0.1:0", "--token-file", "none"],
            "none: ",
        ),
    ] {
        let (status, _, err) = run_cli(dir, &[&["run", "fleet.yaml"], args].concat());
        assert!(
            status == 2 && err.contains(expected),
            "{args:?}: {status} {err}"
        );
    }
}

#[test]
fn completion_scripts_are_generated() {
    for shell in ["bash", "zsh", "fish"] {
        let (status, script, _) = run_cli(Path::new("."), &["completions", shell]);
        assert!(
            status == 0 && script.contains("EVENKEEL_COMPLETE"),
            "{shell}"
        );
    }
}
