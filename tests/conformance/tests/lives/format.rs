//! Tests the normalization and formatting of recorded traces.

use evenkeel_conformance::traces::{Placeholders, TIMESTAMP, normalize, text};
use serde_json::{Value, json};

#[test]
fn normalization_removes_only_run_specific_values() {
    let mut placeholders = Placeholders::default();
    let ids = json!([{"containerID": "containerd://abc"}]);
    let status = json!({"podIP": "10.89.1.7", "containerStatuses": ids});
    placeholders.add_pod(&json!({"metadata": {"uid": "u-1"}, "status": status}));
    let message = "pod u-1 of abc used 1234Ki of 5Mi in 1.25s (12.5ms) at 127.0.0.1";
    let state = json!({"running": {"startedAt": "now"}});
    let status = json!({"podIP": "10.89.1.7", "podIPs": [], "message": message, "state": state, "lastState": {}, "memory": "1Ki"});
    let message = "pod UID of CONTAINER used NKi of 5Mi in Ns (Nms) at 127.0.0.1";
    let state = json!({"running": {"startedAt": TIMESTAMP}});
    let expected =
        json!({"podIP": "10.0.0.1", "message": message, "state": state, "memory": "1Ki"});
    assert_eq!(normalize(&status, &placeholders), expected);
}

#[test]
fn formatted_json_round_trips_within_line_width() {
    let item = json!({"zeta": [1, 2.5, null], "name": "a \"quoted\" name", "type": "T"});
    let value = json!({"steps": vec![item; 9], "about": "ü\n", "empty": {}, "none": []});
    let text = text(&value);
    assert_eq!(serde_json::from_str::<Value>(&text).expect("JSON"), value);
    assert!(text.lines().all(|line| line.len() <= 131), "{text}");
    assert!(text.starts_with("{\n  \"about\""), "{text}");
    assert!(text.contains("{\"type\": \"T\", \"name\": "), "{text}");
}
