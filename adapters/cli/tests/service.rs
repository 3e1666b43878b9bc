//! `evenkeel run` under a service manager: a lost log reader, a requested stop, and a restricted
//! `/proc`.

use crate::kit::{Machine, Run, TIMEOUT, retry};
use rustix::process::Signal;
use std::{
    fs::{self, File},
    io,
    os::{
        fd::OwnedFd,
        unix::{fs::MetadataExt, net::UnixStream, process::CommandExt},
    },
    process::{Command, Stdio},
    thread::sleep,
    time::{Duration, Instant},
};

/// Creates a file named after its executor, and runs until the test's directory is removed.
const WORKER: &str =
    "[sh, -c, 'echo > $(EVENKEEL_EXECUTOR_ID); while [ -e fleet.yaml ]; do sleep 1; done']";

/// Returns a machine with the fleet `unit`, whose two workers run `command`.
fn new_unit(settings: &str, command: &str) -> Machine {
    let fleet = format!(
        "fleet: unit\ncluster: process\n{settings}\ngroups: {{workers: {{target: 2, command: {command}}}}}\n"
    );
    Machine::with_files(&[("fleet.yaml", &fleet)])
}

/// Waits until the file `name` exists and contains `text`.
#[track_caller]
fn wait_for_file(unit: &Machine, name: &str, text: &str) {
    retry(TIMEOUT, || {
        match fs::read_to_string(unit.path().join(name)) {
            Ok(all) if all.contains(text) => Ok(()),
            _ => Err(format!("no {text:?} in {name}")),
        }
    });
}

fn closed_socket() -> File {
    let (stream, _) = UnixStream::pair().expect("a socket pair");
    OwnedFd::from(stream).into()
}

fn closed_pipe() -> Stdio {
    io::pipe().expect("a pipe").1.into()
}

/// Checks that the fleet keeps running and scaling although every write of its driver fails.
fn assert_outlives_log_reader(wrapper: &[&str], connect: impl FnOnce(&mut Command)) {
    let unit = new_unit("config: {engine: none, healthy_after: 100ms}", WORKER);
    let mut run = unit.command_through(wrapper, &["run", "fleet.yaml"]);
    run.env("EVENKEEL_LOG", "debug");
    connect(&mut run);
    let driver = Run::spawn_redirected(&mut run);
    wait_for_file(&unit, "1-2", "");
    sleep(Duration::from_secs(1));
    unit.run_ok(&["scale", "unit", "workers=3"]);
    wait_for_file(&unit, "1-3", "");
    unit.run_ok(&["stop", "unit"]);
    assert_eq!(driver.wait_for_exit(TIMEOUT).0, 0);
}

#[test]
fn fleet_outlives_the_journal() {
    assert_outlives_log_reader(&[], |run| {
        run.stdout(closed_socket()).stderr(closed_socket());
    });
}

#[test]
fn fleet_outlives_a_filter_in_its_unit() {
    assert_outlives_log_reader(&[], |run| {
        let journal = closed_socket();
        let id = journal.metadata().expect("a socket");
        run.env("JOURNAL_STREAM", format!("{}:{}", id.dev(), id.ino()));
        run.stdout(closed_pipe()).stderr(journal);
    });
}

#[test]
fn fleet_outlives_supervisord() {
    // `setsid` detaches the driver from the terminal of the test, if there is one.
    assert_outlives_log_reader(&["setsid"], |run| {
        run.env("SUPERVISOR_ENABLED", "1");
        run.stdout(closed_pipe()).stderr(closed_pipe());
    });
}

#[test]
fn closed_pipeline_stops_the_run_despite_inherited_variables() {
    let unit = new_unit("config: {engine: none, healthy_after: 100ms}", WORKER);
    let mut run = unit.command(&["run", "fleet.yaml"]);
    run.env("JOURNAL_STREAM", "8:1234").stdout(closed_pipe());
    run.env_remove("SUPERVISOR_ENABLED").process_group(0);
    assert_eq!(Run::spawn_redirected(&mut run).wait_for_exit(TIMEOUT).0, 0);
}

