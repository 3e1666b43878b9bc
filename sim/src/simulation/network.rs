//! Simulates the requests and responses between a controller process and the API server, including
//! their faults.

use super::{Simulation, fleet::Deleter, inject::CrashPoint, protections::OwnerCall};
use crate::{
    invariants::Fact,
    test_case::{RequestFault, Verb},
};
use evenkeel::{
    core::{
        RequestId, Revision, Span, Time,
        fleet::{CommandId, Event, Write},
        input::Failure,
        observed::{Input, Outcome, Refusal},
        output::{Action, LeaseOperation, Why},
    },
    fake::{Admission, Subject},
    port::{Lease, LeaseError, LeaseRequest, ListParams, Request},
};
use evenkeel_runtime::{LeaseStep, always_ours};
use std::collections::VecDeque;

/// The active network and API server faults. Each `Time` is the end of its fault.
#[derive(Debug, Default)]
pub(super) struct Network {
    /// Faults to inject into upcoming requests, in order.
    pub queued_faults: VecDeque<(Verb, RequestFault)>,
    /// Percentage of requests that fail, and the time at which that ends.
    pub storm: Option<(u8, Time)>,
    pub watch_slow: Option<(Span, Time)>,
    pub watch_shuffle: Option<(Span, Time)>,
    pub watch_coalesce: Option<Time>,
    pub lag: Option<(Span, Time)>,
    pub namespace_terminating_until: Option<Time>,
    /// Time until which admission control rejects creates.
    pub rejects_until: Time,
    /// Delay of the desired state for controllers that start before the given time.
    pub engine_delay: Option<(Span, Time)>,
    /// Time until which the API server is unreachable.
    pub outage_until: Option<Time>,
    /// Number of revisions by which the next list is out of date.
    pub list_stale: Option<u32>,
    /// Percentage of pods that the next list omits.
    pub list_partial: Option<u8>,
    /// Whether watch events are kept, because a fault may replay them.
    pub keep_watch_history: bool,
    /// Counter that names the driver's pod. It increases when a process starts in a new pod.
    pub driver_pods: u32,
}

/// An entry in the simulation's event queue.
pub(super) enum ScheduledEvent {
    /// A write reaches the API server.
    Write(Box<InFlightWrite>),
    /// A list request reaches the API server.
    List {
        process: u32,
        request: RequestId,
        options: ListParams,
        requested_at: Time,
        fault: Option<RequestFault>,
    },
    /// A watch request reaches the API server.
    Watch {
        process: u32,
        request: RequestId,
        from: Revision,
        fault: Option<RequestFault>,
    },
    /// A lease request reaches the API server.
    Lease {
        process: u32,
        request: LeaseRequest,
        fault: Option<RequestFault>,
    },
    /// The response to a lease request reaches the process.
    LeaseResponse {
        process: u32,
        response: Result<Option<Lease>, LeaseError>,
    },
    /// A request for the executors' owner reaches the API server.
    Owner(Box<OwnerCall>),
    /// An event reaches a process.
    Event { process: u32, event: Box<Event> },
    /// An input from the engine reaches the controller that is current at that time.
    EngineInput(Box<Input>),
    /// An engine timer fires.
    Timer(u64),
    /// A paused process resumes.
    Resume(u32),
    /// A new process starts.
    Start { in_new_pod: bool },
    /// The timer of an injected fault expires.
    FaultTimer(super::inject::FaultTimer),
    /// A message of a Fleet arrives.
    Fleet(Box<super::fleet::Message>),
}

/// A write request on its way to the API server.
#[derive(Clone)]
pub(super) struct InFlightWrite {
    pub process: u32,
    pub id: CommandId,
    /// The controller's action and its rule, unless the write serves a protection.
    pub action: Option<(Action, Why)>,
    pub request: Request,
    pub fault: Option<RequestFault>,
    /// Whether the sender gets a timeout instead of this write's response. Also set for duplicates,
    /// whose response is dropped.
    pub timed_out: bool,
    /// Whether this is a duplicate of a request that has already arrived.
    pub is_duplicate: bool,
    /// UID of the owner that the created object is expected to have.
    pub owner: Option<String>,
}

