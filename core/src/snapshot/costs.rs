//! COST: whether anybody works, since when nobody does, and what executors have used up so far.

use super::{
    Snapshot,
    groups::{GroupState, Tally},
    record::{EngineState, Executor, Lifecycle},
};
use crate::{
    config::{AtRest, Config, EngineMode},
    input::{DesiredChange, Memory, Usage},
    types::{ExecutorId, Group, Moment, Span, Time},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Prices are for so many milliseconds.
const HOUR: u128 = 3_600_000;

/// Whether a fleet rests, and what became of it for that.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdleState {
    /// Since when nobody has had work, nor was waited for.
    pub since: Option<Time>,
    /// It is suspended for that, and not by the engine.
    pub asleep: bool,
    /// An earlier incarnation left it asleep, with these targets: whether it sleeps on, that depends on what is wanted first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "left")]
    pub saved_targets: Option<BTreeMap<Group, u64>>,
}

/// What a group's executors have used up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UsageMeter {
    /// Up to `at`.
    pub usage: Usage,
    /// What comes to less than a millionth, in [`HOUR`]ths of it.
    #[serde(rename = "part")]
    remainder: u64,
    at: Time,
}

/// What earlier incarnations have counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PastUsage {
    /// What was used up in groups that were gone by then.
    usage: Usage,
    /// They have counted up to here. None: nobody has.
    until: Option<Moment>,
}

/// What executors have used up (COST).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Spent {
    /// For how long they have held a place on a node, all together.
    pub time: Span,
    /// What that has cost, in millionths; None: there is no price.
    pub cost: Option<u64>,
}

impl Spent {
    /// Both together.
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
    /// Nothing, up to now.
    pub fn starting_at(now: Time) -> Self {
        Self {
            at: now,
            ..Self::default()
        }
    }

    /// So many milliseconds more, at that price.
    fn add(&mut self, time: u64, price: u64) {
        let cost = u128::from(time) * u128::from(price) + u128::from(self.remainder);
        self.remainder = saturate_u64(cost % HOUR);
        self.usage.add(Usage {
            used: time,
            cost: saturate_u64(cost / HOUR),
        });
    }

    /// In [`HOUR`]ths of a millionth.
    fn cost(&self) -> u128 {
        u128::from(self.usage.cost) * HOUR + u128::from(self.remainder)
    }
}

impl GroupState {
    /// Its executors have held their places until now, by these knobs.
    pub fn accrue_usage(&mut self, config: &Config, group: &str, now: Time) {
        if config.tracks_usage(group) {
            self.used = self.usage_at(config, group, now);
        }
    }

    /// What its executors have used up until now.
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
    /// COST: whether it is counted how long executors of that group hold their places.
    pub(crate) fn tracks_usage(&self, group: &str) -> bool {
        let costs = &self.costs;
        costs.max_time.is_some() || costs.max_cost.is_some() || self.group(group).price.is_some()
    }
}

/// Whether it has work, or says that it has none; None: neither counts.
pub(super) fn is_busy(config: &Config, executor: &Executor) -> Option<bool> {
    config.costs.max_idle?;
    if !matches!(
        executor.lifecycle,
        Lifecycle::Wanted | Lifecycle::Draining { .. }
    ) {
        return None;
    }
    match (config.engine, &executor.engine) {
        // Nobody says what it does.
        (EngineMode::None, _) => executor.is_running().then_some(true),
        (_, EngineState::Registered { idle, .. }) => Some(idle.is_none()),
        // It had registered with the engine before: what it does is not known until it does so again.
        (_, EngineState::Unknown) => (executor.adopted && executor.is_running()).then_some(true),
    }
}

impl Snapshot {
    /// Whether the fleet is suspended since nobody had work (COST), and not by the engine.
    #[must_use]
    pub fn is_asleep(&self) -> bool {
        self.idle_state.asleep
    }

    /// What is wanted by now, where that is somebody.
    fn targets(&self) -> impl Iterator<Item = (&Group, u64)> {
        let groups = self.groups.iter();
        let targets = groups.map(|(group, state)| (group, state.target()));
        targets.filter(|(_, target)| *target > 0)
    }

    /// LIVE-2: that it sleeps is written down with what was wanted.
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

