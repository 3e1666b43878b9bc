//! `evenkeel run --dry-run`: predicts what running a fleet file would do, without creating or
//! deleting anything or taking the lease.

use crate::{args::Format, exit::Exit, messages, print};
use evenkeel::{
    core::{
        Controller, ExecutorId, Group, Input, Output, Span, Time,
        input::{Checkpoint, DesiredChange, LeaseResult},
        observed::Listing,
        output::Why,
        plan::Unmet,
    },
    file::FleetFile,
};
use evenkeel_driver::command::CurrentState;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// States inherited from the previous controller that delay creates, each with its JSON name and
/// its description.
const HELD_BACK: [(Unmet, &str, &str); 4] = [
    (
        Unmet::Halted,
        "halted",
        "to be created once the fleet is resumed: it was halted after too many failures",
    ),
    (
        Unmet::Suspended,
        "suspended",
        "to be created once the fleet is resumed or, if it was suspended while idle (max_idle), \
         a target changes",
    ),
    (
        Unmet::BackingOff,
        "backing_off",
        "to be created, one at a time at first: the group is backing off",
    ),
    (
        Unmet::MaxExecutors,
        "max_executors",
        "to be created, within the limits of max_executors, max_executor_hours and max_cost",
    ),
];

/// The predicted changes to one group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct GroupPreview {
    /// Desired number of executors.
    pub desired: u64,
    /// Number of executors that would be created, not counting replacements.
    pub create: u64,
    /// The reason that creates would be delayed, as named in `HELD_BACK`.
    pub held_back: Option<&'static str>,
    /// Number of executors that would be kept.
    pub keep: u64,
    /// Number of executors that a rollout would replace because their template is outdated.
    pub replace: u64,
    /// Number of executors that would be released, by reason.
    pub release: BTreeMap<ReleaseReason, u64>,
}

/// The reason that executors would be released. It is serialized as its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(transparent)]
pub struct ReleaseReason {
    /// The key in the JSON output. Scripts match on it, so it must not change.
    key: &'static str,
    /// The description in the text output.
    #[serde(skip)]
    description: &'static str,
}

/// Prints the predicted changes.
pub fn print_preview(file: &FleetFile, current: CurrentState, format: Format) -> Exit {
    let lease = current.lease.as_ref().ok().and_then(Option::as_ref);
    let memory = lease.map(evenkeel_runtime::memory_of).unwrap_or_default();
    let header = format_header(file, &current);
    let listing = match lease {
        Some(lease) => evenkeel_runtime::as_said(lease, current.listing),
        None => current.listing,
    };
    let previews = predict(file, listing, memory);
    let mut lines = Vec::new();
    if format == Format::Json {
        for (group, preview) in &previews {
            let mut line = serde_json::json!(preview);
            (line["type"], line["group"]) = ("foreseen".into(), (&**group).into());
            lines.push(line.to_string());
        }
    } else {
        lines.push(header);
        lines.extend(
            previews
                .iter()
                .map(|(group, preview)| format_group(group, preview)),
        );
        lines.push("dry run: nothing was created or deleted".to_owned());
    }
    let lines: String = lines.iter().map(|line| format!("{line}\n")).collect();
    print::text(&lines)
}

/// Formats the header line, which names the fleet and its current lease holder.
fn format_header(file: &FleetFile, current: &CurrentState) -> String {
    let holder = current.lease.as_ref();
    let holder = match holder.map(|lease| lease.as_ref().and_then(evenkeel_runtime::keeper_of)) {
        Ok(Some(holder)) => {
            format!("managed by {holder}; this preview uses the file and the saved targets")
        }
        Ok(None) => "no controller is managing it".to_owned(),
        Err(error) => format!("cannot read the lease holder: {}", messages::failure(error)),
    };
    format!("fleet {} on {}: {holder}", file.fleet, current.location)
}

fn format_group(group: &Group, preview: &GroupPreview) -> String {
    let mut parts = Vec::new();
    let mut add = |count: u64, description: String| {
        if count > 0 {
            parts.push(format!("{count} {description}"));
        }
    };
    let mut held_back = HELD_BACK.iter();
    let delay = held_back.find(|(_, name, _)| preview.held_back == Some(*name));
    let create_description = delay.map_or("to be created", |(.., description)| *description);
    add(preview.create, create_description.to_owned());
    add(preview.keep, "kept".to_owned());
    let replaced = "to be replaced in a rollout: the template has changed";
    add(preview.replace, replaced.to_owned());
    for (reason, count) in &preview.release {
        add(*count, format!("to be released: {}", reason.description));
    }
    let excess = (preview.keep + preview.replace).saturating_sub(preview.desired);
    let excess_description =
        "more than desired, kept until the engine releases them or reports them idle";
    add(excess, excess_description.to_owned());
    if parts.is_empty() {
        parts.push("nothing to do".to_owned());
    }
    format!("{group}: {} desired; {}", preview.desired, parts.join("; "))
}

