//! Pod creates: what each response reveals about the outcome of the request (GROW-3, FAIL-3).

use super::{Stage, helpers::*};
use evenkeel::core::observed::{Outcome, Refusal};
use futures::{StreamExt, stream};
use serde_json::json;
use std::collections::BTreeSet;

pub(super) async fn create_returns_same_uid_and_revision_as_watch(stage: &dyn Stage) {
    let mut watch = Watch::from_now(stage).await;
    let (uid, revision) = create_pod(stage, 1).await;
    let view = watch.expect_seen().await;
    assert_eq!((view.uid, view.revision), (uid, revision));
}

pub(super) async fn conflict_with_own_pod_returns_it(stage: &dyn Stage) {
    let (uid, revision) = create_pod(stage, 1).await;
    match try_create(stage, &fleet_pod(1)).await {
        Outcome::Exists(Some(view)) => {
            assert_eq!((&view.uid, view.revision), (&uid, revision));
            assert_eq!(view.labels.executor.as_deref(), Some("1-1"));
        }
        other => panic!("{other:?}"),
    }
}

pub(super) async fn conflict_with_foreign_pod_has_no_labels(stage: &dyn Stage) {
    stage.create(&foreign_pod(&name(1)).to_string()).await;
    match try_create(stage, &fleet_pod(1)).await {
        Outcome::Exists(Some(view)) => {
            assert_eq!(*view.name, *name(1));
            assert_eq!(
                (view.labels.executor.clone(), view.labels.group.clone()),
                (None, None)
            );
        }
        other => panic!("{other:?}"),
    }
}

pub(super) async fn terminating_pod_still_causes_conflict(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    expect_done(&delete(stage, 1, Some(&uid), None).await);
    match try_create(stage, &fleet_pod(1)).await {
        Outcome::Exists(Some(view)) => assert_eq!((view.uid, view.deleting), (uid, Some(30))),
        other => panic!("{other:?}"),
    }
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

pub(super) async fn a_bad_name_is_invalid(stage: &dyn Stage) {
    let mut pod = fleet_pod(1);
    pod["metadata"]["name"] = json!("No_Name");
    assert_invalid(&try_create(stage, &pod).await, "metadata.name");
    assert!(list(stage).await.pods.is_empty());
}

pub(super) async fn an_unknown_field_is_invalid(stage: &dyn Stage) {
    let mut pod = fleet_pod(1);
    pod["spec"]["containres"] = json!([]);
    assert_invalid(&try_create(stage, &pod).await, "containres");
    assert!(list(stage).await.pods.is_empty());
}

pub(super) async fn a_bad_quantity_is_invalid(stage: &dyn Stage) {
    let mut pod = fleet_pod(1);
    pod["spec"]["containers"][0]["resources"] = json!({"requests": {"cpu": "lots"}});
    assert_invalid(&try_create(stage, &pod).await, "quantit");
    assert!(list(stage).await.pods.is_empty());
}

pub(super) async fn concurrent_creates_all_succeed(stage: &dyn Stage) {
    const PODS: u32 = 200;
    let before = stage
        .cluster()
        .inspect()
        .expect("the cluster implements Inspect")
        .calls()
        .get("create")
        .copied()
        .unwrap_or(0);
    let created = stream::iter(1..=PODS)
        .map(|sequence| create_pod(stage, sequence))
        .buffer_unordered(128);
    let created: Vec<_> = created.collect().await;
    let uids: BTreeSet<_> = created.iter().map(|(uid, _)| uid.clone()).collect();
    let revisions: BTreeSet<_> = created.iter().map(|(_, revision)| *revision).collect();
    assert_eq!(
        (uids.len(), revisions.len()),
        (PODS as usize, PODS as usize)
    );
    assert_eq!(list(stage).await.pods.len(), PODS as usize);
    assert_eq!(
        stage
            .cluster()
            .inspect()
            .expect("the cluster implements Inspect")
            .calls()
            .get("create")
            .copied(),
        Some(before + u64::from(PODS))
    );
}
