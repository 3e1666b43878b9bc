//! What each status reason and finding means, and its remedy. docs/operating.md has the details.

use crate::variant_names::variant_name;
use evenkeel_core::{
    output::Why,
    plan::{FallbackReason, Finding, InUse, MemoryRefusal, Problem, Reason, RefusedMemory, Unmet},
};

/// Returns the explanation and the suggested remedy for a reason why a group has not converged.
#[must_use]
pub const fn unmet(unmet: Unmet) -> (&'static str, &'static str) {
    let [_, explanation, remedy] = describe_reason(unmet.reason());
    (explanation, remedy)
}

/// Returns a short label for a reason why a group has not converged.
#[must_use]
pub const fn brief(unmet: Unmet) -> &'static str {
    let [brief, _, _] = describe_reason(unmet.reason());
    brief
}

/// Returns the explanation and the suggested remedy for a precise reason.
#[must_use]
pub const fn reason(reason: Reason) -> (&'static str, &'static str) {
    let [_, explanation, remedy] = describe_reason(reason);
    (explanation, remedy)
}

/// Returns a short label for a precise reason.
#[must_use]
pub const fn label(reason: Reason) -> &'static str {
    let [label, _, _] = describe_reason(reason);
    label
}

/// Returns a description of a problem that names its subject, and the suggested remedy.
#[must_use]
pub fn problem(problem: &Problem) -> (String, &'static str) {
    match problem {
        Problem::OwnerMissing { kind, name } => (
            format!("the executors' owner, {kind} {name:?}, does not exist"),
            reason(Reason::OwnerMissing).1,
        ),
        Problem::OwnerNotSet { why } => (
            format!(
                "some pods or claims have no owner, and it cannot be added ({why}), so they would \
                 outlive it"
            ),
            "allow the driver to get the owner and to patch pods and persistentvolumeclaims, and \
             check that no admission policy removes ownerReferences",
        ),
        Problem::ExecutorsExpiring => (
            "the cluster will delete all executors 10 minutes after this driver last extended their Job".to_owned(),
            "restore the driver's access to Leases, for example by logging in again, or start another driver",
        ),
        other => (format!("{other:?}"), UNKNOWN_REMEDY),
    }
}

const UNKNOWN_REMEDY: &str = "see docs/operating.md";

