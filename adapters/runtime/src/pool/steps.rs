//! The outputs of a [`Pool`](super::Pool).

use evenkeel_core::{
    ExecutorId, Group, Span,
    input::{EngineReport, KillReason},
    output::Notice,
};
use std::{collections::BTreeMap, sync::Arc};

/// The id of a request for executors, in order of arrival. A request lasts as long as its
/// connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HireId(pub u64);

/// Software versions by name, such as `python` and `3.12`.
pub type Versions = Arc<BTreeMap<String, String>>;

/// An operation that the caller must perform for the pool. Steps must be performed in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Send this report to the fleet.
    Report(EngineReport),
    /// Have the fleet delete this executor.
    Kill(ExecutorId, KillReason),
    /// Set the group's target.
    Scale(Group, u64),
    /// Give the client the receipt of this executor, which has these versions.
    Reserved(HireId, ExecutorId, Versions),
    /// Send the request's arguments to this executor, and notify the client.
    Start(HireId, ExecutorId),
    /// Send the request's arguments to this executor, and ask it to confirm them.
    Send(HireId, ExecutorId),
    /// Notify the client that this executor has confirmed its arguments.
    Confirmed(HireId, ExecutorId),
    /// Notify the client that it has reclaimed this executor.
    Kept(HireId, ExecutorId),
    /// Notify the client that this executor never ran its arguments, and will not.
    Requeued(HireId, ExecutorId),
    /// Forward this notice to the client: one of its executors should drain, or was lost.
    Tell(HireId, Notice),
    /// Forward this `Lost` notice to the client, with the reason why the pool ended the hire.
    Ended(HireId, Notice, EndReason),
    /// Tell the client why it waits.
    Waiting(HireId, Wait),
    /// Notify the client that it gets no more executors.
    Refused(HireId, Refusal),
    /// The request has received all its executors, and all of them have terminated.
    Done(HireId),
    /// Close the request's connection. The client may resume the request.
    Close(HireId),
}

/// Why the pool ended a hire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndReason {
    /// The hire lasted for the group's `max_hire`.
    TimeLimit(Span),
    /// The user was revoked.
    Revoked,
    /// The client did not reconnect in time.
    Abandoned,
}

/// Why a request gets no more executors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The request has waited for its timeout.
    Timeout,
    /// The user was revoked.
    Revoked,
    /// The group's executors have other versions, which the text names.
    VersionMismatch(String),
    /// The group was removed, or is no longer a pool.
    PoolRemoved,
}

/// The state of a request that waits for executors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wait {
    /// Why the request waits.
    pub reason: WaitReason,
    /// The position in the group's queue if no user's holdings change. 1 is served next.
    pub place: u64,
    /// The number of executors that the request still needs.
    pub needed: u64,
}

/// Why a request waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitReason {
    /// The user holds as many executors as this limit allows.
    Limit(u64),
    /// All executors are hired, and the group will not grow.
    Busy,
    /// Executors are being created.
    Starting,
    /// Executors are running, but do not contact the pool.
    Silent,
    /// The group is in backoff, because its executors fail to start.
    Failing,
    /// The fleet is halted.
    Halted,
    /// The fleet is suspended.
    Suspended,
    /// The group's target is 0.
    Empty,
    /// The driver does not hold the fleet's Lease.
    NotLeader,
}
