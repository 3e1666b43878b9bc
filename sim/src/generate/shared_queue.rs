//! Puts the groups of a test case into a queue in which they borrow from and preempt each other.

use super::Generator;
use crate::test_case::{Event, Happening, SharedQueue, SpecChange, TestCase};
use evenkeel::core::Time;
use std::collections::BTreeMap;

/// Adds a queue whose quota changes a few times, and targets that exceed the window of GROW-8.
pub(super) fn extend(rng: &mut Generator, case: &mut TestCase) {
    let groups = Vec::from_iter(case.groups.keys().cloned());
    // These have room for the highest targets.
    case.cluster.nodes = case.cluster.nodes.max(3);
    let mut added = Vec::new();
    for change in 0..=rng.below(3) {
        let owners = groups.iter().take(3);
        let shares = BTreeMap::from_iter(owners.map(|group| (group.clone(), rng.below(6))));
        let pods = shares.values().sum::<u64>() + rng.choose(&[0, 1, 3, 12]);
        let at = match change == 0 && rng.percent(80) {
            true => 0,
            false => rng.below(case.lasts.0),
        };
        added.push((at, Event::SharedQueue(SharedQueue { pods, shares })));
    }
    for _ in 0..2 + rng.below(5) {
        let change = SpecChange::Target {
            group: rng.choose(&groups),
            target: rng.choose(&[0, 3, 8, 12, 20]),
        };
        added.push((rng.below(case.lasts.0), Event::Wish(change)));
    }
    let added = added.into_iter();
    (case.happenings).extend(added.map(|(at, what)| Happening { at: Time(at), what }));
    case.happenings.sort_by_key(|happening| happening.at);
}
