//! S20: the deadline of a drain notice is never later than the end of the executor that the
//! controller knows of, from a warning or from the grace period of a disrupted or deleted pod.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, monotonic_view::is_stale, violated};
use evenkeel::core::{
    ExecutorId, Output, Span, Time,
    input::EngineReport,
    observed::{Input, Report, WatchEvent},
    output::Notice,
};
use std::collections::BTreeMap;

/// Checks invariant S20.
#[derive(Clone, Debug, Default)]
pub struct DrainDeadlines {
    /// The earliest end that each process knows of for each executor, by its local clock.
    ends: BTreeMap<(u32, ExecutorId), Time>,
}

impl Invariant for DrainDeadlines {
    fn name(&self) -> &'static str {
        "S20"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Input {
                process, at, input, ..
            } => {
                if let Some((executor, end)) = end_in(ground_truth, *process, *at, input) {
                    let known = self.ends.entry((*process, executor)).or_insert(end);
                    *known = end.min(*known);
                }
            }
            Fact::Output {
                process,
                output:
                    Output::Notice(Notice::Drain {
                        executor, deadline, ..
                    }),
                ..
            } => {
                let end = self.ends.get(&(*process, *executor));
                if let Some(end) = end.filter(|end| *end < deadline) {
                    return violated(format!(
                        "the drain notice of executor {executor} promises {} ms more than the \
                         executor has",
                        deadline.since(*end).0
                    ));
                }
            }
            Fact::Output {
                process,
                output: Output::Notice(Notice::Lost { executor, .. }),
                ..
            } => drop(self.ends.remove(&(*process, *executor))),
            _ => {}
        }
        Ok(())
    }
}

/// Returns the executor and the end that an input certainly reveals. Lists are left out, because the
/// controller may set them aside (SHRINK-5).
fn end_in(
    ground_truth: &GroundTruth,
    process: u32,
    at: Time,
    input: &Input,
) -> Option<(ExecutorId, Time)> {
    let model = ground_truth.processes.get(&process)?;
    let tracked = |executor: &ExecutorId| {
        let record = model.executors.get(executor)?;
        (record.started && record.lost.is_none()).then_some(record)
    };
    match input {
        Input::Report(Report::Engine(EngineReport::Disrupted {
            executor, deadline, ..
        })) => tracked(executor).and(Some((*executor, (*deadline)?))),
        Input::Watched {
            event: WatchEvent::Seen(view),
            ..
        } => {
            let grace = view.deleting.or(view.disruption_grace)?;
            let executor = view.labels.executor.as_deref()?.parse().ok()?;
            let is_new = tracked(&executor)?.matches_pod(view)
                && model.awaits(input)
                && !is_stale(ground_truth, process, input);
            is_new.then(|| (executor, at.after(Span::seconds(grace.into()))))
        }
        _ => None,
    }
}
