//! The outputs of a controller: actions, requests, notices and the status.

use crate::{
    input::{Memory, Phase},
    plan::{Finding, Status},
    types::{ActionId, ExecutorId, Group, Name, RequestId, Revision, Time, Uid},
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// An output of a [`Controller`](crate::Controller): a request to the cluster, or news for the engine.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Output {
    /// Carry out an action, and answer it exactly once.
    Execute {
        /// Its number.
        id: ActionId,
        /// Not begun after this moment (the lease's end less a margin): then the answer is `Refused(TooLate)`.
        not_after: Time,
        /// What to do.
        action: Action,
        /// The rule behind it.
        why: Why,
    },
    /// List the fleet's pods, all pages at one revision.
    List {
        /// Its number.
        request: RequestId,
        /// With those labelled finished (END-2), which are otherwise out of view: asked for at shutdown (LIVE-4).
        all: bool,
        /// With the fleet's claims, read after the pods (CLAIM).
        #[serde(default)]
        claims: bool,
    },
    /// Open a watch.
    Watch {
        /// Its number.
        request: RequestId,
        /// Show what changed after this revision.
        from: Revision,
    },
    /// Close a listing or watch: its result is not needed any more.
    Close {
        /// Its number.
        request: RequestId,
    },
    /// Take, renew or give up the fleet's Lease.
    Lease(LeaseWish),
    /// News for the engine.
    Notice(Notice),
    /// The newest status, whenever it differs from the last one, or others are [queued](crate::Snapshot::queued).
    Status(Arc<Status>),
    /// After a shutdown: nothing more will come.
    Finished,
}

/// A change that the controller makes to the cluster.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Action {
    /// Make the executor's pod.
    Create {
        /// Which; its pod's name derives from it.
        executor: ExecutorId,
        /// The group that it belongs to.
        group: Group,
        /// The hash of the template to make it from.
        template: u64,
        /// The claims that it is to use (CLAIM).
        #[serde(default)]
        claims: Vec<Name>,
    },
    /// Delete the executor's pod, with its own grace.
    Delete {
        /// Which.
        executor: ExecutorId,
        /// Only the object with this UID; None where ours was never seen (GROW-3).
        uid: Option<Uid>,
        /// Only at this revision (SHRINK-1).
        revision: Option<Revision>,
    },
    /// Label the finished pod `evenkeel.dev/finished=true` (END-2).
    MarkFinished {
        /// Which.
        executor: ExecutorId,
        /// Only the object with this UID.
        uid: Uid,
    },
    /// Give the pod's main container more memory, request and limit, where it runs (Kubernetes: subresource `resize`).
    Resize {
        /// Which.
        executor: ExecutorId,
        /// The group that it belongs to.
        group: Group,
        /// Only the object with this UID.
        uid: Uid,
        /// How much, in bytes.
        memory: u64,
    },
    /// Make a persistent volume claim, as the group's config says (CLAIM). One of that name that is the fleet's own is
    /// an earlier try: `Done`. Where it is a stranger's, or on its way out, the answer is `Exists(None)`: the name is
    /// given up, and the next one has the next number.
    CreateClaim {
        /// Its name.
        name: Name,
        /// The group that it is for.
        group: Group,
    },
    /// Delete a claim of the fleet's.
    DeleteClaim {
        /// Its name.
        name: Name,
    },
}

impl Action {
    /// The executor that the action is about; None for claims.
    #[must_use]
    pub const fn executor(&self) -> Option<ExecutorId> {
        match self {
            Self::Create { executor, .. }
            | Self::Delete { executor, .. }
            | Self::MarkFinished { executor, .. }
            | Self::Resize { executor, .. } => Some(*executor),
            Self::CreateClaim { .. } | Self::DeleteClaim { .. } => None,
        }
    }
}

/// A request for the fleet's Lease (LIVE-1).
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum LeaseWish {
    /// Take the Lease, if it is free or has expired.
    Take,
    /// Renew the Lease, and write this into it.
    Renew {
        /// The incarnation: higher than what was taken where a pod of a later one was listed.
        incarnation: u32,
        /// What the next one must know (LIVE-2), where that has changed.
        memory: Option<Memory>,
    },
    /// Give up the Lease, so that the next controller can take it at once.
    GiveUp,
    /// Delete the Lease.
    Remove,
}

/// News for the engine.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Notice {
    /// An executor runs.
    Started {
        /// Which.
        executor: ExecutorId,
        /// Its group.
        group: Group,
        /// Where it runs.
        node: Option<Name>,
        /// The address of its pod.
        ip: Option<Name>,
        /// It was made by an earlier incarnation.
        adopted: bool,
    },
    /// Give the executor no more work, and report it drained when it has finished. It is deleted then, or at the deadline.
    Drain {
        /// Which.
        executor: ExecutorId,
        /// The rule behind it.
        why: Why,
        /// Until then.
        deadline: Time,
    },
    /// The executor registered too late: its pod is being deleted. Give it no work.
    Refuse {
        /// Which.
        executor: ExecutorId,
    },
    /// The executor has ended. Reported once for each (END-1).
    Lost {
        /// Which.
        executor: ExecutorId,
        /// The one cause.
        cause: Cause,
        /// What was seen.
        evidence: Arc<Evidence>,
    },
    /// A problem was found.
    Raised(Finding),
    /// A problem is over.
    Cleared(Finding),
    /// The failure budget is spent: nothing more is created until the engine resumes (FAIL-1).
    Halted,
    /// Executors of a group keep failing at their start: from now on one at a time is tried (FAIL-2).
    Backoff {
        /// Which group.
        group: Group,
        /// When the next probe is due; None: the backoff is over.
        until: Option<Time>,
    },
}

