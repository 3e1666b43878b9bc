//! The [`Cluster`] trait: Evenkeel's interface to Kubernetes, the in-memory fake and local
//! processes.
//!
//! To run executors on a system that can only start, stop and list jobs, implement the much smaller
//! trait `backend::Backend` instead (feature `backend`). Implement [`Cluster`] itself only if the
//! system meets [its assumptions](Cluster#assumptions). The project's conformance suite
//! (`tests/conformance`) tests both kinds of implementation. To change the behavior of an existing
//! cluster, implement [`Wrapper`].
//!
//! ```
//! use evenkeel::{fake::{FakeCluster, World, WorldConfig}, port::{Cluster, ListParams}};
//!
//! # tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
//! let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
//! let timeout = std::time::Duration::from_secs(30);
//! let listing = cluster.list(ListParams::default(), timeout).await.expect("the list should succeed");
//! assert!(listing.pods.is_empty());
//! # });
//! # Ok::<(), std::io::Error>(())
//! ```

pub use evenkeel_port::{
    AvoidedNodes, Binding, Cluster, ClusterInfo, Inspect, JobErrors, Lease, LeaseError,
    LeaseRequest, LeaseSpec, Lifetime, LifetimeError, ListParams, LogError, LogParams, LogText,
    Observer, Ownership, PodFilter, Request, Simulated, Step, Unsupported, Wrapper, async_trait,
};
