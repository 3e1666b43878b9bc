//! The result of a reconciliation: decisions, notices, the status, and when to reconcile again.

pub use crate::{
    reasons::{Reason, Unmet},
    verdict::{Assessment, Attention, State},
};

use crate::{
    input::Failure,
    output::{Action, Notice, Why},
    types::{ExecutorId, Group, Name, Time},
};
use im::{OrdMap, OrdSet, ordmap::DiffItem};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The steps to take now to move the observed state toward the desired state.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Plan {
    /// Notices for the engine, ordered by kind (lost, refuse, drain, others), then by executor id.
    pub notices: Vec<Notice>,
    /// Actions, ordered by kind (deletes, labels, creates), then by group name, then by executor
    /// id.
    pub decisions: Vec<Decision>,
    /// Executors canceled before their pod was created. They get no notice, and their ids are not
    /// reused (END-4).
    pub withdrawn: Vec<ExecutorId>,
    /// Running executors to release because their group is above its target (SHRINK-2,
    /// `scale_down: idle`).
    pub released: Vec<ExecutorId>,
    /// Executors to start replacing, by group. An empty list means that none is eligible, and ends
    /// the group's turn (ROLL).
    pub rolls: BTreeMap<Group, Vec<ExecutorId>>,
    /// Executors that a rollout releases, each with its group (ROLL).
    pub rolled: Vec<(ExecutorId, Group)>,
    /// New executors that get their ids now. A later plan has their creates, after another group's
    /// (GROW-2).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deferred: Vec<Decision>,
    /// Groups that wait for quota, and try a create now because another group wants to grow (GROW-2).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub quota_turns: Vec<Group>,
    /// Groups whose next create begins to wait for such turns (GROW-2).
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub quota_waits: BTreeSet<Group>,
    /// Ghosts that start to drain, because they may have a task (SEE-3, SERVICE).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ghosts: Vec<ExecutorId>,
    /// The round-robin cursor: the last group that was allocated a new executor. The next round
    /// starts after it (GROW-2).
    pub dealt: Option<Group>,
    /// The status of each group.
    pub groups: BTreeMap<Group, GroupStatus>,
    /// The currently detected problems.
    pub findings: OrdSet<Finding>,
    /// The earliest time at which the plan could change without further input.
    pub wake: Option<(Time, WakeReason)>,
}

impl Plan {
    /// Returns `true` if the plan has nothing to execute and no notices to emit.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.notices.is_empty()
            && self.decisions.is_empty()
            && self.withdrawn.is_empty()
            && self.released.is_empty()
            && self.rolls.is_empty()
            && self.rolled.is_empty()
            && self.deferred.is_empty()
            && self.quota_turns.is_empty()
            && self.quota_waits.is_empty()
            && self.ghosts.is_empty()
    }
}

/// An action and the rule that caused it.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct Decision {
    /// The action to execute.
    pub action: Action,
    /// The rule that caused the action.
    pub why: Why,
}

/// The status of a fleet.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// The status of each group that is desired or still has executors. Consecutive statuses share
    /// the entries that have not changed.
    pub groups: OrdMap<Group, GroupStatus>,
    /// The currently detected problems.
    pub findings: OrdSet<Finding>,
    /// Whether the fleet has converged: every group is at its target, all executors are registered
    /// (with `engine: none`, have run for `healthy_after`), none is being removed or in excess, and
    /// no write is outstanding. A rollout also lasts until the new pods are Ready.
    pub at_target: bool,
    /// The current problems that are not findings. The controller leaves this empty.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub problems: BTreeSet<Problem>,
    /// The fleet's state, and whether a person has to act. The controller leaves this unknown.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub assessment: Assessment,
}

impl Status {
    /// Returns whether `reason` applies to `group`.
    #[must_use]
    pub fn has_reason(&self, group: &str, reason: Reason) -> bool {
        let group = self.groups.get(group);
        group.is_some_and(|group| group.reasons.contains_key(&reason))
    }

