//! The simulated kubelets, which start, run and stop the pods on their nodes.

use super::{
    Endings, admission,
    capacity::PodRuntime,
    containers::{
        Exit, allocate_resources, is_finished, running_since, set_condition, set_not_ready,
        set_readiness, set_terminated, statuses, update_phase,
    },
    timers::{ObjectKey, PodStep, Timer},
    world::World,
};
use evenkeel_api::{
    pod::{Container, ContainerState, Pod, Waiting},
    quantity::Quantity,
    view::main_container,
};
use evenkeel_core::{Span, Time};
use std::sync::Arc;

/// A kubelet's initial delay before it retries an image pull. The delay doubles up to five minutes.
const PULL_BACKOFF: Span = Span::seconds(10);
const MAX_PULL_BACKOFF: Span = Span::seconds(300);

/// A kubelet's delay before it retries mounting a missing volume.
const MOUNT_RETRY: Span = Span::seconds(2);

/// The initial waiting reason of a pod's containers.
const CREATING: &str = "ContainerCreating";

/// Retry interval for reporting a container exit on a silent node.
const REPORT_RETRY: Span = Span::seconds(10);

impl World {
    pub(super) fn new_pod_runtime(&mut self, pod: &Pod, number: u64) -> PodRuntime {
        let profile = &self.config.fault_profile;
        let rng = &mut self.rng.node;
        let slow = rng.percent(profile.slow_start.get());
        let start = rng.around(profile.start);
        let bad_pulls = match rng.percent(profile.pull_errors.get()) {
            false => Some(0),
            true if rng.percent(50) => Some(1 + rng.below(3) as u32),
            true => None,
        };
        PodRuntime {
            number,
            cpu: admission::total_request(pod, "cpu", Quantity::milli),
            memory: admission::memory_request(pod),
            placement: self.placement.take(),
            reserved_node: None,
            seen_by_kubelet: false,
            stop_at: None,
            killed_at: Time::NEVER,
            base_start_time: Span(start.0.saturating_mul(if slow { 10 } else { 1 })),
            slowness: 1,
            failing_pulls: bad_pulls,
            pulls: 0,
            blocked: None,
            start_fault_generation: 0,
        }
    }

    pub(super) fn is_kubelet_running(&self, pod: &Pod) -> bool {
        let node = pod.spec.node_name.as_deref();
        let is_responsive = |node| {
            self.nodes
                .get(node)
                .is_some_and(|node_state| !node_state.silent)
        };
        self.config.kubelet && node.is_some_and(is_responsive)
    }

    /// Makes the kubelet process a pod from scratch, as it does after a kubelet restart.
    pub(super) fn kubelet_resync(&mut self, pod: &Arc<Pod>) {
        if let Some(runtime) = self.runtimes.get_mut(pod.metadata.name.as_str()) {
            runtime.seen_by_kubelet = false;
            runtime.stop_at = None;
        }
        if pod.status.phase == "Running" {
            self.plan_resize(pod);
        }
        self.kubelet_sync(pod);
    }

    /// Shows the kubelet a pod's current state, so that it plans the next step: setup for a new
    /// pod, or the stop of a deleted one.
    pub(super) fn kubelet_sync(&mut self, pod: &Arc<Pod>) {
        if !self.is_kubelet_running(pod) {
            return;
        }
        let (now, slowness) = (self.now, self.overrides.slowness.max(1));
        let meta = &pod.metadata;
        let Some(runtime) = self.runtimes.get_mut(meta.name.as_str()) else {
            return;
        };
        if let Some(until) = meta.deletion_timestamp {
            if meta.deletion_grace_period_seconds.unwrap_or(0) == 0 {
                return;
            }
            let mut until = World::time_of(until);
            if until < now {
                // A kubelet that sees the deletion after its deadline still grants the full grace
                // period.
                let grace = meta.deletion_grace_period_seconds.unwrap_or(0);
                until = now.after(Span::seconds(grace.unsigned_abs()));
            }
            let first = match runtime.stop_at {
                _ if is_finished(pod) => now,
                Some(planned) => planned,
                None => self.overrides.stopping.exit_time(until).unwrap_or_else(|| {
                    now.after(self.rng.node.around(self.config.fault_profile.stop))
                }),
            };
            let stop = first.min(until).max(now);
            if runtime.stop_at.is_none_or(|planned| stop < planned) {
                runtime.stop_at = Some(stop);
                runtime.killed_at = until;
                let key = ObjectKey::of(&pod.metadata);
                self.timers.plan(stop, Timer::Pod(key, PodStep::Stop));
            }
        } else if !runtime.seen_by_kubelet && pod.status.phase == "Pending" {
            runtime.seen_by_kubelet = true;
            runtime.slowness = slowness;
            let delay = Span(runtime.start_time().0 / 8);
            if !self.plan_rejection(pod) {
                self.plan_pod_step(delay, pod, PodStep::Prepare);
            }
        }
    }

