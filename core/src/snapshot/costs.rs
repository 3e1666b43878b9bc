//! COST: detects an idle fleet, and accumulates executor time and cost.

use super::{
    Snapshot,
    groups::{GroupState, Tally},
    record::{EngineState, Executor, Lifecycle},
};
use crate::{
    config::{Config, EngineMode, IdlePolicy},
    details::Reason,
    input::{Checkpoint, DesiredChange, Usage},
    types::{ExecutorId, Group, Moment, Span, Time},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Milliseconds per hour. Prices are per hour.
const HOUR: u128 = 3_600_000;

/// Whether the fleet is idle, and whether it has been suspended for that reason.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdleState {
    /// When the fleet became idle: no executor has work, and none is being waited for.
    pub since: Option<Time>,
    /// Whether the fleet is suspended because of `max_idle`, as opposed to by the engine.
    pub asleep: bool,
    /// The targets at which an earlier incarnation suspended the fleet for being idle. The first
    /// desired state determines whether it stays suspended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "left")]
    pub saved_targets: Option<BTreeMap<Group, u64>>,
}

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
    fn cost(&self) -> u128 {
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
    pub(crate) fn tracks_usage(&self, group: &str) -> bool {
        let costs = &self.costs;
        costs.max_time.is_some() || costs.max_cost.is_some() || self.group(group).price.is_some()
    }
}

/// Returns whether the executor is busy (`true`) or idle (`false`), or `None` if it plays no part
/// in idle detection.
pub(super) fn is_busy(config: &Config, executor: &Executor) -> Option<bool> {
    config.costs.max_idle?;
    if !matches!(
        executor.lifecycle,
        Lifecycle::Wanted | Lifecycle::Draining { .. }
    ) {
        return None;
    }
    match (config.engine, &executor.engine) {
        // Without an engine there are no idle reports, so a running executor counts as busy.
        (EngineMode::None, _) => executor.is_running().then_some(true),
        (_, EngineState::Registered { idle, .. }) => Some(idle.is_none()),
        // An adopted executor was registered with the previous engine. It counts as busy until it
        // registers again.
        (_, EngineState::Unknown) => (executor.adopted && executor.is_running()).then_some(true),
    }
}

impl Snapshot {
    /// Returns whether the fleet is suspended because it was idle for `max_idle` (COST), as opposed
    /// to by the engine.
    #[must_use]
    pub fn is_asleep(&self) -> bool {
        self.idle_state.asleep
    }

    /// Returns the groups that have a nonzero target, with their targets.
    fn targets(&self) -> impl Iterator<Item = (&Group, u64)> {
        let groups = self.groups.iter();
        let targets = groups.map(|(group, state)| (group, state.target()));
        targets.filter(|(_, target)| *target > 0)
    }

    /// LIVE-2: returns the targets to save in the checkpoint if the fleet is suspended for being
    /// idle.
    pub(super) fn suspended_targets(&self) -> Option<BTreeMap<Group, u64>> {
        let targets = self.targets();
        match self.idle_state.asleep {
            true => Some(
                targets
                    .map(|(group, target)| (group.clone(), target))
                    .collect(),
            ),
            false => self.idle_state.saved_targets.clone(),
        }
    }

    /// Returns whether all nonzero targets equal those at which an earlier incarnation suspended
    /// the fleet. The saved targets are consumed. Returns `None` if there are none or the desired
    /// state is not known yet.
    fn take_targets_unchanged(&mut self) -> Option<bool> {
        let desired_known = self.desired_known;
        let saved_targets = self.idle_state.saved_targets.take_if(|_| desired_known)?;
        let mut targets = self.targets();
        Some(targets.all(|(group, target)| saved_targets.get(group) == Some(&target)))
    }

    /// Returns the sum of one counter over all groups.
    fn sum(&self, counter: fn(&Tally) -> u32) -> u64 {
        let groups = self.groups.values();
        groups.map(|state| u64::from(counter(&state.tally))).sum()
    }

