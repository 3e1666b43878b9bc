//! Converts an API pod to the compact view that the core stores.

use super::{
    claim, labels,
    pod::{Condition, ContainerStatus, Pod},
    quantity::Quantity,
};
use evenkeel_core::{
    Name, Revision, Uid, ends,
    input::{ContainerView, Labels, MemoryView, Phase},
    observed::{Conditions, PodView},
};
use jiff::Timestamp;
use std::collections::BTreeMap;

/// Why a pod cannot be converted to a view. The API server never sends such pods, but a proxy
/// might.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ViewError {
    /// The pod has no name.
    #[error("the pod has no name")]
    Nameless,
    /// The pod has no UID.
    #[error("pod {0} has no uid")]
    NoUid(String),
    /// The pod's resourceVersion is not a positive integer.
    #[error("pod {0} has resourceVersion {1:?}, which is not a positive integer")]
    NoRevision(String, String),
}

/// Converts `pod` to the view that `fleet` stores. `server_now` is the current time on the server's
/// clock.
pub fn pod_view(pod: &Pod, fleet: &str, server_now: Timestamp) -> Result<PodView, ViewError> {
    let meta = &pod.metadata;
    if meta.name.is_empty() {
        return Err(ViewError::Nameless);
    }
    if meta.uid.is_empty() {
        return Err(ViewError::NoUid(meta.name.clone()));
    }
    let revision = meta
        .resource_version
        .parse::<Revision>()
        .map_err(|_| ViewError::NoRevision(meta.name.clone(), meta.resource_version.clone()))?;
    let containers = statuses_main_first(pod);
    let main = containers.first().filter(|(_, is_main)| *is_main);
    let main = main.map(|(status, _)| *status);
    let failed = |status: &ContainerStatus| {
        let terminated = status.state.terminated.as_ref();
        terminated.is_some_and(|terminated| terminated.exit_code != 0)
    };
    let (name, uid) = (meta.name.as_str().into(), Uid::from(meta.uid.as_str()));
    let mut view = PodView::accepted(name, fleet_labels(pod, fleet), uid, revision);
    view.age_ms = meta.age_ms(server_now);
    view.deleting = meta
        .deletion_timestamp
        .map(|_| u32::try_from(meta.deletion_grace_period_seconds.unwrap_or(0)).unwrap_or(0));
    view.phase = phase(&pod.status.phase);
    view.node = non_empty_name(pod.spec.node_name.as_deref());
    view.ip = non_empty_name(pod.status.pod_ip.as_deref());
    view.reason = non_empty_name(pod.status.reason.as_deref());
    view.disruption = disruption(pod);
    view.ready = true_condition(pod, "Ready").is_some();
    view.main = failed_init(pod, main)
        .map(init_termination)
        .or_else(|| main.and_then(container_state))
        .or_else(|| init_waiting_state(pod));
    view.sidecar_failed = containers
        .iter()
        .any(|(status, is_main)| !is_main && failed(status));
    view.sidecar_exited = view.phase == Phase::Running
        && containers
            .iter()
            .any(|(status, is_main)| !is_main && status.state.terminated.is_some());
    view.disruption_grace = view.disruption.as_ref().and_then(|_| grace_period(pod));
    view.node_unreachable = is_node_unreachable(pod);
    view.conditions = conditions(pod, &containers);
    view.memory = memory(pod, main);
    view.claims = claims(pod);
    view.message = non_empty_name(pod.status.message.as_deref())
        .or_else(|| disruption_message(pod))
        .or_else(|| {
            failed_init(pod, main)
                .or(main)
                .and_then(termination_message)
        });
    super::worker::complete_view(&mut view, pod);
    Ok(view)
}

/// Returns the main container's name: the one in the annotation, or else the first container
/// (SEE-1).
pub fn main_container(pod: &Pod) -> Option<&str> {
    let annotation = |key| pod.metadata.annotations.get(key);
    let named = annotation(labels::MAIN_CONTAINER_OVERRIDE).or(annotation(labels::MAIN_CONTAINER));
    let first = || pod.spec.containers.first().map(|container| &container.name);
    named.or_else(first).map(String::as_str)
}

/// Returns the container statuses, the main container's first, each with a flag for whether it is
/// the main one.
pub(super) fn statuses_main_first(pod: &Pod) -> Vec<(&ContainerStatus, bool)> {
    let main = main_container(pod);
    let all = pod.status.container_statuses.iter();
    let mut all: Vec<_> = all
        .map(|status| (status, Some(&*status.name) == main))
        .collect();
    all.sort_by_key(|(_, is_main)| !is_main);
    all
}