    /// Runs a planned step of a pod. The step is skipped if the node is silent or the pod is no
    /// longer in the state that the step expects.
    pub(super) fn run_pod_step(&mut self, pod: &Arc<Pod>, step: PodStep) {
        let kubelet_running = self.is_kubelet_running(pod);
        let is_live = kubelet_running && pod.metadata.deletion_timestamp.is_none();
        let is_starting = is_live && pod.status.phase == "Pending";
        let is_running = is_live && pod.status.phase == "Running";
        match step {
            PodStep::Prepare if is_starting => self.prepare_pod(pod),
            PodStep::BackOff if is_starting => {
                self.set_containers_waiting(
                    pod,
                    "ImagePullBackOff",
                    "Back-off pulling image IMAGE",
                );
            }
            PodStep::Start if is_starting => self.start_containers(pod),
            PodStep::Reject(rejection) if is_starting => self.reject_pod(pod, rejection),
            // The kubelet of a silent node reports the exit once it is back.
            PodStep::Exit(_) if self.is_silent(pod) => self.plan_pod_step(REPORT_RETRY, pod, step),
            PodStep::Exit(exit) => self.exit_container(pod, &exit),
            PodStep::Restart(container) if is_running => self.restart_in_place(pod, &container),
            PodStep::ReportStatus(status) if kubelet_running => self.report_status(pod, *status),
            PodStep::Stop if kubelet_running => self.stop_pod(pod),
            PodStep::Resize if kubelet_running => self.apply_resize(pod),
            PodStep::Collect => self.collect_unscheduled(pod),
            _ => {}
        }
    }

    fn is_silent(&self, pod: &Pod) -> bool {
        let node = pod.spec.node_name.as_deref();
        node.is_some_and(|node| {
            self.nodes
                .get(node)
                .is_some_and(|node_state| node_state.silent)
        })
    }

    fn prepare_pod(&mut self, pod: &Arc<Pod>) {
        if self.missing_claim_message(pod).is_some() {
            // The volume cannot be mounted yet.
            self.plan_pod_step(MOUNT_RETRY, pod, PodStep::Prepare);
            return self.set_containers_waiting(pod, CREATING, "");
        }
        self.apply_start_fault(&pod.metadata.name);
        let Some(runtime) = self.runtimes.get_mut(&*pod.metadata.name) else {
            return;
        };
        if let Some(fault) = runtime.blocked {
            return self.report_create_error(pod, fault);
        }
        let pulls = u32::from(runtime.pulls);
        if runtime.failing_pulls.is_some_and(|bad| pulls >= bad) {
            let start = runtime.start_time();
            self.plan_pod_step(Span(start.0 - start.0 / 8), pod, PodStep::Start);
            if pod.status.container_statuses.is_empty() {
                self.set_containers_waiting(pod, CREATING, "");
            }
            return;
        }
        let backoff = PULL_BACKOFF.doubled(runtime.pulls, MAX_PULL_BACKOFF);
        runtime.pulls = runtime.pulls.saturating_add(1);
        self.plan_pod_step(backoff, pod, PodStep::Prepare);
        self.plan_pod_step(Span(backoff.0 / 5), pod, PodStep::BackOff);
        let message = "failed to pull and unpack image IMAGE: not found";
        self.set_containers_waiting(pod, "ErrImagePull", message);
    }

