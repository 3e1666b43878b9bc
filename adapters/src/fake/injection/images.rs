//! Pods that their kubelets can't start: images and configuration that are not as they must be.

use super::super::{overrides::StartTrouble, timers::PodStep, world::World};
use crate::api::pod::Pod;
use evenkeel_core::{Name, Span};
use std::sync::Arc;

/// How long a kubelet waits before it tries again to make a container that it could not make.
const CREATE_RETRY: Span = Span::seconds(10);

impl World {
    /// The pods whose kubelets begin with them from now on have that trouble; with None those that begin later are
    /// well. Pods that have it once keep it, as long as it says or until [`heal_starts`](Self::heal_starts).
    pub fn set_start_trouble(&mut self, fault: Option<StartTrouble>) {
        self.overrides.start_fault = fault;
        self.overrides.start_fault_generation += 1;
    }

    /// All images can be pulled, all names are right and all configuration is there, for the pods that are there by
    /// now: their kubelets go on with the next try.
    pub fn heal_starts(&mut self) {
        let pods: Vec<Name> = self.runtimes.keys().cloned().collect();
        for pod in pods {
            if let Some(runtime) = self.runtimes.get_mut(&pod) {
                runtime.failing_pulls = Some(0);
                runtime.blocked = None;
            }
        }
    }

    /// The trouble of these days strikes a pod that is to be started, once.
    pub(in crate::fake) fn apply_start_fault(&mut self, pod: &str) {
        let generation = self.overrides.start_fault_generation;
        let runtime = self.runtimes.get_mut(pod);
        let runtime = runtime.filter(|runtime| runtime.start_fault_generation != generation);
        let (Some(fault), Some(runtime)) = (self.overrides.start_fault, runtime) else {
            return;
        };
        runtime.start_fault_generation = generation;
        match fault {
            StartTrouble::ImagePull { tries } => {
                runtime.failing_pulls =
                    tries.map(|tries| tries.saturating_add(runtime.pulls.into()));
            }
            fault => runtime.blocked = Some(fault),
        }
    }

    /// The kubelet could not make the containers, and will try again.
    pub(in crate::fake) fn report_create_error(&mut self, pod: &Arc<Pod>, fault: StartTrouble) {
        self.plan_pod_step(CREATE_RETRY, pod, PodStep::Prepare);
        let (reason, message) = match fault {
            StartTrouble::ImageName => (
                "InvalidImageName",
                "Failed to apply default image tag IMAGE: couldn't parse image name IMAGE: invalid reference format",
            ),
            _ => (
                "CreateContainerConfigError",
                "secret \"settings\" not found",
            ),
        };
        self.set_containers_waiting(pod, reason, message);
    }
}