    /// Starts or resets the idle timer. A starting executor keeps the fleet from being idle, unless
    /// its group already has idle executors.
    pub(crate) fn update_idle_timer(&mut self, config: &Config) {
        if config.costs.max_idle.is_none() {
            (self.idle_state.since, self.idle_state.saved_targets) = (None, None);
            return;
        }
        let fleet_active = self.desired_known && !self.suspended && self.shutdown.is_none();
        let wanted = |state: &GroupState| state.target() > 0;
        let is_starting =
            |state: &GroupState| wanted(state) && state.tally.idle == 0 && state.tally.counting > 0;
        let waited_for = match self.sum(|tally| tally.idle) {
            0 => self.groups.values().any(wanted),
            _ => self.groups.values().any(is_starting),
        };
        let is_idle = fleet_active && self.sum(|tally| tally.busy) == 0 && !waited_for;
        self.idle_state.since = is_idle.then(|| self.idle_state.since.unwrap_or(self.now));
    }

    /// Returns when the fleet will have been idle for `max_idle`, or `None` if it is not idle or
    /// the timeout would have no effect.
    pub(crate) fn idle_deadline(&self, config: &Config) -> Option<Time> {
        let costs = &config.costs;
        let (since, span) = self.idle_state.since.zip(costs.max_idle)?;
        // Suspending a fleet without idle executors would release nothing.
        let ends = matches!(costs.on_max_idle, IdlePolicy::End(_));
        let has_effect = ends || self.sum(|tally| tally.idle) > 0;
        (has_effect && self.is_acting()).then(|| since.after(span))
    }

    /// Returns the change to the desired state that `max_idle` calls for now: suspend, resume or
    /// shut down.
    pub(crate) fn idle_transition(&mut self, config: &Config) -> Option<DesiredChange> {
        let suspend = |suspend| DesiredChange {
            suspend: Some(suspend),
            ..DesiredChange::default()
        };
        let targets_unchanged = self.take_targets_unchanged();
        if self.idle_state.asleep
            && (config.costs.max_idle.is_none() || targets_unchanged == Some(false))
        {
            return Some(suspend(false));
        }
        let fleet_active = !self.suspended && self.shutdown.is_none();
        if targets_unchanged == Some(true)
            && fleet_active
            && config.costs.on_max_idle == IdlePolicy::Suspend
        {
            return Some(suspend(true));
        }
        self.idle_deadline(config).filter(|at| *at <= self.now)?;
        Some(match config.costs.on_max_idle {
            IdlePolicy::Suspend => suspend(true),
            IdlePolicy::End(mode) => DesiredChange {
                shutdown: Some(mode),
                ..DesiredChange::default()
            },
        })
    }

    /// Accumulates the usage of all groups before a config change, so that past usage keeps the old
    /// prices.
    pub(super) fn accrue_usage(&mut self, config: &Config) {
        let now = self.now;
        self.change_groups(|group, state| state.accrue_usage(config, group, now));
    }

    /// Adds the usage of an adopted executor for the time that no earlier incarnation has counted.
    pub(super) fn accrue_adopted_usage(&mut self, config: &Config, id: ExecutorId) {
        let now = self.now;
        let executor = self.executors.get(&id);
        let Some(executor) = executor.filter(|executor| is_billable(config, executor)) else {
            return;
        };
        let (group, created_at) = (executor.group.clone(), executor.created_at());
        if let (Some(state), Some(created_at)) = (self.state.groups.get_mut(&group), created_at) {
            let from = self
                .state
                .past_usage
                .until
                .map_or(created_at, |until| until.max(created_at));
            let price = config.group(&group).price.unwrap_or(0);
            state.used.add(from.age(now).0, price);
        }
    }

    /// LIVE-2: completes the usage in the checkpoint, which must already contain the groups.
    /// Removed groups are merged into one total, because a fleet may have had many.
    pub(super) fn save_usage(&self, memory: &mut Checkpoint) {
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
    pub(super) fn restore_usage(&mut self, memory: &Checkpoint) {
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
        // The totals so far, and their rates of increase per millisecond.
        let (mut time, mut time_rate) = (u128::from(self.past_usage.usage.used), 0);
        let (mut cost, mut cost_rate) = (u128::from(self.past_usage.usage.cost) * HOUR, 0);
        for (group, state) in self.groups.iter() {
            let used = state.usage_at(config, group, self.now);
            let billable = u128::from(state.tally.billable);
            let price = config.group(group).price.unwrap_or(0);
            time += u128::from(used.usage.used);
            time_rate += billable;
            cost += used.cost();
            cost_rate += billable * u128::from(price);
        }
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
pub(super) fn is_billable(config: &Config, executor: &Executor) -> bool {
    let on_node = executor.seen().is_some_and(|seen| seen.on_node);
    on_node && !executor.is_finished() && config.tracks_usage(&executor.group)
}

fn saturate_u64(number: u128) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}
