//! The parts of a controller's inputs: the engine's requests and reports, lease results, and the
//! details of pods and claims. [`Input`](crate::observed::Input) combines them.

use crate::{
    output::Cause,
    types::{ExecutorId, Group, Name, Revision, Time},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{Hash, Hasher},
};

/// One atomic change of the desired state. Empty fields change nothing.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredChange {
    /// The complete set of desired groups; all others are removed. A controller makes no decisions
    /// until it has received this once (LIVE-1).
    pub whole: Option<BTreeMap<Group, DesiredGroup>>,
    /// Groups to add or change.
    pub groups: BTreeMap<Group, DesiredGroup>,
    /// Groups to remove (SHRINK-4).
    pub remove: BTreeSet<Group>,
    /// Executors to drain, then delete (SHRINK-2). Does not change any target.
    pub release: BTreeSet<ExecutorId>,
    /// Executors to delete now, with the pod's own grace period (SHRINK-2). Does not change any
    /// target.
    pub kill: BTreeMap<ExecutorId, KillReason>,
    /// Suspends (`true`) or unsuspends (`false`) the whole fleet (SHRINK-4).
    pub suspend: Option<bool>,
    /// Shuts the fleet down (LIVE-4). This cannot be undone, but a later request may escalate the
    /// mode.
    pub shutdown: Option<Shutdown>,
    /// Resumes a halted fleet and clears the failures that caused the halt (FAIL-1).
    pub resume_after_halt: bool,
}

/// The desired state of one group: its target and its pod template.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct DesiredGroup {
    /// The desired number of executors.
    pub target: u64,
    /// The highest target that will be requested, used for the failure budget (FAIL-1). Defaults to
    /// the highest target so far.
    pub maximum: Option<u64>,
    /// The hash of the pod template; the runtime holds the template itself.
    pub template: u64,
}

/// Why the engine kills an executor.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum KillReason {
    /// The engine no longer needs the executor.
    Asked,
    /// The executor is unhealthy, for the given reason. Unlike `Asked`, this counts as a failure.
    Unhealthy(Name),
}

/// The shutdown mode, which determines how the fleet's executors are handled (LIVE-4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Shutdown {
    /// Leave the executors running, for the next incarnation to adopt.
    Leave,
    /// Drain each executor, then delete it.
    Drain,
    /// Delete all executors without draining them.
    Delete,
}

/// A report from the engine about one executor.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum EngineReport {
    /// The executor has registered with the engine.
    Registered(ExecutorId),
    /// The executor has no work.
    Idle {
        /// The executor's id.
        executor: ExecutorId,
        /// Priority for keeping the executor: higher values are removed later (for example, if it
        /// holds shuffle data).
        keep: i32,
    },
    /// The executor has work again.
    Busy(ExecutorId),
    /// The executor was asked to drain, and has finished its work.
    Drained(ExecutorId),
    /// The executor will soon be lost for an external reason, such as a reclaimed spot node (SPOT).
    Disrupted {
        /// The executor's id.
        executor: ExecutorId,
        /// `Preempted`, `Evicted` or `NodeLost`; anything else counts as `Preempted`.
        reason: Cause,
        /// When the executor will be lost, if known.
        deadline: Option<Time>,
    },
    /// A metric of the executor: `memory` in bytes (SIZE), `tasks` completed so far, or any metric
    /// that a rollout policy uses (ROLL). Names that start with [`CLUSTER`](Self::CLUSTER) are
    /// reserved for [values observed in the cluster](crate::observed::ClusterMetric).
    Metric {
        /// The executor's id.
        executor: ExecutorId,
        /// The metric's name.
        name: Name,
        /// The metric's latest value.
        value: i64,
    },
}

impl EngineReport {
    /// Name prefix of the metrics that the runtime derives from the cluster.
    pub const CLUSTER: &str = "cluster/";
}

/// The result of a request for the fleet's Lease.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[expect(
    clippy::large_enum_variant,
    reason = "only a few of these exist at a time"
)]
pub enum LeaseResult {
    /// This controller has acquired the Lease, which starts a new incarnation.
    Held {
        /// The Lease's transition count after it was acquired.
        incarnation: u32,
        /// When the Lease expires, by this controller's clock.
        until: Time,
        /// The checkpoint that the previous holder saved (LIVE-2).
        memory: Checkpoint,
    },
    /// This controller has renewed the Lease.
    Renewed {
        /// When the Lease expires, by this controller's clock.
        until: Time,
    },
    /// Another controller holds the Lease.
    HeldByOther,
    /// Another controller has taken the Lease from this one.
    Lost,
    /// The Lease was released or deleted, as requested.
    Gone,
    /// The request failed, and may or may not have taken effect. [`Failure::Server`] with 404 means
    /// that the namespace is missing.
    Failed(Failure),
}

