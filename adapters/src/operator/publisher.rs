//! Writes a Fleet's status when it has changed, and the Events about its spec and readiness. The
//! [`Reporter`](crate::kube::Reporter) writes the Events about problems.

use super::{
    Context,
    resource::{self, FleetResource, Key},
    status::{INVALID_SPEC, Observation, READY, STALLED, Status},
};
use crate::kube::events::EventWriter;
use jiff::Timestamp;
use serde::de::IgnoredAny;
use serde_json::json;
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
            context,
            key,
        }
    }

    /// Updates the status for this generation of the spec. Returns `false` if it must be retried.
    pub async fn publish(
        &mut self,
        generation: i64,
        observation: Option<Observation>,
        error: Option<&str>,
    ) -> bool {
        let (fleet, now) = ((&*self.key.1, generation), Timestamp::now());
        let status = self
            .stored
            .next(fleet, observation, error, &format!("{now:.0}"));
        if status == self.stored {
            return true;
        }
        if !self.context.term.is_active() {
            return false;
        }
        let patch = json!([
            {"op": "test", "path": "/metadata/uid", "value": self.uid},
            {"op": "add", "path": "/status", "value": status},
        ]);
        let path = format!("{}/status", resource::path(&self.key));
        let objects = self.context.connection.objects();
        if let Err(error) = objects.patch::<IgnoredAny>(&path, &patch).await {
            // A Fleet that was just deleted is not worth a warning.
            if error.code != Some(404) {
                tracing::warn!("cannot write the Fleet's status: {error}");
            }
            return false;
        }
        let before = std::mem::replace(&mut self.stored, status);
        self.write_event(&before).await;
        true
    }

    /// Writes an Event if a spec was rejected or the Fleet has become ready.
    async fn write_event(&mut self, before: &Status) {
        let status = &self.stored;
        let is_new_spec = status.observed_generation != before.observed_generation;
        let (kind, condition) = match (status.condition(STALLED), status.condition(READY)) {
            (Some(stalled), _) if is_new_spec && stalled.reason == INVALID_SPEC => {
                ("Warning", stalled)
            }
            (_, Some(ready)) if is_new_spec || before.condition(READY).is_none() => {
                ("Normal", ready)
            }
            _ => return,
        };
        let note = condition.message.chars().take(MAX_NOTE_CHARS).collect();
        self.events
            .write(kind, condition.reason.clone(), note)
            .await;
    }
}
