//! LIVE-3: chooses the owner that ties the executors to their driver on Kubernetes, and moves the
//! fleet's objects from one such owner to the next.

use super::{
    expiry::{Expiry, Goal, SHORTENED},
    lane::Lane,
    port::{DriverPod, Lifetime, LifetimeError, OwnerReference, Request, Response},
};
use crate::{
    fleet::command::{CommandId, Outbox, Warning},
    input::Failure,
    types::Time,
};

#[derive(Clone, Debug, Default)]
pub(super) struct TimerBinding {
    pub expiry: Expiry,
    /// Whether there may be an anchor. A driver with a lease file avoids requests for Leases.
    may_have_anchor: bool,
    has_lease_object: bool,
    /// The driver's pod, or `None` if it has to be read first.
    pod: Option<Option<DriverPod>>,
    /// Whether the cluster has refused the anchor or the timer before the fleet started.
    refusal: Option<LifetimeError>,
    /// The owner that a driver has chosen last, or `None` if it has to be read first.
    recorded: Option<Option<OwnerReference>>,
    /// Whether that owner is a pod that may still own objects.
    has_dependents: bool,
    /// Other pods that the latest list has shown as owners, as after an earlier driver's late create.
    strays: Vec<OwnerReference>,
    /// The pod from which objects were last moved.
    previous: Option<OwnerReference>,
    /// Whether the driver lacks the permission to move objects.
    is_move_forbidden: bool,
    /// The anchor that new objects get. It stays while the anchor is read again.
    anchor: Option<OwnerReference>,
    lane: Lane,
}

impl TimerBinding {
    pub fn new(has_lease_object: bool) -> Self {
        Self {
            has_lease_object,
            ..Self::default()
        }
    }

    pub fn begin_incarnation(&mut self, wait_until: Time) {
        self.expiry.begin_incarnation(wait_until);
        self.may_have_anchor |= self.has_lease_object;
        (self.recorded, self.lane) = (None, Lane::default());
    }

    pub fn on_new_lifetime(&mut self) {
        self.expiry.on_new_goal();
        self.lane.wake();
    }

    /// Records the pods that are the only owners of listed executors.
    pub fn on_list(&mut self, owners: Vec<OwnerReference>) {
        self.strays = owners;
    }

    /// Repeats the last move, because an earlier driver's create has arrived since.
    pub fn on_late_pod(&mut self) {
        let previous = self.previous.clone();
        self.strays
            .extend(previous.filter(|it| !self.strays.contains(it)));
    }

    fn pod(&self) -> Option<OwnerReference> {
        Some(self.pod.as_ref()?.as_ref()?.reference.clone())
    }

    /// Returns the goal for the anchor, or `None` if no request for it is to be sent.
    fn goal(&self, lifetime: &Lifetime) -> Option<Goal> {
        let goal = match lifetime {
            _ if self.fatal_refusal().is_some() => return Some(Goal::Keep),
            Lifetime::Driver => match self.pod.as_ref()? {
                pod if self.refusal.is_none() && pod.as_ref().is_none_or(|it| it.can_finish) => {
                    return Some(Goal::Expire(self.pod()));
                }
                _ => Goal::Fix(self.pod()),
            },
            Lifetime::Owner(owner) => Goal::Fix(Some(owner.clone())),
            Lifetime::Unlimited => Goal::Fix(None),
            // The fleet decides itself whether its Lease remains (LIVE-4).
            Lifetime::Ended => self.recorded.as_ref()?.is_none().then_some(Goal::Remove)?,
        };
        self.may_have_anchor.then_some(goal)
    }

    /// Returns the owner of new objects, for [`Lifetime::Driver`]. They do without an anchor that is
    /// missing, and get it later.
    pub fn current_owner(&self) -> Option<OwnerReference> {
        self.owner(&Lifetime::Driver).flatten()
    }

    /// Returns the owner that this driver chooses, or `None` if it does not exist yet.
    fn owner(&self, lifetime: &Lifetime) -> Option<Option<OwnerReference>> {
        match (lifetime, self.goal(lifetime)) {
            (_, Some(Goal::Keep)) => None,
            (_, Some(Goal::Expire(_))) => self.anchor.clone().map(Some),
            (Lifetime::Driver, _) => self.pod.is_some().then(|| self.pod()),
            _ => Some(None),
        }
    }

    fn next(&self, lifetime: &Lifetime) -> Option<Request> {
        let Some(recorded) = &self.recorded else {
            return Some(Request::ReadLeaseOwner);
        };
        if *lifetime == Lifetime::Driver && self.pod.is_none() {
            return Some(Request::ReadDriverPod);
        }
        let chosen = self.owner(lifetime)?;
        let to = match lifetime {
            Lifetime::Owner(owner) => Some(owner.clone()),
            _ => chosen.clone(),
        };
        match recorded {
            // A pod owns the executors directly, so each of them has to be moved.
            Some(from)
                if self.has_dependents
                    && Some(from) != to.as_ref()
                    && *lifetime != Lifetime::Ended =>
            {
                let from = from.clone();
                Some(Request::MoveDependents { from, to })
            }
            _ if *recorded != chosen => Some(Request::SetLeaseOwner(chosen)),
            _ if *lifetime != Lifetime::Driver || self.is_move_forbidden => None,
            _ => {
                let from = self
                    .strays
                    .iter()
                    .find(|it| Some(*it) != to.as_ref())?
                    .clone();
                Some(Request::MoveDependents { from, to })
            }
        }
    }