fn fleet_labels(pod: &Pod, fleet: &str) -> Labels {
    let all = &pod.metadata.labels;
    if all.get(labels::FLEET).map(String::as_str) != Some(fleet) {
        return Labels::default();
    }
    let label = |key: &str| non_empty_name(all.get(key).map(String::as_str));
    Labels {
        executor: label(labels::EXECUTOR),
        group: label(labels::GROUP),
        finished: label(labels::FINISHED).is_some_and(|value| *value == *"true"),
        template: label(labels::TEMPLATE).and_then(|value| labels::template_hash(&value)),
    }
}

fn phase(text: &str) -> Phase {
    match text {
        "Pending" => Phase::Pending,
        "Running" => Phase::Running,
        "Succeeded" => Phase::Succeeded,
        "Failed" => Phase::Failed,
        _ => Phase::Unknown,
    }
}

/// Returns the condition of the given type if its status is `True`.
pub(crate) fn true_condition<'a>(pod: &'a Pod, kind: &str) -> Option<&'a Condition> {
    pod.status
        .conditions
        .iter()
        .find(|condition| condition.kind == kind && condition.status == "True")
}

/// Returns the pod's disruption condition, set by either the cluster or Kueue.
fn disruption_condition(pod: &Pod) -> Option<&Condition> {
    true_condition(pod, "DisruptionTarget").or_else(|| true_condition(pod, "TerminationTarget"))
}

fn disruption(pod: &Pod) -> Option<Name> {
    let target = disruption_condition(pod)?;
    Some(target.reason.as_deref().unwrap_or("Unknown").into())
}

fn grace_period(pod: &Pod) -> Option<u32> {
    u32::try_from(pod.spec.termination_grace_period_seconds?).ok()
}

/// Returns whether the node lifecycle controller has marked the pod as not ready. It changes only
/// `Ready`, whereas the kubelet also changes `ContainersReady`, or names the readiness gates.
fn is_node_unreachable(pod: &Pod) -> bool {
    let is_marked = |condition: &Condition| {
        condition.kind == "Ready"
            && condition.status == "False"
            && condition.reason.as_deref() != Some("ReadinessGatesNotReady")
    };
    pod.status.conditions.iter().any(is_marked) && true_condition(pod, "ContainersReady").is_some()
}

fn container_state(status: &ContainerStatus) -> Option<ContainerView> {
    let state = &status.state;
    match (&state.terminated, &state.running, &state.waiting) {
        (Some(terminated), ..) => Some(ContainerView::Terminated {
            exit_code: terminated.exit_code,
            reason: terminated.reason.as_str().into(),
        }),
        (None, Some(_), _) => Some(ContainerView::Running),
        (None, None, Some(waiting)) => Some(ContainerView::Waiting(waiting.reason.as_str().into())),
        (None, None, None) => None,
    }
}

/// Returns the waiting reason of an init container that blocks the main container, as the main
/// container's own state.
fn init_waiting_state(pod: &Pod) -> Option<ContainerView> {
    pod.status
        .init_container_statuses
        .iter()
        .find_map(|status| {
            let waiting = status.state.waiting.as_ref()?;
            Some(ContainerView::Waiting(waiting.reason.as_str().into()))
        })
}

/// Returns the init container that made the pod fail before its main container started. If several
/// failed, the last one is the cause; the earlier ones are sidecars that were stopped with the pod.
fn failed_init<'a>(pod: &'a Pod, main: Option<&ContainerStatus>) -> Option<&'a ContainerStatus> {
    let started = |main: &ContainerStatus| main.state.waiting.is_none();
    if pod.status.phase != "Failed" || pod.status.reason.is_some() || main.is_some_and(started) {
        return None;
    }
    let mut all = pod.status.init_container_statuses.iter().rev();
    all.find(|status| {
        let terminated = status.state.terminated.as_ref();
        terminated.is_some_and(|terminated| {
            terminated.exit_code != 0 && terminated.reason != "ContainerStatusUnknown"
        })
    })
}

/// Returns an init container's terminated state, with the reason as `kubectl get pods` shows it,
/// such as `Init:Error`.
fn init_termination(status: &ContainerStatus) -> ContainerView {
    let terminated = status.state.terminated.clone().unwrap_or_default();
    ContainerView::Terminated {
        exit_code: terminated.exit_code,
        reason: match &*terminated.reason {
            "" => format!("Init:ExitCode:{}", terminated.exit_code).into(),
            reason => format!("Init:{reason}").into(),
        },
    }
}

