//! Groups that come, change and go while a fleet runs.

pub(in crate::shell) mod amend;
pub(in crate::shell) mod desired;
pub(in crate::shell) mod request;
pub(in crate::shell) mod rolls;

use super::{
    Handle,
    desired::DesiredState,
    handle::{AddError, Closed, ScaleError, kill_requests},
    message::Message,
};
use crate::{lock::lock, template::Template};
use evenkeel_core::{
    ExecutorId, Group, Span,
    config::GroupConfig,
    input::{DesiredChange, GroupWish},
    types::ID_PART_MAX,
};

/// A group with all its settings, for [`Handle::set_group`].
#[derive(Clone, Debug)]
pub struct GroupSpec {
    pub(crate) template: Template,
    pub(crate) target: Option<u64>,
    pub(crate) maximum: Option<u64>,
    pub(crate) config: GroupConfig,
    pub(crate) claim_path: Option<String>,
    pub(crate) fallbacks: Vec<(Span, Template)>,
}

impl GroupSpec {
    /// A group whose executors are created from this template, with the [default settings](crate::defaults::group).
    pub fn new(template: impl Into<Template>) -> Self {
        Self {
            template: template.into(),
            target: None,
            maximum: None,
            config: crate::defaults::group(),
            claim_path: None,
            fallbacks: Vec::new(),
        }
    }

    /// The number of executors. Without this call, an existing group keeps its target, and a new one has none.
    #[must_use]
    pub fn target(mut self, target: u64) -> Self {
        self.target = Some(target);
        self
    }

    /// The highest target you expect: it sets how many failures halt the fleet.
    #[must_use]
    pub fn maximum(mut self, maximum: Option<u64>) -> Self {
        self.maximum = maximum;
        self
    }

    /// The group's settings. Begin with [`defaults::group`](crate::defaults::group).
    #[must_use]
    pub fn config(mut self, config: GroupConfig) -> Self {
        self.config = config;
        self
    }

    /// Adds a fallback template: new executors are created from it when one of the template before it got no node for `after`, or
    /// when they are repeatedly preempted. Each call adds one, in order.
    #[must_use]
    pub fn fallback(mut self, after: Span, template: impl Into<Template>) -> Self {
        self.fallbacks.push((after, template.into()));
        self
    }

    /// The absolute path at which the main container mounts its persistent volume claim; `/data` by default.
    #[must_use]
    pub fn claim_path(mut self, path: impl Into<String>) -> Self {
        self.claim_path = Some(path.into());
        self
    }
}

impl Handle {
    /// Adds a group, or gives an existing one these settings. If the template differs, its executors are replaced, one after another.
    /// Changes of `claims` and `resize` apply to new executors.
    ///
    /// # Errors
    /// The fleet has ended, or there can't be such a group.
    pub fn set_group(&self, group: impl Into<Group>, spec: GroupSpec) -> Result<(), AddError> {
        self.set_group_with_removals(group.into(), spec, DesiredChange::default())
    }

    /// The same, with those who go with it.
    pub(crate) fn set_group_with_removals(
        &self,
        group: Group,
        spec: GroupSpec,
        removals: DesiredChange,
    ) -> Result<(), AddError> {
        self.put_group(&mut lock(&self.desired), group, spec, removals)
    }

    pub(super) fn put_group(
        &self,
        desired: &mut DesiredState,
        group: Group,
        mut spec: GroupSpec,
        mut change: DesiredChange,
    ) -> Result<(), AddError> {
        let path = spec.claim_path.as_deref();
        DesiredState::validate(&group, &spec.template, &spec.config, path)?;
        for (_, template) in &spec.fallbacks {
            DesiredState::validate(&group, template, &spec.config, path)?;
        }
        let fallbacks = std::mem::take(&mut spec.fallbacks);
        spec.config.fallbacks = desired.add_fallbacks(&group, fallbacks);
        let current_target = desired
            .groups
            .get(&group)
            .map(|desired_group| desired_group.target);
        let target = spec.target.or(current_target).unwrap_or(0);
        self.set_group_config(desired, &group, spec.config, spec.claim_path)?;
        let desired_group = GroupWish {
            target,
            maximum: spec.maximum,
            template: desired.add_template(&group, spec.template),
        };
        change.groups.insert(group, desired_group);
        Ok(self.change(desired, change)?)
    }

