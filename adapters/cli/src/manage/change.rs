//! `evenkeel roll`, `suspend` and `resume`: change the desired state of a running fleet.

use super::args::{FleetSelector, RollArgs};
use crate::{
    client::responses,
    exit::{CliError, Exit},
    print,
};
use http::Method;
use serde_json::{Value, json};

/// Starts a rollout that replaces the executors of a group.
pub fn roll(args: &RollArgs) -> Result<Exit, CliError> {
    let (selector, group) = args
        .whom
        .split_argument(args.group.as_deref(), "the group")?;
    let (api, fleet) = selector.leader()?;
    if !fleet.groups.contains_key(&*group) {
        return Err(responses::unknown_group(&fleet, &group));
    }
    let effect = api.change(Method::POST, &format!("groups/{group}/roll"), &Value::Null)?;
    Ok(print::line(&effect))
}

/// Suspends the fleet, which releases all of its executors.
pub fn suspend(selector: &FleetSelector) -> Result<Exit, CliError> {
    let (api, _) = selector.leader()?;
    let effect = api.change(Method::PUT, "fleet/suspension", &json!({"suspended": true}))?;
    Ok(print::line(&format!(
        "{effect} To end the suspension, run `evenkeel resume`."
    )))
}

/// Ends a suspension, a halt and all backoffs.
pub fn resume(selector: &FleetSelector) -> Result<Exit, CliError> {
    let (api, fleet) = selector.leader()?;
    // A new driver may not have read a saved suspension yet, so this request is always sent.
    let unsuspended = api.change(
        Method::PUT,
        "fleet/suspension",
        &json!({"suspended": false}),
    )?;
    let resumed = api.change(Method::POST, "fleet/resume", &Value::Null);
    Ok(print::line(&match fleet.verdict.suspended {
        true if !fleet.verdict.halted => unsuspended,
        true => format!("The suspension ends. {}", resumed?),
        false => resumed?,
    }))
}
