//! GROW-7: tracks failures per node. If executors keep failing on one node but not on others, new
//! executors avoid that node for a while.

use crate::{
    config::AvoidNodes,
    input::Phase,
    output::Cause,
    snapshot::{Executor, Reducer, Scope},
    types::{Name, Time, mix},
};
use im::{GenericHashMap, OrdMap, Vector, shared_ptr::DefaultSharedPtr};
use serde::{Deserialize, Serialize};
use std::{
    hash::{BuildHasherDefault, Hasher},
    sync::Arc,
};

/// Maximum number of tracked nodes. Nodes with running executors are kept even beyond this limit.
const MAX_NODES: usize = 5_000;

/// A map keyed by the hash of a node's name, for data that is read often and changed rarely.
type ByNameHash<V> = GenericHashMap<u64, V, BuildHasherDefault<NameHasher>, DefaultSharedPtr>;

/// The nodes on which executors are running or have failed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(from = "Stored", into = "Stored")]
pub(crate) struct Nodes {
    /// Number of running executors that count toward a target, for each node that has any. This
    /// changes whenever an executor starts or ends. An ordered map copies less than a hash map on
    /// such updates while an earlier snapshot is retained.
    running: OrdMap<u64, u32>,
    /// Interned node names, shared by all executors on a node.
    names: ByNameHash<Name>,
    /// Nodes with a known zone or failure history.
    known: ByNameHash<Arc<Node>>,
    /// Recent failures, oldest first. Only the newest entry for each node is valid.
    failed: Vector<(Time, u64)>,
    /// Nodes that new executors avoid, each with the time its exclusion ends.
    excluded: OrdMap<Name, Time>,
    /// Nodes whose exclusion was lifted early, each with the time it would have ended.
    lifted: OrdMap<Name, Time>,
}

/// The serialized form of [`Nodes`]. The other fields are rebuilt from it.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
struct Stored {
    running: OrdMap<u64, u32>,
    known: OrdMap<u64, Arc<Node>>,
    #[serde(rename = "left_out")]
    excluded: OrdMap<Name, Time>,
    lifted: OrdMap<Name, Time>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Node {
    /// When this entry was last updated.
    at: Time,
    /// Times of the latest failures, oldest first. Only as many are kept as it takes to exclude the
    /// node.
    failures: Vector<Time>,
    /// The node's zone, as a number assigned by the runtime.
    zone: Option<i64>,
}

/// A fast, deterministic hasher. Node names are trusted, so HashDoS protection is not needed.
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
            lifted: stored.lifted,
        }
    }
}

impl From<Nodes> for Stored {
    fn from(nodes: Nodes) -> Self {
        Self {
            running: nodes.running,
            known: nodes.known.into_iter().collect(),
            excluded: nodes.excluded,
            lifted: nodes.lifted,
        }
    }
}

impl PartialEq for Nodes {
    /// Compares only the serialized fields, because the others are derived from them.
    fn eq(&self, other: &Self) -> bool {
        self.known == other.known
            && self.running == other.running
            && self.excluded == other.excluded
            && self.lifted == other.lifted
    }
}

impl Node {
    fn recent_failures(&self, avoid: &AvoidNodes, now: Time) -> usize {
        let recent = |at: &&Time| at.after(avoid.within) > now;
        self.failures.iter().filter(recent).count()
    }
}

impl Nodes {
    /// SHRINK-2: records the node's zone.
    pub fn set_zone(&mut self, now: Time, node: &Name, zone: i64) {
        self.update_node(now, hash_name(node), |known| known.zone = Some(zone));
    }

    /// Modifies a node's entry, creating it if necessary, and sets its update time.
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

    /// Increments the node's count of running executors if `started`, and decrements it otherwise.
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

