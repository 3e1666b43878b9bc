//! The outputs of a controller: actions, requests, notices and the status.

use crate::{
    input::{Checkpoint, Phase},
    plan::{Finding, Status},
    types::{ActionId, ExecutorId, Group, Name, RequestId, Revision, Span, Time, Uid},
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// An output of a [`Controller`](crate::Controller): a request to the cluster, or a notification
/// for the engine.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Output {
    /// Execute an action, and report its outcome exactly once.
    Execute {
        /// The action's id.
        id: ActionId,
        /// Deadline for starting the action (the lease's expiry minus a margin). After it, the
        /// outcome must be `Refused(TooLate)`.
        not_after: Time,
        /// The action to execute.
        action: Action,
        /// The rule that caused the action.
        why: Why,
    },
    /// List the fleet's pods, all pages at one revision.
    List {
        /// The request's id.
        request: RequestId,
        /// Whether to include pods labeled as finished (END-2), which are normally filtered out.
        /// Set during shutdown (LIVE-4).
        all: bool,
        /// Whether to also list the fleet's claims, after the pods (CLAIM).
        #[serde(default)]
        claims: bool,
    },
    /// Open a watch.
    Watch {
        /// The request's id.
        request: RequestId,
        /// Watch for changes after this revision.
        from: Revision,
    },
    /// Cancel a list or watch whose result is no longer needed.
    Close {
        /// The id of the request to cancel.
        request: RequestId,
    },
    /// Acquire, renew or release the fleet's Lease.
    Lease(LeaseOperation),
    /// A notification for the engine.
    Notice(Notice),
    /// The latest status. Emitted whenever the status or the set of
    /// [queued](crate::Snapshot::queued) executors changes.
    Status(Arc<Status>),
    /// The shutdown is complete; no further outputs follow.
    Finished,
}

/// A change that the controller makes to the cluster.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Action {
    /// Create the executor's pod.
    Create {
        /// The executor's id, from which the pod's name is derived.
        executor: ExecutorId,
        /// The executor's group.
        group: Group,
        /// The hash of the template to create the pod from.
        template: u64,
        /// The claims that the pod should mount (CLAIM).
        #[serde(default)]
        claims: Vec<Name>,
    },
    /// Delete the executor's pod, with the pod's own grace period.
    Delete {
        /// The executor's id.
        executor: ExecutorId,
        /// UID precondition, or `None` if the executor's pod was never observed (GROW-3).
        uid: Option<Uid>,
        /// Revision precondition (SHRINK-1).
        revision: Option<Revision>,
    },
    /// Label the finished pod `evenkeel.dev/finished=true` (END-2).
    MarkFinished {
        /// The executor's id.
        executor: ExecutorId,
        /// UID precondition.
        uid: Uid,
    },
    /// Raise the main container's memory request and limit in place (in Kubernetes, through the
    /// `resize` subresource).
    Resize {
        /// The executor's id.
        executor: ExecutorId,
        /// The executor's group.
        group: Group,
        /// UID precondition.
        uid: Uid,
        /// The new memory limit, in bytes.
        memory: u64,
    },
    /// Create a persistent volume claim from the group's config (CLAIM). If the fleet already has a
    /// claim of that name, an earlier attempt created it, and the outcome is `Done`. If the
    /// existing claim is foreign or being deleted, the outcome is `Exists(None)`, and the
    /// controller moves on to the name with the next number.
    CreateClaim {
        /// The claim's name.
        name: Name,
        /// The group that the claim is for.
        group: Group,
    },
    /// Delete one of the fleet's claims.
    DeleteClaim {
        /// The claim's name.
        name: Name,
    },
}

impl Action {
    /// Returns the executor that the action applies to, or `None` for actions on claims.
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
#[expect(
    clippy::large_enum_variant,
    reason = "only a few of these exist at a time"
)]
pub enum LeaseOperation {
    /// Acquire the Lease if it is free or has expired.
    Take,
    /// Renew the Lease and store these values in it.
    Renew {
        /// The current incarnation. Higher than the acquired one if a pod of a later incarnation
        /// was listed.
        incarnation: u32,
        /// The checkpoint for the next incarnation (LIVE-2), if it has changed.
        memory: Option<Checkpoint>,
    },
    /// Release the Lease, so that the next controller can acquire it immediately.
    GiveUp,
    /// Delete the Lease.
    Remove,
}

/// A notification for the engine.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Notice {
    /// An executor is running.
    Started {
        /// The executor's id.
        executor: ExecutorId,
        /// The executor's group.
        group: Group,
        /// The node that the executor runs on.
        node: Option<Name>,
        /// The pod's IP address.
        ip: Option<Name>,
        /// Whether an earlier incarnation created the executor.
        adopted: bool,
    },
    /// Give the executor no more work, and report it as drained when it has finished. It is deleted
    /// after that report, or when the drain times out.
    Drain {
        /// The executor's id.
        executor: ExecutorId,
        /// The rule that caused the drain.
        why: Why,
        /// By when the executor should have drained, or [`Time::NEVER`]. This is the end of the
        /// drain's timeout, or the end of the grace period if the cluster removes the pod sooner.
        /// An eviction that begins after this notice can end the executor earlier.
        deadline: Time,
    },
    /// The executor registered too late: its pod is being deleted. Give it no work.
    Refuse {
        /// The executor's id.
        executor: ExecutorId,
    },
    /// The executor has terminated. Reported exactly once per executor (END-1).
    Lost {
        /// The executor's id.
        executor: ExecutorId,
        /// Why the executor terminated.
        cause: Cause,
        /// The details that the cluster reported.
        evidence: Arc<Evidence>,
    },
    /// A problem was detected.
    Raised(Finding),
    /// A problem was resolved.
    Cleared(Finding),
    /// The failure budget is exhausted: no executors are created until the engine resumes the fleet
    /// or, without a budget of the user's, until the failures have expired (FAIL-1).
    Halted,
    /// A group entered or left backoff. During backoff, after repeated startup failures, executors
    /// are tried one at a time (FAIL-2).
    Backoff {
        /// The group's name.
        group: Group,
        /// When the next probe is due, or `None` if the backoff has ended.
        until: Option<Time>,
    },
}

