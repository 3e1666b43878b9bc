//! WORK: the messages between a self-reporting worker and the controller.
//!
//! A worker reports [`Busy`](WorkState::Busy) before it takes a task, and repeats its state every
//! few seconds. Once it is chosen for removal, every reply is [`Stop`](WorkReply::Stop). The worker
//! is deleted only after it has confirmed that, by exiting or by reporting
//! [`Drained`](WorkState::Drained). Safety therefore does not depend on the order of reports, on
//! the controller's memory, or on how long a delete is in flight.

use serde::{Deserialize, Serialize};

/// The state that a worker reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum WorkState {
    /// The worker has no task.
    Idle,
    /// The worker has a task, or asks to take one.
    Busy,
    /// The worker has no task, and will never take one again.
    Drained,
}

impl WorkState {
    /// All states.
    pub const ALL: &[Self] = &[Self::Idle, Self::Busy, Self::Drained];

    /// Returns the state's name in the control API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Idle => "idle",
            Self::Busy => "busy",
            Self::Drained => "drained",
        }
    }

    /// Returns the state with this [`name`](Self::name).
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|state| state.name() == name)
    }
}

/// The controller's reply to a worker's report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum WorkReply {
    /// The worker may take tasks.
    Continue,
    /// The worker was chosen for removal. It must take no new task, finish its current ones, and
    /// then exit or report [`WorkState::Drained`].
    Stop,
    /// The controller cannot decide yet, because it is not the leader or has not seen the worker's
    /// pod running. A worker that has never received `Continue` must not take a task.
    Wait,
    /// The worker's group is not self-reporting, so the report was ignored.
    NotEnabled,
}
