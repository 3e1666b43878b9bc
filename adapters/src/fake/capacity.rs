//! The room on a node, and what a pod takes of it.

use super::{overrides::StartTrouble, placement::Placement};
use evenkeel_core::{Name, Span, Time};
use std::sync::Arc;

/// What a node has, and what is taken of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Room {
    /// CPU in thousandths.
    pub cpu: u64,
    /// Memory in bytes.
    pub memory: u64,
    /// The most pods.
    pub pods: u32,
    /// CPU asked for by pods that have not finished.
    pub cpu_taken: u64,
    /// Memory asked for by pods that have not finished.
    pub memory_taken: u64,
    /// How many pods are there that have not finished.
    pub pods_taken: u32,
    /// Nothing more is to be scheduled there: `spec.unschedulable`.
    pub cordoned: bool,
    /// Its kubelet says nothing.
    pub silent: bool,
    /// It has been silent for so long that the control plane has noticed.
    pub unreachable: bool,
    /// The zone that it is in.
    pub(super) zone: Option<Name>,
    /// Which outage it was silent in last.
    pub(super) outage: u64,
}

impl Room {
    /// What there is too little of for such a pod, in the scheduler's words.
    pub(super) fn unfit_reason(&self, pod: &PodRuntime) -> Option<&'static str> {
        if self.unreachable {
            Some("node(s) had untolerated taint {node.kubernetes.io/unreachable: }")
        } else if self.cordoned {
            Some("node(s) were unschedulable")
        } else if self.pods_taken >= self.pods {
            Some("Too many pods")
        } else if self.cpu_taken.saturating_add(pod.cpu) > self.cpu {
            Some("Insufficient cpu")
        } else if self.memory_taken.saturating_add(pod.memory) > self.memory {
            Some("Insufficient memory")
        } else {
            None
        }
    }
}

/// What a pod does not show.
#[derive(Clone, Debug)]
pub(super) struct PodRuntime {
    /// Its place in the order of creation.
    pub number: u64,
    pub cpu: u64,
    pub memory: u64,
    /// Where it may go; None: anywhere.
    pub placement: Option<Arc<Placement>>,
    /// The node on which it holds room.
    pub reserved_node: Option<Name>,
    /// The kubelet has heard of it.
    pub seen_by_kubelet: bool,
    /// When its containers will have ended.
    pub stop_at: Option<Time>,
    /// When they are killed, if they have not.
    pub killed_at: Time,
    /// How long it takes to start, once its image is there, by chance alone.
    pub base_start_time: Span,
    /// It takes so many times as long.
    pub slowness: u32,
    /// How many tries to pull its image will fail; None: all.
    pub failing_pulls: Option<u32>,
    pub pulls: u8,
    /// Why its containers can't be made, where they can't.
    pub blocked: Option<StartTrouble>,
    /// Which trouble with starting has struck it last.
    pub start_fault_generation: u64,
}

impl PodRuntime {
    pub fn is_gated(&self) -> bool {
        self.placement
            .as_ref()
            .is_some_and(|placement| placement.gated)
    }

    /// How long it takes to start.
    pub fn start_time(&self) -> Span {
        Span(self.base_start_time.0.saturating_mul(self.slowness.into()))
    }

    /// The same pod, on no node and known to no kubelet.
    pub fn unbound(self) -> Self {
        Self {
            reserved_node: None,
            seen_by_kubelet: false,
            stop_at: None,
            ..self
        }
    }
}

/// An amount as nodes count it: what is beyond that is as much as can be counted.
pub(super) fn clamp_to_u64(amount: i128) -> u64 {
    u64::try_from(amount.max(0)).unwrap_or(u64::MAX)
}
