//! The error of a task that has no result.

use crate::status::BlockedReason;
use evenkeel_core::{ExecutorId, Group, output::Cause};
use std::{error::Error, fmt};

/// Why [`Workers::run`](super::Workers::run) has no result. `Display` includes every attempt.
#[derive(Debug)]
#[non_exhaustive]
pub struct TaskError {
    /// Why the task is not tried again.
    pub kind: TaskErrorKind,
    /// The attempts that have failed, oldest first.
    pub attempts: Vec<Attempt>,
}

/// Why a task is not tried again.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TaskErrorKind {
    /// The task has reached its [limit](super::Workers::max_attempts).
    AttemptsExhausted,
    /// The group has no executors, and gets none until someone intervenes: the fleet has halted, has
    /// used up its budget, or lacks a permission.
    #[non_exhaustive]
    Blocked {
        /// The affected group.
        group: Group,
        /// The kind of the problem.
        reason: BlockedReason,
        /// The explanation, with the cluster's message if there is one.
        message: String,
    },
    /// The fleet has no such group.
    NoSuchGroup(Group),
    /// The fleet has ended, or is shutting down.
    Ended,
}

/// A failed attempt to run a task.
#[derive(Debug)]
#[non_exhaustive]
pub struct Attempt {
    /// The executor that had the task.
    pub executor: ExecutorId,
    /// The connection's error, or `None` if the executor was lost before the connection failed.
    pub error: Option<Box<dyn Error + Send + Sync>>,
    /// Why the executor has ended, or `None` if it has reconnected or its end is not known yet.
    pub cause: Option<Cause>,
}

impl Error for TaskError {}

impl fmt::Display for TaskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.kind.fmt(f)?;
        let mut attempts = self.attempts.iter().zip(1..);
        attempts.try_for_each(|(attempt, number)| write!(f, "; attempt {number} on {attempt}"))
    }
}

impl fmt::Display for TaskErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AttemptsExhausted => f.write_str("every attempt to run the task has failed"),
            Self::Blocked { group, message, .. } => write!(f, "group {group}: {message}"),
            Self::NoSuchGroup(group) => write!(f, "there is no group {group:?}"),
            Self::Ended => {
                f.write_str("the fleet was shut down or dropped before the task finished")
            }
        }
    }
}

impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "executor {}", self.executor)?;
        match &self.cause {
            // Its reason repeats the error.
            Some(cause @ Cause::Unhealthy { .. }) if self.error.is_some() => {
                write!(f, " ({})", cause.name())?;
            }
            Some(cause) => write!(f, " ({cause})")?,
            None => {}
        }
        match &self.error {
            Some(error) => write!(f, ": {error}"),
            None => Ok(()),
        }
    }
}
