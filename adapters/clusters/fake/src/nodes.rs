//! Nodes, their capacity, and the scheduler.

use super::{
    audit::Kind,
    capacity::{NodeState, PodRuntime, clamp_to_u64},
    containers,
    timers::Timer,
    world::World,
};
use evenkeel_api::pod::Pod;
use evenkeel_core::Name;
use std::{collections::BTreeMap, sync::Arc};

impl World {
    /// Adds the next numbered node: `node-1`, `node-2`, and so on.
    pub(super) fn add_next_node(&mut self) {
        self.nodes_created += 1;
        self.add_node(&format!("node-{}", self.nodes_created));
    }

    /// Adds a node of the configured size. If a lost node had this name, the pods that are still
    /// bound to it resume.
    pub fn add_node(&mut self, name: &str) {
        let profile = &self.config.fault_profile;
        let node_state = NodeState {
            cpu: clamp_to_u64(profile.node_cpu.milli()),
            memory: clamp_to_u64(profile.node_memory.whole()),
            pods: profile.node_pods,
            ..NodeState::default()
        };
        let name: Name = name.into();
        if self.nodes.contains_key(&name) {
            return;
        }
        self.nodes.insert(name.clone(), node_state);
        for pod in self.pods_on(&name) {
            self.reserve_capacity(&pod);
            self.kubelet_resync(&pod);
        }
        self.retry_unschedulable();
    }

    pub(super) fn pods_on(&self, node: &str) -> Vec<Arc<Pod>> {
        let is_on_node = |pod: &&Arc<Pod>| pod.spec.node_name.as_deref() == Some(node);
        self.store
            .pods
            .current()
            .values()
            .filter(is_on_node)
            .cloned()
            .collect()
    }

    /// If the pod is new, creates its runtime state and queues it for scheduling.
    pub(super) fn admit(&mut self, pod: &Arc<Pod>) {
        let name: Name = pod.metadata.name.as_str().into();
        if !self.runtimes.contains_key(&name) {
            self.admit_with(pod, None);
        }
    }

    /// Registers a pod and queues it for scheduling, reusing the runtime state `known` if there is
    /// one.
    pub(super) fn admit_with(&mut self, pod: &Arc<Pod>, known: Option<PodRuntime>) {
        let name: Name = pod.metadata.name.as_str().into();
        let runtime = known.unwrap_or_else(|| {
            self.admitted += 1;
            self.new_pod_runtime(pod, self.admitted)
        });
        let (number, gated) = (runtime.number, runtime.is_gated());
        self.runtimes.insert(name.clone(), runtime);
        self.numbered.insert(number, name.clone());
        self.owners.insert(pod.metadata.uid.as_str().into());
        self.register_dependent(Kind::Pods, &pod.metadata);
        if pod.spec.node_name.is_none() && !gated {
            self.queue.insert(number, name);
            self.wake_scheduler();
        }
    }

    /// Reserves node capacity for a newly bound pod, or releases it if the pod has finished.
    pub(super) fn update_reservation(&mut self, pod: &Arc<Pod>) {
        let Some(node) = pod.spec.node_name.as_deref() else {
            return;
        };
        let name = pod.metadata.name.as_str();
        let Some(runtime) = self.runtimes.get(name) else {
            return;
        };
        let (number, has_reservation) = (runtime.number, runtime.reserved_node.is_some());
        if containers::is_finished(pod) {
            if has_reservation && let Some(runtime) = self.runtimes.get_mut(name) {
                let held = runtime.clone();
                runtime.reserved_node = None;
                self.release_capacity(&held);
            }
        } else if !has_reservation {
            self.queue.remove(&number);
            self.parked.remove(&number);
            if !self.nodes.contains_key(node) {
                self.plan_orphan_collection(node);
            }
            self.reserve_capacity(pod);
        }
    }

    fn reserve_capacity(&mut self, pod: &Arc<Pod>) {
        if containers::is_finished(pod) {
            return;
        }
        let node = pod.spec.node_name.as_deref().unwrap_or_default();
        if let Some(runtime) = self.runtimes.get_mut(pod.metadata.name.as_str()) {
            runtime.reserved_node = Some(node.into());
            if let Some(node_state) = self.nodes.get_mut(node) {
                node_state.cpu_taken = node_state.cpu_taken.saturating_add(runtime.cpu);
                node_state.memory_taken = node_state.memory_taken.saturating_add(runtime.memory);
                node_state.pods_taken += 1;
            }
        }
    }

    pub(super) fn release_capacity(&mut self, runtime: &PodRuntime) {
        let node = runtime.reserved_node.as_deref();
        let Some(node_state) = node.and_then(|node| self.nodes.get_mut(node)) else {
            return;
        };
        node_state.cpu_taken = node_state.cpu_taken.saturating_sub(runtime.cpu);
        node_state.memory_taken = node_state.memory_taken.saturating_sub(runtime.memory);
        node_state.pods_taken = node_state.pods_taken.saturating_sub(1);
        self.retry_unschedulable();
    }

