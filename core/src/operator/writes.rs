//! Limits the writes of one Fleet: one at a time for each object, and few at a time in all.

use super::{
    command::{Command, Write},
    inputs::Written,
};
use crate::types::{ExecutorId, Name};
use std::collections::{BTreeSet, VecDeque};

/// Maximum number of a poll's writes that are in flight.
const MAX_IN_FLIGHT: usize = 4;
/// The number of failures after which a poll's remaining writes wait for the next poll.
const MAX_FAILURES: u8 = 3;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Pod(ExecutorId),
    Gate(ExecutorId),
    Secret(Name),
    Lease,
    Budget,
    Fleet,
}

impl Subject {
    fn of(write: &Write) -> Self {
        match write {
            Write::Pod(patch) => Self::Pod(patch.executor),
            Write::Gate { executor, .. } => Self::Gate(*executor),
            Write::Secret(name, _) => Self::Secret(name.clone()),
            Write::Lease { .. } => Self::Lease,
            Write::Budget(_) => Self::Budget,
            Write::RemoveFinalizer => Self::Fleet,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Outbox {
    pub commands: VecDeque<Command>,
    in_flight: BTreeSet<Subject>,
    /// The patches of the latest poll that have not been sent, and those of any poll that have.
    queue: VecDeque<Write>,
    dequeued: BTreeSet<Subject>,
    failures: u8,
}

impl Outbox {
    pub fn push(&mut self, command: Command) {
        self.commands.push_back(command);
    }

    /// Sends a write now. Returns `false` if another one for the same object is in flight.
    pub fn send(&mut self, write: Write) -> bool {
        let is_free = self.in_flight.insert(Subject::of(&write));
        if is_free {
            self.push(Command::Write(write));
        }
        is_free
    }

    /// Replaces the writes that wait for their turn.
    pub fn replace_queue(&mut self, writes: VecDeque<Write>) {
        (self.queue, self.failures) = (writes, 0);
        self.resume();
    }

    pub fn has_queued_writes(&self) -> bool {
        !self.queue.is_empty() || !self.dequeued.is_empty()
    }

    pub fn on_written(&mut self, write: &Write, result: &Written) {
        let subject = Subject::of(write);
        self.in_flight.remove(&subject);
        if self.dequeued.remove(&subject) && result.error().is_some() {
            self.failures = self.failures.saturating_add(1);
        }
        if self.failures >= MAX_FAILURES {
            self.queue.clear();
        }
        self.resume();
    }

    fn resume(&mut self) {
        while self.dequeued.len() < MAX_IN_FLIGHT
            && let Some(write) = self.queue.pop_front()
        {
            let subject = Subject::of(&write);
            if self.send(write) {
                self.dequeued.insert(subject);
            }
        }
    }
}
