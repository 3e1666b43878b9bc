//! Kubernetes Events that say why a fleet is not well, for `kubectl describe` and `kubectl get events`.
//!
//! They are about the executors' owner, else about the fleet's Lease. A fleet that is well has none, and however bad a day
//! is, each kind of trouble is written once in five minutes at most.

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

/// The status of a fleet that grows changes all the time: it is looked at this often at most.
const MIN_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long an answer is waited for.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// Writes Events of a fleet, until the fleet ends or this is dropped. Pass each [`Event`] of the fleet to
/// [`tell`](Self::tell).
///
/// Needs the verbs `create` and `patch` on `events.events.k8s.io`; without, it says so once.
#[derive(Debug)]
pub struct Reporter {
    observations: watch::Sender<Observations>,
    warning_rx: mpsc::Receiver<String>,
    task: JoinHandle<()>,
}

impl Reporter {
    /// Begins to write, about that owner, or the fleet's Lease where there is none. Must be called within a tokio runtime.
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

    /// Takes note of what no status says.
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

    /// Why no Events can be written: said once at most. Cancellation-safe.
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
    /// The newest Event of each reason: told again, it is counted there.
    last_events: BTreeMap<String, LastEvent>,
    /// None: it was said.
    warning_tx: Option<mpsc::Sender<String>>,
}

struct LastEvent {
    name: String,
    note: String,
    count: u32,
}

impl Writer {
    /// One request, or two where the server has forgotten the last Event. What fails is due again with the next one.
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
            let message = "Events that say why the fleet is not well can't be written: that needs create and patch on events in \
                events.k8s.io";
            // Nobody may listen.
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
