//! One-line, human-readable messages, shared by the command line, the HTML pages and Kubernetes
//! Events.

use crate::{
    explanations,
    status::{GroupView, ReasonView},
    verdict::headline,
};
use evenkeel_api::waits::of_refusal;
pub use evenkeel_core::display::{executors, pluralize};
use evenkeel_core::{
    Group, Span, Status,
    input::Failure,
    observed::{Outcome, Refusal},
    output::{Action, Cause, Notice},
    plan::{Class, Finding, Reason, State},
};
use std::collections::BTreeMap;

pub use evenkeel_core::display::{end, span};

/// Formats a notice.
pub fn notice(notice: &Notice) -> String {
    notice.to_string()
}

/// Formats the cause of an executor's termination.
pub fn cause(cause: &Cause) -> String {
    cause.to_string()
}

/// Formats an action that is being sent.
pub fn action(action: &Action) -> String {
    action.to_string()
}

/// Formats a finding.
pub fn finding(finding: &Finding) -> String {
    finding.to_string()
}

/// Describes an outcome that needs attention, or returns `None`.
pub fn outcome_error(outcome: &Outcome) -> Option<String> {
    Some(match outcome {
        Outcome::Done { .. } | Outcome::Absent => return None,
        Outcome::Exists(Some(pod)) if pod.conditions.labels_changed => {
            "the pod's evenkeel.dev labels were removed or changed at admission".to_owned()
        }
        Outcome::Exists(_) => "the name is taken".to_owned(),
        Outcome::Conflict => "the object was modified concurrently".to_owned(),
        Outcome::Refused(refusal) => format!("refused: {}", self::refusal(refusal)),
        Outcome::Unclear(error) => format!("outcome unknown: {}", failure(&error.failure)),
        other => format!("{other:?}"),
    })
}

fn refusal(refusal: &Refusal) -> String {
    match refusal {
        Refusal::NotSent(error) => format!("not sent, {}", failure(&error.failure)),
        Refusal::TooLate => "the lease had expired or was lost".to_owned(),
        Refusal::Throttled {
            retry_after_ms: Some(millis),
        } => format!("throttled for {}", span(Span(*millis))),
        Refusal::Throttled { .. } => "throttled".to_owned(),
        Refusal::Quota(_)
        | Refusal::NotPermitted(..)
        | Refusal::Forbidden(_)
        | Refusal::Invalid(_) => of_refusal(refusal.message().unwrap_or_default()),
        Refusal::QuotaRace => "conflict with a concurrent write".to_owned(),
        Refusal::NamespaceGone => "the namespace is terminating or missing".to_owned(),
        Refusal::Unauthorized => failure(&Failure::Unauthorized),
        other => format!("{other:?}"),
    }
}

/// Describes why a request failed.
pub fn failure(failure: &Failure) -> String {
    failure.to_string()
}

/// Summarizes why a group has not converged and how many executors are being replaced. Returns an
/// empty string for a converged group. If `now` is given, includes the remaining wait times.
pub fn why(group: &GroupView, now: Option<Span>) -> String {
    let queued = group.queued.unwrap_or(0);
    let format_reason = |unfilled: &ReasonView| {
        let executors = match unfilled.reason {
            // Terminating executors are listed below, if nothing else is.
            Reason::Terminating => return None,
            Reason::WaitingForSchedule if unfilled.executors <= queued => return None,
            Reason::WaitingForSchedule => unfilled.executors - queued,
            _ => unfilled.executors,
        };
        let label = match unfilled.reason {
            Reason::Unknown => &unfilled.message,
            known => explanations::label(known),
        };
        let until = unfilled.until.zip(now);
        let until = until.map(|(until, now)| until.0.saturating_sub(now.0));
        let until = until.filter(|remaining| *remaining >= 1000);
        let remaining = until.map_or(String::new(), |remaining| {
            format!(" ({})", span(Span(remaining / 1000 * 1000)))
        });
        Some(match executors {
            0 => format!("{label}{remaining}"),
            n => format!("{n} {label}{remaining}"),
        })
    };
    let reasons = &group.reasons;
    let mut parts: Vec<_> = reasons.iter().filter_map(format_reason).collect();
    if queued > 0 {
        parts.push(format!("{queued} queued"));
    }
    if group.rolling > 0 {
        parts.push(format!("{} being replaced", group.rolling));
    }
    if group.outdated > 0 {
        parts.push(format!("{} outdated", group.outdated));
    }
    let terminating = reasons
        .iter()
        .find(|view| view.reason == Reason::Terminating);
    let terminating = terminating.map(|view| view.executors).or_else(|| {
        // A status from an older flight record has only the pods' class.
        let count = group.by_class.get(&Class::Terminating);
        count.copied().filter(|_| group.desired == 0)
    });
    if let (true, Some(count @ 1..)) = (parts.is_empty(), terminating) {
        parts.push(format!("{count} terminating"));
    }
    parts.join(", ")
}

