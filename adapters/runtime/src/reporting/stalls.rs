//! Warns about a group that stays below its target for a reason that the cluster does not explain.

use crate::{
    Diagnostic, explanations,
    reason_summary::{ReasonSummary, Reasons},
};
use evenkeel_core::{
    Group, Status,
    plan::{Reason, Unmet},
};
use std::{collections::BTreeMap, time::Duration};

/// A reason is reported once it has applied for this long in total, without progress.
const STALL_REPORT_DELAY: Duration = Duration::from_secs(60);

/// The groups that are below their targets.
#[derive(Default)]
pub(super) struct Stalls(BTreeMap<Group, Stall>);

#[derive(Default)]
struct Stall {
    /// The highest number of ready executors so far. Exceeding it is progress.
    max_ready: u64,
    /// How long each reason has applied since the last progress, or `None` once it was reported.
    reasons: BTreeMap<Reason, Option<Duration>>,
}

impl Stalls {
    /// Records that `status` has applied for `elapsed`, and returns the new warnings. The reasons in
    /// `explained` are skipped, because they are reported with the cluster's message.
    pub fn update(
        &mut self,
        status: &Status,
        explained: &Reasons,
        elapsed: Duration,
    ) -> Vec<Diagnostic> {
        let mut before = std::mem::take(&mut self.0);
        let mut diagnostics = Vec::new();
        for (group, status) in &status.groups {
            if status.serving >= status.target {
                continue;
            }
            let stall = before.remove(group).unwrap_or_default();
            let stall = self.0.entry(group.clone()).or_insert(stall);
            if status.serving > stall.max_ready {
                stall.max_ready = status.serving;
                stall.reasons.retain(|_, total| total.is_none());
            }
            for (reason, unfilled) in &status.reasons {
                let is_unexplained = |unmet: &Unmet| {
                    // A suspended group is not meant to have executors, and a halt has its own notice.
                    !matches!(unmet, Unmet::Suspended | Unmet::Excess | Unmet::Halted)
                        && !explained
                            .get(group)
                            .is_some_and(|it| it.contains_key(unmet))
                };
                let unmet = reason.unmet().filter(is_unexplained);
                let Some(unmet) = unmet.filter(|_| unfilled.executors > 0) else {
                    continue;
                };
                let total = stall.reasons.entry(*reason).or_insert(Some(Duration::ZERO));
                *total = total.map(|total| total + elapsed);
                if total
                    .take_if(|total| *total >= STALL_REPORT_DELAY)
                    .is_some()
                {
                    let (problem, remedy) = explanations::reason(*reason);
                    let (ready, target) = (status.serving, status.target);
                    let reason = ReasonSummary {
                        executors: 0,
                        failed: false,
                        says: format!(
                            "{ready} of {target} executors are ready: {problem}; {remedy}"
                        ),
                    };
                    diagnostics.push(Diagnostic::ExecutorsPending {
                        group: group.clone(),
                        unmet,
                        reason,
                    });
                }
            }
        }
        diagnostics
    }
}
