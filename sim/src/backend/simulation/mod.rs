//! The event loop and the phases of one run: faults, convergence and shutdown.

mod inject;
mod outputs;

use super::{
    RunResult,
    checks::{self, Checks},
    client::{Client, SharedScheduler},
    driver::{Driver, Message, Response},
    plan::Plan,
    scheduler::Scheduler,
    truth::{self, Truth},
};
use crate::{
    engine::{self, Engine, EngineContext},
    invariants::{Checker, ConvergedFleet, Fact, unconverged_reason},
    search::FLEET,
};
use evenkeel::{
    backend::JobTemplate,
    core::{
        ExecutorId, Group, Span, Time,
        input::{DesiredChange, DesiredGroup, Shutdown},
        observed::Input,
    },
    template::Templates,
};
use evenkeel_backend::MemoryStorage;
use evenkeel_runtime::RequestMaker;
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::Hasher as _,
    sync::Arc,
};
use tokio::{sync::mpsc, time::sleep_until};

/// The time in which the last late request arrives, and a poll has shown its effect.
const SETTLE_TIME: Span = Span::seconds(130);
const CONVERGENCE_TIMEOUT: Span = Span::seconds(4 * 3600);
const SHUTDOWN_TIMEOUT: Span = Span::seconds(3600);
/// How long a converged fleet must stay unchanged.
const OBSERVATION_TIME: Span = Span::seconds(70);
static NO_GROUPS: BTreeSet<Group> = BTreeSet::new();

/// Something that the engine has scheduled.
enum EngineEvent {
    Input(Box<Input>),
    Timer(u64),
}

struct Simulation {
    plan: Arc<Plan>,
    scheduler: SharedScheduler,
    storage: MemoryStorage,
    requests: RequestMaker,
    /// The hash of each template version.
    versions: Vec<u64>,
    groups: BTreeMap<Group, DesiredGroup>,
    shutdown: Option<Shutdown>,
    /// The running drivers. The engine is connected to the last one.
    drivers: Vec<Driver>,
    driver_count: u32,
    host_count: u32,
    messages: (
        mpsc::UnboundedSender<Message>,
        mpsc::UnboundedReceiver<Message>,
    ),
    engine: Box<dyn Engine>,
    engine_events: BTreeMap<(Time, u64), EngineEvent>,
    engine_event_count: u64,
    connected: BTreeSet<ExecutorId>,
    rng: fastrand::Rng,
    checker: Checker,
    checks: Checks,
    truth: Truth,
    /// When the newest driver last requested the final list of a shutdown.
    swept_at: Option<Time>,
    is_finished: bool,
    hasher: fnv::FnvHasher,
    timeline: Option<Vec<String>>,
}

pub(super) async fn run(plan: Plan, with_timeline: bool) -> RunResult {
    let mut simulation = Simulation::new(plan, with_timeline);
    let plan = Arc::clone(&simulation.plan);
    simulation.start_driver();
    for (at, event) in &plan.events {
        simulation.run_until(*at).await;
        if !simulation.is_over() {
            simulation.inject(event);
        }
    }
    simulation.run_until(plan.heals_at).await;
    if !simulation.is_over() {
        simulation.heal();
    }
    if simulation.shutdown.is_none() && !simulation.is_over() {
        simulation.converge().await;
        simulation.shut_down(plan.final_shutdown);
    }
    simulation.run_for(SHUTDOWN_TIMEOUT).await;
    simulation.finish()
}

fn template(version: usize) -> JobTemplate {
    JobTemplate::new(["worker"]).env("VERSION", &version.to_string())
}

impl Simulation {
    fn new(mut plan: Plan, with_timeline: bool) -> Self {
        let (mut templates, mut versions) = (Templates::new(), Vec::new());
        for (group, config) in &mut plan.config.groups {
            for fallback in &mut config.fallbacks {
                let template = template(versions.len()).env("FALLBACK", "true").build();
                fallback.template =
                    templates.also(group.clone(), template.expect("the template is valid"));
                versions.push(fallback.template);
            }
        }
        let plan = &Arc::new(plan);
        let mut simulation = Self {
            plan: Arc::clone(plan),
            scheduler: SharedScheduler::new(Scheduler::new(plan.profile.clone(), !plan.seed)),
            storage: MemoryStorage::default(),
            requests: RequestMaker {
                fleet: FLEET.into(),
                config: plan.config.clone(),
                templates,
                claim_paths: BTreeMap::new(),
                owner: None,
                url: None,
            },
            versions,
            groups: BTreeMap::new(),
            shutdown: None,
            drivers: Vec::new(),
            driver_count: 0,
            host_count: 0,
            messages: mpsc::unbounded_channel(),
            engine: engine::default_engine(plan.engine, &plan.config),
            engine_events: BTreeMap::new(),
            engine_event_count: 0,
            connected: BTreeSet::new(),
            rng: fastrand::Rng::with_seed(plan.seed.rotate_left(32)),
            checker: Checker::new(FLEET.into(), Arc::new(plan.config.clone())),
            checks: Checks::default(),
            truth: Truth::default(),
            swept_at: None,
            is_finished: false,
            hasher: fnv::FnvHasher::default(),
            timeline: with_timeline.then(|| vec![format!("{plan:?}")]),
        };
        for (group, target) in &plan.targets {
            let spec = DesiredGroup {
                target: *target,
                maximum: None,
                template: simulation.add_template(group),
            };
            simulation.groups.insert(group.clone(), spec);
        }
        simulation
    }

