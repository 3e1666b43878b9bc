//! The cluster refuses, or takes executors away.

use crate::{TARGET, config};
use evenkeel::port::{Cluster, ListWish};
use evenkeel_tests::end_to_end::{Kept, Stage, rights, until};
use serde_json::json;
use std::{collections::BTreeSet, time::Duration};

/// How long the cluster's controllers may take: PodGC needs a minute to miss a node.
const PATIENCE: Duration = Duration::from_secs(150);

/// A quota comes in the middle of a ramp, and is raised.
pub async fn quota_in_a_ramp(stage: &mut Stage) {
    let fleet = stage.fleet("quota").await;
    let path = format!("/api/v1/namespaces/{}/resourcequotas", fleet.name);
    let quota = |pods: usize| json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "few"}, "spec": {"hard": {"pods": pods.to_string()}}});
    let mut kept = Kept::start(fleet, TARGET, config(), stage.kubeconfig());
    let from = kept
        .meets_in_a_ramp(async {
            stage.admin.post(&path, &quota(20)).await.expect("made");
            until("the quota is counted", PATIENCE, async || {
                let quota = stage.admin.get(&format!("{path}/few")).await;
                quota.is_ok_and(|quota| quota["status"]["used"]["pods"].is_string())
            })
            .await;
        })
        .await;
    kept.is_short_by(from, "quota").await;
    let raised = stage
        .admin
        .merge(&format!("{path}/few"), &quota(TARGET))
        .await;
    raised.expect("raised");
    kept.is_well_without(stage, &BTreeSet::new()).await;
}

/// All rights are taken away in the middle of a ramp, and given back.
pub async fn rights_withdrawn(stage: &mut Stage) {
    const USER: &str = "nobody-much";
    let kubeconfig = stage.user(USER, rights()).await;
    let mut kept = Kept::start(stage.fleet("rights").await, TARGET, config(), &kubeconfig);
    let cluster = kept.fleet.cluster(&kubeconfig).await;
    let from = kept
        .meets_in_a_ramp(async {
            stage.user(USER, json!([])).await;
            until("the server goes by that", PATIENCE, async || {
                cluster.list(ListWish::default()).await.is_err()
            })
            .await;
        })
        .await;
    kept.is_short_by(from, "not_permitted").await;
    stage.user(USER, rights()).await;
    kept.is_well_without(stage, &BTreeSet::new()).await;
}

/// `kubectl delete pods --all`.
pub async fn all_deleted(stage: &mut Stage) {
    let fleet = stage.fleet("deleted").await;
    let mut kept = Kept::start(fleet, TARGET, config(), stage.kubeconfig());
    kept.stands().await;
    let pods = kept.fleet.pods().await;
    let killed = pods.iter().map(|pod| kept.fleet.executor(pod)).collect();
    let all = stage
        .admin
        .delete(&kept.fleet.pods_path(), &json!({}))
        .await;
    all.expect("deleted");
    kept.is_well_without(stage, &killed).await;
}

/// A node is deleted, and the cluster collects its pods after a minute.
pub async fn node_deleted(stage: &mut Stage) {
    let fleet = stage.fleet("node").await;
    let mut kept = Kept::start(fleet, TARGET, config(), stage.kubeconfig());
    kept.stands().await;
    let pods = stage.admin.get(&kept.fleet.pods_path()).await;
    let pods = pods.expect("a list");
    let pods = pods["items"].as_array().expect("items");
    let node = pods[0]["spec"]["nodeName"].as_str().expect("it runs");
    let on_it = pods.iter().filter(|pod| pod["spec"]["nodeName"] == node);
    let on_it: BTreeSet<_> = on_it
        .filter_map(|pod| pod["metadata"]["name"].as_str())
        .collect();
    let path = format!("/api/v1/nodes/{node}");
    let gone = stage.admin.delete(&path, &json!({})).await;
    gone.expect("deleted");
    until("its pods are collected", PATIENCE, async || {
        let left = kept.fleet.pods().await;
        !left.iter().any(|pod| on_it.contains(&**pod))
    })
    .await;
    let killed = on_it.iter().map(|pod| kept.fleet.executor(pod)).collect();
    kept.is_well_without(stage, &killed).await;
    stage.plane.add_nodes(1).await;
}
