//! COST: limits a fleet's idle time, executor time and cost. This file accumulates time and cost.

pub(crate) mod idle;

use crate::{
    config::Config,
    input::{Checkpoint, Usage},
    plan::Reason,
    snapshot::{Executor, GroupState, Snapshot},
    types::{ExecutorId, Group, Moment, Span, Time},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    num::Wrapping,
};

/// Milliseconds per hour. Prices are per hour.
const HOUR: u128 = 3_600_000;

/// The time and cost that a group's executors have accumulated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UsageMeter {
    /// The usage up to `at`.
    pub usage: Usage,
    /// The cost remainder below one millionth, in units of 1/[`HOUR`] of a millionth.
    #[serde(rename = "part")]
    remainder: u64,
    at: Time,
}

/// The time and the exact cost of some groups, as linear functions of the clock. The values at time 0
/// may be negative, so the arithmetic wraps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct UsageLine {
    at_zero: [Wrapping<u128>; 2],
    /// The increase per millisecond.
    rate: [Wrapping<u128>; 2],
}

impl UsageLine {
    pub fn of(config: &Config, group: &str, state: &GroupState) -> Self {
        let (used, billable) = (state.used, u128::from(state.tally.billable));
        let price = (billable > 0).then(|| config.group(group).price).flatten();
        let rate = [billable, billable * u128::from(price.unwrap_or(0))].map(Wrapping);
        let value = [used.usage.used.into(), used.cost()].map(Wrapping);
        let at_zero = [0, 1].map(|nth| value[nth] - rate[nth] * Wrapping(used.at.0.into()));
        Self { at_zero, rate }
    }

    /// Updates a sum of lines, one of which has changed from `before` to `now`.
    pub fn replace(&mut self, before: &Self, now: &Self) {
        for nth in 0..2 {
            self.at_zero[nth] += now.at_zero[nth] - before.at_zero[nth];
            self.rate[nth] += now.rate[nth] - before.rate[nth];
        }
    }

    /// Returns the time and the cost at `now`, each with its rate.
    fn at(&self, now: Time) -> [(u128, u128); 2] {
        [0, 1].map(|nth| {
            let value = self.at_zero[nth] + self.rate[nth] * Wrapping(now.0.into());
            (value.0, self.rate[nth].0)
        })
    }
}

/// Usage accounting restored from earlier incarnations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PastUsage {
    /// The usage of groups that had been removed by the time of the checkpoint.
    usage: Usage,
    /// The time up to which earlier incarnations counted usage, or `None` if none did.
    until: Option<Moment>,
}

/// The accumulated time and cost of executors (COST).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Spent {
    /// Total time that the executors have occupied a node.
    pub time: Span,
    /// The cost of that time in millionths of the price's unit, or `None` if no price is
    /// configured.
    pub cost: Option<u64>,
}

impl Spent {
    /// Returns the saturating sum of both values. The cost is `None` only if both costs are.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        let cost = match (self.cost, other.cost) {
            (Some(a), Some(b)) => Some(a.saturating_add(b)),
            (a, b) => a.or(b),
        };
        let time = Span(self.time.0.saturating_add(other.time.0));
        Self { time, cost }
    }
}

impl UsageMeter {
    /// Returns zero usage, counted up to `now`.
    pub fn starting_at(now: Time) -> Self {
        Self {
            at: now,
            ..Self::default()
        }
    }

    /// Adds `time` milliseconds at an hourly `price`.
    fn add(&mut self, time: u64, price: u64) {
        let cost = u128::from(time) * u128::from(price) + u128::from(self.remainder);
        self.remainder = saturate_u64(cost % HOUR);
        self.usage.add(Usage {
            used: time,
            cost: saturate_u64(cost / HOUR),
        });
    }

    /// Returns the exact cost, in units of 1/[`HOUR`] of a millionth.
    pub(crate) fn cost(&self) -> u128 {
        u128::from(self.usage.cost) * HOUR + u128::from(self.remainder)
    }
}

impl GroupState {
    /// Adds the usage of the group's executors up to `now`, at the price in `config`.
    pub fn accrue_usage(&mut self, config: &Config, group: &str, now: Time) {
        if config.tracks_usage(group) {
            self.used = self.usage_at(config, group, now);
        }
    }

    /// Returns the group's usage up to `now` without storing it.
    pub fn usage_at(&self, config: &Config, group: &str, now: Time) -> UsageMeter {
        let mut used = self.used;
        let elapsed = now.since(used.at).0;
        let price = config.group(group).price.unwrap_or(0);
        used.add(elapsed.saturating_mul(self.tally.billable.into()), price);
        used.at = now;
        used
    }
}

impl Config {
    /// COST: returns whether executor time is tracked for the group.
    fn tracks_usage(&self, group: &str) -> bool {
        let costs = &self.costs;
        costs.max_time.is_some() || costs.max_cost.is_some() || self.group(group).price.is_some()
    }
}

impl Snapshot {
    /// Accumulates the groups' usage before a config change, so that past usage keeps the old prices.
    pub(crate) fn accrue_usage(&mut self, config: &Config, groups: &BTreeSet<Group>) {
        let now = self.now;
        for group in groups {
            if let Some(state) = self.groups.get_mut(group) {
                state.accrue_usage(config, group, now);
            }
        }
    }

