//! Implements [`Cluster`] for any [`Backend`].

use super::{
    Backend, Error, JobState, Launch, Options, pods,
    shared::Shared,
    storage::{MemoryStorage, Storage},
    support,
};
use async_trait::async_trait;
use evenkeel_api::waits::{LONGEST, PendingReason};
use evenkeel_core::{
    Config, Group, Revision,
    observed::{self, Listing, Outcome, WatchEnd, WatchEvent},
};
use evenkeel_port::{
    Cluster, Inspect, JobErrors, Lease, LeaseError, LeaseRequest, ListParams, Request, Unsupported,
    util::lock,
};
use evenkeel_store::{SharedStore, StoreClient};
use futures::{
    FutureExt as _, StreamExt as _,
    stream::{self, BoxStream},
};
use std::{collections::BTreeMap, fmt, io, path::Path, sync::Arc, time::Duration};

/// A [`Cluster`] that runs one fleet's executors as the jobs of a [`Backend`].
///
/// It polls the back end from the fleet's first list until it is dropped. It resolves starts with
/// an unknown outcome, stops duplicate jobs, repeats failed stops, and hides deleted jobs that the
/// back end still lists.
pub struct BackendCluster {
    shared: Arc<Shared>,
    /// Serves lists and watches from the pods that the tracker keeps.
    client: StoreClient,
}

impl BackendCluster {
    /// Wraps `backend` for the fleet `fleet`.
    ///
    /// The directory `state_dir` holds the fleet's Lease and the records of its jobs, and is
    /// created if needed. Each fleet needs its own, and all of its drivers must use the same one.
    ///
    /// # Errors
    /// The options are invalid, or the directory cannot be written or belongs to another fleet.
    pub fn open(
        backend: impl Backend,
        fleet: &str,
        state_dir: impl AsRef<Path>,
        options: Options,
    ) -> io::Result<Self> {
        let invalid = |message| io::Error::new(io::ErrorKind::InvalidInput, message);
        options.validate().map_err(invalid)?;
        let state_dir = state_dir.as_ref();
        let storage = Storage::open(state_dir, fleet).map_err(|error| {
            let message = format!("state directory {}: {error}", state_dir.display());
            io::Error::new(error.kind(), message)
        })?;
        Ok(Self::new(Box::new(backend), fleet, storage, options))
    }

    /// Like [`open`](Self::open), without any I/O.
    #[doc(hidden)]
    pub fn in_memory(
        backend: impl Backend,
        fleet: &str,
        storage: MemoryStorage,
        options: Options,
    ) -> Self {
        Self::new(Box::new(backend), fleet, Storage::Memory(storage), options)
    }

    fn new(backend: Box<dyn Backend>, fleet: &str, storage: Storage, options: Options) -> Self {
        let store = Arc::new(SharedStore::default());
        Self {
            client: StoreClient::new(&store, fleet).with_view(pods::view),
            shared: Arc::new(Shared::new(backend, fleet, options, store, storage)),
        }
    }
}

impl Drop for BackendCluster {
    fn drop(&mut self) {
        self.shared.abort_tasks();
    }
}

impl fmt::Debug for BackendCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BackendCluster")
            .field("fleet", &self.shared.fleet)
            .field("options", &self.shared.options)
            .finish_non_exhaustive()
    }
}

#[async_trait]
impl Cluster for BackendCluster {
    fn fleet(&self) -> &str {
        &self.shared.fleet
    }

    fn check_support(
        &self,
        config: &Config,
        pods: &mut dyn Iterator<Item = (Group, String)>,
    ) -> Result<(), Unsupported> {
        support::check_config(config, &self.shared.options).map_err(Unsupported::new)?;
        for (group, manifest) in pods {
            Launch::from_manifest(&manifest, self.shared.backend.features())
                .map_err(|reason| Unsupported::new(format!("group {group}: {reason}")))?;
        }
        Ok(())
    }

    async fn list(
        &self,
        options: ListParams,
        timeout: Duration,
    ) -> Result<Listing, observed::Error> {
        let result = self.shared.complete_list(options.all, timeout).await;
        result.map_err(|error| error.observed())?;
        self.client.list(options, timeout).await
    }

    /// The watch ends when a poll fails, because it would otherwise claim that nothing has changed.
    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        let failed = |error: Error| WatchEnd::Failed(error.observed());
        self.shared.start_tasks();
        if let Some(error) = self.shared.poll_failure().now_or_never() {
            return Err(failed(error));
        }
        let events = self.client.watch(from).await?;
        let open = Some((events, Arc::clone(&self.shared)));
        let events = stream::unfold(open, move |open| async move {
            let (mut events, shared) = open?;
            let event = tokio::select! {
                biased;
                event = events.next() => event?,
                error = shared.poll_failure() => WatchEvent::Ended(failed(error)),
            };
            let is_open = !matches!(event, WatchEvent::Ended(_));
            Some((event, is_open.then_some((events, shared))))
        });
        Ok(events.boxed())
    }

    async fn submit(&self, request: Request) -> Outcome {
        let shared = &self.shared;
        let response = match request {
            Request::Create { manifest, .. } => shared.create(&manifest).await,
            Request::Delete {
                name,
                uid,
                revision,
            } => shared.delete(&name, uid.as_ref(), revision).await,
            // Only a config change at run time causes this. A refusal would be retried forever.
            Request::MarkFinished { name, uid } => shared.delete(&name, Some(&uid), None).await,
            Request::Resize { .. } | Request::CreateClaim { .. } | Request::DeleteClaim { .. } => {
                Err(Error::invalid("claims and resizing are not supported on a back end").outcome())
            }
            _ => Err(Request::unsupported()),
        };
        response.unwrap_or_else(|outcome| outcome)
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        self.shared.lease(request).await
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

impl Inspect for BackendCluster {
    /// The reason is not part of the pod, because each change would fail a conditional delete.
    fn waits_for(&self, pod: &str) -> Option<PendingReason> {
        let tracker = self.shared.tracker();
        let (_, job) = tracker.pod(pod)?;
        let state = match job.state {
            JobState::Queued => "queued",
            JobState::Starting => "starting",
            JobState::Ended(super::End::StartFailed) => "cannot start",
            JobState::Running | JobState::Ended(_) | JobState::Unknown => return None,
        };
        let says = format!("{state}: {}", job.message.as_ref()?);
        Some(PendingReason {
            unscheduled: job.state == JobState::Queued,
            says: says.chars().take(LONGEST).collect(),
        })
    }

    fn job_errors(&self) -> Option<JobErrors> {
        let is_any_stop_failing = self.shared.tracker().stops.is_any_failing();
        Some(lock(&self.shared.reports).current(is_any_stop_failing))
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        self.shared.calls()
    }
}
