//! SERVICE: reads the restarts and the recorded state of a worker from its pod.

use super::{
    labels,
    operator::is_fleet_owner,
    pod::{ContainerStatus, Metadata, Pod},
    view::{main_container, true_condition},
};
use evenkeel_core::{
    Time,
    input::{ContainerView, Phase},
    observed::{
        ContainerId, ContainerRun, Gate, PodView, RecordedState, Stopped, UrlId, WorkerPod,
    },
};
use jiff::Timestamp;
use std::sync::Arc;

const DELETION_COST: &str = "controller.kubernetes.io/pod-deletion-cost";

/// Sets `view.worker`. A container that the kubelet will restart has not ended the pod, so it is
/// shown as waiting.
pub(super) fn complete_view(view: &mut PodView, pod: &Pod) {
    let state = pod.metadata.labels.get(labels::STATE);
    view.worker.recorded = state.map_or(RecordedState::Unknown, |name| {
        RecordedState::from_name(name)
    });
    view.worker.displaced = pod.metadata.labels.contains_key(labels::DISPLACED);
    view.worker.evicted = pod.metadata.labels.contains_key(labels::EVICTED);
    view.worker.gate = gate(pod);
    let cost = pod.metadata.annotations.get(DELETION_COST);
    view.worker.deletion_cost = cost.and_then(|cost| cost.parse().ok()).unwrap_or(0);
    let restarts = pod.metadata.annotations.contains_key(labels::RESTARTS);
    let is_worker = state.is_some() || pod.metadata.annotations.contains_key(labels::HAS_REPORTERS);
    // Kubernetes calls a pod pending until all its containers have started, but a worker can take a
    // task while its sidecar's image is missing.
    let has_started = matches!(
        view.main,
        Some(ContainerView::Running | ContainerView::Terminated { .. })
    );
    if is_worker && has_started && view.phase == Phase::Pending {
        view.phase = Phase::Running;
    }
    let runs = view.phase == Phase::Running && view.deleting.is_none();
    if restarts || state.is_some() {
        view.worker.stopped = if runs { stopped(pod) } else { Stopped::None };
    }
    if is_worker {
        view.worker_pod = Some(Arc::new(worker_pod(pod)));
    }
    if !restarts {
        return;
    }
    let counts = pod.status.container_statuses.iter();
    let counts = counts.map(|status| status.restart_count);
    view.worker.restarts = Some(counts.fold(0, u32::saturating_add));
    if runs {
        view.sidecar_failed = false;
        if let Some(ContainerView::Terminated { reason, .. }) = &view.main {
            view.main = Some(ContainerView::Waiting(reason.clone()));
        }
    }
}

fn gate(pod: &Pod) -> Gate {
    if !pod.metadata.annotations.contains_key(labels::GATE) {
        return Gate::Absent;
    }
    let mut conditions = pod.status.conditions.iter();
    match conditions.find(|it| it.kind == labels::GATE) {
        None => Gate::Unset,
        Some(condition) if condition.status == "True" => Gate::Open,
        Some(_) => Gate::Closed,
    }
}

fn worker_pod(pod: &Pod) -> WorkerPod {
    let (annotations, status) = (&pod.metadata.annotations, &pod.status);
    let statuses = || {
        let all = status.container_statuses.iter();
        all.chain(&status.init_container_statuses)
    };
    let run = |it: &ContainerStatus| {
        ContainerRun::new(&it.name, it.restart_count, it.state.running.is_some())
    };
    let recorded_for = annotations.get(labels::RECORDED_FOR);
    let is_restored = recorded_for.is_some_and(|uid| *uid != pod.metadata.uid);
    let reporters = annotations.iter().filter_map(|(key, restarts)| {
        let reporter = key.strip_prefix(labels::REPORTER_PREFIX)?.parse().ok()?;
        // The records of a restored pod belong to a run that no container of this one has.
        let restarts = if is_restored {
            u32::MAX
        } else {
            restarts.parse().ok()?
        };
        Some((reporter, restarts))
    });
    let mut waiting = statuses().filter_map(|it| it.state.waiting.as_ref()?.message.as_deref());
    let is_own_secret = |message: &str| {
        let name = message.strip_prefix("secret \"");
        let fleet = pod.metadata.labels.get(labels::FLEET);
        let suffix = name
            .zip(fleet)
            .and_then(|(name, fleet)| name.strip_prefix(fleet));
        suffix.is_some_and(|it| it.starts_with("-exec-") && it.ends_with("not found"))
    };
    let main = annotations.get(labels::MAIN_CONTAINER_OVERRIDE);
    let mut worker = WorkerPod::default();
    worker.containers = statuses().map(run).collect();
    worker.has_stopped_container = has_stopped_container(pod);
    worker.are_containers_ready = true_condition(pod, "ContainersReady").is_some();
    worker.main = main.map(|name| ContainerId::of(name));
    let has_reporters = annotations.contains_key(labels::HAS_REPORTERS);
    worker.reporters = has_reporters.then(|| reporters.collect());
    worker.is_probed = annotations.contains_key(labels::PROBED);
    worker.drains_on_sigterm = annotations.contains_key(labels::DRAINS_ON_SIGTERM);
    worker.token_digest = annotations
        .get(labels::TOKEN_DIGEST)
        .map(|it| (**it).into());
    let sampled_run = annotations.get(labels::SAMPLED_RUN);
    worker.sampled_run = sampled_run.and_then(|run| run.parse().ok());
    worker.lacks_token = waiting.any(is_own_secret);
    worker.draining_since = recorded_time(&pod.metadata, labels::DRAINING_SINCE);
    worker.evicted_at = recorded_time(&pod.metadata, labels::EVICTED_AT);
    let url = annotations.get(labels::REPORTS_TO);
    worker.url = url
        .and_then(|it| u64::from_str_radix(it, 16).ok())
        .map(UrlId);
    worker.token_secret = (annotations.get(labels::TOKEN_SECRET)).map(|it| (**it).into());
    worker.refuses_controller = pod.metadata.labels.contains_key(labels::QUEUE)
        && (annotations.get(labels::QUEUED_WITH_OWNER)).is_none_or(|it| it != "true");
    let fleet = pod.metadata.labels.get(labels::FLEET).map_or("", |it| it);
    for owner in &pod.metadata.owner_references {
        match is_fleet_owner(owner, fleet) {
            true => drop(worker.owners.insert((*owner.uid).into())),
            false => worker.refuses_controller = true,
        }
    }
    worker
}

