//! The world: one value that holds the whole cluster, and its clock.

use super::{
    Weather,
    audit::{Entry, Kind, Verb},
    capacity::{PodRuntime, Room},
    containers::Exit,
    overrides::Overrides,
    placement::Placement,
    random::Random,
    store::Store,
    timers::{ObjectKey, PodStep, Timer, TimerQueue},
    versioned_store::VersionedStore,
    views::ViewCache,
    watch::{Event, Watch, WatchId},
};
use crate::{
    api::{claim::Claim, pod::Pod},
    port::Lease,
};
use evenkeel_core::{Name, Span, Time};
use im::{OrdMap, OrdSet, Vector};
use jiff::Timestamp;
use std::sync::Arc;

/// When the world begins: 1 January 2026, 00:00 UTC.
const EPOCH_MS: i64 = 1_767_225_600_000;

/// How the kubelet ends a pod that was deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Endings {
    /// As a real one: the pod is seen Failed or Succeeded first, then goes.
    Kubelet,
    /// As KWOK: it goes while its phase still says Running.
    Kwok,
}

/// How a world is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorldConfig {
    /// The one namespace. Default `default`.
    pub namespace: String,
    /// Whether there is a scheduler; else a test plays it, with [`Api::bind`](super::Api::bind). Default true.
    pub scheduler: bool,
    /// Whether there are kubelets; else a test plays them, with [`Api::set_status`](super::Api::set_status).
    /// Default true.
    pub kubelet: bool,
    /// How deleted pods end. Default [`Endings::Kubelet`].
    pub endings: Endings,
    /// The exit code of containers that were asked to end. Default 143, as of a process that SIGTERM ends.
    pub stop_exit_code: i32,
    /// Whether the API server refuses to resize a pod beyond what its node has at all, as that of Kubernetes 1.36 does;
    /// else the node says so, as before: `Infeasible`. Default true.
    pub checks_capacity: bool,
    /// How many changes are remembered for watches and further pages of lists. Default 10,000.
    pub history: usize,
    /// How many entries the audit log keeps; 0 for none. Default 10,000.
    pub audit: usize,
    /// What goes wrong by chance, and how long things take.
    pub weather: Weather,
}

impl Default for WorldConfig {
    fn default() -> Self {
        Self {
            namespace: "default".to_owned(),
            scheduler: true,
            kubelet: true,
            endings: Endings::Kubelet,
            stop_exit_code: 143,
            checks_capacity: true,
            history: 10_000,
            audit: 10_000,
            weather: Weather::default(),
        }
    }
}

/// A stream of chance for each concern.
#[derive(Clone, Debug)]
pub(super) struct RandomStreams {
    pub names: Random,
    pub node: Random,
    pub faults: Random,
    pub api: Random,
    pub watch: Random,
}

impl RandomStreams {
    fn new(seed: u64) -> Self {
        Self {
            names: Random::new(seed, 1),
            node: Random::new(seed, 2),
            faults: Random::new(seed, 3),
            api: Random::new(seed, 4),
            watch: Random::new(seed, 5),
        }
    }
}

