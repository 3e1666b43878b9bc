//! Checks group keys and top-level keys for conflicts with the keys of `config`.

use super::{
    super::{config::OnMaxIdle, fleet::FleetKeys},
    Diagnostics, config, root,
};
use evenkeel_core::{
    Span,
    config::{EngineMode, TooMany},
    input::Shutdown,
};

pub(super) fn check_against_config(keys: &FleetKeys, diagnostics: &mut Diagnostics) {
    check_top_level(keys, diagnostics);
    check_costs(keys, diagnostics);
    let fleet_config = &keys.config;
    for (name, group) in &keys.groups {
        let path = root("groups").then(&**name);
        if let (Some(group_limit), Some(fleet_limit)) =
            (group.max_pending.0, fleet_config.max_pending.0)
            && group_limit > fleet_limit
        {
            diagnostics.error(path.then("max_pending"), format!(
                "{group_limit} is more than config.max_pending, which is {fleet_limit}; lower the one or raise the other"
            ));
        }
        if let (Some(group_limit), Some(fleet_limit)) =
            (group.maximum, fleet_config.max_executors.0)
            && group_limit > fleet_limit
        {
            diagnostics.warn(path.then("maximum"), format!(
                "{group_limit} is more than config.max_executors, which is {fleet_limit}: the group will not get there; lower the one or raise the other"
            ));
        }
        if let (Some(minimum), Some(max)) = (group.minimum, fleet_config.max_executors.0)
            && minimum > max
        {
            diagnostics.error(path.then("minimum"), format!(
                "{minimum} is more than config.max_executors, which is {max}: the group would begin again and again, and never get there; lower the one or raise the other"
            ));
        }
    }
    let total_target = keys.groups.values().map(|group| group.target).sum::<u64>();
    let Some(max) = fleet_config.max_executors.0 else {
        return;
    };
    if total_target > max {
        diagnostics.warn(config("max_executors"), format!(
            "{max} is less than the {total_target} that the groups' targets come to: the fleet will not get there"
        ));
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
        diagnostics.warn(path, format!(
            "config.max_executors, which is {max}, leaves no room for a replacement beside the {total_target} that the targets come to: none will ever be made; raise it"
        ));
    }
}

fn check_top_level(keys: &FleetKeys, diagnostics: &mut Diagnostics) {
    let fleet_config = &keys.config;
    if let Some(max) = fleet_config.max_failures
        && fleet_config.failure_window.0.is_none()
        && fleet_config.on_max_failures == TooMany::Halt
        && keys.run_for.is_none()
    {
        diagnostics.warn(config("failure_window"), format!(
            "with never, a fleet that lives for long is halted in the end, by its failure number {} (max_failures); write a time, 1h, say",
            max.saturating_add(1)
        ));
    }
    if keys.shutdown == Shutdown::Drain && fleet_config.drain_timeout.0 == Span(0) {
        diagnostics.warn(
            root("shutdown"),
            "drain with config.drain_timeout: 0 deletes all at once; write delete, or a time, 5m, say",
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
            "this does nothing without max_idle; write that too, as 30m",
        );
    } else if shuts_down && keys.shutdown == Shutdown::Leave {
        diagnostics.error(
            config("on_max_idle"),
            "shutdown does not go with shutdown: leave: idle executors would run on, with nobody to let them go; write suspend",
        );
    } else if fleet_config.max_idle.0.is_some()
        && !shuts_down
        && fleet_config.engine == EngineMode::None
    {
        diagnostics.warn(
            config("max_idle"),
            "this does nothing with engine: none, where whoever runs has work; on_max_idle: shutdown ends a fleet that has no executors",
        );
    }
    if fleet_config.max_cost.0.is_some()
        && keys.groups.values().all(|group| group.price.0.is_none())
    {
        diagnostics.warn(
            config("max_cost"),
            "this does nothing where no group has a price; write one, as price: 0.25",
        );
    }
}
