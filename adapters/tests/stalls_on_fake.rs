//! A group that stays below its target causes one warning with the reason, whatever that is.

use crate::on_fake::{healthy_cluster, serve, start};
use evenkeel::{
    Config, Event,
    fake::{Fault, Kind, Quota, Verb, World},
};
use std::time::Duration;

fn warnings(events: impl IntoIterator<Item = Event>) -> Vec<String> {
    let events = events.into_iter();
    let warnings = events.filter_map(|event| Some(event.warning()?.to_string()));
    warnings.collect()
}

async fn assert_one_warning(config: Config, block: fn(&mut World), expected: &str) {
    let cluster = healthy_cluster();
    cluster.world(block);
    let mut fleet = start(&cluster, config, &[("a", 3)]);
    let early = warnings(serve(&mut fleet, 90).await);
    assert!(
        matches!(&early[..], [warning] if warning.contains(expected)),
        "{early:?}"
    );
    assert_eq!(warnings(serve(&mut fleet, 3600).await), [""; 0]);
}

#[tokio::test(start_paused = true)]
async fn each_block_is_reported_once() {
    let config = Config::default;
    let no_account = |world: &mut World| world.set_service_account(false);
    assert_one_warning(config(), no_account, "service account").await;
    let no_scheduler = |world: &mut World| world.set_scheduler(false);
    assert_one_warning(config(), no_scheduler, "0 of 3 executors are ready").await;
    let failing = |world: &mut World| {
        world.set_fault(Kind::Pods, Verb::Create, Some(Fault::internal_error()));
    };
    assert_one_warning(config(), failing, "server errors").await;
    let quota = |world: &mut World| {
        world.set_quota(Some(Quota {
            name: "team".into(),
            pods: Some(1),
            ..Quota::default()
        }));
    };
    assert_one_warning(config(), quota, "exceeded quota: team").await;
    let mut limited = config();
    limited.growing.max_executors = Some(2);
    assert_one_warning(limited, |_| {}, "2 of 3 executors are ready").await;
}

#[tokio::test(start_paused = true)]
async fn executors_that_never_connect_are_reported() {
    let mut fleet = start(&healthy_cluster(), Config::default(), &[("a", 3)]);
    tokio::time::sleep(Duration::from_secs(90)).await;
    let warnings = warnings(std::iter::from_fn(|| fleet.events.try_recv()));
    assert!(
        matches!(&warnings[..], [warning] if warning.contains("registered")),
        "{warnings:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn slow_progress_and_a_suspension_are_not_reported() {
    let mut config = Config::default();
    config.growing.max_pending = Some(1);
    let mut fleet = start(&healthy_cluster(), config, &[("a", 200)]);
    assert_eq!(warnings(serve(&mut fleet, 120).await), [""; 0]);
    assert!(!fleet.handle.fleet_status().await.at_target);
    fleet.handle.suspend(true).expect("the fleet is running");
    assert_eq!(warnings(serve(&mut fleet, 600).await), [""; 0]);
}
