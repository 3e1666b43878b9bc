//! S8: the number of executors that are requested but not yet running never exceeds the group's or
//! the fleet's `max_pending`.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{Group, Output, output::Action};

/// Checks invariant S8.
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
        // Executors of a removed group are about to be deleted, so they do not count.
        let is_desired = |group: &Group| model.groups.contains_key(group);
        let pending = ground_truth.pending_pods(model);
        let pending = pending.filter(|pod| pod.view.labels.group.as_ref().is_some_and(is_desired));
        // NEXT: a group may refill the slot that it freed to probe a template, even if a foreign
        // pod has since filled the fleet's limit.
        let has_fallbacks = !ground_truth.config.group(group).fallbacks.is_empty();
        let counts_queued = ground_truth.config.growing.max_pending_counts_queued;
        let pending = pending.map(|pod| {
            let is_foreign = pod
                .executor
                .is_some_and(|id| !ground_truth.ids.contains_key(&id));
            let exempt = (pod.was_queued && !counts_queued) || (has_fallbacks && is_foreign);
            (pod.view.labels.group.as_ref(), exempt)
        });
        let in_flight = ground_truth.counted_creates_in_flight(model).map(Some);
        let in_flight = in_flight.filter(|group| group.is_some_and(is_desired));
        let in_flight = in_flight.map(|group| (group, false));
        let (mut fleet_pending, mut group_pending) = (1, 1);
        for (pod_group, exempt) in pending.chain(in_flight) {
            // By default, queued pods do not count toward the fleet's limit, and the controller may
            // not know yet which pods the queue has admitted.
            fleet_pending += u64::from(!exempt);
            group_pending += u64::from(pod_group == Some(group));
        }
        // GROW-2: another group may have taken that slot while the probe waited for its claim.
        if has_fallbacks && ground_truth.config.group(group).claims.is_some() {
            let mut ids = ground_truth.pods.values().filter_map(|pod| pod.executor);
            fleet_pending -= u64::from(ids.any(|id| !ground_truth.ids.contains_key(&id)));
        }
        if group_limit.is_some_and(|limit| group_pending > limit) {
            return violated(format!(
                "group {group} has {group_pending} pending executors, but its limit is \
                 {group_limit:?}"
            ));
        }
        if fleet_limit.is_some_and(|limit| fleet_pending > limit) {
            return violated(format!(
                "the fleet has {fleet_pending} pending executors, but its limit is {fleet_limit:?}"
            ));
        }
        Ok(())
    }
}
