//! Tests a Fleet's tokens under webhooks, policies and quotas that restrict Secrets.

use crate::{
    apply, assert_has,
    hardening::{cluster_with_node, on_node},
    is_ready_with,
    kit::{Cluster, fleet},
    patch,
    restrictions::{Policy, limit_secrets},
};
use evenkeel_tests::{
    control_plane::{Webhook, should_skip_without_kubectl},
    free_port,
};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn workers_start_under_webhooks_policies_and_quotas() {
    if should_skip_without_kubectl("workers_start_under_webhooks_policies_and_quotas") {
        return;
    }
    let mut cluster = cluster_with_node().await;
    cluster.start_operator();
    for namespace in ["cis", "labeled", "full", "probed"] {
        cluster.admin.create_namespace(namespace).await;
    }
    tokio::join!(
        outlast_a_broken_webhook(&cluster),
        avoid_secret_variables(&cluster),
        label_all_objects(&cluster),
        bind_tokens_to_addresses(&cluster),
    );
    keep_pending_pods_at_a_full_quota(&mut cluster).await;
}

async fn until_event(cluster: &Cluster, namespace: &str, pattern: &str) {
    let command = format!("kubectl -n {namespace} describe fleet tasks | grep '{pattern}'");
    cluster.until_ok(&command).await;
}

/// The webhook breaks after the operator has found that it may create Secrets.
async fn outlast_a_broken_webhook(cluster: &Cluster) {
    cluster.sh(&apply("shop", &on_node("tasks", 1)));
    let first = cluster
        .work_until("it is ready", &[], is_ready_with(1))
        .await;
    let webhook = Webhook {
        name: "unreachable.evenkeel.dev",
        namespace: "shop",
        port: free_port(),
        resource: "secrets",
        operations: &["CREATE"],
        labels: &[],
    };
    let webhook = cluster.admin.add_webhook(webhook).await;
    cluster
        .until_ok("! kubectl -n shop create secret generic any --dry-run=server")
        .await;
    // The second worker's token is in the first one's Secret.
    cluster.sh(&patch(json!({"replicas": 2})));
    cluster
        .work_until("both report", &first, is_ready_with(2))
        .await;
    cluster.sh("kubectl -n shop delete pods --all");
    until_event(cluster, "shop", "SecretFailed.*unreachable.evenkeel.dev").await;
    let tokens =
        r#"{.items[*].spec.containers[0].env[?(@.name=="EVENKEEL_EXECUTOR_TOKEN")].value}"#;
    assert_eq!(
        cluster.sh(&format!("kubectl -n shop get pods -o jsonpath='{tokens}'")),
        ""
    );
    let deleted = cluster.admin.delete(&webhook, &json!({})).await;
    deleted.expect("a webhook");
    cluster
        .work_until("their replacements report", &[], is_ready_with(2))
        .await;
}

async fn until_one_worker(cluster: &Cluster, namespace: &str) {
    let runs = async || cluster.workers(namespace).await.len() == 1;
    cluster.until("a worker has its token", runs).await;
}

async fn avoid_secret_variables(cluster: &Cluster) {
    Policy::NoSecretVariables.install(cluster).await;
    Policy::NoSecretVariables.apply_to(cluster, "cis").await;
    cluster.sh(&apply("cis", &on_node("tasks", 1)));
    until_event(cluster, "cis", "no-secret-variables").await;
    assert_eq!(cluster.sh("kubectl -n cis get pods -o name"), "");
    cluster.sh(r#"kubectl -n cis patch fleet tasks --type=merge -p '{"spec": {"workerIdentity": "PodAddress"}}'"#);
    until_one_worker(cluster, "cis").await;
}

async fn label_all_objects(cluster: &Cluster) {
    Policy::NeedsLabel.install(cluster).await;
    Policy::NeedsLabel.apply_to(cluster, "labeled").await;
    let mut tasks = on_node("tasks", 1);
    tasks["spec"]["template"]["metadata"]["name"] = "ignored".into();
    cluster.sh(&apply("labeled", &tasks));
    let refusal =
        "kubectl -n labeled get fleet tasks -o json | grep 'cannot write.*Lease.*needs-label'";
    cluster.until_ok(refusal).await;
    tasks["metadata"]["labels"]["app"] = "tasks".into();
    tasks["spec"]["template"]["metadata"]["labels"]["app"] = "tasks".into();
    cluster.sh(&apply("labeled", &tasks));
    until_one_worker(cluster, "labeled").await;
    assert_has(
        &cluster.sh("kubectl -n labeled get secrets -l app=tasks -o name"),
        "tasks-exec",
    );
    until_event(cluster, "labeled", "Normal *Available").await;
}

/// The test's reports come from 127.0.0.1.
async fn bind_tokens_to_addresses(cluster: &Cluster) {
    let mut tasks = on_node("tasks", 1);
    tasks["spec"]["probe"] = json!({"port": free_port()});
    tasks["spec"]["workerIdentity"] = "PodAddress".into();
    cluster.sh(&apply("probed", &tasks));
    until_one_worker(cluster, "probed").await;
    assert_eq!(cluster.sh("kubectl -n probed get secrets -o name"), "");
    let worker = cluster.workers("probed").await.remove(0);
    for (address, reply) in [("127.0.0.2", "workerIdentity"), ("127.0.0.1", "continue")] {
        let status = json!({"podIP": address, "podIPs": [{"ip": address}]});
        let patched = cluster
            .admin
            .patch_status("probed", &worker.name, status)
            .await;
        patched.expect("the pod exists");
        let is_answered = async || cluster.report(&worker, "idle").await.contains(reply);
        cluster.until(reply, is_answered).await;
    }
}

/// No scheduler runs, so the pods stay pending. The quota refuses even a Secret that exists.
async fn keep_pending_pods_at_a_full_quota(cluster: &mut Cluster) {
    limit_secrets(cluster, "full", 1).await;
    cluster.sh(&apply("full", &fleet("tasks", 2)));
    cluster
        .until_ok("test $(kubectl -n full get pods,secrets -o name | wc -l) = 3")
        .await;
    let pods = "kubectl -n full get pods -o name";
    let before = cluster.sh(pods);
    cluster.take_operator().kill().await;
    cluster.start_operator();
    until_event(cluster, "full", "SecretFailed.*quota").await;
    // An edit makes the operator decide about the pods again, before it writes the status.
    cluster.sh("kubectl -n full scale fleet/tasks --replicas=3
        kubectl -n full wait fleet/tasks --for=jsonpath={.status.observedGeneration}=2 --timeout=120s");
    let after = cluster.sh(pods);
    assert_eq!(after, before, "a third pod could not start");
}
