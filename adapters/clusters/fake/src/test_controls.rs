//! Methods with which a test inspects and changes the world directly, bypassing the API server.

use super::{
    Answer, DeleteOptions,
    containers::{Exit, set_disrupted, set_not_ready, set_terminated},
    world::World,
};
use evenkeel_api::{claim::Claim, pod::Pod, view::ViewError};
use evenkeel_core::{Span, observed::PodView};
use std::sync::Arc;

/// The ways in which a pod can be disrupted. Each sets the `DisruptionTarget` condition, and the
/// deletion timestamp in the next revision, without advance notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Disruption {
    /// Through the eviction API, as `kubectl drain` does.
    Eviction,
    /// By the scheduler, for a pod of higher priority.
    Preemption,
    /// By a `NoExecute` taint on the pod's node.
    Taint,
}

impl Disruption {
    /// Returns the condition's reason and message.
    pub(super) const fn reason_and_message(self) -> (&'static str, &'static str) {
        match self {
            Self::Eviction => ("EvictionByEvictionAPI", "Eviction API: evicting"),
            Self::Preemption => (
                "PreemptionByScheduler",
                "default-scheduler: preempting to accommodate a higher priority pod",
            ),
            Self::Taint => (
                "DeletionByTaintManager",
                "Taint manager: deleting due to NoExecute taint",
            ),
        }
    }
}

#[allow(
    clippy::missing_errors_doc,
    reason = "every method fails as the API server does, with 404 if the pod does not exist"
)]
impl World {
    /// Returns all pods, sorted by name.
    pub fn pods(&self) -> impl Iterator<Item = &Arc<Pod>> {
        self.store.pods.current().values()
    }

    /// Returns the pod with this name.
    #[must_use]
    pub fn pod(&self, name: &str) -> Option<&Arc<Pod>> {
        self.store.pods.get(name)
    }

    /// Returns all persistent volume claims, sorted by name.
    pub fn claims(&self) -> impl Iterator<Item = &Arc<Claim>> {
        self.store.claims.current().values()
    }

    /// Returns the persistent volume claim with this name.
    #[must_use]
    pub fn claim(&self, name: &str) -> Option<&Arc<Claim>> {
        self.store.claims.get(name)
    }

    /// Returns the newest revision.
    #[must_use]
    pub fn revision(&self) -> u64 {
        self.store.revision()
    }

    /// Makes the pod's main container exit now. `reason` defaults to `Completed` or `Error`,
    /// depending on the exit code.
    pub fn kill_container(
        &mut self,
        name: &str,
        exit_code: i32,
        reason: Option<&str>,
    ) -> Answer<()> {
        let exit = Exit {
            reason: reason.map(str::to_owned),
            ..Exit::with_code(exit_code)
        };
        self.end_container(name, &exit)
    }

    /// Makes any container of the pod exit now, as `exit` describes. Does nothing if that container
    /// is not running.
    pub fn end_container(&mut self, name: &str, exit: &Exit) -> Answer<()> {
        let pod = self.get_pod(name)?;
        self.exit_container(&pod, exit);
        Ok(())
    }

    /// Makes a container of the next pod that starts under this name exit `after` its start.
    pub fn plan_exit(&mut self, name: &str, after: Span, exit: Exit) {
        let planned = self.exits.entry(name.into()).or_default();
        planned.push_back((after, exit));
    }

    /// Disrupts a pod and deletes it with its own grace period.
    pub fn disrupt(&mut self, name: &str, disruption: Disruption) -> Answer<()> {
        let (reason, message) = disruption.reason_and_message();
        self.disrupt_with(name, reason, message)
    }

    pub(super) fn disrupt_with(&mut self, name: &str, reason: &str, message: &str) -> Answer<()> {
        self.disrupt_pod(name, reason, message, &DeleteOptions::default())
            .map(drop)
    }

    /// Makes the kubelet evict the pod under memory pressure, with phase `Failed` and reason
    /// `Evicted`.
    pub fn evict_by_kubelet(&mut self, name: &str) -> Answer<()> {
        let mut pod = Pod::clone(&*self.get_pod(name)?);
        let message = "The node was low on resource: memory.";
        for status in &mut pod.status.container_statuses {
            if status.state.terminated.is_none() {
                set_terminated(status, &Exit::with_code(137));
            }
        }
        let status = &mut pod.status;
        "Failed".clone_into(&mut status.phase);
        status.reason = Some("Evicted".to_owned());
        status.message = Some(message.to_owned());
        set_not_ready(status, "PodFailed");
        set_disrupted(status, "TerminationByKubelet", message);
        self.write_pod(pod);
        Ok(())
    }

    /// Compacts etcd. Clients notice nothing until the API server restarts, because it serves them
    /// from its watch cache.
    pub fn compact(&mut self) {
        self.store.compact();
    }

    /// Makes the API server discard its history. Unread events are lost, and resuming from an
    /// earlier revision fails with 410.
    pub fn forget_history(&mut self) {
        self.store.discard_history();
        self.store.signals += 1;
    }

    /// Restarts the API server. All watches are closed, and resuming from an earlier revision fails
    /// with 410 even if no event was missed.
    pub fn restart_api_server(&mut self) {
        self.close_watches();
        self.store.restart();
    }

    /// Drops the pod's next event, so that no watch ever shows it.
    pub fn lose_next_event(&mut self, name: &str) {
        self.store.lose_next(name);
    }

    /// Pauses or resumes the scheduler.
    pub fn set_scheduler(&mut self, runs: bool) {
        self.config.scheduler = runs;
        self.wake_scheduler();
    }

    /// Pauses or resumes the kubelets. On resuming, they process the pods in their current state.
    pub fn set_kubelet(&mut self, runs: bool) {
        let is_resuming = runs && !self.config.kubelet;
        self.config.kubelet = runs;
        if is_resuming {
            let pods: Vec<Arc<Pod>> = self.pods().cloned().collect();
            for pod in pods {
                self.kubelet_resync(&pod);
            }
        }
    }

    /// Converts a pod to the view that the fleet's controller would get now.
    ///
    /// # Errors
    /// Returns an error if the pod cannot be converted to a view.
    pub fn pod_view(&mut self, pod: &Arc<Pod>, fleet: &str) -> Result<PodView, ViewError> {
        let now = self.wall_second();
        self.views.view(pod, fleet, now)
    }
}
