//! The finished pods of a pool stay for their clients, without the controller noticing.

use crate::on_fake::{at_target, healthy_cluster, no_engine, shut_down, start};
use evenkeel::{
    Event,
    core::{Span, config::GroupConfig, input::Shutdown, output::Notice},
    fake::{Exit, Kind, Verb},
};
use std::time::Duration;
use tokio::time::sleep;

#[tokio::test(start_paused = true)]
async fn finished_pod_is_retained_and_reported_once() {
    let (cluster, mut config) = (healthy_cluster(), no_engine());
    let pool = GroupConfig {
        pool: true,
        ..evenkeel::defaults::group()
    };
    config.groups.insert("warm".into(), pool);
    config.seeing.relist_every = Some(Span::seconds(7));
    let mut fleet = start(&cluster, config, &[("warm", 1)]);
    let pods = || cluster.world(|world| world.pods().count());
    let finish = async |pod| {
        sleep(Duration::from_secs(120)).await;
        let ended = cluster.world(|world| world.end_container(pod, &Exit::with_code(0)));
        ended.expect("the pod runs");
        sleep(Duration::from_secs(15)).await;
    };
    finish("demo-exec-1-1").await;
    assert_eq!(pods(), 2);
    assert!(at_target(&fleet).await.findings.is_empty());
    sleep(Duration::from_secs(10)).await;
    assert_eq!(pods(), 1);
    finish("demo-exec-1-2").await;
    assert_eq!(pods(), 2);
    shut_down(&mut fleet, Shutdown::Delete).await;
    assert_eq!(pods(), 0);
    let events = std::iter::from_fn(|| fleet.events.try_recv());
    let lost = events.filter_map(|event| match event {
        Event::Notice(Notice::Lost { executor, .. }) => Some(executor.to_string()),
        Event::Notice(Notice::Raised(finding)) => panic!("{finding:?}"),
        _ => None,
    });
    assert_eq!(lost.collect::<Vec<_>>(), ["1-1", "1-2", "1-3"]);
}

/// LIVE-1: the cleanup fails at first, and the driver loses the Lease between two attempts.
#[tokio::test(start_paused = true)]
async fn cleanup_ends_with_the_lease() {
    let (cluster, mut config) = (healthy_cluster(), no_engine());
    config.other_groups.pool = true;
    let _fleet = start(&cluster, config, &[("warm", 1)]);
    sleep(Duration::from_secs(120)).await;
    cluster.world(|world| {
        world.deny(Kind::Pods, Verb::Delete);
        let ended = world.end_container("demo-exec-1-1", &Exit::with_code(0));
        ended.expect("the pod runs");
    });
    sleep(Duration::from_millis(21_500)).await;
    cluster.world(|world| {
        let mut api = world.api("another driver");
        let mut lease = api.get_lease("evenkeel-demo").expect("the Lease is held");
        lease.spec.holder = Some("another:boot:1/1/1.0".to_owned());
        lease.spec.duration_s = 3600;
        let replaced = api.replace_lease("evenkeel-demo", &lease.uid, lease.revision, &lease.spec);
        replaced.expect("the Lease is replaced");
    });
    sleep(Duration::from_secs(6)).await;
    cluster.world(|world| world.permit(Kind::Pods, Verb::Delete));
    sleep(Duration::from_secs(60)).await;
    assert_eq!(cluster.world(|world| world.pods().count()), 2);
}
