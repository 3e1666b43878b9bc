//! The fake cluster through the `Cluster` port, in tokio's virtual time.

use super::kit::{FLEET, create_request, lease, world_in};
use evenkeel_core::{
    Revision, Span,
    input::{ContainerView, Failure, Phase},
    observed::{Outcome, PodView, WatchEnd, WatchEvent},
};
use evenkeel_fake::{FakeCluster, Fault, FaultProfile, Kind, Rate, Verb};
use evenkeel_port::{Cluster, Inspect as _, LeaseError, LeaseRequest, ListParams, Request};
use futures_util::StreamExt as _;
use std::{collections::BTreeMap, time::Duration};
use tokio::{
    runtime::Handle,
    time::{Instant, sleep, timeout},
};

fn cluster(profile: FaultProfile) -> FakeCluster {
    FakeCluster::new(world_in(profile), FLEET)
}

async fn latest_revision(cluster: &FakeCluster) -> Revision {
    cluster
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list")
        .revision
}

/// Reads the watch until a pod satisfies `predicate`.
async fn next_matching(
    watch: &mut (impl futures_util::Stream<Item = WatchEvent> + Unpin),
    predicate: impl Fn(&PodView) -> bool,
) -> PodView {
    loop {
        match watch.next().await.expect("an event") {
            WatchEvent::Seen(view) | WatchEvent::Left(view) if predicate(&view) => return view,
            WatchEvent::Ended(end) => panic!("{end:?}"),
            _ => {}
        }
    }
}

#[tokio::test(start_paused = true)]
async fn watch_shows_pod_creation_start_and_deletion() {
    let cluster = cluster(FaultProfile::default());
    let from = latest_revision(&cluster).await;
    let mut watch = cluster.watch(from).await.expect("a watch");
    let begin = Instant::now();
    let Outcome::Done { revision, uid } = cluster.submit(create_request("a")).await else {
        panic!("the pod was not created")
    };
    assert!(
        begin.elapsed() >= Duration::from_millis(2),
        "requests have latency"
    );
    let first = next_matching(&mut watch, |_| true).await;
    assert_eq!(
        (Some(first.revision), Some(&first.uid)),
        (revision, uid.as_ref())
    );
    assert_eq!((first.phase, &first.node), (Phase::Pending, &None));
    let running = next_matching(&mut watch, |view| view.phase == Phase::Running).await;
    assert!(running.ready && running.node.is_some() && running.ip.is_some());
    assert_eq!(running.main, Some(ContainerView::Running));
    assert!(begin.elapsed() < Duration::from_secs(4));
    let delete = Request::Delete {
        name: "a".into(),
        uid: Some(running.uid.clone()),
        revision: Some(running.revision),
    };
    let Outcome::Done { revision, .. } = cluster.submit(delete.clone()).await else {
        panic!("not deleted")
    };
    let terminating = next_matching(&mut watch, |view| view.deleting.is_some()).await;
    assert_eq!(
        (Some(terminating.revision), terminating.deleting),
        (revision, Some(30))
    );
    let gone = cluster.world(|world| world.pod("a").is_none());
    assert!(!gone);
    while cluster.world(|world| world.pod("a").is_some()) {
        next_matching(&mut watch, |_| true).await;
    }
    assert_eq!(cluster.submit(delete).await, Outcome::Absent);
    let calls = BTreeMap::from([("create", 1), ("delete", 2), ("list", 1), ("watch", 1)]);
    assert_eq!(cluster.calls(), calls);
}

#[tokio::test(start_paused = true)]
async fn virtual_hours_pass_quickly_without_busy_looping() {
    let cluster = cluster(FaultProfile {
        crash_rate: Rate::per_minute(2),
        node_loss: Rate::per_hour(2),
        evictions: Rate::per_hour(6),
        ..FaultProfile::default()
    });
    for index in 0..100 {
        cluster.submit(create_request(&format!("a{index}"))).await;
    }
    let mut from = latest_revision(&cluster).await;
    let begin = Instant::now();
    let (mut events, mut watches) = (0u32, 0u32);
    while begin.elapsed() < Duration::from_secs(2 * 3600) {
        watches += 1;
        let mut watch = cluster.watch(from).await.expect("a watch");
        while let Some(event) = watch.next().await {
            events += 1;
            match event {
                WatchEvent::Seen(view) | WatchEvent::Left(view) => from = view.revision,
                WatchEvent::Bookmark(revision) => from = revision,
                WatchEvent::Ended(end) => assert_eq!(end, WatchEnd::Closed),
                other => panic!("{other:?}"),
            }
        }
    }
    assert!((12..=25).contains(&watches), "{watches}");
    assert!(events > 250, "{events}");
    // The runtime parks before each jump of the clock. Polling every 100 ms would take 72,000.
    let parks = Handle::current().metrics().worker_park_count(0);
    assert!(parks < 20_000, "{parks}");
}

