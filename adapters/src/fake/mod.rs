//! An in-memory Kubernetes: [`World`], a pure value with a virtual clock, and [`FakeCluster`], which makes a
//! [`Cluster`](crate::port::Cluster) of it. A test kit for engines, the demo's cluster, and the simulator's world.
//!
//! # Expected flow
//! An engine's test makes a `FakeCluster` under `#[tokio::test(start_paused = true)]` and gives it to what it tests:
//! virtual time is tokio's clock, so hours pass in milliseconds. Through [`FakeCluster::world`] it looks behind the
//! scenes and makes things go wrong: at once ([`World::kill_container`], [`World::end_as`], [`World::lose_node`],
//! [`World::fail_next`], [`World::restart_api_server`]), or until it is put right ([`World::cordon_all`], [`World::set_start_trouble`],
//! [`World::silence_node`], [`World::set_namespace`]), and others; or it lets the [`Weather`] do so. What truly
//! happened, [`World::changes_after`] tells. Without a runtime, use `World` alone:
//! [`World::advance`] moves time, and [`World::execute`], [`World::listing`], [`World::watch_open`],
//! [`World::watch_poll`] and [`World::lease`] are the requests of the port.
//!
//! # A driver's crash
//! With a runtime goes all that runs in it, and nobody gives up the lease. (Dropping a fleet's last handle is an orderly end.) The
//! next driver has a runtime of its own, whose clock is another: it gets the world as a new cluster.
//!
//! ```
//! use evenkeel::{Fleet, PodTemplate, fake::{FakeCluster, World, WorldConfig}};
//! use std::{error::Error, sync::Arc, time::Duration};
//!
//! /// The world after a minute with a driver that crashes then.
//! fn after_a_crash(world: World, target: u64) -> Result<World, Box<dyn Error>> {
//!     let mut runtime = tokio::runtime::Builder::new_current_thread();
//!     runtime.enable_all().start_paused(true).build()?.block_on(async {
//!         let cluster = FakeCluster::new(world, "toy");
//!         let pod = serde_json::json!({"spec": {"containers": [{"name": "worker", "image": "worker:1"}]}});
//!         let fleet = Fleet::builder("toy").group("workers", target, PodTemplate::from_value(pod)?);
//!         let _fleet = fleet.start(Arc::new(cluster.clone()))?;
//!         tokio::time::sleep(Duration::from_secs(60)).await;
//!         Ok(cluster.world(|world| world.clone()))
//!     })
//! }
//!
//! let left = after_a_crash(World::new(WorldConfig::default()), 2)?;
//! let world = after_a_crash(left, 3)?;
//! let pods: Vec<_> = world.pods().map(|pod| pod.metadata.name.clone()).collect();
//! assert_eq!(pods, ["toy-exec-1-1", "toy-exec-1-2", "toy-exec-2-1"]);
//! # Ok::<(), Box<dyn Error>>(())
//! ```
//!
//! # Guarantees
//! - It does what an API server of Kubernetes 1.36 was measured to do with pods, their watches, leases and claims: the
//!   tests in `tests/fake` have it line by line.
//! - All chance comes from [`Weather::seed`]: the same requests at the same moments give the same world.
//! - A clone of a world costs next to nothing, whatever its size; clones share nothing that changes.
//! - Memory is bounded by the objects there are, [`WorldConfig::history`] and [`WorldConfig::audit`].
//!
//! # Left out
//! - Admission but for one quota, one maximum of memory ([`World::set_quota`], [`World::set_max_memory`]), rights taken
//!   away ([`World::deny`]), one webhook ([`World::set_webhook`]), one that fails for a group ([`World::set_group_fault`]), and how the namespace is. Unknown fields are refused
//!   down to a container's, not below.
//! - Volumes behind claims: each claim is good as soon as it is there, on any node, and lists of claims have one page.
//! - Resizing of anything but one container's memory. What a node has deferred, its scheduler does not count.
//! - Disruption budgets: every eviction is granted.
//! - Init containers and priorities: a test has [`Disruption::Preemption`] instead. Probes fail and containers are
//!   started again in place only where a test says so ([`World::set_ready`], [`World::restart_container`]).
//! - Waits between two steps of a kubelet's, as the up to two seconds before a final phase: both come at once.
//! - Node objects: they have a name and room, and are not to be listed. PodGC acts after [`Weather::pod_gc`].
//! - A second API server with a view of another age, but for what it lists ([`World::listing_at`]). Events reach a watch
//!   at once.

