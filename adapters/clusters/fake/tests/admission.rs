//! Quotas, limit ranges and RBAC, with the real API server's error messages.

use super::kit::*;
use evenkeel_api::answer::Refused;
use evenkeel_core::{
    Revision,
    input::Failure,
    observed::{Denial, Outcome, Refusal, WatchEnd},
};
use evenkeel_fake::{Kind, Quota, Verb, World};
use evenkeel_port::{LeaseError, LeaseRequest, ListParams};

const GI: u64 = 1 << 30;

fn refused(world: &mut World, manifest: &str) -> Refused {
    let created = world.create_as_other_client(manifest);
    created.expect_err("refused")
}

#[test]
fn a_quota_counts_the_pods_that_have_not_finished() {
    let mut world = world();
    world.set_quota(Some(Quota {
        name: "few".into(),
        pods: Some(2),
        ..Quota::default()
    }));
    create(&mut world, "a");
    create(&mut world, "b");
    let message = r#"pods "c" is forbidden: exceeded quota: few, requested: pods=1, used: pods=2, limited: pods=2"#;
    let quota = Outcome::Refused(Refusal::Quota(message.into()));
    assert_eq!(world.submit(FLEET, &create_request("c")), quota);
    // The quota is checked before the name conflict.
    let again = world.submit(FLEET, &create_request("a"));
    assert!(matches!(again, Outcome::Refused(Refusal::Quota(_))));
    advance_ms(&mut world, 10_000);
    world.kill_container("a", 0, None).expect("ended");
    create(&mut world, "c");
}

#[test]
fn memory_quota_requires_memory_requests() {
    let mut world = world();
    world.set_quota(Some(Quota {
        name: "mem".into(),
        pods: Some(1),
        memory: Some(3 * GI),
        claims: None,
    }));
    let unspecified = refused(&mut world, &with_resources("a", "{}"));
    let message =
        r#"pods "a" is forbidden: failed quota: mem: must specify requests.memory for: main"#;
    assert_eq!((unspecified.code, &*unspecified.message), (403, message));
    let two = r#"{"requests": {"memory": "2Gi"}}"#;
    world
        .create_as_other_client(&with_resources("a", two))
        .expect("created");
    let message = r#"pods "b" is forbidden: exceeded quota: mem, requested: pods=1,requests.memory=2Gi, used: pods=1,requests.memory=2Gi, limited: pods=1,requests.memory=3Gi"#;
    assert_eq!(
        refused(&mut world, &with_resources("b", two)).message,
        message
    );
}

#[test]
fn limit_range_bounds_and_defaults_memory() {
    let mut world = world();
    world.set_max_memory(Some(GI));
    let large = refused(
        &mut world,
        &with_resources("a", r#"{"limits": {"memory": "2Gi"}}"#),
    );
    let message =
        r#"pods "a" is forbidden: maximum memory usage per Container is 1Gi, but limit is 2Gi"#;
    assert_eq!((large.code, &*large.message), (403, message));
    let created = world
        .create_as_other_client(&with_resources("a", "{}"))
        .expect("created");
    let resources = &created.spec.containers[0].resources;
    assert_eq!(resources.limits["memory"], "1Gi");
    assert_eq!(resources.requests["memory"], "1Gi");
}

#[test]
fn permissions_are_denied_and_granted_per_verb() {
    let mut world = world();
    create(&mut world, "a");
    for verb in [Verb::Create, Verb::Delete, Verb::List, Verb::Watch] {
        world.deny(Kind::Pods, verb);
    }
    world.deny(Kind::Leases, Verb::Get);
    let message = r#"pods is forbidden: User "demo" cannot create resource "pods" in API group "" in the namespace "default""#;
    let create = world.submit(FLEET, &create_request("b"));
    assert_eq!(
        create,
        Outcome::Refused(Refusal::NotPermitted(Denial::Permission, message.into()))
    );
    let delete = world.submit(FLEET, &delete_request("a"));
    let message = r#"pods "a" is forbidden: User "demo" cannot delete resource "pods" in API group "" in the namespace "default""#;
    assert_eq!(delete, Outcome::Refused(Refusal::Forbidden(message.into())));
    let listing = world.list_pods(FLEET, ListParams::default());
    assert_eq!(listing, Err(Failure::Forbidden));
    let from = Revision::new(1).expect("not 0");
    let refused = WatchEnd::Failed(Failure::Forbidden.into());
    assert_eq!(world.open_pod_watch(FLEET, from), Err(refused));
    let lease = world.lease(FLEET, &LeaseRequest::Get);
    assert_eq!(lease, Err(LeaseError::Failed(Failure::Forbidden)));
    let codes: Vec<u16> = world
        .audit()
        .iter()
        .skip(1)
        .map(|entry| entry.code)
        .collect();
    assert_eq!(codes, [403; 5]);
    // Other clients keep their permissions.
    world.delete_as_other_client("a").expect("deleted");
    world.permit(Kind::Pods, Verb::Create);
    let created = world.submit(FLEET, &create_request("b"));
    assert!(matches!(created, Outcome::Done { .. }), "{created:?}");
}
