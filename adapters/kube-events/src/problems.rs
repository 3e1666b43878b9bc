//! Extracts the problems that need an operator's attention from a fleet's status, each as an Event
//! reason and note.
//!
//! This omits transient states, problems that a pod's own Events already show, and deliberate
//! settings such as a target above `max_executors`. `evenkeel explain` shows all of them.

use evenkeel_core::{
    Group, Status,
    output::Cause,
    plan::{Finding, Reason, Unmet},
};
use evenkeel_runtime::{explanations, json::variant_name, status_lines};
use std::collections::BTreeMap;

/// Kubernetes' limit on the length of an Event's note.
const MAX_NOTE_BYTES: usize = 1024;
/// Maximum number of pods or groups named in a note. The rest are only counted.
const MAX_NAMED_SUBJECTS: usize = 5;

/// The server's latest message for each group whose creates are held.
pub(super) type Refusals = BTreeMap<(Group, Unmet), String>;

/// Information from the fleet's events that the status does not include.
#[derive(Clone, Debug, Default)]
pub(super) struct Observations {
    /// The diagnostic message for each cluster operation that is currently failing.
    pub(super) failing_operations: BTreeMap<&'static str, String>,
    /// The cause of the most recent executor failure.
    pub(super) last_failure: Option<Cause>,
    pub(super) refusals: Refusals,
}

