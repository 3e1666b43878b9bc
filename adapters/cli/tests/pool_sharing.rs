//! A pool of processes that several users share, across restarts of its driver. The tests speak the
//! protocol of both clients and executors, so that they decide the order of all events.

use crate::manage::{Machine, kill_and_wait};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};
use std::{
    fs::{self, File},
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Child,
    thread::sleep,
    time::{Duration, Instant},
};

const OWNER: &str = "owner-0123456789abcdef";
const ADA: &str = "ada-0123456789abcdef";
const BOB: &str = "bob-0123456789abcdef";
const TIMEOUT: Duration = Duration::from_secs(120);

/// An executor that ignores SIGTERM, and runs the script `job-ID` once that exists.
const EXECUTOR: &str = r#"trap '' TERM
cd "$1" && : >"started-$EVENKEEL_EXECUTOR_ID"
until [ -e "job-$EVENKEEL_EXECUTOR_ID" ]; do sleep 0.1; done
. "./job-$EVENKEEL_EXECUTOR_ID"
"#;

#[track_caller]
fn until<T>(mut result: impl FnMut() -> Option<T>) -> T {
    let started = Instant::now();
    loop {
        if let Some(result) = result() {
            return result;
        }
        assert!(started.elapsed() < TIMEOUT, "the condition was not met");
        sleep(Duration::from_millis(50));
    }
}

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

/// The driver of the fleet `warm`, whose only group has the given keys. It is stopped on drop.
struct Pool {
    machine: Machine,
    driver: Option<Child>,
    address: String,
}

impl Pool {
    fn start(keys: &str) -> Self {
        let machine = Machine::new();
        let dir = machine.path().display().to_string();
        let mut pool = Self {
            machine,
            driver: None,
            address: String::new(),
        };
        let fleet = format!(
            "fleet: warm\ncluster: process\ngroups:\n  g: {{pool: true, own_folder: true, \
             grace_period: 2s, command: [sh, '{dir}/executor', '{dir}'], {keys}}}\n"
        );
        pool.write("fleet.yaml", &fleet);
        pool.write("executor", EXECUTOR);
        pool.write("owner", OWNER);
        pool.write("users", &format!("ada {ADA}\nbob {BOB}\n"));
        pool.start_driver();
        pool
    }

    fn path(&self, name: &str) -> PathBuf {
        self.machine.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        let temporary = self.path("temporary");
        fs::write(&temporary, text).expect("written");
        fs::set_permissions(&temporary, fs::Permissions::from_mode(0o600)).expect("changed");
        fs::rename(temporary, self.path(name)).expect("renamed");
    }

    fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.path(name)).unwrap_or_default()).into_owned()
    }

    fn start_driver(&mut self) {
        let run = "run fleet.yaml --listen 127.0.0.1:0 --token-file owner --users-file users \
                   --state state --record record";
        let _ = fs::remove_file(self.path("record"));
        let log = File::create(self.path("log")).expect("a file");
        let mut command = self.machine.command(&Vec::from_iter(run.split(' ')));
        command.stderr(log.try_clone().expect("a file")).stdout(log);
        self.driver = Some(command.spawn().expect("the process starts"));
        self.address = until(|| {
            let log = self.read("log");
            let (_, rest) = log.split_once("control API at http://")?;
            Some(rest.split_once(char::is_whitespace)?.0.to_owned())
        });
    }

    fn kill_driver(&mut self) {
        kill_and_wait(self.driver.take().expect("the driver runs"));
    }

    fn wait_for_log(&self, expected: &str) {
        until(|| self.read("log").contains(expected).then_some(()));
    }

    /// Sends a request whose body lacks the last `missing` bytes.
    fn send(&self, token: &str, request: &str, body: &Value, missing: usize) -> TcpStream {
        let mut stream = TcpStream::connect(&self.address).expect("connected");
        stream.set_read_timeout(Some(TIMEOUT)).expect("not zero");
        let body = body.to_string();
        let text = format!(
            "{request} HTTP/1.0\r\nAuthorization: Bearer {token}\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            body.len() + missing
        );
        stream.write_all(text.as_bytes()).expect("sent");
        stream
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
        let started = self.path(&format!("started-{executor}"));
        until(|| started.exists().then_some(()));
        let path = format!("executors/{executor}/standby");
        until(|| Some(self.post(OWNER, &path, body)).filter(|response| response.0 == 200))
    }

    fn target(&self) -> Value {
        let mut response = respond(self.send(OWNER, "GET /v1/fleet", &json!({}), 0));
        response.next()["groups"]["g"]["target"].clone()
    }
}

