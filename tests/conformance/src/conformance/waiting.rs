//! Pending pods that wait for a node, a scheduling gate, a volume or an image (GROW-6, CLAIM).

use super::{Stage, helpers::*};
use evenkeel::core::observed::Conditions;
use serde_json::json;

const GATED: &str = "queued behind a scheduling gate";

/// Returns whether executor `1-1` is unscheduled, and the cluster's message on why it is pending.
/// The message is available once the pod has been listed.
async fn pending_reason(stage: &dyn Stage) -> (bool, String) {
    list(stage).await;
    let pending = stage
        .cluster()
        .inspect()
        .expect("the cluster implements Inspect")
        .waits_for(&name(1))
        .expect("the pod is pending");
    (pending.unscheduled, pending.says)
}

pub(super) async fn gated_pod_is_reported_as_queued(stage: &dyn Stage) {
    let mut pod = fleet_pod(1);
    pod["spec"]["schedulingGates"] = json!([{"name": "example.org/queue"}]);
    expect_done(&try_create(stage, &pod).await);
    assert_eq!(pending_reason(stage).await, (true, GATED.to_owned()));
    let view = list(stage).await.pods.remove(0);
    assert_eq!(
        (view.node, view.conditions),
        (None, conditions(|it| it.queued = true))
    );
}

pub(super) async fn scheduler_message_is_reported(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    let scheduler_message = "0/3 nodes are available: 3 node(s) didn't match Pod's node affinity/selector. preemption: not helpful.";
    let condition = ["PodScheduled", "False", "Unschedulable", scheduler_message];
    stage.condition(&name(1), condition).await;
    let (unscheduled, message) = pending_reason(stage).await;
    assert!(unscheduled);
    assert!(
        message.ends_with("3 node(s) didn't match Pod's node affinity/selector"),
        "{message}"
    );
    assert_eq!(list(stage).await.pods[0].conditions, Conditions::default());
}

pub(super) async fn volume_affinity_conflict_is_reported(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    let message = "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) didn't match PersistentVolume's node affinity.";
    let condition = ["PodScheduled", "False", "Unschedulable", message];
    stage.condition(&name(1), condition).await;
    let view = list(stage).await.pods.remove(0);
    assert_eq!(
        view.conditions,
        conditions(|it| it.volume_node_conflict = true)
    );
}

pub(super) async fn image_pull_is_reported(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    stage.wait(&name(1), "ContainerCreating").await;
    let mut expected = conditions(|it| it.waiting = vec!["ContainerCreating".into()]);
    assert_eq!(list(stage).await.pods[0].conditions, expected);
    for kind in ["Initialized", "PodReadyToStartContainers"] {
        stage.condition(&name(1), [kind, "True", "", ""]).await;
    }
    expected.pulling = true;
    assert_eq!(list(stage).await.pods[0].conditions, expected);
    let message = "image `registry.example/worker:1` is being pulled";
    assert_eq!(pending_reason(stage).await, (false, message.to_owned()));
}

/// Returns the conditions in which only those that `set` changes hold.
fn conditions(set: impl FnOnce(&mut Conditions)) -> Conditions {
    let mut conditions = Conditions::default();
    set(&mut conditions);
    conditions
}
