//! `evenkeel explain`: reports why a fleet is not at its target and how to fix that.

use crate::{
    args::ExplainArgs,
    client::{api::Api, local, responses},
    exit::{CliError, Exit},
    messages, print,
};
use evenkeel::{
    core::{
        Span,
        plan::{Class, Reason, Unmet},
    },
    status::{FleetStatus, GroupView},
};
use serde::Deserialize;
use std::{cmp::Reverse, fmt::Write};

/// Maximum number of recent failures shown per group.
const MAX_FAILURES_SHOWN: usize = 3;

/// The fleet's recorded history: the part of the report page's data that this command needs.
#[derive(Default, Deserialize)]
struct History {
    groups: Vec<Group>,
    lanes: Vec<Lane>,
}

#[derive(Deserialize)]
struct Group {
    name: String,
}

/// The history of one executor.
#[derive(Deserialize)]
struct Lane {
    id: String,
    group: usize,
    end: Option<End>,
}

#[derive(Deserialize)]
struct End {
    at: u64,
    cause: String,
    failure: bool,
    evidence: String,
}

impl History {
    /// Returns the failed executors of a group and how they ended, newest first.
    fn failures(&self, group: &str) -> Vec<(&str, &End)> {
        let group = self.groups.iter().position(|entry| entry.name == group);
        let is_in_group = |lane: &&Lane| Some(lane.group) == group;
        let lanes = self.lanes.iter().filter(is_in_group);
        let ends = lanes.filter_map(|lane| Some((lane.id.as_str(), lane.end.as_ref()?)));
        let mut failures: Vec<_> = ends.filter(|(_, end)| end.failure).collect();
        failures.sort_by_key(|(_, end)| Reverse(end.at));
        failures
    }
}

/// Returns whether earlier failures block the group, that is, it is backing off or halted.
fn is_blocked_by_failures(group: &GroupView) -> bool {
    let unmet = &group.unmet;
    unmet.contains_key(&Unmet::BackingOff) || unmet.contains_key(&Unmet::Halted)
}

/// Queries the fleet and prints the explanation.
pub fn explain(args: &ExplainArgs) -> Result<Exit, CliError> {
    let (fleet, api, only_group) = match args.resource.connect(args.whom.fleet.as_deref())? {
        Some(resource) => (resource.status()?, None, args.group.clone()),
        None => fetch_status(args).map(|(fleet, api, group)| (fleet, Some(api), group))?,
    };
    // The history is empty if the run keeps no flight record in memory, as the operator doesn't.
    let history = match api.filter(|_| fleet.groups.values().any(is_blocked_by_failures)) {
        Some(api) => api.get("past").unwrap_or_default(),
        None => History::default(),
    };
    let groups = fleet.groups.iter();
    let groups =
        groups.filter(|(name, _)| only_group.as_ref().is_none_or(|only| **only == ***name));
    let mut text: String = groups
        .map(|(name, group)| {
            let fallback = fleet.fallbacks_in_use.get(name);
            let fallback = fallback.map(|in_use| format!("  {}.\n", in_use.says));
            explain_group(name, group, Span(fleet.now.0), &history) + &fallback.unwrap_or_default()
        })
        .collect();
    match (&only_group, text.is_empty()) {
        (Some(group), true) => Err(responses::unknown_group(&fleet, group)),
        (None, true) if fleet.problems.is_empty() => {
            Ok(print::line(&format!("fleet {} has no groups", fleet.fleet)))
        }
        _ => {
            let findings = fleet.findings.iter().map(messages::finding);
            text.extend(findings.map(|finding| format!("Finding: {finding}.\n")));
            text.extend(fleet.problems.iter().map(|problem| {
                format!(
                    "Problem: {}. What to do: {}.\n",
                    problem.message, problem.remedy
                )
            }));
            text.extend(fleet.nodes_left_out.iter().map(|(node, until)| {
                let remaining = messages::span(until.since(fleet.now));
                format!(
                    "Node {node} is excluded for {remaining}: executors keep failing on it \
                         (avoid_nodes).\n"
                )
            }));
            Ok(print::text(&text))
        }
    }
}

/// Returns the fleet's status, the client that fetched it, and the group to restrict the output to,
/// if any.
fn fetch_status(args: &ExplainArgs) -> Result<(FleetStatus, Api, Option<String>), CliError> {
    let fetch = |api: Api| Ok((api.get::<FleetStatus>("fleet")?, api, args.group.clone()));
    let not_found = match args.whom.api() {
        Ok(api) => return fetch(api),
        Err(not_found) => not_found,
    };
    let Some(name) = args.whom.fleet.as_ref().filter(|name| local::is_name(name)) else {
        return Err(not_found);
    };
    // If the fleet was omitted, the first argument is a group of the only local fleet.
    if args.group.is_none()
        && let Ok((fleet, api, _)) = Api::resolve(None, None).and_then(fetch)
        && fleet.groups.contains_key(&**name)
    {
        return Ok((fleet, api, Some(name.clone())));
    }
    // A name that matches no local fleet may be a host name.
    let host = Api::from_url(name, args.whom.token_file.as_ref());
    let host = host.and_then(|api| api.trusting(args.whom.ca_file.as_ref()));
    host.and_then(fetch).map_err(|_| not_found)
}

