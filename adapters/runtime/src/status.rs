//! The fleet status as one serializable value.

use crate::{
    ReasonSummary, explanations, pool::PoolStats, variant_names::variant_name, verdict::VerdictView,
};
use evenkeel_core::{
    Group, Name, Spent, Status, Time,
    input::Shutdown,
    plan::{Class, Finding, GroupStatus, InUse, Problem, Reason, Unfilled, Unmet},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A consistent snapshot of a fleet's status. Fields that an older controller does not send have
/// their default values.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = FleetView))]
#[non_exhaustive]
pub struct FleetStatus {
    /// The fleet's name.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub fleet: Name,
    /// A human-readable description of the cluster that the executors run on.
    pub place: Option<String>,
    /// The current time, in milliseconds since the controller started. All `until` fields use the
    /// same clock.
    #[cfg_attr(feature = "openapi", schema(value_type = u64))]
    pub now: Time,
    /// The fleet's state, whether a person has to act, and why.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub verdict: VerdictView,
    /// Whether every group is at its target and no change is in progress.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub at_target: bool,
    /// The default shutdown mode: delete, drain or leave. If null, a shutdown request must specify
    /// the mode.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub shutdown: Option<Shutdown>,
    /// The status of each group that is desired or still has executors.
    #[cfg_attr(feature = "openapi", schema(value_type = BTreeMap<String, GroupView>))]
    pub groups: BTreeMap<Group, GroupView>,
    /// The currently detected problems.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<Object>))]
    pub findings: Vec<Finding>,
    /// The currently detected problems that are not among `findings`.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub problems: Vec<ProblemView>,
    /// The cluster operations that currently fail and are being retried. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failing_operations: Vec<FailingOperation>,
    /// The nodes that are excluded for new executors after repeated failures, each with the time
    /// when the exclusion ends.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required, value_type = BTreeMap<String, u64>))]
    pub nodes_left_out: BTreeMap<Name, Time>,
    /// The groups whose new executors are currently created from a fallback.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required, value_type = BTreeMap<String, FallbackView>))]
    pub fallbacks_in_use: BTreeMap<Group, FallbackView>,
    /// The total usage of all executors so far. Present only if a price or a usage limit is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spent: Option<SpentView>,
    /// The state and usage of the fleet's pools. Present only if the fleet has a pool, and only in
    /// the control API's response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool: Option<PoolStats>,
}

/// The status of a group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct GroupView {
    /// The group's state, whether a person has to act, and why. Only the fleet's full status has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdict: Option<VerdictView>,
    /// The desired number of executors.
    pub desired: u64,
    /// The number of executors that count toward `desired`.
    pub current: u64,
    /// The number of current executors that are registered with the engine or, with `engine: none`,
    /// running. Pod readiness is not considered.
    pub ready: u64,
    /// With `self_reporting`, the number of current, running executors that have a task or have not
    /// reported recently. Otherwise 0.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub busy: u64,
    /// With `self_reporting`, the number of current executors that are idle. Otherwise 0.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub idle: u64,
    /// The number of executors in each class: requested, created, pending, running, unknown,
    /// terminating, failed, succeeded.
    #[cfg_attr(feature = "openapi", schema(value_type = BTreeMap<String, u64>))]
    pub by_class: BTreeMap<Class, u64>,
    /// The number of failures within the failure window.
    pub failures: u64,
    /// The number of executors that were created from an outdated template.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub outdated: u64,
    /// Whether `roll.on_change` is false, so that outdated executors stay. Omitted otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_outdated: bool,
    /// The number of executors being replaced by a rollout.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub rolling: u64,
    /// The number of pending executors that wait in a queue, such as Kueue's. Omitted if there are
    /// none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queued: Option<u64>,
    /// The reasons why the group has not converged: quota, backing_off, starting, …
    #[cfg_attr(feature = "openapi", schema(value_type = BTreeMap<String, UnmetView>))]
    pub unmet: BTreeMap<Unmet, UnmetView>,
    /// The same reasons in more detail, such as max_cost for max_executors, and those that `unmet`
    /// has no key for.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub reasons: Vec<ReasonView>,
    /// Present if the group wants executors, has none, and none can start now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blocked: Option<Blocked>,
    /// Present if some executors are `evenkeel hire` processes that wait for their pool.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pool_wait: Option<PoolWait>,
    /// The usage of the group's executors so far, if usage is tracked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spent: Option<SpentView>,
}

