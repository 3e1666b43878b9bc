//! Formats a recorded run as a human-readable timeline, with one line per event.

use crate::recorder::Recorder;
use evenkeel::core::{
    Output, Time,
    input::EngineReport,
    observed::{Input, Outcome, PodView, Report, WatchEvent},
    output::Action,
};

/// Returns the last `max_lines` lines of the timeline.
#[must_use]
pub fn lines(recorder: &Recorder, max_lines: usize) -> Vec<String> {
    let mut entries: Vec<(Time, String)> = Vec::new();
    for (process, started, died) in &recorder.processes {
        entries.push((*started, format!("process {process} started")));
        if let Some(died) = died {
            entries.push((*died, format!("process {process} died")));
        }
    }
    for (at, event) in &recorder.struck {
        let event = serde_json::to_string(event).unwrap_or_default();
        entries.push((*at, format!("FAULT {event}")));
    }
    if let Some(healed_at) = recorder.calm {
        entries.push((healed_at, "all faults healed".to_owned()));
    }
    for step in &recorder.steps {
        let process = step.process;
        let mut notable = step
            .step
            .outputs
            .iter()
            .filter(|output| is_notable(output))
            .peekable();
        if let Some(input) = input(&step.step.input) {
            entries.push((step.world, format!("{process} < {input}")));
        } else if notable.peek().is_some() {
            entries.push((
                step.world,
                format!("{process} < {}", input_name(&step.step.input)),
            ));
        }
        for output in notable {
            entries.push((step.world, format!("{process} > {}", self::output(output))));
        }
    }
    entries.sort_by_key(|(at, _)| *at);
    let skip = entries.len().saturating_sub(max_lines);
    let lines = entries.into_iter().skip(skip);
    lines
        .map(|(at, line)| format!("{:>9} {line}", at.0))
        .collect()
}

fn is_notable(output: &Output) -> bool {
    !matches!(
        output,
        Output::Status(_) | Output::Lease(_) | Output::Watch { .. } | Output::Close { .. }
    )
}

/// Describes an input that always gets a line. Returns `None` for inputs that only get one if they
/// cause a notable output.
fn input(input: &Input) -> Option<String> {
    Some(match input {
        Input::Wake | Input::Lease(_) | Input::LeaseUnchanged | Input::Relist => return None,
        Input::Desired(change) => format!(
            "desired: {}",
            serde_json::to_string(change).unwrap_or_default()
        ),
        Input::Report(Report::Engine(report)) => match report {
            EngineReport::Registered(id) => format!("{id} registered"),
            other => format!("{other:?}"),
        },
        Input::Listed { outcome, .. } => match outcome {
            Ok(listing) => {
                let mut entries: Vec<String> = listing.pods.iter().map(describe_pod).collect();
                entries.extend(listing.claims.iter().map(|claim| {
                    let deleting = if claim.deleting { " deleting" } else { "" };
                    format!("{}{deleting}", claim.name)
                }));
                format!(
                    "list at revision {}: {}",
                    listing.revision,
                    entries.join("; ")
                )
            }
            Err(error) => format!("list failed: {:?}", error.failure),
        },
        Input::Watched { event, .. } => match event {
            WatchEvent::Seen(view) => format!("seen {}", describe_pod(view)),
            WatchEvent::Left(view) => format!("removed from watch {}", describe_pod(view)),
            WatchEvent::Bookmark(_) => return None,
            WatchEvent::Undecodable(name) => format!("cannot decode {name}"),
            WatchEvent::Ended(end) => format!("watch ended: {end:?}"),
            other => format!("{other:?}"),
        },
        Input::Answered { action, outcome } => match outcome {
            Outcome::Done { revision, .. } => format!(
                "#{} done{}",
                action.0,
                revision.map_or(String::new(), |revision| format!(" at {revision}"))
            ),
            Outcome::Exists(Some(view)) => format!("#{} exists: {}", action.0, describe_pod(view)),
            other => format!("#{} {other:?}", action.0),
        },
        other => format!("{other:?}"),
    })
}

fn input_name(input: &Input) -> String {
    match input {
        Input::Lease(update) => {
            let text = format!("{update:?}");
            format!(
                "lease {}",
                text.split([' ', '{', '(']).next().unwrap_or_default()
            )
        }
        Input::Watched { .. } => "bookmark".to_owned(),
        other => format!("{other:?}").to_lowercase(),
    }
}

fn describe_pod(view: &PodView) -> String {
    let mut text = format!("{} rev {} {:?}", view.name, view.revision, view.phase);
    if let Some(grace) = view.deleting {
        text += &format!(" deleting({grace})");
    }
    for (label, value) in [("reason", &view.reason), ("disruption", &view.disruption)] {
        if let Some(value) = value {
            text += &format!(" {label} {value}");
        }
    }
    if let Some(evenkeel::core::input::ContainerView::Terminated { exit_code, .. }) = &view.main {
        text += &format!(" exit {exit_code}");
    }
    if view.labels.executor.is_none() {
        text += " unlabeled";
    }
    text
}

fn output(output: &Output) -> String {
    match output {
        Output::Execute {
            id,
            action,
            why: rule,
            ..
        } => {
            let description = match action {
                Action::Create {
                    executor,
                    group,
                    claims,
                    ..
                } => {
                    let claims: Vec<&str> = claims.iter().map(|claim| &**claim).collect();
                    format!("create {executor} in {group} {}", claims.join(" "))
                }
                Action::Delete {
                    executor,
                    uid,
                    revision,
                } => format!(
                    "delete {executor}{}{}",
                    if uid.is_some() { " by UID" } else { "" },
                    revision.map_or(String::new(), |revision| format!(" at {revision}"))
                ),
                other => format!("{other:?}"),
            };
            format!("#{} {description} ({})", id.0, rule.rule())
        }
        Output::List { .. } => "list".to_owned(),
        Output::Notice(notice) => format!("notice {notice:?}"),
        other => format!("{other:?}"),
    }
}