    /// Returns the groups that were added, removed or changed since `earlier`, each with its earlier
    /// and its current status. For two statuses of one controller, the cost is proportional to the
    /// number of changes.
    #[doc(hidden)]
    pub fn changes_since<'a>(
        &'a self,
        earlier: &'a Self,
    ) -> impl Iterator<Item = (&'a Group, Option<&'a GroupStatus>, Option<&'a GroupStatus>)> {
        earlier
            .groups
            .diff(&self.groups)
            .map(|change| match change {
                DiffItem::Add(group, new) => (group, None, Some(new)),
                DiffItem::Remove(group, old) => (group, Some(old), None),
                DiffItem::Update { old, new } => (new.0, Some(old.1), Some(new.1)),
            })
    }

    /// Compares two statuses of a controller, except for their precise reasons. Older flight records
    /// lack those, so they can affect neither when a status is emitted nor whether a replay matches.
    ///
    /// `equal` are earlier versions of both that are known to be equal in this sense.
    pub(crate) fn eq_ignoring_reasons(&self, other: &Self, equal: [&Self; 2]) -> bool {
        let mut changes = (self.changes_since(equal[0])).chain(other.changes_since(equal[1]));
        self.at_target == other.at_target
            && self.findings == other.findings
            && changes.all(
                |(group, ..)| match (self.groups.get(group), other.groups.get(group)) {
                    (Some(own), Some(other)) => own.eq_ignoring_reasons(other),
                    (own, other) => own == other,
                },
            )
    }
}

/// The status of a group.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GroupStatus {
    /// The desired number of executors. Shown as `desired` in output and JSON.
    pub target: u64,
    /// The number of executors that count toward the target (GROW-1). Shown as `current`.
    pub counting: u64,
    /// The number of current executors that are registered (with `engine: none`, running), and
    /// whose nodes are reachable. During a rollout, their pods must also be Ready. Shown as `ready`.
    pub serving: u64,
    /// The number of executors in each class, excluding those that are gone.
    pub by_class: BTreeMap<Class, u64>,
    /// The number of failures within the failure window (FAIL-1).
    pub failures: u64,
    /// The number of current executors that were created from an outdated template (ROLL).
    #[serde(default)]
    pub outdated: u64,
    /// The number of executors being replaced by a rollout (ROLL).
    #[serde(default)]
    pub rolling: u64,
    /// The categories of the `reasons`.
    pub unmet: BTreeMap<Unmet, Unfilled>,
    /// The reasons why the group has not converged, or why it would not replace an executor. If the
    /// fleet is not at its target, at least one group has a reason or is in a rollout.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub reasons: BTreeMap<Reason, Unfilled>,
}

impl GroupStatus {
    /// See [`Status::eq_ignoring_reasons`].
    pub(crate) fn eq_ignoring_reasons(&self, other: &Self) -> bool {
        fn fields(group: &GroupStatus) -> impl PartialEq {
            let GroupStatus {
                target,
                counting,
                serving,
                by_class,
                failures,
                outdated,
                rolling,
                unmet,
                reasons: _,
            } = group;
            (
                target, counting, serving, by_class, failures, outdated, rolling, unmet,
            )
        }
        fields(self) == fields(other)
    }

    /// Returns the number of executors that are short of the target for the given reason.
    #[must_use]
    pub fn short_for(&self, reason: Unmet) -> u64 {
        self.unmet
            .get(&reason)
            .map_or(0, |unfilled| unfilled.executors)
    }
}

/// The shortfall that one reason causes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Unfilled {
    /// The number of executors affected. 0 means that none is missing yet, but a terminated
    /// executor would not be replaced.
    pub executors: u64,
    /// When the reason may clear without further input.
    pub until: Option<Time>,
}

/// A detected problem, reported once when it is raised and once when it clears.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Finding {
    /// A pod has the fleet's label, but invalid Evenkeel labels. It is never modified (SEE-1).
    MalformedPod(Name),
    /// A pod appeared after its executor had terminated, or a second pod has the executor's name
    /// (SEE-3).
    GhostPod(Name),
    /// An executor's pod lost the fleet's label (SEE-4).
    StrayedPod(Name),
    /// Executors belong to a group that is not in the desired state (LIVE-1).
    UnknownGroup(Group),
    /// A pod or the engine used an executor id that was never issued (SEE-3, SHRINK-3).
    UnknownExecutor(ExecutorId),
    /// A foreign pod has the name that an executor's pod needs (GROW-3).
    NameTaken(Name),
    /// A finished pod returned to an unfinished state.
    IllegalState(Name),
    /// A target exceeds the range of executor ids.
    TargetTooLarge(Group),
    /// A write never became visible, or a pod is still terminating after its grace period (SEE-5,
    /// END-1).
    Stuck(ExecutorId),
    /// A list result is missing too many executors at once (SHRINK-5).
    SuspiciousLoss,
    /// The cluster has reverted to an older revision (SEE-2).
    RevisionWentBack,
    /// An object could not be decoded (SEE-4).
    Undecodable(Name),
    /// The server denied a request.
    Refused {
        /// The Kubernetes verb of the request.
        verb: Name,
        /// The error that the server returned.
        why: Failure,
    },
    /// An outcome was reported for an action that is not outstanding.
    StrayAnswer,
    /// A later incarnation is managing this fleet (SEE-3).
    Superseded,
    /// The cluster has lost contact with the executor's node. The executor does not count as ready,
    /// but it may still be running, and may return (SEE-1).
    NodeUnreachable(ExecutorId),
}

