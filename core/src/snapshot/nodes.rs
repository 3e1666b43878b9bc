//! GROW-7: nodes on which executors keep failing, while others do well: new ones are made for others, for a while.

use super::record::Executor;
use crate::{
    config::AvoidNodes,
    types::{Name, Time, mix},
};
use im::{GenericHashMap, OrdMap, Vector, shared_ptr::DefaultSharedPtr};
use serde::{Deserialize, Serialize};
use std::{
    hash::{BuildHasherDefault, Hasher},
    sync::Arc,
};

/// So many nodes are remembered, but for those that are in use.
const MAX_NODES: usize = 5_000;

/// By a number that is made of a node's name: found quickly, and changed seldom.
type ByNameHash<V> = GenericHashMap<u64, V, BuildHasherDefault<NameHasher>, DefaultSharedPtr>;

/// The nodes on which executors run, and have failed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(from = "Stored", into = "Stored")]
pub(crate) struct Nodes {
    /// How many executors run, and count, where some do. Changed with each that comes up or ends: in an ordered map, less is
    /// copied for that while an earlier snapshot is kept.
    running: OrdMap<u64, u32>,
    /// What all executors there call it.
    names: ByNameHash<Name>,
    /// Those of which more is known.
    known: ByNameHash<Arc<Node>>,
    /// The last failures, oldest first. Of a node that has failed again since, only the newest counts.
    failed: Vector<(Time, u64)>,
    /// New executors are made for others than these until then.
    excluded: OrdMap<Name, Time>,
}

/// What all else follows from.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
struct Stored {
    running: OrdMap<u64, u32>,
    known: OrdMap<u64, Arc<Node>>,
    #[serde(rename = "left_out")]
    excluded: OrdMap<Name, Time>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Node {
    /// When something was last known of it.
    at: Time,
    /// When the last failures there were, oldest first: no more than it takes to leave it out.
    failures: Vector<Time>,
    /// Which zone it is in, as a number of the shell's.
    zone: Option<i64>,
}

/// Makes a number of a name: the same each time, and quickly. Names of nodes are nobody's attack.
#[derive(Default)]
struct NameHasher(u64);

impl Hasher for NameHasher {
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        let words = words.iter().map(|word| u64::from_le_bytes(*word));
        let last = rest.iter().rev();
        let last = last.fold(0, |word, byte| word << 8 | u64::from(*byte));
        for word in words.chain((!rest.is_empty()).then_some(last)) {
            self.0 = mix(self.0 ^ word);
        }
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

fn hash_name(name: &str) -> u64 {
    let mut hasher = NameHasher::default();
    hasher.write(name.as_bytes());
    hasher.finish()
}

impl From<Stored> for Nodes {
    fn from(stored: Stored) -> Self {
        let failed = |(hash, node): (&u64, &Arc<Node>)| Some((*node.failures.last()?, *hash));
        let mut failed: Vector<_> = stored.known.iter().filter_map(failed).collect();
        failed.sort();
        Self {
            running: stored.running,
            names: ByNameHash::default(),
            known: stored.known.into_iter().collect(),
            failed,
            excluded: stored.excluded,
        }
    }
}

impl From<Nodes> for Stored {
    fn from(nodes: Nodes) -> Self {
        Self {
            running: nodes.running,
            known: nodes.known.into_iter().collect(),
            excluded: nodes.excluded,
        }
    }
}

impl PartialEq for Nodes {
    /// All else follows from that.
    fn eq(&self, other: &Self) -> bool {
        self.known == other.known
            && self.running == other.running
            && self.excluded == other.excluded
    }
}

impl Node {
    fn recent_failures(&self, avoid: &AvoidNodes, now: Time) -> usize {
        let recent = |at: &&Time| at.after(avoid.within) > now;
        self.failures.iter().filter(recent).count()
    }
}

impl Nodes {
    /// SHRINK-2: it is in that zone.
    pub fn set_zone(&mut self, now: Time, node: &Name, zone: i64) {
        self.update_node(now, hash_name(node), |known| known.zone = Some(zone));
    }

    /// Something is known of a node now.
    fn update_node<R>(&mut self, now: Time, hash: u64, change: impl FnOnce(&mut Node) -> R) -> R {
        if let Some(known) = self.known.get_mut(&hash) {
            let known = Arc::make_mut(known);
            known.at = now;
            return change(known);
        }
        self.evict_stale_nodes();
        let mut new = Node {
            at: now,
            ..Node::default()
        };
        let result = change(&mut new);
        self.known.insert(hash, Arc::new(new));
        result
    }

    /// An executor runs there now, or no longer does.
    pub fn update_running(&mut self, node: &Name, started: bool) {
        let hash = hash_name(node);
        match self.running.get_mut(&hash) {
            Some(1) if !started => {
                self.running.remove(&hash);
            }
            Some(running) if started => *running += 1,
            Some(running) => *running -= 1,
            None if started => {
                self.running.insert(hash, 1);
            }
            None => {}
        }
    }

