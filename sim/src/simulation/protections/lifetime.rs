//! Checks the executors' lifetime (LIVE-3).
//!
//! A driver is *steady* once it has renewed its Lease for a while, without a fault of its other Leases.
//!
//! - **S27**: the garbage collector deletes no executor for 7 minutes after a driver was steady,
//!   whatever happens to Jobs. A steady driver also outlasts any outage of the control plane. Nothing
//!   is collected after a driver has left its executors. A timer that is shortened while the anchor
//!   cannot be written lasts only as long as its driver.
//! - **S28**: once Jobs have worked for a while, a steady driver's executors have a timer that ends
//!   within 10 minutes.
//! - **S29**: a new driver announces no executor whose owner, chosen by a driver, was already gone.
//! - **S30**: a driver that runs has warned before its executors expire.
//! - **S31**: the requests for the owner slow down, and leave no pile of timers.

use crate::{invariants::SECOND_OWNER, simulation::Simulation, test_case::DriverPlace};
use evenkeel::fake::{Admission, Subject};
use evenkeel::{
    api::{labels, pod::Pod},
    core::{
        ExecutorId, Span, Time,
        fleet::{
            Anchor, ExpiryRequest, OwnerReference, Parent, Request, Response, Timer, TimerState,
            Warning,
        },
    },
    fake::World,
};
use evenkeel_api::stored::is_ownerless;
use std::collections::{BTreeSet, VecDeque};

/// This covers the longest backoff, a request that times out, and the next attempt.
const STEADY_AFTER: Span = Span::seconds(180);
const PROTECTED_FOR: Span = Span::seconds(7 * 60);
/// How long a driver may take to get through after an outage.
const RECOVERY: Span = Span::seconds(50);
const EXPIRES_WITHIN: Span = Span::seconds(10 * 60 + 5);
/// The limit of S31, for this period and for each acquisition in it.
const MAX_REQUESTS: (Span, usize, usize) = (Span::seconds(600), 300, 60);
const MAX_TIMERS: usize = 3;

/// The history of the owner of a fleet's executors.
#[derive(Debug, Default)]
pub(in crate::simulation) struct OwnerHistory {
    /// The owner that the fleet's Lease records.
    pub lease_owner: Option<OwnerReference>,
    /// The UID of the anchor that existed when a driver was last steady.
    anchor: Option<String>,
    /// The process that wrote the Lease last, when it did, and since when it has been undisturbed.
    renewals: Option<(u32, Time, Time)>,
    steady_at: Option<Time>,
    /// The end of an outage of the control plane that began while a driver was steady.
    outage_end: Option<Time>,
    jobs_disturbed_at: Time,
    /// The process that alone keeps the executors, because it can write neither the anchor nor a Job
    /// that lasts.
    sole_keeper: Option<u32>,
    checked_at: Time,
}

/// One process's requests for its protections.
#[derive(Debug, Default)]
pub(in crate::simulation) struct DriverHistory {
    /// The pods whose owner was gone when the process started, unless it could not find that out.
    doomed: BTreeSet<String>,
    /// The timers that the process has created in its current incarnation, and not tried to delete.
    timers: BTreeSet<String>,
    /// The time of each recent request, and whether it began an incarnation.
    requests: VecDeque<(Time, bool)>,
    warned_at: Option<Time>,
    pub resumed_at: Time,
    /// When the process last ran without a shutdown, or waited for a drain.
    pub drained_at: Time,
    pub has_given_up: bool,
    pub secrets: super::secrets::SecretAttempts,
}

impl DriverHistory {
    pub fn new(world: &World) -> Self {
        let is_doomed = |pod: &&Pod| match &pod.metadata.owner_references[..] {
            // A driver has no permission to read an owner that a webhook has added.
            [owner] if owner.uid != SECOND_OWNER => {
                !world.has_owner(&owner.uid) && pod.metadata.labels.contains_key(labels::FLEET)
            }
            _ => false,
        };
        let doomed = world.pods().map(|it| &**it).filter(is_doomed);
        Self {
            doomed: doomed.map(|pod| pod.metadata.uid.clone()).collect(),
            ..Self::default()
        }
    }

