//! Restores etcd from an older backup. Later changes are lost, and the kubelets report the state
//! that they know.

use super::super::{
    audit::Kind,
    capacity::PodRuntime,
    containers::{Exit, is_finished, set_terminated, update_phase},
    timers::PodStep,
    world::World,
};
use evenkeel_api::pod::{Pod, PodStatus};
use evenkeel_core::{Name, Span};
use im::OrdMap;
use std::sync::Arc;

/// Approximate time kubelets take to reconnect to the API server and report their pods' status.
const RECONNECT_DELAY: Span = Span::seconds(1);

impl World {
    /// Restores etcd from a backup taken at `revision` and restarts the API server. Pods, claims
    /// and leases return to their state at that revision, and later revision numbers are reused.
    /// All watches are closed. Resuming from an earlier revision fails with 410, and a watch from a
    /// future revision stays silent until that revision is reached.
    ///
    /// The kubelets keep their state. They soon report the newer status of pods that have
    /// progressed, and pods that they were stopping fail. A pod that had been removed runs again,
    /// and a pod that is unbound in the backup is scheduled again. Pods created after the backup
    /// disappear without an event.
    ///
    /// Returns `false` and does nothing if the revision is in the future or older than the history
    /// ([`WorldConfig::history`](super::super::WorldConfig::history)).
    pub fn restore(&mut self, revision: u64) -> bool {
        let known =
            self.store.claims.at(revision).is_some() && self.store.leases.at(revision).is_some();
        let Some(before_restore) = known.then(|| self.store.roll_back(revision)).flatten() else {
            return false;
        };
        self.store.claims.roll_back(revision);
        self.store.leases.roll_back(revision);
        self.store.signals += 1;
        self.restart_api_server();
        self.rebuild_derived_state(&before_restore);
        for pod in self.pods().cloned().collect::<Vec<_>>() {
            let known = before_restore.get(&*pod.metadata.name);
            self.reconcile_restored_pod(&pod, known.filter(|known| has_same_uid(&pod, known)));
        }
        self.wake_scheduler();
        true
    }

    /// Rebuilds all state that is derived from the stored pods and claims.
    fn rebuild_derived_state(&mut self, before_restore: &OrdMap<Name, Arc<Pod>>) {
        let mut runtimes = std::mem::take(&mut self.runtimes);
        self.queue.clear();
        self.parked.clear();
        self.deferred.clear();
        self.dependents.clear();
        for pod in before_restore.values() {
            self.owners.remove(pod.metadata.uid.as_str());
        }
        for node in self.nodes.keys().cloned().collect::<Vec<_>>() {
            if let Some(node_state) = self.nodes.get_mut(&node) {
                (
                    node_state.cpu_taken,
                    node_state.memory_taken,
                    node_state.pods_taken,
                ) = (0, 0, 0);
            }
        }
        for pod in self.pods().cloned().collect::<Vec<_>>() {
            let name = &*pod.metadata.name;
            let known = before_restore
                .get(name)
                .is_some_and(|known| has_same_uid(&pod, known));
            let runtime = runtimes.remove(name).filter(|_| known);
            self.admit_with(&pod, runtime.map(PodRuntime::unbound));
            self.update_reservation(&pod);
        }
        for claim in self.claims().cloned().collect::<Vec<_>>() {
            self.register_dependent(Kind::Claims, &claim.metadata);
        }
        self.reindex_objects();
    }

    /// Reconciles a restored pod with `known`, the kubelet's view of it from before the restore, if
    /// any.
    fn reconcile_restored_pod(&mut self, pod: &Arc<Pod>, known: Option<&Arc<Pod>>) {
        let node = &pod.spec.node_name;
        let known = known.filter(|known| node.is_some() && known.spec.node_name == *node);
        match known.map(|known| self.status_known_to_kubelet(known)) {
            Some(status) if status != pod.status => {
                self.plan_pod_step(
                    RECONNECT_DELAY,
                    pod,
                    PodStep::ReportStatus(Box::new(status)),
                );
            }
            _ => self.kubelet_resync(pod),
        }
    }

    fn status_known_to_kubelet(&self, pod: &Pod) -> PodStatus {
        let mut pod = pod.clone();
        // Conditions that components other than the kubelet set were lost in the restore.
        let conditions = &mut pod.status.conditions;
        conditions.retain(|condition| {
            condition.kind != "DisruptionTarget"
                || condition.reason.as_deref() == Some("TerminationByKubelet")
        });
        if pod.metadata.deletion_timestamp.is_some() && !is_finished(&pod) {
            // A kubelet that has started stopping a pod finishes doing so.
            let graceful_exit = Exit::with_code(self.config.stop_exit_code);
            for status in &mut pod.status.container_statuses {
                if status.state.terminated.is_none() {
                    set_terminated(status, &graceful_exit);
                }
            }
            update_phase(&mut pod);
        }
        pod.status
    }

    pub(crate) fn report_status(&mut self, existing: &Arc<Pod>, status: PodStatus) {
        let pod = self.update_pod(existing, |pod| pod.status = status);
        if !Arc::ptr_eq(&pod, existing) {
            self.kubelet_resync(&pod);
        }
    }
}

fn has_same_uid(one: &Pod, other: &Pod) -> bool {
    one.metadata.uid == other.metadata.uid
}
