//! `status`, `scale`, `roll`, `kill`, `logs`, `suspend`, `resume` and `stop` on local fleets, which
//! are found by name.

use crate::{
    kit::{Machine, assert_contains},
    serving::start_serving,
};
use serde_json::Value;
use std::{
    fs,
    io::{BufRead, BufReader, Read},
    os::unix::fs::symlink,
    process::{Child, Stdio},
    thread::sleep,
    time::{Duration, Instant, SystemTime},
};

const TIMEOUT: Duration = Duration::from_secs(60);
pub const FAKE: &str = "fleet: demo
config: {engine: none, healthy_after: 100ms}
groups: {small: {target: 2, image: worker}, large: {target: 1, image: worker}}
simulation: {start: 100ms, stop: 50ms}
";
const PROCESSES: &str = "fleet: laptop
cluster: process
config: {engine: none, healthy_after: 100ms}
groups:
  workers:
    target: 2
    command: [sh, -c, 'echo first of $(EVENKEEL_EXECUTOR_ID); n=0; while sleep 0.1; do n=$((n+1)); echo line $n; done']
";

impl Machine {
    /// Starts a fleet, and waits until it is at its target.
    pub fn start_until_ready(&self, file: &str, name: &str) -> Child {
        let run = self.spawn_fleet(file, name);
        self.until(&["status", name], |out| out.contains(": at target"));
        run
    }

    pub fn spawn_fleet(&self, file: &str, name: &str) -> Child {
        let path = format!("{name}.yaml");
        fs::write(self.path().join(&path), file).expect("written");
        let state = format!("{name}.state");
        let mut run = self.command(&["run", &path, "--state", &state]);
        let run = run.stdout(Stdio::piped()).stderr(Stdio::piped());
        run.spawn().expect("the process starts")
    }
}

/// Waits for a run to exit, and returns its exit code and combined output.
fn wait_for_exit(run: Child) -> (Option<i32>, String) {
    let output = run.wait_with_output().expect("the process exits");
    let combined = [output.stdout, output.stderr].concat();
    (
        output.status.code(),
        String::from_utf8_lossy(&combined).into_owned(),
    )
}

pub fn kill_and_wait(mut run: Child) {
    run.kill().expect("the test owns the process");
    run.wait().expect("the process exits");
}