/// The checkpoint that one incarnation saves for the next, in annotations of the Lease (LIVE-2). To
/// construct one, start from [`Default`], because new versions add fields.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Checkpoint {
    /// The failures within the window, oldest first, as (group, age in milliseconds).
    pub failures: Vec<(Group, u64)>,
    /// Whether the fleet is halted (FAIL-1).
    pub halted: bool,
    /// Whether a fleet without a failure budget still waits for its first executor that works
    /// (FAIL-1). A fleet that an earlier version has run counts as having worked.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub never_worked: bool,
    /// The hashes of the templates that have most recently worked in such a fleet (FAIL-1).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub worked: Vec<u64>,
    /// The startup failures that may still put a group in backoff, in the same form as `failures`
    /// (FAIL-2).
    pub startup_failures: Vec<(Group, u64)>,
    /// The groups in backoff (FAIL-2).
    pub backoffs: BTreeMap<Group, BackoffCheckpoint>,
    /// Other saved state of each group.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub groups: BTreeMap<Group, GroupCheckpoint>,
    /// Set while the fleet is suspended for being idle (COST). Holds its non-zero targets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asleep: Option<BTreeMap<Group, u64>>,
    /// The usage of groups that are not in `groups` (COST).
    #[serde(skip_serializing_if = "Usage::is_none")]
    pub past: Usage,
    /// How many milliseconds ago usage was last updated, or `None` if it never was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counted: Option<u64>,
    /// Whether the fleet was suspended on request (SHRINK-4).
    #[serde(skip_serializing_if = "crate::is_default")]
    pub suspended: bool,
    /// Whether any executor has been reported as busy (SHRINK-2).
    #[serde(skip_serializing_if = "crate::is_default")]
    pub had_task: bool,
    /// The executors that were released or killed, and are not gone yet (SHRINK-2).
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub removals: BTreeMap<ExecutorId, Removal>,
    /// The failure that explains the halt, followed by the last one of each group in backoff.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<LastFailure>,
}

/// The most recent failure of a group.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LastFailure {
    /// The executor's group.
    pub group: Group,
    /// The executor that failed.
    pub executor: ExecutorId,
    /// Why it ended.
    pub cause: Cause,
    /// The end of its output, or the cluster's message.
    pub message: Option<Name>,
    /// When it failed, unless that was under an earlier incarnation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Time>,
}

/// How an executor is to be removed (SHRINK-2). A kill takes precedence over a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Removal {
    /// Drain the executor, then delete it.
    Release,
    /// Delete the executor without a drain.
    Kill,
}

impl Checkpoint {
    /// Returns the part that still applies after a shutdown has removed all executors (LIVE-4).
    #[must_use]
    pub fn for_next_run(self) -> Self {
        Self {
            worked: self.worked,
            ..Self::default()
        }
    }

    /// Returns a copy with all ages cleared. Ages grow on every read, so they must be ignored when
    /// comparing checkpoints.
    pub(crate) fn without_ages(&self) -> Self {
        let mut memory = self.clone();
        let failures = memory.failures.iter_mut();
        for (_, age) in failures.chain(&mut memory.startup_failures) {
            *age = 0;
        }
        for backoff in memory.backoffs.values_mut() {
            backoff.since = 0;
        }
        for group in memory.groups.values_mut() {
            (group.lacks, group.rests) = (0, 0);
        }
        memory.counted = None;
        // The Lease may hold only the ends of their messages.
        memory.causes.clear();
        memory
    }
}

impl Hash for Checkpoint {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let first_fields = (&self.failures, self.halted);
        (first_fields, &self.startup_failures, &self.backoffs).hash(state);
        // Skip empty fields, so that the hash matches that of versions without these fields.
        if !self.groups.is_empty() {
            self.groups.hash(state);
        }
        if self.asleep.is_some() {
            self.asleep.hash(state);
        }
        if self.counted.is_some() {
            (self.past, self.counted).hash(state);
        }
        if self.never_worked {
            self.never_worked.hash(state);
        }
        if !self.worked.is_empty() {
            self.worked.hash(state);
        }
        if self.suspended || !self.removals.is_empty() {
            (self.suspended, &self.removals).hash(state);
        }
        if !self.causes.is_empty() {
            self.causes.hash(state);
        }
    }
}

/// The per-group part of [`Checkpoint`]. To construct one, start from [`Default`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GroupCheckpoint {
    /// The hash of the template that `grant` applies to (MORE).
    #[serde(skip_serializing_if = "crate::is_default")]
    pub template: u64,
    /// The raised limits for executors created from `template` (MORE).
    #[serde(flatten)]
    pub grant: Grant,
    /// The group's highest target so far, saved while its failures still count (FAIL-1).
    #[serde(skip_serializing_if = "crate::is_default")]
    pub largest: u64,
    /// The usage of the group's executors (COST).
    #[serde(flatten)]
    pub usage: Usage,
    /// For how many milliseconds the group has been below its minimum (GANG).
    #[serde(skip_serializing_if = "crate::is_default")]
    pub lacks: u64,
    /// Milliseconds until the group retries, if it released all executors for being below its
    /// minimum (GANG).
    #[serde(skip_serializing_if = "crate::is_default")]
    pub rests: u64,
}

