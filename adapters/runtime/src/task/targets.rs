//! Has the controller renew its Lease as soon as the targets or other orders change, and passes on the
//! targets that another driver has saved (LIVE-2).
//!
//! Every Lease write includes the current state, but the next renewal can be seconds away.

use super::{
    state::{Lease, Task},
    target_saver::SavedState,
};
use crate::{
    groups::{rolls::Rolls, saved_targets::SavedTargets},
    message::Message,
};
use evenkeel_core::fleet::Event;
use evenkeel_port::util::lock;
use std::sync::Arc;

impl Task {
    /// Returns the state for the next Lease write.
    pub(super) fn state_to_save(&self) -> SavedState {
        let undecided = self.target_saver.undecided.clone();
        let mut desired = lock(&self.handle.desired);
        SavedState {
            stamp: undecided.is_none().then(|| desired.targets_stamp()),
            targets: undecided.or_else(|| desired.targets_to_save()),
            rolls: desired.rolls.clone(),
        }
    }

    fn is_state_saved(&self) -> bool {
        let is_unchanged = self.target_saver.saved.as_ref().is_some_and(|saved| {
            let desired = lock(&self.handle.desired);
            saved.stamp == Some(desired.targets_stamp()) && saved.rolls == desired.rolls
        });
        is_unchanged || self.target_saver.is_saved(&self.state_to_save())
    }

    /// Returns whether the Lease lacks a change, and no other write is in flight. Engines release
    /// executors all the time, so a removal counts only if a caller waits for it.
    pub(super) fn needs_lease_write(&mut self) -> bool {
        if !std::mem::take(&mut self.target_saver.needs_check) {
            return false;
        }
        let (saver, controller) = (&self.target_saver, self.fleet.controller());
        // The result of the write in flight causes another check.
        if self.lease.is_none() && saver.waiters.is_empty() {
            return false;
        }
        let is_unsaved = saver.can_write
            && !matches!(self.lease, Some(Lease::Off))
            && (!self.is_state_saved()
                || controller.has_unsaved_orders()
                || !saver.waiters.is_empty() && controller.has_unsaved_removals());
        if !is_unsaved {
            self.target_saver.waiters.clear();
        }
        is_unsaved && self.lease.is_some()
    }

    /// Keeps the targets of a newly acquired Lease, and returns the event that announces them.
    pub(super) fn inherit_targets(
        &mut self,
        saved: Option<SavedTargets>,
        rolls: Rolls,
    ) -> Option<Event> {
        let saved = saved.map(Arc::new);
        self.target_saver.saved = Some(SavedState {
            targets: saved.clone(),
            rolls,
            stamp: None,
        });
        let origins = &lock(&self.handle.desired).origins;
        self.target_saver.undecided = saved.filter(|_| origins.is_saving && !origins.ignores_saved);
        let owner = self.target_saver.undecided.as_ref()?.owner.clone();
        Some(Event::TargetsFound { owner })
    }

    pub(super) fn restore_targets(&mut self) {
        if let Some(saved) = self.target_saver.take_undecided() {
            self.emit_diagnostics(self.handle.restore_targets(&saved));
        }
        // This follows the change that the handle has just sent.
        let _ = self.inputs.send(Message::Event(Event::TargetsRestored));
    }
}
