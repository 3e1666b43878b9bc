//! GROW-1, GROW-2, GROW-4, FAIL-2: what is missing is made, within what is allowed, and dealt out fairly.

use super::{Planner, Standing, claim::Supply};
use crate::{
    config::Ramp,
    output::{Action, Why},
    plan::{Decision, Unmet, WakeReason},
    snapshot::{
        groups::{HoldReason, Tally},
        record::{Executor, Write},
    },
    words::{ExecutorId, Group, ID_PART_MAX, Time},
};
use std::collections::{BTreeMap, BTreeSet};

/// What one group needs and may have.
#[derive(Clone)]
struct Need<'a> {
    standing: &'a Standing<'a>,
    /// Its place among the standings.
    place: usize,
    /// Creates to repeat.
    again: Vec<ExecutorId>,
    /// New executors still missing.
    missing: u64,
    /// New executors given so far.
    given: u64,
    /// So many of the missing come in places that the group has left for them.
    left: u64,
    /// NEXT: one of those tries a better template.
    tries: bool,
    pending_room: u64,
    batch_room: u32,
    batch_next: Option<Time>,
    /// FAIL-3: it was held for this, and is tried with one create.
    tries_one: Option<Unmet>,
    /// How many of the new executors are there only until others are let go (ROLL).
    surge: u64,
    probing: Option<Probing>,
    /// CLAIM: what its new executors use; None: nothing.
    supply: Option<Supply>,
}

/// FAIL-2: the group is in backoff.
#[derive(Clone)]
struct Probing {
    /// The probe that is under way.
    probe: Option<ExecutorId>,
    /// Another one may be asked for now.
    due: bool,
    /// When it may, where that is by time alone.
    next: Option<Time>,
}

impl<'a> Planner<'a> {
    /// Creates what is missing, as far as it may be begun, and says what is short, and why.
    pub(super) fn make_what_is_missing(&mut self) {
        let (snapshot, groups) = (self.snapshot, self.groups);
        let mut needs = Vec::new();
        for (place, standing) in groups.iter().enumerate() {
            needs.extend(self.need(place, standing));
        }
        if needs.is_empty() {
            return;
        }
        let mut room = self.room();
        self.repeat(&mut needs, &mut room);
        for need in &mut needs {
            let group = need.standing.group;
            need.supply = Supply::of(snapshot, self.config, group, room.window);
        }
        let dealt = snapshot.dealt.as_ref();
        let (asked, asked_room) = deal_without_claims(&needs, dealt, &room);
        self.plan.dealt = deal(&mut needs, dealt, &mut room);
        let (mut next, mut made) = (snapshot.next, 0);
        for mut need in needs {
            let (group, place) = (need.standing.group, need.place);
            let (template, last) = self.templates(need.standing);
            let waits = asked.get(&need.place);
            let short_of_claims = waits.map_or(0, |all| all.given.saturating_sub(need.given));
            let fleeting = need.missing == short_of_claims;
            for nth in 0..need.given {
                let claims = need.supply.as_mut().and_then(Supply::take);
                let executor = ExecutorId::new(snapshot.incarnation(), next);
                next = next.saturating_add(1);
                let action = Action::Create {
                    executor,
                    group: group.clone(),
                    template: if nth + 1 < need.given { template } else { last },
                    claims: claims.into_iter().collect(),
                };
                let lasting = (need.given + short_of_claims).saturating_sub(need.surge);
                let why = match fleeting && nth >= lasting {
                    true => Why::Roll,
                    false => Why::Grow1,
                };
                self.plan.decisions.push(Decision { action, why });
            }
            self.make_claims(need.standing, short_of_claims, &mut made);
            need.missing -= short_of_claims;
            self.lacks(place, Unmet::WaitingForClaim, short_of_claims, None);
            // Those that are not held up wait for their moment.
            let again = u64::from(need.standing.facts.tally.again);
            let waiting = again.saturating_sub(need.again.len() as u64);
            self.lacks(place, Unmet::WaitingForAnswer, waiting, None);
            let (all, room) = waits.map_or((&need, &room), |all| (all, &asked_room));
            if let Some((why, until)) = room.why_not(all) {
                // Whatever else stops it now: by then it may take what another group was to have, or repeat what needs no
                // room under a cap.
                let batch = all.batch_next.filter(|_| all.batch_room == 0);
                self.wake_at(batch, WakeReason::Ramp);
                let probe = all.probing.as_ref().and_then(|probing| probing.next);
                self.wake_at(probe, WakeReason::Probe);
                self.lacks(place, why, need.missing, until);
                let (why, until) = match &all.probing {
                    Some(probing) => (Unmet::BackingOff, probing.next),
                    None => (all.tries_one.unwrap_or(Unmet::Ramp), all.batch_next),
                };
                self.lacks(place, why, need.again.len() as u64, until);
            }
        }
    }

