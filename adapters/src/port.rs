//! The [`Cluster`] trait: Evenkeel's interface to Kubernetes, the in-memory fake and local
//! processes.
//!
//! To run executors on a system that can only start, stop and list jobs, implement the much smaller
//! trait `backend::Backend` instead (feature `backend`). Implement [`Cluster`] itself only if the
//! system meets [its assumptions](Cluster#assumptions). The project's conformance suite
//! (`tests/conformance`) tests both kinds of implementation.
//!
//! ```
//! use evenkeel::{fake::{FakeCluster, World, WorldConfig}, port::{Cluster, ListParams}};
//!
//! # tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
//! let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
//! let listing = cluster.list(ListParams::default()).await.expect("the list should succeed");
//! assert!(listing.pods.is_empty());
//! # });
//! # Ok::<(), std::io::Error>(())
//! ```

#[allow(deprecated, reason = "keeps the old names")]
pub use evenkeel_port::{
    Cluster, JobErrors, Lease, LeaseError, LeaseRequest, LeaseSpec, ListParams, LogError,
    LogParams, LogText, Request, Unsupported,
    compat::{ListWish, LogWish},
};

// The simulation of engines uses this.
#[doc(hidden)]
pub use evenkeel_port::observer;
