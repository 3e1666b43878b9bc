//! Applies changes to a snapshot. The submodules pass each kind of change on to the rules.
//!
//! Only this file modifies executor records. It updates the derived state after each change.

mod configure;
mod desired;
mod issued;
mod reports;

use super::{
    FleetState, Reducer, Scope, Snapshot,
    index::{IndexKeys, MAX_ID},
    record::Executor,
};
use crate::{
    plan::{Finding, MemoryRefusal, WakeReason},
    rules::shrink::tasks::drain_ends_at,
    types::{ExecutorId, Time},
};

/// A reducer that has no access to the executor records, because one of them is borrowed.
type WithoutExecutors<'a, 'b> = Reducer<'a, &'b mut FleetState>;

impl Reducer<'_> {
    /// Modifies an executor and updates the derived state. Returns `None` if there is no executor
    /// with this ID.
    pub(crate) fn change<R>(
        &mut self,
        id: ExecutorId,
        change: impl FnOnce(&mut WithoutExecutors<'_, '_>, &mut Executor) -> R,
    ) -> Option<R> {
        self.with_executor(id, |reducer, executor| {
            reducer.change_borrowed(id, executor, change)
        })
    }

    /// Calls `f` with mutable access to one executor and to the rest of the snapshot, except the
    /// other executors.
    pub(crate) fn with_executor<R>(
        &mut self,
        id: ExecutorId,
        f: impl FnOnce(&mut WithoutExecutors<'_, '_>, &mut Executor) -> R,
    ) -> Option<R> {
        let Snapshot {
            executors,
            state,
            lookup,
        } = &mut *self.snapshot;
        let executor = executors.get_mut(&id)?;
        lookup.touch(&executor.group, id);
        let mut reducer = Reducer {
            config: self.config,
            snapshot: &mut &mut *state,
        };
        Some(f(&mut reducer, executor))
    }

    /// Adds a new executor.
    pub(crate) fn add(&mut self, id: ExecutorId, mut executor: Executor) {
        self.reindex(id, &mut executor, &IndexKeys::default());
        self.lookup.set_member(&executor.group, id, true);
        self.executors.insert(id, executor);
    }

    /// Returns the current index keys of these executors. Pass them to [`Self::reindex_all`] after
    /// changing the time, the incarnation or the config.
    pub(crate) fn collect_index_keys(
        &self,
        ids: impl Iterator<Item = ExecutorId>,
    ) -> Vec<(ExecutorId, IndexKeys)> {
        let keys = ids.filter_map(|id| {
            let executor = self.executors.get(&id)?;
            Some((id, self.index_keys(id, executor)))
        });
        keys.collect()
    }

    /// Recomputes the derived state of the given executors, whose previous index keys are in
    /// `before`.
    pub(crate) fn reindex_all(&mut self, before: Vec<(ExecutorId, IndexKeys)>) {
        for (id, before) in before {
            self.with_executor(id, |reducer, executor| {
                reducer.reindex(id, executor, &before);
            });
        }
    }

    /// Removes an executor and its derived state. Records that guard against late copies of its
    /// pod, such as tombstones, are unaffected.
    pub(crate) fn drop_executor(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.remove(&id) else {
            return;
        };
        self.lookup.set_member(&executor.group, id, false);
        let before = self.index_keys(id, &executor);
        self.update_indices(id, &executor, &before, &IndexKeys::default());
        self.orders.removals.remove(&id);
        if executor.worker().service.is_ghost {
            let name = id.pod_name(&self.fleet);
            self.findings.clear(&Finding::GhostPod(name));
        }
        self.clear_probe(id, &executor.group);
        self.refresh_group(&executor.group);
    }

    /// Sets the clock to `at` and applies the executor deadlines that have passed.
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
        // Index keys depend on the time, so capture the old keys before moving the clock.
        let before = self.collect_index_keys(due.map(|(_, id, _)| *id));
        self.now = at;
        self.reindex_all(before);
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Like [`Reducer::change`], for an executor that was already borrowed with
    /// [`Reducer::with_executor`].
    pub(crate) fn change_borrowed<R>(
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

    /// Updates the derived state of an executor that may have changed. It first applies transitions
    /// that are already due, as with a zero timeout or a deadline that had passed by the time it
    /// became known.
    fn reindex(&mut self, id: ExecutorId, executor: &mut Executor, before: &IndexKeys) {
        self.apply_due_transitions(id, executor);
        let now = self.index_keys(id, executor);
        let wanted = self.update_indices(id, executor, before, &now);
        if !wanted || !self.findings.is_empty() {
            self.refresh_group(&executor.group);
        }
    }

    /// Updates the derived state for an executor whose keys changed from `before` to `now`. Returns
    /// `true` if the group's counts were updated and the group is in the desired state.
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
                state.check_recovery();
                state.update_quota_turn();
                state.track_service(config.policy(group), moment);
                state.candidates.change(id, old, new);
                wanted = state.spec.is_some();
            });
        }
        if before.stuck != now.stuck {
            let stuck = now.stuck || self.is_orphan_stuck(id);
            self.findings.set(Finding::Stuck(id), stuck);
        }
        if before.unreachable != now.unreachable {
            self.findings
                .set(Finding::NodeUnreachable(id), now.unreachable);
        }
        wanted
    }

    /// Applies every time-based transition that is due. The index stores only the earliest
    /// deadline, but several may have passed.
    fn apply_due_transitions(&mut self, id: ExecutorId, executor: &mut Executor) {
        let healthy = executor.started_successfully(self.config, self.now).is_ok();
        executor.was_healthy |= healthy;
        self.track_health(id, executor);
        let is_probe = (healthy || executor.is_leaving())
            && self
                .groups
                .matches(&executor.group, |state| state.is_probe(id));
        if healthy && is_probe {
            self.mark_healthy(id, executor);
        }
        self.inherit_task(executor);
        let deadline = executor.rollout_waits_until(self.config);
        executor.is_late |= deadline.is_some_and(|at| at <= self.now);
        executor.apply_worker_transitions(self.config, self.now);
        let drain_ends_at = drain_ends_at(self.config, executor);
        if let Some(at) = drain_ends_at.filter(|ends| *ends <= self.now) {
            executor.record_drain_timeout(self.config, at);
            executor.lifecycle.finish_drain();
            if executor.policy(self.config).tracks_workers() {
                executor.extra_mut().worker.service.has_timed_out = true;
            }
        }
        self.end_if_overdue(id, executor);
        if is_probe && executor.is_leaving() {
            self.end_template_probe(id, &executor.group);
        }
        let node_deadline = executor.node_wait_deadline(self.config);
        if node_deadline.is_some_and(|until| until <= self.now) {
            self.on_node_wait_expired(executor);
        }
        let memory_deadline = executor.memory_wait_deadline(self.config);
        if memory_deadline.is_some_and(|until| until <= self.now) {
            self.refuse_memory(executor, MemoryRefusal::NoNode, None);
        }
        executor.expire_pending_resize(self.config, self.now);
    }
}
