//! The side-effect-free core of Evenkeel: it computes actions from a snapshot, the desired state
//! and the config.
//!
//! This crate uses no I/O, clock, randomness, async, threads or logging. A test enforces this.
//!
//! ```
//! use evenkeel_core::{Config, Desired, ExecutorId, Snapshot, reconcile};
//! use evenkeel_core::{input::Phase, observed::PodView, output::Action};
//!
//! let config = Config::default();
//! let desired = Desired::from_targets([("workers", 3)]);
//!
//! // One executor is running, and another one has failed.
//! let running = PodView::running("demo", ExecutorId::new(1, 1), "workers");
//! let mut failed = PodView::running("demo", ExecutorId::new(1, 2), "workers");
//! (failed.phase, failed.main) = (Phase::Failed, None);
//! let snapshot = Snapshot::from_pods(&config, "demo", &desired, vec![running, failed]);
//!
//! let plan = reconcile(&snapshot, &desired, &config);
//! let actions = plan.decisions.iter().map(|decision| match &decision.action {
//!     Action::Create { executor, .. } => format!("create {executor}"),
//!     Action::Delete { executor, .. } => format!("delete {executor}"),
//!     other => format!("{other:?}"),
//! });
//! assert_eq!(Vec::from_iter(actions), ["delete 1-2", "create 2-1", "create 2-2"]);
//! ```
//!
//! - [`reconcile()`] makes all decisions.
//! - [`Snapshot`] is the known state at one point in time. It changes only through
//!   [`Snapshot::apply`].
//! - [`Controller`] is the state machine that drives both, turning inputs into outputs. Use it to
//!   follow a fleet over time, as `examples/controller.rs` does. Production, the simulator and the
//!   tests all run this same code.
//! - [`observed`] has the inputs, and [`output`] the outputs.
//! - [`flight`] records inputs and outputs, and replays them.
#![forbid(unsafe_code)]

pub mod config;
mod controller;
pub mod defaults;
#[doc(hidden)]
pub mod display;
mod duration;
pub mod ends;
#[doc(hidden)]
pub mod fleet;
pub mod flight;
pub mod input;
pub mod observed;
#[doc(hidden)]
pub mod operator;
pub mod output;
pub mod plan;
mod reasons;
mod reconcile;
mod rules;
pub mod service;
mod snapshot;
#[doc(hidden)]
pub mod tasks;
mod types;
mod validate;
#[doc(hidden)]
pub mod verdict;
pub mod work;

pub use config::Config;
pub use controller::Controller;
pub use observed::Input;
pub use output::Output;
pub use plan::{Plan, Status};
pub use reconcile::{Desired, reconcile};
pub use rules::cost::Spent;
pub use snapshot::{Change, ExecutorState, Snapshot};
pub use types::{
    ActionId, ExecutorId, Group, ID_PART_MAX, Name, ParseExecutorIdError, RequestId, Revision,
    Span, Time, Uid,
};
pub use validate::ConfigError;

/// Returns whether a field has its default value, so that flight records can omit it.
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