    /// What a group needs, where it may have anything now.
    fn need(&mut self, place: usize, standing: &'a Standing<'a>) -> Option<Need<'a>> {
        let (config, desired, now) = (self.config, self.desired, self.gate.now);
        let (facts, knobs) = (standing.facts, config.group(standing.group));
        let stopped = self.stopped.is_some() || standing.target == 0;
        let back = facts.gives_back_at(knobs, now);
        let back = back.filter(|_| self.gate.decides() && !stopped);
        self.wake_at(back, WakeReason::StartTimeout);
        let tally = &facts.tally;
        self.lacks(
            place,
            Unmet::WaitingForTermination,
            standing.waiting(),
            None,
        );
        let mut missing = standing.missing();
        let (failing, startup) = (&config.failing, &facts.startup);
        let (held_back, until) = startup.held_back(failing, now, standing.target, missing);
        self.lacks(place, Unmet::BackingOff, held_back, until);
        self.wake_at(until, WakeReason::Probe);
        missing -= held_back;
        // Who ended well needs no probe: only its own place waits.
        let (held_back, until) = facts.pace.held_back(now, missing);
        self.lacks(place, Unmet::BackingOff, held_back, until);
        self.wake_at(until, WakeReason::Probe);
        missing -= held_back;
        let again = u64::from(tally.again);
        if missing == 0 && again == 0 {
            if desired.suspended && desired.shutdown.is_none() {
                self.lacks(place, Unmet::Suspended, standing.wished, None);
            } else if let Some(until) = facts.gang.rests_until(now) {
                self.lacks(place, Unmet::BackingOff, standing.wished, Some(until));
                self.wake_at(until, WakeReason::Probe);
            }
            return None;
        }
        let held = facts.held(now);
        let by_gate = self.gate.why();
        let stopped = by_gate.or(self.stopped.map(|why| (why, None)));
        let stopped = stopped.or(held.map(|hold| (hold.why.unmet(), Some(hold.until))));
        if let Some((why, until)) = stopped {
            self.lacks(place, why, missing + again, until);
            let reason = match held {
                Some(_) => WakeReason::Quota,
                None => WakeReason::Ramp,
            };
            self.wake_at(until, reason);
            return None;
        }
        let trial = match facts.left {
            0 => None,
            _ => self.next_trial(standing),
        };
        let tries = trial.is_some_and(|(due, _)| due <= now);
        if let Some((due, _)) = trial.filter(|_| !tries && self.is_crowded()) {
            self.wake_at(due, WakeReason::Probe);
        }
        let max_pending = knobs.max_pending.unwrap_or(u64::MAX);
        let surge = standing.rolls.iter().filter(|(_, new)| new.is_none());
        let (batch_room, batch_next) = facts.batch_room(config, now);
        let tries_one = facts.tries_one().map(HoldReason::unmet);
        let one = match tries_one {
            Some(_) => 1_u32.saturating_sub(tally.sent),
            None => u32::MAX,
        };
        Some(Need {
            standing,
            place,
            again: Vec::new(),
            missing,
            given: 0,
            left: facts.left.min(missing),
            tries,
            pending_room: max_pending.saturating_sub(u64::from(tally.pending)),
            batch_room: batch_room.min(one),
            batch_next,
            tries_one,
            surge: surge.count() as u64,
            probing: startup.backoff.as_ref().map(|backoff| {
                let due = backoff.due(failing);
                Probing {
                    probe: backoff.probe,
                    due: backoff.probe.is_none() && due <= now,
                    next: Some(due).filter(|at| backoff.probe.is_none() && *at > now),
                }
            }),
            supply: None,
        })
    }

    /// So many executors are short for that reason, which may change by time alone then.
    pub(super) fn lacks(&mut self, place: usize, why: Unmet, executors: u64, until: Option<Time>) {
        if executors > 0 {
            let unfilled = self.short[place].entry(why).or_default();
            unfilled.executors += executors;
            unfilled.until = unfilled.until.or(until);
        }
    }

    /// What the fleet as a whole may still begin.
    fn room(&self) -> Room {
        let (snapshot, growing) = (self.snapshot, &self.config.growing);
        let pending = growing.max_pending.unwrap_or(u64::MAX);
        let executors = growing.max_executors.unwrap_or(u64::MAX);
        let window = match growing.ramp {
            Ramp::Governed => snapshot.governor.window,
            Ramp::Fixed { .. } => growing.max_in_flight,
        };
        let kept: u64 = self.groups.iter().map(kept_until_terminated).sum();
        let there = self.sum(|tally| tally.counting + tally.going);
        Room {
            window: window.saturating_sub(snapshot.governor.creates_in_flight),
            pending: pending.saturating_sub(self.sum(Tally::in_the_way) + kept),
            crowded: self.is_crowded(),
            executors: executors.saturating_sub(there + kept),
            ids: if snapshot.incarnation() <= ID_PART_MAX {
                (u64::from(ID_PART_MAX) + 1).saturating_sub(u64::from(snapshot.next))
            } else {
                0
            },
        }
    }

    /// Creates that are due again come first: they keep their ids, and count already.
    fn repeat(&mut self, needs: &mut [Need<'_>], room: &mut Room) {
        let (snapshot, plan) = (self.snapshot, &mut self.plan);
        if snapshot.index.create.is_empty() {
            return;
        }
        // GROW-3: one no longer wanted is not repeated.
        let deleted = |decision: &Decision| match decision.action {
            Action::Delete { executor, .. } => Some(executor),
            _ => None,
        };
        let deleted = plan.decisions.iter().filter_map(deleted);
        let withdrawn = plan.withdrawn.iter().copied();
        let unwanted: BTreeSet<ExecutorId> = withdrawn.chain(deleted).collect();
        for id in &snapshot.index.create {
            if room.window == 0 {
                break;
            }
            let Some(executor) = snapshot.executors.get(id) else {
                continue;
            };
            let mut needs = needs.iter_mut();
            let need = needs.find(|need| *need.standing.group == executor.group);
            let Some(need) = need.filter(|_| !unwanted.contains(id)) else {
                continue;
            };
            if need.batch_room == 0 || !need.may_repeat(*id, executor) {
                need.again.push(*id);
                continue;
            }
            room.window -= 1;
            need.batch_room -= 1;
            let action = Action::Create {
                executor: *id,
                group: executor.group.clone(),
                template: executor.template,
                claims: executor.claims().to_vec(),
            };
            plan.decisions.push(Decision {
                action,
                why: Why::Grow1,
            });
        }
    }
}

