//! SERVICE: `max_draining`, which limits the busy workers that rollouts and moves drain at a time.

use super::plan::Usefulness;
use crate::{
    plan::Reason,
    reconcile::{GroupSummary, Planner},
    service::Service,
    types::ExecutorId,
};

pub(super) fn to_index(count: u64) -> usize {
    usize::try_from(count).unwrap_or(usize::MAX)
}

/// Returns the index of the first busy worker. The victims are in the order of their usefulness.
pub(super) fn first_busy(victims: &[(Usefulness, ExecutorId)]) -> usize {
    victims.partition_point(|(usefulness, _)| *usefulness < Usefulness::Busy)
}

impl Planner<'_> {
    /// Returns how many more busy workers may start to drain.
    pub(crate) fn allowed_drains(&self, summary: &GroupSummary<'_>, service: &Service) -> u64 {
        let mut draining = u64::from(summary.state.tally.finishing_tasks);
        if draining > 0 && self.config.limits_only_rollout_drains() {
            draining = summary.lookup.service.draining.len() as u64;
        }
        service.draining(summary.target).saturating_sub(draining)
    }

    /// Keeps at most `allowed` busy workers among the victims, and reports those that have to wait.
    pub(crate) fn limit_busy(
        &mut self,
        summary: &GroupSummary<'_>,
        victims: &mut Vec<(Usefulness, ExecutorId)>,
        allowed: u64,
    ) {
        let kept = first_busy(victims).saturating_add(to_index(allowed));
        let waiting = victims.len().saturating_sub(kept) as u64;
        victims.truncate(kept);
        self.record_waiting_drains(summary, waiting);
    }

    /// Reports that `waiting` busy workers may not start to drain yet.
    pub(super) fn record_waiting_drains(&mut self, summary: &GroupSummary<'_>, waiting: u64) {
        if self.config.limits_only_rollout_drains() {
            self.record_shortfall(summary.index, Reason::MaxDraining, waiting, None);
        }
    }
}
