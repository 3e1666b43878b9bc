//! `evenkeel scale`, `roll`, `suspend` and `resume`: change the desired state of a running fleet.

use super::args::{FleetSelector, RollArgs, ScaleArgs};
use crate::{
    client::responses,
    exit::{CliError, Exit},
    messages::executors,
    print,
};
use evenkeel::{
    core::{plan::Unmet, types::ID_PART_MAX},
    shell::ScaleError,
};
use http::Method;
use serde_json::{Value, json};
use std::{collections::BTreeMap, fmt::Write};

/// Returns whether the argument is a target such as `small=5`. If the fleet is omitted, clap parses
/// the first target as the fleet.
pub fn is_target(text: &str) -> bool {
    text.contains('=') && !text.contains("://")
}

/// Sets the targets of one or more groups.
pub fn scale(args: &ScaleArgs) -> Result<Exit, CliError> {
    let mut selector = args.whom.clone();
    let first = selector.fleet.take_if(|fleet| is_target(fleet));
    let mut targets = BTreeMap::new();
    for text in first.iter().chain(&args.groups) {
        let (group, target) = parse_target(text)?;
        targets.insert(group, target);
    }
    if targets.is_empty() {
        return Err(
            "no target given; specify a group and a number of executors, e.g. small=5".into(),
        );
    }
    let (api, fleet) = selector.leader()?;
    // Check all group names before changing anything. A fleet lists no groups until its first
    // status.
    let is_unknown_group =
        |group: &&String| !fleet.groups.is_empty() && !fleet.groups.contains_key(&***group);
    if let Some(group) = targets.keys().find(is_unknown_group) {
        return Err(responses::unknown_group(&fleet, group));
    }
    let mut text = String::new();
    for (group, target) in &targets {
        let (path, body) = (format!("groups/{group}"), json!({"target": target}));
        if let Err(error) = api.send_json(Method::PUT, &path, &body) {
            // Earlier changes are not rolled back, so report them.
            let _ = print::text(&text);
            return Err(error.into());
        }
        let before = fleet.groups.get(&**group).map(|status| status.target);
        let before = before.filter(|before| before != target);
        let before = before.map_or(String::new(), |before| format!(" (was {before})"));
        let _ = writeln!(text, "{group} scaled to {}{before}", executors(*target));
    }
    Ok(print::text(&text))
}

/// Parses a `GROUP=N` argument such as `small=5`.
fn parse_target(text: &str) -> Result<(String, u64), CliError> {
    let parsed = text.split_once('=').and_then(|(group, target)| {
        let is_name_char = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        let is_group = !group.is_empty() && group.chars().all(is_name_char);
        is_group.then_some((group.to_owned(), target.trim().parse().ok()?))
    });
    match parsed {
        Some((_, target)) if target > u64::from(ID_PART_MAX) => {
            Err(ScaleError::TooLarge(target).to_string().into())
        }
        Some(parsed) => Ok(parsed),
        None => {
            let reason =
                "is not a valid target; expected GROUP=N with a whole number, e.g. small=5";
            Err(format!("{text:?} {reason}").into())
        }
    }
}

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
    let count = executors(status.counting);
    Ok(print::line(&format!(
        "{group}: {count} will be replaced, one at a time"
    )))
}

/// Suspends the fleet, which releases all of its executors.
pub fn suspend(selector: &FleetSelector) -> Result<Exit, CliError> {
    let (api, fleet) = selector.leader()?;
    let suspended = json!({"suspended": true});
    api.send_json(Method::PUT, "fleet/suspension", &suspended)?;
    let current = fleet.groups.values().map(|group| group.counting).sum();
    let (name, count) = (&fleet.fleet, executors(current));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn target_needs_group_and_number() {
        assert_eq!(
            parse_target("a.b_c-1=5").ok(),
            Some(("a.b_c-1".to_owned(), 5))
        );
        for invalid in [
            "small",
            "=5",
            "small=",
            "small=-1",
            "small=5x",
            "a/b=1",
            "small=9999999999",
        ] {
            assert!(parse_target(invalid).is_err(), "{invalid}");
        }
    }
}