/// A Kubernetes cluster as a value: cheap to clone, moved on only by [`advance`](World::advance) and by what is asked
/// of it. See the [module](super) for what it does.
#[derive(Clone, Debug)]
pub struct World {
    pub(super) config: WorldConfig,
    pub(super) now: Time,
    pub(super) rng: RandomStreams,
    pub(super) timers: TimerQueue,
    pub(super) store: Store,
    pub(super) views: ViewCache,
    pub(super) leases: VersionedStore<Arc<Lease>>,
    pub(super) claims: VersionedStore<Arc<Claim>>,
    pub(super) watches: OrdMap<WatchId, Watch>,
    pub(super) last_watch: u64,
    /// Counts what a watch may have to show: whoever waits looks again when it has changed.
    pub(super) signals: u64,
    audit: Vector<Entry>,
    pub(super) calls: OrdMap<(Name, Verb), u64>,
    // The node side.
    pub(super) nodes: OrdMap<Name, Room>,
    pub(super) nodes_created: u32,
    /// Counts the outages of nodes.
    pub(super) outages: u64,
    pub(super) runtimes: OrdMap<Name, PodRuntime>,
    /// Where the pod that is being made may go.
    pub(super) placement: Option<Arc<Placement>>,
    pub(super) admitted: u64,
    /// The pods that are there, by their number, to draw one from.
    pub(super) numbered: OrdMap<u64, Name>,
    /// Pods that the scheduler has yet to take, and those that it found no room for, in order of creation.
    pub(super) queue: OrdMap<u64, Name>,
    pub(super) parked: OrdMap<u64, Name>,
    pub(super) scheduler_busy: bool,
    pub(super) exits: OrdMap<Name, Vector<(Span, Exit)>>,
    /// Pods whose resize waits for room.
    pub(super) deferred: OrdSet<Name>,
    /// The UIDs of all that may own something, pods too.
    pub(super) owners: OrdSet<Name>,
    /// The pods and claims that have an owner of that UID.
    pub(super) dependents: OrdMap<Name, OrdSet<(Kind, Name)>>,
    /// What goes wrong until it is put right.
    pub(super) overrides: Overrides,
    /// Numbers the weathers, so that trouble planned by an earlier one does not strike.
    pub(super) fault_generation: u64,
}

impl World {
    /// A world at time 0, with its nodes and no pods.
    #[must_use]
    pub fn new(config: WorldConfig) -> Self {
        let mut world = Self {
            now: Time(0),
            rng: RandomStreams::new(config.weather.seed),
            timers: TimerQueue::default(),
            store: Store::new(config.history),
            views: ViewCache::default(),
            leases: VersionedStore::new(config.history),
            claims: VersionedStore::new(config.history),
            watches: OrdMap::new(),
            last_watch: 0,
            signals: 0,
            audit: Vector::new(),
            calls: OrdMap::new(),
            nodes: OrdMap::new(),
            nodes_created: 0,
            outages: 0,
            runtimes: OrdMap::new(),
            placement: None,
            numbered: OrdMap::new(),
            admitted: 0,
            queue: OrdMap::new(),
            parked: OrdMap::new(),
            scheduler_busy: false,
            exits: OrdMap::new(),
            deferred: OrdSet::new(),
            owners: OrdSet::new(),
            dependents: OrdMap::new(),
            overrides: Overrides::default(),
            fault_generation: 0,
            config,
        };
        for _ in 0..world.config.weather.nodes {
            world.add_next_node();
        }
        world.restart_random_faults();
        world
    }

    /// The time of this world.
    #[must_use]
    pub fn now(&self) -> Time {
        self.now
    }

    /// Lets time pass: all that is due by then happens, in order. Time never goes back.
    pub fn advance(&mut self, to: Time) {
        while let Some((at, timer)) = self.timers.pop_due(to) {
            self.now = self.now.max(at);
            self.fire(timer);
        }
        self.now = self.now.max(to);
    }

    /// When something is due next; always later than now, after an [`advance`](World::advance).
    #[must_use]
    pub fn next_due(&self) -> Option<Time> {
        self.timers.next_due()
    }

    /// Changes whenever a watch may have something more to show.
    #[must_use]
    pub fn signals(&self) -> u64 {
        self.signals
    }

    /// A moment of this world on its wall clock.
    #[must_use]
    pub fn wall(at: Time) -> Timestamp {
        let ms = i64::try_from(at.0)
            .unwrap_or(i64::MAX)
            .saturating_add(EPOCH_MS);
        Timestamp::from_millisecond(ms).unwrap_or(Timestamp::MAX)
    }

    /// Now, as the `Date` header and timestamps of objects have it: in whole seconds.
    #[must_use]
    pub fn wall_second(&self) -> Timestamp {
        self.wall_second_in(0)
    }

    pub(super) fn wall_second_in(&self, seconds: i64) -> Timestamp {
        let second = Self::wall(self.now).as_second().saturating_add(seconds);
        Timestamp::from_second(second).unwrap_or(Timestamp::MAX)
    }

