//! The deadlines of the waits for individual executors.

use super::{Assessment, Attention, Condition, State, Subject, Wait};
use crate::{
    config::Config,
    controller::Controller,
    plan::{Class, Reason},
    rules::{grow::start_deadline::StartDeadline, shrink::tasks::drain_ends_at},
    snapshot::{Executor, Lifecycle},
    types::{Group, Span, Time},
};

/// How long a wait without a deadline may last before it counts as a problem.
const LONG_WAIT: Span = Span::seconds(30);

/// Returns whether the executor is one of those that `reason` counts.
fn is_subject(executor: &Executor, reason: Reason, config: &Config, now: Time) -> bool {
    let has_started = executor.class().is_some_and(|it| !it.is_before_start());
    let is_pending = matches!(executor.class(), Some(Class::Created | Class::Pending));
    match reason {
        Reason::WaitingForTasks => executor.is_finishing_tasks(config),
        Reason::Terminating => {
            executor.is_leaving() && !executor.has_ended() && !executor.is_finishing_tasks(config)
        }
        _ if !executor.counts() => false,
        Reason::WaitingForSchedule => is_pending && !executor.is_on_node(),
        Reason::Starting => is_pending && executor.is_on_node(),
        Reason::WaitingForRegistration => has_started && !executor.is_registered(),
        Reason::PodNotReady => has_started && executor.awaits_readiness(config),
        Reason::StateUnknown => has_started && !executor.is_ready(config),
        _ => {
            executor.is_running()
                && (executor.started_successfully(config, now).is_err()
                    || matches!(executor.availability(config, now), Err(Some(_))))
        }
    }
}

/// Returns when the wait for the executor ends, which may be never. Returns `None` if that is not known
/// yet, as before a drain's notice, or if a timeout has already expired.
fn deadline(executor: &Executor, reason: Reason, config: &Config, now: Time) -> Option<Time> {
    let end = match (reason, &executor.lifecycle) {
        (Reason::WaitingForTasks | Reason::Terminating, lifecycle) => {
            let terminating = executor.seen().filter(|it| it.class == Class::Terminating);
            let grace_end = terminating
                .and_then(|it| Some(it.since.after(Span::seconds(it.deleting?.into()))))
                .filter(|at| *at > now)
                .or(executor.overdue_at(config));
            let is_draining = matches!(lifecycle, Lifecycle::Draining { .. });
            let drain_end = drain_ends_at(config, executor).filter(|_| is_draining);
            match reason {
                Reason::WaitingForTasks => grace_end.into_iter().chain(drain_end).min(),
                _ => grace_end.or(drain_end),
            }
        }
        (Reason::WarmingUp, _) => {
            let healthy_at = executor.started_successfully(config, now).err().flatten();
            healthy_at.or(executor.availability(config, now).err().flatten())
        }
        _ => match executor.start_deadline(config, now) {
            StartDeadline::At(at, _) => Some(at),
            StartDeadline::Unlimited => Some(Time::NEVER),
            StartDeadline::Expired(_) => None,
        },
    };
    end.filter(|at| *at > now)
}

/// If the condition is a wait for some of the group's executors, gives it the last of their deadlines.
/// A wait that has become suspicious advises an action.
pub(super) fn add_deadline(
    condition: &mut Condition,
    controller: &Controller,
    group: &Group,
    now: Time,
) {
    let Subject::Reason(
        reason @ (Reason::WaitingForTasks
        | Reason::Terminating
        | Reason::WaitingForSchedule
        | Reason::Starting
        | Reason::WaitingForRegistration
        | Reason::PodNotReady
        | Reason::StateUnknown
        | Reason::WarmingUp),
    ) = condition.subject
    else {
        return;
    };
    let config = controller.config();
    let (mut last, mut is_suspicious) = (None, false);
    for (_, executor) in controller.snapshot().executors_in(group) {
        let executor = executor.record();
        if !is_subject(executor, reason, config, now) {
            continue;
        }
        let deadline = deadline(executor, reason, config, now);
        let is_long = (executor.seen()).is_some_and(|it| now.since(it.since) >= LONG_WAIT);
        let error = (executor.details.as_deref()).and_then(|it| it.container_error.as_ref());
        is_suspicious |= deadline == Some(Time::NEVER) && is_long
            || reason == Reason::Starting && error.is_some_and(|it| it.reason.is_some());
        last = last.max(deadline);
    }
    condition.wait = last.map(|at| match at {
        Time::NEVER => Wait::Unlimited,
        at => Wait::Deadline(at),
    });
    if is_suspicious {
        condition.assessment = Assessment::new(State::Waiting, Attention::Advised);
    }
}
