//! GANG: groups that are of no use with fewer executors than their minimum: they let all go, and are tried again later.

use super::{Reducer, groups::GroupState};
use crate::{
    config::{GroupConfig, Minimum},
    input::{GroupMemory, Shutdown},
    types::{Group, Moment, Span, Time, mix},
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Gang {
    /// Since when it has too few.
    #[serde(rename = "short")]
    pub below_minimum_since: Option<Moment>,
    /// All were let go, and it is tried again then.
    #[serde(rename = "rests")]
    cooldown_end: Option<Time>,
}

impl Gang {
    /// Until when nothing is wanted of it.
    pub fn cooldown_until(&self, now: Time) -> Option<Time> {
        self.cooldown_end.filter(|until| *until > now)
    }

    fn time_below_minimum(&self, now: Time) -> Span {
        self.below_minimum_since
            .map_or(Span(0), |since| since.age(now))
    }

    /// LIVE-2: writes down what the next incarnation must know.
    pub fn save(&self, now: Time, memory: &mut GroupMemory) {
        memory.lacks = self.time_below_minimum(now).0;
        memory.rests = self
            .cooldown_until(now)
            .map_or(0, |until| until.since(now).0);
    }

    /// LIVE-2: what an earlier incarnation wrote down of that.
    pub fn restore(now: Time, memory: &GroupMemory) -> Self {
        Self {
            below_minimum_since: (memory.lacks > 0)
                .then(|| Moment::from(now).before(Span(memory.lacks))),
            cooldown_end: (memory.rests > 0).then(|| now.after(Span(memory.rests))),
        }
    }
}

impl GroupState {
    /// Whether it is of no use for now.
    pub fn has_too_few(&self, minimum: &Minimum) -> bool {
        u64::from(self.tally.ready) < minimum.executors.min(self.target())
    }

    /// Whether all its pods wait for their turn: they keep nothing from others, and would lose their places. Those of a fallback
    /// may do so for ever, while the group's own template would find nodes.
    fn is_only_queued(&self, group_config: &GroupConfig) -> bool {
        let tally = &self.tally;
        let pods = tally
            .counting
            .saturating_sub(tally.create_in_flight + tally.create_retrying);
        tally.queued > 0
            && tally.queued == pods
            && self.templates.active_index(group_config.fallbacks.len()) == 0
    }

    /// When all are let go, if there are no more by then.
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
        // Where the time is over already, that is seen once more of it has passed.
        Some(now.after(Span(remaining.max(1)))).filter(|_| self.gang.cooldown_until(now).is_none())
    }
}

impl Reducer<'_> {
    /// Time has passed since `before`, and all was until now as it is known. What comes and goes within a moment is so not seen:
    /// the order of events does not matter.
    pub(super) fn advance_gangs(&mut self, before: Time) {
        // What an earlier incarnation wrote down holds until the engine has spoken.
        let mut groups = self.config.every_group();
        let no_gangs = groups.all(|group| group.minimum.is_none())
            && self
                .groups
                .values()
                .all(|state| state.gang == Gang::default());
        // LIVE-4: who is left to the next incarnation is as it was.
        if no_gangs || !self.desired_known || self.shutdown == Some(Shutdown::Leave) {
            return;
        }
        let fleet_active = self.shutdown.is_none() && !self.suspended;
        // FAIL-1, COST: who is let go while nobody is made comes never back.
        let budget_exhausted = self
            .spent_out_at(self.config)
            .is_some_and(|at| at <= self.now);
        let can_create = !self.budget.halted && !budget_exhausted;
        let groups: Vec<Group> = self.groups.keys().cloned().collect();
        for group in groups {
            if self.advance_gang(before, &group, fleet_active, can_create) {
                for id in self.ids_where(|executor| executor.group == group) {
                    self.sync_lifecycle(id);
                }
            }
        }
    }

    /// Whether the group begins or ends to rest.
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
            // Whatever was written down, or set when it began, it is no longer than it may be.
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
                    // Time stands still.
                    gang.below_minimum_since = Some(Moment::from(now).before(since.age(before)));
                } else if since.age(now) >= minimum.within {
                    // Where there is nobody, there is nothing to give back.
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

    /// How long a group rests: fleets that were in each other's way are not so again.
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
