//! S3: each id is assigned to exactly one executor over the lifetime of the fleet, across all
//! incarnations.
//!
//! A create may only be retried while its outcome is unknown, and only by the process that first
//! issued it.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, ground_truth::ActualPod, violated};
use evenkeel::core::{
    Output,
    output::{Action, LeaseOperation, Notice},
};

/// Checks invariant S3.
#[derive(Clone, Debug, Default)]
pub struct UniqueIds {
    was_lease_removed: bool,
}

impl Invariant for UniqueIds {
    fn name(&self) -> &'static str {
        "S3"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let Fact::Output {
            process, output, ..
        } = fact
        else {
            return Ok(());
        };
        self.was_lease_removed |= matches!(output, Output::Lease(LeaseOperation::Remove));
        match output {
            Output::Execute {
                action: Action::Create { executor, .. },
                ..
            } => {
                match ground_truth.ids.get(executor) {
                    None => {}
                    // LIVE-4: a controller that acquires a removed Lease starts a new fleet.
                    Some(first) if first != process && self.was_lease_removed => {}
                    Some(first) if first != process => {
                        return violated(format!(
                            "process {process} issued a create for executor {executor}, but \
                             process {first} already used that id"
                        ));
                    }
                    Some(_) => {
                        let record = ground_truth.executor_record(*process, *executor);
                        if record.is_some_and(|record| record.create_confirmed) {
                            return violated(format!(
                                "executor {executor} was created again although its pod is known \
                                 to have been created"
                            ));
                        }
                        if record.is_some_and(|record| record.lost.is_some()) {
                            return violated(format!(
                                "executor {executor} was created again after it was reported lost"
                            ));
                        }
                    }
                }
                Ok(())
            }
            Output::Notice(Notice::Started { executor, .. }) => {
                let record = ground_truth.executor_record(*process, *executor);
                if record.is_some_and(|record| record.started || record.lost.is_some()) {
                    return violated(format!(
                        "executor {executor} was reported as started, but was already reported \
                         as started or lost"
                    ));
                }
                let never_observed =
                    record.is_some_and(|record| record.observed_revision.is_none());
                let pod = ground_truth
                    .pods
                    .get(&executor.pod_name(&ground_truth.fleet));
                // The pod may have lost the fleet label after the create response returned it
                // (GROW-3).
                let has_created_uid = |pod: &ActualPod| {
                    record.is_some_and(|record| record.uid.as_ref() == Some(&pod.view.uid))
                };
                let is_foreign = |pod: &ActualPod| {
                    pod.executor.is_none() || !pod.is_in_view() && !has_created_uid(pod)
                };
                if never_observed && pod.is_some_and(is_foreign) {
                    return violated(format!(
                        "executor {executor} was reported as started, but the pod with its name \
                         is foreign"
                    ));
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}
