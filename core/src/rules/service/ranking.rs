//! SERVICE: keeps the outdated workers in the order of their removal, so that each step of a rollout
//! ranks only a few of them.

use super::plan::{Rank, Usefulness, Youth, sort_key};
use crate::{
    config::Config,
    snapshot::{Executor, set_membership},
    types::{ExecutorId, Name, Time},
};
use im::{OrdMap, OrdSet};
use std::cmp::Reverse;

/// A worker's node, or `None` if it is unscheduled.
type Node = Option<Name>;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Ranking {
    /// Each current worker's node, and its sort key if a rollout may remove it.
    workers: OrdMap<ExecutorId, (Node, Option<(Rank, Youth)>)>,
    /// The number of current workers on each node.
    counts: OrdMap<Name, u64>,
    /// The workers that a rollout may remove, in one queue for each node and rank.
    queues: OrdMap<Node, OrdMap<Rank, OrdSet<Youth>>>,
    /// The first worker of each queue, with the number of its neighbors.
    heads: OrdSet<(Rank, Reverse<u64>, Youth, Node)>,
}

impl Ranking {
    /// Applies a change to one of the group's executors, which is `None` if it was removed.
    pub fn update_executor(
        &mut self,
        config: &Config,
        now: Time,
        id: ExecutorId,
        executor: Option<&Executor>,
    ) {
        let worker = executor.filter(|it| it.counts() && config.service(&it.group).is_some());
        let entry = worker.map(|it| {
            let key = (it.outdated && !it.is_displaced()).then(|| sort_key(id, it, config, now));
            (it.node.clone(), key)
        });
        if self.workers.get(&id) == entry.as_ref() {
            return;
        }
        let before = match entry.clone() {
            Some(entry) => self.workers.insert(id, entry),
            None => self.workers.remove(&id),
        };
        let has_moved = before.as_ref().map(|it| &it.0) != entry.as_ref().map(|it| &it.0);
        for (entry, is_present) in [(before, false), (entry, true)] {
            let Some((node, key)) = entry else { continue };
            if let Some((rank, youth)) = key {
                self.set_head(&node, rank, false);
                self.set_queued(&node, rank, youth, is_present);
                self.set_head(&node, rank, true);
            }
            if has_moved {
                self.count_worker(&node, is_present);
            }
        }
    }

    fn set_queued(&mut self, node: &Node, rank: Rank, youth: Youth, is_present: bool) {
        let queues = self.queues.entry(node.clone()).or_default();
        let queue = queues.entry(rank).or_default();
        set_membership(queue, youth, is_present);
        if queue.is_empty() {
            queues.remove(&rank);
        }
        if queues.is_empty() {
            self.queues.remove(node);
        }
    }

    /// Adds a queue's first worker to the heads, or removes it.
    fn set_head(&mut self, node: &Node, rank: Rank, is_present: bool) {
        if let Some(first) = self.queue(node, &rank).and_then(OrdSet::get_min) {
            let count = node.as_ref().map_or(0, |node| self.workers_on(node));
            let head = (rank, Reverse(count.saturating_sub(1)), *first, node.clone());
            set_membership(&mut self.heads, head, is_present);
        }
    }

    /// Records that a worker has come to a node, or has left it.
    fn count_worker(&mut self, node: &Node, has_come: bool) {
        let Some(name) = node else { return };
        let ranks = self.queues.get(node).into_iter().flat_map(OrdMap::keys);
        let ranks = Vec::from_iter(ranks.copied());
        for rank in &ranks {
            self.set_head(node, *rank, false);
        }
        match (has_come, self.workers_on(name)) {
            (true, count) => self.counts.insert(name.clone(), count + 1),
            (false, 0 | 1) => self.counts.remove(name),
            (false, count) => self.counts.insert(name.clone(), count - 1),
        };
        for rank in ranks {
            self.set_head(node, rank, true);
        }
    }

    fn queue(&self, node: &Node, rank: &Rank) -> Option<&OrdSet<Youth>> {
        self.queues.get(node)?.get(rank)
    }

    /// Returns the number of current workers on a node.
    pub fn workers_on(&self, node: &Name) -> u64 {
        self.counts.get(node).copied().unwrap_or(0)
    }

    /// Returns whether a rollout may remove a worker that waits for a node.
    pub fn has_unscheduled(&self) -> bool {
        let mut all = self.heads.iter().map(|((usefulness, ..), ..)| *usefulness);
        all.find(|it| *it >= Usefulness::Unscheduled) == Some(Usefulness::Unscheduled)
    }

    /// Returns a superset of the `count` outdated workers that go first if no zones are known.
    pub fn shortlist(&self, count: usize) -> impl Iterator<Item = &ExecutorId> {
        // Each removal empties a node a little, which may put one head of a later rank behind others.
        let heads = self.heads.iter().take(count.saturating_mul(2));
        let queues = heads.filter_map(|(rank, .., node)| self.queue(node, rank));
        queues.flat_map(move |queue| queue.iter().take(count).map(|Reverse((_, id))| id))
    }
}
