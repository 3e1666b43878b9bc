//! Runs under the `restricted` Pod Security level, with full logging.

use crate::TIMEOUT;
use evenkeel_tests::end_to_end::TestEnv;
use serde_json::json;

/// In a namespace that enforces `restricted` Pod Security and with trace logging enabled, a group
/// with `image` reaches its target, and the driver's token appears in no output.
pub async fn restricted_and_logged(env: &mut TestEnv) {
    let fleet = env.fleet_without_policies("restricted").await;
    let file = fleet.file(5, "delete", json!({}));
    let flight = fleet.path("flight.jsonl");
    let run = fleet.run(&file).arg("--until-converged").arg("--record");
    let run = run.arg(&flight).env("EVENKEEL_LOG", "trace");
    let output = run.run(TIMEOUT).await;
    assert_eq!(
        output.code(),
        Some(0),
        "{}{}",
        output.text(),
        output.errors()
    );
    let kubeconfig = std::fs::read_to_string(env.kubeconfig()).expect("a kubeconfig");
    let kubeconfig: serde_json::Value = serde_json::from_str(&kubeconfig).expect("JSON");
    let file = kubeconfig["users"][0]["user"]["tokenFile"].as_str();
    let token = std::fs::read_to_string(file.expect("a file")).expect("a token");
    let flight = std::fs::read_to_string(flight).expect("a flight record");
    let errors = output.errors();
    assert!(
        errors.contains("hyper"),
        "the log must include connection-level output"
    );
    for text in [output.text(), errors, flight] {
        assert!(!text.contains(&token), "{text}");
    }
}