/// Formats how many executors a group has. Executors whose create has not succeeded yet have no
/// pod, so they are counted separately.
fn format_counts(name: &str, group: &GroupView) -> String {
    let (target, ready) = (group.desired, group.ready);
    let requested = group.by_class.get(&Class::Requested).copied().unwrap_or(0);
    let existing = group.current.saturating_sub(requested).max(ready);
    let size = match existing > target {
        true => format!("{} for a target of {target}", messages::executors(existing)),
        false => format!("{existing} of {target} executors"),
    };
    let requested = match group.current.saturating_sub(existing) {
        0 => String::new(),
        count => format!("; {count} more requested"),
    };
    format!("{name} has {size}, {ready} ready{requested}.\n")
}

/// Formats the state of a group, with one line for each reason that it is not at its target.
fn explain_group(name: &str, group: &GroupView, now: Span, history: &History) -> String {
    let (target, reasons) = (group.desired, &group.reasons);
    if reasons.is_empty() && group.current == target && group.rolling == 0 {
        return format!("{name} is at its target of {target}.\n");
    }
    let mut text = format_counts(name, group);
    if let count @ 1.. = group.rolling {
        let _ = writeln!(text, "  {count}: a rollout is replacing the executor.");
    }
    if group.busy > 0 {
        let (busy, idle) = (group.busy, group.idle);
        let _ = writeln!(
            text,
            "  {busy} busy, {idle} idle: a lower target removes idle workers first."
        );
    }
    let mut failures_reported = false;
    // Reasons can share a key of `unmet`. The cluster's messages go with the first of them.
    let mut unreported = group.unmet.clone();
    for unfilled in reasons {
        let messages = unfilled.unmet.and_then(|unmet| unreported.remove(&unmet));
        // For a cost limit, the message would only repeat the reason.
        let is_cost_limit = matches!(unfilled.reason, Reason::MaxCost | Reason::MaxExecutorHours);
        let messages = messages.into_iter().flat_map(|unmet| unmet.says);
        let messages = messages.filter(|detail| detail.failed || !is_cost_limit);
        let (failed, waiting): (Vec<_>, Vec<_>) = messages.partition(|detail| detail.failed);
        failures_reported |= !failed.is_empty();
        // The cluster's specific reason for the wait replaces the generic line.
        let mut unexplained = unfilled.executors;
        let mut details = failed;
        if matches!(
            unfilled.reason,
            Reason::Starting | Reason::WaitingForSchedule
        ) {
            for detail in waiting {
                let _ = writeln!(text, "  {detail}.");
                unexplained = unexplained.saturating_sub(detail.executors);
            }
        } else {
            details.extend(waiting);
        }
        if unexplained > 0 || unfilled.executors == 0 || !details.is_empty() {
            let (description, advice) = (&unfilled.message, &unfilled.remedy);
            let count_prefix = match unexplained {
                0 => String::new(),
                count => format!("{count}: "),
            };
            let until = unfilled.until.map(|until| until.0.saturating_sub(now.0));
            let until = until
                .filter(|remaining| *remaining > 0)
                .map(|remaining| messages::span(Span(remaining)));
            let until = until.map(|remaining| format!(" (next check in {remaining})"));
            let until = until.unwrap_or_default();
            let _ = writeln!(
                text,
                "  {count_prefix}{description}{until}. What to do: {advice}."
            );
        }
        for detail in details {
            let _ = writeln!(text, "    {detail}.");
        }
    }
    if is_blocked_by_failures(group) && !failures_reported {
        for (id, end) in history.failures(name).iter().take(MAX_FAILURES_SHOWN) {
            let ago = messages::span(Span(now.0.saturating_sub(end.at)));
            let (cause, evidence) = (&end.cause, messages::end(&end.evidence));
            let _ = writeln!(text, "  {id} failed {ago} ago: {cause}; {evidence}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel::core::{
        Time,
        plan::{GroupStatus, Unfilled},
    };
    use serde_json::json;
    use std::collections::BTreeMap;

    #[test]
    fn group_in_backoff_lists_recent_failures() {
        let history = r#"{"groups": [{"name": "other"}, {"name": "small"}], "lanes": [
            {"id": "1-1", "group": 1, "end": {"at": 1000, "cause": "app_failed", "failure": true, "evidence": "old"}},
            {"id": "1-2", "group": 1, "end": {"at": 9000, "cause": "released", "failure": false, "evidence": ""}},
            {"id": "1-3", "group": 0, "end": {"at": 9000, "cause": "app_failed", "failure": true, "evidence": "theirs"}},
            {"id": "1-4", "group": 1, "end": {"at": 8000, "cause": "app_failed", "failure": true, "evidence": "no table"}},
            {"id": "1-5", "group": 1, "end": null}]}"#;
        let history: History = serde_json::from_str(history).expect("valid history");
        let unfilled = Unfilled {
            executors: 1,
            until: None,
        };
        let mut group = GroupStatus::default();
        group.target = 1;
        group.unmet = BTreeMap::from([(Unmet::BackingOff, unfilled)]);
        let group = GroupView::new(&group, None);
        let text = explain_group("small", &group, Span(10_000), &history);
        let failures: Vec<_> = text.lines().skip(2).collect();
        assert_eq!(
            failures,
            [
                "  1-4 failed 2s ago: app_failed; no table",
                "  1-1 failed 9s ago: app_failed; old"
            ]
        );
    }

    #[test]
    fn explanation_lists_unmet_reasons() {
        let unfilled = Unfilled {
            executors: 2,
            until: Some(Time(42_000)),
        };
        let mut group = GroupStatus::default();
        group.target = 3;
        group.counting = 1;
        group.unmet = BTreeMap::from([(Unmet::Quota, unfilled)]);
        let explain_at = |group: &GroupStatus, now| {
            explain_group(
                "small",
                &GroupView::new(group, None),
                now,
                &History::default(),
            )
        };
        assert_eq!(
            explain_at(&group, Span(12_000)),
            "small has 1 of 3 executors, 0 ready.\n  2: a resource quota is full (next check in \
             30s). What to do: raise it, or lower the target.\n"
        );
        group.unmet.clear();
        group.counting = 3;
        assert_eq!(
            explain_at(&group, Span(0)),
            "small is at its target of 3.\n"
        );
    }

    #[test]
    fn rollout_surge_is_not_reported_as_more_than_all() {
        let first_lines = |by_class| {
            let mut group = GroupStatus::default();
            group.target = 3;
            group.counting = 4;
            group.serving = 3;
            group.rolling = 1;
            group.by_class = by_class;
            explain_group(
                "a",
                &GroupView::new(&group, None),
                Span(0),
                &History::default(),
            )
        };
        assert_eq!(
            first_lines([(Class::Requested, 1), (Class::Running, 3)].into()),
            "a has 3 of 3 executors, 3 ready; 1 more requested.\n  1: a rollout is replacing the executor.\n"
        );
        let text = first_lines([(Class::Pending, 1), (Class::Running, 3)].into());
        assert!(
            text.starts_with("a has 4 executors for a target of 3, 3 ready.\n"),
            "{text}"
        );
    }

    #[test]
    fn cluster_message_replaces_generic_reason() {
        let message = |executors: u64, failed: bool, message: &str| json!({"executors": executors, "failed": failed, "says": message});
        let pull = message(3, false, "image `shop:2` can't be pulled: not found");
        let quota = message(0, false, "exceeded quota: few");
        let command = message(5, true, "its command can't be started");
        let group = json!({
            "desired": 9, "current": 4, "ready": 0, "by_class": {}, "failures": 0, "unmet": {
                "starting": {"executors": 3, "until": null, "says": [pull]},
                "waiting_for_schedule": {"executors": 1, "until": null},
                "quota": {"executors": 5, "until": null, "says": [quota]},
                "backing_off": {"executors": 5, "until": null, "says": [command]}}});
        let mut group: GroupView = serde_json::from_value(group).expect("valid group");
        let mut status = GroupStatus::default();
        for (unmet, view) in &group.unmet {
            let (executors, until) = (view.executors, view.until);
            status.unmet.insert(*unmet, Unfilled { executors, until });
        }
        group.reasons = GroupView::new(&status, None).reasons;
        let text = explain_group("shop", &group, Span(0), &History::default());
        let lines: Vec<_> = text.lines().skip(1).collect();
        let line = |start: &str| lines.iter().position(|line| line.starts_with(start));
        assert!(lines.contains(&"  3: image `shop:2` can't be pulled: not found."));
        assert!(!text.contains("scheduled, but not running yet"), "{text}");
        assert!(
            line("  1: the executor was created, but is not scheduled yet").is_some(),
            "{text}"
        );
        let (quota, detail) = (
            line("  5: a resource quota"),
            line("    exceeded quota: few."),
        );
        assert_eq!(quota.expect("quota line") + 1, detail.expect("detail line"));
        assert!(line("    5 failed to start: its command can't be started.").is_some());
    }
}