/// Returns the kubelet's or Kueue's message about why it stopped the pod. If all containers exited
/// with 0, only the condition has this message.
fn disruption_message(pod: &Pod) -> Option<Name> {
    let target = disruption_condition(pod)?;
    let reason = target.reason.as_deref().unwrap_or_default();
    let is_informative = reason == "TerminationByKubelet" || ends::is_by_queue(reason);
    non_empty_name(target.message.as_deref().filter(|_| is_informative))
}

/// Waiting reasons that indicate a normal startup.
pub(super) const STARTING_REASONS: [&str; 3] = ["", "ContainerCreating", "PodInitializing"];

/// Returns the container whose image is being pulled. Since Kubernetes 1.36, the kubelet sets
/// `PodReadyToStartContainers` before the pull rather than after it, so a container that still
/// waits at that point is pulling.
pub(super) fn pulling_container(pod: &Pod) -> Option<&str> {
    let status = &pod.status;
    if status.phase != "Pending" || true_condition(pod, "PodReadyToStartContainers").is_none() {
        return None;
    }
    // Init containers run in sequence, and each becomes ready when the next one may start.
    let next = match true_condition(pod, "Initialized") {
        None => status
            .init_container_statuses
            .iter()
            .find(|status| !status.ready),
        Some(_) => {
            let mut statuses = status.container_statuses.iter();
            statuses.find(|status| status.state.waiting.is_some())
        }
    }?;
    let waiting = next.state.waiting.as_ref()?;
    STARTING_REASONS
        .contains(&&*waiting.reason)
        .then_some(next.name.as_str())
}

/// Scheduler messages for nodes that would fit except for the pod's volume. The scheduler checks
/// capacity first.
const VOLUME_CONFLICT_MESSAGES: [&str; 4] = [
    "node(s) didn't match PersistentVolume's node affinity",
    "node(s) had volume node affinity conflict",
    "node(s) had no available volume zone",
    "bound to non-existent pv(s)",
];

/// The scheduler's message for nodes that the pod's affinity excludes. A gated pod gets no message
/// about nodes.
const NODE_AFFINITY_MESSAGE: &str = "didn't match Pod's node affinity";

/// Returns the `PodScheduled` condition if it is false.
pub(super) fn unscheduled_condition(pod: &Pod) -> Option<&Condition> {
    let mut conditions = pod.status.conditions.iter();
    conditions.find(|condition| condition.kind == "PodScheduled" && condition.status == "False")
}

/// Returns `true` if the pod is unscheduled because of a scheduling gate. The API server sets this
/// reason.
pub(super) fn is_gated(unscheduled: &Condition) -> bool {
    unscheduled.reason.as_deref() == Some("SchedulingGated")
}

/// Returns the distinct waiting reasons of containers and init containers, the main container's
/// first (GROW-6).
fn waiting_reasons(pod: &Pod, containers: &[(&ContainerStatus, bool)]) -> Vec<Name> {
    let containers = containers.iter().map(|(status, _)| *status);
    let mut reasons: Vec<Name> = Vec::new();
    for status in containers.chain(&pod.status.init_container_statuses) {
        if let Some(waiting) = &status.state.waiting
            && !waiting.reason.is_empty()
            && reasons.iter().all(|reason| **reason != *waiting.reason)
        {
            reasons.push(waiting.reason.as_str().into());
        }
    }
    reasons
}

fn conditions(pod: &Pod, containers: &[(&ContainerStatus, bool)]) -> Conditions {
    let mut conditions = Conditions::default();
    conditions.waiting = waiting_reasons(pod, containers);
    conditions.pulling = pulling_container(pod).is_some();
    conditions.provisioned = pod.metadata.annotations.contains_key(labels::PROVISIONED);
    if let Some(unscheduled) = unscheduled_condition(pod) {
        let message = unscheduled.message.as_deref().unwrap_or_default();
        conditions.queued = is_gated(unscheduled);
        if conditions.queued {
            let metadata = &pod.metadata;
            conditions.queued_together = metadata.labels.contains_key(labels::POD_GROUP)
                || metadata.annotations.contains_key(labels::POD_GROUP);
            conditions.queued_separately =
                metadata.labels.contains_key(labels::QUEUE_MANAGED) && !conditions.queued_together;
        }
        conditions.volume_node_conflict = VOLUME_CONFLICT_MESSAGES
            .iter()
            .any(|fragment| message.contains(fragment));
        conditions.nodes_excluded = pod.metadata.annotations.contains_key(labels::LEFT_OUT)
            && pod.spec.node_name.is_none()
            && message.contains(NODE_AFFINITY_MESSAGE);
    }
    conditions
}

