//! Implements [`Cluster`] for a [`World`], driven by tokio's clock.

use super::{WatchId, port_requests::Pages, world::World};
use async_trait::async_trait;
use evenkeel_api::{
    pod::OwnerReference,
    waits::{self, PendingReason},
};
use evenkeel_core::{
    Name, Revision, Span, Time,
    input::Failure,
    observed::{Error, Listing, Outcome, WatchEnd, WatchEvent},
};
use evenkeel_port::{
    AvoidedNodes, Cluster, ClusterInfo, Inspect, Lease, LeaseError, LeaseRequest, ListParams,
    LogError, LogParams, LogText, Ownership, PodFilter, Request, util::lock,
};
use evenkeel_store::Store;
use futures_util::stream::{self, BoxStream, StreamExt as _};
use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};
use tokio::{
    sync::Notify,
    time::{Instant, sleep, sleep_until},
};

/// One fleet's handle to a fake cluster. Clones refer to the same cluster and fleet.
///
/// The world's time follows tokio's clock from the moment the cluster is created: real time, or
/// virtual time if that clock is paused. The world catches up with the clock whenever it is
/// accessed.
#[derive(Clone)]
pub struct FakeCluster {
    shared: Arc<Shared>,
    fleet: Name,
}

struct Shared {
    world: Mutex<World>,
    /// The instant that corresponds to the world's time 0.
    origin: Instant,
    /// Wakes watches when they may have new events.
    changed: Arc<Notify>,
    /// The store that the world operates on instead of its own, if any.
    external: Option<Arc<Mutex<Store>>>,
}

/// Exclusive access to a world. An external store is swapped in for the lifetime of the guard.
struct WorldGuard<'a> {
    world: MutexGuard<'a, World>,
    external: Option<MutexGuard<'a, Store>>,
}

impl WorldGuard<'_> {
    fn swap_stores(&mut self) {
        if let Some(external) = &mut self.external {
            std::mem::swap(&mut self.world.store, external);
        }
    }
}

impl Drop for WorldGuard<'_> {
    fn drop(&mut self) {
        self.swap_stores();
    }
}

impl Shared {
    fn lock(&self) -> WorldGuard<'_> {
        let mut guard = WorldGuard {
            world: lock(&self.world),
            external: self.external.as_deref().map(lock),
        };
        guard.swap_stores();
        guard
    }

    /// Advances the world to the current time, then calls `act` on it.
    fn with_world<R>(&self, act: impl FnOnce(&mut World) -> R) -> R {
        let mut guard = self.lock();
        let world = &mut *guard.world;
        let before = world.signals();
        let now = self.origin.elapsed().as_millis();
        world.advance(Time(u64::try_from(now).unwrap_or(u64::MAX)));
        let result = act(world);
        let changed = world.signals() != before;
        drop(guard);
        if changed {
            self.changed.notify_waiters();
        }
        result
    }

    fn instant(&self, at: Time) -> Option<Instant> {
        self.origin.checked_add(Duration::from_millis(at.0))
    }
}

impl FakeCluster {
    /// Creates a cluster from `world` for the named fleet. The world's clock continues from its
    /// current time.
    #[must_use]
    pub fn new(world: World, fleet: &str) -> Self {
        let elapsed = Duration::from_millis(world.now().0);
        let now = Instant::now();
        Self {
            shared: Arc::new(Shared {
                origin: now.checked_sub(elapsed).unwrap_or(now),
                world: Mutex::new(world),
                changed: Arc::default(),
                external: None,
            }),
            fleet: fleet.into(),
        }
    }

    /// Creates a cluster whose world operates on the objects and the clock of `shared`.
    #[doc(hidden)]
    pub fn over(shared: &evenkeel_store::SharedStore, world: World, fleet: &str) -> Self {
        Self {
            shared: Arc::new(Shared {
                world: Mutex::new(world),
                origin: shared.origin,
                changed: Arc::clone(&shared.changed),
                external: Some(Arc::clone(&shared.store)),
            }),
            fleet: fleet.into(),
        }
    }

    /// Returns a handle to the same cluster for another fleet.
    #[must_use]
    pub fn for_fleet(&self, fleet: &str) -> Self {
        Self {
            shared: Arc::clone(&self.shared),
            fleet: fleet.into(),
        }
    }

    /// Advances the world to the current time and calls `act`, which can inspect or change it.
    pub fn world<R>(&self, act: impl FnOnce(&mut World) -> R) -> R {
        self.shared.with_world(act)
    }

    /// Runs `act` as one request, with simulated latency before and after it.
    pub(super) async fn request<R>(&self, act: impl FnOnce(&mut World) -> R) -> R {
        let (request_latency, response_latency) = self.world(World::latency);
        pause(request_latency).await;
        let result = self.world(act);
        pause(response_latency).await;
        result
    }