#[test]
fn fake_fleet_is_managed_by_name() {
    let machine = Machine::new();
    let run = machine.start_until_ready(FAKE, "demo");
    let status = machine.run_ok(&["status"]);
    let rows: Vec<Vec<&str>> = status
        .lines()
        .map(|line| line.split_whitespace().collect())
        .collect();
    assert_eq!(rows[1], ["GROUP", "DESIRED", "CURRENT", "READY", "WHY"]);
    assert_eq!(rows[2], ["large", "1", "1", "1"]);
    assert_eq!(rows[3], ["small", "2", "2", "2"]);
    let json = machine.run_ok(&["status", "demo", "--executors", "--format", "json"]);
    let json: Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!(json["at_target"], true);
    let executors = json["executors"].as_array().expect("a list");
    assert_eq!(executors.len(), 3);
    assert!(
        executors.iter().all(|entry| entry["age_ms"].is_u64()),
        "{json}"
    );

    assert_eq!(
        machine.run_ok(&["scale", "small=4", "large=0"]),
        "The target of large changes from 1 to 0. The excess executors are deleted without a drain.\n\
         The target of small changes from 2 to 4.\n"
    );
    let four = |out: &str| out.contains(": at target") && out.matches("small").count() == 5;
    let before = machine.until(&["status", "demo", "-e"], four);
    let ids = |status: &str| -> Vec<String> {
        let rows = status.lines().filter(|line| line.starts_with("1-"));
        rows.filter_map(|row| Some(row.split_whitespace().next()?.to_owned()))
            .collect()
    };
    assert!(
        machine
            .run_ok(&["roll", "demo", "small"])
            .contains("4 executors")
    );
    let old = ids(&before);
    machine.until(&["status", "demo", "-e"], |out| {
        four(out) && !ids(out).iter().any(|id| old.contains(id))
    });
    assert!(
        machine
            .run_ok(&["suspend"])
            .contains("releases 4 executors")
    );
    machine.until(&["status", "-e"], |out| {
        ids(out).is_empty() && out.contains("suspended")
    });
    assert!(
        machine
            .run_ok(&["resume", "demo"])
            .contains("The suspension ends")
    );
    let back = machine.until(&["status", "demo", "-e"], four);
    for args in [&["explain", "demo", "small"][..], &["explain", "small"]] {
        assert_eq!(machine.run_ok(args), "small is at its target of 4.\n");
    }

    // The fake cluster runs no processes, so logs are empty.
    let (code, out, err) = machine.run(&["logs", &ids(&back)[0]]);
    assert_eq!((code, &*out), (0, ""));
    assert!(err.contains("the fake cluster runs no containers"), "{err}");

    let victims = &ids(&back)[..2];
    let killed = machine.run_ok(&["kill", &victims[0], &format!("demo-exec-{}", victims[1])]);
    let expected = victims.iter().map(|id| {
        format!(
            "Executor {id} is deleted without a drain, and may run until its grace period ends. It is \
             replaced.\n"
        )
    });
    assert_eq!(killed, String::from_iter(expected));
    machine.until(&["status", "demo", "-e"], |out| {
        four(out) && !ids(out).iter().any(|id| victims.contains(id))
    });

    for (args, status, expected) in [
        (
            &["scale", "demo", "big=1"][..],
            2,
            "available groups: large, small",
        ),
        (&["kill"], 2, "no executor given"),
        (&["kill", "demo"], 2, "no executor given"),
        (&["kill", "demo", "small"], 2, "use an ID such as 1-3"),
        (
            &["kill", "9-9"],
            2,
            "demo has no executor 9-9; available executors: 1-",
        ),
        (
            &["kill", "demo", "other-exec-1-1"],
            2,
            "does not belong to fleet demo",
        ),
        (&["kill", "other-exec-1-1"], 3, "no fleet other is running"),
        (&["scale", "small"], 2, "e.g. small=5"),
        (&["scale", "demo"], 2, "e.g. small=5"),
        (
            &["scale", "small=many"],
            2,
            "expected GROUP=N with a whole number, e.g. small=5",
        ),
        (
            &["scale", "large=1", "small=9999999999"],
            2,
            "9999999999 is too large",
        ),
        (&["roll", "big"], 2, "available groups: large, small"),
        (&["roll"], 2, "the group is required"),
        (&["logs", "small"], 2, "use an ID such as 1-3"),
        (
            &["logs", "9-9"],
            2,
            "executor 9-9 not found; available executors: 1-",
        ),
        (
            &["status", "other"],
            3,
            "no fleet other is running on this machine",
        ),
    ] {
        let (code, _, err) = machine.run(args);
        assert!(
            code == status && err.contains(expected),
            "{args:?}: {code} {err}"
        );
    }

    let stopped = machine.run_ok(&["stop"]);
    assert_eq!(
        stopped,
        "demo has stopped: 4 executors terminated (4 killed)\n"
    );
    let (code, output) = wait_for_exit(run);
    assert_eq!(code, Some(0), "{output}");
    let (code, _, err) = machine.run(&["status"]);
    assert!(
        code == 3 && err.contains("no fleet is running on this machine"),
        "{err}"
    );
    let leftover = fs::read_dir(machine.path().join("evenkeel")).expect("a directory");
    assert_eq!(leftover.count(), 0);
}

#[test]
fn scale_accepts_relative_targets_and_rejects_ambiguous_ones() {
    let machine = Machine::new();
    let run = machine.start_until_ready(FAKE, "demo");
    for (target, expected) in [
        ("small=+2", "changes from 2 to 4.\n"),
        ("small=+1", "changes from 4 to 5.\n"),
        (
            "small=-4",
            "changes from 5 to 1. The excess executors are deleted without a drain.\n",
        ),
        ("small=1", "stays 1.\n"),
    ] {
        let result = machine.run(&["scale", target]);
        assert_eq!(
            result,
            (0, format!("The target of small {expected}"), String::new())
        );
    }
    for (targets, expected) in [
        (["large=8", "large=0"], "large is given more than once"),
        (["large=8", "small=-2"], "from small: its target is 1"),
    ] {
        let (code, out, err) = machine.run(&[&["scale"][..], &targets].concat());
        assert!(
            code == 2 && out.is_empty() && err.contains(expected),
            "{err}"
        );
    }
    let unchanged = machine.run_ok(&["scale", "large=+0"]);
    assert_eq!(unchanged, "The target of large stays 1.\n");
    kill_and_wait(run);
}