/// Returns the main container's memory limits, if its spec has both a request and a limit (SIZE).
fn memory(pod: &Pod, main: Option<&ContainerStatus>) -> Option<MemoryView> {
    let (_, asked) = memory_in_spec(pod, main_container(pod)?)?;
    let effective_limit = main.and_then(|main| memory_bytes(&main.resources.as_ref()?.limits));
    let pending = true_condition(pod, "PodResizePending");
    Some(MemoryView {
        limit: effective_limit.unwrap_or(asked),
        asked,
        infeasible: pending
            .is_some_and(|condition| condition.reason.as_deref() == Some("Infeasible")),
    })
}

/// Returns the container's memory request and limit from the spec, if it has both.
fn memory_in_spec(pod: &Pod, container: &str) -> Option<(u64, u64)> {
    let mut containers = pod.spec.containers.iter();
    let resources = &containers.find(|spec| spec.name == container)?.resources;
    memory_bytes(&resources.requests).zip(memory_bytes(&resources.limits))
}

fn memory_bytes(amounts: &BTreeMap<String, String>) -> Option<u64> {
    amounts.get("memory")?.parse::<Quantity>().ok()?.bytes()
}

/// Returns the main container's name and its new memory request for a resize to `limit`, or `None`
/// unless it has both a request and a limit.
///
/// The request keeps its distance from the limit, because the server rejects a resize that changes
/// the pod's QoS class. The values come from the pod itself, because the template may have changed
/// or a webhook may have modified the pod.
pub fn resized(pod: &Pod, limit: u64) -> Option<(Name, u64)> {
    let main = main_container(pod)?;
    let (current_request, current_limit) = memory_in_spec(pod, main)?;
    let request = limit.saturating_sub(current_limit.saturating_sub(current_request));
    Some((main.into(), request))
}

/// Returns the claims that the controller assigned to the pod. Claims that the template itself
/// references are not managed.
fn claims(pod: &Pod) -> Vec<Name> {
    let name = pod.metadata.annotations.get(labels::CLAIM_VOLUME);
    let name = name.map_or(claim::VOLUME, String::as_str);
    let volumes = pod.spec.volumes.iter();
    volumes
        .filter(|volume| volume.name == name)
        .filter_map(|volume| volume.persistent_volume_claim.as_ref())
        .map(|volume| volume.claim_name.as_str().into())
        .collect()
}

fn termination_message(status: &ContainerStatus) -> Option<Name> {
    non_empty_name(status.state.terminated.as_ref()?.message.as_deref())
}

