//! `evenkeel run` with local processes, including kills of the driver and of executors.

use crate::kit::{TIMEOUT, assert_contains, until, with_enough_time};
use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    process::{Child, Command, Output, Stdio},
    thread::sleep,
    time::{Duration, Instant},
};

const FLEET: &str = "fleet: laptop
cluster: process
config: {engine: none, healthy_after: 100ms}
groups: {workers: {target: 3, command: [sh, -c, 'echo $$$$ > $(EVENKEEL_EXECUTOR_ID); exec sleep 1000']}}
";

fn run(dir: &Path, more: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
    command
        .args(["run", "fleet.yaml", "--state", "state"])
        .args(more)
        .current_dir(dir)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    command
}

/// Waits until each of `executors` has written its PID to a file, and returns the PIDs.
fn processes(dir: &Path, executors: &[&str]) -> Vec<Pid> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let written = executors.iter().filter_map(|executor| {
            let text = fs::read_to_string(dir.join(executor)).ok()?;
            Pid::from_raw(text.trim().parse().ok()?)
        });
        let written: Vec<_> = written.collect();
        if written.len() == executors.len() {
            return written;
        }
        assert!(Instant::now() < deadline, "{executors:?} did not start");
        sleep(Duration::from_millis(20));
    }
}

fn is_alive(pid: &Pid) -> bool {
    test_kill_process(*pid).is_ok()
}

fn wait_for_success(child: Child) -> Output {
    let output = child.wait_with_output().expect("the process exits");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{errors}");
    output
}

#[test]
fn executors_of_killed_driver_are_adopted() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    fs::write(dir.join("fleet.yaml"), FLEET).expect("written");
    let mut first = run(dir, &[]).spawn().expect("the process starts");
    let all = processes(dir, &["1-1", "1-2", "1-3"]);
    first.kill().expect("the test owns the process");
    first.wait().expect("the process exits");
    kill_process(all[0], Signal::KILL).expect("the test owns the process");
    assert!(all[1..].iter().all(is_alive));

    let second = run(dir, &["--format", "json"])
        .spawn()
        .expect("the process starts");
    let new = processes(dir, &["2-1"]);
    assert!(all[1..].iter().chain(&new).all(is_alive));
    let pid = Pid::from_raw(second.id().cast_signed()).expect("the process runs");
    kill_process(pid, Signal::INT).expect("the test owns the process");
    let output = wait_for_success(second);
    let stdout = String::from_utf8_lossy(&output.stdout);
    // The new driver may not know yet that the first executor is dead.
    for executor in ["1-2", "1-3"] {
        let adopted = format!(r#""adopted":true,"executor":"{executor}""#);
        assert!(stdout.contains(&adopted), "{stdout}");
    }
    assert!(
        !all[1..].iter().chain(&new).any(is_alive),
        "Ctrl-C terminates the executors"
    );
    let pods = fs::read_dir(dir.join("state/pods")).expect("a directory");
    assert_eq!(pods.count(), 0);
}

#[test]
#[ignore = "waits for the documented 2 minutes"]
fn executors_of_a_killed_driver_are_stopped() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    fs::write(dir.join("fleet.yaml"), FLEET).expect("written");
    let mut driver = run(dir, &[]).spawn().expect("the process starts");
    let all = processes(dir, &["1-1", "1-2", "1-3"]);
    driver.kill().expect("the test owns the process");
    driver.wait().expect("the process exits");
    sleep(Duration::from_secs(118));
    assert!(all.iter().all(is_alive));
    until(Duration::from_secs(20), || {
        let pods = fs::read_dir(dir.join("state/pods")).expect("a directory");
        (!all.iter().any(is_alive) && pods.count() == 0).then_some(())
    });
}

#[test]
fn second_driver_names_lease_holder_and_kills_nothing() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    fs::write(dir.join("fleet.yaml"), FLEET).expect("written");
    let first = run(dir, &[]).spawn().expect("the process starts");
    let all = processes(dir, &["1-1", "1-2", "1-3"]);
    let holder = format!(
        "process {} on this machine holds this fleet's lease",
        first.id()
    );
    let ending = "time limit reached: this controller does not hold the lease";
    with_enough_time(&[&holder, ending], |limit| {
        let second = run(dir, &["--for", limit]).output();
        assert!(all.iter().all(is_alive));
        String::from_utf8_lossy(&second.expect("the process runs").stdout).into_owned()
    });
    let pid = Pid::from_raw(first.id().cast_signed()).expect("the process runs");
    kill_process(pid, Signal::INT).expect("the test owns the process");
    wait_for_success(first);
}

