//! A connection that many fleets share, as in the operator. Each fleet still gets its own
//! [`Cluster`](evenkeel_port::Cluster), so the runtime and the core run unchanged.
//!
//! The fleets share one pod watch, one leader Lease, and limits on concurrent requests.

mod cluster;
mod fleet_lease;
pub mod objects;
mod pod_router;
mod pod_watch;
mod term;

pub use cluster::SharedCluster;
pub use cluster::{Hooks, SendCreate};
pub use term::Term;

use self::pod_watch::PodWatch;
use super::KubeCluster;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// Maximum number of concurrent pod and claim writes of all fleets. Waiting writes are served in
/// order of arrival, so fleets take turns if each has a lower limit of its own.
const MAX_WRITES: u32 = 64;
/// Maximum number of concurrent lists. All fleets relist when the shared watch expires.
const MAX_LISTS: usize = 16;
/// Maximum number of concurrent reads of Events. They are expensive, and only explain stuck pods.
const MAX_EVENT_READS: usize = 2;
/// Maximum number of concurrent requests for the fleets' Leases. All fleets read theirs after an outage.
const MAX_LEASE_REQUESTS: usize = 32;

/// The state that all fleets on one connection share.
pub struct SharedConnection {
    base: Arc<KubeCluster>,
    pods: Arc<PodWatch>,
    writes: Semaphore,
    lists: Semaphore,
    event_reads: Semaphore,
    lease_requests: Semaphore,
}

impl SharedConnection {
    /// Shares the connection of `base` among the fleets in its namespace, or in all namespaces.
    /// Must be called within a tokio runtime.
    #[must_use]
    pub fn new(base: Arc<KubeCluster>, all_namespaces: bool) -> Arc<Self> {
        Self::split(&base.clone(), base, all_namespaces)
    }

    /// Like [`new`](Self::new), but the pod watch uses the connection of `watch`. It runs on the
    /// current runtime, wherever the fleets run.
    pub fn split(watch: &KubeCluster, base: Arc<KubeCluster>, all_namespaces: bool) -> Arc<Self> {
        let pods_path = match all_namespaces {
            true => "/api/v1/pods".to_owned(),
            false => base.pods_path.clone(),
        };
        Arc::new(Self {
            pods: PodWatch::new(watch.transport.clone(), pods_path),
            base,
            writes: Semaphore::new(MAX_WRITES as usize),
            lists: Semaphore::new(MAX_LISTS),
            event_reads: Semaphore::new(MAX_EVENT_READS),
            lease_requests: Semaphore::new(MAX_LEASE_REQUESTS),
        })
    }

    /// Returns the client for one fleet.
    #[must_use]
    pub fn cluster(self: &Arc<Self>, namespace: &str, fleet: &str) -> SharedCluster {
        let (transport, server) = (self.base.transport.shared(), self.base.server.clone());
        let direct = KubeCluster::new(transport, server, namespace, fleet);
        SharedCluster::new(self.clone(), direct)
    }

    /// Waits until the writes that have already started are complete.
    pub async fn flush_writes(&self) {
        drop(self.writes.acquire_many(MAX_WRITES).await);
    }
}
