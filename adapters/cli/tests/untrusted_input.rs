//! Escape sequences in executors' text, and input that is too large.

use crate::{
    kit::{Driver, Machine, assert_contains},
    manage::FAKE,
};
use serde_json::json;

#[test]
fn no_command_prints_the_control_characters_of_an_executor() {
    let fleet = FAKE.replace("engine: none", "engine: registering");
    let machine = Machine::with_files(&[("fleet.yaml", &fleet)]);
    let driver = Driver::start(&machine, "--log debug");
    driver.run.wait_for_output("started 1-1");
    driver.run.wait_for_output("started 1-2");
    let text = "\u{1b}]0;title\u{7}\u{1b}[2J\u{9b}2J\rmarker";
    let failed = json!({"reason": text, "within_ms": 0});
    let wait = json!({"pool": "p", "responded": true, "wait": {"reason": "busy", "message": text}});
    for (line, body) in [("1-1/failed", failed), ("1-2/pool-wait", wait)] {
        let line = format!("POST /v1/executors/{line}");
        assert_eq!(driver.request("", &line, &body.to_string()).0, 204);
    }
    driver.run.wait_for_output("marker");
    let outputs = [
        driver.wait_for_status(|out| out.contains("marker")),
        machine.run_ok(&["status", "demo", "--format", "json"]),
        machine.run(&["explain", "demo"]).1,
        driver.run.output(),
    ];
    for output in outputs {
        let is_control = |c: char| c.is_control() && c != '\n';
        assert!(!output.contains(is_control), "{output:?}");
    }
}

#[test]
fn endless_file_is_refused_with_the_limit() {
    let machine = Machine::new();
    for (command, limit) in [("validate", 64), ("import", 64), ("replay", 512)] {
        let (status, _, err) = machine.run(&[command, "/dev/zero"]);
        assert_eq!(status, 2, "{command}: {err}");
        assert_contains(&err, &format!("exceeds the limit of {limit} MiB"));
    }
}

#[test]
fn oversized_request_is_refused_with_the_limit() {
    let driver = Driver::start(&Machine::with_files(&[("fleet.yaml", FAKE)]), "");
    for (line, limit) in [
        ("POST /v1/executors/1-1/failed", 16 << 10),
        ("PUT /v1/fleet/suspension", 16 << 10),
        ("POST /v1/hires", 256 << 10),
        ("POST /v1/executors", 1536 << 10),
        ("PUT /v1/groups/small", 1536 << 10),
    ] {
        assert_ne!(driver.request("", line, &" ".repeat(limit)).0, 413);
        let (status, body) = driver.request("", line, &" ".repeat(limit + 1));
        assert_eq!(status, 413, "{line}");
        assert_contains(&body, &format!("the limit of {limit} bytes"));
    }
}
