//! One simulation run: a discrete-event loop that drives controllers, an engine and the fake
//! cluster in virtual time.
//!
//! `process` models a driver's process, and `steps` runs its state machine. `network` has the requests
//! between it and the cluster, `watches` its lists and watches, and `protections` its other objects.
//! `inject` applies the events of a test case, and `heal` ends the faults and waits for convergence.
//! `fleet` adds the operator and the workers of a Fleet.

mod fleet;
mod heal;
mod inject;
mod network;
mod process;
mod protections;
mod shared_queue;
mod shutdown;
mod steps;
mod watches;

use crate::{
    Report,
    cluster_fault::{ClusterFault, Injector},
    engine::{Engine, EngineContext},
    invariants::{Checker, Fact},
    recorder::Recorder,
    test_case::{Event, PodFault, Protections, SharedQueue},
};
use evenkeel::{
    api::{
        pod::{OwnerReference, Pod},
        view::pod_view,
    },
    core::{
        Config, Controller, ExecutorId, Group, Name, Span, Time,
        input::{ContainerView, DesiredChange, DesiredGroup, Phase, Shutdown},
        observed::{Input, PodView},
    },
    fake::{Exit, World, WorldConfig},
    template::Templates,
};
pub use heal::FleetSummary;
use inject::FaultTimer;
use network::{Network, ScheduledEvent};
use process::Process;
use protections::{OwnerHistory, SecretHistory};
use siphasher::sip128::{Hasher128, SipHasher13};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::Hash,
    sync::Arc,
};

/// Initial state of a simulation.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The fleet's name.
    pub fleet: Name,
    /// The fleet's config.
    pub config: Config,
    /// Initial desired state of each group.
    pub wishes: BTreeMap<Group, DesiredGroup>,
    /// The pod templates of all groups.
    pub templates: Templates,
    /// For each group, the hashes of its template versions, starting with version 0.
    pub versions: BTreeMap<Group, Vec<u64>>,
    /// Whether the controller uses a lease (LIVE-1).
    pub lease: bool,
    /// Whether the pods have an owner (LIVE-3).
    pub owner: bool,
    /// The protections that the fleet uses.
    pub protections: Protections,
    /// Config of the fake cluster, including its fault profile and seed.
    pub world: WorldConfig,
}

/// A simulation run in progress.
pub struct Simulation {
    setup: Setup,
    /// The owner that the engine has chosen.
    owner: Option<OwnerReference>,
    owner_history: OwnerHistory,
    secret_history: SecretHistory,
    fleet: Option<fleet::Fleet>,
    world: World,
    injector: Injector,
    /// The running controller processes. The engine is connected to the last one.
    processes: Vec<Process>,
    process_count: u32,
    engine: Box<dyn Engine>,
    rng: fastrand::Rng,
    /// Scheduled events, ordered by time and then by the order in which they were scheduled.
    event_queue: BTreeMap<(Time, u64), ScheduledEvent>,
    next_sequence: u64,
    network: Network,
    desired: DesiredState,
    seen_signals: u64,
    /// Revision up to which pod changes have been dispatched to the checker and the engine.
    dispatched_revision: u64,
    /// Executors whose main container is running.
    running: BTreeSet<ExecutorId>,
    /// Executors for which an injected fault reported a registration, whether or not they had
    /// registered.
    false_registrations: BTreeSet<ExecutorId>,
    owners: u32,
    broken_groups: BTreeSet<Group>,
    /// When each process last wrote the Lease. `None` stands for a holder outside the simulation.
    lease_writes: BTreeMap<Option<u32>, Time>,
    /// Lifetime of executors that start before the given time. If `None`, executors run until they
    /// are terminated.
    short_lifetime: Option<(Span, Time)>,
    shared_queue: Option<SharedQueue>,
    /// Memory, in bytes, that executors need if they start before the given time.
    required_memory: Option<(u64, Time)>,
    /// A pending crash of the newest process, which one of its writes will trigger.
    crash_trigger: Option<inject::CrashTrigger>,
    /// Time of the last event, and the number of events at that instant.
    events_at_instant: (Time, u64),
    checker: Option<Checker>,
    coverage: Option<crate::coverage::Coverage>,
    recorder: Option<Recorder>,
    hasher: SipHasher13,
    report: Report,
}

