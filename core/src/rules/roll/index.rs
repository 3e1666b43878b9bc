//! ROLL: indexes a group's replacements and outdated executors, so that a step of a rollout does not
//! depend on how many there are.

use super::plan::{PolicyRank, policy_rank};
use crate::{
    config::Config,
    snapshot::{Executor, MAX_ID, Records, set_membership},
    types::{ExecutorId, Time},
};
use im::{OrdMap, OrdSet, ordmap::DiffItem};
use std::ops::Bound::{Excluded, Unbounded};

/// Maps each executor that is being replaced to its replacement, once that has been created.
type Rolls = OrdMap<ExecutorId, Option<ExecutorId>>;
type Executors = Records<ExecutorId, Executor>;
/// Idle executors go first, and then the rollout policy decides.
type Rank = (bool, PolicyRank);

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RollIndex {
    /// The group's `rolls` as of the last update.
    seen: Rolls,
    /// The entries of `seen` that have a replacement, as pairs of it and the old executor.
    by_replacement: OrdSet<(ExecutorId, ExecutorId)>,
    /// The replacements in progress: `seen` without the executors that no longer count.
    pub active: Rolls,
    /// The keys of `seen` that no longer count.
    pub ended: OrdSet<ExecutorId>,
    /// The keys of `active` that have no replacement.
    pub unassigned: OrdSet<ExecutorId>,
    /// The keys of `active` whose replacement is available or queued.
    advanced: OrdSet<ExecutorId>,
    /// The executors that need a replacement and are not in `active`, in the order of their turns.
    queue: OrdSet<Rank>,
    ranks: OrdMap<ExecutorId, Rank>,
}

impl RollIndex {
    /// Returns the number of replacements in progress.
    pub fn len(&self) -> usize {
        self.active.len()
    }

    pub fn is_empty(&self) -> bool {
        self.active.is_empty()
    }

    /// Returns the executors that `new` was created to replace.
    pub fn replaced_by(&self, new: ExecutorId) -> impl Iterator<Item = ExecutorId> {
        let range = (new, ExecutorId::new(0, 0))..=(new, MAX_ID);
        let pairs = (!self.by_replacement.is_empty()).then(|| self.by_replacement.range(range));
        pairs.into_iter().flatten().map(|(_, old)| *old)
    }

    /// Returns whether the executor is being replaced, or is a replacement.
    pub fn involves(&self, id: ExecutorId) -> bool {
        let mut olds = self.replaced_by(id);
        self.active.contains_key(&id) || olds.any(|old| self.active.get(&old) == Some(&Some(id)))
    }

    /// Returns the outdated executors that are next to be replaced.
    pub fn queue(&self) -> impl Iterator<Item = ExecutorId> {
        self.queue.iter().map(|(_, (.., id))| *id)
    }

    /// Returns the first key of `active` after `cursor`. Unless `all` is set, skips those whose
    /// replacement is still starting, and unless `unassigned` is set, also those that have none.
    pub fn next_after(
        &self,
        cursor: Option<ExecutorId>,
        all: bool,
        unassigned: bool,
    ) -> Option<ExecutorId> {
        let range = (cursor.map_or(Unbounded, Excluded), Unbounded);
        if all {
            return self.active.range(range).next().map(|(old, _)| *old);
        }
        let sets = [Some(&self.advanced), unassigned.then_some(&self.unassigned)];
        let firsts = sets.into_iter().flatten();
        firsts
            .filter_map(|set| set.range(range).next())
            .min()
            .copied()
    }

    pub fn has_seen(&self, rolls: Option<&Rolls>) -> bool {
        match rolls.filter(|rolls| !rolls.is_empty()) {
            Some(rolls) => self.seen.ptr_eq(rolls),
            None => self.seen.is_empty(),
        }
    }

    /// Applies the changes to the group's `rolls`.
    pub fn update_rolls(
        &mut self,
        config: &Config,
        now: Time,
        executors: &Executors,
        rolls: Option<&Rolls>,
    ) {
        let rolls = rolls.cloned().unwrap_or_default();
        let before = std::mem::replace(&mut self.seen, rolls.clone());
        for change in before.diff(&rolls) {
            let (old, removed, added) = match change {
                DiffItem::Add(old, new) => (*old, None, *new),
                DiffItem::Remove(old, new) => (*old, *new, None),
                DiffItem::Update { old, new } => (*old.0, *old.1, *new.1),
            };
            for (new, is_present) in [(removed, false), (added, true)] {
                if let Some(new) = new {
                    set_membership(&mut self.by_replacement, (new, old), is_present);
                }
            }
            self.update_roll(config, now, executors, old);
            if let Some(removed) = removed {
                self.update_rank(config, executors, removed);
            }
        }
    }

    /// Applies a change to one of the group's executors.
    pub fn update_executor(
        &mut self,
        config: &Config,
        now: Time,
        executors: &Executors,
        id: ExecutorId,
    ) {
        if !self.seen.is_empty() {
            let own = self.seen.contains_key(&id).then_some(id);
            for old in Vec::from_iter(self.replaced_by(id).chain(own)) {
                self.update_roll(config, now, executors, old);
            }
        }
        self.update_rank(config, executors, id);
    }

    fn update_roll(&mut self, config: &Config, now: Time, executors: &Executors, old: ExecutorId) {
        let counts = |id: &ExecutorId| executors.matches(id, Executor::counts);
        let entry = self.seen.get(&old).copied();
        let active = entry.filter(|_| counts(&old)).map(|new| new.filter(counts));
        match active {
            Some(new) => self.active.insert(old, new),
            None => self.active.remove(&old),
        };
        let is_advanced = |new: &Executor| new.is_queued() || new.availability(config, now).is_ok();
        let is_advanced = (active.flatten()).is_some_and(|it| executors.matches(&it, is_advanced));
        set_membership(&mut self.ended, old, entry.is_some() && active.is_none());
        set_membership(&mut self.unassigned, old, active == Some(None));
        set_membership(&mut self.advanced, old, is_advanced);
        for id in entry.flatten().into_iter().chain([old]) {
            self.update_rank(config, executors, id);
        }
    }

    fn update_rank(&mut self, config: &Config, executors: &Executors, id: ExecutorId) {
        let is_waiting = |it: &&Executor| it.needs_replacement(config) && !self.involves(id);
        let rank = executors.get(&id).filter(is_waiting).map(|executor| {
            let rank = policy_rank(&config.group(&executor.group).roll, id, executor);
            (!executor.is_replaced_first(config), rank)
        });
        if self.ranks.get(&id) == rank.as_ref() {
            return;
        }
        if let Some(before) = self.ranks.remove(&id) {
            self.queue.remove(&before);
        }
        if let Some(rank) = rank {
            self.ranks.insert(id, rank);
            self.queue.insert(rank);
        }
    }
}