impl ScheduledEvent {
    /// Returns whether this event still happens after the process `dead` has died.
    pub fn outlives(&self, dead: u32) -> bool {
        match self {
            // A write that was already sent arrives even if its sender is dead.
            Self::Write(_)
            | Self::Owner(_)
            | Self::EngineInput(_)
            | Self::Timer(_)
            | Self::Start { .. }
            | Self::Fleet(_)
            | Self::FaultTimer(_) => true,
            Self::Lease {
                process, request, ..
            } => *process != dead || !matches!(request, LeaseRequest::Get),
            Self::List { process, .. }
            | Self::Watch { process, .. }
            | Self::LeaseResponse { process, .. }
            | Self::Event { process, .. }
            | Self::Resume(process) => *process != dead,
        }
    }
}

impl Simulation {
    /// Takes the fault to inject into the next request with this verb, if any.
    pub(super) fn next_fault(&mut self, verb: Verb) -> Option<RequestFault> {
        let queued_faults = &mut self.network.queued_faults;
        if let Some(index) = queued_faults
            .iter()
            .position(|(queued_verb, _)| *queued_verb == verb)
        {
            return queued_faults.remove(index).map(|(_, fault)| fault);
        }
        if verb == Verb::Create && self.world.now() < self.network.rejects_until {
            return Some(RequestFault::Forbidden);
        }
        let (percent, until) = self.network.storm?;
        if self.world.now() >= until || self.rng.u8(0..100) >= percent {
            return None;
        }
        Some(match self.rng.u8(0..8) {
            0 => RequestFault::ReplyLost,
            1 => RequestFault::RequestLost,
            2 => RequestFault::ServerError(500),
            3 => RequestFault::ServerErrorAfter(504),
            4 => RequestFault::Throttled(Some(1000)),
            5 => RequestFault::NotSent,
            6 => RequestFault::Slow(Span(self.rng.u64(100..20_000))),
            _ => RequestFault::ServerError(503),
        })
    }

    /// Returns the delay of a request and the delay of its response.
    pub(super) fn delays(&mut self, fault: Option<RequestFault>) -> (Span, Span) {
        let (request_delay, response_delay) = self.world.latency();
        match fault {
            Some(RequestFault::LandsLate(extra) | RequestFault::Slow(extra)) => {
                (Span(request_delay.0 + extra.0), response_delay)
            }
            _ => (request_delay, response_delay),
        }
    }

    /// Schedules the delivery of a response to a process, after the network latency.
    pub(super) fn reply(&mut self, process: u32, input: Input) {
        self.reply_with(process, input.into());
    }

    pub(super) fn reply_with(&mut self, process: u32, event: Event) {
        let (_, response_delay) = self.world.latency();
        let (at, event) = (self.world.now().after(response_delay), Box::new(event));
        self.schedule(at, ScheduledEvent::Event { process, event });
    }

    /// Returns the time that admission control adds to a create or an update.
    pub(super) fn admission_delay(&self, subject: Option<Subject>) -> Span {
        match subject.and_then(|it| self.world.admission(it)) {
            Some(Admission::Slow(delay)) => delay,
            _ => Span(0),
        }
    }

