//! Groups that come, change and go while a fleet runs.

pub(in crate::shell) mod amend;
pub(in crate::shell) mod request;
pub(in crate::shell) mod rolls;
pub(in crate::shell) mod wanted;

use super::{
    Handle,
    handle::{AddError, Closed, ScaleError, killed},
    message::Message,
    wanted::Wanted,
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
    pub(crate) knobs: GroupConfig,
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
            knobs: crate::defaults::group(),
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
        self.knobs = config;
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
        self.set_group_and(group.into(), spec, DesiredChange::default())
    }

    /// The same, with those who go with it.
    pub(crate) fn set_group_and(
        &self,
        group: Group,
        spec: GroupSpec,
        leavers: DesiredChange,
    ) -> Result<(), AddError> {
        self.put_group(&mut lock(&self.wanted), group, spec, leavers)
    }

    pub(super) fn put_group(
        &self,
        wanted: &mut Wanted,
        group: Group,
        mut spec: GroupSpec,
        mut change: DesiredChange,
    ) -> Result<(), AddError> {
        let path = spec.claim_path.as_deref();
        Wanted::check(&group, &spec.template, &spec.knobs, path)?;
        for (_, template) in &spec.fallbacks {
            Wanted::check(&group, template, &spec.knobs, path)?;
        }
        let fallbacks = std::mem::take(&mut spec.fallbacks);
        spec.knobs.fallbacks = wanted.add_fallbacks(&group, fallbacks);
        let before = wanted.wishes.get(&group).map(|wish| wish.target);
        let target = spec.target.or(before).unwrap_or(0);
        self.set_knobs(wanted, &group, spec.knobs, spec.claim_path)?;
        let wish = GroupWish {
            target,
            maximum: spec.maximum,
            template: wanted.add_template(&group, spec.template),
        };
        change.groups.insert(group, wish);
        Ok(self.change(wanted, change)?)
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
        let leavers = DesiredChange {
            release: executors.into_iter().collect(),
            ..DesiredChange::default()
        };
        self.scale_and(group.into(), Some(target), leavers)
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
        let leavers = DesiredChange {
            kill: killed(executors),
            ..DesiredChange::default()
        };
        self.scale_and(group.into(), Some(target), leavers)
    }

    /// Without a target it stays as it is.
    pub(crate) fn scale_and(
        &self,
        group: Group,
        target: Option<u64>,
        mut change: DesiredChange,
    ) -> Result<(), ScaleError> {
        if let Some(target) = target.filter(|target| *target > u64::from(ID_PART_MAX)) {
            return Err(ScaleError::TooLarge(target));
        }
        let mut wanted = lock(&self.wanted);
        let Some(wish) = wanted.wishes.get(&group) else {
            return Err(ScaleError::NoSuchGroup(group.to_string()));
        };
        if let Some(target) = target {
            let mut wish = wish.clone();
            wish.target = target;
            change.groups.insert(group, wish);
        }
        Ok(self.change(&mut wanted, change)?)
    }

    /// Whether that group is a pool (POOL).
    #[cfg(feature = "http")]
    pub(crate) fn is_pool(&self, group: &Group) -> bool {
        lock(&self.wanted).requests.config.group(group).pool
    }

    /// What keys of a fleet file say of a group, in the place of that fleet.
    ///
    /// # Errors
    /// Says which key is wrong, and what to write.
    #[cfg(feature = "http")]
    pub(crate) fn read_group(&self, name: &Group, keys: &str) -> Result<GroupSpec, String> {
        let wanted = lock(&self.wanted);
        let (config, main_container) = (
            wanted.requests.config.clone(),
            wanted.main_container.clone(),
        );
        drop(wanted);
        let within = crate::file::running::Within {
            config: &config,
            main_container,
            processes: self.cluster.runs_processes(),
        };
        crate::file::running::group(keys, name, within)
    }

    /// NEXT: the group is to have this template, and its fallbacks differ from that as they did from the one before.
    pub(super) fn derive_fallbacks(
        &self,
        wanted: &mut Wanted,
        group: &Group,
        template: &Template,
    ) -> Result<(), Closed> {
        let own = wanted.template(group).cloned();
        if let Some(own) = own.filter(|own| own.hash() != template.hash()) {
            let derived = |it: &Template| amend::template(&own, it.clone(), Some(template));
            self.change_fallbacks(wanted, group, derived)?;
        }
        Ok(())
    }

    /// Makes another template of each of the group's fallbacks.
    pub(super) fn change_fallbacks(
        &self,
        wanted: &mut Wanted,
        group: &Group,
        change: impl Fn(&Template) -> Template,
    ) -> Result<(), Closed> {
        let mut fallbacks = wanted.fallbacks(group);
        if fallbacks.is_empty() {
            return Ok(());
        }
        for (_, template) in &mut fallbacks {
            *template = change(template);
        }
        let mut knobs = wanted.requests.config.group(group).clone();
        knobs.fallbacks = wanted.add_fallbacks(group, fallbacks);
        let path = wanted.requests.claim_paths.get(group).cloned();
        self.set_knobs(wanted, group, knobs, path)
    }

    pub(super) fn set_knobs(
        &self,
        wanted: &mut Wanted,
        group: &Group,
        knobs: GroupConfig,
        claim_path: Option<String>,
    ) -> Result<(), Closed> {
        let requests = wanted.requests_mut();
        requests.configure(group.clone(), knobs.clone(), claim_path);
        let knobs = Box::new(wanted.rolls.knobs(group, knobs));
        self.send(Message::Knobs(group.clone(), knobs))
    }
}