/// A problem that the runtime detects outside the controller. Unlike a [`Finding`], it causes no
/// notice, and flight records do not contain it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Problem {
    /// The executors' owner no longer exists (LIVE-3).
    OwnerMissing {
        /// The owner's kind, such as `Deployment`.
        kind: Name,
        /// The owner's name.
        name: Name,
    },
    /// Some pods or claims have no owner, and the owner could not be added (LIVE-3).
    OwnerNotSet {
        /// Why reading the owner or patching an object failed.
        why: Failure,
    },
    /// The driver can neither extend the executors' timer nor detach them from it, so the cluster
    /// will delete them (LIVE-3).
    ExecutorsExpiring,
}

/// A memory size for which the cluster had no place (MORE).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RefusedMemory {
    /// The memory limit that was given up, in bytes.
    pub memory: u64,
    /// The limit that new executors get instead. `None` is the template's.
    pub instead: Option<u64>,
    /// Why the size was given up.
    pub why: MemoryRefusal,
    /// The server's message, if it refused the pod.
    pub message: Option<Name>,
    /// From this time, the next lack of memory lets the group try a larger size again.
    pub retry_at: Time,
}

/// Why a memory size was given up (MORE).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MemoryRefusal {
    /// The server rejected the pod, for example because of a LimitRange.
    Rejected,
    /// The pod exceeded a quota.
    Quota,
    /// The pod got no node within `more_memory_timeout`.
    NoNode,
    /// The larger pods kept another group from getting any executor within a quota.
    OtherGroup,
}

/// The fallback that a group's new executors are created from, and why the previous template is
/// skipped (NEXT).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct InUse {
    /// The fallback's position, starting at 1.
    pub fallback: usize,
    /// Since when the previous template has been skipped.
    pub since: Time,
    /// Why the previous template is skipped.
    pub why: FallbackReason,
}

/// Why a template is skipped in favor of a fallback (NEXT).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum FallbackReason {
    /// An executor created from the template stayed unscheduled for too long.
    NoNode,
    /// The template's executors were preempted, evicted or lost with their nodes, and so were their
    /// replacements.
    TakenBack,
    /// An earlier incarnation had already skipped the template.
    Earlier,
}

/// Why the controller reconciles again at a certain time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum WakeReason {
    /// An action is due for a retry.
    Retry,
    /// A pending executor's `pending_protection` ends (SHRINK-1).
    Protection,
    /// An executor reaches its idle timeout (SHRINK-2).
    Idle,
    /// A drain times out (SHRINK-2).
    DrainTimeout,
    /// An executor has run for `healthy_after`.
    Healthy,
    /// A pending pod reaches its start timeout (GROW-6).
    StartTimeout,
    /// A running executor reaches its registration timeout (GROW-6).
    RegisterTimeout,
    /// A pod reaches the timeout for image pull and container errors (GROW-6).
    ImagePatience,
    /// A group in backoff is due for its next probe (FAIL-2).
    Probe,
    /// The delete rate limit allows more deletes (SHRINK-5).
    DeleteBudget,
    /// A group's next replacement is due (ROLL).
    Roll,
    /// A held group may create again (FAIL-3).
    Quota,
    /// The next batch or action may be sent (GROW-4).
    Ramp,
    /// A registered executor may be declared missing (END-3).
    Missing,
    /// A terminating pod becomes overdue (END-1), or the wait for a final phase ends (END-2).
    Overdue,
    /// A relist is due (SEE-4, SEE-5).
    Relist,
    /// An idle watch times out (SEE-4).
    WatchSilence,
    /// A watch that ended is due to be resumed (SEE-4).
    WatchResume,
    /// The lease is due for renewal, or for another attempt to acquire it (LIVE-1).
    LeaseRenew,
}

/// An executor's class (SEE-1) or, until its pod is observed, the progress of its create.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Class {
    /// The create is in flight or waiting for a retry.
    Requested,
    /// The create succeeded, but the pod has not been observed yet.
    Created,
    /// Phase Pending.
    Pending,
    /// Phase Running, and the main container has not exited.
    Running,
    /// Phase Unknown.
    Unknown,
    /// The pod has a deletion timestamp, and its containers have not finished.
    Terminating,
    /// The pod finished with an error.
    Failed,
    /// The pod finished successfully.
    Succeeded,
}
