//! Writes Kubernetes Events that explain why a fleet is unhealthy, for `kubectl describe` and
//! `kubectl get events`.
//!
//! The Events are attached to the executors' owner, or to the fleet's Lease if there is no owner. A
//! healthy fleet produces none. By default, each kind of problem is written at most once every five
//! minutes.
//!
//! The reporter connects the runtime to the Kubernetes adapter, so it belongs to neither. Its public
//! path is `kube::Reporter`.

mod problems;
mod throttle;

pub use throttle::EventIntervals;

use self::{
    problems::{Observations, Refusals, collect_problems},
    throttle::{RECOVERED, Throttle},
};
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::{Status, output::Notice, plan::Reason};
use evenkeel_kube::{KubeCluster, events::EventWriter};
use evenkeel_runtime::{Event, Handle, Internals};
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
    time::{Instant, sleep, sleep_until},
};
use tracing::Instrument;

/// Minimum interval between status checks, because the status changes constantly during a scale-up.
const MIN_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Writes Kubernetes Events about a fleet's problems until the fleet ends or the reporter is
/// dropped. Pass each of the fleet's [`Event`]s to [`observe`](Self::observe).
///
/// Requires the verbs `create` and `patch` on `events.events.k8s.io`. If they are missing,
/// [`next_warning`](Self::next_warning) returns a warning once.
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
        pace: EventIntervals,
    ) -> Self {
        Self::with_wording(cluster, owner, handle, pace, str::to_owned)
    }

    /// Like [`start`](Self::start), but passes Evenkeel's explanations through `wording`. Names and
    /// quoted errors are not rewritten.
    #[doc(hidden)]
    pub fn with_wording(
        cluster: Arc<KubeCluster>,
        owner: Option<OwnerReference>,
        handle: &Handle,
        pace: EventIntervals,
        wording: fn(&str) -> String,
    ) -> Self {
        let (observations, observations_rx) = watch::channel(Observations::default());
        let (warning_tx, warning_rx) = mpsc::channel(1);
        let task = run(
            EventWriter::new(cluster, owner, warning_tx),
            handle.status(),
            observations_rx,
            Internals(handle).refusals(),
            Throttle::new(pace),
            wording,
        );
        let task = tokio::spawn(task.in_current_span());
        Self {
            observations,
            warning_rx,
            task,
        }
    }

    /// Passes a fleet event to the reporter. It uses diagnostics and executor failures, which the
    /// status does not include.
    pub fn observe(&self, event: &Event) {
        match event {
            Event::Trouble(diagnostic) => {
                let Some(operation) = diagnostic.operation() else {
                    return;
                };
                self.observations.send_modify(|observations| {
                    if diagnostic.is_resolved() {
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
    pub async fn next_warning(&mut self) -> Option<String> {
        self.warning_rx.recv().await
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn run(
    mut writer: EventWriter,
    mut status: watch::Receiver<Arc<Status>>,
    mut observations: watch::Receiver<Observations>,
    refusals: impl Fn() -> Refusals,
    mut throttle: Throttle,
    wording: fn(&str) -> String,
) {
    let mut has_led = false;
    loop {
        let observed = Observations {
            refusals: refusals(),
            ..observations.borrow_and_update().clone()
        };
        let current = status.borrow_and_update().clone();
        let mut groups = current.groups.values();
        let lacks_lease = groups.any(|group| group.reasons.contains_key(&Reason::NoLease));
        has_led |= !lacks_lease && !current.groups.is_empty();
        // LIVE-1: a driver that has lost the lease writes nothing. One that has never held it
        // explains why.
        let is_silent = has_led && lacks_lease;
        let mut due = Vec::new();
        if !is_silent {
            throttle.observe(
                Instant::now(),
                collect_problems(&current, &observed, wording),
            );
            due.extend(throttle.take_due(Instant::now()));
        }
        for (reason, note) in due {
            let kind = if reason == RECOVERED {
                "Normal"
            } else {
                "Warning"
            };
            writer.write(kind, reason, note).await;
        }
        let wake = throttle.next_wake().filter(|_| !is_silent);
        tokio::select! {
            biased;
            changed = status.changed() => if changed.is_err() { return },
            changed = observations.changed() => if changed.is_err() { return },
            () = sleep_until(wake.unwrap_or_else(Instant::now)), if wake.is_some() => {}
        }
        sleep(MIN_CHECK_INTERVAL).await;
    }
}
