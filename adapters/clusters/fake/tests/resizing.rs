//! In-place resizes of a pod's memory.

use super::kit::*;
use evenkeel_api::pod::Pod;
use evenkeel_core::{
    input::MemoryView,
    observed::{Outcome, Refusal},
};
use evenkeel_fake::{FaultProfile, Kind, Quota, Resize, Verb, World, WorldConfig};
use evenkeel_port::{ListParams, Request};

const GI: u64 = 1 << 30;

const ONE_GI: &str = r#"{"requests": {"cpu": "1", "memory": "1Gi"}, "limits": {"memory": "1Gi"}}"#;

/// Returns a world with one node of 8Gi, and the given running pods of 1Gi each.
fn world_of(pods: &[&str]) -> World {
    world_with(WorldConfig::default(), pods)
}

fn world_with(config: WorldConfig, pods: &[&str]) -> World {
    let mut world = World::new(config.with_fault_profile(FaultProfile {
        nodes: 1,
        node_memory: "8Gi".parse().expect("a quantity"),
        ..FaultProfile::default()
    }));
    for name in pods {
        world
            .create_as_other_client(&with_resources(name, ONE_GI))
            .expect("created");
    }
    advance_ms(&mut world, 10_000);
    world
}

fn resize_to(bytes: u64) -> Resize {
    Resize {
        uid: None,
        container: "main".into(),
        request: bytes,
        limit: bytes,
    }
}

fn memory(world: &mut World, name: &str) -> MemoryView {
    let listing = world.list_pods(FLEET, ListParams::default());
    let pods = listing.expect("a list").pods;
    let pod = pods.iter().find(|pod| *pod.name == *name);
    pod.expect("listed")
        .memory
        .expect("the pod has a memory request and limit")
}

fn pending(pod: &Pod) -> Option<&str> {
    let mut conditions = pod.status.conditions.iter();
    let pending = conditions.find(|condition| condition.kind == "PodResizePending")?;
    pending.reason.as_deref()
}

#[test]
fn resize_beyond_node_capacity_is_infeasible() {
    let before = WorldConfig {
        checks_capacity: false,
        ..WorldConfig::default()
    };
    let mut world = world_with(before, &["a"]);
    world
        .api("test")
        .resize("a", &resize_to(9 * GI))
        .expect("the resize is accepted");
    advance_ms(&mut world, 1000);
    assert_eq!(
        pending(world.pod("a").expect("the object exists")),
        Some("Infeasible")
    );
    let known = MemoryView {
        limit: GI,
        asked: 9 * GI,
        infeasible: true,
    };
    assert_eq!(memory(&mut world, "a"), known);
    assert_eq!(world.nodes()["node-1"].memory_taken, GI);
}

#[test]
fn resize_beyond_free_memory_is_deferred() {
    let mut world = world_of(&["a", "b", "c"]);
    world
        .api("test")
        .resize("a", &resize_to(7 * GI))
        .expect("the resize is accepted");
    advance_ms(&mut world, 1000);
    assert_eq!(
        pending(world.pod("a").expect("the object exists")),
        Some("Deferred")
    );
    assert!(!memory(&mut world, "a").infeasible);
    world.delete_as_other_client("b").expect("deleted");
    advance_ms(&mut world, 60_000);
    assert_eq!(pending(world.pod("a").expect("the object exists")), None);
    assert_eq!(memory(&mut world, "a").limit, 7 * GI);
    assert_eq!(world.nodes()["node-1"].memory_taken, 8 * GI);
}

#[test]
fn quota_and_limit_range_bound_resizes_too() {
    let mut world = world_of(&["a"]);
    world.set_quota(Some(Quota {
        name: "few".into(),
        memory: Some(2 * GI),
        ..Quota::default()
    }));
    let uid = world
        .pod("a")
        .expect("the object exists")
        .metadata
        .uid
        .clone();
    let resize = |bytes| Request::Resize {
        name: "a".into(),
        uid: uid.as_str().into(),
        container: "main".into(),
        request: bytes,
        limit: bytes,
    };
    let message = r#"pods "a" is forbidden: exceeded quota: few, requested: requests.memory=2Gi, used: requests.memory=1Gi, limited: requests.memory=2Gi"#;
    let full = Outcome::Refused(Refusal::Quota(message.into()));
    assert_eq!(world.submit(FLEET, &resize(3 * GI)), full);
    let done = world.submit(FLEET, &resize(2 * GI));
    assert!(matches!(done, Outcome::Done { .. }), "{done:?}");
    world.set_quota(None);
    world.set_max_memory(Some(2 * GI));
    let message =
        r#"pods "a" is forbidden: maximum memory usage per Container is 2Gi, but limit is 3Gi"#;
    let over = Outcome::Refused(Refusal::Forbidden(message.into()));
    assert_eq!(world.submit(FLEET, &resize(3 * GI)), over);
    world.deny(Kind::PodResize, Verb::Patch);
    let message = r#"pods "a" is forbidden: User "demo" cannot patch resource "pods/resize" in API group "" in the namespace "default""#;
    let forbidden = Outcome::Refused(Refusal::Forbidden(message.into()));
    assert_eq!(world.submit(FLEET, &resize(2 * GI)), forbidden);
}

#[test]
fn resumed_kubelet_applies_pending_resize() {
    let mut world = world_of(&["a"]);
    world.set_kubelet(false);
    world
        .api("test")
        .resize("a", &resize_to(2 * GI))
        .expect("the resize is accepted");
    advance_ms(&mut world, 60_000);
    assert_eq!(memory(&mut world, "a").limit, GI);
    world.set_kubelet(true);
    advance_ms(&mut world, 1000);
    assert_eq!(memory(&mut world, "a").limit, 2 * GI);
}

#[test]
fn unscheduled_pod_is_resized_immediately() {
    let mut world = world_of(&[]);
    world.set_scheduler(false);
    world
        .create_as_other_client(&with_resources("a", ONE_GI))
        .expect("created");
    world
        .api("test")
        .resize("a", &resize_to(3 * GI))
        .expect("resized");
    world.set_scheduler(true);
    advance_ms(&mut world, 10_000);
    assert_eq!(memory(&mut world, "a").limit, 3 * GI);
    assert_eq!(world.nodes()["node-1"].memory_taken, 3 * GI);
}
