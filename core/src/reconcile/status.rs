//! Computes each group's status, including the reasons why it has not converged.

use super::{GroupSummary, Planner};
use crate::{
    config::EngineMode,
    input::Shutdown,
    plan::{Class, GroupStatus, Reason, Unfilled, Unmet},
    types::Time,
};
use std::collections::BTreeMap;

const CLASSES: [Class; 8] = [
    Class::Requested,
    Class::Created,
    Class::Pending,
    Class::Running,
    Class::Unknown,
    Class::Terminating,
    Class::Failed,
    Class::Succeeded,
];

/// A group's shortfall, by precise reason and by the [`Unmet`] that each reason is reported as.
#[derive(Clone, Default)]
pub(super) struct Shortfalls {
    reasons: BTreeMap<Reason, Unfilled>,
    unmet: BTreeMap<Unmet, Unfilled>,
}

impl Shortfalls {
    /// Adds `executors` to a reason. The first `until` that is given for it is kept.
    pub(crate) fn add(&mut self, reason: Reason, executors: u64, until: Option<Time>) {
        let add = |unfilled: &mut Unfilled| {
            unfilled.executors += executors;
            unfilled.until = unfilled.until.or(until);
        };
        add(self.reasons.entry(reason).or_default());
        if let Some(unmet) = reason.unmet() {
            add(self.unmet.entry(unmet).or_default());
        }
    }
}

impl Planner<'_> {
    pub(super) fn compute_status(&mut self) {
        for (index, summary) in self.groups.iter().enumerate() {
            let status = self.group_status(index, summary);
            self.plan.groups.insert(summary.group.clone(), status);
        }
        self.plan.findings = self.snapshot.findings.all().clone();
    }

    fn group_status(&mut self, index: usize, summary: &GroupSummary<'_>) -> GroupStatus {
        let tally = &summary.state.tally;
        let roll = &self.config.group(summary.group).roll;
        let is_rolling_out = summary.state.is_rolling_out(roll, summary.rolling());
        let unavailable = summary.policy.unavailable(summary.state, is_rolling_out);
        let (pod_not_ready, warming_up) = (unavailable.pod_not_ready, unavailable.below_min_ready);
        let unready = match self.config.engine {
            EngineMode::None => Reason::WarmingUp,
            _ => Reason::WaitingForRegistration,
        };
        let unknown = match self.config.engine {
            EngineMode::None => tally.count_of(Class::Unknown),
            _ => 0,
        };
        let unknown = tally.unready.min(unknown + tally.unreachable);
        // With `engine: none`, this includes pods that have not been Ready for `healthy_after`.
        let waiting = tally.unready + unavailable.silent + unavailable.started;
        for (reason, executors) in [
            (Reason::WaitingForAnswer, tally.create_in_flight),
            (Reason::WaitingForSchedule, tally.unscheduled),
            (Reason::Starting, tally.starting),
            (unready, waiting - pod_not_ready - warming_up - unknown),
            (Reason::StateUnknown, unknown),
            (Reason::WarmingUp, warming_up),
            (Reason::PodNotReady, pod_not_ready),
            (Reason::WaitingForTasks, tally.finishing_tasks),
            (Reason::Terminating, tally.leaving - tally.finishing_tasks),
        ] {
            self.record_shortfall(index, reason, u64::from(executors), None);
        }
        let blocked_until = self.delete_budget.blocked_until();
        self.record_shortfall(index, Reason::Excess, summary.excess(), blocked_until);
        if let Some(reason) = self.stop_reason(summary) {
            self.shortfalls[index].add(reason, 0, None);
        }
        // Most open writes are creates and deletes, which the other reasons already cover.
        if self.shortfalls[index].reasons.is_empty() {
            self.record_shortfall(index, Reason::Updating, tally.open_writes.into(), None);
        }
        let Shortfalls { reasons, unmet } = std::mem::take(&mut self.shortfalls[index]);
        let mut by_class = BTreeMap::new();
        for class in CLASSES.into_iter().filter(|it| tally.count_of(*it) > 0) {
            by_class.insert(class, u64::from(tally.count_of(class)));
        }
        GroupStatus {
            target: summary.requested,
            counting: summary.counting(),
            serving: u64::from(tally.ready - pod_not_ready - warming_up - unavailable.silent),
            by_class,
            failures: u64::from(summary.state.failures),
            outdated: u64::from(tally.outdated),
            rolling: summary.rolling(),
            unmet,
            reasons,
        }
    }

    /// LIVE-1, FAIL-1, COST: returns the reason why the group cannot be changed, even if no change
    /// is needed. During a shutdown, a reason is returned only while the group still has executors
    /// to remove.
    fn stop_reason(&self, summary: &GroupSummary<'_>) -> Option<Reason> {
        let closed = self.gate.closed;
        let halted = self.snapshot.is_halted().then_some(Reason::Halted);
        match self.desired.shutdown {
            None => closed.or(halted).or(self.stopped),
            Some(Shutdown::Drain | Shutdown::Delete) if summary.excess() > 0 => closed,
            Some(_) => None,
        }
    }
}
