//! Imports Kubernetes' own workloads, such as Deployments and Jobs, and JobSets.

use super::{
    input::Field,
    kinds,
    pods::{Group, Object},
    template,
};
use evenkeel_port::template::object;
use serde_json::{Value, json};

/// The fields of a Job that have no equivalent, each with the reason.
const UNSUPPORTED_JOB_FIELDS: [(&str, &str); 4] = [
    (
        "completions successPolicy",
        "an executor that exits with 0 is replaced; end the run from your engine or with --for",
    ),
    (
        "backoffLimit backoffLimitPerIndex maxFailedIndexes podFailurePolicy",
        "use config.max_failures to limit failures",
    ),
    (
        "ttlSecondsAfterFinished",
        "the fleet is shut down when its run ends",
    ),
    (
        "activeDeadlineSeconds",
        "set a time limit at the top level of the fleet file, e.g. `for: 2h`",
    ),
];

const OWN_SELECTOR: &str = "Evenkeel finds its pods by its own labels";

/// Fails for a Deployment whose old and new pods must not overlap, which no fleet guarantees.
pub fn refuse_recreate(root: &Field<'_>) -> Result<(), String> {
    let object = root.peek();
    if object["spec"]["strategy"]["type"] != "Recreate" {
        return Ok(());
    }
    Err(format!(
        "Deployment {} has the strategy Recreate, but a fleet runs old and new pods at the same \
         time; if they may overlap, remove the strategy and import it again",
        object["metadata"]["name"]
    ))
}

/// Imports one of the built-in kinds. Returns `None` if it has no pod template.
pub fn import(root: &Field<'_>) -> Option<Object> {
    let mut pod = object::template_in(root.peek())?;
    let mut object = Object::new(root);
    let kind = object.kind.clone();
    let spec = root.get("spec");
    let (source, target) = match kind.as_str() {
        "Pod" | "pod" => (root.clone(), 1),
        "PodTemplate" => (root.get("template"), 1),
        "Job" => (spec.get("template"), read_single_job(&spec)),
        "CronJob" => {
            let reason = "schedule `evenkeel run` at these times instead";
            spec.get("schedule").unsupported(reason);
            spec.unneeded_keys(
                "timeZone concurrencyPolicy startingDeadlineSeconds suspend \
                 successfulJobsHistoryLimit failedJobsHistoryLimit",
                "part of the schedule",
            );
            kinds::finish_metadata(&spec.at("jobTemplate.metadata"));
            let job = spec.at("jobTemplate.spec");
            (job.get("template"), read_single_job(&job))
        }
        _ => {
            spec.unneeded_keys("selector", OWN_SELECTOR);
            let reason = "the fleet file is the only record of the template";
            spec.unneeded_keys("revisionHistoryLimit", reason);
            let min_ready = spec.get("minReadySeconds").u64();
            object.min_ready_seconds = min_ready.filter(|seconds| *seconds > 0);
            let target = spec.get("replicas").u64().unwrap_or(1);
            spec.get("replicas").report_invalid_count(target);
            (spec.get("template"), target)
        }
    };
    template::mark_copied(&source);
    match kind.as_str() {
        "StatefulSet" => read_stateful_set(&spec, &mut pod),
        "DaemonSet" => {
            root.report_item(
                "DaemonSet",
                "fleets do not run one pod per node; set the target to the number of nodes and \
                 add an anti-affinity to the template",
            );
            report_update_strategy(&spec);
        }
        _ => {}
    }
    report_adoption(root, &kind);
    let group = object.add_group("workers", target, pod);
    if kind == "Deployment" {
        read_rollout(&spec, target, group);
    }
    Some(object)
}

/// Maps the rollout of a Deployment onto the group's `roll` keys.
fn read_rollout(spec: &Field<'_>, replicas: u64, group: &mut Group) {
    if spec.get("paused").bool() == Some(true) {
        group.set("roll.on_change", false, "paused");
    }
    if let Some(seconds) = spec.get("progressDeadlineSeconds").u64() {
        let timeout = format!("{seconds}s");
        group.set("roll.progress_timeout", timeout, "progressDeadlineSeconds");
    }
    let strategy = spec.get("strategy");
    let (kind, limits) = (strategy.get("type"), strategy.get("rollingUpdate"));
    let (surge, unavailable) = match kind.str() {
        None if !limits.is_present() => return,
        None | Some("RollingUpdate") => {
            // As in Kubernetes, the surge is rounded up and the unavailable count down.
            let surge = hundredths(&limits.get("maxSurge"), replicas).div_ceil(100);
            let unavailable = hundredths(&limits.get("maxUnavailable"), replicas) / 100;
            (surge, unavailable)
        }
        Some(_) => return kind.unsupported("expected RollingUpdate or Recreate"),
    };
    // If both limits are 0, Kubernetes allows one unavailable pod.
    let unavailable = unavailable.max(u64::from(surge == 0));
    group.set("roll.max_surge", surge, "strategy");
    group.set("roll.max_unavailable", unavailable, "strategy");
}

