//! The port: the [`Cluster`] trait, through which the runtime reaches every cluster adapter, and the
//! pod templates that both sides use.

pub mod admission;
mod cluster;
pub mod environment;
mod inspect;
pub mod lease_file;
mod ownership;
mod request;
mod simulated;
pub mod template;
pub mod util;
mod wrapper;

pub use async_trait::async_trait;
pub use cluster::{Cluster, ClusterInfo};
pub use inspect::{Inspect, JobErrors, LogError, LogParams, LogText};
pub use ownership::{Binding, Lifetime, LifetimeError, Ownership, PodFilter};
pub use request::{AvoidedNodes, Request};
pub use simulated::{Observer, Simulated, Step};
pub use wrapper::Wrapper;

use evenkeel_core::{Revision, Uid, input::Failure};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A fleet needs a feature that its cluster lacks. `Display` names it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unsupported(String);

impl Unsupported {
    /// Returns an error with a message that names the setting or the template's field.
    pub fn new(message: impl Into<String>) -> Self {
        Self(message.into())
    }
}

/// Options for a list request: what to include besides the fleet's active pods.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ListParams {
    /// Whether to include pods labeled as finished (END-2).
    pub all: bool,
    /// Whether to also list the fleet's claims, after the pods (CLAIM). If `false`, no request
    /// touches claims, so a fleet without claims needs no permissions for them.
    pub claims: bool,
}

/// A read or a compare-and-swap write of the fleet's Lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LeaseRequest {
    /// Read the Lease. Fails with `Absent` if it does not exist.
    Get,
    /// Create the Lease. Fails with `Conflict` if it already exists.
    Create(LeaseSpec),
    /// Replace the Lease. Fails with `Conflict` if its revision has changed.
    Replace {
        /// UID precondition.
        uid: Uid,
        /// Revision precondition.
        revision: Revision,
        /// The new contents.
        spec: LeaseSpec,
    },
    /// Delete the Lease and return `None`. Fails with `Conflict` if its revision has changed.
    Delete {
        /// UID precondition.
        uid: Uid,
        /// Revision precondition.
        revision: Revision,
    },
}

/// The fleet's Lease, as it was read or written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lease {
    /// The Lease's UID.
    pub uid: Uid,
    /// The Lease's revision.
    pub revision: Revision,
    /// The Lease's contents.
    pub spec: LeaseSpec,
}

/// The Lease annotation that stores the executor numbering. It outlives the fleet, so that numbers
/// are never reused.
pub const NUMBERS_ANNOTATION: &str = "evenkeel.dev/numbers";

/// The contents of a Lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseSpec {
    /// `spec.holderIdentity`, or `None` if the Lease was released.
    pub holder: Option<String>,
    /// `spec.leaseTransitions`: the incarnation.
    pub transitions: u32,
    /// `spec.leaseDurationSeconds`.
    pub duration_s: u32,
    /// `spec.acquireTime`.
    pub acquired: Option<Timestamp>,
    /// `spec.renewTime`, by the holder's wall clock.
    pub renewed: Option<Timestamp>,
    /// `metadata.annotations`.
    pub annotations: BTreeMap<String, String>,
}

/// Why a request for the Lease failed or has an unknown outcome.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LeaseError {
    /// The Lease already exists, or its revision has changed. The request had no effect.
    #[error("the lease was modified by another client")]
    Conflict,
    /// The Lease does not exist.
    #[error("the lease does not exist")]
    Absent,
    /// Any other error. The request may or may not have taken effect.
    #[error("the lease request failed: {0}")]
    Failed(Failure),
}
