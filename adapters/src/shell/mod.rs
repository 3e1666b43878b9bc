//! The shell: a task that does what a [`Controller`](evenkeel_core::Controller) says, and tells it what came of it.
//!
//! What an engine does about each thing that it hears:
//!
//! ```
//! use evenkeel::{Event, Running, core::output::Notice};
//!
//! async fn serve(mut fleet: Running) -> Result<(), Box<dyn std::error::Error>> {
//!     while let Some(event) = fleet.events.recv().await {
//!         match event {
//!             // Its pod runs. When the executor itself has called in, say so: `fleet.handle.registered(executor)`.
//!             Event::Notice(Notice::Started { .. }) => {}
//!             // Give it no new work. When it has finished what it has:
//!             Event::Notice(Notice::Drain { executor, .. }) => fleet.handle.drained(executor)?,
//!             // It called in too late, and is on its way out: send it away.
//!             Event::Notice(Notice::Refuse { .. }) => {}
//!             // It is gone, for good. Another one is made without being asked for; its work is yours to do again.
//!             Event::Notice(Notice::Lost { executor, cause, .. }) => println!("{executor}: {}", cause.name()),
//!             // Too much has failed, and nothing new is made. Go on with what there is, `resume`, or end.
//!             Event::Notice(Notice::Halted) => {}
//!             // For a log.
//!             _ => {}
//!         }
//!     }
//!     Ok(fleet.finished().await?)
//! }
//! ```
//!
//! Expected flow: [`Fleet::builder`] with a config, templates and wishes; [`FleetBuilder::start`] on a cluster; then
//! [`Handle::update`] and the engine's reports in, [`Running::events`] out, until [`Running::finished`].
//!
//! Guarantees: each effect is begun when the controller hands it out, not after its `not_after`, and answered exactly
//! once; there is no queue, and nothing is decided here. Notices wait for a slow engine without bound. A panic, of the
//! controller or an adapter, ends [`Running::finished`] with an error.

mod builder;
mod groups;
mod handle;
mod lease;
mod query;
mod record;
mod reporting;
mod task;
#[cfg(any(feature = "http", feature = "kube"))]
mod token;

// Each room's files are known by their own names here.
use self::{
    groups::{desired, request, rolls},
    lease::{checkpoint, identity, numbers},
    record::{buffer, flight, truncate},
    reporting::{costs, diagnostics, fallbacks, grants, meter, pending_reasons},
    task::{actions, clock, eviction_protection, lost, message, owner},
};

pub use buffer::Flight;
pub use builder::{Fleet, FleetBuilder, StartError};
pub use desired::GroupError;
pub use diagnostics::Trouble;
pub use flight::{ReplayError, Replayed, Sink, is_record, replay};
pub use groups::GroupSpec;
#[cfg(feature = "http")]
pub(crate) use handle::kill_requests;
pub use handle::{
    AddError, Closed, Disruption, Event, Events, Handle, NotReached, RunError, Running, ScaleError,
};
pub use identity::Identity;
#[cfg(any(feature = "kube", feature = "process"))]
pub(crate) use identity::host_and_boot;
#[cfg(feature = "process")]
pub(crate) use identity::{boot_id, is_gone, pid_namespace, process_start};
#[cfg(feature = "process")]
pub(crate) use numbers::NUMBERS_ANNOTATION;
pub use pending_reasons::{Reasons, Said};
#[cfg(feature = "http")]
pub(crate) use token::ExecutorTokens;

// What the simulator and the command use beside engines' own.
#[doc(hidden)]
pub use self::{
    checkpoint::memory_of,
    flight::{Steps, open as open_record},
    lease::{LeaseKeeper, LeaseStep, always_ours, keeper_of},
    request::RequestMaker,
    rolls::as_said,
};
