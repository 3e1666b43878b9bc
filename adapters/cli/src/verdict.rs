//! Prints a verdict, for `evenkeel status` and `evenkeel explain`.

use crate::{exit::Exit, messages};
use evenkeel::{
    core::{
        Time,
        plan::{Attention, State},
    },
    status::{ConditionView, FailureView, VerdictView},
};
use evenkeel_runtime::verdict::headline;
use std::fmt::Write;

/// The exit status for a fleet that is not healthy, but does not require an action.
const NOT_HEALTHY: u8 = 4;
/// The number of lines that are shown of a failure's output.
const OUTPUT_LINES: usize = 10;

/// Returns the exit status of `evenkeel status --check`.
pub fn exit_status(verdict: &VerdictView) -> Exit {
    match (verdict.state, verdict.action) {
        (_, Attention::Required) => Exit::Failed,
        (State::Healthy, _) => Exit::Success,
        _ => Exit::Code(NOT_HEALTHY),
    }
}

/// Formats the state, the counts and whether a person has to act, on one line.
pub fn title(verdict: &VerdictView) -> String {
    let action = match verdict.action {
        Attention::None => "",
        Attention::Advised => ", may need action",
        Attention::Required => ", needs action",
    };
    match (verdict.state, &*verdict.summary) {
        (State::Unknown, "") => headline(State::Unknown).to_owned(),
        (State::Healthy, _) | (_, "") => format!("{}{action}", verdict.headline),
        (_, summary) => format!("{}{action} ({summary})", verdict.headline),
    }
}

/// Formats a condition with its wait and its remedy, followed by the cluster's messages.
pub fn condition(prefix: &str, condition: &ConditionView, now: Time) -> String {
    let count = match condition.executors {
        0 => String::new(),
        count => format!("{}: ", messages::executors(count)),
    };
    let wait = condition.describe_wait(now);
    let wait = wait.map_or(String::new(), |wait| format!(" ({wait})"));
    let (message, remedy) = (&condition.message, &condition.remedy);
    let mut text = format!("{prefix}{count}{message}{wait}. What to do: {remedy}.\n");
    for detail in &condition.details {
        let _ = writeln!(text, "    {detail}.");
    }
    text
}

/// Formats a failure with the last lines of its output.
pub fn failure(prefix: &str, failure: &FailureView, now: Time) -> String {
    let ago = |at| format!(" {} ago", messages::span(now.since(at)));
    let when = failure.at.map(ago).unwrap_or_default();
    let (id, cause) = (failure.executor, &failure.cause);
    let mut text = format!("{prefix}{id} failed{when}: {cause}\n");
    let lines = Vec::from_iter(failure.output.iter().flat_map(|it| it.lines()));
    for line in &lines[lines.len().saturating_sub(OUTPUT_LINES)..] {
        let _ = writeln!(text, "    {line}");
    }
    text
}
