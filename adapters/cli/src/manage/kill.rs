//! `evenkeel kill`: terminates executors, which the fleet then replaces.

use super::{args::KillArgs, parse_executor};
use crate::{
    client::responses::{Executor, Executors},
    exit::{CliError, Exit},
    print,
};
use http::Method;
use serde_json::Value;

/// Returns whether the argument names an executor. If the fleet is omitted, clap parses the first
/// executor as the fleet.
pub fn is_executor(text: &str) -> bool {
    parse_executor(text).is_ok()
}

/// Terminates the given executors.
pub fn kill(args: &KillArgs) -> Result<Exit, CliError> {
    let mut selector = args.whom.clone();
    let first = selector.fleet.take_if(|fleet| is_executor(fleet));
    let requested = first.iter().chain(&args.executors);
    let requested: Vec<_> = requested
        .map(|text| parse_executor(text))
        .collect::<Result<_, _>>()?;
    let Some((pod_fleet, _)) = requested.first() else {
        return Err("no executor given; specify at least one ID, e.g. 1-3".into());
    };
    selector.fleet = selector.fleet.or_else(|| pod_fleet.clone());
    let (api, fleet) = selector.leader()?;
    let mut live: Executors = api.get("executors")?;
    live.executors.retain(Executor::is_alive);
    // Resolve all arguments before terminating any executor.
    let mut ids = Vec::new();
    for (pod_fleet, id) in &requested {
        let name = &fleet.fleet;
        if let Some(other) = pod_fleet
            .as_ref()
            .filter(|pod_fleet| pod_fleet[..] != **name)
        {
            return Err(format!("{other}-exec-{id} does not belong to fleet {name}").into());
        }
        let is_match = |candidate: &&Executor| {
            candidate.id == *id
                || candidate
                    .number
                    .is_some_and(|number| number.to_string() == *id)
        };
        let Some(executor) = live.executors.iter().find(is_match) else {
            return Err(format!("{name} has no executor {id}{}", live.hint()).into());
        };
        if !ids.contains(&executor.id) {
            ids.push(executor.id.clone());
        }
    }
    let mut exit = Exit::Success;
    for id in &ids {
        let effect = api.change(Method::POST, &format!("executors/{id}/kill"), &Value::Null)?;
        exit = print::line(&effect);
    }
    Ok(exit)
}
