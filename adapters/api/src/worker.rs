//! SERVICE: reads the restarts and the recorded state of a worker from its pod.

use super::{
    labels,
    pod::{ContainerStatus, Pod},
    view::main_container,
};
use evenkeel_core::{
    input::{ContainerView, Phase},
    observed::{PodView, RecordedState, Stopped},
};

const DELETION_COST: &str = "controller.kubernetes.io/pod-deletion-cost";

/// Sets `view.worker`. A container that the kubelet will restart has not ended the pod, so it is
/// shown as waiting.
pub(super) fn complete_view(view: &mut PodView, pod: &Pod) {
    let state = pod.metadata.labels.get(labels::STATE);
    view.worker.recorded = state.map_or(RecordedState::Unknown, |name| {
        RecordedState::from_name(name)
    });
    view.worker.displaced = pod.metadata.labels.contains_key(labels::DISPLACED);
    let cost = pod.metadata.annotations.get(DELETION_COST);
    view.worker.deletion_cost = cost.and_then(|cost| cost.parse().ok()).unwrap_or(0);
    if !pod.metadata.annotations.contains_key(labels::RESTARTS) {
        return;
    }
    let counts = pod.status.container_statuses.iter();
    let counts = counts.map(|status| status.restart_count);
    view.worker.restarts = Some(counts.fold(0, u32::saturating_add));
    if view.phase == Phase::Running && view.deleting.is_none() {
        (view.worker.stopped, view.sidecar_failed) = (stopped(pod), false);
        if let Some(ContainerView::Terminated { reason, .. }) = &view.main {
            view.main = Some(ContainerView::Waiting(reason.clone()));
        }
    }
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
