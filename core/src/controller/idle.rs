//! COST: suspends or shuts down an idle fleet, and resumes it when a target changes.

use super::Controller;
use crate::{input::DesiredChange, observed::Input, plan::WakeReason, types::Time};

impl Controller {
    /// Adds a resume to `change` if the fleet is suspended as idle and the change asks for
    /// executors.
    pub(super) fn resume_if_needed(&self, change: &mut DesiredChange) {
        if self.snapshot.is_asleep() && change.suspend.is_none() && self.has_new_target(change) {
            change.suspend = Some(false);
        }
    }

    /// Returns whether `change` sets a new nonzero target. Unchanged targets do not count, because
    /// an engine may resend its desired state.
    fn has_new_target(&self, change: &DesiredChange) -> bool {
        let before = |group| Some(self.desired.groups.get(group)?.target);
        let mut specs = change.whole.iter().flatten().chain(&change.groups);
        specs.any(|(group, spec)| spec.target > 0 && before(group) != Some(spec.target))
    }

    /// Checks the idle timeout, and applies the resulting suspend, resume or shutdown as if the
    /// engine had requested it.
    pub(super) fn run_idle_check(&mut self, at: Time) {
        self.snapshot.update_idle_timer(&self.config);
        let Some(change) = self.snapshot.idle_transition(&self.config) else {
            return;
        };
        let asleep = change.suspend == Some(true);
        self.desired.apply(&change);
        let input = Input::Desired(change);
        self.snapshot.observe(&self.config, at, &input);
        self.snapshot.idle_state.asleep = asleep;
        self.snapshot.update_idle_timer(&self.config);
    }

    pub(super) fn idle_wake(&self) -> Option<(Time, WakeReason)> {
        let at = self.snapshot.idle_deadline(&self.config)?;
        Some((at, WakeReason::Idle))
    }
}
