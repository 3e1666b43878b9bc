//! A local process runs as if its user had started it: with their variables, and with its output.

use crate::kit::{Driver, Machine, Run, TIMEOUT, assert_contains, decode_output, until};
use std::{fs, path::Path, process::Command};

fn fleet(group: &str) -> String {
    format!("fleet: mine\ncluster: process\ngroups:\n  workers: {{target: 1, {group}}}\n")
}

fn start(machine: &Machine, variables: &[(&str, &str)]) -> Run {
    let mut run = machine.command(&[
        "run",
        "fleet.yaml",
        "--state",
        "state",
        "--record",
        "record",
    ]);
    run.env_remove("PYTHONUNBUFFERED")
        .env("EVENKEEL_LOG", "trace");
    Run::spawn(machine.path(), run.envs(variables.iter().copied()))
}

/// Returns the contents of all regular files at or below `path`.
pub fn contents(path: &Path) -> String {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|it| contents(&it.path())).collect(),
        Err(_) if path.is_file() => {
            String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into()
        }
        Err(_) => String::new(),
    }
}

#[test]
fn worker_gets_the_shells_variables_and_the_driver_stores_none() {
    let group = "command: [sh, -c, 'env >new; mv new env; exec sleep 600'], \
                 env: {BRACES: '${CELERY_BROKER_URL}/1', PARENS: '$(CELERY_BROKER_URL)/2'}";
    let machine = Machine::with_files(&[("fleet.yaml", &fleet(group))]);
    // The driver is itself the executor of another fleet.
    let outer = [
        ("EVENKEEL_EXECUTOR_TOKEN", "outer-fleet"),
        ("EVENKEEL_URL", "outer-fleet"),
    ];
    let run = start(
        &machine,
        &[("CELERY_BROKER_URL", "redis://canary"), outer[0], outer[1]],
    );
    let env = until(TIMEOUT, || {
        fs::read_to_string(machine.path().join("env")).ok()
    });
    assert_contains(&env, "CELERY_BROKER_URL=redis://canary\n");
    assert_contains(&env, "BRACES=redis://canary/1\n");
    assert_contains(&env, "PARENS=redis://canary/2\n");
    assert!(!env.contains("outer-fleet"));

    let status = machine.run_ok(&["status", "mine", "--executors", "--format", "json"]);
    let state = contents(&machine.path().join("state"));
    assert_contains(&state, "${CELERY_BROKER_URL}/1");
    let (_, log) = run.interrupt();
    for text in [status, state, log, machine.read("record")] {
        assert!(!text.is_empty() && !text.contains("canary"), "{text}");
    }
}

#[test]
fn validate_names_a_value_that_refers_to_a_missing_variable() {
    for (keys, is_missing) in [("", false), ("inherit_env: []", true), ("pool: true", true)] {
        let group = format!("command: [sh], env: {{URL: '${{BROKER}}'}}, {keys}");
        let machine = Machine::with_files(&[("fleet.yaml", &fleet(&group))]);
        let mut validate = machine.command(&["validate", "fleet.yaml"]);
        let output = validate
            .env("BROKER", "set")
            .output()
            .expect("the process runs");
        let (status, _, err) = decode_output(&output);
        assert_eq!(
            (status, err.contains("the value of URL")),
            (0, is_missing),
            "{keys}: {err}"
        );
    }
}

#[test]
fn python_output_is_in_the_log_at_once() {
    let group = "command: [python3, -c, 'import time; print(6 * 7); time.sleep(600)']";
    let machine = Machine::with_files(&[("fleet.yaml", &fleet(group))]);
    let _run = start(&machine, &[]);
    machine.until(&["logs", "mine", "1-1"], |log| log == "42\n");
}

