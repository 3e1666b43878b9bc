//! Explanations and remedies for status reasons and findings. docs/operating.md describes each in
//! more detail.
//!
//! ```
//! use evenkeel::{core::plan::Unmet, meaning};
//!
//! let (what, remedy) = meaning::unmet(Unmet::Quota);
//! assert_eq!((what, remedy), ("a resource quota is full", "raise it, or lower the target"));
//! ```

use evenkeel_core::{
    output::Why,
    plan::{Finding, InUse, Lack, Unmet},
};

/// Returns the explanation and the suggested remedy for a reason why a group has not converged.
#[must_use]
pub const fn unmet(unmet: Unmet) -> (&'static str, &'static str) {
    let [_, explanation, remedy] = describe_reason(unmet);
    (explanation, remedy)
}

/// Returns a short label for a reason why a group has not converged.
#[must_use]
pub const fn brief(unmet: Unmet) -> &'static str {
    let [brief, _, _] = describe_reason(unmet);
    brief
}

/// Returns the short label, the explanation and the remedy.
const fn describe_reason(unmet: Unmet) -> [&'static str; 3] {
    match unmet {
        Unmet::NoDesired => [
            "nothing asked for yet",
            "the engine has not said what it wants",
            "the engine makes its first, whole statement",
        ],
        Unmet::NoLease => [
            "waiting for the lease, which another controller may hold",
            "another controller holds the fleet's Lease, or it can't be reached",
            "see who runs this fleet; wait for lease_duration",
        ],
        Unmet::NotSynced => [
            "waiting for the first listing",
            "the pods are not listed yet",
            "see in the log why listing them fails",
        ],
        Unmet::Suspended => ["suspended", "the fleet was suspended", "suspend: false"],
        Unmet::Halted => [
            "halted",
            "the failure budget is spent (FAIL-1)",
            "fix the cause, then resume",
        ],
        Unmet::NamespaceGone => [
            "no namespace",
            "the namespace is missing or ending, or its service account is not there yet",
            "create it, or wait",
        ],
        Unmet::BackingOff => [
            "backing off",
            "executors fail as they start, or end too soon (FAIL-2)",
            "look at the last causes; a probe is under way or due",
        ],
        Unmet::Quota => [
            "quota full",
            "a resource quota is full",
            "raise it, or lower the target",
        ],
        Unmet::NotPermitted => [
            "not permitted to create",
            "RBAC forbids creating pods, the server isn't ready, a webhook fails, or their owner is gone",
            "grant create on pods, fix the webhook, or make the owner again",
        ],
        Unmet::Throttled => [
            "throttled",
            "the server asked for a pause, or fails",
            "wait; lower max_concurrent_creates if it goes on",
        ],
        Unmet::Unreachable => [
            "server unreachable",
            "the server can't be reached",
            "look at the network, and at credentials",
        ],
        Unmet::Ramp => [
            "ramping up",
            "as many creates as allowed are under way",
            "wait",
        ],
        Unmet::PendingCap => [
            "group's max_pending",
            "the group's max_pending",
            "wait until pending ones run, or raise it",
        ],
        Unmet::FleetPendingCap => [
            "fleet's max_pending",
            "the fleet's max_pending",
            "wait until pending ones run, or raise it",
        ],
        Unmet::MaxExecutors => [
            "max_executors",
            "the fleet's max_executors",
            "raise it, or lower a target",
        ],
        Unmet::WaitingForTermination => [
            "waiting for terminations",
            "a leaving executor holds its place (replace: after_termination)",
            "wait",
        ],
        Unmet::WaitingForClaim => [
            "waiting for claims",
            "all claims are in use, or being made",
            "wait; without wait more are made",
        ],
        Unmet::WaitingForAnswer => ["being created", "a create is under way", "wait"],
        Unmet::WaitingForSchedule => [
            "waiting for a node",
            "created, and not on a node",
            "see what the scheduler says: a queue, a rule that no node meets, or too little room",
        ],
        Unmet::Starting => [
            "starting",
            "on a node, and not running",
            "images are pulled, volumes mounted",
        ],
        Unmet::WaitingForRegistration => [
            "not yet well",
            "running, and not registered (with engine: none: not yet for healthy_after)",
            "see that executors reach the engine; with engine: none, wait",
        ],
        Unmet::Excess => [
            "too many",
            "more than desired, and none may be removed",
            "the engine releases some, or scale_down: idle",
        ],
    }
}

