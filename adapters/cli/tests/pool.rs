//! `evenkeel hire`, and a pool of processes.

use crate::{
    kit::{Machine, assert_contains, decode_output},
    manage::kill_and_wait,
};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    fs,
    io::{BufRead, BufReader, Write},
    net::TcpListener,
    process::{Child, Stdio},
};

/// A pool executor in bash: waits on the standby route, then runs its first argument as a shell
/// command.
const STANDBY: &str = r#"at=${EVENKEEL_URL#http://}
until [ "$order" ]; do
  exec 3<>"/dev/tcp/${at%:*}/${at#*:}"
  printf 'POST /v1/executors/%s/standby HTTP/1.0\r\nHost: %s\r\n' "$EVENKEEL_EXECUTOR_ID" "$at" >&3
  printf 'Authorization: Bearer %s\r\n\r\n' "$EVENKEEL_EXECUTOR_TOKEN" >&3
  order=$(grep -m1 '^{"args' <&3) || sleep 0.1
done
exec sh -c "$(cut -d'"' -f4 <<<"$order")"
"#;
const POOL: &str = "fleet: warm
cluster: process
config: {max_failures: 1}
groups: {shells: {target: 1, pool: true, command: [bash, standby]}}
";

/// A test machine whose fleets are stopped on drop.
struct PoolMachine(Machine);

impl PoolMachine {
    fn new() -> Self {
        let machine = Machine::new();
        fs::write(machine.path().join("standby"), STANDBY).expect("written");
        Self(machine)
    }

    /// Hires an executor to run `script`, and waits for its first line of output.
    fn hire(&self, script: &str) -> Child {
        let mut hire = self.0.command(&["hire", "warm", "--", script]);
        let hire = hire.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut hire = hire.expect("the process starts");
        let out = hire.stdout.as_mut().expect("piped");
        // Read byte by byte, so that the rest of the output remains in the pipe.
        let mut lines = BufReader::with_capacity(1, out).lines();
        assert_eq!(lines.next().expect("a line").expect("text"), "begun");
        hire
    }

    /// Waits until `executor` is the pool's only executor and is on standby.
    fn wait_for_only(&self, executor: &str) {
        let args = ["status", "warm", "--executors", "--format", "json"];
        self.0.until(&args, |out| {
            let status: serde_json::Value = out.parse().unwrap_or_default();
            let all = &status["executors"];
            all[0]["id"] == executor && all[0]["registered"] == true && all[1].is_null()
        });
    }
}

impl Drop for PoolMachine {
    fn drop(&mut self) {
        for fleet in ["own", "warm"] {
            let _ = self.0.command(&["stop", fleet]).output();
        }
    }
}

fn wait_for_exit(child: Child) -> (i32, String, String) {
    decode_output(&child.wait_with_output().expect("the process exits"))
}

/// Returns the exit statuses of `hire` if it is interrupted, or if its executor is lost without an
/// exit code.
pub fn statuses_of_unfinished_hires() -> [i32; 3] {
    let machine = PoolMachine::new();
    let pool = machine.0.start_until_ready(POOL, "warm");
    let interrupt = |signal| {
        let hire = machine.hire("echo begun; exec sleep 1000");
        kill_process(Pid::from_child(&hire), signal).expect("the test owns the process");
        wait_for_exit(hire).0
    };
    let (interrupted, terminated) = (interrupt(Signal::INT), interrupt(Signal::TERM));
    drop(machine);
    wait_for_exit(pool);

    // A pool that reports the loss of the executor, as it would for a pod that was force-deleted.
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = listener.local_addr().expect("an address").to_string();
    let mut hire = Machine::new().command(&["hire", &url, "--", "job"]);
    let hire = hire.current_dir("/").stderr(Stdio::piped()).spawn();
    let (mut stream, _) = listener.accept().expect("a connection");
    let request = BufReader::new(&stream).lines().map_while(Result::ok);
    assert!(request.take_while(|line| !line.is_empty()).count() > 0);
    let notice = r#"{"notice":"lost","executor":"1-1","cause":"vanished"}"#;
    write!(stream, "HTTP/1.1 200 OK\r\n\r\n{notice}\n\n").expect("written");
    let (removed, _, err) = wait_for_exit(hire.expect("the process starts"));
    assert_contains(&err, "pool executor 1-1 terminated: vanished");
    [interrupted, terminated, removed]
}