    /// Records that a fault keeps the process from deleting the pods whose owner is gone.
    pub fn excuse_adoption(&mut self) {
        self.doomed.clear();
    }
}

impl Simulation {
    fn history(&mut self, serial: u32) -> Option<&mut DriverHistory> {
        let index = self.process_index(serial)?;
        Some(&mut self.processes[index].history)
    }

    fn read(&mut self, request: &ExpiryRequest) -> Response {
        self.world
            .send_for_expiry_as_other(&self.setup.fleet, request)
    }

    pub(in crate::simulation) fn anchor(&mut self) -> Option<Anchor> {
        match self.read(&ExpiryRequest::ReadAnchor) {
            Response::Anchor(anchor) => anchor,
            _ => None,
        }
    }

    fn timer(&mut self, anchor: &Anchor) -> Option<Timer> {
        match &anchor.parent {
            Parent::Timer(timer) => match self.read(&ExpiryRequest::ReadTimer(timer.clone())) {
                Response::Timer(timer) => timer,
                _ => None,
            },
            Parent::Fixed(_) => None,
        }
    }

    /// Deletes the timer as another client, which the fleet does not promise to survive.
    pub(in crate::simulation) fn delete_timer(&mut self) {
        if let Some(Parent::Timer(timer)) = self.anchor().map(|it| it.parent) {
            self.read(&ExpiryRequest::DeleteTimer(timer));
            self.end_protection();
        }
    }

    fn end_protection(&mut self) {
        let history = &mut self.owner_history;
        (history.renewals, history.steady_at, history.outage_end) = (None, None, None);
    }

    /// Deletes the pods of the drivers that no longer run.
    pub(in crate::simulation) fn delete_old_driver_pods(&mut self) {
        let is_steady = self.is_steady_now();
        let steady_since = self.world.now().before(STEADY_AFTER);
        for number in 0..self.network.driver_pods {
            let pod = super::super::process::driver_pod(number);
            if self.processes.iter().any(|it| it.pod == pod) || !self.world.has_owner(&pod.uid) {
                continue;
            }
            self.world.delete_owner(&pod.uid);
            self.note_claims_lost();
            let is_lost = |it: &&Pod| {
                it.metadata.owner_references == [pod.clone()]
                    && it.metadata.deletion_timestamp.is_none()
                    && it.metadata.creation_timestamp < Some(World::wall(steady_since))
            };
            if !is_steady {
                self.end_protection();
            } else if self.world.pods().map(|it| &**it).any(|it| is_lost(&it)) {
                self.violate(
                    "S27",
                    "executors are deleted with the pod of an earlier driver",
                );
            }
        }
    }

    fn is_steady_now(&self) -> bool {
        let recently = self
            .world
            .now()
            .before(self.setup.config.living.lease_duration);
        let (history, is_running) = (&self.owner_history, self.desired.shutdown.is_none());
        let is_alive = history.renewals.is_some_and(|(it, _, since)| {
            self.process(it).is_some() && history.steady_at >= Some(since)
        });
        is_running && is_alive && history.steady_at >= Some(recently)
    }

    pub(in crate::simulation) fn on_control_plane_down(&mut self, until: Time) {
        self.owner_history.outage_end = self.is_steady_now().then_some(until);
    }

    /// Records a fault that keeps a process from getting through for a while.
    pub(in crate::simulation) fn on_driver_disturbed(&mut self) {
        self.owner_history.outage_end = None;
    }

    /// Records that a process has written the fleet's Lease.
    pub(in crate::simulation) fn on_lease_written(&mut self, process: u32) {
        if !self.setup.protections.lifetime {
            return;
        }
        let (now, duration) = (self.world.now(), self.setup.config.living.lease_duration);
        let is_disturbed = self.world.admission(Subject::Anchors).is_some();
        let history = &mut self.owner_history;
        let streak = history
            .renewals
            .filter(|it| it.0 == process && now.since(it.1) < duration && !is_disturbed);
        let since = streak.map_or(now, |it| it.2);
        history.renewals = Some((process, now, since));
        if self.world.admission(Subject::Jobs).is_some() {
            history.jobs_disturbed_at = now;
        }
        let shortens = matches!(
            self.world.admission(Subject::Jobs),
            Some(Admission::TimeToLive(_) | Admission::MaxDeadline(_))
        );
        if shortens && is_disturbed {
            history.sole_keeper.get_or_insert(process);
        }
        if now.since(since) < STEADY_AFTER {
            return;
        }
        (history.steady_at, history.sole_keeper) = (Some(now), None);
        if now.since(history.checked_at) >= Span::seconds(20) {
            history.checked_at = now;
            self.check_timer(process);
        }
    }

