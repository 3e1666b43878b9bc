//! Who may use a pool: the users file, executors' tokens, and fair use of connections.

use crate::{
    kit::{assert_contains, decode_output},
    manage::Machine,
};
use rustix::process::{Pid, Resource, Rlimit, Signal, getrlimit, kill_process, setrlimit};
use std::{
    fs::{self, File},
    io::{BufRead, BufReader, Write},
    net::TcpStream,
    os::unix::fs::PermissionsExt,
    process::{Child, Command},
    thread::sleep,
    time::{Duration, Instant},
};

const OWNER: &str = "owner-0123456789abcdef";
const ADA: &str = "ada-0123456789abcdef";
const BOB: &str = "bob-0123456789abcdef";
const TIMEOUT: Duration = Duration::from_secs(120);

/// A pool and an ordinary group, whose executors only print their tokens.
const POOL: &str = "fleet: warm
cluster: process
groups:
  a-pool: {target: 1, pool: true, command: &print [sh, -c, 'echo $EVENKEEL_EXECUTOR_TOKEN; exec sleep 600']}
  b-plain: {target: 1, command: *print}
";

/// A run of the fleet `warm` that listens on TCP with a token. It is stopped on drop.
pub struct Driver {
    pub machine: Machine,
    pub url: String,
    child: Option<Child>,
}

impl Driver {
    pub fn start(fleet: &str, files: &[(&str, &str)], flags: &str) -> Self {
        let mut driver = Self {
            machine: Machine::new(),
            url: String::new(),
            child: None,
        };
        for (name, text) in [&[("fleet.yaml", fleet), ("owner", OWNER)][..], files].concat() {
            driver.write(name, text);
        }
        let run = format!("run fleet.yaml --listen 127.0.0.1:0 --token-file owner {flags}");
        let log = File::create(driver.machine.path().join("log")).expect("a file");
        let mut command = driver.command(&Vec::from_iter(run.split_whitespace()));
        command.stderr(log.try_clone().expect("a file")).stdout(log);
        driver.child = Some(command.spawn().expect("the process starts"));
        driver.wait_for_status(|status| status.contains("GROUP"));
        let rest = driver.wait_for_log("control API at ");
        driver.url = rest.split_whitespace().next().expect("a URL").to_owned();
        driver
    }

    fn with_users(users: &str) -> Self {
        Self::start(POOL, &[("users", users)], "--users-file users")
    }

    pub fn command(&self, args: &[&str]) -> Command {
        let mut command = self.machine.command(args);
        command.env_remove("EVENKEEL_CA_FILE");
        command.env_remove("EVENKEEL_CA_PEM");
        command
    }

