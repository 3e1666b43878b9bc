//! The one-line, human-readable forms of the core's outputs. Their wording may change.

use crate::{
    Span, ends,
    output::{Action, Cause, Cut, CutBy, Notice, Why},
    plan::Finding,
};
use std::fmt;

impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&match self {
            Self::Started {
                executor,
                group,
                node,
                adopted,
                ..
            } => {
                let how = if *adopted { "adopted" } else { "started" };
                let on = node
                    .as_ref()
                    .map_or(String::new(), |node| format!(" on {node}"));
                format!("{how} {executor} ({group}){on}")
            }
            Self::Drain { executor, why, .. } => {
                format!("draining {executor}: {why}")
            }
            Self::Refuse { executor } => format!("refused {executor}"),
            Self::Lost {
                executor,
                cause,
                evidence,
            } => {
                let meaning = || match cause {
                    Cause::StartFailed { .. } => {
                        ends::of(cause, evidence).filter(|row| !row.is_plain())
                    }
                    _ => None,
                };
                let detail = match &evidence.message {
                    Some(output) if quotes_output(cause) => Some(end(output)),
                    Some(message) => Some(truncate_end(message)),
                    None => meaning().map(|row| truncate_end(row.explanation)),
                };
                let detail = detail.map_or(String::new(), |text| format!(": {text}"));
                let cut = evidence
                    .cut
                    .map_or(String::new(), |cut| format!(" ({cut})"));
                format!("lost {executor}: {cause}{cut}{detail}")
            }
            Self::Raised(found) => format!("finding: {found}"),
            Self::Cleared(found) => format!("resolved: {found}"),
            Self::Backoff { group, until } => match until {
                Some(at) => format!(
                    "group {group} is backing off, next attempt at {}",
                    span(Span(at.0))
                ),
                None => format!("group {group} is no longer backing off"),
            },
            Self::Halted => {
                "halted: the failure budget is exhausted, no more executors are created".to_owned()
            }
        })
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&match self {
            Self::AppFailed {
                exit_code: Some(code),
            } => format!("app_failed, exit code {code}"),
            Self::StartFailed { reason }
            | Self::CreateRejected { reason }
            | Self::Unhealthy { reason } => format!("{}, {reason}", self.name()),
            other => other.name().to_owned(),
        })
    }
}

impl fmt::Display for Cut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let after = span(self.after);
        match self.deadline {
            CutBy::DrainTimeout => write!(f, "its task was cut by drain_timeout after {after}"),
            CutBy::BusyTimeout => write!(f, "its task was cut by busy_timeout after {after}"),
            CutBy::Disruption => write!(f, "its task was cut by a disruption after {after}"),
            CutBy::GracePeriod => write!(
                f,
                "killed at the end of its grace period of {after}, which cut any task that it had"
            ),
        }
    }
}

/// Returns whether the message of an end with this cause is the executor's output. A program prints
/// its error last, whereas the cluster's own messages begin with what matters.
pub fn quotes_output(cause: &Cause) -> bool {
    match cause {
        Cause::StartFailed { reason } => &**reason == "exited",
        Cause::CreateRejected { .. }
        | Cause::Evicted
        | Cause::Preempted
        | Cause::NodeLost
        | Cause::StartTimeout => false,
        _ => true,
    }
}

/// Formats a number of executors, such as `3 executors`.
#[must_use]
pub fn executors(count: u64) -> String {
    pluralize(count, "executor")
}

/// Formats a count with a singular or plural noun, such as `3 groups`.
#[must_use]
pub fn pluralize(count: u64, noun: &str) -> String {
    match count {
        1 => format!("1 {noun}"),
        count => format!("{count} {noun}s"),
    }
}