/// The engine's current desired state, which is sent to each new controller.
#[derive(Clone, Debug, Default)]
struct DesiredState {
    groups: BTreeMap<Group, DesiredGroup>,
    suspended: bool,
    shutdown: Option<Shutdown>,
}

impl Simulation {
    /// Creates a simulation at time zero, with a running controller that has received the desired
    /// state.
    #[must_use]
    pub fn new(setup: Setup, engine: impl Engine + 'static) -> Self {
        Self::watched(setup, Box::new(engine), None, None, None)
    }

    /// Like [`new`](Self::new), with an optional invariant checker, coverage table and recorder of
    /// all inputs and outputs.
    #[must_use]
    pub fn watched(
        setup: Setup,
        engine: Box<dyn Engine>,
        checker: Option<Checker>,
        coverage: Option<crate::coverage::Coverage>,
        recorder: Option<Recorder>,
    ) -> Self {
        let mut world = World::new(setup.world.clone());
        let mut simulation = Self {
            fleet: (setup.protections.fleet).map(|plan| fleet::Fleet::new(plan, &mut world)),
            owner: None,
            owner_history: OwnerHistory::default(),
            secret_history: SecretHistory::default(),
            desired: DesiredState {
                groups: setup.wishes.clone(),
                ..DesiredState::default()
            },
            rng: fastrand::Rng::with_seed(setup.world.fault_profile.seed),
            network: Network::default(),
            dispatched_revision: world.revision(),
            injector: Injector::new(&world, setup.fleet.clone()),
            world,
            processes: Vec::new(),
            process_count: 0,
            engine,
            event_queue: BTreeMap::new(),
            next_sequence: 0,
            seen_signals: 0,
            running: BTreeSet::new(),
            false_registrations: BTreeSet::new(),
            owners: 0,
            broken_groups: BTreeSet::new(),
            lease_writes: BTreeMap::new(),
            short_lifetime: None,
            shared_queue: None,
            required_memory: None,
            crash_trigger: None,
            events_at_instant: (Time(0), 0),
            checker,
            coverage,
            recorder,
            hasher: SipHasher13::new(),
            report: Report::default(),
            setup,
        };
        if simulation.setup.owner {
            simulation.new_owner();
        }
        if simulation.fleet.is_some() {
            simulation.send_in_fleet(Span(0), fleet::Message::Tick);
        }
        simulation.start_process(false);
        simulation
    }

    /// Enables the history of delivered watch events that [`Event::WatchReplay`] needs.
    pub fn remember_shown(&mut self) {
        self.network.keep_watch_history = true;
    }

    /// Returns the recording of this run, if recording is enabled.
    #[must_use]
    pub fn recorder(&self) -> Option<&Recorder> {
        self.recorder.as_ref()
    }

    /// Returns the fake cluster, to inspect or modify it.
    pub fn world(&mut self) -> &mut World {
        &mut self.world
    }

    /// Returns the controller that the engine is connected to, or `None` between a crash and the
    /// next start.
    #[must_use]
    pub fn controller(&self) -> Option<&Controller> {
        self.processes.last().map(|process| process.controller())
    }

    /// Returns the invariant checker, if there is one.
    #[must_use]
    pub fn judge(&self) -> Option<&Checker> {
        self.checker.as_ref()
    }

    /// Returns the fault and rule coverage so far, if it is collected.
    #[must_use]
    pub fn tally(&self) -> Option<&crate::coverage::Coverage> {
        self.coverage.as_ref()
    }

    /// Changes the desired state on behalf of the engine.
    pub fn update(&mut self, change: DesiredChange) {
        self.change_desired_state(change);
    }

