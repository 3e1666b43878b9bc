//! The verdict in the command's exit status, in its metrics, in a run's summary and in the report.

use crate::kit::{Driver, Machine, assert_contains};
use serde_json::Value;

const FLEET: &str = "fleet: demo
config: {engine: none, healthy_after: 100ms}
groups: {a: {target: 1, image: worker}}
simulation: {start: 100ms, stop: 50ms}
";

#[test]
fn script_can_act_on_the_exit_status_the_json_and_the_metric() {
    let machine = Machine::with_files(&[("fleet.yaml", FLEET)]);
    let driver = Driver::start(&machine, "--record flight.jsonl");
    let expect = |state: &str, action: &str, code: i32| {
        machine.until(&["status", "--format", "json"], |out| {
            serde_json::from_str::<Value>(out).is_ok_and(|it| it["verdict"]["state"] == state)
        });
        assert_eq!(machine.run(&["status", "--check"]).0, code);
        assert_eq!(machine.run(&["status"]).0, 0);
        let (_, metrics) = driver.request("", "GET /metrics", "");
        let labels = format!("state=\"{state}\",action=\"{action}\"}} 1");
        let mut current = metrics.lines().filter(|it| it.ends_with(" 1"));
        let current = current.find(|it| it.starts_with("evenkeel_verdict{"));
        assert!(current.is_some_and(|it| it.ends_with(&labels)), "{metrics}");
        metrics
    };
    let metrics = expect("healthy", "none", 0);
    assert_contains(&metrics, r#"group="a",state="healthy",action="none"} 1"#);
    machine.write("fleet.yaml", "groups: 7");
    expect("degraded", "required", 1);
    machine.write("fleet.yaml", FLEET);
    expect("healthy", "none", 0);
    machine.run_ok(&["suspend"]);
    expect("suspended", "none", 4);
    machine.run_ok(&["stop"]);
    assert_contains(&driver.stdout(), "suspended at shutdown");
    let report = machine.run_ok(&["report", "flight.jsonl"]);
    assert_contains(&report, "the fleet was suspended; ");
}

#[test]
fn run_whose_executors_have_just_started_has_not_missed_its_target() {
    let fleet = FLEET.replace("healthy_after: 100ms", "healthy_after: 1h");
    let machine = Machine::with_files(&[("fleet.yaml", &fleet)]);
    let driver = Driver::start(&machine, "");
    machine.until(&["status"], |out| out.contains(": warming up"));
    machine.run_ok(&["stop"]);
    assert_contains(&driver.stdout(), "had all its executors at shutdown");
}
