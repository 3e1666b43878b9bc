//! A run exits when its time limit expires or after one Ctrl-C, whatever it is waiting for.

use crate::server::{kubeconfig, serve};
use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

const TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout for something that should happen immediately, with a margin for busy machines.
pub const SOON: Duration = Duration::from_secs(15);

/// A running command whose standard output and standard error go to one file.
pub struct Run {
    child: Child,
    output: PathBuf,
}

impl Run {
    pub fn start(dir: &Path, args: &[&str]) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
        command.args(args).current_dir(dir);
        Self::spawn(dir, &mut command)
    }

    /// Spawns `command`, with its output in a file in `dir`.
    pub fn spawn(dir: &Path, command: &mut Command) -> Self {
        static RUNS: std::sync::atomic::AtomicU32 = std::sync::atomic::AtomicU32::new(0);
        let number = RUNS.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let output = dir.join(format!("output-{number}"));
        let file = File::create(&output).expect("a file");
        let child = command
            .stdin(Stdio::null())
            .stdout(file.try_clone().expect("the file can be duplicated"))
            .stderr(file)
            .spawn();
        Self {
            child: child.expect("the process starts"),
            output,
        }
    }

    fn read_output(&self) -> String {
        fs::read_to_string(&self.output).expect("text")
    }

    /// Waits until the output contains `expected`, and returns all output so far.
    pub fn wait_for_output(&self, expected: &str) -> String {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let output = self.read_output();
            if output.contains(expected) {
                return output;
            }
            assert!(Instant::now() < deadline, "{expected} is not in {output}");
            thread::sleep(Duration::from_millis(50));
        }
    }

    pub fn signal(&self, signal: &str) {
        let pid = self.child.id().to_string();
        let sent = Command::new("kill").args([signal, &pid]).status();
        assert!(sent.expect("kill runs").success());
    }

    /// Waits for the process to exit, and returns its exit status and all its output.
    pub fn wait_for_exit(mut self, within: Duration) -> (i32, String) {
        let deadline = Instant::now() + within;
        loop {
            if let Some(status) = self.child.try_wait().expect("the test owns the process") {
                return (status.code().unwrap_or(-1), self.read_output());
            }
            if Instant::now() > deadline {
                let _ = self.child.kill();
                panic!("the process did not exit: {}", self.read_output());
            }
            thread::sleep(Duration::from_millis(50));
        }
    }
}

/// Sends one Ctrl-C, and waits for the run to exit.
pub fn interrupt(run: Run) -> (i32, String) {
    run.signal("-INT");
    run.wait_for_exit(SOON)
}

/// Starts a mock API server that responds to every request with `code`, or never if `code` is 0.
/// With `serves_version`, `/version` succeeds. Returns the file name of a kubeconfig for the
/// server.
fn cluster(dir: &Path, name: &str, serves_version: bool, code: u16) -> String {
    let address = serve(move |first, _| {
        let (code, body) = match first.contains(" /version ") {
            true if serves_version => (200, r#"{"gitVersion": "v1.36.0"}"#),
            _ => (code, r#"{"kind": "Status"}"#),
        };
        if code == 0 {
            thread::sleep(TIMEOUT);
        }
        (code, String::new(), body.to_owned())
    });
    fs::write(dir.join(name), kubeconfig(address)).expect("written");
    name.to_owned()
}

#[test]
fn failing_or_silent_server_does_not_block_exit() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    let file = "fleet: k\ncluster: kube\ngroups: {a: {target: 2, image: i}}\n";
    fs::write(dir.join("fleet.yaml"), file).expect("written");
    let never_led = "this process never held the lease";
    let cases = [
        (
            "fails",
            true,
            500,
            1,
            ["the server returned status 500", never_led],
        ),
        (
            "refuses",
            true,
            403,
            1,
            ["access is forbidden (RBAC)", never_led],
        ),
        (
            "is-silent",
            true,
            0,
            1,
            ["the request timed out", never_led],
        ),
        (
            "is-dead",
            false,
            0,
            3,
            ["waiting for the cluster to respond", "time limit reached"],
        ),
    ];
    let mut runs = Vec::new();
    for (name, serves_version, code, status, expected) in cases {
        let kubeconfig = cluster(dir, name, serves_version, code);
        let args = ["run", "fleet.yaml", "--kubeconfig", &kubeconfig];
        let timed = Run::start(dir, &[&args[..], &["--for", "3s"]].concat());
        runs.push((name, timed, status, expected));
        if serves_version {
            runs.push((name, Run::start(dir, &args), status, expected));
        } else {
            let expected = [expected[0], "interrupted before the cluster responded"];
            runs.push((name, Run::start(dir, &args), 130, expected));
        }
    }
    for (name, run, status, expected) in runs {
        let is_timed = run
            .wait_for_output(expected[0])
            .contains("time limit reached");
        if !is_timed && status != 3 {
            run.signal("-INT");
        }
        let (exit_status, output) = run.wait_for_exit(SOON);
        assert_eq!(exit_status, status, "{name}: {output}");
        assert!(
            expected.iter().all(|part| output.contains(part)),
            "{name}: {output}"
        );
    }
}
