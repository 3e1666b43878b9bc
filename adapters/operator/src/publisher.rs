//! Writes a Fleet's status when it has changed, and the Events about its spec and readiness.

use super::{
    Context,
    events::Events,
    history::History,
    resource::{self, FleetResource, Key, Lenient},
    status::{INVALID_SPEC, Observation, READY, STALLED, Status, is_synced},
    workload::{WorkloadConditions, WorkloadStatus},
};
use evenkeel_kube::{KubeCluster, shared::objects::ObjectError};
use jiff::Timestamp;
use kube::ResourceExt;
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::task::JoinSet;

/// A write of the status that has ended.
struct Written {
    status: Status,
    /// The type, the reason and the note of the Event that announces it.
    event: Option<(&'static str, String, String)>,
    /// The Fleet's new resource version.
    result: Result<u64, ObjectError>,
}

pub(super) struct Publisher {
    context: Arc<Context>,
    key: Key,
    uid: String,
    cluster: Arc<KubeCluster>,
    pub events: Events,
    /// The write in flight, if there is one.
    write: JoinSet<Written>,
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
        let cluster = context.connection.cluster(&key.0, &key.1).direct();
        cluster.set_object_labels(fleet.labels());
        Self {
            uid: owner.uid,
            events: Events::start(cluster.clone(), fleet),
            cluster,
            write: JoinSet::new(),
            stored: fleet.status.clone().unwrap_or_default(),
            revision: revision_of(fleet),
            context,
            key,
        }
    }

    /// Takes over the status of a watched Fleet. Returns whether another client has changed it.
    pub fn observe(&mut self, fleet: &FleetResource) -> bool {
        self.cluster.set_object_labels(fleet.labels());
        if revision_of(fleet) <= self.revision {
            return false;
        }
        self.revision = revision_of(fleet);
        let status = fleet.status.clone().unwrap_or_default();
        std::mem::replace(&mut self.stored, status) != self.stored
    }

    pub fn is_writing(&self) -> bool {
        !self.write.is_empty()
    }

    /// Starts to update the status for a generation of the spec, which is given with the reason why it
    /// was not applied. Returns `false` if that must be retried. No write may be in flight.
    pub fn publish(
        &mut self,
        (generation, error): (i64, Option<&str>),
        history: &History,
        (workload, conditions): (Option<WorkloadStatus>, WorkloadConditions),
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
        let now = format!("{now:.0}");
        let status = (self.stored).with_workload(workload, conditions, generation, &now);
        let mut status = status.next(fleet, observation, error, &now);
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
        let (context, key) = (self.context.clone(), self.key.clone());
        let (patch, event) = (self.patch_to(&status), announcement(&self.stored, &status));
        self.write.spawn(async move {
            let path = format!("{}/status", resource::path(&key));
            let objects = context.lanes.statuses.turn(&key.0).await;
            let result = objects.patch(&path, &patch).await;
            let result = result.map(|Lenient(fleet)| revision_of(&fleet));
            Written {
                status,
                event,
                result,
            }
        });
        true
    }

    /// Waits for the write in flight, if there is one. Returns `false` if it must be retried.
    /// Cancellation-safe.
    pub async fn flush(&mut self) -> bool {
        let Some(written) = self.write.join_next().await else {
            return true;
        };
        let written = written.expect("the write does not panic");
        match &written.result {
            Ok(revision) if *revision > self.revision => {
                (self.revision, self.stored) = (*revision, written.status);
            }
            // A Fleet that was just deleted is not worth a warning.
            Err(error) if error.code != Some(404) => {
                let note = format!("cannot write the Fleet's status: {error}");
                self.events.warn_rarely("StatusUpdateFailed", &note);
            }
            _ => {}
        }
        if let Some((kind, reason, note)) = written.event.filter(|_| written.result.is_ok()) {
            self.events.write(kind, &reason, &note);
        }
        written.result.is_ok()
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
}

/// Returns the Event for a spec that was rejected, or for a Fleet that has become ready.
fn announcement(before: &Status, status: &Status) -> Option<(&'static str, String, String)> {
    let is_new_spec = status.observed_generation != before.observed_generation;
    // A Deployment can make the spec invalid without an edit of the Fleet.
    let is_new_stall = is_new_spec || before.condition(STALLED).is_none();
    let (kind, condition) = match (status.condition(STALLED), status.condition(READY)) {
        (Some(stalled), _) if is_new_stall && stalled.reason == INVALID_SPEC => {
            ("Warning", stalled)
        }
        (_, Some(ready)) if is_new_spec || before.condition(READY).is_none() => ("Normal", ready),
        _ => return None,
    };
    Some((kind, condition.reason.clone(), condition.message.clone()))
}