/// Why no executor of a group can start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Blocked {
    /// The reason's name, such as probe_failed or permission_denied. New versions may add names.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub reason: BlockedReason,
    /// A human-readable explanation, with the cluster's error if there is one.
    pub message: String,
    /// Whether waiting cannot help, because someone has to correct the cause.
    pub permanent: bool,
    /// When the backoff began, its latest probe ended, or the pool gave its current reason.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<u64>))]
    pub since: Option<Time>,
    /// The time of the next attempt, if it is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<u64>))]
    pub until: Option<Time>,
    /// During a backoff, the number of probes that have ended without becoming healthy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed_probes: Option<u32>,
    /// If the fleet has not created a pod yet, a line for each permission, quota and policy in its
    /// way, followed by the Role that it needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacles: Option<String>,
}

/// The reason of a [`Blocked`] group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum BlockedReason {
    /// Executors failed to start, and the backoff's first probe has not been tried yet (FAIL-2).
    Backoff,
    /// The backoff's latest probe has ended without becoming healthy (FAIL-2).
    ProbeFailed,
    /// The failure budget is exhausted (FAIL-1). Permanent.
    Halted,
    /// The driver may not create pods or claims (FAIL-3), or acquire its first Lease. Permanent.
    PermissionDenied,
    /// The driver lacks the permission to list or watch pods (LIVE-1). Permanent.
    ListDenied,
    /// The cluster is unreachable, or lists, creates or the lease fail with errors.
    ClusterUnavailable,
    /// A resource quota is exceeded (FAIL-3).
    Quota,
    /// Creates are held for another reason, which [`GroupView::reasons`] names (FAIL-3).
    CreateRefused,
    /// The fleet has used up its budget (COST) or its executor ids (GROW-3). Permanent.
    LimitReached,
    /// All executors wait for their pool.
    PoolWait,
    /// All executors wait for a pool that does not respond. This becomes permanent after 2 minutes,
    /// or after 10 seconds if the pool has never responded.
    PoolUnreachable,
    /// A reason that a newer version has sent, and that this version does not know.
    #[serde(other)]
    Unknown,
}

/// The wait of a group's executors for their pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PoolWait {
    /// Why the oldest of them waits, such as busy or unreachable. New versions may add names.
    pub reason: String,
    /// A human-readable explanation.
    pub message: String,
    /// The number of executors that wait.
    pub executors: u64,
}

/// A cluster operation that currently fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FailingOperation {
    /// The operation: list, watch, lease or read_conflict. New versions may add names.
    pub operation: String,
    /// The kind of error, such as forbidden or unreachable. New versions may add names.
    pub error: String,
    /// A human-readable description.
    pub message: String,
}

/// Details of one reason why a group is below or above its target.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct UnmetView {
    /// The number of executors affected. 0 means that the reason applies to the group as a whole.
    pub executors: u64,
    /// When the reason may clear without further input.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<u64>))]
    pub until: Option<Time>,
    /// The distinct messages that the cluster gives for this reason, starting with the one that
    /// affects the most executors.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub says: Vec<ReasonSummary>,
}

/// One precise reason why a group has not converged.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReasonView {
    /// The reason's name. New versions may add names.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub reason: Reason,
    /// The key of `unmet` that includes this reason, if any.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub unmet: Option<Unmet>,
    /// The number of executors affected. 0 means that the reason applies to the group as a whole.
    pub executors: u64,
    /// When the reason may clear without further input.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<u64>))]
    pub until: Option<Time>,
    /// A human-readable explanation.
    pub message: String,
    /// What the operator can do.
    pub remedy: String,
}

/// A detected problem that is not a finding.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ProblemView {
    /// The problem's name, such as owner_missing. New versions may add names.
    pub problem: String,
    /// A human-readable description.
    pub message: String,
    /// What the operator can do.
    pub remedy: String,
}

/// The fallback that a group's new executors are created from.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FallbackView {
    /// The fallback's position, starting at 1.
    pub fallback: usize,
    /// Since when the previous template has been skipped.
    #[cfg_attr(feature = "openapi", schema(value_type = u64))]
    pub since: Time,
    /// A human-readable explanation.
    pub says: String,
}

