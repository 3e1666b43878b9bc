//! Nodes that say nothing any more: what the control plane makes of their pods, and what becomes of these when such a
//! node returns.

use super::super::{
    containers::{Exit, is_finished, set_readiness, set_terminated},
    test_controls::Disruption,
    timers::Timer,
    world::World,
};
use crate::api::pod::Pod;
use evenkeel_core::{Name, Span};
use std::sync::Arc;

/// The control plane takes a node for unreachable that has said nothing for so long (`--node-monitor-grace-period`).
const UNREACHABLE_AFTER: Span = Span::seconds(50);
/// Pods tolerate an unreachable node for so long: what the API server writes into each.
const TOLERATION: Span = Span::seconds(300);

impl World {
    /// The node's machine dies, or can't be reached: its kubelet says nothing, and hears of nothing. The Node object
    /// stays, so nobody collects its pods.
    ///
    /// For 50 s the scheduler goes on binding pods to it. Then its pods are marked not ready, and after another 300 s
    /// deleted with reason `DeletionByTaintManager`; these, and all that anyone deletes with a grace, are stuck
    /// Terminating until the node returns, the Node object goes ([`lose_node`](Self::lose_node)), or somebody deletes
    /// them by force.
    ///
    /// Returns whether there is such a node that said something until now.
    pub fn silence_node(&mut self, name: &str) -> bool {
        let Some(node_state) = self
            .nodes
            .get_mut(name)
            .filter(|node_state| !node_state.silent)
        else {
            return false;
        };
        node_state.silent = true;
        self.outages += 1;
        node_state.outage = self.outages;
        let timer = Timer::Unreachable(name.into(), self.outages);
        self.set_timer(UNREACHABLE_AFTER, timer);
        true
    }

    /// Whether the node still is in that outage.
    fn is_in_outage(&self, node: &str, outage: u64) -> bool {
        let node_state = self.nodes.get(node);
        node_state.is_some_and(|node_state| node_state.silent && node_state.outage == outage)
    }

    pub(in crate::fake) fn mark_unreachable(&mut self, node: &Name, outage: u64) {
        if !self.is_in_outage(node, outage) {
            return;
        }
        if let Some(node_state) = self.nodes.get_mut(node) {
            node_state.unreachable = true;
        }
        for pod in self.pods_on(node) {
            self.update_pod(&pod, |pod| {
                let conditions = pod.status.conditions.iter_mut();
                for ready in conditions.filter(|condition| condition.kind == "Ready") {
                    "False".clone_into(&mut ready.status);
                }
            });
        }
        self.set_timer(TOLERATION, Timer::TolerationExpired(node.clone(), outage));
    }

    pub(in crate::fake) fn evict_from_unreachable_node(&mut self, node: &Name, outage: u64) {
        if !self.is_in_outage(node, outage) {
            return;
        }
        for pod in self.pods_on(node) {
            if !is_finished(&pod) && pod.metadata.deletion_timestamp.is_none() {
                let deleted = self.disrupt(&pod.metadata.name, Disruption::Taint);
                debug_assert!(deleted.is_ok(), "{deleted:?}");
            }
        }
    }

    /// A node that said nothing, or was lost, is back, and its containers have been running all the while: the pods
    /// bound to it go on, and those that were deleted in the meantime end and go.
    ///
    /// Returns whether it was away.
    pub fn return_node(&mut self, name: &str) -> bool {
        self.bring_back(name, false)
    }

    /// A node that said nothing, or was lost, is back after it was started anew: all containers that ran there have
    /// ended with code 255 and reason `Unknown`, so their pods have failed; those that had not started yet do now.
    ///
    /// Returns whether it was away.
    pub fn reboot_node(&mut self, name: &str) -> bool {
        self.bring_back(name, true)
    }

    fn bring_back(&mut self, name: &str, rebooted: bool) -> bool {
        let Some(node_state) = self.nodes.get_mut(name) else {
            if rebooted {
                self.terminate_containers_on(name);
            }
            self.add_node(name);
            return true;
        };
        if !node_state.silent {
            return false;
        }
        (node_state.silent, node_state.unreachable) = (false, false);
        if rebooted {
            self.terminate_containers_on(name);
        }
        for pod in self.pods_on(name) {
            self.kubelet_reconnect(&pod);
        }
        self.retry_unschedulable();
        true
    }

    /// The kubelet says how a pod is, and goes on with it.
    fn kubelet_reconnect(&mut self, pod: &Arc<Pod>) {
        // What the control plane has said of it meanwhile was that it is not ready.
        let mut containers = pod.status.container_statuses.iter();
        let ready = containers.all(|container| container.ready);
        let updated = self.update_pod(pod, |pod| {
            if ready && pod.status.phase == "Running" {
                set_readiness(&mut pod.status, true);
            }
        });
        self.kubelet_resync(&updated);
    }

    fn terminate_containers_on(&mut self, node: &str) {
        let unknown = Exit {
            reason: Some("Unknown".to_owned()),
            ..Exit::with_code(255)
        };
        for pod in self.pods_on(node) {
            let mut ended = Pod::clone(&pod);
            for status in &mut ended.status.container_statuses {
                if status.state.running.is_some() {
                    set_terminated(status, &unknown);
                }
            }
            if ended != *pod {
                self.report_exit(ended);
            }
        }
    }
}
