//! The output, the flight record and the history of a fleet with many groups.

use crate::kit::{Driver, Machine, TIMEOUT, assert_contains, retry};
use serde_json::{Map, Value, json};

#[test]
fn change_to_one_group_is_recorded_and_shown_without_the_others() {
    let group = |n| (format!("g{n:02}"), json!({"target": 1, "image": "worker"}));
    let fleet = json!({
        "fleet": "demo",
        "config": {"engine": "none", "healthy_after": "100ms"},
        "groups": Map::from_iter((0..40).map(group)),
        "simulation": {"nodes": 40, "start": "100ms", "stop": "50ms"},
        "shutdown": "leave",
    });
    let machine = Machine::with_files(&[("fleet.yaml", &fleet.to_string())]);
    let driver = Driver::start(&machine, "--record flight");
    let request = |line: &str, body: &str| driver.request("", line, body).1;
    driver.run.wait_for_output("at target: ");
    // The history is read before and after the change, so that it has to catch up.
    assert_contains(&request("GET /v1/executors/1-1", ""), "create 1-1 (g00)");
    let before = request("GET /v1/flight", "").len();
    request("DELETE /v1/groups/g00", "");
    request("PUT /v1/groups/g07", r#"{"target": 2}"#);
    driver.run.wait_for_output("g07 2/2, and 38 other groups");
    retry(TIMEOUT, || {
        let life = request("GET /v1/executors/1-1", "");
        life.contains(r#""says":"gone""#).then_some(()).ok_or(life)
    });
    let past: Value = request("GET /v1/past", "").parse().expect("JSON");
    assert_eq!(past["verdict"]["standing"], "well");
    let record = request("GET /v1/flight", "");
    let statuses = record[before..]
        .lines()
        .filter(|it| it.contains(r#"{"Status":"#));
    assert_eq!(statuses.map(|line| line.contains("g39")).max(), Some(false));
    assert_eq!(driver.run.interrupt().0, 0);
    assert_contains(&machine.run_ok(&["replay", "flight"]), "replay matches");
}