/// Why an executor ended: exactly one each (END-1). [`ends::of`](crate::ends::of) has a finer meaning beside it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// Its main container exited with 0, or it reached its template's `activeDeadlineSeconds`.
    Completed,
    /// Its main container exited with another code than 0, or exceeded its own disk limit.
    AppFailed {
        /// The exit code, where there is one.
        exit_code: Option<i32>,
    },
    /// Its main container exceeded its memory limit.
    OomKilled,
    /// Its node or the eviction API evicted it, or its node rejected it.
    Evicted,
    /// The scheduler preempted it for another pod.
    Preempted,
    /// Its node is gone, or shut down.
    NodeLost,
    /// Another client deleted its pod.
    DeletedByOther,
    /// Its pod was created, but gone before it was seen (GROW-5).
    Vanished,
    /// It registered, but no listing shows it (END-3).
    Missing,
    /// It stayed pending for too long (GROW-6).
    StartTimeout,
    /// No container of it ever started.
    StartFailed {
        /// Kubernetes' word for it.
        reason: Name,
    },
    /// The API server rejected its pod.
    CreateRejected {
        /// `forbidden`, `invalid` or `name_taken`.
        reason: Name,
    },
    /// The engine released it.
    Released,
    /// The engine, or a shutdown, killed it.
    Killed,
    /// Its group had more than its target.
    Shrunk,
    /// It was replaced by a newer one.
    Rolled,
    /// The engine reported it as failed.
    Unhealthy {
        /// The engine's reason.
        reason: Name,
    },
}

impl Cause {
    /// Whether this end is a failure, counted and budgeted (END-4, FAIL-1).
    #[must_use]
    pub fn is_failure(&self) -> bool {
        matches!(
            self,
            Self::AppFailed { .. }
                | Self::OomKilled
                | Self::Vanished
                | Self::StartTimeout
                | Self::StartFailed { .. }
                | Self::CreateRejected { .. }
                | Self::Unhealthy { .. }
        )
    }

    /// Its name as findings, summaries and scenario files write it, without details.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Completed => "completed",
            Self::AppFailed { .. } => "app_failed",
            Self::OomKilled => "oom_killed",
            Self::Evicted => "evicted",
            Self::Preempted => "preempted",
            Self::NodeLost => "node_lost",
            Self::DeletedByOther => "deleted_by_other",
            Self::Vanished => "vanished",
            Self::Missing => "missing",
            Self::StartTimeout => "start_timeout",
            Self::StartFailed { .. } => "start_failed",
            Self::CreateRejected { .. } => "create_rejected",
            Self::Released => "released",
            Self::Killed => "killed",
            Self::Shrunk => "shrunk",
            Self::Rolled => "rolled",
            Self::Unhealthy { .. } => "unhealthy",
        }
    }
}

/// What the cluster says about an executor's end.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Evidence {
    /// The pod's phase.
    pub phase: Option<Phase>,
    /// The pod's reason, or its main container's.
    pub reason: Option<Name>,
    /// The pod's message, its last log lines, or the server's answer.
    pub message: Option<Name>,
    /// The reason of its condition `DisruptionTarget`, or `TerminationTarget`.
    pub disruption: Option<Name>,
    /// The main container's exit code.
    pub exit_code: Option<i32>,
}

/// The rule behind a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Why {
    /// A shortfall is made up.
    #[serde(alias = "GROW-1")]
    Grow1,
    /// It did not start, or did not register, in time.
    #[serde(alias = "GROW-6")]
    Grow6,
    /// An excess is taken from those not yet running.
    #[serde(alias = "SHRINK-1")]
    Shrink1,
    /// The engine asked.
    #[serde(alias = "SHRINK-2")]
    Shrink2,
    /// Its group is gone, or the fleet is suspended.
    #[serde(alias = "SHRINK-4")]
    Shrink4,
    /// Its pod is seen terminating, and nobody had asked the engine to drain it.
    #[serde(alias = "END-1")]
    End1,
    /// Its pod has finished.
    #[serde(alias = "END-2")]
    End2,
    /// The fleet is shut down.
    #[serde(alias = "LIVE-4")]
    Live4,
    /// It belongs to no executor.
    #[serde(alias = "SEE-3")]
    See3,
    /// It is replaced by a newer one.
    #[serde(alias = "ROLL")]
    Roll,
    /// An executor needs a claim, or nobody does any more.
    #[serde(alias = "CLAIM")]
    Claim,
    /// It needs more memory.
    #[serde(alias = "SIZE")]
    Size,
    /// It will soon be lost.
    #[serde(alias = "SPOT")]
    Spot,
}

impl Why {
    /// The rule's name.
    #[must_use]
    pub fn rule(self) -> &'static str {
        match self {
            Self::Grow1 => "GROW-1",
            Self::Grow6 => "GROW-6",
            Self::Shrink1 => "SHRINK-1",
            Self::Shrink2 => "SHRINK-2",
            Self::Shrink4 => "SHRINK-4",
            Self::End1 => "END-1",
            Self::End2 => "END-2",
            Self::Live4 => "LIVE-4",
            Self::See3 => "SEE-3",
            Self::Roll => "ROLL",
            Self::Claim => "CLAIM",
            Self::Size => "SIZE",
            Self::Spot => "SPOT",
        }
    }
}
