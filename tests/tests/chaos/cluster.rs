//! The cluster rejects requests or removes executors.

use crate::{TARGET, config};
use evenkeel::port::{Cluster, ListParams};
use evenkeel_tests::end_to_end::{ManagedFleet, TestEnv, permissions, wait_until};
use serde_json::json;
use std::{collections::BTreeSet, time::Duration};

/// Timeout for the cluster's controllers. PodGC takes a minute to notice a missing node.
const TIMEOUT: Duration = Duration::from_secs(150);

/// A quota is added during a scale-up, and later raised.
pub async fn quota_in_a_ramp(env: &mut TestEnv) {
    let fleet = env.fleet("quota").await;
    let path = format!("/api/v1/namespaces/{}/resourcequotas", fleet.name);
    let quota = |pods: usize| json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "few"}, "spec": {"hard": {"pods": pods.to_string()}}});
    let mut managed = ManagedFleet::start(fleet, TARGET, config(), env.kubeconfig());
    let from = managed
        .inject_during_ramp(async {
            env.admin.post(&path, &quota(20)).await.expect("created");
            wait_until("the quota is counted", TIMEOUT, async || {
                let quota = env.admin.get(&format!("{path}/few")).await;
                quota.is_ok_and(|quota| quota["status"]["used"]["pods"].is_string())
            })
            .await;
        })
        .await;
    managed.wait_for_shortfall(from, "quota").await;
    let raised = env
        .admin
        .merge(&format!("{path}/few"), &quota(TARGET))
        .await;
    raised.expect("raised");
    managed.assert_recovers(env, &BTreeSet::new()).await;
}

/// All permissions are revoked during a scale-up, and later restored.
pub async fn permissions_revoked(env: &mut TestEnv) {
    const USER: &str = "nobody-much";
    let kubeconfig = env.user(USER, permissions()).await;
    let mut managed = ManagedFleet::start(env.fleet("rights").await, TARGET, config(), &kubeconfig);
    let cluster = managed.fleet.cluster(&kubeconfig).await;
    let from = managed
        .inject_during_ramp(async {
            env.user(USER, json!([])).await;
            wait_until("the server enforces the revocation", TIMEOUT, async || {
                cluster
                    .list(ListParams::default(), Duration::MAX)
                    .await
                    .is_err()
            })
            .await;
        })
        .await;
    managed.wait_for_shortfall(from, "not_permitted").await;
    env.user(USER, permissions()).await;
    managed.assert_recovers(env, &BTreeSet::new()).await;
}

/// Another client runs `kubectl delete pods --all`.
pub async fn all_deleted(env: &mut TestEnv) {
    let fleet = env.fleet("deleted").await;
    let mut managed = ManagedFleet::start(fleet, TARGET, config(), env.kubeconfig());
    managed.wait_for_target().await;
    let pods = managed.fleet.pods().await;
    let killed = pods.iter().map(|pod| managed.fleet.executor(pod)).collect();
    let all = env
        .admin
        .delete(&managed.fleet.pods_path(), &json!({}))
        .await;
    all.expect("deleted");
    managed.assert_recovers(env, &killed).await;
}

/// A node is deleted, and the cluster garbage collects its pods after a minute.
pub async fn node_deleted(env: &mut TestEnv) {
    let fleet = env.fleet("node").await;
    let mut managed = ManagedFleet::start(fleet, TARGET, config(), env.kubeconfig());
    managed.wait_for_target().await;
    let pods = env.admin.get(&managed.fleet.pods_path()).await;
    let pods = pods.expect("a list");
    let pods = pods["items"].as_array().expect("items");
    let node = pods[0]["spec"]["nodeName"]
        .as_str()
        .expect("the pod has a node");
    let on_node = pods.iter().filter(|pod| pod["spec"]["nodeName"] == node);
    let on_node: BTreeSet<_> = on_node
        .filter_map(|pod| pod["metadata"]["name"].as_str())
        .collect();
    let path = format!("/api/v1/nodes/{node}");
    let deleted = env.admin.delete(&path, &json!({})).await;
    deleted.expect("deleted");
    wait_until(
        "the node's pods are garbage collected",
        TIMEOUT,
        async || {
            let remaining = managed.fleet.pods().await;
            !remaining.iter().any(|pod| on_node.contains(&**pod))
        },
    )
    .await;
    let killed = on_node
        .iter()
        .map(|pod| managed.fleet.executor(pod))
        .collect();
    managed.assert_recovers(env, &killed).await;
    env.plane.add_nodes(1).await;
}
