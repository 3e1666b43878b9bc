//! O4: no state that needs a person says otherwise, and a halt has a cause, also after a restart.

use super::{Step, waits::counts_failures};
use crate::invariants::{Result, violated};
use evenkeel::core::{
    plan::Reason,
    verdict::{Attention, Subject, Verdict, Wait},
};

fn expect(verdict: &Verdict, minimum: Attention, situation: impl FnOnce() -> String) -> Result {
    match verdict.assessment.action < minimum {
        true => violated(format!("{}, but is {:?}", situation(), verdict.assessment)),
        false => Ok(()),
    }
}

pub(super) fn check(step: &Step<'_>) -> Result {
    let (snapshot, fleet) = (step.controller.snapshot(), &step.verdicts.fleet);
    for (group, verdict) in &step.verdicts.groups {
        expect(fleet, verdict.assessment.action, || {
            format!("the fleet has the group {group}, which needs more attention")
        })?;
        let tasks = verdict.condition(&Subject::Reason(Reason::WaitingForTasks));
        if tasks.is_some_and(|it| it.wait == Some(Wait::Unlimited)) {
            expect(verdict, Attention::Advised, || {
                format!("{group} waits for tasks without a limit")
            })?;
        }
    }
    if fleet.shutdown.is_some() {
        return Ok(());
    }
    if snapshot.is_halted() {
        expect(fleet, Attention::Required, || {
            "the fleet is halted".to_owned()
        })?;
        if !fleet
            .last_failure
            .as_ref()
            .is_some_and(|it| it.cause.is_failure())
        {
            return violated("the fleet is halted, but its verdict has no cause".to_owned());
        }
    }
    let spent_out_at = snapshot.spent_out_at(step.controller.config());
    if spent_out_at.is_some_and(|at| at <= snapshot.now()) {
        expect(fleet, Attention::Required, || {
            "the fleet has used up its budget".to_owned()
        })?;
    }
    match fleet.is_suspended {
        true => Ok(()),
        false => check_groups(step),
    }
}

fn check_groups(step: &Step<'_>) -> Result {
    let snapshot = step.controller.snapshot();
    for group in step.history.backoffs.keys() {
        let verdict = step.verdicts.groups.get(group);
        let Some(verdict) = verdict.filter(|_| counts_failures(step, group)) else {
            continue;
        };
        let (counts, current) = (
            verdict.counts,
            step.controller.status().groups[group].counting,
        );
        if current < counts.desired || counts.outdated > 0 && counts.desired > 0 {
            expect(verdict, Attention::Required, || {
                format!("{group} needs executors and is backing off")
            })?;
        }
    }
    let refused = step.history.refused.and_then(|id| snapshot.executor(id));
    let refused = refused.filter(|it| it.counts() && !it.is_registered() && it.uid().is_none());
    let group = refused.as_ref().map(|it| it.group());
    match group.and_then(|it| step.verdicts.groups.get_key_value(it)) {
        // A pause of all writes hides the cause until the next attempt.
        Some((group, verdict))
            if snapshot.is_acting()
                && verdict
                    .condition(&Subject::Reason(Reason::Throttled))
                    .is_none() =>
        {
            expect(verdict, Attention::Advised, || {
                format!("a quota or a missing permission has just refused a create of {group}")
            })
        }
        _ => Ok(()),
    }
}
