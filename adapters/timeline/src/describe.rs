//! One-line descriptions of inputs and outputs. These are used only on pages, in addition to the
//! descriptions shared with the CLI.

use evenkeel_core::{
    Output, ends,
    input::{ContainerView, DesiredChange, EngineReport, Failure, KillReason, LeaseResult},
    observed::{Input, Outcome, PodView, Report, WatchEnd, WatchEvent},
    output::{Cause, Evidence, LeaseOperation, Notice},
};
pub use evenkeel_runtime::status_lines::{action, cause, finding, why};
use evenkeel_runtime::{status_lines as common, status_lines::failure};
use std::{collections::BTreeMap, fmt::Write as _};

/// Maximum number of pods or executors that a description names. The rest are only counted.
const MAX_NAMED: usize = 12;

/// Describes an input.
pub fn input(input: &Input) -> String {
    match input {
        Input::Wake => "timer fired".to_owned(),
        Input::Relist => "relist requested".to_owned(),
        Input::RenewLease => "lease renewal requested".to_owned(),
        Input::Desired(change) => desired(change),
        Input::Report(Report::Engine(report)) => engine(report),
        Input::Report(Report::Work(work)) => {
            format!("{} reports that it is {}", work.executor, work.state.name())
        }
        Input::Report(Report::Cluster(executor, metric)) => format!("{executor}: {metric:?}"),
        Input::Report(Report::Task(executor, task)) => format!("{executor}: task {task:?}"),
        Input::Lease(result) => lease_result(result),
        Input::LeaseUnchanged => lease_result(&LeaseResult::HeldByOther),
        Input::Listed { outcome, .. } => match outcome {
            Ok(listing) => format!(
                "the list at revision {} has {} pods and {} claims: {}",
                listing.revision,
                listing.pods.len(),
                listing.claims.len(),
                join_limited(listing.pods.iter().map(pod), "; ")
            ),
            Err(error) => list_failure(&error.failure),
        },
        Input::Watched { event, .. } => match event {
            WatchEvent::Seen(view) => format!("observed: {}", pod(view)),
            WatchEvent::Left(view) => format!("removed from the watch: {}", pod(view)),
            WatchEvent::Bookmark(revision) => format!("the watch is at revision {revision}"),
            WatchEvent::Undecodable(name) => format!("cannot decode {name}"),
            WatchEvent::Ended(end) => watch_end(end),
            other => format!("{other:?}"),
        },
        Input::Answered { action, outcome } => {
            format!(
                "response to action {}: {}",
                action.0,
                self::outcome(outcome)
            )
        }
        other => format!("{other:?}"),
    }
}

pub fn list_failure(error: &Failure) -> String {
    format!("the list request failed: {}", failure(error))
}

/// Describes how a watch ended.
pub fn watch_end(end: &WatchEnd) -> String {
    match end {
        WatchEnd::Closed => "the server closed the watch".to_owned(),
        WatchEnd::Expired => "the watch expired: its revision is too old".to_owned(),
        WatchEnd::Failed(error) => format!("the watch failed: {}", failure(&error.failure)),
        other => format!("{other:?}"),
    }
}

