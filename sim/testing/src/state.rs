//! The state of one run outside its processes: the cluster, the active faults and the checks.

use crate::{
    Fault, Pod, Simulation,
    checks::{Checks, fleet_of},
    expect::Observed,
    failure::Problem,
    hosts::Clock,
    inject::{ActiveFaults, Service, Silences},
    trace::{Entry, line},
};
use evenkeel::{
    Span, Time,
    api::quantity::Quantity,
    core::Name,
    fake::{FaultProfile, Stopping, World, WorldConfig},
};
use evenkeel_sim::cluster_fault::Injector;
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use tokio::sync::Notify;

type Timer = Box<dyn FnOnce(&mut State) + Send>;

pub(crate) struct State {
    /// The fleet whose cluster the driver is given.
    pub fleet: Name,
    pub world: World,
    /// The manifest of each pod by its UID, because the cluster does not store the environment.
    pub manifests: BTreeMap<String, Value>,
    /// The number of the running driver, counted from 1.
    pub driver: Option<u32>,
    /// Whether the `main` of a driver that has just crashed runs until it waits for a later time.
    pub finishes_instant: bool,
    /// The changes to the hosts that the run has yet to apply, apart from those that follow the pods.
    pub commands: Vec<HostCommand>,
    pub services: Vec<Service>,
    /// Set when a worker may have to start or stop.
    pub pods_changed: bool,
    /// The UIDs of the pods that were removed while their containers ran.
    pub orphans: BTreeSet<String>,
    pub injector: Injector,
    pub faults: ActiveFaults,
    pub silences: Silences,
    /// Whether the hosts have a simulated network, in which single links can be cut.
    pub has_network: bool,
    /// The longest time between two transmissions of a segment, if the network loses packets.
    pub max_backoff: Option<Span>,
    pub checks: BTreeMap<Name, Checks>,
    /// The checks of a fleet that has not been used yet.
    pub new_checks: Checks,
    /// Wakes the watches when they may have new events.
    pub watches: Arc<Notify>,
    pub clock: Option<Clock>,
    pub log: Log,
    timers: BTreeMap<(Time, u64), Timer>,
    timers_set: u64,
    seen_revision: u64,
    seen_signals: u64,
}

pub(crate) enum HostCommand {
    StartDriver,
    /// Starts the service at this index.
    StartService(usize),
    Kill(String),
    PowerOff(String),
    /// Resets the host's connections.
    Reset(String),
}

/// The history of a run.
#[derive(Default)]
pub(crate) struct Log {
    pub entries: Vec<Entry>,
    /// The faults that had an effect. A custom fault has no kind.
    pub faults: Vec<(Option<Fault>, String)>,
    /// The last different lines of the workers' standard error, each as it was printed and as an event.
    pub worker_errors: Vec<(String, String)>,
    /// The first problem, which ends the run.
    pub problem: Option<Problem>,
    /// The first report that the engine has omitted. The run continues, to see whether the engine hangs.
    pub omission: Option<Problem>,
    /// What the processes have told the test.
    pub observed: Observed,
    /// The flight record of each controller, if they are recorded.
    pub flights: Option<Vec<Arc<Mutex<Vec<u8>>>>>,
    /// Whether the entries are also printed.
    pub is_verbose: bool,
    pub duration: Span,
}

impl Log {
    pub fn record(&mut self, at: Time, event: &str) {
        self.record_as(Entry::Text, at, event);
    }

    pub fn record_as(&mut self, entry: fn(Time, String) -> Entry, at: Time, event: &str) {
        // Printing must not allocate, so that a replay has the same heap as the run.
        let line = line(at, event);
        if self.is_verbose {
            eprintln!("{line}");
        }
        self.entries.push(entry(at, line));
    }

    /// Fails the run, unless it has already failed. Problems with the same `key` count as the same.
    pub fn fail(&mut self, at: Time, key: impl Into<String>, message: String) {
        let (at, key) = (Some(at), key.into());
        let first = self.omission.take().unwrap_or(Problem { at, key, message });
        self.problem.get_or_insert(first);
    }
}

