//! An exhaustive model checker for a tiny fleet. A depth-first search over cloned states explores
//! every delivery order of in-flight messages, every crash point, and every way to use a budget of
//! faults.
//!
//! Safety: every step is checked against the invariants that need only the ground truth ledger.
//! Liveness: from every state whose fault and crash budgets are used up, messages are delivered in
//! the default order until a state repeats. In that cycle, the fleet must match the desired state.
//!
//! `state` defines a state, which consists of a `cluster` and a `network`. `choices` lists the
//! enabled transitions, `steps` applies them, and `drive` runs the controller. `canon` detects
//! equivalent states, `liveness` checks convergence, and `path` handles counterexamples.
//!
//! The model is simpler than that of generated test cases: it has one group, no claims, no template
//! changes, a lease that never fails, and instantaneous steps. Time advances only when nothing else
//! is about to happen, or as a fault.

pub mod canon;
mod choice;
mod choices;
mod cluster;
mod drive;
mod liveness;
mod network;
mod path;
mod state;
mod steps;

pub use choice::Choice;
pub use path::{Path, PathError};
pub use state::State;

use crate::{invariants::Violation, recorder::Recorder};
use cluster::MAX_TIMEOUT;
use evenkeel::{
    core::{
        Config, Span,
        config::{EngineMode, Shrink},
    },
    defaults,
};
use liveness::ConvergingStates;
use serde::{Deserialize, Serialize};
use std::{
    collections::HashSet,
    sync::{
        Arc, Condvar, Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    thread,
};

/// The parameters of the model to explore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Scope {
    /// Whether executors register with an engine.
    pub engine: EngineMode,
    /// The successive targets. The first applies from the start, and the engine may move on to the
    /// next at any time.
    pub targets: Vec<u64>,
    /// The delivery order of in-flight messages.
    pub order: Order,
    /// Maximum number of faults on a path.
    pub faults: u32,
    /// Maximum number of controller crashes on a path.
    pub crashes: u32,
}

/// The delivery order of responses, lists and watch events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Every order is explored.
    Free,
    /// Messages arrive immediately, and each delay counts as a fault.
    Prompt,
}

impl Scope {
    /// Maximum target, chosen to limit the memory needed for the state space.
    pub const MAX_TARGET: u64 = 8;

    /// Checks that the scope can be explored.
    ///
    /// # Errors
    /// Returns a message if there are no targets or a target is too large.
    pub fn validate(&self) -> Result<(), String> {
        if self.targets.is_empty() {
            return Err("targets: at least one target is required, for example 2,1".to_owned());
        }
        if let Some(target) = self
            .targets
            .iter()
            .find(|target| **target > Self::MAX_TARGET)
        {
            return Err(format!(
                "targets: {target} exceeds the maximum of {}; the state space would be too large",
                Self::MAX_TARGET
            ));
        }
        Ok(())
    }

    /// Returns the maximum number of pod creations on a path. Paths that exceed it are pruned.
    fn max_creates(&self) -> u32 {
        let max_target = self.targets.iter().max().copied().unwrap_or(0);
        u32::try_from(2 * max_target).unwrap_or(u32::MAX)
    }

    /// Returns the controller's config: no jitter, and timeouts short enough that all of them can
    /// expire.
    fn config(&self) -> Config {
        let mut config = defaults::config();
        config.engine = self.engine;
        config.jitter = false;
        config.seeing.relist_every = Some(MAX_TIMEOUT);
        // A silent watch has the same effect as a lost event: the periodic relist recovers from
        // both.
        config.seeing.watch_silence = Span(u64::MAX);
        config.growing.start_timeout = Some(MAX_TIMEOUT);
        config.growing.register_timeout = Some(MAX_TIMEOUT);
        config.growing.image_pull_patience = Some(MAX_TIMEOUT);
        config.shrinking.pending_protection = Span(0);
        config.shrinking.drain_timeout = MAX_TIMEOUT;
        config.ending.stuck_after = MAX_TIMEOUT;
        config.ending.overdue_after = Span(MAX_TIMEOUT.0 - 1000 * u64::from(cluster::GRACE));
        config.ending.missing_tolerance = MAX_TIMEOUT;
        config.failing.max_failures = Some(100);
        config.failing.failure_window = None;
        config.failing.healthy_after = Span(0);
        config.failing.backoff_window = MAX_TIMEOUT;
        config.failing.backoff_first = MAX_TIMEOUT;
        config.failing.backoff_max = MAX_TIMEOUT;
        config.failing.short_life = None;
        config.failing.rejection_retries = Some(0);
        config.growing.avoid_nodes = None;
        config.other_groups.shrink = Shrink::Idle { timeout: Span(0) };
        config
    }
}

