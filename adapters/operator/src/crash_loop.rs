//! Finds a worker whose containers keep exiting. The kubelet restarts them, so the controller sees
//! only a pod that is not available yet, and has no reason that names the cause.

use evenkeel_core::{ExecutorId, ExecutorState, Snapshot, observed::Stopped};

/// Returns the oldest wanted worker of this template that is in a crash loop.
pub(super) fn find(snapshot: &Snapshot, template: u64) -> Option<ExecutorId> {
    let mut workers = snapshot.executors();
    let found = workers.find(|(_, it)| it.counts() && it.template() == template && is_looping(*it));
    found.map(|(id, _)| id)
}

fn is_looping(worker: ExecutorState<'_>) -> bool {
    let view = worker.worker();
    // The restart count omits the latest exit until the container has started again.
    let is_stopped = view.stopped != Stopped::None;
    let exits = view.restarts.unwrap_or(0).saturating_add(is_stopped.into());
    exits > 1 && !worker.is_pod_ready()
}

/// Describes the crash loop of this pod.
pub(super) fn describe(pod: &str) -> String {
    format!("a container of pod {pod} has exited repeatedly (see kubectl describe pod {pod})")
}