/// Starts a controller on the given pod list and the previous controller's saved state, and
/// collects its decisions.
fn predict(
    file: &FleetFile,
    listing: Listing,
    memory: Checkpoint,
) -> BTreeMap<Group, GroupPreview> {
    let id = |text: &str| text.parse::<ExecutorId>().ok();
    let templates: BTreeMap<ExecutorId, Option<u64>> = listing
        .pods
        .iter()
        .filter_map(|pod| Some((id(pod.labels.executor.as_deref()?)?, pod.labels.template)))
        .collect();
    let newest = templates.keys().map(|id| id.incarnation).max();
    let mut config = file.config.clone();
    // Remove the limits that only delay actions, so that all decisions appear in the first pass.
    config.growing.max_in_flight = u32::MAX;
    config.shrinking.pending_protection = Span(0);
    config.shrinking.max_deletes = None;
    let mut controller = Controller::new(config, file.fleet.clone());
    let now = Time(0);
    let change = DesiredChange {
        whole: Some(file.desired_groups()),
        ..DesiredChange::default()
    };
    controller.observe(now, Input::Desired(change));
    let held = LeaseResult::Held {
        incarnation: newest.unwrap_or(0).saturating_add(1),
        until: Time::NEVER,
        memory,
    };
    controller.observe(now, Input::Lease(held));
    let list_request = std::iter::from_fn(|| controller.poll()).find_map(|output| match output {
        Output::List { request, .. } => Some(request),
        _ => None,
    });
    if let Some(request) = list_request {
        let listed = Input::Listed {
            request,
            started: now,
            outcome: Ok(listing),
        };
        controller.observe(now, listed);
    }
    let on_fallbacks = controller.snapshot().fallbacks_in_use();
    let on_fallbacks: BTreeSet<&Group> = on_fallbacks.map(|(group, _)| group).collect();
    let mut previews: BTreeMap<Group, GroupPreview> = BTreeMap::new();
    for (id, state) in controller.snapshot().executors() {
        let Some(template) = templates.get(&id).filter(|_| !state.has_ended()) else {
            continue;
        };
        let group = state.group();
        let (group_file, group_config) = (file.groups.get(group), file.config.group(group));
        // With `replace_fallbacks`, executors on a fallback are replaced once the group is back on
        // its main template.
        let keeps_fallbacks = !group_config.replace_fallbacks || on_fallbacks.contains(group);
        let is_replaced = |hash: u64| {
            let is_main = group_file.is_some_and(|group| group.desired().template == hash);
            let mut fallbacks = group_config.fallbacks.iter();
            !is_main
                && match fallbacks.any(|fallback| fallback.template == hash) {
                    true => !keeps_fallbacks,
                    false => group_config.roll.on_change,
                }
        };
        let preview = previews.entry(group.clone()).or_default();
        match state.leaves_by() {
            Some(Why::Roll) => preview.replace += 1,
            Some(reason) => {
                let reason = release_reason(reason, group_file.is_some());
                *preview.release.entry(reason).or_default() += 1;
            }
            // The executor is already terminating.
            None if !state.counts() => {}
            // A pod without the template label is never considered outdated.
            None if template.is_some_and(is_replaced) => preview.replace += 1,
            None => preview.keep += 1,
        }
    }
    for (group, spec) in file.desired_groups() {
        let preview = previews.entry(group.clone()).or_default();
        preview.desired = spec.target;
        let existing = preview.keep + preview.replace;
        preview.create = spec.target.saturating_sub(existing);
        let status = controller.status().groups.get(&group);
        let has_reason = |reason| status.is_some_and(|status| status.unmet.contains_key(reason));
        let held_back = HELD_BACK.iter().find(|(reason, ..)| has_reason(reason));
        preview.held_back = held_back.map(|(_, name, _)| *name);
    }
    previews
}

