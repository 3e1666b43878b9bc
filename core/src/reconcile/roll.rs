//! ROLL: rolling replacement of executors. The new executor starts first, and then the old one is
//! released.

use super::{GroupSummary, Planner};
use crate::{
    config::{Roll, RollPolicy},
    plan::WakeReason,
    snapshot::{
        Snapshot,
        record::{Executor, Extra, Lifecycle},
    },
    types::{ExecutorId, Moment},
};
use std::cmp::Reverse;

impl Planner<'_> {
    /// Releases the executors whose replacement has started successfully, and picks the next
    /// executors to replace.
    pub(super) fn roll_out(&mut self) {
        let (snapshot, config, now) = (self.snapshot, self.config, self.gate.now);
        if !self.gate.is_open() {
            return;
        }
        let groups = self.groups.iter();
        for summary in groups.filter(|summary| summary.target > 0) {
            let group = summary.group;
            // An existing surplus executor can serve as a replacement that has not been created
            // yet.
            let healthy = u64::from(summary.state.tally.healthy);
            let mut spare = healthy.saturating_sub(summary.target);
            for (old, new) in &summary.rolls {
                let replacement = new.and_then(|new| snapshot.executors.get(&new));
                let replaced = match replacement {
                    Some(new) => {
                        new.started_successfully(config, now).is_ok()
                            || self.should_release_early(new)
                    }
                    None => spare > 0,
                };
                if replaced {
                    spare = spare.saturating_sub(1);
                    self.plan.rolled.push((*old, group.clone()));
                }
            }
            let roll = &config.group(group).roll;
            let due = roll.every.map(|every| summary.state.next_rollout_at(every));
            self.wake_at(due.filter(|at| *at > now), WakeReason::Roll);
            // Executors that are still draining count toward `max_surge`.
            let limit = u64::from(roll.at_once).saturating_sub(summary.rolling());
            let limit = usize::try_from(limit).unwrap_or(usize::MAX);
            // Do not start a replacement while the group is below its target or creates are
            // stopped. A backoff does not prevent it: the new executor acts as the probe, which a
            // full group would otherwise never get, and the old one is released only after it has
            // started successfully.
            let full = summary.counting() >= summary.surge_target();
            // A queue may have given the freed capacity to another workload. Waiting for the group
            // to recover limits the loss to that one slot.
            let recovered =
                healthy >= u64::from(summary.state.required_healthy).min(summary.target);
            if limit == 0 || !full || !recovered || self.stopped.is_some() {
                continue;
            }
            let periodic_due = due.is_some_and(|at| at <= now);
            let olds = self.pick_to_replace(summary, periodic_due, limit);
            if periodic_due || !olds.is_empty() {
                self.plan.rolls.insert(group.clone(), olds);
            }
        }
    }

    /// Returns whether to release the old executor before its replacement has started. That happens
    /// once the replacement has been queued for `pending_protection`, because it would stay queued
    /// forever if the group fills its quota.
    fn should_release_early(&mut self, new: &Executor) -> bool {
        let Some(seen) = new.seen().filter(|_| new.is_queued()) else {
            return false;
        };
        let protection = self.config.shrinking.pending_protection;
        let until = seen.startup_phase_since.after(protection);
        self.wake_at(
            Some(until).filter(|at| *at > self.gate.now),
            WakeReason::Roll,
        );
        until <= self.gate.now
    }

    /// Picks up to `limit` executors to replace: outdated ones first, then those on a fallback, and
    /// then, if `periodic_due`, others by the rollout policy.
    fn pick_to_replace(
        &mut self,
        summary: &GroupSummary<'_>,
        periodic_due: bool,
        limit: usize,
    ) -> Vec<ExecutorId> {
        let (snapshot, group) = (self.snapshot, summary.group);
        let roll = &self.config.group(group).roll;
        let in_progress = |id: &ExecutorId| {
            summary
                .rolls
                .iter()
                .any(|(old, new)| old == id || *new == Some(*id))
        };
        let mut picked = Vec::new();
        let outdated = &summary.state.candidates.outdated;
        if roll.on_change && !outdated.is_empty() {
            let outdated = outdated.iter().copied().filter(|id| !in_progress(id));
            picked = pick_by_policy(snapshot, roll, outdated, limit);
        }
        if picked.len() < limit {
            picked.extend(self.pick_fallback_executors(
                summary,
                limit - picked.len(),
                &in_progress,
            ));
        }
        if periodic_due && picked.len() < limit {
            let eligible = |executor: &Executor| {
                let tasks = executor.metric(Extra::TASKS).unwrap_or(0);
                executor.group == *group
                    && executor.is_ready(self.config)
                    && executor.counts()
                    && matches!(executor.lifecycle, Lifecycle::Wanted)
                    && tasks >= roll.min_tasks
            };
            let executors = snapshot.executors.iter();
            let others = executors
                .filter(|(id, executor)| {
                    eligible(executor) && !in_progress(id) && !picked.contains(id)
                })
                .map(|(id, _)| *id);
            let more = pick_by_policy(snapshot, roll, others, limit - picked.len());
            picked.extend(more);
        }
        picked
    }
}

/// Returns the first `limit` candidates according to the rollout policy. Ties go to the older
/// executor, then to the lower ID.
pub(super) fn pick_by_policy(
    snapshot: &Snapshot,
    roll: &Roll,
    candidates: impl Iterator<Item = ExecutorId>,
    limit: usize,
) -> Vec<ExecutorId> {
    let known = |id: ExecutorId| Some((id, snapshot.executors.get(&id)?));
    let candidates: Vec<_> = candidates.filter_map(known).collect();
    let metric = match &roll.policy {
        RollPolicy::Highest(metric) | RollPolicy::Outlier(metric) => Some(metric),
        RollPolicy::LowestId | RollPolicy::Oldest => None,
    };
    let value = |executor: &Executor| executor.metric(metric?);
    let created_at = |executor: &Executor| match &roll.policy {
        RollPolicy::LowestId => Moment::FIRST,
        _ => executor.created_at().unwrap_or(Moment::LAST),
    };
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
    let ranked = ranked.map(|(id, executor)| (Reverse(value(executor)), created_at(executor), *id));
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
