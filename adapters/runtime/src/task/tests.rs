//! Tests the fleet's task on the fake cluster.

use crate::{Fleet, GroupSpec};
use evenkeel_core::{
    config::{Claims, Config, EngineMode, GroupConfig},
    plan::Unmet,
};
use evenkeel_fake::{FakeCluster, World, WorldConfig};
use evenkeel_port::{LeaseSpec, template::PodTemplate, util::lock};
use serde_json::json;
use std::{sync::Arc, time::Duration};

/// LIVE-1: another controller took the lease while the machine was suspended, so this
/// controller's state is stale.
#[tokio::test(start_paused = true)]
async fn controller_does_not_act_after_suspend_until_it_holds_the_lease() {
    let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
    let spec = json!({"spec": {"containers": [{"name": "main", "image": "worker:1"}]}});
    let template = PodTemplate::from_value(spec).expect("template is valid");
    let config = Config {
        engine: EngineMode::None,
        ..evenkeel_core::defaults::config()
    };
    let builder = Fleet::builder("demo").config(config);
    let fleet = builder.group("a", 2, template);
    let fleet = fleet
        .start(Arc::new(cluster.clone()))
        .expect("fleet starts");
    let reached = fleet.handle.wait_until_at_target().await;
    reached.expect("fleet reaches its target");

    fleet.handle.clock.suspend(Duration::from_secs(60));
    cluster.world(|world| {
        let mut api = world.api("another driver");
        let lease = api.get_lease("evenkeel-demo").expect("lease is held");
        let spec = LeaseSpec {
            holder: Some("another:boot:1/1/1.0".to_owned()),
            transitions: 2,
            ..lease.spec
        };
        api.replace_lease("evenkeel-demo", &lease.uid, lease.revision, &spec)
            .expect("lease is replaced");
    });
    fleet.handle.scale("a", 5).expect("fleet is running");
    tokio::time::sleep(Duration::from_secs(14)).await;
    assert_eq!(cluster.world(|world| world.pods().count()), 2);
    let status = fleet.handle.status().borrow().clone();
    assert_eq!(status.groups["a"].short_for(Unmet::NoLease), 3);
}

#[tokio::test(start_paused = true)]
async fn state_of_removed_groups_is_dropped() {
    let spec = json!({"spec": {"containers": [{"name": "main", "image": "worker:1"}]}});
    let template = PodTemplate::from_value(spec).expect("template is valid");
    let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
    let config = Config {
        engine: EngineMode::None,
        ..evenkeel_core::defaults::config()
    };
    let builder = Fleet::builder("demo").config(config);
    let builder = builder.group("first", 0, template.clone());
    let fleet = builder.start(Arc::new(cluster)).expect("fleet starts");
    let handle = &fleet.handle;
    let known = || {
        let desired = lock(&handle.desired);
        let requests = &desired.requests;
        let templates = requests.templates.groups().map(|(group, _)| group);
        let all = templates.chain(requests.config.groups.keys());
        all.map(ToString::to_string).collect::<Vec<_>>()
    };
    let claims = Some(Claims {
        bytes: 1,
        class: None,
        reuse: true,
        wait: false,
    });
    let with_claims = GroupConfig {
        claims,
        ..evenkeel_core::defaults::group()
    };
    for group in ["first", "job-1", "job-2"] {
        let spec = GroupSpec::new(template.clone()).config(with_claims.clone());
        handle
            .set_group(group, spec.target(1))
            .expect("fleet is running");
        handle
            .wait_until_at_target()
            .await
            .expect("fleet reaches its target");
        handle.remove_group(group).expect("fleet is running");
        assert!(
            known().contains(&group.to_owned()),
            "the group is kept while its executors terminate"
        );
        tokio::time::sleep(Duration::from_secs(120)).await;
    }
    assert_eq!(known(), ["first", "first"]);
    // The controller still has the removed group's config. Re-adding the group must overwrite
    // it, or the controller would wait for a claim that is never created.
    let again = handle.add_group("job-1", 1, template);
    again.expect("fleet is running");
    let reached = handle.wait_until_at_target();
    let in_time = tokio::time::timeout(Duration::from_secs(600), reached).await;
    in_time
        .expect("target is reached before the timeout")
        .expect("fleet is running");
}
