//! The one place where an executor is changed: what is derived from it follows by difference.

use super::{
    Reducer,
    index::{self, IndexKeys, MAX_ID},
    record::Executor,
};
use crate::{
    plan::{Finding, WakeReason},
    types::{ExecutorId, Time},
};

impl Reducer<'_> {
    /// Changes one executor, and what is derived from it. Nothing where there is none of that id.
    pub(super) fn change<R>(
        &mut self,
        id: ExecutorId,
        change: impl FnOnce(&mut Self, &mut Executor) -> R,
    ) -> Option<R> {
        self.with_executor(id, |reducer, executor| {
            reducer.change_borrowed(id, executor, change)
        })
    }

    /// The same, with an executor that is lent out.
    pub(super) fn change_borrowed<R>(
        &mut self,
        id: ExecutorId,
        executor: &mut Executor,
        change: impl FnOnce(&mut Self, &mut Executor) -> R,
    ) -> R {
        let before = self.index_keys(id, executor);
        let result = change(self, executor);
        self.reindex(id, executor, &before);
        result
    }

    /// Lends out one executor beside all else; there are no others meanwhile.
    pub(super) fn with_executor<R>(
        &mut self,
        id: ExecutorId,
        f: impl FnOnce(&mut Self, &mut Executor) -> R,
    ) -> Option<R> {
        let mut executors = std::mem::take(&mut self.executors);
        let result = executors.get_mut(&id).map(|executor| f(self, executor));
        self.executors = executors;
        result
    }

    /// Adds an executor of whom nothing was known.
    pub(super) fn add(&mut self, id: ExecutorId, mut executor: Executor) {
        self.reindex(id, &mut executor, &IndexKeys::default());
        self.executors.insert(id, executor);
    }

    /// What is derived from these executors: for [`Self::reindex_all`], once the time or the incarnation is another.
    pub(super) fn collect_index_keys(
        &self,
        ids: impl Iterator<Item = ExecutorId>,
    ) -> Vec<(ExecutorId, IndexKeys)> {
        let keys = ids.filter_map(|id| {
            let executor = self.executors.get(&id)?;
            Some((id, self.index_keys(id, executor)))
        });
        keys.collect()
    }

    /// What is derived from these executors was this, and may be something else by now.
    pub(super) fn reindex_all(&mut self, before: Vec<(ExecutorId, IndexKeys)>) {
        for (id, before) in before {
            self.with_executor(id, |reducer, executor| {
                reducer.reindex(id, executor, &before);
            });
        }
    }

    /// Takes in an executor that may have changed, and lets happen what is due on it at once: a time of nothing, a moment
    /// that is past when it becomes known.
    fn reindex(&mut self, id: ExecutorId, executor: &mut Executor, before: &IndexKeys) {
        self.apply_due_transitions(id, executor);
        let now = self.index_keys(id, executor);
        let wanted = self.update_indices(id, executor, before, &now);
        if !wanted || !self.findings.is_empty() {
            self.refresh_group(&executor.group);
        }
    }

    /// Forgets an executor, without a trace but in what guards against late copies.
    pub(super) fn drop_executor(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.remove(&id) else {
            return;
        };
        let before = self.index_keys(id, &executor);
        self.update_indices(id, &executor, &before, &IndexKeys::default());
        self.clear_probe(id, &executor.group);
        self.refresh_group(&executor.group);
    }

    /// What is derived from an executor was `before`, and is `now`. Whether its group is seen to be one that the engine
    /// wants.
    pub(super) fn update_indices(
        &mut self,
        id: ExecutorId,
        executor: &Executor,
        before: &IndexKeys,
        now: &IndexKeys,
    ) -> bool {
        let group = &executor.group;
        self.index.change(id, before, now);
        if before.claims != now.claims {
            for claim in before.claims.iter().chain(&now.claims) {
                self.refresh_claim(claim);
            }
        }
        if before.running != now.running
            && let Some(node) = &executor.node
        {
            self.nodes.update_running(node, now.running);
        }
        let (mut wanted, config, moment) = (false, self.config, self.now);
        let (old, new) = (&before.group_keys, &now.group_keys);
        if old != new {
            self.groups.change(group, |state| {
                state.accrue_usage(config, group, moment);
                state.tally.change(old.counter_flags, new.counter_flags);
                if state.tally.healthy >= state.required_healthy {
                    state.required_healthy = 0;
                }
                state.candidates.change(id, old, new);
                wanted = state.spec.is_some();
            });
        }
        if before.stuck != now.stuck {
            let stuck = now.stuck || self.is_orphan_stuck(id);
            self.findings.set(Finding::Stuck(id), stuck);
        }
        wanted
    }

    /// The time is `at`: what falls due on executors by it is folded in.
    pub(super) fn advance_executors(&mut self, at: Time) {
        let first = self.index.deadlines.get_min();
        if first.is_none_or(|(first, _, _)| *first > at) {
            self.now = at;
            return;
        }
        let due = self
            .index
            .deadlines
            .range(..=(at, MAX_ID, WakeReason::LeaseRenew));
        // What is derived depends on the moment: it was this at the old one.
        let before = self.collect_index_keys(due.map(|(_, id, _)| *id));
        self.now = at;
        self.reindex_all(before);
    }

    /// More than the one deadline that was kept may have passed by now.
    fn apply_due_transitions(&mut self, id: ExecutorId, executor: &mut Executor) {
        let healthy = executor.started_successfully(self.config, self.now).is_ok();
        executor.was_healthy |= healthy;
        let is_probe = (healthy || executor.is_leaving())
            && self
                .groups
                .get(&executor.group)
                .is_some_and(|state| state.is_probe(id));
        if healthy && is_probe {
            self.mark_healthy(id, executor);
        }
        let drain_ends_at = index::drain_ends_at(self.config, executor);
        if drain_ends_at.is_some_and(|ends| ends <= self.now) {
            executor.lifecycle.finish_drain();
        }
        self.end_if_overdue(id, executor);
        if is_probe && executor.is_leaving() {
            self.end_template_probe(id, &executor.group);
        }
        let node_deadline = executor.node_wait_deadline(self.config);
        if node_deadline.is_some_and(|until| until <= self.now) {
            self.on_node_wait_expired(executor);
        }
    }
}
