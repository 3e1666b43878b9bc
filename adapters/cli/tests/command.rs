//! End-to-end tests of the CLI: arguments in, output and exit status out.

use crate::kit::{
    self, Run, TIMEOUT, assert_contains, decode_output, evenkeel, retry, with_enough_time,
};
use rustix::process::Signal;
use serde_json::Value;
use std::{
    fs,
    io::{BufRead, BufReader, Read},
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::Stdio,
};
use tempfile::TempDir;

const FLEET: &str = "fleet: demo
config: {engine: none, healthy_after: 100ms}
groups: {small: {target: 3, image: worker}}
simulation: {start: 100ms, stop: 50ms}
";

fn run_cli(args: &[&str]) -> (i32, String, String) {
    kit::run_with_input(args, "")
}

/// Creates a directory with a fleet file. Returns the directory and the file's path.
fn fleet(text: &str) -> (TempDir, PathBuf) {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("fleet.yaml");
    fs::write(&path, text).expect("the file is writable");
    (dir, path)
}

fn path_str(path: &Path) -> &str {
    path.to_str().expect("text")
}

#[test]
fn wrong_usage_is_status_2() {
    for args in [
        &[][..],
        &["fly"],
        &["run"],
        &["run", "f", "--for", "90"],
        &["run", "f", "--cluster", "moon"],
    ] {
        let (status, _, err) = run_cli(args);
        assert_eq!(status, 2, "{args:?}: {err}");
    }
    let (_, _, err) = run_cli(&["run", "f", "--for", "90"]);
    assert_contains(&err, "90 has no unit; write 90s for seconds");
}

#[test]
fn a_file_that_is_missing_or_bad_is_status_2_and_one_line() {
    let missing = "error: no/fleet.yaml: no such file; check the path\n";
    for command in ["run", "validate"] {
        let (status, out, err) = run_cli(&[command, "no/fleet.yaml"]);
        assert_eq!((status, out.as_str(), err.as_str()), (2, "", missing));
    }
    let (_dir, path) = fleet("fleet: demo\ngroups: {small: {target: -3, image: i}}\n");
    let (status, _, err) = run_cli(&["validate", path_str(&path)]);
    let expected = format!(
        "error: {}:2:26: groups.small.target: -3 is negative; a target must be a whole number from 0 to 1073741824\n",
        path.display()
    );
    assert_eq!((status, err), (2, expected));
}

#[test]
fn validate_prints_summary_and_warnings() {
    let (_dir, path) = fleet(
        "fleet: demo\nconfig: {watch_idle_timeout: 60s}\ngroups: {a: {target: 3, image: i}}\n",
    );
    let (status, out, err) = run_cli(&["validate", path_str(&path)]);
    let expected = format!(
        "{}: valid: fleet demo (cluster: fake) with 1 group and 3 executors\n",
        path.display()
    );
    assert_eq!((status, out), (0, expected));
    assert!(
        err.starts_with("warning: ") && err.contains("less than 75s"),
        "{err}"
    );
    let (_dir, path) = fleet("fleet: demo\nconfig: {lease: off}\ngroups: {}\n");
    assert_eq!(run_cli(&["validate", path_str(&path)]).0, 0);
    assert_eq!(
        run_cli(&["validate", path_str(&path), "--cluster", "kube"]).0,
        2
    );
}

#[test]
fn flags_for_another_cluster_are_warned_of() {
    let (dir, path) = fleet(FLEET);
    let state = dir.path().join("state");
    let run = ["run", path_str(&path), "--dry-run", "--context", "prod"];
    let run = [&run[..], &["--state", path_str(&state)]].concat();
    let validate = ["validate", path_str(&path), "--context", "prod"];
    for (args, flags) in [
        (&run[..], &["--context", "--state"][..]),
        (&validate, &["--context"]),
        (
            &[&validate[..], &["--cluster", "kube", "--offline"]].concat(),
            &[],
        ),
    ] {
        let (_, _, err) = run_cli(args);
        let warned = err
            .lines()
            .filter_map(|line| line.strip_prefix("warning: "));
        let warned = warned.filter(|line| line.contains(" has no effect with "));
        let warned: Vec<_> = warned.filter_map(|line| line.split(' ').next()).collect();
        assert_eq!(warned, flags, "{err}");
    }
}

