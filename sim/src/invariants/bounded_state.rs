//! S11: a controller only keeps state for executors that are alive or terminated recently.

use super::{ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, violated};
use std::collections::BTreeSet;

/// Checks invariant S11.
#[derive(Clone, Debug, Default)]
pub struct BoundedState;

impl Invariant for BoundedState {
    fn name(&self) -> &'static str {
        "S11"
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
        let existing: BTreeSet<_> = ground_truth
            .pods
            .values()
            .filter_map(|pod| pod.executor)
            .collect();
        let records = converged.controller.snapshot().executors();
        let leaked: Vec<String> = records
            .filter(|(id, record)| {
                !existing.contains(id) && !converged.broken_groups.contains(record.group())
            })
            .map(|(id, _)| id.to_string())
            .collect();
        if !leaked.is_empty() {
            return violated(format!(
                "after convergence, the controller still has records of removed executors: {}",
                leaked.join(", ")
            ));
        }
        Ok(())
    }
}
