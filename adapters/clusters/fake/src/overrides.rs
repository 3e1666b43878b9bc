//! Cluster state that lasts until a test changes it: persistent faults and admission settings.

use super::{
    audit::{Kind, Verb},
    faults::Fault,
    injection::{Admission, Subject},
    queue::Queue,
};
use evenkeel_api::pod::{Container, OwnerReference, Pod, Resources};
use evenkeel_core::{Name, Span, Time};
use im::{OrdMap, OrdSet, Vector};
use std::{collections::BTreeMap, sync::Arc};

/// The persistent faults and admission settings that are currently active.
#[derive(Clone, Debug, Default)]
pub(super) struct Overrides {
    /// The reason with which kubelets reject pods, and the number of pods still to reject (`None`
    /// for all).
    pub rejection: Option<(Rejection, Option<u32>)>,
    pub start_fault: Option<StartFault>,
    /// Incremented whenever `start_fault` is set, so that each fault is applied to a pod only once.
    pub start_fault_generation: u64,
    /// Multiplier for the startup time of pods. 0 is treated as 1.
    pub slowness: u32,
    pub never_ready: bool,
    /// Whether an OOM kill leaves the container's other processes running.
    pub single_process_oom_kill: bool,
    pub stopping: Stopping,
    /// Whether other workloads use up all free capacity.
    pub crowded: bool,
    /// The most memory that other workloads leave for any one pod, in bytes.
    pub largest_pod: Option<u64>,
    /// Whether new pods get a scheduling gate.
    pub gating: bool,
    pub queue: Option<Queue>,
    /// Pods that the scheduler ignores.
    pub held: OrdSet<Name>,
    pub namespace: Namespace,
    pub no_service_account: bool,
    pub quota: Option<Quota>,
    pub max_memory: Option<u64>,
    pub denied: OrdSet<(Kind, Verb)>,
    pub webhook: Option<Webhook>,
    /// Whether admission control replaces the labels of new pods and claims.
    pub replaces_labels: bool,
    /// The manifests of the executor pods whose labels admission control has replaced, by UID.
    pub relabeled: OrdMap<Name, Arc<serde_json::Value>>,
    /// Whether objects have lost their owners since a fleet last asked.
    pub dropped_owners: bool,
    /// Whether the API server is unreachable for fleets.
    pub api_unreachable: bool,
    /// One-time faults for the next requests, in order. `faults` applies to all requests after
    /// them.
    pub next_faults: OrdMap<(Kind, Verb), Vector<Fault>>,
    pub faults: OrdMap<(Kind, Verb), Fault>,
    /// The fault for pod creates, by group.
    pub group_faults: OrdMap<Name, Fault>,
    pub admissions: OrdMap<Subject, Admission>,
    pub credentials_expired: bool,
    pub collector_delay: Option<Span>,
    /// Whether the garbage collector and the controllers of Jobs are stopped.
    pub controllers_stopped: bool,
}

/// The reason why a kubelet rejects a pod that was bound to its node. The pod fails immediately
/// with this reason, and no container is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rejection {
    /// `UnexpectedAdmissionError`: a device could not be allocated.
    UnexpectedAdmissionError,
    /// `OutOfcpu`: other pods reached the node first and used up its CPU.
    OutOfCpu,
    /// `OutOfmemory`.
    OutOfMemory,
    /// `OutOfpods`.
    OutOfPods,
    /// `NodeAffinity`: the node's labels changed after the pod was scheduled.
    NodeAffinity,
}

impl Rejection {
    /// Returns the reason and message for the pod's status.
    pub(super) const fn reason_and_message(self) -> (&'static str, &'static str) {
        match self {
            Self::UnexpectedAdmissionError => (
                "UnexpectedAdmissionError",
                "Allocate failed due to no healthy devices present; cannot allocate unhealthy devices example.com/device, which is unexpected",
            ),
            Self::OutOfCpu => (
                "OutOfcpu",
                "Node didn't have enough resource: cpu, requested: 500, used: 15800, capacity: 16000",
            ),
            Self::OutOfMemory => (
                "OutOfmemory",
                "Node didn't have enough resource: memory, requested: 1073741824, used: 68182605824, capacity: 68719476736",
            ),
            Self::OutOfPods => (
                "OutOfpods",
                "Node didn't have enough resource: pods, requested: 1, used: 110, capacity: 110",
            ),
            Self::NodeAffinity => (
                "NodeAffinity",
                "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
            ),
        }
    }
}

