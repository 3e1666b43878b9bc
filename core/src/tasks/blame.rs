//! Decides from a task's failed attempts which of them count, and whether it must run apart.
//!
//! A failure that several tasks share does not show which one has caused it. Those tasks are
//! therefore separated, and a task is given up only after a failure that was its own.

use crate::{
    output::Cause,
    types::{ExecutorId, Name},
};

/// How many attempts of a task may be excused. Further ones count, because a task can also cause a
/// disruption, for example by filling its node's disk.
const MAX_EXCUSED: usize = 20;

/// The executor's state after a failed attempt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The connection has failed, and nothing else is known yet.
    Unknown,
    /// The executor has exited, or was replaced because it did not recover.
    Crashed,
    /// The cluster, the fleet or a user has ended the executor.
    Disrupted,
    /// The connection has failed, but the executor works.
    Survived,
    /// Only the request has failed.
    Unaffected,
}

/// Which tasks may run on the same executor.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Isolation {
    None,
    /// No other suspect.
    Apart,
    /// No other task.
    Alone,
}

pub(super) struct Attempt {
    pub executor: ExecutorId,
    pub node: Option<Name>,
    pub outcome: Outcome,
    pub cause: Option<Cause>,
    /// Whether another task may have caused the failure.
    pub had_neighbors: bool,
    /// Whether the connection may have been broken before the task got it.
    pub was_doubtful: bool,
}

impl Attempt {
    fn is_excusable(&self) -> bool {
        self.outcome == Outcome::Disrupted
            || self.was_doubtful && self.outcome != Outcome::Unaffected
    }

    fn may_be_crash(&self) -> bool {
        !matches!(self.outcome, Outcome::Survived | Outcome::Unaffected)
    }
}

/// A task's failed attempts, oldest first.
#[derive(Default)]
pub(super) struct History(pub Vec<Attempt>);

impl History {
    /// Returns the attempts that count against the task.
    pub fn counted(&self) -> impl Iterator<Item = &Attempt> {
        let mut excused = 0;
        self.0.iter().filter(move |attempt| {
            excused += usize::from(attempt.is_excusable());
            !attempt.is_excusable() || excused > MAX_EXCUSED
        })
    }

    /// A crash among other tasks uses up no attempt. That happens at most twice, because the task then
    /// runs alone.
    fn is_used_up(&self, max_attempts: usize) -> bool {
        let own = (self.counted()).filter(|it| !(it.may_be_crash() && it.had_neighbors));
        own.count() >= max_attempts.max(1)
    }

    /// Returns whether the task is given up. If it has shared its last failure, it runs once more, alone.
    pub fn is_convicted(&self, max_attempts: usize) -> bool {
        self.is_used_up(max_attempts) && self.counted().last().is_some_and(|it| !it.had_neighbors)
    }

    /// Returns how the task runs next. One crash usually has an unrelated cause, so it does not cost
    /// the other slots of an executor yet.
    pub fn isolation(&self, max_attempts: usize) -> Isolation {
        match self.counted().filter(|it| it.may_be_crash()).count() {
            _ if self.is_used_up(max_attempts) => Isolation::Alone,
            0 => Isolation::None,
            1 => Isolation::Apart,
            _ => Isolation::Alone,
        }
    }

    pub fn has_crashed(&self) -> bool {
        self.counted().any(|it| it.outcome == Outcome::Crashed)
    }

    /// Returns whether a connection to another executor than `id` has failed during the task.
    pub fn has_failed_elsewhere(&self, id: ExecutorId) -> bool {
        (self.counted()).any(|it| it.executor != id && it.outcome != Outcome::Unaffected)
    }

    /// Returns whether the task has failed on this executor, and whether on its node.
    pub fn has_failed_on(&self, id: ExecutorId, node: Option<&Name>) -> (bool, bool) {
        let on_executor = self.0.iter().any(|it| it.executor == id);
        let on_node = node.is_some() && self.0.iter().any(|it| it.node.as_ref() == node);
        (on_executor, on_node)
    }
}
