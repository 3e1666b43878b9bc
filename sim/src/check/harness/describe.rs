//! One-line descriptions of controller inputs for the scenario trace.

use evenkeel::core::{
    input::LeaseResult,
    observed::{Input, Outcome, PodView, WatchEvent},
};
use serde::Serialize;

/// Returns the snake_case variant name of a finding or an unmet reason, without its payload.
pub fn variant_name(value: &impl Serialize) -> String {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(text)) => text,
        Ok(serde_json::Value::Object(map)) => map.keys().next().cloned().unwrap_or_default(),
        _ => String::new(),
    }
}

/// Returns a one-line description of a controller input.
pub(super) fn describe_input(input: &Input) -> String {
    match input {
        Input::Wake => "time has passed".to_owned(),
        Input::Relist => "relist requested".to_owned(),
        Input::RenewLease => "lease renewal requested".to_owned(),
        Input::Desired(_) => "engine changed the desired state".to_owned(),
        Input::Report(report) => format!("report: {report:?}"),
        Input::Lease(event) => match event {
            LeaseResult::Held { incarnation, .. } => {
                format!("lease: held, incarnation {incarnation}")
            }
            event => format!("lease: {event:?}"),
        },
        Input::Listed {
            outcome: Ok(listing),
            ..
        } => {
            let names: Vec<&str> = listing.pods.iter().map(|pod| &*pod.name).collect();
            format!("listed at {}: [{}]", listing.revision, names.join(", "))
        }
        Input::Listed {
            outcome: Err(error),
            ..
        } => format!("list failed: {:?}", error.failure),
        Input::Watched { event, .. } => match event {
            WatchEvent::Seen(view) => {
                format!(
                    "seen at {}: {} {}",
                    view.revision,
                    view.name,
                    describe_pod(view)
                )
            }
            WatchEvent::Left(view) => format!("removed at {}: {}", view.revision, view.name),
            event => format!("watch: {event:?}"),
        },
        Input::Answered { action, outcome } => {
            format!("action {} result: {}", action.0, describe_outcome(outcome))
        }
        other => format!("{other:?}"),
    }
}

fn describe_pod(view: &PodView) -> String {
    let suffix = if view.deleting.is_some() {
        ", terminating"
    } else {
        ""
    };
    format!("{:?}{suffix}", view.phase)
}

fn describe_outcome(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Done { .. } => "done".to_owned(),
        Outcome::Exists(Some(_)) => "already exists".to_owned(),
        Outcome::Exists(None) => "already existed, but has since been deleted".to_owned(),
        Outcome::Absent => "not found".to_owned(),
        Outcome::Conflict => "conflict".to_owned(),
        Outcome::Refused(refusal) => format!("refused, {refusal:?}"),
        Outcome::Unclear(error) => format!("unclear, {:?}", error.failure),
        other => format!("{other:?}"),
    }
}
