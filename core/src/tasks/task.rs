//! The record of one task.

use super::{Slot, blame::History, queue::Lane};
use crate::types::{ExecutorId, Group, Time};
use std::sync::Arc;

/// Where and how often a task may run.
#[derive(Clone, Debug)]
pub struct TaskSpec {
    /// The group to run in, or `None` for any.
    pub group: Option<Group>,
    /// The executor to run on.
    pub placement: Placement,
    /// The executors whose data the task needs, including one that it requires.
    pub needs: Arc<[ExecutorId]>,
    /// The number of attempts that may count against the task.
    pub max_attempts: usize,
}

/// The executor that a task asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Placement {
    /// Any executor of the group.
    Anywhere,
    /// This executor, unless another one would stay without a task.
    Prefer(ExecutorId),
    /// Only this executor, even while it is leaving.
    Require(ExecutorId),
}

/// Why a task is not tried again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// It has used up its attempts.
    AttemptsExhausted,
    /// It needs data that is lost.
    DataLost,
    /// Its queue was [rejected](super::Scheduler::reject).
    Rejected,
    /// The fleet is shutting down.
    Ended,
}

pub(super) struct Task {
    pub spec: TaskSpec,
    pub submitted_at: Time,
    pub phase: Phase,
    pub history: History,
    /// When the last attempt ended, if there was one.
    pub failed_at: Time,
    /// The executor that takes no tasks, so that this one can run alone there.
    pub reservation: Option<ExecutorId>,
}

#[derive(Clone, Copy)]
pub(super) enum Phase {
    /// The task is neither in a queue nor in a slot. Between inputs, that means that its attempt is
    /// interrupted, and its future has not noticed yet.
    Detached,
    /// The task waits for a slot in this lane.
    Waiting(Lane),
    /// The task waits for a slot of the executor that it requires.
    WaitingOn(ExecutorId),
    /// The task has a slot, but its future has not taken the connection yet.
    Assigned(Loan),
    Running(Loan),
    Failed(Failure),
}

impl Phase {
    pub fn is_waiting(self) -> bool {
        matches!(self, Self::Waiting(_) | Self::WaitingOn(_))
    }
}

/// A connection that a task has borrowed.
#[derive(Clone, Copy)]
pub(super) struct Loan {
    pub slot: Slot,
    pub since: Time,
    /// The executor's epoch in which the connection last worked.
    pub epoch: u32,
    /// Whether another task's failure suggests that the connection is already broken.
    pub is_doubtful: bool,
}

impl Task {
    pub fn required(&self) -> Option<ExecutorId> {
        match self.spec.placement {
            Placement::Require(id) => Some(id),
            Placement::Anywhere | Placement::Prefer(_) => None,
        }
    }
}