    /// Builds and sends the request for a write of the process at `index`.
    pub(super) fn send_write(&mut self, index: usize, at: Time, id: CommandId, write: Write) {
        let (now, sender) = (self.world.now(), &self.processes[index]);
        let (process, owner) = (
            sender.serial,
            sender.requests.owner.as_ref().map(|it| it.uid.clone()),
        );
        let context = (sender.controller(), &sender.credentials);
        let request = sender.requests.for_write(&write, context, |_, _, extras| {
            extras.protect_from_autoscalers = self.setup.protections.annotations;
            Ok(())
        });
        let refuse = |refusal| Event::Written(id, Outcome::Refused(refusal));
        let (mut request, action) = match (request, write) {
            (Err(refusal), _) => return self.reply_with(process, refuse(refusal)),
            (_, Write::Action(write)) if at > write.not_after => {
                return self.reply_with(process, refuse(Refusal::TooLate));
            }
            (Ok(request), Write::Action(write)) => {
                let action = write.id;
                self.observe(&Fact::RequestSent {
                    process,
                    at,
                    action,
                });
                (request, Some((write.action, write.why)))
            }
            (Ok(request), _) => (request, None),
        };
        if let (Request::Create { manifest, .. }, Some(_)) = (&mut request, &self.fleet) {
            self.complete_pod(process, manifest);
        }
        let (verb, subject) = match request {
            Request::Create { .. } => (Verb::Create, Some(Subject::Pods)),
            Request::CreateSecret { .. } => (Verb::Claim, Some(Subject::Secrets)),
            Request::CreateClaim { .. } | Request::DeleteClaim { .. } => (Verb::Claim, None),
            Request::Delete { .. } => (Verb::Delete, None),
            _ => (Verb::Patch, Some(Subject::Pods)),
        };
        let fault = self.next_fault(verb);
        let is_unsent = fault == Some(RequestFault::NotSent) || self.is_network_down();
        if verb == Verb::Delete && action.is_none() && (fault.is_some() || is_unsent) {
            self.processes[index].history.excuse_adoption();
        }
        if is_unsent {
            return self.reply_with(
                process,
                refuse(Refusal::NotSent(Failure::Unreachable.into())),
            );
        }
        let request_delay = Span(self.delays(fault).0.0 + self.admission_delay(subject).0);
        // The runtime always reports an outcome by the request timeout, even if that outcome is
        // `Unclear`.
        let timeout = self.setup.config.growing.request_timeout;
        let timed_out = request_delay >= timeout;
        if timed_out {
            let event = Box::new(Event::Written(
                id,
                Outcome::Unclear(Failure::TimedOut.into()),
            ));
            self.schedule(now.after(timeout), ScheduledEvent::Event { process, event });
        }
        let write = InFlightWrite {
            process,
            id,
            action,
            request,
            fault,
            timed_out,
            is_duplicate: false,
            owner,
        };
        self.schedule(
            now.after(request_delay),
            ScheduledEvent::Write(Box::new(write)),
        );
    }

    pub(super) fn is_network_down(&self) -> bool {
        self.network
            .outage_until
            .is_some_and(|until| self.world.now() < until)
    }

    /// Handles a write that reaches the API server, and crashes the sender if the write triggers a
    /// pending crash.
    fn deliver_write(&mut self, write: InFlightWrite) {
        let crash = self.crash_point(&write);
        if crash == Some(CrashPoint::Before) {
            return self.crash_on_write();
        }
        let outcome = self.apply_with_fault(&write);
        if crash.is_some() {
            return self.crash_on_write();
        }
        if !write.timed_out {
            self.reply_with(write.process, Event::Written(write.id, outcome));
        }
    }

    /// Processes a write according to its injected fault, and returns the outcome that the sender
    /// sees.
    fn apply_with_fault(&mut self, write: &InFlightWrite) -> Outcome {
        let refused = |refusal| Outcome::Refused(refusal);
        let is_create = matches!(
            write.request,
            Request::Create { .. } | Request::CreateClaim { .. }
        );
        if is_create
            && self
                .network
                .namespace_terminating_until
                .is_some_and(|until| self.world.now() < until)
        {
            return refused(Refusal::NamespaceGone);
        }
        match write.fault {
            Some(RequestFault::RequestLost) => Outcome::Unclear(Failure::Unreachable.into()),
            Some(RequestFault::ServerError(code)) => Outcome::Unclear(Failure::Server(code).into()),
            Some(RequestFault::Throttled(retry_after_ms)) => {
                refused(Refusal::Throttled { retry_after_ms })
            }
            Some(RequestFault::Invalid) => refused(Refusal::Invalid("injected fault".into())),
            Some(RequestFault::Forbidden) => refused(Refusal::Forbidden("injected fault".into())),
            Some(RequestFault::QuotaRace) => refused(Refusal::QuotaRace),
            Some(RequestFault::Unauthorized) => refused(Refusal::Unauthorized),
            Some(RequestFault::ReplyLost) => {
                self.apply_write(write);
                Outcome::Unclear(Failure::Unreachable.into())
            }
            Some(RequestFault::ServerErrorAfter(code)) => {
                self.apply_write(write);
                Outcome::Unclear(Failure::Server(code).into())
            }
            Some(RequestFault::Twice(delay)) if !write.is_duplicate => {
                let duplicate = InFlightWrite {
                    fault: None,
                    timed_out: true,
                    is_duplicate: true,
                    ..write.clone()
                };
                let at = self.world.now().after(delay);
                self.schedule(at, ScheduledEvent::Write(Box::new(duplicate)));
                self.apply_write(write)
            }
            _ => self.apply_write(write),
        }
    }