    /// Sets a group's target, and drains and deletes these executors, in one step: no others are deleted for a smaller target, and
    /// these are not replaced.
    ///
    /// # Errors
    /// The fleet has ended, or has no such group; or no fleet can have that many.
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
        self.scale_with_removals(group.into(), Some(target), removals)
    }

    /// Like [`scale_and_release`](Self::scale_and_release), but deletes the executors now, with their pods' own grace period.
    ///
    /// # Errors
    /// The fleet has ended, or has no such group; or no fleet can have that many.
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
        self.scale_with_removals(group.into(), Some(target), removals)
    }

    /// Without a target it stays as it is.
    pub(crate) fn scale_with_removals(
        &self,
        group: Group,
        target: Option<u64>,
        mut change: DesiredChange,
    ) -> Result<(), ScaleError> {
        if let Some(target) = target.filter(|target| *target > u64::from(ID_PART_MAX)) {
            return Err(ScaleError::TooLarge(target));
        }
        let mut desired = lock(&self.desired);
        let Some(desired_group) = desired.groups.get(&group) else {
            return Err(ScaleError::NoSuchGroup(group.to_string()));
        };
        if let Some(target) = target {
            let mut desired_group = desired_group.clone();
            desired_group.target = target;
            change.groups.insert(group, desired_group);
        }
        Ok(self.change(&mut desired, change)?)
    }

    /// Whether that group is a pool (POOL).
    #[cfg(feature = "http")]
    pub(crate) fn is_pool(&self, group: &Group) -> bool {
        lock(&self.desired).requests.config.group(group).pool
    }

    /// What keys of a fleet file say of a group, in the place of that fleet.
    ///
    /// # Errors
    /// Says which key is wrong, and what to write.
    #[cfg(feature = "http")]
    pub(crate) fn parse_group(&self, name: &Group, keys: &str) -> Result<GroupSpec, String> {
        let desired = lock(&self.desired);
        let (config, main_container) = (
            desired.requests.config.clone(),
            desired.main_container.clone(),
        );
        drop(desired);
        let context = crate::file::running::FleetContext {
            config: &config,
            main_container,
            processes: self.cluster.runs_processes(),
        };
        crate::file::running::parse_group(keys, name, context)
    }

    /// NEXT: the group is to have this template, and its fallbacks differ from that as they did from the one before.
    pub(super) fn derive_fallbacks(
        &self,
        desired: &mut DesiredState,
        group: &Group,
        template: &Template,
    ) -> Result<(), Closed> {
        let primary = desired.template(group).cloned();
        if let Some(primary) = primary.filter(|primary| primary.hash() != template.hash()) {
            let derived = |fallback: &Template| {
                amend::merge_template(&primary, fallback.clone(), Some(template))
            };
            self.map_fallbacks(desired, group, derived)?;
        }
        Ok(())
    }

    /// Makes another template of each of the group's fallbacks.
    pub(super) fn map_fallbacks(
        &self,
        desired: &mut DesiredState,
        group: &Group,
        change: impl Fn(&Template) -> Template,
    ) -> Result<(), Closed> {
        let mut fallbacks = desired.fallbacks(group);
        if fallbacks.is_empty() {
            return Ok(());
        }
        for (_, template) in &mut fallbacks {
            *template = change(template);
        }
        let mut config = desired.requests.config.group(group).clone();
        config.fallbacks = desired.add_fallbacks(group, fallbacks);
        let path = desired.requests.claim_paths.get(group).cloned();
        self.set_group_config(desired, group, config, path)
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
