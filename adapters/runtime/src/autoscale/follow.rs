//! Applies the autoscaler to a group: sets its target, and reports its executors as busy, idle or
//! drained.

use super::{Autoscaler, Load};
use crate::{Diagnostic, Handle, ScaleError, task::message::Message};
use evenkeel_core::{
    ExecutorId, Group,
    config::{EngineMode, Shrink},
    input::EngineReport,
};
use evenkeel_port::util::lock;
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
    /// Idle executors are removed only if the fleet was built with
    /// [`scale_down_idle`](crate::FleetBuilder::scale_down_idle), or the group has `scale_down: idle`.
    /// Otherwise the fleet warns once, with [`Diagnostic::ScaleDownDisabled`]. Do not assign tasks to
    /// executors that are [leaving](Handle::leaving).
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
        let members = fleet.executors().filter(|(_, state)| {
            *state.group() == group && state.is_registered() && !state.has_ended()
        });
        let (mut reports, mut leaving) = (Vec::new(), BTreeSet::new());
        let (mut staying, mut has_idle) = (0, false);
        for (executor, state) in members {
            let needed = needed.contains(&executor);
            if state.leaves_by().is_some() {
                // An executor that was already leaving at the previous call has received no tasks
                // since, so `needed` is up to date for it.
                if !needed && self.leaving.contains(&executor) {
                    reports.push(EngineReport::Drained(executor));
                }
                leaving.insert(executor);
            } else {
                staying += 1;
                has_idle |= !needed;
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
        if has_idle && staying > target && !self.has_warned && keeps_idle(handle, &group) {
            self.has_warned = true;
            let group = group.clone();
            handle.send(Message::Diagnostic(Diagnostic::ScaleDownDisabled { group }))?;
        }
        let current_target = handle
            .status
            .get()
            .groups
            .get(&group)
            .map(|status| status.target);
        // Skip an unchanged target, because every call of `scale` is recorded.
        match current_target == Some(target) {
            true => Ok(()),
            false => handle.scale(group, target),
        }
    }
}

/// Returns whether a lower target leaves the group's idle executors running.
fn keeps_idle(handle: &Handle, group: &str) -> bool {
    let config = &lock(&handle.desired).requests.config;
    config.engine == EngineMode::Registering && config.group(group).shrink == Shrink::Asked
}