#[test]
fn hire_exits_with_executor_status_and_executor_is_replaced() {
    let machine = PoolMachine::new();
    let pool = machine.0.start_until_ready(POOL, "warm");
    // In a fleet that is not a pool, the second failure would cause a halt.
    for _ in 0..2 {
        let hire = machine.hire("echo begun; echo grün; exit 7");
        let (status, out, _) = wait_for_exit(hire);
        assert_eq!((status, &*out), (7, "grün\n"));
    }
    let hire = machine.hire("echo begun; exec sleep 1000");
    kill_process(Pid::from_child(&hire), Signal::TERM).expect("the test owns the process");
    assert_eq!(wait_for_exit(hire).0, 143);
    machine.wait_for_only("1-4");
    kill_and_wait(machine.hire("echo begun; exec sleep 1000"));
    machine.wait_for_only("1-5");
    drop(machine);
    assert_contains(&wait_for_exit(pool).1, "the owner has hired 1-4");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "adoption needs /proc")]
fn hired_executor_survives_driver_restart_and_standby_is_replaced() {
    let machine = PoolMachine::new();
    let first = machine
        .0
        .start_until_ready(&POOL.replace("target: 1", "target: 2"), "warm");
    let gate = machine.0.path().join("go");
    let script = format!(
        "echo begun; until [ -e {} ]; do sleep 0.1; done; exit 5",
        gate.display()
    );
    let hire = machine.hire(&script);
    kill_and_wait(first);
    let second = machine
        .0
        .spawn_fleet(&POOL.replace("target: 1", "target: 2"), "warm");
    let args = ["status", "warm", "--executors", "--format", "json"];
    machine.0.until(&args, |out| {
        out.contains("hired_by") && out.contains("\"2-1\"") && !out.contains("\"1-2\"")
    });
    fs::write(gate, "").expect("written");
    assert_eq!(wait_for_exit(hire).0, 5);
    drop(machine);
    assert_eq!(wait_for_exit(second).0, 0);
}

#[test]
fn kill_by_pool_is_not_a_failure_of_the_hiring_fleet() {
    let machine = PoolMachine::new();
    let pool = machine.0.start_until_ready(POOL, "warm");
    let hire = env!("CARGO_BIN_EXE_evenkeel");
    let own = format!(
        "fleet: own
cluster: process
config: {{engine: none, healthy_after: 100ms}}
groups: {{hired: {{target: 1, inherit_env: all, command: ['{hire}', hire, warm, --, 'echo begun; exec sleep 1000']}}}}
"
    );
    let own = machine.0.start_until_ready(&own, "own");
    machine
        .0
        .until(&["logs", "own", "1-1"], |out| out.contains("begun"));
    let killed = machine.0.command(&["kill", "warm", "1-1"]).output();
    assert!(killed.expect("the process starts").status.success());
    machine
        .0
        .until(&["logs", "own", "1-2"], |out| out.contains("begun"));
    drop(machine);
    assert_contains(&wait_for_exit(own).1, "lost 1-1: evicted");
    assert_eq!(wait_for_exit(pool).0, 0);
}

/// Returns a fleet named `own`, whose executor hires from the pool `warm`.
fn hiring_fleet() -> String {
    let hire = env!("CARGO_BIN_EXE_evenkeel");
    format!(
        "fleet: own
cluster: process
config: {{engine: none, healthy_after: 100ms}}
groups: {{hired: {{target: 1, inherit_env: all, command: ['{hire}', hire, warm, --wait-for-pool, --, 'exec sleep 1000']}}}}
"
    )
}

