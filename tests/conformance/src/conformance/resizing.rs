//! In-place memory resizes of running pods (SIZE).

use super::{Stage, helpers::*};
use evenkeel::{
    core::{
        Uid,
        input::MemoryView,
        observed::{Outcome, Refusal},
    },
    port::Request,
};
use serde_json::{Value, json};

const GI: u64 = 1 << 30;

/// Returns the default resources of the pods in these cases.
fn default_resources() -> Value {
    json!({"requests": {"cpu": "100m", "memory": "1Gi"}, "limits": {"memory": "1Gi"}})
}

/// Creates executor `1-sequence` with the given resources.
async fn create_with_resources(stage: &dyn Stage, sequence: u32, resources: Value) -> Uid {
    let mut pod = fleet_pod(sequence);
    pod["spec"]["containers"][0]["resources"] = resources;
    expect_done(&try_create(stage, &pod).await).0
}

/// Creates executor 1-1, runs it on an existing node, and reports its memory.
async fn create_running(stage: &dyn Stage) -> Uid {
    let uid = create_with_resources(stage, 1, default_resources()).await;
    let node = stage.node().await;
    run_on(stage, &node).await;
    uid
}

/// Runs executor 1-1 on `node`.
async fn run_on(stage: &dyn Stage, node: &str) {
    stage.bind(&name(1), node).await;
    stage.run(&name(1)).await;
    stage.has_memory(&name(1), GI, None).await;
}

async fn resize(stage: &dyn Stage, uid: &Uid, request: u64, limit: u64) -> Outcome {
    let request = Request::Resize {
        name: name(1).into(),
        uid: uid.clone(),
        container: "main".into(),
        request,
        limit,
    };
    stage.cluster().submit(request).await
}

fn memory_view(limit: u64, asked: u64, infeasible: bool) -> Option<MemoryView> {
    Some(MemoryView {
        limit,
        asked,
        infeasible,
    })
}

#[track_caller]
fn assert_invalid(outcome: &Outcome, expected: &str) {
    match outcome {
        Outcome::Refused(Refusal::Invalid(message)) => {
            assert!(message.contains(expected), "{message}")
        }
        other => panic!("{other:?}"),
    }
}

pub(super) async fn requested_and_actual_memory_are_reported(stage: &dyn Stage) {
    let uid = create_running(stage).await;
    let mut watch = Watch::from_now(stage).await;
    let (resized_uid, revision) = expect_done(&resize(stage, &uid, 2 * GI, 2 * GI).await);
    let view = watch.expect_seen().await;
    assert_eq!((&view.uid, view.revision), (&resized_uid, revision));
    assert_eq!(
        (resized_uid, view.memory),
        (uid, memory_view(GI, 2 * GI, false))
    );
    stage.has_memory(&name(1), 2 * GI, None).await;
    assert_eq!(
        watch.expect_seen().await.memory,
        memory_view(2 * GI, 2 * GI, false)
    );
}

pub(super) async fn deferred_and_infeasible_are_reported(stage: &dyn Stage) {
    let uid = create_running(stage).await;
    expect_done(&resize(stage, &uid, 2 * GI, 2 * GI).await);
    let mut watch = Watch::from_now(stage).await;
    stage.has_memory(&name(1), GI, Some("Deferred")).await;
    assert_eq!(
        watch.expect_seen().await.memory,
        memory_view(GI, 2 * GI, false)
    );
    stage.has_memory(&name(1), GI, Some("Infeasible")).await;
    assert_eq!(
        watch.expect_seen().await.memory,
        memory_view(GI, 2 * GI, true)
    );
}

pub(super) async fn node_without_resize_support_is_invalid(stage: &dyn Stage) {
    let uid = create_with_resources(stage, 1, default_resources()).await;
    let node = stage.node().await;
    stage.bind(&name(1), &node).await;
    stage.run(&name(1)).await;
    let refused = resize(stage, &uid, 2 * GI, 2 * GI).await;
    assert_invalid(&refused, "Pod running on node without support for resize");
    assert_eq!(list(stage).await.pods[0].memory, memory_view(GI, GI, false));
}

pub(super) async fn memory_is_not_reported_without_a_limit(stage: &dyn Stage) {
    create_with_resources(stage, 1, json!({})).await;
    create_with_resources(stage, 2, json!({"requests": {"memory": "1Gi"}})).await;
    // The server defaults the request to the limit.
    create_with_resources(stage, 3, json!({"limits": {"memory": "1Gi"}})).await;
    let mut pods = list(stage).await.pods;
    pods.sort_by(|one, other| one.name.cmp(&other.name));
    let shown: Vec<_> = pods.into_iter().map(|pod| pod.memory).collect();
    assert_eq!(shown, [None, None, memory_view(GI, GI, false)]);
}

pub(super) async fn resize_is_idempotent(stage: &dyn Stage) {
    let uid = create_running(stage).await;
    let (_, first) = expect_done(&resize(stage, &uid, 2 * GI, 2 * GI).await);
    let (_, second) = expect_done(&resize(stage, &uid, 2 * GI, 2 * GI).await);
    assert_eq!(first, second);
}

pub(super) async fn wrong_uid_returns_changed(stage: &dyn Stage) {
    create_running(stage).await;
    let changed = resize(stage, &unknown_uid(), 2 * GI, 2 * GI).await;
    assert_eq!(changed, Outcome::Conflict);
    assert_eq!(list(stage).await.pods[0].memory, memory_view(GI, GI, false));
}

pub(super) async fn missing_pod_returns_absent(stage: &dyn Stage) {
    let absent = resize(stage, &unknown_uid(), GI, GI).await;
    assert_eq!(absent, Outcome::Absent);
}

pub(super) async fn missing_node_is_invalid_not_forbidden(stage: &dyn Stage) {
    let uid = create_with_resources(stage, 1, default_resources()).await;
    run_on(stage, "no-such-node").await;
    let refused = resize(stage, &uid, 2 * GI, 2 * GI).await;
    assert_invalid(&refused, r#"node "no-such-node" not found"#);
}

pub(super) async fn exceeding_the_node_is_invalid_not_forbidden(stage: &dyn Stage) {
    let uid = create_running(stage).await;
    let refused = resize(stage, &uid, 2048 * GI, 2048 * GI).await;
    assert_invalid(
        &refused,
        "node didn't have enough allocatable resources: memory",
    );
    assert_eq!(list(stage).await.pods[0].memory, memory_view(GI, GI, false));
}

pub(super) async fn qos_class_cannot_change(stage: &dyn Stage) {
    let burstable =
        json!({"requests": {"cpu": "1", "memory": "1Gi"}, "limits": {"cpu": "1", "memory": "2Gi"}});
    let uid = create_with_resources(stage, 1, burstable).await;
    let node = stage.node().await;
    run_on(stage, &node).await;
    let guaranteed = resize(stage, &uid, 3 * GI, 3 * GI).await;
    assert_invalid(&guaranteed, "Pod QOS Class may not change");
    expect_done(&resize(stage, &uid, 2 * GI, 3 * GI).await);
}

pub(super) async fn unknown_container_is_invalid(stage: &dyn Stage) {
    let uid = create_running(stage).await;
    let request = Request::Resize {
        name: name(1).into(),
        uid,
        container: "other".into(),
        request: 2 * GI,
        limit: 2 * GI,
    };
    assert_invalid(&stage.cluster().submit(request).await, "spec");
    assert_eq!(list(stage).await.pods[0].memory, memory_view(GI, GI, false));
}
