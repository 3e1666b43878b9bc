//! S17: once a create has been rejected or has exceeded a quota, its group sends no other create
//! until a second after that one (FAIL-3), unless the user resumes the fleet.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    ExecutorId, Group, Output, Span, Time,
    observed::{Input, Outcome, Refusal},
    output::{Action, Cause, Notice},
};
use std::collections::BTreeMap;

const MIN_INTERVAL: Span = Span::seconds(1);

/// Checks invariant S17.
#[derive(Clone, Debug, Default)]
pub struct PacedCreates {
    /// The group and time of the recent creates, by process and executor.
    recent: BTreeMap<(u32, ExecutorId), (Group, Time)>,
    /// When the latest refused create of each process and group was issued.
    refused: BTreeMap<(u32, Group), Time>,
}

impl PacedCreates {
    fn record_refusal(&mut self, process: u32, executor: ExecutorId) {
        if let Some((group, issued_at)) = self.recent.remove(&(process, executor)) {
            let latest = self.refused.entry((process, group)).or_default();
            *latest = issued_at.max(*latest);
        }
    }

    fn check_create(
        &mut self,
        process: u32,
        executor: ExecutorId,
        group: &Group,
        now: Time,
    ) -> Result {
        // Old entries are harmless, so drop them only occasionally.
        if self.recent.len().is_multiple_of(256) {
            self.recent
                .retain(|_, (_, issued_at)| now.since(*issued_at) < MIN_INTERVAL);
        }
        self.recent
            .insert((process, executor), (group.clone(), now));
        match self.refused.get(&(process, group.clone())) {
            Some(at) if now.since(*at) < MIN_INTERVAL => violated(format!(
                "executor {executor} was created only {} ms after a create of group {group} that \
                 the server refused",
                now.since(*at).0
            )),
            _ => Ok(()),
        }
    }
}

impl Invariant for PacedCreates {
    fn name(&self) -> &'static str {
        "S17"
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
                process,
                input:
                    Input::Answered {
                        action,
                        outcome: Outcome::Refused(Refusal::Quota(_)),
                    },
                ..
            } => {
                let model = ground_truth.processes.get(process);
                let pending = model.and_then(|model| model.open_actions.get(action));
                if let Some(Action::Create { executor, .. }) = pending.map(|open| &open.action) {
                    self.record_refusal(*process, *executor);
                }
            }
            Fact::Input {
                process,
                input: Input::Desired(change),
                ..
            } if change.resume_after_halt => self.refused.retain(|it, _| it.0 != *process),
            Fact::Output {
                process,
                at,
                output,
            } => match output {
                Output::Notice(Notice::Lost {
                    executor,
                    cause: Cause::CreateRejected { reason },
                    ..
                }) if **reason != *"name_taken" => self.record_refusal(*process, *executor),
                Output::Execute {
                    action:
                        Action::Create {
                            executor, group, ..
                        },
                    ..
                } => return self.check_create(*process, *executor, group, *at),
                _ => {}
            },
            _ => {}
        }
        Ok(())
    }
}
