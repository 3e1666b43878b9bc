//! Runs the search of the runtime on `KubeCluster`, whose HTTP requests the fake cluster answers.
//!
//! The engine, the faults, the invariants and the shrinking are those of that search. In addition,
//! each seed chooses the size of a list's pages and of a body's chunks, and `contract.rs` checks the
//! result of each list, watch and write.
//!
//! The requests for the owner that expires are sent, but only the simulator's search checks when it
//! expires. The search does not cover kubeconfigs, credentials, TLS, compression, claims, resizes
//! or Events.

mod contract;
#[path = "../../../sim/testing/tests/runtime/engine.rs"]
pub mod engine;
mod service;

use evenkeel::{Cluster, KubeCluster};
use evenkeel_testing::Link;
use std::sync::Arc;

/// Returns a `KubeCluster` for the fleet of the running driver's `simulated` cluster.
#[must_use]
pub fn connect(simulated: Arc<dyn Cluster>) -> Arc<dyn Cluster> {
    let link = Link::current();
    let client = service::client(link.clone());
    Arc::new(contract::Checked {
        kube: KubeCluster::from_client(client, "default", simulated.fleet()),
        simulated,
        link,
    })
}
