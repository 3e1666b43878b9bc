//! Collects the statistics for the summary of a run.

use super::totals::Totals;
use evenkeel_core::{
    ActionId, Span, Status,
    observed::Outcome,
    output::{Action, Notice},
    plan::{Assessment, Finding},
};
use evenkeel_runtime::Event;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// Accumulates statistics while a fleet runs.
#[derive(Debug, Default)]
pub struct Tally {
    /// The summary so far.
    pub so_far: Summary,
    /// Whether this run is on standby and may not change the fleet, because another controller may
    /// hold the lease (LIVE-1).
    pub is_standby: bool,
    /// Whether the fleet's failure budget is exhausted.
    pub halted: bool,
    in_flight: BTreeMap<ActionId, ActionKind>,
    totals: Totals,
}

#[derive(Clone, Copy, Debug)]
enum ActionKind {
    Create,
    Delete { by_uid: bool },
}

impl Tally {
    /// Updates the counters for an event.
    pub fn record_event(&mut self, event: &Event) {
        match event {
            Event::Action { id, action } => {
                let kind = match action {
                    Action::Create { .. } => ActionKind::Create,
                    Action::Delete { uid, .. } => ActionKind::Delete {
                        by_uid: uid.is_some(),
                    },
                    _ => return,
                };
                self.in_flight.insert(*id, kind);
            }
            Event::Answer { id, outcome } => {
                let kind = self.in_flight.remove(id);
                let done = match outcome {
                    // The pod existed and is gone. A repeated delete and the postponed delete of a
                    // pool's finished pod get this response.
                    Outcome::Absent => matches!(kind, Some(ActionKind::Delete { by_uid: true })),
                    // A pod whose labels were changed at admission was created nevertheless.
                    Outcome::Exists(Some(pod)) => pod.conditions.labels_changed,
                    _ => matches!(outcome, Outcome::Done { .. }),
                };
                match kind.filter(|_| done) {
                    Some(ActionKind::Create) => self.so_far.created += 1,
                    Some(ActionKind::Delete { .. }) => self.so_far.deleted += 1,
                    None => {}
                }
            }
            Event::Notice(Notice::Lost {
                cause, evidence, ..
            }) => {
                *self.so_far.lost.entry(cause.name()).or_default() += 1;
                self.so_far.cut += u64::from(evidence.cut.is_some());
            }
            Event::Notice(Notice::Raised(finding)) => {
                self.so_far.findings.insert(finding.clone());
            }
            Event::Notice(Notice::Halted) => self.halted = true,
            _ => {}
        }
    }

    /// Records the latest status, received at `now`.
    pub fn record_status(&mut self, status: &Status, now: Span) {
        (self.so_far.verdict, self.so_far.at_target) = (status.assessment, status.at_target);
        self.totals.update(status);
        self.is_standby = self.totals.standby_groups > 0;
        // A fleet that is shutting down is also at its target of zero, which must not clear
        // `halted`.
        if status.at_target && self.totals.wanted_groups > 0 && self.totals.halted_groups == 0 {
            // The engine or another client has resumed the fleet.
            self.halted = false;
        }
        if status.at_target {
            let first = &mut self.so_far.seconds_to_target;
            first.get_or_insert(seconds(now));
        }
    }

    /// Returns the final summary. `at_target` is the state just before the shutdown began.
    pub fn summary(&self, at_target: bool, calls: BTreeMap<&'static str, u64>) -> Summary {
        Summary {
            at_target,
            api_calls: calls,
            ..self.so_far.clone()
        }
    }
}

/// Converts a span to fractional seconds for JSON output.
#[allow(
    clippy::cast_precision_loss,
    reason = "milliseconds of a run are far below 2^52"
)]
pub fn seconds(span: Span) -> f64 {
    span.0 as f64 / 1000.0
}

