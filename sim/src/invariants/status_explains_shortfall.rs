//! O1: whenever a fleet is not as wanted, its status says why, per group and by a reason that a machine can read; and it
//! is said to be at its target only when as many as are wanted have started.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::Output;

/// The checker.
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
            // A fleet that ends needs no reason.
            let shutting_down = ground_truth
                .processes
                .get(process)
                .is_some_and(|model| model.shutdown.is_some());
            let off_target = !shutting_down
                && (!(group_status.target..=group_status.target + group_status.rolling)
                    .contains(&group_status.counting)
                    || group_status.serving < group_status.target);
            // What is said of the whole group explains nobody's absence.
            let unexplained = group_status
                .unmet
                .values()
                .all(|unfilled| unfilled.executors == 0);
            if off_target && unexplained {
                return violated(format!(
                    "group {group} counts {} and serves {} of {}, and no reason is given",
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
                // COST: a fleet without executors begins to end with no delete that would show it.
                || (model.may_shut_down_when_idle() && status.groups.values().all(|group_status| group_status.target == 0))
                || reported.is_none_or(|reported| reported == spec.target);
            if !target_matches {
                return violated(format!(
                    "group {group}: {} are wanted, and the status says {reported:?}",
                    spec.target
                ));
            }
            if !status.at_target || reported != Some(spec.target) {
                continue;
            }
            // Of thousands that there ever were, the newest are there.
            let newest = model.executors.values().rev();
            let in_group = newest.filter(|record| record.group == *group);
            // Whether they are there still is for S7 and L2.
            let started = in_group
                .filter(|record| record.lost.is_none() && (record.started || record.registered));
            let limit = usize::try_from(spec.target).unwrap_or(usize::MAX);
            let started = started.take(limit).count() as u64;
            if started < spec.target {
                return violated(format!(
                    "the fleet is said to be at its target, and {started} of {} in group {group} have started",
                    spec.target
                ));
            }
        }
        Ok(())
    }
}
