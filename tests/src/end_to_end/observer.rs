//! An independent watch on a namespace's pods, separate from the program under test.

use super::wait_until;
use futures::StreamExt;
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api, Client, ResourceExt,
    api::{ListParams, WatchEvent, WatchParams},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::task::JoinHandle;

/// Maximum lag of this watch behind other watches on a busy two-core machine.
const MAX_LAG: Duration = Duration::from_secs(30);

/// Watches the pods of a namespace until it is dropped.
pub struct PodObserver {
    seen: Arc<Mutex<Seen>>,
    task: JoinHandle<()>,
}

#[derive(Default)]
struct Seen {
    pods: BTreeMap<String, PodState>,
    /// The UIDs of all pods ever observed.
    created: BTreeSet<String>,
    peak_live: usize,
    min_running: usize,
}

/// The observed state of a pod.
#[derive(Clone, Copy)]
struct PodState {
    /// Neither finished nor being deleted.
    live: bool,
    /// Live, and in phase Running.
    running: bool,
}

impl Seen {
    fn record(&mut self, pods: &[Pod]) {
        self.pods
            .extend(pods.iter().map(|pod| (pod.name_any(), PodState::of(pod))));
        self.created
            .extend(pods.iter().filter_map(ResourceExt::uid));
        self.update_extremes();
    }

    fn update_extremes(&mut self) {
        self.peak_live = self.peak_live.max(self.live());
        self.min_running = self.min_running.min(self.running());
    }

    fn live(&self) -> usize {
        self.pods.values().filter(|state| state.live).count()
    }

    fn running(&self) -> usize {
        self.pods.values().filter(|state| state.running).count()
    }
}

impl PodState {
    fn of(pod: &Pod) -> Self {
        let phase = pod
            .status
            .as_ref()
            .and_then(|status| status.phase.as_deref());
        let finished = matches!(phase, Some("Succeeded" | "Failed"));
        let live = pod.metadata.deletion_timestamp.is_none() && !finished;
        let running = live && phase == Some("Running");
        Self { live, running }
    }
}

impl PodObserver {
    /// Starts watching, and returns once the initial list has been received.
    pub async fn watch(client: Client, namespace: &str) -> Self {
        let api: Api<Pod> = Api::namespaced(client, namespace);
        let seen = Arc::new(Mutex::new(Seen::default()));
        let revision = list(&api, &seen).await.expect("a list");
        let task = tokio::spawn(follow(api, seen.clone(), revision));
        Self { seen, task }
    }

    /// Returns the number of live pods, which are neither finished nor being deleted.
    #[must_use]
    pub fn live(&self) -> usize {
        lock(&self.seen).live()
    }

    /// Returns the peak number of live pods.
    #[must_use]
    pub fn peak_live(&self) -> usize {
        lock(&self.seen).peak_live
    }

    /// Waits until `live` pods are live, since this watch may lag behind the program's own, and
    /// asserts that there were never more.
    ///
    /// # Panics
    /// Panics on timeout, or if more pods were live at any time.
    pub async fn assert_live_and_peak(&self, live: usize) {
        let what = format!("{live} pods are live");
        wait_until(&what, MAX_LAG, async || self.live() >= live).await;
        assert_eq!((self.peak_live(), self.live()), (live, live));
    }

    /// Waits until a total of `pods` pods have been created. The audit log shows fewer if an
    /// abandoned create still took effect: it logs an error for that request and a conflict for its
    /// retry.
    ///
    /// # Panics
    /// Panics on timeout, or if more pods were created.
    pub async fn assert_total_created(&self, pods: usize) {
        let created = || lock(&self.seen).created.len();
        let what = format!("{pods} pods were created");
        wait_until(&what, MAX_LAG, async || created() >= pods).await;
        assert_eq!(created(), pods);
    }

    /// Returns the number of pods that are live and running.
    #[must_use]
    pub fn running(&self) -> usize {
        lock(&self.seen).running()
    }

    /// Restarts the measurement of [`min_running`](Self::min_running).
    pub fn reset_min_running(&self) {
        let mut seen = lock(&self.seen);
        seen.min_running = seen.running();
    }

    /// Returns the lowest number of live, running pods since the last reset.
    #[must_use]
    pub fn min_running(&self) -> usize {
        lock(&self.seen).min_running
    }

    /// Returns the number of existing pods.
    #[must_use]
    pub fn pods(&self) -> usize {
        lock(&self.seen).pods.len()
    }
}

impl Drop for PodObserver {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn lock(seen: &Mutex<Seen>) -> MutexGuard<'_, Seen> {
    seen.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn list(api: &Api<Pod>, seen: &Mutex<Seen>) -> Result<String, kube::Error> {
    let pods = api.list(&ListParams::default()).await?;
    let mut seen = lock(seen);
    seen.pods.clear();
    seen.record(&pods.items);
    Ok(pods.metadata.resource_version.unwrap_or_default())
}

async fn follow(api: Api<Pod>, seen: Arc<Mutex<Seen>>, mut revision: String) {
    loop {
        if let Ok(events) = api.watch(&WatchParams::default(), &revision).await {
            let mut events = std::pin::pin!(events);
            while let Some(Ok(event)) = events.next().await {
                match event {
                    WatchEvent::Added(pod) | WatchEvent::Modified(pod) => {
                        lock(&seen).record(&[pod])
                    }
                    WatchEvent::Deleted(pod) => {
                        let mut seen = lock(&seen);
                        seen.pods.remove(&pod.name_any());
                        seen.update_extremes();
                    }
                    WatchEvent::Bookmark(_) => {}
                    WatchEvent::Error(_) => break,
                }
            }
        }
        revision = loop {
            tokio::time::sleep(Duration::from_millis(50)).await;
            if let Ok(revision) = list(&api, &seen).await {
                break revision;
            }
        };
    }
}