/// The accumulated usage of executors.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SpentView {
    /// Total time that the executors have spent on nodes.
    pub executor_seconds: u64,
    /// The cost of that time, if a price is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cost: Option<f64>,
    /// When the limit will be reached at the current rate. No executors are created after that.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<u64>))]
    pub until: Option<Time>,
}

impl GroupView {
    /// Builds the view from the controller's group status and the number of queued executors.
    #[must_use]
    pub fn new(group: &GroupStatus, queued: Option<u64>) -> Self {
        let unmet = |(reason, unfilled): (&Unmet, &Unfilled)| {
            let view = UnmetView {
                executors: unfilled.executors,
                until: unfilled.until,
                says: Vec::new(),
            };
            (*reason, view)
        };
        let reasons = group.reasons.iter();
        let mut reasons: Vec<_> = reasons
            .map(|(reason, unfilled)| ReasonView::new(*reason, *unfilled))
            .collect();
        reasons.sort_by_key(|view| (view.unmet.is_none(), view.unmet));
        if reasons.is_empty() {
            // A status from an older flight record has only the categories.
            let unmet = group.unmet.iter();
            reasons
                .extend(unmet.map(|(unmet, unfilled)| ReasonView::new(unmet.reason(), *unfilled)));
        }
        Self {
            verdict: None,
            desired: group.target,
            current: group.counting,
            ready: group.serving,
            busy: 0,
            idle: 0,
            by_class: group.by_class.clone(),
            failures: group.failures,
            outdated: group.outdated,
            keeps_outdated: false,
            rolling: group.rolling,
            queued,
            unmet: group.unmet.iter().map(unmet).collect(),
            reasons,
            blocked: None,
            pool_wait: None,
            spent: None,
        }
    }
}

/// Returns the view of each group in `status`.
pub(crate) fn group_views(
    status: &Status,
    queued: &BTreeMap<Group, u64>,
) -> BTreeMap<Group, GroupView> {
    let view = |(name, group): (&Group, _)| {
        (
            name.clone(),
            GroupView::new(group, queued.get(name).copied()),
        )
    };
    status.groups.iter().map(view).collect()
}

impl Blocked {
    pub(crate) fn new(reason: BlockedReason, message: String) -> Self {
        use BlockedReason::{Halted, LimitReached, ListDenied, PermissionDenied};
        Self {
            reason,
            message,
            permanent: matches!(
                reason,
                Halted | LimitReached | ListDenied | PermissionDenied
            ),
            since: None,
            until: None,
            failed_probes: None,
            obstacles: None,
        }
    }
}

impl ReasonView {
    fn new(reason: Reason, unfilled: Unfilled) -> Self {
        let (message, remedy) = explanations::reason(reason);
        Self {
            reason,
            unmet: reason.unmet(),
            executors: unfilled.executors,
            until: unfilled.until,
            message: message.to_owned(),
            remedy: remedy.to_owned(),
        }
    }
}

impl ProblemView {
    /// Describes a problem that a front end has detected.
    #[doc(hidden)]
    pub fn new(problem: &str, message: &str, remedy: &str) -> Self {
        Self {
            problem: problem.into(),
            message: message.into(),
            remedy: remedy.into(),
        }
    }
}

impl From<&Problem> for ProblemView {
    fn from(problem: &Problem) -> Self {
        let (message, remedy) = explanations::problem(problem);
        Self {
            problem: variant_name(problem),
            message,
            remedy: remedy.to_owned(),
        }
    }
}

impl From<InUse> for FallbackView {
    fn from(in_use: InUse) -> Self {
        Self {
            fallback: in_use.fallback,
            since: in_use.since,
            says: explanations::fallback(&in_use),
        }
    }
}

impl From<Spent> for SpentView {
    fn from(spent: Spent) -> Self {
        #[allow(
            clippy::cast_precision_loss,
            reason = "prices do not need more precision than f64 has"
        )]
        let cost = spent.cost.map(|cost| cost as f64 / 1e6);
        Self {
            executor_seconds: spent.time.0 / 1000,
            cost,
            until: None,
        }
    }
}
