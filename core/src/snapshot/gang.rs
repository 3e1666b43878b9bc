//! GANG: groups that are of no use with fewer executors than their minimum: they let all go, and are tried again later.

use super::{Fold, groups::GroupFacts};
use crate::{
    config::{GroupConfig, Minimum},
    input::{GroupMemory, Shutdown},
    words::{Group, Moment, Span, Time, mix},
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Gang {
    /// Since when it has too few.
    pub short: Option<Moment>,
    /// All were let go, and it is tried again then.
    rests: Option<Time>,
}

impl Gang {
    /// Until when nothing is wanted of it.
    pub fn rests_until(&self, now: Time) -> Option<Time> {
        self.rests.filter(|until| *until > now)
    }

    fn lacks(&self, now: Time) -> Span {
        self.short.map_or(Span(0), |since| since.age(now))
    }

    /// LIVE-2: writes down what the next incarnation must know.
    pub fn remember(&self, now: Time, memory: &mut GroupMemory) {
        memory.lacks = self.lacks(now).0;
        memory.rests = self.rests_until(now).map_or(0, |until| until.since(now).0);
    }

    /// LIVE-2: what an earlier incarnation wrote down of that.
    pub fn recall(now: Time, memory: &GroupMemory) -> Self {
        Self {
            short: (memory.lacks > 0).then(|| Moment::from(now).before(Span(memory.lacks))),
            rests: (memory.rests > 0).then(|| now.after(Span(memory.rests))),
        }
    }
}

impl GroupFacts {
    /// Whether it is of no use for now.
    pub fn has_too_few(&self, minimum: &Minimum) -> bool {
        u64::from(self.tally.serving) < minimum.executors.min(self.target())
    }

    /// Whether all its pods wait for their turn: they keep nothing from others, and would lose their places. Those of a fallback
    /// may do so for ever, while the group's own template would find nodes.
    fn only_queues(&self, knobs: &GroupConfig) -> bool {
        let tally = &self.tally;
        let pods = tally.counting.saturating_sub(tally.sent + tally.again);
        tally.queued > 0 && tally.queued == pods && self.choices.used(knobs.fallbacks.len()) == 0
    }

    /// When all are let go, if there are no more by then.
    pub fn gives_back_at(&self, knobs: &GroupConfig, now: Time) -> Option<Time> {
        let minimum = knobs.minimum.filter(|it| self.has_too_few(it))?;
        if self.only_queues(knobs) {
            return None;
        }
        let left = minimum.within.0.saturating_sub(self.gang.lacks(now).0);
        // Where the time is over already, that is seen once more of it has passed.
        Some(now.after(Span(left.max(1)))).filter(|_| self.gang.rests_until(now).is_none())
    }
}

impl Fold<'_> {
    /// Time has passed since `before`, and all was until now as it is known. What comes and goes within a moment is so not seen:
    /// the order of events does not matter.
    pub(super) fn advance_gangs(&mut self, before: Time) {
        // What an earlier incarnation wrote down holds until the engine has spoken.
        let mut groups = self.config.every_group();
        let nobody = groups.all(|group| group.minimum.is_none())
            && self.groups.values().all(|it| it.gang == Gang::default());
        // LIVE-4: who is left to the next incarnation is as it was.
        if nobody || !self.desired_known || self.closing == Some(Shutdown::Leave) {
            return;
        }
        let goes_on = self.closing.is_none() && !self.suspended;
        // FAIL-1, COST: who is let go while nobody is made comes never back.
        let spent_out = self
            .spent_out_at(self.config)
            .is_some_and(|at| at <= self.now);
        let makes = !self.budget.halted && !spent_out;
        let groups: Vec<Group> = self.groups.keys().cloned().collect();
        for group in groups {
            if self.advance_gang(before, &group, goes_on, makes) {
                for id in self.those(|executor| executor.group == group) {
                    self.settle_fate(id);
                }
            }
        }
    }

    /// Whether the group begins or ends to rest.
    fn advance_gang(&mut self, before: Time, group: &Group, goes_on: bool, makes: bool) -> bool {
        let (now, pause) = (self.now, |within| self.pause(group, within));
        let Some(facts) = self.groups.get(group) else {
            return false;
        };
        let knobs = self.config.group(group);
        let wanted = goes_on && facts.wish.is_some();
        let minimum = knobs.minimum.filter(|_| wanted);
        let (mut gang, mut turns, mut anew) = (facts.gang, false, false);
        match (gang.rests, minimum) {
            // Whatever was written down, or set when it began, it is no longer than it may be.
            (Some(until), Some(minimum)) if until > now => {
                gang.rests = Some(until.min(now.after(minimum.within)));
            }
            (Some(_), _) => {
                gang = Gang::default();
                (turns, anew) = (true, true);
            }
            (None, Some(minimum))
                if makes && facts.has_too_few(&minimum) && !facts.only_queues(knobs) =>
            {
                let since = *gang.short.get_or_insert(before.into());
                if !self.leading.synced {
                    // Time stands still.
                    gang.short = Some(Moment::from(now).before(since.age(before)));
                } else if since.age(now) >= minimum.within {
                    // Where there is nobody, there is nothing to give back.
                    turns = facts.tally.counting > 0;
                    gang.short = Some(now.into()).filter(|_| !turns);
                    gang.rests = turns.then(|| now.after(pause(minimum.within)));
                }
            }
            (None, _) => gang.short = None,
        }
        if gang != facts.gang
            && let Some(facts) = self.groups.get_mut(group)
        {
            facts.gang = gang;
            if anew {
                facts.choices.begin_anew();
            }
            self.note_group(group);
        }
        turns
    }

    /// How long a group rests: fleets that were in each other's way are not so again.
    fn pause(&self, group: &Group, within: Span) -> Span {
        if !self.config.jitter {
            return within;
        }
        let names = self.fleet.bytes().chain(group.bytes());
        let drawn = names.fold(self.config.seed ^ self.now.0, |sum, byte| {
            mix(sum ^ u64::from(byte))
        });
        let least = within.0 / 4;
        Span(least + drawn % (within.0 - least + 1))
    }
}
