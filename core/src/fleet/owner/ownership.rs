//! Gives the executors their lifetime in the way that the cluster supports, and reports failures.

use super::{
    binding::TimerBinding,
    delegated::DelegatedBinding,
    port::{Lifetime, LifetimeError, OwnerReference, Response},
    repair::CurrentOwner,
};
use crate::{
    fleet::command::{CommandId, Outbox, Warning},
    observed::{Denial, Refusal},
    plan::Problem,
    types::{Span, Time},
    verdict::Fact,
};
use serde::Serialize;
use std::mem::{Discriminant, discriminant};

/// A problem that a retry overcomes within this time is not reported.
const REPORT_AFTER: Span = Span::seconds(5);

/// How a cluster ties executors to their driver.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum OwnerSupport {
    /// The cluster has no owners.
    #[default]
    None,
    /// The cluster enforces the lifetime itself.
    Delegated,
    /// The cluster has Jobs, Leases and a garbage collector.
    Timers {
        /// Whether the fleet's Lease is in the cluster, and not in a file.
        has_lease_object: bool,
    },
}

#[derive(Clone, Debug)]
enum Binder {
    None,
    Delegated(Box<DelegatedBinding>),
    Timers(Box<TimerBinding>),
}

/// Nothing is due before `wake_at`, unless one of the other values changes.
#[derive(Clone, Copy, Debug)]
struct Idle {
    holds_lease: bool,
    is_acting: bool,
    wake_at: Option<Time>,
}

#[derive(Clone, Debug)]
pub(in crate::fleet) struct Ownership {
    binder: Binder,
    lifetime: Lifetime,
    /// The owner that the binder has chosen last. A recreated one may have replaced it since.
    chosen: Option<OwnerReference>,
    current: CurrentOwner,
    /// Whether the controller has been notified of an acquisition.
    has_started: bool,
    /// The kind of the current problem, and when to report it, unless that has been done.
    problem: Option<(Discriminant<Warning>, Option<Time>)>,
    /// Whether a problem has been reported, and its end has not.
    awaits_recovery: bool,
    /// The result of the latest run, until something changes. Most events concern only executors.
    idle: Option<Idle>,
}

impl Ownership {
    pub fn new(support: OwnerSupport, lifetime: Lifetime) -> Self {
        let binder = match support {
            OwnerSupport::None => Binder::None,
            OwnerSupport::Delegated => Binder::Delegated(Box::default()),
            OwnerSupport::Timers { has_lease_object } => {
                Binder::Timers(Box::new(TimerBinding::new(has_lease_object)))
            }
        };
        let mut current = CurrentOwner::default();
        if let Lifetime::Owner(owner) = &lifetime {
            current.reference = Some(owner.clone());
        }
        Self {
            binder,
            lifetime,
            chosen: current.reference.clone(),
            current,
            has_started: false,
            problem: None,
            awaits_recovery: false,
            idle: None,
        }
    }

    pub fn owner(&self) -> Option<&OwnerReference> {
        self.current.reference.as_ref()
    }

    pub fn set_lifetime(&mut self, lifetime: Lifetime) {
        if self.lifetime == lifetime {
            return;
        }
        (self.lifetime, self.idle) = (lifetime, None);
        match &mut self.binder {
            Binder::None => {}
            Binder::Delegated(binding) => binding.on_new_lifetime(),
            Binder::Timers(binding) => binding.on_new_lifetime(),
        }
    }

    /// Handles an acquisition. If the anchor has no timer by `wait_until`, it does without.
    pub fn begin_incarnation(&mut self, wait_until: Time) {
        self.idle = None;
        match &mut self.binder {
            Binder::None => {}
            Binder::Delegated(binding) => binding.begin_incarnation(),
            Binder::Timers(binding) => binding.begin_incarnation(wait_until),
        }
    }

    fn timers(&self) -> Option<&TimerBinding> {
        match &self.binder {
            Binder::Timers(binding) => Some(binding),
            _ => None,
        }
    }

    fn timers_mut(&mut self) -> Option<&mut TimerBinding> {
        match &mut self.binder {
            Binder::Timers(binding) => Some(binding),
            _ => None,
        }
    }

    pub fn on_started(&mut self) {
        (self.has_started, self.idle) = (true, None);
    }

