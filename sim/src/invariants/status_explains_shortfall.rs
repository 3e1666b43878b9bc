//! O1: whenever a group is not at its target, the status gives a machine-readable reason. The fleet
//! is only reported as being at its target when the desired number of executors has started.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::Output;

/// Checks invariant O1.
#[derive(Clone, Debug, Default)]
pub struct StatusExplainsShortfall;

impl Invariant for StatusExplainsShortfall {
    fn name(&self) -> &'static str {
        "O1"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let Fact::Output {
            process,
            output: Output::Status(status),
            ..
        } = fact
        else {
            return Ok(());
        };
        for (group, group_status) in &status.groups {
            // A fleet that is shutting down does not need to give a reason.
            let shutting_down = ground_truth
                .processes
                .get(process)
                .is_some_and(|model| model.shutdown.is_some());
            let off_target = !shutting_down
                && (!(group_status.target..=group_status.target + group_status.rolling)
                    .contains(&group_status.counting)
                    || group_status.serving < group_status.target);
            // A reason that covers zero executors describes the group as a whole, and does not
            // explain a shortfall.
            let unexplained = group_status
                .unmet
                .values()
                .all(|unfilled| unfilled.executors == 0);
            if off_target && unexplained {
                return violated(format!(
                    "group {group} has {} current and {} ready executors for a target of {}, but \
                     the status gives no reason",
                    group_status.counting, group_status.serving, group_status.target
                ));
            }
        }
        let Some(model) = ground_truth
            .processes
            .get(process)
            .filter(|model| model.has_desired_state)
        else {
            return Ok(());
        };
        for (group, spec) in &model.groups {
            let reported = status
                .groups
                .get(group)
                .map(|group_status| group_status.target);
            let target_matches = model.suspended
                || model.shutdown.is_some()
                // COST: an empty fleet can start its idle shutdown without a delete, so the model
                // does not see it start.
                || (model.may_shut_down_when_idle() && status.groups.values().all(|group_status| group_status.target == 0))
                || reported.is_none_or(|reported| reported == spec.target);
            if !target_matches {
                return violated(format!(
                    "group {group}: the target is {}, but the status reports {reported:?}",
                    spec.target
                ));
            }
            if !status.at_target || reported != Some(spec.target) {
                continue;
            }
            // Search newest first: there may be thousands of records, and the live executors are
            // the most recent ones.
            let newest = model.executors.values().rev();
            let in_group = newest.filter(|record| record.group == *group);
            // S7 and L2 check whether these executors still exist.
            let started = in_group
                .filter(|record| record.lost.is_none() && (record.started || record.registered));
            let limit = usize::try_from(spec.target).unwrap_or(usize::MAX);
            let started = started.take(limit).count() as u64;
            if started < spec.target {
                return violated(format!(
                    "the status reports the fleet at its target, but only {started} of {} \
                     executors in group {group} have started",
                    spec.target
                ));
            }
        }
        Ok(())
    }
}
