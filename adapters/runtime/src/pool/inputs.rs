//! The inputs of a [`Pool`](super::Pool).

use super::steps::{Versions, WaitReason};
use evenkeel_core::{ExecutorId, Group, Name, Span, config::PoolSize};
use std::collections::{BTreeMap, BTreeSet};

/// A client's request for executors.
#[derive(Clone, Debug)]
pub struct Ask {
    /// The user that the client belongs to.
    pub user: Name,
    /// Maximum number of executors that this user may hold across all requests.
    pub limit: Option<u64>,
    /// The group of the new executors.
    pub group: Group,
    /// The number of new executors requested.
    pub count: u64,
    /// Executors that the client hired over an earlier connection and wants to reclaim.
    pub keep: BTreeSet<ExecutorId>,
}

/// The optional parts of a request.
#[derive(Clone, Debug, Default)]
pub struct Terms {
    /// The client's name for the request, which is the same on each of its connections. A request
    /// with a key is resumable: its executors are reserved before they start.
    pub key: Option<Name>,
    /// The versions that executors must have, if they state them.
    pub versions: Versions,
    /// How long the request may wait for executors.
    pub timeout: Option<Span>,
}

/// A waiting executor's description of itself.
#[derive(Clone, Debug, Default)]
pub struct Standby {
    /// The versions of its software.
    pub versions: Versions,
    /// Whether it runs its arguments only after the pool has accepted its confirmation.
    pub confirms: bool,
}

/// The state of a fleet, as far as its pool needs it.
#[derive(Clone, Debug, Default)]
pub struct FleetView {
    /// Whether this driver holds the Lease and is not shutting down.
    pub may_scale: bool,
    /// The groups that are pools.
    pub groups: BTreeMap<Group, GroupView>,
}

/// The settings and state of a pool group.
#[derive(Clone, Debug, Default)]
pub struct GroupView {
    /// The current target.
    pub target: u64,
    /// Set if the target follows the demand.
    pub size: Option<PoolSize>,
    /// The time limit of a hire.
    pub max_hire: Option<Span>,
    /// Why the fleet creates no executors for this group, if that is so.
    pub obstacle: Option<WaitReason>,
}
