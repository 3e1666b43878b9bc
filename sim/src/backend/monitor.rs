//! Checks the steps of the drivers and the changes of the jobs, in the order in which they happen.

use super::{
    checks::{self, Checks},
    client::SharedScheduler,
    plan::Plan,
    truth::{self, Truth},
};
use crate::{
    invariants::{Checker, ConvergedFleet, Fact, unconverged_reason},
    search::{FLEET, RunSummary},
};
use evenkeel::{
    core::{
        Controller, ExecutorId, Group, Output, Span, Time,
        observed::Input,
        output::{Cause, Notice},
    },
    port::Step,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{Hash as _, Hasher as _},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

static NO_GROUPS: BTreeSet<Group> = BTreeSet::new();

/// The monitor of one run. Clones share it.
#[derive(Clone)]
pub(super) struct SharedMonitor(Arc<Mutex<Monitor>>);

impl SharedMonitor {
    pub fn new(plan: Arc<Plan>, scheduler: SharedScheduler, with_timeline: bool) -> Self {
        Self(Arc::new(Mutex::new(Monitor {
            checker: Checker::new(FLEET.into(), Arc::new(plan.config.clone())),
            checks: Checks::default(),
            truth: Truth::default(),
            template_hashes: Vec::new(),
            started_at: BTreeMap::new(),
            newest: None,
            connected: BTreeSet::new(),
            connections: Vec::new(),
            swept_at: None,
            is_finished: false,
            inputs: 0,
            hasher: fnv::FnvHasher::default(),
            timeline: with_timeline.then(|| vec![format!("{plan:?}")]),
            plan,
            scheduler,
        })))
    }

    pub fn lock(&self) -> MutexGuard<'_, Monitor> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A change of an executor's connection to the engine.
pub(super) enum Connection {
    Opened(ExecutorId, Group),
    Closed(ExecutorId),
}

pub(super) struct Monitor {
    plan: Arc<Plan>,
    scheduler: SharedScheduler,
    pub checker: Checker,
    checks: Checks,
    truth: Truth,
    /// The hash of each template version.
    pub template_hashes: Vec<u64>,
    /// When each driver started.
    started_at: BTreeMap<u32, Time>,
    /// The newest driver, with a copy of its controller after its last step.
    newest: Option<(u32, Controller)>,
    connected: BTreeSet<ExecutorId>,
    /// The changes that the engine has not seen yet.
    pub connections: Vec<Connection>,
    /// When a driver last requested the final list of a shutdown.
    swept_at: Option<Time>,
    is_finished: bool,
    inputs: u64,
    hasher: fnv::FnvHasher,
    timeline: Option<Vec<String>>,
}

impl Monitor {
    pub fn now(&self) -> Time {
        self.scheduler.now()
    }

    pub fn is_over(&self) -> bool {
        self.is_finished || self.checker.violation().is_some()
    }

    /// Returns the controller of the newest driver.
    pub fn controller(&self) -> &Controller {
        converged_fleet(self.newest.as_ref(), Span(0)).controller
    }

    pub fn log(&mut self, line: impl FnOnce() -> String) {
        let now = self.now();
        if let Some(timeline) = &mut self.timeline {
            timeline.push(format!("{:>8} {}", now.0, line()));
        }
    }

    pub fn observe(&mut self, fact: &Fact<'_>) {
        self.checker.observe(self.scheduler.now(), fact);
    }

    pub fn report(&mut self, result: checks::Result) {
        if let Err((invariant, message)) = result {
            self.checker
                .report_violation(self.now(), invariant, message);
        }
    }

    /// Checks the changes of the jobs since the last call.
    pub fn sync_jobs(&mut self) {
        let changes = std::mem::take(&mut self.scheduler.lock().changes);
        let verdict = self.scheduler.lock().verdict.clone();
        self.report(verdict);
        for (index, job) in changes {
            self.log(|| format!("job {index}: {job:?}"));
            let result = self.checks.on_job(&self.scheduler.lock(), &job);
            self.report(result);
            let (now, executor) = (self.now(), job.executor);
            let view = truth::view(index, &job, self.template_hashes[job.version]);
            self.truth.apply(&mut self.checker, now, index, &job, view);
            let is_running = self.truth.is_running(executor);
            if is_running && self.connected.insert(executor) {
                self.connections
                    .push(Connection::Opened(executor, job.group));
            } else if !is_running && self.connected.remove(&executor) {
                self.connections.push(Connection::Closed(executor));
            }
        }
    }

    pub fn on_step(&mut self, process: u32, step: Step<'_>) {
        if self.is_over() {
            return;
        }
        match step {
            Step::Started(controller) => {
                self.started_at.insert(process, self.now());
                self.newest = Some((process, controller.clone()));
                self.observe(&Fact::ProcessStarted { process });
            }
            Step::Configured(controller) => {
                let config = Arc::new(controller.config().clone());
                self.checker.set_config(config);
            }
            Step::Input(controller, at, input) => self.on_input(process, controller, at, input),
            Step::Outputs(controller, at, outputs) => {
                for output in outputs {
                    self.on_output(process, controller, at, output);
                }
                self.observe(&Fact::InputHandled {
                    process,
                    controller,
                });
                if let Some((_, copy)) = self.newest.as_mut().filter(|it| it.0 == process) {
                    copy.clone_from(controller);
                }
            }
            Step::Sending(at, action) => self.observe(&Fact::RequestSent {
                process,
                at,
                action,
            }),
            Step::Dropped(_) => {}
        }
        if self.is_over() {
            self.scheduler.changed.notify_one();
        }
    }

    fn on_input(&mut self, process: u32, controller: &Controller, at: Time, input: &Input) {
        self.sync_jobs();
        self.log(|| format!("{process} < {input:?}"));
        self.inputs += 1;
        (process, at, input).hash(&mut self.hasher);
        let started_at = self.started_at[&process];
        let checked = (self.checks).on_input(&self.scheduler.lock(), process, started_at, input);
        self.checker.before_input(process, controller, at, input);
        self.observe(&Fact::Input {
            process,
            at,
            input,
            wake_due: controller.wake_at().is_some_and(|(wake, _)| wake <= at),
        });
        self.report(checked);
    }

    fn on_output(&mut self, process: u32, controller: &Controller, at: Time, output: &Output) {
        self.log(|| format!("{process} > {output:?}"));
        output.hash(&mut self.hasher);
        self.observe(&Fact::Output {
            process,
            at,
            output,
        });
        match output {
            Output::Execute { id, action, .. } => {
                self.checks.on_action(process, controller, *id, action);
            }
            Output::List { all: true, .. } => self.swept_at = Some(self.now()),
            Output::Notice(Notice::Lost {
                executor, cause, ..
            }) => self.check_loss(process, *executor, cause),
            Output::Finished => self.is_finished = true,
            _ => {}
        }
    }

    fn check_loss(&mut self, process: u32, executor: ExecutorId, cause: &Cause) {
        self.scheduler.lock().count(cause.name());
        let result = checks::check_missing(&self.scheduler.lock(), executor, cause);
        self.report(result);
        let truth = self.checker.ground_truth();
        let record = truth.executor_record(process, executor);
        if let Some(uid) = record.and_then(|record| record.uid.as_ref()) {
            let result = checks::check_cause(&self.plan, &self.scheduler.lock(), uid, cause);
            self.report(result);
        }
    }

    pub fn is_converged(&self) -> bool {
        let truth = self.checker.ground_truth();
        let fleet = converged_fleet(self.newest.as_ref(), Span(0));
        let mut models = truth.processes.values();
        fleet.controller.snapshot().is_acting()
            && models.all(|model| model.open_actions.is_empty())
            && checks::unsettled_job(&self.scheduler.lock()).is_none()
            && unconverged_reason(truth, &fleet).is_none()
    }

    pub fn check_converged(&mut self, stable_for: Span) {
        let fleet = converged_fleet(self.newest.as_ref(), stable_for);
        self.checker.check_converged(self.scheduler.now(), &fleet);
    }

    /// Checks the end of a run whose last driver is `driver`, and returns the run's result.
    pub fn finish(&mut self, driver: u32) -> RunSummary {
        let scheduler = self.scheduler.clone();
        let mut scheduler = scheduler.lock();
        if !self.is_finished {
            self.report(Err(("L1", "the shutdown did not complete".to_owned())));
        }
        // A driver without the lease exits at once, and leaves the fleet to the leader.
        let model = self.checker.ground_truth().processes.get(&driver);
        if let Some(at) = self.swept_at
            && let Some(model) = model.filter(|model| model.removed_lease)
        {
            scheduler.count("complete shutdown");
            let incarnation = model.incarnation;
            self.report(checks::check_shutdown(&scheduler, driver, incarnation, at));
        }
        self.report(scheduler.verdict.clone());
        RunSummary {
            violation: self.checker.violation().cloned(),
            digest: self.hasher.finish().into(),
            inputs: self.inputs,
            virtual_ms: self.now().0,
            status: Some((**self.controller().status()).clone()),
            counts: std::mem::take(&mut scheduler.counts),
            timeline: self.timeline.take().unwrap_or_default(),
        }
    }
}

fn converged_fleet(newest: Option<&(u32, Controller)>, stable_for: Span) -> ConvergedFleet<'_> {
    let (process, controller) = newest.expect("a driver is always running");
    ConvergedFleet {
        process: *process,
        controller,
        broken_groups: &NO_GROUPS,
        stable_for,
        is_quiet: stable_for > Span(0),
    }
}