/// The number of groups that a status line has room for.
pub const MAX_GROUPS_IN_LINE: usize = 20;

/// Formats the status on one line. If `now` is given, includes the remaining wait times.
pub fn status(status: &Status, queued: &BTreeMap<Group, u64>, now: Option<Span>) -> String {
    status_of(status, status.groups.keys(), queued, now)
}

/// Like [`status`], but lists only these groups, as far as there is room, and counts the others.
pub fn status_of<'a>(
    status: &Status,
    groups: impl Iterator<Item = &'a Group>,
    queued: &BTreeMap<Group, u64>,
    now: Option<Span>,
) -> String {
    let view = |name: &Group| {
        let view = GroupView::new(status.groups.get(name)?, queued.get(name).copied());
        Some((name.clone(), view))
    };
    let views: BTreeMap<_, _> = groups.filter_map(view).take(MAX_GROUPS_IN_LINE).collect();
    let line = status_line(status.assessment.state, &views, now);
    match (views.len(), status.groups.len() - views.len()) {
        (_, 0) => line,
        (0, all) => format!("{line}{all} groups"),
        (_, more) => format!("{line}, and {}", pluralize(more as u64, "other group")),
    }
}

/// Like [`status`], for the views of the groups.
pub fn status_line(state: State, groups: &BTreeMap<Group, GroupView>, now: Option<Span>) -> String {
    let group = |(name, group): (&Group, &GroupView)| {
        let running = group.by_class.get(&Class::Running).copied().unwrap_or(0);
        let reasons = why(group, now);
        let reasons = if reasons.is_empty() {
            reasons
        } else {
            format!(" ({reasons})")
        };
        format!("{name} {running}/{}{reasons}", group.desired)
    };
    let groups: Vec<_> = groups.iter().map(group).collect();
    match state {
        // The groups' reasons say all there is to say about these.
        State::Progressing | State::WarmingUp | State::Unknown => groups.join(", "),
        _ => format!("{}: {}", headline(state), groups.join(", ")),
    }
}