/// Returns the short label, the explanation and the remedy.
const fn describe_reason(reason: Reason) -> [&'static str; 3] {
    match reason {
        Reason::NoDesired => [
            "no desired state yet",
            "the engine has not sent its desired state",
            "have the engine send its complete desired state",
        ],
        Reason::NoLease => [
            "waiting for the lease, a lock that another driver of this fleet may hold",
            "another controller holds the fleet's Lease, or the Lease can't be reached",
            "check whether another driver runs this fleet; wait for lease_duration",
        ],
        Reason::NotSynced => [
            "waiting for the initial list",
            "the executors have not been listed yet",
            "check the log for why the list request fails",
        ],
        Reason::Suspended => [
            "suspended",
            "the fleet was suspended",
            "end the suspension to start executors again",
        ],
        Reason::Halted => [
            "halted",
            "the failure budget is exhausted (FAIL-1)",
            "fix the cause; resuming the fleet tries again at once",
        ],
        Reason::NamespaceGone => [
            "no namespace",
            "the namespace is missing or terminating, or its service account does not exist yet",
            "create the namespace, or wait",
        ],
        Reason::BackingOff => [
            "backing off",
            "executors fail at startup or exit too soon (FAIL-2)",
            "fix the cause of the latest failure; resuming the fleet tries again at once",
        ],
        Reason::Quota => [
            "quota full",
            "a resource quota is full",
            "raise it, or lower the target",
        ],
        Reason::NotPermitted => [
            "not permitted to create",
            "creating executors or claims is not permitted at the moment",
            "check the server's message; creates are retried automatically",
        ],
        Reason::Throttled => [
            "throttled",
            "the server is throttling requests or returning errors",
            "wait; lower max_concurrent_creates if it persists",
        ],
        Reason::Unreachable => [
            "server unreachable",
            "the server can't be reached",
            "check the network and the credentials",
        ],
        Reason::Ramp => [
            "ramping up",
            "the limit on concurrent creates is reached",
            "wait",
        ],
        Reason::PendingCap => [
            "group's max_pending",
            "the group's max_pending is reached",
            "wait for pending executors to start, or raise the limit",
        ],
        Reason::GateWindow => [
            "behind queued pods",
            "the pods are created once the scheduling gate admits those that already wait",
            "wait, or check the queue: with Kueue, `kubectl describe workloads` shows why pods wait",
        ],
        Reason::FleetPendingCap => [
            "fleet's max_pending",
            "the fleet's max_pending is reached",
            "wait for pending executors to start, or raise the limit",
        ],
        Reason::MaxExecutors => [
            "max_executors",
            "the fleet's max_executors is reached",
            "raise the limit, or lower a target",
        ],
        Reason::WaitingForTermination => [
            "waiting for terminations",
            "the replacement waits until the old executor has terminated (replace: \
             after_termination)",
            "wait",
        ],
        Reason::WaitingForClaim => [
            "waiting for claims",
            "all claims are in use or still being created",
            "wait, or set claims.wait: false to create more claims",
        ],
        Reason::WaitingForAnswer => ["being created", "a create request is in flight", "wait"],
        Reason::WaitingForSchedule => [
            "not scheduled",
            "the executor was created, but is not scheduled yet",
            "check the scheduler's message: the executor may be queued, match no node, or exceed \
             the free capacity",
        ],
        Reason::Starting => [
            "starting",
            "the executor is scheduled, but not running yet",
            "wait for images to be pulled and volumes to be mounted",
        ],
        Reason::WaitingForRegistration => [
            "not yet healthy",
            "the executor is running, but has not registered (with engine: none, has not run for \
             healthy_after yet)",
            "check that executors can reach the engine; with engine: none, wait",
        ],
        Reason::Excess => [
            "too many",
            "there are more executors than desired, and none can be removed",
            "wait until some have been reported as idle for idle_timeout, or release some",
        ],
        Reason::Idle => [
            "suspended while idle",
            "the fleet is suspended because no executor had work for max_idle",
            "change a target, or resume the fleet",
        ],
        Reason::BelowMinimum => [
            "below minimum",
            "the group stayed below its minimum, so it released its executors and will retry",
            "add capacity, or lower minimum",
        ],
        Reason::PermissionDenied => [
            "permission denied",
            "RBAC does not allow the driver to create pods or claims",
            "grant create on the resource that the server names",
        ],
        Reason::ServerNotReady => [
            "server not ready",
            "the API server has just started, or can't evaluate its admission rules",
            "wait; check the control plane if it persists",
        ],
        Reason::WebhookFailing => [
            "webhook failing",
            "an admission webhook is unreachable or returns a temporary error",
            "fix the webhook that the server names",
        ],
        Reason::OwnerMissing => [
            "owner missing",
            "the executors' owner does not exist",
            "recreate the owner under the same name, or stop the fleet",
        ],
        Reason::PriorityClassMissing => [
            "PriorityClass missing",
            "the pods' PriorityClass does not exist",
            "create it, or correct priorityClassName",
        ],
        Reason::RuntimeClassMissing => [
            "RuntimeClass missing",
            "the pods' RuntimeClass does not exist",
            "create it, or correct runtimeClassName",
        ],
        Reason::LabelsChanged => [
            "blocked by label changes at admission",
            "admission control removes or changes the evenkeel.dev labels of new pods or claims, so \
             they are deleted",
            "make the mutating webhook or policy keep these labels",
        ],
        Reason::ClaimRejected => [
            "claim rejected",
            "the server rejects the group's claims",
            "change the group's claims, or the policy that the server names",
        ],
        Reason::CreateRejected => [
            "create rejected",
            "the server rejects the group's executors, which are retried every second",
            "change the template, or the policy that the server names",
        ],
        Reason::ServerErrors => [
            "server errors",
            "the group's creates fail with server errors or time out",
            "wait; check the server and any webhooks if it persists",
        ],
        Reason::MaxExecutorHours => [
            "max_executor_hours",
            "the fleet's max_executor_hours is reached",
            "raise max_executor_hours",
        ],
        Reason::MaxCost => [
            "max_cost",
            "the fleet's max_cost is reached",
            "raise max_cost",
        ],
        Reason::IdsExhausted => [
            "no executor ids left",
            "the driver has used all its executor ids",
            "restart the driver",
        ],
        Reason::WarmingUp => [
            "just started",
            "the executor is running, but has not run for healthy_after yet",
            "wait",
        ],
        Reason::PodNotReady => [
            "not Ready",
            "the rollout waits for an executor that is not Ready",
            "wait, or check its readiness probes and sidecars",
        ],
        Reason::RolloutStalled => [
            "in a stalled rollout",
            "the rollout has made no progress for roll.progress_timeout",
            "fix or restore the template; if there is no spare quota or capacity, set \
             roll.max_unavailable",
        ],
        Reason::RolloutPaused => [
            "in a paused rollout",
            "some workers have an outdated template, but the rollout is paused",
            "resume the Deployment",
        ],
        Reason::MaxDraining => [
            "waiting to drain",
            "busy workers keep taking tasks, because max_draining others are still draining",
            "wait, or raise max_draining",
        ],
        Reason::NoCapacity => [
            "no capacity",
            "the cluster has no resources for the group's executors at the moment",
            "wait, or add a fallback",
        ],
        Reason::StateUnknown => [
            "in an unknown state",
            "the cluster has lost contact with the executor",
            "wait until it returns or is replaced, and check its machine",
        ],
        Reason::WaitingForTasks => [
            "finishing tasks",
            "the executor was chosen for removal, but may still have a task",
            "wait, kill the executor, or set drain_timeout (busy_timeout for a worker's scale-in or rollout)",
        ],
        Reason::Terminating => [
            "terminating",
            "the executor no longer counts, but is still draining, or is not gone yet",
            "wait",
        ],
        Reason::Updating => [
            "being updated",
            "a change to the executor has not been confirmed yet",
            "wait",
        ],
        _ => [
            "unknown reason",
            "a newer version reports a reason that this version does not know",
            UNKNOWN_REMEDY,
        ],
    }
}