#[test]
fn commands_without_effect_say_so() {
    let machine = Machine::new();
    let file = "fleet: laptop
cluster: process
config: {engine: none, healthy_after: 100ms, max_failures: 1}
groups:
  good: {target: 2, command: [sleep, '600']}
  bad: {target: 0, command: ['false']}
";
    let run = machine.start_until_ready(file, "laptop");
    let check = |args: &[&str], expected: &str| assert_contains(&machine.run_ok(args), expected);
    check(&["roll", "bad"], "bad has no executors to replace");
    check(&["resume"], "neither halted nor backing off");
    machine.run_ok(&["suspend"]);
    machine.until(&["status"], |out| out.contains("suspended"));
    check(&["suspend"], "already suspended");
    check(
        &["scale", "good=3"],
        "have to wait, because the fleet is suspended",
    );
    machine.run_ok(&["resume"]);
    machine.until(&["status"], |out| out.contains(": at target"));

    machine.run_ok(&["scale", "bad=3"]);
    let status = machine.until(&["status", "-e"], |out| out.contains("halted"));
    let halted = "to wait, because the fleet is halted";
    check(&["roll", "good"], halted);
    check(&["scale", "good=+1"], halted);
    let is_running =
        |row: &&str| row.starts_with("1-") && row.contains("good") && row.contains("running");
    let row = status.lines().rfind(is_running).expect("an executor");
    let id = row.split(' ').next().expect("an ID");
    check(&["kill", id], halted);
    // A halt does not prevent scaling down.
    check(
        &["scale", "good=0"],
        "from 4 to 0. The excess executors are deleted",
    );
    machine.run_ok(&["stop"]);
    wait_for_exit(run);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "adoption needs /proc")]
fn process_logs_are_readable_and_next_run_adopts_processes() {
    let machine = Machine::new();
    let run = machine.start_until_ready(PROCESSES, "laptop");
    machine.until(&["logs", "1-1"], |out| out.contains("line 5\n"));
    let log = machine.run_ok(&["logs", "laptop-exec-1-1"]);
    assert!(log.starts_with("first of 1-1\nline 1\nline 2\n"), "{log}");
    let last = machine.run_ok(&["logs", "laptop", "1-1", "--tail", "2"]);
    assert_eq!(last.lines().count(), 2, "{last}");

    // `logs -f` streams new output until the executor terminates.
    let mut follow = machine.command(&["logs", "laptop", "-f", "1-2", "--tail", "0"]);
    let mut follow = follow
        .stdout(Stdio::piped())
        .spawn()
        .expect("the process starts");
    let mut out = BufReader::new(follow.stdout.take().expect("piped"));
    let mut line = String::new();
    out.read_line(&mut line).expect("text");
    assert!(line.starts_with("line "), "{line}");
    machine.run_ok(&["scale", "workers=0"]);
    let mut rest = String::new();
    out.read_to_string(&mut rest).expect("the process exits");
    assert_eq!(follow.wait().expect("the process exits").code(), Some(0));
    machine.until(&["status"], |out| out.contains(": at target"));
    let (code, out, err) = machine.run(&["logs", "1-2"]);
    assert!(
        code == 0 && err.contains("the executor has terminated"),
        "{out}{err}"
    );

    machine.run_ok(&["scale", "workers=1"]);
    machine.until(&["status", "-e"], |out| {
        out.contains(": at target") && out.contains("\n1-3 ")
    });
    let stopped = machine.run_ok(&["stop", "laptop", "--executors", "leave"]);
    assert_eq!(
        stopped,
        "laptop has stopped: 1 executor left running for the next run\n"
    );
    assert_eq!(wait_for_exit(run).0, Some(0));
    let pod = machine.path().join("laptop.state/pods/laptop-exec-1-3");
    // Version 0.1 derived a pod's age from the modification time of its manifest.
    let written = fs::read_to_string(pod.join("process")).expect("written");
    let mut process: Value = serde_json::from_str(&written).expect("JSON");
    process.as_object_mut().expect("a map").remove("born");
    fs::write(pod.join("process"), process.to_string()).expect("written");
    let pod = fs::File::options()
        .write(true)
        .open(pod.join("pod.json"))
        .expect("the path exists");
    let hour = Duration::from_secs(3600);
    pod.set_modified(SystemTime::now() - hour)
        .expect("the test owns the file");
    let again = machine.start_until_ready(&PROCESSES.replace("target: 2", "target: 1"), "laptop");
    let status = machine.run_ok(&["status", "-e"]);
    assert!(status.contains(" 1h00m "), "{status}");
    let log = machine.run_ok(&["logs", "1-3"]);
    assert!(log.starts_with("first of 1-3\n"), "{log}");
    let stopped = machine.run_ok(&["stop", "--format", "json"]);
    let stopped: Value = serde_json::from_str(&stopped).expect("JSON");
    assert_eq!(
        stopped["lost"],
        serde_json::json!({"killed": 1}),
        "{stopped}"
    );
    let (code, output) = wait_for_exit(again);
    assert!(
        code == Some(0) && output.contains("adopted 1-3"),
        "{output}"
    );
}