    fn check_timer(&mut self, process: u32) {
        let anchor = self.anchor();
        self.owner_history.anchor = anchor.as_ref().map(|it| it.reference.uid.clone());
        let is_owned_by_pod = self.process(process).is_none_or(|it| {
            it.requests.owner.as_ref() == Some(&it.pod)
                || it.controller().desired().shutdown.is_some()
        });
        let is_calm = self.world.now().since(self.owner_history.jobs_disturbed_at) >= STEADY_AFTER;
        if self.owner.is_some() || is_owned_by_pod || !is_calm {
            return;
        }
        let timer = anchor.and_then(|it| self.timer(&it));
        let timer = timer.filter(|it| it.state == TimerState::Running);
        let ends_in = timer
            .and_then(|it| Some((it.deadline?.0 + it.time_to_live?.0).saturating_sub(it.age.0)));
        if ends_in.is_none_or(|it| Span(it) > EXPIRES_WITHIN) {
            self.violate(
                "S28",
                format!("a killed driver's executors would end after {ends_in:?} ms"),
            );
        }
    }

    pub(in crate::simulation) fn on_owners_changed(&mut self, pod: &Pod) {
        if is_ownerless(&pod.metadata) {
            self.processes
                .iter_mut()
                .for_each(|it| it.sees_ownerless = true);
        }
        if !pod
            .metadata
            .owner_references
            .iter()
            .all(|it| self.world.has_owner(&it.uid))
        {
            self.note_claims_lost();
        }
    }

    /// Checks whether the garbage collector has deleted the anchor too early.
    pub(in crate::simulation) fn check_anchor(&mut self) {
        let (now, history) = (self.world.now(), &mut self.owner_history);
        if (history.anchor.take_if(|it| !self.world.has_owner(it))).is_none() {
            return;
        }
        let (steady_at, outage_end, renewals) =
            (history.steady_at, history.outage_end, history.renewals);
        self.note_claims_lost();
        let holder = renewals.and_then(|it| self.process(it.0));
        let has_lost_keeper =
            (self.owner_history.sole_keeper).is_some_and(|it| self.process(it).is_none());
        let Some(steady_at) = steady_at.filter(|_| !self.is_ending() && !has_lost_keeper) else {
            return;
        };
        let is_silent = holder.is_some_and(|it| {
            let is_running =
                it.paused_until.is_none() && now.since(it.history.resumed_at) > RECOVERY;
            is_running && it.started < steady_at && it.history.warned_at.is_none()
        });
        if now < steady_at.after(PROTECTED_FOR)
            || outage_end.is_some_and(|it| now < it.after(RECOVERY))
        {
            let message = format!(
                "the executors expired, although a driver was steady at {} ms",
                steady_at.0
            );
            self.violate("S27", message);
        } else if is_silent && !self.lease_writes.contains_key(&None) && self.process_count == 1 {
            self.violate("S30", "the executors expired without a warning");
        }
    }

    fn is_ending(&self) -> bool {
        let shutdowns = self
            .processes
            .iter()
            .map(|it| it.controller().desired().shutdown);
        self.desired.shutdown.is_some() || shutdowns.flatten().next().is_some()
    }

