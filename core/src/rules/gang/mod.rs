//! GANG: a group that stays below its `minimum` releases all its executors and tries again after a
//! cooldown.

use crate::{
    config::{GangSize, GroupConfig},
    input::{GroupCheckpoint, Shutdown},
    plan::WakeReason,
    reconcile::{GroupSummary, Planner},
    snapshot::{GroupSet, GroupState, Reducer, keys_where},
    types::{Group, Moment, Span, Time, mix},
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Gang {
    /// When the group dropped below its minimum.
    #[serde(rename = "short")]
    pub below_minimum_since: Option<Moment>,
    /// The end of the cooldown that follows the release of all executors.
    #[serde(rename = "rests")]
    cooldown_end: Option<Time>,
}

impl Gang {
    /// Returns the end of the cooldown, if it is active. The group's target is 0 until then.
    pub fn cooldown_until(&self, now: Time) -> Option<Time> {
        self.cooldown_end.filter(|until| *until > now)
    }

    fn time_below_minimum(&self, now: Time) -> Span {
        self.below_minimum_since
            .map_or(Span(0), |since| since.age(now))
    }

    /// LIVE-2: saves the timers in the checkpoint for the next incarnation.
    pub fn save(&self, now: Time, memory: &mut GroupCheckpoint) {
        memory.lacks = self.time_below_minimum(now).0;
        memory.rests = self
            .cooldown_until(now)
            .map_or(0, |until| until.since(now).0);
    }

    /// LIVE-2: restores the timers from an earlier incarnation's checkpoint.
    pub fn restore(now: Time, memory: &GroupCheckpoint) -> Self {
        Self {
            below_minimum_since: (memory.lacks > 0)
                .then(|| Moment::from(now).before(Span(memory.lacks))),
            cooldown_end: (memory.rests > 0).then(|| now.after(Span(memory.rests))),
        }
    }
}

impl GroupState {
    /// Returns whether fewer executors are ready than the minimum, or than the target if that is
    /// lower.
    pub fn has_too_few(&self, minimum: &GangSize) -> bool {
        u64::from(self.tally.ready) < minimum.executors.min(self.target())
    }

    /// Returns whether all of the group's pods are queued and it uses its own template. Queued pods
    /// hold no resources, and releasing them would forfeit their positions in the queue. Fallbacks
    /// are excluded, because their pods could stay queued forever while the group's own template
    /// would find nodes.
    fn is_only_queued(&self, group_config: &GroupConfig) -> bool {
        let tally = &self.tally;
        let pods = tally
            .counting
            .saturating_sub(tally.create_in_flight + tally.create_retrying);
        tally.queued > 0
            && tally.queued == pods
            && self.templates.active_index(group_config.fallbacks.len()) == 0
    }

    /// Returns when all executors will be released unless the group reaches its minimum first.
    pub fn release_at(&self, group_config: &GroupConfig, now: Time) -> Option<Time> {
        let minimum = group_config
            .minimum
            .filter(|minimum| self.has_too_few(minimum))?;
        if self.is_only_queued(group_config) {
            return None;
        }
        let remaining = minimum
            .within
            .0
            .saturating_sub(self.gang.time_below_minimum(now).0);
        // An expired timeout is only detected when the clock advances, so wake up at least 1 ms
        // from now.
        Some(now.after(Span(remaining.max(1)))).filter(|_| self.gang.cooldown_until(now).is_none())
    }
}

impl Reducer<'_> {
    /// Advances the gang timers from `before` to now, assuming that the current state held
    /// throughout that interval. Changes that cancel out within one instant are therefore not seen,
    /// so the order of simultaneous events does not matter.
    pub(crate) fn advance_gangs(&mut self, before: Time) {
        let config = self.config;
        self.refresh_lookup(config);
        let no_gangs = !self.has_group_in(GroupSet::Gang);
        // Restored timers stay unchanged until the engine has sent its desired state.
        // LIVE-4: `shutdown: leave` hands the executors to the next incarnation unchanged.
        if no_gangs || !self.desired_known || self.shutdown == Some(Shutdown::Leave) {
            return;
        }
        let fleet_active = self.shutdown.is_none() && !self.suspended;
        // FAIL-1, COST: do not release a gang while creates are stopped, because its executors
        // would never be replaced.
        let budget_exhausted = self
            .spent_out_at(self.config)
            .is_some_and(|at| at <= self.now);
        let can_create = !self.budget.forbids_creates(self.config) && !budget_exhausted;
        for group in keys_where(self.groups_in(GroupSet::Gang), |_, _| true) {
            if self.advance_gang(before, &group, fleet_active, can_create) {
                for id in self.member_ids(&group) {
                    self.sync_lifecycle(id);
                }
            }
        }
    }

    /// Advances one group's gang timers. Returns whether its cooldown started or ended.
    fn advance_gang(
        &mut self,
        before: Time,
        group: &Group,
        fleet_active: bool,
        can_create: bool,
    ) -> bool {
        let (now, cooldown_length) = (self.now, |timeout| self.cooldown_length(group, timeout));
        let Some(state) = self.groups.get(group) else {
            return false;
        };
        let group_config = self.config.group(group);
        let wanted = fleet_active && state.spec.is_some();
        let minimum = group_config.minimum.filter(|_| wanted);
        let (mut gang, mut cooldown_changed, mut reset_templates) = (state.gang, false, false);
        match (gang.cooldown_end, minimum) {
            // Cap the cooldown at the current `minimum_timeout`, even if it was restored from a
            // checkpoint or began under another config.
            (Some(until), Some(minimum)) if until > now => {
                gang.cooldown_end = Some(until.min(now.after(minimum.within)));
            }
            (Some(_), _) => {
                gang = Gang::default();
                (cooldown_changed, reset_templates) = (true, true);
            }
            (None, Some(minimum))
                if can_create
                    && state.has_too_few(&minimum)
                    && !state.is_only_queued(group_config) =>
            {
                let since = *gang.below_minimum_since.get_or_insert(before.into());
                if !self.leadership.synced {
                    // Pause the timer while the controller does not hold the lease or has not
                    // listed pods yet.
                    gang.below_minimum_since = Some(Moment::from(now).before(since.age(before)));
                } else if since.age(now) >= minimum.within {
                    // A group without executors has nothing to release, so only its timer restarts.
                    cooldown_changed = state.tally.counting > 0;
                    gang.below_minimum_since = Some(now.into()).filter(|_| !cooldown_changed);
                    gang.cooldown_end =
                        cooldown_changed.then(|| now.after(cooldown_length(minimum.within)));
                }
            }
            (None, _) => gang.below_minimum_since = None,
        }
        if gang != state.gang
            && let Some(state) = self.groups.get_mut(group)
        {
            state.gang = gang;
            if reset_templates {
                state.templates.reset();
            }
            self.refresh_group(group);
        }
        cooldown_changed
    }

    /// Returns the length of a cooldown. It is randomized so that fleets that blocked each other do
    /// not retry at the same time.
    fn cooldown_length(&self, group: &Group, timeout: Span) -> Span {
        if !self.config.jitter {
            return timeout;
        }
        let names = self.fleet.bytes().chain(group.bytes());
        let random = names.fold(self.config.seed ^ self.now.0, |sum, byte| {
            mix(sum ^ u64::from(byte))
        });
        let shortest = timeout.0 / 4;
        Span(shortest + random % (timeout.0 - shortest + 1))
    }
}

impl<'a> Planner<'a> {
    /// GANG: requests a wake-up for the time at which a group below its minimum is released.
    pub(crate) fn wake_for_gang_release(&mut self, summary: &GroupSummary<'_>) {
        if self.gate.is_open() && self.stopped.is_none() && summary.target > 0 {
            let group_config = self.config.group(summary.group);
            let release_at = summary.state.release_at(group_config, self.gate.now);
            self.wake_at(release_at, WakeReason::StartTimeout);
        }
    }
}
