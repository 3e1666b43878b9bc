//! SHRINK-1, SHRINK-2: orders the candidates for removal by rank, by idle time, so that nodes
//! become empty, and so that the remaining executors stay balanced across zones.

use crate::{
    config::{Config, EngineMode, Shrink},
    plan::Class,
    snapshot::{Executor, Lifecycle, Pod, Snapshot, Write},
    types::{ExecutorId, Group, Moment, Time},
};
use serde::{Deserialize, Serialize};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, VecDeque},
};

/// The number of a group's executors in each zone. The key `None` stands for an unknown zone.
pub(crate) struct Zones<'a> {
    snapshot: &'a Snapshot,
    counts: BTreeMap<Option<i64>, u64>,
}

impl<'a> Zones<'a> {
    /// Counts the group's executors per zone, or returns `None` if no zones are known.
    pub fn new(snapshot: &'a Snapshot, group: &Group) -> Option<Self> {
        if !snapshot.nodes.has_zones() {
            return None;
        }
        let mut counts = BTreeMap::new();
        for (_, executor) in snapshot.current(group) {
            *counts.entry(snapshot.nodes.zone_of(executor)).or_default() += 1;
        }
        Some(Self { snapshot, counts })
    }

    /// Reorders `candidates` so that each next executor comes from the zone that is fullest at that
    /// point. Ties keep the original order.
    pub fn balanced_order(
        &mut self,
        candidates: impl Iterator<Item = ExecutorId>,
    ) -> Vec<ExecutorId> {
        let mut by_zone = BTreeMap::<Option<i64>, VecDeque<(usize, ExecutorId)>>::new();
        for (index, id) in candidates.enumerate() {
            let executor = self.snapshot.executors.get(&id);
            let zone = executor.and_then(|executor| self.snapshot.nodes.zone_of(executor));
            by_zone.entry(zone).or_default().push_back((index, id));
        }
        let mut ordered = Vec::new();
        loop {
            let next = by_zone.iter().filter_map(|(zone, queue)| {
                let (index, _) = queue.front()?;
                let count = self.counts.get(zone).copied().unwrap_or_default();
                Some((count, std::cmp::Reverse(*index), *zone))
            });
            let Some((_, _, zone)) = next.max() else {
                return ordered;
            };
            let first = by_zone.get_mut(&zone).and_then(VecDeque::pop_front);
            ordered.extend(first.map(|(_, id)| id));
            if let Some(count) = self.counts.get_mut(&zone) {
                *count = count.saturating_sub(1);
            }
        }
    }
}

/// Sorts idle executors by `keep`, and then so that nodes become empty soonest: first by how many
/// of the fleet's executors would stay on the node, and then by how many it has now.
pub(crate) fn emptiest_nodes_first(snapshot: &Snapshot, idle: &mut [(i32, Time, ExecutorId)]) {
    let node_of = |id: &ExecutorId| snapshot.executors.get(id)?.node.as_ref();
    let mut removable = BTreeMap::<_, u32>::new();
    for node in idle.iter().filter_map(|(.., id)| node_of(id)) {
        *removable.entry(node).or_default() += 1;
    }
    idle.sort_by_cached_key(|(keep, _, id)| {
        let node = node_of(id);
        let running = node.map_or(0, |node| snapshot.nodes.running_on(node));
        let removable = node.and_then(|node| removable.get(node)).unwrap_or(&0);
        (*keep, running.saturating_sub(*removable), running, node)
    });
}

/// The sort key for removing excess executors (SHRINK-1, SHRINK-2): by rank, then youngest first,
/// then highest ID first.
pub(crate) type Victim = (Rank, Reverse<Moment>, Reverse<ExecutorId>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Rank {
    /// The create was refused and had no effect, so the executor can be withdrawn without a delete.
    Refused,
    /// The create may have taken effect, so the pod is deleted by name.
    Unclear,
    /// The pod is waiting in a scheduling queue and has used no resources.
    Queued,
    /// The pod is created or pending, and has no node.
    Unscheduled,
    /// The pod is pending on a node.
    Scheduled,
    /// The pod is running, but the executor has never registered. Its age counts from its start.
    Unregistered,
    /// The pod is running, but not Ready (only with `engine: none`).
    NotReady,
    /// The pod is running (only with `engine: none`).
    Running,
    /// The pod's phase is unknown (only with `engine: none`).
    Unknown,
}

/// `is_own` is whether the current incarnation has created the executor.
pub(crate) fn victim_key(
    config: &Config,
    executor: &Executor,
    is_own: bool,
) -> Option<(Rank, Moment)> {
    // SHRINK-2: with `engine: none`, a lowered target may remove any executor, even a registered
    // one.
    let protected = config.engine == EngineMode::Registering && executor.is_in_use();
    if !matches!(executor.lifecycle, Lifecycle::Wanted) || protected {
        return None;
    }
    // WORK: a delete without a revision could take effect after the next controller has granted the
    // worker a task, so an unclear create is resolved first.
    let is_refused = matches!(executor.write.failed_create(), Some((_, false)));
    if executor.revision().is_none() && !is_refused && executor.is_self_reporting(config) {
        return None;
    }
    if let (Pod::Unseen { .. }, Some((_, unclear))) =
        (&executor.pod, executor.write.failed_create())
    {
        let rank = match unclear {
            true => Rank::Unclear,
            false => Rank::Refused,
        };
        return Some((rank, Moment::FIRST));
    }
    if executor.write != Write::None {
        return None;
    }
    let rank = match executor.seen() {
        // The create succeeded, but the pod has not been observed yet.
        None => Rank::Unscheduled,
        Some(_) if executor.disruption.is_some() => return None,
        Some(seen) => match seen.class {
            Class::Pending if seen.on_node => Rank::Scheduled,
            Class::Pending if executor.is_queued() => Rank::Queued,
            Class::Pending => Rank::Unscheduled,
            Class::Running if config.engine == EngineMode::None => {
                match executor.awaits_readiness(config) {
                    true => Rank::NotReady,
                    false => Rank::Running,
                }
            }
            // An executor of an earlier incarnation may have got a task from another driver.
            Class::Running if is_own && is_unused(config, executor) => {
                return Some((Rank::Unregistered, seen.since.into()));
            }
            Class::Unknown if config.engine == EngineMode::None => Rank::Unknown,
            _ => return None,
        },
    };
    Some((rank, executor.created_at()?))
}

/// SHRINK-2: returns whether a lower target may remove a running executor that has not registered. A
/// worker may only be too busy to report (WORK).
fn is_unused(config: &Config, executor: &Executor) -> bool {
    config.removes_unregistered_executors()
        && matches!(config.group(&executor.group).shrink, Shrink::Idle { .. })
        && !executor.is_self_reporting(config)
}

pub(crate) fn idle_key(config: &Config, executor: &Executor) -> Option<(i32, Time)> {
    let idle = executor.idle()?;
    let scales_down_idle = matches!(config.group(&executor.group).shrink, Shrink::Idle { .. });
    (scales_down_idle && executor.counts()).then_some((idle.keep, idle.since))
}
