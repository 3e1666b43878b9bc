//! NEXT: selects the template for new executors, and frees capacity for probes of preferred
//! templates.

use crate::{
    output::Why,
    plan::WakeReason,
    reconcile::{GroupSummary, Planner},
    rules::roll::plan::pick_by_policy,
    snapshot::{Executor, Write},
    types::{ExecutorId, Time},
};

impl<'a> Planner<'a> {
    /// Returns the template for the group's new executors, and the template for the last of them,
    /// which may probe a preferred template.
    pub(crate) fn select_templates(&self, summary: &GroupSummary<'_>) -> (u64, u64) {
        let fallbacks = &self.config.group(summary.group).fallbacks;
        if fallbacks.is_empty() {
            return (summary.template, summary.template);
        }
        let active_index = summary.state.templates.active_index(fallbacks.len());
        let probe = self.next_template_probe(summary);
        let probe = probe.filter(|(due, _)| *due <= self.gate.now);
        // ROLL: the replacement in a periodic rollout must not be a probe, because it would then
        // have to wait for that template.
        let awaiting_replacement = summary.rolls.unassigned.iter();
        let mut awaiting_replacement =
            awaiting_replacement.filter_map(|old| self.snapshot.executors.get(old));
        let probe = probe.filter(|_| {
            awaiting_replacement
                .all(|old| old.template_status.replace_when_possible || old.outdated)
        });
        let template = |index: usize| match index.checked_sub(1) {
            Some(fallback) => fallbacks[fallback].template,
            None => summary.template,
        };
        (
            template(active_index),
            template(probe.map_or(active_index, |(_, index)| index)),
        )
    }

    /// Returns when the next probe of a preferred template is due, and that template's index. GANG:
    /// a group below its minimum does not probe, because it needs executors first.
    fn next_template_probe(&self, summary: &GroupSummary<'_>) -> Option<(Time, usize)> {
        let (state, group_config) = (summary.state, self.config.group(summary.group));
        if group_config
            .minimum
            .is_some_and(|minimum| state.has_too_few(&minimum))
        {
            return None;
        }
        let (failing, fallbacks) = (&self.config.failing, group_config.fallbacks.len());
        state
            .templates
            .next_probe(failing, self.gate.now, fallbacks)
    }

    /// Deletes one unscheduled executor to make room for a probe of a preferred template. This
    /// applies when even the last fallback gets no nodes, so that no new executor would be created
    /// otherwise.
    pub(crate) fn free_slots_for_probes(&mut self) {
        if !self.gate.is_open() || self.stopped.is_some() {
            return;
        }
        let groups = self.groups.iter();
        for summary in groups.filter(|summary| summary.target > 0) {
            self.enter(summary);
            let Some((id, executor)) = self.find_probe_blocker(summary) else {
                continue;
            };
            let due = self.next_template_probe(summary).map(|(due, _)| due);
            let is_due = self.check_due(due, WakeReason::Probe);
            if is_due && self.slots > 0 && !self.is_deleted_by_plan(id) && !self.check_paused() {
                let revision = executor.seen().map(|seen| seen.revision);
                self.delete(id, executor, revision, Why::Grow6);
            }
        }
    }