    /// Adds a new version of a group's template, and returns its hash.
    fn add_template(&mut self, group: &Group) -> u64 {
        let template = template(self.versions.len()).build();
        let template = template.expect("the template is valid");
        let hash = self.requests.templates.insert(group.clone(), template);
        self.versions.push(hash);
        hash
    }

    fn now(&self) -> Time {
        self.scheduler.now()
    }

    fn is_over(&self) -> bool {
        self.is_finished || self.checker.violation().is_some()
    }

    fn log(&mut self, line: impl FnOnce() -> String) {
        let now = self.now();
        if let Some(timeline) = &mut self.timeline {
            timeline.push(format!("{:>8} {}", now.0, line()));
        }
    }

    fn observe(&mut self, fact: &Fact<'_>) {
        self.checker.observe(self.scheduler.now(), fact);
    }

    fn report(&mut self, result: checks::Result) {
        if let Err((invariant, message)) = result {
            self.checker
                .report_violation(self.now(), invariant, message);
        }
    }

    fn start_driver(&mut self) {
        self.driver_count += 1;
        let process = self.driver_count;
        let client = Client {
            scheduler: self.scheduler.clone(),
            driver: process,
            features: self.plan.profile.features.clone(),
            options: self.plan.options.clone(),
        };
        let (storage, messages) = (self.storage.clone(), self.messages.0.clone());
        let driver = Driver::start(&self.plan, client, storage, self.host_count, messages);
        self.drivers.push(driver);
        self.observe(&Fact::ProcessStarted { process });
        self.change_desired(DesiredChange {
            whole: Some(self.groups.clone()),
            ..DesiredChange::default()
        });
        self.call_engine(|engine, ctx| engine.restarted(ctx));
    }

    fn kill_driver(&mut self, index: usize) {
        let process = self.drivers.remove(index).serial;
        self.observe(&Fact::ProcessDied { process });
    }

    fn change_desired(&mut self, change: DesiredChange) {
        self.groups.extend(change.groups.clone());
        self.handle(self.driver_count, Input::Desired(change));
    }

    fn shut_down(&mut self, mode: Shutdown) {
        self.shutdown = Some(mode);
        self.change_desired(DesiredChange {
            shutdown: Some(mode),
            ..DesiredChange::default()
        });
    }

