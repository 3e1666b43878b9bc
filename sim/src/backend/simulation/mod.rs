//! The event loop and the phases of one run: faults, convergence and shutdown.

mod drivers;
mod engine;
mod inject;

use self::{drivers::Driver, engine::EngineEvent};
use super::{
    checks, client::SharedScheduler, monitor::SharedMonitor, plan::Plan, scheduler::Scheduler,
};
use crate::{
    engine::{Engine, default_engine},
    search::RunSummary,
};
use evenkeel::{
    PodTemplate,
    core::{
        Group, Span, Time,
        input::{DesiredGroup, Shutdown},
    },
};
use evenkeel_backend::MemoryStorage;
use std::{collections::BTreeMap, sync::Arc};
use tokio::time::sleep_until;

/// The time in which the last late request arrives, and a poll has shown its effect.
const SETTLE_TIME: Span = Span::seconds(130);
const CONVERGENCE_TIMEOUT: Span = Span::seconds(4 * 3600);
const SHUTDOWN_TIMEOUT: Span = Span::seconds(3600);
/// How long a converged fleet must stay unchanged.
const OBSERVATION_TIME: Span = Span::seconds(70);

struct Simulation {
    plan: Arc<Plan>,
    scheduler: SharedScheduler,
    monitor: SharedMonitor,
    storage: MemoryStorage,
    /// Every version of the templates, by its hash.
    templates: BTreeMap<u64, PodTemplate>,
    groups: BTreeMap<Group, DesiredGroup>,
    is_shutting_down: bool,
    /// The running drivers. The engine is connected to the last one.
    drivers: Vec<Driver>,
    driver_count: u32,
    host_count: u32,
    engine: Box<dyn Engine>,
    engine_events: BTreeMap<(Time, u64), EngineEvent>,
    engine_event_count: u64,
    rng: fastrand::Rng,
}

pub(super) async fn run(plan: Plan, with_timeline: bool) -> RunSummary {
    let mut simulation = Simulation::new(plan, with_timeline);
    let plan = Arc::clone(&simulation.plan);
    simulation.start_driver();
    for (at, event) in &plan.events {
        simulation.run_until(*at).await;
        if !simulation.is_over() {
            simulation.inject(event).await;
        }
    }
    simulation.run_until(plan.heals_at).await;
    if !simulation.is_over() {
        simulation.heal().await;
    }
    if !simulation.is_shutting_down && !simulation.is_over() {
        simulation.converge().await;
        simulation.shut_down(plan.final_shutdown);
    }
    simulation.run_for(SHUTDOWN_TIMEOUT).await;
    simulation.monitor.lock().finish(simulation.driver_count)
}

impl Simulation {
    fn new(mut plan: Plan, with_timeline: bool) -> Self {
        let (mut templates, mut hashes) = (BTreeMap::new(), Vec::new());
        for config in plan.config.groups.values_mut() {
            for fallback in &mut config.fallbacks {
                let template = drivers::template(hashes.len(), true);
                fallback.template = template.hash();
                hashes.push(fallback.template);
                templates.insert(fallback.template, template);
            }
        }
        let plan = &Arc::new(plan);
        let scheduler = SharedScheduler::new(Scheduler::new(plan.profile.clone(), !plan.seed));
        let monitor = SharedMonitor::new(Arc::clone(plan), scheduler.clone(), with_timeline);
        monitor.lock().template_hashes = hashes;
        let mut simulation = Self {
            plan: Arc::clone(plan),
            scheduler,
            monitor,
            storage: MemoryStorage::default(),
            templates,
            groups: BTreeMap::new(),
            is_shutting_down: false,
            drivers: Vec::new(),
            driver_count: 0,
            host_count: 0,
            engine: default_engine(plan.engine, &plan.config),
            engine_events: BTreeMap::new(),
            engine_event_count: 0,
            rng: fastrand::Rng::with_seed(plan.seed.rotate_left(32)),
        };
        for (group, target) in &plan.targets {
            simulation.add_template(group, *target);
        }
        simulation
    }

    fn now(&self) -> Time {
        self.scheduler.now()
    }

    fn is_over(&self) -> bool {
        self.monitor.lock().is_over()
    }

    fn shut_down(&mut self, mode: Shutdown) {
        self.is_shutting_down = true;
        // The fleet may have shut itself down.
        let _ = self.driver().fleet.handle.shutdown(mode);
    }

    async fn run_for(&mut self, span: Span) {
        self.run_until(self.now().after(span)).await;
    }

    async fn run_until(&mut self, end: Time) {
        loop {
            self.sync_connections();
            if self.is_over() {
                return;
            }
            let engine_due = self.engine_events.keys().next().map(|(at, _)| *at);
            if engine_due.is_some_and(|at| at <= self.now()) {
                self.run_engine_event();
            } else if self.now() >= end {
                return;
            } else {
                let due = [engine_due, self.scheduler.lock().next_due()];
                self.wait(due.into_iter().flatten().fold(end, Time::min))
                    .await;
            }
        }
    }

    /// Lets the drivers run until `deadline`, or until the engine or the scheduler has work to do.
    async fn wait(&mut self, deadline: Time) {
        let driver = self.drivers.last_mut().expect("a driver is always running");
        tokio::select! {
            biased;
            event = driver.fleet.events.recv() => match event {
                Some(event) => self.on_fleet_event(&event),
                None => driver.fleet.finished().await.expect("the fleet ends only by a shutdown"),
            },
            Ok(()) = driver.status.changed() => self.send_status(),
            () = self.scheduler.changed.notified() => {}
            () = sleep_until(self.scheduler.instant(deadline)) => {}
        }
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
            let is_converged = self.monitor.lock().is_converged();
            since = is_converged.then(|| since.unwrap_or(self.now()));
            if since.is_none() {
                // Failures from before the healing can still halt the fleet.
                self.resume();
            }
            self.run_for(Span::seconds(5)).await;
        }
        let stable_for = since.map_or(Span(0), |_| OBSERVATION_TIME);
        self.monitor.lock().checker.on_converged();
        self.run_for(stable_for).await;
        self.monitor.lock().check_converged(stable_for);
        let check =
            |it: &Self| checks::check_converged(&it.plan, &it.scheduler.lock(), &it.storage);
        // A tombstone that was added or read late is also removed late.
        if matches!(check(self), Err(("B5", _))) {
            self.run_for(Span(2 * lag.0)).await;
        }
        let result = check(self);
        self.monitor.lock().report(result);
    }
}
