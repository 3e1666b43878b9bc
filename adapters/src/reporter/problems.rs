//! Extracts the problems that need an operator's attention from a fleet's status, each as an Event
//! reason and note.
//!
//! This omits transient states, problems that a pod's own Events already show, and deliberate
//! settings such as a target above `max_executors`. `evenkeel explain` shows all of them.

use crate::{json::variant_name, meaning, messages};
use evenkeel_core::{
    Status,
    output::Cause,
    plan::{Finding, Unmet},
};
use std::collections::BTreeMap;

/// Kubernetes' limit on the length of an Event's note.
const MAX_NOTE_BYTES: usize = 1024;
/// Maximum number of pods or groups named in a note. The rest are only counted.
const MAX_NAMED_SUBJECTS: usize = 5;

/// Information from the fleet's events that the status does not include.
#[derive(Clone, Debug, Default)]
pub(super) struct Observations {
    /// The diagnostic message for each cluster operation that is currently failing.
    pub(super) failing_operations: BTreeMap<&'static str, String>,
    /// The cause of the most recent executor failure.
    pub(super) last_failure: Option<Cause>,
}

/// Returns a note for each current problem, keyed by Event `reason`.
pub(super) fn collect_problems(
    status: &Status,
    observations: &Observations,
) -> BTreeMap<String, String> {
    let mut all: BTreeMap<String, (&str, &str, Vec<String>)> = BTreeMap::new();
    let mut add = |name: String, (description, advice), subject: Option<String>| {
        let entry = all
            .entry(event_reason(&name))
            .or_insert((description, advice, vec![]));
        entry.2.extend(subject);
    };
    for (group, state) in &status.groups {
        for unmet in state.unmet.keys().filter(|unmet| needs_attention(**unmet)) {
            let subject = Some(format!("group {group}"));
            add(variant_name(unmet), meaning::unmet(*unmet), subject);
        }
    }
    for finding in &status.findings {
        // These pods are deleted or released automatically, so no action is needed.
        if !matches!(finding, Finding::GhostPod(_) | Finding::UnknownGroup(_)) {
            add(
                variant_name(finding),
                meaning::finding(finding),
                subject_of(finding),
            );
        }
    }
    let startup =
        [Unmet::Halted, Unmet::BackingOff].map(|unmet| event_reason(&variant_name(&unmet)));
    let build_note = |(reason, (description, advice, subjects)): (String, (_, _, Vec<String>))| {
        let subjects = match subjects.len() {
            0 => String::new(),
            _ => messages::some(subjects.into_iter(), MAX_NAMED_SUBJECTS, ", ") + ": ",
        };
        let mut note = format!("{subjects}{description}. What to do: {advice}.");
        if let Some(cause) = observations
            .last_failure
            .as_ref()
            .filter(|_| startup.contains(&reason))
        {
            note += &format!(" The last failure: {}.", describe_cause(cause));
        }
        (reason, truncate_note(note))
    };
    let mut all: BTreeMap<_, _> = all.into_iter().map(build_note).collect();
    if !observations.failing_operations.is_empty() {
        let messages: Vec<_> = observations
            .failing_operations
            .values()
            .map(String::as_str)
            .collect();
        all.insert(
            "ClusterTrouble".to_owned(),
            truncate_note(messages.join(". ")),
        );
    }
    all
}

/// Returns whether a shortfall for this reason needs an operator's attention. Creates denied by
/// RBAC are omitted because they are already reported as a finding.
const fn needs_attention(unmet: Unmet) -> bool {
    matches!(
        unmet,
        Unmet::Halted | Unmet::BackingOff | Unmet::Quota | Unmet::NamespaceGone
    )
}

/// Converts `name_taken` to `NameTaken`, the Kubernetes convention for reasons.
fn event_reason(name: &str) -> String {
    let capital = |part: &str| {
        let (first, rest) = part.split_at(part.len().min(1));
        first.to_uppercase() + rest
    };
    name.split('_').map(capital).collect()
}

fn subject_of(finding: &Finding) -> Option<String> {
    match finding {
        Finding::MalformedPod(name)
        | Finding::GhostPod(name)
        | Finding::StrayedPod(name)
        | Finding::NameTaken(name)
        | Finding::IllegalState(name)
        | Finding::Undecodable(name) => Some(name.to_string()),
        Finding::UnknownGroup(group) | Finding::TargetTooLarge(group) => {
            Some(format!("group {group}"))
        }
        Finding::UnknownExecutor(executor) | Finding::Stuck(executor) => Some(executor.to_string()),
        Finding::Refused { verb, .. } => Some(verb.to_string()),
        Finding::SuspiciousLoss
        | Finding::RevisionWentBack
        | Finding::StrayAnswer
        | Finding::Superseded => None,
    }
}

/// Describes `cause`, omitting any text supplied by the engine, because Events may have a wider
/// audience than logs.
fn describe_cause(cause: &Cause) -> String {
    match cause {
        Cause::Unhealthy { .. } => cause.name().to_owned(),
        _ => messages::cause(cause),
    }
}

fn truncate_note(mut note: String) -> String {
    let mut ends = (0..=MAX_NOTE_BYTES.min(note.len())).rev();
    let end = ends.find(|end| note.is_char_boundary(*end));
    note.truncate(end.unwrap_or(0));
    note
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::plan::{GroupStatus, Unfilled};

    fn short_for(unmet: &[Unmet]) -> GroupStatus {
        GroupStatus {
            unmet: unmet
                .iter()
                .map(|unmet| (*unmet, Unfilled::default()))
                .collect(),
            ..GroupStatus::default()
        }
    }

    #[test]
    fn groups_with_the_same_problem_share_one_note() {
        let backing_off = || short_for(&[Unmet::BackingOff, Unmet::Starting]);
        let status = Status {
            groups: [("a".into(), backing_off()), ("b".into(), backing_off())].into(),
            ..Status::default()
        };
        let observations = Observations {
            last_failure: Some(Cause::StartFailed {
                reason: "ErrImagePull".into(),
            }),
            ..Observations::default()
        };
        let notes = collect_problems(&status, &observations);
        let note = "group a, group b: executors fail at startup or exit too soon (FAIL-2). What to do: \
            check the causes of the latest failures; a probe is running or scheduled. \
            The last failure: start_failed, ErrImagePull.";
        assert_eq!(
            notes,
            BTreeMap::from([("BackingOff".to_owned(), note.to_owned())])
        );
    }

    #[test]
    fn many_findings_are_truncated_to_one_note() {
        let findings = (0..1000).map(|n| Finding::NameTaken(format!("{n:0>250}").into()));
        let status = Status {
            findings: findings.collect(),
            ..Status::default()
        };
        let notes = collect_problems(&status, &Observations::default());
        let note = &notes["NameTaken"];
        assert_eq!((notes.len(), note.len()), (1, MAX_NOTE_BYTES));
    }

    #[test]
    fn transient_states_are_not_reported() {
        let transient = [Unmet::Ramp, Unmet::WaitingForSchedule, Unmet::Throttled];
        let status = Status {
            groups: [("a".into(), short_for(&transient))].into(),
            findings: [Finding::GhostPod("p".into())].into_iter().collect(),
            ..Status::default()
        };
        assert_eq!(
            collect_problems(&status, &Observations::default()),
            BTreeMap::new()
        );
    }
}