#[test]
fn requested_stop_of_halted_fleet_succeeds() {
    for by_signal in [false, true] {
        let unit = new_unit("config: {engine: none, max_failures: 1}", "['false']");
        let mut run = unit.command(&["run", "fleet.yaml", "--format", "json"]);
        run.stdout(File::create(unit.path().join("out")).expect("created"));
        let driver = Run::spawn_redirected(&mut run);
        wait_for_file(&unit, "out", r#""notice":"halted""#);
        if by_signal {
            driver.signal(Signal::TERM);
        } else {
            unit.run_ok(&["stop", "unit"]);
        }
        assert_eq!(driver.wait_for_exit(TIMEOUT).0, 0, "by signal: {by_signal}");
    }
}

/// systemd's `ProcSubset=pid` hides the boot id.
#[test]
fn executors_are_adopted_without_a_boot_id() {
    let mount = r#"mount -t proc -o subset=pid proc /proc && exec "$0" "$@""#;
    let wrapper = ["unshare", "--mount", "sh", "-c", mount];
    let settings = "shutdown: leave\nconfig: {engine: none, healthy_after: 100ms}";
    let unit = new_unit(settings, WORKER);
    let probe = unit.command_through(&wrapper, &["--version"]).output();
    if !probe.is_ok_and(|output| output.status.success()) {
        return crate::skip::skip("cannot mount /proc; run as root");
    }
    for run in 1..=3 {
        let args = ["run", "fleet.yaml", "--until-converged", "--format", "json"];
        let output = unit.command_through(&wrapper, &args).output();
        let output = output.expect("the driver runs");
        let events = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "{output:?}");
        assert!(!events.contains(r#""notice":"lost""#), "{events}");
        let adopted = events.matches(r#""adopted":true"#).count();
        assert_eq!(adopted, if run == 1 { 0 } else { 2 }, "{events}");
    }
}

/// Runs a command without `/proc`, as on macOS.
const WITHOUT_PROC: [&str; 5] = [
    "unshare",
    "--mount",
    "sh",
    "-c",
    r#"mount -t tmpfs none /proc && exec "$0" "$@""#,
];
const CANNOT_ADOPT: &str = "cannot be adopted without /proc";

/// Returns a fleet that leaves its executors running, or `None` if `/proc` cannot be hidden.
fn unit_without_proc() -> Option<Machine> {
    let settings = "shutdown: leave\nconfig: {engine: none, healthy_after: 100ms}";
    let unit = new_unit(settings, WORKER);
    let probe = unit.command_through(&WITHOUT_PROC, &["--version"]).output();
    if !probe.is_ok_and(|output| output.status.success()) {
        crate::skip::skip("hiding /proc needs the right to mount");
        return None;
    }
    Some(unit)
}

/// Runs the `kill` command that a refusal to adopt suggests.
fn run_suggested_kill(message: &str) {
    let (_, advice) = message.split_once(CANNOT_ADOPT).expect("a refusal");
    let kill = advice.split('`').nth(1).expect("a quoted command");
    assert!(kill.starts_with("kill "), "{message}");
    let status = Command::new("sh").args(["-c", kill]).status();
    assert!(status.expect("the shell runs").success(), "{kill}");
}

#[test]
fn without_proc_a_restarted_driver_refuses_to_duplicate_executors() {
    let Some(unit) = unit_without_proc() else {
        return;
    };
    let run = |wrapper: &[&str]| {
        let args = ["run", "fleet.yaml", "--until-converged", "--format", "json"];
        let output = unit.command_through(wrapper, &args).output();
        let output = output.expect("the driver runs");
        let text = [output.stdout, output.stderr].concat();
        (output.status, String::from_utf8_lossy(&text).into_owned())
    };
    let (status, text) = run(&WITHOUT_PROC);
    assert!(status.success(), "{text}");
    wait_for_file(&unit, "1-1", "");
    wait_for_file(&unit, "1-2", "");

    let (status, refusal) = run(&WITHOUT_PROC);
    assert!(!status.success(), "{refusal}");
    assert!(!refusal.contains("--state"), "{refusal}");

    // A driver that has `/proc` identifies the supervisors by their command lines.
    let (status, text) = run(&[]);
    assert!(status.success(), "{text}");
    assert_eq!(text.matches(r#""adopted":true"#).count(), 2, "{text}");
    assert!(!unit.path().join("2-1").exists(), "{text}");

    run_suggested_kill(&refusal);
    let deadline = Instant::now() + TIMEOUT;
    while let (status, text) = run(&WITHOUT_PROC)
        && !status.success()
    {
        assert!(text.contains(CANNOT_ADOPT), "{text}");
        assert!(Instant::now() < deadline, "{text}");
    }
    wait_for_file(&unit, "3-1", "");
}

#[test]
fn without_proc_a_standby_waits_for_the_executors_of_a_killed_driver() {
    let Some(unit) = unit_without_proc() else {
        return;
    };
    let start = || {
        let mut run = unit.command_through(&WITHOUT_PROC, &["run", "fleet.yaml"]);
        Run::spawn(unit.path(), &mut run)
    };
    let mut leader = start();
    wait_for_file(&unit, "1-1", "");
    wait_for_file(&unit, "1-2", "");
    let standby = start();
    standby.wait_for_output("will take over");
    leader.kill();
    standby.wait_for_output("other programs");
    assert!(!unit.path().join("2-1").exists());

    run_suggested_kill(&standby.output());
    wait_for_file(&unit, "2-1", "");
}
