//! SERVICE: what a pod shows about its worker, across restarts of containers and of controllers.

use serde::{Deserialize, Serialize};

/// The restarts and the recorded state of a service's worker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct WorkerView {
    /// The sum of the containers' restart counts, or `None` if the pod does not restart them. If it
    /// does, an adapter shows a container that is due to restart as waiting, not as terminated.
    pub restarts: Option<u32>,
    /// Which container is waiting to be restarted.
    pub stopped: Stopped,
    /// The state in the pod's label.
    pub recorded: RecordedState,
    /// Whether the pod is labeled as having to leave its node (MOVE).
    pub displaced: bool,
    /// Whether the pod is labeled as the subject of an eviction, which waits for its drain (MOVE).
    #[serde(skip_serializing_if = "crate::is_default")]
    pub evicted: bool,
    /// The pod's deletion cost. Among equally useful workers, those with a lower cost go first.
    pub deletion_cost: i32,
    /// The state of the readiness gate that the operator has given the pod.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub gate: Gate,
}

/// The state of the readiness gate that takes a draining worker out of its Services.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Gate {
    /// The pod has no such gate.
    #[default]
    Absent,
    /// The gate has not been set yet, which keeps the pod from being Ready.
    Unset,
    /// The pod may be Ready.
    Open,
    /// The pod may not be Ready.
    Closed,
}

/// Which of a pod's containers is not running.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Stopped {
    /// The worker's container is running.
    #[default]
    None,
    /// The worker's container is not running.
    Worker,
    /// One of several containers is not running, and the pod does not say which has the worker.
    Unknown,
}

/// The state that a worker's pod records. It lags behind the reports, so decisions use only whether
/// the worker has ever reported, and whether an earlier incarnation has chosen it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RecordedState {
    /// The pod has no record, so a silent worker may have a task.
    #[default]
    Unknown,
    /// The worker has never been granted a task. It gets none until the record has changed.
    Silent,
    /// The worker has reported, and was idle.
    Idle,
    /// The worker has reported, and was busy.
    Busy,
    /// The worker has reported, and was chosen for removal.
    Draining,
}

impl RecordedState {
    /// Returns the value of the pod's label.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Silent => "silent",
            Self::Idle => "idle",
            Self::Busy => "busy",
            Self::Draining => "draining",
        }
    }

    /// Returns the state with this [`name`](Self::name), or `Unknown` if there is none.
    #[must_use]
    pub fn from_name(name: &str) -> Self {
        let mut states = [Self::Silent, Self::Idle, Self::Busy, Self::Draining].into_iter();
        states
            .find(|state| state.name() == name)
            .unwrap_or_default()
    }

    /// Returns whether the worker has reported.
    #[must_use]
    pub const fn has_reported(self) -> bool {
        !matches!(self, Self::Unknown | Self::Silent)
    }
}
