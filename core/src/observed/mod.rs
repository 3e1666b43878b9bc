//! What the controller observes: its inputs.
//!
//! Pass an [`Input`] to [`Controller::observe`](crate::Controller::observe). The types in this
//! module are `#[non_exhaustive]`: a `match` needs a wildcard, and structs have constructors.

mod outcome;
mod pod;
mod report;
mod worker;
mod worker_pod;

pub use outcome::{Denial, Error, Outcome, Refusal};
pub use pod::{Conditions, Listing, PodView, WatchEnd, WatchEvent};
pub use report::{ClusterMetric, Load, Report, Source, TaskReport, WorkReport, ZoneId};
pub use worker::{Gate, RecordedState, Stopped, WorkerView};
pub use worker_pod::{ContainerId, ContainerRun, Reporter, UrlId, WorkerPod};

use crate::{
    input::{DesiredChange, EngineReport, LeaseResult},
    types::{ActionId, RequestId, Time},
};
use serde::{Deserialize, Serialize};

/// An input of a [`Controller`](crate::Controller). A flight record consists of these.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
#[allow(
    clippy::large_enum_variant,
    reason = "most inputs are the large variant, a pod event; boxing it would add an allocation to each"
)]
pub enum Input {
    /// Time has passed. Spurious wakeups are harmless.
    Wake,
    /// List all pods now, regardless of the timers.
    Relist,
    /// The engine changes the desired state. A lower target and the executors to release can be one
    /// atomic change.
    Desired(DesiredChange),
    /// A report about one executor.
    #[serde(rename = "Engine")]
    Report(Report),
    /// The result of a request for the fleet's Lease (LIVE-1).
    Lease(LeaseResult),
    /// The result of a request to acquire the Lease: another controller holds it, but has not been
    /// seen to renew it since the previous request. Unlike [`LeaseResult::HeldByOther`], this does
    /// not end a shutdown, because that controller may have crashed (LIVE-4).
    LeaseUnchanged,
    /// The result of a list request: all its pages, or the error.
    Listed {
        /// The id of the list request.
        request: RequestId,
        /// When the first page was requested.
        started: Time,
        /// The listed objects, or the error.
        outcome: Result<Listing, Error>,
    },
    /// One event of a watch.
    Watched {
        /// The id of the watch request.
        request: RequestId,
        /// The event.
        event: WatchEvent,
    },
    /// The outcome of an action. Each action gets exactly one.
    Answered {
        /// The id of the action.
        action: ActionId,
        /// Whether and how the action took effect.
        outcome: Outcome,
    },
    /// Renew the lease now if it is held, so that the Lease has the current state (LIVE-2).
    RenewLease,
}

impl From<EngineReport> for Input {
    fn from(report: EngineReport) -> Self {
        Self::Report(report.into())
    }
}

impl From<WorkReport> for Input {
    fn from(report: WorkReport) -> Self {
        Self::Report(Report::Work(report))
    }
}
