//! ROLL: rolling replacement of executors. An old executor is released only if enough others are
//! available, which by default means that its replacement starts first.

use crate::{
    config::{Roll, RollPolicy},
    plan::{Reason, WakeReason},
    reconcile::{GroupSummary, Planner},
    snapshot::{Executor, Extra, Snapshot},
    types::{ExecutorId, Moment},
};
use std::{cmp::Reverse, collections::BTreeSet};

/// Tracks how many of a group's executors a rollout may still release in this plan.
#[derive(Default)]
struct Allowance {
    /// The number of available executors that the rollout must leave.
    floor: u64,
    /// Whether `floor` is below the target, so that old executors may go before their replacements.
    has_slack: bool,
    /// Available executors that this plan does not remove.
    available: u64,
    /// Outdated executors that do not serve and that this plan does not remove.
    out_of_service: u64,
    /// The group's executors that this plan removes, for any reason.
    removed: BTreeSet<ExecutorId>,
    /// Number of executors that this plan releases although they were not being replaced.
    newly_rolling: u64,
}

impl Allowance {
    /// Returns the number of available executors that may be released.
    fn above_floor(&self) -> u64 {
        self.available.saturating_sub(self.floor)
    }

    /// Returns whether an executor may be released before its replacement is available, apart from
    /// the floor. NEXT: an executor on a fallback may not, because the preferred template may still
    /// get no node.
    fn may_go_first(&self, executor: &Executor) -> bool {
        self.has_slack && !executor.template_status.replace_when_possible
    }
}

