//! S7: each executor's loss is reported exactly once, with its first cause. A termination that the
//! executor did not cause does not count as its failure.

use super::{
    ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, ground_truth::End, violated,
};
use evenkeel::core::{
    Output, Status,
    output::{Cause, Notice},
};

/// Checks invariant S7.
#[derive(Clone, Debug, Default)]
pub struct LossReporting;

impl Invariant for LossReporting {
    fn name(&self) -> &'static str {
        "S7"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let (process, executor, cause) = match fact {
            Fact::Output {
                process,
                output:
                    Output::Notice(Notice::Lost {
                        executor, cause, ..
                    }),
                ..
            } => (process, executor, cause),
            Fact::Output {
                process,
                output: Output::Status(status),
                ..
            } => return check_failure_count(ground_truth, *process, status),
            _ => return Ok(()),
        };
        if !ground_truth.ids.contains_key(executor) {
            // This is a foreign pod with the fleet's labels. Its history before the adoption is
            // irrelevant.
            return Ok(());
        }
        let maybe_record = ground_truth.executor_record(*process, *executor);
        let transient = maybe_record.is_some_and(|record| !record.rejected);
        if matches!(cause, Cause::CreateRejected { .. }) && transient {
            return violated(format!(
                "executor {executor} was reported as {cause:?}, but no create was rejected \
                 permanently"
            ));
        }
        if *cause == Cause::DeletedByOther
            && maybe_record.is_some_and(|record| {
                let deleted = record
                    .completed_writes
                    .iter()
                    .any(|(verb, _)| *verb == "delete");
                record.deleted_first
                    && deleted
                    && !record.conditional_delete
                    && !record.left_view
                    && !record.ghost_or_unlabeled
            })
        {
            return violated(format!(
                "executor {executor} was reported as deleted by another client, but this \
                 controller deleted it"
            ));
        }
        let Some(record) = maybe_record else {
            return violated(format!(
                "executor {executor} was reported lost, but never appeared in any earlier input \
                 or output"
            ));
        };
        if let Some(previous) = &record.lost {
            return violated(format!(
                "executor {executor} was reported lost twice: {previous:?}, then {cause:?}"
            ));
        }
        let pod = ground_truth
            .pods
            .get(&executor.pod_name(&ground_truth.fleet));
        let is_alive = pod.is_some_and(|pod| {
            let in_view = pod.is_in_view() && !pod.was_out_of_view;
            in_view && pod.is_alive() && record.uid.as_ref() == Some(&pod.view.uid)
        });
        // A pod that lost the fleet label has left the view, and SEE-4 treats it as gone. An
        // observed termination is also final. In both cases, it does not matter what happens to the
        // pod afterward.
        let out_of_view = record.gone || record.end.is_some();
        // If the name was already taken, the executor never had a pod, and the existing pod is
        // foreign.
        let never_created =
            record.created_revision.is_none() && matches!(cause, Cause::CreateRejected { .. });
        if is_alive
            && !out_of_view
            && !never_created
            && !record.marked_for_deletion
            && *cause != Cause::Missing
        {
            return violated(format!(
                "executor {executor} was reported lost ({}), but is still alive",
                cause.name()
            ));
        }
        // Check the cause against the termination that the controller observed, and afterward
        // against the actual termination.
        let deletion_decided = record.marked_for_deletion || record.has_lost_container;
        let observed_end = record.end.as_ref().filter(|_| !record.end_unconfirmed);
        match observed_end {
            Some(End::Failed { exit_code }) if !deletion_decided && !record.disrupted => {
                let cause_matches = match cause {
                    Cause::AppFailed {
                        exit_code: reported,
                    } => *reported == Some(*exit_code),
                    Cause::OomKilled => true,
                    // The executor failed before it had started successfully, or was already
                    // considered missing.
                    Cause::StartFailed { .. } | Cause::Missing => true,
                    Cause::Evicted => record.main_status_lost,
                    _ => false,
                };
                if !cause_matches {
                    return violated(format!(
                        "executor {executor} was observed to fail with exit code {exit_code}, \
                         but was reported as {cause:?}"
                    ));
                }
            }
            // If all containers are checked, a sidecar may have failed even though the main
            // container succeeded.
            Some(End::Completed)
                if !ground_truth.config.seeing.check_all_containers
                    && matches!(cause, Cause::AppFailed { .. } | Cause::OomKilled) =>
            {
                return violated(format!(
                    "executor {executor} was observed to exit successfully, but was reported as \
                     {cause:?}"
                ));
            }
            Some(End::Voluntary) => {
                let blamed = matches!(
                    cause,
                    Cause::AppFailed { .. } | Cause::OomKilled | Cause::StartFailed { .. }
                );
                // If the controller decided on a delete before it saw the termination, its decision
                // determines the cause, even if another client's delete was applied first.
                let deleted_by_controller =
                    deletion_decided || record.deleted_first || record.failed_write.is_some();
                // An admission queue evicts pods that are not ready in time, which is a start
                // failure.
                let queue_timeout = matches!(cause, Cause::StartFailed { reason } if **reason == *"PodsReadyTimeout");
                if blamed && !deleted_by_controller && !queue_timeout {
                    return violated(format!(
                        "executor {executor} was evicted or deleted, but was reported as \
                         {cause:?}, which counts as a failure"
                    ));
                }
            }
            _ => {}
        }
        let actual_end = ground_truth
            .ends
            .get(executor)
            .filter(|(uid, _)| record.uid.as_ref() == Some(uid));
        if let Some((_, End::Voluntary)) = actual_end
            && matches!(cause, Cause::AppFailed { .. } | Cause::OomKilled)
        {
            return violated(format!(
                "executor {executor} was evicted or deleted, but was reported as {cause:?}, \
                 which counts as a failure"
            ));
        }
        Ok(())
    }

    fn check_converged(
        &mut self,
        ground_truth: &GroundTruth,
        converged: &ConvergedFleet<'_>,
    ) -> Result {
        let Some(model) = ground_truth.processes.get(&converged.process) else {
            return Ok(());
        };
        for (executor, (uid, end)) in &ground_truth.ends {
            // A pod whose container restarted in place keeps running if the controller did not
            // observe the exit.
            let pod = ground_truth
                .pods
                .get(&executor.pod_name(&ground_truth.fleet));
            if pod.is_some_and(|pod| pod.view.uid == *uid) {
                continue;
            }
            let unreported = model.executors.get(executor).is_some_and(|record| {
                record.started && record.lost.is_none() && record.uid.as_ref() == Some(uid)
            });
            if unreported && converged.is_quiet {
                return violated(format!(
                    "executor {executor} was reported as started and has terminated ({end:?}), \
                     but was never reported lost"
                ));
            }
        }
        Ok(())
    }
}

/// Checks that each failure is counted only once: the status must not count more failures than were
/// reported or are about to be.
fn check_failure_count(ground_truth: &GroundTruth, process: u32, status: &Status) -> Result {
    let Some(model) = ground_truth.processes.get(&process) else {
        return Ok(());
    };
    let counted: u64 = status.groups.values().map(|group| group.failures).sum();
    // Statuses are frequent and there may be thousands of records, so search newest first and stop
    // once the surplus is explained.
    let Some(surplus) = counted.checked_sub(model.failures) else {
        return Ok(());
    };
    let records = model.executors.values().rev();
    let unreported = records.filter(|record| {
        // GROW-6: the failure is counted when the executor's delete gets its response.
        record.lost.is_none()
            && (record.marked_for_deletion
                || record.end.is_some()
                || record.gone
                || record.rejected)
    });
    let unreported = unreported.take(usize::try_from(surplus).unwrap_or(usize::MAX));
    let limit = model.failures + unreported.count() as u64;
    if counted > limit {
        return violated(format!(
            "the status counts {counted} failures, but at most {limit} were reported or are \
             about to be"
        ));
    }
    Ok(())
}