    /// Calls `poll` whenever a watch may have a new event, until it returns one.
    pub(super) async fn wait_for_event<T>(&self, poll: impl Fn(&mut World) -> Option<T>) -> T {
        loop {
            // Register for notifications before polling, so that no change in between is missed.
            let changed = self.shared.changed.notified();
            tokio::pin!(changed);
            changed.as_mut().enable();
            let (event, due) = self.world(|world| (poll(world), world.next_due()));
            if let Some(event) = event {
                return event;
            }
            // The next timer is always in the future, so this loop never spins.
            match due.and_then(|at| self.shared.instant(at)) {
                Some(at) => tokio::select! {
                    biased;
                    () = sleep_until(at) => {}
                    () = changed => {}
                },
                None => changed.await,
            }
        }
    }

    /// Closes a watch without reading the clock, because a destructor may run outside the runtime.
    pub(super) fn close_watch(&self, id: WatchId) {
        self.shared.lock().world.watch_close(id);
    }
}

async fn pause(span: Span) {
    if span.0 > 0 {
        sleep(Duration::from_millis(span.0)).await;
    }
}

impl fmt::Debug for FakeCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FakeCluster")
            .field("fleet", &self.fleet)
            .finish_non_exhaustive()
    }
}

#[async_trait]
impl Cluster for FakeCluster {
    fn fleet(&self) -> &str {
        &self.fleet
    }

    async fn list(&self, options: ListParams, timeout: Duration) -> Result<Listing, Error> {
        let list = async {
            let mut pages = Pages::new(&self.fleet, options);
            while !self.request(|world| pages.next(world)).await? {}
            pages.finish()
        };
        let listed = tokio::time::timeout(timeout, list).await;
        Ok(listed.map_err(|_| Failure::TimedOut)??)
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        // Wrap the id immediately, so that the watch is closed even if this future is dropped.
        let open = |world: &mut World| -> Result<_, WatchEnd> {
            let id = world.open_pod_watch(&self.fleet, from)?;
            let (cluster, ended) = (self.clone(), false);
            Ok(OpenWatch { cluster, id, ended })
        };
        let open = self.request(open).await?;
        Ok(stream::unfold(open, OpenWatch::next).boxed())
    }

    async fn submit(&self, request: Request) -> Outcome {
        let fleet = &*self.fleet;
        let outcome = self
            .request(|world| world.send_write(fleet, &request))
            .await;
        match outcome {
            Outcome::Exists(None) => {
                self.request(|world| world.resolve_conflict(fleet, &request))
                    .await
            }
            outcome => outcome,
        }
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        self.request(|world| world.lease(&self.fleet, &request))
            .await
    }

    fn info(&self) -> ClusterInfo {
        ClusterInfo::new("a fake cluster")
    }

    async fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        self.world(|world| world.prepare(request, avoid))
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn ownership(&self) -> Option<&dyn Ownership> {
        Some(self)
    }
}

#[async_trait]
impl Inspect for FakeCluster {
    fn waits_for(&self, pod: &str) -> Option<PendingReason> {
        self.world(|world| waits::of_status(world.pod(pod)?))
    }

    fn zone_of(&self, node: &str) -> Option<String> {
        self.world(|world| Some(world.nodes().get(node)?.zone.as_ref()?.to_string()))
    }

    async fn log(&self, pod: &str, _: LogParams) -> Result<LogText, LogError> {
        if self.world(|world| world.pod(pod).is_none()) {
            return Err(LogError::Gone);
        }
        let message = "the fake cluster runs no containers, so there are no logs";
        Err(LogError::None(message.to_owned()))
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        self.world(|world| world.calls(&self.fleet))
    }
}

#[async_trait]
impl Ownership for FakeCluster {
    fn take_ownerless(&self) -> bool {
        self.shared.lock().world.take_dropped_owners()
    }

    async fn own(&self, owner: &OwnerReference, pods: &PodFilter) -> Result<(), Failure> {
        self.world(|world| world.restore_selected_owners(&self.fleet, owner, pods));
        Ok(())
    }
}

/// The state of a watch stream. Dropping it closes the watch.
struct OpenWatch {
    cluster: FakeCluster,
    id: WatchId,
    ended: bool,
}

impl OpenWatch {
    async fn next(mut self) -> Option<(WatchEvent, Self)> {
        if self.ended {
            return None;
        }
        let poll = |world: &mut World| world.next_watch_event(&self.cluster.fleet, self.id);
        let event = self.cluster.wait_for_event(poll).await;
        self.ended = matches!(event, WatchEvent::Ended(_));
        Some((event, self))
    }
}

impl Drop for OpenWatch {
    fn drop(&mut self) {
        self.cluster.close_watch(self.id);
    }
}
