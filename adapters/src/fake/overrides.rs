//! What holds in a cluster until a test changes it: trouble that lasts, and what the namespace allows.

use super::{
    audit::{Kind, Verb},
    faults::Fault,
    queue::Queue,
};
use crate::api::pod::{Container, OwnerReference, Pod, Resources};
use evenkeel_core::{Name, Span, Time};
use im::{OrdMap, OrdSet, Vector};
use std::{collections::BTreeMap, sync::Arc};

/// The troubles that last until they are put right.
#[derive(Clone, Debug, Default)]
pub(super) struct Overrides {
    /// How kubelets reject pods, and how many more of them; None: all.
    pub rejection: Option<(Rejection, Option<u32>)>,
    pub start_fault: Option<StartTrouble>,
    /// Numbers the troubles with starting: each strikes a pod once.
    pub start_fault_generation: u64,
    /// Pods take so many times as long to start; 0 as 1.
    pub slowness: u32,
    pub never_ready: bool,
    pub stopping: Stopping,
    /// Others take all the room.
    pub crowded: bool,
    /// New pods get a scheduling gate.
    pub gating: bool,
    pub queue: Option<Queue>,
    /// Pods that the scheduler leaves alone.
    pub held: OrdSet<Name>,
    pub namespace: Namespace,
    pub no_service_account: bool,
    pub quota: Option<Quota>,
    pub max_memory: Option<u64>,
    pub denied: OrdSet<(Kind, Verb)>,
    pub webhook: Option<Webhook>,
    /// Fleets find no API server.
    pub api_unreachable: bool,
    /// How the next requests go wrong, and all after them.
    pub next_faults: OrdMap<(Kind, Verb), Vector<Fault>>,
    pub faults: OrdMap<(Kind, Verb), Fault>,
    /// By which creates of a group's pods go wrong.
    pub group_faults: OrdMap<Name, Fault>,
}

/// Why kubelets reject pods that were bound to them. The pod is Failed with that reason at once, and no container of it
/// was ever made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rejection {
    /// `UnexpectedAdmissionError`: a device could not be given.
    UnexpectedAdmissionError,
    /// `OutOfcpu`: others have come to the node before it.
    OutOfCpu,
    /// `OutOfmemory`.
    OutOfMemory,
    /// `OutOfpods`.
    OutOfPods,
    /// `NodeAffinity`: the node's labels were changed after the scheduler looked at them.
    NodeAffinity,
}

impl Rejection {
    /// The reason and the message in the pod's status.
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

/// How containers end once they are asked to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stopping {
    /// After [`Weather::stop`](super::Weather::stop).
    #[default]
    Usual,
    /// By themselves, with the very last of their grace.
    WholeGrace,
    /// Not by themselves: they are killed when their grace is over.
    Never,
}

impl Stopping {
    /// When they will have ended, where their grace is over at `until`; None: when the weather says.
    pub(super) fn exit_time(self, until: Time) -> Option<Time> {
        match self {
            Self::Usual => None,
            Self::WholeGrace => Some(until.before(Span(1))),
            Self::Never => Some(until),
        }
    }
}

/// Why pods don't start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartTrouble {
    /// The image can't be pulled: `ErrImagePull`, then `ImagePullBackOff` until the next try.
    ImagePull {
        /// How many tries fail; None: all, until it is healed.
        tries: Option<u32>,
    },
    /// The image's name is none: `InvalidImageName`, until it is healed.
    ImageName,
    /// The container's configuration refers to what is not there: `CreateContainerConfigError`, until it is healed.
    ContainerConfig,
}

/// How the namespace is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Namespace {
    /// As it must be.
    #[default]
    Active,
    /// On its way out: nothing more can be made in it. What is there goes when somebody deletes it.
    Terminating,
    /// Not there: nothing can be made in it.
    Missing,
}

/// What a mutating webhook does to each new pod, whoever makes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Webhook {
    /// A container that it adds, unless there is one of that name.
    pub sidecar: Option<Sidecar>,
    /// Labels that it adds or overwrites.
    pub labels: BTreeMap<String, String>,
    /// Annotations that it adds or overwrites.
    pub annotations: BTreeMap<String, String>,
    /// An owner that it adds.
    pub owner: Option<OwnerReference>,
}

/// A container that a webhook adds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sidecar {
    /// Its name, as `istio-proxy`.
    pub name: String,
    /// Whether it comes before the others.
    pub first: bool,
    /// What it needs.
    pub resources: Resources,
}

impl Webhook {
    /// One that adds a container of that name behind the others.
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

/// What a ResourceQuota of the namespace allows in all; None: no bound.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Quota {
    /// Its name.
    pub name: String,
    /// `pods`: those that have not finished, nor are stuck on their way out.
    pub pods: Option<u64>,
    /// `requests.memory` in bytes: of pods that have not finished.
    pub memory: Option<u64>,
    /// `persistentvolumeclaims`.
    pub claims: Option<u64>,
}
