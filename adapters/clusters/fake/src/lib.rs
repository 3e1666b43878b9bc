//! An in-memory Kubernetes cluster. [`World`] is a plain value with a virtual clock, and
//! [`FakeCluster`] implements the port for it. `evenkeel::fake` documents how to use it, what it
//! guarantees, and what it does not simulate.

mod admission;
mod api;
mod audit;
mod capacity;
mod claims;
mod cluster;
mod collectors;
mod containers;
mod faults;
mod history;
#[cfg(feature = "http")]
pub mod http;
mod injection;
mod kubelet;
mod lease;
mod nodes;
mod objects;
mod overrides;
mod placement;
mod pods;
mod port_requests;
mod profile;
mod queue;
mod random;
mod random_faults;
mod refusal;
mod resize;
mod test_controls;
mod timers;
mod views;
mod watches;
mod workers;
mod world;

pub use api::Api;
pub use audit::{Entry, Kind, Verb};
pub use capacity::NodeState;
pub use cluster::FakeCluster;
pub use containers::Exit;
pub use evenkeel_store::{
    Answer, ClaimList, DeleteOptions, Event, ListOptions, ListRefused, Patch, PodList, Resize,
    WatchId,
};
pub use faults::Fault;
pub use history::PodChange;
pub use injection::{Admission, Subject};
pub use overrides::{Namespace, Quota, Rejection, Sidecar, StartFault, Stopping, Webhook};
pub use port_requests::Pages;
pub use profile::{FaultProfile, ParseValueError, Percent, Rate};
pub use test_controls::Disruption;
pub use world::{Endings, World, WorldConfig};
