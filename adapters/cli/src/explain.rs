//! `evenkeel explain`: reports why a fleet is not at its target and how to fix that.

use crate::{
    args::ExplainArgs,
    client::{api::Api, local, responses},
    exit::{CliError, Exit},
    messages, print, verdict,
};
use evenkeel::{
    core::{Time, plan::State},
    status::{FleetStatus, GroupView},
};
use std::fmt::Write;

/// Queries the fleet and prints the explanation.
pub fn explain(args: &ExplainArgs) -> Result<Exit, CliError> {
    let (fleet, only_group) = match args.resource.connect(args.whom.fleet.as_deref())? {
        Some(resource) => (resource.status()?, args.group.clone()),
        None => fetch_status(args)?,
    };
    match only_group.as_deref() {
        Some(group) if !fleet.groups.contains_key(group) => {
            Err(responses::unknown_group(&fleet, group))
        }
        only_group => Ok(print::text(&explain_fleet(&fleet, only_group))),
    }
}

/// Formats the conditions of the whole fleet, and then those of each group.
fn explain_fleet(fleet: &FleetStatus, only_group: Option<&str>) -> String {
    let (name, now) = (&fleet.fleet, fleet.now);
    let own = fleet.verdict.conditions.iter();
    let own = own.filter(|it| it.group.is_none());
    let mut text = String::from_iter(own.map(|it| verdict::condition("  ", it, now)));
    // The group of a halt's cause may have been removed.
    let failure = fleet.verdict.last_failure.iter();
    let failure = failure.filter(|it| !fleet.groups.contains_key(&it.group));
    text.extend(failure.map(|it| verdict::failure("  ", it, now)));
    if !text.is_empty() {
        text.insert_str(
            0,
            &format!("fleet {name} is {}.\n", verdict::title(&fleet.verdict)),
        );
    } else if fleet.groups.is_empty() {
        text = format!("fleet {name} has no groups\n");
    }
    for (name, group) in &fleet.groups {
        if only_group.is_none_or(|only| only == &**name) {
            text += &explain_group(name, group, now);
            let fallback = fleet.fallbacks_in_use.get(name);
            text.extend(fallback.map(|in_use| format!("  {}.\n", in_use.says)));
        }
    }
    for (node, until) in &fleet.nodes_left_out {
        let remaining = messages::span(until.since(now));
        let _ = writeln!(
            text,
            "Node {node} is excluded for {remaining}: executors keep failing on it (avoid_nodes)."
        );
    }
    text
}

/// Returns the fleet's status, and the group to restrict the output to, if any.
fn fetch_status(args: &ExplainArgs) -> Result<(FleetStatus, Option<String>), CliError> {
    let fetch = |api: Api| Ok((api.get::<FleetStatus>("fleet")?, args.group.clone()));
    let not_found = match args.whom.api() {
        Ok(api) => return fetch(api),
        Err(not_found) => not_found,
    };
    let Some(name) = args.whom.fleet.as_ref().filter(|name| local::is_name(name)) else {
        return Err(not_found);
    };
    // If the fleet was omitted, the first argument is a group of the only local fleet.
    if args.group.is_none()
        && let Ok((fleet, _)) = Api::resolve(None, None).and_then(fetch)
        && fleet.groups.contains_key(&**name)
    {
        return Ok((fleet, Some(name.clone())));
    }
    // A name that matches no local fleet may be a host name.
    let host = Api::from_url(name, args.whom.token_file.as_ref());
    let host = host.and_then(|api| api.trusting(args.whom.ca_file.as_ref()));
    host.and_then(fetch).map_err(|_| not_found)
}

/// Formats a group's verdict, with one line for each of its own conditions.
fn explain_group(name: &str, group: &GroupView, now: Time) -> String {
    let verdict = group.verdict.clone().unwrap_or_default();
    if verdict.state == State::Healthy {
        return format!("{name} is at its target of {}.\n", group.desired);
    }
    let mut text = format!("{name} is {}.\n", verdict::title(&verdict));
    if group.busy > 0 {
        let (busy, idle) = (group.busy, group.idle);
        let _ = writeln!(
            text,
            "  {busy} busy, {idle} idle: a lower target removes idle workers first."
        );
    }
    let own = verdict.conditions.iter().filter(|it| it.group.is_some());
    text.extend(own.map(|it| verdict::condition("  ", it, now)));
    let failure = verdict.last_failure.iter();
    text.extend(failure.map(|it| verdict::failure("  ", it, now)));
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn explain_with(state: &str, conditions: Value, last_failure: Value) -> String {
        let verdict = json!({"state": state, "action": "required", "headline": state,
            "summary": "1 of 3 executors are ready", "suspended": false, "halted": false,
            "conditions": conditions, "last_failure": last_failure});
        let group = json!({"verdict": verdict, "desired": 3, "current": 1, "ready": 1,
            "by_class": {}, "failures": 0, "unmet": {}});
        let group = serde_json::from_value(group).expect("a valid group");
        explain_group("small", &group, Time(12_000))
    }

    #[test]
    fn condition_has_its_wait_its_remedy_and_the_clusters_message() {
        let quota = json!([{"reason": "quota", "group": "small", "action": "required",
            "executors": 2, "message": "a quota is full", "remedy": "raise it", "wait": "retry",
            "until": 42_000, "details": ["exceeded quota: few"]}]);
        assert_eq!(
            explain_with("blocked", quota, Value::Null),
            "small is blocked, needs action (1 of 3 executors are ready).\n  \
             2 executors: a quota is full (next attempt in 30s). What to do: raise it.\n    \
             exceeded quota: few.\n"
        );
    }

    #[test]
    fn failure_has_the_last_lines_of_its_output() {
        let output = Vec::from_iter((1..=30).map(|line| format!("line {line}"))).join("\n");
        let failure = json!({"group": "small", "executor": "1-4", "cause": "app_failed",
            "output": output, "at": 10_000});
        let text = explain_with("failing", json!([]), failure);
        assert!(
            text.contains("  1-4 failed 2s ago: app_failed\n    line 21\n"),
            "{text}"
        );
        assert!(text.ends_with("    line 30\n"), "{text}");
    }
}
