//! L2: every executor in a controller's status exists in the cluster.

use super::{ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, violated};

/// Checks invariant L2.
#[derive(Clone, Debug, Default)]
pub struct NoPhantomExecutors;

impl Invariant for NoPhantomExecutors {
    fn name(&self) -> &'static str {
        "L2"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[]
    }

    fn check(&mut self, _fact: &Fact<'_>, _ground_truth: &GroundTruth) -> Result {
        Ok(())
    }

    fn check_converged(
        &mut self,
        ground_truth: &GroundTruth,
        converged: &ConvergedFleet<'_>,
    ) -> Result {
        if !converged.is_quiet {
            // An executor that was replaced because of its age may have been removed just now.
            return Ok(());
        }
        for (group, status) in &converged.controller.status().groups {
            if converged.broken_groups.contains(group) {
                continue;
            }
            let actual = ground_truth
                .pods
                .values()
                .filter(|pod| pod.is_in_view() && pod.view.labels.group.as_ref() == Some(group));
            let actual = actual.count() as u64;
            let reported: u64 = status.by_class.values().sum();
            if reported > actual {
                return violated(format!(
                    "group {group}: the status reports {reported} executors, but only {actual} \
                     pods exist"
                ));
            }
        }
        Ok(())
    }
}
