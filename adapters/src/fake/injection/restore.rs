//! etcd is restored from an older backup: what came after it never was, and the kubelets say what they know.

use super::super::{
    audit::Kind,
    capacity::PodRuntime,
    containers::{Exit, is_finished, set_terminated, update_phase},
    timers::PodStep,
    world::World,
};
use crate::api::pod::{Pod, PodStatus};
use evenkeel_core::{Name, Span};
use im::OrdMap;
use std::sync::Arc;

/// Kubelets take about this long to find the API server again, and to tell it what they know.
const RECONNECT_DELAY: Span = Span::seconds(1);

impl World {
    /// etcd is restored from a backup that was made at that revision, and the API server is started anew on it. Pods,
    /// claims and leases are as they were then, and revisions are counted on from there: so numbers are used a second
    /// time. All watches are closed; those resumed from before are 410, and those from a revision still to come are
    /// silent until it is reached.
    ///
    /// The kubelets were not restored. A pod that they know to have gone on is soon shown so; one whose containers they
    /// were stopping has failed; one that had gone altogether is run again; and one that the backup has as not yet bound
    /// is scheduled again. Pods made after the backup are gone, and no event says so.
    ///
    /// Returns whether it could be done: the revision is not still to come, and the history goes back so far
    /// ([`WorldConfig::history`](super::super::WorldConfig::history)).
    pub fn restore(&mut self, revision: u64) -> bool {
        let known = self.claims.at(revision).is_some() && self.leases.at(revision).is_some();
        let Some(before_restore) = known.then(|| self.store.roll_back(revision)).flatten() else {
            return false;
        };
        self.claims.roll_back(revision);
        self.leases.roll_back(revision);
        self.signals += 1;
        self.restart_api_server();
        self.rebuild_derived_state(&before_restore);
        for pod in self.pods().cloned().collect::<Vec<_>>() {
            let known = before_restore.get(&*pod.metadata.name);
            self.reconcile_restored_pod(&pod, known.filter(|known| has_same_uid(&pod, known)));
        }
        self.wake_scheduler();
        true
    }

    /// Makes anew what follows from the pods and claims that are there.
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
    }

    /// What the kubelet makes of a pod as the backup has it; `known` is how the kubelet knows it, where it does.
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
        // Conditions that others than the kubelet have set are lost with etcd.
        let conditions = &mut pod.status.conditions;
        conditions.retain(|condition| {
            condition.kind != "DisruptionTarget"
                || condition.reason.as_deref() == Some("TerminationByKubelet")
        });
        if pod.metadata.deletion_timestamp.is_some() && !is_finished(&pod) {
            // A kubelet that has begun to stop a pod goes through with it.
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

    pub(in crate::fake) fn report_status(&mut self, existing: &Arc<Pod>, status: PodStatus) {
        let pod = self.update_pod(existing, |pod| pod.status = status);
        if !Arc::ptr_eq(&pod, existing) {
            self.kubelet_resync(&pod);
        }
    }
}

fn has_same_uid(one: &Pod, other: &Pod) -> bool {
    one.metadata.uid == other.metadata.uid
}
