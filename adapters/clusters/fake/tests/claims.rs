//! Persistent volume claims.

use super::kit::*;
use evenkeel_api::claim::Claim;
use evenkeel_core::{
    input::Failure,
    observed::{Denial, Outcome, Refusal},
};
use evenkeel_fake::{Event, Kind, Quota, Verb, World};
use evenkeel_port::{ListParams, Request};
use std::sync::Arc;

const ALL: ListParams = ListParams {
    all: false,
    claims: true,
};

fn pod_with_claim(name: &str, claim: &str) -> String {
    format!(
        r#"{{"metadata": {{"name": "{name}", "labels": {{"evenkeel.dev/fleet": "demo"}}}},
            "spec": {{"containers": [{{"name": "main", "image": "worker:1"}}],
            "volumes": [{{"name": "evenkeel-claim", "persistentVolumeClaim": {{"claimName": "{claim}"}}}}]}}}}"#
    )
}

fn create_claim(world: &mut World, name: &str) -> Arc<Claim> {
    let created = world.api("test").create_claim(&claim(name, FLEET));
    created.unwrap_or_else(|refused| panic!("{refused:?}"))
}

fn request(name: &str, fleet: &str) -> Request {
    Request::CreateClaim {
        name: name.into(),
        manifest: claim(name, fleet),
    }
}

#[test]
fn pod_is_unschedulable_until_its_claim_exists() {
    let mut world = world();
    world
        .create_as_other_client(&pod_with_claim("a", "c"))
        .expect("created");
    // A pod without a claim is not blocked.
    create(&mut world, "b");
    advance_ms(&mut world, 60_000);
    let pod = world.pod("a").expect("the object exists");
    assert_eq!(
        (&*pod.status.phase, &pod.spec.node_name),
        ("Pending", &None)
    );
    let message = r#"0/10 nodes are available: persistentvolumeclaim "c" not found."#;
    assert_eq!(pod.status.conditions[0].message.as_deref(), Some(message));
    assert_eq!(phase(&world, "b"), "Running");
    create_claim(&mut world, "c");
    advance_ms(&mut world, 10_000);
    assert_eq!(phase(&world, "a"), "Running");
    let listing = world.list_pods(FLEET, ALL).expect("a list");
    assert_eq!(listing.pods[0].claims, ["c".into()]);
}

#[test]
fn kubelet_waits_for_missing_claim() {
    let mut world = World::new(evenkeel_fake::WorldConfig {
        scheduler: false,
        ..Default::default()
    });
    world
        .create_as_other_client(&pod_with_claim("a", "c"))
        .expect("created");
    world.api("test").bind("a", "node-1").expect("bound");
    advance_ms(&mut world, 60_000);
    assert_eq!(phase(&world, "a"), "Pending");
    create_claim(&mut world, "c");
    advance_ms(&mut world, 10_000);
    assert_eq!(phase(&world, "a"), "Running");
}

#[test]
fn claim_deletion_waits_for_last_pod_using_it() {
    let mut world = world();
    create_claim(&mut world, "c");
    world
        .create_as_other_client(&pod_with_claim("a", "c"))
        .expect("created");
    advance_ms(&mut world, 10_000);
    world.api("test").delete_claim("c").expect("deleted");
    // An unscheduled pod does not count as using the claim.
    world
        .create_as_other_client(&pod_with_claim("b", "c"))
        .expect("created");
    advance_ms(&mut world, 10_000);
    assert!(
        world.claim("c").is_some(),
        "a running pod protects the claim"
    );
    let waiting = &world.pod("b").expect("the object exists").status.conditions[0];
    let message = r#"0/10 nodes are available: persistentvolumeclaim "c" is being deleted."#;
    assert_eq!(waiting.message.as_deref(), Some(message));
    world.kill_container("a", 1, None).expect("ended");
    advance_ms(&mut world, 10_000);
    assert!(
        world.claim("c").is_some(),
        "a finished pod still protects the claim"
    );
    world.delete_as_other_client("a").expect("deleted");
    advance_ms(&mut world, 1000);
    assert!(world.claim("c").is_none());
}

#[test]
fn a_claim_is_collected_with_its_owner() {
    let mut world = world();
    world.add_owner("u-1");
    let owned = owned(&claim("c", FLEET), &["u-1"]);
    world.api("test").create_claim(&owned).expect("created");
    create_claim(&mut world, "free");
    advance_ms(&mut world, 60_000);
    assert_eq!(world.claims().count(), 2);
    world.delete_owner("u-1");
    advance_ms(&mut world, 60_000);
    let remaining: Vec<_> = world.claims().map(|claim| &*claim.metadata.name).collect();
    assert_eq!(remaining, ["free"]);
    // A claim whose owner does not exist is soon garbage-collected.
    world.api("test").create_claim(&owned).expect("created");
    advance_ms(&mut world, 60_000);
    assert_eq!(world.claims().count(), 1);
}

#[test]
fn claim_permissions_can_be_denied() {
    let mut world = world();
    world.deny(Kind::Claims, Verb::List);
    world.deny(Kind::Claims, Verb::Create);
    assert_eq!(world.list_pods(FLEET, ALL), Err(Failure::Forbidden));
    assert!(world.list_pods(FLEET, ListParams::default()).is_ok());
    let message = r#"persistentvolumeclaims is forbidden: User "demo" cannot create resource "persistentvolumeclaims" in API group "" in the namespace "default""#;
    let refused = Outcome::Refused(Refusal::NotPermitted(Denial::Permission, message.into()));
    assert_eq!(world.submit(FLEET, &request("c", FLEET)), refused);
    world.permit(Kind::Claims, Verb::List);
    assert!(world.list_pods(FLEET, ALL).is_ok());
}

#[test]
fn claims_are_bounded_by_the_quota() {
    let mut world = world();
    world.set_quota(Some(Quota {
        name: "few".into(),
        claims: Some(1),
        ..Quota::default()
    }));
    create_claim(&mut world, "a");
    let message = r#"persistentvolumeclaims "b" is forbidden: exceeded quota: few, requested: persistentvolumeclaims=1, used: persistentvolumeclaims=1, limited: persistentvolumeclaims=1"#;
    let refused = Outcome::Refused(Refusal::Quota(message.into()));
    assert_eq!(world.submit(FLEET, &request("b", FLEET)), refused);
    world.set_quota(None);
    create_claim(&mut world, "b");
}

#[test]
fn claims_do_not_show_in_the_pods_watch() {
    let mut world = world();
    let from = world.revision();
    let id = watch(&mut world, "", from);
    create_claim(&mut world, "a");
    world.api("test").delete_claim("a").expect("deleted");
    advance_ms(&mut world, 1000);
    assert!(world.claim("a").is_none());
    let events = drain(&mut world, id);
    assert!(
        events
            .iter()
            .all(|event| matches!(event, Event::Bookmark(_))),
        "{events:?}"
    );
    assert!(world.revision() >= from + 3);
}
