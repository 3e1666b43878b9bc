//! Other clients that create, relabel or delete a fleet's pods.

use super::super::kit::*;
use evenkeel_api::labels;
use evenkeel_core::observed::{Outcome, WatchEvent};
use evenkeel_port::ListParams;

#[test]
fn other_client_can_create_pod_with_fleet_labels() {
    let mut world = world();
    for (name, executor) in [
        ("demo-exec-1-900", Some("1-900")),
        ("odd", Some("not-an-id")),
        ("none", None),
    ] {
        let mut all = vec![(labels::FLEET, FLEET), (labels::GROUP, "small")];
        all.extend(executor.map(|id| (labels::EXECUTOR, id)));
        world.create_labelled(name, &all).expect("created");
    }
    let listing = world
        .list_pods(FLEET, ListParams::default())
        .expect("listed");
    let seen = listing.pods.iter();
    let ids: Vec<_> = seen.map(|pod| pod.labels.executor.as_deref()).collect();
    assert_eq!(ids, [Some("1-900"), None, Some("not-an-id")]);
    let taken = world.submit(FLEET, &create_request("odd"));
    assert!(matches!(taken, Outcome::Exists(Some(_))), "{taken:?}");
}

#[test]
fn removing_and_restoring_label_leaves_and_reenters_watch() {
    let mut world = running("a");
    let listing = world
        .list_pods(FLEET, ListParams::default())
        .expect("listed");
    let id = world
        .open_pod_watch(FLEET, listing.revision)
        .expect("a watch");
    world
        .set_labels("a", &[(labels::FLEET, None)])
        .expect("set");
    let removed = world.next_watch_event(FLEET, id);
    assert!(matches!(removed, Some(WatchEvent::Left(view)) if view.deleting.is_none()));
    world
        .set_labels("a", &[(labels::FLEET, Some("other"))])
        .expect("set");
    assert_eq!(world.next_watch_event(FLEET, id), None);
    world
        .set_labels("a", &[(labels::FLEET, Some(FLEET))])
        .expect("set");
    let back = world.next_watch_event(FLEET, id);
    assert!(matches!(back, Some(WatchEvent::Seen(view)) if *view.name == *"a"));
}

#[test]
fn force_delete_removes_pod_immediately_in_two_revisions() {
    let mut world = running("a");
    let n = world.revision();
    let id = watch(&mut world, "", n);
    let response = world.delete_by_force("a").expect("deleted");
    assert_eq!(revision(&response), n + 2);
    let events = summarize(&drain(&mut world, id));
    assert_eq!(events, [("MODIFIED", n + 1), ("DELETED", n + 2)]);
    let gone = world.delete_by_force("a");
    assert_eq!(gone.map_err(|refused| refused.code), Err(404));
}

#[test]
fn a_finalizer_holds_a_pod_until_it_is_removed() {
    let mut world = running("a");
    world.add_finalizer("a", "example.com/hold").expect("added");
    let n = world.revision();
    world
        .add_finalizer("a", "example.com/hold")
        .expect("the object exists");
    assert_eq!(world.revision(), n, "the finalizer is already present");
    world.delete_as_other_client("a").expect("deleted");
    advance_ms(&mut world, 600_000);
    let held = world.pod("a").expect("held").clone();
    assert_eq!(held.status.phase, "Failed");
    assert_eq!(held.metadata.deletion_grace_period_seconds, Some(0));
    world.delete_by_force("a").expect("200");
    assert_eq!(
        *world.pod("a").expect("held"),
        held,
        "a forced delete does not bypass the finalizer"
    );
    let late = world.add_finalizer("a", "example.com/more");
    assert_eq!(late.map_err(|refused| refused.code), Err(422));
    let response = world.remove_finalizer("a", "example.com/hold");
    assert_eq!(revision(&response.expect("patched")), revision(&held));
    assert!(world.pod("a").is_none());
}
