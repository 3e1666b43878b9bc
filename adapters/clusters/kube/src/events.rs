//! Writes Kubernetes Events. `evenkeel-kube-events` decides which ones, and when.

use super::{KubeCluster, driver_pod, transport::encode};
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::{input::Failure, observed::Outcome};
use evenkeel_port::util::host::host_and_boot;
use jiff::Timestamp;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::{sync::mpsc, time::timeout};

/// Timeout for writing an Event.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// Writes Events about a fleet's owner, or about its Lease if there is no owner.
pub struct EventWriter {
    cluster: Arc<KubeCluster>,
    owner: Option<OwnerReference>,
    instance: String,
    path: String,
    /// The newest Event for each reason. A repeat with the same note increments its series count.
    last_events: BTreeMap<String, LastEvent>,
    /// `None` once the permission warning has been sent.
    warning_tx: Option<mpsc::Sender<String>>,
}

struct LastEvent {
    name: String,
    note: String,
    count: u32,
}

impl EventWriter {
    /// Creates a writer. If it lacks the permission to write Events, it sends one warning to
    /// `warning_tx`.
    pub fn new(
        cluster: Arc<KubeCluster>,
        owner: Option<OwnerReference>,
        warning_tx: mpsc::Sender<String>,
    ) -> Self {
        Self {
            path: format!(
                "/apis/events.k8s.io/v1/namespaces/{}/events",
                encode(&cluster.namespace)
            ),
            instance: driver_pod().unwrap_or_else(host_and_boot),
            cluster,
            owner,
            last_events: BTreeMap::new(),
            warning_tx: Some(warning_tx),
        }
    }

    /// Writes an Event, or increments the count of the previous one. This takes a second request if
    /// the previous Event has expired. A failed write is not retried until the reason is next due.
    /// `kind` is the Event's type, `Normal` or `Warning`.
    pub async fn write(&mut self, kind: &str, reason: String, note: String) {
        let now = format!("{:.6}", Timestamp::now());
        let mut outcome = Outcome::Absent;
        if let Some(last) = self
            .last_events
            .get_mut(&reason)
            .filter(|event| event.note == note)
        {
            last.count += 1;
            let series = json!({"series": {"count": last.count, "lastObservedTime": now}});
            let path = format!("{}/{}", self.path, last.name);
            outcome = with_timeout(self.cluster.patch(&path, &series)).await;
        }
        if outcome == Outcome::Absent {
            let event = self.event(kind, &reason, &note, &now);
            let name = event["metadata"]["name"].as_str().unwrap_or_default();
            outcome = with_timeout(self.cluster.create(&self.path, event.to_string())).await;
            if let Outcome::Done { .. } = outcome {
                let (name, count) = (name.to_owned(), 1);
                self.last_events
                    .insert(reason, LastEvent { name, note, count });
            }
        }
        if let Outcome::Refused(refusal) = &outcome
            && refusal.is_permission_error()
            && let Some(warning_tx) = self.warning_tx.take()
        {
            let message = "cannot write Events about the fleet's problems: this requires permission to \
                 create and patch events in events.k8s.io";
            // The receiver may have been dropped.
            let _ = warning_tx.try_send(message.to_owned());
        }
    }

    fn event(&self, kind: &str, reason: &str, note: &str, now: &str) -> Value {
        let namespace = &self.cluster.namespace;
        let mut regarding = match &self.owner {
            Some(owner) => json!(owner),
            None => self.cluster.lease.reference(),
        };
        regarding["namespace"] = json!(namespace);
        let number = Timestamp::now().as_nanosecond();
        let name = regarding["name"].as_str().unwrap_or_default();
        json!({
            "apiVersion": "events.k8s.io/v1", "kind": "Event",
            "metadata": {"name": format!("{name}.{number:x}"), "namespace": namespace, "labels": self.cluster.lease.all_labels()},
            "type": kind,
            "reason": reason, "note": note, "action": "KeepFleet", "eventTime": now, "regarding": regarding,
            "reportingController": "evenkeel", "reportingInstance": self.instance,
        })
    }
}

async fn with_timeout(request: impl Future<Output = Outcome>) -> Outcome {
    let timed_out = Outcome::Unclear(Failure::TimedOut.into());
    timeout(WRITE_TIMEOUT, request).await.unwrap_or(timed_out)
}
