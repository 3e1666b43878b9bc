//! SHRINK-2: orders the candidates for removal so that the remaining executors stay balanced across
//! zones.

use crate::{
    snapshot::Snapshot,
    types::{ExecutorId, Group},
};
use std::collections::{BTreeMap, VecDeque};

/// The number of a group's executors in each zone. The key `None` stands for an unknown zone.
pub(super) struct Zones<'a> {
    snapshot: &'a Snapshot,
    counts: BTreeMap<Option<i64>, u64>,
}

impl<'a> Zones<'a> {
    /// Counts the group's executors per zone, or returns `None` if no zones are known.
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

    /// Reorders `candidates` so that each next executor comes from the zone that is fullest at that
    /// point. Ties keep the original order.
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
