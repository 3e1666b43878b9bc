//! Applies the autoscaler to a group: sets its target, and reports its executors as busy, idle or
//! drained.

use super::{Autoscaler, Load};
use crate::{Handle, ScaleError};
use evenkeel_core::{ExecutorId, Group, input::EngineReport};
use std::collections::BTreeSet;

/// The executors that are running a task, or hold data that other tasks still read, such as shuffle
/// files.
pub type Needed = BTreeSet<ExecutorId>;

impl Autoscaler {
    /// Sets the group's [target](Self::target) and reports the state of its executors. Those in
    /// `needed` are reported as busy and the others as idle; a draining executor is reported as
    /// drained once it is no longer needed. Do not call [`Handle::busy`], [`Handle::idle`] or
    /// [`Handle::drained`] for this group yourself. With [`Workers`](crate::Workers), call
    /// [`autoscale`](crate::Workers::autoscale) instead.
    ///
    /// Do not assign tasks to executors that are [leaving](Handle::leaving).
    ///
    /// # Errors
    /// Fails in the same cases as [`Handle::scale`].
    pub async fn follow(
        &mut self,
        handle: &Handle,
        group: impl Into<Group>,
        load: Load,
        needed: &Needed,
    ) -> Result<(), ScaleError> {
        let group = group.into();
        let fleet = handle.snapshot().await?;
        let members = fleet.executors_in(&group);
        let members = members.filter(|(_, state)| !state.has_ended());
        let (mut reports, mut leaving) = (Vec::new(), BTreeSet::new());
        for (executor, state) in members {
            let needed = needed.contains(&executor);
            if state.leaves_by().is_some() {
                // An executor that was already leaving at the previous call has received no tasks
                // since, so `needed` is up to date for it.
                if !needed && self.leaving.contains(&executor) {
                    reports.push(EngineReport::Drained(executor));
                }
                leaving.insert(executor);
            }
            if !state.is_registered() {
                continue;
            }
            if needed && !state.is_busy() {
                reports.push(EngineReport::Busy(executor));
            } else if !needed && !state.is_idle() {
                reports.push(EngineReport::Idle { executor, keep: 0 });
            }
        }
        self.leaving = leaving;
        handle.report(reports)?;
        let target = self.target(handle.now(), load);
        let current_target = handle
            .status
            .get()
            .groups
            .get(&group)
            .map(|status| status.target);
        // Skip an unchanged target, because every call of `scale` is recorded.
        match current_target == Some(target) {
            true => Ok(()),
            false => handle.scale(group.clone(), target),
        }
    }
}
