//! The methods of [`Handle`] that apply a changed config to a running fleet.

use super::Handle;
use crate::{
    error::{AddError, Closed},
    groups::{GroupSpec, amend::merge_spec},
    message::Message,
};
use evenkeel_core::{Config, Group, input::DesiredChange};
use evenkeel_port::util::lock;

/// # Change the config
impl Handle {
    /// Applies the difference between two versions of a group's spec. Values that are equal in both
    /// keep their current value, for example a target that was set at runtime. The group is added
    /// if it does not exist.
    ///
    /// # Errors
    /// Fails if the fleet has ended or the group is invalid.
    pub fn amend_group(
        &self,
        group: impl Into<Group>,
        before: &GroupSpec,
        after: GroupSpec,
    ) -> Result<(), AddError> {
        let (group, mut desired) = (group.into(), lock(&self.desired));
        let configured = after.target;
        let spec = match desired.groups.get(&group) {
            Some(desired_group) => merge_spec(&desired, &group, desired_group, before, after),
            None => after,
        };
        self.put_group(&mut desired, group.clone(), spec, DesiredChange::default())?;
        desired.origins.configure(group, configured);
        Ok(())
    }

    /// Updates the fleet's config. Per-group config is ignored (use
    /// [`set_group`](Self::set_group)), as are settings that cannot change at runtime (see
    /// [`Config::for_running`]). An invalid value is applied with a
    /// [warning](crate::Diagnostic::InvalidConfig), so call [`Config::validate`] first.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn configure(&self, config: Config) -> Result<(), Closed> {
        let mut desired = lock(&self.desired);
        let current = &mut desired.requests_mut().config;
        let mut config = config.for_running(current);
        config.groups.clone_from(&current.groups);
        config.other_groups.clone_from(&current.other_groups);
        current.clone_from(&config);
        for (group, group_config) in &mut config.groups {
            *group_config = desired.rolls.apply_to_config(group, group_config.clone());
        }
        self.send(Message::Config(Box::new(config)))?;
        // The controller applies a new config on its next input, so send an empty change.
        self.change(&mut desired, DesiredChange::default())
    }

    /// Sets the name of the main container for groups added through the control API. With `None`,
    /// each group's template determines it.
    pub fn set_main_container(&self, name: Option<String>) {
        lock(&self.desired).main_container = name;
    }
}
