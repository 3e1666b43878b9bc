//! MOVE: removes a service's workers that are evicted, or whose nodes are about to be drained.
//!
//! Evicted workers drain at once. Displaced workers don't count toward the target, so their
//! replacements are created as far as `max_surge` allows. The plan only decides when the others no
//! longer need their help.

use crate::{
    config::Config,
    output::{Cause, Why},
    plan::WakeReason,
    reconcile::{GroupSummary, Planner},
    service::Service,
    snapshot::{Executor, Lifecycle},
};

impl Executor {
    /// Starts the drain of a worker whose pod is labeled as evicted.
    pub(crate) fn drain_if_evicted(&mut self, config: &Config) {
        if self.worker().service.view.evicted && self.counts() {
            let drains = self.drains_on_release(config, Why::Shrink2);
            self.lifecycle = Lifecycle::released(Why::Shrink2, Cause::Evicted, drains);
        }
    }
}

impl Planner<'_> {
    /// Removes the displaced workers that are not needed to keep enough workers available.
    pub(crate) fn remove_displaced(&mut self, summary: &GroupSummary<'_>, service: &Service) {
        let displaced = u64::from(summary.state.tally.displaced);
        if displaced == 0 {
            return;
        }
        let floor = summary
            .target
            .saturating_sub(service.unavailable(summary.target));
        let mut needed = floor.saturating_sub(self.staying_workers(summary, service));
        if self.check_move_stuck(summary, service) {
            needed = needed.min(displaced.saturating_sub(service.unavailable(summary.target)));
        }
        let mut victims = self.least_useful(summary, displaced, Executor::is_displaced);
        victims.reverse();
        victims.retain(|(_, id)| {
            let executor = self.snapshot.executors.get(id);
            let stays = needed > 0 && executor.is_some_and(Executor::is_pod_ready);
            needed -= u64::from(stays);
            !stays
        });
        victims.reverse();
        let rolled = self.plan.rolled.iter();
        let rolled = rolled.filter(|(_, group)| group == summary.group).count() as u64;
        let allowed = self.allowed_drains(summary, service).saturating_sub(rolled);
        self.limit_busy(summary, &mut victims, allowed);
        self.remove_workers(summary, victims, Why::Roll);
    }

    /// Returns whether the move has waited so long for room that `max_unavailable` more workers
    /// leave, however many are missing already.
    fn check_move_stuck(&mut self, summary: &GroupSummary<'_>, service: &Service) -> bool {
        let lacks_room = (self.snapshot.current(summary.group)).any(|(_, it)| it.node.is_none());
        let may_shrink = service.unavailable(summary.target) > 0;
        let stuck_at = summary.state.service.move_stuck_at;
        let stuck_at = stuck_at.filter(|_| lacks_room && may_shrink);
        self.check_due(stuck_at, WakeReason::Roll)
    }

    /// Returns the number of available workers that are neither displaced nor chosen by this plan.
    fn staying_workers(&self, summary: &GroupSummary<'_>, service: &Service) -> u64 {
        let (state, plan) = (summary.state, &self.plan);
        let must_report = state.service.awaiting_reports(service, &state.tally) > 0;
        let workers = self.snapshot.current(summary.group);
        let workers = workers.filter(|(id, executor)| {
            !executor.is_displaced()
                && executor.availability(self.config, self.gate.now).is_ok()
                && (executor.is_registered() || executor.outdated || !must_report)
                && !plan.released.contains(id)
                && !plan.rolled.iter().any(|(rolled, _)| rolled == *id)
        });
        workers.count() as u64
    }
}
