//! The ground-truth change history, and stale reads from a lagging API server.

use super::super::kit::*;
use evenkeel_core::observed::Listing;
use evenkeel_fake::{World, WorldConfig};
use evenkeel_port::ListParams;

/// Returns the revision, pod name and kind of each change after revision `after`.
fn changes(world: &World, after: u64) -> Vec<(u64, String, &'static str)> {
    let all = world.changes_after(after);
    all.map(|change| {
        let kind = match (change.before, change.removed) {
            (None, _) => "made",
            (Some(_), false) => "changed",
            (Some(_), true) => "gone",
        };
        assert_eq!(revision(change.now), change.revision);
        (change.revision, change.now.metadata.name.clone(), kind)
    })
    .collect()
}

#[test]
fn ground_truth_includes_events_lost_from_watches() {
    let mut world = bare();
    let n = world.revision();
    let id = watch(&mut world, "", n);
    world.lose_next_event("a");
    create(&mut world, "a");
    world.delete_as_other_client("a").expect("deleted");
    let all = [
        (n + 1, "a".to_owned(), "made"),
        (n + 2, "a".to_owned(), "changed"),
        (n + 3, "a".to_owned(), "gone"),
    ];
    assert_eq!(changes(&world, n), all);
    assert_eq!(changes(&world, n + 2), all[2..]);
    assert_eq!(changes(&world, n + 3), []);
    let events = summarize(&drain(&mut world, id));
    assert_eq!(events, [("MODIFIED", n + 2), ("DELETED", n + 3)]);
    world.forget_history();
    assert_eq!(
        changes(&world, n),
        all,
        "ground truth outlives the API server's history"
    );
    let late = watch(&mut world, "", n);
    assert_eq!(summarize(&drain(&mut world, late)), [("ERROR", 410)]);
}

#[test]
fn history_is_bounded() {
    let mut world = World::new(WorldConfig {
        history: 3,
        scheduler: false,
        ..WorldConfig::default()
    });
    let n = world.revision();
    for name in ["a", "b", "c", "d"] {
        create(&mut world, name);
    }
    let kept = changes(&world, n);
    assert_eq!(kept.first().map(|change| change.0), Some(n + 2));
    assert_eq!(kept.len(), 3);
    assert_eq!(listing_at(&mut world, n), None);
    assert!(listing_at(&mut world, n + 1).is_some());
}

fn listing_at(world: &mut World, revision: u64) -> Option<Listing> {
    world.list_pods_at(FLEET, ListParams::default(), revision)
}

#[test]
fn lagging_server_returns_stale_list() {
    let mut world = world();
    create(&mut world, "a");
    let early = world.revision();
    advance_ms(&mut world, 10_000);
    world.delete_by_force("a").expect("deleted");
    create(&mut world, "b");
    let names = |listing: &Listing| {
        let pods = listing.pods.iter();
        pods.map(|pod| pod.name.to_string()).collect::<Vec<_>>()
    };
    let old = listing_at(&mut world, early).expect("remembered");
    assert_eq!((old.revision.get(), names(&old)), (early, vec!["a".into()]));
    assert_eq!(old.pods[0].node, None, "the pod was not bound yet");
    assert!(old.pods[0].age_ms >= 10_000, "the clock is not behind");
    let now = world.revision();
    let new = listing_at(&mut world, now).expect("now");
    assert_eq!(
        world.list_pods(FLEET, ListParams::default()),
        Ok(new.clone())
    );
    assert_eq!(names(&new), ["b"]);
    assert_eq!(
        listing_at(&mut world, now + 1),
        None,
        "the revision is in the future"
    );
    world.forget_history();
    assert!(
        listing_at(&mut world, early).is_some(),
        "another server may still have it cached"
    );
    assert_eq!(world.calls(FLEET)["list"], 4);
}

#[test]
fn stale_list_includes_stale_claims() {
    let mut world = world();
    let before = world.revision();
    world
        .api("test")
        .create_claim(&claim("c", FLEET))
        .expect("created");
    let created = world.revision();
    world.api("test").delete_claim("c").expect("deleted");
    advance_ms(&mut world, 1_000);
    assert!(world.claim("c").is_none());
    let options = ListParams {
        all: false,
        claims: true,
    };
    let mut claims = |revision| {
        let listing = world.list_pods_at(FLEET, options, revision).expect("kept");
        let claims = listing.claims.iter();
        claims.map(|claim| claim.deleting).collect::<Vec<_>>()
    };
    assert_eq!(claims(before), Vec::<bool>::new());
    assert_eq!(claims(created), [false]);
    assert_eq!(claims(created + 1), [true]);
    assert_eq!(claims(created + 2), Vec::<bool>::new());
}
