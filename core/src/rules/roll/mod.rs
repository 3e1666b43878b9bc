//! ROLL: replaces executors periodically or after a template change, and tracks which of them are
//! outdated and which are available.

pub(crate) mod index;
pub(crate) mod plan;

use self::index::RollIndex;
use crate::{
    config::{Config, EngineMode, Roll},
    output::{Cause, Why},
    plan::Class,
    snapshot::{Executor, GroupState, Lifecycle, Reducer},
    types::{ExecutorId, Group, Span, Time},
};

/// How long a rollout waits for an outdated executor to become ready. Its template may be the reason
/// why it doesn't, but an adopted one may be about to register again and to report its tasks.
const STARTUP_TIMEOUT: Span = Span::seconds(60);

impl Executor {
    /// Returns `Ok` if a rollout may rely on the executor: it has started successfully and its pod
    /// is Ready. With `engine: none`, the pod must have been Ready for `healthy_after`. Otherwise
    /// the error holds the time at which it will be available, if that only requires waiting.
    pub fn availability(&self, config: &Config, now: Time) -> Result<(), Option<Time>> {
        if !config.group(&self.group).roll.wait_for_ready {
            return self.started_successfully(config, now);
        }
        let ready_since = self.ready_since().ok_or(None)?;
        let wait = match (self.policy(config).min_ready(), config.engine) {
            (None, EngineMode::None) => config.failing.healthy_after,
            (None, EngineMode::Registering) => return self.started_successfully(config, now),
            (Some(min_ready), _) => self.started_successfully(config, now).map(|()| min_ready)?,
        };
        match ready_since.after(wait) {
            available_at if available_at <= now => Ok(()),
            available_at => Err(Some(available_at)),
        }
    }

    /// Returns whether the group waits for Ready pods and this one is not known to be Ready.
    pub fn awaits_readiness(&self, config: &Config) -> bool {
        self.ready_since().is_none() && config.group(&self.group).roll.wait_for_ready
    }

    /// Returns whether the executor is known not to serve, so that releasing it costs the group no
    /// capacity. An adopted executor with a Ready pod may only be about to register again.
    pub fn is_out_of_service(&self, config: &Config) -> bool {
        // WORK: a worker that has not reported might never confirm a drain, so GROW-6 handles it.
        if !self.is_registered() && self.is_self_reporting(config) {
            return false;
        }
        let unregistered = !self.is_ready(config) && !self.adopted;
        config.group(&self.group).roll.wait_for_ready
            && (self.ready_since().is_none() || unregistered)
    }

    /// Returns whether the executor is outdated and has a node, but has not become ready. GROW-6
    /// handles a self-reporting worker.
    fn is_outdated_and_starting(&self, config: &Config) -> bool {
        self.outdated
            && config.replaces_unregistered_executors()
            && !self.is_ready(config)
            && self.is_on_node()
            && !self.is_unreachable()
            && !self.is_self_reporting(config)
    }

    /// Returns until when a rollout waits for the executor to become ready.
    pub fn rollout_waits_until(&self, config: &Config) -> Option<Time> {
        let waits = self.is_outdated_and_starting(config) && !self.is_late;
        Some(self.seen().filter(|_| waits)?.since.after(STARTUP_TIMEOUT))
    }

    /// Returns whether a rollout replaces the executor although it has not become ready.
    pub fn is_replaced_unready(&self, config: &Config) -> bool {
        self.is_late && self.is_outdated_and_starting(config)
    }

    /// Returns whether a rollout may start a replacement because the template is outdated.
    pub fn needs_replacement(&self, config: &Config) -> bool {
        self.outdated
            && self.counts()
            && (self.is_ready(config) || self.is_replaced_unready(config))
    }

    /// Returns whether a rollout would wait for this executor forever, because its pod can never be
    /// Ready. An outdated executor is replaced anyway, and a service's containers restart.
    pub fn is_never_ready(&self, config: &Config) -> bool {
        self.seen().is_some_and(|seen| seen.sidecar_exited)
            && self.awaits_readiness(config)
            && !(self.outdated && config.group(&self.group).roll.on_change)
            && self.policy(config).min_ready().is_none()
    }

    pub fn is_pod_ready(&self) -> bool {
        self.ready_since().is_some()
    }

    fn ready_since(&self) -> Option<Time> {
        self.seen()?.ready_since.map(Time::from)
    }

    /// Returns whether a rollout has released the executor, and its pod is not terminating yet.
    pub fn is_rolling_out(&self) -> bool {
        let is_stopping = self.is_finished() || self.class() == Some(Class::Terminating);
        self.lifecycle.rule() == Some(Why::Roll) && !is_stopping
    }

    /// Returns whether the executor goes before its replacement and without a drain, and its delete
    /// has not been issued. It keeps its slot, because a delayed delete would otherwise let the
    /// group exceed `max_surge` or `max_pending`.
    pub fn keeps_slot(&self, roll: &Roll) -> bool {
        let may_go_first = roll.wait_for_ready || roll.max_unavailable > 0;
        matches!(
            self.lifecycle,
            Lifecycle::MarkedForDeletion { drained: false, .. }
        ) && self.is_rolling_out()
            && may_go_first
            && !self.delete_issued
    }
}

impl GroupState {
    /// ROLL: returns whether the group has executors to replace, or has yet to recover from the last
    /// replacement. `rolling` is the number of replacements in progress.
    pub fn is_rolling_out(&self, roll: &Roll, rolling: u64) -> bool {
        rolling > 0 || self.recovering || roll.on_change && self.tally.outdated > 0
    }

    /// ROLL: ends the waits for available executors that are over. Must be called after each change
    /// to the tally or the target.
    pub fn check_recovery(&mut self) {
        let available = self.tally.available();
        if available >= self.required_healthy {
            self.required_healthy = 0;
        }
        self.recovering &= u64::from(available) < self.target();
    }

