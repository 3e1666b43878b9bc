//! What a pod's status says of its containers, and what follows from it.

use crate::api::pod::{
    Condition, Container, ContainerState, ContainerStatus, Pod, PodSpec, PodStatus, Running,
    Terminated,
};
use jiff::Timestamp;

/// How a container ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exit {
    /// Which; None for the main one.
    pub container: Option<String>,
    /// With this exit code.
    pub exit_code: i32,
    /// The reason, as `OOMKilled`; None for the usual one: `Completed` or `Error`.
    pub reason: Option<String>,
    /// What it leaves as its termination message.
    pub message: Option<String>,
}

impl Exit {
    /// The main container ends with that exit code.
    #[must_use]
    pub fn with_code(exit_code: i32) -> Self {
        Self {
            container: None,
            exit_code,
            reason: None,
            message: None,
        }
    }

    /// The main container goes over its memory limit.
    #[must_use]
    pub fn out_of_memory() -> Self {
        Self {
            reason: Some("OOMKilled".to_owned()),
            ..Self::with_code(137)
        }
    }
}

/// What each container that runs has is what it asks for.
pub(super) fn allocate_resources(pod: &mut Pod) {
    for status in &mut pod.status.container_statuses {
        let mut spec = pod.spec.containers.iter();
        if let Some(container_spec) = spec.find(|container| container.name == status.name)
            && status.state.running.is_some()
        {
            status.resources = Some(container_spec.resources.clone());
        }
    }
}

/// Whether a pod's phase is final.
pub(super) fn is_finished(pod: &Pod) -> bool {
    matches!(pod.status.phase.as_str(), "Succeeded" | "Failed")
}

/// The statuses of a pod's containers, each in the state that is given for it.
pub(super) fn statuses(
    spec: &PodSpec,
    ready: bool,
    state: impl Fn(&Container) -> ContainerState,
) -> Vec<ContainerStatus> {
    let containers = spec.containers.iter();
    let status = |container: &Container| ContainerStatus {
        name: container.name.clone(),
        ready,
        state: state(container),
        ..ContainerStatus::default()
    };
    containers.map(status).collect()
}

/// The state of a container that runs.
pub(super) fn running_since(now: Timestamp) -> ContainerState {
    let started_at = Some(now);
    ContainerState {
        running: Some(Running { started_at }),
        ..ContainerState::default()
    }
}

pub(super) fn set_terminated(status: &mut ContainerStatus, exit: &Exit) {
    let default_reason = match exit.exit_code {
        0 => "Completed",
        _ => "Error",
    };
    status.ready = false;
    status.state = ContainerState {
        terminated: Some(Terminated {
            exit_code: exit.exit_code,
            reason: exit
                .reason
                .clone()
                .unwrap_or_else(|| default_reason.to_owned()),
            message: exit.message.clone(),
        }),
        ..ContainerState::default()
    };
}

/// The phase that follows from the containers; they are never restarted. One that lost a container is not ready.
pub(super) fn update_phase(pod: &mut Pod) {
    let exit_code =
        |status: &ContainerStatus| status.state.terminated.as_ref().map(|t| t.exit_code);
    let status = &mut pod.status;
    let exit_codes: Vec<Option<i32>> = status.container_statuses.iter().map(exit_code).collect();
    if exit_codes.iter().any(Option::is_none) {
        if exit_codes.iter().any(Option::is_some) {
            set_not_ready(status, "ContainersNotReady");
        }
        return;
    }
    // A pod that ends with no container ever made has failed.
    let succeeded = !exit_codes.is_empty() && exit_codes.iter().all(|code| *code == Some(0));
    let (phase, reason) = match succeeded {
        true => ("Succeeded", "PodCompleted"),
        false => ("Failed", "PodFailed"),
    };
    phase.clone_into(&mut status.phase);
    set_not_ready(status, reason);
}

pub(super) fn set_not_ready(status: &mut PodStatus, reason: &str) {
    for kind in ["ContainersReady", "Ready"] {
        set_condition(status, kind, "False", Some(reason), None);
    }
}

/// Sets the condition that a pod is put out.
pub(super) fn set_disrupted(status: &mut PodStatus, reason: &str, message: &str) {
    let kind = "DisruptionTarget";
    set_condition(status, kind, "True", Some(reason), Some(message));
}

/// Sets a condition.
pub(super) fn set_condition(
    status: &mut PodStatus,
    kind: &str,
    condition_status: &str,
    reason: Option<&str>,
    message: Option<&str>,
) {
    let new_condition = Condition {
        kind: kind.to_owned(),
        status: condition_status.to_owned(),
        reason: reason.map(str::to_owned),
        message: message.map(str::to_owned),
    };
    match status.conditions.iter_mut().find(|c| c.kind == kind) {
        Some(existing) => *existing = new_condition,
        None => status.conditions.push(new_condition),
    }
}

/// Makes all containers that run ready, or unready. A pod can't become ready where not all of them run.
pub(super) fn set_readiness(status: &mut PodStatus, ready: bool) {
    let mut statuses = status.container_statuses.iter();
    if ready && !statuses.all(|container| container.state.running.is_some()) {
        return;
    }
    for container in &mut status.container_statuses {
        container.ready = ready && container.state.running.is_some();
    }
    if ready {
        for kind in ["ContainersReady", "Ready"] {
            set_condition(status, kind, "True", None, None);
        }
    } else {
        set_not_ready(status, "ContainersNotReady");
    }
}
