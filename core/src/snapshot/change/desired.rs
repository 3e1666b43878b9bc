//! Applies changes to the desired state.

use crate::{
    input::{DesiredChange, DesiredGroup, KillReason, Removal},
    output::{Cause, Why},
    plan::Finding,
    rules::more::refused::MemorySizes,
    snapshot::{Reducer, keys_where},
    types::{Group, ID_PART_MAX},
};

impl Reducer<'_> {
    pub(crate) fn apply_desired(&mut self, change: &DesiredChange) {
        let before = (self.desired_known, self.suspended, self.shutdown);
        // The groups that are added to the desired state or removed from it.
        let mut changed = Vec::new();
        if let Some(whole) = &change.whole {
            self.desired_known = true;
            for group in keys_where(self.groups.iter(), |it, _| !whole.contains_key(it)) {
                changed.extend(self.set_spec(&group, None).then_some(group));
            }
        }
        let specs = change.whole.iter().flatten().chain(&change.groups);
        for (group, spec) in specs {
            changed.extend(self.set_spec(group, Some(spec)).then(|| group.clone()));
        }
        for group in &change.remove {
            changed.extend(self.set_spec(group, None).then(|| group.clone()));
        }
        // The state of groups that were removed earlier may have expired by now.
        if change.whole.is_some() {
            self.refresh_groups();
        } else if !change.remove.is_empty() {
            self.snapshot.forget_gone_groups(self.config);
        }
        if let Some(suspend) = change.suspend {
            self.suspended = suspend;
            self.idle_state.asleep = false;
        }
        if let Some(shutdown) = change.shutdown {
            self.shutdown = self.shutdown.max(Some(shutdown));
            // A shutdown is a complete desired state: no executors are wanted.
            self.desired_known = true;
            self.end_retention();
        }
        if change.resume_after_halt {
            self.resume_and_retry();
        }
        let mut ids = match before == (self.desired_known, self.suspended, self.shutdown) {
            true => changed.iter().flat_map(|it| self.member_ids(it)).collect(),
            false => self.ids_where(|_| true),
        };
        ids.sort_unstable();
        for id in ids {
            self.sync_lifecycle(id);
        }
        for id in &change.release {
            self.order_removal(*id, Removal::Release);
        }
        for (id, reason) in &change.kill {
            match reason {
                KillReason::Asked => self.order_removal(*id, Removal::Kill),
                KillReason::Unhealthy(reason) => {
                    let reason = reason.clone();
                    self.mark_for_deletion(*id, Why::Shrink2, Cause::Unhealthy { reason });
                }
            }
        }
    }

    /// Sets or removes a group's spec. Returns whether the group was added to or removed from the
    /// desired state.
    fn set_spec(&mut self, group: &Group, spec: Option<&DesiredGroup>) -> bool {
        let snapshot = &mut self.snapshot.state;
        let state = snapshot.groups.get_or_new(group);
        let before = std::mem::replace(&mut state.spec, spec.cloned());
        let groups_changed = before.is_some() != spec.is_some();
        // FAIL-1: a removed group's maximum keeps sizing the failure budget while its failures
        // count.
        if spec.is_none()
            && let Some(maximum) = before.as_ref().and_then(|previous| previous.maximum)
        {
            state.largest_target = state.largest_target.max(maximum);
        }
        // COST: a raised target means that work is coming, so reset the idle timer.
        let target = |spec: Option<&DesiredGroup>| spec.map_or(0, |spec| spec.target);
        if target(spec) > target(before.as_ref()) {
            snapshot.idle_state.since = None;
        }
        // MORE: a target of 0 means that the work that needed extra resources is done. The group's
        // first spec is exempt, because it does not show that.
        if target(spec) == 0 && (before.is_some() || spec.is_none()) {
            let is_for_all = spec.is_some() && self.config.group(group).more_memory_for_all;
            state.extra_resources.reset(is_for_all);
            if spec.is_none() {
                state.memory_sizes = MemorySizes::default();
            }
        }
        let missing = target(spec).saturating_sub(u64::from(state.tally.counting));
        state.reserved_slots = state.reserved_slots.min(missing);
        state.restart_backoff.truncate(missing);
        state.check_recovery();
        state.update_quota_turn();
        if let Some(spec) = spec {
            if !state.declared {
                state.rolled_at = snapshot.now;
            }
            state.declared = true;
            state.largest_target = state.largest_target.max(spec.target);
            state.startup.pending_replacements = state.startup.pending_replacements.min(missing);
            let is_new_template = before
                .as_ref()
                .is_none_or(|old| old.template != spec.template);
            let is_new_target = target(before.as_ref()) != spec.target;
            if is_new_template {
                state.rollout_progress_at = snapshot.now;
                if before.is_some() && self.config.ties_backoff_to_template() {
                    state.forget_template_failures();
                    // The new template may need less of the quota.
                    if state.hold.is_some() {
                        self.end_quota_hold(group);
                    }
                }
                self.compare_templates(group);
            }
            if is_new_template || is_new_target {
                let (policy, now) = (self.config.policy(group), self.now);
                let state = self.groups.get_or_new(group);
                state.restart_service(policy, now, is_new_template);
            }
        }
        let too_large = target(spec) > u64::from(ID_PART_MAX);
        self.findings
            .set(Finding::TargetTooLarge(group.clone()), too_large);
        self.refresh_group(group);
        groups_changed
    }
}
