//! A pool of processes that several users share, across restarts of its driver. The tests speak the
//! protocol of both clients and executors, so that they decide the order of all events.

use crate::kit::{Driver, Machine, TIMEOUT, until};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};
use std::{
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    path::Path,
    thread::sleep,
    time::Duration,
};

const OWNER: &str = "owner-0123456789abcdef";
const ADA: &str = "ada-0123456789abcdef";
const BOB: &str = "bob-0123456789abcdef";

/// An executor that ignores SIGTERM, and runs the script `job-ID` once that exists.
const EXECUTOR: &str = r#"trap '' TERM
cd "$1" && : >"started-$EVENKEEL_EXECUTOR_ID"
until [ -e "job-$EVENKEEL_EXECUTOR_ID" ]; do sleep 0.1; done
. "./job-$EVENKEEL_EXECUTOR_ID"
"#;

struct Response(u16, BufReader<TcpStream>);

impl Response {
    /// Returns the next JSON object, or null at the end of the response.
    fn next(&mut self) -> Value {
        let mut lines = self.1.by_ref().lines().map_while(Result::ok);
        let line = lines.find(|line| line.starts_with('{'));
        line.map_or(Value::Null, |line| line.parse().expect("JSON"))
    }

    /// Returns the next notice other than `waiting`, which must be of this kind.
    #[track_caller]
    fn expect(&mut self, kind: &str) -> Value {
        loop {
            let notice = self.next();
            if notice["notice"] == kind {
                return notice;
            }
            assert_eq!(notice["notice"], "waiting", "expected {kind}: {notice}");
        }
    }

    /// Returns all output up to the `lost` notice, and that notice.
    fn read_to_end(&mut self) -> (Vec<u8>, Value) {
        let mut output = Vec::new();
        loop {
            let notice = self.next();
            match notice["notice"].as_str() {
                Some("output") => output.extend(data(&notice)),
                Some("log") => output.extend(notice["text"].as_str().expect("text").bytes()),
                Some("lost") => return (output, notice),
                _ => panic!("unexpected notice: {notice}"),
            }
        }
    }
}

fn data(notice: &Value) -> Vec<u8> {
    let data = notice["data"].as_str().expect("text");
    STANDARD.decode(data).expect("base64")
}

/// The fleet `warm`, whose only group has the given keys.
struct Pool {
    driver: Driver,
    machine: Machine,
}

fn start_driver(machine: &Machine) -> Driver {
    let _ = fs::remove_file(machine.path().join("record"));
    let flags = "--token-file owner --users-file users --state state --record record";
    Driver::start(machine, flags)
}

impl Pool {
    fn start(keys: &str) -> Self {
        let users = format!("ada {ADA}\nbob {BOB}\n");
        let machine =
            Machine::with_files(&[("executor", EXECUTOR), ("owner", OWNER), ("users", &users)]);
        let dir = machine.path().display();
        let fleet = format!(
            "fleet: warm\ncluster: process\ngroups:\n  g: {{pool: true, \
             grace_period: 2s, command: [sh, '{dir}/executor', '{dir}'], {keys}}}\n"
        );
        machine.write("fleet.yaml", &fleet);
        let driver = start_driver(&machine);
        Self { driver, machine }
    }

    /// Kills the driver unless it is already dead, and starts a new one.
    fn restart_driver(&mut self) {
        self.driver.run.kill();
        self.driver = start_driver(&self.machine);
    }

    fn wait_until_started(&self, executor: &str) {
        let started = self.machine.path().join(format!("started-{executor}"));
        until(TIMEOUT, || started.exists().then_some(()));
    }

    /// Sends a request whose body lacks the last `missing` bytes.
    fn send(&self, token: &str, request: &str, body: &Value, missing: usize) -> TcpStream {
        self.driver.send(token, request, &body.to_string(), missing)
    }

    fn post(&self, token: &str, path: &str, body: &Value) -> Response {
        respond(self.send(token, &format!("POST /v1/{path}"), body, 0))
    }

    fn post_to(&self, token: &str, executor: &str, action: &str) -> u16 {
        let path = format!("executors/{executor}/{action}");
        self.post(token, &path, &json!({})).0
    }

    /// Waits in the pool on behalf of `executor`, once that runs.
    fn stand_by(&self, executor: &str, body: &Value) -> Response {
        self.wait_until_started(executor);
        let path = format!("executors/{executor}/standby");
        until(TIMEOUT, || {
            Some(self.post(OWNER, &path, body)).filter(|response| response.0 == 200)
        })
    }

    fn target(&self) -> Value {
        let mut response = respond(self.send(OWNER, "GET /v1/fleet", &json!({}), 0));
        response.next()["groups"]["g"]["desired"].clone()
    }
}

fn respond(stream: TcpStream) -> Response {
    let (mut reader, mut line) = (BufReader::new(stream), String::new());
    reader.read_line(&mut line).expect("a response");
    Response(line[9..12].parse().expect("a status code"), reader)
}