    /// Whether the engine, now that it has spoken, wants nobody but whom the fleet was left asleep with by an earlier incarnation;
    /// None: it was not, or that was asked before.
    fn take_targets_unchanged(&mut self) -> Option<bool> {
        let saved_targets = self
            .idle_state
            .saved_targets
            .take_if(|_| self.desired_known)?;
        let mut targets = self.targets();
        Some(targets.all(|(group, target)| saved_targets.get(group) == Some(&target)))
    }

    /// How many executors there are that are counted so, over all groups.
    fn sum(&self, counter: fn(&Tally) -> u32) -> u64 {
        let groups = self.groups.values();
        groups.map(|state| u64::from(counter(&state.tally))).sum()
    }

    /// Sees whether the fleet rests. Who is on its way was asked for; but where others of its group are idle, nothing waits for it.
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

    /// When the fleet has rested for long enough; None: it does not, or nothing would come of it.
    pub(crate) fn idle_deadline(&self, config: &Config) -> Option<Time> {
        let costs = &config.costs;
        let (since, span) = self.idle_state.since.zip(costs.max_idle)?;
        // A fleet without executors has nobody to let go.
        let ends = matches!(costs.on_max_idle, AtRest::End(_));
        let has_effect = ends || self.sum(|tally| tally.idle) > 0;
        (has_effect && self.is_acting()).then(|| since.after(span))
    }

    /// What is to become of it by now.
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
            && config.costs.on_max_idle == AtRest::Suspend
        {
            return Some(suspend(true));
        }
        self.idle_deadline(config).filter(|at| *at <= self.now)?;
        Some(match config.costs.on_max_idle {
            AtRest::Suspend => suspend(true),
            AtRest::End(mode) => DesiredChange {
                shutdown: Some(mode),
                ..DesiredChange::default()
            },
        })
    }

    /// The knobs are about to be others: what was used up by these stays so.
    pub(super) fn accrue_usage(&mut self, config: &Config) {
        let now = self.now;
        self.change_groups(|group, state| state.accrue_usage(config, group, now));
    }

    /// An executor of an earlier incarnation was taken in: what nobody has counted of it is made up for.
    pub(super) fn accrue_adopted_usage(&mut self, config: &Config, id: ExecutorId) {
        let now = self.now;
        let executor = self.executors.get(&id);
        let Some(executor) = executor.filter(|executor| is_billable(config, executor)) else {
            return;
        };
        let (group, created_at) = (executor.group.clone(), executor.created_at());
        if let (Some(state), Some(created_at)) = (self.groups.get_mut(&group), created_at) {
            let from = self
                .past_usage
                .until
                .map_or(created_at, |until| until.max(created_at));
            let price = config.group(&group).price.unwrap_or(0);
            state.used.add(from.age(now).0, price);
        }
    }

    /// LIVE-2: writes down what was used up; `memory` has the groups. Those that are gone are one sum: a fleet may have had many.
    pub(super) fn save_usage(&self, memory: &mut Memory) {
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

    /// LIVE-2: what an earlier incarnation wrote down of that.
    pub(super) fn restore_usage(&mut self, memory: &Memory) {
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

    /// What executors had used up, when this controller began, of groups that were gone by then (COST).
    #[must_use]
    pub fn spent_before(&self) -> Spent {
        let Usage { used, cost } = self.past_usage.usage;
        Spent {
            time: Span(used),
            cost: (cost > 0).then_some(cost),
        }
    }

    /// What each group's executors have used up until `now` (COST); only of those where that is counted.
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

    /// When the fleet's executors will have used up what they may, where as many go on as there are now; now or earlier: they
    /// have, and no more are made. None: never.
    #[must_use]
    pub fn spent_out_at(&self, config: &Config) -> Option<Time> {
        let costs = &config.costs;
        if costs.max_time.is_none() && costs.max_cost.is_none() {
            return None;
        }
        // What was used, and how much more is each millisecond.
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
        // In how many milliseconds it is as much as that.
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
        let first = until_time_limit.into_iter().chain(until_cost_limit).min()?;
        Some(self.now.after(Span(saturate_u64(first))))
    }
}

/// Whether an executor holds a place on a node, where that is counted.
pub(super) fn is_billable(config: &Config, executor: &Executor) -> bool {
    let on_node = executor.seen().is_some_and(|seen| seen.on_node);
    on_node && !executor.is_finished() && config.tracks_usage(&executor.group)
}

fn saturate_u64(number: u128) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}
