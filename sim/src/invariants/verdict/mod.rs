//! O2 to O4: the verdict is true. The checks share it, so that it is computed once for each step.
//!
//! - O2: a fleet or a group is called healthy only if it is, and a suspension and a shutdown are
//!   always visible.
//! - O3: each wait is named, with its real deadline.
//! - O4: no state that needs a person says otherwise, and a halt has a cause, also after a restart.

mod attention;
mod health;
mod waits;

use super::{
    ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result,
    controller_model::ControllerModel,
};
use evenkeel::core::{
    Config, Controller, ExecutorId, Group, Output, Time,
    input::LeaseResult,
    observed::{Denial, Input, Outcome, Refusal},
    output::{Action, Notice},
    verdict::{Tracker, Verdicts},
};
use std::{collections::BTreeMap, sync::Arc};

/// The checks visit a fleet's executors, so a larger fleet is checked once in every `size / 64` steps.
const EXECUTORS_PER_STEP: u64 = 64;

/// The facts gathered from one controller's inputs and outputs.
#[derive(Clone, Debug, Default)]
struct History {
    /// Whether the latest request for the Lease has failed.
    is_lease_failing: bool,
    /// The groups that were announced as backing off, each with its next probe until that is created.
    backoffs: BTreeMap<Group, Option<Time>>,
    /// The deadline in each drain notice, with the config that applied then.
    drains: BTreeMap<ExecutorId, (Time, Arc<Config>)>,
    /// The executor whose create the current input has refused, for a quota or a permission.
    refused: Option<ExecutorId>,
    tracker: Tracker,
    skipped_steps: u64,
}

/// One controller after a step, with its verdicts.
struct Step<'a> {
    controller: &'a Controller,
    verdicts: &'a Verdicts,
    model: &'a ControllerModel,
    history: &'a History,
    ground_truth: &'a GroundTruth,
}

/// Checks the invariants O2 to O4.
#[derive(Clone, Debug, Default)]
pub struct VerdictIsTrue {
    histories: BTreeMap<u32, History>,
    /// The invariant that has been violated.
    violated: Option<&'static str>,
}

impl History {
    fn on_input(&mut self, input: &Input, model: &ControllerModel) {
        self.refused = None;
        match input {
            Input::Lease(result) => {
                self.is_lease_failing = matches!(result, LeaseResult::Failed(_))
            }
            Input::LeaseUnchanged => self.is_lease_failing = false,
            Input::Answered {
                action,
                outcome:
                    Outcome::Refused(Refusal::Quota(_) | Refusal::NotPermitted(Denial::Permission, _)),
            } => {
                let action = model.open_actions.get(action).map(|it| &it.action);
                if let Some(Action::Create { executor, .. }) = action {
                    self.refused = Some(*executor);
                }
            }
            _ => {}
        }
    }

    fn on_output(&mut self, output: &Output, config: &Arc<Config>) {
        match output {
            Output::Notice(Notice::Backoff { group, until }) => match until {
                Some(_) => drop(self.backoffs.insert(group.clone(), *until)),
                None => drop(self.backoffs.remove(group)),
            },
            Output::Execute {
                action: Action::Create { group, .. },
                ..
            } => {
                if let Some(next_probe) = self.backoffs.get_mut(group) {
                    *next_probe = None;
                }
            }
            Output::Notice(Notice::Drain {
                executor, deadline, ..
            }) => drop(self.drains.insert(*executor, (*deadline, config.clone()))),
            Output::Notice(Notice::Lost { executor, .. }) => drop(self.drains.remove(executor)),
            _ => {}
        }
    }
}

impl VerdictIsTrue {
    fn blame(&mut self, (invariant, result): (&'static str, Result)) -> Result {
        result.inspect_err(|_| self.violated = Some(invariant))
    }

    fn check_step(&mut self, process: u32, controller: &Controller, truth: &GroundTruth) -> Result {
        let (Some(model), history) = (
            truth.processes.get(&process),
            self.histories.entry(process).or_default(),
        ) else {
            return Ok(());
        };
        // The backoff of a removed group ends without a notice.
        (history.backoffs).retain(|group, _| controller.status().groups.contains_key(group));
        let groups = controller.status().groups.values();
        let size: u64 = groups.flat_map(|it| it.by_class.values()).sum();
        history.skipped_steps += 1;
        if history.skipped_steps < size / EXECUTORS_PER_STEP {
            return Ok(());
        }
        history.skipped_steps = 0;
        let now = controller.snapshot().now();
        let tracked = history.tracker.update(controller, &[], now);
        let step = Step {
            controller,
            verdicts: &Verdicts::of(controller, &[], now),
            model,
            history,
            ground_truth: truth,
        };
        let results = [
            ("O2", health::check(&step, tracked)),
            ("O3", waits::check(&step)),
            ("O4", attention::check(&step)),
        ];
        results.into_iter().try_for_each(|it| self.blame(it))
    }
}

impl Invariant for VerdictIsTrue {
    fn name(&self) -> &'static str {
        self.violated.unwrap_or("O2")
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[
            FactKind::Input,
            FactKind::Output,
            FactKind::InputHandled,
            FactKind::ProcessDied,
        ]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Input { process, input, .. } => {
                if let Some(model) = ground_truth.processes.get(process) {
                    let history = self.histories.entry(*process).or_default();
                    history.on_input(input, model);
                }
            }
            Fact::Output {
                process, output, ..
            } => {
                let history = self.histories.entry(*process).or_default();
                history.on_output(output, &ground_truth.config);
            }
            Fact::InputHandled {
                process,
                controller,
            } => return self.check_step(*process, controller, ground_truth),
            Fact::ProcessDied { process } => drop(self.histories.remove(process)),
            _ => {}
        }
        Ok(())
    }

    fn check_converged(&mut self, truth: &GroundTruth, fleet: &ConvergedFleet<'_>) -> Result {
        let verdicts = Verdicts::of(fleet.controller, &[], fleet.controller.snapshot().now());
        self.blame(("O2", health::check_cluster(&verdicts, truth, fleet)))
    }
}