    /// Invokes an engine callback, and schedules what it has produced.
    fn call_engine(&mut self, act: impl FnOnce(&mut dyn Engine, &mut EngineContext<'_>)) {
        let (now, driver) = (self.now(), self.drivers.last());
        let (mut inputs, mut timers) = (Vec::new(), Vec::new());
        let mut context = EngineContext {
            now,
            chance: &mut self.rng,
            wanted: &self.groups,
            driver: driver.map(|driver| driver.serial),
            leads: driver.is_some_and(|driver| driver.controller.snapshot().is_acting()),
            controller: driver.map(|driver| &driver.controller),
            violation: &mut None,
            inputs: &mut inputs,
            exits: &mut Vec::new(),
            timers: &mut timers,
        };
        act(&mut *self.engine, &mut context);
        let inputs = inputs.into_iter();
        let inputs = inputs.map(|(after, input)| (after, EngineEvent::Input(Box::new(input))));
        let timers = timers.into_iter();
        for (after, event) in
            inputs.chain(timers.map(|(after, token)| (after, EngineEvent::Timer(token))))
        {
            self.engine_event_count += 1;
            (self.engine_events).insert((now.after(after), self.engine_event_count), event);
        }
    }

    /// Reports the scheduler's changes to the checker and the engine.
    fn sync_jobs(&mut self) {
        let changes = std::mem::take(&mut self.scheduler.lock().changes);
        let verdict = self.scheduler.lock().verdict.clone();
        self.report(verdict);
        for (index, job) in changes {
            self.log(|| format!("job {index}: {job:?}"));
            let result = self.checks.on_job(&self.scheduler.lock(), &job);
            self.report(result);
            let (now, executor) = (self.now(), job.executor);
            let template = self.versions[job.version];
            let view = truth::view(index, &job, template);
            self.truth.apply(&mut self.checker, now, index, &job, view);
            let is_running = self.truth.is_running(executor);
            if is_running && self.connected.insert(executor) {
                self.call_engine(|engine, ctx| engine.connected(executor, &job.group, ctx));
            } else if !is_running && self.connected.remove(&executor) {
                self.call_engine(|engine, ctx| engine.disconnected(executor, ctx));
            }
        }
    }

    async fn run_for(&mut self, span: Span) {
        self.run_until(self.now().after(span)).await;
    }

    async fn run_until(&mut self, end: Time) {
        let mut received = None;
        while !self.is_over() {
            self.sync_jobs();
            let now = self.now();
            let wakes = self.drivers.iter();
            let wake = (wakes.filter_map(|driver| Some((driver.wakes_at()?, driver.serial)))).min();
            let engine_due = self.engine_events.keys().next().map(|(at, _)| *at);
            if let Some(message) = received.take().or_else(|| self.messages.1.try_recv().ok()) {
                self.deliver(message);
            } else if engine_due.is_some_and(|at| at <= now) {
                self.run_engine_event();
            } else if let Some((_, serial)) = wake.filter(|(at, _)| *at <= now) {
                self.handle(serial, Input::Wake);
            } else if now >= end {
                return;
            } else {
                let due = [
                    engine_due,
                    wake.map(|(at, _)| at),
                    self.scheduler.lock().next_due(),
                ];
                let next = due.into_iter().flatten().fold(end, Time::min);
                tokio::select! {
                    biased;
                    message = self.messages.1.recv() => received = message,
                    () = self.scheduler.changed.notified() => {}
                    () = sleep_until(self.scheduler.instant(next)) => {}
                }
            }
        }
    }

    fn deliver(&mut self, (serial, response): Message) {
        let now = self.now();
        match response {
            Response::Input(input) => self.handle(serial, *input),
            Response::Lease(response) => {
                if let Some(driver) = self.drivers.iter_mut().find(|it| it.serial == serial) {
                    let (local, wall) = driver.clocks(now);
                    let step = driver.keeper.answered(local, wall, response);
                    driver.lease_step(now, step);
                }
            }
        }
    }

    fn run_engine_event(&mut self) {
        match self.engine_events.pop_first() {
            Some((_, EngineEvent::Input(input))) => self.handle(self.driver_count, *input),
            Some((_, EngineEvent::Timer(token))) => {
                self.call_engine(|engine, ctx| engine.timer(token, ctx));
            }
            None => {}
        }
    }

    fn is_converged(&self) -> bool {
        let truth = self.checker.ground_truth();
        let fleet = converged_fleet(&self.drivers, Span(0));
        let mut models = truth.processes.values();
        fleet.controller.snapshot().is_acting()
            && models.all(|model| model.open_actions.is_empty())
            && checks::unsettled_job(&self.scheduler.lock()).is_none()
            && unconverged_reason(truth, &fleet).is_none()
    }

    /// Waits for the fleet to converge, and checks that it stays converged.
    async fn converge(&mut self) {
        let deadline = self.now().after(CONVERGENCE_TIMEOUT);
        // The controller's view lags, so the fleet must look converged for that long.
        let lag = self.plan.longest_delay();
        let mut since = None;
        self.run_for(SETTLE_TIME).await;
        while since.is_none_or(|since| self.now().since(since) < lag) && self.now() < deadline {
            if self.is_over() {
                return;
            }
            since = self.is_converged().then(|| since.unwrap_or(self.now()));
            if since.is_none() {
                // Failures from before the healing can still halt the fleet.
                self.resume();
            }
            self.run_for(Span::seconds(5)).await;
        }
        let stable_for = since.map_or(Span(0), |_| OBSERVATION_TIME);
        self.checker.on_converged();
        self.run_for(stable_for).await;
        let fleet = converged_fleet(&self.drivers, stable_for);
        self.checker.check_converged(self.now(), &fleet);
        let check =
            |it: &Self| checks::check_converged(&it.plan, &it.scheduler.lock(), &it.storage);
        // A tombstone that was added or read late is also removed late.
        if matches!(check(self), Err(("B5", _))) {
            self.run_for(Span(2 * lag.0)).await;
        }
        let result = check(self);
        self.report(result);
    }

    fn finish(mut self) -> RunResult {
        let scheduler = self.scheduler.clone();
        let mut scheduler = scheduler.lock();
        if !self.is_finished {
            self.report(Err(("L1", "the shutdown did not complete".to_owned())));
        }
        // A driver without the lease exits at once, and leaves the fleet to the leader.
        let model = self
            .checker
            .ground_truth()
            .processes
            .get(&self.driver_count);
        if let Some(at) = self.swept_at
            && let Some(model) = model.filter(|model| model.removed_lease)
        {
            scheduler.count("complete shutdown");
            let (driver, incarnation) = (self.driver_count, model.incarnation);
            self.report(checks::check_shutdown(&scheduler, driver, incarnation, at));
        }
        self.report(scheduler.verdict.clone());
        RunResult {
            violation: self.checker.violation().cloned(),
            digest: self.hasher.finish(),
            counts: std::mem::take(&mut scheduler.counts),
            timeline: self.timeline.unwrap_or_default(),
        }
    }
}

fn converged_fleet(drivers: &[Driver], stable_for: Span) -> ConvergedFleet<'_> {
    let driver = drivers.last().expect("a driver is always running");
    ConvergedFleet {
        process: driver.serial,
        controller: &driver.controller,
        broken_groups: &NO_GROUPS,
        stable_for,
        is_quiet: stable_for > Span(0),
    }
}