/// GROW-1, NEXT: how many of the places that a group has left it can fill only once their pods are gone.
fn kept_until_terminated(standing: &Standing<'_>) -> u64 {
    let left = standing.facts.left.min(standing.short());
    left.saturating_sub(standing.missing())
}

impl Need<'_> {
    /// How many of the places that the group has left are kept for it, since only their time has not come.
    fn kept(&self) -> u64 {
        match &self.probing {
            Some(probing) => self.left.min(u64::from(probing.next.is_some())),
            None if self.batch_room == 0 => self.left,
            None => 0,
        }
    }

    /// FAIL-2: in backoff, only what may be there already is repeated, and the probe; one that had no effect may be the
    /// probe.
    fn may_repeat(&mut self, id: ExecutorId, executor: &Executor) -> bool {
        let Some(probing) = &mut self.probing else {
            return true;
        };
        let unclear = matches!(executor.write, Write::Again { unclear: true, .. });
        if unclear || probing.probe == Some(id) {
            return true;
        }
        std::mem::take(&mut probing.due)
    }
}

/// What the fleet as a whole may still begin.
#[derive(Clone)]
struct Room {
    /// GROW-4: creates under way.
    window: u32,
    pending: u64,
    /// There are more than may be pending: one that gives way to another makes that no worse.
    crowded: bool,
    executors: u64,
    /// Sequences that are left to give out.
    ids: u64,
}

