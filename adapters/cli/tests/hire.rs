//! `evenkeel hire` against a scripted pool, for the responses that a healthy pool rarely sends.

use crate::kit::{Machine, assert_contains, decode_output};
use serde_json::{Value, json};
use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    process::{Child, Stdio},
};

const RESERVED: &str = r#"{"notice":"reserved","executor":"1-1","receipt":"r","versions":{}}"#;
const HIRED: &str = r#"{"notice":"hired","executor":"1-1","receipt":"r"}"#;
const OUTPUT: &str = r#"{"notice":"output","executor":"1-1","data":"YQo=","cursor":"2"}"#;
const COMPLETED: &str =
    r#"{"notice":"lost","executor":"1-1","cause":"completed","evidence":{"exit_code":0}}"#;

/// A `hire` process, and the pool that it connects to.
struct ScriptedPool {
    listener: TcpListener,
    hire: Child,
    _machine: Machine,
}

impl ScriptedPool {
    fn start(flags: &[&str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = listener.local_addr().expect("an address").to_string();
        let machine = Machine::new();
        let mut hire = machine.command(&[&["hire", &url], flags, &["--", "job"]].concat());
        hire.stdin(Stdio::null());
        let hire = hire.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        Self {
            listener,
            hire: hire.expect("the process starts"),
            _machine: machine,
        }
    }

    /// Accepts a request for `path` and sends a response. Returns the request's body and the
    /// connection, which ends the response when it is dropped.
    fn respond(&self, path: &str, status: u16, lines: &[&str]) -> (Value, TcpStream) {
        let (mut stream, _) = self.listener.accept().expect("a connection");
        let mut reader = BufReader::new(&stream);
        let head = reader.by_ref().lines().map_while(Result::ok);
        let head: Vec<_> = head.take_while(|line| !line.is_empty()).collect();
        assert_eq!(head[0], format!("POST /v1/{path} HTTP/1.1"));
        let mut lengths = head
            .iter()
            .filter_map(|h| h.strip_prefix("content-length: "));
        let mut body = vec![0; lengths.next().map_or(0, |n| n.parse().expect("a length"))];
        reader.read_exact(&mut body).expect("the body");
        let lines: String = lines.iter().flat_map(|line| [line, "\n"]).collect();
        let response = format!("HTTP/1.1 {status} X\r\n\r\n{lines}");
        stream.write_all(response.as_bytes()).expect("written");
        (serde_json::from_slice(&body).unwrap_or_default(), stream)
    }

    /// Responds to a hire request, closes the connection, and returns the request's body.
    fn hires(&self, status: u16, lines: &[&str]) -> Value {
        self.respond("hires", status, lines).0
    }

    fn finish(self) -> (i32, String, String) {
        decode_output(&self.hire.wait_with_output().expect("the process exits"))
    }
}

/// Returns the exit statuses of `hire` after its timeout, and if its standard output is closed.
pub fn statuses_of_abandoned_hires() -> [i32; 2] {
    let pool = ScriptedPool::start(&["--timeout", "1h"]);
    let waiting = r#"{"notice":"waiting","reason":"busy","message":"all are hired","place":3}"#;
    let body = pool.hires(
        200,
        &[waiting, r#"{"notice":"refused","reason":"timeout"}"#],
    );
    assert!(body["timeout_ms"].as_u64().is_some_and(|ms| ms > 3_000_000));
    let (timed_out, _, err) = pool.finish();
    assert_contains(&err, "timed out waiting for an executor: all are hired");
    assert_contains(&err, "(place 3 in the queue)");

    let mut pool = ScriptedPool::start(&[]);
    drop(pool.hire.stdout.take());
    let _open = pool.respond("hires", 200, &[HIRED, OUTPUT]);
    pool.respond("executors/1-1/kill", 204, &[]);
    [timed_out, pool.finish().0]
}

#[test]
fn timeout_and_closed_output_have_their_own_statuses() {
    assert_eq!(statuses_of_abandoned_hires(), [124, 141]);
}

#[test]
fn request_is_repeated_with_its_id_receipt_and_cursor() {
    let pool = ScriptedPool::start(&[]);
    let first = pool.hires(200, &[]);
    assert_eq!(pool.hires(503, &[r#"{"detail":"starting"}"#]), first);
    let (again, open) = pool.respond("hires", 200, &[RESERVED, HIRED, OUTPUT]);
    assert_eq!(again, first);
    pool.respond("executors/1-1/start", 204, &[]);
    drop(open);
    let resumed = pool.hires(200, &[OUTPUT, COMPLETED]);
    assert_eq!(resumed["id"], first["id"]);
    let position = json!([resumed["count"], resumed["keep"], resumed["cursors"]]);
    assert_eq!(position, json!([0, ["r"], {"1-1": "2"}]));
    let (status, out, _) = pool.finish();
    assert_eq!((status, &*out), (0, "a\na\n"));
}

#[test]
fn variables_are_not_sent_to_a_pool_on_another_machine() {
    // The pool's port is local and belongs to this user, as with an SSH tunnel.
    let pool = ScriptedPool::start(&[]);
    let reserved = RESERVED.replace("{}", r#"{},"host":"elsewhere""#);
    let (first, open) = pool.respond("hires", 200, &[&reserved]);
    pool.respond("executors/1-1/start", 204, &[]);
    drop(open);
    let resumed = pool.hires(200, &[COMPLETED]);
    assert!(first["caller"].is_null() && resumed["caller"].is_null());
    assert_eq!(pool.finish().0, 0);
}

#[test]
fn requeued_executor_is_forgotten() {
    let pool = ScriptedPool::start(&[]);
    let requeued = r#"{"notice":"requeued","executor":"1-1","message":"no confirmation"}"#;
    let (first, open) = pool.respond("hires", 200, &[RESERVED, requeued]);
    pool.respond("executors/1-1/start", 204, &[]);
    drop(open);
    assert_eq!(pool.hires(200, &[HIRED, COMPLETED]), first);
    assert_eq!(pool.finish().0, 0);
}

#[test]
fn lost_output_is_reported_and_fails_a_successful_job() {
    let pool = ScriptedPool::start(&[]);
    let gap = r#"{"notice":"gap","executor":"1-1","bytes":9,"message":"the log was rotated"}"#;
    pool.hires(200, &[HIRED, gap, OUTPUT, COMPLETED]);
    let (status, out, err) = pool.finish();
    assert_eq!((status, &*out), (1, "a\n"));
    assert_contains(&err, "output is missing here: the log was rotated");
}

#[test]
fn input_is_not_given_to_an_executor_that_would_ignore_it() {
    let pool = ScriptedPool::start(&["--stdin"]);
    let _open = pool.respond("hires", 200, &[RESERVED]);
    pool.respond("executors/1-1/kill", 204, &[]);
    let (status, _, err) = pool.finish();
    assert_eq!(status, 2);
    assert_contains(&err, "do not support --file and --stdin");
}
