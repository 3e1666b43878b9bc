//! The methods of [`Handle`] that remove chosen executors.

use super::{Handle, internals::Internals, kill_requests};
use crate::error::{Closed, ScaleError};
use evenkeel_core::{ExecutorId, Group, input::DesiredChange};
use std::collections::BTreeSet;

/// # Remove executors
impl Handle {
    /// Atomically sets a group's target and drains and deletes the given executors. Because both
    /// happen in one step, the lower target does not remove other executors, and the given ones are
    /// not replaced.
    ///
    /// # Errors
    /// Fails if the fleet has ended, the group does not exist, or the target is too large.
    pub fn scale_and_release(
        &self,
        group: impl Into<Group>,
        target: u64,
        executors: impl IntoIterator<Item = ExecutorId>,
    ) -> Result<(), ScaleError> {
        let removals = DesiredChange {
            release: executors.into_iter().collect(),
            ..DesiredChange::default()
        };
        Internals(self).scale_with_removals(group.into(), Some(target), removals)
    }

    /// Like [`scale_and_release`](Self::scale_and_release), but deletes the executors without
    /// draining. Their pods' grace period still applies.
    ///
    /// # Errors
    /// Fails if the fleet has ended, the group does not exist, or the target is too large.
    pub fn scale_and_kill(
        &self,
        group: impl Into<Group>,
        target: u64,
        executors: impl IntoIterator<Item = ExecutorId>,
    ) -> Result<(), ScaleError> {
        let removals = DesiredChange {
            kill: kill_requests(executors),
            ..DesiredChange::default()
        };
        Internals(self).scale_with_removals(group.into(), Some(target), removals)
    }

    /// Drains these executors, then deletes them. The target stays, so they are replaced; to lower
    /// it in the same step, use [`scale_and_release`](Self::scale_and_release).
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn release(&self, executors: impl IntoIterator<Item = ExecutorId>) -> Result<(), Closed> {
        self.update_with(|change| change.release.extend(executors))
    }

    /// Deletes these executors without draining. Their pods' grace period still applies. The target
    /// is unchanged, so they are replaced; to lower it in the same step, use
    /// [`scale_and_kill`](Self::scale_and_kill).
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn kill(&self, executors: impl IntoIterator<Item = ExecutorId>) -> Result<(), Closed> {
        self.update_with(|change| change.kill = kill_requests(executors))
    }

    /// Returns the executors that must get no new tasks because they are draining or being deleted.
    /// An engine can call this whenever it assigns tasks, instead of tracking
    /// [`Notice::Drain`](evenkeel_core::output::Notice::Drain).
    ///
    /// # Errors
    /// The fleet has shut down.
    pub async fn leaving(&self) -> Result<BTreeSet<ExecutorId>, Closed> {
        let fleet = self.snapshot().await?;
        let leaving = fleet
            .executors()
            .filter(|(_, state)| state.leaves_by().is_some());
        Ok(leaving.map(|(executor, _)| executor).collect())
    }
}
