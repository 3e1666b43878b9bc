//! Marking pods with the label `evenkeel.dev/finished` (END-2).

use super::{Stage, helpers::*};
use evenkeel::core::observed::Outcome;

pub(super) async fn marked_pod_leaves_watch_without_deletion(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    stage.finish(&name(1), 3, "Error").await;
    let mut watch = Watch::from_now(stage).await;
    let (marked, revision) = expect_done(&mark_finished(stage, 1, &uid).await);
    let removed = watch.expect_left().await;
    assert_eq!(
        (removed.uid, removed.revision, removed.deleting),
        (marked, revision, None)
    );
    assert!(list(stage).await.pods.is_empty());
}

pub(super) async fn wrong_uid_returns_changed(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    assert_eq!(
        mark_finished(stage, 1, &unknown_uid()).await,
        Outcome::Conflict
    );
    assert!(!list(stage).await.pods[0].labels.finished);
}

pub(super) async fn missing_pod_returns_absent(stage: &dyn Stage) {
    assert_eq!(
        mark_finished(stage, 1, &unknown_uid()).await,
        Outcome::Absent
    );
}

pub(super) async fn marking_is_idempotent(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    let (_, first) = expect_done(&mark_finished(stage, 1, &uid).await);
    let (_, second) = expect_done(&mark_finished(stage, 1, &uid).await);
    assert_eq!(first, second);
}
