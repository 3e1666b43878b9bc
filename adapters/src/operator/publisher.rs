//! Writes a Fleet's status when it has changed, and the Events about its spec and readiness. The
//! [`Reporter`](crate::kube::Reporter) writes the Events about problems.

use super::{
    Context,
    history::History,
    resource::{self, FleetResource, Key, Lenient},
    status::{INVALID_SPEC, Observation, READY, STALLED, Status, is_synced},
};
use crate::kube::events::EventWriter;
use jiff::Timestamp;
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::sync::mpsc;

/// Kubernetes rejects an Event whose note is longer than 1,024 bytes.
const MAX_NOTE_CHARS: usize = 256;

pub(super) struct Publisher {
    context: Arc<Context>,
    key: Key,
    uid: String,
    events: EventWriter,
    /// The status as it is stored in the cluster.
    pub stored: Status,
    /// The resource version at which it was read or written.
    revision: u64,
}

fn revision_of(fleet: &FleetResource) -> u64 {
    let version = fleet.metadata.resource_version.as_ref();
    version.and_then(|it| it.parse().ok()).unwrap_or(0)
}

impl Publisher {
    pub fn new(context: Arc<Context>, fleet: &FleetResource) -> Self {
        let (key, owner) = (fleet.key(), fleet.owner_reference());
        let cluster = context.connection.cluster(&key.0, &key.1);
        // The reporter logs a warning if Events are forbidden.
        let (warnings, _) = mpsc::channel(1);
        Self {
            uid: owner.uid.clone(),
            events: EventWriter::new(cluster.direct(), Some(owner), warnings),
            stored: fleet.status.clone().unwrap_or_default(),
            revision: revision_of(fleet),
            context,
            key,
        }
    }

    /// Takes over the status of a watched Fleet. Returns whether another client has changed it.
    pub fn observe(&mut self, fleet: &FleetResource) -> bool {
        if revision_of(fleet) <= self.revision {
            return false;
        }
        self.revision = revision_of(fleet);
        let status = fleet.status.clone().unwrap_or_default();
        std::mem::replace(&mut self.stored, status) != self.stored
    }

    /// Updates the status for a generation of the spec, which is given with the reason why it was not
    /// applied. Returns `false` if that must be retried.
    pub async fn publish(
        &mut self,
        (generation, error): (i64, Option<&str>),
        history: &History,
        observation: Option<Observation>,
    ) -> bool {
        // The status belongs to the operator that holds the Fleet's Lease.
        let waits_for_holder = observation.as_ref().is_some_and(|observation| {
            !is_synced(&observation.fleet) && observation.fleet.failing_operations.is_empty()
        });
        if waits_for_holder && self.stored.observed_generation == generation {
            return true;
        }
        let (fleet, now) = ((&*self.key.1, generation), Timestamp::now());
        let mut status = self
            .stored
            .next(fleet, observation, error, &format!("{now:.0}"));
        if !history.accepted.is_empty() {
            status.accepted_spec.clone_from(&history.accepted);
            status.previous_spec.clone_from(&history.previous);
        }
        if status == self.stored {
            return true;
        }
        if !self.context.term.is_active() {
            return false;
        }
        let path = format!("{}/status", resource::path(&self.key));
        let objects = self.context.connection.objects();
        match objects.patch(&path, &self.patch_to(&status)).await {
            Ok(Lenient(fleet)) => self.revision = revision_of(&fleet),
            // A Fleet that was just deleted is not worth a warning.
            Err(error) if error.code == Some(404) => return false,
            Err(error) => {
                tracing::warn!("cannot write the Fleet's status: {error}");
                return false;
            }
        }
        let before = std::mem::replace(&mut self.stored, status);
        self.announce(&before).await;
        true
    }

    /// Returns a JSON patch with the fields that differ, because the earlier specs are large and
    /// rarely change.
    fn patch_to(&self, status: &Status) -> Value {
        let mut patch = vec![json!({"op": "test", "path": "/metadata/uid", "value": self.uid})];
        let add = |path: &str, value| json!({"op": "add", "path": path, "value": value});
        let (old, new) = (json!(self.stored), json!(status));
        let old = old
            .as_object()
            .filter(|_| self.stored.observed_generation > 0);
        let Some((old, fields)) = old.zip(new.as_object()) else {
            patch.push(add("/status", &new));
            return patch.into();
        };
        for (name, value) in fields
            .iter()
            .filter(|(name, value)| old.get(*name) != Some(value))
        {
            patch.push(add(&format!("/status/{name}"), value));
        }
        for (name, value) in old.iter().filter(|(name, _)| !fields.contains_key(*name)) {
            // Removing a field fails if it is missing, as when an older definition has pruned it.
            let path = format!("/status/{name}");
            patch.extend([add(&path, value), json!({"op": "remove", "path": path})]);
        }
        patch.into()
    }

    /// Writes an Event if a spec was rejected or the Fleet has become ready.
    async fn announce(&mut self, before: &Status) {
        let status = &self.stored;
        let is_new_spec = status.observed_generation != before.observed_generation;
        let (kind, condition) = match (status.condition(STALLED), status.condition(READY)) {
            (Some(stalled), _) if is_new_spec && stalled.reason == INVALID_SPEC => {
                ("Warning", stalled.clone())
            }
            (_, Some(ready)) if is_new_spec || before.condition(READY).is_none() => {
                ("Normal", ready.clone())
            }
            _ => return,
        };
        self.write_event(kind, &condition.reason, &condition.message)
            .await;
    }

    pub async fn write_event(&mut self, kind: &str, reason: &str, note: &str) {
        let note = note.chars().take(MAX_NOTE_CHARS).collect();
        self.events.write(kind, reason.to_owned(), note).await;
    }
}
