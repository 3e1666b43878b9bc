//! Watches: complete, ordered, resumable, and explicit about why they end (SEE-2, SEE-4).

use super::{Stage, helpers::*};
use evenkeel::{
    api::labels,
    core::{
        Revision,
        input::{ContainerView, Phase},
        observed::{WatchEnd, WatchEvent},
    },
};
use std::{collections::BTreeMap, time::Duration};

pub(super) async fn watch_from_list_revision_misses_nothing(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    let listing = list(stage).await;
    // The watch reports changes made between the list and the start of the watch.
    let (_, second) = create_pod(stage, 2).await;
    expect_done(&delete(stage, 1, None, None).await);
    let mut watch = Watch::from(stage, listing.revision).await;
    assert_eq!(watch.expect_seen().await.revision, second);
    assert_eq!(watch.expect_seen().await.deleting, Some(0));
    assert_eq!(*watch.expect_left().await.name, *name(1));
    watch.assert_no_events(stage, 3).await;
}

pub(super) async fn earlier_events_are_not_replayed(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    let (_, from) = create_pod(stage, 2).await;
    let mut watch = Watch::from(stage, from).await;
    watch.assert_no_events(stage, 3).await;
}

pub(super) async fn events_come_in_order_of_revision(stage: &dyn Stage) {
    let mut watch = Watch::from_now(stage).await;
    let mut expected: BTreeMap<String, Vec<Revision>> = BTreeMap::new();
    for sequence in 1..=5 {
        let (_, created) = create_pod(stage, sequence).await;
        expected.entry(name(sequence)).or_default().push(created);
    }
    for sequence in (1..=5).rev() {
        let revision = stage.label(&name(sequence), "step", Some("two")).await;
        expected.entry(name(sequence)).or_default().push(revision);
    }
    let (mut last, mut seen) = (0, BTreeMap::<String, Vec<Revision>>::new());
    for _ in 0..10 {
        let view = watch.expect_seen().await;
        assert!(view.revision.get() > last, "{} after {last}", view.revision);
        last = view.revision.get();
        seen.entry(view.name.to_string())
            .or_default()
            .push(view.revision);
    }
    assert_eq!(seen, expected);
}

pub(super) async fn every_pod_state_is_reported(stage: &dyn Stage) {
    let mut watch = Watch::from_now(stage).await;
    let pod = name(1);
    create_pod(stage, 1).await;
    let view = watch.expect_seen().await;
    assert_eq!(
        (view.phase, view.node, view.main),
        (Phase::Pending, None, None)
    );
    stage.bind(&pod, "node-a").await;
    let view = watch.expect_seen().await;
    assert_eq!(
        (view.phase, view.node.as_deref()),
        (Phase::Pending, Some("node-a"))
    );

    let waited = stage.wait(&pod, "ImagePullBackOff").await;
    let view = watch.expect_seen().await;
    assert_eq!(view.revision, waited);
    assert_eq!(
        view.main,
        Some(ContainerView::Waiting("ImagePullBackOff".into()))
    );

    let ran = stage.run(&pod).await;
    let view = watch.expect_seen().await;
    assert_eq!(
        (view.revision, view.phase, view.main),
        (ran, Phase::Running, Some(ContainerView::Running))
    );
    assert!(view.ready && view.ip.is_some());

    let ended = stage.finish(&pod, 3, "Error").await;
    let view = watch.expect_seen().await;
    assert_eq!(
        (view.revision, view.phase, view.deleting),
        (ended, Phase::Failed, None)
    );
    assert_eq!(
        view.main,
        Some(ContainerView::Terminated {
            exit_code: 3,
            reason: "Error".into()
        })
    );
}

pub(super) async fn oom_kill_is_reported(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    stage.run(&name(1)).await;
    let mut watch = Watch::from_now(stage).await;
    stage.finish(&name(1), 137, "OOMKilled").await;
    let killed = ContainerView::Terminated {
        exit_code: 137,
        reason: "OOMKilled".into(),
    };
    assert_eq!(watch.expect_seen().await.main, Some(killed));
}

pub(super) async fn removing_fleet_label_yields_left(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    let mut watch = Watch::from_now(stage).await;
    let changed = stage.label(&name(1), labels::FLEET, None).await;
    let removed = watch.expect_left().await;
    assert_eq!(
        (removed.uid, removed.revision, removed.deleting),
        (uid, changed, None)
    );
    assert!(list(stage).await.pods.is_empty());
}

pub(super) async fn restoring_fleet_label_yields_seen(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    stage.label(&name(1), labels::FLEET, None).await;
    let mut watch = Watch::from_now(stage).await;
    let changed = stage
        .label(&name(1), labels::FLEET, Some(super::FLEET))
        .await;
    let seen = watch.expect_seen().await;
    assert_eq!((seen.uid, seen.revision), (uid, changed));
}

pub(super) async fn foreign_pod_with_fleet_label_is_seen(stage: &dyn Stage) {
    let mut watch = Watch::from_now(stage).await;
    let revision = stage.create(&fleet_pod(9).to_string()).await;
    let seen = watch.expect_seen().await;
    assert_eq!((&*seen.name, seen.revision), (&*name(9), revision));
}

pub(super) async fn eviction_is_reported_before_deletion(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    stage.bind(&name(1), "node-a").await;
    stage.run(&name(1)).await;
    let mut watch = Watch::from_now(stage).await;
    stage.evict(&name(1)).await;
    let disrupted = watch.expect_seen().await;
    assert_eq!(
        (disrupted.disruption.as_deref(), disrupted.deleting),
        (Some("EvictionByEvictionAPI"), None)
    );
    let terminating = watch.expect_seen().await;
    assert_eq!(
        (terminating.disruption, terminating.deleting),
        (disrupted.disruption, Some(30))
    );
    assert!(terminating.revision > disrupted.revision);
}

pub(super) async fn idle_watch_gets_resumable_bookmarks(stage: &dyn Stage) {
    let (_, created) = create_pod(stage, 1).await;
    let mut watch = Watch::from_now(stage).await;
    // Bookmarks arrive once a minute, give or take a second.
    let bookmark = match watch.next_within(Duration::from_secs(65)).await {
        Some(WatchEvent::Bookmark(revision)) => revision,
        other => panic!("{other:?}"),
    };
    assert!(bookmark >= created);
    let mut resumed = Watch::from(stage, bookmark).await;
    resumed.assert_no_events(stage, 2).await;
}

pub(super) async fn watch_from_future_revision_is_silent(stage: &dyn Stage) {
    let (_, now) = create_pod(stage, 1).await;
    // Far enough ahead that other activity in the cluster does not reach it.
    let future = Revision::new(now.get() + 1_000_000).expect("not 0");
    let mut watch = Watch::from(stage, future).await;
    create_pod(stage, 2).await;
    assert_eq!(watch.next_within(Duration::from_secs(2)).await, None);
}

pub(super) async fn restart_expires_old_revisions(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    let before = list(stage).await.revision;
    create_pod(stage, 2).await;
    stage.restart().await;
    let end = match stage.cluster().watch(before).await {
        Err(end) => end,
        Ok(events) => {
            let mut events = Box::pin(events);
            match futures::StreamExt::next(&mut events).await {
                Some(WatchEvent::Ended(end)) => end,
                other => panic!("{other:?}"),
            }
        }
    };
    assert_eq!(end, WatchEnd::Expired);
    // A relist recovers from the expired watch.
    let mut watch = Watch::from_now(stage).await;
    watch.assert_no_events(stage, 3).await;
}
