//! S7: each end is told once, with its first cause; and what was no fault of the executor's is not charged to it.

use super::{
    ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result,
    ground_truth::{End, OWN_DISK_LIMIT},
    violated,
};
use evenkeel::core::{
    Output, Status, ends,
    output::{Cause, Notice},
};

/// The checker.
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
        let (process, executor, cause, evidence) = match fact {
            Fact::Output {
                process,
                output:
                    Output::Notice(Notice::Lost {
                        executor,
                        cause,
                        evidence,
                    }),
                ..
            } => (process, executor, cause, evidence),
            Fact::Output {
                process,
                output: Output::Status(status),
                ..
            } => return check_failure_count(ground_truth, *process, status),
            _ => return Ok(()),
        };
        if !ground_truth.ids.contains_key(executor) {
            // A stranger's, with our labels: what became of it before it was taken in is no matter.
            return Ok(());
        }
        let maybe_record = ground_truth.executor_record(*process, *executor);
        let transient = maybe_record.is_some_and(|record| !record.rejected);
        if matches!(cause, Cause::CreateRejected { .. }) && transient {
            return violated(format!(
                "{executor} is told {cause:?}, and nothing was refused for good"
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
                "{executor} is told deleted by others, and this controller deleted it"
            ));
        }
        let Some(record) = maybe_record else {
            return violated(format!(
                "{executor} is told lost, and nobody ever spoke of it"
            ));
        };
        if let Some(previous) = &record.lost {
            return violated(format!(
                "{executor} is told lost twice: {previous:?}, then {cause:?}"
            ));
        }
        let pod = ground_truth
            .pods
            .get(&executor.pod_name(&ground_truth.fleet));
        let is_alive = pod.is_some_and(|pod| {
            let in_view = pod.is_in_view() && !pod.was_out_of_view;
            in_view && pod.is_alive() && record.uid.as_ref() == Some(&pod.view.uid)
        });
        // One that lost our label has left the view: SEE-4 takes it for gone, whatever became of it since.
        // One that was shown to have ended is not taken back, whatever its pod does since.
        let out_of_view = record.gone || record.end.is_some();
        // One whose name was taken never had a pod: what is there is a stranger's.
        let never_created =
            record.created_revision.is_none() && matches!(cause, Cause::CreateRejected { .. });
        if is_alive
            && !out_of_view
            && !never_created
            && !record.marked_for_deletion
            && *cause != Cause::Missing
        {
            return violated(format!(
                "{executor} is told lost ({}), and lives",
                cause.name()
            ));
        }
        // What was shown decides; where nothing was shown of its end, what truly happened does.
        let deletion_decided = record.marked_for_deletion;
        let observed_end = record.end.as_ref().filter(|_| !record.end_unconfirmed);
        match observed_end {
            Some(End::Failed { exit_code }) if !deletion_decided && !record.disrupted => {
                let cause_matches = match cause {
                    Cause::AppFailed {
                        exit_code: reported,
                    } => *reported == Some(*exit_code),
                    Cause::OomKilled => true,
                    // It ended before it had started well, or was already given up.
                    Cause::StartFailed { .. } | Cause::Missing => true,
                    Cause::Evicted => record.main_status_lost,
                    _ => false,
                };
                if !cause_matches {
                    return violated(format!(
                        "{executor} was shown to have failed with exit code {exit_code}, and is told {cause:?}"
                    ));
                }
            }
            // Where others count, a sidecar may have failed beside it.
            Some(End::Completed)
                if !ground_truth.config.seeing.check_all_containers
                    && matches!(cause, Cause::AppFailed { .. } | Cause::OomKilled) =>
            {
                return violated(format!(
                    "{executor} was shown to have ended well, and is told {cause:?}"
                ));
            }
            Some(End::Voluntary) => {
                let blamed = matches!(
                    cause,
                    Cause::AppFailed { .. } | Cause::OomKilled | Cause::StartFailed { .. }
                );
                // Asked for before it was seen going: that decides, though somebody else's delete came first.
                let deleted_by_controller =
                    deletion_decided || record.deleted_first || record.failed_write.is_some();
                // A queue puts out who is not ready in time.
                let queue_timeout = matches!(cause, Cause::StartFailed { reason } if **reason == *"PodsReadyTimeout");
                if blamed && !deleted_by_controller && !queue_timeout {
                    return violated(format!(
                        "{executor} was put out or deleted, and is told {cause:?}, which is charged to it"
                    ));
                }
            }
            _ => {}
        }
        let actual_end = ground_truth
            .ends
            .get(executor)
            .filter(|(uid, _)| record.uid.as_ref() == Some(uid));
        // Its node may end a pod for its own disk limit after something else has: nothing shows the first cause then.
        let exceeded_disk_limit = matches!(observed_end, Some(End::Failed { .. }))
            && ends::of(cause, evidence).is_some_and(|end| end.name == OWN_DISK_LIMIT);
        if let Some((_, End::Voluntary)) = actual_end
            && !exceeded_disk_limit
            && matches!(cause, Cause::AppFailed { .. } | Cause::OomKilled)
        {
            return violated(format!(
                "{executor} was put out or deleted, and is told {cause:?}, which is charged to it"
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
            // One that was started again in place goes on, where that was not seen.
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
                    "{executor} was told started, has ended ({end:?}), and nobody was told"
                ));
            }
        }
        Ok(())
    }
}

/// Each failure is counted once: no more of them than were told, and are about to be.
fn check_failure_count(ground_truth: &GroundTruth, process: u32, status: &Status) -> Result {
    let Some(model) = ground_truth.processes.get(&process) else {
        return Ok(());
    };
    let counted: u64 = status.groups.values().map(|group| group.failures).sum();
    // Statuses are many, and executors may have been thousands: no more are looked for than are missing, newest first.
    let Some(surplus) = counted.checked_sub(model.failures) else {
        return Ok(());
    };
    let records = model.executors.values().rev();
    let unreported = records.filter(|record| {
        // GROW-6: charged when its delete is answered.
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
            "{counted} failures are counted, of {limit} that were told"
        ));
    }
    Ok(())
}
