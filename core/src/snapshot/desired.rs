//! SHRINK-2 to SHRINK-4, LIVE-4: folds in what the engine wants and reports.

use super::{
    Reducer,
    extra_resources::ExtraResources,
    groups::GroupState,
    observe::drain_on_external_delete,
    record::{
        DeferredRequest, Disruption, EngineState, Executor, Extra, Idle, Lifecycle, Pod, Write,
    },
};
use crate::{
    config::{EngineMode, RollPolicy},
    input::{DesiredChange, EngineReport, GroupWish, KillReason, Shutdown},
    output::{Cause, Why},
    plan::{Class, Finding},
    types::{ExecutorId, Group, ID_PART_MAX, Name},
};

/// So many numbers are kept of an executor that nobody knows yet.
const MAX_EARLY_METRICS: usize = 100;

impl Reducer<'_> {
    pub(super) fn apply_desired(&mut self, change: &DesiredChange) {
        let before = (self.desired_known, self.suspended, self.shutdown);
        let mut groups_changed = false;
        if let Some(whole) = &change.whole {
            self.desired_known = true;
            let absent: Vec<Group> = self
                .groups
                .keys()
                .filter(|group| !whole.contains_key(*group))
                .cloned()
                .collect();
            for group in absent {
                groups_changed |= self.set_spec(&group, None);
            }
        }
        let specs = change.whole.iter().flatten().chain(&change.groups);
        for (group, spec) in specs {
            groups_changed |= self.set_spec(group, Some(spec));
        }
        for group in &change.remove {
            groups_changed |= self.set_spec(group, None);
        }
        // Of those that went before, more may be over by now.
        if change.whole.is_some() || !change.remove.is_empty() {
            self.refresh_groups();
        }
        if let Some(suspend) = change.suspend {
            self.suspended = suspend;
            self.idle_state.asleep = false;
        }
        if let Some(shutdown) = change.shutdown {
            self.shutdown = self.shutdown.max(Some(shutdown));
            // That nothing is wanted is a whole statement.
            self.desired_known = true;
        }
        if change.resume_after_halt {
            self.resume();
        }
        if groups_changed || before != (self.desired_known, self.suspended, self.shutdown) {
            for id in self.ids_where(|_| true) {
                self.sync_lifecycle(id);
            }
        }
        for id in &change.release {
            self.release(*id, Why::Shrink2, Cause::Released);
        }
        for (id, reason) in &change.kill {
            let cause = match reason {
                KillReason::Asked => Cause::Killed,
                KillReason::Unhealthy(reason) => Cause::Unhealthy {
                    reason: reason.clone(),
                },
            };
            self.mark_for_deletion(*id, Why::Shrink2, cause);
        }
    }

    /// Says whether the group was wanted before, and is not now, or the other way.
    fn set_spec(&mut self, group: &Group, spec: Option<&GroupWish>) -> bool {
        let snapshot = &mut *self.snapshot;
        let state = snapshot.groups.get_or_new(group);
        let before = std::mem::replace(&mut state.spec, spec.cloned());
        let groups_changed = before.is_some() != spec.is_some();
        // FAIL-1: what it might have asked for counts as long as its failures do.
        if spec.is_none()
            && let Some(maximum) = before.as_ref().and_then(|previous| previous.maximum)
        {
            state.largest_target = state.largest_target.max(maximum);
        }
        // COST: there is work to come.
        let target = |spec: Option<&GroupWish>| spec.map_or(0, |spec| spec.target);
        if target(spec) > target(before.as_ref()) {
            snapshot.idle_state.since = None;
        }
        // MORE: what they were made for is done. Where that is the first that is heard of the group, nobody knows.
        if target(spec) == 0 && (before.is_some() || spec.is_none()) {
            state.extra_resources = ExtraResources::default();
        }
        let missing = target(spec).saturating_sub(u64::from(state.tally.counting));
        state.reserved_slots = state.reserved_slots.min(missing);
        state.restart_backoff.truncate(missing);
        if let Some(spec) = spec {
            if !state.declared {
                state.rolled_at = snapshot.now;
            }
            state.declared = true;
            state.largest_target = state.largest_target.max(spec.target);
            state.startup.pending_replacements = state.startup.pending_replacements.min(missing);
            if before.is_none_or(|before| before.template != spec.template) {
                self.compare_templates(group);
            }
        }
        let too_large = target(spec) > u64::from(ID_PART_MAX);
        self.findings
            .set(Finding::TargetTooLarge(group.clone()), too_large);
        self.refresh_group(group);
        groups_changed
    }

    /// ROLL, NEXT: who was made from another template than the group's by now, or than the one in use.
    pub(super) fn compare_templates(&mut self, group: &Group) {
        for id in self.ids_where(|executor| executor.group == *group) {
            let is_current_again = self.change(id, |reducer, executor| {
                let before = executor.outdated;
                reducer.compare_template(executor);
                before && !executor.outdated
            });
            // It is as the group's are again: there is nothing to replace it for.
            if is_current_again == Some(true)
                && self.config.group(group).roll.on_change
                && let Some(state) = self.groups.get_mut(group)
            {
                state.rolls.remove(&id);
            }
        }
        self.end_outdated_probe(group);
    }

    /// Whether executors of that group may stay. What nothing is said of yet may have been let go for a suspension that is over.
    pub(super) fn is_group_wanted(&self, group: &Group) -> bool {
        let state = self.groups.get(group);
        let wanted = !self.desired_known || state.is_some_and(|state| state.spec.is_some());
        let in_cooldown = |state: &GroupState| state.gang.cooldown_until(self.now).is_some();
        self.shutdown.is_none() && !self.suspended && wanted && !state.is_some_and(in_cooldown)
    }

    /// Lets an executor go whose group, or whole fleet, is not wanted (SHRINK-4, LIVE-4).
    pub(super) fn sync_lifecycle(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.get(&id) else {
            return;
        };
        if self.is_group_wanted(&executor.group) {
            if can_cancel_release(executor) {
                self.change(id, |reducer, executor| reducer.cancel_deletion(executor));
            }
            return;
        }
        match self.shutdown {
            Some(Shutdown::Delete) => self.mark_for_deletion(id, Why::Live4, Cause::Killed),
            Some(Shutdown::Drain) => self.release(id, Why::Live4, Cause::Released),
            Some(Shutdown::Leave) => {}
            None => self.release(id, Why::Shrink4, Cause::Released),
        }
    }

    /// SHRINK-2: drain, then delete; at once where it is neither registered nor running.
    pub(super) fn release(&mut self, id: ExecutorId, rule: Why, cause: Cause) {
        if let Some(early) = self.early.get_mut(&id) {
            early
                .deferred
                .get_or_insert(DeferredRequest::Release(rule, cause));
            return;
        }
        let Some(executor) = self.executors.get(&id) else {
            return;
        };
        match &executor.lifecycle {
            Lifecycle::Wanted if !executor.needs_drain(self.config) => {
                self.mark_for_deletion(id, rule, cause)
            }
            Lifecycle::Wanted
            | Lifecycle::MarkedForDeletion {
                precondition: Some(_),
                deferred: None,
                ..
            } => {
                self.change(id, |_, executor| match &mut executor.lifecycle {
                    // Its delete may come to nothing: then this holds.
                    Lifecycle::MarkedForDeletion { deferred, .. } => {
                        *deferred = Some(Box::new(DeferredRequest::Release(rule, cause)));
                    }
                    lifecycle => *lifecycle = Lifecycle::released(rule, cause, true),
                });
            }
            // The engine is asked once; those condemned go already.
            Lifecycle::Draining { .. }
            | Lifecycle::MarkedForDeletion { .. }
            | Lifecycle::Ended { .. } => {}
        }
    }

    /// Its deletion is decided: now, and with the pod's own grace.
    pub(super) fn mark_for_deletion(&mut self, id: ExecutorId, rule: Why, cause: Cause) {
        if let Some(early) = self.early.get_mut(&id) {
            early.deferred = Some(DeferredRequest::Delete(rule, cause));
            return;
        }
        self.change(id, |_, executor| match &mut executor.lifecycle {
            // Decided already.
            Lifecycle::Ended { .. }
            | Lifecycle::MarkedForDeletion {
                precondition: None, ..
            } => {}
            // Its delete may come to nothing: then this holds.
            Lifecycle::MarkedForDeletion { deferred, .. } => {
                *deferred = Some(Box::new(DeferredRequest::Delete(rule, cause)))
            }
            lifecycle => *lifecycle = Lifecycle::marked_for_deletion(rule, cause, false),
        });
        self.withdraw_if_refused(id);
    }

    /// END-4: gives up a request that had no effect, and is wanted no more: no pod was, so there is nothing to tell.
    fn withdraw_if_refused(&mut self, id: ExecutorId) {
        let executor = self.executors.get(&id);
        if executor.is_some_and(is_refused_request) {
            self.drop_executor(id);
        }
    }

    pub(super) fn apply_report(&mut self, report: &EngineReport) {
        match report {
            // With no engine there is nothing to register with: running is what counts (SHRINK-2).
            EngineReport::Registered(_) if self.config.engine == EngineMode::None => {}
            EngineReport::Registered(id) => self.apply_registration(*id),
            EngineReport::Idle { executor, keep } => {
                self.set_idle(*executor, Some(*keep));
            }
            EngineReport::Busy(id) => self.set_idle(*id, None),
            EngineReport::Disrupted {
                executor: id,
                reason,
                deadline,
            } => {
                let kind = Disruption::from_cause(reason);
                if let Some(early) = self.early.get_mut(id) {
                    early.disrupted = Some((kind, *deadline));
                }
                self.change(*id, |reducer, executor| {
                    reducer.disrupt(executor, kind, *deadline)
                });
                self.withdraw_if_refused(*id);
            }
            EngineReport::Metric {
                executor,
                name,
                value,
            } => self.apply_metric(*executor, name, *value),
            EngineReport::Drained(id) => {
                self.change(*id, |_, executor| executor.lifecycle.finish_drain());
            }
        }
    }

    /// Kept only where ROLL or SIZE looks at it.
    pub(super) fn apply_metric(&mut self, id: ExecutorId, name: &Name, value: i64) {
        if **name == *EngineReport::ZONE
            && let Some(node) = self
                .executors
                .get(&id)
                .and_then(|executor| executor.node.clone())
        {
            let now = self.now;
            self.nodes.set_zone(now, &node, value);
        }
        if **name == *EngineReport::PULLING {
            self.change(id, |reducer, executor| {
                executor.set_pulling(reducer.now, value != 0);
            });
        }
        let Some(executor) = self.executors.get(&id) else {
            // Whether anybody looks at it is known once its group is.
            if let Some(early) = self.early.get_mut(&id)
                && (early.metrics.len() < MAX_EARLY_METRICS || early.metrics.contains_key(name))
            {
                early.metrics.insert(name.clone(), value);
            }
            return;
        };
        let group = self.config.group(&executor.group);
        let policy = match &group.roll.policy {
            RollPolicy::Highest(metric) | RollPolicy::Outlier(metric) => Some(metric),
            RollPolicy::LowestId | RollPolicy::Oldest => None,
        };
        let tasks = &**name == Extra::TASKS && group.roll.min_tasks > 0;
        let memory = &**name == Extra::MEMORY && group.resize.is_some();
        let disk = &**name == EngineReport::DISK_LIMIT && group.more_disk.is_some();
        if policy == Some(name) || tasks || memory || disk {
            self.change(id, |reducer, executor| {
                executor.with_extra(|extra| {
                    extra.metrics.insert(name.clone(), value);
                });
                executor.cancel_unneeded_resize(reducer.config);
            });
        }
    }

    /// SHRINK-3: kept, unless it is condemned, ended, a ghost, or was never issued.
    fn apply_registration(&mut self, id: ExecutorId) {
        let now = self.now;
        let accepted = self.change(id, |reducer, executor| {
            if matches!(
                executor.lifecycle,
                Lifecycle::MarkedForDeletion { .. } | Lifecycle::Ended { .. }
            ) {
                force_deletion(&mut executor.lifecycle);
                return false;
            }
            reducer.mark_healthy(id, executor);
            if !executor.is_registered() {
                executor.engine = EngineState::Registered {
                    at: now,
                    idle: None,
                };
            }
            if executor.class() == Some(Class::Terminating) {
                drain_on_external_delete(reducer.config, executor);
            }
            // GROW-3: that settles what became of its create.
            if matches!(executor.pod, Pod::Unseen { .. })
                && executor.write.failed_create().is_some()
            {
                executor.write = Write::None;
                executor.termination_reason = None;
            }
            true
        });
        match accepted {
            Some(true) => return,
            None if self.never_issued(id) => self.findings.raise(Finding::UnknownExecutor(id)),
            None if !self.is_known_id(id) => return self.put_early(id),
            Some(false) | None => {}
        }
        self.refused.insert(id);
    }

    fn set_idle(&mut self, id: ExecutorId, keep: Option<i32>) {
        let now = self.now;
        let change = |idle: &mut Option<Idle>| {
            let since = idle.map_or(now, |idle| idle.since);
            *idle = keep.map(|keep| Idle { since, keep });
        };
        if let Some(early) = self.early.get_mut(&id) {
            return change(&mut early.idle);
        }
        self.change(id, |_, executor| {
            if let EngineState::Registered { idle, .. } = &mut executor.engine {
                change(idle);
            }
        });
    }
}