/// Search statistics, which can be read during and after the search.
#[derive(Debug, Default)]
pub struct Progress {
    /// Number of distinct states visited.
    pub states: AtomicU64,
    /// Number of transitions taken, including self-loops.
    pub steps: AtomicU64,
    /// Number of transitions pruned for creating too many pods.
    pub pruned: AtomicU64,
    /// Number of states with exhausted budgets that were checked for convergence.
    pub exhausted: AtomicU64,
    /// Number of additional states visited during convergence checks.
    pub convergence_states: AtomicU64,
    /// Length of the longest path.
    pub max_depth: AtomicU64,
    /// Set this flag to stop the search.
    pub stop: AtomicBool,
}

/// A counterexample: an invariant violation and a path that leads to it.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// The violated invariant and its details.
    pub violation: Violation,
    /// The path to the violation, after shrinking.
    pub path: Path,
}

/// Explores `scope` on `jobs` threads and returns the first invariant violation found.
#[must_use]
pub fn explore(scope: &Scope, jobs: usize, progress: &Progress) -> Option<Counterexample> {
    let scope = Arc::new(scope.clone());
    let explorer = Explorer {
        seen: FingerprintSet::default(),
        converging: ConvergingStates::default(),
        progress,
        found: Mutex::new(None),
        queue: Mutex::default(),
        changed: Condvar::new(),
    };
    let first = State::initial(Arc::clone(&scope), None);
    explorer.seen.insert(first.fingerprint());
    progress.states.fetch_add(1, Ordering::Relaxed);
    explorer.enqueue_choices(&first, None, first.choices());
    thread::scope(|threads| (0..jobs.max(1)).for_each(|_| drop(threads.spawn(|| explorer.work()))));
    let found = explorer.found.into_inner().ok().flatten()?;
    let (choices, violation) = path::shrink(&scope, found);
    Some(Counterexample {
        violation,
        path: Path {
            scope: (*scope).clone(),
            choices,
        },
    })
}

/// Replays a path and, if it uses up the fault and crash budgets, checks convergence. Returns the
/// violation, if any, and the recorded inputs and outputs.
#[must_use]
pub fn replay(path: &Path) -> (Option<Violation>, Recorder) {
    let scope = Arc::new(path.scope.clone());
    let (state, _) = path::replay_choices(&scope, &path.choices, Some(Recorder::default()));
    let violation = state.violation().cloned();
    (violation, state.into_recorder())
}

struct Explorer<'a> {
    seen: FingerprintSet,
    converging: ConvergingStates,
    progress: &'a Progress,
    found: Mutex<Option<Vec<Choice>>>,
    queue: Mutex<WorkQueue>,
    changed: Condvar,
}

/// The work queue shared by the search threads.
#[derive(Default)]
struct WorkQueue {
    tasks: Vec<(State, Arc<PathNode>)>,
    /// Number of threads that are running a task and so may add more.
    active_workers: usize,
}

/// Counts a thread as active until the guard is dropped, even by a panic.
struct ActiveGuard<'a>(&'a Explorer<'a>);

impl Drop for ActiveGuard<'_> {
    fn drop(&mut self) {
        if let Ok(mut queue) = self.0.queue.lock() {
            queue.active_workers -= 1;
        }
        self.0.changed.notify_all();
    }
}

/// The path to a state, as a linked list from the last choice back to the first.
struct PathNode {
    choice: Choice,
    parent: Option<Arc<PathNode>>,
    depth: u64,
}

impl PathNode {
    fn append(parent: Option<&Arc<Self>>, choice: Choice) -> Arc<Self> {
        Arc::new(Self {
            choice,
            parent: parent.cloned(),
            depth: parent.map_or(0, |node| node.depth) + 1,
        })
    }

    fn choices(&self) -> Vec<Choice> {
        let mut choices = vec![self.choice];
        let mut parent = &self.parent;
        while let Some(node) = parent {
            choices.push(node.choice);
            parent = &node.parent;
        }
        choices.reverse();
        choices
    }
}

