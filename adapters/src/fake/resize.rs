//! The `resize` subresource, which changes a running container's memory if its node has the
//! capacity.

use super::{
    Answer, admission, audit::Kind, containers, refusal, refusal::FieldError, timers::PodStep,
    world::World,
};
use crate::api::{
    answer::Refused,
    pod::{Container, Pod},
    quantity::binary,
};
use evenkeel_core::{Name, Span, Uid};
use std::sync::Arc;

/// Approximate time a kubelet takes to apply a resize or report that it cannot.
const RESIZE_DELAY: Span = Span(200);
/// The condition of a pod whose node cannot grant a resize, either for now (`Deferred`) or ever
/// (`Infeasible`).
const PENDING: &str = "PodResizePending";

/// A request to resize one container's memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Resize {
    /// If set, the patch is rejected unless the pod has this UID.
    pub uid: Option<Uid>,
    /// The container's name.
    pub container: String,
    /// The new memory request, in bytes.
    pub request: u64,
    /// The new memory limit, in bytes.
    pub limit: u64,
}

impl World {
    pub(super) fn resize_pod(&mut self, name: &str, resize: &Resize) -> Answer<Arc<Pod>> {
        let existing = self.get_pod(name)?;
        let uid = FieldError::changed_uid(resize.uid.as_ref(), &existing.metadata);
        let mut errors: Vec<FieldError> = uid.into_iter().collect();
        let mut pod = Pod::clone(&existing);
        let mut containers = Arc::make_mut(&mut pod.spec).containers.iter_mut();
        let Some(container) = containers.find(|container| container.name == resize.container)
        else {
            let image = format!("spec.containers[{}].image", existing.spec.containers.len());
            let message = "containers may not be added or removed on resize";
            errors.push(FieldError::required(image, ""));
            errors.push(FieldError::forbidden("spec.containers", message));
            return Err(refusal::invalid("Pod", name, &errors));
        };
        let resources = &mut container.resources;
        for (quantities, bytes) in [
            (&mut resources.requests, resize.request),
            (&mut resources.limits, resize.limit),
        ] {
            quantities.insert("memory".to_owned(), binary(bytes));
        }
        if resize.request > resize.limit {
            let message = format!(
                "must be less than or equal to memory limit of {}",
                binary(resize.limit)
            );
            errors.push(FieldError::invalid(
                "spec.containers[0].resources.requests",
                &binary(resize.request),
                &message,
            ));
        }
        let old_class = qos_class(&existing);
        if old_class != qos_class(&pod) {
            let message = "Pod QOS Class may not change as a result of resizing";
            errors.push(FieldError::invalid("spec", old_class, message));
        }
        if lacks_resize_support(&existing) {
            let message = "Pod running on node without support for resize";
            errors.push(FieldError::forbidden("spec", message));
        }
        if !errors.is_empty() {
            return Err(refusal::invalid("Pod", name, &errors));
        }
        self.check_node_capacity(&pod)?;
        self.check_limit_range(&pod)?;
        self.check_pod_quota(&pod, Some(&existing))?;
        if pod == *existing {
            return Ok(existing);
        }
        let pod = self.write_pod(pod);
        if pod.spec.node_name.is_none() {
            self.reserve_memory(&name.into(), admission::memory_request(&pod));
        }
        self.plan_resize(&pod);
        Ok(pod)
    }

    /// Checks that the pod's node exists and that its total memory covers the pod's request.
    fn check_node_capacity(&self, pod: &Pod) -> Answer<()> {
        let Some(node) = pod.spec.node_name.as_deref() else {
            return Ok(());
        };
        let forbidden =
            |message: &str| refusal::forbidden(Kind::Pods.resource(), &pod.metadata.name, message);
        let Some(node_state) = self.nodes.get(node) else {
            return Err(forbidden(&format!("node {node:?} not found")));
        };
        let (requested, allocatable) = (admission::memory_request(pod), node_state.memory);
        if !self.config.checks_capacity || requested <= allocatable {
            return Ok(());
        }
        let message = format!(
            "node didn't have enough allocatable resources: memory, requested: {requested}, allocatable: {allocatable}"
        );
        Err(Refused {
            causes: vec!["NodeCapacity".to_owned()],
            ..forbidden(&message)
        })
    }