    pub fn write(&self, name: &str, text: &str) {
        let path = self.machine.path().join(name);
        fs::write(&path, text).expect("written");
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).expect("the file exists");
    }

    pub fn address(&self) -> &str {
        self.url.split_once("://").expect("a URL").1
    }

    /// Waits for `expected` in the log, and returns the text that follows it.
    pub fn wait_for_log(&self, expected: &str) -> String {
        let started = Instant::now();
        loop {
            let log = fs::read_to_string(self.machine.path().join("log")).expect("text");
            if let Some((_, rest)) = log.split_once(expected).filter(|_| log.ends_with('\n')) {
                return rest.to_owned();
            }
            assert!(started.elapsed() < TIMEOUT, "no {expected:?} in {log}");
            sleep(Duration::from_millis(50));
        }
    }

    #[track_caller]
    pub fn wait_for_status(&self, predicate: impl Fn(&str) -> bool) -> String {
        self.machine.until(&["status", "warm"], predicate)
    }

    /// Sends a request whose body lacks the last `missing` bytes.
    fn send(&self, token: &str, request: &str, body: &str, missing: usize) -> TcpStream {
        let mut stream = TcpStream::connect(self.address()).expect("connected");
        stream.set_read_timeout(Some(TIMEOUT)).expect("not zero");
        let text = format!(
            "{request} HTTP/1.0\r\nAuthorization: Bearer {token}\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            body.len() + missing
        );
        stream.write_all(text.as_bytes()).expect("sent");
        stream
    }

    fn code_of_hire(&self, token: &str) -> u16 {
        code_of(&self.send(token, "POST /v1/hires", r#"{"count": 0}"#, 0))
    }

    fn signal(&self, signal: Signal) {
        let pid = Pid::from_child(self.child.as_ref().expect("the driver runs"));
        kill_process(pid, signal).expect("the test owns the process");
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        if let Some(mut child) = self.child.take() {
            for signal in [Signal::CONT, Signal::TERM] {
                let _ = kill_process(Pid::from_child(&child), signal);
            }
            let _ = child.wait();
        }
    }
}

/// Returns the status code of the response, or 0 if the connection is closed without one.
fn code_of(stream: &TcpStream) -> u16 {
    let mut line = String::new();
    let _ = BufReader::with_capacity(1, stream).read_line(&mut line);
    let code = line.split(' ').nth(1);
    code.map_or(0, |code| code.parse().expect("a status code"))
}

#[test]
fn invalid_lines_admit_no_user_and_show_as_a_problem() {
    let driver = Driver::with_users(&format!("ada {ADA}\nbob {BOB}\ncat 8\nowner {OWNER}\n"));
    let status = driver.wait_for_status(|status| status.contains("Problem"));
    assert_contains(&status, "line 3: the token must have at least 16");
    assert_contains(&status, "line 4: the token is the control API's own");
    assert_eq!(
        [ADA, BOB, "8"].map(|t| driver.code_of_hire(t)),
        [200, 200, 401]
    );
    let metrics = std::io::read_to_string(driver.send(OWNER, "GET /metrics", "", 0));
    let gauge = r#"evenkeel_api_problems{fleet="warm",problem="users_file"} 1"#;
    assert_contains(&metrics.expect("text"), gauge);

    // An invalid line does not keep the rest of an edit from applying, even to an upload that has
    // already begun.
    let mut upload = driver.send(BOB, "POST /v1/hires", r#"{"count": 0"#, 1);
    driver.write("users", &format!("oops\nada {ADA}\n"));
    driver.wait_for_status(|status| status.contains("line 1: expected NAME TOKEN"));
    assert_eq!([ADA, BOB].map(|t| driver.code_of_hire(t)), [200, 401]);
    let _ = upload.write_all(b"}");
    assert_ne!(code_of(&upload), 200);

    fs::remove_file(driver.machine.path().join("users")).expect("removed");
    driver.wait_for_status(|status| status.contains("keeping the previous users"));
    assert_eq!(driver.code_of_hire(ADA), 200);
    driver.write("users", "");
    driver.wait_for_status(|status| !status.contains("Problem"));
    assert_eq!(driver.code_of_hire(ADA), 401);
}

/// Returns the next line of a streaming response that contains `expected`.
fn line_with(stream: &TcpStream, expected: &str) -> String {
    let mut lines = BufReader::with_capacity(1, stream).lines();
    let found = lines.find(|line| line.as_ref().expect("a line").contains(expected));
    found.expect("the response goes on").expect("a line")
}

#[test]
fn edits_of_the_users_file_apply_to_open_requests_and_the_status_shows_them() {
    let driver = Driver::with_users(&format!("ada {ADA} 1\nbob {BOB} 1\n"));
    assert_eq!(driver.machine.run(&["scale", "warm", "a-pool=3"]).0, 0);
    let _waiting = ["1-1", "1-3", "1-4"].map(|id| {
        let logs = ["logs", "warm", id];
        let token = driver.machine.until(&logs, |out| out.ends_with('\n'));
        let request = format!("POST /v1/executors/{id}/standby");
        let stream = driver.send(token.trim(), &request, "{}", 0);
        assert_eq!(code_of(&stream), 200);
        stream
    });
    let wait_for_row = |row: &str| {
        driver.wait_for_status(|status| {
            let words = Vec::from_iter(status.split(' ').filter(|word| !word.is_empty()));
            words.join(" ").contains(&format!("\n{row} "))
        })
    };
    wait_for_row("a-pool 3 0 0 -");
    let hire = |token| driver.send(token, "POST /v1/hires", r#"{"count": 5}"#, 0);
    let (_ada, bob) = (hire(ADA), hire(BOB));
    assert_contains(&wait_for_row("a-pool 1 2 8"), "users are waiting");
    wait_for_row("ada 1 4");
    let (_, executors, _) = driver.machine.run(&["status", "warm", "--executors"]);
    assert_contains(&executors, "hired by bob");
    let started = Instant::now();
    loop {
        let metrics = std::io::read_to_string(driver.send(OWNER, "GET /metrics", "", 0));
        let metrics = metrics.expect("text");
        let value = |name: &str| {
            let line = metrics.lines().find(|line| line.starts_with(name))?;
            line.rsplit(' ').next()?.parse::<f64>().ok()
        };
        let counts = ["waiting", "hired", "queued", "hires_total"];
        let counts = counts.map(|name| value(&format!("evenkeel_pool_{name}")));
        let times = ["longest_wait_seconds", "user_executor_seconds_total"];
        let times = times.map(|name| value(&format!("evenkeel_pool_{name}")) >= Some(1.0));
        if counts == [1.0, 2.0, 8.0, 2.0].map(Some) && times == [true; 2] {
            break;
        }
        assert!(started.elapsed() < TIMEOUT, "{metrics}");
        sleep(Duration::from_millis(100));
    }

    driver.write("users", &format!("ada {ADA} 2\n"));
    assert_contains(&line_with(&bob, r#""lost""#), "killed");
    wait_for_row("ada 2 3");
    wait_for_row("bob 0 0");
    driver.wait_for_log("removed bob");
    // A leaked token is replaced: the requests that were made with it must not go on.
    driver.write("users", &format!("ada {ADA}-new 2\n"));
    wait_for_row("ada 0 0");
}

#[test]
fn token_of_a_pool_executor_allows_no_reports() {
    let driver = Driver::with_users("");
    for (executor, expected) in [("1-1", 403), ("1-2", 204)] {
        let logs = ["logs", "warm", executor];
        let token = driver.machine.until(&logs, |out| out.ends_with('\n'));
        for (report, body) in [
            ("registered", ""),
            ("idle", "{}"),
            ("busy", ""),
            ("drained", ""),
            ("metrics", r#"{"memory": 1}"#),
            ("failed", r#"{"reason": "none"}"#),
        ] {
            let request = format!("POST /v1/executors/{executor}/{report}");
            let code = code_of(&driver.send(token.trim(), &request, body, 0));
            assert_eq!(code, expected, "{request}");
        }
    }
}

#[test]
fn token_file_applies_with_the_name_of_a_fleet() {
    let driver = Driver::with_users(&format!("ada {ADA}\n"));
    driver.write("ada", ADA);
    driver.write("bob", &format!("bob {BOB} 2"));
    for (args, expected) in [
        (["status", "warm", "--token-file", "ada"], "user ada only"),
        (
            ["hire", "warm", "--token-file", "bob"],
            "must contain only the token",
        ),
    ] {
        let output = driver.command(&args).output();
        let (code, _, err) = decode_output(&output.expect("the process starts"));
        assert_contains(&err, expected);
        assert_eq!(code, 2);
    }
}

#[test]
fn burst_during_a_stall_of_the_driver_is_served() {
    let driver = Driver::with_users(&format!("ada {ADA}\n"));
    driver.signal(Signal::STOP);
    let send = |_| driver.send(ADA, "POST /v1/hires", "{}", 0);
    let hires: Vec<_> = (0..120).map(send).collect();
    driver.signal(Signal::CONT);
    assert_eq!(Vec::from_iter(hires.iter().map(code_of)), [200; 120]);
}

#[test]
fn stalled_uploads_of_one_user_lock_out_no_other_client() {
    // Together with the other tests, this one may need more than the usual 1,024 descriptors.
    let files = getrlimit(Resource::Nofile);
    let current = files.current.map(|limit| limit.max(4096));
    let _ = setrlimit(Resource::Nofile, Rlimit { current, ..files });
    let driver = Driver::with_users(&format!("ada {ADA}\nbob {BOB}\n"));
    let stall = |_| driver.send(ADA, "POST /v1/hires", "{", 1);
    let _stalled: Vec<_> = (0..520).map(stall).collect();
    // Ada has taken all slots that a user can get.
    let started = Instant::now();
    while driver.code_of_hire(ADA) != 503 {
        assert!(started.elapsed() < TIMEOUT);
    }
    assert_eq!([BOB, OWNER].map(|t| driver.code_of_hire(t)), [200, 200]);
}
