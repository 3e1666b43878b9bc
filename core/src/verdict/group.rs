//! The conditions of one group.

use super::{Attention, Condition, Counts, Fact, State, Subject, Wait, waits};
use crate::{
    config::EngineMode,
    controller::Controller,
    input::LastFailure,
    plan::{Class, GroupStatus, Reason, Unfilled},
    snapshot::GroupState,
    types::{Group, Span, Time},
};
use std::sync::Arc;

/// A group keeps failing if it has had as many failures as executors, at least this many, and one of
/// them within [`RECENT`].
const MIN_FAILURES: u64 = 3;
const RECENT: Span = Span::seconds(300);

/// A group, with what the controller knows about it.
struct GroupView<'a> {
    controller: &'a Controller,
    name: &'a Group,
    status: &'a GroupStatus,
    state: &'a GroupState,
}

impl<'a> GroupView<'a> {
    fn new(controller: &'a Controller, name: &'a Group) -> Option<Self> {
        Some(Self {
            controller,
            name,
            status: controller.status().groups.get(name)?,
            state: controller.snapshot().groups.get(name)?,
        })
    }

    /// Returns the number of executors that a rollout has yet to replace.
    fn outdated(&self) -> u64 {
        let roll = &self.controller.config().group(self.name).roll;
        self.status.outdated * u64::from(roll.on_change)
    }

    /// Returns whether the group needs a new executor that works.
    fn needs_executor(&self) -> bool {
        let desired = self.controller.desired();
        let is_wanted = self.status.target > 0 && !desired.suspended && desired.shutdown.is_none();
        let is_short = u64::from(self.state.tally.healthy) < self.status.target;
        is_wanted && (is_short || self.status.rolling > 0 || self.outdated() > 0)
    }

    /// Returns the backoff or the hold that has not been overcome yet. The status omits these while
    /// the next attempt is in progress, which must not look like a recovery.
    fn setbacks(&self) -> impl Iterator<Item = Reason> {
        let backoff = self.has_backoff().then_some(Reason::BackingOff);
        let is_creating = self.state.tally.count_of(Class::Requested) > 0;
        let hold = (self.state.hold).filter(|it| is_creating && !it.succeeded_since);
        let all = backoff.into_iter().chain(hold.map(|it| it.reason.reason()));
        all.filter(|_| self.needs_executor())
    }

    /// Returns whether executors fail so often that their replacements hide a problem.
    fn keeps_failing(&self, now: Time) -> bool {
        let last = self
            .state
            .startup
            .last_failure
            .as_ref()
            .and_then(|it| it.at);
        self.status.target > 0
            && self.status.failures >= self.status.target.max(MIN_FAILURES)
            && last.is_some_and(|at| now.since(at) < RECENT)
            && !self.setbacks().any(|it| it == Reason::BackingOff)
    }

    fn has_backoff(&self) -> bool {
        let policy = self.controller.config().policy(self.name);
        self.state.startup.backoff.is_some() && policy.counts_failures()
    }

    /// Returns whether the excess can only go once the engine has reported or released executors.
    fn excess_waits_for_engine(&self, excess: u64) -> bool {
        let removable = self.state.candidates.idle.len() + self.state.candidates.victims.len();
        self.controller.config().engine == EngineMode::Registering && excess > removable as u64
    }

    fn assess(&self, reason: Reason, executors: u64) -> (State, Attention) {
        // An executor that is leaving is about to free its part of a limit.
        let frees_capacity = || self.controller.snapshot().sum(|it| it.stopping) > 0;
        match reason {
            Reason::BackingOff if self.has_backoff() => (State::Failing, Attention::Required),
            Reason::CreateRejected | Reason::RolloutStalled => {
                (State::Failing, Attention::Required)
            }
            Reason::BackingOff | Reason::BelowMinimum => (State::Failing, Attention::Advised),
            Reason::Quota | Reason::MaxExecutors if frees_capacity() => {
                (State::Blocked, Attention::Advised)
            }
            Reason::Quota
            | Reason::MaxExecutors
            | Reason::NamespaceGone
            | Reason::NotPermitted
            | Reason::PermissionDenied
            | Reason::OwnerMissing
            | Reason::PriorityClassMissing
            | Reason::RuntimeClassMissing
            | Reason::LabelsChanged
            | Reason::ClaimRejected
            | Reason::MaxExecutorHours
            | Reason::MaxCost
            | Reason::IdsExhausted
            | Reason::Halted => (State::Blocked, Attention::Required),
            Reason::Unreachable
            | Reason::ServerErrors
            | Reason::ServerNotReady
            | Reason::WebhookFailing
            | Reason::NoCapacity => (State::Blocked, Attention::Advised),
            Reason::Excess if self.excess_waits_for_engine(executors) => {
                (State::Waiting, Attention::Advised)
            }
            Reason::WaitingForTasks
            | Reason::MaxDraining
            | Reason::RolloutPaused
            | Reason::StateUnknown
            | Reason::Unknown => (State::Waiting, Attention::Advised),
            Reason::WarmingUp => (State::WarmingUp, Attention::None),
            Reason::NoDesired
            | Reason::NoLease
            | Reason::NotSynced
            | Reason::Suspended
            | Reason::Idle
            | Reason::Throttled
            | Reason::Ramp
            | Reason::PendingCap
            | Reason::GateWindow
            | Reason::FleetPendingCap
            | Reason::WaitingForTermination
            | Reason::WaitingForClaim
            | Reason::WaitingForAnswer
            | Reason::WaitingForSchedule
            | Reason::Starting
            | Reason::WaitingForRegistration
            | Reason::PodNotReady
            | Reason::Excess
            | Reason::Terminating
            | Reason::Updating => (State::Progressing, Attention::None),
        }
    }

