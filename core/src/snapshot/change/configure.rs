//! Applies a config change to a running fleet by recomputing the derived state that depends on the
//! config.

use crate::{
    config::{Config, FailurePolicy},
    rules::fail::backoff::RestartBackoff,
    snapshot::{Snapshot, keys_where},
    types::{ExecutorId, Group},
};
use std::collections::{BTreeMap, BTreeSet};

impl Snapshot {
    /// Updates the snapshot after the config has changed from `before` to `now`.
    pub(crate) fn reconfigure(&mut self, before: &Config, now: &Config) {
        self.refresh_lookup(before);
        let all_groups = self.groups.keys().cloned().collect();
        self.accrue_usage(before, &all_groups);
        self.refresh_groups();
        // An executor's derived state depends on its group's config and on the fleet-wide config.
        let same_fleet_config = Config {
            other_groups: now.other_groups.clone(),
            ..before.with_groups(BTreeMap::new())
        } == now.with_groups(BTreeMap::new());
        let is_affected =
            |group: &&Group| !same_fleet_config || before.group(group) != now.group(group);
        let affected: BTreeSet<Group> = self.groups.keys().filter(is_affected).cloned().collect();
        self.reconfigure_groups(before, now, &affected);
        self.reducer(now).sync_min_memory(&all_groups);
        let orphans = self.orphans.keys().filter(|_| !same_fleet_config);
        let orphans: Vec<ExecutorId> = orphans.copied().collect();
        for id in orphans {
            if let Some(orphan) = self.reducer(before).take_orphan(id) {
                self.reducer(now).put_orphan(id, orphan);
            }
        }
        self.refresh_claims(now, |group| before.group(group) != now.group(group));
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

    /// Like [`Self::reconfigure`], for a change that affects no other groups than those in
    /// `before.groups`. The lookup must be up to date.
    pub(crate) fn reconfigure_only(&mut self, before: &Config, now: &Config) {
        let groups = before.groups.keys().cloned().collect();
        self.accrue_usage(before, &groups);
        self.reconfigure_groups(before, now, &groups);
        self.refresh_claims(now, |group| groups.contains(group));
        self.refresh_lookup(now);
    }

    fn reconfigure_groups(&mut self, before: &Config, now: &Config, groups: &BTreeSet<Group>) {
        let mut ids = Vec::from_iter(groups.iter().flat_map(|group| self.member_ids(group)));
        ids.sort_unstable();
        let derived = self.reducer(before).collect_index_keys(ids.into_iter());
        self.reducer(now).reindex_all(derived);
        // MORE: other steps are a new need for memory.
        for group in keys_where(self.states_of(groups), |_, _| true) {
            if before.group(&group).more_memory_steps != now.group(&group).more_memory_steps {
                self.reducer(now).reconsider_refused_memory(&group);
            }
        }
        self.reducer(now).sync_min_memory(groups);
        // NEXT: compare executors with their groups' new fallback templates.
        let differs = |group: &Group, _: &_| {
            let (before, now) = (before.group(group), now.group(group));
            let same = before.fallbacks == now.fallbacks;
            !same || before.replace_fallbacks != now.replace_fallbacks
        };
        for group in keys_where(self.states_of(groups), differs) {
            self.reducer(now).refresh_fallbacks(&group);
        }
    }

    /// CLAIM: whether a free claim is still usable depends on its group's config.
    fn refresh_claims(&mut self, config: &Config, has_changed: impl Fn(&Group) -> bool) {
        for name in keys_where(&self.claims.all, |_, claim| has_changed(&claim.group)) {
            self.reducer(config).refresh_claim(&name);
        }
    }
}
