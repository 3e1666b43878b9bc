//! Routes a fleet's events and its controller's outputs to the parts that decide about them.

use super::{
    adoption::Adoption,
    annotations::Annotations,
    command::{ActionWrite, Command, CommandId, Outbox, Write},
    event::Event,
    lease::LeaseGate,
    lost::LostExecutors,
    owner::{
        ownership::{OwnerSupport, Ownership},
        port::Lifetime,
    },
    policy::LifetimePolicy,
    replacements::Replacements,
    restriction::Restriction,
    secrets::Secrets,
    shutdown::ShutdownLimit,
    stand_in::EngineStandIn,
    targets::InheritedTargets,
};
use crate::{
    config::{Config, EngineMode, GroupConfig},
    controller::Controller,
    input::{EngineReport, Shutdown},
    observed::{Input, Outcome, PodView, Refusal, Report, WatchEvent},
    output::{Action, Cause, LeaseOperation, Notice, Output},
    plan::Status,
    types::{Group, Name, Span, Time},
    verdict::Fact,
};
use std::{collections::BTreeMap, sync::Arc};

/// The properties of the cluster and the engine with which a [`FleetController`] starts.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// How the cluster ties executors to their driver.
    pub owners: OwnerSupport,
    /// The engine's choices about the executors' lifetime.
    pub policy: LifetimePolicy,
    /// Whether pods read their credentials from Secrets.
    pub has_secrets: bool,
    /// Whether pods have the annotations for cluster autoscalers.
    pub has_annotations: bool,
}

/// The state machine that makes every decision about a fleet.
///
/// Pass each event to [`observe`](Self::observe). Then take the [`next_input`](Self::next_input),
/// execute all commands from [`poll`](Self::poll), pass the input to [`step`](Self::step), and repeat
/// that until there is no input. The steps are separate so that the caller can record and
/// check each one. If no event arrives before [`wake_at`](Self::wake_at), observe [`Input::Wake`].
#[derive(Clone, Debug)]
pub struct FleetController {
    controller: Controller,
    now: Time,
    policy: LifetimePolicy,
    /// Whether the controller has removed all executors for good.
    has_ended: bool,
    lease: LeaseGate,
    ownership: Ownership,
    adoption: Adoption,
    targets: InheritedTargets,
    shutdown: ShutdownLimit,
    lost: LostExecutors,
    stand_in: EngineStandIn,
    replacements: Replacements,
    restriction: Restriction,
    secrets: Option<Secrets>,
    annotations: Option<Annotations>,
    /// The actions in flight, each with whether pods were restricted when it was sent.
    actions: BTreeMap<CommandId, (ActionWrite, bool)>,
    outbox: Outbox,
}

impl FleetController {
    /// Creates the state machine for the fleet with the given name.
    #[must_use]
    pub fn new(config: Config, fleet: Name, settings: Settings) -> Self {
        Self {
            controller: Controller::new(config, fleet),
            now: Time(0),
            has_ended: false,
            lease: LeaseGate::default(),
            ownership: Ownership::new(settings.owners, settings.policy.lifetime()),
            policy: settings.policy,
            adoption: Adoption::default(),
            targets: InheritedTargets::default(),
            shutdown: ShutdownLimit::default(),
            lost: LostExecutors::default(),
            stand_in: EngineStandIn::default(),
            replacements: Replacements::default(),
            restriction: Restriction::default(),
            secrets: settings.has_secrets.then(Secrets::default),
            annotations: settings.has_annotations.then(Annotations::new),
            actions: BTreeMap::new(),
            outbox: Outbox::default(),
        }
    }

