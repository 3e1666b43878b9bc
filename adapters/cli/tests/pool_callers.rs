//! A hired process gets its client's directory and variables if the pool is the client's own, and
//! otherwise only what the client sends.

use crate::{
    kit::{Driver, Machine, Run, TIMEOUT, assert_contains, decode_output, until},
    local_workers::contents,
};
use std::fs;

const OWNER: &str = "owner-0123456789abcdef";
const ADA: &str = "ada-0123456789abcdef";

/// A pool executor that runs its first argument as a shell command.
const STANDBY: &str = r#"
import http.client, json, os, time

def wait():
    pool = http.client.HTTPConnection(os.environ["EVENKEEL_URL"].removeprefix("http://"))
    token = {"Authorization": "Bearer " + os.environ.get("EVENKEEL_EXECUTOR_TOKEN", "")}
    pool.request("POST", f"/v1/executors/{os.environ['EVENKEEL_EXECUTOR_ID']}/standby", headers=token)
    return next((json.loads(line) for line in pool.getresponse() if b'"args"' in line), None)

while not (job := wait()):
    time.sleep(0.1)
os.chdir(job.get("dir", "."))
os.execve("/bin/sh", ["sh", "-c", job["args"][0]], os.environ | job["env"])
"#;
const POOL: &str = "fleet: warm
cluster: process
groups:
  shells: {target: 1, pool: true, command: [python3, standby.py], env: {FIXED: group}}
";
const FLAGS: &str = "--token-file owner --users-file users --state state --record record";

fn machine() -> Machine {
    let users = format!("ada {ADA}\n");
    let files = [
        ("fleet.yaml", POOL),
        ("standby.py", STANDBY),
        ("owner", OWNER),
        ("ada", ADA),
        ("users", &users),
    ];
    let machine = Machine::with_files(&files);
    fs::create_dir(machine.path().join("project")).expect("a directory");
    machine
}

/// Runs `script` as the job of a client in the directory `project`, and returns both of its streams.
fn hire(machine: &Machine, pool: &[&str], script: &str) -> (String, String) {
    let mut hire = machine.command(
        &[
            &["hire"],
            pool,
            &["--wait-for-pool", "--env", "SENT=flag", "--", script],
        ]
        .concat(),
    );
    hire.current_dir(machine.path().join("project"));
    // This is more than the body of a user's request may hold.
    hire.envs((0..3).map(|index| (format!("LARGE_{index}"), "x".repeat(100_000))));
    hire.envs(["MINE", "FIXED", "SENT", "EVENKEEL_EXECUTOR_SECRET"].map(|name| (name, "canary")));
    let (status, out, err) = decode_output(&hire.output().expect("the process runs"));
    assert_eq!(status, 0, "{err}");
    (out, err)
}

#[test]
fn owners_job_runs_in_the_callers_directory_with_its_variables() {
    let machine = machine();
    let driver = Driver::start(&machine, FLAGS);
    let script = r#"echo "$MINE $FIXED $SENT $EVENKEEL_EXECUTOR_SECRET" >>result; echo "$TMPDIR""#;
    for pool in [&["warm"][..], &[&driver.url, "--token-file", "../owner"]] {
        let (temp_dir, err) = hire(&machine, pool, script);
        assert_eq!(temp_dir.trim(), machine.path().as_os_str());
        assert!(!err.contains("warning"), "{err}");
    }
    assert_eq!(
        machine.read("project/result"),
        "canary group flag \n".repeat(2)
    );
    let state = contents(&machine.path().join("state"));
    let (_, log) = driver.run.interrupt();
    for text in [state, log, machine.read("record")] {
        assert!(!text.is_empty() && !text.contains("canary"), "{text}");
    }
}

#[test]
fn owners_job_does_not_run_without_its_directory() {
    let machine = machine();
    let _driver = Driver::start(&machine, FLAGS);
    let (hire, marker) = (machine.command(&[]), machine.path().join("has-run"));
    let script = r#"rmdir "$PWD" && exec "$0" hire warm --wait-for-pool -- "touch $1""#;
    let mut shell = std::process::Command::new("sh");
    shell
        .args(["-c", script])
        .arg(hire.get_program())
        .arg(&marker);
    shell.envs(
        hire.get_envs()
            .filter_map(|(name, value)| Some((name, value?))),
    );
    let output = shell.current_dir(machine.path().join("project")).output();
    let (status, _, err) = decode_output(&output.expect("the shell runs"));
    assert_contains(&err, "cannot run the job in the current directory");
    assert!(status == 2 && !marker.exists(), "{status}");
}

#[test]
fn other_user_gets_nothing_and_is_warned_about_discarded_files() {
    let machine = machine();
    let args = format!("run fleet.yaml --listen 127.0.0.1:0 {FLAGS}");
    let mut run = machine.command(&Vec::from_iter(args.split(' ')));
    let run = Run::spawn(machine.path(), run.env("OWNERS", "canary"));
    hire(&machine, &["warm"], "true");
    let as_ada = ["warm", "--token-file", "../ada"];
    let script = "env; mkdir out __pycache__; touch result.csv out/part-0 __pycache__/a.pyc";
    let (env, err) = hire(&machine, &as_ada, script);
    assert!(
        env.contains("SENT=flag") && !env.contains("canary"),
        "{env}"
    );
    assert_contains(&err, "discards result.csv, out/part-0;");
    assert!(!machine.path().join("project/result.csv").exists());
    let (files, err) = hire(&machine, &as_ada, "ls -A");
    assert!(
        files.is_empty() && !err.contains("warning"),
        "{files} {err}"
    );
    assert!(!run.output().contains("result.csv"));
}

#[test]
fn user_cannot_claim_a_directory_and_is_warned_about_the_files_of_a_killed_job() {
    let machine = machine();
    let driver = Driver::start(&machine, FLAGS);
    let project = machine.path().join("project");
    let script = format!("touch partial {}/begun; exec sleep 600", project.display());
    let request = serde_json::json!({"args": [script], "caller": {"dir": project}});
    let response = driver.send(ADA, "POST /v1/hires", &request.to_string(), 0);
    until(TIMEOUT, || project.join("begun").exists().then_some(()));
    assert_eq!(
        driver.request(ADA, "POST /v1/executors/1-1/kill", "").0,
        204
    );
    let notices = std::io::read_to_string(response).expect("the response ends");
    assert_contains(&notices, r#""discarded":["partial"]"#);
    assert!(!project.join("partial").exists());
}

#[test]
fn pool_works_beside_other_groups_and_on_all_addresses() {
    let machine = machine();
    let plain = "  plain: {target: 1, command: [sleep, '600']}\nconfig: {register_timeout: 10s}";
    machine.write("fleet.yaml", &format!("{POOL}{plain}"));
    for flags in [&[][..], &["--listen", "0.0.0.0:0", "--token-file", "owner"]] {
        let mut run = machine.command(&[&["run", "fleet.yaml"], flags].concat());
        let run = Run::spawn(machine.path(), &mut run);
        assert!(!run.wait_for_output("at target").contains("lease"));
        // The pool's executor is idle.
        let (status, _, err) = machine.run(&["stop", "warm"]);
        assert_eq!(status, 0, "{err}");
        assert!(!err.contains("tasks of 2"), "{err}");
        run.wait_for_exit(TIMEOUT);
    }
}
