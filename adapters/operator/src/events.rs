//! Writes a Fleet's Events in the background. The [`Reporter`](evenkeel_kube_events::Reporter) writes those
//! about the controller's problems.

use super::resource::FleetResource;
use evenkeel_kube::{KubeCluster, events::EventWriter};
use evenkeel_port::util::lock;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{sync::mpsc, time::Instant};
use tracing::Instrument;

/// Kubernetes rejects an Event whose note is longer than this.
const MAX_NOTE_BYTES: usize = 1024;
/// Maximum number of Events that wait to be written. Further ones are only logged.
const MAX_QUEUED: usize = 32;
/// Minimum interval between the warnings about one lasting problem.
const REPEAT_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Clone)]
pub(super) struct Events {
    /// The type, the reason and the note of each Event.
    queue: mpsc::Sender<(&'static str, String, String)>,
    /// When each lasting problem was last reported.
    reported_at: Arc<Mutex<BTreeMap<&'static str, Instant>>>,
}

impl Events {
    pub fn start(cluster: Arc<KubeCluster>, fleet: &FleetResource) -> Self {
        // The reporter logs a warning if Events are forbidden.
        let (warnings, _) = mpsc::channel(1);
        let mut writer = EventWriter::new(cluster, Some(fleet.owner_reference()), warnings);
        let (queue, mut queued) = mpsc::channel(MAX_QUEUED);
        let write_all = async move {
            while let Some((kind, reason, note)) = queued.recv().await {
                Box::pin(writer.write(kind, reason, note)).await;
            }
        };
        tokio::spawn(write_all.in_current_span());
        let reported_at = Arc::default();
        Self { queue, reported_at }
    }

    pub fn write(&self, kind: &'static str, reason: &str, note: &str) {
        let fits = |(at, letter): &(usize, char)| at + letter.len_utf8() <= MAX_NOTE_BYTES;
        let note = note
            .char_indices()
            .take_while(fits)
            .map(|it| it.1)
            .collect();
        let _ = self.queue.try_send((kind, reason.to_owned(), note));
    }

    /// Logs a warning, and writes it as an Event.
    pub fn warn(&self, reason: &str, note: &str) {
        tracing::warn!(target: "evenkeel::operator::events", "{note}");
        self.write("Warning", reason, note);
    }

    /// Like [`warn`](Self::warn), for a problem that repeats as long as it lasts.
    pub fn warn_rarely(&self, reason: &'static str, note: &str) {
        let mut reported_at = lock(&self.reported_at);
        let last = reported_at.get(reason);
        if last.is_none_or(|at| at.elapsed() >= REPEAT_INTERVAL) {
            reported_at.insert(reason, Instant::now());
            self.warn(reason, note);
        }
    }
}