/// Joins the first `max` items with `separator`, followed by the number of omitted items.
pub fn some(items: impl ExactSizeIterator<Item = String>, max: usize, separator: &str) -> String {
    let more = items.len().saturating_sub(max);
    let mut items: Vec<_> = items.take(max).collect();
    items.extend((more > 0).then(|| format!("and {more} more")));
    items.join(separator)
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::{
        ExecutorId, Time,
        output::Evidence,
        plan::{GroupStatus, Unfilled, Unmet},
    };
    use std::{collections::BTreeMap, sync::Arc};

    #[test]
    fn notices_are_formatted_as_one_line() {
        let executor = ExecutorId::new(1, 7);
        let lost = |cause, message: Option<&str>| {
            let message = message.map(Into::into);
            let evidence = Arc::new(Evidence {
                message,
                ..Evidence::default()
            });
            notice(&Notice::Lost {
                executor,
                cause,
                evidence,
            })
        };
        assert_eq!(lost(Cause::OomKilled, None), "lost 1-7: oom_killed");
        assert_eq!(
            lost(Cause::AppFailed { exit_code: Some(3) }, Some("no\nmemory")),
            "lost 1-7: app_failed, exit code 3: no | memory"
        );
        let started = Notice::Started {
            executor,
            group: "small".into(),
            node: Some("node-3".into()),
            ip: None,
            adopted: false,
        };
        assert_eq!(notice(&started), "started 1-7 (small) on node-3");
    }

    #[test]
    fn runbook_quotes_each_finding_message() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/operating.md");
        let page = std::fs::read_to_string(page).expect("docs/operating.md should be readable");
        let (_, page) = page.split_once("\n## Findings\n").expect("the section");
        let (page, _) = page.split_once("\n## ").expect("the next section");
        let mut count = 0;
        for section in page.split("\n### `").skip(1) {
            let (name, text) = section.split_once("`\n").expect("a heading");
            // A finding's payload is empty, a name, an executor id or a verb, so try each form.
            let forms = [
                serde_json::json!(name),
                serde_json::json!({ name: "NAME" }),
                serde_json::json!({ name: "GROUP" }),
                serde_json::json!({ name: "1-7" }),
                serde_json::json!({ name: {"verb": "create", "why": "Forbidden"} }),
            ];
            let forms = forms
                .into_iter()
                .filter_map(|value| serde_json::from_value(value).ok());
            let forms: Vec<String> = forms.map(|value| finding(&value)).collect();
            assert!(
                forms.iter().any(|form| text.contains(form)),
                "{name}: {forms:?}"
            );
            count += 1;
        }
        assert_eq!(count, 16);
    }

    #[test]
    fn long_message_is_truncated_at_char_boundary() {
        let line = evenkeel_core::display::truncate_end(&"ä".repeat(500));
        assert_eq!(line.chars().count(), 161);
        let line = end(&format!("{} the reason", "ä ".repeat(500)));
        assert_eq!(line.chars().count(), 161);
        assert!(line.ends_with("the reason"));
    }

    fn group_view(group: &GroupStatus, queued: u64) -> GroupView {
        GroupView::new(group, Some(queued))
    }

    #[test]
    fn why_shows_counts_and_remaining_time() {
        let unfilled = |executors, until: Option<u64>| Unfilled {
            executors,
            until: until.map(Time),
        };
        let unmet = BTreeMap::from([
            (Unmet::BackingOff, unfilled(2, Some(42_500))),
            (Unmet::Starting, unfilled(3, None)),
        ]);
        let mut group = GroupStatus::default();
        group.unmet = unmet;
        assert_eq!(
            why(&group_view(&group, 0), Some(Span::seconds(12))),
            "2 backing off (30s), 3 starting"
        );
        (group.rolling, group.outdated) = (1, 4);
        assert_eq!(
            why(&group_view(&group, 0), Some(Span::seconds(12))),
            "2 backing off (30s), 3 starting, 1 being replaced, 4 outdated"
        );
        assert_eq!(why(&GroupView::default(), None), "");
        let unmet = BTreeMap::from([(Unmet::WaitingForSchedule, unfilled(5, None))]);
        let mut unscheduled = GroupStatus::default();
        unscheduled.unmet = unmet;
        assert_eq!(
            why(&group_view(&unscheduled, 2), None),
            "3 not scheduled, 2 queued"
        );
        assert_eq!(why(&group_view(&unscheduled, 5), None), "5 queued");
        let by_class = BTreeMap::from([(Class::Terminating, 2)]);
        let mut group = GroupStatus::default();
        group.by_class = by_class;
        assert_eq!(why(&group_view(&group, 0), None), "2 terminating");
        group.target = 1;
        assert_eq!(
            why(&group_view(&group, 0), None),
            "",
            "terminating executors are not shown while the group has a target"
        );
    }

    #[test]
    fn omitted_items_are_counted() {
        let some = |count: u32| super::some((0..count).map(|n| n.to_string()), 2, ", ");
        assert_eq!([2, 4].map(some), ["0, 1", "0, 1, and 2 more"]);
    }

    #[test]
    fn durations_are_formatted_compactly() {
        let formatted = [500, 1000, 12_340, 90_000, 7_260_000].map(|millis| span(Span(millis)));
        assert_eq!(formatted, ["500ms", "1s", "12.3s", "1m30s", "2h01m"]);
    }
}