#[test]
fn crashed_workers_log_outlasts_its_pod_and_a_restart_but_not_the_fleet() {
    let script = "[ $EVENKEEL_EXECUTOR_ID = 1-1 ] || exec sleep 600; seq 5000; kill -9 $$";
    let fleet = fleet("command: [sh, worker]");
    let machine = Machine::with_files(&[("fleet.yaml", &fleet), ("worker", script)]);
    let mut run = start(&machine, &[]);
    run.wait_for_output("| 4999 | 5000 | ");
    run.wait_for_output("started 1-2");
    let pod = machine.path().join("state/pods/mine-exec-1-1");
    until(TIMEOUT, || (!pod.exists()).then_some(()));
    let expected: String = (1..=5000).map(|line| format!("{line}\n")).collect();
    for flags in [&[][..], &["--follow"]] {
        let log = machine.run_ok(&[&["logs", "mine", "1-1"], flags].concat());
        assert!(log.starts_with(&expected), "{flags:?}: {log}");
    }

    run.kill();
    let driver = Driver::start(&machine, "--state state");
    driver.run.wait_for_output("adopted 1-2");
    let (status, log) = driver.request("", "GET /v1/executors/1-1/log", "");
    assert!(
        status == 200 && log.starts_with(&expected),
        "{status} {log}"
    );
    driver.run.interrupt();
    assert!(!contents(&machine.path().join("state")).contains("4999\n5000"));
}

#[test]
fn listen_keeps_workers_that_have_no_engine() {
    let fleet = fleet("command: [sleep, '600']") + "config: {register_timeout: 2s}";
    let machine = Machine::with_files(&[("fleet.yaml", &fleet)]);
    let run = [
        "run",
        "fleet.yaml",
        "--listen",
        "127.0.0.1:0",
        "--until-converged",
    ];
    let out = machine.run_ok(&run);
    assert_contains(&out, "created 1, deleted 1");
}

/// `EVENKEEL_RELEASED_BIN` selects the earlier release. Without it, the test uses this one.
#[test]
fn upgrade_replaces_no_process() {
    let fleet = "fleet: mine
cluster: process
shutdown: leave
groups:
  default: {target: 1, command: [sleep, '600'], env: {A: '${HOME}'}}
  all: {target: 1, command: [sleep, '600'], inherit_env: all, own_folder: true}
  named: {target: 1, command: [sleep, '600'], inherit_env: [HOME], working_dir: .}
  none: {target: 1, command: [sleep, '600'], inherit_env: []}
";
    let machine = Machine::with_files(&[("fleet.yaml", fleet)]);
    let run = ["run", "fleet.yaml", "--state", "state", "--until-converged"];
    let current = machine.command(&run);
    let released = std::env::var_os("EVENKEEL_RELEASED_BIN");
    let mut earlier = Command::new(released.as_deref().unwrap_or(current.get_program()));
    earlier.envs(
        current
            .get_envs()
            .filter_map(|(name, value)| Some((name, value?))),
    );
    let earlier = earlier.args(run).current_dir(machine.path()).output();
    let (status, earlier, _) = decode_output(&earlier.expect("the process runs"));

    // Stop the processes before any assertion can fail.
    machine.write("fleet.yaml", &fleet.replace("leave", "delete"));
    let upgraded = machine.run_ok(&run);
    assert_eq!(status, 0, "{earlier}");
    assert_eq!(upgraded.matches("adopted 1-").count(), 4, "{upgraded}");
    assert_contains(&upgraded, "created 0, deleted 4");
}

/// A template's hash decides whether an upgrade replaces its processes. These are the hashes of 0.3.0.
#[test]
fn templates_keep_their_hashes() {
    for (keys, hash) in [
        ("", 0x8b5b_eac7_3201_9574),
        ("inherit_env: []", 0x8b5b_eac7_3201_9574),
        ("inherit_env: all", 0x1fe0_721d_d70a_edcd),
        ("inherit_env: [A]", 0x336c_4399_39f9_dbb5),
        ("pool: true", 0x8b5b_eac7_3201_9574),
    ] {
        let text = fleet(&format!("command: [sleep, '600'], {keys}"));
        let file = evenkeel::file::parse(&text, "fleet.yaml").expect("the file is valid");
        assert_eq!(file.groups["workers"].template.hash(), hash, "{keys}");
    }
}
