//! Has the controller renew its Lease as soon as the targets or other orders change, and restores
//! the targets after the Lease is acquired (LIVE-2).
//!
//! Every Lease write includes the current state, but the next renewal can be seconds away.

use super::{Lease, Task};
use crate::{
    groups::{rolls::Rolls, targets::TargetsStamp},
    lease::saved_targets::SavedTargets,
};
use evenkeel_core::{
    input::{LeaseResult, Phase},
    observed::{Listing, PodView},
};
use evenkeel_port::util::lock;
use std::sync::Arc;
use tokio::sync::oneshot;

/// The state that the runtime writes to the Lease, besides the controller's checkpoint.
#[derive(Debug)]
pub(crate) struct SavedState {
    /// The targets, or `None` if saving them is off.
    pub targets: Option<Arc<SavedTargets>>,
    pub rolls: Rolls,
    /// Identifies the targets, if they are this driver's own.
    stamp: Option<TargetsStamp>,
}

/// The progress of saving the state.
#[derive(Debug, Default)]
pub(crate) struct TargetSaver {
    /// Set when the desired state or the Lease may have changed.
    pub needs_check: bool,
    /// Whether the last Lease operation showed that this controller holds the Lease and can write
    /// it. After a failure, only the controller's renewals retry, with their backoff.
    can_write: bool,
    /// The state in the Lease, or `None` if it is unknown.
    saved: Option<SavedState>,
    /// The state in the write that is in flight, and the callers that wait for it.
    in_flight: (Option<SavedState>, Vec<oneshot::Sender<()>>),
    /// The callers that wait for the next write. Dropping a sender wakes its caller.
    waiters: Vec<oneshot::Sender<()>>,
    /// Targets that were saved under another owner. Deleting that owner may have ended the fleet,
    /// so the next list decides whether they are restored.
    undecided: Option<Arc<SavedTargets>>,
}

impl TargetSaver {
    /// Wakes `waiter` once the current state is saved, or cannot be.
    pub fn add_waiter(&mut self, waiter: oneshot::Sender<()>) {
        self.waiters.push(waiter);
        self.needs_check = true;
    }

    /// Records the start of a Lease operation that writes `state`.
    pub fn on_write_started(&mut self, state: SavedState) {
        if !self.is_saved(&state) {
            self.saved = None;
        }
        self.in_flight = (Some(state), std::mem::take(&mut self.waiters));
    }

    /// Records the result of a Lease operation.
    pub fn on_lease_result(&mut self, result: &LeaseResult) {
        let (written, _waiters) = std::mem::take(&mut self.in_flight);
        self.can_write = matches!(
            result,
            LeaseResult::Held { .. } | LeaseResult::Renewed { .. }
        );
        self.saved = written.filter(|_| matches!(result, LeaseResult::Renewed { .. }));
        self.needs_check = true;
    }

    fn is_saved(&self, state: &SavedState) -> bool {
        self.saved.as_ref().is_some_and(|saved| {
            let is_saved = |targets: &Arc<SavedTargets>| {
                saved
                    .targets
                    .as_ref()
                    .is_some_and(|it| it.is_equivalent(targets))
            };
            saved.rolls == state.rolls && state.targets.as_ref().is_none_or(is_saved)
        })
    }
}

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
        let (saver, controller) = (&self.target_saver, &self.controller);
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

    /// Handles the targets found in a newly acquired Lease. Returns whether a change was queued for
    /// the controller.
    pub(super) fn inherit_targets(&mut self, saved: Option<SavedTargets>, rolls: Rolls) -> bool {
        let saved = saved.map(Arc::new);
        let targets = saved.clone();
        self.target_saver.saved = Some(SavedState {
            targets,
            rolls,
            stamp: None,
        });
        self.target_saver.undecided = None;
        let mut desired = lock(&self.handle.desired);
        let own = desired
            .targets_to_save()
            .filter(|_| !desired.origins.ignores_saved);
        drop(desired);
        let Some((saved, own)) = saved.zip(own) else {
            return false;
        };
        if saved.owner.is_some() && saved.owner != own.owner {
            self.target_saver.undecided = Some(saved);
            return false;
        }
        self.restore_targets(&saved)
    }

    /// Restores the targets that were saved under another owner if `listing` shows that executors
    /// have outlived it, and discards them otherwise. Returns whether a change was queued for the
    /// controller.
    pub(super) fn decide_inherited_targets(&mut self, listing: &Listing) -> bool {
        let Some(saved) = self.target_saver.undecided.take() else {
            return false;
        };
        self.target_saver.needs_check = true;
        let is_alive = |pod: &PodView| {
            pod.deleting.is_none() && !matches!(pod.phase, Phase::Succeeded | Phase::Failed)
        };
        listing.pods.iter().any(is_alive) && self.restore_targets(&saved)
    }

    fn restore_targets(&self, saved: &SavedTargets) -> bool {
        let diagnostics = self.handle.restore_targets(saved);
        let has_changed = !diagnostics.is_empty();
        self.emit_diagnostics(diagnostics);
        has_changed
    }
}
