//! S5: a controller does not write to an executor until its view reflects its previous write to
//! that executor.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::Output;

/// Checks invariant S5.
#[derive(Clone, Debug, Default)]
pub struct OneOpenWrite;

impl Invariant for OneOpenWrite {
    fn name(&self) -> &'static str {
        "S5"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let Fact::Output {
            process,
            output: Output::Execute { action, .. },
            ..
        } = fact
        else {
            return Ok(());
        };
        let Some(executor) = action.executor() else {
            return Ok(());
        };
        let Some(record) = ground_truth.executor_record(*process, executor) else {
            return Ok(());
        };
        if record.open_writes > 0 {
            return violated(format!(
                "{action:?} was issued while another write for executor {executor} had no response"
            ));
        }
        // If a list omitted the pod, the controller considered it gone and closed its open write.
        let pod = ground_truth
            .pods
            .get(&executor.pod_name(&ground_truth.fleet));
        let hidden = pod.is_some_and(|pod| pod.was_out_of_view);
        if let Some(revision) = record.awaited_revision.filter(|_| !hidden) {
            return violated(format!(
                "{action:?} was issued before executor {executor} was observed at revision \
                 {revision}, the revision of its last write"
            ));
        }
        Ok(())
    }
}