#[test]
fn examples_are_valid() {
    for name in ["demo.yaml", "kube.yaml", "claims.yaml", "spot.yaml"] {
        let (status, _, err) = run_cli(&["validate", &example(name), "--offline"]);
        assert_eq!((status, err.as_str()), (0, ""), "{name}");
    }
}

fn example(name: &str) -> String {
    format!("{}/../../examples/{name}", env!("CARGO_MANIFEST_DIR"))
}

#[test]
fn claims_example_creates_and_deletes_one_claim_per_executor() {
    let path = example("claims.yaml");
    let args = ["run", &path, "--until-converged", "--format", "json"];
    let (status, out, err) = run_cli(&args);
    assert_eq!((status, err.as_str()), (0, ""), "{out}");
    let lines: Vec<Value> = out
        .lines()
        .map(|line| serde_json::from_str(line).expect("JSON"))
        .collect();
    let named = |action: &str| -> Vec<&str> {
        let matching = lines.iter().filter(|line| line["action"] == action);
        matching.filter_map(|line| line["name"].as_str()).collect()
    };
    let mut claims = named("create_claim");
    claims.sort_unstable();
    claims.dedup();
    assert_eq!(claims.len(), 6);
    let creates = lines.iter().filter(|line| line["action"] == "create");
    for create in creates {
        let given = create["claims"][0].as_str().expect("a claim");
        assert!(claims.contains(&given), "{given}");
    }
    let mut deleted = named("delete_claim");
    deleted.sort_unstable();
    deleted.dedup();
    assert_eq!(deleted, claims);
}

#[test]
fn a_cluster_that_cannot_be_reached_is_status_3() {
    let (dir, path) = fleet("fleet: demo\ncluster: kube\ngroups: {a: {image: i}}\n");
    let (status, _, err) = run_cli(&["run", path_str(&path)]);
    assert_eq!(status, 3, "{err}");
    let config = dir.path().join("kubeconfig");
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let closed = listener.local_addr().expect("its address");
    drop(listener);
    let text = format!(
        "apiVersion: v1
kind: Config
clusters: [{{name: c, cluster: {{server: 'http://{closed}'}}}}]
users: [{{name: u, user: {{}}}}]
contexts: [{{name: x, context: {{cluster: c, user: u}}}}]
current-context: x
"
    );
    fs::write(&config, text).expect("the file is writable");
    let run = ["run", path_str(&path), "--kubeconfig", path_str(&config)];
    let (status, _, err) = run_cli(&[&run[..], &["--connect-timeout", "0s"]].concat());
    assert_eq!((status, err.lines().count()), (3, 1), "{err}");
    let (status, _, err) = run_cli(&run);
    assert_eq!((status, err.lines().count()), (3, 2), "{err}");
    assert!(err.starts_with("retrying for up to 10s: "), "{err}");
}

#[test]
fn a_fleet_converges_and_its_record_can_be_replayed() {
    let (dir, path) = fleet(FLEET);
    let record = dir.path().join("flight.jsonl");
    let args = [
        "run",
        path_str(&path),
        "--until-converged",
        "--for",
        "60s",
        "--format",
        "json",
        "--record",
        path_str(&record),
    ];
    let (status, out, err) = run_cli(&args);
    assert_eq!((status, err.as_str()), (0, ""), "{out}");
    let lines: Vec<Value> = out
        .lines()
        .map(|line| serde_json::from_str(line).expect("JSON"))
        .collect();
    assert!(lines.iter().all(|line| line["type"].is_string()));
    let summary = lines.last().expect("a summary");
    assert_eq!(summary["type"], "summary");
    assert_eq!(
        (&summary["at_target"], &summary["created"]),
        (&true.into(), &3.into())
    );
    assert!(
        summary["seconds_to_target"]
            .as_f64()
            .is_some_and(|seconds| seconds < 60.0)
    );
    assert_eq!(
        summary["api_calls"]["create"], 4,
        "three pods and the lease"
    );
    let mode = fs::metadata(&record)
        .expect("it was written")
        .permissions()
        .mode();
    assert_eq!(mode & 0o777, 0o600);

    let (status, out, err) = run_cli(&["replay", path_str(&record)]);
    assert_eq!((status, err.as_str()), (0, ""), "{out}");
    assert_contains(&out, "replay matches: fleet demo");
    let page = dir.path().join("flight.html");
    let (status, out, err) = run_cli(&["report", path_str(&record)]);
    assert_eq!((status, err.as_str()), (0, ""), "{out}");
    assert!(
        out.ends_with("flight.html: the replay matches the record\n"),
        "{out}"
    );
    let html = fs::read_to_string(&page).expect("the page");
    assert_contains(&html, "GROW-1");
    let over = path_str(&record);
    let (status, _, err) = run_cli(&["report", over, "-o", over]);
    assert_eq!(status, 2);
    assert_contains(
        &err,
        "the file exists and is not an Evenkeel page; choose another path",
    );

    let text = fs::read_to_string(&record).expect("text");
    let changed = text.replacen("\"Create\"", "\"Crate\"", 1);
    fs::write(&record, changed).expect("the file is writable");
    assert_eq!(run_cli(&["replay", path_str(&record)]).0, 2);
    let first = text
        .lines()
        .position(|line| line.contains("\"Create\""))
        .expect("a create");
    let mut lines: Vec<_> = text.lines().map(str::to_owned).collect();
    lines[first] = lines[first].replacen("\"group\":\"small\"", "\"group\":\"large\"", 1);
    fs::write(&record, lines.join("\n")).expect("the file is writable");
    let (status, _, err) = run_cli(&["replay", path_str(&record)]);
    assert_eq!(status, 1, "{err}");
    assert!(
        err.contains("differs") && err.contains("recorded:") && err.contains("large"),
        "{err}"
    );
    let (status, out, _) = run_cli(&["report", path_str(&record)]);
    assert_eq!(status, 1, "{out}");
    assert_contains(&out, "differs from the record: step");
}

