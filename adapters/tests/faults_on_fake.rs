//! API server faults that affect the creates of one group or of all, and their effect on the rest
//! of the fleet.

use crate::on_fake::{healthy_cluster, no_engine, start};
use evenkeel::{
    core::{input::Shutdown, plan::Unmet},
    fake::{Fault, Kind, Namespace, Verb},
};
use std::time::Duration;
use tokio::time::{sleep, timeout};

#[tokio::test(start_paused = true)]
async fn a_webhook_that_fails_for_an_hour_holds_one_group() {
    let cluster = healthy_cluster();
    let fails = Fault::webhook_fails("devices.example.org");
    cluster.world(|world| world.set_group_fault("gpu", Some(fails)));
    let fleet = start(&cluster, no_engine(), &[("gpu", 20), ("plain", 100)]);
    let grown = fleet.handle.wait_until(|status| {
        let plain = status.groups.get("plain");
        plain.is_some_and(|plain| plain.serving == 100)
    });
    let soon = timeout(Duration::from_secs(20), grown);
    soon.await
        .expect("no timeout")
        .expect("the fleet is running");
    sleep(Duration::from_secs(3600)).await;

    let status = fleet.handle.status().borrow().clone();
    let gpu = &status.groups["gpu"];
    assert_eq!(gpu.short_for(Unmet::NotPermitted), 20, "{gpu:?}");
    assert_eq!((gpu.failures, status.findings.len()), (0, 0));
    let status = fleet.handle.fleet_status().await;
    let message = &status.groups["gpu"].unmet[&Unmet::NotPermitted].says[0].says;
    assert!(message.contains("failed calling webhook"), "{message}");
    let blocked = status.groups["gpu"].blocked.as_ref().expect("a block");
    assert!(!blocked.permanent, "an engine should wait: {blocked:?}");
    let name = cluster.world(|world| {
        let name = world.pods().next().expect("one").metadata.name.clone();
        world.delete_as_other_client(&name).expect("it exists");
        name
    });
    sleep(Duration::from_secs(35)).await;
    let observed = cluster.world(|world| (world.pod(&name).is_some(), world.pods().count()));
    assert_eq!(
        observed,
        (false, 100),
        "the other group's pod is replaced in the meantime"
    );

    cluster.world(|world| world.set_group_fault("gpu", None));
    let observed = fleet.handle.wait_until_at_target().await;
    assert_eq!(
        observed.expect("the fleet is running").groups["gpu"].serving,
        20
    );
}

#[tokio::test(start_paused = true)]
async fn retry_after_is_honored() {
    let cluster = healthy_cluster();
    let shuts_down = Fault::unavailable_for(6);
    cluster.world(|world| world.fail_next(Kind::Pods, Verb::Create, shuts_down));
    let _fleet = start(&cluster, no_engine(), &[("a", 1)]);
    sleep(Duration::from_millis(5900)).await;
    assert_eq!(cluster.world(|world| world.pods().count()), 0);
    sleep(Duration::from_secs(1)).await;
    assert_eq!(cluster.world(|world| world.pods().count()), 1);
}

#[tokio::test(start_paused = true)]
async fn fleet_without_namespace_can_shut_down() {
    for namespace in [Namespace::Missing, Namespace::Terminating] {
        let cluster = healthy_cluster();
        cluster.world(|world| world.set_namespace(namespace));
        let mut fleet = start(&cluster, no_engine(), &[("a", 3)]);
        let blocked = fleet.handle.wait_until(|status| {
            let group = status.groups.get("a");
            group.is_some_and(|group| group.short_for(Unmet::NamespaceGone) == 3)
        });
        let blocked = timeout(Duration::from_secs(60), blocked).await;
        blocked.expect("no timeout").expect("the fleet is running");
        fleet
            .handle
            .shutdown(Shutdown::Delete)
            .expect("the fleet is running");
        let ended = timeout(Duration::from_secs(5), fleet.finished()).await;
        ended.expect("no timeout").expect("a clean shutdown");
    }
}