    pub fn on_superseded(&mut self) {
        self.idle = None;
        if let Some(binding) = self.timers_mut() {
            binding.expiry.on_superseded();
        }
    }

    pub fn on_ownerless(&mut self) {
        self.idle = None;
        self.current.on_ownerless();
    }

    pub fn on_foreign_delete(&mut self, now: Time) {
        self.idle = None;
        if !matches!(self.binder, Binder::None) {
            self.current.on_foreign_delete(now);
        }
    }

    /// Notes that the watch has shown a new pod of an earlier incarnation.
    pub fn on_late_pod(&mut self) {
        self.idle = None;
        if let Some(binding) = self.timers_mut() {
            binding.on_late_pod();
        }
    }

    /// `pod_owners` are the pods that are the only owners of listed executors.
    pub fn on_list(
        &mut self,
        has_pods: bool,
        pod_owners: Vec<OwnerReference>,
        outbox: &mut Outbox,
    ) {
        self.idle = None;
        if let Some(binding) = self.timers_mut() {
            binding.on_list(pod_owners);
        }
        if !matches!(self.binder, Binder::None) {
            self.current.on_list(has_pods, outbox);
        }
    }

    pub fn on_response(
        &mut self,
        now: Time,
        (id, response): (CommandId, Response),
        is_acting: bool,
        outbox: &mut Outbox,
    ) {
        self.idle = None;
        let was_missing = self.current.is_missing;
        self.current.on_response(id, &response, is_acting, outbox);
        match &mut self.binder {
            Binder::None => {}
            Binder::Delegated(binding) => binding.on_response(now, id, response),
            Binder::Timers(binding) => {
                if self.current.is_missing && !was_missing {
                    binding.expiry.check_anchor();
                }
                let state = (&self.lifetime, self.has_started);
                binding.on_response(now, (id, response), state, outbox);
            }
        }
    }

    pub fn run(&mut self, now: Time, holds_lease: bool, is_acting: bool, outbox: &mut Outbox) {
        let is_idle = self.idle.is_some_and(|it| {
            (it.holds_lease, it.is_acting) == (holds_lease, is_acting)
                && it.wake_at.is_none_or(|at| now < at)
        });
        if !is_idle {
            self.decide(now, holds_lease, is_acting, outbox);
            self.idle = Some(Idle {
                holds_lease,
                is_acting,
                wake_at: self.next_deadline(now, holds_lease, is_acting),
            });
        }
    }

    pub fn wake_at(&self) -> Option<Time> {
        self.idle.map_or(Some(Time(0)), |it| it.wake_at)
    }

    fn decide(&mut self, now: Time, holds_lease: bool, is_acting: bool, outbox: &mut Outbox) {
        let chosen = match (&self.lifetime, &self.binder) {
            (Lifetime::Owner(owner), _) => Some(Some(owner.clone())),
            (Lifetime::Driver, Binder::Delegated(binding)) => binding.owner(),
            (Lifetime::Driver, Binder::Timers(binding)) => Some(binding.current_owner()),
            _ => Some(None),
        };
        if let Some(chosen) = chosen.filter(|it| *it != self.chosen) {
            self.current.set(chosen.clone(), outbox);
            self.chosen = chosen;
        }
        self.current.run(now, is_acting, outbox);
        if let Some(binding) = self.timers_mut()
            && binding.expiry.overdue_at().is_some_and(|at| at <= now)
        {
            binding.expiry.report_expiry(now, outbox);
        }
        if !holds_lease {
            return;
        }
        match &mut self.binder {
            Binder::None => {}
            Binder::Delegated(binding) => binding.run(now, &self.lifetime, outbox),
            Binder::Timers(binding) => binding.run(now, &self.lifetime, outbox),
        }
        self.report(now, outbox);
    }

    fn warning(&self, now: Time) -> Option<Warning> {
        match &self.binder {
            _ if self.lifetime == Lifetime::Ended => None,
            Binder::None => None,
            Binder::Delegated(binding) => binding.warning(),
            Binder::Timers(binding) => binding.warning(now, &self.lifetime),
        }
    }

    fn has_lifetime(&self, now: Time) -> bool {
        match (&self.lifetime, self.timers()) {
            (Lifetime::Ended, _) => false,
            (_, Some(binding)) if binding.needs_timer(&self.lifetime) => binding.expiry.has_timer(),
            _ => self.is_settled(now),
        }
    }

