//! Kubelets that reject pods, start them slowly, or take long to stop them; and pods that don't become ready.

use super::super::{
    Answer,
    containers::set_readiness,
    overrides::{Rejection, Stopping},
    timers::PodStep,
    world::World,
};
use crate::api::pod::{Pod, PodStatus};
use evenkeel_core::Span;
use std::sync::Arc;

/// A kubelet takes about this long to hear of a pod that was bound to its node.
const NOTICE_DELAY: Span = Span(10);

impl World {
    /// The pods that are bound from now on are rejected by their kubelets: the next `pods` of them, or with None all
    /// until this is called again. None for `rejection` ends it.
    pub fn set_rejection(&mut self, rejection: Option<Rejection>, pods: Option<u32>) {
        let rejected = rejection.filter(|_| pods != Some(0));
        self.overrides.rejection = rejected.map(|rejection| (rejection, pods));
    }

    /// The kubelet has heard of a pod. Says whether it rejects it.
    pub(in crate::fake) fn plan_rejection(&mut self, pod: &Arc<Pod>) -> bool {
        let Some((rejection, remaining)) = &mut self.overrides.rejection else {
            return false;
        };
        let rejection = *rejection;
        if let Some(remaining) = remaining {
            *remaining = remaining.saturating_sub(1);
            if *remaining == 0 {
                self.overrides.rejection = None;
            }
        }
        self.plan_pod_step(NOTICE_DELAY, pod, PodStep::Reject(rejection));
        true
    }

    pub(in crate::fake) fn reject_pod(&mut self, pod: &Arc<Pod>, rejection: Rejection) {
        let (reason, message) = rejection.reason_and_message();
        // The kubelet knows of no conditions of a pod that it never took.
        let status = PodStatus {
            phase: "Failed".to_owned(),
            reason: Some(reason.to_owned()),
            message: Some(format!("Pod was rejected: {message}")),
            ..PodStatus::default()
        };
        self.update_pod(pod, |pod| pod.status = status);
    }

    /// The pods whose kubelets hear of them from now on take so many times as long to start; 1 as usual.
    pub fn set_slowness(&mut self, times: u32) {
        self.overrides.slowness = times;
    }

    /// Whether the pods that start from now on run without becoming ready. Those that are not ready stay so; see
    /// [`set_ready`](Self::set_ready).
    pub fn set_never_ready(&mut self, never: bool) {
        self.overrides.never_ready = never;
    }

    /// The probes of a pod that runs say that it is ready, or that it is not. One of which a container has ended does
    /// not become ready.
    ///
    /// # Errors
    /// There is no such pod.
    pub fn set_ready(&mut self, name: &str, ready: bool) -> Answer<()> {
        let existing = self.get_pod(name)?;
        if existing.status.phase == "Running" && self.is_kubelet_running(&existing) {
            self.update_pod(&existing, |pod| set_readiness(&mut pod.status, ready));
        }
        Ok(())
    }

    pub(super) fn make_all_ready(&mut self) {
        let running = |pod: &&Arc<Pod>| {
            pod.status.phase == "Running" && pod.metadata.deletion_timestamp.is_none()
        };
        let all: Vec<Arc<Pod>> = self.pods().filter(running).cloned().collect();
        for pod in all {
            // It is there.
            let _ = self.set_ready(&pod.metadata.name, true);
        }
    }

    /// How containers end that are asked to from now on.
    pub fn set_stopping(&mut self, stopping: Stopping) {
        self.overrides.stopping = stopping;
    }
}
