//! NEXT: which of a group's templates its new executors are made from, and why none of those before it.
//!
//! A template is known by its place: 0 is the group's own, 1 its first fallback.

use super::{Reducer, groups::GroupState, record::Executor};
use crate::{
    config::{Failing, GroupConfig},
    ends,
    plan::{InUse, Lack},
    types::{ExecutorId, Group, Moment, Span, Time},
};
use serde::{Deserialize, Serialize};

/// A template is passed over once its executors were taken back so often in a row.
const MAX_DISRUPTION_WAVES: u32 = 2;

/// What is known of a group's templates.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct TemplateSelection {
    /// Of all but the last, which is used where all before it are passed over; empty: nothing.
    known: Vec<TemplateState>,
    /// An executor that tries a better one than the one in use, and which.
    #[serde(rename = "trial")]
    probe: Option<(ExecutorId, usize)>,
    /// The one in use, when executors were last compared with it.
    #[serde(rename = "compared")]
    applied_index: usize,
    /// What earlier controllers left was looked at.
    #[serde(rename = "looked")]
    recovered: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
struct TemplateState {
    passed_over: Option<PassedOver>,
    /// When executors of it were last taken back, and how often in a row.
    #[serde(rename = "taken_back")]
    disruptions: Option<(Time, u32)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct PassedOver {
    #[serde(rename = "why")]
    reason: Lack,
    since: Time,
    /// When it was last seen to be so.
    #[serde(rename = "seen")]
    last_failed_at: Time,
    /// So many executors have tried it since.
    #[serde(rename = "trials")]
    failed_probes: u8,
}

impl TemplateSelection {
    fn passed_over(&self, index: usize) -> Option<&PassedOver> {
        self.known.get(index)?.passed_over.as_ref()
    }

    /// The template in use, of a group with so many fallbacks.
    pub fn active_index(&self, fallbacks: usize) -> usize {
        let mut preferred = 0..fallbacks;
        let available = preferred.find(|index| self.passed_over(*index).is_none());
        available.unwrap_or(fallbacks)
    }

