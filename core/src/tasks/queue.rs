//! The waiting tasks, the available executors and the load, for each group and for the whole fleet.

use super::{Scheduler, Ticket, executor::Indexed, task::Phase};
use crate::types::{ExecutorId, Group, Span, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Separates the waiting tasks by the executors that they can use.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lane {
    Ordinary,
    /// Prefers an executor, so another one takes it only if no task prefers that one.
    Preferring,
    /// Needs an executor without a suspect.
    Apart,
    /// Needs an empty executor, and reserves the next one that has a free slot.
    Alone,
    /// Needs an empty executor, and has reserved one.
    Reserved,
    /// Waits for the time of its retry.
    Delayed,
}

/// Separates the executors that have a free slot by the tasks that they run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tier {
    Empty,
    InUse,
    WithSuspect,
}

/// The tasks of a group, or those that may run in any group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Demand {
    /// The number of tasks that wait, apart from those that require an executor.
    pub waiting: u64,
    /// The number of tasks that run in the group, or in the whole fleet.
    pub running: u64,
    /// How long the running tasks have taken so far, on average.
    pub age: Span,
    /// The number of tasks that have completed since the last time without tasks.
    pub done: u64,
    /// The total duration of the `done` tasks.
    pub took: Span,
    /// The number of connected executors that are not leaving.
    pub executors: u64,
    /// The number of those `executors` that hold data.
    pub holders: u64,
}

#[derive(Default)]
pub(super) struct Queue {
    lanes: [BTreeSet<Ticket>; 6],
    tiers: [BTreeSet<ExecutorId>; 3],
    /// The number of executors that are not leaving, and when the last one left.
    pub staying: u64,
    pub empty_since: Time,
    /// The number of those executors that hold data.
    holders: u64,
    /// The executors that stay only for their data, and whether they get any task.
    pub lingering: BTreeSet<ExecutorId>,
    pub uses_lingering: bool,
    running: u64,
    /// The sum of the running tasks' start times.
    starts: u128,
    done: u64,
    took: Span,
}

impl Queue {
    pub fn lane(&self, lane: Lane) -> &BTreeSet<Ticket> {
        &self.lanes[lane as usize]
    }

    pub fn lane_mut(&mut self, lane: Lane) -> &mut BTreeSet<Ticket> {
        &mut self.lanes[lane as usize]
    }

    pub fn lanes(&self) -> &[BTreeSet<Ticket>] {
        &self.lanes
    }

    pub fn tier(&self, tier: Tier) -> &BTreeSet<ExecutorId> {
        &self.tiers[tier as usize]
    }

    pub fn waiting(&self) -> u64 {
        self.lanes.iter().map(|lane| lane.len() as u64).sum()
    }

    pub fn on_started(&mut self, at: Time) {
        self.running += 1;
        self.starts += u128::from(at.0);
    }

    pub fn on_stopped(&mut self, started_at: Time) {
        self.running -= 1;
        self.starts -= u128::from(started_at.0);
    }

    pub fn on_completed(&mut self, took: Span) {
        self.done += 1;
        self.took = Span(self.took.0.saturating_add(took.0));
    }

    pub fn reindex(&mut self, now: Time, id: ExecutorId, old: Indexed, new: Indexed) {
        if let Some(tier) = old.tier {
            self.tiers[tier as usize].remove(&id);
        }
        if let Some(tier) = new.tier {
            self.tiers[tier as usize].insert(id);
        }
        match (old.is_lingering, new.is_lingering) {
            (false, true) => _ = self.lingering.insert(id),
            (true, false) => _ = self.lingering.remove(&id),
            _ => {}
        }
        self.holders = self.holders + u64::from(new.is_holder) - u64::from(old.is_holder);
        match (old.is_staying, new.is_staying) {
            (false, true) => self.staying += 1,
            (true, false) => (self.staying, self.empty_since) = (self.staying - 1, now),
            _ => {}
        }
    }

    fn has_tasks(&self) -> bool {
        self.running > 0 || self.waiting() > 0
    }
}

/// The methods take `None` for the queue of tasks that run in any group. Its executors and running
/// tasks are those of all groups.
#[derive(Default)]
pub(super) struct Queues {
    pub any: Queue,
    pub groups: BTreeMap<Group, Queue>,
}

impl Queues {
    pub fn get(&self, group: Option<&Group>) -> Option<&Queue> {
        group.map_or(Some(&self.any), |group| self.groups.get(group))
    }

    pub fn get_mut(&mut self, group: Option<&Group>) -> &mut Queue {
        match group {
            Some(group) => self.groups.entry(group.clone()).or_default(),
            None => &mut self.any,
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = (Option<&Group>, &Queue)> {
        let groups = self.groups.iter();
        let groups = groups.map(|(group, queue)| (Some(group), queue));
        groups.chain([(None, &self.any)])
    }

    /// Applies `change` to the two queues that an executor of `group` serves.
    pub fn change(&mut self, group: &Group, change: impl Fn(&mut Queue)) {
        change(self.get_mut(Some(group)));
        change(&mut self.any);
    }

    /// Forgets the durations of queues without tasks, because the next job's tasks may differ. Also
    /// removes unused queues, because an engine may add a group for each job.
    pub fn prune(&mut self) {
        for queue in self.groups.values_mut().chain([&mut self.any]) {
            if !queue.has_tasks() {
                (queue.done, queue.took) = (0, Span(0));
            }
        }
        self.groups.retain(|_, queue| {
            queue.has_tasks() || queue.staying > 0 || !queue.lingering.is_empty()
        });
    }
}

impl Scheduler {
    /// Returns the tasks of a group, or for `None` those that may run in any group.
    #[must_use]
    pub fn demand(&self, group: Option<&Group>) -> Demand {
        let Some(queue) = self.queues.get(group) else {
            return Demand::default();
        };
        let start = queue.starts.checked_div(queue.running.into());
        let start = start.and_then(|start| start.try_into().ok());
        Demand {
            waiting: queue.waiting(),
            running: queue.running,
            age: self.now.since(start.map_or(self.now, Time)),
            done: queue.done,
            took: queue.took,
            executors: queue.staying,
            holders: queue.holders,
        }
    }

    /// Returns the queues in which tasks wait, each with the number of those tasks.
    pub fn waiting(&self) -> impl Iterator<Item = (Option<&Group>, u64)> {
        let queues = self.queues.iter();
        let queues = queues.map(|(group, queue)| (group, queue.waiting()));
        queues.filter(|(_, waiting)| *waiting > 0)
    }

    /// Returns the tasks that each need another executor, because they have been on a crashed one.
    /// Each item is the group that a task runs in or waits for, and whether it runs.
    pub fn suspects(&self) -> impl Iterator<Item = (Option<&Group>, bool)> {
        self.suspects.iter().filter_map(|ticket| {
            let task = &self.tasks[ticket];
            match task.phase {
                Phase::Waiting(_) => Some((task.spec.group.as_ref(), false)),
                Phase::Assigned(loan) | Phase::Running(loan) => {
                    Some((self.executors[&loan.slot.executor].group.as_ref(), true))
                }
                Phase::Detached | Phase::WaitingOn(_) | Phase::Failed(_) => None,
            }
        })
    }
}
