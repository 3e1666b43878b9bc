//! Derives the timeline marks from a controller step.

use super::{
    describe,
    model::{Kind, Mark, Request},
};
use evenkeel_core::{
    ExecutorId, Output, Span, Time,
    flight::Entry,
    input::{DesiredChange, EngineReport, LeaseResult},
    observed::{Input, Outcome, Report, WatchEnd, WatchEvent},
    output::{Action, Notice},
};

/// A mark whose time and lane have not been assigned yet.
#[derive(Clone)]
pub struct PendingMark {
    pub executor: Option<ExecutorId>,
    pub mark: Mark,
}

impl PendingMark {
    pub fn new(kind: Kind, executor: Option<ExecutorId>, text: String) -> Self {
        let mark = Mark {
            at: Time(0),
            kind,
            lane: None,
            step: None,
            rule: None,
            says: describe::truncate(text),
            detail: None,
            lasts: Span(0),
        };
        Self { executor, mark }
    }

    fn with_rule(mut self, rule: Option<&'static str>) -> Self {
        self.mark.rule = rule;
        self
    }
}

/// A request in flight, with the executor that it concerns, if any.
pub type OpenRequest = (Option<ExecutorId>, Request);

/// Returns the marks of a step: first those of its input, which may be the response to the request
/// `answered`, then those of its outputs. Events that are frequent or already visible in the
/// executors' states get no mark.
pub fn step_marks(step: &Entry, answered: Option<&OpenRequest>) -> Vec<PendingMark> {
    let mut marks = input_marks(&step.input, answered);
    marks.extend(step.outputs.iter().filter_map(output_mark));
    marks
}

fn input_marks(input: &Input, answered: Option<&OpenRequest>) -> Vec<PendingMark> {
    let one = |kind, text| vec![PendingMark::new(kind, None, text)];
    match input {
        Input::Desired(change) => desired_change_marks(change),
        Input::Report(Report::Engine(
            report @ (EngineReport::Drained(id) | EngineReport::Disrupted { executor: id, .. }),
        )) => vec![PendingMark::new(
            Kind::Report,
            Some(*id),
            describe::engine(report),
        )],
        Input::Lease(
            result @ (LeaseResult::Held { .. } | LeaseResult::Lost | LeaseResult::Gone),
        ) => one(Kind::Lease, describe::lease_result(result)),
        Input::Lease(result @ LeaseResult::Failed(_)) => {
            one(Kind::Trouble, describe::lease_result(result))
        }
        Input::Listed {
            outcome: Err(error),
            ..
        } => one(Kind::Trouble, describe::list_failure(&error.failure)),
        Input::Watched {
            event: WatchEvent::Ended(end @ (WatchEnd::Expired | WatchEnd::Failed(_))),
            ..
        } => one(Kind::Trouble, describe::watch_end(end)),
        Input::Answered { action, outcome } if !matches!(outcome, Outcome::Done { .. }) => {
            let outcome = describe::outcome(outcome);
            match answered {
                Some((executor, request)) => {
                    let text = format!("{}: {outcome}", request.what);
                    vec![PendingMark::new(Kind::Answer, *executor, text).with_rule(request.rule)]
                }
                None => one(Kind::Answer, format!("action {}: {outcome}", action.0)),
            }
        }
        _ => Vec::new(),
    }
}

/// Returns one fleet-level mark for the change, plus one mark for each executor to be released or
/// killed.
fn desired_change_marks(change: &DesiredChange) -> Vec<PendingMark> {
    let mut marks = vec![PendingMark::new(
        Kind::Wish,
        None,
        describe::desired(change),
    )];
    let removals = change.release.iter().map(|id| (id, "released"));
    let removals = removals.chain(change.kill.keys().map(|id| (id, "killed")));
    marks.extend(removals.map(|(id, verb)| {
        let text = format!("the engine wants {id} {verb}");
        PendingMark::new(Kind::Wish, Some(*id), text)
    }));
    marks
}

fn output_mark(output: &Output) -> Option<PendingMark> {
    let mark = match output {
        Output::Execute { action, .. } => {
            let kind = match action {
                Action::Create { .. } => Kind::Create,
                Action::Delete { .. } => Kind::Delete,
                Action::MarkFinished { .. } => Kind::Finish,
                Action::Resize { .. } => Kind::Resize,
                Action::CreateClaim { .. } | Action::DeleteClaim { .. } => Kind::Claim,
            };
            PendingMark::new(kind, action.executor(), describe::action(action))
        }
        // The start is already visible in the executor's state.
        Output::Notice(Notice::Started { .. }) => return None,
        Output::Notice(notice) => {
            let (kind, executor) = match notice {
                Notice::Lost { executor, .. } => (Kind::End, Some(*executor)),
                Notice::Drain { executor, .. } | Notice::Refuse { executor } => {
                    (Kind::Notice, Some(*executor))
                }
                _ => (Kind::Notice, None),
            };
            PendingMark::new(kind, executor, describe::notice(notice))
        }
        _ => return None,
    };
    Some(mark.with_rule(rule(output)))
}

/// Returns the name of the rule that caused an output.
pub fn rule(output: &Output) -> Option<&'static str> {
    match output {
        Output::Execute { why, .. } | Output::Notice(Notice::Drain { why, .. }) => Some(why.rule()),
        Output::Notice(Notice::Refuse { .. }) => Some("SHRINK-3"),
        Output::Notice(Notice::Lost { .. }) => Some("END-1"),
        Output::Notice(Notice::Halted) => Some("FAIL-1"),
        Output::Notice(Notice::Backoff { .. }) => Some("FAIL-2"),
        _ => None,
    }
}
