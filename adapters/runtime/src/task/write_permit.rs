//! LIVE-1: cancels the writes that are still waiting to be sent when the controller loses the lease.
//!
//! An action's deadline covers only the lease's expiry. The lease can be lost earlier, if another
//! client replaces or deletes it.

use evenkeel_core::Snapshot;
use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering},
};

/// The incarnation as which the controller may write, or 0 while it may not.
#[derive(Default)]
pub(crate) struct WritePermits(Arc<AtomicU32>);

/// Allows a write for as long as the incarnation that has decided it is acting.
pub(crate) struct WritePermit {
    acting: Arc<AtomicU32>,
    incarnation: u32,
}

impl WritePermits {
    /// Follows the controller. Call this after each input, and before its actions are executed.
    pub fn update(&self, snapshot: &Snapshot) {
        let acting = snapshot.is_acting().then(|| snapshot.incarnation());
        self.0.store(acting.unwrap_or(0), Ordering::SeqCst);
    }

    pub fn issue(&self, snapshot: &Snapshot) -> WritePermit {
        WritePermit {
            acting: self.0.clone(),
            incarnation: snapshot.incarnation(),
        }
    }
}

impl WritePermit {
    pub fn is_valid(&self) -> bool {
        self.acting.load(Ordering::SeqCst) == self.incarnation
    }
}