/// Waits until the group of `hiring_fleet` waits for `reason`, and returns the fleet's status.
fn wait_for_pool_wait(machine: &Machine, reason: Option<&str>) -> serde_json::Value {
    let args = ["status", "own", "--executors", "--format", "json"];
    let status = machine.until(&args, |out| {
        let status: serde_json::Value = out.parse().unwrap_or_default();
        let group = &status["groups"]["hired"];
        group["current"] == 1 && group["pool_wait"]["reason"].as_str() == reason
    });
    status.parse().expect("JSON")
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "adoption needs /proc")]
fn wait_is_in_the_status_and_in_the_last_log_line() {
    let machine = PoolMachine::new();
    // Released Spark and Dask plugins take the reason from the last line of the log.
    let wait_for_last_line = |prefix: &str| {
        let last_line = |log: &str| log.lines().last().unwrap_or_default().to_owned();
        let has_prefix = |log: &str| last_line(log).starts_with(prefix);
        last_line(&machine.0.until(&["logs", "own", "1-1"], has_prefix))
    };
    let first = machine.0.spawn_fleet(&hiring_fleet(), "own");
    let status = wait_for_pool_wait(&machine.0, Some("unreachable"));
    let blocked = &status["groups"]["hired"]["blocked"];
    assert_eq!(blocked["reason"], "pool_unreachable");
    wait_for_last_line("waiting for an executor: cannot reach the pool");

    let pool = machine
        .0
        .spawn_fleet(&POOL.replace("target: 1", "target: 0"), "warm");
    wait_for_pool_wait(&machine.0, Some("empty"));
    // A restarted driver learns of the wait again.
    kill_and_wait(first);
    let second = machine.0.spawn_fleet(&hiring_fleet(), "own");
    let status = wait_for_pool_wait(&machine.0, Some("empty"));
    let group = &status["groups"]["hired"];
    let message = "the pool is scaled to 0 executors (place 1 in the queue)";
    let expected = serde_json::json!({"reason": "empty", "message": message, "executors": 1});
    assert_eq!(group["pool_wait"], expected);
    assert_eq!(group["blocked"]["reason"], "pool_wait");
    assert_eq!(group["blocked"]["permanent"], false);
    assert_eq!(status["executors"][0]["waiting_for_pool"], true);
    let line = wait_for_last_line("waiting for an executor: ");
    assert_eq!(line, format!("waiting for an executor: {message}"));
    let table = machine.0.run(&["status", "own"]).1;
    assert_contains(
        &table,
        &format!("hired: 1 executor: {message} (no time limit)."),
    );

    assert_eq!(machine.0.run(&["scale", "warm", "shells=1"]).0, 0);
    wait_for_last_line("hired executor 1-1");
    let status = wait_for_pool_wait(&machine.0, None);
    assert!(status["groups"]["hired"]["blocked"].is_null(), "{status}");
    drop(machine);
    wait_for_exit(second);
    wait_for_exit(pool);
}

#[test]
fn user_token_works_until_removed_from_users_file() {
    let machine = PoolMachine::new();
    let write = |name, text| fs::write(machine.0.path().join(name), text).expect("written");
    for (name, text) in [
        ("all", "1"),
        ("ada", "0123456789abcdef"),
        ("users", "ada 0123456789abcdef 1"),
        ("warm", POOL),
    ] {
        write(name, text);
    }
    let run = "run warm --format json --listen 127.0.0.1:0 --token-file all --users-file users";
    let mut pool = machine.0.command(&run.split(' ').collect::<Vec<_>>());
    let mut pool = pool
        .stdout(Stdio::piped())
        .spawn()
        .expect("the process starts");
    let mut lines = BufReader::new(pool.stdout.take().expect("piped")).lines();
    let mut until = |expected: &str| {
        let mut lines = lines.by_ref().map_while(Result::ok);
        lines
            .find(|line| line.contains(expected))
            .expect("the line is printed")
    };
    let first: serde_json::Value = until("url").parse().expect("JSON");
    let url = first["url"].as_str().expect("an address");
    let run_hire = || {
        let args = ["hire", url, "--token-file", "ada", "--", "echo mine"];
        decode_output(
            &machine
                .0
                .command(&args)
                .output()
                .expect("the process starts"),
        )
    };
    let (status, out, err) = run_hire();
    assert_eq!((status, &*out), (0, "mine\n"), "{err}");
    until("ada has hired 1-1");
    write("users", "bob fedcba9876543210");
    until("reloaded the pool's users");
    let (status, _, err) = run_hire();
    assert_eq!(status, 2);
    assert_contains(&err, "rejected the token");
    drop(machine);
    pool.wait().expect("the process exits");
}
