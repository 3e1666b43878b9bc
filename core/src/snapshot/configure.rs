//! The fleet gets other knobs while it runs: what is derived from its executors depends on them.

use super::{Snapshot, restart_backoff::RestartBackoff};
use crate::{
    config::{Config, TooMany},
    types::{ExecutorId, Group},
};
use std::collections::BTreeSet;

impl Snapshot {
    /// The knobs were those of `before`, and are those of `now`.
    pub(crate) fn reconfigure(&mut self, before: &Config, now: &Config) {
        self.accrue_usage(before);
        // What is derived from an executor depends on the knobs of its group, and on those that no group has.
        let same_fleet_config = Config {
            groups: now.groups.clone(),
            other_groups: now.other_groups.clone(),
            ..before.clone()
        } == *now;
        let is_affected =
            |group: &&Group| !same_fleet_config || before.group(group) != now.group(group);
        let affected: BTreeSet<Group> = self.groups.keys().filter(is_affected).cloned().collect();
        let ids = self.ids_where(|executor| affected.contains(&executor.group));
        let derived = self.reducer(before).collect_index_keys(ids.into_iter());
        self.reducer(now).reindex_all(derived);
        // NEXT: executors are compared with the templates that their groups have by now.
        let differs = |group: &&Group| {
            let (before, now) = (before.group(group), now.group(group));
            let same = before.fallbacks == now.fallbacks;
            !same || before.replace_fallbacks != now.replace_fallbacks
        };
        let groups: Vec<Group> = self.groups.keys().filter(differs).cloned().collect();
        for group in groups {
            self.reducer(now).refresh_fallbacks(&group);
        }
        let orphans = self.orphans.keys().filter(|_| !same_fleet_config);
        let orphans: Vec<ExecutorId> = orphans.copied().collect();
        for id in orphans {
            if let Some(orphan) = self.reducer(before).take_orphan(id) {
                self.reducer(now).put_orphan(id, orphan);
            }
        }
        self.limiter.window = self.limiter.window.min(now.growing.max_in_flight);
        // GROW-7: by these knobs no node is left out.
        if now.growing.avoid_nodes.is_none() {
            self.nodes.clear_exclusions();
        }
        // FAIL-2: nor is a place filled later than another.
        if now.failing.short_life.is_none() {
            self.change_groups(|_, state| state.restart_backoff = RestartBackoff::default());
        }
        // FAIL-1: nor is there a halt.
        if self.budget.halted && now.failing.on_max_failures == TooMany::BackOff {
            self.reducer(now).resume();
        }
    }
}