impl Planner<'_> {
    /// Releases the old executors that can go, and picks the next executors to replace.
    pub(crate) fn roll_out(&mut self) {
        if !self.gate.is_open() {
            return;
        }
        let groups = self.groups.iter().enumerate();
        for (index, summary) in groups.filter(|(_, summary)| summary.target > 0) {
            self.enter(summary);
            if self.check_service_progress(index, summary) || self.has_nothing_to_roll(summary) {
                continue;
            }
            let mut allowance = self.allowance(summary);
            self.finish_replacements(summary, &mut allowance);
            self.release_out_of_service(summary, &mut allowance);
            self.start_replacements(summary, &mut allowance);
            self.release_never_ready(summary, &mut allowance);
            self.check_progress(index, summary);
        }
    }

    /// Returns whether no step of a rollout can apply to the group, which is the usual case.
    pub(crate) fn has_nothing_to_roll(&self, summary: &GroupSummary<'_>) -> bool {
        let (state, candidates) = (summary.state, &summary.state.candidates);
        summary.rolls.is_empty()
            && state.tally.outdated == 0
            && !state.recovering
            && candidates.outdated.is_empty()
            && candidates.out_of_service.is_empty()
            && candidates.fallbacks.is_empty()
            && self.config.group(summary.group).roll.every.is_none()
    }

    /// Returns the group's allowance, after the removals that earlier steps have planned.
    fn allowance(&self, summary: &GroupSummary<'_>) -> Allowance {
        let (state, group_config) = (summary.state, self.config.group(summary.group));
        let out_of_service = state.candidates.out_of_service.len() as u64;
        // FAIL-1, COST: while creates are stopped, a released executor would not be replaced.
        let max_unavailable = match self.stopped {
            None => u64::from(group_config.roll.max_unavailable),
            Some(_) => 0,
        };
        if summary.rolls.is_empty() && out_of_service == 0 && max_unavailable == 0 {
            return Allowance::default();
        }
        let mut allowance = Allowance {
            floor: summary.target,
            available: u64::from(state.tally.available()),
            out_of_service,
            ..Allowance::default()
        };
        let removed = self.plan.released.iter().chain(&self.plan.withdrawn);
        let deleted = self.plan.deleted().map(|(id, _)| id);
        for id in deleted.chain(removed.copied()) {
            self.count_removal(summary, &mut allowance, id);
        }
        // Other removals assume that the rest of the group stays, so the rollout goes below the
        // target only in a later plan.
        if allowance.removed.is_empty() {
            // GANG: a group that stays below its minimum would lose all its executors.
            let minimum = group_config.minimum.map_or(0, |minimum| minimum.executors);
            let floor = summary.target.saturating_sub(max_unavailable);
            allowance.floor = floor.max(minimum.min(summary.target));
            allowance.has_slack = allowance.floor < summary.target;
        }
        allowance
    }

    /// Deducts an executor from the allowance, if it is one of the group's current executors.
    fn count_removal(&self, summary: &GroupSummary<'_>, allowance: &mut Allowance, id: ExecutorId) {
        let executor = self.snapshot.executors.get(&id);
        let is_current =
            |executor: &&Executor| executor.group == *summary.group && executor.counts();
        let Some(executor) = executor.filter(is_current) else {
            return;
        };
        if !allowance.removed.insert(id) {
            return;
        }
        if executor.availability(self.config, self.gate.now).is_ok() {
            allowance.available = allowance.available.saturating_sub(1);
        } else if summary.state.candidates.out_of_service.contains(&id) {
            allowance.out_of_service = allowance.out_of_service.saturating_sub(1);
        }
    }

    /// Releases an executor, unless a scale-down needs it as a peer (SHRINK-2). Returns whether it
    /// was released.
    fn release_old(
        &mut self,
        summary: &GroupSummary<'_>,
        allowance: &mut Allowance,
        id: ExecutorId,
    ) -> bool {
        if (self.snapshot.executors).matches(&id, |it| self.is_last_peer(it)) {
            return false;
        }
        self.count_removal(summary, allowance, id);
        self.plan.rolled.push((id, summary.group.clone()));
        true
    }

    /// Releases the executors that are being replaced and are no longer needed.
    fn finish_replacements(&mut self, summary: &GroupSummary<'_>, allowance: &mut Allowance) {
        let (snapshot, config, now) = (self.snapshot, self.config, self.gate.now);
        let keeps_floor = config.group(summary.group).roll.wait_for_ready;
        // An existing surplus executor can serve as a replacement that has not been created yet.
        let available = u64::from(summary.state.tally.available());
        let mut spare = available.saturating_sub(summary.target);
        // The removal of an executor that is being replaced ends its surge. The next plan then
        // finds more excess, so the number of executors that stay is not known yet.
        let rolls = summary.rolls;
        let is_settled = !(allowance.removed.iter()).any(|id| rolls.active.contains_key(id));
        let queued = (summary.state.candidates.longest_queued())
            .filter(|_| is_settled && config.limits_gated_pods())
            .and_then(|id| snapshot.executors.get(&id));
        let mut cursor = None;
        loop {
            let is_above_floor = is_settled && allowance.above_floor() > 0;
            let all = is_above_floor && allowance.has_slack;
            cursor = rolls.next_after(cursor, all, spare > 0 || queued.is_some());
            let Some(id) = &cursor else {
                return;
            };
            let Some(old) = snapshot.executors.get(id) else {
                continue;
            };
            let new = rolls.active[id].and_then(|new| snapshot.executors.get(&new));
            let replaced = new.map_or(spare > 0, |new| new.availability(config, now).is_ok());
            let is_unused = old.is_out_of_service(config) || old.is_replaced_unready(config);
            let can_go = match replaced {
                true => is_above_floor || is_unused || !keeps_floor,
                false => is_above_floor && allowance.may_go_first(old),
            };
            // A replacement that is still starting is waited for.
            let awaited = new.filter(|_| !replaced).or(queued);
            let is_due = can_go || awaited.is_some_and(|it| self.should_release_early(it));
            if is_due && self.release_old(summary, allowance, *id) {
                spare = spare.saturating_sub(1);
            }
        }
    }

    /// Releases outdated executors that do not serve, such as the replacements of a stalled rollout
    /// after the template has changed again. They count as available here, so that a brief readiness
    /// failure of all old executors does not replace them all with pods that may never be Ready.
    fn release_out_of_service(&mut self, summary: &GroupSummary<'_>, allowance: &mut Allowance) {
        let roll = &self.config.group(summary.group).roll;
        let candidates = &summary.state.candidates.out_of_service;
        if !roll.on_change || candidates.is_empty() {
            return;
        }
        let remaining = allowance.available + allowance.out_of_service;
        let draining = u64::from(summary.state.tally.rolling_out);
        let limit = concurrency(roll).saturating_sub(draining);
        let limit = limit.min(remaining.saturating_sub(allowance.floor));
        for id in candidates {
            if allowance.newly_rolling == limit {
                break;
            }
            if !allowance.removed.contains(id) && self.release_old(summary, allowance, *id) {
                allowance.newly_rolling += 1;
            }
        }
    }

    /// Picks the next executors to replace. As many as `max_unavailable` allows are released at
    /// once, and the others wait for their replacements.
    fn start_replacements(&mut self, summary: &GroupSummary<'_>, allowance: &mut Allowance) {
        let snapshot = self.snapshot;
        let roll = &self.config.group(summary.group).roll;
        let due = roll.every.map(|every| summary.state.next_rollout_at(every));
        let is_due = self.check_due(due, WakeReason::Roll);
        // Executors that are still draining count toward the limit.
        let limit = concurrency(roll).saturating_sub(summary.rolling());
        let limit = limit.saturating_sub(allowance.newly_rolling);
        let surge = u64::from(roll.at_once).saturating_sub(summary.rolls.len() as u64);
        let mut first = match allowance.has_slack {
            true => allowance.above_floor(),
            false => 0,
        };
        let limit = usize::try_from(limit.min(surge + first)).unwrap_or(usize::MAX);
        // Do not start a replacement while the group is below its target or creates are stopped. A
        // backoff does not prevent it: the new executor acts as the probe, which a full group would
        // otherwise never get.
        let full = summary.counting() + summary.withheld >= summary.surge_target();
        if limit == 0 || !full || self.stopped.is_some() {
            return;
        }
        // A queue may have given the freed capacity to another workload. Waiting for the group to
        // recover limits the loss to that one slot.
        let required = u64::from(summary.state.required_healthy).min(summary.target);
        let recovered = u64::from(summary.state.tally.available()) >= required;
        let periodic_due = recovered && is_due;
        let mut picked = self.pick_out_of_service(summary, limit);
        if recovered {
            self.pick_to_replace(summary, periodic_due, limit, &mut picked);
        }
        let mut olds = Vec::new();
        for id in picked {
            let old = snapshot.executors.get(&id);
            let may_go_first = first > 0 && old.is_some_and(|old| allowance.may_go_first(old));
            if may_go_first && self.release_old(summary, allowance, id) {
                first -= 1;
            } else if (olds.len() as u64) < surge {
                olds.push(id);
            }
        }
        if periodic_due || !olds.is_empty() {
            self.plan.rolls.insert(summary.group.clone(), olds);
        }
    }

    /// Releases an executor whose sidecar has exited, if the rollout has nothing else to wait for.
    /// The youngest goes first, and only at the age of `backoff_max`. A template whose sidecar
    /// always exits therefore costs one pod in that time, and no older executor.
    fn release_never_ready(&mut self, summary: &GroupSummary<'_>, allowance: &mut Allowance) {
        let (state, roll) = (summary.state, &self.config.group(summary.group).roll);
        let Some((created_at, id)) = state.candidates.never_ready.get_max() else {
            return;
        };
        let is_due = |every| state.next_rollout_at(every) <= self.gate.now;
        let is_rolling_out =
            state.is_rolling_out(roll, summary.rolling()) || roll.every.is_some_and(is_due);
        let is_settled = summary.counting() == summary.surge_target()
            && state.tally.healthy == state.tally.counting
            && state.tally.rolling_out == 0
            && self.plan.rolled.is_empty()
            && (self.plan.rolls.get(summary.group)).is_none_or(Vec::is_empty);
        let release_at = created_at.after(self.config.failing.backoff_max);
        if is_rolling_out
            && is_settled
            && self.stopped.is_none()
            && self.check_due(Some(release_at), WakeReason::Roll)
        {
            self.release_old(summary, allowance, *id);
        }
    }

    /// Checks for a stall while the rollout waits for executors.
    fn check_progress(&mut self, index: usize, summary: &GroupSummary<'_>) {
        let (state, roll) = (summary.state, &self.config.group(summary.group).roll);
        let outdated = u64::from(state.tally.outdated) * u64::from(roll.on_change);
        let not_ready = u64::from(state.tally.pod_not_ready) * u64::from(state.recovering);
        let waiting = outdated.max(summary.rolls.len() as u64).max(not_ready);
        // A drain that waits for a task is no stall, and any other has its own timeout.
        if waiting > 0 && state.tally.rolling_out == 0 {
            self.check_stalled(index, summary, waiting);
        }
    }

    /// Reports `waiting` executors as stalled after `progress_timeout` without progress.
    pub(crate) fn check_stalled(&mut self, index: usize, summary: &GroupSummary<'_>, waiting: u64) {
        let since = (summary.state.rollout_progress_at).max(self.snapshot.leadership.since);
        let timeout = self.config.group(summary.group).roll.progress_timeout;
        if self.check_due(timeout.map(|it| since.after(it)), WakeReason::Roll) {
            self.record_shortfall(index, Reason::RolloutStalled, waiting, None);
        }
    }

    /// Returns whether to release an old executor although its rollout waits for `awaited`. That
    /// happens once `awaited` has been queued for `pending_protection`, because it would stay queued
    /// forever if the group fills its quota.
    fn should_release_early(&mut self, awaited: &Executor) -> bool {
        let protection = self.config.shrinking.pending_protection;
        let queued = awaited.seen().filter(|_| awaited.is_queued());
        let until = queued.map(|seen| seen.startup_phase_since.after(protection));
        self.check_due(until, WakeReason::Roll)
    }

    /// Picks up to `limit` outdated executors that have a node but do not serve. They are replaced
    /// first, because the others cannot be released while these keep the group below its floor.
    fn pick_out_of_service(&self, summary: &GroupSummary<'_>, limit: usize) -> Vec<ExecutorId> {
        let (candidates, roll) = (
            &summary.state.candidates,
            &self.config.group(summary.group).roll,
        );
        if !roll.on_change || candidates.out_of_service.is_empty() {
            return Vec::new();
        }
        let ids = candidates.out_of_service.iter().copied();
        let in_progress = self.in_progress(summary);
        let ids = ids.filter(|id| candidates.outdated.contains(id) && !in_progress(id));
        pick_by_policy(self.snapshot, roll, ids, limit)
    }

    /// Fills `picked` with up to `limit` executors to replace: outdated ones first, then those on a
    /// fallback, and then, if `periodic_due`, others by the rollout policy.
    fn pick_to_replace(
        &mut self,
        summary: &GroupSummary<'_>,
        periodic_due: bool,
        limit: usize,
        picked: &mut Vec<ExecutorId>,
    ) {
        let (snapshot, group) = (self.snapshot, summary.group);
        let roll = &self.config.group(group).roll;
        let in_progress = self.in_progress(summary);
        if roll.on_change {
            let (taken, missing) = (BTreeSet::from_iter(picked.clone()), limit - picked.len());
            let outdated = summary.rolls.queue();
            let outdated = outdated.filter(|id| !in_progress(id) && !taken.contains(id));
            // Which executors are outliers depends on all of them.
            let needed = match roll.policy {
                RollPolicy::Outlier(_) => usize::MAX,
                _ => missing,
            };
            let more = self.pick_idle_first(roll, outdated.take(needed), missing);
            picked.extend(more);
        }
        if picked.len() < limit {
            let more = self.pick_fallback_executors(summary, limit - picked.len(), &in_progress);
            picked.extend(more);
        }
        if periodic_due && picked.len() < limit {
            let eligible = |executor: &Executor| {
                let tasks = executor.metric(Extra::TASKS).unwrap_or(0);
                executor.is_ready(self.config) && tasks >= roll.min_tasks
            };
            let others = snapshot.current(group).filter(|(_, it)| eligible(it));
            let others = others.map(|(id, _)| *id);
            let others = others.filter(|id| !in_progress(id) && !picked.contains(id));
            let more = pick_by_policy(snapshot, roll, others, limit - picked.len());
            picked.extend(more);
        }
    }

    /// Returns a test for whether an executor is being replaced, is a replacement, or has been
    /// released by this plan so far.
    fn in_progress<'s>(
        &self,
        summary: &GroupSummary<'s>,
    ) -> impl Fn(&ExecutorId) -> bool + use<'s> {
        let released = BTreeSet::from_iter(self.plan.rolled.iter().map(|(old, _)| *old));
        let rolls = summary.rolls;
        move |id| rolls.involves(*id) || released.contains(id)
    }

    /// Like [`pick_by_policy`], but picks idle executors before all others.
    pub(crate) fn pick_idle_first(
        &self,
        roll: &Roll,
        candidates: impl Iterator<Item = ExecutorId>,
        limit: usize,
    ) -> Vec<ExecutorId> {
        let (snapshot, config) = (self.snapshot, self.config);
        let is_idle =
            |id: &ExecutorId| (snapshot.executors).matches(id, |it| it.is_replaced_first(config));
        let (idle, others): (Vec<_>, Vec<_>) = candidates.partition(is_idle);
        let mut picked = pick_by_policy(snapshot, roll, idle.into_iter(), limit);
        let remaining = limit - picked.len();
        let more = pick_by_policy(snapshot, roll, others.into_iter(), remaining);
        picked.extend(more);
        picked
    }
}