#[test]
fn executor_that_had_not_started_at_a_crash_is_replaced() {
    let mut pool = Pool::start("target: 1");
    pool.driver.run.wait_for_output("set `shutdown: leave`");
    let mut executor = pool.stand_by("1-1", &json!({}));
    let mut ada = pool.post(ADA, "hires", &json!({"id": "a", "args": ["job"]}));
    let receipt = ada.expect("reserved")["receipt"].clone();
    pool.restart_driver();
    assert_eq!(executor.next(), Value::Null);

    let resumed = json!({"id": "a", "args": ["job"], "keep": [receipt]});
    let mut ada = pool.post(ADA, "hires", &resumed);
    ada.expect("kept");
    let _old = pool.stand_by("1-1", &json!({}));
    ada.expect("requeued");
    let mut executor = pool.stand_by("2-1", &json!({"confirms": true}));
    assert_eq!(ada.expect("reserved")["executor"], "2-1");
    assert_eq!(pool.post_to(OWNER, "2-1", "confirm"), 409);
    assert_eq!(pool.post_to(BOB, "2-1", "start"), 403);
    assert_eq!(pool.post_to(ADA, "2-1", "start"), 204);
    let expected = json!({"args": ["job"], "env": {}, "confirm": true});
    assert_eq!(executor.next(), expected);
    assert_eq!(pool.post_to(OWNER, "2-1", "confirm"), 204);
    ada.expect("hired");
}

#[test]
fn output_and_exit_status_survive_restarts_and_reach_only_the_client() {
    let mut pool = Pool::start("target: 1");
    let _executor = pool.stand_by("1-1", &json!({}));
    let mut ada = pool.post(ADA, "hires", &json!({"id": "a", "log": true}));
    let receipt = ada.expect("reserved")["receipt"].clone();
    pool.post_to(ADA, "1-1", "start");
    ada.expect("hired");
    let job = r#"echo "$TMPDIR" >tmpdir; echo first; until [ -e go ]; do sleep 0.1; done
        printf '\377SECRET'; exit 7"#;
    pool.machine.write("job-1-1", job);
    let first = ada.expect("output");
    assert_eq!(data(&first), b"first\n");
    pool.driver.run.kill();
    pool.machine.write("go", "");
    // The second driver reports the end, but dies before the client returns.
    for _ in 0..2 {
        pool.restart_driver();
        pool.driver.run.wait_for_output("lost 1-1");
    }
    let cursors = json!({"1-1": first["cursor"]});
    let resumed = json!({"id": "a", "log": true, "keep": [receipt], "cursors": cursors});
    let mut ada = pool.post(ADA, "hires", &resumed);
    ada.expect("kept");
    let (output, lost) = ada.read_to_end();
    assert_eq!(output, b"\xffSECRET");
    assert_eq!(lost["evidence"]["exit_code"], 7);
    let last_lines = lost["evidence"]["message"].to_string();
    assert!(last_lines.contains("SECRET"), "{lost}");
    ada.expect("done");

    let tmpdir = pool.machine.read("tmpdir");
    let tmpdir = Path::new(tmpdir.trim());
    assert!(tmpdir.ends_with("warm-exec-1-1/own"), "{tmpdir:?}");
    assert_eq!(pool.machine.run(&["stop", "warm"]).0, 0);
    assert!(!tmpdir.exists(), "the retained pod ends with the fleet");
    assert!(pool.machine.read("record").contains("exec-1-1"));
    assert!(!pool.machine.read("record").contains("SECRET"));
    assert!(!pool.driver.run.output().contains("SECRET"));
}

#[test]
fn owner_sees_the_output_of_an_executor_that_was_never_hired() {
    let pool = Pool::start("target: 1");
    pool.machine.write("job-1-1", "echo no such module; exit 1");
    pool.driver.run.wait_for_output("no such module");
}

#[test]
fn late_reader_gets_all_output() {
    let pool = Pool::start("target: 1");
    let _executor = pool.stand_by("1-1", &json!({}));
    let mut ada = pool.post(ADA, "hires", &json!({"log": true}));
    ada.expect("hired");
    pool.machine
        .write("job-1-1", "head -c 12000000 /dev/zero | tr '\\0' x");
    pool.driver.run.wait_for_output("lost 1-1");
    // Exceed the time for which a silent log is awaited after its executor's end.
    sleep(Duration::from_secs(2));
    assert_eq!(ada.read_to_end().0.len(), 12_000_000);
}