#[tokio::test(start_paused = true)]
async fn world_advances_without_watches() {
    let cluster = cluster(FaultProfile::default());
    cluster.submit(create_request("a")).await;
    sleep(Duration::from_secs(3600)).await;
    let listing = cluster
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list");
    assert_eq!(listing.pods[0].phase, Phase::Running);
    let age = listing.pods[0].age_ms;
    assert!((3_600_000..=3_601_000).contains(&age), "{age}");
}

#[tokio::test(start_paused = true)]
async fn change_from_another_task_wakes_pending_watch() {
    let cluster = cluster(FaultProfile::default());
    let from = latest_revision(&cluster).await;
    let mut watch = cluster.watch(from).await.expect("a watch");
    let other = cluster.clone();
    let task = tokio::spawn(async move {
        sleep(Duration::from_secs(30)).await;
        other.world(|world| {
            world.restart_api_server();
        });
        Instant::now()
    });
    assert_eq!(
        watch.next().await,
        Some(WatchEvent::Ended(WatchEnd::Closed))
    );
    let woken = Instant::now();
    assert_eq!(task.await.expect("ran"), woken);
    assert_eq!(watch.next().await, None);
    let mut again = cluster.watch(from).await.expect("the stream is a 200");
    assert_eq!(
        again.next().await,
        Some(WatchEvent::Ended(WatchEnd::Expired))
    );
}

#[tokio::test(start_paused = true)]
async fn a_quiet_watch_waits_for_its_bookmark() {
    let cluster = cluster(FaultProfile::default());
    let from = latest_revision(&cluster).await;
    let mut watch = cluster.watch(from).await.expect("a watch");
    let begin = Instant::now();
    assert_eq!(watch.next().await, Some(WatchEvent::Bookmark(from)));
    let waited = begin.elapsed().as_millis();
    assert!((59_000..=60_700).contains(&waited), "{waited}");
}

#[tokio::test(start_paused = true)]
async fn a_watch_that_is_dropped_is_closed() {
    let cluster = cluster(FaultProfile::default());
    let from = latest_revision(&cluster).await;
    let watch = cluster.watch(from).await.expect("a watch");
    assert_eq!(cluster.world(|world| world.open_watches()), 1);
    drop(watch);
    assert_eq!(cluster.world(|world| world.open_watches()), 0);
    let slow = cluster.watch(from);
    assert!(timeout(Duration::from_millis(0), slow).await.is_err());
    assert_eq!(cluster.world(|world| world.open_watches()), 0);
}

#[tokio::test(start_paused = true)]
async fn fleets_share_a_cluster_and_see_their_own() {
    let demo = cluster(FaultProfile::default());
    let other = demo.for_fleet("other");
    let pods = async |seen: &FakeCluster| {
        let listing = seen.list(ListParams::default(), Duration::MAX).await;
        listing.expect("a list").pods.len()
    };
    demo.submit(create_request("a")).await;
    assert_eq!(pods(&demo).await, 1);
    assert_eq!(pods(&other).await, 0);
    let Outcome::Exists(Some(view)) = other.submit(create_request("a")).await else {
        panic!("the name is taken")
    };
    assert_eq!(
        view.labels,
        Default::default(),
        "the pod belongs to another fleet"
    );
    let create = LeaseRequest::Create(lease("me", 1));
    assert!(demo.lease(create.clone()).await.is_ok());
    assert_eq!(demo.lease(create.clone()).await, Err(LeaseError::Conflict));
    assert!(other.lease(create).await.is_ok());
    let calls = BTreeMap::from([("create", 2), ("get", 1), ("list", 1)]);
    assert_eq!(other.calls(), calls);
}

#[tokio::test(start_paused = true)]
async fn requests_fail_as_scripted() {
    let cluster = cluster(FaultProfile::default());
    cluster.world(|world| {
        world.fail_next(Kind::Pods, Verb::Watch, Fault::unavailable());
        world.fail_next(Kind::Pods, Verb::List, Fault::NotSent);
        world.fail_next(Kind::Leases, Verb::Get, Fault::LostReply);
    });
    let from = Revision::new(1).expect("one");
    let refused = cluster.watch(from).await.err();
    assert_eq!(refused, Some(WatchEnd::Failed(Failure::Server(503).into())));
    assert_eq!(
        cluster.list(ListParams::default(), Duration::MAX).await,
        Err(Failure::Unreachable.into())
    );
    let lost = cluster.lease(LeaseRequest::Get).await;
    assert_eq!(lost, Err(LeaseError::Failed(Failure::Unreachable)));
}

#[tokio::test]
async fn without_a_paused_clock_time_is_real() {
    let cluster = cluster(FaultProfile {
        start: Span(40),
        ..FaultProfile::default()
    });
    let from = latest_revision(&cluster).await;
    let mut watch = cluster.watch(from).await.expect("a watch");
    cluster.submit(create_request("a")).await;
    let seen = next_matching(&mut watch, |view| view.phase == Phase::Running);
    timeout(Duration::from_secs(10), seen)
        .await
        .expect("no timeout");
}
