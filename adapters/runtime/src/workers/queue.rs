//! The waiting tasks, the available executors and the load, for each group and for the whole fleet.

use crate::autoscale::{Autoscaler, Load};
use evenkeel_core::{ExecutorId, Group, Time};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Identifies a task, and is its position in the queue for every attempt.
pub(super) type Ticket = u64;

#[derive(Default)]
pub(super) struct Queue {
    pub waiting: BTreeSet<Ticket>,
    /// The executors that can take a task. The oldest gets it, so that the others can become idle.
    pub available: BTreeSet<ExecutorId>,
    pub running: u64,
    pub done: u64,
    pub took: Duration,
}

/// The methods take `None` for the queue of tasks that run in any group. Its executors and counts are
/// those of all groups.
#[derive(Default)]
pub(super) struct Queues {
    any: Queue,
    groups: BTreeMap<Group, Queue>,
    autoscalers: BTreeMap<Group, Autoscaler>,
}

impl Queues {
    pub fn get_mut(&mut self, group: Option<&Group>) -> &mut Queue {
        match group {
            Some(group) => self.groups.entry(group.clone()).or_default(),
            None => &mut self.any,
        }
    }

    /// Applies `change` to the two queues that an executor of `group` serves.
    pub fn change(&mut self, group: &Group, change: impl Fn(&mut Queue)) {
        change(self.get_mut(Some(group)));
        change(&mut self.any);
    }

    /// Takes the oldest task that an executor of `group` can run.
    pub fn pop(&mut self, group: &Group) -> Option<Ticket> {
        let queues = self.groups.get_mut(group).into_iter();
        let queues = queues.chain([&mut self.any]);
        let queues = queues.filter(|queue| !queue.waiting.is_empty());
        let oldest = queues.min_by_key(|queue| queue.waiting.first().copied())?;
        oldest.waiting.pop_first()
    }

    /// Returns the queues in which tasks wait.
    pub fn with_waiting_tasks(&self) -> Vec<Option<Group>> {
        let groups = self.groups.iter();
        let queues = groups.map(|(group, queue)| (Some(group), queue));
        let queues = queues.chain([(None, &self.any)]);
        let queues = queues.filter(|(_, queue)| !queue.waiting.is_empty());
        queues.map(|(group, _)| group.cloned()).collect()
    }

    pub fn load(&self, group: Option<&Group>) -> Load {
        let count = |queue: &Queue| queue.waiting.len() as u64;
        let (queue, own) = match group.map(|group| self.groups.get(group)) {
            Some(queue) => (queue, queue.map_or(0, count)),
            None => (Some(&self.any), self.groups.values().map(count).sum()),
        };
        let empty = Queue::default();
        let queue = queue.unwrap_or(&empty);
        Load {
            running: queue.running,
            waiting: own + count(&self.any),
            done: queue.done,
            took: queue.took.into(),
        }
    }

    pub fn set_autoscaler(&mut self, group: Group, autoscaler: Autoscaler) {
        self.autoscalers.insert(group, autoscaler);
    }

    /// Returns the target of each group that has an autoscaler.
    pub fn targets(&mut self, now: Time) -> Vec<(Group, u64)> {
        let mut autoscalers = std::mem::take(&mut self.autoscalers);
        let targets = autoscalers.iter_mut().map(|(group, autoscaler)| {
            let target = autoscaler.target(now, self.load(Some(group)));
            (group.clone(), target)
        });
        let targets = targets.collect();
        self.autoscalers = autoscalers;
        targets
    }

    /// Forgets the durations of queues without tasks, because the next job's tasks may differ. Also
    /// removes unused queues, because an engine may add a group for each job.
    pub fn prune(&mut self) {
        for queue in self.groups.values_mut().chain([&mut self.any]) {
            if queue.running == 0 && queue.waiting.is_empty() {
                (queue.done, queue.took) = (0, Duration::ZERO);
            }
        }
        self.groups.retain(|_, queue| {
            queue.running > 0 || !queue.waiting.is_empty() || !queue.available.is_empty()
        });
    }
}