#[test]
fn leftover_executors_are_listed_with_cleanup_advice() {
    let machine = Machine::new();
    let file = format!("shutdown: leave\n{PROCESSES}");
    fs::write(machine.path().join("laptop.yaml"), file).expect("written");
    machine.run_ok(&["run", "laptop.yaml", "--until-converged"]);
    let leftover = "laptop left 2 executors running: 1-1, 1-2; ";
    for args in [&["stop"][..], &["status", "laptop"]] {
        let (code, _, err) = machine.run(args);
        assert!(code == 3 && err.contains(leftover), "{args:?}: {err}");
    }
    // Follow the advice in that error message.
    let mut run = machine.command(&["run", "laptop.yaml"]);
    let run = run
        .stdout(Stdio::piped())
        .spawn()
        .expect("the process starts");
    machine.until(&["status"], |out| out.contains(": at target"));
    let stopped = machine.run_ok(&["stop", "laptop", "--executors", "delete"]);
    assert_eq!(
        stopped,
        "laptop has stopped: 2 executors terminated (2 killed)\n"
    );
    assert_eq!(wait_for_exit(run).0, Some(0));
    let (_, _, err) = machine.run(&["stop"]);
    assert!(err.contains("start one with `evenkeel run`"), "{err}");
    let (_, _, err) = machine.run(&["status", "tasks"]);
    assert!(err.contains("Fleet resource, pass --namespace"), "{err}");
}

#[test]
fn last_output_of_deleted_executor_is_available() {
    let machine = Machine::new();
    let fails = "fleet: laptop
cluster: process
config: {engine: none}
groups: {workers: {target: 1, command: [sh, -c, 'echo no such table >&2; exit 3']}}
";
    let run = machine.spawn_fleet(fails, "laptop");
    machine.until(&["logs", "1-1"], |out| out == "no such table\n");
    let has_termination_note = |err: &str| {
        err.contains("1-1: the executor has terminated") && err.contains("recorded at termination")
    };
    let deadline = Instant::now() + TIMEOUT;
    while !has_termination_note(&machine.run(&["logs", "1-1"]).2) {
        assert!(
            Instant::now() < deadline,
            "{:?}",
            machine.run(&["logs", "1-1"])
        );
        sleep(Duration::from_millis(50));
    }
    let explanation = machine.until(&["explain"], |out| out.contains(" failed "));
    assert!(explanation.contains("no such table"), "{explanation}");
    machine.run_ok(&["stop"]);
    assert_eq!(wait_for_exit(run).0, Some(0));
}

#[test]
fn ambiguous_fleet_names_are_disambiguated() {
    let machine = Machine::new();
    let first = machine.start_until_ready(PROCESSES, "laptop");
    let other = machine.start_until_ready(FAKE, "demo");
    let (code, _, err) = machine.run(&["status"]);
    assert!(code == 2 && err.contains("demo, laptop"), "{code} {err}");
    // A second run of the same fleet waits for the first to exit.
    let second = machine.spawn_fleet(PROCESSES, "laptop");
    machine.until(&["status", "laptop.2"], |out| out.contains("on standby"));
    let status = machine.run_ok(&["status", "laptop"]);
    assert!(status.contains(": at target"), "{status}");
    let stopped = machine.run_ok(&["stop", "laptop.2"]);
    assert!(stopped.contains("it did not hold the lease"), "{stopped}");
    assert_eq!(wait_for_exit(second).0, Some(0));
    // On the fake, each run has its own cluster.
    let twin = machine.spawn_fleet(FAKE, "demo");
    machine.until(&["status", "demo.2"], |out| out.contains(": at target"));
    let (code, _, err) = machine.run(&["status", "demo"]);
    let both = "demo.1 (a fake cluster), demo.2 (a fake cluster)";
    assert!(code == 2 && err.contains(both), "{code} {err}");
    kill_and_wait(twin);
    // A killed run's stale socket does not count as a fleet, and the next run replaces it.
    kill_and_wait(other);
    let (code, _, err) = machine.run(&["status", "demo"]);
    assert!(
        code == 3 && err.contains("choose a running fleet (laptop)"),
        "{code} {err}"
    );
    let again = machine.start_until_ready(FAKE, "demo");
    let sockets = fs::read_dir(machine.path().join("evenkeel")).expect("a directory");
    let names: Vec<_> = sockets.flatten().map(|entry| entry.file_name()).collect();
    assert!(names.contains(&"demo.sock".into()), "{names:?}");
    for (run, name) in [(again, "demo"), (first, "laptop")] {
        machine.run_ok(&["stop", name, "--no-wait"]);
        assert_eq!(wait_for_exit(run).0, Some(0));
    }
}

