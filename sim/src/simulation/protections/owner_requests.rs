//! Sends a process's requests for the executors' owner, with their faults (LIVE-3).

use crate::{
    simulation::{
        Simulation,
        network::{ScheduledEvent, failure_for, is_applied},
    },
    test_case::{DriverPlace, RequestFault, Verb},
};
use evenkeel::fake::Subject;
use evenkeel::{
    api::pod::OwnerReference,
    core::{
        Span,
        fleet::{CommandId, DriverPod, Event, ExpiryRequest, Request, Response},
        input::Failure,
    },
};

/// A request on its way to the API server.
pub(in crate::simulation) struct OwnerCall {
    process: u32,
    id: CommandId,
    request: Request,
    fault: Option<RequestFault>,
    /// Whether the sender no longer waits for the response.
    is_late: bool,
}

impl Simulation {
    pub(in crate::simulation) fn send_owner_request(
        &mut self,
        process: u32,
        id: CommandId,
        request: Request,
    ) {
        self.count_owner_request(process, &request);
        let fault = match request {
            // The adapter knows this from the Lease's latest response.
            Request::ReadLeaseOwner => None,
            _ => self.next_fault(Verb::Lease),
        };
        let subject = match &request {
            Request::Expiry(ExpiryRequest::WriteAnchor(..)) => Some(Subject::Anchors),
            Request::Expiry(ExpiryRequest::CreateTimer(_) | ExpiryRequest::ExtendTimer(..)) => {
                Some(Subject::Jobs)
            }
            _ => None,
        };
        let delay = Span(self.delays(fault).0.0 + self.admission_delay(subject).0);
        let (now, timeout) = (self.world.now(), self.setup.config.growing.request_timeout);
        let is_late = delay >= timeout || matches!(fault, Some(RequestFault::LandsLate(_)));
        if is_late {
            let event = Box::new(Event::Owner(id, Response::Failed(Failure::TimedOut.into())));
            self.schedule(
                now.after(timeout.min(delay)),
                ScheduledEvent::Event { process, event },
            );
        }
        if fault.is_some() || is_late || self.is_network_down() {
            self.on_owner_request_disturbed(process, &request);
        }
        let mut call = |delay, is_late| {
            let request = request.clone();
            let call = Box::new(OwnerCall {
                process,
                id,
                request,
                fault,
                is_late,
            });
            self.schedule(now.after(delay), ScheduledEvent::Owner(call));
        };
        call(delay, is_late);
        if let Some(RequestFault::Twice(again)) = fault {
            call(Span(delay.0 + again.0), true);
        }
    }

    pub(in crate::simulation) fn deliver_owner_request(&mut self, call: &OwnerCall) {
        let is_reached = is_applied(call.fault) && !self.is_network_down();
        let actual = is_reached.then(|| self.apply_owner_request(call.process, &call.request));
        self.sync_pod_changes();
        let response = match (failure_for(call.fault), actual) {
            (None, Some(response)) => response,
            (failure, _) => Response::Failed(failure.unwrap_or(Failure::Unreachable).into()),
        };
        if !call.is_late {
            self.on_owner_response(call.process, &call.request, &response);
            self.reply_with(call.process, Event::Owner(call.id, response));
        }
    }

    fn apply_owner_request(&mut self, process: u32, request: &Request) -> Response {
        let fleet = self.setup.fleet.clone();
        match request {
            Request::Expiry(request) => return self.world.send_for_expiry(&fleet, request),
            Request::ReadLeaseOwner => {
                return Response::Owner(self.owner_history.lease_owner.clone());
            }
            Request::ReadDriverPod => return Response::DriverPod(self.driver_pod(process)),
            Request::Exists(owner) => return Response::Exists(self.world.has_owner(&owner.uid)),
            Request::ReadOwner(owner) => return Response::Owner(self.owner_named_like(owner)),
            // The other requests come from a process that holds the lease, and the runtime cancels
            // them when it no longer does.
            _ if !self.may_write(process) => return Response::Failed(Failure::TimedOut.into()),
            Request::SetLeaseOwner(owner) => self.owner_history.lease_owner.clone_from(owner),
            Request::MoveDependents { from, to } => self.world.move_dependents(from, to.as_ref()),
            Request::Repair(owner) => self.world.restore_owner(&fleet, owner),
            Request::SetLifetime { .. } => unreachable!("the simulated cluster has timers"),
        }
        Response::Done
    }

    fn may_write(&self, serial: u32) -> bool {
        self.process(serial).is_some_and(|process| {
            let now = process.local_time(self.world.now());
            process
                .fleet
                .lease_permit()
                .is_some_and(|(_, until)| now <= until)
        })
    }

    fn driver_pod(&self, process: u32) -> Option<DriverPod> {
        let place = Some(self.setup.protections.driver).filter(|it| *it != DriverPlace::Outside)?;
        Some(DriverPod {
            reference: self.process(process)?.pod.clone(),
            can_finish: place == DriverPlace::Job,
        })
    }

    fn owner_named_like(&mut self, owner: &OwnerReference) -> Option<OwnerReference> {
        match &self.owner {
            _ if self.world.has_owner(&owner.uid) => Some(owner.clone()),
            Some(chosen) if chosen.name == owner.name => Some(chosen.clone()),
            _ => self
                .anchor()
                .map(|it| it.reference)
                .filter(|it| it.name == owner.name),
        }
    }
}