    /// Handles an event that arrived at `at`.
    pub fn observe(&mut self, at: Time, event: Event) {
        self.now = self.now.max(at);
        let (now, outbox) = (self.now, &mut self.outbox);
        match event {
            Event::Input(input) => self.on_input(input),
            Event::Written(id, outcome) => self.on_outcome(id, outcome),
            Event::Owner(id, response) => {
                self.adoption.on_response(id, &response, outbox);
                let is_acting = self.controller.snapshot().is_acting();
                (self.ownership).on_response(now, (id, response), is_acting, outbox);
            }
            Event::Policy(policy) => {
                self.policy = policy;
                self.update_lifetime();
            }
            Event::Ownerless => self.ownership.on_ownerless(),
            Event::Lost {
                executor,
                reason,
                within,
            } => {
                // An id that was never issued gets no deadline, so that such reports can't pile up.
                if within == Span(0) || !self.controller.snapshot().never_issued(executor) {
                    self.lost.add(executor, reason, now.after(within));
                }
            }
            Event::TargetsFound { owner } => self.targets.on_found(owner),
            Event::TargetsRestored => self.targets.on_restored(outbox),
            Event::LimitShutdown(limit) => self.shutdown.limit = Some(limit),
            Event::StandIn(mode) => self.stand_in.set_mode(mode),
            Event::Dropped {
                requested,
                is_stranded,
            } => {
                let has_engine = self.controller.config().engine != EngineMode::None;
                let mode = self.policy.on_dropped(requested, is_stranded && has_engine);
                outbox.commands.extend(mode.map(Command::ShutDown));
            }
        }
        self.run();
    }

    fn on_input(&mut self, input: Input) {
        let (now, outbox) = (self.now, &mut self.outbox);
        let leadership = &self.controller.snapshot().leadership;
        match input {
            Input::Wake if self.controller.wake_at().is_none_or(|(at, _)| now < at) => {}
            Input::Lease(result) => self
                .lease
                .on_result(now, result, &mut self.ownership, outbox),
            Input::LeaseUnchanged => {
                self.ownership.on_superseded();
                outbox.inputs.push_back(input);
            }
            Input::Listed { .. } if leadership.is_held() && !leadership.synced => {
                self.adoption.on_list(input, self.ownership.owner(), outbox);
            }
            Input::Report(Report::Engine(ref report)) => {
                self.stand_in.on_report(report, &self.controller);
                if let EngineReport::Registered(executor) = report {
                    self.lost.remove(*executor);
                }
                outbox.inputs.push_back(input);
            }
            input => outbox.inputs.push_back(input),
        }
    }

    fn on_outcome(&mut self, id: CommandId, outcome: Outcome) {
        let (now, outbox) = (self.now, &mut self.outbox);
        if let Some((write, was_restricted)) = self.actions.remove(&id) {
            return match (self.restriction).on_outcome(&write, &outcome, was_restricted, outbox) {
                Some(retry) => self.send(retry),
                None => self.answer(&write, outcome),
            };
        }
        self.adoption.on_outcome(id, &outcome, outbox);
        if let Some(annotations) = &mut self.annotations {
            annotations.on_outcome(now, id, &outcome);
        }
        if let Some(secrets) = &mut self.secrets {
            let snapshot = self.controller.snapshot();
            for write in secrets.on_outcome(now, snapshot, (id, &outcome), outbox) {
                self.send(write);
            }
        }
    }

    /// Takes the next input for the controller. Pass it to [`step`](Self::step).
    pub fn next_input(&mut self) -> Option<Input> {
        match self.outbox.inputs.pop_front()? {
            list @ Input::Listed { .. } if self.controller.snapshot().leadership.is_held() => {
                let list = self.targets.on_list(list, &mut self.outbox);
                list.or_else(|| self.next_input())
            }
            input => Some(input),
        }
    }