mod admission;
mod api;
mod audit;
mod capacity;
mod checks;
mod claims;
mod cluster;
mod collectors;
mod containers;
mod faults;
mod fields;
mod history;
mod injection;
mod kubelet;
mod lease;
mod nodes;
mod overrides;
mod placement;
mod pods;
mod port_requests;
mod queue;
mod random;
mod random_faults;
mod refusal;
mod resize;
mod selector;
mod store;
mod test_controls;
mod timers;
mod versioned_store;
mod views;
mod watch;
mod watches;
mod weather;
mod workers;
mod world;

pub use api::Api;
pub use audit::{Entry, Kind, Verb};
pub use capacity::Room;
pub use claims::ClaimList;
pub use cluster::FakeCluster;
pub use containers::Exit;
pub use faults::Fault;
pub use history::PodChange;
pub use overrides::{Namespace, Quota, Rejection, Sidecar, StartTrouble, Stopping, Webhook};
pub use port_requests::Pages;
pub use resize::Resize;
pub use test_controls::Disruption;
pub use watch::{Event, WatchId};
pub use weather::{NotUnderstood, Percent, Rate, Weather};
pub use world::{Endings, World, WorldConfig};

use crate::api::{answer::Refused, pod::Pod};
use evenkeel_core::{Revision, Uid};
use std::{collections::BTreeMap, sync::Arc};

/// An API server's answer.
pub type Answer<T> = Result<T, Refused>;

/// Options of a DELETE.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeleteOptions {
    /// Only the object with this UID.
    pub uid: Option<Uid>,
    /// Only at this revision.
    pub revision: Option<Revision>,
    /// Grace in seconds; None for the pod's own.
    pub grace: Option<u32>,
}

impl DeleteOptions {
    /// Without any grace.
    fn immediate() -> Self {
        Self {
            grace: Some(0),
            ..Self::default()
        }
    }
}

/// A merge patch of a pod's metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Patch {
    /// The UID in the patch: refused where it is not the object's.
    pub uid: Option<Uid>,
    /// The revision in the patch: refused where it is not the object's.
    pub revision: Option<Revision>,
    /// Labels to set, or with None to remove.
    pub labels: BTreeMap<String, Option<String>>,
    /// Annotations to set, or with None to remove.
    pub annotations: BTreeMap<String, Option<String>>,
    /// All finalizers from now on.
    pub finalizers: Option<Vec<String>>,
}

/// Options of a list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListOptions {
    /// The label selector: `k=v`, `k!=v`, `k` or `!k`, all of those given with commas between; empty for all.
    pub selector: String,
    /// At most so many on one page.
    pub limit: Option<usize>,
    /// Where the last page left off.
    pub continue_token: Option<String>,
    /// Not older than this.
    pub resource_version: Option<u64>,
}

/// One page of a list.
#[derive(Clone, Debug, PartialEq)]
pub struct PodList {
    /// The revision of the whole list.
    pub revision: u64,
    /// The pods, in order of name.
    pub items: Vec<Arc<Pod>>,
    /// The token for the next page, if there is one.
    pub next: Option<String>,
}

/// Why a list was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListRefused {
    /// The answer.
    pub answer: Refused,
    /// With a 410 for a further page: a token that goes on at the newest revision, which is not the same list any more.
    pub fresh: Option<String>,
}

impl From<Refused> for ListRefused {
    fn from(answer: Refused) -> Self {
        Self {
            answer,
            fresh: None,
        }
    }
}

impl From<ListRefused> for Refused {
    fn from(refused: ListRefused) -> Self {
        refused.answer
    }
}