    /// ROLL: returns when the next periodic rollout is due.
    pub fn next_rollout_at(&self, every: Span) -> Time {
        self.rolled_at.after(Span(every.0.max(1)))
    }

    /// ROLL: advances the rollout schedule by whole periods, so that a late rollout does not shift
    /// later ones.
    pub fn advance_rollout_schedule(&mut self, now: Time, every: Span) {
        let every = every.0.max(1);
        let periods = now.since(self.rolled_at).0 / every;
        self.rolled_at = self.rolled_at.after(Span(every.saturating_mul(periods)));
    }
}

impl Reducer<'_> {
    /// Returns the group's index, with all changes so far.
    fn roll_index(&mut self, group: &Group) -> Option<&RollIndex> {
        self.snapshot.refresh_lookup(self.config);
        Some(&self.lookup.groups.get(group)?.rolls)
    }

    /// ROLL: assigns the newly created executor to the first executor that is still waiting for a
    /// replacement.
    pub(crate) fn assign_replacement(&mut self, group: &Group, new: ExecutorId) {
        let index = self.roll_index(group);
        if let Some(old) = index.and_then(|index| index.unassigned.get_min().copied()) {
            self.groups.get_or_new(group).rolls.insert(old, Some(new));
        }
    }

    /// ROLL, NEXT: compares each of the group's executors with the group's current templates and
    /// with the one in use.
    pub(crate) fn compare_templates(&mut self, group: &Group) {
        for id in self.member_ids(group) {
            let is_current_again = self.change(id, |reducer, executor| {
                let before = executor.outdated;
                reducer.compare_template(executor);
                before && !executor.outdated
            });
            // The executor's template is current again, so cancel its replacement.
            if is_current_again == Some(true)
                && self.config.group(group).roll.on_change
                && let Some(state) = self.groups.get_mut(group)
            {
                state.rolls.remove(&id);
            }
        }
        self.end_outdated_probe(group);
    }

    /// ROLL: starts replacing the executors in `olds`. If a periodic rollout was due, the schedule
    /// advances.
    pub(crate) fn on_rollout_issued(&mut self, group: &Group, olds: &[ExecutorId]) {
        let (now, every) = (self.now, self.config.group(group).roll.every);
        let ended = self.roll_index(group).map(|index| index.ended.clone());
        let Some(state) = self.groups.get_mut(group) else {
            return;
        };
        for id in ended.iter().flatten() {
            state.rolls.remove(id);
        }
        state.rolls.extend(olds.iter().map(|id| (*id, None)));
        if !olds.is_empty() {
            state.rollout_progress_at = now;
            if u64::from(state.tally.available()) >= state.target() {
                state.required_healthy = 0;
            }
        }
        if let Some(every) = every {
            state.advance_rollout_schedule(now, every);
        }
    }

    /// ROLL: after executor `id` has become busy or idle, reassigns a replacement that is still
    /// starting from a busy outdated executor to an idle one.
    pub(crate) fn replace_idle_first(&mut self, id: ExecutorId) -> Option<()> {
        let group = self.group_of(id)?.clone();
        if self.groups.get(&group)?.rolls.is_empty() || !self.config.group(&group).roll.on_change {
            return None;
        }
        let index = self.roll_index(&group)?.clone();
        let state = self.groups.get(&group)?;
        let (rolls, candidates) = (&state.rolls, &state.candidates);
        let is_idle =
            |id: &ExecutorId| (self.executors).matches(id, |it| it.is_replaced_first(self.config));
        // An executor that does not serve keeps its turn, because it holds up the whole rollout.
        let can_wait = |id: &ExecutorId| {
            candidates.outdated.contains(id)
                && !candidates.out_of_service.contains(id)
                && !is_idle(id)
        };
        let can_go = |id: &ExecutorId| {
            candidates.outdated.contains(id)
                && is_idle(id)
                && !rolls.contains_key(id)
                && index.replaced_by(*id).next().is_none()
        };
        let (busy, idle) = if can_go(&id) {
            (rolls.keys().copied().find(can_wait)?, id)
        } else if rolls.contains_key(&id) && can_wait(&id) {
            (id, candidates.outdated.iter().copied().find(can_go)?)
        } else {
            return None;
        };
        let rolls = &mut self.groups.get_mut(&group)?.rolls;
        let new = rolls.remove(&busy)?;
        rolls.insert(idle, new);
        Some(())
    }

    /// ROLL: releases an old executor.
    pub(crate) fn on_rolled(&mut self, id: ExecutorId, group: &Group) {
        // The replacement of such an executor may never be Ready either, which must show as a stall.
        let is_progress = !(self.executors).matches(&id, |it| it.is_never_ready(self.config));
        // A queued executor stands in for a replacement that has not been created.
        let stands_in = self.config.limits_gated_pods();
        let (now, snapshot) = (self.now, &mut *self.snapshot);
        if let Some(state) = snapshot.state.groups.get_mut(group) {
            let new = state.rolls.remove(&id).flatten();
            let new = new.and_then(|new| snapshot.executors.get(&new));
            if new.map_or(stands_in && state.tally.queued > 0, Executor::is_queued) {
                // The replacement of an executor that did not serve must become available too.
                let out_of_service = state.candidates.out_of_service.contains(&id);
                let required = state.tally.available() + u32::from(out_of_service);
                state.required_healthy = state.required_healthy.max(required);
            }
            state.recovering = true;
            if is_progress {
                state.rollout_progress_at = now;
            }
        }
        self.release(id, Why::Roll, Cause::Rolled);
        if let Some(state) = self.groups.get_mut(group) {
            state.check_recovery();
        }
    }
}
