//! Runs the Python executor pool in `examples/python` against the control API of `evenkeel run`.

use crate::kit::assert_contains;
use std::{
    fs,
    net::TcpListener,
    path::Path,
    process::{Command, Stdio},
    thread::sleep,
    time::{Duration, Instant},
};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const TIMEOUT: Duration = Duration::from_secs(60);

/// Waits for an executor to start, and returns its PID.
fn process(state: &Path, executor: &str) -> String {
    let file = state.join(format!("pods/pool-exec-{executor}/process"));
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let text = fs::read_to_string(&file).unwrap_or_default();
        let process: serde_json::Value = serde_json::from_str(&text).unwrap_or_default();
        if let Some(pid) = process["pid"].as_u64() {
            return pid.to_string();
        }
        assert!(Instant::now() < deadline, "{executor} did not start");
        sleep(Duration::from_millis(20));
    }
}

#[test]
fn a_python_engine_loses_no_call_with_its_executors() {
    if Command::new("python3").arg("--version").output().is_err() {
        return crate::skip::skip("python3 is not installed");
    }
    let state = tempfile::tempdir().expect("a directory");
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    drop(listener);
    let run = Command::new(env!("CARGO_BIN_EXE_evenkeel"))
        .args(["run", "examples/python/pool.yaml", "--listen", &address])
        .arg("--external-engine")
        .arg("--state")
        .arg(state.path())
        .current_dir(ROOT)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let run = run.expect("the process starts");
    let url = format!("http://{address}");
    let explain = || {
        let explain = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
        { explain }
            .args(["explain", &url])
            .output()
            .expect("the process starts")
    };
    let deadline = Instant::now() + TIMEOUT;
    while !explain().status.success() {
        assert!(Instant::now() < deadline, "no server is listening at {url}");
        sleep(Duration::from_millis(20));
    }
    let pool = Command::new("python3")
        .arg("examples/python/pool.py")
        .env("EVENKEEL_URL", &url)
        .current_dir(ROOT)
        .stdout(Stdio::piped())
        .spawn();
    let pool = pool.expect("the process starts");
    let killed = Command::new("kill")
        .args(["-KILL", &process(state.path(), "1-2")])
        .status();
    assert!(killed.expect("kill is installed").success());
    let output = pool.wait_with_output().expect("the process exits");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "661650\n");
    let output = run.wait_with_output().expect("the process exits");
    let lines = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{lines}");
    assert_contains(&lines, "lost 1-2: app_failed, exit code 137");
}
