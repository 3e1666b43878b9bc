//! Who may use a pool: the users file, executors' tokens, and fair use of connections.

use crate::kit::{Driver, Machine, TIMEOUT, assert_contains, decode_output};
use rustix::process::{Resource, Rlimit, Signal, getrlimit, setrlimit};
use std::{
    fs,
    io::{BufRead, BufReader, Write},
    net::TcpStream,
    thread::sleep,
    time::{Duration, Instant},
};

const OWNER: &str = "owner-0123456789abcdef";
const ADA: &str = "ada-0123456789abcdef";
const BOB: &str = "bob-0123456789abcdef";

/// A pool and an ordinary group, whose executors only print their tokens.
const POOL: &str = "fleet: warm
cluster: process
groups:
  a-pool: {target: 1, pool: true, command: &print [sh, -c, 'echo $EVENKEEL_EXECUTOR_TOKEN; exec sleep 600']}
  b-plain: {target: 1, command: *print}
";

/// Starts `fleet` with the owner's token in the file `owner`, and waits until it has a status.
pub fn start_with_owner(fleet: &str, files: &[(&str, &str)], flags: &str) -> Driver {
    let files = [&[("fleet.yaml", fleet), ("owner", OWNER)][..], files].concat();
    let flags = format!("--token-file owner {flags}");
    let driver = Driver::start(&Machine::with_files(&files), &flags);
    driver.wait_for_status(|status| status.contains("GROUP"));
    driver
}

fn start_with_users(users: &str) -> Driver {
    start_with_owner(POOL, &[("users", users)], "--users-file users")
}

fn code_of_hire(driver: &Driver, token: &str) -> u16 {
    code_of(&driver.send(token, "POST /v1/hires", r#"{"count": 0}"#, 0))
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
    let driver = start_with_users(&format!("ada {ADA}\nbob {BOB}\ncat 8\nowner {OWNER}\n"));
    let status = driver.wait_for_status(|status| status.contains("Problem"));
    assert_contains(&status, "line 3: the token must have at least 16");
    assert_contains(&status, "line 4: the token is the control API's own");
    assert_eq!(
        [ADA, BOB, "8"].map(|t| code_of_hire(&driver, t)),
        [200, 200, 401]
    );
    let metrics = std::io::read_to_string(driver.send(OWNER, "GET /metrics", "", 0));
    let gauge = r#"evenkeel_api_problems{fleet="warm",problem="users_file"} 1"#;
    assert_contains(&metrics.expect("text"), gauge);

    // An invalid line does not keep the rest of an edit from applying, even to an upload that has
    // already begun.
    let mut upload = driver.send(BOB, "POST /v1/hires", r#"{"count": 0"#, 1);
    driver.machine.write("users", &format!("oops\nada {ADA}\n"));
    driver.wait_for_status(|status| status.contains("line 1: expected NAME TOKEN"));
    assert_eq!([ADA, BOB].map(|t| code_of_hire(&driver, t)), [200, 401]);
    let _ = upload.write_all(b"}");
    assert_ne!(code_of(&upload), 200);

    fs::remove_file(driver.machine.path().join("users")).expect("removed");
    driver.wait_for_status(|status| status.contains("keeping the previous users"));
    assert_eq!(code_of_hire(&driver, ADA), 200);
    driver.machine.write("users", "");
    driver.wait_for_status(|status| !status.contains("Problem"));
    assert_eq!(code_of_hire(&driver, ADA), 401);
}

/// Returns the next line of a streaming response that contains `expected`.
fn line_with(stream: &TcpStream, expected: &str) -> String {
    let mut lines = BufReader::with_capacity(1, stream).lines();
    let found = lines.find(|line| line.as_ref().expect("a line").contains(expected));
    found.expect("the response goes on").expect("a line")
}

#[test]
fn edits_of_the_users_file_apply_to_open_requests_and_the_status_shows_them() {
    let driver = start_with_users(&format!("ada {ADA} 1\nbob {BOB} 1\n"));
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

    driver.machine.write("users", &format!("ada {ADA} 2\n"));
    assert_contains(&line_with(&bob, r#""lost""#), "killed");
    wait_for_row("ada 2 3");
    wait_for_row("bob 0 0");
    driver.run.wait_for_output("removed bob");
    // A leaked token is replaced: the requests that were made with it must not go on.
    driver.machine.write("users", &format!("ada {ADA}-new 2\n"));
    wait_for_row("ada 0 0");
}

#[test]
fn token_of_a_pool_executor_allows_no_reports() {
    let driver = start_with_users("");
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
    let driver = start_with_users(&format!("ada {ADA}\n"));
    driver.machine.write("ada", ADA);
    driver.machine.write("bob", &format!("bob {BOB} 2"));
    for (args, expected) in [
        (["status", "warm", "--token-file", "ada"], "user ada only"),
        (
            ["hire", "warm", "--token-file", "bob"],
            "must contain only the token",
        ),
    ] {
        let output = driver.machine.command(&args).output();
        let (code, _, err) = decode_output(&output.expect("the process starts"));
        assert_contains(&err, expected);
        assert_eq!(code, 2);
    }
}

#[test]
fn burst_during_a_stall_of_the_driver_is_served() {
    let driver = start_with_users(&format!("ada {ADA}\n"));
    driver.run.signal(Signal::STOP);
    let send = |_| driver.send(ADA, "POST /v1/hires", "{}", 0);
    let hires: Vec<_> = (0..120).map(send).collect();
    driver.run.signal(Signal::CONT);
    assert_eq!(Vec::from_iter(hires.iter().map(code_of)), [200; 120]);
}

#[test]
fn stalled_uploads_of_one_user_lock_out_no_other_client() {
    // Together with the other tests, this one may need more than the usual 1,024 descriptors.
    let files = getrlimit(Resource::Nofile);
    let current = files.current.map(|limit| limit.max(4096));
    let _ = setrlimit(Resource::Nofile, Rlimit { current, ..files });
    let driver = start_with_users(&format!("ada {ADA}\nbob {BOB}\n"));
    let stall = |_| driver.send(ADA, "POST /v1/hires", "{", 1);
    let _stalled: Vec<_> = (0..520).map(stall).collect();
    // Ada has taken all slots that a user can get.
    let started = Instant::now();
    while code_of_hire(&driver, ADA) != 503 {
        assert!(started.elapsed() < TIMEOUT);
    }
    assert_eq!([BOB, OWNER].map(|t| code_of_hire(&driver, t)), [200, 200]);
}