    /// An executor has failed there, or was refused.
    pub fn record_failure(&mut self, avoid: &AvoidNodes, now: Time, node: &Name) {
        let threshold = usize::try_from(avoid.after).unwrap_or(usize::MAX);
        let hash = hash_name(node);
        let (before, over_threshold) = self.update_node(now, hash, |known| {
            let before = known.failures.last().copied();
            known.failures.push_back(now);
            while known.failures.len() > threshold.max(1) {
                known.failures.pop_front();
            }
            let over_threshold = threshold > 0 && known.failures.len() >= threshold;
            (
                before,
                over_threshold && known.recent_failures(avoid, now) >= threshold,
            )
        });
        if before != Some(now) {
            self.failed.push_back((now, hash));
        }
        if self.failed.len() > 2 * self.known.len() {
            let newest = |(at, hash): &(Time, u64)| {
                let node = self.known.get(hash);
                node.is_some_and(|node| node.failures.last() == Some(at))
            };
            self.failed = self.failed.iter().copied().filter(newest).collect();
        }
        if !over_threshold {
            return;
        }
        let excluded = self.excluded(now);
        let mut excluded: OrdMap<Name, Time> = excluded
            .map(|(name, until)| (name.clone(), until))
            .collect();
        let can_exclude = !excluded.contains_key(node) && excluded.len() < avoid.most as usize;
        if can_exclude && self.are_other_nodes_healthy(avoid, now, hash) {
            excluded.insert(node.clone(), now.after(avoid.lasts));
            self.excluded = excluded;
        }
    }

    /// Whether executors do well on most of the other nodes: where they fail as well, it is not the node.
    fn are_other_nodes_healthy(&self, avoid: &AvoidNodes, now: Time, node: u64) -> bool {
        let has_running = |node: &u64| self.running.contains_key(node);
        let mut total = self.running.len() - usize::from(has_running(&node));
        let mut healthy = total;
        let recent = self.failed.iter().rev();
        let recent = recent.take_while(|(at, _)| at.after(avoid.within) > now);
        let others = recent.filter_map(|(at, hash)| {
            let other = self.known.get(hash).filter(|_| *hash != node)?;
            (other.failures.last() == Some(at)).then_some((hash, other))
        });
        for (hash, other) in others {
            if !has_running(hash) {
                total += 1;
            } else if other.recent_failures(avoid, now) * 2 >= avoid.after as usize {
                healthy -= 1;
            }
            if healthy * 2 <= total {
                return false;
            }
        }
        healthy * 2 > total
    }

    /// None is left out any longer.
    pub fn clear_exclusions(&mut self) {
        self.excluded = OrdMap::new();
    }

    /// Of very many nodes, those of which nothing was heard for the longest are forgotten.
    fn evict_stale_nodes(&mut self) {
        // Where all are in use there is nothing to forget, and it is not looked for at each new one.
        if self.known.len() < MAX_NODES || !self.known.len().is_multiple_of(MAX_NODES / 10) {
            return;
        }
        let mut times: Vec<Time> = self.known.values().map(|node| node.at).collect();
        let (_, median, _) = times.select_nth_unstable(MAX_NODES / 2);
        let median = *median;
        let known = std::mem::take(&mut self.known).into_iter();
        let kept = known
            .filter(|(hash, node)| node.at > median || self.running.contains_key(hash))
            .collect();
        self.known = kept;
    }

    /// SHRINK-2: whether any zone is known.
    pub fn has_zones(&self) -> bool {
        self.known.values().any(|node| node.zone.is_some())
    }

    /// SHRINK-2: the zone that an executor is in.
    pub fn zone_of(&self, executor: &Executor) -> Option<i64> {
        self.known.get(&hash_name(executor.node.as_ref()?))?.zone
    }

    /// That name, kept once for all executors there.
    pub fn intern_name(&mut self, node: &Name) -> Name {
        let hash = hash_name(node);
        if let Some(known) = self.names.get(&hash).filter(|known| *known == node) {
            return known.clone();
        }
        // Nodes come and go: names of those that nobody runs on are dropped now and then.
        if self.names.len() >= MAX_NODES.max(2 * self.running.len()) {
            let names = std::mem::take(&mut self.names).into_iter();
            let used = names.filter(|(hash, _)| self.running.contains_key(hash));
            self.names = used.collect();
        }
        self.names.insert(hash, node.clone());
        node.clone()
    }

    /// Nobody runs anywhere, as far as is known.
    pub fn clear_running(&mut self) {
        self.running = OrdMap::new();
    }

    /// Those that new executors are not made for, by name.
    pub fn excluded(&self, now: Time) -> impl Iterator<Item = (&Name, Time)> {
        let excluded = self.excluded.iter().filter(move |(_, until)| **until > now);
        excluded.map(|(name, until)| (name, *until))
    }
}