impl Room {
    /// Whether the group may begin one more new executor.
    fn has_for(&self, need: &Need<'_>) -> bool {
        let supply = need.supply.as_ref();
        let claimed = supply.is_none_or(|supply| supply.left() > need.given);
        need.missing > 0 && claimed && self.why_not(need).is_none()
    }

    /// The group begins one more.
    fn give(&mut self, need: &mut Need<'_>) {
        if let Some(probing) = &mut need.probing {
            probing.due = false;
        }
        need.tries = false;
        need.missing -= 1;
        need.given += 1;
        need.pending_room -= 1;
        need.batch_room -= 1;
        self.window -= 1;
        self.pending = self.pending.saturating_sub(1);
        self.executors -= 1;
        self.ids -= 1;
    }

    /// What stops the group from beginning one more, and until when.
    fn why_not(&self, need: &Need<'_>) -> Option<(Unmet, Option<Time>)> {
        if need.missing == 0 && need.again.is_empty() {
            return None;
        }
        if let Some(probing) = need.probing.as_ref().filter(|probing| !probing.due) {
            Some((Unmet::BackingOff, probing.next))
        } else if need.pending_room == 0 {
            Some((Unmet::PendingCap, None))
        } else if self.pending == 0 && !(self.crowded && need.tries) {
            Some((Unmet::FleetPendingCap, None))
        } else if self.executors == 0 || self.ids == 0 {
            Some((Unmet::MaxExecutors, None))
        } else if need.batch_room == 0 {
            Some((need.tries_one.unwrap_or(Unmet::Ramp), need.batch_next))
        } else if self.window == 0 {
            Some((Unmet::Ramp, None))
        } else {
            None
        }
    }
}

/// CLAIM: what would be dealt, were there a claim for everyone, to the groups that lack claims, by their place; and the room that
/// would be left. So many claims may be made, and what stops more of them is not that there are none. Places are not kept for
/// those that wait for one.
fn deal_without_claims<'a>(
    needs: &[Need<'a>],
    dealt: Option<&Group>,
    room: &Room,
) -> (BTreeMap<usize, Need<'a>>, Room) {
    let lacks = |need: &Need<'_>| {
        let supply = need.supply.as_ref();
        supply.is_some_and(|supply| supply.lacks(need.missing))
    };
    let mut room = room.clone();
    let mut all = match needs.iter().any(lacks) {
        true => needs.to_vec(),
        false => Vec::new(),
    };
    for need in &mut all {
        need.supply = None;
    }
    deal(&mut all, dealt, &mut room);
    let lacking = all.into_iter().zip(needs).filter(|(_, need)| lacks(need));
    (lacking.map(|(all, _)| (all.place, all)).collect(), room)
}

/// GROW-2: what is scarce is dealt out one at a time, in rounds over the groups by name that go on where the last one
/// ended; the group that was dealt the last. Places that groups have left for others of their own are no part of that.
fn deal(needs: &mut [Need<'_>], dealt: Option<&Group>, room: &mut Room) -> Option<Group> {
    let mut kept = 0;
    for need in needs.iter_mut() {
        while need.left > 0 && room.has_for(need) {
            room.give(need);
            need.left -= 1;
        }
        kept += need.kept();
    }
    room.pending = room.pending.saturating_sub(kept);
    room.executors = room.executors.saturating_sub(kept);
    let first = needs.partition_point(|need| Some(need.standing.group) <= dealt);
    let mut last = None;
    loop {
        let mut more = false;
        for at in (first..needs.len()).chain(0..first) {
            let need = &mut needs[at];
            if room.has_for(need) {
                more = true;
                room.give(need);
                last = Some(at);
            }
        }
        if !more {
            return last.map(|at| needs[at].standing.group.clone());
        }
    }
}
