//! ROLL, CLAIM, SIZE, MORE, POOL, WORK: checks for group keys that conflict with each other or with
//! the template.

use super::{
    super::{
        config::ConfigKeys,
        group::GroupKeys,
        values::{Bytes, QuantityText},
    },
    Diagnostics,
};
use evenkeel_port::template::{FieldPath, main_container_of};
use serde_json::Value;

pub(super) fn check_features(
    group: &GroupKeys,
    path: &FieldPath,
    keys: &ConfigKeys,
    diagnostics: &mut Diagnostics,
) {
    check_roll(group, &path.then("roll"), diagnostics);
    if let Some(claims) = &group.claims {
        super::claims::check_claims(claims, &path.then("claims"), diagnostics);
    }
    if group.pool {
        check_pool(&path.then("pool"), keys, diagnostics);
    }
    check_pool_limits(group, path, diagnostics);
    check_self_reporting(group, path, diagnostics);
    check_resize(group, path, keys, diagnostics);
    check_resource_increases(group, path, keys, diagnostics);
}

fn check_pool(path: &FieldPath, keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    if keys.max_idle.0.is_some() {
        let message = "with config.max_idle, a pool that is unused for that long has no executors until \
             its target changes";
        diagnostics.warn(path.clone(), message);
    }
}

fn check_pool_limits(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    if group.max_hire.0.is_some() && !group.pool {
        diagnostics.warn(path.then("max_hire"), "has no effect without pool: true");
    }
    if group.pool_size.is_some() && group.target > 0 {
        let message = "conflicts with target, because the pool sets the target; remove one of them";
        diagnostics.error(path.then("pool_size"), message);
    }
}

fn check_self_reporting(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    if !group.self_reporting {
        for (key, is_set) in [
            ("report_timeout", group.report_timeout.is_some()),
            ("busy_timeout", group.busy_timeout.is_some()),
        ] {
            if is_set {
                diagnostics.warn(path.then(key), "has no effect without self_reporting: true");
            }
        }
    }
}

fn check_roll(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    let roll = &group.roll;
    if roll.min_tasks > 0 && roll.every.0.is_none() {
        diagnostics.warn(
            path.then("min_tasks"),
            "has no effect without roll.every; set roll.every or remove this key",
        );
    }
    if group.target > 0 && u64::from(roll.max_surge) > group.target && roll.every.0.is_some() {
        diagnostics.warn(
            path.then("max_surge"),
            format!(
                "{} exceeds target ({}), so all executors are replaced at once; lower it",
                roll.max_surge, group.target
            ),
        );
    }
}

fn check_resize(
    group: &GroupKeys,
    path: &FieldPath,
    keys: &ConfigKeys,
    diagnostics: &mut Diagnostics,
) {
    let Some(resize) = &group.resize else {
        return;
    };
    check_memory_limit("resize", resize.max, group, path, keys, diagnostics);
}

/// Checks that the group has a memory limit for `key` to increase, and that `max` is not below that
/// limit.
fn check_memory_limit(
    key: &str,
    max: Option<Bytes>,
    group: &GroupKeys,
    path: &FieldPath,
    keys: &ConfigKeys,
    diagnostics: &mut Diagnostics,
) {
    let (limit, requirement, remedy) = match &group.template {
        Some(template) => (
            main_memory_limit(template, keys),
            "a memory request and limit on the template's main container",
            "set both",
        ),
        None if group.image.is_none() && group.command.is_empty() => return,
        None => (
            group.resources.memory.clone(),
            "resources.memory",
            "set it to a value such as 4Gi",
        ),
    };
    let Some(limit) = limit else {
        diagnostics.error(
            path.then(key),
            format!(
                "requires {requirement}, because there is otherwise no memory limit to increase; \
             {remedy}"
            ),
        );
        return;
    };
    if let (Some(bytes), Some(max)) = (limit.bytes().ok(), max)
        && max.0 < bytes
    {
        diagnostics.error(
            path.then(key).then("max"),
            format!(
                "must not be less than {} ({}); raise it or lower the memory limit",
                if group.template.is_some() {
                    "the memory limit of the template's main container"
                } else {
                    requirement
                },
                limit.0
            ),
        );
    }
}

fn check_resource_increases(
    group: &GroupKeys,
    path: &FieldPath,
    keys: &ConfigKeys,
    diagnostics: &mut Diagnostics,
) {
    if let Some(increase) = &group.more_memory {
        check_memory_limit(
            "more_memory",
            Some(increase.max),
            group,
            path,
            keys,
            diagnostics,
        );
    }
    let has_limit = |template: &Value| {
        let spec = template["spec"].to_string();
        spec.contains("\"ephemeral-storage\"") || spec.contains("\"sizeLimit\"")
    };
    if group.more_disk.is_some() && !group.template.as_ref().is_some_and(has_limit) {
        diagnostics.warn(
            path.then("more_disk"),
            "has no effect unless the template has a disk limit: an ephemeral-storage limit or a \
             sizeLimit",
        );
    }
}

/// Returns the memory limit of the template's main container, or `None` unless it has both a memory
/// request and a limit.
fn main_memory_limit(template: &Value, keys: &ConfigKeys) -> Option<QuantityText> {
    let annotated = main_container_of(template).as_str();
    let main = keys.main_container.as_deref().or(annotated);
    let containers = template["spec"]["containers"].as_array()?;
    let mut remaining = containers.iter();
    let container =
        remaining.find(|container| main.is_none_or(|main| container["name"] == main))?;
    let resources = &container["resources"];
    let amount = |value: &Value| match value {
        Value::String(text) => Some(QuantityText(text.clone())),
        Value::Number(number) => Some(QuantityText(number.to_string())),
        _ => None,
    };
    amount(&resources["requests"]["memory"])?;
    amount(&resources["limits"]["memory"])
}
