//! Full fleet lifecycles on the fake cluster, through the runtime, in virtual time.

use crate::on_fake::{at_target, healthy_cluster, no_engine, shut_down, start, template};
use evenkeel::{
    Event, Fleet, ScaleError, StartError,
    core::{ExecutorId, input::Shutdown, output::Notice},
    fake::{FakeCluster, FaultProfile, World, WorldConfig},
    port::{Cluster, LeaseError, LeaseRequest},
};
use std::{collections::BTreeMap, sync::Arc, time::Duration};

fn pod_count(cluster: &FakeCluster) -> usize {
    cluster.world(|world| world.pods().count())
}

#[tokio::test(start_paused = true)]
async fn fleet_starts_and_shuts_down() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, no_engine(), &[("a", 30), ("b", 5)]);
    let first = fleet.handle.status().borrow().clone();
    assert_eq!((first.groups["a"].target, first.at_target), (30, false));
    let status = at_target(&fleet).await;
    assert_eq!(status.groups["a"].serving, 30);
    assert_eq!(pod_count(&cluster), 35);
    shut_down(&mut fleet, Shutdown::Delete).await;
    assert_eq!(pod_count(&cluster), 0);
    let lease = cluster.lease(LeaseRequest::Get).await;
    assert_eq!(lease, Err(LeaseError::Absent), "the lease is removed");
}

#[tokio::test(start_paused = true)]
async fn finished_can_be_awaited_repeatedly() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, no_engine(), &[("a", 1)]);
    shut_down(&mut fleet, Shutdown::Delete).await;
    fleet
        .finished()
        .await
        .expect("the same result is returned again");
}

#[tokio::test(start_paused = true)]
async fn events_can_be_received_in_a_separate_task() {
    let (handle, mut events, ended) = start(&healthy_cluster(), no_engine(), &[("a", 1)]).split();
    let received = tokio::spawn(async move {
        let mut all = Vec::new();
        while let Some(event) = events.recv().await {
            all.push(event);
        }
        all
    });
    handle
        .wait_until_at_target()
        .await
        .expect("the fleet reaches its target");
    handle
        .shutdown(Shutdown::Delete)
        .expect("the fleet is running");
    ended.await.expect("a clean shutdown");
    assert!(!received.await.expect("no panic").is_empty());
}

#[tokio::test(start_paused = true)]
async fn shutdown_completes_even_if_lease_is_deleted() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, evenkeel::defaults::config(), &[("a", 3)]);
    let mut executors = Vec::new();
    while executors.len() < 3 {
        let event = fleet.events.recv().await.expect("the fleet is running");
        if let Event::Notice(Notice::Started { executor, .. }) = event {
            fleet
                .handle
                .registered(executor)
                .expect("the fleet is running");
            executors.push(executor);
        }
    }
    fleet
        .handle
        .shutdown(Shutdown::Drain)
        .expect("the fleet is running");
    let removed = cluster.world(|world| world.remove_lease("evenkeel-demo"));
    removed.expect("the lease exists");
    // A lease renewal is due within this time.
    tokio::time::sleep(Duration::from_secs(20)).await;
    for executor in executors {
        fleet
            .handle
            .drained(executor)
            .expect("the fleet is running");
    }
    fleet.finished().await.expect("a clean shutdown");
    assert_eq!(pod_count(&cluster), 0);
}

#[tokio::test(start_paused = true)]
async fn externally_deleted_executor_is_lost_once_and_replaced() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, no_engine(), &[("a", 10)]);
    at_target(&fleet).await;
    let victims: Vec<String> = cluster.world(|world| {
        let names: Vec<String> = world
            .pods()
            .take(4)
            .map(|pod| pod.metadata.name.clone())
            .collect();
        for name in &names {
            world
                .delete_as_other_client(name)
                .expect("the object exists");
        }
        names
    });
    fleet
        .handle
        .wait_until(|status| !status.at_target)
        .await
        .expect("the status changes");
    at_target(&fleet).await;
    let mut lost = BTreeMap::<String, u32>::new();
    while let Some(event) = fleet.events.try_recv() {
        if let Event::Notice(Notice::Lost {
            executor, cause, ..
        }) = event
        {
            assert_eq!(cause.name(), "deleted_by_other");
            *lost
                .entry(executor.pod_name("demo").to_string())
                .or_default() += 1;
        }
    }
    assert_eq!(lost.keys().cloned().collect::<Vec<_>>(), victims);
    assert!(lost.values().all(|times| *times == 1), "{lost:?}");
}

#[tokio::test(start_paused = true)]
async fn engine_registers_and_drains_executors() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, evenkeel::defaults::config(), &[("a", 12)]);
    let handle = fleet.handle.clone();
    let engine = tokio::spawn(async move {
        let mut started = 0;
        while let Some(event) = fleet.events.recv().await {
            if let Event::Notice(Notice::Started { executor, node, .. }) = event {
                assert!(node.is_some());
                started += 1;
                handle.registered(executor).expect("the fleet is running");
                if started == 12 {
                    return (handle, fleet);
                }
            }
        }
        panic!("the fleet ended");
    });
    let (handle, mut fleet) = engine.await.expect("no panic");
    handle
        .wait_until_at_target()
        .await
        .expect("the fleet reaches its target");
    handle
        .shutdown(Shutdown::Drain)
        .expect("the fleet is running");
    let mut drains = 0;
    let drained = async {
        while let Some(event) = fleet.events.recv().await {
            if let Event::Notice(Notice::Drain { executor, .. }) = event {
                drains += 1;
                handle.drained(executor).expect("the fleet is running");
            }
        }
    };
    tokio::time::timeout(Duration::from_secs(120), drained)
        .await
        .expect("ends");
    assert_eq!(drains, 12);
    assert_eq!(pod_count(&cluster), 0);
}