/// Describes a change of the desired state.
pub fn desired(change: &DesiredChange) -> String {
    let mut parts = Vec::new();
    let targets = |groups: &std::collections::BTreeMap<_, evenkeel_core::input::DesiredGroup>| {
        let items = groups
            .iter()
            .map(|(group, spec): (&evenkeel_core::Group, _)| format!("{group} {}", spec.target));
        join_limited(items, ", ")
    };
    if let Some(groups) = &change.whole {
        parts.push(format!("all targets: {}", targets(groups)));
    }
    if !change.groups.is_empty() {
        parts.push(format!("new targets: {}", targets(&change.groups)));
    }
    if !change.remove.is_empty() {
        let groups = change.remove.iter().map(ToString::to_string);
        parts.push(format!("remove groups: {}", join_limited(groups, ", ")));
    }
    if !change.release.is_empty() {
        let items = change.release.iter().map(ToString::to_string);
        parts.push(format!("release: {}", join_limited(items, ", ")));
    }
    if !change.kill.is_empty() {
        let items = change.kill.iter().map(|(id, reason)| match reason {
            KillReason::Asked => id.to_string(),
            KillReason::Unhealthy(message) => format!("{id} (unhealthy: {message})"),
        });
        parts.push(format!("kill: {}", join_limited(items, ", ")));
    }
    match change.suspend {
        Some(true) => parts.push("suspended".to_owned()),
        Some(false) if change.whole.is_none() => parts.push("no longer suspended".to_owned()),
        _ => {}
    }
    if let Some(shutdown) = change.shutdown {
        parts.push(format!("shutdown: {shutdown:?}").to_lowercase());
    }
    if change.resume_after_halt {
        parts.push("resume after the halt".to_owned());
    }
    if parts.is_empty() {
        return "the engine requests no change".to_owned();
    }
    format!("the engine requests: {}", parts.join("; "))
}

/// Describes a report from the engine.
pub fn engine(report: &EngineReport) -> String {
    match report {
        EngineReport::Registered(id) => format!("{id} has registered"),
        EngineReport::Idle { executor, keep } => format!("{executor} is idle (keep {keep})"),
        EngineReport::Busy(id) => format!("{id} is busy again"),
        EngineReport::Drained(id) => format!("{id} has drained"),
        EngineReport::Disrupted {
            executor,
            reason,
            deadline,
        } => {
            let mut text = format!("{executor} will soon be lost: {}", cause(reason));
            if let Some(deadline) = deadline {
                let _ = write!(text, ", at {} ms on the process's clock", deadline.0);
            }
            text
        }
        EngineReport::Metric {
            executor,
            name,
            value,
        } => format!("{executor}: {name} is {value}"),
        other => format!("{other:?}"),
    }
}

/// Describes the result of a lease request.
pub fn lease_result(result: &LeaseResult) -> String {
    match result {
        LeaseResult::Held { incarnation, .. } => {
            format!("acquired the lease: incarnation {incarnation}")
        }
        LeaseResult::Renewed { .. } => "renewed the lease".to_owned(),
        LeaseResult::HeldByOther => "another controller holds the lease".to_owned(),
        LeaseResult::Lost => "lost the lease to another controller".to_owned(),
        LeaseResult::Gone => "released the lease".to_owned(),
        LeaseResult::Failed(error) => format!("the lease request failed: {}", failure(error)),
    }
}

/// Describes the outcome of an action.
pub fn outcome(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Done {
            revision: Some(revision),
            ..
        } => format!("done, at revision {revision}"),
        Outcome::Exists(Some(view)) => format!("already exists: {}", pod(view)),
        Outcome::Absent => "not found".to_owned(),
        other => common::outcome_error(other).unwrap_or_else(|| "done".to_owned()),
    }
}

/// Describes an observed pod.
fn pod(view: &PodView) -> String {
    let mut text = format!(
        "{} at revision {}, {:?}",
        view.name, view.revision, view.phase
    );
    if let Some(grace) = view.deleting {
        let _ = write!(text, ", terminating with a grace period of {grace} s");
    }
    match &view.main {
        Some(ContainerView::Terminated { exit_code, reason }) => {
            let _ = write!(text, ", exit {exit_code} {reason}");
        }
        Some(ContainerView::Waiting(reason)) => {
            let _ = write!(text, ", waiting: {reason}");
        }
        Some(ContainerView::Running) | None => {}
    }
    for (label, value) in [
        ("reason", &view.reason),
        ("disruption", &view.disruption),
        ("node", &view.node),
    ] {
        if let Some(value) = value {
            let _ = write!(text, ", {label} {value}");
        }
    }
    if view.labels.executor.is_none() {
        text += ", without an executor label";
    }
    text
}