#[test]
fn missing_program_is_a_warning() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = "fleet: a\ncluster: process\ngroups: {b: {target: 1, command: [./worker]}}\n";
    fs::write(dir.path().join("fleet.yaml"), file).expect("written");
    let mut validate = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
    let validate = validate
        .args(["validate", "fleet.yaml"])
        .current_dir(dir.path());
    let output = validate.output().expect("the process runs");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success(),
        "a missing program is only a warning, because the fleet may run elsewhere: {stderr}"
    );
    assert_contains(&stderr, "group b cannot start on this machine: /");
    assert_contains(&stderr, "worker does not exist");
}

#[test]
fn group_unsupported_for_processes_is_rejected() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    for (group, expected) in [
        ("{image: worker}", "groups.workers: command is required"),
        (
            "{command: [a], claims: {size: 1Gi}}",
            "groups.workers.claims: not supported with cluster: process",
        ),
    ] {
        let fleet = format!("fleet: laptop\ncluster: process\ngroups: {{workers: {group}}}\n");
        fs::write(dir.join("fleet.yaml"), fleet).expect("written");
        let output = run(dir, &[]).output().expect("the process starts");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{errors}");
        assert!(errors.contains(expected), "{errors}");
    }
}

#[test]
fn parent_exit_terminates_all_executors() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    // An engine that has exited cannot report drains, so shutdown must not wait for them.
    let plain = FLEET.replace("target: 3", "target: 3, grace_period: 10m");
    let registering = plain.replace("engine: none, healthy_after: 100ms", "drain_timeout: 10m");
    let drained = format!("shutdown: drain\n{registering}");
    for fleet in [plain, drained] {
        fs::write(dir.join("fleet.yaml"), fleet).expect("written");
        for executor in ["1-1", "1-2", "1-3"] {
            let _ = fs::remove_file(dir.join(executor));
        }
        let mut command = run(dir, &["--with-parent", "--listen", "127.0.0.1:0"]);
        command.args(["--shutdown-timeout", "10m"]);
        let mut child = command
            .stdin(Stdio::piped())
            .spawn()
            .expect("the process starts");
        let all = processes(dir, &["1-1", "1-2", "1-3"]);
        sleep(Duration::from_millis(300));
        assert!(
            child
                .try_wait()
                .expect("the test owns the process")
                .is_none(),
            "the driver is still running"
        );
        drop(child.stdin.take());
        until(TIMEOUT, || {
            child.try_wait().expect("the test owns the process")
        });
        let output = wait_for_success(child);
        let stdout = String::from_utf8_lossy(&output.stdout);
        assert_contains(&stdout, "the parent process exited");
        assert!(!all.iter().any(is_alive));
    }
    let mut command = run(dir, &["--with-parent"]);
    let output = command
        .stdin(Stdio::null())
        .output()
        .expect("the process starts");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{errors}");
    assert_contains(&errors, "standard input is not a pipe");
}

#[test]
fn sigterm_leaves_the_executors_of_a_supervised_driver() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    fs::write(dir.join("fleet.yaml"), FLEET).expect("written");
    let mut command = run(dir, &[]);
    command.env("EVENKEEL_SUPERVISED", "1");
    let mut driver = command.spawn().expect("the process starts");
    let all = processes(dir, &["1-1", "1-2", "1-3"]);
    kill_process(Pid::from_child(&driver), Signal::TERM).expect("the test owns the process");
    driver.wait().expect("the process exits");
    assert!(all.iter().all(is_alive));
    let successor = run(dir, &["--until-converged"]).spawn();
    wait_for_success(successor.expect("the process starts"));
    assert!(!dir.join("2-1").exists(), "all executors were adopted");
}