#[tokio::test(start_paused = true)]
async fn next_controller_adopts_running_executors() {
    let cluster = healthy_cluster();
    let mut first = start(&cluster, no_engine(), &[("a", 8)]);
    at_target(&first).await;
    shut_down(&mut first, Shutdown::Leave).await;
    assert_eq!(pod_count(&cluster), 8);
    let mut second = start(&cluster, no_engine(), &[("a", 9)]);
    at_target(&second).await;
    let count_with_prefix = |prefix: &str| {
        cluster.world(|world| {
            let names = world.pods().map(|pod| &pod.metadata.name);
            names.filter(|name| name.starts_with(prefix)).count()
        })
    };
    assert_eq!(
        [
            count_with_prefix("demo-exec-1-"),
            count_with_prefix("demo-exec-2-")
        ],
        [8, 1]
    );
    let adopted = std::iter::from_fn(|| second.events.try_recv())
        .filter(|event| matches!(event, Event::Notice(Notice::Started { adopted: true, .. })));
    assert_eq!(adopted.count(), 8);
}

#[tokio::test(start_paused = true)]
async fn leave_keeps_the_executors_and_releases_the_lease() {
    let cluster = healthy_cluster();
    let fleet = start(&cluster, no_engine(), &[("a", 3)]);
    at_target(&fleet).await;
    fleet
        .handle
        .shutdown(Shutdown::Leave)
        .expect("the fleet is running");
    tokio::time::sleep(Duration::from_secs(5)).await;
    assert_eq!(pod_count(&cluster), 3);
    let lease = cluster
        .lease(LeaseRequest::Get)
        .await
        .expect("the request succeeds")
        .expect("the object exists");
    assert_eq!(lease.spec.holder, None, "the lease was released");
}

#[tokio::test(start_paused = true)]
async fn scaling_to_zero_deletes_all_pods() {
    let cluster = healthy_cluster();
    let fleet = start(&cluster, no_engine(), &[("a", 20)]);
    at_target(&fleet).await;
    fleet.handle.scale("a", 0).expect("the fleet is running");
    assert_eq!(
        fleet.handle.scale("b", 1),
        Err(ScaleError::NoSuchGroup("b".to_owned()))
    );
    at_target(&fleet).await;
    assert_eq!(pod_count(&cluster), 0);
}

#[tokio::test(start_paused = true)]
async fn fleet_reaches_target_after_random_faults() {
    let profile: FaultProfile = serde_json::from_value(serde_json::json!({
        "seed": 11, "crash_rate": "4/min", "node_loss": "6/h", "api_errors": 5, "watch_drops": "2/min",
        "expiries": "1/min", "api_latency": "20ms",
    }))
    .expect("a valid fault profile");
    let world = World::new(WorldConfig::default().with_fault_profile(profile));
    let cluster = FakeCluster::new(world, "demo");
    let mut config = no_engine();
    config.failing.max_failures = Some(100_000);
    let mut fleet = start(&cluster, config, &[("a", 40)]);
    tokio::time::sleep(Duration::from_secs(1800)).await;
    cluster.world(|world| world.set_fault_profile(FaultProfile::default()));
    let at_target = tokio::time::timeout(
        Duration::from_secs(600),
        fleet.handle.wait_until_at_target(),
    )
    .await;
    let status = fleet.handle.status().borrow().clone();
    assert!(at_target.is_ok(), "{status:#?}");
    assert_eq!(pod_count(&cluster), 40);
    let mut lost = BTreeMap::<_, u32>::new();
    while let Some(event) = fleet.events.try_recv() {
        if let Event::Notice(Notice::Lost { executor, .. }) = event {
            *lost.entry(executor).or_default() += 1;
        }
    }
    assert!(
        lost.len() > 100,
        "too few executors were lost to faults: {}",
        lost.len()
    );
    assert!(lost.values().all(|times| *times == 1));
}

#[tokio::test(start_paused = true)]
async fn a_template_that_panics_fails_that_executor_alone() {
    let cluster = healthy_cluster();
    let valid = template();
    let bad = move |executor: &ExecutorId| {
        assert_ne!(executor.sequence, 2, "this one can't be made");
        valid.clone()
    };
    let mut fleet = Fleet::builder("demo")
        .config(no_engine())
        .group("a", 3, bad)
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    at_target(&fleet).await;
    let lost = std::iter::from_fn(|| fleet.events.try_recv()).find_map(|event| match event {
        Event::Notice(Notice::Lost {
            executor, evidence, ..
        }) => Some((executor, evidence)),
        _ => None,
    });
    let (executor, evidence) = lost.expect("one is lost");
    assert_eq!(executor, ExecutorId::new(1, 2));
    assert!(
        evidence
            .message
            .as_deref()
            .is_some_and(|message| message.contains("panicked for executor 1-2"))
    );
}

#[tokio::test]
async fn a_cluster_of_another_fleet_is_refused() {
    let started = Fleet::builder("other")
        .group("a", 1, template())
        .start(Arc::new(healthy_cluster()));
    assert!(matches!(started, Err(StartError::OtherFleet(fleet)) if fleet == "demo"));
}
