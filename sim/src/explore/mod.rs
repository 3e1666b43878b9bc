//! All that can happen in a small world: every order in which what is under way arrives, every place at which a process
//! may die, and every way to spend a budget of faults, by depth-first search over cloned states.
//!
//! Safety: every step is looked at by the judges that need nothing but the ledger. Liveness: from every state in which
//! nothing can go wrong any more, all that is under way is delivered and answered in order, until states repeat; in that
//! circle all has to be as it is wanted.
//!
//! The rooms: `state` is one state, `choices` what may happen next in it, `steps` how that happens, and `drive` what the
//! controller makes of it; `cluster` and `wire` are what a state is made of; `canon` tells which states are the same;
//! `rest` is liveness; `path` writes down how it comes to a broken invariant.
//!
//! The world is smaller than the one of stories: one group, no claims, no templates that change, a lease that never
//! fails, and steps that take no time. Time passes when nothing else is about to happen, or as a fault.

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

/// Which world is explored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Scope {
    /// What is known of executors beyond their pods.
    pub engine: EngineMode,
    /// How many executors are wanted: at first, and then, at any time, each of the others in turn.
    pub targets: Vec<u64>,
    /// Whether what is under way arrives whenever it likes.
    pub order: Order,
    /// How many faults there may be on a path.
    pub faults: u32,
    /// How many times the process may die on a path.
    pub crashes: u32,
}

/// When answers, listings and events arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// In every order.
    Free,
    /// At once, and each that is late is a fault.
    Prompt,
}

impl Scope {
    /// The most executors that a small world may have: states are fewer than there is memory for.
    pub const MAX_TARGET: u64 = 8;

    /// Whether such a world can be explored; else why not, in words.
    ///
    /// # Errors
    /// It has no executors, or too many.
    pub fn validate(&self) -> Result<(), String> {
        if self.targets.is_empty() {
            return Err("targets: at least one is needed, as in 2,1".to_owned());
        }
        if let Some(target) = self
            .targets
            .iter()
            .find(|target| **target > Self::MAX_TARGET)
        {
            return Err(format!(
                "targets: {target} is more than {}: a world of so many can't be explored",
                Self::MAX_TARGET
            ));
        }
        Ok(())
    }

    /// The most pods that are asked for on a path: a path that asks for more is not followed.
    fn max_creates(&self) -> u32 {
        let max_target = self.targets.iter().max().copied().unwrap_or(0);
        u32::try_from(2 * max_target).unwrap_or(u32::MAX)
    }

    /// The knobs: short deadlines, so that all of them can pass, and no jitter.
    fn config(&self) -> Config {
        let mut config = defaults::config();
        config.engine = self.engine;
        config.jitter = false;
        config.seeing.relist_every = Some(MAX_TIMEOUT);
        // What a silent watch leads to, a lost event leads to as well: the listing that is due.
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
        config.growing.avoid_nodes = None;
        config.other_groups.shrink = Shrink::Idle { timeout: Span(0) };
        config
    }
}

/// What was seen so far, while it goes on and at its end.
#[derive(Debug, Default)]
pub struct Progress {
    /// States.
    pub states: AtomicU64,
    /// Steps from one state to another, or to the same.
    pub steps: AtomicU64,
    /// Steps that were not followed, since they ask for too many pods.
    pub pruned: AtomicU64,
    /// States from which nothing can go wrong any more, and that were followed to their rest.
    pub exhausted: AtomicU64,
    /// States that were passed beyond those on the way to rest.
    pub convergence_states: AtomicU64,
    /// The longest path.
    pub max_depth: AtomicU64,
    /// Set to stop it.
    pub stop: AtomicBool,
}

/// A broken invariant, and how it comes to that.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// Which, and how.
    pub violation: Violation,
    /// A way there, as short as it could be made.
    pub path: Path,
}

/// Explores a world, on that many threads; the first broken invariant.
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

/// Walks a path, and from where it ends on to rest, where nothing can go wrong there any more. What comes of it, and all
/// that went in and came out on the way.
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

/// What is left to do.
#[derive(Default)]
struct WorkQueue {
    tasks: Vec<(State, Arc<PathNode>)>,
    /// Those who may bring more.
    active_workers: usize,
}

/// Is at work until it is dropped, by a panic too.
struct ActiveGuard<'a>(&'a Explorer<'a>);

impl Drop for ActiveGuard<'_> {
    fn drop(&mut self) {
        if let Ok(mut queue) = self.0.queue.lock() {
            queue.active_workers -= 1;
        }
        self.0.changed.notify_all();
    }
}

/// How it comes to a state: the last choice, and those before.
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
    /// Does what is left, until nobody brings more.
    fn work(&self) {
        while let Some(((state, node), _guard)) = self.next_task() {
            self.run_task(state, node);
        }
    }

    /// The newest that is left to do, so depth first.
    fn next_task(&self) -> Option<((State, Arc<PathNode>), ActiveGuard<'_>)> {
        let should_wait =
            |queue: &mut WorkQueue| queue.tasks.is_empty() && queue.active_workers > 0;
        let queue = self.queue.lock().ok()?;
        let mut queue = self.changed.wait_while(queue, should_wait).ok()?;
        let task = queue.tasks.pop()?;
        queue.active_workers += 1;
        Some((task, ActiveGuard(self)))
    }

    /// Leaves it to be done to go on from a state with each of these choices.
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

    /// Goes one step, and then on in order to rest, where nothing can go wrong any more: until a state that is known.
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

/// Fingerprints that several threads add to.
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

    /// Whether it is new.
    fn insert(&self, fingerprint: u128) -> bool {
        let shard = self.shard(fingerprint).lock();
        shard.is_ok_and(|mut shard| shard.insert(fingerprint))
    }

    fn contains(&self, fingerprint: u128) -> bool {
        let shard = self.shard(fingerprint).lock();
        shard.is_ok_and(|shard| shard.contains(&fingerprint))
    }
}