/// Returns the time in an annotation. That of a restored pod may be from before its creation.
#[must_use]
pub fn recorded_time(metadata: &Metadata, key: &str) -> Option<Time> {
    let at: Timestamp = metadata.annotations.get(key)?.parse().ok()?;
    let at = at.max(metadata.creation_timestamp.unwrap_or(at));
    at.as_millisecond().try_into().ok().map(Time)
}

/// Returns whether a container does not run, apart from the init containers that have succeeded.
fn has_stopped_container(pod: &Pod) -> bool {
    let runs = |it: &ContainerStatus| it.state.running.is_some();
    let exit_code = |it: &ContainerStatus| Some(it.state.terminated.as_ref()?.exit_code);
    let mut init = pod.status.init_container_statuses.iter();
    !pod.status.container_statuses.iter().all(runs)
        || init.any(|it| !runs(it) && exit_code(it) != Some(0))
}

fn stopped(pod: &Pod) -> Stopped {
    let statuses = &pod.status.container_statuses;
    let is_stopped = |status: &&ContainerStatus| status.state.running.is_none();
    let mut stopped = statuses.iter().filter(is_stopped);
    // kubectl's default container is only a guess, because it defaults to the first one.
    let annotations = &pod.metadata.annotations;
    if annotations.contains_key(labels::MAIN_CONTAINER_OVERRIDE) {
        return match stopped.any(|status| Some(&*status.name) == main_container(pod)) {
            true => Stopped::Worker,
            false => Stopped::None,
        };
    }
    match stopped.count() {
        0 => Stopped::None,
        count if count == statuses.len() => Stopped::Worker,
        _ => Stopped::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::pod_view;
    use serde_json::json;

    /// Returns the view of a restarting pod whose containers `a`, `b` and so on run or have exited.
    fn view(running: &[bool], main: Option<&str>) -> PodView {
        let status = |(name, running): (&str, &bool)| {
            let state = if *running { "running" } else { "terminated" };
            json!({"name": name, "restartCount": 2, "state": {state: {"exitCode": 1}}})
        };
        let statuses: Vec<_> = ["a", "b"].into_iter().zip(running).map(status).collect();
        let mut pod = json!({
            "metadata": {"name": "p", "uid": "u", "resourceVersion": "1",
                "annotations": {labels::RESTARTS: "true", labels::MAIN_CONTAINER: "a"}},
            "status": {"phase": "Running", "containerStatuses": statuses},
        });
        if let Some(main) = main {
            pod["metadata"]["annotations"][labels::MAIN_CONTAINER_OVERRIDE] = main.into();
        }
        let pod = serde_json::from_value(pod).expect("a pod");
        pod_view(&pod, "f", jiff::Timestamp::UNIX_EPOCH).expect("a view")
    }

    #[test]
    fn worker_runs_even_if_its_sidecar_cannot_start() {
        let running = json!({"running": {}});
        let waiting = json!({"waiting": {"reason": "ImagePullBackOff"}});
        for (is_worker, main, sidecar, phase) in [
            (true, &running, &waiting, Phase::Running),
            (true, &waiting, &running, Phase::Pending),
            (false, &running, &waiting, Phase::Pending),
        ] {
            let statuses = json!([{"name": "a", "state": main}, {"name": "b", "state": sidecar}]);
            let mut pod = json!({
                "metadata": {"name": "p", "uid": "u", "resourceVersion": "1",
                    "annotations": {labels::MAIN_CONTAINER: "a"}},
                "status": {"phase": "Pending", "containerStatuses": statuses},
            });
            if is_worker {
                pod["metadata"]["labels"] = json!({labels::STATE: "busy"});
            }
            let pod = serde_json::from_value(pod).expect("a pod");
            let view = pod_view(&pod, "f", jiff::Timestamp::UNIX_EPOCH).expect("a view");
            assert_eq!(view.phase, phase, "{is_worker} {main} {sidecar}");
            assert!(!view.ready);
        }
    }

    #[test]
    fn stopped_container_is_the_worker_only_if_that_is_certain() {
        for (running, main, stopped) in [
            (&[true][..], None, Stopped::None),
            (&[false], None, Stopped::Worker),
            (&[false, true], None, Stopped::Unknown),
            (&[true, false], None, Stopped::Unknown),
            (&[false, false], None, Stopped::Worker),
            (&[false, true], Some("b"), Stopped::None),
            (&[true, false], Some("b"), Stopped::Worker),
        ] {
            let view = view(running, main);
            assert_eq!(view.worker.stopped, stopped, "{running:?} {main:?}");
            assert_eq!(view.worker.restarts, u32::try_from(2 * running.len()).ok());
            assert!(!matches!(view.main, Some(ContainerView::Terminated { .. })));
            assert!(!view.sidecar_failed);
        }
    }
}
