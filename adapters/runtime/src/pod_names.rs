//! Names pods by a prefix and their executor's number (GROW-3).
//!
//! The core and the rest of the runtime know a pod only by its default name,
//! `<fleet>-exec-<incarnation>-<sequence>`. [`NumberedPods`] translates between that name and the
//! pod's actual name at the port. An executor's number is stored in the Lease before it is used, so
//! the actual name is also deterministic and never reused.

use super::lease::numbers::Numbers;
use async_trait::async_trait;
use evenkeel_api::{labels, waits::PendingReason};
use evenkeel_core::{
    ExecutorId, Name, Revision, Uid,
    input::Failure,
    observed::{Error, Listing, Outcome, PodView, WatchEnd, WatchEvent},
};
use evenkeel_port::{
    AvoidedNodes, Cluster, Inspect, ListParams, LogError, LogParams, LogText, PodFilter, Request,
    Wrapper,
    template::modify_manifest,
    util::{inspect, lock},
};
use futures_util::stream::{BoxStream, StreamExt as _};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};

/// The translation between default and actual pod names.
struct PodNames {
    fleet: Name,
    prefix: String,
    numbers: Numbers,
    /// The actual name of each observed pod. The numbering alone is not enough: it is unknown until
    /// the Lease is acquired, and an earlier driver may have used default names.
    observed: Mutex<BTreeMap<ExecutorId, Name>>,
}

impl PodNames {
    fn numbered(&self, executor: ExecutorId) -> Option<Name> {
        let number = self.numbers.number_of(executor)?;
        Some(format!("{}{number}", self.prefix).into())
    }

    fn number_in(&self, actual: &str) -> Option<u32> {
        actual.strip_prefix(&self.prefix)?.parse().ok()
    }

    fn executor_in(&self, default: &str) -> Option<ExecutorId> {
        let id = default.strip_prefix(&*self.fleet)?.strip_prefix("-exec-")?;
        id.parse().ok()
    }

    /// Returns the actual name of the pod with the given default name.
    fn actual(&self, default: &str) -> Name {
        let actual = self.executor_in(default).and_then(|executor| {
            let observed = lock(&self.observed).get(&executor).cloned();
            observed.or_else(|| self.numbered(executor))
        });
        actual.unwrap_or_else(|| default.into())
    }

    /// Translates the name of a pod whose labels are missing or unreadable.
    fn translate_name(&self, name: &mut Name) {
        let observed = lock(&self.observed);
        let executor = observed.iter().find(|(_, actual)| **actual == *name);
        let executor = executor.map(|(executor, _)| *executor).or_else(|| {
            let executor = self.numbers.executor(self.number_in(name)?)?;
            (!observed.contains_key(&executor)).then_some(executor)
        });
        if let Some(executor) = executor {
            *name = executor.pod_name(&self.fleet);
        }
    }

    /// Gives an executor's pod its default name. Any other pod, such as a copy with the same labels,
    /// keeps its name, and the core treats it as malformed (SEE-1).
    fn translate(&self, pod: &mut PodView) {
        let label = pod.labels.executor.as_deref();
        let Some(executor) = label.and_then(|id| id.parse::<ExecutorId>().ok()) else {
            return self.translate_name(&mut pod.name);
        };
        if self.is_pod_of(executor, &pod.name) {
            let actual = std::mem::replace(&mut pod.name, executor.pod_name(&self.fleet));
            lock(&self.observed).insert(executor, actual);
        }
    }

    fn is_pod_of(&self, executor: ExecutorId, actual: &str) -> bool {
        let is_default = || *executor.pod_name(&self.fleet) == *actual;
        let expected = self.numbered(executor);
        match (lock(&self.observed).get(&executor), expected) {
            (_, Some(expected)) if *expected == *actual => true,
            (Some(observed), _) => **observed == *actual,
            (None, Some(_)) => is_default(),
            (None, None) => is_default() || self.number_in(actual).is_some(),
        }
    }

    fn translate_listing(&self, mut listing: Listing) -> Listing {
        for pod in &mut listing.pods {
            self.translate(pod);
        }
        for name in &mut listing.undecodable {
            self.translate_name(name);
        }
        let names = listing.pods.iter().map(|pod| &pod.name);
        let names = names.chain(&listing.undecodable);
        let listed: BTreeSet<_> = names.filter_map(|name| self.executor_in(name)).collect();
        lock(&self.observed).retain(|executor, _| listed.contains(executor));
        listing
    }

    fn translate_event(&self, mut event: WatchEvent) -> WatchEvent {
        match &mut event {
            WatchEvent::Seen(pod) => self.translate(pod),
            WatchEvent::Left(pod) => {
                self.translate(pod);
                if let (Some(_), Some(executor)) = (pod.deleting, self.executor_in(&pod.name)) {
                    lock(&self.observed).remove(&executor);
                }
            }
            WatchEvent::Undecodable(name) => self.translate_name(name),
            _ => {}
        }
        event
    }
}