/// Describes an output.
pub fn output(output: &Output) -> String {
    match output {
        Output::Execute { id, action, .. } => format!("action {}: {}", id.0, self::action(action)),
        Output::List {
            all: items, claims, ..
        } => format!(
            "list{}{}",
            if *items {
                " including finished pods"
            } else {
                ""
            },
            if *claims { " with claims" } else { "" }
        ),
        Output::Watch { from, .. } => format!("watch from revision {from}"),
        Output::Close { .. } => "close a list or watch".to_owned(),
        Output::Lease(request) => lease_request(request).to_owned(),
        Output::Notice(notice) => format!("notify the engine: {}", self::notice(notice)),
        Output::Status(status) => {
            format!("status: {}", common::status(status, &BTreeMap::new(), None))
        }
        Output::Finished => "finished: no more outputs follow".to_owned(),
    }
}

/// Describes a lease request.
pub fn lease_request(request: &LeaseOperation) -> &'static str {
    match request {
        LeaseOperation::Take => "acquire the lease",
        LeaseOperation::Renew { memory: None, .. } => "renew the lease",
        LeaseOperation::Renew { .. } => "renew the lease and save the checkpoint",
        LeaseOperation::GiveUp => "release the lease",
        LeaseOperation::Remove => "delete the lease",
    }
}

/// Describes a notice to the engine.
pub fn notice(notice: &Notice) -> String {
    match notice {
        // Omit the deadline, because it is on the process's clock instead of the page's.
        Notice::Backoff {
            group,
            until: Some(_),
        } => format!("group {group} backs off"),
        other => common::notice(other),
    }
}

/// Describes the evidence for an executor's end, preceded by an explanation if the cause alone is
/// not clear.
pub fn evidence(cause: &Cause, evidence: &Evidence) -> String {
    let mut parts = Vec::new();
    let end = ends::of(cause, evidence).filter(|end| !end.is_plain());
    parts.extend(end.map(|end| end.explanation.to_owned()));
    if let Some(phase) = evidence.phase {
        parts.push(format!("phase {phase:?}"));
    }
    // The description of `AppFailed` already includes the exit code.
    let exit_code = evidence.exit_code;
    if let Some(code) = exit_code.filter(|_| !matches!(cause, Cause::AppFailed { .. })) {
        parts.push(format!("exit code {code}"));
    }
    for (label, value) in [
        ("reason", &evidence.reason),
        ("disruption", &evidence.disruption),
        ("message:", &evidence.message),
    ] {
        if let Some(value) = value {
            parts.push(format!("{label} {}", elide_middle(value)));
        }
    }
    parts.join(", ")
}

/// Shortens long text to its start and end. A program's output has the cause of its exit at the
/// end, whereas a server's message has it at the start.
fn elide_middle(text: &str) -> String {
    const CHARS_PER_END: usize = 400;
    let start = text.char_indices().nth(CHARS_PER_END);
    let end = text.char_indices().nth_back(CHARS_PER_END);
    match (start, end) {
        (Some((start, _)), Some((end, _))) if start < end => {
            format!("{} … {}", &text[..start], &text[end..])
        }
        _ => text.to_owned(),
    }
}

/// Truncates `text` to `MAX_BYTES`, because text from the cluster can have any length.
pub fn truncate(mut text: String) -> String {
    const MAX_BYTES: usize = 1_000;
    if text.len() > MAX_BYTES {
        let mut offsets = (0..=MAX_BYTES).rev();
        let boundary = offsets.find(|at| text.is_char_boundary(*at));
        text.truncate(boundary.unwrap_or(0));
        text += " … (truncated)";
    }
    text
}

/// Joins the first `MAX_NAMED` items with `separator`, and appends the number of remaining items.
fn join_limited(items: impl ExactSizeIterator<Item = String>, separator: &str) -> String {
    common::some(items, MAX_NAMED, separator)
}