    /// When a better template than that is tried again, and which.
    pub fn next_probe(
        &self,
        failing: &Failing,
        now: Time,
        fallbacks: usize,
    ) -> Option<(Time, usize)> {
        // Who was disappointed by one is not to be so by another at once.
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

    fn pass_over(&mut self, now: Time, index: usize, reason: Lack) {
        let known = self.entry_mut(index);
        known.disruptions = None;
        known.passed_over.get_or_insert(PassedOver {
            reason,
            since: now,
            last_failed_at: now,
            failed_probes: 0,
        });
    }

    /// An executor that was made then was taken back. One made before the last of them was is of the same wave.
    fn record_disruption(&mut self, window: Span, now: Time, index: usize, created_at: Moment) {
        let known = self.entry_mut(index);
        let waves = match known.disruptions {
            Some((at, _)) if now.since(at) < window && created_at < at.into() => return,
            Some((at, waves)) if now.since(at) < window => waves + 1,
            _ => 1,
        };
        known.disruptions = Some((now, waves));
        if waves >= MAX_DISRUPTION_WAVES {
            self.pass_over(now, index, Lack::TakenBack);
        }
    }

    /// Whether that executor tries a better template than the one in use.
    pub fn is_probed_by(&self, id: ExecutorId) -> bool {
        self.probe.is_some_and(|(probe, _)| probe == id)
    }

    /// An executor has started well: what it tried is to be had again.
    pub fn on_started(&mut self, id: ExecutorId) {
        if let Some((_, index)) = self.probe.filter(|(probe, _)| *probe == id) {
            self.probe = None;
            *self.entry_mut(index) = TemplateState::default();
        }
    }

    /// The one that tried a better template did so in vain.
    fn on_probe_failed(&mut self, now: Time) {
        if let Some((_, index)) = self.probe.take()
            && let Some(passed_over) = &mut self.entry_mut(index).passed_over
        {
            passed_over.last_failed_at = now;
            passed_over.failed_probes = passed_over.failed_probes.saturating_add(1);
        }
    }

    /// GANG: the group begins anew, with its own template.
    pub fn reset(&mut self) {
        self.known.clear();
        self.probe = None;
    }

    /// The fallback in use; None: the group's own template is.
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
    /// Where that template stands among the group's; None: it is of another version.
    pub fn template_index(&self, group_config: &GroupConfig, template: u64) -> Option<usize> {
        if self.spec.as_ref()?.template == template {
            return Some(0);
        }
        let mut fallbacks = group_config.fallbacks.iter();
        let index = fallbacks.position(|fallback| fallback.template == template);
        index.map(|index| index + 1)
    }

    /// An executor is made from that template: where that is a better one than the one in use, it tries it.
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
    /// ROLL, NEXT: how an executor's template stands to those of its group by now. One without that label says nothing.
    pub(super) fn compare_template(&self, executor: &mut Executor) {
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
        executor.template_status.replace_when_possible =
            group_config.replace_fallbacks && index > Some(0);
    }

    /// An executor has had no node for as long as its template may be waited for.
    pub(super) fn on_node_wait_expired(&mut self, executor: &Executor) {
        self.record_template_problem(executor, |templates, now, index| {
            templates.pass_over(now, index, Lack::NoNode);
        });
    }

    /// An executor was preempted or evicted, or its node is lost.
    pub(super) fn count_disruption(&mut self, executor: &mut Executor) {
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
        let window = self.config.failing.backoff_window;
        self.record_template_problem(executor, |templates, now, index| {
            templates.record_disruption(window, now, index, created_at);
        });
    }

    /// Something speaks against an executor's template, where that is one that can be passed over, and is not yet.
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
                // Other nodes are tried from now on, and get as long as those before.
                state.gang.below_minimum_since = Some(now.into());
            }
        }
    }

    /// An executor leaves: if it tried a better template, nobody is replaced by it.
    pub(super) fn end_template_probe(&mut self, id: ExecutorId, group: &Group) {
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

    /// The group's templates are others by now: who tried one that is none of them tries nothing any more.
    pub(super) fn end_outdated_probe(&mut self, group: &Group) {
        let probe = self
            .groups
            .get(group)
            .and_then(|state| state.templates.probe);
        let executor = probe.and_then(|(id, _)| Some((id, self.executors.get(&id)?)));
        if let Some((id, _)) = executor.filter(|(_, executor)| executor.outdated) {
            self.end_template_probe(id, group);
        }
    }

    /// The group has other fallbacks by now.
    pub(super) fn refresh_fallbacks(&mut self, group: &Group) {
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

    /// Where another template is in use than before, executors are compared with that.
    pub(super) fn sync_active_templates(&mut self) {
        let mut groups = self.config.every_group();
        if groups.all(|group| group.fallbacks.is_empty()) {
            return;
        }
        let synced = self.leadership.synced;
        let differs = |(group, state): &(&Group, &GroupState)| {
            let (templates, fallbacks) =
                (&state.templates, self.config.group(group).fallbacks.len());
            let needs_recovery = synced && !templates.recovered && state.spec.is_some();
            fallbacks > 0
                && (needs_recovery || templates.applied_index != templates.active_index(fallbacks))
        };
        let groups = self.groups.iter().filter(differs);
        let groups: Vec<Group> = groups.map(|(group, _)| group.clone()).collect();
        for group in groups {
            if synced {
                self.recover_active_template(&group);
            }
            self.refresh_fallbacks(&group);
        }
    }

    /// LIVE-2: the newest executor that has got a node shows which template an earlier controller had in use. Where none has
    /// one, the last that was tried is.
    fn recover_active_template(&mut self, group: &Group) {
        let (now, incarnation) = (self.now, self.incarnation());
        let Some(state) = self
            .groups
            .get(group)
            .filter(|state| !state.templates.recovered)
        else {
            return;
        };
        let group_config = self.config.group(group);
        let adopted = self.executors.iter();
        let adopted = adopted.filter(|(id, executor)| {
            executor.group == *group && id.incarnation < incarnation && executor.counts()
        });
        let indices = adopted.filter_map(|(_, executor)| {
            let on_node = executor.seen().is_some_and(|seen| seen.on_node);
            let created_at = on_node.then(|| executor.created_at()).flatten();
            Some((
                created_at,
                state.template_index(group_config, executor.template)?,
            ))
        });
        let active_index = indices.max().map_or(0, |(_, index)| index);
        if let Some(state) = self.groups.get_mut(group) {
            state.templates.recovered = true;
            for index in 0..active_index {
                state.templates.pass_over(now, index, Lack::Earlier);
            }
        }
    }
}