#[test]
fn standby_run_is_not_mistaken_for_the_fleet() {
    let (elsewhere, machine) = (Machine::new(), Machine::new());
    let holder = elsewhere.start_until_ready(PROCESSES, "laptop");
    let state = "laptop.state";
    symlink(elsewhere.path().join(state), machine.path().join(state)).expect("created");
    let standby = machine.spawn_fleet(PROCESSES, "laptop");
    machine.until(&["status"], |out| out.contains("on standby"));
    let (code, _, err) = machine.run(&["stop"]);
    assert!(
        code == 2 && err.contains("specify laptop.1"),
        "{code} {err}"
    );
    machine.run_ok(&["stop", "laptop.1"]);
    assert_eq!(wait_for_exit(standby).0, Some(0));
    assert!(elsewhere.run_ok(&["status"]).contains(": at target"));
    elsewhere.run_ok(&["stop"]);
    assert_eq!(wait_for_exit(holder).0, Some(0));
}

#[test]
fn remote_fleet_is_managed_by_url() {
    let machine = Machine::new();
    fs::write(machine.path().join("fleet.yaml"), FAKE).expect("written");
    fs::write(machine.path().join("token"), "canary\n").expect("written");
    let (run, url) = start_serving(machine.path(), &["--token-file", "token"]);
    let (code, _, err) = machine.run(&["scale", &url, "small=3"]);
    assert!(code == 2 && err.contains("--token-file"), "{code} {err}");
    let token = ["--token-file", "token"];
    machine.run_ok(&[&["scale", &url, "small=3"][..], &token].concat());
    let status = [&["status", &url][..], &token].concat();
    machine.until(&status, |out| {
        out.contains(": at target") && out.contains("3")
    });
    machine.run_ok(&[&["stop", &url, "--executors", "delete"][..], &token].concat());
    assert_eq!(wait_for_exit(run).0, Some(0));
    let (code, _, err) = machine.run(&status);
    assert!(code == 3 && err.contains("--listen"), "{code} {err}");
}

#[test]
fn a_fleet_is_found_again_after_its_socket_was_removed() {
    let machine = Machine::new();
    let run = machine.start_until_ready(FAKE, "demo");
    let dir = machine.path().join("evenkeel");
    fs::remove_file(dir.join("demo.sock")).expect("the path exists");
    machine.until(&["status", "demo"], |out| out.contains(": at target"));
    // Remove the whole directory, as happens when the user's last session ends.
    fs::remove_dir_all(&dir).expect("the path exists");
    machine.until(&["scale", "demo", "small=3"], |out| out.ends_with(" 3.\n"));
    machine.run_ok(&["stop", "demo"]);
    let (code, output) = wait_for_exit(run);
    let count = output.matches("was deleted and has been recreated").count();
    assert_eq!((code, count), (Some(0), 2), "{output}");
}

#[test]
fn run_without_socket_directory_warns_and_continues() {
    let machine = Machine::new();
    fs::write(machine.path().join("fleet.yaml"), FAKE).expect("written");
    let mut run = machine.command(&["run", "fleet.yaml", "--until-converged"]);
    let run = run
        .env("XDG_RUNTIME_DIR", "/nowhere")
        .env("TMPDIR", "/dev/null");
    let output = run.output().expect("the process starts");
    let err = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{err}");
    assert_eq!(
        err.matches("cannot find this fleet by name").count(),
        1,
        "{err}"
    );
}

#[test]
fn roll_names_the_setting_that_keeps_outdated_executors() {
    let machine = Machine::new();
    let file = "fleet: demo
config: {engine: none}
groups:
  kept: {target: 2, image: worker, roll: {on_change: false}}
  rolled: {target: 2, image: worker}
";
    let run = machine.start_until_ready(file, "demo");
    assert_eq!(
        machine.run_ok(&["roll", "kept"]),
        "A rollout will replace 2 executors of kept once roll.on_change is set to true.\n"
    );
    assert_eq!(
        machine.run_ok(&["roll", "rolled"]),
        "A rollout replaces 2 executors of rolled.\n"
    );
    kill_and_wait(run);
}
