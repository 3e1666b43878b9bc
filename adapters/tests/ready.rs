//! `Handle::wait_until_ready`, and the order in which waiters wake.

use crate::on_fake::{healthy_cluster, no_engine, serve, start};
use evenkeel::{
    BlockedReason, Config, FakeCluster, Running, Shutdown, WaitError,
    fake::{Kind, StartFault, Verb},
};
use std::time::Duration;
use tokio::{
    task::JoinSet,
    time::{sleep, timeout},
};

const HOUR: Duration = Duration::from_secs(3600);

/// Returns the number of ready executors after the wait.
async fn wait(fleet: &Running) -> Result<u64, WaitError> {
    let result = timeout(HOUR, fleet.handle.wait_until_ready()).await;
    Ok(result.expect("the wait ends")?.groups["a"].serving)
}

async fn assert_blocked(fleet: &Running, expected: BlockedReason, text: &str) {
    let error = wait(fleet).await.expect_err("the wait fails");
    assert!(
        matches!(error, WaitError::Blocked { reason, .. } if reason == expected),
        "{error:?}"
    );
    assert!(error.to_string().contains(text), "{error}");
}

fn break_image(cluster: &FakeCluster) {
    cluster.world(|world| world.set_start_fault(Some(StartFault::ImagePull { tries: None })));
}

#[tokio::test(start_paused = true)]
async fn wrong_image_fails_the_wait_until_it_is_corrected() {
    let cluster = healthy_cluster();
    break_image(&cluster);
    let fleet = start(&cluster, no_engine(), &[("a", 3)]);
    assert_blocked(&fleet, BlockedReason::ProbeFailed, "ImagePull").await;
    sleep(HOUR / 2).await;
    assert_blocked(&fleet, BlockedReason::Halted, "ImagePull").await;
    cluster.world(|world| world.set_start_fault(None));
    fleet.handle.resume().expect("the fleet is running");
    assert_eq!(wait(&fleet).await, Ok(3));
}

#[tokio::test(start_paused = true)]
async fn failed_scale_up_or_rollout_fails_the_wait_of_a_fleet_that_has_worked() {
    for is_rollout in [false, true] {
        let cluster = healthy_cluster();
        let fleet = start(&cluster, no_engine(), &[("a", 2)]);
        assert_eq!(wait(&fleet).await, Ok(2));
        break_image(&cluster);
        let changed = match is_rollout {
            true => fleet.handle.roll("a"),
            false => fleet.handle.scale("a", 4),
        };
        changed.expect("the fleet is running");
        assert_blocked(&fleet, BlockedReason::ProbeFailed, "ImagePull").await;
    }
}

#[tokio::test(start_paused = true)]
async fn executors_that_crash_at_startup_are_never_ready() {
    let cluster = healthy_cluster();
    tokio::spawn(cluster.clone().play(|_| async {
        sleep(Duration::from_secs(5)).await;
        3
    }));
    let fleet = start(&cluster, no_engine(), &[("a", 2)]);
    assert_blocked(&fleet, BlockedReason::ProbeFailed, "exit code 3").await;
}

#[tokio::test(start_paused = true)]
async fn missing_permission_fails_the_wait() {
    for (kind, verb, reason, text) in [
        (
            Kind::Pods,
            Verb::Create,
            BlockedReason::PermissionDenied,
            "create",
        ),
        (Kind::Pods, Verb::List, BlockedReason::ListDenied, "list"),
        (
            Kind::Leases,
            Verb::Create,
            BlockedReason::PermissionDenied,
            "lease",
        ),
    ] {
        let cluster = healthy_cluster();
        cluster.world(|world| world.deny(kind, verb));
        assert_blocked(&start(&cluster, no_engine(), &[("a", 2)]), reason, text).await;
    }
}

#[tokio::test(start_paused = true)]
async fn wait_outlasts_an_outage_but_not_a_suspension_or_a_shutdown() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_reachable(false));
    let fleet = start(&cluster, no_engine(), &[("a", 2)]);
    let recover = async {
        sleep(HOUR / 6).await;
        cluster.world(|world| world.set_reachable(true));
    };
    assert_eq!(tokio::join!(wait(&fleet), recover).0, Ok(2));
    fleet.handle.suspend(true).expect("the fleet is running");
    fleet.handle.resume().expect("the fleet is running");
    assert_eq!(wait(&fleet).await, Err(WaitError::Suspended));
    fleet.handle.suspend(false).expect("the fleet is running");
    assert_eq!(wait(&fleet).await, Ok(2));
    fleet
        .handle
        .shutdown(Shutdown::Delete)
        .expect("the fleet is running");
    assert_eq!(wait(&fleet).await, Err(WaitError::Ended));
}

#[tokio::test(start_paused = true)]
async fn excess_executors_do_not_delay_the_wait() {
    let mut fleet = start(&healthy_cluster(), Config::default(), &[("a", 3)]);
    serve(&mut fleet, 30).await;
    fleet.handle.scale("a", 1).expect("the fleet is running");
    assert_eq!(wait(&fleet).await, Ok(3));
}

#[tokio::test(start_paused = true)]
async fn waiters_wake_in_the_order_in_which_they_began_to_wait() {
    for method in 0..3 {
        let fleet = start(&healthy_cluster(), no_engine(), &[("a", 1)]);
        let mut tasks = JoinSet::new();
        for number in 0..16 {
            let handle = fleet.handle.clone();
            tasks.spawn(async move {
                assert!(match method {
                    0 => handle.wait_until_ready().await.is_ok(),
                    1 => handle.wait_until_at_target().await.is_ok(),
                    _ => handle
                        .status()
                        .wait_for(|status| status.at_target)
                        .await
                        .is_ok(),
                });
                number
            });
        }
        assert_eq!(tasks.join_all().await, Vec::from_iter(0..16));
    }
}
