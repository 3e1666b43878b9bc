//! O3: each wait is named, with its real deadline.

use super::Step;
use crate::invariants::{Result, violated};
use evenkeel::core::{
    ExecutorId, ExecutorState, Group, Span, Time,
    plan::{Class, Reason},
    verdict::{State, Subject, Verdict, Wait},
};
use std::sync::Arc;

pub(super) fn check(step: &Step<'_>) -> Result {
    let (fleet, now) = (&step.verdicts.fleet, step.controller.snapshot().now());
    if fleet.assessment.state == State::Stopped {
        return Ok(());
    }
    for condition in &fleet.conditions {
        if let Some(Wait::Retry(at) | Wait::Deadline(at)) = condition.wait
            && at < now
        {
            let (subject, late) = (&condition.subject, now.since(at).0);
            return violated(format!("{subject:?} has outlasted its time by {late} ms"));
        }
    }
    for (group, verdict) in &step.verdicts.groups {
        check_probe(step, group, verdict)?;
        if !step.history.drains.is_empty() {
            check_drains(step, group, verdict)?;
        }
    }
    Ok(())
}

/// Checks that a backoff has the time of the probe that was announced to the engine.
fn check_probe(step: &Step<'_>, group: &Group, verdict: &Verdict) -> Result {
    let snapshot = step.controller.snapshot();
    let announced = step.history.backoffs.get(group).copied().flatten();
    let announced = announced.filter(|at| *at > snapshot.now() && !snapshot.is_halted());
    match announced.zip(verdict.condition(&Subject::Reason(Reason::BackingOff))) {
        Some((at, shown))
            if shown.wait != Some(Wait::Retry(at)) && counts_failures(step, group) =>
        {
            let (at, shown) = (at.0, shown.wait);
            violated(format!(
                "{group} probes at {at} ms, but its verdict has {shown:?}"
            ))
        }
        _ => Ok(()),
    }
}

pub(super) fn counts_failures(step: &Step<'_>, group: &Group) -> bool {
    let workers = step.controller.config().self_reporting(group);
    workers.is_none_or(|it| it.service.is_none())
}

/// Checks that each announced drain is named, and that a wait for tasks has the last deadline.
fn check_drains(step: &Step<'_>, group: &Group, verdict: &Verdict) -> Result {
    let (snapshot, config) = (step.controller.snapshot(), step.controller.config());
    let named = |reason| verdict.condition(&Subject::Reason(reason));
    let mut deadlines = Vec::new();
    for (id, executor) in snapshot.executors_in(group) {
        if !executor.is_draining() || !step.history.drains.contains_key(&id) {
            // A drain that has not been announced has no deadline yet.
            deadlines.extend(executor.is_finishing_tasks(config).then_some(None));
            continue;
        }
        let reason = match executor.is_finishing_tasks(config) {
            true => Reason::WaitingForTasks,
            false => Reason::Terminating,
        };
        if named(reason).is_none() {
            return violated(format!(
                "{id} is draining, but the verdict lacks {reason:?}"
            ));
        }
        if reason == Reason::WaitingForTasks {
            deadlines.push(real_deadline(step, id, executor));
        }
    }
    let all: Option<Vec<Time>> = deadlines.into_iter().collect();
    let real = all
        .and_then(|all| all.into_iter().max())
        .map(|at| match at {
            Time::NEVER => Wait::Unlimited,
            at => Wait::Deadline(at),
        });
    let shown = named(Reason::WaitingForTasks).and_then(|it| it.wait);
    match real.is_none() || real == shown {
        true => Ok(()),
        false => violated(format!(
            "{group} waits for tasks with {real:?}, but shows {shown:?}"
        )),
    }
}

/// Returns when the drain times out, unless something has happened that may have moved that time.
fn real_deadline(step: &Step<'_>, id: ExecutorId, executor: ExecutorState<'_>) -> Option<Time> {
    let (announced, config) = step.history.drains.get(&id)?;
    let is_undisturbed = executor.class() == Some(Class::Running)
        && !step.model.executors.get(&id)?.disrupted
        && Arc::ptr_eq(config, &step.ground_truth.config);
    let is_worker = config.self_reporting(executor.group()).is_some();
    match config.shrinking.drain_timeout {
        _ if !is_undisturbed => None,
        // By default, the deadline follows the reports, and a busy executor has none.
        Span::AUTO => (executor.is_busy() && !is_worker).then_some(Time::NEVER),
        _ => Some(*announced),
    }
}
