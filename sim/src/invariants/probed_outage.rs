//! S26: once a write could not be sent, a controller has at most one create and one other write in
//! flight, until a request has reached the server again (GROW-4).

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    Output,
    input::LeaseResult,
    observed::{Input, Outcome, Refusal},
    output::Action,
};
use std::collections::BTreeSet;

/// Checks invariant S26.
#[derive(Clone, Debug, Default)]
pub struct ProbedOutage {
    /// The processes for which the server is unreachable.
    cut_off: BTreeSet<u32>,
    /// The processes whose last lease request has failed.
    lease_failed: BTreeSet<u32>,
}

impl ProbedOutage {
    fn on_input(&mut self, process: u32, input: &Input) {
        let has_reached_server = match input {
            Input::Answered { outcome, .. } => match outcome {
                Outcome::Refused(Refusal::NotSent(_) | Refusal::Unauthorized) => {
                    self.cut_off.insert(process);
                    false
                }
                outcome => *outcome != Outcome::Refused(Refusal::TooLate),
            },
            Input::Listed { outcome, .. } => outcome.is_ok(),
            Input::Lease(LeaseResult::Failed(_)) => {
                self.lease_failed.insert(process);
                false
            }
            // A lease that has never failed may be a file.
            Input::Lease(result) => {
                self.lease_failed.remove(&process) || matches!(result, LeaseResult::Held { .. })
            }
            _ => false,
        };
        if has_reached_server {
            self.cut_off.remove(&process);
        }
    }
}

impl Invariant for ProbedOutage {
    fn name(&self) -> &'static str {
        "S26"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Input { process, input, .. } => self.on_input(*process, input),
            Fact::Output {
                process,
                output: Output::Execute { action, .. },
                ..
            } if self.cut_off.contains(process) => {
                let is_create = |action: &Action| matches!(action, Action::Create { .. });
                let model = ground_truth.processes.get(process);
                let mut open = model.into_iter().flat_map(|it| it.open_actions.values());
                if let Some(open) = open.find(|it| is_create(&it.action) == is_create(action)) {
                    return violated(format!(
                        "{action:?} was sent to an unreachable server while {:?} was in flight",
                        open.action
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }
}