impl State {
    pub fn new(simulation: &Simulation, seed: u64, clock: Option<Clock>, log: Log) -> Self {
        let mut world = World::new(world_config(seed));
        // The workers decide when they exit.
        world.set_stopping(Stopping::Never);
        let services = simulation.services();
        let starts = (0..services.len()).map(HostCommand::StartService);
        Self {
            fleet: simulation.fleet.clone(),
            seen_revision: world.revision(),
            seen_signals: world.signals(),
            injector: Injector::new(&world, simulation.fleet.clone()),
            world,
            manifests: BTreeMap::new(),
            driver: None,
            commands: [HostCommand::StartDriver]
                .into_iter()
                .chain(starts)
                .collect(),
            services,
            pods_changed: false,
            finishes_instant: false,
            orphans: BTreeSet::new(),
            faults: ActiveFaults::default(),
            silences: Silences::default(),
            has_network: simulation.has_network(),
            max_backoff: simulation.max_backoff(),
            checks: [(simulation.fleet.clone(), Checks::new(simulation))].into(),
            new_checks: Checks::new(simulation),
            watches: Arc::default(),
            clock,
            log,
            timers: BTreeMap::new(),
            timers_set: 0,
        }
    }

    pub fn now(&self) -> Time {
        self.world.now()
    }

    pub fn set_timer(&mut self, at: Time, timer: impl FnOnce(&mut Self) + Send + 'static) {
        self.timers_set += 1;
        self.timers.insert((at, self.timers_set), Box::new(timer));
    }

    /// Returns when the cluster next changes by itself, or a timer fires.
    pub fn next_due(&self) -> Option<Time> {
        let timer = self.timers.first_key_value().map(|((at, _), _)| *at);
        timer.into_iter().chain(self.world.next_due()).min()
    }

    /// Advances the time to `to`, unless it is already later.
    pub fn advance(&mut self, to: Time) {
        while let Some(at) = self.next_due().filter(|at| *at <= to) {
            self.world.advance(at);
            self.publish_changes();
            if let Some(timer) = self.timers.first_entry().filter(|it| it.key().0 <= at) {
                timer.remove()(self);
                self.publish_changes();
            }
        }
        self.world.advance(to);
    }

    /// Passes the cluster's changes to the checks and the watches.
    pub fn publish_changes(&mut self) {
        if self.seen_revision != self.world.revision() {
            let changes = self.world.changes_after(self.seen_revision);
            let changes = Vec::from_iter(changes.map(|it| (it.now.clone(), it.removed)));
            self.seen_revision = self.world.revision();
            for (pod, is_gone) in changes {
                self.pods_changed = true;
                let fleet = fleet_of(&pod).map_or_else(|| self.fleet.clone(), Name::from);
                self.of(&fleet).check_pod(&pod, is_gone);
                if is_gone {
                    self.manifests.remove(&pod.metadata.uid);
                    let mut containers = pod.status.container_statuses.iter();
                    if containers.any(|container| container.state.running.is_some()) {
                        self.orphans.insert(pod.metadata.uid.clone());
                    }
                }
            }
        }
        if self.seen_signals != self.world.signals() {
            self.seen_signals = self.world.signals();
            self.watches.notify_waiters();
        }
    }

    pub fn record(&mut self, text: String) {
        self.log.record(self.now(), &text);
    }

    /// Returns a worker's name in messages.
    pub fn name_of(&self, worker: &Pod) -> String {
        match worker.fleet() == &*self.fleet {
            true => format!("worker {}", worker.id()),
            false => format!("worker {} of fleet {}", worker.id(), worker.fleet()),
        }
    }

    pub fn record_worker(&mut self, worker: &Pod, event: &str) {
        self.record(format!("{} {event}", self.name_of(worker)));
    }

    pub fn fail(&mut self, key: impl Into<String>, message: String) {
        self.log.fail(self.now(), key, message);
    }
}

/// Returns a cluster with room for any fleet, whose timing depends on the seed.
fn world_config(seed: u64) -> WorldConfig {
    let mut rng = fastrand::Rng::with_seed(!seed);
    let profile = FaultProfile {
        seed,
        nodes: rng.u32(2..=5),
        node_pods: u32::MAX,
        node_cpu: Quantity::units(1 << 20),
        node_memory: Quantity::units(1 << 50),
        start: Span([100, 2000, 8000][rng.usize(0..3)]),
        api_latency: Span([2, 5, 50, 400][rng.usize(0..4)]),
        ..FaultProfile::default()
    };
    let config = WorldConfig {
        audit: 0,
        ..WorldConfig::default()
    };
    config.with_fault_profile(profile)
}

/// Returns about how long this seed's cluster takes to start a fleet.
pub(crate) fn startup(seed: u64) -> Span {
    /// The requests for the Lease, the list and a pod, which follow each other.
    const REQUESTS: u64 = 4;
    let profile = world_config(seed).fault_profile;
    Span(profile.start.0 + REQUESTS * profile.api_latency.0)
}

/// Locks a mutex even if it is poisoned, because a run is still reported after a panic.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
