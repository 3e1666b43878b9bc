//! Tracks which new executors replace one that failed on an avoided node (GROW-7). A cluster may
//! choose a stricter node affinity for them.

use crate::{
    output::{Cause, Notice},
    snapshot::Snapshot,
    types::{ExecutorId, Group},
};
use std::collections::{BTreeMap, BTreeSet};

/// The failures on avoided nodes, and their replacements.
#[derive(Clone, Debug, Default)]
pub(super) struct Replacements {
    /// The number of such failures in each group that have no replacement yet.
    unreplaced: BTreeMap<Group, u64>,
    /// The replacements, so that a retried create gets the same affinity.
    executors: BTreeSet<ExecutorId>,
}

impl Replacements {
    /// Records an executor that failed on an avoided node, or that such a node rejected.
    pub fn on_notice(&mut self, notice: &Notice, snapshot: &Snapshot) {
        let Notice::Lost {
            executor, cause, ..
        } = notice
        else {
            return;
        };
        self.executors.remove(executor);
        let Some(state) = snapshot.executor(*executor) else {
            return;
        };
        let mut avoided = snapshot.excluded_nodes();
        // A node that rejects a pod reports it as evicted.
        let failed = cause.is_failure() || matches!(cause, Cause::Evicted);
        if failed && avoided.any(|(node, _)| Some(node) == state.node()) {
            *self.unreplaced.entry(state.group().clone()).or_default() += 1;
        }
    }

    /// Returns whether a new executor is a replacement.
    pub fn on_create(&mut self, executor: ExecutorId, group: &Group, snapshot: &Snapshot) -> bool {
        if snapshot.excluded_nodes().next().is_none() {
            *self = Self::default();
        } else if let Some(count @ 1..) = self.unreplaced.get_mut(group)
            && self.executors.insert(executor)
        {
            *count -= 1;
        }
        self.executors.contains(&executor)
    }
}
