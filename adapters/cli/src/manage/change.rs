//! `evenkeel roll`, `suspend` and `resume`: change the desired state of a running fleet.

use super::{
    args::{FleetSelector, RollArgs},
    warn_if_inactive,
};
use crate::{
    client::responses,
    exit::{CliError, Exit},
    messages::executors,
    print,
};
use evenkeel::core::plan::Unmet;
use http::Method;
use serde_json::{Value, json};

/// Starts a rollout that replaces the executors of a group.
pub fn roll(args: &RollArgs) -> Result<Exit, CliError> {
    let (selector, group) = args
        .whom
        .split_argument(args.group.as_deref(), "the group")?;
    let (api, fleet) = selector.leader()?;
    let Some(status) = fleet.groups.get(&*group) else {
        return Err(responses::unknown_group(&fleet, &group));
    };
    api.send_json(Method::POST, &format!("groups/{group}/roll"), &Value::Null)?;
    let count = executors(status.current);
    let is_inactive = warn_if_inactive(&fleet);
    Ok(print::line(&match status.current {
        0 => format!("{group} has no executors to replace"),
        _ if status.keeps_outdated => {
            format!("{group}: {count} will be replaced once you set roll.on_change to true")
        }
        _ if is_inactive => {
            format!("{group}: {count} will be replaced once the fleet can create executors")
        }
        _ => format!("{group}: {count} will be replaced in a rollout"),
    }))
}

/// Suspends the fleet, which releases all of its executors.
pub fn suspend(selector: &FleetSelector) -> Result<Exit, CliError> {
    let (api, fleet) = selector.leader()?;
    let suspended = json!({"suspended": true});
    api.send_json(Method::PUT, "fleet/suspension", &suspended)?;
    let current = fleet.groups.values().map(|group| group.current).sum();
    let (name, count) = (&fleet.fleet, executors(current));
    if responses::has_unmet(&fleet, Unmet::Suspended) {
        let text = format!("{name} is already suspended; run `evenkeel resume` to resume it");
        return Ok(print::line(&text));
    }
    Ok(print::line(&format!(
        "{name} suspended, releasing {count}; run `evenkeel resume` to restore them"
    )))
}

/// Resumes a suspended or halted fleet.
pub fn resume(selector: &FleetSelector) -> Result<Exit, CliError> {
    let (api, fleet) = selector.leader()?;
    let name = &fleet.fleet;
    // Always send the request, because the status can be slightly out of date.
    let suspended = json!({"suspended": false});
    api.send_json(Method::PUT, "fleet/suspension", &suspended)?;
    let is_halted = responses::has_unmet(&fleet, Unmet::Halted);
    // Until a new driver has listed the pods, its status does not show whether the fleet is halted.
    let is_unknown = responses::has_unmet(&fleet, Unmet::NotSynced);
    if is_halted || is_unknown {
        api.send_json(Method::POST, "fleet/resume", &Value::Null)?;
    }
    Ok(print::line(
        &match (responses::has_unmet(&fleet, Unmet::Suspended), is_halted) {
            (_, true) => format!("{name} resumed: it was halted and is creating executors again"),
            (true, false) => {
                format!("{name} resumed: it was suspended and is restoring its executors")
            }
            (false, false) if is_unknown => {
                format!("{name} resumed: its previous state is not known yet")
            }
            (false, false) => {
                format!("{name} is already running: it was neither suspended nor halted")
            }
        },
    ))
}
