//! The state that the requests and the polling task share, and their calls of the back end.

use super::{
    Backend, Error, Options,
    poller::PollState,
    storage::{JobKey, Storage},
    tracker::Tracker,
};
use crate::{
    lock::lock,
    port::{Lease, LeaseError, LeaseRequest},
    store::{SharedStore, Verb},
};
use evenkeel_core::config::LeaseConfig;
use futures::FutureExt as _;
use std::{
    collections::BTreeMap,
    panic::AssertUnwindSafe,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};
use tokio::time::{Instant, timeout};

pub(super) struct Shared {
    pub backend: Box<dyn Backend>,
    pub fleet: String,
    pub options: Options,
    pub polls: PollState,
    storage: Storage,
    tracker: Mutex<Tracker>,
    /// Until when this driver may act, or `None` if the fleet does not use its Lease.
    leads_until: Mutex<Option<Instant>>,
    calls: Mutex<BTreeMap<&'static str, u64>>,
}

impl Shared {
    pub fn new(
        backend: Box<dyn Backend>,
        fleet: &str,
        options: Options,
        store: Arc<SharedStore>,
        storage: Storage,
    ) -> Self {
        Self {
            backend,
            fleet: fleet.to_owned(),
            tracker: Mutex::new(Tracker::new(fleet, options.clone(), store, storage.clone())),
            options,
            polls: PollState::default(),
            storage,
            leads_until: Mutex::default(),
            calls: Mutex::default(),
        }
    }

    pub fn tracker(&self) -> MutexGuard<'_, Tracker> {
        lock(&self.tracker)
    }

    /// Counts and runs one call of the back end. A timeout or a panic becomes an unclear error.
    pub async fn call<T>(
        &self,
        verb: Verb,
        call: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        *lock(&self.calls).entry(verb.name()).or_default() += 1;
        let limit = self.options.call_timeout;
        match timeout(limit, AssertUnwindSafe(call).catch_unwind()).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => Err(Error::unclear("the back end panicked")),
            Err(_) => Err(Error::unclear(format!(
                "the back end did not respond within {limit:?}"
            ))),
        }
    }

    pub fn calls(&self) -> BTreeMap<&'static str, u64> {
        lock(&self.calls).clone()
    }

    /// Stops a deleted job, and records the result. The polling task repeats a failed stop.
    pub async fn stop(&self, key: &JobKey, id: &str) {
        let result = self.call(Verb::Delete, self.backend.stop(id)).await;
        if let Err(error) = &result {
            tracing::warn!(job = id, %error, "cannot stop a job; retrying");
        }
        self.tracker().on_stop_result(key, result);
    }

    /// Executes a request for the Lease, and notes for how long this driver holds it.
    pub async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        let (sent, is_write) = (Instant::now(), request != LeaseRequest::Get);
        lock(&self.leads_until).get_or_insert(sent);
        let lease = self.storage.lease(&self.fleet, request).await?;
        if is_write {
            let held = lease.iter().find(|lease| lease.spec.holder.is_some());
            let duration =
                Duration::from_secs(held.map_or(0, |lease| lease.spec.duration_s.into()));
            let margin = Duration::from_millis(LeaseConfig::MARGIN.0);
            *lock(&self.leads_until) = Some(sent + duration.saturating_sub(margin));
        }
        Ok(lease)
    }

    /// Returns whether this driver may change jobs (LIVE-1).
    pub fn is_leader(&self) -> bool {
        lock(&self.leads_until).is_none_or(|until| Instant::now() < until)
    }
}