/// One that was refused is of no use to anybody: should its pod have changed since the view, it is deleted all the same.
fn force_deletion(lifecycle: &mut Lifecycle) {
    if let Lifecycle::MarkedForDeletion {
        rule,
        cause,
        precondition: Some(_),
        deferred: deferred @ None,
        ..
    } = lifecycle
    {
        *deferred = Some(Box::new(DeferredRequest::Delete(*rule, cause.clone())));
    }
}

/// Whether it is to go, its create certainly had no effect, and nothing else of it is known.
fn is_refused_request(executor: &Executor) -> bool {
    let refused = executor.write.failed_create();
    refused.is_some_and(|(_, unclear)| !unclear)
        && matches!(executor.lifecycle, Lifecycle::MarkedForDeletion { .. })
        && executor.is_unconfirmed()
        && !executor.is_registered()
}

/// SHRINK-4: let go for its group, or the fleet, which is wanted again, and nobody was asked to do anything yet.
fn can_cancel_release(executor: &Executor) -> bool {
    match &executor.lifecycle {
        Lifecycle::Draining {
            rule,
            notified_at: None,
            ..
        }
        | Lifecycle::MarkedForDeletion {
            rule,
            drained: false,
            ..
        } => *rule == Why::Shrink4 && !executor.delete_issued,
        _ => false,
    }
}
