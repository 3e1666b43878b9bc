//! Selects the groups that a controller's next plan has to visit, so that an input costs the same
//! however many other groups exist.
//!
//! A settled plan leaves nothing to do for a group. That stays true until the group changes, a
//! wake-up that it has requested is due, or the fleet's [`Context`] changes. The exceptions are the
//! groups that compete for something that the fleet shares. Those that only wait for a create are
//! visited when it can be their turn, and the others are always visited.
//!
//! A plan for the selected groups makes the same decisions as a plan for all of them.

use super::{GroupSummary, Planner};
use crate::{
    input::Shutdown,
    plan::{Reason, WakeReason},
    rules::gang::Gang,
    snapshot::{GroupSet, iter_sparse, set_membership},
    types::{Group, Time},
};
use im::{OrdMap, OrdSet};
use std::{
    collections::BTreeSet,
    ops::Bound::{Excluded, Included, Unbounded},
};

/// What keeps a group from creating executors.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) enum Growth {
    /// It needs none now, or the context forbids all creates.
    #[default]
    None,
    /// It waits only for its turn in the round-robin allocation (GROW-2).
    Plain,
    /// It has limits of its own.
    Limited,
}

/// What a plan has found out about one group.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Visit {
    pub growth: Growth,
    /// The earliest wake-up that the steps have requested for this group.
    pub wake: Option<(Time, WakeReason)>,
}

/// The fleet-wide values that the planning of any group may depend on.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Context {
    blocked: Option<(Reason, Option<Time>)>,
    stopped: Option<Reason>,
    halted: bool,
    leader_since: Time,
    shutdown: Option<Shutdown>,
    suspended: bool,
    asleep: bool,
    /// Whether creates take plain turns: no quota has refused one, and no orphan can block one.
    has_plain_turns: bool,
}

impl Context {
    fn of(planner: &Planner<'_>) -> Self {
        let snapshot = planner.snapshot;
        Self {
            blocked: planner.gate.blocking_reason(),
            stopped: planner.stopped,
            halted: snapshot.is_halted(),
            leader_since: snapshot.leadership.since,
            shutdown: planner.desired.shutdown,
            suspended: planner.desired.suspended,
            asleep: snapshot.is_asleep(),
            has_plain_turns: !snapshot.has_group_in(GroupSet::Slowed)
                && snapshot.orphans.is_empty(),
        }
    }
}

/// When a group has to be visited again, even if it does not change.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Entry {
    is_always_due: bool,
    is_waiting: bool,
    lacks_first_create: bool,
    first_turn_end: Option<Time>,
    wake: Option<(Time, WakeReason)>,
}

/// The outcome of the last settled plan for each group.
#[derive(Clone, Debug, Default)]
pub(crate) struct Agenda {
    /// The context of that plan, or `None` if all groups have to be visited.
    context: Option<Context>,
    /// Whether any group has `consolidate`, which makes each removal depend on all groups (SHRINK-2).
    consolidates: bool,
    /// Which of the fleet's limits on creates that plan has exhausted.
    exhausted: [bool; 3],
    entries: OrdMap<Group, Entry>,
    always_due: OrdSet<Group>,
    /// The groups with [`Growth::Plain`].
    waiting: OrdSet<Group>,
    /// The waiting groups that may create while others wait for a first executor.
    lacking_first_create: OrdSet<Group>,
    first_turns: OrdSet<(Time, Group)>,
    wakes: OrdSet<(Time, WakeReason, Group)>,
}

impl Agenda {
    /// Returns the groups that a plan has to visit in addition to the `changed` ones, or `None` for
    /// all groups. `planner` has no groups yet.
    pub(super) fn select(
        &self,
        planner: &Planner<'_>,
        changed: &BTreeSet<Group>,
    ) -> Option<BTreeSet<Group>> {
        if self.context != Some(Context::of(planner)) {
            return None;
        }
        let (now, mut groups) = (planner.gate.now, changed.clone());
        groups.extend(iter_sparse(&self.always_due).cloned());
        let due = iter_sparse(&self.wakes).take_while(|(at, ..)| *at <= now);
        groups.extend(due.map(|(.., group)| group.clone()));
        if !self.waiting.is_empty() {
            // One more group than can be served shows which limit holds back the rest.
            let creates = usize::try_from(planner.max_creates()).unwrap_or(usize::MAX);
            let last = planner.snapshot.last_allocated_group.as_ref();
            let turns = [(&self.waiting, 1), (&self.lacking_first_create, 0)].map(|(set, more)| {
                let next = in_turn(set, last).filter(|group| !groups.contains(*group));
                Vec::from_iter(next.take(creates.saturating_add(more)).cloned())
            });
            groups.extend(turns.into_iter().flatten());
        }
        if !self.first_turns.is_empty() {
            // These groups all delay the others alike. It takes two, because each delays the other.
            let later = (
                Included((now.after(crate::Span(1)), Group::default())),
                Unbounded,
            );
            let next = self.first_turns.range(later).map(|(_, group)| group);
            let next = Vec::from_iter(next.filter(|it| !groups.contains(*it)).take(2).cloned());
            groups.extend(next);
        }
        Some(groups)
    }

