//! Pending pods that wait for a node, a scheduling gate, a volume or an image (GROW-6, CLAIM).

use super::{Stage, helpers::*};
use evenkeel::core::input::PodView;
use serde_json::json;

const GATED: &str = "queued behind a scheduling gate";

/// Returns whether executor `1-1` is unscheduled, and the cluster's message on why it is pending.
/// The message is available once the pod has been listed.
async fn pending_reason(stage: &dyn Stage) -> (bool, String) {
    list(stage).await;
    let pending = stage
        .cluster()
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
    let waiting = vec![PodView::QUEUED.into()];
    assert_eq!((view.node, view.waiting), (None, waiting));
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
    assert!(list(stage).await.pods[0].waiting.is_empty());
}

pub(super) async fn volume_affinity_conflict_is_reported(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    let message = "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) didn't match PersistentVolume's node affinity.";
    let condition = ["PodScheduled", "False", "Unschedulable", message];
    stage.condition(&name(1), condition).await;
    let view = list(stage).await.pods.remove(0);
    assert_eq!(view.waiting, [PodView::VOLUME_ELSEWHERE.into()]);
}

pub(super) async fn image_pull_is_reported(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    stage.wait(&name(1), "ContainerCreating").await;
    let waiting = list(stage).await.pods.remove(0).waiting;
    assert_eq!(waiting, ["ContainerCreating".into()]);
    for kind in ["Initialized", "PodReadyToStartContainers"] {
        stage.condition(&name(1), [kind, "True", "", ""]).await;
    }
    let waiting = list(stage).await.pods.remove(0).waiting;
    assert_eq!(
        waiting,
        ["ContainerCreating".into(), PodView::PULLING.into()]
    );
    let message = "image `registry.example/worker:1` is being pulled";
    assert_eq!(pending_reason(stage).await, (false, message.to_owned()));
}