/// How long containers take to exit after SIGTERM.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stopping {
    /// They exit after about [`FaultProfile::stop`](super::FaultProfile::stop).
    #[default]
    Usual,
    /// They exit just before the grace period ends.
    WholeGrace,
    /// They ignore SIGTERM and are killed when the grace period ends.
    Never,
}

impl Stopping {
    /// Returns when the containers exit if the grace period ends at `until`, or `None` to use a
    /// random time around `FaultProfile::stop`.
    pub(super) fn exit_time(self, until: Time) -> Option<Time> {
        match self {
            Self::Usual => None,
            Self::WholeGrace => Some(until.before(Span(1))),
            Self::Never => Some(until),
        }
    }
}

/// A fault that keeps pods from starting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StartFault {
    /// The image cannot be pulled: `ErrImagePull`, then `ImagePullBackOff` until the next attempt.
    ImagePull {
        /// Number of attempts that fail. With `None`, all fail until the fault is healed.
        tries: Option<u32>,
    },
    /// The image name is invalid: `InvalidImageName`, until the fault is healed.
    ImageName,
    /// The container's configuration refers to a missing object: `CreateContainerConfigError`,
    /// until the fault is healed.
    ContainerConfig,
}

/// The state of the namespace.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Namespace {
    /// The namespace exists and accepts new objects.
    #[default]
    Active,
    /// The namespace is being deleted and rejects new objects. Existing objects stay until a client
    /// deletes them.
    Terminating,
    /// The namespace does not exist, so creates fail with 404.
    Missing,
}

/// The changes that a mutating webhook makes to every new pod, from any client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Webhook {
    /// A container to add, unless the pod already has one of that name.
    pub sidecar: Option<Sidecar>,
    /// Labels to add or overwrite.
    pub labels: BTreeMap<String, String>,
    /// Annotations to add or overwrite.
    pub annotations: BTreeMap<String, String>,
    /// An owner reference to add.
    pub owner: Option<OwnerReference>,
}

/// A container that a webhook adds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sidecar {
    /// The container's name, such as `istio-proxy`.
    pub name: String,
    /// Whether the container is inserted first instead of last.
    pub first: bool,
    /// The container's requests and limits.
    pub resources: Resources,
}

impl Webhook {
    /// Returns a webhook that appends a container with the given name.
    #[must_use]
    pub fn with_sidecar(name: &str) -> Self {
        let sidecar = Sidecar {
            name: name.to_owned(),
            ..Sidecar::default()
        };
        Self {
            sidecar: Some(sidecar),
            ..Self::default()
        }
    }

    pub(super) fn mutate(&self, pod: &mut Pod) {
        let containers = &mut Arc::make_mut(&mut pod.spec).containers;
        if let Some(sidecar) = &self.sidecar
            && containers
                .iter()
                .all(|container| container.name != sidecar.name)
        {
            let container = Container {
                name: sidecar.name.clone(),
                image: Some("registry.example/sidecar:1".to_owned()),
                resources: sidecar.resources.clone(),
            };
            let index = if sidecar.first { 0 } else { containers.len() };
            containers.insert(index, container);
        }
        let meta = &mut pod.metadata;
        let added = |entries: &BTreeMap<String, String>| entries.clone().into_iter();
        Arc::make_mut(&mut meta.labels).extend(added(&self.labels));
        Arc::make_mut(&mut meta.annotations).extend(added(&self.annotations));
        meta.owner_references.extend(self.owner.clone());
    }
}

/// The totals that the namespace's ResourceQuota allows. `None` means no limit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Quota {
    /// The quota's name.
    pub name: String,
    /// `pods`: the number of pods that are neither finished nor stuck terminating.
    pub pods: Option<u64>,
    /// `requests.memory`: the sum for unfinished pods, in bytes.
    pub memory: Option<u64>,
    /// `persistentvolumeclaims`.
    pub claims: Option<u64>,
}
