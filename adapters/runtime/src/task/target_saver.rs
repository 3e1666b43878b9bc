//! Tracks whether the Lease has the current targets and orders (LIVE-2).

use crate::groups::{rolls::Rolls, saved_targets::SavedTargets, targets::TargetsStamp};
use evenkeel_core::input::LeaseResult;
use std::sync::Arc;
use tokio::sync::oneshot;

/// The state that the runtime writes to the Lease, besides the controller's checkpoint.
#[derive(Debug)]
pub(crate) struct SavedState {
    /// The targets, or `None` if saving them is off.
    pub targets: Option<Arc<SavedTargets>>,
    pub rolls: Rolls,
    /// Identifies the targets, if they are this driver's own.
    pub(super) stamp: Option<TargetsStamp>,
}

/// The progress of saving the state.
#[derive(Debug, Default)]
pub(crate) struct TargetSaver {
    /// Set when the desired state or the Lease may have changed.
    pub needs_check: bool,
    /// Whether the last Lease operation showed that this controller holds the Lease and can write
    /// it. After a failure, only the controller's renewals retry, with their backoff.
    pub(super) can_write: bool,
    /// The state in the Lease, or `None` if it is unknown.
    pub(super) saved: Option<SavedState>,
    /// The state in the write that is in flight, and the callers that wait for it.
    in_flight: (Option<SavedState>, Vec<oneshot::Sender<()>>),
    /// The callers that wait for the next write. Dropping a sender wakes its caller.
    pub(super) waiters: Vec<oneshot::Sender<()>>,
    /// The targets that were found in the Lease, until the core has them restored or discarded.
    pub(super) undecided: Option<Arc<SavedTargets>>,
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

    /// Takes the targets that were found in the Lease. The next write has this driver's own.
    pub fn take_undecided(&mut self) -> Option<Arc<SavedTargets>> {
        self.needs_check = true;
        self.undecided.take()
    }

    pub fn is_saved(&self, state: &SavedState) -> bool {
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