    /// Plans the kubelet's check of the pod's requested resources against its allocated ones.
    pub(super) fn plan_resize(&mut self, pod: &Pod) {
        self.plan_pod_step(RESIZE_DELAY, pod, PodStep::Resize);
    }

    /// Retries the deferred resizes after capacity has become available.
    pub(super) fn retry_resizes(&mut self) {
        for name in std::mem::take(&mut self.deferred) {
            if let Some(pod) = self.store.pods.get(&name).cloned() {
                self.plan_resize(&pod);
            }
        }
    }

    pub(super) fn apply_resize(&mut self, existing: &Pod) {
        if existing.status.phase != "Running" {
            return;
        }
        let name: Name = existing.metadata.name.as_str().into();
        let runtime = self.runtimes.get(&name);
        let node = existing.spec.node_name.as_deref().unwrap_or_default();
        let (Some(runtime), Some(node_state)) = (runtime, self.nodes.get(node)) else {
            return;
        };
        let (allocated, requested) = (runtime.memory, admission::memory_request(existing));
        let used_by_others = node_state.memory_taken.saturating_sub(allocated);
        let message = |kind: &str, used: &str| {
            let capacity = node_state.memory;
            format!(
                "Node didn't have enough {kind}: memory, requested: {requested}{used}, capacity: {capacity}"
            )
        };
        let refusal = if requested > node_state.memory {
            Some(("Infeasible", message("capacity", "")))
        } else if requested > allocated
            && used_by_others.saturating_add(requested) > node_state.memory
        {
            Some((
                "Deferred",
                message("resource", &format!(", used: {used_by_others}")),
            ))
        } else {
            None
        };
        let mut pod = existing.clone();
        match refusal {
            Some((reason, message)) => {
                containers::set_condition(
                    &mut pod.status,
                    PENDING,
                    "True",
                    Some(reason),
                    Some(&message),
                );
                if reason == "Deferred" {
                    self.deferred.insert(name);
                }
            }
            None => {
                pod.status
                    .conditions
                    .retain(|condition| condition.kind != PENDING);
                containers::allocate_resources(&mut pod);
                self.reserve_memory(&name, requested);
            }
        }
        if pod != *existing {
            self.write_pod(pod);
        }
    }

    /// Changes the pod's memory reservation on its node to `requested` bytes.
    fn reserve_memory(&mut self, name: &Name, requested: u64) {
        let Some(runtime) = self.runtimes.get_mut(name) else {
            return;
        };
        let allocated = std::mem::replace(&mut runtime.memory, requested);
        let node = runtime.reserved_node.clone();
        if let Some(node_state) = node.and_then(|node| self.nodes.get_mut(&node)) {
            node_state.memory_taken = node_state
                .memory_taken
                .saturating_sub(allocated)
                .saturating_add(requested);
        }
        if requested < allocated {
            self.retry_unschedulable();
        }
    }
}

/// Returns whether a running container's status has no resources. The API server takes that to mean
/// that the node does not support resizing.
fn lacks_resize_support(pod: &Pod) -> bool {
    let mut running = pod.status.container_statuses.iter();
    let running = running.find(|status| status.state.running.is_some());
    running.is_some_and(|status| status.resources.is_none())
}

/// Returns the pod's QoS class.
fn qos_class(pod: &Pod) -> &'static str {
    let containers = &pod.spec.containers;
    let all = |test: fn(&Container) -> bool| containers.iter().all(test);
    if all(|container| {
        container.resources.requests.is_empty() && container.resources.limits.is_empty()
    }) {
        "BestEffort"
    } else if all(|container| {
        let (requests, limits) = (&container.resources.requests, &container.resources.limits);
        ["cpu", "memory"].iter().all(|resource| {
            limits.contains_key(*resource) && requests.get(*resource) == limits.get(*resource)
        })
    }) {
        "Guaranteed"
    } else {
        "Burstable"
    }
}
