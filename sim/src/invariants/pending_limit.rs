//! S8: those that are asked for and do not run yet are never more than the caps allow, of the group and of the fleet.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{Group, Output, output::Action};

/// The checker.
#[derive(Clone, Debug, Default)]
pub struct PendingLimit;

impl Invariant for PendingLimit {
    fn name(&self) -> &'static str {
        "S8"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let Fact::Output {
            process,
            output:
                Output::Execute {
                    action:
                        Action::Create {
                            executor, group, ..
                        },
                    ..
                },
            ..
        } = fact
        else {
            return Ok(());
        };
        let group_limit = ground_truth.config.group(group).max_pending;
        let fleet_limit = ground_truth.config.growing.max_pending;
        let Some(model) = ground_truth.processes.get(process) else {
            return Ok(());
        };
        let is_retry = model
            .executors
            .get(executor)
            .is_some_and(|record| record.creates > 0);
        if is_retry || (group_limit.is_none() && fleet_limit.is_none()) {
            return Ok(());
        }
        // Those of a group that is not wanted any more are on their way out.
        let is_desired = |group: &Group| model.groups.contains_key(group);
        let pending = ground_truth.pending_pods(model);
        let pending = pending.filter(|pod| pod.view.labels.group.as_ref().is_some_and(is_desired));
        // NEXT: a group may fill the place that it has left for a trial, though a stranger's pod has crowded the fleet since.
        let has_fallbacks = !ground_truth.config.group(group).fallbacks.is_empty();
        let pending = pending.map(|pod| {
            let is_foreign = pod
                .executor
                .is_some_and(|id| !ground_truth.ids.contains_key(&id));
            let exempt = pod.was_queued || (has_fallbacks && is_foreign);
            (pod.view.labels.group.as_ref(), exempt)
        });
        let in_flight = ground_truth.counted_creates_in_flight(model).map(Some);
        let in_flight = in_flight.filter(|group| group.is_some_and(is_desired));
        let in_flight = in_flight.map(|group| (group, false));
        let (mut fleet_pending, mut group_pending) = (1, 1);
        for (pod_group, exempt) in pending.chain(in_flight) {
            // Nobody is in the way of others from a queue; a controller may not know yet who was let out.
            fleet_pending += u64::from(!exempt);
            group_pending += u64::from(pod_group == Some(group));
        }
        if group_limit.is_some_and(|limit| group_pending > limit) {
            return violated(format!(
                "group {group}: {group_pending} pending, of at most {group_limit:?}"
            ));
        }
        if fleet_limit.is_some_and(|limit| fleet_pending > limit) {
            return violated(format!(
                "{fleet_pending} pending, of at most {fleet_limit:?}"
            ));
        }
        Ok(())
    }
}