/// Shortens the message of an end with this cause to about `max` characters, and keeps its lines.
pub fn excerpt(cause: &Cause, message: &str, max: usize) -> String {
    let message = message.trim_end();
    let mut offsets = message.char_indices().map(|(offset, _)| offset);
    match quotes_output(cause) {
        _ if message.chars().count() <= max + 1 => message.to_owned(),
        true => format!("…{}", &message[offsets.nth_back(max - 1).unwrap_or(0)..]),
        false => format!("{}…", &message[..offsets.nth(max).unwrap_or(0)]),
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&match self {
            Self::Create {
                executor,
                group,
                claims,
                ..
            } => match claims.join(", ") {
                none if none.is_empty() => format!("create {executor} ({group})"),
                claims => format!("create {executor} ({group}) with {claims}"),
            },
            Self::Delete { executor, uid, .. } => match uid {
                Some(_) => format!("delete {executor}"),
                None => format!("delete {executor} by name"),
            },
            Self::Resize {
                executor, memory, ..
            } => format!("resize {executor} to {} MiB of memory", memory >> 20),
            Self::CreateClaim { name, .. } => format!("create claim {name}"),
            Self::DeleteClaim { name } => format!("delete claim {name}"),
            Self::MarkFinished { executor, .. } => format!("label {executor} as finished"),
        })
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&match self {
            Self::MalformedPod(name) => format!("pod {name} has malformed evenkeel.dev labels"),
            Self::GhostPod(name) => {
                format!("{name} is a stale duplicate of a terminated executor")
            }
            Self::StrayedPod(name) => format!("pod {name} lost the fleet's label"),
            Self::UnknownGroup(group) => {
                format!("found executors of unknown group {group}")
            }
            Self::UnknownExecutor(id) => format!("executor id {id} was never issued"),
            Self::NameTaken(name) => format!("the name {name} is taken by a foreign pod"),
            Self::IllegalState(name) => {
                format!("pod {name} became active again after it had finished")
            }
            Self::TargetTooLarge(group) => {
                format!("the target of {group} exceeds the range of executor ids")
            }
            Self::Stuck(id) => format!("{id} is stuck"),
            Self::NodeUnreachable(id) => format!("the node of {id} is unreachable"),
            Self::SuspiciousLoss => "too many executors are missing at once".to_owned(),
            Self::RevisionWentBack => "the cluster has reverted to an older state".to_owned(),
            Self::Undecodable(name) => format!("{name} can't be decoded"),
            // The core reports every lasting refusal of a claim this way, whatever its cause.
            Self::Refused { verb, .. } if **verb == *"create claim" => {
                format!("{verb} is refused; see the server's message in `evenkeel explain`")
            }
            Self::Refused { verb, why } => format!("{verb} is refused: {why}"),
            Self::StrayAnswer => "response to an unknown request".to_owned(),
            Self::Superseded => "a later incarnation is managing this fleet".to_owned(),
        })
    }
}

impl fmt::Display for Why {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(rule(*self))
    }
}

/// Writes the exact duration as in a fleet file, such as `1500ms`, `90s`, `2h` or `never`.
impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::NEVER {
            return f.write_str("never");
        }
        let units = [(3_600_000, "h"), (60_000, "m"), (1000, "s"), (1, "ms")];
        let fits = |(millis, _): &(u64, &str)| self.0 >= *millis && self.0.is_multiple_of(*millis);
        let (millis, unit) = units.into_iter().find(fits).unwrap_or((1000, "s"));
        write!(f, "{}{unit}", self.0 / millis)
    }
}

/// Describes the rule that caused a decision.
pub const fn rule(why: Why) -> &'static str {
    match why {
        Why::Grow1 => "the group is below its target",
        Why::Grow6 => "it did not start or register in time",
        Why::Shrink1 => "the group is above its target, and it is not running yet",
        Why::Shrink2 => "the group is above its target, or its removal was requested",
        Why::Shrink4 => "its group was removed, or the fleet is suspended",
        Why::End1 => "it is terminating, and has not been drained yet",
        Why::End2 => "it has finished",
        Why::Live4 => "the fleet is shutting down",
        Why::See3 => "it does not belong to any executor",
        Why::Roll => "it is being replaced by a newer executor",
        Why::Claim => "an executor needs a claim, or a claim is no longer needed",
        Why::Size => "its memory has to change",
        Why::Spot => "it is about to be disrupted",
    }
}

/// Formats a duration compactly, such as `1m30s`.
pub fn span(span: Span) -> String {
    let seconds = span.0 / 1000;
    match seconds {
        0 => format!("{}ms", span.0),
        1..60 => format!("{}.{}s", seconds, span.0 % 1000 / 100).replace(".0s", "s"),
        60..3600 => format!("{}m{:02}s", seconds / 60, seconds % 60),
        _ => format!("{}h{:02}m", seconds / 3600, seconds / 60 % 60),
    }
}

/// Maximum number of characters of a message that are shown on one line.
const MAX_LINE_CHARS: usize = 160;

/// Returns the start of `text` as one line of limited length.
pub fn truncate_end(text: &str) -> String {
    let line = one_line(text);
    match line.char_indices().nth(MAX_LINE_CHARS) {
        None => line,
        Some((end, _)) => format!("{}…", &line[..end]),
    }
}

/// Returns the end of `text` as one line of limited length, in which `|` separates its lines.
pub fn end(text: &str) -> String {
    let lines = text.lines().map(one_line).filter(|line| !line.is_empty());
    let line = Vec::from_iter(lines).join(" | ");
    match line.char_indices().nth_back(MAX_LINE_CHARS) {
        None => line,
        Some((before, first)) => format!("…{}", &line[before + first.len_utf8()..]),
    }
}

/// Collapses whitespace and control characters to single spaces.
pub fn one_line(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    words.join(" ")
}
