//! The shell: an async task that executes the outputs of a
//! [`Controller`](evenkeel_core::Controller) and feeds the results back to it.
//!
//! A typical engine handles events like this:
//!
//! ```
//! use evenkeel::{Event, Running, core::output::Notice};
//!
//! async fn serve(mut fleet: Running) -> Result<(), Box<dyn std::error::Error>> {
//!     while let Some(event) = fleet.events.recv().await {
//!         match event {
//!             // The pod is running. Once the executor connects, call `fleet.handle.registered(executor)`.
//!             Event::Notice(Notice::Started { .. }) => {}
//!             // Stop assigning work to the executor. Once its current work is done, call `drained`.
//!             Event::Notice(Notice::Drain { executor, .. }) => fleet.handle.drained(executor)?,
//!             // The executor connected too late and is being deleted. Reject its connection.
//!             Event::Notice(Notice::Refuse { .. }) => {}
//!             // The executor is gone. It is replaced automatically, but the engine must retry its work.
//!             Event::Notice(Notice::Lost { executor, cause, .. }) => println!("{executor}: {}", cause.name()),
//!             // Too many failures: no new executors are created. Continue as is, `resume`, or shut down.
//!             Event::Notice(Notice::Halted) => {}
//!             // Other events are informational. `event.diagnostic()` identifies a warning.
//!             _ => {}
//!         }
//!     }
//!     Ok(fleet.finished().await?)
//! }
//! ```
//!
//! Configure a fleet with [`Fleet::builder`] and start it on a cluster with
//! [`FleetBuilder::start`]. Then send changes ([`Handle::update`]) and reports through the handle,
//! and read [`Running::events`] until [`Running::finished`] returns.
//!
//! The shell guarantees the following:
//!
//! - Each action starts as soon as the controller emits it, never after its `not_after` time, and
//!   gets exactly one result.
//! - The shell does not queue actions or make scaling decisions.
//! - Notices are buffered without limit if the engine reads them slowly.
//! - A panic in the controller or an adapter makes [`Running::finished`] return an error.

mod builder;
mod diagnostic;
mod groups;
mod handle;
mod lease;
mod pod_names;
mod query;
mod record;
mod reporting;
mod task;
mod work;

pub use builder::{Fleet, FleetBuilder, StartError};
pub use diagnostic::{Budget, Diagnostic, Operation, Warning};
pub use groups::{GroupSpec, desired::GroupError};
#[cfg(feature = "http")]
pub(crate) use handle::kill_requests;
pub use handle::{
    AddError, Closed, Disruption, Event, Events, Handle, NotReached, RunError, Running, ScaleError,
};
pub use lease::identity::Identity;
pub use record::{
    buffer::Flight,
    flight::{ReplayError, Replayed, Sink, is_record, replay},
};
pub use reporting::pending_reasons::{ReasonSummary, Reasons};
#[cfg(feature = "http")]
pub(crate) use reporting::pool_waits::HireReport;
#[cfg(feature = "http")]
pub(crate) use task::pool_pods::PodRetention;

// Used by the simulator and the CLI. Engines do not need these.
#[doc(hidden)]
pub use self::{
    groups::{request::RequestMaker, rolls::as_said},
    lease::{
        LeaseKeeper, LeaseStep, always_ours, checkpoint::memory_of, keeper_of,
        saved_targets::kept_targets,
    },
    pod_names::with_default_pod_names,
    record::flight::{Steps, open as open_record},
};

// Old names.
#[deprecated = "renamed to `ReasonSummary`"]
#[doc(hidden)]
pub type Said = ReasonSummary;
#[deprecated = "renamed to `Warning`"]
#[doc(hidden)]
pub type Trouble = Warning;
