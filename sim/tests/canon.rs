//! Tests which values have the same fingerprint, and so are treated as one state by the explorer.

use evenkeel::core::{ActionId, Revision, Time};
use evenkeel_sim::explore::canon::fingerprint;
use serde::Serialize;

fn hash(value: &impl Serialize, now: u64) -> u128 {
    // Revisions alternate between two pods.
    fingerprint(value, Time(now), 1000, &|revision| revision % 2)
}

#[test]
fn times_are_hashed_as_capped_offsets_from_now() {
    let at = |moment| (7, Some(Time(moment)));
    assert_eq!(hash(&at(1500), 1000), hash(&at(2500), 2000));
    assert_ne!(hash(&at(1500), 1000), hash(&at(1501), 1000));
    assert_eq!(hash(&at(9000), 1000), hash(&at(9500), 1000));
    assert_ne!(hash(&at(9000), 1000), hash(&(7, Some(Time::NEVER)), 1000));
    assert_ne!(hash(&at(1500), 1000), hash(&(8, Some(Time(1500))), 1000));
    assert_eq!(hash(&1500, 1000), hash(&1500, 2000));
}

#[test]
fn action_ids_are_hashed_by_rank() {
    let action_ids = |numbers: [u64; 2]| numbers.map(ActionId);
    assert_eq!(hash(&action_ids([3, 9]), 0), hash(&action_ids([30, 31]), 0));
    assert_ne!(hash(&action_ids([3, 9]), 0), hash(&action_ids([9, 3]), 0));
    assert_ne!(hash(&action_ids([3, 9]), 0), hash(&action_ids([3, 3]), 0));
}

#[test]
fn revisions_are_ranked_per_pod_and_relative_to_lists() {
    // The fingerprint recognizes the revision of a list by the names of its struct and field.
    #[derive(Serialize)]
    struct ControllerModel {
        listed: Option<Revision>,
        seen: [Option<Revision>; 2],
    }
    let hash_of = |listed, seen: [u64; 2]| {
        let seen = seen.map(Revision::new);
        let listed = Revision::new(listed);
        hash(&ControllerModel { listed, seen }, 0)
    };
    // The relative order of revisions of different pods does not matter.
    assert_eq!(hash_of(10, [3, 6]), hash_of(10, [7, 6]));
    // The order of revisions of the same pod matters.
    assert_ne!(hash_of(10, [3, 5]), hash_of(10, [5, 3]));
    // A revision before the list's revision differs from one after it.
    assert_ne!(hash_of(10, [3, 6]), hash_of(4, [3, 6]));
    assert_eq!(hash_of(6, [3, 6]), hash_of(7, [3, 6]));
}

#[test]
fn equality_with_pending_list_revision_affects_fingerprint() {
    #[derive(Serialize)]
    struct Ahead {
        revision: Option<Revision>,
    }
    let hash_of = |revision, seen| {
        let (revision, seen) = (Revision::new(revision), Revision::new(seen));
        hash(&(Ahead { revision }, seen), 0)
    };
    assert_eq!(hash_of(7, 7), hash_of(9, 9));
    assert_ne!(hash_of(7, 7), hash_of(8, 7));
}

#[test]
fn none_differs_from_empty() {
    assert_ne!(
        hash(&None::<Vec<u32>>, 0),
        hash(&Some(Vec::<u32>::new()), 0)
    );
    assert_ne!(hash(&("ab", "c"), 0), hash(&("a", "bc"), 0));
}