/// Returns a count, or a percentage of `replicas`, in hundredths of a pod. The default is 25%.
fn hundredths(limit: &Field<'_>, replicas: u64) -> u64 {
    if let Some(count) = limit.u64() {
        return count.saturating_mul(100);
    }
    let percent = limit.str().unwrap_or("25%").strip_suffix('%');
    let percent = percent.and_then(|percent| percent.parse().ok());
    let percent = percent.unwrap_or_else(|| {
        limit.unsupported("expected a number or a percentage");
        25
    });
    replicas.saturating_mul(percent)
}

fn read_stateful_set(spec: &Field<'_>, pod: &mut Value) {
    let reason = "executors have no stable names, DNS entries or ordinal indexes";
    spec.report_item("StatefulSet", reason);
    spec.unneeded_keys("serviceName ordinals podManagementPolicy", reason);
    report_update_strategy(spec);
    let claims = spec.get("volumeClaimTemplates");
    let reason = "each pod gets ephemeral volumes that are deleted with it; use the group's \
        `claims` for a volume that outlives the pod";
    claims.unsupported(reason);
    spec.unneeded_keys("persistentVolumeClaimRetentionPolicy", reason);
    for claim in claims.items().iter().map(Field::peek) {
        let ephemeral = json!({"volumeClaimTemplate": {"spec": claim["spec"]}});
        let volume = json!([{"name": claim["metadata"]["name"], "ephemeral": ephemeral}]);
        template::merge_field(&mut pod["spec"], "volumes", &volume);
    }
}

fn report_update_strategy(spec: &Field<'_>) {
    let reason = "configure rollouts with the group's `roll` keys";
    spec.get("updateStrategy").unsupported(reason);
}

/// Reports controllers that adopt every pod with matching labels. A Deployment's ReplicaSet does
/// not, because it also selects on the template hash.
fn report_adoption(root: &Field<'_>, kind: &str) {
    let metadata = &root.peek()["metadata"];
    let controller = match kind {
        "Pod" => metadata["ownerReferences"][0]["kind"].as_str(),
        kind => Some(kind),
    };
    if let Some(controller @ ("ReplicaSet" | "ReplicationController" | "DaemonSet")) = controller
        && metadata["labels"]["pod-template-hash"].is_null()
    {
        root.report_item(
            controller,
            "it adopts pods that match its labels and deletes the excess; delete it before \
             starting the fleet, or change a label",
        );
    }
}

/// Reads the spec of a Job that is not part of a JobSet. Returns the target.
fn read_single_job(spec: &Field<'_>) -> u64 {
    let target = read_job(spec, "NonIndexed");
    spec.get("parallelism").report_invalid_count(target);
    target
}

/// Reads the spec of a Job, except for its pod template. Returns the number of pods.
fn read_job(spec: &Field<'_>, default_mode: &str) -> u64 {
    for (keys, reason) in UNSUPPORTED_JOB_FIELDS {
        for key in keys.split(' ') {
            spec.get(key).unsupported(reason);
        }
    }
    spec.unneeded_keys("selector manualSelector", OWN_SELECTOR);
    let reason = "Evenkeel replaces the pods";
    spec.unneeded_keys("podReplacementPolicy managedBy", reason);
    let mode = spec.get("completionMode");
    if mode.str().unwrap_or(default_mode) == "Indexed" {
        mode.report(
            "executors have no index and JOB_COMPLETION_INDEX is not set; use \
             EVENKEEL_EXECUTOR_NUMBER, which is unique and never reused",
        );
    }
    let parallelism = spec.get("parallelism").u64().unwrap_or(1);
    unless_suspended(spec, parallelism)
}

/// Returns `target`, or 0 if the spec has `suspend: true`.
pub fn unless_suspended(spec: &Field<'_>, target: u64) -> u64 {
    match spec.get("suspend").bool() {
        Some(true) => 0,
        _ => target,
    }
}

/// Imports a JobSet, with a group for each replicated job.
pub fn import_job_set(root: &Field<'_>) -> Object {
    let mut object = Object::new(root);
    let spec = root.get("spec");
    for job in spec.get("replicatedJobs").items() {
        kinds::finish_metadata(&job.at("template.metadata"));
        let job_spec = job.at("template.spec");
        let replicas = job.get("replicas").u64().unwrap_or(1);
        let pods = read_job(&job_spec, "Indexed").saturating_mul(replicas);
        let name = job.get("name").str().unwrap_or("workers");
        job.unneeded_keys("groupName", "only used to label the jobs");
        let pod = template::read(&job_spec.get("template"));
        let target = unless_suspended(&spec, pods);
        job.get("replicas").report_invalid_count(target);
        job_spec.get("parallelism").report_invalid_count(target);
        object.add_group(name, target, pod);
    }
    object
}
