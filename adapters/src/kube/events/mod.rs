//! Writes Kubernetes Events that explain why a fleet is unhealthy, for `kubectl describe` and
//! `kubectl get events`.
//!
//! The Events are attached to the executors' owner, or to the fleet's Lease if there is no owner. A
//! healthy fleet produces none. By default, each kind of problem is written at most once every five
//! minutes.

mod problems;
mod throttle;

pub use throttle::Pace;

use self::{
    problems::{Observations, collect_problems},
    throttle::{RECOVERED, Throttle},
};
use super::{KubeCluster, driver_pod, transport::encode};
use crate::{Event, Handle, api::pod::OwnerReference, shell::host_and_boot};
use evenkeel_core::{
    Status,
    input::{Failure, Outcome, Refusal},
    output::Notice,
};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
    time::{Instant, sleep, sleep_until, timeout},
};

/// Minimum interval between status checks, because the status changes constantly during a scale-up.
const MIN_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout for writing an Event.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// Writes Kubernetes Events about a fleet's problems until the fleet ends or the reporter is
/// dropped. Pass each of the fleet's [`Event`]s to [`tell`](Self::tell).
///
/// Requires the verbs `create` and `patch` on `events.events.k8s.io`. If they are missing,
/// [`trouble`](Self::trouble) returns a warning once.
#[derive(Debug)]
pub struct Reporter {
    observations: watch::Sender<Observations>,
    warning_rx: mpsc::Receiver<String>,
    task: JoinHandle<()>,
}

impl Reporter {
    /// Starts writing Events about `owner`, or about the fleet's Lease if it is `None`. Must be
    /// called within a tokio runtime.
    #[must_use]
    pub fn start(
        cluster: Arc<KubeCluster>,
        owner: Option<OwnerReference>,
        handle: &Handle,
        pace: Pace,
    ) -> Self {
        let (observations, observations_rx) = watch::channel(Observations::default());
        let (warning_tx, warning_rx) = mpsc::channel(1);
        let writer = Writer {
            path: format!(
                "/apis/events.k8s.io/v1/namespaces/{}/events",
                encode(&cluster.namespace)
            ),
            instance: driver_pod().unwrap_or_else(host_and_boot),
            cluster,
            owner,
            last_events: BTreeMap::new(),
            warning_tx: Some(warning_tx),
        };
        let task = tokio::spawn(run(
            writer,
            handle.status(),
            observations_rx,
            Throttle::new(pace),
        ));
        Self {
            observations,
            warning_rx,
            task,
        }
    }

    /// Passes a fleet event to the reporter. It uses diagnostics and executor failures, which the
    /// status does not include.
    pub fn tell(&self, event: &Event) {
        match event {
            Event::Trouble(diagnostic) => {
                let Some(operation) = diagnostic.of else {
                    return;
                };
                self.observations.send_modify(|observations| {
                    if diagnostic.over {
                        observations.failing_operations.remove(operation);
                    } else {
                        observations
                            .failing_operations
                            .insert(operation, diagnostic.to_string());
                    }
                });
            }
            Event::Notice(Notice::Lost { cause, .. }) if cause.is_failure() => {
                self.observations
                    .send_modify(|observations| observations.last_failure = Some(cause.clone()));
            }
            _ => {}
        }
    }

    /// Waits for a warning that Events cannot be written. Returns a warning at most once, and
    /// `None` after that or when the reporter stops. Cancellation-safe.
    pub async fn trouble(&mut self) -> Option<String> {
        self.warning_rx.recv().await
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn run(
    mut writer: Writer,
    mut status: watch::Receiver<Arc<Status>>,
    mut observations: watch::Receiver<Observations>,
    mut throttle: Throttle,
) {
    loop {
        let problems = collect_problems(
            &status.borrow_and_update(),
            &observations.borrow_and_update(),
        );
        throttle.observe(Instant::now(), problems);
        for (reason, note) in throttle.take_due(Instant::now()) {
            writer.write(reason, note).await;
        }
        let wake = throttle.next_wake();
        tokio::select! {
            changed = status.changed() => if changed.is_err() { return },
            changed = observations.changed() => if changed.is_err() { return },
            () = sleep_until(wake.unwrap_or_else(Instant::now)), if wake.is_some() => {}
        }
        sleep(MIN_CHECK_INTERVAL).await;
    }
}

struct Writer {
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

impl Writer {
    /// Writes an Event, or increments the count of the previous one. This takes a second request if
    /// the previous Event has expired. A failed write is not retried until the reason is next due.
    async fn write(&mut self, reason: String, note: String) {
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
            let event = self.event(&reason, &note, &now);
            let name = event["metadata"]["name"].as_str().unwrap_or_default();
            outcome = with_timeout(self.cluster.create(&self.path, event.to_string())).await;
            if let Outcome::Done { .. } = outcome {
                let (name, count) = (name.to_owned(), 1);
                self.last_events
                    .insert(reason, LastEvent { name, note, count });
            }
        }
        if let Outcome::Refused(Refusal::NotPermitted(_) | Refusal::Forbidden(_)) = outcome
            && let Some(warning_tx) = self.warning_tx.take()
        {
            let message = "cannot write Events about the fleet's problems: this requires permission to \
                 create and patch events in events.k8s.io";
            // The receiver may have been dropped.
            let _ = warning_tx.try_send(message.to_owned());
        }
    }

    fn event(&self, reason: &str, note: &str, now: &str) -> Value {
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
            "metadata": {"name": format!("{name}.{number:x}"), "namespace": namespace},
            "type": if reason == RECOVERED { "Normal" } else { "Warning" },
            "reason": reason, "note": note, "action": "KeepFleet", "eventTime": now, "regarding": regarding,
            "reportingController": "evenkeel", "reportingInstance": self.instance,
        })
    }
}

async fn with_timeout(request: impl Future<Output = Outcome>) -> Outcome {
    let timed_out = Outcome::Unclear(Failure::TimedOut);
    timeout(WRITE_TIMEOUT, request).await.unwrap_or(timed_out)
}
