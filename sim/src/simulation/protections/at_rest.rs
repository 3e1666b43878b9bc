//! **L8**: the pods of a converged fleet have their owner, their Secrets and their annotations.

use crate::simulation::Simulation;
use evenkeel::api::pod::Pod;

const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict";

impl Simulation {
    pub(in crate::simulation) fn check_protections_at_rest(&mut self) {
        let Some(process) = self.processes.last() else {
            return;
        };
        let protections = self.setup.protections;
        let executors = process.controller().snapshot().executors();
        let problem = executors
            .filter(|(_, it)| it.counts())
            .find_map(|(id, executor)| {
                let name = id.pod_name(&self.setup.fleet);
                let Pod { metadata, .. } = &**self.world.pod(&name)?;
                let secret = self.secret_history.references.get(&name);
                let is_protected = metadata
                    .annotations
                    .get(SAFE_TO_EVICT)
                    .is_some_and(|it| it == "false");
                let lacks = if protections.lifetime && metadata.owner_references.is_empty() {
                    "an owner"
                } else if secret
                    .is_some_and(|it| !self.has_secret(it) && !self.secret_history.is_disturbed)
                {
                    "its Secret"
                } else if protections.annotations
                    && executor.is_registered()
                    && is_protected == executor.is_idle()
                {
                    "the right annotation for cluster autoscalers"
                } else {
                    return None;
                };
                Some(format!("executor {id} lacks {lacks}"))
            });
        if let Some(problem) = problem {
            self.violate("L8", problem);
        }
    }
}
