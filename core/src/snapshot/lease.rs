//! LIVE-1, LIVE-2: whether this controller may act: the lease, and the incarnation and the listing that go with it.

use super::{
    Reducer, costs::UsageMeter, fallbacks::TemplateSelection, gang::Gang, groups::GroupState,
    startup::Backoff,
};
use crate::{
    config::Living,
    input::{Failure, LeaseNews, Memory},
    plan::Finding,
    types::{Moment, Span, Time},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, mem::take, sync::Arc};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Leadership {
    /// Which life of the controller this is; 0 before it held the lease.
    pub incarnation: u32,
    /// The lease is ours until then.
    pub held_until: Option<Time>,
    /// Since when it is.
    pub since: Time,
    /// A listing that was asked for since then was applied.
    pub synced: bool,
    /// The incarnation is higher than the lease says: to be written there before anything is made.
    #[serde(rename = "write_back")]
    pub needs_write_back: bool,
    /// LIVE-2: what the Lease said when this controller last read or wrote it, but for ages.
    #[serde(default)]
    #[serde(rename = "says")]
    pub checkpoint: Arc<Memory>,
    /// There can be no lease: its namespace is missing, and with it all that was in there.
    #[serde(default)]
    #[serde(rename = "nowhere")]
    pub namespace_missing: bool,
}

impl Leadership {
    pub fn is_held(&self) -> bool {
        self.held_until.is_some()
    }

    pub fn may_act(&self, now: Time) -> bool {
        self.synced && !self.needs_write_back && now <= self.not_after() && self.is_held()
    }

    /// No effect begins after this.
    pub fn not_after(&self) -> Time {
        self.held_until.unwrap_or_default().before(Living::MARGIN)
    }

    pub fn advance(&mut self, now: Time) {
        if self.held_until.is_some_and(|until| until <= now) {
            self.lose();
        }
    }

    pub fn lose(&mut self) {
        self.held_until = None;
        self.synced = false;
    }
}

impl GroupState {
    /// Nothing is known any more of what incarnations write down for each other; but who needs more memory needs it still (MORE).
    fn reset_for_restore(&mut self) {
        self.failures = 0;
        // What the engine was told, it knows.
        self.startup.reported_probe_at = take(&mut self.startup).reported_probe_at;
        self.gang = Gang::default();
        // NEXT: others may have had another template in use.
        self.templates = TemplateSelection::default();
    }
}

impl Reducer<'_> {
    pub(super) fn apply_lease_event(&mut self, event: &LeaseNews) {
        self.leadership.namespace_missing = *event == LeaseNews::Failed(Failure::Server(404));
        match event {
            LeaseNews::Held {
                incarnation,
                until,
                memory,
            } => {
                self.limiter.on_reachable();
                self.findings.clear(&Finding::Superseded);
                let before = self.leadership.incarnation;
                self.begin_incarnation(
                    (*incarnation).max(self.leadership.incarnation.saturating_add(1)),
                );
                self.leadership.needs_write_back = self.leadership.incarnation > *incarnation;
                self.leadership.held_until = Some(*until);
                self.leadership.since = self.now;
                self.leadership.synced = false;
                // Whoever had it before remembers for itself, unless another has begun an incarnation since, and written something.
                let checkpoint = memory.without_ages();
                let changed_by_other = *incarnation > before.saturating_add(1)
                    && checkpoint != *self.leadership.checkpoint;
                self.leadership.checkpoint = Arc::new(checkpoint);
                if before == 0 || changed_by_other {
                    self.restore_checkpoint(memory);
                }
            }
            LeaseNews::Renewed { until } => {
                self.limiter.on_reachable();
                if self.leadership.is_held() {
                    self.leadership.held_until = Some(*until);
                    self.leadership.needs_write_back = false;
                }
            }
            LeaseNews::HeldByOther | LeaseNews::Lost | LeaseNews::Gone => self.leadership.lose(),
            LeaseNews::Failed(_) => {}
        }
        // The news may be older than the lease's end.
        let now = self.now;
        self.leadership.advance(now);
    }

    /// LIVE-2: what the last incarnation wrote down. It holds in place of what this controller knew when it led before.
    fn restore_checkpoint(&mut self, memory: &Memory) {
        let (config, now) = (self.config, self.now);
        // COST: a driver of an earlier version counts nothing.
        let counted = memory.counted.is_some();
        self.change_groups(|_, state| {
            state.reset_for_restore();
            if counted {
                state.used = UsageMeter::starting_at(now);
            }
        });
        self.budget.restore(config, now, memory);
        for (group, _) in &memory.failures {
            self.groups.get_or_new(group).failures += 1;
        }
        for (group, age) in &memory.startup_failures {
            let startup = &mut self.groups.get_or_new(group).startup;
            let at = Moment::from(now).before(Span(*age));
            startup.failures.0.push_back(at);
        }
        for (group, backoff) in &memory.backoffs {
            let startup = &mut self.groups.get_or_new(group).startup;
            startup.backoff = Some(Backoff::restore(now, backoff));
        }
        self.restore_groups(memory);
        // One that sleeps is woken where it was left awake: with no targets that it sleeps on with.
        let wake_targets = self.idle_state.asleep.then(BTreeMap::new);
        self.idle_state.saved_targets = memory.asleep.clone().or(wake_targets);
        for id in self.ids_where(|_| true) {
            if counted {
                self.accrue_adopted_usage(config, id);
            }
            self.sync_lifecycle(id);
            // FAIL-2: it may have proven itself since that was written down.
            self.change(id, |_, _| ());
        }
        self.refresh_groups();
    }

    /// SEE-3: a later incarnation acts for this fleet.
    pub(super) fn on_superseded(&mut self) {
        self.leadership.lose();
        self.findings.raise(Finding::Superseded);
    }

    /// A whole listing that was asked for at `started` is about to be applied; `highest` is the highest incarnation in
    /// it. Says whether it is the first since the lease was taken.
    pub(super) fn sync(&mut self, started: Time, highest: u32) -> bool {
        if !self.leadership.is_held() || self.leadership.synced || started < self.leadership.since {
            return false;
        }
        if highest >= self.leadership.incarnation {
            self.begin_incarnation(highest.saturating_add(1));
            self.leadership.needs_write_back = true;
        }
        self.leadership.synced = true;
        true
    }

    /// What is derived of executors depends on which incarnation runs.
    fn begin_incarnation(&mut self, incarnation: u32) {
        let before = self.collect_index_keys(self.executors.keys().copied());
        if self.leadership.incarnation > 0 && self.next_sequence > 1 {
            let (last, next) = (self.leadership.incarnation, self.next_sequence);
            self.issued.insert(last, next);
        }
        self.leadership.incarnation = incarnation;
        self.next_sequence = 1;
        self.reindex_all(before);
    }
}