    /// Executes a write against the fake cluster, and returns its actual outcome.
    fn apply_write(&mut self, write: &InFlightWrite) -> Outcome {
        let fleet = self.setup.fleet.clone();
        let outcome = match &write.request {
            Request::CreateSecret { name, owners, .. } => self.create_secret(name, owners),
            request => self.world.submit(&fleet, request),
        };
        match (&write.action, &write.request, &outcome) {
            (Some((action, rule)), ..) => self.observe_action(write, (action, *rule), &outcome),
            (None, Request::Delete { .. }, Outcome::Refused(_) | Outcome::Unclear(_)) => {
                if let Some(index) = self.process_index(write.process) {
                    self.processes[index].history.excuse_adoption();
                }
            }
            _ => {}
        }
        self.sync_pod_changes();
        outcome
    }

    fn observe_action(
        &mut self,
        write: &InFlightWrite,
        (action, rule): (&Action, Why),
        outcome: &Outcome,
    ) {
        if matches!(outcome, Outcome::Done { .. }) {
            let verb = crate::invariants::executor::verb(action);
            *self.report.effects.entry(verb).or_default() += 1;
            self.observe_created(write, action);
        }
        self.observe(&Fact::RequestArrived {
            process: write.process,
            action,
            rule,
            outcome,
            late: write.is_duplicate || write.timed_out,
        });
        match (action, outcome) {
            _ if self.fleet.is_none() => {}
            (Action::Create { executor, .. }, Outcome::Done { uid: Some(uid), .. }) => {
                self.on_pod_created(write.process, *executor, uid.clone());
            }
            (Action::Delete { executor, .. }, Outcome::Done { .. }) => {
                self.check_delete(*executor, Deleter::Controller(write.process));
            }
            _ => {}
        }
        if let (Action::Delete { executor, .. }, Outcome::Done { .. }) = (action, outcome) {
            self.call_engine(|engine, ctx| engine.deleted(*executor, rule, ctx));
        }
    }

    /// If the write created a pod, reports that pod to the checker.
    fn observe_created(&mut self, write: &InFlightWrite, action: &Action) {
        let Request::Create { name, manifest } = &write.request else {
            return;
        };
        self.await_secret(write.process, name, manifest);
        if let (Some(checker), Some(pod)) = (&mut self.checker, self.world.pod(name)) {
            checker.observe(
                self.world.now(),
                &Fact::ObjectCreated {
                    action,
                    metadata: &pod.metadata,
                    owner: write.owner.as_deref(),
                },
            );
        }
    }

    pub(super) fn begin_lease(&mut self, serial: u32, request: LeaseOperation) {
        let Some(index) = self.process_index(serial) else {
            return;
        };
        if !self.setup.lease {
            return self.reply(serial, Input::Lease(always_ours(&request)));
        }
        let now = self.world.now();
        let process = &mut self.processes[index];
        process.history.has_given_up = request == LeaseOperation::GiveUp;
        let (local, wall) = (process.local_time(now), process.wall_time(now));
        let step = process.keeper.begin(local, wall, request);
        self.lease_step(serial, step);
    }

    fn lease_step(&mut self, process: u32, step: LeaseStep) {
        match step {
            LeaseStep::Done(result) => {
                if let Some(index) = self.process_index(process) {
                    self.reply(process, self.processes[index].keeper.to_input(result));
                }
            }
            LeaseStep::Send(request) => {
                let fault = self.next_fault(Verb::Lease);
                let (request_delay, _) = self.delays(fault);
                let at = self.world.now().after(request_delay);
                self.schedule(
                    at,
                    ScheduledEvent::Lease {
                        process,
                        request,
                        fault,
                    },
                );
            }
        }
    }

