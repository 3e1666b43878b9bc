//! Writes the status of pods to the store, as a kubelet would.

use super::{node::NODE, program::Container, state_dir::StoredPod};
use evenkeel_api::pod::{
    Condition, ContainerState, ContainerStatus, Pod, PodStatus, Running, Terminated,
};
use evenkeel_store::{DeleteOptions, SharedStore, clock, pods};
use jiff::Timestamp;
use std::sync::Arc;

/// Returns the pod with this name.
pub(super) fn get(store: &SharedStore, name: &str) -> Option<Arc<Pod>> {
    store.transact(|server| server.store.pods.get(name).cloned())
}

/// Recreates a stored pod in the store as running on this node, and as terminating if it had
/// been deleted. Returns `None` if the stored pod is invalid.
pub(super) fn restore(store: &SharedStore, stored: &StoredPod) -> Option<Container> {
    let created = store.transact(|server| {
        server.create_pod(&stored.manifest)?;
        if let Some(created_at) = stored.created_at {
            let age = Timestamp::now().duration_since(created_at).as_secs();
            let created = Some(clock::timestamp(server.now, -age));
            server.update_pod(&stored.name, |pod| {
                pod.metadata.creation_timestamp = created
            })?;
        }
        server.bind_pod(&stored.name, NODE)
    });
    created.ok()?;
    let container = Container::from_manifest(&stored.manifest);
    set_running(store, &stored.name, &container.name);
    if let Some(deadline) = stored.deadline {
        // Use the remaining grace period, but at least one second. Deleting twice caps it at the
        // pod's own grace period.
        let remaining = deadline.duration_since(Timestamp::now()).as_secs();
        let remaining = u32::try_from(remaining.max(1)).unwrap_or(u32::MAX);
        for grace in [None, Some(remaining)] {
            let options = DeleteOptions {
                grace,
                ..DeleteOptions::default()
            };
            let deleted = store.transact(|server| pods::delete(server, &stored.name, &options));
            deleted.ok()?;
        }
    }
    Some(container)
}

/// Deletes the pod with its own grace period, unless it is already gone.
pub(super) fn delete(store: &SharedStore, name: &str) {
    let _ = store.transact(|server| pods::delete(server, name, &DeleteOptions::default()));
}

/// Marks the pod as unschedulable because its process cannot be started now. Returns `false` if the
/// pod has been deleted.
pub(super) fn set_unschedulable(store: &SharedStore, name: &str, reason: &str) -> bool {
    let unschedulable = Condition {
        kind: "PodScheduled".to_owned(),
        status: "False".to_owned(),
        reason: Some("Unschedulable".to_owned()),
        message: Some(format!(
            "cannot start the process on this machine yet: {reason}"
        )),
    };
    store.transact(|server| {
        let pod = server.store.pods.get(name);
        if pod.is_none_or(|pod| pod.metadata.deletion_timestamp.is_some()) {
            return false;
        }
        let updated = server.update_pod(name, |pod| {
            let conditions = &mut pod.status.conditions;
            conditions.retain(|condition| condition.kind != unschedulable.kind);
            conditions.push(unschedulable);
        });
        updated.is_ok()
    })
}

/// Marks the pod as running.
pub(super) fn set_running(store: &SharedStore, name: &str, container: &str) {
    let running = Some(Running {
        started_at: Some(Timestamp::now()),
    });
    let state = ContainerState {
        running,
        ..ContainerState::default()
    };
    set_status(store, name, container, "Running", state);
}

/// Marks the pod as terminated. If it had been deleted, also removes it from the store and
/// returns `true`.
pub(super) fn set_terminated(
    store: &SharedStore,
    name: &str,
    container: &str,
    terminated: Terminated,
) -> bool {
    let phase = match terminated.exit_code {
        0 => "Succeeded",
        _ => "Failed",
    };
    let state = ContainerState {
        terminated: Some(terminated),
        ..ContainerState::default()
    };
    set_status(store, name, container, phase, state);
    store.transact(|server| {
        let pod = server.store.pods.get(name);
        pod.is_some_and(|pod| pod.metadata.deletion_timestamp.is_some())
            && pods::delete(server, name, &DeleteOptions::immediate()).is_ok()
    })
}

/// Writes the pod's status.
fn set_status(
    store: &SharedStore,
    name: &str,
    container: &str,
    phase: &str,
    state: ContainerState,
) {
    let ready = state.running.is_some();
    let ready_condition = Condition {
        kind: "Ready".to_owned(),
        status: if ready { "True" } else { "False" }.to_owned(),
        ..Condition::default()
    };
    let status = PodStatus {
        phase: phase.to_owned(),
        pod_ip: Some("127.0.0.1".to_owned()),
        conditions: vec![ready_condition],
        container_statuses: vec![ContainerStatus {
            name: container.to_owned(),
            ready,
            state,
            ..ContainerStatus::default()
        }],
        ..PodStatus::default()
    };
    // This fails if the pod is already gone, which is harmless.
    let _ = store.transact(|server| server.update_pod(name, |pod| pod.status = status));
}
