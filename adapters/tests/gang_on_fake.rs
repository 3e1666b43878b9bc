//! Groups that need a minimum number of executors (GANG), on the fake cluster.

use crate::on_fake::{no_engine, shut_down, template};
use evenkeel::{
    Diagnostic, Event, Fleet, Running,
    core::{
        Config, Span,
        config::{GangSize, GroupConfig},
        input::Shutdown,
    },
    fake::{FakeCluster, FaultProfile, World, WorldConfig},
};
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, sleep, timeout};

/// How long a fleet's work takes once it has all its executors.
const WORK: Duration = Duration::from_secs(600);

/// Returns a cluster with capacity for ten pods.
fn small() -> FakeCluster {
    let profile = FaultProfile {
        nodes: 10,
        node_pods: 1,
        ..FaultProfile::default()
    };
    let config = WorldConfig::default().with_fault_profile(profile);
    FakeCluster::new(World::new(config), "first")
}

fn start(cluster: &FakeCluster, name: &str) -> Running {
    let group = GroupConfig {
        minimum: Some(GangSize {
            executors: 6,
            within: Span::seconds(120),
        }),
        ..evenkeel::defaults::group()
    };
    let config: Config = no_engine();
    let builder = Fleet::builder(name).config(config);
    let builder = builder.group("a", 6, template()).group_config("a", group);
    let cluster = cluster.for_fleet(name);
    builder.start(Arc::new(cluster)).expect("the fleet starts")
}

/// Waits for all six executors, does the work, and shuts down. While waiting, restarts the driver
/// after every `driver_lifetime`. Returns when the work finished, and whether the gang had to be
/// released and started over.
async fn work(cluster: &FakeCluster, name: &str, driver_lifetime: Duration) -> (Instant, bool) {
    let (began, mut started_over) = (Instant::now(), false);
    let mut fleet = start(cluster, name);
    loop {
        let reached = timeout(driver_lifetime, fleet.handle.wait_until_at_target()).await;
        while let Some(event) = fleet.events.try_recv() {
            started_over |= matches!(event.diagnostic(), Some(Diagnostic::GangReleased { .. }))
                && matches!(event, Event::Trouble(warning) if warning.to_string().contains("minimum"));
        }
        if reached.is_ok() {
            break;
        }
        assert!(
            began.elapsed() < Duration::from_secs(7200),
            "{name} never got all its executors"
        );
        shut_down(&mut fleet, Shutdown::Leave).await;
        fleet = start(cluster, name);
    }
    sleep(WORK).await;
    assert_eq!(fleet.handle.status().borrow().groups["a"].serving, 6);
    let done = Instant::now();
    shut_down(&mut fleet, Shutdown::Delete).await;
    (done, started_over)
}

async fn assert_fleets_take_turns(driver_lifetime: Duration) {
    let cluster = small();
    let (first, second) = (
        work(&cluster, "first", driver_lifetime),
        work(&cluster, "second", driver_lifetime),
    );
    let (first, second) = tokio::join!(first, second);
    let apart = match first.0 < second.0 {
        true => second.0 - first.0,
        false => first.0 - second.0,
    };
    assert!(apart >= WORK, "{apart:?}");
    assert!(first.1 || second.1);
}

#[tokio::test(start_paused = true)]
async fn two_fleets_that_need_most_of_a_cluster_work_one_after_the_other() {
    assert_fleets_take_turns(Duration::from_secs(7200)).await;
}

#[tokio::test(start_paused = true)]
async fn fleets_take_turns_even_if_drivers_restart_within_gang_timeout() {
    assert_fleets_take_turns(Duration::from_secs(90)).await;
}
