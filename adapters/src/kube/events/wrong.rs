//! What of a fleet's state somebody is to look at: a word for each kind of it, and a sentence.
//!
//! Left out is what ends by itself, what a pod's own Events tell, and what somebody set on purpose (a target over
//! `max_executors`, say): `evenkeel explain` has all of it.

use crate::{json::variant_name, meaning, messages};
use evenkeel_core::{
    Status,
    output::Cause,
    plan::{Finding, Unmet},
};
use std::collections::BTreeMap;

/// Kubernetes takes no longer ones.
const LONGEST: usize = 1024;
/// More pods or groups are counted and not named.
const NAMED: usize = 5;

/// What no status says.
#[derive(Clone, Debug, Default)]
pub(super) struct Heard {
    /// What fails between the fleet and the cluster, and how that was told.
    pub(super) troubles: BTreeMap<&'static str, String>,
    /// The last failure of an executor.
    pub(super) failure: Option<Cause>,
}

/// All that is wrong, by an Event's `reason`.
pub(super) fn wrong(status: &Status, heard: &Heard) -> BTreeMap<String, String> {
    let mut all: BTreeMap<String, (&str, &str, Vec<String>)> = BTreeMap::new();
    let mut add = |word: String, (what, then), whose: Option<String>| {
        let one = all.entry(reason(&word)).or_insert((what, then, vec![]));
        one.2.extend(whose);
    };
    for (group, state) in &status.groups {
        for unmet in state.unmet.keys().filter(|unmet| counts(**unmet)) {
            let whose = Some(format!("group {group}"));
            add(variant_name(unmet), meaning::unmet(*unmet), whose);
        }
    }
    for finding in &status.findings {
        // They are deleted, or let go, and all is well.
        if !matches!(finding, Finding::GhostPod(_) | Finding::UnknownGroup(_)) {
            add(
                variant_name(finding),
                meaning::finding(finding),
                about(finding),
            );
        }
    }
    let startup = [Unmet::Halted, Unmet::BackingOff].map(|unmet| reason(&variant_name(&unmet)));
    let sentence = |(reason, (what, then, whose)): (String, (_, _, Vec<String>))| {
        let whose = match whose.len() {
            0 => String::new(),
            _ => messages::some(whose.into_iter(), NAMED, ", ") + ": ",
        };
        let mut note = format!("{whose}{what}. What to do: {then}.");
        if let Some(cause) = heard.failure.as_ref().filter(|_| startup.contains(&reason)) {
            note += &format!(" The last failure: {}.", told(cause));
        }
        (reason, cut(note))
    };
    let mut all: BTreeMap<_, _> = all.into_iter().map(sentence).collect();
    if !heard.troubles.is_empty() {
        let troubles: Vec<_> = heard.troubles.values().map(String::as_str).collect();
        all.insert("ClusterTrouble".to_owned(), cut(troubles.join(". ")));
    }
    all
}

/// Whether executors that are short for this are somebody's business. That RBAC refuses creates is a finding, too.
const fn counts(unmet: Unmet) -> bool {
    matches!(
        unmet,
        Unmet::Halted | Unmet::BackingOff | Unmet::Quota | Unmet::NamespaceGone
    )
}

/// `name_taken` as `NameTaken`: Kubernetes' way.
fn reason(word: &str) -> String {
    let capital = |part: &str| {
        let (first, rest) = part.split_at(part.len().min(1));
        first.to_uppercase() + rest
    };
    word.split('_').map(capital).collect()
}

fn about(finding: &Finding) -> Option<String> {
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

/// Without what an engine wrote: more people may read Events than logs.
fn told(cause: &Cause) -> String {
    match cause {
        Cause::Unhealthy { .. } => cause.name().to_owned(),
        _ => messages::cause(cause),
    }
}

fn cut(mut note: String) -> String {
    let mut ends = (0..=LONGEST.min(note.len())).rev();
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
    fn groups_with_the_same_trouble_are_one_sentence() {
        let backing = || short_for(&[Unmet::BackingOff, Unmet::Starting]);
        let status = Status {
            groups: [("a".into(), backing()), ("b".into(), backing())].into(),
            ..Status::default()
        };
        let heard = Heard {
            failure: Some(Cause::StartFailed {
                reason: "ErrImagePull".into(),
            }),
            ..Heard::default()
        };
        let told = wrong(&status, &heard);
        let note = "group a, group b: executors fail as they start, or end too soon (FAIL-2). What to do: look at the last causes; a probe is under \
            way or due. The last failure: start_failed, ErrImagePull.";
        assert_eq!(
            told,
            BTreeMap::from([("BackingOff".to_owned(), note.to_owned())])
        );
    }

    #[test]
    fn a_thousand_findings_are_one_sentence_that_fits() {
        let findings = (0..1000).map(|n| Finding::NameTaken(format!("{n:0>250}").into()));
        let status = Status {
            findings: findings.collect(),
            ..Status::default()
        };
        let told = wrong(&status, &Heard::default());
        let note = &told["NameTaken"];
        assert_eq!((told.len(), note.len()), (1, LONGEST));
    }

    #[test]
    fn what_ends_by_itself_is_not_told() {
        let usual = [Unmet::Ramp, Unmet::WaitingForSchedule, Unmet::Throttled];
        let status = Status {
            groups: [("a".into(), short_for(&usual))].into(),
            findings: [Finding::GhostPod("p".into())].into_iter().collect(),
            ..Status::default()
        };
        assert_eq!(wrong(&status, &Heard::default()), BTreeMap::new());
    }
}
