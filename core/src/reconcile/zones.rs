//! SHRINK-2: who goes first of those that may go, where it is known in which zones they are: so that these stay even.

use crate::{
    snapshot::Snapshot,
    types::{ExecutorId, Group},
};
use std::collections::{BTreeMap, VecDeque};

/// How many executors of a group are in which zone; None: nobody knows.
pub(super) struct Zones<'a> {
    snapshot: &'a Snapshot,
    counts: BTreeMap<Option<i64>, u64>,
}

impl<'a> Zones<'a> {
    /// None where no zones are known.
    pub fn new(snapshot: &'a Snapshot, group: &Group) -> Option<Self> {
        if !snapshot.nodes.has_zones() {
            return None;
        }
        let mut counts = BTreeMap::new();
        let executors = snapshot.executors.iter();
        for (_, executor) in
            executors.filter(|(_, executor)| executor.group == *group && executor.counts())
        {
            *counts.entry(snapshot.nodes.zone_of(executor)).or_default() += 1;
        }
        Some(Self { snapshot, counts })
    }

    /// The same executors, of those in the fullest zone the first before all others, and so on.
    pub fn balanced_order(
        &mut self,
        candidates: impl Iterator<Item = ExecutorId>,
    ) -> Vec<ExecutorId> {
        let mut by_zone = BTreeMap::<Option<i64>, VecDeque<(usize, ExecutorId)>>::new();
        for (index, id) in candidates.enumerate() {
            let executor = self.snapshot.executors.get(&id);
            let zone = executor.and_then(|executor| self.snapshot.nodes.zone_of(executor));
            by_zone.entry(zone).or_default().push_back((index, id));
        }
        let mut ordered = Vec::new();
        loop {
            let next = by_zone.iter().filter_map(|(zone, queue)| {
                let (index, _) = queue.front()?;
                let count = self.counts.get(zone).copied().unwrap_or_default();
                Some((count, std::cmp::Reverse(*index), *zone))
            });
            let Some((_, _, zone)) = next.max() else {
                return ordered;
            };
            let first = by_zone.get_mut(&zone).and_then(VecDeque::pop_front);
            ordered.extend(first.map(|(_, id)| id));
            if let Some(count) = self.counts.get_mut(&zone) {
                *count = count.saturating_sub(1);
            }
        }
    }
}
