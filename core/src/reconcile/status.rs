//! Computes each group's status, including the reasons why it has not converged.

use super::{GroupSummary, Planner};
use crate::{
    config::EngineMode,
    details::Reason,
    input::Shutdown,
    plan::{Class, GroupStatus, Unfilled, Unmet},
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
#[derive(Default)]
pub(super) struct Shortfalls {
    reasons: BTreeMap<Reason, Unfilled>,
    unmet: BTreeMap<Unmet, Unfilled>,
}

impl Shortfalls {
    /// Adds `executors` to a reason. The first `until` that is given for it is kept.
    pub(super) fn add(&mut self, reason: Reason, executors: u64, until: Option<Time>) {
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
        // ROLL: the readiness of pods matters only during a rollout. With `engine: none`, a pod that
        // has not been Ready for `healthy_after` is then still warming up.
        let roll = &self.config.group(summary.group).roll;
        let (pod_not_ready, unavailable) =
            match summary.state.is_rolling_out(roll, summary.rolling()) {
                true => (tally.pod_not_ready, tally.unavailable),
                false => (0, 0),
            };
        let unready = match self.config.engine {
            EngineMode::None => Reason::WarmingUp,
            _ => Reason::WaitingForRegistration,
        };
        for (reason, executors) in [
            (Reason::WaitingForAnswer, tally.create_in_flight),
            (Reason::WaitingForSchedule, tally.unscheduled),
            (Reason::Starting, tally.starting),
            (unready, tally.unready + unavailable - pod_not_ready),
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
        if !reasons.is_empty() {
            self.details.reasons.insert(summary.group.clone(), reasons);
        }
        let mut by_class = BTreeMap::new();
        for class in CLASSES
            .into_iter()
            .filter(|class| tally.count_of(*class) > 0)
        {
            by_class.insert(class, u64::from(tally.count_of(class)));
        }
        GroupStatus {
            target: summary.requested,
            counting: summary.counting(),
            serving: u64::from(tally.ready - pod_not_ready),
            by_class,
            failures: u64::from(summary.state.failures),
            outdated: u64::from(tally.outdated),
            rolling: summary.rolling(),
            unmet,
        }
    }

    /// LIVE-1, FAIL-1, COST: returns the reason why the group cannot be changed, even if no change
    /// is needed. During a shutdown, a reason is returned only while the group still has executors
    /// to remove.
    fn stop_reason(&self, summary: &GroupSummary<'_>) -> Option<Reason> {
        let closed = self.gate.closed;
        match self.desired.shutdown {
            None => closed.or(self.stopped),
            Some(Shutdown::Drain | Shutdown::Delete) if summary.excess() > 0 => closed,
            Some(_) => None,
        }
    }
}
