//! Writes a Fleet's status when it has changed, and the Events about its spec and readiness. The
//! [`Reporter`](crate::kube::Reporter) writes the Events about problems.

use super::{
    Context,
    resource::{Metadata, Resource},
    status::{INVALID_SPEC, Observation, READY, STALLED, Status},
};
use crate::kube::events::EventWriter;
use jiff::Timestamp;
use serde_json::json;
use std::sync::Arc;
use tokio::sync::mpsc;

/// Kubernetes rejects an Event whose note is longer than 1,024 bytes.
const MAX_NOTE_CHARS: usize = 256;

pub(super) struct Publisher {
    context: Arc<Context>,
    metadata: Metadata,
    events: EventWriter,
    /// The status as it is stored in the cluster.
    pub stored: Status,
}

impl Publisher {
    pub fn new(context: Arc<Context>, fleet: &Resource) -> Self {
        let metadata = fleet.metadata.clone();
        let connection = &context.connection;
        let cluster = connection.cluster(&metadata.namespace, &metadata.name);
        // The reporter logs a warning if Events are forbidden.
        let (warnings, _) = mpsc::channel(1);
        Self {
            events: EventWriter::new(cluster.direct(), Some(metadata.owner_reference()), warnings),
            stored: Status::parse(&fleet.status),
            context,
            metadata,
        }
    }

    /// Updates the status for this generation of the spec. Returns `false` if it must be retried.
    pub async fn publish(
        &mut self,
        generation: i64,
        observation: Option<Observation>,
        error: Option<&str>,
    ) -> bool {
        let (fleet, now) = ((&*self.metadata.name, generation), Timestamp::now());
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
            {"op": "test", "path": "/metadata/uid", "value": self.metadata.uid},
            {"op": "add", "path": "/status", "value": status},
        ]);
        let path = format!("{}/status", self.metadata.path());
        if let Err(error) = self.context.connection.objects().patch(&path, &patch).await {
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
