//! Tests what administrators do to a shared cluster: they limit drains, restore namespaces, and move the
//! operator.

use crate::{
    LEASES, apply, assert_has,
    drains::node_of,
    evictions::{evict, start_cluster, start_fleet, until_stopped},
    hardening::{cluster_with_node, on_node},
    is_ready_with,
    kit::{Cluster, Worker, items, restored},
    patch, with_container,
};
use evenkeel_tests::control_plane::should_skip_without_kubectl;
use serde_json::{Value, json};

/// Waits until the operator has deleted a worker that stays busy, and has given this reason.
async fn until_interrupted(cluster: &Cluster, worker: &Worker, reason: &str) {
    let is_deleted = async || {
        cluster.report(worker, "busy").await;
        !cluster.workers("shop").await.contains(worker)
    };
    cluster.until("the worker is deleted", is_deleted).await;
    let event = format!(
        "kubectl -n shop get events | grep '{reason}.*{} '",
        worker.name
    );
    cluster.until_ok(&event).await;
}

/// A worker that gets errors takes tasks after 10 seconds, but one that gets `wait` never does.
#[tokio::test(flavor = "multi_thread")]
async fn reports_fail_while_the_operator_lacks_the_lease() {
    if should_skip_without_kubectl("reports_fail_while_the_operator_lacks_the_lease") {
        return;
    }
    let (cluster, _) = start_cluster().await;
    let worker = start_fleet(&cluster, 1).await.remove(0);
    let taken = json!({"spec": {"holderIdentity": "other", "leaseDurationSeconds": 3600}});
    let lease = format!("{LEASES}/shop/leases/evenkeel-tasks");
    cluster.admin.merge(&lease, &taken).await.expect("a Lease");
    let path = format!("{}?state=idle", worker.path);
    let is_refused = async || {
        let (code, message) = cluster.post(&path, &worker.token).await;
        code == 503 && message.contains("does not hold the Fleet's Lease")
    };
    cluster.until("the report fails", is_refused).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn evictions_are_paced_and_limited() {
    if should_skip_without_kubectl("evictions_are_paced_and_limited") {
        return;
    }
    let (cluster, _) = start_cluster().await;
    let workers = start_fleet(&cluster, 4).await;
    let evict = async |worker: &Worker| {
        let (code, message) = evict(&cluster, &worker.name, json!({})).await;
        assert_eq!(code, 429, "{message}");
        message
    };
    assert_has(&evict(&workers[0]).await, "Eviction triggered evacuation");
    assert_has(&evict(&workers[1]).await, "too many workers");
    until_stopped(&cluster, &workers[0]).await;
    cluster.sh(&patch(json!({"busyTimeout": "3s"})));
    until_interrupted(&cluster, &workers[0], "BusyTimeout").await;

    cluster.sh(&patch(
        json!({"busyTimeout": "1h", "evictionTimeout": "3s"}),
    ));
    cluster
        .work_until("it is replaced", &workers[1..], is_ready_with(4))
        .await;
    cluster.sh(&format!(
        "kubectl cordon {}",
        node_of(&cluster, &workers[1])
    ));
    evict(&workers[1]).await;
    until_interrupted(&cluster, &workers[1], "EvictionTimeout").await;

    let (node, taint) = (
        node_of(&cluster, &workers[2]),
        "aws-node-termination-handler/spot-itn",
    );
    cluster.sh(&format!("kubectl taint node {node} {taint}:NoSchedule"));
    until_interrupted(&cluster, &workers[2], "NodeDoomed").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_copy_does_not_end_the_originals_task() {
    if should_skip_without_kubectl("restored_copy_does_not_end_the_originals_task") {
        return;
    }
    let mut cluster = cluster_with_node().await;
    cluster.sh(&apply("shop", &on_node("tasks", 1)));
    cluster.start_operator();
    let busy = cluster
        .work_until("it is ready", &[], is_ready_with(1))
        .await;
    let is_granted = async || cluster.report(&busy[0], "busy").await == "continue";
    cluster.until("it has a task", is_granted).await;

    cluster.admin.create_namespace("copy").await;
    let mut copy = Value::Null;
    for kind in ["secrets", "pods"] {
        let path = |namespace| format!("/api/v1/namespaces/{namespace}/{kind}");
        let list = cluster.admin.get(&path("shop")).await.expect("a list");
        for object in items(&list["items"]) {
            let created = cluster.admin.post(&path("copy"), &restored(object)).await;
            copy = created.expect("a copy");
        }
    }
    let copy = cluster.worker(&copy).await.expect("a token");
    assert_eq!((&copy.name, &copy.token), (&busy[0].name, &busy[0].token));

    cluster.sh(&patch(with_container("worker", "worker:2")));
    let drains = |_: &[Worker], fleet: &Value| fleet["status"]["drainingReplicas"] == 1;
    cluster
        .work_until("the original drains", &busy, drains)
        .await;
    for state in ["idle", "drained"] {
        assert_eq!(cluster.report(&copy, state).await, "continue");
    }
    // The operator decides about its workers again before it reports this edit.
    cluster.sh(&patch(json!({"replicas": 2})));
    let has_grown =
        |workers: &[Worker], fleet: &Value| workers.len() == 3 && drains(workers, fleet);
    cluster.work_until("it has grown", &busy, has_grown).await;
}

/// The Fleet in `shop` has a Lease that expires, and the one in `other` the Lease of version 0.3.
#[tokio::test(flavor = "multi_thread")]
async fn moved_operator_takes_over_its_fleets() {
    if should_skip_without_kubectl("moved_operator_takes_over_its_fleets") {
        return;
    }
    let mut cluster = cluster_with_node().await;
    cluster.admin.create_namespace("other").await;
    cluster.sh(&apply("shop", &on_node("tasks", 1)));
    cluster.sh(&apply("other", &on_node("tasks", 1)));
    cluster.start_operator();
    let old = cluster
        .work_until("it is ready", &[], is_ready_with(1))
        .await;
    cluster
        .until_ok("kubectl -n shop get pods -l evenkeel.dev/state=idle | grep tasks")
        .await;
    cluster.sh("kubectl -n other wait fleet/tasks --for=condition=Ready --timeout=120s");

    cluster.take_operator().kill().await;
    let path = format!("{LEASES}/other/leases/evenkeel-tasks");
    let ten_years = json!({"spec": {"leaseDurationSeconds": 10 * 365 * 24 * 3600}});
    cluster
        .admin
        .merge(&path, &ten_years)
        .await
        .expect("a Lease");
    cluster.sh("kubectl -n system delete lease evenkeel-operator.leader
        kubectl -n other scale fleet/tasks --replicas=2");
    cluster.sh(&patch(with_container("worker", "worker:2")));
    cluster.move_operator("moved").await;
    cluster.change_url();
    cluster.start_operator();
    let has_grown = async || cluster.workers("other").await.len() == 2;
    cluster.until("the other Fleet scales", has_grown).await;
    let has_started = |workers: &[Worker], _: &Value| workers.iter().any(|it| !old.contains(it));
    cluster
        .work_until("the release starts", &[], has_started)
        .await;
    // The old worker has the URL of the first operator, so it never receives `stop`.
    let is_replaced =
        |workers: &[Worker], fleet: &Value| is_ready_with(1)(workers, fleet) && workers != old;
    cluster
        .work_until("the old worker is gone", &[], is_replaced)
        .await;
    cluster
        .until_ok("kubectl -n shop get events | grep WorkerUnreachable")
        .await;
}