/// Explains why a memory size was given up (MORE).
pub fn refused_memory(refused: &RefusedMemory) -> String {
    let problem = match refused.why {
        MemoryRefusal::Rejected => "was rejected",
        MemoryRefusal::Quota => "exceeded a quota",
        MemoryRefusal::OtherGroup => "used the quota that another group needs",
        _ => "got no node in time",
    };
    let size = evenkeel_api::quantity::binary(refused.memory);
    let message = refused.message.as_ref();
    let message = message.map_or_else(String::new, |message| format!(" ({message})"));
    format!("a pod with {size} of memory {problem}{message}")
}

/// Describes which fallback a group's new executors are created from, and why.
#[must_use]
pub fn fallback(in_use: &InUse) -> String {
    let reason = match in_use.why {
        FallbackReason::NoNode => "executors of the previous template could not be scheduled",
        FallbackReason::TakenBack => {
            "executors of the previous template were repeatedly preempted or evicted"
        }
        FallbackReason::Earlier => "an earlier controller had skipped the previous template",
        _ => "the previous template is unavailable",
    };
    let position = in_use.fallback;
    format!("new executors are created from fallback {position}, because {reason} (fallbacks)")
}

/// Returns the explanation and the suggested remedy for a finding.
#[must_use]
pub const fn finding(finding: &Finding) -> (&'static str, &'static str) {
    match finding {
        Finding::MalformedPod(_) => (
            "a pod has malformed evenkeel.dev labels; it is ignored",
            "find out what created the pod, and delete it",
        ),
        Finding::GhostPod(_) => (
            "an executor appeared again after it had terminated, or exists twice; the copy is deleted",
            "no action needed",
        ),
        Finding::StrayedPod(_) => (
            "an executor's pod lost the fleet's label; it is deleted",
            "find out what modifies the pod labels",
        ),
        Finding::UnknownGroup(_) => (
            "executors belong to a group that is not in the desired state; they are released",
            "no action needed if the group was removed on purpose",
        ),
        Finding::UnknownExecutor(_) => (
            "an executor id that was never issued has registered or was used by the engine",
            "look for executors of another fleet or of an earlier run",
        ),
        Finding::NameTaken(_) => (
            "a foreign pod has the name that an executor needs",
            "rename one of the two fleets",
        ),
        Finding::IllegalState(_) => (
            "a finished pod returned to an unfinished state",
            "report a bug, and attach the flight record",
        ),
        Finding::TargetTooLarge(_) => (
            "a target exceeds 2^30, the range of executor ids",
            "have the engine request a lower target",
        ),
        Finding::Stuck(_) => (
            "a write is not visible after stuck_after, or an executor is still terminating after \
             its grace period",
            "check for a finalizer, a dead node or a failing request",
        ),
        Finding::NodeUnreachable(_) => (
            "the cluster has lost contact with the executor's node",
            "check the node; Kubernetes evicts the pod unless the node returns",
        ),
        Finding::SuspiciousLoss => (
            "a list is missing half or more of the fleet; a second list will confirm or \
             refute it",
            "no action needed unless it persists",
        ),
        Finding::RevisionWentBack => (
            "the cluster has reverted to an older state",
            "this is expected after restoring a backup",
        ),
        Finding::Undecodable(_) => (
            "an object can't be decoded; it is ignored",
            "report a bug, and attach the object",
        ),
        Finding::Refused { .. } => (
            "the server denied a request as forbidden",
            "grant the missing permission",
        ),
        Finding::StrayAnswer => (
            "response to an unknown request",
            "check whether a custom adapter responds twice to one action",
        ),
        Finding::Superseded => (
            "a later incarnation is managing this fleet",
            "stop one of the two drivers",
        ),
        _ => (
            "a finding that this version does not describe",
            UNKNOWN_REMEDY,
        ),
    }
}

