//! Indices that let a step find its groups and executors without scanning the fleet.
//!
//! Unlike the `index`, these may depend on several records at once. They are therefore refreshed
//! after an update, from the list of records that it has touched. Flight records omit them.

use super::{Executor, FleetState, GroupState, Records, Snapshot, Tally, set_membership};
use crate::{
    config::Config,
    rules::{cost::UsageLine, gang::Gang, roll::index::RollIndex, service::index::ServiceIndex},
    types::{ExecutorId, Group},
};
use im::OrdSet;
use std::{borrow::Cow, collections::BTreeSet, mem};

/// A property by which groups are indexed.
#[derive(Clone, Copy)]
pub(crate) enum GroupSet {
    /// The target is above 0.
    Wanted,
    /// COST: the group is wanted and has executors, none of which is idle.
    NoneIdle,
    /// GROW-6: executors wait in a scheduling queue.
    Queued,
    /// FAIL-3: a quota or the namespace has slowed the group's creates down.
    Slowed,
    /// GANG: a timer is running, or is about to start.
    Gang,
    /// NEXT: new executors are created from a fallback.
    OnFallback,
    /// SHRINK-4: nothing but the group's state remains.
    Gone,
    /// LIVE-2: the group may have state that a checkpoint saves.
    Saved,
    /// MORE: a memory size was given up.
    RefusedMemory,
}

const GROUP_SETS: usize = GroupSet::RefusedMemory as usize + 1;

/// Returns whether a group is in each [`GroupSet`].
fn memberships(config: &Config, group: &Group, state: &GroupState) -> [bool; GROUP_SETS] {
    let (tally, minimum) = (&state.tally, config.group(group).minimum);
    [
        state.target() > 0,
        state.target() > 0 && tally.idle == 0 && tally.counting > 0,
        tally.queued > 0,
        state.slow_start.is_some(),
        state.gang != Gang::default() || minimum.is_some_and(|it| state.has_too_few(&it)),
        state.templates.in_use().is_some(),
        state.is_gone(),
        state.may_have_checkpoint(),
        state.memory_sizes.refused.is_some(),
    ]
}

/// The indices of one group.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct GroupLookup {
    /// All executors of the group. This set is never out of date.
    members: OrdSet<ExecutorId>,
    /// What the group contributes to [`Lookup::total`], [`Lookup::usage`] and [`Lookup::sets`].
    tally: Tally,
    usage: UsageLine,
    memberships: [bool; GROUP_SETS],
    pub rolls: RollIndex,
    pub service: ServiceIndex,
}

/// The indices of a snapshot.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lookup {
    pub groups: Records<Group, GroupLookup>,
    /// The sum of all groups' tallies.
    pub total: Tally,
    /// COST: the sum of all groups' usage.
    pub usage: UsageLine,
    sets: [OrdSet<Group>; GROUP_SETS],
    /// Whether the indices were built with the snapshot's config, which a stored snapshot lacks.
    pub is_built: bool,
    /// Whether plans visit all groups and workers, so that tests can compare their decisions.
    pub is_bypassed: bool,
    /// The executors that have changed since the last refresh.
    touched: Vec<(Group, ExecutorId)>,
    /// The groups whose state has changed since the rules last caught up with it.
    pub unsynced: BTreeSet<Group>,
    /// The groups that have changed, or whose executors have, since a controller last took this set.
    pub unplanned: Option<BTreeSet<Group>>,
}

/// The indices follow from the rest of a snapshot, so they never make two snapshots differ.
impl PartialEq for Lookup {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Lookup {
    /// Records that an executor may have changed.
    pub(super) fn touch(&mut self, group: &Group, id: ExecutorId) {
        if self.touched.last().is_none_or(|(_, last)| *last != id) {
            self.touched.push((group.clone(), id));
        }
    }

    /// Records that an executor was added or removed.
    pub(super) fn set_member(&mut self, group: &Group, id: ExecutorId, is_member: bool) {
        (self.groups).change(group, |it| set_membership(&mut it.members, id, is_member));
        self.touch(group, id);
    }