impl Hash for GroupCheckpoint {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.template, self.grant, self.usage).hash(state);
        (self.lacks, self.rests).hash(state);
        // Skip an empty field to keep the hash stable, as for `Checkpoint`.
        if self.largest > 0 {
            self.largest.hash(state);
        }
    }
}

/// How long executors have run, and what that cost (COST).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Usage {
    /// Total time that the executors have spent on nodes, in milliseconds.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub used: u64,
    /// The cost of that time in millionths of a currency unit, at the prices that applied then.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub cost: u64,
}

impl Usage {
    /// Returns `true` if both time and cost are zero.
    #[must_use]
    pub fn is_none(&self) -> bool {
        *self == Self::default()
    }

    /// Adds another usage to this one.
    pub fn add(&mut self, other: Self) {
        self.used = self.used.saturating_add(other.used);
        self.cost = self.cost.saturating_add(other.cost);
    }
}

/// Memory and disk limits of an executor that differ from its template's (MORE).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Grant {
    /// The main container's memory limit, in bytes. `None` keeps the template's limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory: Option<u64>,
    /// The disk limits, as a percentage of the template's. `None` keeps the template's limits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk: Option<u32>,
}

/// The state of a group's backoff (FAIL-2).
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
pub struct BackoffCheckpoint {
    /// Milliseconds since the last probe was requested or, before the first probe, since the
    /// backoff began.
    pub since: u64,
    /// The number of probes so far.
    pub probes: u32,
    /// The last probe, if its result is not known yet.
    pub probe: Option<ExecutorId>,
}

/// The parts of a persistent volume claim that decisions use (CLAIM).
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct ClaimView {
    /// The claim's name.
    pub name: Name,
    /// The claim's revision.
    pub revision: Revision,
    /// The label `evenkeel.dev/group`.
    pub group: Group,
    /// `spec.storageClassName`, or `None` for the cluster's default.
    pub class: Option<Name>,
    /// `spec.resources.requests.storage`, or 0 if the claim's volume is permanently gone (phase
    /// Lost).
    pub bytes: u64,
    /// The claim's age in milliseconds when it was observed; see [`age_ms`](crate::observed::PodView::age_ms) of a pod.
    pub age_ms: u64,
    /// Whether the claim has a deletion timestamp.
    pub deleting: bool,
}

/// The memory of a main container that has a request and a limit (SIZE).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MemoryView {
    /// The effective limit, in bytes: from the container's status if present, otherwise from the
    /// spec.
    pub limit: u64,
    /// The limit in the spec, in bytes. Higher than `limit` while a resize is in progress.
    pub asked: u64,
    /// Whether the node cannot satisfy the resize (condition `PodResizePending`, reason
    /// `Infeasible`).
    pub infeasible: bool,
}

/// The labels that Evenkeel sets on a pod.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Labels {
    /// `evenkeel.dev/executor`: the executor's id.
    pub executor: Option<Name>,
    /// `evenkeel.dev/group`.
    pub group: Option<Name>,
    /// `evenkeel.dev/finished=true`: the pod has finished and is being kept (END-2).
    pub finished: bool,
    /// `evenkeel.dev/template`: the hash of the template that the pod was created from.
    pub template: Option<u64>,
}

/// A pod's phase, as reported by Kubernetes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Phase {
    /// The pod was accepted, but a container has not started yet.
    Pending,
    /// At least one container is running or restarting.
    Running,
    /// All containers exited with code 0.
    Succeeded,
    /// All containers exited, at least one with a non-zero code.
    Failed,
    /// The pod's node is unreachable.
    Unknown,
}

/// The state of the main container.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum ContainerView {
    /// The container is waiting, for the given reason.
    Waiting(Name),
    /// The container is running.
    Running,
    /// The container has exited.
    Terminated {
        /// The exit code.
        exit_code: i32,
        /// The reported reason, such as `OOMKilled`.
        reason: Name,
    },
}

/// Why a request failed.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, thiserror::Error,
)]
#[non_exhaustive]
pub enum Failure {
    /// The connection could not be established, or was lost.
    #[error("the cluster is unreachable")]
    Unreachable,
    /// No response arrived in time.
    #[error("the request timed out")]
    TimedOut,
    /// The server returned an error with this status code.
    #[error("the server returned status {0}")]
    Server(u16),
    /// 403 Forbidden.
    #[error("access is forbidden (RBAC)")]
    Forbidden,
    /// 401 Unauthorized.
    #[error("the credentials were not accepted")]
    Unauthorized,
    /// 429 Too Many Requests.
    #[error("the server is throttling requests")]
    Throttled,
    /// The response could not be decoded.
    #[error("the response was invalid or too large")]
    Undecodable,
    /// The server's cache is behind the requested revision (504, cause ResourceVersionTooLarge).
    #[error("the server has not reached the requested resource version")]
    RevisionTooNew,
    /// 410 Gone: the requested revision or continue token has expired.
    #[error("the requested resource version has expired")]
    Expired,
    /// Local state could not be written.
    #[error("the state directory is not writable, or its disk is full")]
    Storage,
}
