//! An in-memory Kubernetes cluster. [`World`] is a plain value with a virtual clock, and
//! [`FakeCluster`] implements [`Cluster`](evenkeel_port::Cluster) for it. Engine tests, the demo and
//! the simulator all use it.
//!
//! To test an engine against random faults, with workers and driver crashes, use the crate
//! `evenkeel-testing`, which builds on this module.
//!
//! # Usage
//! In a `#[tokio::test(start_paused = true)]`, create a `FakeCluster` and pass it to the code under
//! test. Virtual time follows tokio's clock, so hours pass in milliseconds. Use
//! [`FakeCluster::world`] to inspect the cluster and inject faults:
//!
//! - once: [`World::kill_container`], [`World::end_as`], [`World::lose_node`],
//!   [`World::fail_next`], [`World::restart_api_server`];
//! - until they are cleared: [`World::cordon_all`], [`World::set_start_fault`],
//!   [`World::silence_node`], [`World::set_namespace`] and others;
//! - at random, with the rates in [`FaultProfile`].
//!
//! [`World::changes_after`] returns what really happened. Without an async runtime, use `World`
//! directly: [`World::advance`] moves the clock, and [`World::submit`], [`World::list_pods`],
//! [`World::open_pod_watch`], [`World::next_watch_event`] and [`World::lease`] implement the port's
//! requests.
//!
//! # Simulating workers
//! [`FakeCluster::play`] runs a future of yours in place of each executor's program:
//!
//! ```
//! # async fn example(cluster: evenkeel::fake::FakeCluster) {
//! tokio::spawn(cluster.clone().play(|executor| async move {
//!     println!("{executor} works for a minute, and exits successfully");
//!     tokio::time::sleep(std::time::Duration::from_secs(60)).await;
//!     0
//! }));
//! # }
//! ```
//!
//! # Simulating a driver crash
//! Dropping a tokio runtime stops all its tasks without releasing the lease, whereas dropping a
//! fleet's last handle shuts it down cleanly. The next driver has its own runtime with a different
//! clock, so wrap the world in a new `FakeCluster` for it.
//!
//! ```
//! use evenkeel::{Fleet, PodTemplate, fake::{FakeCluster, World, WorldConfig}};
//! use std::{error::Error, sync::Arc, time::Duration};
//!
//! /// Runs a driver for a minute, crashes it, and returns the world.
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
//! - Pods, watches, leases and claims behave as measured on a Kubernetes 1.36 API server. The tests
//!   of `evenkeel-fake` check each behavior.
//! - All randomness derives from [`FaultProfile::seed`], so the same requests at the same times
//!   produce the same world.
//! - Cloning a world is cheap regardless of its size, and clones share no mutable state.
//! - Memory use is bounded by the existing objects, [`WorldConfig::history`] and
//!   [`WorldConfig::audit`].
//!
//! # Not simulated
//! - Admission control, except for one quota ([`World::set_quota`]), one memory maximum
//!   ([`World::set_max_memory`]), revoked permissions ([`World::deny`]), one mutating webhook
//!   ([`World::set_webhook`]), a webhook that fails for one group ([`World::set_group_fault`]), and
//!   the namespace's state. Unknown fields are rejected down to those of a container, but not
//!   deeper.
//! - Persistent volumes. A claim is usable on any node as soon as it exists, and claim lists have a
//!   single page.
//! - Resizing anything other than one container's memory. The scheduler ignores deferred resizes.
//! - Disruption budgets. Every eviction is granted.
//! - Init containers and priorities. Use [`Disruption::Preemption`] instead. Probes fail and
//!   containers restart in place only on request ([`World::set_ready`],
//!   [`World::restart_container`]).
//! - Delays between a kubelet's status updates, such as the up to two seconds before a terminal
//!   phase. Both updates arrive together.
//! - Node objects. Nodes have only a name and a capacity, and cannot be listed. PodGC acts after
//!   [`FaultProfile::pod_gc`].
//! - A second API server with a stale view, except for lists ([`World::list_pods_at`]). Watches
//!   receive events immediately.

pub use evenkeel_fake::{
    Admission, Answer, Api, ClaimList, DeleteOptions, Disruption, Endings, Entry, Event, Exit,
    FakeCluster, Fault, FaultProfile, Kind, ListOptions, ListRefused, Namespace, NodeState, Pages,
    ParseValueError, Patch, Percent, PodChange, PodList, Quota, Rate, Rejection, Resize, Sidecar,
    StartFault, Stopping, Subject, Verb, WatchId, Webhook, World, WorldConfig,
};
