//! LIVE-2: passes a suspension, releases and kills to the next incarnation, through the checkpoint.

use crate::{
    config::Config,
    controller::Controller,
    input::{Checkpoint, DesiredChange, LeaseResult, Removal, Shutdown},
    observed::Input,
    output::{Cause, Why},
    snapshot::{Reducer, Snapshot, keys_where},
    types::{ExecutorId, Time},
};
use im::OrdMap;
use serde::{Deserialize, Serialize};

/// The engine's requests that the desired state does not show.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Orders {
    /// The executors that were released or killed, until they are gone.
    pub removals: OrdMap<ExecutorId, Removal>,
    /// The removals of earlier incarnations. A pod that no list has shown can still appear, if it
    /// regains its label or its create takes effect late. They are not saved, so that they don't
    /// accumulate in the Lease.
    #[serde(skip_serializing_if = "OrdMap::is_empty")]
    inherited: OrdMap<ExecutorId, Removal>,
    /// Whether a suspension was set or lifted since the lease was last acquired or renewed. That
    /// request takes precedence over the next checkpoint that is read.
    overrides_suspension: bool,
    /// Whether the fleet was resumed without the lease, which also lifts the checkpoint's halt.
    overrides_halt: bool,
}

impl Controller {
    /// Returns whether the Lease may lack a suspension, its end, or the end of a halt (LIVE-2).
    /// [`Input::RenewLease`] saves them without waiting for the next renewal.
    #[must_use]
    pub fn has_unsaved_orders(&self) -> bool {
        let suspended = self.snapshot.saves_suspension(&self.config);
        self.stored_checkpoints()
            .any(|it| it.suspended != suspended || it.halted && !self.snapshot.is_halted())
    }

    /// Returns whether the Lease may lack a release or a kill (LIVE-2).
    #[must_use]
    pub fn has_unsaved_removals(&self) -> bool {
        let mut removals = self.snapshot.orders.removals.iter();
        let saved = &self.snapshot.leadership.checkpoint.removals;
        removals.any(|(id, removal)| saved.get(id) < Some(removal))
    }

    /// Returns the checkpoint in the Lease, and the one that is being written.
    fn stored_checkpoints(&self) -> impl Iterator<Item = &Checkpoint> {
        let known = &*self.snapshot.leadership.checkpoint;
        self.lease
            .pending_checkpoint
            .as_deref()
            .into_iter()
            .chain([known])
    }

    /// Records the requests in `input` that take precedence over a checkpoint. If `input` brings a
    /// checkpoint, returns the change to apply after it.
    pub(crate) fn merge_orders(&mut self, now: Time, input: &Input) -> Option<DesiredChange> {
        if !self.config.saves_orders() {
            return None;
        }
        let state = &mut self.snapshot.state;
        let (orders, leadership) = (&mut state.orders, &state.leadership);
        match input {
            Input::Desired(change) => {
                orders.overrides_suspension |= change.suspend.is_some();
                orders.overrides_halt |= change.resume_after_halt && !leadership.is_held();
                None
            }
            // After an expired renewal, another controller may have led before the request came.
            Input::Lease(LeaseResult::Renewed { until }) if *until > now => {
                orders.overrides_suspension = false;
                None
            }
            Input::Lease(LeaseResult::Held {
                incarnation,
                memory,
                ..
            }) => {
                let was_changed = leadership.follows_other(*incarnation)
                    && memory.suspended != leadership.checkpoint.suspended;
                let is_overridden = std::mem::take(&mut orders.overrides_suspension);
                let change = DesiredChange {
                    suspend: (was_changed && !is_overridden).then_some(memory.suspended),
                    resume_after_halt: std::mem::take(&mut orders.overrides_halt),
                    ..DesiredChange::default()
                };
                (change != DesiredChange::default()).then_some(change)
            }
            _ => None,
        }
    }
}

impl Snapshot {
    /// Returns the removal that the shutdown in progress applies to every executor.
    fn shutdown_removal(&self) -> Option<Removal> {
        match self.shutdown? {
            Shutdown::Leave => None,
            Shutdown::Drain => Some(Removal::Release),
            Shutdown::Delete => Some(Removal::Kill),
        }
    }

    /// Returns whether the next incarnation inherits a suspension. One for being idle is saved
    /// separately (COST), and none outlasts the fleet's end.
    fn saves_suspension(&self, config: &Config) -> bool {
        let is_ordered = self.suspended && !self.is_asleep();
        config.saves_orders() && is_ordered && self.shutdown_removal().is_none()
    }

    pub(super) fn save_orders(&self, config: &Config, memory: &mut Checkpoint) {
        memory.suspended = self.saves_suspension(config);
        if let Some(removal) = self.shutdown_removal().filter(|_| config.saves_orders()) {
            memory.removals = self.executors.keys().map(|id| (*id, removal)).collect();
        }
        for (id, removal) in &self.orders.removals {
            let saved = memory.removals.entry(*id).or_insert(*removal);
            *saved = (*removal).max(*saved);
        }
    }

    fn knows(&self, id: ExecutorId) -> bool {
        self.executors.contains_key(&id) || self.early.contains_key(&id)
    }

    fn add_removal(&mut self, id: ExecutorId, removal: Removal) {
        let saved = self.orders.removals.entry(id).or_insert(removal);
        *saved = removal.max(*saved);
    }
}

impl Reducer<'_> {
    /// SHRINK-2: releases or kills an executor at the engine's request.
    pub(crate) fn order_removal(&mut self, id: ExecutorId, removal: Removal) {
        if self.config.saves_orders() && self.knows(id) {
            self.add_removal(id, removal);
        }
        self.apply_removal(id, removal);
    }

    /// Takes over the removals of an earlier incarnation.
    pub(super) fn restore_removals(&mut self, memory: &Checkpoint) {
        for (id, removal) in &memory.removals {
            if self.config.remembers_unlisted_removals() {
                self.orders.inherited.insert(*id, *removal);
            }
            self.add_removal(*id, *removal);
            self.resume_removal(*id);
        }
    }

    /// Continues the removal of an executor, if one was ordered.
    pub(super) fn resume_removal(&mut self, id: ExecutorId) {
        if let Some(removal) = self.orders.inherited.get(&id).copied() {
            self.add_removal(id, removal);
        }
        if let Some(removal) = self.orders.removals.get(&id).copied() {
            self.apply_removal(id, removal);
        }
    }

    fn apply_removal(&mut self, id: ExecutorId, removal: Removal) {
        match removal {
            Removal::Release => self.release(id, Why::Shrink2, Cause::Released),
            Removal::Kill => self.mark_for_deletion(id, Why::Shrink2, Cause::Killed),
        }
    }

    /// Stops saving the removals of executors that a list has not shown.
    pub(crate) fn prune_removals(&mut self) {
        if self.leadership.synced {
            for id in keys_where(&self.orders.removals, |id, _| !self.knows(*id)) {
                self.orders.removals.remove(&id);
            }
        }
    }
}
