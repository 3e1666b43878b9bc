//! The methods of [`Handle`] that add, change and remove groups.

use super::{Handle, internals::Internals};
use crate::{
    error::{AddError, Closed, ScaleError},
    groups::{GroupSpec, amend::rebased_fallbacks, desired::DesiredState, rolls::Rolls},
    message::Message,
};
use evenkeel_core::{
    Group,
    config::GroupConfig,
    input::{DesiredChange, DesiredGroup},
};
use evenkeel_port::{
    template::Template,
    util::{lock, wall_clock},
};

/// # Change groups
impl Handle {
    /// Adds a group, or updates the target and template of an existing one. Executors with the old
    /// template are replaced in a rollout. The rest of the group's config is unchanged; use
    /// [`set_group`](Self::set_group) to change it.
    ///
    /// # Errors
    /// Fails if the fleet has ended or the group is invalid.
    pub fn add_group(
        &self,
        group: impl Into<Group>,
        target: u64,
        template: impl Into<Template>,
    ) -> Result<(), AddError> {
        self.set_group(group, GroupSpec::new(template).target(target))
    }

    /// Removes a group. Its executors are drained, then deleted.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn remove_group(&self, group: impl Into<Group>) -> Result<(), Closed> {
        self.update_with(|change| change.remove.extend([group.into()]))
    }

    /// Starts a rollout that replaces all executors of a group with new ones from the same
    /// template. While the group's `roll.on_change` is false, they are only marked as outdated.
    ///
    /// # Errors
    /// Fails if the fleet has ended or the group does not exist.
    pub fn roll(&self, group: impl Into<Group>) -> Result<(), ScaleError> {
        let group = group.into();
        let mut desired = lock(&self.desired);
        let Some(primary) = desired.template(&group).cloned() else {
            return Err(ScaleError::NoSuchGroup(group.to_string()));
        };
        let fallbacks = desired.fallbacks(&group);
        let fallbacks = fallbacks.iter().map(|(_, template)| template);
        desired.rolls.begin(
            group.clone(),
            wall_clock(&*self.cluster),
            fallbacks.chain([&primary]),
        );
        Ok(self.resubmit_group(&mut desired, group)?)
    }

    /// Changes targets, groups and executors in one atomic step.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn update(&self, change: DesiredChange) -> Result<(), Closed> {
        let mut desired = lock(&self.desired);
        let specs = change.whole.iter().flatten().chain(&change.groups);
        for group in specs.map(|(group, _)| group).chain(&change.remove) {
            desired
                .origins
                .record_set(group, wall_clock(&*self.cluster));
        }
        self.change(&mut desired, change)
    }

    /// Resumes rollouts started by another controller. Called after acquiring the Lease.
    pub(crate) fn resume_rollouts(&self, rolls: Rolls) -> Result<(), Closed> {
        let mut desired = lock(&self.desired);
        let DesiredState {
            rolls: own_rolls,
            groups: desired_groups,
            ..
        } = &mut *desired;
        let mut groups = own_rolls.merge_newer(rolls, desired_groups).into_iter();
        groups.try_for_each(|group| self.resubmit_group(&mut desired, group))
    }

    /// Resubmits a group's templates after a rollout has changed their hashes.
    fn resubmit_group(&self, desired: &mut DesiredState, group: Group) -> Result<(), Closed> {
        let fallbacks = desired.fallbacks(&group);
        if !fallbacks.is_empty() {
            let mut config = desired.requests.config.group(&group).clone();
            config.fallbacks = desired.add_fallbacks(&group, fallbacks);
            let path = desired.requests.claim_paths.get(&group).cloned();
            self.set_group_config(desired, &group, config, path)?;
        }
        let desired_group = desired.groups.get(&group).cloned();
        match desired_group.zip(desired.template(&group).cloned()) {
            Some((desired_group, template)) => {
                self.submit_group(desired, group, template, desired_group)
            }
            None => Ok(()),
        }
    }

    fn submit_group(
        &self,
        desired: &mut DesiredState,
        group: Group,
        template: Template,
        mut desired_group: DesiredGroup,
    ) -> Result<(), Closed> {
        desired_group.template = desired.add_template(&group, template);
        let mut change = DesiredChange::default();
        change.groups.insert(group, desired_group);
        self.change(desired, change)
    }

    /// Adds a group, or changes the settings that `spec` names. If the template changes, the group's
    /// executors are replaced in a rollout. Changes to `claims` and `resize` apply to new executors. An
    /// invalid value in the config causes a [warning](crate::Diagnostic::InvalidConfig).
    ///
    /// # Errors
    /// Fails if the fleet has ended or the group is invalid.
    pub fn set_group(&self, group: impl Into<Group>, spec: GroupSpec) -> Result<(), AddError> {
        Internals(self).set_group_with_removals(group.into(), spec, DesiredChange::default())
    }

    pub(super) fn put_group(
        &self,
        desired: &mut DesiredState,
        group: Group,
        spec: GroupSpec,
        mut change: DesiredChange,
    ) -> Result<(), AddError> {
        let requests = &desired.requests;
        let mut config = (spec.config).unwrap_or_else(|| requests.config.group(&group).clone());
        let path = (spec.claim_path).or_else(|| requests.claim_paths.get(&group).cloned());
        let fallbacks =
            (spec.fallbacks).unwrap_or_else(|| rebased_fallbacks(desired, &group, &spec.template));
        DesiredState::validate(&group, &spec.template, &config, path.as_deref())?;
        for (_, template) in &fallbacks {
            DesiredState::validate(&group, template, &config, path.as_deref())?;
        }
        config.fallbacks = desired.add_fallbacks(&group, fallbacks);
        let current = desired.groups.get(&group);
        let target = spec.target.or(current.map(|it| it.target)).unwrap_or(0);
        let maximum = spec.maximum.unwrap_or(current.and_then(|it| it.maximum));
        self.set_group_config(desired, &group, config, path)?;
        let desired_group = DesiredGroup {
            target,
            maximum,
            template: desired.add_template(&group, spec.template),
        };
        change.groups.insert(group, desired_group);
        Ok(self.change(desired, change)?)
    }

    pub(super) fn set_group_config(
        &self,
        desired: &mut DesiredState,
        group: &Group,
        config: GroupConfig,
        claim_path: Option<String>,
    ) -> Result<(), Closed> {
        let requests = desired.requests_mut();
        requests.configure(group.clone(), config.clone(), claim_path);
        let config = Box::new(desired.rolls.apply_to_config(group, config));
        self.send(Message::GroupConfig(group.clone(), config))
    }
}

