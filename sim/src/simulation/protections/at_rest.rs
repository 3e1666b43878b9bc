//! **L8**: the pods of a converged fleet have their owner, their Secrets and their annotations.

use crate::simulation::Simulation;
use evenkeel::{
    api::pod::Pod,
    core::{ExecutorId, Span},
};
use std::collections::BTreeSet;

const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict";
const MAX_ANNOTATION_DELAY: Span = Span::seconds(30);

impl Simulation {
    pub(in crate::simulation) fn check_protections_at_rest(&mut self) {
        let Some(process) = self.processes.last() else {
            return;
        };
        let protections = self.setup.protections;
        let executors = process.controller().snapshot().executors();
        let problem = executors.filter(|(_, it)| it.counts()).find_map(|(id, _)| {
            let name = id.pod_name(&self.setup.fleet);
            let Pod { metadata, .. } = &**self.world.pod(&name)?;
            let secret = self.secret_history.references.get(&name);
            let lacks = if protections.lifetime && metadata.owner_references.is_empty() {
                "an owner"
            } else if secret
                .is_some_and(|it| !self.has_secret(it) && !self.secret_history.is_disturbed)
            {
                "its Secret"
            } else {
                return None;
            };
            Some(format!("executor {id} lacks {lacks}"))
        });
        if let Some(problem) = problem {
            self.violate("L8", problem);
        } else if protections.annotations {
            self.check_annotations();
        }
    }

    /// Checks that an annotation follows its executor's state. An executor may have changed its state
    /// just now, so only an annotation that stays wrong is a violation.
    fn check_annotations(&mut self) {
        let mut wrong = self.wrong_annotations();
        let until = self.world.now().after(MAX_ANNOTATION_DELAY);
        while !wrong.is_empty() && self.world.now() < until {
            self.run(Span::seconds(1));
            wrong = &wrong & &self.wrong_annotations();
        }
        if let Some(id) = wrong.first() {
            let what = format!("executor {id} lacks the right annotation for cluster autoscalers");
            self.violate("L8", what);
        }
    }

    fn wrong_annotations(&self) -> BTreeSet<ExecutorId> {
        let controller = self.controller().into_iter();
        let executors = controller.flat_map(|it| it.snapshot().executors());
        executors
            .filter(|(id, executor)| {
                let pod = self.world.pod(&id.pod_name(&self.setup.fleet));
                let value = pod.map(|it| it.metadata.annotations.get(SAFE_TO_EVICT));
                let is_protected = value.map(|it| it.is_some_and(|it| it == "false"));
                executor.counts()
                    && executor.is_registered()
                    && is_protected == Some(executor.is_idle())
            })
            .map(|(id, _)| id)
            .collect()
    }
}