/// Why an executor terminated. Each executor has exactly one cause (END-1);
/// [`ends::of`](crate::ends::of) gives a more specific classification.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Cause {
    /// The main container exited with code 0, or the pod reached its `activeDeadlineSeconds`.
    Completed,
    /// The main container exited with a non-zero code, or the pod exceeded its own disk limit.
    AppFailed {
        /// The exit code, if known.
        exit_code: Option<i32>,
    },
    /// The main container exceeded its memory limit.
    OomKilled,
    /// The node or the eviction API evicted the pod, or the node rejected it.
    Evicted,
    /// The scheduler preempted the pod for another one.
    Preempted,
    /// The pod's node was removed or shut down.
    NodeLost,
    /// Another client deleted the pod.
    DeletedByOther,
    /// The pod was created, but disappeared before it was observed (GROW-5).
    Vanished,
    /// The executor registered, but its pod is not in any list result (END-3).
    Missing,
    /// The pod stayed pending for too long (GROW-6).
    StartTimeout,
    /// The pod's containers failed to start.
    StartFailed {
        /// The reason that Kubernetes reported.
        reason: Name,
    },
    /// The API server rejected the pod.
    CreateRejected {
        /// `forbidden`, `invalid` or `name_taken`.
        reason: Name,
    },
    /// The engine released the executor.
    Released,
    /// The engine or a shutdown killed the executor.
    Killed,
    /// The group had more executors than its target.
    Shrunk,
    /// A rollout replaced the executor with a newer one.
    Rolled,
    /// The engine reported the executor as failed.
    Unhealthy {
        /// The engine's reason.
        reason: Name,
    },
}

impl Cause {
    /// Returns `true` if this cause counts as a failure against the failure budget (END-4, FAIL-1).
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

    /// Returns the cause's name without its details, as used in findings, summaries and scenario
    /// files.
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

/// The details that the cluster reported about an executor's termination.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Evidence {
    /// The pod's phase.
    pub phase: Option<Phase>,
    /// The pod's reason, or its main container's.
    pub reason: Option<Name>,
    /// The pod's message, its last log lines, or the server's response.
    pub message: Option<Name>,
    /// The reason of the pod's `DisruptionTarget` or `TerminationTarget` condition.
    pub disruption: Option<Name>,
    /// The main container's exit code.
    pub exit_code: Option<i32>,
    /// Present if a deadline ended the executor while it may have had a task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cut: Option<Cut>,
}

/// The deadline that has cut an executor's task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Cut {
    /// Which deadline it was.
    pub deadline: CutBy,
    /// How long the deadline allowed the task to continue.
    pub after: Span,
}

/// A deadline that can cut a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CutBy {
    /// The drain reached `drain_timeout`.
    DrainTimeout,
    /// The drain reached `busy_timeout`.
    BusyTimeout,
    /// The drain reached the time that was announced for a disruption.
    Disruption,
    /// The executor was still running at the end of its grace period, and got SIGKILL.
    GracePeriod,
}

/// The rule that caused a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Why {
    /// The group is below its target.
    #[serde(alias = "GROW-1")]
    Grow1,
    /// The executor did not start or register in time.
    #[serde(alias = "GROW-6")]
    Grow6,
    /// The group is above its target, and the executor is not running yet.
    #[serde(alias = "SHRINK-1")]
    Shrink1,
    /// The group is above its target, or the engine or a user requested the removal.
    #[serde(alias = "SHRINK-2")]
    Shrink2,
    /// The group was removed, or the fleet is suspended.
    #[serde(alias = "SHRINK-4")]
    Shrink4,
    /// The pod is terminating, and the engine has not been asked to drain the executor yet.
    #[serde(alias = "END-1")]
    End1,
    /// The pod has finished.
    #[serde(alias = "END-2")]
    End2,
    /// The fleet is shutting down.
    #[serde(alias = "LIVE-4")]
    Live4,
    /// The pod does not belong to any executor.
    #[serde(alias = "SEE-3")]
    See3,
    /// A rollout replaces the executor with a newer one.
    #[serde(alias = "ROLL")]
    Roll,
    /// An executor needs a claim, or a claim is no longer needed.
    #[serde(alias = "CLAIM")]
    Claim,
    /// The executor needs more memory.
    #[serde(alias = "SIZE")]
    Size,
    /// The executor is about to be disrupted.
    #[serde(alias = "SPOT")]
    Spot,
}

impl Why {
    /// Returns the rule's name, such as `GROW-1`.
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
