//! S5: nobody acts on an executor before its view has caught up with its own last write.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::Output;

/// The checker.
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
                "{action:?} is begun while another write of {executor} has no answer"
            ));
        }
        // One that a listing lacked was taken for gone, write and all.
        let pod = ground_truth
            .pods
            .get(&executor.pod_name(&ground_truth.fleet));
        let hidden = pod.is_some_and(|pod| pod.was_out_of_view);
        if let Some(revision) = record.awaited_revision.filter(|_| !hidden) {
            return violated(format!(
                "{action:?} is begun before the view has {executor} at revision {revision}, where its last write took effect"
            ));
        }
        Ok(())
    }
}