/// Explains why an executor is created, removed or changed under the given rule.
#[must_use]
pub const fn rule(why: Why) -> &'static str {
    evenkeel_core::display::rule(why)
}

/// Returns all reasons and all findings, each as its JSON name with its explanation and remedy.
pub fn all_explanations() -> [Vec<(String, (&'static str, &'static str))>; 2] {
    let findings = findings();
    let findings = findings
        .iter()
        .map(|item| (variant_name(item), finding(item)));
    [
        REASONS
            .map(|item| (variant_name(&item), unmet(item)))
            .into(),
        findings.collect(),
    ]
}

const REASONS: [Unmet; 22] = [
    Unmet::NoDesired,
    Unmet::NoLease,
    Unmet::NotSynced,
    Unmet::Suspended,
    Unmet::Halted,
    Unmet::NamespaceGone,
    Unmet::BackingOff,
    Unmet::Quota,
    Unmet::NotPermitted,
    Unmet::Throttled,
    Unmet::Unreachable,
    Unmet::Ramp,
    Unmet::PendingCap,
    Unmet::FleetPendingCap,
    Unmet::MaxExecutors,
    Unmet::WaitingForTermination,
    Unmet::WaitingForClaim,
    Unmet::WaitingForAnswer,
    Unmet::WaitingForSchedule,
    Unmet::Starting,
    Unmet::WaitingForRegistration,
    Unmet::Excess,
];

/// Returns one finding of each kind.
fn findings() -> [Finding; 16] {
    use evenkeel_core::{ExecutorId, input::Failure};

    let name = || "x".into();
    let executor = ExecutorId::new(1, 1);
    [
        Finding::MalformedPod(name()),
        Finding::GhostPod(name()),
        Finding::StrayedPod(name()),
        Finding::UnknownGroup(name()),
        Finding::UnknownExecutor(executor),
        Finding::NameTaken(name()),
        Finding::IllegalState(name()),
        Finding::TargetTooLarge(name()),
        Finding::Stuck(executor),
        Finding::SuspiciousLoss,
        Finding::RevisionWentBack,
        Finding::Undecodable(name()),
        Finding::Refused {
            verb: name(),
            why: Failure::Forbidden,
        },
        Finding::StrayAnswer,
        Finding::Superseded,
        Finding::NodeUnreachable(executor),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_reason_has_its_own_explanation() {
        let all = Reason::ALL.iter().chain([&Reason::Unknown]);
        let explanations: std::collections::BTreeSet<_> = all.map(|each| reason(*each).0).collect();
        assert_eq!(explanations.len(), Reason::ALL.len() + 1);
    }

    #[test]
    fn runbook_documents_every_reason_and_finding() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/operating.md");
        let page = std::fs::read_to_string(page).expect("docs/operating.md should be readable");
        let sections = page.split("\n### `").skip(1);
        let names = sections
            .clone()
            .filter_map(|section| section.split('`').next());
        let all = all_explanations();
        let mut known_names: Vec<_> = all
            .iter()
            .flatten()
            .map(|(name, _)| name.as_str())
            .collect();
        let mut names: Vec<_> = names.collect();
        known_names.sort_unstable();
        names.sort_unstable();
        assert_eq!(names, known_names);
        for section in sections {
            let (name, text) = section.split_once("`\n").expect("a heading");
            if let Ok(reason) = serde_json::from_value::<Unmet>(name.into()) {
                let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
                let (explanation, _) = unmet(reason);
                let explanation = explanation.split(" (").next().unwrap_or_default();
                assert!(
                    text.to_lowercase().contains(&explanation.to_lowercase()),
                    "{name}: {explanation}"
                );
            }
        }
    }
}
