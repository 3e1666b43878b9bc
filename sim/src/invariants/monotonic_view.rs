//! S13: a controller's view never moves backward. Data that is older than what it has already
//! observed causes no action.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    ExecutorId, Output, Revision,
    observed::{Input, WatchEvent},
    output::Notice,
};

/// Checks invariant S13.
#[derive(Clone, Debug, Default)]
pub struct MonotonicView {
    /// Set while the controller handles a stale input: either an event about one executor, or a
    /// whole list.
    stale: Option<StaleInput>,
}

#[derive(Clone, Debug)]
enum StaleInput {
    Executor(ExecutorId, Revision),
    List(Revision),
}

impl Invariant for MonotonicView {
    fn name(&self) -> &'static str {
        "S13"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Input {
                process,
                input,
                wake_due,
                ..
            } => {
                self.stale = if *wake_due {
                    None
                } else {
                    stale_input(ground_truth, *process, input)
                };
                Ok(())
            }
            Fact::Output { output, .. } => match (&self.stale, output) {
                (Some(StaleInput::Executor(executor, revision)), output)
                    if executor_of(output) == Some(*executor) =>
                {
                    violated(format!(
                        "a stale event for executor {executor} at revision {revision} caused \
                         {output:?}"
                    ))
                }
                (Some(StaleInput::List(revision)), Output::Notice(Notice::Lost { .. })) => {
                    violated(format!(
                        "a stale list at revision {revision} caused {output:?}"
                    ))
                }
                _ => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

fn stale_input(ground_truth: &GroundTruth, process: u32, input: &Input) -> Option<StaleInput> {
    let model = ground_truth
        .processes
        .get(&process)
        .filter(|model| model.awaits(input))?;
    match input {
        Input::Watched {
            event: WatchEvent::Seen(view) | WatchEvent::Left(view),
            ..
        } => {
            let id = view.labels.executor.as_deref()?.parse().ok()?;
            let record = model.executors.get(&id)?;
            let same_pod = record.uid.as_ref() == Some(&view.uid);
            (same_pod && record.trusted_revision? > view.revision)
                .then_some(StaleInput::Executor(id, view.revision))
        }
        Input::Listed {
            outcome: Ok(listing),
            ..
        } => {
            let stale = model.should_ignore_list(ground_truth.now, listing);
            stale.then_some(StaleInput::List(listing.revision))
        }
        _ => None,
    }
}

/// Returns whether `input` carries older data than this process has already observed.
pub(super) fn is_stale(ground_truth: &GroundTruth, process: u32, input: &Input) -> bool {
    stale_input(ground_truth, process, input).is_some()
}

fn executor_of(output: &Output) -> Option<ExecutorId> {
    match output {
        Output::Execute { action, .. } => action.executor(),
        Output::Notice(
            Notice::Started { executor, .. }
            | Notice::Drain { executor, .. }
            | Notice::Lost { executor, .. },
        ) => Some(*executor),
        _ => None,
    }
}
