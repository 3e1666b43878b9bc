//! What happens to the executors of a dropped fleet.

use crate::on_fake::{at_target, healthy_cluster, no_engine, template};
use evenkeel::{ExecutorId, FakeCluster, Fleet, Running, Shutdown, api::pod::OwnerReference};
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;

fn start(cluster: &FakeCluster, on_drop: Option<Shutdown>) -> Running {
    let mut builder = Fleet::builder("demo")
        .config(no_engine())
        .group("a", 3, template());
    if let Some(mode) = on_drop {
        builder = builder.on_drop(mode);
    }
    builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts")
}

fn pods(cluster: &FakeCluster) -> usize {
    cluster.world(|world| world.pods().count())
}

#[tokio::test(start_paused = true)]
async fn drop_applies_its_mode_unless_a_shutdown_was_requested() {
    use Shutdown::{Delete, Drain, Leave};
    for (on_drop, requested, remaining) in [
        (None, None, 0),
        (None, Some(Leave), 3),
        (Some(Leave), None, 3),
        (None, Some(Delete), 0),
        (Some(Delete), None, 0),
        (Some(Drain), None, 0),
        (Some(Delete), Some(Leave), 3),
    ] {
        let cluster = healthy_cluster();
        let fleet = start(&cluster, on_drop);
        at_target(&fleet).await;
        if let Some(mode) = requested {
            fleet.handle.shutdown(mode).expect("the fleet is running");
        }
        drop(fleet);
        sleep(Duration::from_secs(120)).await;
        assert_eq!(pods(&cluster), remaining, "{on_drop:?}, {requested:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn original_handle_keeps_the_fleet_but_a_clone_does_not() {
    let cluster = healthy_cluster();
    let (handle, events, finished) = start(&cluster, None).split();
    let _clone = handle.clone();
    drop(events);
    sleep(Duration::from_secs(120)).await;
    assert_eq!(pods(&cluster), 3);
    drop(handle);
    sleep(Duration::from_secs(120)).await;
    assert_eq!(pods(&cluster), 0);
    assert_eq!(finished.await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn drop_leaves_executors_that_are_meant_to_outlive_the_driver() {
    let owner = |kind: &str| OwnerReference {
        kind: kind.to_owned(),
        uid: "owner".to_owned(),
        ..OwnerReference::default()
    };
    let builder = || Fleet::builder("demo").config(no_engine());
    for (builder, remaining) in [
        (builder().owner(None), 0),
        (builder().owner(Some(owner("Pod"))), 0),
        (builder().owner(Some(owner("Service"))), 3),
        (builder().without_owner(), 3),
        (builder().default_shutdown(Shutdown::Leave), 3),
    ] {
        let cluster = healthy_cluster();
        cluster.world(|world| world.add_owner("owner"));
        let fleet = builder.group("a", 3, template());
        let fleet = fleet.start(Arc::new(cluster.clone()));
        at_target(&fleet.expect("the fleet starts")).await;
        sleep(Duration::from_secs(120)).await;
        assert_eq!(pods(&cluster), remaining);
    }
}

#[tokio::test(start_paused = true)]
async fn drain_of_a_busy_executor_ends_with_the_last_handle() {
    let cluster = healthy_cluster();
    let builder = Fleet::builder("demo").group("a", 1, template());
    let fleet = builder.start(Arc::new(cluster.clone()));
    let fleet = fleet.expect("the fleet starts");
    sleep(Duration::from_secs(30)).await;
    let (clone, executor) = (fleet.handle.clone(), ExecutorId::new(1, 1));
    clone.registered(executor).expect("the fleet is running");
    clone.busy(executor).expect("the fleet is running");
    clone
        .shutdown(Shutdown::Drain)
        .expect("the fleet is running");
    drop(fleet);
    sleep(Duration::from_secs(3600)).await;
    assert_eq!(pods(&cluster), 1);
    drop(clone);
    sleep(Duration::from_secs(120)).await;
    assert_eq!(pods(&cluster), 0);
}

#[test]
fn early_return_from_main_deletes_the_pods_before_the_runtime_stops() {
    #[tokio::main(worker_threads = 1)]
    async fn program(cluster: &FakeCluster) {
        let _fleet = start(cluster, None);
        while pods(cluster) < 3 {
            sleep(Duration::from_millis(5)).await;
        }
    }
    let cluster = healthy_cluster();
    program(&cluster);
    assert_eq!(pods(&cluster), 0);
}