/// Returns how many executors may be in the process of being replaced at the same time.
fn concurrency(roll: &Roll) -> u64 {
    u64::from(roll.at_once.max(roll.max_unavailable))
}

/// An executor's position under a rollout policy. The lowest is replaced first.
pub(crate) type PolicyRank = (Reverse<Option<i64>>, Moment, ExecutorId);

pub(crate) fn policy_rank(roll: &Roll, id: ExecutorId, executor: &Executor) -> PolicyRank {
    let created_at = match &roll.policy {
        RollPolicy::LowestId => Moment::FIRST,
        _ => executor.created_at().unwrap_or(Moment::LAST),
    };
    (Reverse(policy_value(roll, executor)), created_at, id)
}

/// Returns the executor's value of the metric that the rollout policy uses.
fn policy_value(roll: &Roll, executor: &Executor) -> Option<i64> {
    match &roll.policy {
        RollPolicy::Highest(metric) | RollPolicy::Outlier(metric) => executor.metric(metric),
        RollPolicy::LowestId | RollPolicy::Oldest => None,
    }
}

/// Returns the first `limit` candidates according to the rollout policy. Ties go to the older
/// executor, then to the lower ID.
pub(crate) fn pick_by_policy(
    snapshot: &Snapshot,
    roll: &Roll,
    candidates: impl Iterator<Item = ExecutorId>,
    limit: usize,
) -> Vec<ExecutorId> {
    let known = |id: ExecutorId| Some((id, snapshot.executors.get(&id)?));
    let candidates: Vec<_> = candidates.filter_map(known).collect();
    let value = |executor: &Executor| policy_value(roll, executor);
    let distribution = matches!(roll.policy, RollPolicy::Outlier(_)).then(|| {
        let values = candidates
            .iter()
            .filter_map(|(_, executor)| value(executor));
        Distribution::of(&values.collect::<Vec<_>>())
    });
    let is_outlier = |executor: &Executor| {
        let outlier = distribution.as_ref().zip(value(executor));
        outlier.is_some_and(|(distribution, value)| distribution.is_outlier(value))
    };
    // If there are outliers, pick only those. Otherwise pick the highest values.
    let no_outliers = !candidates.iter().any(|(_, executor)| is_outlier(executor));
    let ranked = candidates
        .iter()
        .filter(|(_, executor)| no_outliers || is_outlier(executor));
    let ranked = ranked.map(|(id, executor)| policy_rank(roll, *id, executor));
    let mut ranked: Vec<_> = ranked.collect();
    ranked.sort();
    ranked.into_iter().take(limit).map(|(.., id)| id).collect()
}

/// The distribution of a metric's values, in integer arithmetic.
struct Distribution {
    /// Number of low bits dropped from each value, so that the sum of squares cannot overflow.
    shift: u32,
    count: i128,
    sum: i128,
    squares: i128,
}

impl Distribution {
    fn of(values: &[i64]) -> Self {
        let bits = values
            .iter()
            .map(|value| 64 - value.unsigned_abs().leading_zeros())
            .max();
        let shift = bits.unwrap_or(0).saturating_sub(40);
        let values = values.iter().map(|value| i128::from(value >> shift));
        Self {
            shift,
            count: values.len() as i128,
            sum: values.clone().sum(),
            squares: values.map(|value| value * value).sum(),
        }
    }

    /// Returns whether `value` is more than two population standard deviations above the mean. Both
    /// sides are multiplied by the count and squared, to stay in integers.
    fn is_outlier(&self, value: i64) -> bool {
        let above = self.count * i128::from(value >> self.shift) - self.sum;
        let variance = self.count * self.squares - self.sum * self.sum;
        above > 0 && above.saturating_mul(above) > variance.saturating_mul(4)
    }
}
