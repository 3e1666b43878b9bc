//! Tracks which diagnostics have been emitted, so that a condition is reported when it starts,
//! changes or ends, and not on every retry.

use super::{
    costs::CostReporter,
    fallbacks::FallbackReporter,
    grants::{GrantReporter, RefusalReporter},
    long_drains::LongDrains,
};
use crate::diagnostic::{Diagnostic, Operation};
use evenkeel_core::{
    ActionId, Controller, ExecutorId, Group, Name,
    input::{Failure, Grant, LeaseResult, Shutdown},
    observed::{Error, Input, Outcome, Refusal, WatchEnd, WatchEvent},
};
use evenkeel_port::JobErrors;
use std::collections::{BTreeMap, BTreeSet};

/// The conditions that a fleet's task has already reported. Each method returns only what is new.
#[derive(Debug, Default)]
pub(crate) struct DiagnosticTracker {
    /// The operations that are currently failing, with their last error.
    failing: BTreeMap<Operation, Failure>,
    /// The errors of a back end, which reports its own. `None` for other clusters.
    job_errors: Option<JobErrors>,
    /// Description of the lease holder that this controller is waiting for.
    lease_holder: Option<String>,
    /// The nodes that the most recently created executor had to avoid (GROW-7).
    excluded_nodes: Vec<Name>,
    /// The deletes that await a response.
    deletes: BTreeSet<ActionId>,
    grants: GrantReporter,
    refusals: RefusalReporter,
    costs: CostReporter,
    fallbacks: FallbackReporter,
    long_drains: LongDrains,
}

impl DiagnosticTracker {
    /// Returns diagnostics for the changes in budget, idleness, fallbacks, gangs, sizes and drains
    /// since the controller's previous step.
    pub fn after_step(&mut self, controller: &Controller) -> Vec<Diagnostic> {
        let mut diagnostics = self
            .costs
            .changes(controller.snapshot(), controller.config());
        diagnostics.extend(self.fallbacks.changes(controller));
        diagnostics.extend(self.long_drains.changes(controller));
        diagnostics.extend(self.refusals.changes(controller.snapshot()));
        diagnostics
    }

    /// Returns diagnostics if a new executor gets other resources than the previous one in its
    /// group, and for each node that is newly excluded since the fleet's previous create.
    pub fn on_create(
        &mut self,
        group: &Group,
        executor: ExecutorId,
        grant: Grant,
        avoided: &[Name],
    ) -> Vec<Diagnostic> {
        let resources = self.grants.on_create(group, executor, grant);
        let before = std::mem::replace(&mut self.excluded_nodes, avoided.to_vec());
        let nodes = avoided.iter().filter(|node| !before.contains(node));
        let nodes = nodes.map(|node| Diagnostic::NodeExcluded { node: node.clone() });
        resources.into_iter().chain(nodes).collect()
    }

    pub fn on_delete(&mut self, action: ActionId) {
        self.deletes.insert(action);
    }

    /// Returns a diagnostic if the server has begun or ceased to refuse deletes.
    pub fn on_action_completed(
        &mut self,
        action: ActionId,
        outcome: &Outcome,
    ) -> Option<Diagnostic> {
        self.deletes.take(&action)?;
        let error = match outcome {
            Outcome::Refused(
                Refusal::Forbidden(message)
                | Refusal::Invalid(message)
                | Refusal::NotPermitted(_, message),
            ) => Some(Error::with_message(Failure::Forbidden, message.clone())),
            Outcome::Done { .. } | Outcome::Absent => None,
            _ => return None,
        };
        self.update(Operation::Delete, error.as_ref())
    }

    pub fn remove_group(&mut self, group: &Group) {
        self.grants.remove_group(group);
        self.refusals.remove_group(group);
    }

    /// Returns a diagnostic for each operation of a back end whose error has changed.
    pub fn on_job_errors(&mut self, errors: JobErrors) -> Vec<Diagnostic> {
        let before = self.job_errors.replace(errors.clone()).unwrap_or_default();
        let operations = [
            (Operation::List, before.list, errors.list),
            (Operation::Submit, before.start, errors.start),
            (Operation::Stop, before.stop, errors.stop),
        ];
        let changed = operations
            .into_iter()
            .filter(|(_, before, now)| before != now);
        changed
            .map(|(operation, _, error)| describe(operation, error.as_ref(), true))
            .collect()
    }

    /// Returns a diagnostic if `input` shows that an operation has started failing, fails
    /// differently, or has recovered.
    pub fn on_input(&mut self, input: &Input) -> Option<Diagnostic> {
        match input {
            Input::Listed { outcome, .. } => self.update(Operation::List, outcome.as_ref().err()),
            Input::Watched { event, .. } => match event {
                WatchEvent::Ended(WatchEnd::Failed(error)) => {
                    self.update(Operation::Watch, Some(error))
                }
                WatchEvent::Ended(WatchEnd::Closed | WatchEnd::Expired) => None,
                _ => self.update(Operation::Watch, None),
            },
            Input::Lease(LeaseResult::Failed(failure)) => {
                self.update(Operation::Lease, Some(&failure.clone().into()))
            }
            Input::Lease(result) => {
                if *result != LeaseResult::HeldByOther {
                    self.lease_holder = None;
                }
                self.update(Operation::Lease, None)
            }
            Input::LeaseUnchanged => self.update(Operation::Lease, None),
            Input::Answered { outcome, .. } => match outcome {
                // Of the permissions that an action needs, only this read is not already reported
                // as a finding for the action's verb.
                Outcome::Unclear(error) if error.failure == Failure::Forbidden => {
                    self.update(Operation::ReadConflict, Some(error))
                }
                Outcome::Unclear(error) | Outcome::Refused(Refusal::NotSent(error))
                    if error.message.is_some() =>
                {
                    self.update(Operation::Submit, Some(error))
                }
                Outcome::Exists(_) => (self.update(Operation::ReadConflict, None))
                    .or_else(|| self.update(Operation::Submit, None)),
                Outcome::Done { .. } | Outcome::Absent => self.update(Operation::Submit, None),
                _ => None,
            },
            _ => None,
        }
    }

