//! An unreachable server: what the adapter reports about the outcome of its requests (FAIL-3).

use super::{Stage, helpers::*};
use evenkeel::{
    core::{
        input::Failure,
        observed::{Outcome, Refusal, WatchEnd},
    },
    port::{LeaseError, LeaseRequest, ListParams},
};
use std::{collections::BTreeMap, time::Duration};

pub(super) async fn requests_to_unreachable_server_are_not_sent(stage: &dyn Stage) {
    let (uid, revision) = create_pod(stage, 1).await;
    let before = stage
        .cluster()
        .inspect()
        .expect("the cluster implements Inspect")
        .calls();
    stage.reachable(false).await;
    let cluster = stage.cluster();
    let not_sent = || Outcome::Refused(Refusal::NotSent(Failure::Unreachable.into()));
    // A pooled connection may turn out to be broken only when it is used. The second attempt has a
    // definite outcome.
    let first = try_create(stage, &fleet_pod(2)).await;
    assert!(
        first == not_sent() || first == Outcome::Unclear(Failure::Unreachable.into()),
        "{first:?}"
    );
    assert_eq!(try_create(stage, &fleet_pod(2)).await, not_sent());
    assert_eq!(delete(stage, 1, Some(&uid), None).await, not_sent());
    assert_eq!(mark_finished(stage, 1, &uid).await, not_sent());
    assert_eq!(
        cluster.list(ListParams::default(), Duration::MAX).await,
        Err(Failure::Unreachable.into())
    );
    assert_eq!(
        cluster.watch(revision).await.err(),
        Some(WatchEnd::Failed(Failure::Unreachable.into()))
    );
    assert_eq!(
        cluster.lease(LeaseRequest::Get).await,
        Err(LeaseError::Failed(Failure::Unreachable))
    );
    let sent = |calls: &BTreeMap<_, u64>| calls.get("list").copied().unwrap_or(0);
    assert_eq!(
        sent(
            &cluster
                .inspect()
                .expect("the cluster implements Inspect")
                .calls()
        ),
        sent(&before),
        "requests that were not sent must not be counted"
    );
    stage.reachable(true).await;
    assert_eq!(names(&list(stage).await), [name(1)]);
}

pub(super) async fn an_open_watch_ends(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    let watch = Watch::from_now(stage).await;
    stage.reachable(false).await;
    match watch.expect_end().await {
        WatchEnd::Closed => {}
        WatchEnd::Failed(error) if error.failure == Failure::Unreachable => {}
        other => panic!("{other:?}"),
    }
    stage.reachable(true).await;
}

pub(super) async fn state_survives_an_outage(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    stage.reachable(false).await;
    stage.reachable(true).await;
    let listing = list(stage).await;
    assert_eq!(
        (names(&listing), &listing.pods[0].uid),
        (vec![name(1)], &uid)
    );
    let mut watch = Watch::from(stage, listing.revision).await;
    let (_, removed_at) = expect_done(&delete(stage, 1, Some(&uid), None).await);
    assert_eq!(watch.expect_seen().await.deleting, Some(0));
    assert_eq!(watch.expect_left().await.revision, removed_at);
}