#[test]
fn process_gets_its_groups_directory_and_environment() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    let path = dir.display();
    let script = format!(
        "{{ pwd; echo $TOKEN; echo $OTHER; echo $EVENKEEL_EXECUTOR_NUMBER; }} > {path}/$EVENKEEL_GROUP; touch mine; exec sleep 1000"
    );
    let group = |more: &str| format!("{{target: 1, command: [sh, -c, '{script}']{more}}}");
    let fleet = format!(
        "fleet: laptop\ncluster: process\nconfig: {{engine: none, healthy_after: 100ms}}\ngroups:\n  usual: {}\n  own: {}\n  all: {}\n",
        group(""),
        group(", own_folder: true, inherit_env: [TOKEN]"),
        group(", own_folder: true, inherit_env: all, env: {OTHER: its}"),
    );
    fs::write(dir.join("fleet.yaml"), fleet).expect("written");
    let mut command = run(dir, &["--until-converged"]);
    let command = command.env("TOKEN", "canary").env("OTHER", "drivers");
    let output = command.output().expect("the process runs");
    assert!(output.status.success(), "{output:?}");
    let read_output = |group: &str| {
        let text = fs::read_to_string(dir.join(group)).expect("it ran");
        let lines: Vec<_> = text.lines().map(str::to_owned).collect();
        <[String; 4]>::try_from(lines).expect("four lines")
    };
    let here = dir.canonicalize().expect("a directory");
    let [default, own, all] = ["usual", "own", "all"].map(read_output);
    assert_eq!(
        default[..3],
        [&*here.display().to_string(), "canary", "drivers"]
    );
    assert_eq!(own[1..3], ["canary", ""]);
    assert_eq!(all[1..3], ["canary", "its"]);
    let numbers = BTreeSet::from([&default, &own, &all].map(|lines| lines[3].as_str()));
    assert_eq!(numbers, BTreeSet::from(["1", "2", "3"]));
    assert!(
        own[0] != all[0]
            && [&own, &all]
                .iter()
                .all(|lines| lines[0].contains("state/pods/laptop-exec-1-"))
    );
    assert!(dir.join("mine").exists());
    let entries = fs::read_dir(dir.join("state/pods")).expect("a directory");
    assert_eq!(
        entries.count(),
        0,
        "the executors' directories were removed"
    );
}

/// Each executor uses file descriptors of the driver, so the driver raises its own limit. Executors
/// must still get the user's limit.
#[test]
fn driver_raises_its_open_file_limit() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    let workers =
        "{target: 50, command: [sh, -c, 'ulimit -Sn > $(EVENKEEL_EXECUTOR_ID); exec sleep 1000']}";
    let fleet = format!(
        "fleet: many\ncluster: process\nconfig: {{engine: none, healthy_after: 100ms}}\ngroups: {{workers: {workers}}}\n"
    );
    fs::write(dir.join("fleet.yaml"), fleet).expect("written");
    let run = run(dir, &["--until-converged"]);
    let mut limited = Command::new("sh");
    let limited = limited
        .args(["-c", "ulimit -Sn 64; exec \"$0\" \"$@\""])
        .arg(run.get_program())
        .args(run.get_args())
        .current_dir(dir);
    let output = limited.output().expect("the process runs");
    assert!(output.status.success(), "{output:?}");
    let limit = fs::read_to_string(dir.join("1-50")).expect("it ran");
    assert_eq!(limit, "64\n");
}

/// As PID 1 of a container, the driver inherits all orphans and must reap them.
#[test]
fn driver_reaps_orphans_as_pid_1() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    // A zombie keeps its entry in /proc until it is reaped.
    let script = r#"(setsid sleep 0.1 & echo $! > orphan); read -r orphan < orphan; while [ -e /proc/$orphan ] || grep -qs ") Z " /proc/[0-9]*/stat; do sleep 0.1; done; : > reaped; exec sleep 1000"#;
    let fleet = format!(
        "fleet: first\ncluster: process\nconfig: {{engine: none, healthy_after: 100ms}}\ngroups: {{workers: {{target: 1, command: [sh, -c, '{script}']}}}}\n"
    );
    fs::write(dir.join("fleet.yaml"), fleet).expect("written");
    let namespace_args = ["--pid", "--fork", "--mount-proc"];
    let probe = Command::new("unshare")
        .args(namespace_args)
        .arg("true")
        .output();
    if !probe.is_ok_and(|output| output.status.success()) {
        return crate::skip::skip("cannot create a PID namespace; run as root");
    }
    let run = run(dir, &["--with-parent"]);
    let mut container = Command::new("unshare");
    let container = container
        .args(namespace_args)
        .arg(run.get_program())
        .args(run.get_args());
    let container = container.current_dir(dir).stdin(Stdio::piped());
    let container = container.stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = container.spawn().expect("the process starts");
    until(TIMEOUT, || dir.join("reaped").exists().then_some(()));
    // Waiting closes standard input, which stops the fleet.
    wait_for_success(child);
}
