//! S21: what the engine has ordered survives a crash. Each renewal saves whether the fleet is
//! suspended, a suspended fleet creates nothing, and a new process continues the saved removals.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    ExecutorId, Output,
    input::{LeaseResult, Shutdown},
    observed::Input,
    output::{Action, LeaseOperation},
};
use std::collections::BTreeMap;

/// Checks invariant S21.
#[derive(Clone, Debug, Default)]
pub struct OrdersSurvive {
    /// The removals in the first checkpoint that each process has read.
    inherited: BTreeMap<u32, Vec<ExecutorId>>,
}

impl Invariant for OrdersSurvive {
    fn name(&self) -> &'static str {
        "S21"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output, FactKind::InputHandled]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Input {
                process,
                input: Input::Lease(LeaseResult::Held { memory, .. }),
                ..
            } => {
                let removals = || memory.removals.keys().copied().collect();
                self.inherited.entry(*process).or_insert_with(removals);
            }
            Fact::Output {
                process, output, ..
            } => return check_suspension(ground_truth, *process, output),
            Fact::InputHandled {
                process,
                controller,
            } => {
                for id in self.inherited.get(process).into_iter().flatten() {
                    let state = controller.snapshot().executor(*id);
                    if state.is_some_and(|it| it.leaves_by().is_none() && !it.has_ended()) {
                        return violated(format!("the removal of {id} was saved, but it stays"));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}

fn check_suspension(ground_truth: &GroundTruth, process: u32, output: &Output) -> Result {
    let Some(model) = ground_truth.processes.get(&process) else {
        return Ok(());
    };
    match output {
        Output::Execute {
            action: Action::Create { executor, .. },
            ..
        } if model.suspended => violated(format!("{executor} was created during a suspension")),
        Output::Lease(LeaseOperation::Renew { memory, .. }) => {
            let saved = memory
                .as_ref()
                .map_or(model.saved_suspension, |it| it.suspended);
            let may_be_ending = model.shutdown > Some(Shutdown::Leave) || model.ends_when_idle();
            match saved == model.suspended || may_be_ending && !saved {
                true => Ok(()),
                false => violated(format!("a renewal saves `suspended` as {saved}")),
            }
        }
        _ => Ok(()),
    }
}
