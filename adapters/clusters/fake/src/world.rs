//! [`World`], a single value that holds the whole simulated cluster and its clock.

use super::{
    FaultProfile,
    audit::{Entry, Kind, Verb},
    capacity::{NodeState, PodRuntime},
    containers::Exit,
    objects::Object,
    overrides::Overrides,
    placement::Placement,
    random::Random,
    timers::{ObjectKey, PodStep, Timer, TimerQueue},
    views::ViewCache,
};
use evenkeel_api::pod::Pod;
use evenkeel_core::{Name, Span, Time};
use evenkeel_store::{Event, Server, Store, clock};
use im::{OrdMap, OrdSet, Vector};
use jiff::Timestamp;
use std::sync::Arc;

/// How soon a stopped controller resumes its work once it may.
const CONTROLLER_RESTART: Span = Span::seconds(5);

/// How the kubelet terminates a deleted pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Endings {
    /// Like a real kubelet: the pod becomes Failed or Succeeded before it is removed.
    Kubelet,
    /// Like KWOK: the pod is removed while its phase is still Running.
    Kwok,
}

/// The configuration of a [`World`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorldConfig {
    /// The name of the only namespace. Default `default`.
    pub namespace: String,
    /// Whether a scheduler runs. If not, a test binds pods itself with
    /// [`Api::bind`](super::Api::bind). Default true.
    pub scheduler: bool,
    /// Whether kubelets run. If not, a test updates pods itself with
    /// [`Api::set_status`](super::Api::set_status). Default true.
    pub kubelet: bool,
    /// How deleted pods terminate. Default [`Endings::Kubelet`].
    pub endings: Endings,
    /// The exit code of containers that are stopped gracefully. Default 143, that of a process
    /// terminated by SIGTERM.
    pub stop_exit_code: i32,
    /// Whether the API server rejects a resize that exceeds the node's total capacity, as
    /// Kubernetes 1.36 does. If not, the kubelet reports it as `Infeasible`, as in earlier
    /// versions. Default true.
    pub checks_capacity: bool,
    /// Number of changes kept for watches and paginated lists. Default 10,000.
    pub history: usize,
    /// Number of entries kept in the audit log; 0 disables it. Default 10,000.
    pub audit: usize,
    /// Cluster size, timing and random fault rates.
    pub fault_profile: FaultProfile,
}

impl WorldConfig {
    /// Returns this config with the given cluster size, timing and random fault rates.
    #[must_use]
    pub fn with_fault_profile(mut self, profile: FaultProfile) -> Self {
        self.fault_profile = profile;
        self
    }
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
            fault_profile: FaultProfile::default(),
        }
    }
}

/// One random number stream for each subsystem.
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

/// A simulated Kubernetes cluster as a plain value. It is cheap to clone, and changes only through
/// [`advance`](World::advance) and other method calls. See the [module documentation](super) for
/// what it simulates.
#[derive(Clone, Debug)]
pub struct World {
    pub(super) config: WorldConfig,
    pub(super) now: Time,
    pub(super) rng: RandomStreams,
    pub(super) timers: TimerQueue,
    pub(super) store: Store,
    pub(super) views: ViewCache,
    audit: Vector<Entry>,
    // Node, scheduler and kubelet state.
    pub(super) nodes: OrdMap<Name, NodeState>,
    pub(super) nodes_created: u32,
    /// Number of node outages so far, used to identify each outage.
    pub(super) outages: u64,
    pub(super) runtimes: OrdMap<Name, PodRuntime>,
    /// The scheduling constraints of the pod that is currently being created.
    pub(super) placement: Option<Arc<Placement>>,
    pub(super) admitted: u64,
    /// The existing pods by sequence number, for picking one at random.
    pub(super) numbered: OrdMap<u64, Name>,
    /// Pods waiting for the scheduler, in order of creation. `parked` has the pods that it could
    /// not schedule.
    pub(super) queue: OrdMap<u64, Name>,
    pub(super) parked: OrdMap<u64, Name>,
    pub(super) scheduler_busy: bool,
    /// Whether the last retry requeued a parked pod, so that other parked pods may fit too.
    pub(super) retrying_parked: bool,
    pub(super) exits: OrdMap<Name, Vector<(Span, Exit)>>,
    /// Pods whose resize is deferred until their node has capacity.
    pub(super) deferred: OrdSet<Name>,
    /// The UIDs of all existing objects that can be owners, including pods.
    pub(super) owners: OrdSet<Name>,
    /// The objects that the store does not hold, and the metadata of its Leases.
    pub(super) objects: OrdMap<(Kind, Name), Arc<Object>>,
    /// The objects that each owner UID owns.
    pub(super) dependents: OrdMap<Name, OrdSet<(Kind, Name)>>,
    /// Persistent faults and admission settings.
    pub(super) overrides: Overrides,
    /// Incremented when the `FaultProfile` is replaced, which cancels the random faults planned
    /// under the previous one.
    pub(super) fault_generation: u64,
}

impl World {
    /// Creates a world at time 0, with its nodes and no pods.
    #[must_use]
    pub fn new(config: WorldConfig) -> Self {
        let mut world = Self {
            now: Time(0),
            rng: RandomStreams::new(config.fault_profile.seed),
            timers: TimerQueue::default(),
            store: Store::new(config.history),
            views: ViewCache::default(),
            audit: Vector::new(),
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
            retrying_parked: false,
            exits: OrdMap::new(),
            deferred: OrdSet::new(),
            owners: OrdSet::new(),
            objects: OrdMap::new(),
            dependents: OrdMap::new(),
            overrides: Overrides::default(),
            fault_generation: 0,
            config,
        };
        for _ in 0..world.config.fault_profile.nodes {
            world.add_next_node();
        }
        world.restart_random_faults();
        world
    }