#[test]
fn killed_executor_is_not_hired_and_other_versions_are_refused() {
    let pool = Pool::start("target: 1");
    let python = |version| json!({"id": "a", "versions": {"python": version}});
    let _doomed = pool.stand_by("1-1", &python("3.12"));
    pool.driver.run.wait_for_output("started 1-1");
    assert_eq!(pool.post_to(OWNER, "1-1", "kill"), 204);
    pool.wait_until_started("1-2");
    let mut ada = pool.post(ADA, "hires", &python("3.12"));
    let mut notice = ada.next();
    if notice["notice"] == "reserved" {
        // The pool may learn of the deletion only after the request.
        ada.expect("requeued");
        notice = ada.next();
    }
    assert_eq!(notice["reason"], "starting", "{notice}");
    let _next = pool.stand_by("1-2", &python("3.12"));
    assert_eq!(ada.expect("reserved")["executor"], "1-2");
    let mut bob = pool.post(BOB, "hires", &python("3.11"));
    assert_eq!(bob.0, 409);
    assert!(bob.next().to_string().contains("python 3.12"));
    let mut bob = pool.post(BOB, "hires", &json!({"id": "b", "timeout_ms": 100}));
    assert_eq!(bob.expect("refused")["reason"], "timeout");
}

#[test]
fn pool_grows_with_demand_and_limits_hires() {
    let pool = Pool::start("pool_size: {waiting: 1, max: 3}, max_hire: 1s");
    let _executor = pool.stand_by("1-1", &json!({}));
    assert_eq!(pool.target(), 1);
    let mut ada = pool.post(ADA, "hires", &json!({"count": 9}));
    ada.expect("hired");
    until(TIMEOUT, || (pool.target() == 3).then_some(()));
    assert_eq!(ada.expect("lost")["reason"], "time_limit");
}

#[test]
fn greedy_user_leaves_memory_and_uploads_for_others() {
    let pool = Pool::start("target: 0");
    let large = json!({"args": ["x".repeat(250_000)]});
    let requests = (0..1000).map(|_| pool.post(ADA, "hires", &large));
    let mut accepted: Vec<_> = requests.take_while(|response| response.0 == 200).collect();
    assert!((50..100).contains(&accepted.len()), "{}", accepted.len());
    let rejected = pool.send(ADA, "POST /v1/hires", &large, 0);
    let rejected = std::io::read_to_string(rejected).expect("the connection is closed");
    assert!(rejected.contains(" 429 "), "{rejected}");
    assert!(rejected.contains("connection: close"), "{rejected}");
    let upload = json!({"args": ["x".repeat(20_000)]});
    let stalled = (0..8).map(|_| pool.send(ADA, "POST /v1/hires", &upload, 1));
    let stalled: Vec<_> = stalled.collect();
    let bob = pool.post(BOB, "hires", &large);
    assert_eq!(bob.0, 200);
    for mut upload in stalled {
        upload.set_nonblocking(true).expect("the socket is open");
        let mut response = String::new();
        let _ = upload.read_to_string(&mut response);
        assert!(
            !response.contains(" 408 "),
            "Bob waited until an upload timed out"
        );
    }
    let mut newest = accepted.pop().expect("there are many");
    assert_eq!(newest.next(), Value::Null);
}

#[test]
fn removed_user_loses_requests_and_executors() {
    let pool = Pool::start("target: 1");
    let _executor = pool.stand_by("1-1", &json!({}));
    let mut bob = pool.post(BOB, "hires", &json!({"count": 50}));
    bob.expect("hired");
    let mut slow = pool.send(BOB, "POST /v1/hires", &json!({}), 1);
    pool.machine.write("users", &format!("ada {ADA}\n"));
    assert_eq!(bob.expect("refused")["reason"], "revoked");
    // The token of this request may have been checked before the removal.
    let _ = slow.write_all(b" ");
    assert_ne!(respond(slow).0, 200);
    assert_eq!(bob.expect("lost")["reason"], "revoked");
    assert_eq!(bob.next(), Value::Null);
}

#[test]
fn each_executor_has_its_own_directory_and_finds_its_script() {
    let script = r#"echo "$(pwd -P) $(cd "$TMPDIR" && pwd -P)" >"$1/new-$EVENKEEL_EXECUTOR_ID"
mv "$1/new-$EVENKEEL_EXECUTOR_ID" "$1/directories-$EVENKEEL_EXECUTOR_ID"
exec sleep 600"#;
    let fleet = "fleet: warm
cluster: process
groups:
  a: {pool: true, target: 2, command: [sh, executor, ./]}
  b: {pool: true, target: 2, command: [sh, ./executor, ./], working_dir: .}
";
    let machine = Machine::with_files(&[("executor", script), ("fleet.yaml", fleet)]);
    let driver = Driver::start(&machine, "--state state");
    let directories = std::collections::BTreeSet::from_iter((1..=4).map(|number| {
        let file = machine.path().join(format!("directories-1-{number}"));
        let line = until(TIMEOUT, || fs::read_to_string(&file).ok());
        let (working, temporary) = line.trim().split_once(' ').expect("two paths");
        assert_eq!(working, temporary);
        working.to_owned()
    }));
    assert_eq!(directories.len(), 4, "{directories:?}");
    driver.run.interrupt();
    assert!(directories.iter().all(|it| !Path::new(it).exists()));
}
