//! The errors of tasks and of their attempts.

use super::held::DataId;
use crate::status::BlockedReason;
use evenkeel_core::{ExecutorId, Group, output::Cause};
use std::{error::Error, fmt};

pub(super) type BoxError = Box<dyn Error + Send + Sync>;

/// Why [`Workers::run`](super::Workers::run) has no result. `Display` includes every attempt.
#[derive(Debug)]
#[non_exhaustive]
pub struct TaskError {
    /// Why the task is not tried again.
    pub kind: TaskErrorKind,
    /// The attempts that have failed, oldest first, including those that did not count.
    pub attempts: Vec<Attempt>,
}

/// Why a task is not tried again.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TaskErrorKind {
    /// The task has reached its [limit](super::Workers::max_attempts).
    AttemptsExhausted,
    /// The group has no executors, and gets none: they have failed to start for 5 minutes of the
    /// task's wait, or the fleet has halted, has used up its budget, or lacks a permission.
    #[non_exhaustive]
    Blocked {
        /// The affected group.
        group: Group,
        /// The kind of the problem.
        reason: BlockedReason,
        /// The explanation, with the cluster's message if there is one.
        message: String,
    },
    /// The task [needs](super::Workers::needing) data that is lost. If that is true of several values,
    /// this names the first.
    #[non_exhaustive]
    DataLost {
        /// The data's [id](super::Held::id).
        data: DataId,
        /// The executor that held it.
        executor: ExecutorId,
        /// Why it is lost.
        cause: Cause,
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
    /// The task's error, or `None` if the executor was lost before the connection failed.
    pub error: Option<Box<dyn Error + Send + Sync>>,
    /// Why the executor has ended, or `None` if it has survived or its end is not known yet.
    pub cause: Option<Cause>,
}

/// The error of a request whose connection is still usable, such as a response that says "try again".
///
/// If a task returns this, or an error that has it as a source, the task uses up an attempt and runs
/// again. The connection stays in its slot, and nothing counts against the executor. The first retry
/// is immediate, and the next ones wait 2, 4, 8 and then 10 seconds.
#[derive(Debug)]
pub struct RequestError(Usable);

/// The source of a [`RequestError`], by which it is found. Wrappers such as `io::Error` hide the error
/// that they wrap, but not its source.
#[derive(Debug, thiserror::Error)]
#[error("the connection is still usable")]
struct Usable(#[source] BoxError);

impl RequestError {
    /// Marks `error` as the failure of one request.
    pub fn new(error: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self(Usable(error.into()))
    }

    pub(super) fn is_in(error: &(dyn Error + 'static)) -> bool {
        std::iter::successors(Some(error), |error| (*error).source()).any(|it| it.is::<Usable>())
    }
}

impl Error for RequestError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(&self.0)
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.0.fmt(f)
    }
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
            Self::DataLost {
                data,
                executor,
                cause,
            } => write!(f, "data {data} on executor {executor} is lost ({cause})"),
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