/// Returns a note for each current problem, keyed by Event `reason`. `wording` rewrites the
/// explanations, but not the names and the errors that a note quotes.
pub(super) fn collect_problems(
    status: &Status,
    observations: &Observations,
    wording: fn(&str) -> String,
) -> BTreeMap<String, String> {
    let explain =
        |description: &str, advice: &str| wording(&format!("{description}. What to do: {advice}."));
    let mut all: BTreeMap<String, (&str, &str, Vec<String>)> = BTreeMap::new();
    let mut add = |name: String, (description, advice), subject: Option<String>| {
        let entry = all
            .entry(event_reason(&name))
            .or_insert((description, advice, vec![]));
        entry.2.extend(subject);
    };
    // The server's message for each Event reason, from the first group that has one.
    let mut responses = BTreeMap::new();
    for (group, group_status) in &status.groups {
        for reason in group_status.reasons.keys() {
            if let Some(name) = event_name(*reason) {
                let key = reason.unmet().map(|unmet| (group.clone(), unmet));
                if let Some(message) = key.and_then(|key| observations.refusals.get(&key)) {
                    responses.entry(event_reason(&name)).or_insert(message);
                }
                add(
                    name,
                    explanations::reason(*reason),
                    Some(format!("group {group}")),
                );
            }
        }
    }
    let mut groups = status.groups.values();
    let claims_rejected = groups.any(|group| group.reasons.contains_key(&Reason::ClaimRejected));
    for finding in &status.findings {
        // `ClaimRejected` reports the same refusal, and no permission would fix it.
        if claims_rejected
            && matches!(finding, Finding::Refused { verb, .. } if **verb == *"create claim")
        {
            continue;
        }
        // These pods are deleted or released automatically, so no action is needed.
        if !matches!(finding, Finding::GhostPod(_) | Finding::UnknownGroup(_)) {
            add(
                variant_name(finding),
                explanations::finding(finding),
                subject_of(finding),
            );
        }
    }
    let startup =
        [Unmet::Halted, Unmet::BackingOff].map(|unmet| event_reason(&variant_name(&unmet)));
    let build_note = |(reason, (description, advice, subjects)): (String, (_, _, Vec<String>))| {
        let subjects = match subjects.len() {
            0 => String::new(),
            _ => status_lines::some(subjects.into_iter(), MAX_NAMED_SUBJECTS, ", ") + ": ",
        };
        let mut note = subjects + &explain(description, advice);
        if let Some(message) = responses.get(&reason) {
            note += &format!(" The server's response: {message}");
        }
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
    for problem in &status.problems {
        let (description, advice) = explanations::problem(problem);
        let note = truncate_note(explain(&description, advice));
        all.insert(event_reason(&variant_name(problem)), note);
    }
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

/// Returns the name of the Event for a reason, or `None` if the reason needs no operator's
/// attention. Creates denied by RBAC and a missing owner are omitted because they are already
/// reported as a finding or a problem.
fn event_name(reason: Reason) -> Option<String> {
    match reason {
        // Alerts may select these cases by their released Event reason.
        Reason::BelowMinimum | Reason::CreateRejected => Some(variant_name(&Unmet::BackingOff)),
        Reason::Halted
        | Reason::BackingOff
        | Reason::Quota
        | Reason::NamespaceGone
        | Reason::WebhookFailing
        | Reason::PriorityClassMissing
        | Reason::RuntimeClassMissing
        | Reason::NoCapacity
        | Reason::LabelsChanged
        | Reason::ClaimRejected
        | Reason::MaxExecutorHours
        | Reason::MaxCost
        | Reason::RolloutStalled
        | Reason::IdsExhausted => Some(variant_name(&reason)),
        _ => None,
    }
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
        Finding::UnknownExecutor(executor)
        | Finding::Stuck(executor)
        | Finding::NodeUnreachable(executor) => Some(executor.to_string()),
        Finding::Refused { verb, .. } => Some(verb.to_string()),
        _ => None,
    }
}

/// Describes `cause`, omitting any text supplied by the engine, because Events may have a wider
/// audience than logs.
fn describe_cause(cause: &Cause) -> String {
    match cause {
        Cause::Unhealthy { .. } => cause.name().to_owned(),
        _ => status_lines::cause(cause),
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
    use evenkeel_core::plan::{Problem, Unfilled};

    fn status_with(groups: &[&str], reasons: &[Reason]) -> Status {
        let mut status = Status::default();
        for group in groups {
            let reasons = reasons.iter().map(|reason| (*reason, Unfilled::default()));
            status.groups.entry((*group).into()).or_default().reasons = reasons.collect();
        }
        status
    }

    #[test]
    fn precise_reasons_and_problems_become_events() {
        let mut status = status_with(&["a"], &[Reason::MaxCost, Reason::OwnerMissing]);
        let (kind, name) = ("Job".into(), "nightly".into());
        status.problems.insert(Problem::OwnerMissing { kind, name });
        let notes = collect_problems(&status, &Observations::default(), str::to_owned);
        assert_eq!(Vec::from_iter(notes.keys()), ["MaxCost", "OwnerMissing"]);
        assert!(notes["MaxCost"].starts_with("group a: the fleet's max_cost is reached"));
        assert!(notes["OwnerMissing"].contains(r#"Job "nightly", does not exist"#));
    }

    #[test]
    fn groups_with_the_same_problem_share_one_note() {
        let status = status_with(&["a", "b"], &[Reason::BackingOff, Reason::Starting]);
        let observations = Observations {
            last_failure: Some(Cause::StartFailed {
                reason: "ErrImagePull".into(),
            }),
            ..Observations::default()
        };
        let notes = collect_problems(&status, &observations, str::to_owned);
        let note = "group a, group b: executors fail at startup or exit too soon (FAIL-2). What to do: \
            fix the cause of the latest failure; resuming the fleet tries again at once. \
            The last failure: start_failed, ErrImagePull.";
        assert_eq!(
            notes,
            BTreeMap::from([("BackingOff".to_owned(), note.to_owned())])
        );
    }

    #[test]
    fn many_findings_are_truncated_to_one_note() {
        let findings = (0..1000).map(|n| Finding::NameTaken(format!("{n:0>250}").into()));
        let mut status = Status::default();
        status.findings.extend(findings);
        let notes = collect_problems(&status, &Observations::default(), str::to_owned);
        let note = &notes["NameTaken"];
        assert_eq!((notes.len(), note.len()), (1, MAX_NOTE_BYTES));
    }

    #[test]
    fn transient_states_are_not_reported() {
        let transient = [Reason::Ramp, Reason::WaitingForSchedule, Reason::Throttled];
        let mut status = status_with(&["a"], &transient);
        status.findings.insert(Finding::GhostPod("p".into()));
        assert_eq!(
            collect_problems(&status, &Observations::default(), str::to_owned),
            BTreeMap::new()
        );
    }

    #[test]
    fn rejected_claim_is_reported_with_the_servers_message() {
        let finding = Finding::Refused {
            verb: "create claim".into(),
            why: evenkeel_core::input::Failure::Forbidden,
        };
        let mut status = status_with(&["a"], &[Reason::ClaimRejected]);
        status.findings.insert(finding);
        let message = "the label team is required";
        let observations = Observations {
            refusals: [(("a".into(), Unmet::NotPermitted), message.to_owned())].into(),
            ..Observations::default()
        };
        let notes = collect_problems(&status, &observations, str::to_owned);
        assert_eq!(Vec::from_iter(notes.keys()), ["ClaimRejected"]);
        assert!(notes["ClaimRejected"].ends_with(message), "{notes:?}");
    }

    #[test]
    fn wording_leaves_names_and_quoted_errors_unchanged() {
        let status = status_with(&["driver"], &[Reason::ClaimRejected, Reason::IdsExhausted]);
        let error = "the storage driver is not installed";
        let observations = Observations {
            refusals: [(("driver".into(), Unmet::NotPermitted), error.to_owned())].into(),
            failing_operations: [("list", error.to_owned())].into(),
            ..Observations::default()
        };
        let wording = |text: &str| text.replace("driver", "operator");
        let notes = collect_problems(&status, &observations, wording);
        assert!(notes["ClaimRejected"].ends_with(error), "{notes:?}");
        assert_eq!(notes["ClusterTrouble"], error);
        assert!(
            notes["IdsExhausted"].starts_with("group driver: the operator has"),
            "{notes:?}"
        );
    }
}
