//! MOVE: removes a service's workers from nodes that are about to be drained.
//!
//! Displaced workers are in none of a rollout's counts, so their replacements are created at once.
//! This step only decides when the others no longer need their help.

use super::{GroupSummary, Planner};
use crate::{output::Why, service::Service, snapshot::record::Executor};

impl Planner<'_> {
    /// Removes the displaced workers that are not needed to keep enough workers available.
    pub(super) fn remove_displaced(&mut self, summary: &GroupSummary<'_>, service: &Service) {
        let displaced = u64::from(summary.state.tally.displaced);
        if displaced == 0 {
            return;
        }
        let floor = summary
            .target
            .saturating_sub(service.unavailable(summary.target));
        let mut needed = floor.saturating_sub(self.staying_workers(summary, service));
        let mut victims = self.least_useful(summary, displaced, Executor::is_displaced);
        victims.reverse();
        victims.retain(|(_, id)| {
            let executor = self.snapshot.executors.get(id);
            let stays = needed > 0 && executor.is_some_and(Executor::is_pod_ready);
            needed -= u64::from(stays);
            !stays
        });
        self.remove_workers(summary, victims, Why::Roll);
    }

    /// Returns the number of available workers that are neither displaced nor chosen by this plan.
    fn staying_workers(&self, summary: &GroupSummary<'_>, service: &Service) -> u64 {
        let (state, plan) = (summary.state, &self.plan);
        let must_report = state.service.awaiting_reports(service, &state.tally) > 0;
        let workers = self.snapshot.executors.iter().filter(|(id, executor)| {
            executor.group == *summary.group
                && executor.counts()
                && !executor.is_displaced()
                && executor.availability(self.config, self.gate.now).is_ok()
                && (executor.is_registered() || executor.outdated || !must_report)
                && !plan.released.contains(id)
                && !plan.rolled.iter().any(|(rolled, _)| rolled == *id)
        });
        workers.count() as u64
    }
}
