//! One fleet's view of a [`SharedConnection`].

use super::{SharedConnection, Term, fleet_lease};
use crate::KubeCluster;
use async_trait::async_trait;
use evenkeel_api::{labels, waits::PendingReason};
use evenkeel_core::{
    ExecutorId, Revision, Uid,
    input::Failure,
    observed::{Error, Listing, Outcome, Refusal, WatchEnd, WatchEvent},
};
use evenkeel_port::{
    AvoidedNodes, Cluster, ClusterInfo, Inspect, Lease, LeaseError, LeaseRequest, ListParams,
    LogError, LogParams, LogText, Request, util::lock,
};
use futures::{FutureExt as _, future::BoxFuture, stream::BoxStream};
use serde_json::Value;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::time::timeout;

/// How long a write waits for its turn. It is below the request timeout, so that a write that
/// was never sent is reported as refused instead of unclear.
const MAX_QUEUE_TIME: Duration = Duration::from_secs(20);

/// Creates a pod from a manifest.
pub type SendCreate<'a> = &'a (dyn Fn(String) -> BoxFuture<'a, Outcome> + Sync);

/// The operator's steps around a fleet's requests.
#[async_trait]
pub trait Hooks: Send + Sync {
    /// Completes the manifest, and passes it to `send`.
    async fn create(&self, id: ExecutorId, pod: Value, send: SendCreate<'_>) -> Outcome;

    /// Runs `send`, which creates the Secret of a pod, unless the pod needs none.
    async fn create_secret(&self, send: BoxFuture<'_, Outcome>) -> Outcome;

    /// Returns whether the fleet's Lease may be created.
    fn may_create_lease(&self) -> bool;

    /// Sees the Lease in each response, or that it does not exist, before the runtime does.
    async fn on_lease(&self, lease: Option<&mut Lease>);
}

/// A [`Cluster`] for one fleet that uses the shared watch and the shared request limits.
pub struct SharedCluster {
    shared: Arc<SharedConnection>,
    direct: Arc<KubeCluster>,
    /// The leader's term, outside which nothing is written.
    term: Option<Term>,
    hooks: Option<Arc<dyn Hooks>>,
}

impl SharedCluster {
    pub(super) fn new(shared: Arc<SharedConnection>, direct: KubeCluster) -> Self {
        Self {
            shared,
            direct: Arc::new(direct),
            term: None,
            hooks: None,
        }
    }

    /// Allows writes only during `term`, and passes the requests through `hooks`.
    pub fn during(mut self, term: Term, hooks: Arc<dyn Hooks>) -> Self {
        (self.term, self.hooks) = (Some(term), Some(hooks));
        self
    }

    /// Returns the client that sends the fleet's own requests.
    pub fn direct(&self) -> Arc<KubeCluster> {
        self.direct.clone()
    }

    fn may_write(&self) -> bool {
        self.term.as_ref().is_none_or(Term::is_active)
    }

    /// Runs `write` when it is its turn, unless the leader's term has ended by then.
    async fn in_turn(&self, write: impl Future<Output = Outcome>) -> Outcome {
        match timeout(MAX_QUEUE_TIME, self.shared.writes.acquire()).await {
            Ok(_permit) if self.may_write() => write.await,
            _ => Outcome::Refused(Refusal::TooLate),
        }
    }
}

impl KubeCluster {
    /// Sets the labels that the fleet's Lease, Events and other objects get, apart from its pods.
    #[doc(hidden)]
    pub fn set_object_labels(&self, labels: &BTreeMap<String, String>) {
        let mut known = lock(&self.lease.labels);
        if *known != *labels {
            known.clone_from(labels);
        }
    }

    /// Returns those labels, with Evenkeel's own.
    #[doc(hidden)]
    pub fn object_labels(&self) -> BTreeMap<String, String> {
        self.lease.all_labels()
    }

    /// Returns the server's message if it has refused the latest write of the fleet's Lease.
    #[doc(hidden)]
    pub fn lease_refusal(&self) -> Option<String> {
        lock(&self.lease.refusal).clone()
    }
}

#[async_trait]
impl Cluster for SharedCluster {
    fn fleet(&self) -> &str {
        self.direct.fleet()
    }

    async fn list(&self, options: ListParams, timeout: Duration) -> Result<Listing, Error> {
        // A list must be fresh (SEE-5), so it is never served from the shared watch.
        let _permit = self.shared.lists.acquire().await;
        self.direct.list(options, timeout).await
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        self.shared.pods.subscribe(&self.direct, from).await
    }

    async fn submit(&self, request: Request) -> Outcome {
        // Secrets have their own limit, so that a webhook that hangs for them delays no other write.
        if let (Some(hooks), Request::CreateSecret { .. }) = (&self.hooks, &request) {
            let send = async {
                match self.may_write() {
                    true => self.direct.submit(request).await,
                    false => Outcome::Refused(Refusal::TooLate),
                }
            };
            return hooks.create_secret(send.boxed()).await;
        }
        let (Some(hooks), Request::Create { name, manifest }) = (&self.hooks, &request) else {
            return self.in_turn(self.direct.submit(request)).await;
        };
        let pod: Value = serde_json::from_str(manifest).unwrap_or_default();
        let id = pod["metadata"]["labels"][labels::EXECUTOR].as_str();
        let Some(id) = id.and_then(|id| id.parse().ok()) else {
            return Outcome::Refused(Refusal::Invalid("the pod has no executor label".into()));
        };
        let name = name.clone();
        drop(request);
        let send = |manifest| {
            let name = name.clone();
            self.in_turn(self.direct.submit(Request::Create { name, manifest }))
                .boxed()
        };
        hooks.create(id, pod, &send).await
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        match self.term.as_ref().zip(self.hooks.as_deref()) {
            Some(leader) => {
                fleet_lease::execute(&self.direct, leader, &self.shared.lease_requests, request)
                    .await
            }
            None => self.direct.lease(request).await,
        }
    }

    fn info(&self) -> ClusterInfo {
        self.direct.info()
    }

    async fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        let karpenter = &self.shared.base.karpenter;
        self.direct.prepare_with(request, avoid, karpenter).await
    }

    fn set_samples(&self, samples: evenkeel_port::admission::Samples) {
        self.direct.set_samples(samples);
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

#[async_trait]
impl Inspect for SharedCluster {
    fn waits_for(&self, pod: &str) -> Option<PendingReason> {
        self.direct.waits_for(pod)
    }

    async fn reason_from_events(
        &self,
        pod: &str,
        uid: &Uid,
    ) -> Result<Option<PendingReason>, Failure> {
        let _permit = self.shared.event_reads.acquire().await;
        self.direct.reason_from_events(pod, uid).await
    }

    fn zone_of(&self, node: &str) -> Option<String> {
        self.direct.zone_of(node)
    }

    async fn log(&self, pod: &str, options: LogParams) -> Result<LogText, LogError> {
        self.direct.log(pod, options).await
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        self.direct.calls()
    }
}
