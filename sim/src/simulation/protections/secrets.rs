//! Keeps pods from starting without their Secrets, and checks those.
//!
//! **S32**: a driver creates no pod while the cluster refuses all its Secrets, and the pods of one
//! incarnation share theirs. While a pod waits for a Secret whose create has failed, the driver
//! repeats that create.

use crate::simulation::Simulation;
use evenkeel::fake::{Admission, Subject};
use evenkeel::{
    core::{
        Name, Span, Time, Uid,
        fleet::{CommandId, Event, SecretId, Write},
        observed::Outcome,
        plan::Class,
    },
    fake::Kind,
};
use serde_json::Value;
use std::collections::BTreeMap;

/// How long a driver that acts may wait before it repeats the create of a Secret.
const MAX_RETRY_DELAY: Span = Span::seconds(90);

/// One process's creates of Secrets.
#[derive(Debug, Default)]
pub(in crate::simulation) struct SecretAttempts {
    in_flight: BTreeMap<CommandId, SecretId>,
    /// Since when the process could have repeated each create that has failed.
    failed: BTreeMap<SecretId, Time>,
}

impl SecretAttempts {
    pub fn on_write(&mut self, id: CommandId, write: &Write) {
        if let Write::Secret(secret, owners) = write
            && !owners.is_empty()
        {
            self.failed.remove(secret);
            self.in_flight.insert(id, *secret);
        }
    }

    pub fn on_event(&mut self, now: Time, event: &Event) {
        if let Event::Written(id, outcome) = event
            && let Some(secret) = self.in_flight.remove(id)
            && matches!(outcome, Outcome::Refused(_) | Outcome::Unclear(_))
        {
            self.failed.insert(secret, now);
        }
    }
}

/// The state of a fleet's Secrets.
#[derive(Debug, Default)]
pub(in crate::simulation) struct SecretHistory {
    /// The Secret of each pod.
    pub references: BTreeMap<Name, Name>,
    /// Since when the cluster has refused Secrets.
    pub refused_since: Option<Time>,
    /// Whether a fault may have kept a running pod's Secret from being created again.
    pub is_disturbed: bool,
}

impl Simulation {
    pub(in crate::simulation) fn has_secret(&self, name: &str) -> bool {
        self.world.objects(Kind::Secrets).any(|it| it.name == name)
    }

    pub(in crate::simulation) fn check_secret_retries(&mut self, index: usize) {
        let (now, process) = (self.world.now(), &mut self.processes[index]);
        let (snapshot, history) = (process.fleet.controller().snapshot(), &mut process.history);
        let failed = &mut history.secrets.failed;
        failed.retain(|secret, since| {
            *since = match snapshot.is_acting() {
                true => history.resumed_at.max(*since),
                false => now,
            };
            snapshot.executors().any(|(id, it)| {
                SecretId::of(id) == *secret && it.counts() && it.class() == Some(Class::Pending)
            })
        });
        if failed.values().any(|at| now.since(*at) > MAX_RETRY_DELAY) {
            self.violate(
                "S32",
                "a pod waits for a Secret whose create is not repeated",
            );
        }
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
