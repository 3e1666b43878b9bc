//! The executors' tokens are in a Secret that their pods own.

use crate::TIMEOUT;
use base64::prelude::{BASE64_STANDARD, Engine};
use evenkeel_tests::{
    compliant,
    end_to_end::{Child, Fleet, Line, TestEnv, permissions, wait_until},
    free_port,
};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::path::Path;

const USER: &str = "nobody-much";

fn start(fleet: &Fleet, file: &Path, kubeconfig: &Path) -> Child {
    let address = format!("127.0.0.1:{}", free_port());
    let run = fleet.run_with_kubeconfig(file, kubeconfig);
    run.args(["--format", "json", "--listen", &address])
        .arg(format!("--advertise=http://{address}"))
        .arg("--token-file")
        .arg(fleet.write("token", "0123456789abcdef"))
        .start()
}

async fn list(env: &TestEnv, fleet: &Fleet, kind: &str) -> Vec<Value> {
    let path = format!("/api/v1/namespaces/{}/{kind}", fleet.name);
    let list = env.admin.get(&path).await.expect("a list");
    list["items"].as_array().expect("items").clone()
}

/// Waits until there are `count` pods and one Secret, and checks that each pod refers to its own key.
async fn check_secrets(env: &TestEnv, fleet: &Fleet, count: usize) {
    wait_until("the pods have a Secret", TIMEOUT, async || {
        fleet.pods().await.len() == count && list(env, fleet, "secrets").await.len() == 1
    })
    .await;
    let pods = list(env, fleet, "pods").await;
    let secret = list(env, fleet, "secrets").await.remove(0);
    let owner = &secret["metadata"]["ownerReferences"][0]["uid"];
    assert!(pods.iter().any(|pod| pod["metadata"]["uid"] == *owner));
    for pod in &pods {
        let variables = pod["spec"]["containers"][0]["env"]
            .as_array()
            .expect("a list");
        let id = pod["metadata"]["labels"]["evenkeel.dev/executor"].as_str();
        let key = format!("token-{}", id.expect("an id"));
        let source = json!({"secretKeyRef": {"name": secret["metadata"]["name"], "key": key}});
        assert!(
            variables.contains(&json!({"name": "EVENKEEL_EXECUTOR_TOKEN", "valueFrom": source}))
        );
        let token = BASE64_STANDARD.decode(secret["data"][key].as_str().expect("a token"));
        let token = String::from_utf8(token.expect("base64")).expect("text");
        let (executor, mac) = token.split_once('.').expect("two parts");
        assert_eq!(pod["metadata"]["labels"]["evenkeel.dev/executor"], executor);
        assert!(!pod.to_string().contains(mac));
    }
}

/// Without the permission for Secrets, the driver creates no pod and names what it lacks.
pub async fn tokens_are_in_secrets(env: &mut TestEnv) {
    let mut rules = permissions();
    let list_of_rules = rules.as_array_mut().expect("a list");
    list_of_rules.retain(|rule| rule["resources"] != json!(["secrets"]));
    let kubeconfig = env.user(USER, rules).await;
    let fleet = env.fleet("tokens").await;
    let mut driver = start(&fleet, &fleet.file(3, "delete", json!({})), &kubeconfig);
    let names_secrets = |line: &Line| line.json.to_string().contains("secrets is forbidden");
    driver
        .wait_for_line("the refusal", TIMEOUT, names_secrets)
        .await;
    assert!(fleet.pods().await.is_empty());

    env.user(USER, permissions()).await;
    driver
        .wait_for_line("at target", TIMEOUT, Line::at_target)
        .await;
    check_secrets(env, &fleet, 3).await;
    driver.signal(Signal::TERM);
    driver.wait_with_output(TIMEOUT).await;
}

/// A driver that crashes between a pod and its Secret leaves a pending pod, which the next one keeps.
pub async fn next_driver_creates_missing_secrets(env: &mut TestEnv) {
    let fleet = env.fleet("missing-secrets").await;
    let mut template = compliant::template("executor", "worker:1");
    template["spec"]["nodeSelector"] = json!({"no": "node"});
    let group = json!({"target": 2, "template": template});
    let file = fleet.file_with_group(group, "delete", json!({}));
    let mut first = start(&fleet, &file, env.kubeconfig());
    check_secrets(env, &fleet, 2).await;
    first.kill().await;
    let pods = fleet.pods().await;
    let secrets = format!("/api/v1/namespaces/{}/secrets", fleet.name);
    env.admin
        .delete(&secrets, &json!({}))
        .await
        .expect("deleted");
    assert!(list(env, &fleet, "secrets").await.is_empty());

    let second = start(&fleet, &file, env.kubeconfig());
    check_secrets(env, &fleet, 2).await;
    assert_eq!(fleet.pods().await, pods);
    second.signal(Signal::TERM);
    second.wait_with_output(TIMEOUT).await;
}