/// Describes which fallback a group's new executors are created from, and why.
#[must_use]
pub fn fallback(in_use: &InUse) -> String {
    let reason = match in_use.why {
        Lack::NoNode => "those of the template before it had no node",
        Lack::TakenBack => "those of the template before it were taken back again and again",
        Lack::Earlier => "an earlier controller had passed over the template before it",
        _ => "the template before it finds no place",
    };
    let position = in_use.fallback;
    format!("new executors are made from fallback {position}, since {reason} (fallbacks)")
}

/// Returns the explanation and the suggested remedy for a finding.
#[must_use]
pub const fn finding(finding: &Finding) -> (&'static str, &'static str) {
    match finding {
        Finding::MalformedPod(_) => (
            "a pod with malformed evenkeel.dev labels; it is never touched",
            "find who made it, and delete it",
        ),
        Finding::GhostPod(_) => (
            "a late copy of an executor that has ended, or a second pod under its name; it is deleted",
            "nothing",
        ),
        Finding::StrayedPod(_) => (
            "an executor's pod that lost our label; it is deleted",
            "ask who edits labels",
        ),
        Finding::UnknownGroup(_) => (
            "executors of a group that is not wanted; they are released",
            "nothing, if the group was removed on purpose",
        ),
        Finding::UnknownExecutor(_) => (
            "an id that was never issued registered, or was named by the engine",
            "look for executors of another fleet, or of an old life",
        ),
        Finding::NameTaken(_) => (
            "a stranger's pod has the name of ours",
            "rename one of the two fleets",
        ),
        Finding::IllegalState(_) => (
            "a pod came back from its end",
            "report it, with the flight record",
        ),
        Finding::TargetTooLarge(_) => (
            "a target beyond 2^30, which ids can't number",
            "the engine asks for less",
        ),
        Finding::Stuck(_) => (
            "a write that does not show for stuck_after, or a pod that outlives its grace",
            "look at the pod: a finalizer, or a dead node",
        ),
        Finding::SuspiciousLoss => (
            "a listing lacks half or more of the fleet; a second one decides",
            "nothing, unless it stays",
        ),
        Finding::RevisionWentBack => (
            "the cluster has gone back to an older state",
            "expected after a restored backup",
        ),
        Finding::Undecodable(_) => (
            "an object that does not decode; it changes nothing",
            "report it, with the object",
        ),
        Finding::Refused { .. } => ("a verb was answered forbidden", "grant it"),
        Finding::StrayAnswer => (
            "an answer to an effect that has none open",
            "an adapter of yours answers twice",
        ),
        Finding::Superseded => (
            "a later incarnation acts for this fleet",
            "stop one of the two",
        ),
    }
}

/// Explains why an executor is created, removed or changed under the given rule.
#[must_use]
pub const fn rule(why: Why) -> &'static str {
    match why {
        Why::Grow1 => "a shortfall is made up",
        Why::Grow6 => "it did not start, or did not register, in time",
        Why::Shrink1 => "an excess is taken from those not yet running",
        Why::Shrink2 => "the engine asked",
        Why::Shrink4 => "its group is gone, or the fleet is suspended",
        Why::End1 => "its pod is seen terminating, and nobody had asked the engine to drain it",
        Why::End2 => "its pod has finished",
        Why::Live4 => "the fleet is shut down",
        Why::See3 => "it belongs to no executor",
        Why::Roll => "it is replaced by a newer one",
        Why::Claim => "an executor needs a claim, or nobody does any more",
        Why::Size => "it needs more memory",
        Why::Spot => "it will soon be lost",
    }
}

/// Returns all reasons and all findings, each as its JSON name with its explanation and remedy.
#[cfg(any(feature = "http", test))]
pub(crate) fn all_explanations() -> [Vec<(String, (&'static str, &'static str))>; 2] {
    use crate::json::variant_name;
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

#[cfg(any(feature = "http", test))]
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
#[cfg(any(feature = "http", test))]
fn findings() -> [Finding; 15] {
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
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runbook_documents_every_reason_and_finding() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/operating.md");
        let page = std::fs::read_to_string(page).expect("the page");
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
