//! ROLL: rollouts of a template that is never Ready, and of fleets without spare quota or capacity.

use crate::on_fake::{at_target, healthy_cluster, no_engine, template_of};
use evenkeel::{
    Fleet, GroupSpec, PodTemplate, Running,
    core::plan::Reason,
    fake::{FakeCluster, Quota, World, WorldConfig},
};
use serde_json::json;
use std::{sync::Arc, time::Duration};

/// Longer than the default `progress_timeout`.
const STALL: Duration = Duration::from_secs(660);

fn template(image: &str) -> PodTemplate {
    template_of(json!({"containers": [{"name": "main", "image": image}]}))
}

async fn start_three(cluster: &FakeCluster) -> Running {
    let builder = Fleet::builder("demo").config(no_engine());
    let builder = builder.group("a", 3, template("one"));
    let fleet = builder.start(Arc::new(cluster.clone()));
    let fleet = fleet.expect("the fleet starts");
    at_target(&fleet).await;
    fleet
}

fn set_group(fleet: &Running, image: &str, max_unavailable: u32) {
    let mut config = evenkeel::defaults::group();
    config.roll.max_unavailable = max_unavailable;
    let spec = GroupSpec::new(template(image)).target(3).config(config);
    let accepted = fleet.handle.set_group("a", spec);
    accepted.expect("the group is valid");
}

fn running_images(cluster: &FakeCluster) -> Vec<String> {
    cluster.world(|world| {
        let running = world.pods().filter(|pod| pod.status.phase == "Running");
        let images = running.filter_map(|pod| pod.spec.containers[0].image.clone());
        images.collect()
    })
}

fn is_stalled(fleet: &Running) -> bool {
    let status = fleet.handle.status();
    status.borrow().has_reason("a", Reason::RolloutStalled)
}

#[tokio::test(start_paused = true)]
async fn never_ready_template_replaces_nothing_and_can_be_reverted() {
    let cluster = healthy_cluster();
    let fleet = start_three(&cluster).await;
    cluster.world(|world| world.set_never_ready(true));
    set_group(&fleet, "two", 0);
    tokio::time::sleep(STALL).await;
    assert_eq!(running_images(&cluster), ["one", "one", "one", "two"]);
    let status = fleet.handle.status().borrow().clone();
    assert_eq!((status.at_target, status.groups["a"].serving), (false, 3));
    assert!(is_stalled(&fleet));

    set_group(&fleet, "one", 0);
    let status = at_target(&fleet).await;
    assert_eq!(running_images(&cluster), ["one"; 3]);
    assert_eq!(status.groups["a"].failures, 0);
    assert!(!is_stalled(&fleet));
}

/// Checks that a rollout in a cluster with room for three pods needs `max_unavailable`.
async fn assert_needs_max_unavailable(cluster: &FakeCluster) {
    let fleet = start_three(cluster).await;
    set_group(&fleet, "two", 0);
    tokio::time::sleep(STALL).await;
    assert_eq!(running_images(cluster), ["one"; 3]);
    assert!(is_stalled(&fleet));

    set_group(&fleet, "two", 1);
    let mut fewest = u64::MAX;
    let finished = fleet.handle.wait_until(|status| {
        fewest = fewest.min(status.groups["a"].serving);
        status.at_target && status.groups["a"].outdated == 0
    });
    let finished = tokio::time::timeout(STALL, finished).await;
    finished.expect("no timeout").expect("the fleet is running");
    assert_eq!(running_images(cluster), ["two"; 3]);
    assert_eq!(fewest, 2);
}

#[tokio::test(start_paused = true)]
async fn max_unavailable_lets_a_rollout_pass_a_full_quota() {
    let cluster = healthy_cluster();
    let quota = Quota {
        name: "three".to_owned(),
        pods: Some(3),
        ..Quota::default()
    };
    cluster.world(|world| world.set_quota(Some(quota)));
    assert_needs_max_unavailable(&cluster).await;
}

#[tokio::test(start_paused = true)]
async fn max_unavailable_lets_a_rollout_pass_a_full_cluster() {
    let mut config = WorldConfig::default();
    let profile = &mut config.fault_profile;
    (profile.nodes, profile.node_pods) = (1, 3);
    assert_needs_max_unavailable(&FakeCluster::new(World::new(config), "demo")).await;
}

/// Logs and the dashboard are updated only when the status channel changes.
#[tokio::test(start_paused = true)]
async fn stall_wakes_the_watchers_of_the_status() {
    let cluster = healthy_cluster();
    let fleet = start_three(&cluster).await;
    cluster.world(|world| world.set_never_ready(true));
    set_group(&fleet, "two", 0);
    tokio::time::sleep(STALL / 2).await;
    let mut status = fleet.handle.status();
    status.mark_unchanged();
    assert!(!is_stalled(&fleet));
    let changed = tokio::time::timeout(STALL, status.changed()).await;
    assert!(matches!(changed, Ok(Ok(()))) && is_stalled(&fleet));
}