/// The summary of a run, which is the last line of `--format json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(tag = "type", rename = "summary")]
pub struct Summary {
    /// The fleet's state when the shutdown began, and whether a person had to act.
    pub verdict: Assessment,
    /// Whether the fleet was at its target when the shutdown began.
    pub at_target: bool,
    /// Time until the fleet first reached its target, or `None` if it never did.
    pub seconds_to_target: Option<f64>,
    /// Number of successful creates.
    pub created: u64,
    /// Number of successful deletes.
    pub deleted: u64,
    /// Executors lost, by cause.
    pub lost: BTreeMap<&'static str, u64>,
    /// Number of lost executors whose tasks were cut by a deadline.
    pub cut: u64,
    /// Requests sent, by verb.
    pub api_calls: BTreeMap<&'static str, u64>,
    /// All findings raised during the run.
    pub findings: BTreeSet<Finding>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::plan::GroupStatus;
    use evenkeel_core::{
        ExecutorId,
        input::Failure,
        output::{Cause, Evidence},
    };
    use std::sync::Arc;

    #[test]
    fn absent_pod_counts_as_deleted_only_if_it_existed() {
        for (uid, deleted) in [(Some("uid".into()), 1), (None, 0)] {
            let (mut tally, id) = (Tally::default(), ActionId(1));
            let action = Action::Delete {
                executor: ExecutorId::new(1, 1),
                uid,
                revision: None,
            };
            tally.record_event(&Event::Action { id, action });
            let outcome = Outcome::Absent;
            tally.record_event(&Event::Answer { id, outcome });
            assert_eq!(tally.so_far.deleted, deleted);
        }
    }

    #[test]
    fn only_successful_actions_are_counted() {
        let mut tally = Tally::default();
        let executor = ExecutorId::new(1, 1);
        let create = |id| Event::Action {
            id: ActionId(id),
            action: Action::Create {
                executor,
                group: "a".into(),
                template: 1,
                claims: Vec::new(),
            },
        };
        let delete = |id| Event::Action {
            id: ActionId(id),
            action: Action::Delete {
                executor,
                uid: None,
                revision: None,
            },
        };
        let done = || Outcome::Done {
            revision: None,
            uid: None,
        };
        let unclear = || Outcome::Unclear(Failure::TimedOut.into());
        let lost = Notice::Lost {
            executor,
            cause: Cause::OomKilled,
            evidence: Arc::new(Evidence::default()),
        };
        for event in [
            create(1),
            create(2),
            delete(3),
            Event::Answer {
                id: ActionId(1),
                outcome: done(),
            },
            Event::Answer {
                id: ActionId(2),
                outcome: unclear(),
            },
            Event::Answer {
                id: ActionId(3),
                outcome: done(),
            },
            Event::Answer {
                id: ActionId(3),
                outcome: done(),
            },
            Event::Notice(lost),
            Event::Notice(Notice::Raised(Finding::SuspiciousLoss)),
        ] {
            tally.record_event(&event);
        }
        let mut at_target = Status::default();
        at_target.at_target = true;
        tally.record_status(&at_target, Span(12_340));
        tally.record_status(&Status::default(), Span(13_000));
        tally.record_event(&Event::Notice(Notice::Halted));
        tally.record_status(&Status::default(), Span(13_500));
        assert!(tally.halted);
        tally.record_status(&at_target, Span(14_000));
        assert!(tally.halted, "a target of zero does not clear the halt");
        let mut group = GroupStatus::default();
        group.target = 1;
        let mut resumed = at_target;
        resumed.groups.insert("a".into(), group);
        tally.record_status(&resumed, Span(15_000));
        assert!(!tally.halted, "the fleet was resumed");
        let summary = tally.summary(true, BTreeMap::from([("create", 2)]));
        assert_eq!(
            serde_json::to_string(&summary).expect("JSON"),
            r#"{"type":"summary","verdict":{"state":"unknown","action":"none"},"at_target":true,"seconds_to_target":12.34,"created":1,"deleted":1,"lost":{"oom_killed":1},"cut":0,"api_calls":{"create":2},"findings":["suspicious_loss"]}"#
        );
    }
}
