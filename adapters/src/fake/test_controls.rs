//! The controls of a test: what it does behind the API server's back.

use super::{
    Answer, DeleteOptions,
    containers::{Exit, set_disrupted, set_not_ready, set_terminated},
    world::World,
};
use crate::api::{claim::Claim, pod::Pod, view::NoView};
use evenkeel_core::{Span, input::PodView};
use std::sync::Arc;

/// Ways in which a pod is put out: each sets the condition `DisruptionTarget`, and in the next revision the deletion
/// timestamp. There is no warning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disruption {
    /// Through the eviction API, as `kubectl drain` does.
    Eviction,
    /// By the scheduler, for a pod of higher priority.
    Preemption,
    /// By a taint of its node.
    Taint,
}

impl Disruption {
    /// The condition's reason and message.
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
    reason = "each is refused as the API server refuses it: 404 where there is no such pod"
)]
impl World {
    /// All pods, by name.
    pub fn pods(&self) -> impl Iterator<Item = &Arc<Pod>> {
        self.store.pods.current().values()
    }

    /// The pod of that name.
    #[must_use]
    pub fn pod(&self, name: &str) -> Option<&Arc<Pod>> {
        self.store.pods.get(name)
    }

    /// All persistent volume claims, by name.
    pub fn claims(&self) -> impl Iterator<Item = &Arc<Claim>> {
        self.claims.current().values()
    }

    /// The persistent volume claim of that name.
    #[must_use]
    pub fn claim(&self, name: &str) -> Option<&Arc<Claim>> {
        self.claims.get(name)
    }

    /// The newest revision.
    #[must_use]
    pub fn revision(&self) -> u64 {
        self.store.revision()
    }

    /// The main container ends now. Without a reason the usual one is given: `Completed` or `Error`.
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

    /// A container ends now: any, with all that it leaves. Nothing happens where it does not run.
    pub fn end_container(&mut self, name: &str, exit: &Exit) -> Answer<()> {
        let pod = self.get_pod(name)?;
        self.exit_container(&pod, exit);
        Ok(())
    }

    /// The pod of that name that starts next has a container end so long after it has started.
    pub fn plan_exit(&mut self, name: &str, after: Span, exit: Exit) {
        let planned = self.exits.entry(name.into()).or_default();
        planned.push_back((after, exit));
    }

    /// Puts a pod out.
    pub fn disrupt(&mut self, name: &str, disruption: Disruption) -> Answer<()> {
        let (reason, message) = disruption.reason_and_message();
        self.disrupt_with(name, reason, message)
    }

    pub(super) fn disrupt_with(&mut self, name: &str, reason: &str, message: &str) -> Answer<()> {
        self.disrupt_pod(name, reason, message, &DeleteOptions::default())
            .map(drop)
    }

    /// The kubelet evicts the pod for want of memory: phase Failed, reason Evicted.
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

    /// etcd is compacted. As long as the API server runs, nobody notices: it answers from its watch cache.
    pub fn compact(&mut self) {
        self.store.compact();
    }

    /// The API server forgets its history: what was not read yet can't be any more, and every resume from before now
    /// is 410.
    pub fn forget_history(&mut self) {
        self.store.discard_history();
        self.signals += 1;
    }

    /// The API server is stopped and started: all watches are closed, and every resume from before is 410, also where
    /// nothing was lost.
    pub fn restart_api_server(&mut self) {
        self.close_watches();
        self.store.restart();
    }

    /// The next event of that pod is shown by no watch: it is lost for good.
    pub fn lose_next_event(&mut self, name: &str) {
        self.store.lose_next(name);
    }

    /// Stops the scheduler, or lets it go on.
    pub fn set_scheduler(&mut self, runs: bool) {
        self.config.scheduler = runs;
        self.wake_scheduler();
    }

    /// Stops the kubelets, or lets them go on with the pods as they find them.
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

    /// The view that a fleet has of a pod of this world now.
    ///
    /// # Errors
    /// It has none.
    pub fn view(&mut self, pod: &Arc<Pod>, fleet: &str) -> Result<PodView, NoView> {
        let now = self.wall_second();
        self.views.view(pod, fleet, now)
    }
}
