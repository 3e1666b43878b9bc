//! The labels and annotations on executor pods, and helpers for their values.

/// The fleet that a pod belongs to. Lists and watches select on this label.
pub const FLEET: &str = "evenkeel.dev/fleet";
/// The group within the fleet.
pub const GROUP: &str = "evenkeel.dev/group";
/// The executor's id.
pub const EXECUTOR: &str = "evenkeel.dev/executor";
/// The hash of the template, in hexadecimal.
pub const TEMPLATE: &str = "evenkeel.dev/template";
/// Set to `true` on a finished pod that is kept (END-2), which excludes it from lists and watches.
pub const FINISHED: &str = "evenkeel.dev/finished";
/// The recommended Kubernetes `managed-by` label and Evenkeel's value for it.
pub const MANAGED_BY: (&str, &str) = ("app.kubernetes.io/managed-by", "evenkeel");
/// Kueue's label for the queue that a pod is submitted to.
pub const QUEUE: &str = "kueue.x-k8s.io/queue-name";
/// The label that Kueue puts on the pods that it admits.
pub const QUEUE_MANAGED: &str = "kueue.x-k8s.io/managed";
/// Kueue's label or annotation for the pod group that is admitted as a whole.
pub const POD_GROUP: &str = "kueue.x-k8s.io/pod-group-name";
/// The annotation that Kueue puts on a pod that it has admitted after a request for new nodes.
pub const PROVISIONED: &str = "autoscaling.x-k8s.io/consume-provisioning-request";
/// The annotation that, if `true`, lets a queued pod name its owner as its controller. Kueue then
/// admits the pod as part of the owner's workload (LIVE-3).
pub const QUEUED_WITH_OWNER: &str = "evenkeel.dev/queued-with-owner";
/// The annotation that names the main container. It is kubectl's own, so `kubectl logs` uses the
/// same container.
pub const MAIN_CONTAINER: &str = "kubectl.kubernetes.io/default-container";
/// The annotation that names the main container of a pod whose default container for kubectl is
/// another one. It takes precedence over [`MAIN_CONTAINER`].
pub const MAIN_CONTAINER_OVERRIDE: &str = "evenkeel.dev/main-container";

/// The label that shows whether a service's worker is busy, and records that it has reported
/// (SERVICE).
pub const STATE: &str = "evenkeel.dev/state";
/// The label that is `true` on a service's pod while it has to leave its node (MOVE).
pub const DISPLACED: &str = "evenkeel.dev/displaced";
/// The label that is `true` on a service's pod whose eviction waits for its drain (MOVE).
pub const EVICTED: &str = "evenkeel.dev/evicted";
/// The annotation with the time at which a service's pod was first evicted (MOVE).
pub const EVICTED_AT: &str = "evenkeel.dev/evicted-at";
/// The annotation with the time at which the drain of a service's worker began.
pub const DRAINING_SINCE: &str = "evenkeel.dev/draining-since";
/// The annotation with a hash of the URL to which a service's worker reports.
pub const REPORTS_TO: &str = "evenkeel.dev/reports-to";
/// The annotation that names the Secret with a worker's token.
pub const TOKEN_SECRET: &str = "evenkeel.dev/token-secret";
/// The annotation with the UID of the pod for which the reporters were recorded. A restored pod has
/// another UID.
pub const RECORDED_FOR: &str = "evenkeel.dev/recorded-for";
/// The annotation that records in which run a worker has had a sample of its probe's metric.
pub const SAMPLED_RUN: &str = "evenkeel.dev/sampled-run";
/// The annotation that is `true` on a service's pod if the pod restarts its containers (SERVICE).
pub const RESTARTS: &str = "evenkeel.dev/restarts-containers";
/// The annotation that is `true` on a pod that the operator has created for a template with a probe.
pub const PROBED: &str = "evenkeel.dev/probed";
/// The annotation that is `true` on a pod that the operator has created under `drainBy: SIGTERM`.
pub const DRAINS_ON_SIGTERM: &str = "evenkeel.dev/drains-on-sigterm";
/// The readiness gate that is false while a service's worker drains, and the annotation of a pod that
/// has this gate.
pub const GATE: &str = "evenkeel.dev/takes-tasks";
/// The annotation that is `true` once a program in a service's pod has reported under its container.
pub const HAS_REPORTERS: &str = "evenkeel.dev/has-reporters";
/// The prefix of the annotations that record those programs, each with its container's restart count.
pub const REPORTER_PREFIX: &str = "reporter.evenkeel.dev/";
/// The annotation with the digest of a worker's token, if the pod reads the token from a Secret.
pub const TOKEN_DIGEST: &str = "evenkeel.dev/token-sha256";

/// The annotation that marks when a rollout of an unchanged template was requested (ROLL).
pub const ROLLED: &str = "evenkeel.dev/rolled-at";

/// The annotation that, if `true`, starts a process in its own working directory.
pub const OWN_FOLDER: &str = "evenkeel.dev/own-folder";
/// The annotation that selects the environment variables that a process inherits from its driver:
/// `all`, or a comma-separated list of names in addition to `PATH`, `HOME`, `USER`, `LANG`, `TMPDIR`
/// and `TZ`. Without it, a process inherits all variables, unless it belongs to a pool.
pub const INHERIT_ENV: &str = "evenkeel.dev/inherit-env";
/// The annotation that names the volume of the executor's claim, if it is not
/// [the default](crate::claim::VOLUME) (CLAIM).
pub const CLAIM_VOLUME: &str = "evenkeel.dev/claim-volume";
/// The annotation that lists the nodes that were excluded for a pod (GROW-7).
pub const LEFT_OUT: &str = "evenkeel.dev/nodes-left-out";

/// Returns the label selector for the fleet's pods. Kept finished pods are included only if `all`
/// is set.
#[must_use]
pub fn selector(fleet: &str, all: bool) -> String {
    if all {
        format!("{FLEET}={fleet}")
    } else {
        format!("{FLEET}={fleet},{FINISHED}!=true")
    }
}

/// Formats a template hash as a label value.
#[must_use]
pub fn template_value(hash: u64) -> String {
    format!("{hash:016x}")
}

/// Parses a template hash from a label value.
#[must_use]
pub fn template_hash(value: &str) -> Option<u64> {
    u64::from_str_radix(value, 16).ok()
}

/// Returns whether the object with this metadata waits in a Kueue queue independently of its owner.
#[must_use]
pub fn is_queued_separately(metadata: &serde_json::Value) -> bool {
    !metadata["labels"][QUEUE].is_null() && metadata["annotations"][QUEUED_WITH_OWNER] != "true"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn annotation_queues_a_pod_with_its_owner() {
        let mut metadata = serde_json::json!({});
        assert!(!is_queued_separately(&metadata));
        metadata["labels"][QUEUE] = "team".into();
        assert!(is_queued_separately(&metadata));
        metadata["annotations"][QUEUED_WITH_OWNER] = "true".into();
        assert!(!is_queued_separately(&metadata));
    }
}