    /// Returns the waiting groups whose status is outdated, because another limit holds them back
    /// than in the last settled plan.
    pub(super) fn outdated_by(&self, planner: &Planner<'_>) -> impl Iterator<Item = &Group> {
        let is_outdated = planner.exhausted != self.exhausted;
        iter_sparse(&self.waiting).take_while(move |_| is_outdated)
    }

    /// Records the outcome of a settled plan that has visited `groups`.
    pub(super) fn record(&mut self, planner: &Planner<'_>, groups: &BTreeSet<Group>, all: bool) {
        let context = Context::of(planner);
        if all {
            *self = Self {
                context: Some(context),
                consolidates: planner.config.every_group().any(|it| it.consolidate),
                ..Self::default()
            };
        }
        self.exhausted = planner.exhausted;
        let mut summaries = planner.groups.iter().peekable();
        for group in groups {
            let entry = match summaries.next_if(|summary| summary.group == group) {
                Some(summary) => self.entry_for(planner, context, summary),
                // FAIL-2: the backoff of a removed group ends with the fleet's failures.
                None => Entry {
                    is_always_due: (planner.snapshot.groups)
                        .matches(group, |state| state.startup.backoff.is_some()),
                    ..Entry::default()
                },
            };
            self.set(group, entry);
        }
    }

    fn entry_for(
        &self,
        planner: &Planner<'_>,
        context: Context,
        summary: &GroupSummary<'_>,
    ) -> Entry {
        let (config, visit) = (planner.config, planner.visits[summary.index]);
        let (state, group_config) = (summary.state, config.group(summary.group));
        let tally = &state.tally;
        let competes_for_creates = visit.growth == Growth::Limited
            || state.reserved_slots > 0
            || state.slow_start.is_some()
            || !context.has_plain_turns
                && (visit.growth == Growth::Plain || tally.create_in_flight > 0);
        let competes_for_deletes = (summary.excess() > 0 || tally.displaced > 0)
            && (planner.slots <= config.growing.max_in_flight / 2
                || config.shrinking.max_deletes.is_some()
                || group_config.claims.is_some());
        let has_removals = summary.excess() > 0 || !planner.has_nothing_to_roll(summary);
        // NEXT: whether a probe needs room depends on the whole fleet's counts.
        let may_need_probe = !group_config.fallbacks.is_empty()
            && (tally.healthy < tally.counting || state.startup.backoff.is_some());
        if competes_for_creates
            || competes_for_deletes
            || self.consolidates && has_removals
            || may_need_probe
            || state.gang != Gang::default()
            || state.spec.is_none() && state.startup.backoff.is_some()
        {
            return Entry {
                is_always_due: true,
                ..Entry::default()
            };
        }
        let is_waiting = visit.growth == Growth::Plain;
        Entry {
            is_always_due: false,
            is_waiting,
            lacks_first_create: is_waiting && summary.lacks_first_create(),
            first_turn_end: summary.first_turn_end(),
            wake: visit.wake,
        }
    }

    fn set(&mut self, group: &Group, entry: Entry) {
        let before = self.entries.get(group).copied().unwrap_or_default();
        if before == entry {
            return;
        }
        for (entry, is_present) in [(before, false), (entry, true)] {
            for (set, applies) in [
                (&mut self.always_due, entry.is_always_due),
                (&mut self.waiting, entry.is_waiting),
                (&mut self.lacking_first_create, entry.lacks_first_create),
            ] {
                if applies {
                    set_membership(set, group.clone(), is_present);
                }
            }
            if let Some(at) = entry.first_turn_end {
                set_membership(&mut self.first_turns, (at, group.clone()), is_present);
            }
            if let Some((at, reason)) = entry.wake {
                set_membership(&mut self.wakes, (at, reason, group.clone()), is_present);
            }
        }
        match entry == Entry::default() {
            true => self.entries.remove(group),
            false => self.entries.insert(group.clone(), entry),
        };
    }

    /// Returns the earliest wake-up that a group has requested.
    pub(super) fn next_wake(&self) -> Option<(Time, WakeReason)> {
        self.wakes.get_min().map(|(at, reason, _)| (*at, *reason))
    }
}

/// GROW-2: returns the groups in the order of their turns, which begin after `last`.
fn in_turn<'a>(
    groups: &'a OrdSet<Group>,
    last: Option<&'a Group>,
) -> impl Iterator<Item = &'a Group> {
    let later = groups.range::<_, Group>((last.map_or(Unbounded, Excluded), Unbounded));
    later.chain(groups.iter().take_while(move |group| Some(*group) <= last))
}
