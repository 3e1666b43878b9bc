//! COST: detects an idle fleet, suspends it or shuts it down, and resumes it when a target changes.

use crate::{
    config::{Config, EngineMode, IdlePolicy},
    controller::Controller,
    input::DesiredChange,
    plan::WakeReason,
    snapshot::{EngineState, Executor, GroupSet, Lifecycle, Snapshot, Tally},
    types::{Group, Time},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

impl Controller {
    /// Adds a resume to `change` if the fleet is suspended as idle and the change asks for
    /// executors.
    pub(crate) fn resume_if_needed(&self, change: &mut DesiredChange) {
        if self.snapshot.is_asleep() && change.suspend.is_none() && self.has_new_target(change) {
            change.suspend = Some(false);
        }
    }

    /// Returns whether `change` sets a new nonzero target. Unchanged targets do not count, because
    /// an engine may resend its desired state.
    fn has_new_target(&self, change: &DesiredChange) -> bool {
        let before = |group| Some(self.desired.groups.get(group)?.target);
        let mut specs = change.whole.iter().flatten().chain(&change.groups);
        specs.any(|(group, spec)| spec.target > 0 && before(group) != Some(spec.target))
    }

    /// Checks the idle timeout, and applies the resulting suspend, resume or shutdown as if the
    /// engine had requested it.
    pub(crate) fn run_idle_check(&mut self, at: Time) {
        self.snapshot.update_idle_timer(&self.config);
        let Some(change) = self.snapshot.idle_transition(&self.config) else {
            return;
        };
        let asleep = change.suspend == Some(true);
        self.apply_own_change(at, change);
        self.snapshot.idle_state.asleep = asleep;
        self.snapshot.update_idle_timer(&self.config);
    }

    pub(crate) fn idle_wake(&self) -> Option<(Time, WakeReason)> {
        let at = self.snapshot.idle_deadline(&self.config)?;
        Some((at, WakeReason::Idle))
    }
}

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
    pub(crate) fn suspended_targets(&self) -> Option<BTreeMap<Group, u64>> {
        let targets = self.targets().map(|(group, it)| (group.clone(), it));
        match self.idle_state.asleep {
            true => Some(targets.collect()),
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
    pub(crate) fn sum(&self, counter: fn(&Tally) -> u32) -> u64 {
        counter(&self.lookup.total).into()
    }

    /// Starts or resets the idle timer. A starting executor keeps the fleet from being idle, unless
    /// its group already has idle executors.
    fn update_idle_timer(&mut self, config: &Config) {
        if config.costs.max_idle.is_none() {
            (self.idle_state.since, self.idle_state.saved_targets) = (None, None);
            return;
        }
        let fleet_active = self.desired_known && !self.suspended && self.shutdown.is_none();
        let waited_for = match self.sum(|tally| tally.idle) {
            0 => self.has_group_in(GroupSet::Wanted),
            _ => self.has_group_in(GroupSet::NoneIdle),
        };
        let is_idle = fleet_active && self.sum(|tally| tally.busy) == 0 && !waited_for;
        self.idle_state.since = is_idle.then(|| self.idle_state.since.unwrap_or(self.now));
    }

    /// Returns when the fleet will have been idle for `max_idle`, or `None` if it is not idle or
    /// the timeout would have no effect.
    fn idle_deadline(&self, config: &Config) -> Option<Time> {
        let costs = &config.costs;
        let (since, span) = self.idle_state.since.zip(costs.max_idle)?;
        // Suspending a fleet without idle executors would release nothing.
        let ends = matches!(costs.on_max_idle, IdlePolicy::End(_));
        let has_effect = ends || self.sum(|tally| tally.idle) > 0;
        (has_effect && self.is_acting()).then(|| since.after(span))
    }

    /// Returns the change to the desired state that `max_idle` calls for now: suspend, resume or
    /// shut down.
    fn idle_transition(&mut self, config: &Config) -> Option<DesiredChange> {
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
}

/// Returns whether the executor is busy (`true`) or idle (`false`), or `None` if it plays no part
/// in idle detection.
pub(crate) fn is_busy(config: &Config, executor: &Executor) -> Option<bool> {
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
