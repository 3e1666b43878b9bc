//! Has a group follow its tasks: who is needed is busy, and who is not may go.

use super::{Autoscaler, Load};
use crate::shell::{Closed, Handle, ScaleError};
use evenkeel_core::{ExecutorId, Group, input::EngineReport};
use std::collections::BTreeSet;

/// The executors that run a task, or hold what other tasks still read, such as shuffle files.
pub type Needed = BTreeSet<ExecutorId>;

impl Handle {
    /// Who is to get no new task: they drain, or are deleted. For engines that look at this each time they hand out tasks, instead of
    /// keeping what [`Notice::Drain`](evenkeel_core::output::Notice::Drain) has said.
    ///
    /// # Errors
    /// The fleet has ended.
    pub async fn leaving(&self) -> Result<BTreeSet<ExecutorId>, Closed> {
        let fleet = self.snapshot().await?;
        let leaving = fleet
            .executors()
            .filter(|(_, state)| state.leaves_by().is_some());
        Ok(leaving.map(|(executor, _)| executor).collect())
    }
}

impl Autoscaler {
    /// Sets the group's [target](Self::target), and reports on its executors: those in `needed` are busy, the others idle, and who
    /// was asked to drain has drained when it is needed no more. So call neither [`Handle::busy`], [`Handle::idle`] nor
    /// [`Handle::drained`] for them.
    ///
    /// Idle ones go where the group has `scale_down: idle`. Give those that are [leaving](Handle::leaving) no task.
    ///
    /// # Errors
    /// As [`Handle::scale`].
    pub async fn follow(
        &mut self,
        handle: &Handle,
        group: impl Into<Group>,
        load: Load,
        needed: &Needed,
    ) -> Result<(), ScaleError> {
        let group = group.into();
        let fleet = handle.snapshot().await?;
        let members = fleet.executors().filter(|(_, state)| {
            *state.group() == group && state.is_registered() && !state.has_ended()
        });
        let (mut reports, mut leaving) = (Vec::new(), BTreeSet::new());
        for (executor, state) in members {
            let needed = needed.contains(&executor);
            if state.leaves_by().is_some() {
                // Who was leaving at the last look has got nothing since: `needed` has all that it had.
                if !needed && self.leaving.contains(&executor) {
                    reports.push(EngineReport::Drained(executor));
                }
                leaving.insert(executor);
            }
            match (needed, state.is_idle()) {
                (true, true) => reports.push(EngineReport::Busy(executor)),
                (false, false) => reports.push(EngineReport::Idle { executor, keep: 0 }),
                _ => {}
            }
        }
        self.leaving = leaving;
        handle.report(reports)?;
        let target = self.target(handle.now(), load);
        let current_target = handle
            .status()
            .borrow()
            .groups
            .get(&group)
            .map(|status| status.target);
        // Said again, it would be written down again.
        match current_target == Some(target) {
            true => Ok(()),
            false => handle.scale(group, target),
        }
    }
}
