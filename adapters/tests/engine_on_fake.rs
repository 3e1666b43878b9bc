//! How the fleet reacts to engine reports on the fake cluster: metrics (ROLL, SIZE) and disruptions
//! (SPOT).

use crate::on_fake;
use evenkeel::{
    Disruption, Event, Running,
    core::{
        Config, ExecutorId, Span,
        config::RollPolicy,
        output::{Cause, Notice},
    },
};
use std::time::Duration;
use tokio::time::{Instant, timeout};

fn start(config: Config) -> Running {
    on_fake::start(&on_fake::healthy_cluster(), config, &[("a", 3)])
}

/// Acts as the engine until an executor is lost. Returns the drain requests so far with their
/// times, the lost executor, and the cause.
async fn until_lost(fleet: &mut Running) -> (Vec<(ExecutorId, Duration)>, ExecutorId, Cause) {
    let began = Instant::now();
    let mut drains = Vec::new();
    loop {
        match fleet.events.recv().await {
            Some(Event::Notice(Notice::Started { executor, .. })) => {
                fleet
                    .handle
                    .registered(executor)
                    .expect("the fleet is running");
            }
            Some(Event::Notice(Notice::Drain { executor, .. })) => {
                drains.push((executor, began.elapsed()));
                fleet
                    .handle
                    .drained(executor)
                    .expect("the fleet is running");
            }
            Some(Event::Notice(Notice::Lost {
                executor, cause, ..
            })) => return (drains, executor, cause),
            Some(_) => {}
            None => panic!("the fleet ended"),
        }
    }
}

async fn at_target(fleet: &mut Running) {
    let handle = fleet.handle.clone();
    let reached = async {
        tokio::select! {
            reached = handle.wait_until_at_target() => reached.map(|_| ()).expect("the fleet is running"),
            lost = until_lost(fleet) => panic!("{lost:?}"),
        }
    };
    timeout(Duration::from_secs(300), reached)
        .await
        .expect("the fleet reaches its target");
}

#[tokio::test(start_paused = true)]
async fn disrupted_executor_drains_immediately_with_reported_cause() {
    let mut fleet = start(evenkeel::defaults::config());
    at_target(&mut fleet).await;
    let warned = ExecutorId::new(1, 2);
    let within = Some(Duration::from_secs(120));
    fleet
        .handle
        .disrupted(warned, Disruption::Preempted, within)
        .expect("the fleet is running");
    let (drains, lost, cause) = until_lost(&mut fleet).await;
    assert_eq!((lost, cause), (warned, Cause::Preempted));
    let drained: Vec<_> = drains.iter().map(|(executor, _)| *executor).collect();
    assert_eq!(drained, [warned]);
    assert!(drains[0].1 < Duration::from_secs(1), "{drains:?}");
    at_target(&mut fleet).await;
}

#[tokio::test(start_paused = true)]
async fn the_executor_with_the_highest_metric_is_rolled() {
    let mut config = evenkeel::defaults::config();
    let roll = &mut config.other_groups.roll;
    roll.every = Some(Span::seconds(600));
    roll.policy = RollPolicy::Highest("gc_seconds".into());
    let mut fleet = start(config);
    at_target(&mut fleet).await;
    for (sequence, seconds) in [(1, 10), (2, 30), (3, 20)] {
        let executor = ExecutorId::new(1, sequence);
        fleet
            .handle
            .metric(executor, "gc_seconds", seconds)
            .expect("the fleet is running");
    }
    let (drains, lost, cause) = until_lost(&mut fleet).await;
    assert_eq!((lost, cause), (ExecutorId::new(1, 2), Cause::Rolled));
    assert!(drains[0].1 > Duration::from_secs(500), "{drains:?}");
    at_target(&mut fleet).await;
}

#[tokio::test(start_paused = true)]
async fn failed_executor_may_exit_or_reregister_within_grace_period() {
    let cluster = on_fake::healthy_cluster();
    let mut fleet = on_fake::start(&cluster, evenkeel::defaults::config(), &[("a", 3)]);
    at_target(&mut fleet).await;
    let [dies, returns, hangs] = [1, 2, 3].map(|sequence| ExecutorId::new(1, sequence));
    for executor in [dies, returns, hangs] {
        let failed = fleet.handle.failed(executor, "its connection broke");
        failed.expect("the fleet is running");
    }
    cluster
        .world(|world| world.kill_container("demo-exec-1-1", 137, Some("OOMKilled")))
        .expect("the container is running");
    let (_, lost, cause) = until_lost(&mut fleet).await;
    assert_eq!((lost, cause), (dies, Cause::OomKilled));
    fleet
        .handle
        .registered(returns)
        .expect("the fleet is running");
    let (_, lost, cause) = until_lost(&mut fleet).await;
    let reason = "its connection broke".into();
    assert_eq!((lost, cause), (hangs, Cause::Unhealthy { reason }));
    at_target(&mut fleet).await;
    let minute = timeout(Duration::from_secs(60), until_lost(&mut fleet));
    minute
        .await
        .expect_err("an executor that registered again is kept");
}
