//! Applies a reloaded definition to a running fleet as a three-way merge. Values that changed
//! between the old and new definitions are applied. All others keep their current value, including
//! changes made at runtime.

use super::{GroupSpec, desired::DesiredState};
use evenkeel_core::{Group, Span, config::GroupConfig, defaults, input::DesiredGroup};
use evenkeel_port::template::{CLAIM_PATH, Template, merge::merge};

/// Returns `after` if it differs from `before`, otherwise `current`.
fn changed_or_current<T: PartialEq>(before: &T, after: T, current: T) -> T {
    if *before == after { current } else { after }
}

/// Returns the spec that applies the changes from `before` to `after` to an existing group.
pub(crate) fn merge_spec(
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
fn merge_template(before: &Template, after: Template, current: Option<&Template>) -> Template {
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

/// Returns the group's fallbacks for a new primary template, so that each differs from `template`
/// in the same way as it differed from the previous one.
pub(crate) fn rebased_fallbacks(
    desired: &DesiredState,
    group: &Group,
    template: &Template,
) -> Vec<(Span, Template)> {
    let mut fallbacks = desired.fallbacks(group);
    if let Some(primary) = desired.template(group) {
        for (_, fallback) in &mut fallbacks {
            *fallback = merge_template(primary, fallback.clone(), Some(template));
        }
    }
    fallbacks
}