    pub fn run(&mut self, now: Time, lifetime: &Lifetime, outbox: &mut Outbox) {
        if let Some(goal) = self.goal(lifetime) {
            self.may_have_anchor = true;
            self.expiry.run(now, &goal, outbox);
        }
        let next = self.next(lifetime).map(|request| (now, request));
        self.lane.run(now, next, outbox);
    }

    pub fn wake_at(&self, now: Time, lifetime: &Lifetime) -> Option<Time> {
        let own = self.next(lifetime).and_then(|_| self.lane.ready_at(now));
        let expiry = (self.goal(lifetime)).and_then(|goal| self.expiry.wake_at(now, &goal));
        own.into_iter().chain(expiry).min()
    }

    /// `has_started` is set once the controller has acted with an owner, or without one.
    pub fn on_response(
        &mut self,
        now: Time,
        (id, response): (CommandId, Response),
        (lifetime, has_started): (&Lifetime, bool),
        outbox: &mut Outbox,
    ) {
        if let Some((request, _)) = self.lane.take(id) {
            return self.on_own_response(now, request, response, outbox);
        }
        self.expiry.on_response(now, id, response, outbox);
        let known = self
            .anchor
            .take()
            .filter(|_| !self.expiry.is_anchor_absent());
        self.anchor = self.expiry.owner().cloned().or(known);
        let is_refusal =
            |error: &&LifetimeError| matches!(error, LifetimeError::Refused(it) if it != SHORTENED);
        let of_anchor = self.expiry.anchor_error().filter(is_refusal);
        match self.goal(lifetime) {
            Some(Goal::Expire(pod)) if !has_started && !self.expiry.has_had_timer => {
                let of_timer = self.expiry.timer_error().filter(is_refusal);
                self.refusal = of_anchor.or(of_timer).cloned();
                if let Some(refusal) = &self.refusal {
                    self.expiry.on_new_goal();
                    if pod.is_some() {
                        outbox.warn(Warning::OwnedByPod(refusal.clone()));
                    }
                }
            }
            Some(Goal::Expire(_)) | None => {}
            // A Role may be limited to the name of the fleet's Lease, and then allows no anchor.
            Some(goal) => {
                let is_absent = self.expiry.is_anchor_absent();
                let is_unused =
                    of_anchor.is_some() && !self.expiry.has_timer() && !self.is_anchored();
                if (is_absent || is_unused) && !self.expiry.is_cleaning_up(now, &goal) {
                    self.may_have_anchor = false;
                }
            }
        }
    }

    fn is_anchored(&self) -> bool {
        self.recorded.iter().flatten().any(|it| it.kind == "Lease")
    }

    fn on_own_response(
        &mut self,
        now: Time,
        request: Request,
        response: Response,
        outbox: &mut Outbox,
    ) {
        match (request, response) {
            (_, Response::DriverPod(pod)) => self.pod = Some(pod),
            (Request::ReadLeaseOwner, Response::Owner(owner))
            | (Request::SetLeaseOwner(owner), Response::Done) => {
                self.has_dependents = owner.as_ref().is_some_and(|it| it.kind == "Pod");
                self.recorded = Some(owner);
            }
            (Request::MoveDependents { from, .. }, Response::Done) => {
                self.has_dependents = false;
                self.strays.retain(|it| *it != from);
                self.previous = Some(from);
            }
            (
                Request::MoveDependents { from, .. },
                Response::Failed(LifetimeError::Failed(Failure::Forbidden)),
            ) => {
                (self.has_dependents, self.is_move_forbidden) = (false, true);
                outbox.warn(Warning::StillOwnedBy(from));
            }
            (_, response) => return self.lane.fail(now, response.into_error()),
        }
        self.lane.succeed();
    }

    /// Returns whether the executors have the lifetime, as far as the cluster allows it.
    pub fn is_settled(&self, now: Time, lifetime: &Lifetime) -> bool {
        let has_reached = |goal| match goal {
            Goal::Expire(_) => self.expiry.has_reached(&goal),
            _ => self.expiry.has_reached(&goal) && !self.expiry.is_cleaning_up(now, &goal),
        };
        self.next(lifetime).is_none() && self.goal(lifetime).is_none_or(has_reached)
    }

    /// Returns why the fleet must not start.
    pub fn fatal_refusal(&self) -> Option<&LifetimeError> {
        self.refusal.as_ref().filter(|_| self.pod().is_none())
    }

    pub fn needs_timer(&self, lifetime: &Lifetime) -> bool {
        matches!(self.goal(lifetime), Some(Goal::Expire(_)))
    }

    /// Returns what keeps the executors from having the lifetime.
    pub fn warning(&self, now: Time, lifetime: &Lifetime) -> Option<Warning> {
        let expires = self.needs_timer(lifetime);
        let is_set = self.is_settled(now, lifetime) || expires && self.expiry.has_timer();
        if !is_set {
            let error = self.expiry.anchor_error().or(self.lane.error.as_ref());
            return error.cloned().map(Warning::LifetimeNotSet);
        }
        let error = self.expiry.timer_error().filter(|_| expires);
        error.cloned().map(Warning::Detached)
    }
}