    fn condition(&self, reason: Reason, unfilled: Unfilled, now: Time) -> Condition {
        let (state, action) = self.assess(reason, unfilled.executors);
        let mut condition = Condition::new(Subject::Reason(reason), state, action);
        condition.executors = unfilled.executors;
        condition.wait = match reason {
            Reason::BackingOff if self.has_backoff() => self.next_probe(unfilled.until, now),
            Reason::Excess if state == State::Waiting => Some(Wait::Unlimited),
            _ => unfilled.until.map(Wait::Retry),
        };
        waits::add_deadline(&mut condition, self.controller, self.name, now);
        condition
    }

    /// Returns the wait for the next probe, which a rate limit may extend to `delayed_until`.
    fn next_probe(&self, delayed_until: Option<Time>, now: Time) -> Option<Wait> {
        let (config, snapshot) = (self.controller.config(), self.controller.snapshot());
        let backoff = self.state.startup.backoff.filter(|it| it.probe.is_none())?;
        let due = Some(backoff.due(&config.failing)).filter(|at| *at > now);
        let due = due.or(delayed_until);
        (due.filter(|_| !snapshot.budget.forbids_creates(config))).map(Wait::Retry)
    }
}

/// Returns the group's own conditions, without those that the fleet's `restrictions` already explain.
pub(super) fn conditions(
    controller: &Controller,
    name: &Group,
    restrictions: &[Condition],
    facts: &[Fact],
    now: Time,
) -> Vec<Condition> {
    let group = GroupView::new(controller, name).filter(|_| !controller.shutdown.is_finished());
    let Some(group) = group else {
        return Vec::new();
    };
    let is_explained = |reason: Reason| {
        restrictions.iter().any(|it| match it.subject {
            Subject::LeaseHeld => reason == Reason::NoLease,
            Subject::Halted { .. } | Subject::ShuttingDown(_) => reason == Reason::Halted,
            _ => it.subject == Subject::Reason(reason),
        })
    };
    let reasons = &group.status.reasons;
    let setbacks = group.setbacks().filter(|it| !reasons.contains_key(it));
    let all = reasons.iter().map(|(reason, it)| (*reason, *it));
    let all = all.chain(setbacks.map(|reason| (reason, Unfilled::default())));
    let all = all.filter(|(reason, _)| !is_explained(*reason));
    let mut conditions = Vec::from_iter(all.map(|(reason, it)| group.condition(reason, it, now)));
    let replaced = group.outdated().max(group.status.rolling);
    if replaced > 0 && !reasons.contains_key(&Reason::RolloutPaused) {
        conditions.push(Condition {
            executors: replaced,
            ..Condition::new(Subject::RollingOut, State::Progressing, Attention::None)
        });
    }
    if group.keeps_failing(now) {
        let subject = Subject::KeepsFailing;
        conditions.push(Condition::new(subject, State::Degraded, Attention::Advised));
    }
    if let Some(wait) = facts.iter().find_map(|it| pool_wait(it, name)) {
        // An executor cannot register before it has been hired.
        conditions.retain_mut(|it| {
            let is_affected = it.subject == Subject::Reason(Reason::WaitingForRegistration);
            it.executors = it
                .executors
                .saturating_sub(wait.executors * u64::from(is_affected));
            !is_affected || it.executors > 0
        });
        conditions.push(wait);
    }
    for condition in &mut conditions {
        condition.group = Some(name.clone());
    }
    conditions
}

fn pool_wait(fact: &Fact, name: &Group) -> Option<Condition> {
    let Fact::PoolWait {
        group,
        executors,
        has_timed_out,
        ..
    } = fact
    else {
        return None;
    };
    let (state, action) = match has_timed_out {
        true => (State::Blocked, Attention::Required),
        false => (State::Waiting, Attention::Advised),
    };
    (group == name).then(|| Condition {
        executors: *executors,
        wait: Some(Wait::Unlimited),
        ..Condition::new(Subject::Fact(fact.clone()), state, action)
    })
}

/// Returns the group's counts, and adds them to `totals`.
pub(super) fn counts(controller: &Controller, name: &Group, totals: &mut Counts) -> Counts {
    let Some(group) = GroupView::new(controller, name) else {
        return Counts::default();
    };
    let (desired, ready) = (group.status.target, group.status.serving);
    let counts = Counts {
        desired,
        ready: ready.min(desired),
        surplus: ready.saturating_sub(desired),
        outdated: group.outdated(),
        leaving: group.state.tally.stopping.into(),
    };
    totals.desired += counts.desired;
    totals.ready += counts.ready;
    totals.surplus += counts.surplus;
    totals.outdated += counts.outdated;
    totals.leaving += counts.leaving;
    counts
}

/// Returns the group's last failure, unless that has stopped counting.
pub(super) fn last_failure(controller: &Controller, name: &Group) -> Option<Arc<LastFailure>> {
    let state = controller.snapshot().groups.get(name)?;
    let counts = state.failures > 0 || state.startup.backoff.is_some();
    state.startup.last_failure.clone().filter(|_| counts)
}