    fn refresh_group(&mut self, config: &Config, group: &Group, state: Option<&GroupState>) {
        let tally = state.map(|state| state.tally).unwrap_or_default();
        let now = state.map_or([false; GROUP_SETS], |it| memberships(config, group, it));
        let usage = state.map(|it| UsageLine::of(config, group, it));
        let usage = usage.unwrap_or_default();
        let is_current =
            |it: &GroupLookup| it.tally == tally && it.usage == usage && it.memberships == now;
        if !self.groups.matches(group, is_current) {
            let entry = self.groups.get_or_new(group);
            self.total.replace(&entry.tally, &tally);
            self.usage.replace(&entry.usage, &usage);
            for ((set, was_in), is_in) in self.sets.iter_mut().zip(entry.memberships).zip(now) {
                if was_in != is_in {
                    set_membership(set, group.clone(), is_in);
                }
            }
            (entry.tally, entry.usage, entry.memberships) = (tally, usage, now);
        }
        if state.is_none() && self.groups.matches(group, |it| it.members.is_empty()) {
            self.groups.remove(group);
        }
    }

    /// Returns whether both have the same indices. An entry without content is the same as none.
    pub(super) fn has_same_indices(&self, other: &Self) -> bool {
        let is_used = |(_, it): &(&Group, &GroupLookup)| **it != GroupLookup::default();
        (self.groups.iter().filter(is_used)).eq(other.groups.iter().filter(is_used))
            && (&self.total, &self.usage, &self.sets) == (&other.total, &other.usage, &other.sets)
    }
}

impl Snapshot {
    /// Brings the lookup up to date, in time proportional to the records that were touched.
    pub(crate) fn refresh_lookup(&mut self, config: &Config) {
        if !self.lookup.is_built {
            self.lookup = Lookup {
                is_built: true,
                is_bypassed: self.lookup.is_bypassed,
                unplanned: self.lookup.unplanned.take(),
                ..Lookup::default()
            };
            for (id, executor) in self.executors.iter() {
                self.lookup.set_member(&executor.group, *id, true);
            }
            self.state.groups.touch_all();
        }
        let (executors, lookup) = (&self.executors, &mut self.lookup);
        let FleetState { groups, now, .. } = &mut self.state;
        for group in groups.take_touched() {
            let state = groups.get(&group);
            let rolls = state.map(|state| &state.rolls);
            if !(lookup.groups).matches(&group, |it| it.rolls.has_seen(rolls)) {
                let index = &mut lookup.groups.get_or_new(&group).rolls;
                index.update_rolls(config, *now, executors, rolls);
            }
            lookup.refresh_group(config, &group, state);
            if let Some(unplanned) = &mut lookup.unplanned {
                unplanned.insert(group.clone());
            }
            lookup.unsynced.insert(group);
        }
        for (group, id) in mem::take(&mut lookup.touched) {
            if let Some(entry) = lookup.groups.get_mut(&group) {
                entry.rolls.update_executor(config, *now, executors, id);
                (entry.service).update_executor(config, *now, id, executors.get(&id));
            }
            if let Some(unplanned) = &mut lookup.unplanned {
                unplanned.insert(group);
            }
        }
    }

    /// Returns this snapshot, or a copy if its lookup has to be refreshed, as that of a stored one has.
    pub(crate) fn indexed(&self, config: &Config) -> Cow<'_, Self> {
        let mut snapshot = Cow::Borrowed(self);
        if !self.lookup.is_built || self.groups.has_touched() {
            snapshot.to_mut().refresh_lookup(config);
        }
        snapshot
    }

    /// Returns the groups in a set, ordered by name.
    pub(crate) fn groups_in(&self, set: GroupSet) -> impl Iterator<Item = (&Group, &GroupState)> {
        let names = super::iter_sparse(&self.lookup.sets[set as usize]);
        names.filter_map(|group| Some((group, self.groups.get(group)?)))
    }

    /// Removes the state of the groups that were removed earlier, as far as it has expired.
    pub(crate) fn forget_gone_groups(&mut self, config: &Config) {
        self.refresh_lookup(config);
        for group in super::keys_where(self.groups_in(GroupSet::Gone), |_, _| true) {
            self.refresh_group(&group);
        }
    }

    pub(crate) fn has_group_in(&self, set: GroupSet) -> bool {
        !self.lookup.sets[set as usize].is_empty()
    }

    /// Returns all executors of a group, ordered by ID.
    pub(crate) fn members<'a>(
        &'a self,
        group: &Group,
    ) -> impl DoubleEndedIterator<Item = (&'a ExecutorId, &'a Executor)> + use<'a> {
        let ids = self.lookup.groups.get(group).into_iter();
        let ids = ids.flat_map(|entry| entry.members.iter());
        ids.filter_map(|id| Some((id, self.executors.get(id)?)))
    }

    pub(crate) fn member_ids(&self, group: &Group) -> Vec<ExecutorId> {
        self.members(group).map(|(id, _)| *id).collect()
    }
}