    /// Returns a recovery diagnostic if the watch was failing.
    pub fn on_watch_opened(&mut self) -> Option<Diagnostic> {
        self.update(Operation::Watch, None)
    }

    /// Returns a diagnostic naming the lease holder, unless that holder has already been reported.
    pub fn on_lease_held_by(&mut self, holder: String) -> Option<Diagnostic> {
        if self.lease_holder.as_ref() == Some(&holder) {
            return None;
        }
        self.lease_holder = Some(holder.clone());
        Some(Diagnostic::StandingBy { holder })
    }

    /// Returns a diagnostic if a shutdown that removes executors has left them to the lease's holder.
    pub fn on_finished(&self, shutdown: Option<Shutdown>) -> Option<Diagnostic> {
        let holder = self.lease_holder.clone()?;
        (shutdown != Some(Shutdown::Leave)).then_some(Diagnostic::LeftToOtherDriver { holder })
    }

    fn update(&mut self, operation: Operation, error: Option<&Error>) -> Option<Diagnostic> {
        if self.job_errors.is_some() && operation != Operation::Lease {
            return None;
        }
        // Messages are not compared, because they may differ on every attempt.
        let failure = error.map(|error| &error.failure);
        if self.failing.get(&operation) == failure {
            return None;
        }
        match failure {
            Some(failure) => self.failing.insert(operation, failure.clone()),
            None => self.failing.remove(&operation),
        };
        Some(describe(operation, error, false))
    }
}

/// Returns the diagnostic for an operation that now has this error, or none.
fn describe(operation: Operation, error: Option<&Error>, on_jobs: bool) -> Diagnostic {
    match error {
        Some(error) => Diagnostic::OperationFailed {
            operation,
            failure: error.failure.clone(),
            message: error.message.clone(),
            on_jobs,
        },
        None => Diagnostic::OperationRecovered { operation, on_jobs },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::RequestId;

    #[test]
    fn only_changes_are_reported() {
        let mut tracker = DiagnosticTracker::default();
        let operation = Operation::Lease;
        for failure in [Failure::Forbidden, Failure::TimedOut] {
            let input = Input::Lease(LeaseResult::Failed(failure.clone()));
            let failed = Diagnostic::OperationFailed {
                operation,
                failure,
                message: None,
                on_jobs: false,
            };
            assert_eq!(tracker.on_input(&input), Some(failed));
            assert_eq!(tracker.on_input(&input), None);
        }
        let recovered = tracker.on_input(&Input::Lease(LeaseResult::HeldByOther));
        assert_eq!(
            recovered,
            Some(Diagnostic::OperationRecovered {
                operation,
                on_jobs: false
            })
        );
    }

    #[test]
    fn refused_deletes_are_reported_once_with_the_servers_message() {
        let mut tracker = DiagnosticTracker::default();
        let refused = Outcome::Refused(Refusal::Invalid("change freeze".into()));
        assert_eq!(tracker.on_action_completed(ActionId(1), &refused), None);
        let mut delete = |outcome| {
            tracker.on_delete(ActionId(2));
            let diagnostic = tracker.on_action_completed(ActionId(2), outcome);
            diagnostic.map(|it| it.to_string()).unwrap_or_default()
        };
        assert_eq!(
            delete(&refused),
            "deleting a pod failed: change freeze; retrying"
        );
        assert_eq!(delete(&refused), "");
        assert_eq!(delete(&Outcome::Absent), "deleting a pod works again");
    }

    #[test]
    fn reopened_watch_is_reported_as_recovered() {
        let mut tracker = DiagnosticTracker::default();
        let ended = |end| Input::Watched {
            request: RequestId(1),
            event: WatchEvent::Ended(end),
        };
        assert_eq!(tracker.on_input(&ended(WatchEnd::Closed)), None);
        let failed = ended(WatchEnd::Failed(Failure::Unreachable.into()));
        assert!(tracker.on_input(&failed).is_some());
        assert!(
            tracker.on_watch_opened().is_some(),
            "opening the watch is reported even before its first event"
        );
        assert!(tracker.on_watch_opened().is_none());
    }

    #[test]
    fn lease_holder_is_reported_once() {
        let mut tracker = DiagnosticTracker::default();
        assert!(tracker.on_lease_held_by("process 7".to_owned()).is_some());
        assert_eq!(
            tracker.on_input(&Input::Lease(LeaseResult::HeldByOther)),
            None
        );
        assert_eq!(tracker.on_lease_held_by("process 7".to_owned()), None);
        assert!(tracker.on_lease_held_by("process 8".to_owned()).is_some());
        assert_eq!(tracker.on_input(&Input::Lease(LeaseResult::Lost)), None);
        assert!(tracker.on_lease_held_by("process 8".to_owned()).is_some());
    }
}
