//! Applies a reloaded definition to a running fleet as a three-way merge. Values that changed
//! between the old and new definitions are applied. All others keep their current value, including
//! changes made at runtime.

use super::{GroupSpec, desired::DesiredState};
use crate::{
    handle::{AddError, Closed, Handle},
    message::Message,
};
use evenkeel_core::{
    Config, Group, Span,
    config::GroupConfig,
    defaults,
    input::{DesiredChange, DesiredGroup},
};
use evenkeel_port::{
    template::{CLAIM_PATH, Template, merge::merge},
    util::lock,
};

/// Returns `after` if it differs from `before`, otherwise `current`.
fn changed_or_current<T: PartialEq>(before: &T, after: T, current: T) -> T {
    if *before == after { current } else { after }
}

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

fn merge_spec(
    desired: &DesiredState,
    group: &Group,
    desired_group: &DesiredGroup,
    before: &GroupSpec,
    after: GroupSpec,
) -> GroupSpec {
    let requests = &desired.requests;
    let current = requests.templates.get(desired_group.template);
    let primary = merge_template(&before.template, after.template.clone(), current);
    GroupSpec {
        fallbacks: Some(merge_fallbacks(desired, group, before, &after, &primary)),
        template: primary,
        target: after.target.filter(|_| before.target != after.target),
        maximum: Some(changed_or_current(
            &before.maximum.flatten(),
            after.maximum.flatten(),
            desired_group.maximum,
        )),
        config: Some(merge_config(
            &before.config.clone().unwrap_or_else(defaults::group),
            after.config.unwrap_or_else(defaults::group),
            requests.config.group(group),
        )),
        claim_path: (before.claim_path != after.claim_path)
            .then(|| after.claim_path.unwrap_or_else(|| CLAIM_PATH.to_owned())),
    }
}

/// Returns the `current` template with the changes from `before` to `after` applied.
pub(crate) fn merge_template(
    before: &Template,
    after: Template,
    current: Option<&Template>,
) -> Template {
    let Some(current) = current.filter(|current| current.hash() != before.hash()) else {
        return after;
    };
    if before.hash() == after.hash() {
        return current.clone();
    }
    match (before, &after, current) {
        (Template::Same(before), Template::Same(new), Template::Same(current)) => current
            .merge_changes(before, new)
            .map_or(after, Template::Same),
        _ => after,
    }
}

fn merge_config(before: &GroupConfig, after: GroupConfig, current: &GroupConfig) -> GroupConfig {
    let [old, new, current_json] =
        [before, &after, current].map(|config| serde_json::to_value(config).unwrap_or_default());
    let merged = serde_json::from_value(merge(&old, &new, &current_json));
    GroupConfig {
        // The caller replaces these with the spec's fallbacks.
        fallbacks: current.fallbacks.clone(),
        ..merged.unwrap_or(after)
    }
}

/// Merges a group's fallbacks (NEXT). If `before` and `after` list the same fallbacks, the group
/// keeps its current ones. Otherwise each is merged like the primary template. A newly added
/// fallback is the merged primary template plus the fallback's differences from `after.template`.
fn merge_fallbacks(
    desired: &DesiredState,
    group: &Group,
    before: &GroupSpec,
    after: &GroupSpec,
    primary: &Template,
) -> Vec<(Span, Template)> {
    let current = desired.fallbacks(group);
    let fingerprint = |spec: &GroupSpec| -> Vec<(Span, u64)> {
        let all = spec.fallbacks.iter().flatten();
        all.map(|(after, template)| (*after, template.hash()))
            .collect()
    };
    if fingerprint(before) == fingerprint(after) {
        return current;
    }
    let merge_one = |(index, (span, new)): (usize, &(Span, Template))| {
        let new = new.clone();
        let old = before.fallbacks.as_ref().and_then(|all| all.get(index));
        match old.zip(current.get(index)) {
            Some(((old_span, old), (current_span, current))) => (
                changed_or_current(old_span, *span, *current_span),
                merge_template(old, new, Some(current)),
            ),
            None => (*span, merge_template(&after.template, new, Some(primary))),
        }
    };
    let fallbacks = after.fallbacks.iter().flatten();
    fallbacks.enumerate().map(merge_one).collect()
}
