//! SHRINK-2, `consolidate`: keeps an executor that can receive the data of those that leave.

use crate::{
    output::Cause,
    reconcile::Planner,
    snapshot::{Executor, Lifecycle},
};

impl Planner<'_> {
    /// Returns the number of the fleet's ready executors, less those that this plan may remove.
    pub(crate) fn remaining_peers(&self) -> u64 {
        let plan = &self.plan;
        let mut removed = plan.released.len() + plan.deleted().count();
        if self.config.keeps_last_peer() {
            removed += plan.rolled.len();
        }
        self.sum(|tally| tally.ready).saturating_sub(removed as u64)
    }

    /// Returns whether a group with `consolidate` is draining an idle executor, or is about to.
    /// This visits all executors, so check [`Self::remaining_peers`] first.
    pub(crate) fn is_handing_over(&self) -> bool {
        let (config, executors) = (self.config, &self.snapshot.executors);
        if !config.keeps_last_peer() || !config.every_group().any(|group| group.consolidate) {
            return false;
        }
        let consolidates = |executor: &Executor| config.group(&executor.group).consolidate;
        let is_draining = |executor: &Executor| matches!(&executor.lifecycle, Lifecycle::Draining { cause, .. } if *cause == Cause::Shrunk);
        (self.plan.released.iter()).any(|id| executors.matches(id, consolidates))
            || executors
                .values()
                .any(|it| is_draining(it) && consolidates(it))
    }

    /// Returns whether the executor is the only one that can receive the data of a draining one.
    pub(crate) fn is_last_peer(&self, executor: &Executor) -> bool {
        executor.is_ready(self.config) && self.remaining_peers() <= 1 && self.is_handing_over()
    }
}
