//! S23: an executor that was last reported as busy is deleted only for a kill, a shutdown that
//! deletes, a timeout that the user has set, or the cluster's deadline.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    ExecutorId, Output, Span,
    input::{EngineReport, LeaseResult, Removal, Shutdown},
    observed::{Input, Report},
    output::{Action, Notice, Why},
};
use std::collections::BTreeSet;

/// Checks invariant S23.
#[derive(Clone, Debug, Default)]
pub struct BusyExecutorsStay {
    /// The executors that were last reported busy to each process.
    busy: BTreeSet<(u32, ExecutorId)>,
    /// The executors that were killed, or whose end the cluster has announced.
    doomed: BTreeSet<ExecutorId>,
}

impl Invariant for BusyExecutorsStay {
    fn name(&self) -> &'static str {
        "S23"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        if ground_truth.config.shrinking.drain_timeout != Span::AUTO {
            self.busy.clear();
            return Ok(());
        }
        match fact {
            Fact::Input { process, input, .. } => self.observe(ground_truth, *process, input),
            Fact::Output {
                process,
                output: Output::Notice(Notice::Lost { executor, .. }),
                ..
            } => _ = self.busy.remove(&(*process, *executor)),
            Fact::Output {
                process,
                output:
                    Output::Execute {
                        action: Action::Delete { executor, .. },
                        why,
                        ..
                    },
                ..
            } if self.busy.contains(&(*process, *executor))
                && !self.doomed.contains(executor)
                && !is_excused(ground_truth, *process, *executor, *why) =>
            {
                return violated(format!(
                    "executor {executor} was deleted under rule {}, although it is busy",
                    why.rule()
                ));
            }
            _ => {}
        }
        Ok(())
    }
}

impl BusyExecutorsStay {
    fn observe(&mut self, ground_truth: &GroundTruth, process: u32, input: &Input) {
        match input {
            Input::Report(Report::Engine(report)) => match report {
                EngineReport::Busy(executor) if is_in_time(ground_truth, process, *executor) => {
                    self.busy.insert((process, *executor));
                }
                EngineReport::Idle { executor, .. } | EngineReport::Drained(executor) => {
                    self.busy.remove(&(process, *executor));
                }
                EngineReport::Disrupted {
                    executor,
                    deadline: Some(_),
                    ..
                } => _ = self.doomed.insert(*executor),
                _ => {}
            },
            Input::Desired(change) => self.doomed.extend(change.kill.keys()),
            Input::Lease(LeaseResult::Held { memory, .. }) => {
                let kills = memory.removals.iter().filter(|it| *it.1 == Removal::Kill);
                self.doomed.extend(kills.map(|(executor, _)| executor));
            }
            _ => {}
        }
    }
}

/// Returns whether a report reaches the controller before it may have decided to delete the executor.
fn is_in_time(ground_truth: &GroundTruth, process: u32, executor: ExecutorId) -> bool {
    let record = ground_truth.executor_record(process, executor);
    record.is_some_and(|record| {
        let is_recent = |since| ground_truth.now.since(since) < Span::seconds(280);
        record.registered
            && record.started
            && !(record.refused || record.drained || record.marked_for_deletion)
            && record.draining.is_none_or(is_recent)
    })
}

/// Returns whether the delete ends no task, or is part of a shutdown that was asked to.
fn is_excused(ground_truth: &GroundTruth, process: u32, executor: ExecutorId, rule: Why) -> bool {
    let Some(model) = ground_truth.processes.get(&process) else {
        return true;
    };
    let record = model.executors.get(&executor);
    let has_ended = record.is_none_or(|record| record.end.is_some() || record.gone);
    let deletes_all = model.shutdown == Some(Shutdown::Delete) || model.may_delete_all_when_idle();
    has_ended || rule == Why::See3 || rule == Why::Live4 && deletes_all
}
