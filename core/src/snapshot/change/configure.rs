//! Applies a config change to a running fleet by recomputing the derived state that depends on the
//! config.

use crate::{
    config::{Config, FailurePolicy},
    rules::fail::backoff::RestartBackoff,
    snapshot::{Snapshot, keys_where},
    types::{ExecutorId, Group},
};
use std::collections::BTreeSet;

impl Snapshot {
    /// Updates the snapshot after the config has changed from `before` to `now`.
    pub(crate) fn reconfigure(&mut self, before: &Config, now: &Config) {
        self.refresh_lookup(before);
        self.accrue_usage(before);
        // An executor's derived state depends on its group's config and on the fleet-wide config.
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
        // MORE: other steps are a new need for memory.
        for group in &affected {
            if before.group(group).more_memory_steps != now.group(group).more_memory_steps {
                self.reducer(now).reconsider_refused_memory(group);
            }
        }
        let all_groups = self.groups.keys().cloned().collect();
        self.reducer(now).sync_min_memory(&all_groups);
        // NEXT: compare executors with their groups' new fallback templates.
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
        // CLAIM: whether a free claim is still usable depends on its group's config.
        let is_changed = |group: &Group| before.group(group) != now.group(group);
        for name in keys_where(&self.claims.all, |_, claim| is_changed(&claim.group)) {
            self.reducer(now).refresh_claim(&name);
        }
        self.limiter.window = self.limiter.window.min(now.growing.max_in_flight);
        // GROW-7: end all node exclusions if `avoid_nodes` is now disabled.
        if now.growing.avoid_nodes.is_none() {
            self.nodes.clear_exclusions();
        }
        // FAIL-2: drop the restart delays if `short_life` is now disabled.
        if now.failing.short_life.is_none() && now.fleet_policy().counts_failures() {
            self.change_groups(|_, state| state.restart_backoff = RestartBackoff::default());
        }
        // FAIL-1: lift the halt if the new config backs off instead of halting.
        if self.budget.halted && now.failing.on_max_failures == FailurePolicy::BackOff {
            self.reducer(now).resume();
        }
        self.groups.touch_all();
        self.refresh_lookup(now);
    }
}