    fn deliver_lease_request(
        &mut self,
        process: u32,
        request: &LeaseRequest,
        fault: Option<RequestFault>,
    ) {
        let fleet = self.setup.fleet.clone();
        let is_down = self.is_network_down();
        let actual = (is_applied(fault) && !is_down).then(|| self.world.lease(&fleet, request));
        if !matches!(request, LeaseRequest::Get) && matches!(actual, Some(Ok(_))) {
            self.lease_writes.insert(Some(process), self.world.now());
            self.on_lease_written(process);
        }
        let response = match (failure_for(fault), actual) {
            (None, Some(response)) => response,
            (failed, _) => Err(LeaseError::Failed(failed.unwrap_or(Failure::Unreachable))),
        };
        let (_, response_delay) = self.world.latency();
        let at = self.world.now().after(response_delay);
        self.schedule(at, ScheduledEvent::LeaseResponse { process, response });
    }

    pub(super) fn on_lease_response(
        &mut self,
        serial: u32,
        response: Result<Option<Lease>, LeaseError>,
    ) {
        let now = self.world.now();
        let Some(index) = self.process_index(serial) else {
            return;
        };
        let process = &mut self.processes[index];
        if process.paused_until.is_some() {
            process.buffered_lease_response = Some(response);
            return;
        }
        let (local, wall) = (process.local_time(now), process.wall_time(now));
        let step = process.keeper.answered(local, wall, response);
        self.lease_step(serial, step);
    }

    pub(super) fn dispatch_event(&mut self, event: ScheduledEvent) {
        match event {
            ScheduledEvent::Event { process, event } => self.handle_event(process, *event),
            ScheduledEvent::Owner(call) => self.deliver_owner_request(&call),
            ScheduledEvent::EngineInput(input) => self.deliver_engine_input(*input),
            ScheduledEvent::Timer(token) => {
                self.call_engine(|engine, ctx| engine.timer(token, ctx))
            }
            ScheduledEvent::Write(write) => self.deliver_write(*write),
            ScheduledEvent::List {
                process,
                request,
                options,
                requested_at,
                fault,
            } => self.serve_list(process, request, options, requested_at, fault),
            ScheduledEvent::Watch {
                process,
                request,
                from,
                fault,
            } => self.open_watch(process, request, from, fault),
            ScheduledEvent::Lease {
                process,
                request,
                fault,
            } => self.deliver_lease_request(process, &request, fault),
            ScheduledEvent::LeaseResponse { process, response } => {
                self.on_lease_response(process, response)
            }
            ScheduledEvent::Resume(process) => self.resume(process),
            ScheduledEvent::Fleet(message) => self.deliver_in_fleet(*message),
            ScheduledEvent::Start { in_new_pod } => self.restart_process(in_new_pod),
            ScheduledEvent::FaultTimer(timer) => self.on_fault_timer(timer),
        }
    }

    /// Delivers an input from the engine to the current controller. Reports are dropped while no
    /// controller is running.
    fn deliver_engine_input(&mut self, input: Input) {
        match input {
            Input::Desired(change) => self.change_desired_state(change),
            input => {
                if let Some(serial) = self.processes.last().map(|process| process.serial) {
                    self.handle(serial, input);
                }
            }
        }
    }
}

/// Returns whether a request for a Lease or a Job takes effect in spite of `fault`.
pub(super) fn is_applied(fault: Option<RequestFault>) -> bool {
    !matches!(
        fault,
        Some(
            RequestFault::RequestLost
                | RequestFault::NotSent
                | RequestFault::ServerError(_)
                | RequestFault::Throttled(_)
                | RequestFault::Unauthorized
                | RequestFault::Forbidden
        )
    )
}

/// Returns the error that `fault` causes for a list, watch or lease request, or `None` if the
/// request still succeeds.
pub(super) fn failure_for(fault: Option<RequestFault>) -> Option<Failure> {
    Some(match fault? {
        RequestFault::ReplyLost | RequestFault::RequestLost | RequestFault::NotSent => {
            Failure::Unreachable
        }
        RequestFault::ServerError(code) | RequestFault::ServerErrorAfter(code) => {
            Failure::Server(code)
        }
        RequestFault::Throttled(_) => Failure::Throttled,
        RequestFault::Unauthorized => Failure::Unauthorized,
        RequestFault::Forbidden => Failure::Forbidden,
        RequestFault::LandsLate(_) => Failure::TimedOut,
        RequestFault::Slow(_)
        | RequestFault::Twice(_)
        | RequestFault::Invalid
        | RequestFault::QuotaRace => return None,
    })
}