/// Converts `text` to a name, treating an empty string as absent.
fn non_empty_name(text: Option<&str>) -> Option<Name> {
    text.filter(|text| !text.is_empty()).map(Name::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn view_of(pod: Value) -> PodView {
        let mut pod: Pod = serde_json::from_value(pod).expect("a pod");
        pod.metadata.name = "p".into();
        pod.metadata.uid = "u".into();
        pod.metadata.resource_version = "7".into();
        pod_view(&pod, "f", Timestamp::UNIX_EPOCH).expect("a view")
    }

    fn with_memory(resources: Value, status: Value) -> Option<MemoryView> {
        let containers = json!([{"name": "side"}, {"name": "main", "resources": resources}]);
        let annotations = json!({labels::MAIN_CONTAINER: "main"});
        view_of(json!({
            "metadata": {"annotations": annotations}, "spec": {"containers": containers}, "status": status,
        }))
        .memory
    }

    #[test]
    fn memory_view_has_effective_and_requested_limits() {
        let both = json!({"requests": {"memory": "1Gi"}, "limits": {"memory": "2Gi"}});
        let gi = 1 << 30;
        let known = |limit, asked, infeasible| {
            Some(MemoryView {
                limit,
                asked,
                infeasible,
            })
        };
        assert_eq!(
            with_memory(both.clone(), json!({})),
            known(2 * gi, 2 * gi, false)
        );
        let statuses = json!([{"name": "main", "resources": {"limits": {"memory": "1Gi"}}}]);
        let status = json!({"containerStatuses": statuses.clone()});
        assert_eq!(with_memory(both.clone(), status), known(gi, 2 * gi, false));
        let pending = |reason: &str, status: &str| {
            json!({"containerStatuses": statuses.clone(),
                "conditions": [{"type": "PodResizePending", "status": status, "reason": reason}]})
        };
        for (reason, status, infeasible) in [
            ("Infeasible", "True", true),
            ("Infeasible", "False", false),
            ("Deferred", "True", false),
        ] {
            assert_eq!(
                with_memory(both.clone(), pending(reason, status)),
                known(gi, 2 * gi, infeasible)
            );
        }
    }

    #[test]
    fn memory_view_requires_request_and_limit() {
        for resources in [
            json!({}),
            json!({"limits": {"memory": "1Gi"}}),
            json!({"requests": {"memory": "1Gi"}}),
            json!({"requests": {"cpu": "1"}, "limits": {"cpu": "1"}}),
        ] {
            assert_eq!(with_memory(resources, json!({})), None);
        }
    }

    #[test]
    fn resize_keeps_gap_between_request_and_limit() {
        let resize = |resources: Value| {
            let containers = json!([{"name": "side"}, {"name": "main", "resources": resources}]);
            let metadata = json!({"annotations": {labels::MAIN_CONTAINER: "main"}});
            let pod = json!({"metadata": metadata, "spec": {"containers": containers}});
            resized(&serde_json::from_value(pod).expect("a pod"), 5000)
        };
        let both = |request: u64, limit: u64| json!({"requests": {"memory": request.to_string()}, "limits": {"memory": limit.to_string()}});
        assert_eq!(resize(both(1000, 1000)), Some(("main".into(), 5000)));
        assert_eq!(resize(both(1000, 3000)), Some(("main".into(), 3000)));
        assert_eq!(resize(json!({"limits": {"memory": "1Gi"}})), None);
    }

    #[test]
    fn only_managed_claims_are_listed() {
        let volumes = json!([
            {"name": "shared", "persistentVolumeClaim": {"claimName": "data-set"}},
            {"name": claim::VOLUME, "persistentVolumeClaim": {"claimName": "f-claim-1-1"}},
            {"name": "scratch", "emptyDir": {}},
        ]);
        let claims = view_of(json!({"spec": {"volumes": volumes}})).claims;
        assert_eq!(claims, ["f-claim-1-1".into()]);
        assert!(
            view_of(json!({"spec": {"volumes": null}}))
                .claims
                .is_empty()
        );
    }

    #[test]
    fn failed_init_container_is_the_termination_cause() {
        let terminated = |name: &str, exit_code: i32, reason: &str| json!({"name": name, "state": {"terminated": {"exitCode": exit_code, "reason": reason, "message": name}}});
        let waiting_status =
            json!([{"name": "main", "state": {"waiting": {"reason": "PodInitializing"}}}]);
        let pod = |phase: &str, init: Value| {
            view_of(json!({
                "spec": {"containers": [{"name": "main"}]},
                "status": {"phase": phase, "initContainerStatuses": init, "containerStatuses": waiting_status},
            }))
        };
        let init = json!([
            terminated("sidecar", 137, "Error"),
            terminated("good", 0, "Completed"),
            terminated("bad", 2, "Error"),
            terminated("never", 137, "ContainerStatusUnknown"),
        ]);
        let failed = pod("Failed", init.clone());
        let reason = "Init:Error".into();
        let exit_code = 2;
        assert_eq!(
            failed.main,
            Some(ContainerView::Terminated { exit_code, reason })
        );
        assert_eq!(failed.message.as_deref(), Some("bad"));
        let waiting = Some(ContainerView::Waiting("PodInitializing".into()));
        assert_eq!(pod("Pending", init).main, waiting);
    }

    #[test]
    fn waiting_reasons_start_with_main_container() {
        let waiting_status = |name: &str, reason: &str| json!({"name": name, "state": {"waiting": {"reason": reason}}});
        let reasons = view_of(json!({
            "spec": {"containers": [{"name": "main"}, {"name": "side"}]},
            "status": {
                "containerStatuses": [waiting_status("side", "ErrImagePull"), waiting_status("main", "PodInitializing"), waiting_status("third", "")],
                "initContainerStatuses": [waiting_status("init", "ErrImagePull"), waiting_status("next", "CreateContainerError")],
            },
        }))
        .conditions.waiting;
        let expected = ["PodInitializing", "ErrImagePull", "CreateContainerError"];
        assert_eq!(reasons, expected.map(Name::from));
    }
}
