//! Reports about single executors, from the engine, from workers and from the cluster.

use super::Reporter;
use crate::{input::EngineReport, types::ExecutorId, work::WorkState};
use serde::{Deserialize, Serialize};

/// A report about one executor.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[serde(from = "EngineReport", into = "EngineReport")]
#[non_exhaustive]
pub enum Report {
    /// The engine's report.
    Engine(EngineReport),
    /// The executor's own report (WORK).
    Work(WorkReport),
    /// A value that was observed in the cluster for this executor.
    Cluster(ExecutorId, ClusterMetric),
    /// A report from `Workers` about this executor's tasks.
    Task(ExecutorId, TaskReport),
}

/// Distinguishes a bad task from executors that cannot work (FAIL-1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum TaskReport {
    /// The executor has completed a task.
    Completed,
    /// Whether the executor's only task has already failed on another executor.
    Suspect(bool),
}

/// The report of a self-reporting worker that receives a reply (WORK).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct WorkReport {
    /// The worker's id.
    pub executor: ExecutorId,
    /// The reported state.
    pub state: WorkState,
    /// The report's position among the worker's reports, if the worker numbers them.
    pub sequence: Option<u64>,
    /// Where in the worker's pod the report comes from.
    pub source: Source,
    /// How much work a busy worker has, if the report says so (SERVICE).
    pub load: Option<Load>,
}

/// An amount of work, in thousandths of a task. The core only adds and compares loads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Load(pub(crate) u64);

impl Load {
    /// Ranks a worker whose load is not known after all others.
    pub(crate) const UNKNOWN: Self = Self(u64::MAX);
    pub(crate) const ONE_TASK: Self = Self(1000);

    /// Returns the load of this many tasks.
    #[must_use]
    pub fn of_tasks(tasks: u32) -> Self {
        Self(u64::from(tasks) * Self::ONE_TASK.0)
    }

    /// Returns the load of this many thousandths of a task.
    #[must_use]
    pub fn of_thousandths(thousandths: u64) -> Self {
        Self(thousandths)
    }
}

/// The origin of a [`WorkReport`]. Only the pods of the operator distinguish them (SERVICE).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Source {
    /// A program that speaks for the whole pod.
    #[default]
    Pod,
    /// A probe of the pod.
    Probe,
    /// A program that speaks only for itself.
    Reporter(Reporter),
    /// The operator, for a chosen worker that finishes its tasks on SIGTERM. The report ends the
    /// drain, whatever its state is, so that the pod is deleted.
    Sigterm,
}

impl Source {
    /// Returns the program, if it speaks only for itself.
    #[must_use]
    pub fn reporter(self) -> Option<Reporter> {
        match self {
            Self::Reporter(reporter) => Some(reporter),
            Self::Pod | Self::Probe | Self::Sigterm => None,
        }
    }
}

impl WorkReport {
    /// Creates a report.
    #[must_use]
    pub fn new(executor: ExecutorId, state: WorkState, sequence: Option<u64>) -> Self {
        Self {
            executor,
            state,
            sequence,
            source: Source::Pod,
            load: None,
        }
    }

    /// Sets where the report comes from.
    #[must_use]
    pub fn with_source(mut self, source: Source) -> Self {
        self.source = source;
        self
    }

    /// Sets how much work the worker has. Only a `busy` report keeps it.
    #[must_use]
    pub fn with_load(mut self, load: Option<Load>) -> Self {
        self.load = load.filter(|_| self.state == WorkState::Busy);
        self
    }
}

/// A value that the runtime observes in the cluster and reports for one executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ClusterMetric {
    /// The zone of the executor's node (SHRINK-2).
    Zone(ZoneId),
    /// Whether the executor's image is being pulled, if its pod's status does not show it (GROW-6).
    Pulling(bool),
    /// The pod's own disk limit that the executor exceeded, in bytes (MORE).
    DiskLimit(u64),
    /// Whether a client is reading the executor's log, which needs its pod (POOL).
    LogInUse(bool),
}

/// Identifies a zone by a hash of its name. The core only compares zones, so a collision would make
/// it treat two zones as one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ZoneId(pub(crate) i64);

impl ZoneId {
    /// Returns the id of the zone with this name.
    #[must_use]
    pub fn of(zone: &str) -> Self {
        let step = |hash: i64, byte: u8| hash.wrapping_mul(31).wrapping_add(byte.into());
        Self(zone.bytes().fold(0, step))
    }
}