    /// Lets the controller handle an input, and decides about its outputs. Returns them for the
    /// record. Only the [commands](Self::poll) are to be executed.
    pub fn step(&mut self, input: Input) -> Vec<Output> {
        if let Some(secrets) = &mut self.secrets {
            secrets.on_input(&input);
        }
        self.shutdown.on_input(&input);
        let listed = match &input {
            Input::Listed {
                outcome: Ok(listing),
                ..
            } => {
                let pods = listing.owners.keys().filter(|it| it.kind == "Pod");
                Some((!listing.pods.is_empty(), pods.cloned().collect()))
            }
            Input::Watched {
                event: WatchEvent::Seen(pod),
                ..
            } if self.is_late(pod) => {
                self.ownership.on_late_pod();
                None
            }
            _ => None,
        };
        let (was_held, shutdown) = (self.is_leader(), self.controller.desired().shutdown);
        self.controller.observe(self.now, input);
        if was_held && !self.is_leader() {
            self.lease.on_not_held();
        }
        if shutdown != self.controller.desired().shutdown {
            self.update_lifetime();
        }
        let outputs = Vec::from_iter(std::iter::from_fn(|| self.controller.poll()));
        for output in &outputs {
            self.on_output(output.clone());
        }
        if let Some((has_pods, pod_owners)) =
            listed.filter(|_| self.controller.snapshot().is_acting())
        {
            self.ownership
                .on_list(has_pods, pod_owners, &mut self.outbox);
        }
        self.run();
        outputs
    }

    /// Returns whether a pod belongs to an earlier incarnation, and was unknown so far.
    fn is_late(&self, pod: &PodView) -> bool {
        let snapshot = self.controller.snapshot();
        pod.executor_id().is_some_and(|id| {
            id.incarnation < snapshot.incarnation() && snapshot.executor(id).is_none()
        })
    }

    fn is_leader(&self) -> bool {
        self.controller.snapshot().leadership.is_held()
    }

    fn on_output(&mut self, output: Output) {
        let snapshot = self.controller.snapshot();
        self.adoption.on_output(&output);
        if let Output::Notice(notice) = &output {
            (self.stand_in).on_notice(self.now, notice, &self.controller, &mut self.outbox);
        }
        match output {
            Output::Execute {
                id,
                not_after,
                action,
                why,
            } => {
                return self.execute(ActionWrite {
                    id,
                    not_after,
                    action,
                    why,
                    is_replacement: false,
                    restrict_or: None,
                    secret_refusal: None,
                });
            }
            Output::Lease(operation) => {
                if self.has_ended != (operation == LeaseOperation::Remove) {
                    self.has_ended = !self.has_ended;
                    self.update_lifetime();
                }
                return self
                    .lease
                    .on_operation(self.now, operation, &mut self.outbox);
            }
            // A halted fleet makes no next attempt (FAIL-1).
            Output::Notice(Notice::Backoff { until: Some(_), .. }) if snapshot.is_halted() => {
                return;
            }
            Output::Notice(ref notice @ Notice::Lost { ref cause, .. }) => {
                self.replacements.on_notice(notice, snapshot);
                if *cause == Cause::DeletedByOther {
                    self.ownership.on_foreign_delete(self.now);
                }
            }
            _ => {}
        }
        self.outbox.push(Command::Output(output));
    }

    fn execute(&mut self, mut write: ActionWrite) {
        if let Action::Create { .. } | Action::CreateClaim { .. } = write.action
            && let Some(refusal) = self.ownership.refusal()
        {
            return self.answer(&write, Outcome::Refused(refusal));
        }
        let Action::Create {
            executor, group, ..
        } = &write.action
        else {
            return self.send(write);
        };
        let (executor, snapshot) = (*executor, self.controller.snapshot());
        write.is_replacement = self.replacements.on_create(executor, group, snapshot);
        let write = match &mut self.secrets {
            Some(secrets) => secrets.on_create(executor, write, &mut self.outbox),
            None => Some(write),
        };
        write.into_iter().for_each(|write| self.send(write));
    }

    fn send(&mut self, write: ActionWrite) {
        // A create that has waited must not be sent without the lease, or as another incarnation's.
        if let Action::Create { executor, .. } = write.action
            && (!self.is_leader()
                || executor.incarnation != self.controller.snapshot().incarnation())
        {
            return self.answer(&write, Outcome::Refused(Refusal::TooLate));
        }
        let id = self.outbox.write(Write::Action(write.clone()));
        self.actions.insert(id, (write, self.restriction.is_on()));
    }