    /// Called when capacity may have become available. Retries deferred resizes, and requeues the
    /// first unschedulable pod that now fits.
    pub(super) fn retry_unschedulable(&mut self) {
        self.retry_resizes();
        let mut failed_sizes: Vec<(u64, u64)> = Vec::new();
        let fits = self.parked.iter().find(|(_, name)| {
            let runtime = self.runtimes.get(*name);
            let Some(pod) = runtime.filter(|_| !self.overrides.held.contains(*name)) else {
                return false;
            };
            let size = (pod.cpu, pod.memory);
            let stored = self.store.pods.get(name);
            if failed_sizes.contains(&size)
                || stored.is_some_and(|pod| self.missing_claim_message(pod).is_some())
            {
                return false;
            }
            let mut nodes = self.nodes.iter();
            let fits =
                nodes.any(|(node, node_state)| self.unfit_reason(node, node_state, pod).is_none());
            if !fits && pod.placement.is_none() {
                failed_sizes.push(size);
            }
            fits
        });
        self.retrying_parked = fits.is_some();
        if let Some(name) = fits.map(|(_, name)| name.clone()) {
            self.unpark(&name);
        }
    }

    /// Moves an unschedulable pod back into the scheduling queue.
    pub(super) fn unpark(&mut self, pod: &Name) {
        let Some(number) = self.runtimes.get(pod).map(|runtime| runtime.number) else {
            return;
        };
        if let Some(name) = self.parked.remove(&number) {
            self.queue.insert(number, name);
            self.wake_scheduler();
        }
    }

    pub(super) fn wake_scheduler(&mut self) {
        if self.config.scheduler && !self.scheduler_busy && !self.queue.is_empty() {
            self.scheduler_busy = true;
            self.set_timer(self.config.fault_profile.schedule, Timer::Schedule);
        }
    }

    /// Schedules the oldest queued pod on the node that has the fewest pods among those where it
    /// fits.
    pub(super) fn schedule_next(&mut self) {
        self.scheduler_busy = false;
        if !self.config.scheduler {
            return;
        }
        if let Some((number, name)) = self.queue.get_min().cloned() {
            self.queue.remove(&number);
            self.schedule(number, &name);
        }
        // A binding requeues the next parked pod. If the requeued pod was deleted or held before
        // its turn, nothing else would.
        if self.retrying_parked && self.queue.is_empty() {
            self.retry_unschedulable();
        }
        self.wake_scheduler();
    }

    fn schedule(&mut self, number: u64, name: &Name) {
        let (Some(pod), Some(runtime)) =
            (self.store.pods.get(name).cloned(), self.runtimes.get(name))
        else {
            return;
        };
        if pod.metadata.deletion_timestamp.is_some() || pod.spec.node_name.is_some() {
            return;
        }
        if self.overrides.held.contains(name) {
            self.parked.insert(number, name.clone());
            return;
        }
        if let Some(explanation) = self.missing_claim_message(&pod) {
            return self.park(number, &pod, &explanation);
        }
        let mut rejections: BTreeMap<&'static str, u32> = BTreeMap::new();
        let mut best: Option<(u32, &Name)> = None;
        for (node, node_state) in &self.nodes {
            match self.unfit_reason(node, node_state, runtime) {
                Some(reason) => *rejections.entry(reason).or_default() += 1,
                None if best.is_none_or(|(pods, _)| node_state.pods_taken < pods) => {
                    best = Some((node_state.pods_taken, node));
                }
                None => {}
            }
        }
        if let Some(node) = best.map(|(_, node)| node.clone()) {
            // The pod is neither bound nor terminating, so the binding cannot fail.
            let bound = self.bind_pod(name, &node);
            debug_assert!(bound.is_ok(), "{bound:?}");
            self.retry_unschedulable();
            return;
        }
        let explanation: Vec<String> = rejections
            .iter()
            .map(|(reason, nodes)| format!("{nodes} {reason}"))
            .collect();
        self.park(number, &pod, &format!("{}.", explanation.join(", ")));
    }

    /// Returns the scheduler's message for why the pod does not fit on the node, or `None` if it
    /// fits.
    fn unfit_reason(
        &self,
        node: &str,
        node_state: &NodeState,
        pod: &PodRuntime,
    ) -> Option<&'static str> {
        let matches_affinity = pod
            .placement
            .as_ref()
            .is_none_or(|placement| placement.allows_node(node));
        match node_state.unfit_reason(pod) {
            Some(explanation) if explanation.starts_with("node(s)") => Some(explanation),
            _ if !matches_affinity => Some("node(s) didn't match Pod's node affinity/selector"),
            None if self.overrides.crowded => Some("Insufficient cpu"),
            None if self.exceeds_largest_pod(pod.memory) => Some("Insufficient memory"),
            explanation => explanation,
        }
    }

    pub(super) fn exceeds_largest_pod(&self, memory: u64) -> bool {
        (self.overrides.largest_pod).is_some_and(|largest| memory > largest)
    }

    /// Marks the pod unschedulable with `explanation`, and sets it aside until something changes.
    fn park(&mut self, number: u64, pod: &Arc<Pod>, explanation: &str) {
        let name = pod.metadata.name.as_str().into();
        self.parked.insert(number, name);
        let message = format!("0/{} nodes are available: {explanation}", self.nodes.len());
        self.update_pod(pod, |pod| {
            let (reason, message) = (Some("Unschedulable"), Some(&*message));
            containers::set_condition(&mut pod.status, "PodScheduled", "False", reason, message);
        });
    }

    /// Deletes a node. Its pods stay unchanged until PodGC collects them.
    ///
    /// Returns whether the node existed.
    pub fn lose_node(&mut self, name: &str) -> bool {
        let existed = self.nodes.remove(name).is_some();
        if existed {
            self.plan_orphan_collection(name);
        }
        existed
    }

    /// Returns the nodes with their capacity and usage.
    #[must_use]
    pub fn nodes(&self) -> &im::OrdMap<Name, NodeState> {
        &self.nodes
    }
}