fn respond(stream: TcpStream) -> Response {
    let (mut reader, mut line) = (BufReader::new(stream), String::new());
    reader.read_line(&mut line).expect("a response");
    Response(line[9..12].parse().expect("a status code"), reader)
}

impl Drop for Pool {
    fn drop(&mut self) {
        if self.driver.is_none() {
            self.start_driver();
        }
        let mut driver = self.driver.take().expect("the driver runs");
        let pid = rustix::process::Pid::from_child(&driver);
        let _ = rustix::process::kill_process(pid, rustix::process::Signal::TERM);
        let _ = driver.wait();
    }
}

#[test]
fn executor_that_had_not_started_at_a_crash_is_replaced() {
    let mut pool = Pool::start("target: 1");
    pool.wait_for_log("set `shutdown: leave`");
    let mut executor = pool.stand_by("1-1", &json!({}));
    let mut ada = pool.post(ADA, "hires", &json!({"id": "a", "args": ["job"]}));
    let receipt = ada.expect("reserved")["receipt"].clone();
    pool.kill_driver();
    assert_eq!(executor.next(), Value::Null);

    pool.start_driver();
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
    pool.write("job-1-1", job);
    let first = ada.expect("output");
    assert_eq!(data(&first), b"first\n");
    pool.kill_driver();
    pool.write("go", "");
    // The second driver reports the end, but dies before the client returns.
    for _ in 0..2 {
        pool.driver.take().into_iter().for_each(kill_and_wait);
        pool.start_driver();
        pool.wait_for_log("lost 1-1");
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

    let tmpdir = pool.read("tmpdir");
    let tmpdir = Path::new(tmpdir.trim());
    assert!(tmpdir.ends_with("warm-exec-1-1/own"), "{tmpdir:?}");
    assert_eq!(pool.machine.run(&["stop", "warm"]).0, 0);
    assert!(!tmpdir.exists(), "the retained pod ends with the fleet");
    assert!(pool.read("record").contains("exec-1-1"));
    for name in ["log", "record"] {
        assert!(!pool.read(name).contains("SECRET"), "{name}");
    }
}

#[test]
fn owner_sees_the_output_of_an_executor_that_was_never_hired() {
    let pool = Pool::start("target: 1");
    pool.write("job-1-1", "echo no such module; exit 1");
    pool.wait_for_log("no such module");
}

#[test]
fn late_reader_gets_all_output() {
    let pool = Pool::start("target: 1");
    let _executor = pool.stand_by("1-1", &json!({}));
    let mut ada = pool.post(ADA, "hires", &json!({"log": true}));
    ada.expect("hired");
    pool.write("job-1-1", "head -c 12000000 /dev/zero | tr '\\0' x");
    pool.wait_for_log("lost 1-1");
    // Exceed the time for which a silent log is awaited after its executor's end.
    sleep(Duration::from_secs(2));
    assert_eq!(ada.read_to_end().0.len(), 12_000_000);
}

#[test]
fn killed_executor_is_not_hired_and_other_versions_are_refused() {
    let pool = Pool::start("target: 1");
    let python = |version| json!({"id": "a", "versions": {"python": version}});
    let _doomed = pool.stand_by("1-1", &python("3.12"));
    pool.wait_for_log("started 1-1");
    assert_eq!(pool.post_to(OWNER, "1-1", "kill"), 204);
    until(|| pool.path("started-1-2").exists().then_some(()));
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
    until(|| (pool.target() == 3).then_some(()));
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
    let _stalled: Vec<_> = stalled.collect();
    let started = Instant::now();
    let bob = pool.post(BOB, "hires", &large);
    assert_eq!(bob.0, 200);
    assert!(
        started.elapsed() < Duration::from_secs(25),
        "uploads time out after 30 s"
    );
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
    pool.write("users", &format!("ada {ADA}\n"));
    assert_eq!(bob.expect("refused")["reason"], "revoked");
    // The token of this request may have been checked before the removal.
    let _ = slow.write_all(b" ");
    assert_ne!(respond(slow).0, 200);
    assert_eq!(bob.expect("lost")["reason"], "revoked");
    assert_eq!(bob.next(), Value::Null);
}
