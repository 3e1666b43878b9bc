//! Test cases: the initial state and the timed events of a simulation run, as data.

mod event;
mod file;
mod fleet;
mod kinds;
mod protections;
mod termination;

pub use crate::case_file::{ExpectedViolation, FORMAT, ParseError};
pub use event::{
    EngineFault, Event, ExecutorReport, ForeignPod, Happening, PodFault, RequestFault, SharedQueue,
    SpecChange, Verb,
};
pub use fleet::{FleetFault, FleetPlan, Quality, Workers};
pub(crate) use fleet::{RELEASES, SIDECAR};
pub use kinds::Kind;
pub use protections::{DriverPlace, Protections};
pub use termination::Termination;

use crate::engine::EngineBehavior;
use evenkeel::core::{Config, Group, Span, Time, input::Shutdown};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The memory limit in the pod template of every test case, in bytes.
pub(crate) const TEMPLATE_MEMORY: u64 = 1 << 30;

/// A fleet, its cluster and engine, and the events to inject. Every run of a test case is
/// identical, byte for byte.
#[derive(Clone, Debug, PartialEq)]
pub struct TestCase {
    /// Random seed of the simulated cluster, which determines latencies and other timing.
    pub seed: u64,
    /// The fleet's config.
    pub config: Config,
    /// Whether the controller uses a lease (LIVE-1).
    pub lease: bool,
    /// Whether the pods have an owner (LIVE-3).
    pub owner: bool,
    /// The protections that the fleet uses.
    pub protections: Protections,
    /// Size and timing of the simulated cluster.
    pub cluster: Cluster,
    /// The initial groups.
    pub groups: BTreeMap<Group, GroupSpec>,
    /// Behavior of the built-in engine. Mostly irrelevant if the fleet's config has `engine: none`.
    pub engine: EngineBehavior,
    /// Duration of the fault phase. Afterward, all faults are healed and the fleet must converge.
    pub lasts: Span,
    /// The events to inject, sorted by time.
    pub happenings: Vec<Happening>,
    /// How the fleet is shut down after it has converged, or `None` to leave it running.
    pub ends: Option<Shutdown>,
    /// If set, the shutdown starts at this time during the fault phase, instead of after
    /// convergence.
    pub ends_at: Option<Time>,
    /// Whether the config was generated with extreme values.
    pub absurd: bool,
}

/// Initial desired state of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct GroupSpec {
    /// Desired number of executors.
    pub target: u64,
    /// Whether each pod has a sidecar container.
    #[serde(default)]
    pub sidecar: bool,
    /// Whether the group's primary template requires spot nodes. Its fallback template runs on any
    /// node (NEXT).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub spot: bool,
}

/// Size and average timings of the simulated cluster in a test case.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Cluster {
    /// Number of nodes.
    pub nodes: u32,
    /// Maximum number of pods per node.
    pub pods_per_node: u32,
    /// Latency of an API request.
    pub latency: Span,
    /// Time that the scheduler takes per pod.
    pub schedule: Span,
    /// Time that a pod takes to start.
    pub start: Span,
    /// Time that a pod takes to terminate.
    pub stop: Span,
    /// Termination grace period of pods, in seconds.
    pub grace: u32,
}

impl Default for Cluster {
    fn default() -> Self {
        Self {
            nodes: 3,
            pods_per_node: 110,
            latency: Span(5),
            schedule: Span(16),
            start: Span(2000),
            stop: Span(1000),
            grace: 30,
        }
    }
}