fn release_reason(reason: Why, is_in_file: bool) -> ReleaseReason {
    let rule = evenkeel::explanations::rule(reason);
    let (key, description) = match reason {
        // A dry run has no engine, so both kinds of scale-down come from the file's target.
        Why::Shrink1 | Why::Shrink2 => ("more than desired", "more than desired"),
        Why::Shrink4 if is_in_file => (
            "the fleet or the group rests (max_idle, minimum)",
            "the fleet or the group is suspended (max_idle, minimum)",
        ),
        Why::Shrink4 => ("the file has no such group", "the file has no such group"),
        Why::Grow1 => ("a shortfall is made up", rule),
        Why::Grow6 => ("it did not start, or did not register, in time", rule),
        Why::End1 => (
            "its pod is seen terminating, and nobody had asked the engine to drain it",
            rule,
        ),
        Why::End2 => ("its pod has finished", rule),
        Why::Live4 => ("the fleet is shut down", rule),
        Why::See3 => ("it belongs to no executor", rule),
        Why::Roll => ("it is replaced by a newer one", rule),
        Why::Claim => ("an executor needs a claim, or nobody does any more", rule),
        Why::Size => ("it needs more memory", rule),
        Why::Spot => ("it will soon be lost", rule),
        _ => (rule, rule),
    };
    ReleaseReason { key, description }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel::{
        core::{Revision, input::BackoffCheckpoint, observed::PodView},
        file,
    };
    use serde_json::json;

    fn listing(pods: Vec<PodView>) -> Listing {
        Listing::new(Revision::new(1).expect("revision is not 0"), pods)
    }

    #[test]
    fn only_outdated_templates_are_replaced() {
        let text =
            "fleet: f\ngroups: {a: {target: 1, image: i, fallbacks: [{resources: {cpu: 2}}]}}\n";
        let file = file::parse(text, "f").expect("valid file");
        let is_main = file.groups["a"].desired().template;
        let fallback = file.config.group("a").fallbacks[0].template;
        for (template, replace) in [
            (Some(is_main), 0),
            (Some(fallback), 0),
            (None, 0),
            (Some(is_main ^ fallback), 1),
        ] {
            let pod = json!({
                "name": "f-exec-1-1", "labels": {"executor": "1-1", "group": "a", "template": template}, "uid": "u",
                "revision": 1, "age_ms": 60000, "phase": "Running", "node": "n", "ready": true, "sidecar_failed": false,
            });
            let pod = serde_json::from_value(pod).expect("valid pod");
            let preview = &predict(&file, listing(vec![pod]), Checkpoint::default())["a"];
            assert_eq!((preview.keep, preview.replace), (1 - replace, replace));
            assert_eq!(preview.create, 0);
        }
    }

    #[test]
    fn json_keys_do_not_follow_the_descriptions() {
        let preview = GroupPreview {
            release: BTreeMap::from([(release_reason(Why::Spot, true), 2)]),
            ..GroupPreview::default()
        };
        assert_eq!(
            json!(preview)["release"],
            json!({"it will soon be lost": 2})
        );
        assert_eq!(
            format_group(&"a".into(), &preview),
            "a: 0 desired; 2 to be released: it is about to be disrupted"
        );
    }

    #[test]
    fn previous_controller_state_is_reported() {
        let text = "fleet: f\nconfig: {max_idle: 30m}\ngroups: {a: {target: 3, image: i}}\n";
        let file = file::parse(text, "f").expect("valid file");
        let listing = || listing(Vec::new());
        let halted = Checkpoint {
            halted: true,
            ..Checkpoint::default()
        };
        let backs_off = Checkpoint {
            backoffs: BTreeMap::from([("a".into(), BackoffCheckpoint::default())]),
            ..Checkpoint::default()
        };
        let suspended = |target| Checkpoint {
            asleep: Some(BTreeMap::from([("a".into(), target)])),
            ..Checkpoint::default()
        };
        for (memory, held_back) in [
            (Checkpoint::default(), None),
            (halted, Some("halted")),
            (backs_off, Some("backing_off")),
            (suspended(3), Some("suspended")),
            // The file's target has changed since the fleet was suspended.
            (suspended(2), None),
        ] {
            let preview = &predict(&file, listing(), memory)["a"];
            assert_eq!((preview.create, preview.held_back), (3, held_back));
        }
        let current = |lease| CurrentState {
            location: "x".to_owned(),
            listing: listing(),
            lease,
        };
        for (lease, description) in [
            (Ok(None), "no controller is managing it"),
            (
                Err(evenkeel::core::input::Failure::Forbidden),
                "cannot read the lease holder: access is forbidden (RBAC)",
            ),
        ] {
            assert_eq!(
                format_header(&file, &current(lease)),
                format!("fleet f on x: {description}")
            );
        }
    }
}
