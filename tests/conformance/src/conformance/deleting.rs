//! Pod deletes: their steps, revisions and preconditions (SEE-5, SHRINK-1, END-2).

use super::{Stage, helpers::*};
use evenkeel::core::{input::Phase, observed::Outcome};

pub(super) async fn unscheduled_pod_is_removed_in_two_steps(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    let mut watch = Watch::from_now(stage).await;
    let (deleted_uid, removed_at) = expect_done(&delete(stage, 1, Some(&uid), None).await);
    assert_eq!(deleted_uid, uid);
    let terminating = watch.expect_seen().await;
    assert_eq!(terminating.deleting, Some(0));
    let removed = watch.expect_left().await;
    assert_eq!(
        (removed.revision, removed.deleting, removed.uid),
        (removed_at, Some(0), uid)
    );
    assert!(terminating.revision < removed_at);
    assert!(list(stage).await.pods.is_empty());
}

pub(super) async fn finished_pod_is_removed_immediately(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    stage.finish(&name(1), 0, "Completed").await;
    let mut watch = Watch::from_now(stage).await;
    let (_, removed_at) = expect_done(&delete(stage, 1, Some(&uid), None).await);
    assert_eq!(watch.expect_seen().await.deleting, Some(0));
    let removed = watch.expect_left().await;
    assert_eq!(
        (removed.revision, removed.phase),
        (removed_at, Phase::Succeeded)
    );
}

pub(super) async fn scheduled_pod_gets_its_grace_period(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    stage.run(&name(1)).await;
    let mut watch = Watch::from_now(stage).await;
    let (_, revision) = expect_done(&delete(stage, 1, Some(&uid), None).await);
    let terminating = watch.expect_seen().await;
    assert_eq!(
        (terminating.revision, terminating.deleting),
        (revision, Some(30))
    );
    assert_eq!(terminating.node.as_deref(), Some("node-a"));
    watch.assert_no_events(stage, 2).await;
}

pub(super) async fn a_second_delete_changes_nothing(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    let (_, first) = expect_done(&delete(stage, 1, Some(&uid), None).await);
    let mut watch = Watch::from_now(stage).await;
    let (_, second) = expect_done(&delete(stage, 1, Some(&uid), None).await);
    assert_eq!(second, first);
    watch.assert_no_events(stage, 2).await;
}

pub(super) async fn shorter_grace_period_updates_the_pod(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    expect_done(&delete(stage, 1, None, None).await);
    let mut watch = Watch::from_now(stage).await;
    let revision = stage.delete(&name(1), Some(20)).await;
    let view = watch.expect_seen().await;
    assert_eq!((view.deleting, view.revision), (Some(20), revision));
}

pub(super) async fn pod_can_be_removed_while_still_running(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    stage.run(&name(1)).await;
    expect_done(&delete(stage, 1, None, None).await);
    let mut watch = Watch::from_now(stage).await;
    stage.let_go(&name(1)).await;
    let removed = loop {
        // The update from the kubelet's own delete may arrive first.
        match watch.next().await {
            evenkeel::core::observed::WatchEvent::Left(view) => break view,
            evenkeel::core::observed::WatchEvent::Seen(view) => assert!(view.deleting.is_some()),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(removed.phase, Phase::Running);
    assert!(removed.deleting.is_some());
}

pub(super) async fn wrong_uid_returns_changed(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    assert_eq!(
        delete(stage, 1, Some(&unknown_uid()), None).await,
        Outcome::Conflict
    );
    assert_eq!(list(stage).await.pods[0].deleting, None);
}

pub(super) async fn wrong_revision_returns_changed(stage: &dyn Stage) {
    let (uid, revision) = create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    assert_eq!(
        delete(stage, 1, Some(&uid), Some(revision)).await,
        Outcome::Conflict
    );
    assert_eq!(list(stage).await.pods[0].deleting, None);
}

pub(super) async fn matching_preconditions_succeed(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    let view = list(stage).await.pods.remove(0);
    expect_done(&delete(stage, 1, Some(&view.uid), Some(view.revision)).await);
    assert_eq!(list(stage).await.pods[0].deleting, Some(30));
}

pub(super) async fn missing_pod_returns_absent(stage: &dyn Stage) {
    assert_eq!(delete(stage, 1, None, None).await, Outcome::Absent);
    let (uid, _) = create_pod(stage, 1).await;
    expect_done(&delete(stage, 1, Some(&uid), None).await);
    assert_eq!(delete(stage, 1, Some(&uid), None).await, Outcome::Absent);
}

pub(super) async fn finalizer_blocks_removal(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    stage.finalizers(&name(1), &["example.org/hold"]).await;
    let mut watch = Watch::from_now(stage).await;
    let (_, revision) = expect_done(&delete(stage, 1, Some(&uid), None).await);
    let held = watch.expect_seen().await;
    assert_eq!((held.deleting, held.revision), (Some(0), revision));
    let patched_at = stage.finalizers(&name(1), &[]).await;
    let removed = watch.expect_left().await;
    // From Kubernetes 1.38 on, the patch's response has the revision of the removal.
    assert!(
        removed.revision >= patched_at && removed.revision > held.revision,
        "{} is before {patched_at}, or not after the delete",
        removed.revision
    );
}

pub(super) async fn reused_name_is_a_different_pod(stage: &dyn Stage) {
    let (first, _) = create_pod(stage, 1).await;
    let mut watch = Watch::from_now(stage).await;
    expect_done(&delete(stage, 1, Some(&first), None).await);
    let (second, _) = create_pod(stage, 1).await;
    assert_ne!(first, second);
    assert_eq!(watch.expect_seen().await.uid, first);
    assert_eq!(watch.expect_left().await.uid, first);
    assert_eq!(watch.expect_seen().await.uid, second);
    assert_eq!(
        delete(stage, 1, Some(&first), None).await,
        Outcome::Conflict
    );
}