    /// Adds the usage of an adopted executor for the time that no earlier incarnation has counted.
    pub(crate) fn accrue_adopted_usage(&mut self, config: &Config, id: ExecutorId) {
        let now = self.now;
        let executor = self.executors.get(&id);
        let Some(executor) = executor.filter(|executor| is_billable(config, executor)) else {
            return;
        };
        let (group, created_at) = (executor.group.clone(), executor.created_at());
        if let (Some(state), Some(created_at)) = (self.state.groups.get_mut(&group), created_at) {
            let counted_until = self.state.past_usage.until;
            let from = counted_until.map_or(created_at, |until| until.max(created_at));
            let price = config.group(&group).price.unwrap_or(0);
            state.used.add(from.age(now).0, price);
        }
    }

    /// LIVE-2: completes the usage in the checkpoint, which must already contain the groups.
    /// Removed groups are merged into one total, because a fleet may have had many.
    pub(crate) fn save_usage(&self, memory: &mut Checkpoint) {
        memory.past = self.past_usage.usage;
        for (group, saved) in &mut memory.groups {
            let gone = |state: &GroupState| state.spec.is_none() && state.tally.is_empty();
            if self.desired_known && self.groups.get(group).is_none_or(gone) {
                memory.past.add(std::mem::take(&mut saved.usage));
            }
        }
        let mut groups = memory.groups.values();
        let counted = !memory.past.is_none() || groups.any(|group| !group.usage.is_none());
        memory.counted = counted.then_some(0);
    }

    /// LIVE-2: restores the usage from an earlier incarnation's checkpoint.
    pub(crate) fn restore_usage(&mut self, memory: &Checkpoint) {
        let Some(counted) = memory.counted else {
            return;
        };
        self.past_usage = PastUsage {
            usage: memory.past,
            until: Some(Moment::from(self.now).before(Span(counted))),
        };
        let groups = memory.groups.iter();
        for (group, memory) in groups.filter(|(_, memory)| !memory.usage.is_none()) {
            let state = self.groups.get_or_new(group);
            state.used.usage.add(memory.usage);
        }
    }

    /// Returns the usage of groups that had already been removed when this controller took over
    /// (COST).
    #[must_use]
    pub fn spent_before(&self) -> Spent {
        let Usage { used, cost } = self.past_usage.usage;
        Spent {
            time: Span(used),
            cost: (cost > 0).then_some(cost),
        }
    }

    /// Returns each group's usage up to `now` (COST). Groups whose usage was never tracked are
    /// omitted.
    #[must_use]
    pub fn spent(&self, config: &Config, now: Time) -> BTreeMap<Group, Spent> {
        let counted = self.groups.iter().filter_map(|(group, state)| {
            let Usage { used, cost } = state.usage_at(config, group, now).usage;
            let has_price = cost > 0 || config.group(group).price.is_some();
            let spent = Spent {
                time: Span(used),
                cost: has_price.then_some(cost),
            };
            (config.tracks_usage(group) || used > 0).then(|| (group.clone(), spent))
        });
        counted.collect()
    }

    /// Returns when the fleet will reach `max_executor_hours` or `max_cost` at its current size, or
    /// `None` if it never will. If that time is not in the future, the limit has been reached and
    /// no more executors are created.
    #[must_use]
    pub fn spent_out_at(&self, config: &Config) -> Option<Time> {
        self.next_cost_limit(config).map(|(at, _)| at)
    }

    /// Like [`Self::spent_out_at`], and also returns which limit is reached first.
    pub(crate) fn next_cost_limit(&self, config: &Config) -> Option<(Time, Reason)> {
        let costs = &config.costs;
        if costs.max_time.is_none() && costs.max_cost.is_none() {
            return None;
        }
        let [(time, time_rate), (cost, cost_rate)] = self.indexed(config).lookup.usage.at(self.now);
        let time = time.saturating_add(self.past_usage.usage.used.into());
        let cost = cost.saturating_add(u128::from(self.past_usage.usage.cost) * HOUR);
        // Computes the number of milliseconds until `limit` is reached.
        let millis_until = |limit: u128, used: u128, rate: u128| match limit.saturating_sub(used) {
            0 => Some(0),
            remaining => (rate > 0).then(|| remaining.div_ceil(rate)),
        };
        let until_time_limit = costs
            .max_time
            .and_then(|limit| millis_until(limit.0.into(), time, time_rate));
        let until_cost_limit = costs.max_cost;
        let until_cost_limit = until_cost_limit
            .and_then(|limit| millis_until(u128::from(limit) * HOUR, cost, cost_rate));
        let (millis, limit) = [
            until_time_limit.zip(Some(Reason::MaxExecutorHours)),
            until_cost_limit.zip(Some(Reason::MaxCost)),
        ]
        .into_iter()
        .flatten()
        .min()?;
        Some((self.now.after(Span(saturate_u64(millis))), limit))
    }
}

/// Returns whether the executor occupies a node and its group's usage is tracked.
pub(crate) fn is_billable(config: &Config, executor: &Executor) -> bool {
    executor.is_on_node() && !executor.is_finished() && config.tracks_usage(&executor.group)
}

fn saturate_u64(number: u128) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}