    /// Sets all containers to waiting with `reason` and `message`, in which `IMAGE` is replaced by
    /// each container's image. If the pod has no container statuses yet, `ContainerCreating` is
    /// reported first, as by a real kubelet.
    pub(super) fn set_containers_waiting(
        &mut self,
        current: &Arc<Pod>,
        reason: &str,
        message: &str,
    ) {
        if current.status.container_statuses.is_empty() && reason != CREATING {
            self.set_containers_waiting(current, CREATING, "");
        }
        let waiting = |container: &Container| {
            let image = format!("{:?}", container.image.as_deref().unwrap_or_default());
            let message = message.replace("IMAGE", &image);
            ContainerState {
                waiting: Some(Waiting {
                    reason: reason.to_owned(),
                    message: Some(message).filter(|message| !message.is_empty()),
                }),
                ..ContainerState::default()
            }
        };
        self.update_pod(current, |pod| {
            set_condition(&mut pod.status, "Initialized", "True", None, None);
            set_not_ready(&mut pod.status, "ContainersNotReady");
            pod.status.container_statuses = statuses(&pod.spec, false, waiting);
        });
    }

    fn start_containers(&mut self, pod: &Pod) {
        let mut pod = pod.clone();
        let number = self.runtimes.get(&*pod.metadata.name);
        let number = number.map_or(0, |runtime| runtime.number);
        let status = &mut pod.status;
        "Running".clone_into(&mut status.phase);
        let [_, a, b, c] = (number as u32).to_be_bytes();
        status.pod_ip = Some(format!("10.{a}.{b}.{c}"));
        for kind in ["Initialized", "ContainersReady", "Ready"] {
            set_condition(status, kind, "True", None, None);
        }
        let now = self.wall_second();
        status.container_statuses = statuses(&pod.spec, true, |_| running_since(now));
        allocate_resources(&mut pod);
        if self.overrides.never_ready {
            set_readiness(&mut pod.status, false);
        }
        let pod = self.write_pod(pod);
        let exits = self.exits.remove(&*pod.metadata.name);
        for (after, exit) in exits.unwrap_or_default() {
            self.plan_pod_step(after, &pod, PodStep::Exit(exit));
        }
    }

    /// Makes a running container exit on its own.
    pub(super) fn exit_container(&mut self, pod: &Pod, exit: &Exit) {
        if !self.is_kubelet_running(pod) {
            return;
        }
        let target = exit.container.as_deref().or_else(|| main_container(pod));
        let mut ended = pod.clone();
        for status in &mut ended.status.container_statuses {
            if Some(status.name.as_str()) == target && status.state.running.is_some() {
                set_terminated(status, exit);
            }
        }
        if ended != *pod {
            self.report_exit(ended);
        }
    }

    /// Reports that containers exited on their own. After the last one exits, a real kubelet first
    /// reports the exit with the old phase, and sets the terminal phase after cleanup.
    pub(super) fn report_exit(&mut self, mut ended: Pod) {
        let phase = ended.status.phase.clone();
        update_phase(&mut ended);
        if self.config.endings == Endings::Kubelet && is_finished(&ended) {
            let mut first = ended.clone();
            first.status.phase = phase;
            self.write_pod(first);
        }
        self.write_pod(ended);
    }

    /// Reports that a terminating pod's containers have stopped, and removes the pod.
    fn stop_pod(&mut self, pod: &Arc<Pod>) {
        let runtime = self.runtimes.get(&*pod.metadata.name);
        let due = |runtime: &&PodRuntime| runtime.stop_at.is_some_and(|at| at <= self.now);
        let Some(runtime) = runtime.filter(due) else {
            return;
        };
        let was_killed = runtime.killed_at <= self.now;
        if self.config.endings == Endings::Kubelet && !is_finished(pod) {
            if pod.status.phase == "Pending" && !pod.status.container_statuses.is_empty() {
                // A real kubelet first resets the waiting reason of a container that never ran.
                self.set_containers_waiting(pod, CREATING, "");
            }
            let mut ended = Pod::clone(pod);
            let graceful_code = self.config.stop_exit_code;
            let code = if was_killed { 137 } else { graceful_code };
            for status in &mut ended.status.container_statuses {
                if status.state.running.is_some() {
                    set_terminated(status, &Exit::with_code(code));
                } else if status.state.terminated.is_none() {
                    // The container never ran. This is the status that a kubelet reports for a
                    // container it does not know.
                    let reason = Some("ContainerStatusUnknown".to_owned());
                    let unknown_exit = Exit::with_code(137);
                    set_terminated(
                        status,
                        &Exit {
                            reason,
                            ..unknown_exit
                        },
                    );
                }
            }
            update_phase(&mut ended);
            self.write_pod(ended);
        }
        self.delete_immediately(&pod.metadata.name);
    }
}
