//! Checks group keys and top-level keys for conflicts with the keys of `config`.

use super::{
    super::{config::OnMaxIdle, fleet::FleetKeys},
    Diagnostics, config, root,
};
use evenkeel_core::{
    Span,
    config::{EngineMode, FailurePolicy},
    input::Shutdown,
};

pub(super) fn check_against_config(keys: &FleetKeys, diagnostics: &mut Diagnostics) {
    check_top_level(keys, diagnostics);
    check_costs(keys, diagnostics);
    let fleet_config = &keys.config;
    for (name, group) in &keys.groups {
        let path = root("groups").then(&**name);
        if let (Some(group_limit), Some(fleet_limit)) =
            (group.maximum, fleet_config.max_executors.0)
            && group_limit > fleet_limit
        {
            diagnostics.warn(path.then("maximum"), format!(
                "{group_limit} exceeds config.max_executors ({fleet_limit}), so the group cannot \
                 reach it; lower it or raise config.max_executors"
            ));
        }
    }
    let total_target = keys.groups.values().map(|group| group.target).sum::<u64>();
    let Some(max) = fleet_config.max_executors.0 else {
        return;
    };
    if total_target > max {
        diagnostics.warn(
            config("max_executors"),
            format!(
                "{max} is less than the sum of the groups' targets ({total_target}), so the fleet \
             cannot reach them"
            ),
        );
    }
    let mut replacement_keys = keys
        .groups
        .iter()
        .filter(|(_, group)| group.target > 0)
        .filter_map(|(name, group)| {
            let path = root("groups").then(&**name);
            match group.roll.every.0 {
                Some(_) => Some(path.then("roll").then("every")),
                None if group.fallbacks.is_empty() => None,
                None => group
                    .replace_fallbacks
                    .then(|| path.then("replace_fallbacks")),
            }
        });
    if let Some(path) = replacement_keys
        .next()
        .filter(|_| total_target >= max && max > 0)
    {
        diagnostics.warn(
            path,
            format!(
                "config.max_executors ({max}) leaves no headroom above the sum of the targets \
             ({total_target}), so no replacement can be created; raise config.max_executors"
            ),
        );
    }
}

fn check_top_level(keys: &FleetKeys, diagnostics: &mut Diagnostics) {
    let fleet_config = &keys.config;
    if let Some(max) = fleet_config.max_failures
        && fleet_config.failure_window.0.is_none()
        && fleet_config.on_max_failures != FailurePolicy::BackOff
        && keys.run_for.is_none()
    {
        diagnostics.warn(
            config("failure_window"),
            format!(
                "with never, a long-running fleet eventually halts at failure number {} \
             (max_failures); use a duration such as 1h",
                max.saturating_add(1)
            ),
        );
    }
    if keys.shutdown == Some(Shutdown::Drain) && fleet_config.drain_timeout.0 == Span(0) {
        diagnostics.warn(
            root("shutdown"),
            "drain with config.drain_timeout: 0 deletes all executors immediately; use delete, \
             or a timeout such as 5m",
        );
    }
}

/// COST: checks cost keys that depend on or conflict with other keys.
fn check_costs(keys: &FleetKeys, diagnostics: &mut Diagnostics) {
    let fleet_config = &keys.config;
    let shuts_down = fleet_config.on_max_idle == OnMaxIdle::Shutdown;
    if shuts_down && fleet_config.max_idle.0.is_none() {
        diagnostics.warn(
            config("on_max_idle"),
            "has no effect without max_idle; set max_idle too, such as 30m",
        );
    } else if fleet_config.max_idle.0.is_some()
        && !shuts_down
        && fleet_config.engine == EngineMode::None
    {
        diagnostics.warn(
            config("max_idle"),
            "has no effect with engine: none, because every running executor counts as busy; use \
             on_max_idle: shutdown to end a fleet that has no executors",
        );
    }
    if fleet_config.max_cost.0.is_some()
        && keys.groups.values().all(|group| group.price.0.is_none())
    {
        diagnostics.warn(
            config("max_cost"),
            "has no effect unless a group has a price; set one, such as price: 0.25",
        );
    }
}