    /// Checks that the executors that the newest process has left do not expire.
    pub(in crate::simulation) fn check_left_executors(&mut self) {
        let has_left = self
            .processes
            .last()
            .is_some_and(|it| it.history.has_given_up && it.history.warned_at.is_none());
        if self.setup.protections.lifetime
            && has_left
            && self.processes.len() == 1
            && self.setup.protections.driver == DriverPlace::Outside
            && self
                .owner_history
                .steady_at
                .is_some_and(|at| self.world.now().since(at) < STEADY_AFTER)
            && self
                .anchor()
                .is_some_and(|it| matches!(it.parent, Parent::Timer(_)))
        {
            self.violate("S27", "the executors that a driver has left still expire");
        }
    }

    pub(in crate::simulation) fn on_warning(&mut self, serial: u32, warning: &Warning) {
        let now = self.world.now();
        if *warning == Warning::LifetimeRestored {
            self.note("restored lifetime");
        }
        if let Some(history) = self.history(serial)
            && matches!(
                warning,
                Warning::Expiring { .. } | Warning::LifetimeNotSet(_)
            )
        {
            history.warned_at = Some(now);
        }
    }

    pub(in crate::simulation) fn check_adoption(&mut self, serial: u32, executor: ExecutorId) {
        let Some(doomed) = self
            .process(serial)
            .map(|it| &it.history.doomed)
            .filter(|it| !it.is_empty())
        else {
            return;
        };
        let pod = self.world.pod(&executor.pod_name(&self.setup.fleet));
        let is_doomed = |pod: &Pod| {
            // The garbage collector ignores a pod that has lost its references since.
            let owners = &pod.metadata.owner_references;
            !owners.is_empty() && owners.iter().all(|it| !self.world.has_owner(&it.uid))
        };
        if pod.is_some_and(|it| doomed.contains(&it.metadata.uid) && is_doomed(it)) {
            self.violate(
                "S29",
                format!("executor {executor} was adopted, although its owner is gone"),
            );
        }
    }

    pub(super) fn count_owner_request(&mut self, serial: u32, request: &Request) {
        let (now, (period, per_period, per_acquisition)) = (self.world.now(), MAX_REQUESTS);
        let Some(history) = self.history(serial) else {
            return;
        };
        let is_acquisition = *request == Request::ReadLeaseOwner;
        match request {
            Request::ReadLeaseOwner => history.timers.clear(),
            Request::Expiry(ExpiryRequest::DeleteTimer(timer)) => {
                history.timers.remove(&timer.uid);
            }
            _ => {}
        }
        history.requests.retain(|(at, _)| now.since(*at) < period);
        history.requests.push_back((now, is_acquisition));
        let acquisitions = history.requests.iter().filter(|it| it.1).count();
        let count = history.requests.len();
        if count > per_period + per_acquisition * acquisitions {
            self.violate(
                "S31",
                format!("{count} requests for the owner in 10 minutes"),
            );
        }
    }

    pub(super) fn on_owner_request_disturbed(&mut self, serial: u32, request: &Request) {
        let (now, history) = (self.world.now(), &mut self.owner_history);
        use ExpiryRequest::{CreateTimer, DeleteTimer, ExtendTimer, ReadTimer};
        match request {
            Request::Expiry(CreateTimer(_) | ReadTimer(_) | ExtendTimer(..) | DeleteTimer(_)) => {
                history.jobs_disturbed_at = now
            }
            _ => {
                history.renewals.iter_mut().for_each(|it| it.2 = now);
                history.outage_end = None;
            }
        }
        if let (Request::Exists(_), Some(history)) = (request, self.history(serial)) {
            history.excuse_adoption();
        }
    }

    pub(super) fn on_owner_response(
        &mut self,
        serial: u32,
        request: &Request,
        response: &Response,
    ) {
        if let Response::Failed(_) = response {
            self.on_owner_request_disturbed(serial, request);
        }
        let Some(history) = self.history(serial) else {
            return;
        };
        match (request, response) {
            (Request::Expiry(ExpiryRequest::CreateTimer(_)), Response::Timer(Some(timer))) => {
                history.timers.insert(timer.reference.uid.clone());
            }
            (Request::Expiry(ExpiryRequest::ReadTimer(timer)), Response::Timer(None)) => {
                history.timers.remove(&timer.uid);
            }
            _ => {}
        }
        if history.timers.len() > MAX_TIMERS {
            self.violate("S31", "timers pile up");
        }
    }
}
