//! S8: those that are asked for and do not run yet are never more than the caps allow, of the group and of the fleet.

use super::{About, Checker, Fact, Result, Truth, violated};
use evenkeel::core::{Group, Output, output::Action};

/// The checker.
#[derive(Clone, Debug, Default)]
pub struct S8;

impl Checker for S8 {
    fn name(&self) -> &'static str {
        "S8"
    }

    fn about(&self) -> &'static [About] {
        &[About::Said]
    }

    fn look(&mut self, fact: &Fact<'_>, truth: &Truth) -> Result {
        let Fact::Said {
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
        let of_group = truth.config.group(group).max_pending;
        let of_fleet = truth.config.growing.max_pending;
        let Some(known) = truth.processes.get(process) else {
            return Ok(());
        };
        let again = known
            .executors
            .get(executor)
            .is_some_and(|of| of.creates > 0);
        if again || (of_group.is_none() && of_fleet.is_none()) {
            return Ok(());
        }
        // Those of a group that is not wanted any more are on their way out.
        let wanted = |group: &Group| known.groups.contains_key(group);
        let pending = truth.pending(known);
        let pending = pending.filter(|pod| pod.view.labels.group.as_ref().is_some_and(wanted));
        // NEXT: a group may fill the place that it has left for a trial, though a stranger's pod has crowded the fleet since.
        let tries = !truth.config.group(group).fallbacks.is_empty();
        let pending = pending.map(|pod| {
            let strange = pod.executor.is_some_and(|id| !truth.ids.contains_key(&id));
            let aside = pod.was_queued || (tries && strange);
            (pod.view.labels.group.as_ref(), aside)
        });
        let under_way = truth.counting_under_way(known).map(Some);
        let under_way = under_way.filter(|group| group.is_some_and(wanted));
        let under_way = under_way.map(|group| (group, false));
        let (mut all, mut same) = (1, 1);
        for (its, aside) in pending.chain(under_way) {
            // Nobody is in the way of others from a queue; a controller may not know yet who was let out.
            all += u64::from(!aside);
            same += u64::from(its == Some(group));
        }
        if of_group.is_some_and(|most| same > most) {
            return violated(format!(
                "group {group}: {same} pending, of at most {of_group:?}"
            ));
        }
        if of_fleet.is_some_and(|most| all > most) {
            return violated(format!("{all} pending, of at most {of_fleet:?}"));
        }
        Ok(())
    }
}
