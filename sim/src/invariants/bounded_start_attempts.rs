//! L4: if a group's pods can never start, the number of attempts is bounded, and the status
//! explains the shortfall.

use super::{ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    Group, Output, Time, config::FailurePolicy, observed::Input, output::Action, plan::Unmet,
};
use std::collections::BTreeMap;

/// Checks invariant L4.
#[derive(Clone, Debug, Default)]
pub struct BoundedStartAttempts {
    healed_at: Option<Time>,
    /// Number of times that the engine requested a resume since the faults were healed, whether or
    /// not the fleet was halted.
    resumes: u64,
    attempts: BTreeMap<Group, u64>,
}

impl Invariant for BoundedStartAttempts {
    fn name(&self) -> &'static str {
        "L4"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output, FactKind::Healed]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Healed => self.healed_at = Some(ground_truth.now),
            Fact::Input {
                input: Input::Desired(change),
                ..
            } if self.healed_at.is_some() => self.resumes += u64::from(change.resume_after_halt),
            Fact::Output {
                output:
                    Output::Execute {
                        action: Action::Create { group, .. },
                        ..
                    },
                ..
            } if self.healed_at.is_some() => *self.attempts.entry(group.clone()).or_default() += 1,
            _ => {}
        }
        Ok(())
    }

    fn check_converged(
        &mut self,
        ground_truth: &GroundTruth,
        converged: &ConvergedFleet<'_>,
    ) -> Result {
        let Some(healed_at) = self.healed_at else {
            return Ok(());
        };
        let model = ground_truth.processes.get(&converged.process);
        for group in converged.broken_groups {
            let target = model.and_then(|model| model.groups.get(group));
            let target = target.map_or(0, |spec| spec.target);
            let failing = &ground_truth.config.failing;
            // There is no bound if the backoff is very short or failures are forgotten quickly.
            let unbounded = failing.backoff_first.0 < 1000 || failing.backoff_window.0 < 60_000;
            if target == 0 || unbounded {
                continue;
            }
            let attempts = self.attempts.get(group).copied().unwrap_or(0);
            let elapsed = ground_truth.now.since(healed_at).0;
            // Allow the creates before the backoff starts plus one probe per backoff period. Both
            // are doubled below, to cover attempts that the healing itself triggered.
            let probes = elapsed / failing.backoff_first.0.max(1000) + 1;
            let before_backoff =
                target.saturating_mul(2) + u64::from(failing.backoff_after.min(1000));
            // Allow one full failure budget plus the creates in flight when it ran out, and the
            // same again after each resume.
            let budget = failing.max_failures.filter(|_| {
                let window = failing.failure_window;
                failing.on_max_failures != FailurePolicy::BackOff
                    && window.is_none_or(|window| window.0 >= elapsed)
            });
            let per_resume = |max_failures: u64| max_failures.saturating_add(2 * target + 4);
            let within_budget = budget.is_none_or(|max_failures| {
                attempts <= per_resume(max_failures).saturating_mul(1 + self.resumes)
            });
            // A resume also ends the backoff.
            let before_backoff = before_backoff.saturating_mul(1 + self.resumes);
            if attempts > 2 * (probes + before_backoff) + 4 || !within_budget {
                return violated(format!(
                    "group {group} can never start, but had {attempts} creates in {} s",
                    elapsed / 1000
                ));
            }
            let status = converged
                .controller
                .status()
                .groups
                .get(group)
                .cloned()
                .unwrap_or_default();
            let reasons = [
                Unmet::Suspended,
                Unmet::BackingOff,
                Unmet::Halted,
                Unmet::Starting,
                Unmet::WaitingForAnswer,
                Unmet::WaitingForSchedule,
            ];
            // COST: a fleet that has spent its budget creates no probe, so the budget is the reason.
            let is_out_of_budget = converged.is_budget_exhausted(ground_truth)
                && status.short_for(Unmet::MaxExecutors) > 0;
            if !is_out_of_budget && !reasons.iter().any(|reason| status.short_for(*reason) > 0) {
                return violated(format!(
                    "group {group} can never start, but the status only gives these reasons: {:?}",
                    status.unmet
                ));
            }
        }
        Ok(())
    }
}
