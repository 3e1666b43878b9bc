//! Tests that a worker gets its token although the first attempt to create its Secret fails.

use crate::{
    apply,
    kit::{Cluster, fleet, items},
};
use evenkeel_tests::{
    control_plane::{ControlPlane, should_skip_without_kubectl},
    free_port,
};
use serde_json::json;

const WEBHOOKS: &str = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";

/// No scheduler runs, so the pod stays pending, as it does on a real node without its Secret.
#[tokio::test(flavor = "multi_thread")]
async fn secret_is_created_after_a_server_error() {
    if should_skip_without_kubectl("secret_is_created_after_a_server_error") {
        return;
    }
    let mut cluster = Cluster::start(ControlPlane::builder(), &["shop"]).await;
    fail_to_create_secrets(&cluster).await;
    cluster.start_operator();
    cluster.sh(&apply("shop", &fleet("tasks", 1)));
    let failure = r#"^apiserver_request_total{code="500".*dry_run="".*resource="secrets""#;
    let has_failed = format!("kubectl get --raw /metrics | grep '{failure}'");
    cluster.until_ok(&has_failed).await;
    let list = cluster.admin.get("/api/v1/namespaces/shop/pods").await;
    let list = list.expect("a list");
    let [pod] = items(&list["items"]) else {
        panic!("expected one pod: {list}");
    };
    assert_eq!(cluster.worker(pod).await, None);

    cluster.sh("kubectl delete validatingwebhookconfiguration unreachable");
    let has_token = async || cluster.worker(pod).await.is_some();
    cluster.until("the same pod has its token", has_token).await;
}

/// Makes the API server answer with status 500 when a Secret is created in `shop`.
async fn fail_to_create_secrets(cluster: &Cluster) {
    let webhook = json!({
        "name": "unreachable.evenkeel.dev",
        "clientConfig": {"url": format!("https://127.0.0.1:{}", free_port())},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}},
        "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"]}],
        "failurePolicy": "Fail", "sideEffects": "None", "admissionReviewVersions": ["v1"],
    });
    let object = json!({"metadata": {"name": "unreachable"}, "webhooks": [webhook]});
    let created = cluster.admin.post(WEBHOOKS, &object).await;
    created.expect("a webhook");
    cluster
        .until_ok("! kubectl -n shop create secret generic any --dry-run=server")
        .await;
}
