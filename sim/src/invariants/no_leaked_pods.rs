//! S2: some time after the last fault, the fleet has no unwanted pods left, including finished
//! ones.

use super::{ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, violated};

/// Checks invariant S2.
#[derive(Clone, Debug, Default)]
pub struct NoLeakedPods;

impl Invariant for NoLeakedPods {
    fn name(&self) -> &'static str {
        "S2"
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
        let Some(model) = ground_truth.processes.get(&converged.process) else {
            return Ok(());
        };
        for pod in ground_truth.pods.values() {
            let view = &pod.view;
            let Some(id) = pod.executor.filter(|_| pod.is_in_view()) else {
                continue;
            };
            // A pod of the current incarnation that no controller requested is foreign. It is
            // reported, but never modified.
            let issued = ground_truth.ids.contains_key(&id) || id.incarnation < model.incarnation;
            let Some(group) = view.labels.group.as_ref().filter(|_| issued) else {
                continue;
            };
            if converged.broken_groups.contains(group)
                || view.name != id.pod_name(&ground_truth.fleet)
            {
                continue;
            }
            if pod.finished || view.deleting.is_some() {
                return violated(format!("pod {} has terminated but still exists", view.name));
            }
            if !model.groups.contains_key(group) {
                return violated(format!(
                    "pod {} belongs to group {group}, which is not in the desired state",
                    view.name
                ));
            }
        }
        Ok(())
    }
}