impl Internals<'_> {
    /// Like [`set_group`](Handle::set_group), but also releases or kills the executors in `removals`
    /// in the same step.
    pub fn set_group_with_removals(
        &self,
        group: Group,
        spec: GroupSpec,
        removals: DesiredChange,
    ) -> Result<(), AddError> {
        let (mut desired, has_target) = (lock(&self.desired), spec.target.is_some());
        self.put_group(&mut desired, group.clone(), spec, removals)?;
        if has_target {
            desired
                .origins
                .record_set(&group, wall_clock(&*self.cluster));
        }
        Ok(())
    }

    /// Applies `change` and sets the group's target in one step. With `None`, the target is
    /// unchanged.
    pub fn scale_with_removals(
        &self,
        group: Group,
        target: Option<u64>,
        change: DesiredChange,
    ) -> Result<(), ScaleError> {
        self.update_with_target(group, target, change)
    }

    /// Returns whether the group is a pool (POOL).
    pub fn is_pool(&self, group: &Group) -> bool {
        lock(&self.desired).requests.config.group(group).pool
    }

    /// Returns the number of groups that are pools, and the number of all groups.
    pub fn count_pools(&self) -> (usize, usize) {
        let desired = lock(&self.desired);
        (desired.pools.len(), desired.groups.len())
    }

    /// Frees the memory of all templates but those with these hashes.
    pub fn retain_templates(&self, hashes: &[u64]) {
        lock(&self.desired).requests_mut().templates.retain(hashes);
    }

    /// Returns whether a current or recent template runs its pods as the service account `name`.
    pub fn uses_service_account(&self, name: &str) -> bool {
        let requests = lock(&self.desired).requests.clone();
        requests.templates.use_service_account(name)
    }

    /// Returns the name, target and config of each desired group that is a pool (POOL).
    pub fn pools(&self) -> Vec<(Group, u64, GroupConfig)> {
        let desired = lock(&self.desired);
        let pools = desired.pools.iter().filter_map(|group| {
            let config = desired.requests.config.group(group).clone();
            Some((group.clone(), desired.groups.get(group)?.target, config))
        });
        pools.collect()
    }

    /// Returns what a new group is validated against: the fleet's config without its groups, the name
    /// of its main container if it sets one, and whether its executors are processes.
    pub fn group_context(&self) -> (evenkeel_core::Config, Option<String>, bool) {
        let processes = self.cluster.info().runs_processes;
        let mut desired = lock(&self.desired);
        let own = &mut desired.requests_mut().config;
        let groups = std::mem::take(&mut own.groups);
        let config = own.clone();
        own.groups = groups;
        (config, desired.main_container.clone(), processes)
    }
}