    /// Returns an executor of the last fallback that has timed out waiting for a node, if deleting
    /// it would let the group create a probe.
    fn find_probe_blocker(&self, summary: &GroupSummary<'_>) -> Option<(ExecutorId, &'a Executor)> {
        let (state, group_config) = (summary.state, self.config.group(summary.group));
        let fallbacks = group_config.fallbacks.len();
        if fallbacks == 0 || state.templates.active_index(fallbacks) < fallbacks {
            return None;
        }
        let growing = &self.config.growing;
        // A probe takes the slot of the deleted executor, and only one such swap runs at a time.
        let over_pending_cap = self.is_over_pending_cap();
        if over_pending_cap && state.reserved_slots > 0 {
            return None;
        }
        // Each entry in `bounds` is a limit on creates, the current count, and the number of
        // leaving executors that still count against the limit.
        let or_unlimited = |bound: Option<u64>| bound.unwrap_or(u64::MAX);
        let pending = growing.max_pending.filter(|_| !over_pending_cap);
        let (total, stopping) = (
            self.sum(|tally| tally.counting),
            self.sum(|tally| tally.stopping),
        );
        let bounds = [
            (
                summary.surge_target() - summary.withheld,
                summary.counting(),
                0,
            ),
            (
                or_unlimited(group_config.max_pending),
                state.tally.pending.into(),
                0,
            ),
            (or_unlimited(pending), self.fleet_pending(), 0),
            (or_unlimited(growing.max_executors), total, stopping),
        ];
        // If a limit is already exceeded, deleting one executor frees no capacity.
        if bounds
            .iter()
            .any(|(limit, count, leaving)| count + leaving > *limit)
        {
            return None;
        }
        let full = over_pending_cap || bounds.iter().any(|(limit, count, _)| count == limit);
        let probe = state.startup.backoff.and_then(|backoff| backoff.probe);
        // No deletion is needed if this plan starts a rollout, because that replacement will be the
        // probe.
        let rolls = self.plan.rolls.get(summary.group);
        if rolls.is_some_and(|olds| !olds.is_empty()) || !(full || probe.is_some()) {
            return None;
        }
        let id = probe.or_else(|| state.candidates.longest_without_node())?;
        let executor = self.snapshot.executors.get(&id)?;
        let can_delete = executor.write == Write::None && !executor.template_status.passed_over;
        let until = executor.node_wait_deadline(self.config)?;
        (can_delete && until <= self.gate.now).then_some((id, executor))
    }

    /// Picks up to `limit` fallback executors to replace now: those whose template is less
    /// preferred than the one in use. If there are none and a probe is due, picks one to be
    /// replaced by the probe.
    pub(crate) fn pick_fallback_executors(
        &mut self,
        summary: &GroupSummary<'_>,
        limit: usize,
        in_progress: &dyn Fn(&ExecutorId) -> bool,
    ) -> Vec<ExecutorId> {
        let (snapshot, config) = (self.snapshot, self.config);
        let candidates = &summary.state.candidates.fallbacks;
        if candidates.is_empty() {
            return Vec::new();
        }
        let group_config = config.group(summary.group);
        let (fallbacks, selection) = (group_config.fallbacks.len(), &summary.state.templates);
        let pick_less_preferred = |planner: &Self, than: usize, limit: usize| {
            let template_of =
                |id: &ExecutorId| snapshot.executors.get(id).map(|executor| executor.template);
            let index_of =
                |id: &ExecutorId| summary.state.template_index(group_config, template_of(id)?);
            let less_preferred = candidates.iter().copied();
            let less_preferred =
                less_preferred.filter(|id| index_of(id) > Some(than) && !in_progress(id));
            match config.protects_tasks() {
                true => planner.pick_idle_first(&group_config.roll, less_preferred, limit),
                false => pick_by_policy(snapshot, &group_config.roll, less_preferred, limit),
            }
        };
        let active_index = selection.active_index(fallbacks);
        if active_index < fallbacks {
            let picked = pick_less_preferred(self, active_index, limit);
            if !picked.is_empty() {
                return picked;
            }
        }
        match self.next_template_probe(summary) {
            Some((due, index)) if self.check_due(Some(due), WakeReason::Probe) => {
                pick_less_preferred(self, index, 1)
            }
            _ => Vec::new(),
        }
    }

    /// NEXT: returns whether a reserved slot of the group may probe a preferred template now. A
    /// probe may exceed the fleet's `max_pending`, so in that case this also requests a wake-up for
    /// the time at which one is due.
    pub(crate) fn check_template_probe_due(&mut self, summary: &GroupSummary<'_>) -> bool {
        let probe = match summary.state.reserved_slots {
            0 => None,
            _ => self.next_template_probe(summary),
        };
        let is_due = probe.is_some_and(|(due, _)| due <= self.gate.now);
        if let Some((due, _)) = probe.filter(|_| !is_due && self.is_over_pending_cap()) {
            self.wake_at(due, WakeReason::Probe);
        }
        is_due
    }
}
