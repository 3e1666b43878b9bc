//! Computes each group's status, including the reasons why it has not converged.

use super::{GroupSummary, Planner};
use crate::{
    input::Shutdown,
    plan::{Class, GroupStatus, Unmet},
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
        for (reason, executors) in [
            (Unmet::WaitingForAnswer, tally.create_in_flight),
            (Unmet::WaitingForSchedule, tally.unscheduled),
            (Unmet::Starting, tally.starting),
            (Unmet::WaitingForRegistration, tally.unready),
        ] {
            self.record_shortfall(index, reason, u64::from(executors), None);
        }
        let blocked_until = self.delete_budget.blocked_until();
        self.record_shortfall(index, Unmet::Excess, summary.excess(), blocked_until);
        let mut unmet = std::mem::take(&mut self.shortfalls[index]);
        if let Some(reason) = self.stop_reason(summary) {
            unmet.entry(reason).or_default();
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
            serving: u64::from(tally.ready),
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
    fn stop_reason(&self, summary: &GroupSummary<'_>) -> Option<Unmet> {
        let closed = self.gate.closed;
        match self.desired.shutdown {
            None => closed.or(self.stopped),
            Some(Shutdown::Drain | Shutdown::Delete) if summary.excess() > 0 => closed,
            Some(_) => None,
        }
    }
}