    fn report(&mut self, now: Time, outbox: &mut Outbox) {
        let Some(warning) = self.warning(now) else {
            let is_reported = self.problem.take().is_some_and(|it| it.1.is_none());
            self.awaits_recovery |= is_reported;
            if self.has_lifetime(now) && std::mem::take(&mut self.awaits_recovery) {
                outbox.warn(Warning::LifetimeRestored);
            }
            return;
        };
        let kind = discriminant(&warning);
        let delay = match warning {
            Warning::Lifetime { .. } => Span(0),
            _ => REPORT_AFTER,
        };
        self.problem.take_if(|it| it.0 != kind);
        let (_, due) = self.problem.get_or_insert((kind, Some(now.after(delay))));
        if self.has_started && due.take_if(|at| *at <= now).is_some() {
            outbox.warn(warning);
        }
    }

    /// Reports what the driver leaves undone, because it releases the lease now.
    pub fn on_release(&mut self, now: Time, outbox: &mut Outbox) {
        self.idle = None;
        let (lifetime, warning) = (self.lifetime.clone(), self.warning(now));
        let is_reported = self.problem.is_some_and(|it| it.1.is_none());
        match self.timers_mut() {
            _ if lifetime == Lifetime::Ended => {}
            Some(binding) if binding.expiry.has_timer() => {
                binding.expiry.report_expiry(now, outbox)
            }
            _ if is_reported => {}
            _ => warning.into_iter().for_each(|it| outbox.warn(it)),
        }
    }

    fn next_deadline(&self, now: Time, holds_lease: bool, is_acting: bool) -> Option<Time> {
        let binder = match &self.binder {
            Binder::None => None,
            Binder::Delegated(binding) => binding.wake_at(now, &self.lifetime),
            Binder::Timers(binding) => binding.wake_at(now, &self.lifetime),
        };
        let report = self
            .problem
            .and_then(|it| it.1)
            .filter(|_| self.has_started);
        let with_lease = [binder, report].map(|it| it.filter(|_| holds_lease));
        let overdue = self.timers().and_then(|it| it.expiry.overdue_at());
        let others = [overdue, self.current.wake_at(is_acting)];
        with_lease.into_iter().chain(others).flatten().min()
    }

    /// Returns whether the executors have their lifetime, as far as the cluster allows it.
    pub fn is_settled(&self, now: Time) -> bool {
        match &self.binder {
            Binder::None => true,
            Binder::Delegated(binding) => binding.is_settled(&self.lifetime),
            Binder::Timers(binding) => binding.is_settled(now, &self.lifetime),
        }
    }

    /// Returns why the fleet must not start, once nothing remains to be cleaned up or `is_late`.
    pub fn fatal_refusal(&self, now: Time, is_late: bool) -> Option<&LifetimeError> {
        match &self.binder {
            _ if self.has_started => None,
            Binder::None => None,
            Binder::Delegated(binding) => binding.refusal(),
            Binder::Timers(binding) => binding
                .fatal_refusal()
                .filter(|_| is_late || self.is_settled(now)),
        }
    }

    /// Refuses a create while the owner is missing, because the garbage collector would delete the
    /// new object at once.
    pub fn refusal(&self) -> Option<Refusal> {
        let OwnerReference { kind, name, .. } = self.current.missing()?;
        let message = format!("the executors' owner, {kind} {name:?}, does not exist");
        Some(Refusal::NotPermitted(Denial::OwnerMissing, message.into()))
    }

    pub fn problems(&self) -> impl Iterator<Item = Problem> {
        let is_expiring = self.timers().is_some_and(|it| it.expiry.is_expiring());
        let expiring = is_expiring.then_some(Problem::ExecutorsExpiring);
        self.current.problems().chain(expiring)
    }

    /// Returns the problems with their deadlines, and whether a reported lack of a timer persists.
    pub fn facts(&self) -> impl Iterator<Item = Fact> {
        let problems = self.problems().map(|problem| {
            let timers = (self.timers()).filter(|_| problem == Problem::ExecutorsExpiring);
            Fact::Owner(problem, timers.and_then(|it| it.expiry.deleted_at()))
        });
        let is_reported = self.problem.is_some_and(|(_, due)| due.is_none());
        problems.chain(is_reported.then_some(Fact::NoTimer))
    }
}