    /// Returns the world's current time.
    #[must_use]
    pub fn now(&self) -> Time {
        self.now
    }

    /// Advances the clock to `to`, running all events that are due by then in order. The clock
    /// never goes backward.
    pub fn advance(&mut self, to: Time) {
        while let Some((at, timer)) = self.timers.pop_due(to) {
            self.now = self.now.max(at);
            self.fire(timer);
        }
        self.now = self.now.max(to);
    }

    /// Returns when the next event is due. After [`advance`](World::advance), this is always in the
    /// future.
    #[must_use]
    pub fn next_due(&self) -> Option<Time> {
        self.timers.next_due()
    }

    /// Returns a counter that changes whenever a watch may have a new event.
    #[must_use]
    pub fn signals(&self) -> u64 {
        self.store.signals
    }

    /// Converts a time of the world to wall-clock time.
    #[must_use]
    pub fn wall(at: Time) -> Timestamp {
        clock::wall(at)
    }

    /// Returns the current wall-clock time in whole seconds, as in the `Date` header and in object
    /// timestamps.
    #[must_use]
    pub fn wall_second(&self) -> Timestamp {
        clock::timestamp(self.now, 0)
    }

    /// Converts a wall-clock timestamp to the world's time.
    pub(super) fn time_of(at: Timestamp) -> Time {
        Time(u64::try_from(at.as_millisecond() - clock::EPOCH_MS).unwrap_or(0))
    }

    /// Plans `timer` to fire `after` the current time.
    pub(super) fn set_timer(&mut self, after: Span, timer: Timer) {
        self.timers.plan(self.now.after(after), timer);
    }

    /// Plans a lifecycle step of `pod` to run `after` the current time.
    pub(super) fn plan_pod_step(&mut self, after: Span, pod: &Pod, step: PodStep) {
        self.set_timer(after, Timer::Pod(ObjectKey::of(&pod.metadata), step));
    }

    fn fire(&mut self, timer: Timer) {
        match timer {
            Timer::CollectDependent(..) if self.overrides.controllers_stopped => {
                self.set_timer(CONTROLLER_RESTART, timer);
            }
            #[cfg(feature = "http")]
            Timer::SyncJob(_) if self.overrides.controllers_stopped => {
                self.set_timer(CONTROLLER_RESTART, timer);
            }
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
            #[cfg(feature = "http")]
            Timer::SyncJob(key) => self.sync_job(&key),
            Timer::NodeReturn => self.add_next_node(),
            Timer::Bookmark(id) => self.send_bookmark(id),
            Timer::WatchEnd(id) => self.end_watch(id, Event::Closed),
            Timer::RandomFault(fault, generation) => self.inject_random_fault(fault, generation),
        }
    }

    /// Writes a pod and notifies watches, the scheduler, the kubelet and the queue. Every change to
    /// a pod goes through this method or [`drop_pod`](Self::drop_pod).
    pub(super) fn write_pod(&mut self, pod: Pod) -> Arc<Pod> {
        let stored = self.store.write(pod);
        self.admit(&stored);
        self.update_reservation(&stored);
        self.kubelet_sync(&stored);
        self.wake_queue();
        stored
    }

    /// Removes a pod from the store. Returns its last state, with the revision of the removal.
    pub(super) fn drop_pod(&mut self, name: &str) -> Option<Arc<Pod>> {
        let last = self.store.remove(name)?;
        self.views.evict(name);
        self.overrides.relabeled.remove(last.metadata.uid.as_str());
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

    /// Returns the pod that has the key's name, if it still has the key's UID.
    pub(super) fn pod_by_key(&self, key: &ObjectKey) -> Option<Arc<Pod>> {
        self.store
            .pods
            .get(&key.name)
            .filter(|pod| *pod.metadata.uid == *key.uid)
            .cloned()
    }

    /// Returns the audit log, oldest entry first.
    #[must_use]
    pub fn audit(&self) -> &Vector<Entry> {
        &self.audit
    }

    /// Returns how many requests the client named `by` has sent, by verb.
    #[must_use]
    pub fn calls(&self, by: &str) -> std::collections::BTreeMap<&'static str, u64> {
        self.store.calls(by)
    }

    pub(super) fn count_call(&mut self, by: &Name, verb: Verb) {
        self.store.count_call(by, verb);
    }

    pub(super) fn record_request(&mut self, entry: Entry) {
        self.count_call(&entry.by, entry.verb);
        self.audit.push_back(entry);
        if self.audit.len() > self.config.audit {
            self.audit.pop_front();
        }
    }
}

impl Server for World {
    fn store(&self) -> &Store {
        &self.store
    }

    fn store_mut(&mut self) -> &mut Store {
        &mut self.store
    }

    fn now(&self) -> Time {
        self.now
    }

    fn new_uid(&mut self) -> String {
        self.rng.names.uuid()
    }

    fn put_pod(&mut self, pod: Pod) -> Arc<Pod> {
        self.write_pod(pod)
    }

    fn remove_pod(&mut self, name: &str) -> Option<Arc<Pod>> {
        self.drop_pod(name)
    }
}
