//! L2: no ghosts: what a controller says it has is there.

use super::{ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, violated};

/// The checker.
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
            // One that was replaced for its age may have gone just now.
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
                    "group {group}: the status says {reported}, and there are {actual}"
                ));
            }
        }
        Ok(())
    }
}