impl Explorer<'_> {
    /// Runs tasks until the queue is empty and no thread is active.
    fn work(&self) {
        while let Some(((state, node), _guard)) = self.next_task() {
            self.run_task(state, node);
        }
    }

    /// Waits for a task and takes the newest, which makes the search depth-first.
    fn next_task(&self) -> Option<((State, Arc<PathNode>), ActiveGuard<'_>)> {
        let should_wait =
            |queue: &mut WorkQueue| queue.tasks.is_empty() && queue.active_workers > 0;
        let queue = self.queue.lock().ok()?;
        let mut queue = self.changed.wait_while(queue, should_wait).ok()?;
        let task = queue.tasks.pop()?;
        queue.active_workers += 1;
        Some((task, ActiveGuard(self)))
    }

    /// Queues one task for each of `choices` from `state`.
    fn enqueue_choices(&self, state: &State, node: Option<&Arc<PathNode>>, choices: Vec<Choice>) {
        let choices = choices.into_iter().rev();
        let tasks: Vec<_> = choices
            .map(|choice| (state.clone(), PathNode::append(node, choice)))
            .collect();
        if let Ok(mut queue) = self.queue.lock() {
            queue.tasks.extend(tasks);
        }
        self.changed.notify_all();
    }

    /// Takes one transition and queues its successors. If the budgets are used up, continues in the
    /// default order until it reaches a known state, then checks convergence.
    fn run_task(&self, mut state: State, mut node: Arc<PathNode>) {
        let progress = self.progress;
        let mut exhausted = Vec::new();
        let last = loop {
            if progress.stop.load(Ordering::Relaxed) {
                return;
            }
            state.apply(node.choice);
            progress.steps.fetch_add(1, Ordering::Relaxed);
            if state.violation().is_some() {
                return self.report_violation(&node);
            }
            let fingerprint = state.fingerprint();
            if state.exceeds_create_limit() {
                progress.pruned.fetch_add(1, Ordering::Relaxed);
                break fingerprint;
            }
            if !self.seen.insert(fingerprint) {
                break fingerprint;
            }
            progress.states.fetch_add(1, Ordering::Relaxed);
            progress.max_depth.fetch_max(node.depth, Ordering::Relaxed);
            let mut choices = state.choices();
            if !state.is_budget_exhausted() {
                return self.enqueue_choices(&state, Some(&node), choices);
            }
            exhausted.push(fingerprint);
            let next = state.default_choice();
            let index = choices.iter().position(|choice| Some(*choice) == next);
            let next = index.map(|index| choices.remove(index));
            self.enqueue_choices(&state, Some(&node), choices);
            match next {
                Some(next) => node = PathNode::append(Some(&node), next),
                None => break fingerprint,
            }
        };
        if !exhausted.is_empty() && !self.converging.contains(last) {
            match self.converging.check_convergence(&mut state, last) {
                Ok(visited) => progress
                    .convergence_states
                    .fetch_add(visited, Ordering::Relaxed),
                Err(_) => return self.report_violation(&node),
            };
        }
        progress
            .exhausted
            .fetch_add(exhausted.len() as u64, Ordering::Relaxed);
        self.converging.extend(exhausted);
    }

    fn report_violation(&self, node: &PathNode) {
        if let Ok(mut found) = self.found.lock() {
            found.get_or_insert_with(|| node.choices());
        }
        self.progress.stop.store(true, Ordering::Relaxed);
    }
}

/// A set of fingerprints, sharded for concurrent access.
struct FingerprintSet {
    shards: Vec<Mutex<HashSet<u128, fnv::FnvBuildHasher>>>,
}

impl Default for FingerprintSet {
    fn default() -> Self {
        let shards = (0..64).map(|_| Mutex::default()).collect();
        Self { shards }
    }
}

impl FingerprintSet {
    fn shard(&self, fingerprint: u128) -> &Mutex<HashSet<u128, fnv::FnvBuildHasher>> {
        &self.shards[(fingerprint >> 120) as usize % self.shards.len()]
    }

    /// Inserts a fingerprint and returns whether it was new.
    fn insert(&self, fingerprint: u128) -> bool {
        let shard = self.shard(fingerprint).lock();
        shard.is_ok_and(|mut shard| shard.insert(fingerprint))
    }

    fn contains(&self, fingerprint: u128) -> bool {
        let shard = self.shard(fingerprint).lock();
        shard.is_ok_and(|shard| shard.contains(&fingerprint))
    }
}
