//! NEXT: tracks which of a group's templates is used for new executors, and why the preferred ones
//! are passed over.
//!
//! Templates are identified by index: 0 is the group's own template, 1 is its first fallback, and
//! so on.

mod plan;

use crate::{
    config::{Config, FailureConfig, GroupConfig},
    ends,
    observed::Denial,
    output::{Cause, Why},
    plan::{Class, FallbackReason, InUse},
    rules::{
        fail::hold::{Hold, HoldReason},
        grow::limiter::INITIAL_RETRY_DELAY,
    },
    snapshot::{Executor, GroupState, Reducer, Scope, Seen, Sent, keys_where},
    types::{ExecutorId, Group, Moment, Span, Time},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Number of consecutive waves of disruptions after which a template is passed over.
const MAX_DISRUPTION_WAVES: u32 = 2;

const NO_CAPACITY: HoldReason = HoldReason::Denied(Denial::NoCapacity);

/// The availability of a group's template and its fallbacks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct TemplateSelection {
    /// The state of each template, by index. A missing entry means that nothing is known. The last
    /// template needs none, because it is used whenever all others are passed over.
    known: Vec<TemplateState>,
    /// The executor that is probing a template preferred over the one in use, and that template's
    /// index.
    #[serde(rename = "trial")]
    probe: Option<(ExecutorId, usize)>,
    /// The index of the template that was in use when the executors were last compared with it.
    #[serde(rename = "compared")]
    applied_index: usize,
    /// Whether the template in use has been recovered from the executors of earlier incarnations.
    #[serde(rename = "looked")]
    recovered: bool,
    /// Whether the group was in urgent need when the executors were last compared.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_urgent: bool,
    /// Whether a preferred template might have had room when the executors were last compared.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_alternative: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
struct TemplateState {
    passed_over: Option<PassedOver>,
    /// When executors of this template were last disrupted, and the number of consecutive waves of
    /// disruptions.
    #[serde(rename = "taken_back")]
    disruptions: Option<(Time, u32)>,
    /// Since when every create from this template has been refused for lack of capacity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    refused_since: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct PassedOver {
    #[serde(rename = "why")]
    reason: FallbackReason,
    since: Time,
    /// When the template was last found to be unavailable.
    #[serde(rename = "seen")]
    last_failed_at: Time,
    /// Number of failed probes since the template was passed over.
    #[serde(rename = "trials")]
    failed_probes: u8,
}

impl TemplateSelection {
    fn passed_over(&self, index: usize) -> Option<&PassedOver> {
        self.known.get(index)?.passed_over.as_ref()
    }

    /// Returns the index of the template in use, given the group's number of fallbacks.
    pub fn active_index(&self, fallbacks: usize) -> usize {
        let mut preferred = 0..fallbacks;
        let available = preferred.find(|index| self.passed_over(*index).is_none());
        available.unwrap_or(fallbacks)
    }

    /// Returns when the next probe of a preferred template is due, and that template's index.
    /// Returns `None` while a probe is running.
    pub fn next_probe(
        &self,
        failing: &FailureConfig,
        now: Time,
        fallbacks: usize,
    ) -> Option<(Time, usize)> {
        // A failure of any template delays the probes of all templates.
        let known = self.known.iter().filter_map(|entry| entry.passed_over);
        let last_failed_at = known.map(|passed_over| passed_over.last_failed_at).max()?;
        let preferred = 0..self.active_index(fallbacks);
        let probes = preferred.filter_map(|index| {
            let failed_probes = self.passed_over(index)?.failed_probes;
            let wait = failing
                .backoff_first
                .doubled(failed_probes, failing.backoff_max);
            Some((last_failed_at.after(wait).max(now), index))
        });
        probes.min().filter(|_| self.probe.is_none())
    }

    fn entry_mut(&mut self, index: usize) -> &mut TemplateState {
        if self.known.len() <= index {
            self.known.resize(index + 1, TemplateState::default());
        }
        &mut self.known[index]
    }

    fn pass_over(&mut self, now: Time, index: usize, reason: FallbackReason) {
        let known = self.entry_mut(index);
        (known.disruptions, known.refused_since) = (None, None);
        known.passed_over.get_or_insert(PassedOver {
            reason,
            since: now,
            last_failed_at: now,
            failed_probes: 0,
        });
    }

    /// Records the disruption of an executor created at `created_at`. An executor that was created
    /// before the previous disruption belongs to the same wave and is not counted again.
    fn record_disruption(&mut self, window: Span, now: Time, index: usize, created_at: Moment) {
        let known = self.entry_mut(index);
        let waves = match known.disruptions {
            Some((at, _)) if now.since(at) < window && created_at < at.into() => return,
            Some((at, waves)) if now.since(at) < window => waves + 1,
            _ => 1,
        };
        known.disruptions = Some((now, waves));
        if waves >= MAX_DISRUPTION_WAVES {
            self.pass_over(now, index, FallbackReason::TakenBack);
        }
    }

    /// Records a create that was refused for lack of capacity, and returns since when that happens.
    pub fn record_refusal(&mut self, now: Time, index: usize) -> Time {
        *self.entry_mut(index).refused_since.get_or_insert(now)
    }

    /// Records a successful create from a template.
    pub fn forget_refusals(&mut self, index: usize) {
        if let Some(known) = self.known.get_mut(index) {
            known.refused_since = None;
        }
    }

    /// Returns whether the executor is probing a template that is preferred over the one in use.
    pub fn is_probed_by(&self, id: ExecutorId) -> bool {
        self.probe.is_some_and(|(probe, _)| probe == id)
    }

    /// Records a successful start. If the executor was a probe, its template becomes available
    /// again.
    pub fn on_started(&mut self, id: ExecutorId) {
        if let Some((_, index)) = self.probe.filter(|(probe, _)| *probe == id) {
            self.probe = None;
            *self.entry_mut(index) = TemplateState::default();
        }
    }

    /// Records that the current probe has failed.
    fn on_probe_failed(&mut self, now: Time) {
        if let Some((_, index)) = self.probe.take()
            && let Some(passed_over) = &mut self.entry_mut(index).passed_over
        {
            passed_over.last_failed_at = now;
            passed_over.failed_probes = passed_over.failed_probes.saturating_add(1);
        }
    }

    /// GANG: forgets all template failures, so that the group starts again with its own template.
    pub fn reset(&mut self) {
        self.known.clear();
        self.probe = None;
    }

    /// Returns the fallback in use, or `None` if the group uses its own template.
    pub fn in_use(&self) -> Option<InUse> {
        let before = self.passed_over(self.applied_index.checked_sub(1)?)?;
        Some(InUse {
            fallback: self.applied_index,
            since: before.since,
            why: before.reason,
        })
    }
}

impl GroupState {
    /// Returns the index of the template with this hash, or `None` if it is not one of the group's
    /// current templates.
    pub fn template_index(&self, group_config: &GroupConfig, template: u64) -> Option<usize> {
        if self.spec.as_ref()?.template == template {
            return Some(0);
        }
        let mut fallbacks = group_config.fallbacks.iter();
        let index = fallbacks.position(|fallback| fallback.template == template);
        index.map(|index| index + 1)
    }

    /// Returns whether the group cannot wait for a fallback's `after`. That is the case if more
    /// executors are being taken away than stay to receive their data, or if its only executor is a
    /// probe.
    fn needs_executor_urgently(&self, group_config: &GroupConfig) -> bool {
        let tally = &self.tally;
        let has_only_probe = self.templates.probe.is_some() && tally.counting <= 1;
        group_config.fallbacks_urgent_after.is_some()
            && !group_config.fallbacks.is_empty()
            && (tally.disrupted > tally.ready || has_only_probe)
    }

    /// Returns whether a preferred template may have room while the last fallback has none. A
    /// template that was passed over for its disruptions has not shown that it lacks nodes.
    fn has_alternative(&self, group_config: &GroupConfig) -> bool {
        let may_have_room = |index| {
            let passed_over = self.templates.passed_over(index);
            passed_over
                .is_none_or(|it| it.reason == FallbackReason::TakenBack && it.failed_probes == 0)
        };
        group_config.fallbacks_urgent_after.is_some()
            && (0..group_config.fallbacks.len()).any(may_have_room)
    }

    /// Records a new executor as the probe if its template is preferred over the one in use.
    pub fn record_template_probe(
        &mut self,
        group_config: &GroupConfig,
        id: ExecutorId,
        template: u64,
    ) {
        let active_index = self.templates.active_index(group_config.fallbacks.len());
        let index = self.template_index(group_config, template);
        if let Some(index) = index.filter(|index| *index < active_index) {
            self.templates.probe = Some((id, index));
        }
    }
}

impl Reducer<'_> {
    /// Ends the current probe if its template is no longer one of the group's templates.
    pub(crate) fn end_outdated_probe(&mut self, group: &Group) {
        let state = self.groups.get(group);
        if let Some((id, _)) = state.and_then(|state| state.templates.probe)
            && self.executors.matches(&id, |executor| executor.outdated)
        {
            self.end_template_probe(id, group);
        }
    }

    /// Updates the group and its executors after a change to its fallbacks or to the template in
    /// use.
    pub(crate) fn refresh_fallbacks(&mut self, group: &Group) {
        let fallbacks = self.config.group(group).fallbacks.len();
        let Some(state) = self.groups.get_mut(group) else {
            return;
        };
        if fallbacks == 0 {
            state.templates = TemplateSelection::default();
        }
        state.templates.applied_index = state.templates.active_index(fallbacks);
        self.compare_templates(group);
    }

    /// Updates how long executors wait for a node, in each group whose need has changed.
    pub(crate) fn sync_urgency(&mut self, groups: &BTreeSet<Group>) {
        let changed = self.states_of(groups).filter_map(|(group, state)| {
            let (templates, config) = (&state.templates, self.config.group(group));
            let now = (
                state.needs_executor_urgently(config),
                state.has_alternative(config),
            );
            (now != (templates.is_urgent, templates.has_alternative)).then(|| (group.clone(), now))
        });
        let changed: Vec<_> = changed.collect();
        let mut configs = self.config.every_group();
        if changed.is_empty() || configs.all(|group| group.fallbacks_urgent_after.is_none()) {
            return;
        }
        for (group, now) in changed {
            self.groups.change(&group, |state| {
                (state.templates.is_urgent, state.templates.has_alternative) = now;
            });
            self.compare_templates(&group);
        }
    }

    /// Compares executors with the template in use again, in each group where that template has
    /// changed.
    pub(crate) fn sync_active_templates(&mut self, groups: &BTreeSet<Group>) {
        let synced = self.leadership.synced;
        let differs = |group: &Group, state: &GroupState| {
            let (templates, fallbacks) =
                (&state.templates, self.config.group(group).fallbacks.len());
            let needs_recovery = synced && !templates.recovered && state.spec.is_some();
            fallbacks > 0
                && (needs_recovery || templates.applied_index != templates.active_index(fallbacks))
        };
        for group in keys_where(self.states_of(groups), differs) {
            if synced {
                self.recover_active_template(&group);
            }
            self.refresh_fallbacks(&group);
        }
    }

    /// LIVE-2: recovers the template that an earlier controller was using from the newest executor
    /// that has a node. If none has a node, the least preferred template that was tried is used.
    fn recover_active_template(&mut self, group: &Group) {
        let (now, incarnation) = (self.now, self.incarnation());
        let state = self.groups.get(group);
        let Some(state) = state.filter(|state| !state.templates.recovered) else {
            return;
        };
        let group_config = self.config.group(group);
        let adopted = (self.current(group)).filter(|(id, _)| id.incarnation < incarnation);
        let indices = adopted.filter_map(|(_, executor)| {
            let created_at = executor.created_at().filter(|_| executor.is_on_node());
            let index = state.template_index(group_config, executor.template)?;
            Some((created_at, index))
        });
        let active_index = indices.max().map_or(0, |(_, index)| index);
        if let Some(state) = self.groups.get_mut(group) {
            state.templates.recovered = true;
            for index in 0..active_index {
                state
                    .templates
                    .pass_over(now, index, FallbackReason::Earlier);
            }
        }
    }

    /// Returns whether the executor has no pod, and a replacement could have another template.
    pub(crate) fn can_choose_template(&self, id: ExecutorId) -> bool {
        self.executors.matches(&id, |executor| {
            let has_fallbacks = !self.config.group(&executor.group).fallbacks.is_empty();
            has_fallbacks && executor.is_requested()
        })
    }

    /// Holds the group, and withdraws the executor. A retry would keep its template, whereas a new
    /// executor gets the one that is in use by then.
    pub(crate) fn on_no_capacity(&mut self, id: ExecutorId, sent: Sent) {
        let (config, now, newest) = (self.config, self.now, self.newest_action);
        self.with_executor(id, |reducer, executor| {
            let group_config = config.group(&executor.group);
            let fallbacks = group_config.fallbacks.len();
            let Some(state) = reducer.groups.get_mut(&executor.group) else {
                return;
            };
            let soon = now.after(INITIAL_RETRY_DELAY);
            let index = state.templates.active_index(fallbacks);
            if state.template_index(group_config, executor.template) != Some(index) {
                // The refusal says nothing about the template in use.
                if state.active_hold(now).is_none() {
                    state.hold = Some(Hold::new(soon, newest, NO_CAPACITY));
                }
                return;
            }
            state.extend_hold(config, now, sent.action, newest, NO_CAPACITY);
            let Some(next) = group_config.fallbacks.get(index) else {
                return;
            };
            let due = state.templates.record_refusal(now, index).after(next.after);
            if due <= now {
                state.hold = Some(Hold::new(soon, newest, NO_CAPACITY));
                reducer.on_node_wait_expired(executor);
            } else if let Some(hold) = &mut state.hold {
                hold.until = hold.until.min(due.max(soon));
            }
        });
        self.schedule_create_retry(id, now.after(INITIAL_RETRY_DELAY), sent);
        self.mark_for_deletion(id, Why::Grow6, Cause::Released);
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// ROLL, NEXT: updates an executor's flags by comparing its template with the group's current
    /// templates. A pod without a template label is never considered outdated.
    pub(crate) fn compare_template(&self, executor: &mut Executor) {
        let state = self.groups.get(&executor.group);
        let Some(state) = state.filter(|state| state.spec.is_some()) else {
            return;
        };
        let group_config = self.config.group(&executor.group);
        let index = state.template_index(group_config, executor.template);
        let active_index = state.templates.active_index(group_config.fallbacks.len());
        executor.outdated = index.is_none() && executor.template != 0;
        let not_in_use = match index {
            Some(index) => index != active_index,
            None => executor.outdated && !group_config.fallbacks.is_empty(),
        };
        let before = std::mem::replace(&mut executor.template_status.passed_over, not_in_use);
        if before && !not_in_use {
            executor.node_wait_restarted_at = Some(self.now.into());
        }
        executor.template_status.is_urgent = match group_config.is_last_fallback(executor.template)
        {
            true => state.templates.has_alternative,
            false => state.templates.is_urgent,
        };
        executor.template_status.is_group_starved = state.memory_sizes.is_starved;
        executor.template_status.replace_when_possible =
            group_config.replace_fallbacks && index > Some(0);
    }

    /// Passes over the template of an executor that has timed out waiting for a node.
    pub(crate) fn on_node_wait_expired(&mut self, executor: &Executor) {
        self.record_template_problem(executor, |templates, now, index| {
            templates.pass_over(now, index, FallbackReason::NoNode);
        });
    }

    /// Counts a preemption, eviction or node loss against the executor's template.
    pub(crate) fn count_disruption(&mut self, executor: &mut Executor) {
        if std::mem::replace(&mut executor.template_status.disruption_counted, true) {
            return;
        }
        let details = executor.details.as_deref();
        let reason = details.and_then(|details| details.disruption.as_deref());
        if reason.is_some_and(ends::is_quota_eviction)
            && !self.config.group(&executor.group).fallbacks_when_queued
        {
            return;
        }
        let created_at = executor.created_at().unwrap_or(Moment::FIRST);
        // FAIL-2: a backoff may delay each replacement beyond the window.
        let state = self.groups.get(&executor.group);
        let is_delayed =
            !executor.was_healthy && state.is_some_and(|state| state.startup.backoff.is_some());
        let window = match is_delayed && self.config.counts_disruptions_across_backoff() {
            true => Span::NEVER,
            false => self.config.failing.backoff_window,
        };
        self.record_template_problem(executor, |templates, now, index| {
            templates.record_disruption(window, now, index, created_at);
        });
    }

    /// Calls `record` to count a problem against an executor's template, unless that template is
    /// the last one or is already passed over.
    fn record_template_problem(
        &mut self,
        executor: &Executor,
        record: impl FnOnce(&mut TemplateSelection, Time, usize),
    ) {
        let (group_config, now) = (self.config.group(&executor.group), self.now);
        if group_config.fallbacks.is_empty() {
            return;
        }
        let state = self.groups.get_mut(&executor.group);
        if let Some(state) = state
            && let Some(index) = state.template_index(group_config, executor.template)
            && index < group_config.fallbacks.len()
            && state.templates.passed_over(index).is_none()
        {
            record(&mut state.templates, now, index);
            if group_config.minimum.is_some() && state.templates.passed_over(index).is_some() {
                // GANG: the next template targets other nodes, so it gets a full `minimum_timeout`
                // of its own.
                state.gang.below_minimum_since = Some(now.into());
            }
        }
    }

    /// If the leaving executor was a template probe, records the probe as failed and cancels the
    /// replacement that it was created for.
    pub(crate) fn end_template_probe(&mut self, id: ExecutorId, group: &Group) {
        let now = self.now;
        if let Some(state) = self.group_mut_if(group, |state| state.templates.is_probed_by(id)) {
            state.templates.on_probe_failed(now);
            let mut rolls = state.rolls.iter();
            let old = rolls.find(|(_, new)| **new == Some(id));
            if let Some(old) = old.map(|(old, _)| *old) {
                state.rolls.remove(&old);
            }
        }
    }
}

impl Executor {
    /// NEXT: returns how long the executor may wait for a node before another template is tried.
    /// Returns `None` if it is not waiting for a node or the group has no other template.
    pub fn node_wait_deadline(&self, config: &Config) -> Option<Time> {
        let is_unscheduled = |seen: &&Seen| seen.class == Class::Pending && !seen.on_node;
        let seen = self.seen().filter(is_unscheduled)?;
        let group = config.group(&self.group);
        let wait = group.scheduling_timeout(self.template)?;
        let urgent = (group.fallbacks_urgent_after).filter(|_| self.template_status.is_urgent);
        let wait = urgent.map_or(wait, |urgent| urgent.min(wait));
        let queued = self.is_queued() && !group.fallbacks_when_queued;
        if self.is_registered() || self.is_leaving() || queued {
            return None;
        }
        let restarted = self.node_wait_restarted_at.map(Time::from);
        let after_restart = restarted.map_or(Time(0), |since| since.after(wait));
        Some(seen.created_at.after(wait).max(after_restart))
    }

    /// Returns whether the cluster or another client is removing the registered executor, and its
    /// group has `fallbacks_urgent_after`.
    pub fn is_being_taken_away(&self, group: &GroupConfig) -> bool {
        let is_deleted_by_other = self.class() == Some(Class::Terminating) && !self.delete_issued;
        group.fallbacks_urgent_after.is_some()
            && (self.disruption.is_some() || is_deleted_by_other)
            && self.is_registered()
            && !self.is_finished()
    }
}