#[test]
fn unreached_target_is_status_1() {
    let (_dir, path) = fleet(&FLEET.replace("start: 100ms", "start: 1h"));
    let expected = [
        "time limit reached: deleting all executors",
        "never reached its target",
    ];
    with_enough_time(&expected, |limit| {
        let (status, out, _) = run_cli(&["run", path_str(&path), "--for", limit]);
        assert_eq!(status, 1, "{out}");
        out
    });
    // The JSON value is stable, whatever the wording of the text.
    let (_, out, _) = run_cli(&["run", path_str(&path), "--for=300ms", "--format=json"]);
    assert_contains(&out, r#""why":"the time is over""#);
}

#[test]
fn fake_run_simulates_engine_registration() {
    let (_dir, path) = fleet(&FLEET.replace("engine: none, ", ""));
    let (status, out, _) = run_cli(&["run", path_str(&path), "--until-converged", "--for", "60s"]);
    assert_eq!(status, 0, "{out}");
}

#[test]
fn signal_shuts_down_with_the_files_policy() {
    for signal in [Signal::INT, Signal::TERM] {
        let (dir, path) = fleet(FLEET);
        let run = Run::start(dir.path(), &["run", path_str(&path)]);
        run.wait_for_output("at target");
        run.signal(signal);
        let (status, output) = run.wait_for_exit(TIMEOUT);
        assert_eq!(status, 0, "{output}");
        assert_contains(&output, "stopped: deleting all executors");
        assert_contains(&output, "lost: 3 killed");
    }
}

#[test]
fn second_signal_exits_immediately() {
    // These pods take an hour to stop, so a normal shutdown would not finish.
    let text = FLEET.replace("image: worker", "template: {spec: {terminationGracePeriodSeconds: 7200, containers: [{name: a, image: i}]}}");
    let (dir, path) = fleet(&text.replace("stop: 50ms", "stop: 1h"));
    let run = Run::start(dir.path(), &["run", path_str(&path)]);
    run.wait_for_output("at target");
    run.signal(Signal::INT);
    run.wait_for_output("stopped");
    run.signal(Signal::INT);
    let (status, output) = run.wait_for_exit(TIMEOUT);
    assert_eq!(status, 130, "{output}");
}

#[test]
fn closed_stdout_shuts_down_silently() {
    // The rollouts keep the run writing, however late the pipe is closed.
    let (_dir, path) = fleet(&FLEET.replace("image: worker", "image: worker, roll: {every: 1s}"));
    let mut command = evenkeel();
    // The time limit only ends a run that the failed test has left behind.
    let command = command.args(["run", path_str(&path), "--for", "5m"]);
    let command = command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the process starts");
    let mut out = BufReader::new(child.stdout.take().expect("it is piped"));
    let line = out.by_ref().lines().find(|line| match line {
        Ok(line) => line.contains("create"),
        Err(_) => true,
    });
    assert!(
        matches!(line, Some(Ok(_))),
        "the run exited without a create"
    );
    drop(out);
    retry(TIMEOUT, || {
        let status = child.try_wait().expect("the test owns the process");
        status.ok_or_else(|| "the run continues".to_owned())
    });
    let (status, _, err) = decode_output(&child.wait_with_output().expect("the process exits"));
    assert_eq!((status, err.as_str()), (0, ""));
}

#[test]
#[cfg(target_os = "linux")]
fn fleet_keeps_running_when_stdout_is_full() {
    let machine = kit::Machine::with_files(&[("fleet.yaml", FLEET)]);
    let full = fs::File::create("/dev/full").expect("/dev/full exists on Linux");
    let errors = fs::File::create(machine.path().join("errors")).expect("a file");
    let mut command = machine.command(&["run", "fleet.yaml"]);
    let run = Run::spawn_redirected(command.stdout(full).stderr(errors));
    kit::until(TIMEOUT, || {
        machine
            .read("errors")
            .contains("the fleet keeps running")
            .then_some(())
    });
    machine.until(&["status", "demo"], |out| out.contains(": at target"));
    machine.run_ok(&["scale", "demo", "small=4"]);
    machine.until(&["status", "demo", "--format", "json"], |out| {
        let status: Value = serde_json::from_str(out).unwrap_or_default();
        status["groups"]["small"]["ready"] == 4
    });
    assert_eq!(run.interrupt().0, 0, "{}", machine.read("errors"));
}

#[test]
fn paths_may_be_written_as_for_a_shell() {
    let (home, _) = fleet(FLEET);
    let elsewhere = tempfile::tempdir().expect("a directory");
    for args in [
        &["run", "~/fleet.yaml", "--for=0s", "--record=~/flight.jsonl"][..],
        &["report", "$HOME/flight.jsonl", "-o", "~/page.html"],
    ] {
        let mut command = evenkeel();
        command.args(args).env("HOME", home.path());
        let output = command.current_dir(elsewhere.path()).output();
        let (status, _, err) = decode_output(&output.expect("the process starts"));
        assert_ne!(status, 2, "{err}");
    }
    assert!(home.path().join("page.html").exists());
    let entries = fs::read_dir(elsewhere.path()).expect("a directory");
    assert_eq!(entries.count(), 0);
}

#[test]
fn flight_record_never_overwrites_files() {
    let (dir, path) = fleet(FLEET);
    let before = fs::read_to_string(&path).expect("the path exists");
    let (status, _, err) = run_cli(&[
        "run",
        path_str(&path),
        "--for",
        "0s",
        "--record",
        path_str(&path),
    ]);
    assert_eq!(status, 2, "{err}");
    assert_contains(&err, "not a flight record");
    assert_eq!(fs::read_to_string(&path).expect("the path exists"), before);
    let record = dir.path().join("flight.jsonl");
    let run = || {
        run_cli(&[
            "run",
            path_str(&path),
            "--for",
            "0s",
            "--record",
            path_str(&record),
        ])
    };
    let (status, _, err) = run();
    assert!(status != 2 && err.is_empty(), "{err}");
    // The previous record is kept, because it may be needed to investigate a crash after the
    // restart.
    let first_record = fs::read(&record).expect("a record");
    let (status, _, err) = run();
    let before = dir.path().join("flight.before.jsonl");
    assert_ne!(status, 2, "{err}");
    assert!(err.contains(path_str(&before)), "{err}");
    assert_eq!(fs::read(&before).expect("it is kept"), first_record);
    assert_eq!(run_cli(&["replay", path_str(&record)]).0, 0);

    let link = dir.path().join("link");
    symlink(&record, &link).expect("a link");
    let args = ["run", path_str(&path), "--record", path_str(&link)];
    let other = Run::start(dir.path(), &args);
    other.wait_for_output("at target");
    let (status, _, err) = run();
    assert_eq!(status, 2, "{err}");
    assert_contains(&err, "another run is recording to this file");
    other.signal(Signal::KILL);
    other.wait_for_exit(TIMEOUT);
    assert!(link.is_symlink());
    // A killed run does not keep the record locked, and no later run overwrites its record.
    let crash = fs::read(&record).expect("a record");
    for _ in 0..3 {
        assert_ne!(run().0, 2);
    }
    let kept = |number| fs::read(dir.path().join(format!("flight.before.{number}.jsonl"))).ok();
    assert_eq!([kept(1), kept(2)], [Some(crash), None]);
}
