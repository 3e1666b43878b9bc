//! Collects the executors' lanes, one timeline per executor, while a page is built.

use super::model::{Change, End, Lane, LeftOut, State};
use evenkeel_core::{ExecutorId, Group, Name, Snapshot, Time};
use std::collections::BTreeMap;

fn state_of(lane: &Lane) -> Option<State> {
    lane.changes.last().map(|change| change.state)
}

/// Returns when the executor's pod was removed, or `Time::NEVER` if it still exists.
fn gone_at(lane: &Lane) -> Time {
    match lane.changes.last() {
        Some(change) if change.state.is_gone() => change.at,
        Some(_) => Time::NEVER,
        None => Time(0),
    }
}

/// The lanes of all executors.
#[derive(Clone, Debug)]
pub struct Lanes {
    /// Each lane with its group's name. The group's index on the page is only known at the end.
    lanes: BTreeMap<ExecutorId, (Group, Lane)>,
    max_lanes: usize,
    left_out: LeftOut,
}

impl Lanes {
    pub fn new(max_lanes: usize) -> Self {
        Self {
            lanes: BTreeMap::new(),
            max_lanes: max_lanes.max(1),
            left_out: LeftOut::none("executors"),
        }
    }

    /// Records the current state of the executors in `ids`. Returns whether any state changed.
    pub fn update(
        &mut self,
        at: Time,
        step: u64,
        snapshot: &Snapshot,
        ids: impl Iterator<Item = ExecutorId>,
    ) -> bool {
        let mut changed = false;
        for id in ids {
            let executor = snapshot.executor(id);
            let state = executor.as_ref().map_or(State::GONE, State::of);
            let lane = match (self.lanes.get_mut(&id), executor) {
                (Some((_, lane)), _) => lane,
                (None, Some(executor)) => {
                    let lane = Lane {
                        id: id.to_string(),
                        group: 0,
                        node: None,
                        changes: Vec::new(),
                        end: None,
                    };
                    let lane = (executor.group().clone(), lane);
                    &mut self.lanes.entry(id).or_insert(lane).1
                }
                (None, None) => continue,
            };
            // Ignore changes to the flags of an executor that is already gone.
            let is_changed = match state_of(lane) {
                Some(before) => before != state && !(before.is_gone() && state.is_gone()),
                None => true,
            };
            if is_changed {
                lane.changes.push(Change { at, state, step });
                changed = true;
            }
        }
        if changed && self.lanes.len() > 2 * self.max_lanes {
            self.drop_oldest();
        }
        changed
    }

    /// Updates all lanes from the snapshot of a different process, including executors that it does
    /// not know. Returns whether any state changed.
    pub fn resync(&mut self, at: Time, step: u64, snapshot: &Snapshot) -> bool {
        let mut ids: Vec<ExecutorId> = snapshot.executors().map(|(id, _)| id).collect();
        let missing = self.lanes.iter().filter(|(id, (_, lane))| {
            !state_of(lane).is_some_and(State::is_gone) && snapshot.executor(**id).is_none()
        });
        ids.extend(missing.map(|(id, _)| *id));
        self.update(at, step, snapshot, ids.into_iter())
    }

    /// Returns an executor's group and lane.
    pub fn get(&self, id: ExecutorId) -> Option<&(Group, Lane)> {
        self.lanes.get(&id)
    }

    /// Records the node on which an executor started.
    pub fn set_node(&mut self, id: ExecutorId, node: Option<&Name>) {
        if let Some((_, lane)) = self.lanes.get_mut(&id) {
            lane.node = node.cloned();
        }
    }

    /// Records how an executor ended. Only the first report counts (END-1).
    pub fn set_end(&mut self, id: ExecutorId, end: End) {
        if let Some((_, lane)) = self.lanes.get_mut(&id) {
            lane.end.get_or_insert(end);
        }
    }

    /// Drops the lanes that exceed the limit, starting with the executors that have been gone the
    /// longest.
    fn drop_oldest(&mut self) {
        let excess = self.lanes.len().saturating_sub(self.max_lanes);
        if excess == 0 {
            return;
        }
        let removal_times = self
            .lanes
            .iter()
            .map(|(id, (_, lane))| (gone_at(lane), *id));
        let mut by_age: Vec<(Time, ExecutorId)> = removal_times.collect();
        by_age.sort_unstable();
        for (removed_at, id) in by_age.into_iter().take(excess) {
            self.lanes.remove(&id);
            self.left_out.record(removed_at);
        }
    }

    /// Returns the lanes sorted by executor id, the lane index of each id, and a summary of the
    /// dropped lanes. `group` maps a group's name to its index.
    pub fn finish(
        mut self,
        mut group: impl FnMut(&Group) -> usize,
    ) -> (Vec<Lane>, BTreeMap<ExecutorId, usize>, LeftOut) {
        self.drop_oldest();
        let indices = self.lanes.keys().enumerate().map(|(n, id)| (*id, n));
        let indices = indices.collect();
        let lanes = self.lanes.into_values().map(|(group_name, mut lane)| {
            lane.group = group(&group_name);
            lane
        });
        (lanes.collect(), indices, self.left_out)
    }
}