    fn answer(&mut self, write: &ActionWrite, outcome: Outcome) {
        let action = write.id;
        (self.outbox.inputs).push_back(Input::Answered { action, outcome });
    }

    fn update_lifetime(&mut self) {
        let leaves = self.controller.desired().shutdown == Some(Shutdown::Leave);
        self.ownership.set_lifetime(match self.policy.lifetime() {
            _ if self.has_ended => Lifetime::Ended,
            Lifetime::Driver if leaves => Lifetime::Unlimited,
            lifetime => lifetime,
        });
    }

    /// Makes the decisions that are due, once the controller has handled all inputs so far.
    fn run(&mut self) {
        let (now, outbox) = (self.now, &mut self.outbox);
        if !outbox.inputs.is_empty() {
            return;
        }
        let snapshot = self.controller.snapshot();
        self.shutdown.run(now, &self.controller, outbox);
        self.lost.run(now, outbox);
        self.stand_in.run(now, &self.controller, outbox);
        (self.ownership).run(now, self.lease.is_held(now), snapshot.is_acting(), outbox);
        if let Some(acquisition) = self.lease.run(now, &mut self.ownership, outbox) {
            (self.targets).on_acquired(acquisition, self.ownership.owner(), outbox);
        }
        if let Some(secrets) = &mut self.secrets {
            secrets.run(now, snapshot, outbox);
        }
        if let Some(annotations) = &mut self.annotations {
            annotations.run(now, snapshot, outbox);
        }
    }

    /// Takes the next command.
    pub fn poll(&mut self) -> Option<Command> {
        self.outbox.commands.pop_front()
    }

    /// Returns when to observe [`Input::Wake`] if no other event arrives first.
    #[must_use]
    pub fn wake_at(&self) -> Option<Time> {
        let snapshot = self.controller.snapshot();
        let deadlines = [
            self.controller.wake_at().map(|(at, _)| at),
            self.lease.wake_at(),
            self.ownership.wake_at(),
            self.shutdown.wake_at(),
            self.lost.wake_at(),
            self.stand_in.wake_at(),
            self.secrets.as_ref().and_then(|it| it.wake_at(snapshot)),
            self.annotations.as_ref().and_then(Annotations::wake_at),
        ];
        let next = deadlines.into_iter().flatten().min();
        next.filter(|_| !self.controller.shutdown.is_finished())
    }

    /// Returns the number of the current acquisition of the lease, and the latest time at which a
    /// request that needs only the lease may start.
    #[must_use]
    pub fn lease_permit(&self) -> Option<(u32, Time)> {
        self.lease.permit()
    }

    /// Returns the controller's status, with the problems that concern the owner.
    #[must_use]
    pub fn status(&self) -> Arc<Status> {
        let mut status = self.controller.status().clone();
        for problem in self.ownership.problems() {
            Arc::make_mut(&mut status).problems.insert(problem);
        }
        status
    }

    /// Returns what the verdict needs to know about the executors' owner.
    pub fn facts(&self) -> impl Iterator<Item = Fact> {
        self.ownership.facts()
    }

    /// Returns whether new pods get an owner. Without one, [`Event::Ownerless`] is of no interest.
    #[must_use]
    pub fn has_owner(&self) -> bool {
        self.ownership.owner().is_some()
    }

    /// Returns the engine's current choices about the executors' lifetime.
    #[must_use]
    pub fn policy(&self) -> &LifetimePolicy {
        &self.policy
    }

    /// Returns the controller.
    #[must_use]
    pub fn controller(&self) -> &Controller {
        &self.controller
    }

    /// See [`Controller::configure`].
    pub fn configure(&mut self, groups: &BTreeMap<Group, GroupConfig>) {
        self.controller.configure(groups);
    }

    /// See [`Controller::reconfigure`].
    pub fn reconfigure(&mut self, config: Config) {
        self.controller.reconfigure(config);
    }
}