/// Returns a filter for the fleet's pods that are not malformed (SEE-1).
pub(super) fn executor_pods(fleet: Name, numbered: Option<&NumberedPods>) -> Arc<PodFilter> {
    let names = numbered.map(|it| it.names.clone());
    Arc::new(move |pod| {
        let label = |key| pod.labels.get(key).filter(|value| !value.is_empty());
        let executor = label(labels::GROUP).and(label(labels::EXECUTOR));
        let executor = executor.and_then(|id| id.parse::<ExecutorId>().ok());
        executor.is_some_and(|executor| match &names {
            Some(names) => names.is_pod_of(executor, &pod.name),
            None => *executor.pod_name(&fleet) == *pod.name,
        })
    })
}

/// A cluster whose pods are named `<prefix><number>`, presented with default pod names.
pub(super) struct NumberedPods {
    cluster: Arc<dyn Cluster>,
    names: Arc<PodNames>,
}

impl NumberedPods {
    pub fn new(cluster: Arc<dyn Cluster>, prefix: String, numbers: Numbers) -> Self {
        // Keep the numbering after the fleet ends, so that no name is reused.
        numbers.mark_in_use();
        let names = Arc::new(PodNames {
            fleet: cluster.fleet().into(),
            prefix,
            numbers,
            observed: Mutex::default(),
        });
        Self { cluster, names }
    }
}

#[async_trait]
impl Wrapper for NumberedPods {
    fn inner(&self) -> &dyn Cluster {
        &*self.cluster
    }

    async fn list(&self, options: ListParams, timeout: Duration) -> Result<Listing, Error> {
        let listing = self.cluster.list(options, timeout).await?;
        Ok(self.names.translate_listing(listing))
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        let (events, names) = (self.cluster.watch(from).await?, self.names.clone());
        Ok(events
            .map(move |event| names.translate_event(event))
            .boxed())
    }

    async fn submit(&self, mut request: Request) -> Outcome {
        if let Request::CreateSecret { owners, .. } = &mut request {
            (owners.iter_mut()).for_each(|(name, _)| *name = self.names.actual(name));
        }
        let Some(name) = request.pod_name_mut() else {
            return self.cluster.submit(request).await;
        };
        let actual = self.names.actual(name);
        let default = std::mem::replace(name, actual.clone());
        if let Request::Create { manifest, .. } = &mut request {
            *manifest = modify_manifest(std::mem::take(manifest), |pod| {
                pod["metadata"]["name"] = (*actual).into();
            });
        }
        let mut outcome = self.cluster.submit(request).await;
        if let Outcome::Exists(Some(pod)) = &mut outcome {
            // The pod has the requested name. Its labels tell the core whether it is the executor's.
            pod.name = default;
        }
        outcome
    }

    async fn prepare(&self, mut request: Request, avoid: &AvoidedNodes) -> Request {
        let Some(name) = request.pod_name_mut() else {
            return self.cluster.prepare(request, avoid).await;
        };
        let default = std::mem::replace(name, self.names.actual(name));
        let mut request = self.cluster.prepare(request, avoid).await;
        // `submit` expects the default name.
        if let Some(name) = request.pod_name_mut() {
            *name = default;
        }
        request
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

#[async_trait]
#[deny(clippy::missing_trait_methods)]
impl Inspect for NumberedPods {
    fn waits_for(&self, pod: &str) -> Option<PendingReason> {
        inspect(self.inner()).waits_for(&self.names.actual(pod))
    }

    async fn reason_from_events(
        &self,
        pod: &str,
        uid: &Uid,
    ) -> Result<Option<PendingReason>, Failure> {
        let pod = self.names.actual(pod);
        inspect(self.inner()).reason_from_events(&pod, uid).await
    }

    fn zone_of(&self, node: &str) -> Option<String> {
        inspect(self.inner()).zone_of(node)
    }

    fn lease_blocker(&self) -> Option<String> {
        inspect(self.inner()).lease_blocker()
    }

    fn job_errors(&self) -> Option<evenkeel_port::JobErrors> {
        inspect(self.inner()).job_errors()
    }

    async fn log(&self, pod: &str, options: LogParams) -> Result<LogText, LogError> {
        inspect(self.inner())
            .log(&self.names.actual(pod), options)
            .await
    }

    async fn log_tail(&self, pod: &str) -> Option<String> {
        inspect(self.inner())
            .log_tail(&self.names.actual(pod))
            .await
    }

    fn discarded_files(&self, pod: &str) -> Vec<String> {
        inspect(self.inner()).discarded_files(&self.names.actual(pod))
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        inspect(self.inner()).calls()
    }
}

/// Gives the pods of `listing` their default names, as a driver with this prefix sees them before it
/// acquires the Lease.
#[must_use]
pub fn with_default_pod_names(listing: Listing, fleet: &str, prefix: &str) -> Listing {
    let names = PodNames {
        fleet: fleet.into(),
        prefix: prefix.to_owned(),
        numbers: Numbers::default(),
        observed: Mutex::default(),
    };
    names.translate_listing(listing)
}