    /// Requests a shutdown of the fleet on behalf of the engine.
    pub fn shut_down(&mut self, policy: Shutdown) {
        self.change_desired_state(DesiredChange {
            shutdown: Some(policy),
            ..DesiredChange::default()
        });
    }

    /// Kills the controller process, losing its in-memory state, and immediately starts a new one.
    pub fn crash(&mut self) {
        self.kill_newest();
        self.start_process(false);
    }

    /// Like [`Simulation::run`], but runs until the simulation time `at`.
    pub fn run_to(&mut self, at: Time) {
        let now = self.world.now();
        self.run(at.since(now));
    }

    /// Runs for `span` of virtual time. Stops early if the controller finishes or an invariant is
    /// violated.
    pub fn run(&mut self, span: Span) {
        let end = self.world.now().after(span);
        while !self.is_over() {
            self.poll_watches();
            let Some(next) = self.next_event_time().filter(|next| *next <= end) else {
                self.world.advance(end);
                self.sync_pod_changes();
                return;
            };
            self.world.advance(next);
            self.sync_pod_changes();
            self.run_due_events(next);
        }
    }

    /// Returns whether the run has ended, because the controller finished or an invariant was
    /// violated.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.report.finished
            || self
                .checker
                .as_ref()
                .is_some_and(|checker| checker.violation().is_some())
    }

    /// Returns a report of the run so far.
    #[must_use]
    pub fn report(&self) -> Report {
        let prefix = format!("{}-exec-", self.setup.fleet);
        let pods = self.world.pods();
        let pods = pods
            .filter(|pod| pod.metadata.name.starts_with(&prefix))
            .count();
        let claims = self.world.claims();
        let claims = claims
            .filter(|claim| claim.is_of(&self.setup.fleet))
            .count();
        let status = self
            .controller()
            .map(|controller| (**controller.status()).clone());
        Report {
            digest: self.digest(),
            virtual_ms: self.world.now().0,
            pods: pods as u64,
            claims: claims as u64,
            status: status.unwrap_or_default(),
            ..self.report.clone()
        }
    }

    /// Returns a hash of every input and output of every controller, and of the current cluster
    /// state.
    fn digest(&self) -> String {
        let mut hasher = self.hasher;
        self.world.now().hash(&mut hasher);
        for pod in self.world.pods() {
            if let Ok(view) = pod_view(pod, &self.setup.fleet, self.world.wall_second()) {
                view.hash(&mut hasher);
            }
        }
        for claim in self.world.claims() {
            claim.metadata.name.hash(&mut hasher);
            claim.metadata.uid.hash(&mut hasher);
        }
        format!("{:032x}", hasher.finish128().as_u128())
    }

    fn next_event_time(&self) -> Option<Time> {
        let wakes = self.processes.iter().filter_map(Process::wakes_at);
        let next_event = self.event_queue.keys().next().map(|(at, _)| *at);
        wakes
            .chain(next_event)
            .chain(self.world.next_due())
            .min()
            .map(|at| at.max(self.world.now()))
    }

    fn run_due_events(&mut self, now: Time) {
        while let Some(entry) = self
            .event_queue
            .first_entry()
            .filter(|entry| entry.key().0 <= now)
        {
            let event = entry.remove();
            self.dispatch_event(event);
            if self.is_over() {
                return;
            }
        }
        let due_processes = self.processes.iter();
        let due_processes =
            due_processes.filter(|process| process.wakes_at().is_some_and(|at| at <= now));
        let due_processes: Vec<u32> = due_processes.map(|process| process.serial).collect();
        for serial in due_processes {
            if !self.is_over() {
                self.handle(serial, Input::Wake);
            }
        }
    }

    /// Dispatches pod changes to the checker and the simulated executor processes, until no new
    /// changes remain.
    fn sync_pod_changes(&mut self) {
        while self.dispatched_revision != self.world.revision() {
            self.dispatch_pod_changes();
            self.check_anchor();
        }
    }

    fn dispatch_pod_changes(&mut self) {
        let fleet = self.setup.fleet.clone();
        let changes = self.world.changes_after(self.dispatched_revision);
        let changes = changes.map(|change| (Arc::clone(change.now), change.removed));
        let changes: Vec<(Arc<Pod>, bool)> = changes.collect();
        self.dispatched_revision = self.world.revision();
        for (pod, gone) in changes {
            let Ok(view) = self.world.pod_view(&pod, &fleet) else {
                continue;
            };
            let executor = executor_of(&fleet, &view);
            if self.setup.protections.lifetime && !gone {
                self.on_owners_changed(&pod);
            }
            self.observe(&Fact::PodChanged {
                executor,
                view: &view,
                gone,
            });
            let is_running = !gone
                && view.phase == Phase::Running
                && matches!(view.main, Some(ContainerView::Running));
            let is_broken = view
                .labels
                .group
                .as_ref()
                .is_some_and(|group| self.broken_groups.contains(group));
            if is_running && is_broken {
                self.try_world(|world| world.kill_container(&view.name, 1, None));
            } else if let Some(executor) = executor {
                let is_starting = is_running && !self.running.contains(&executor);
                let now = self.world.now();
                if let Some((lifetime, _)) = self
                    .short_lifetime
                    .filter(|(_, until)| is_starting && now < *until)
                {
                    let fault = ClusterFault::Pod(view.name.clone(), PodFault::Completes);
                    self.set_fault_timer(lifetime, FaultTimer::Start(fault));
                }
                let limit = view.memory.map_or(u64::MAX, |memory| memory.limit);
                let required_memory = self
                    .required_memory
                    .filter(|(_, until)| is_starting && now < *until);
                if required_memory.is_some_and(|(required, _)| limit < required) {
                    let fault = ClusterFault::Pod(view.name.clone(), PodFault::OutOfMemory);
                    self.set_fault_timer(inject::OOM_DELAY, FaultTimer::Start(fault));
                }
                let group = view.labels.group.clone();
                self.update_connection(executor, group, is_running);
            }
        }
    }

    /// Notifies the engine if the executor's process has started or exited.
    fn update_connection(&mut self, executor: ExecutorId, group: Option<Group>, is_running: bool) {
        if let (true, Some(group)) = (is_running, group) {
            if self.running.insert(executor) {
                self.call_engine(|engine, ctx| engine.connected(executor, &group, ctx));
            }
        } else if !is_running && self.running.remove(&executor) {
            self.call_engine(|engine, ctx| engine.disconnected(executor, ctx));
        }
    }

    /// Invokes an engine callback, then schedules the inputs and timers that it produced.
    fn call_engine(&mut self, act: impl FnOnce(&mut dyn Engine, &mut EngineContext<'_>)) {
        let (mut inputs, mut timers, mut violation) = (Vec::new(), Vec::new(), None);
        let mut exits = Vec::new();
        let (now, driver) = (self.world.now(), self.processes.last());
        act(
            &mut *self.engine,
            &mut EngineContext {
                now,
                chance: &mut self.rng,
                wanted: &self.desired.groups,
                driver: driver.map(|process| process.serial),
                leads: driver.is_some_and(|process| process.controller().snapshot().is_acting()),
                controller: driver
                    .filter(|process| process.paused_until.is_none())
                    .map(|process| process.controller()),
                violation: &mut violation,
                inputs: &mut inputs,
                exits: &mut exits,
                timers: &mut timers,
            },
        );
        for executor in exits {
            let name = executor.pod_name(&self.setup.fleet);
            let delay = Span(self.rng.choice([1, 1000, 10_000]).unwrap_or_default());
            self.try_world(|world| world.restart_container(&name, &Exit::with_code(0), delay));
        }
        self.report_engine_violation(violation);
        for (after, input) in inputs {
            self.schedule(
                now.after(after),
                ScheduledEvent::EngineInput(Box::new(input)),
            );
        }
        for (after, token) in timers {
            self.schedule(now.after(after), ScheduledEvent::Timer(token));
        }
    }

    /// Passes a violation of one of the engine's own invariants to the checker.
    fn report_engine_violation(&mut self, violation: Option<(&'static str, String)>) {
        if let (Some(checker), Some((invariant, message))) = (&mut self.checker, violation) {
            checker.report_violation(self.world.now(), invariant, message);
        }
    }

    fn observe(&mut self, fact: &Fact<'_>) {
        if let Some(checker) = &mut self.checker {
            checker.observe(self.world.now(), fact);
        }
    }

    fn process_index(&self, serial: u32) -> Option<usize> {
        self.processes
            .iter()
            .position(|process| process.serial == serial)
    }

    fn process(&self, serial: u32) -> Option<&Process> {
        self.processes
            .iter()
            .find(|process| process.serial == serial)
    }

    /// Counts a situation, so that a test can check that the runs reach it.
    fn note(&mut self, situation: &'static str) {
        *self.report.situations.entry(situation).or_default() += 1;
    }

    fn violate(&mut self, invariant: &'static str, message: impl Into<String>) {
        if let Some(checker) = &mut self.checker {
            checker.report_violation(self.world.now(), invariant, message.into());
        }
    }

    fn is_newest(&self, serial: u32) -> bool {
        self.processes
            .last()
            .is_some_and(|process| process.serial == serial)
    }

    /// Updates the engine's desired state, and sends the change to the current controller.
    fn change_desired_state(&mut self, change: DesiredChange) {
        let desired = &mut self.desired;
        if let Some(whole) = &change.whole {
            desired.groups.clone_from(whole);
        }
        for (group, spec) in &change.groups {
            desired.groups.insert(group.clone(), spec.clone());
        }
        for group in &change.remove {
            desired.groups.remove(group);
        }
        desired.suspended = change.suspend.unwrap_or(desired.suspended);
        desired.shutdown = desired.shutdown.max(change.shutdown);
        // Every operator watches the Fleet.
        let count = if self.fleet.is_some() { usize::MAX } else { 1 };
        let processes = self.processes.iter().rev().take(count);
        for serial in Vec::from_iter(processes.map(|process| process.serial)) {
            self.handle(serial, Input::Desired(change.clone()));
        }
    }

    /// Creates a new owner object, which all pods created from now on refer to.
    fn new_owner(&mut self) {
        self.owners += 1;
        let uid = format!("driver-{}", self.owners);
        self.world.add_owner(&uid);
        self.owner = Some(OwnerReference {
            api_version: "v1".into(),
            kind: "Pod".into(),
            name: "driver".into(),
            uid,
        });
        for serial in Vec::from_iter(self.processes.iter().map(|it| it.serial)) {
            self.handle_event(serial, evenkeel::core::fleet::Event::Policy(self.policy()));
        }
    }

    /// Injects a fault or another test case event at the current time.
    pub fn strike(&mut self, event: &Event) {
        let now = self.world.now();
        if let (Some(coverage), Some(kind)) = (&mut self.coverage, event.kind()) {
            coverage.record_fault(now, kind, event.lasts());
        }
        if let Some(recorder) = &mut self.recorder {
            recorder.record_event(now, event);
        }
        self.apply_event(event);
        self.sync_pod_changes();
    }

    fn schedule(&mut self, at: Time, event: ScheduledEvent) {
        self.next_sequence += 1;
        self.event_queue.insert((at, self.next_sequence), event);
    }
}

/// Returns the pod's executor id from its label, or from its name if the label is missing.
fn executor_of(fleet: &str, view: &PodView) -> Option<ExecutorId> {
    if let Some(label) = &view.labels.executor {
        return label.parse().ok();
    }
    let id = view.name.strip_prefix(fleet)?.strip_prefix("-exec-")?;
    id.parse().ok()
}
