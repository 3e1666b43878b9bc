//! A watch of a namespace's pods by us, beside the program under test.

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

/// How far the watch may be behind others on a machine of two busy cores.
const MAX_LAG: Duration = Duration::from_secs(30);

/// Watches until it is dropped.
pub struct PodObserver {
    seen: Arc<Mutex<Seen>>,
    task: JoinHandle<()>,
}

#[derive(Default)]
struct Seen {
    pods: BTreeMap<String, PodState>,
    /// The uids of all that ever were there.
    created: BTreeSet<String>,
    peak_live: usize,
    min_running: usize,
}

/// How a pod is.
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
    /// Begins to watch, and returns when the first listing is there.
    pub async fn watch(client: Client, namespace: &str) -> Self {
        let api: Api<Pod> = Api::namespaced(client, namespace);
        let seen = Arc::new(Mutex::new(Seen::default()));
        let revision = list(&api, &seen).await.expect("a list");
        let task = tokio::spawn(follow(api, seen.clone(), revision));
        Self { seen, task }
    }

    /// How many pods are live now: neither finished nor being deleted.
    #[must_use]
    pub fn live(&self) -> usize {
        lock(&self.seen).live()
    }

    /// The most that ever were live at once.
    #[must_use]
    pub fn peak_live(&self) -> usize {
        lock(&self.seen).peak_live
    }

    /// Waits until so many are live, of which the program's own watch may have heard first.
    ///
    /// # Panics
    /// They are not, or more were at some moment.
    pub async fn assert_live_and_peak(&self, live: usize) {
        let what = format!("{live} are live");
        wait_until(&what, MAX_LAG, async || self.live() >= live).await;
        assert_eq!((self.peak_live(), self.live()), (live, live));
    }

    /// Waits until so many pods were made in all. The audit log has fewer where a create landed that was given up: it has an error
    /// for that one, and a conflict for its repeat.
    ///
    /// # Panics
    /// They were not, or more were.
    pub async fn assert_total_created(&self, pods: usize) {
        let created = || lock(&self.seen).created.len();
        let what = format!("{pods} pods were made");
        wait_until(&what, MAX_LAG, async || created() >= pods).await;
        assert_eq!(created(), pods);
    }

    /// How many pods are live and run now.
    #[must_use]
    pub fn running(&self) -> usize {
        lock(&self.seen).running()
    }

    /// Begins to count anew for [`min_running`](Self::min_running).
    pub fn reset_min_running(&self) {
        let mut seen = lock(&self.seen);
        seen.min_running = seen.running();
    }

    /// The fewest that were live and ran at any moment since the mark.
    #[must_use]
    pub fn min_running(&self) -> usize {
        lock(&self.seen).min_running
    }

    /// How many pods there are.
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
