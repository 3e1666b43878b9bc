//! The runtime: an async task that executes the outputs of a
//! [`Controller`](evenkeel_core::Controller) on a cluster, and feeds the results back to it.
//! [`Handle`] is the engine's side. Users know this crate as `evenkeel::runtime`, which documents its
//! guarantees.

// This comes first, so that the documentation of `Handle` starts with its essential methods.
mod handle;

pub mod autoscale;
mod builder;
mod clock;
mod credentials;
mod diagnostic;
mod drop_guard;
mod error;
mod event;
pub mod explanations;
mod group_filter;
mod groups;
pub mod json;
mod lease;
mod message;
mod pod_names;
pub mod pool;
mod pool_pods;
mod published;
mod query;
mod reason_summary;
mod record;
mod reporting;
mod running;
pub mod status;
pub mod status_lines;
mod task;
#[cfg(feature = "tokens")]
pub mod token;
mod variant_names;
pub mod verdict;
mod workers;

pub use builder::{Fleet, FleetBuilder, StartError};
pub use diagnostic::{Budget, Diagnostic, Operation, Warning};
pub use error::{AddError, Closed, GroupError, NotReached, RunError, ScaleError};
pub use event::{Event, Events};
pub use groups::GroupSpec;
pub use handle::{Disruption, Handle, wait::WaitError};
pub use lease::identity::Identity;
pub use reason_summary::ReasonSummary;
pub use record::{
    buffer::Flight,
    flight::{ReplayError, Replayed, Sink, is_record, replay},
};
pub use running::Running;
pub use workers::{Attempt, DataId, Held, RequestError, TaskError, TaskErrorKind, Workers};

// The other crates of Evenkeel use these. The crate `evenkeel` does not export them.
pub use self::{
    credentials::{Credentials, SECRET_ENV_VAR},
    groups::{request::RequestMaker, rolls::as_said, saved_targets::kept_targets},
    handle::{internals::Internals, kill_requests},
    lease::{LeaseKeeper, LeaseStep, always_ours, checkpoint::memory_of, keeper_of},
    pod_names::with_default_pod_names,
    pool_pods::PodRetention,
    record::{
        flight::{Steps, open as open_record},
        redact::redacted,
        tee::FLIGHT_ENV_VAR,
    },
    reporting::pool_waits::HireReport,
};
