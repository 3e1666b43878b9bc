//! Renamed keys: input with the old names means the same.

use crate::serving::start_serving;
use evenkeel::file::{FileError, parse};
use serde_json::json;
use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
};

const OLD: &str = "fleet: demo
config:
  ramp: governed
  max_in_flight: 64
  image_pull_patience: 3m
  avoid_nodes: {after: 4, within: 5m, lasts: 1h, most: 2}
  missing_tolerance: 20s
  watch_silence: 80s
groups:
  asked: {target: 1, image: i, shrink: asked}
  idle:
    image: i
    shrink: idle
    before_loss: false
    roll: {every: 1h, at_once: 2}
    claims: {size: 1Gi, class: fast, path: /spill}
weather: {nodes: 3, start: 50ms}
";

const NEW: &str = "fleet: demo
config:
  ramp: adaptive
  max_concurrent_creates: 64
  container_error_timeout: 3m
  avoid_nodes: {failures: 4, window: 5m, duration: 1h, max_nodes: 2}
  missing_pod_timeout: 20s
  watch_idle_timeout: 80s
groups:
  asked: {target: 1, image: i, scale_down: manual}
  idle:
    image: i
    scale_down: idle
    replace_before_disruption: false
    roll: {every: 1h, max_surge: 2}
    claims: {size: 1Gi, storage_class: fast, mount_path: /spill}
simulation: {nodes: 3, start: 50ms}
";

#[test]
fn a_fleet_file_may_have_either_names() {
    let read = |text| format!("{:?}", parse(text, "fleet.yaml").expect("a valid file"));
    assert_eq!(read(OLD), read(NEW));
    // Check that `OLD` uses every old name that docs/reference/config.md lists.
    let page = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../docs/reference/config.md"
    );
    let page = fs::read_to_string(page).expect("the page");
    let (_, table) = page.split_once("| old | new |").expect("older names");
    let paths = table.lines().filter_map(|line| line.split('`').nth(1));
    let names = paths.filter_map(|path| path.rsplit('.').next());
    let untried: Vec<_> = names.filter(|name| !OLD.contains(*name)).collect();
    assert!(untried.is_empty(), "{untried:?}");
}

#[test]
fn both_names_of_one_key_are_an_error_that_has_both() {
    let parse_error = |text: &str| parse(text, "f").map_err(|error: FileError| error.to_string());
    let twice = "fleet: demo\ngroups: {a: {image: i, shrink: idle, scale_down: idle}}\n";
    assert_eq!(
        parse_error(twice).expect_err("refused"),
        "f:2:50: groups.a.scale_down: this key and its older name shrink are both set; remove one of them"
    );
    // Errors use the name that the file uses.
    let wrong = "fleet: demo\nconfig: {watch_silence: 0}\ngroups: {}\n";
    let message = parse_error(wrong).expect_err("refused");
    assert!(
        message.starts_with("f:2:25: config.watch_silence: 0"),
        "{message}"
    );
    for key in ["watch_silence", "watch_idle_timeout"] {
        let odd = format!(
            "fleet: demo\nconfig: {{{key}: 2m, relist_every: 100s}}\ngroups: {{a: {{image: i}}}}\n"
        );
        let file = parse(&odd, "f").expect("a valid file");
        let warnings: Vec<_> = file.warnings.iter().map(ToString::to_string).collect();
        let expected = format!("less than {key} (2m)");
        assert!(
            warnings.iter().any(|warning| warning.contains(&expected)),
            "{warnings:?}"
        );
    }
}

/// Sends a request, and returns the response's status code and body.
fn send_request(url: &str, request: &str, body: &str) -> (u16, String) {
    let host = url.trim_start_matches("http://").trim_end_matches('/');
    let mut stream = TcpStream::connect(host).expect("it listens");
    let length = body.len();
    write!(
        stream,
        "{request} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n\r\n{body}"
    )
    .expect("sent");
    let mut response = String::new();
    stream.read_to_string(&mut response).expect("a response");
    let (head, body) = response.split_once("\r\n\r\n").expect("a head and a body");
    (head[9..12].parse().expect("a status"), body.to_owned())
}

#[test]
fn the_control_api_takes_either_names() {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("fleet.yaml"), OLD).expect("written");
    let (mut run, url) = start_serving(dir.path(), &[]);
    let old = json!({"target": 1, "image": "i", "shrink": "idle", "before_loss": false, "roll": {"at_once": 2}});
    let new = json!({"target": 1, "image": "i", "scale_down": "idle", "replace_before_disruption": false, "roll": {"max_surge": 2}});
    for group in [old, new] {
        let (status, message) = send_request(&url, "PUT /v1/groups/more", &group.to_string());
        assert_eq!(status, 204, "{message}");
    }
    let both = json!({"image": "i", "shrink": "idle", "scale_down": "idle"});
    let (status, message) = send_request(&url, "PUT /v1/groups/more", &both.to_string());
    assert!(
        status == 422
            && message.contains("scale_down: this key and its older name shrink are both set"),
        "{status} {message}"
    );
    run.kill().expect("the test owns the process");
    run.wait().expect("the process exits");
}
