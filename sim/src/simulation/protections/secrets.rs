//! Keeps pods from starting without their Secrets, and checks those.
//!
//! **S32**: a driver creates no pod while the cluster refuses all its Secrets, and the pods of one
//! incarnation share theirs.

use crate::simulation::Simulation;
use evenkeel::fake::{Admission, Subject};
use evenkeel::{
    core::{Name, Time, Uid, observed::Outcome},
    fake::Kind,
};
use serde_json::Value;
use std::collections::BTreeMap;

/// The state of a fleet's Secrets.
#[derive(Debug, Default)]
pub(in crate::simulation) struct SecretHistory {
    /// The Secret of each pod.
    pub(super) references: BTreeMap<Name, Name>,
    /// Since when the cluster has refused Secrets.
    pub refused_since: Option<Time>,
    /// Whether a fault may have kept a running pod's Secret from being created again.
    pub is_disturbed: bool,
}

impl Simulation {
    pub(super) fn has_secret(&self, name: &str) -> bool {
        self.world.objects(Kind::Secrets).any(|it| it.name == name)
    }

    /// Holds a new pod until its Secret exists.
    pub(in crate::simulation) fn await_secret(&mut self, process: u32, pod: &Name, manifest: &str) {
        if !self.setup.protections.secrets {
            return;
        }
        let manifest: Value = serde_json::from_str(manifest).unwrap_or_default();
        let mut variables = manifest["spec"]["containers"][0]["env"]
            .as_array()
            .into_iter()
            .flatten();
        let Some(secret) =
            variables.find_map(|it| it["valueFrom"]["secretKeyRef"]["name"].as_str())
        else {
            return self.violate("S32", format!("the pod {pod} refers to no Secret"));
        };
        let references = &mut self.secret_history.references;
        references.retain(|pod, _| self.world.pod(pod).is_some());
        references.insert(pod.clone(), secret.into());
        if self.has_secret(secret) {
            return;
        }
        self.world.hold_scheduling(pod);
        let is_refused = self.world.admission(Subject::Secrets) == Some(Admission::Refuses);
        let started = self.process(process).map(|it| it.started);
        if is_refused
            && self
                .secret_history
                .refused_since
                .is_some_and(|at| Some(at) < started)
        {
            self.violate(
                "S32",
                format!("the pod {pod} was created, although its Secret is refused"),
            );
        }
    }

    pub(in crate::simulation) fn create_secret(
        &mut self,
        name: &Name,
        owners: &[(Name, Uid)],
    ) -> Outcome {
        let outcome = self.world.create_secret(&self.setup.fleet, name, owners);
        if self.has_secret(name) {
            let references = self.secret_history.references.iter();
            for (pod, _) in references.filter(|(_, secret)| *secret == name) {
                self.world.release_scheduling(pod);
            }
        }
        outcome
    }
}