    /// Records that an executor failed on the node or was rejected by it, and excludes the node if
    /// that happens too often. One failure is enough if its exclusion was lifted early. Returns `true`
    /// in that case, unless executors fail on the other nodes too.
    pub fn record_failure(&mut self, avoid: &AvoidNodes, now: Time, node: &Name) -> bool {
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
        let was_lifted = self.lifted.get(node).is_some_and(|until| *until > now);
        if !over_threshold && !was_lifted {
            return false;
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
        was_lifted && self.are_other_nodes_healthy(avoid, now, hash)
    }

    /// Ends all exclusions early, because they leave a pod without any node.
    pub fn lift_exclusions(&mut self, now: Time) {
        if self.excluded.is_empty() {
            return;
        }
        let excluded = std::mem::take(&mut self.excluded);
        let nodes = std::mem::take(&mut self.lifted).into_iter().chain(excluded);
        self.lifted = nodes.filter(|(_, until)| *until > now).collect();
    }

    /// Returns whether executors are healthy on most other nodes. If they fail there too, this node
    /// is not the cause.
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

    /// Ends all node exclusions.
    pub fn clear_exclusions(&mut self) {
        self.excluded = OrdMap::new();
        self.lifted = OrdMap::new();
    }

    /// At the size limit, drops the least recently updated nodes, except those with running
    /// executors.
    fn evict_stale_nodes(&mut self) {
        // If all nodes are in use, nothing can be dropped. Scan only at intervals, and not for
        // every new node.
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

    /// SHRINK-2: returns the number of running executors on the node that count toward a target.
    pub fn running_on(&self, node: &Name) -> u32 {
        self.running.get(&hash_name(node)).copied().unwrap_or(0)
    }

    /// SHRINK-2: returns whether the zone of any node is known.
    pub fn has_zones(&self) -> bool {
        self.known.values().any(|node| node.zone.is_some())
    }

    /// SHRINK-2: returns the zone of the executor's node.
    pub fn zone_of(&self, executor: &Executor) -> Option<i64> {
        self.known.get(&hash_name(executor.node.as_ref()?))?.zone
    }

    /// Returns an interned copy of the node's name, shared by all executors on the node.
    pub fn intern_name(&mut self, node: &Name) -> Name {
        let hash = hash_name(node);
        if let Some(known) = self.names.get(&hash).filter(|known| *known == node) {
            return known.clone();
        }
        // Nodes come and go, so periodically drop the names of nodes without running executors.
        if self.names.len() >= MAX_NODES.max(2 * self.running.len()) {
            let names = std::mem::take(&mut self.names).into_iter();
            let used = names.filter(|(hash, _)| self.running.contains_key(hash));
            self.names = used.collect();
        }
        self.names.insert(hash, node.clone());
        node.clone()
    }

    /// Resets the counts of running executors on all nodes.
    pub fn clear_running(&mut self) {
        self.running = OrdMap::new();
    }

    /// Returns the excluded nodes, ordered by name, each with the time its exclusion ends.
    pub fn excluded(&self, now: Time) -> impl Iterator<Item = (&Name, Time)> {
        let excluded = self.excluded.iter().filter(move |(_, until)| **until > now);
        excluded.map(|(name, until)| (name, *until))
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// GROW-7: counts an executor's end against its node if the executor failed or the kubelet
    /// rejected it. Returns `true` if the node was known to fail, and was used only because no other
    /// node had room.
    pub(crate) fn count_node_failure(&mut self, executor: &Executor, cause: &Cause) -> bool {
        let node = executor.node.as_ref();
        let Some((node, avoid)) = node.zip(self.config.growing.avoid_nodes) else {
            return false;
        };
        let failed = cause.is_failure() && !self.is_application_error(cause);
        let termination_reason = executor.termination_reason.as_ref();
        let refused = termination_reason.is_some_and(|termination_reason| {
            let evidence = &termination_reason.evidence;
            let no_other_cause = evidence.disruption.is_none() && evidence.exit_code.is_none();
            evidence.phase == Some(Phase::Failed) && no_other_cause && !executor.started_reported
        });
        if failed || refused {
            let now = self.now;
            return self.nodes.record_failure(&avoid, now, node);
        }
        false
    }

    /// GROW-7: returns whether the failure would have happened on any node.
    fn is_application_error(&self, cause: &Cause) -> bool {
        match cause {
            Cause::OomKilled => true,
            Cause::AppFailed {
                exit_code: Some(code),
            } => self.config.growing.application_exit_codes.contains(code),
            _ => false,
        }
    }
}