    /// The moment of this world that a timestamp means.
    pub(super) fn time_of(at: Timestamp) -> Time {
        Time(u64::try_from(at.as_millisecond() - EPOCH_MS).unwrap_or(0))
    }

    /// That happens so long from now.
    pub(super) fn set_timer(&mut self, after: Span, timer: Timer) {
        self.timers.plan(self.now.after(after), timer);
    }

    /// The same, of a pod.
    pub(super) fn plan_pod_step(&mut self, after: Span, pod: &Pod, step: PodStep) {
        self.set_timer(after, Timer::Pod(ObjectKey::of(&pod.metadata), step));
    }

    fn fire(&mut self, timer: Timer) {
        match timer {
            Timer::Schedule => self.schedule_next(),
            Timer::Queue => self.run_queue(),
            Timer::Pod(key, step) => {
                if let Some(pod) = self.pod_by_key(&key) {
                    self.run_pod_step(&pod, step);
                }
            }
            Timer::Unprotect(key) => self.remove_claim_if_unused(&key),
            Timer::CollectOrphans(node) => self.collect_orphans(&node),
            Timer::CollectDependent(kind, key) => self.collect_dependent(kind, &key),
            Timer::Unreachable(node, outage) => self.mark_unreachable(&node, outage),
            Timer::TolerationExpired(node, outage) => {
                self.evict_from_unreachable_node(&node, outage)
            }
            Timer::NodeReturn => self.add_next_node(),
            Timer::Bookmark(id) => self.send_bookmark(id),
            Timer::WatchEnd(id) => self.end_watch(id, Event::Closed),
            Timer::RandomFault(fault, generation) => self.inject_random_fault(fault, generation),
        }
    }

    /// Writes a pod, and lets everyone who minds know of it. All changes of pods come through here or
    /// [`drop_pod`](Self::drop_pod).
    pub(super) fn write_pod(&mut self, pod: Pod) -> Arc<Pod> {
        let stored = self.store.write(pod);
        self.signals += 1;
        self.admit(&stored);
        self.update_reservation(&stored);
        self.kubelet_sync(&stored);
        self.wake_queue();
        stored
    }

    /// Removes a pod from the store: what is left of it carries the revision of its going.
    pub(super) fn drop_pod(&mut self, name: &str) -> Option<Arc<Pod>> {
        let last = self.store.remove(name)?;
        self.views.evict(name);
        self.signals += 1;
        if let Some(runtime) = self.runtimes.remove(name) {
            self.queue.remove(&runtime.number);
            self.parked.remove(&runtime.number);
            self.numbered.remove(&runtime.number);
            self.release_capacity(&runtime);
        }
        self.deferred.remove(name);
        self.forget_claim_user(&last);
        self.unregister_dependent(Kind::Pods, &last.metadata);
        self.delete_owner(&last.metadata.uid);
        self.wake_queue();
        Some(last)
    }

    /// The pod of that key, if it is still the same one.
    pub(super) fn pod_by_key(&self, key: &ObjectKey) -> Option<Arc<Pod>> {
        self.store
            .pods
            .get(&key.name)
            .filter(|pod| *pod.metadata.uid == *key.uid)
            .cloned()
    }

    /// What this world was asked so far, the newest last.
    #[must_use]
    pub fn audit(&self) -> &Vector<Entry> {
        &self.audit
    }

    /// How many requests that one sent so far, by verb.
    #[must_use]
    pub fn calls(&self, by: &str) -> std::collections::BTreeMap<&'static str, u64> {
        self.calls
            .iter()
            .filter(|((client_name, _), _)| &**client_name == by)
            .map(|((_, verb), count)| (verb.name(), *count))
            .collect()
    }

    pub(super) fn count_call(&mut self, by: &Name, verb: Verb) {
        *self.calls.entry((by.clone(), verb)).or_insert(0) += 1;
    }

    pub(super) fn record_request(&mut self, entry: Entry) {
        self.count_call(&entry.by, entry.verb);
        self.audit.push_back(entry);
        if self.audit.len() > self.config.audit {
            self.audit.pop_front();
        }
    }
}
