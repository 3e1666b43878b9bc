//! Lists: consistent, complete, and limited to the fleet's own pods.

use super::{FLEET, Stage, helpers::*};
use evenkeel::api::labels;
use evenkeel::core::input::Phase;
use evenkeel::port::ListParams;
use futures::{StreamExt, stream};
use serde_json::json;
use std::time::Duration;
use tokio::time::Instant;

pub(super) async fn empty_cluster_returns_empty_list(stage: &dyn Stage) {
    let first = list(stage).await;
    assert!(first.pods.is_empty() && first.undecodable.is_empty());
    assert!(list(stage).await.revision >= first.revision);
}

pub(super) async fn only_the_fleets_own_pods_are_listed(stage: &dyn Stage) {
    create_pod(stage, 1).await;
    stage.create(&foreign_pod("somebody").to_string()).await;
    let mut other = foreign_pod("other-exec-1-1");
    other["metadata"]["labels"] =
        json!({labels::FLEET: "other", labels::EXECUTOR: "1-1", labels::GROUP: "g"});
    stage.create(&other.to_string()).await;

    let listing = list(stage).await;
    assert_eq!(names(&listing), [name(1)]);
    let view = &listing.pods[0];
    assert_eq!(view.labels.executor.as_deref(), Some("1-1"));
    assert_eq!(view.labels.group.as_deref(), Some("small"));
    assert_eq!(
        (view.labels.template, view.labels.finished),
        (Some(7), false)
    );
    assert_eq!(
        (view.phase, view.deleting, view.node.clone()),
        (Phase::Pending, None, None)
    );
    let others = stage
        .cluster_of("other")
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list");
    assert_eq!(names(&others), ["other-exec-1-1"]);
}

pub(super) async fn finished_pods_are_listed_only_with_all(stage: &dyn Stage) {
    let (uid, _) = create_pod(stage, 1).await;
    create_pod(stage, 2).await;
    expect_done(&mark_finished(stage, 1, &uid).await);
    assert_eq!(names(&list(stage).await), [name(2)]);
    let all = stage
        .cluster()
        .list(
            ListParams {
                all: true,
                ..ListParams::default()
            },
            Duration::MAX,
        )
        .await
        .expect("a list");
    assert_eq!(names(&all), [name(1), name(2)]);
    let marked = all
        .pods
        .iter()
        .find(|pod| *pod.name == *name(1))
        .expect("listed");
    assert!(marked.labels.finished);
}

pub(super) async fn paginated_list_is_a_consistent_snapshot(stage: &dyn Stage) {
    const PODS: u32 = 1_010;
    let created = stream::iter(1..=PODS)
        .map(|sequence| create_pod(stage, sequence))
        .buffer_unordered(32);
    let revisions: Vec<_> = created.map(|(_, revision)| revision).collect().await;
    // Pods are created and deleted while the pages are read, but the list must still be a
    // consistent snapshot.
    let changes = stream::iter(1..=20).for_each(async |n| {
        create_pod(stage, PODS + n).await;
        stage.delete(&name(n), None).await;
    });
    let (listing, ()) = tokio::join!(list(stage), changes);
    assert!(
        revisions
            .iter()
            .all(|revision| *revision <= listing.revision)
    );
    assert!(
        listing
            .pods
            .iter()
            .all(|pod| pod.revision <= listing.revision)
    );
    let listed = names(&listing);
    let untouched = (21..=PODS)
        .map(name)
        .filter(|name| listed.binary_search(name).is_ok())
        .count();
    assert_eq!(untouched, (PODS - 20) as usize);
    // Each iteration created one pod and then deleted one.
    assert!(
        (PODS..=PODS + 1).contains(&u32::try_from(listed.len()).expect("few")),
        "{}",
        listed.len()
    );
    assert!(
        listing.pods.iter().all(|pod| pod.labels.executor.is_some()),
        "{FLEET}"
    );
}

pub(super) async fn list_includes_all_completed_writes(stage: &dyn Stage) {
    for sequence in 1..=20 {
        let (_, revision) = create_pod(stage, sequence).await;
        let listing = list(stage).await;
        assert!(listing.revision >= revision);
        assert_eq!(listing.pods.len(), sequence as usize);
    }
}

pub(super) async fn pod_age_follows_the_server_clock(stage: &dyn Stage) {
    let start = Instant::now();
    create_pod(stage, 1).await;
    assert_age(list(stage).await.pods[0].age_ms, 0, start);
    stage.pass(Duration::from_secs(3)).await;
    assert_age(list(stage).await.pods[0].age_ms, 2, start);

    let mut watch = Watch::from_now(stage).await;
    stage.pass(Duration::from_secs(2)).await;
    stage.run(&name(1)).await;
    assert_age(watch.expect_seen().await.age_ms, 4, start);
}
