//! The Kubernetes adapter. It uses kube-rs only as an HTTP client; the core decides when to watch,
//! retry and wait. `evenkeel::kube` has an example.

mod check;
mod client_manager;
mod config;
mod create;
mod dry_run;
pub mod events;
mod gzip;
mod karpenter;
mod lease;
mod lifetime;
mod log;
mod owner;
mod owner_repair;
mod permissions;
mod plugin;
mod pod_events;
mod prepare;
mod proxy;
mod secret;
mod service_accounts;
pub mod shared;
mod transport;
mod version;
mod watch;

pub use config::{ConnectError, KubeOptions};
pub use dry_run::Verdict;
#[doc(no_inline)]
pub use kube::Client;
pub use owner::{OwnerError, driver_pod};
pub use version::missing_features;

use self::{
    client_manager::ClientManager,
    config::LoadedConfig,
    karpenter::KarpenterDetector,
    lease::LeaseObject,
    transport::{RequestError, Transport, TransportError, encode},
};
use async_trait::async_trait;
use evenkeel_api::{
    answer::{self, Write},
    claim::Claim,
    decode,
    items::Items,
    labels,
    lines::TooLong,
    owner::Owner,
    pod::OwnerReference,
    quantity::binary,
    stored,
    waits::{Known, PendingReason},
};
use evenkeel_core::{
    Name, Revision, Uid,
    fleet::{self, DriverPod, OwnerSupport},
    input::Failure,
    observed::{Error, Listing, Outcome, Refusal, WatchEnd, WatchEvent},
};
use evenkeel_port::{
    AvoidedNodes, Cluster, ClusterInfo, Inspect, Lease, LeaseError, LeaseRequest, ListParams,
    LogError, LogParams, LogText, Ownership, PodFilter, Request,
    admission::{Admission, Samples},
    lease_file::LeaseFile,
    util::lock,
};
use futures::stream::BoxStream;
use http::Method;
use jiff::Timestamp;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    io,
    path::PathBuf,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

/// Number of objects per page of a list. Matches client-go's default.
const PAGE_SIZE: u32 = 500;
/// Content types for whole objects, and for patches that merge lists by key.
const JSON: &str = "application/json";
const STRATEGIC_MERGE_PATCH: &str = "application/strategic-merge-patch+json";
/// Timeout for [`KubeCluster::probe`].
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// A client for one fleet in one namespace of a Kubernetes cluster.
///
/// It requires these permissions in that namespace:
///
/// - `list`, `watch`, `create`, `get`, `delete` and `patch` on `pods`.
/// - `get`, `create`, `update` and `delete` on `leases.coordination.k8s.io`, unless the Lease is
///   [in a file](Self::with_lease_file) and the executors do not expire.
/// - `get`, `create`, `patch` and `delete` on `jobs.batch`, to let the executors of a killed driver
///   expire (LIVE-3). A driver in a pod starts without these, as does one with an explicit owner.
/// - `create` on `secrets`, if the executors get tokens.
/// - `list`, `create`, `get` and `delete` on `persistentvolumeclaims`, if a group uses claims
///   (CLAIM), and `patch` to restore their owner (LIVE-3).
/// - `patch` on `pods/resize`, if a group is resized (SIZE).
/// - `get` on `pods/log`, to read executors' logs.
/// - `list` on `events.events.k8s.io`, to explain stuck pods whose status gives no reason,
///   unless that is [turned off](Self::without_pod_events).
/// - `list` on `resourcequotas`, to report by how much a quota is too small for a fleet that cannot
///   start.
///
/// To write Events about the fleet, use a `Reporter`.
pub struct KubeCluster {
    fleet: Name,
    namespace: String,
    /// The API server's address, for use in messages.
    server: String,
    pods_path: String,
    claims_path: String,
    transport: Arc<Transport>,
    lease: LeaseObject,
    /// The file that replaces `lease`, if any.
    lease_file: Option<LeaseFile>,
    driver_pod: tokio::sync::OnceCell<Option<DriverPod>>,
    reads_pod_events: bool,
    strict_fields: bool,
    delete_grace_period: Option<Duration>,
    /// Pending reasons and node zones, collected from the pods seen so far.
    pod_cache: Arc<Mutex<Known>>,
    karpenter: KarpenterDetector,
    /// Claims that were stored with changed labels, and whose delete has not succeeded yet.
    altered_claims: Mutex<BTreeMap<Name, create::AlteredClaim>>,
    /// Whether the last list included claims, which shows that the fleet uses them.
    lists_claims: AtomicBool,
}

// The cells only cache a response, so a panic cannot leave them inconsistent.
impl std::panic::RefUnwindSafe for KubeCluster {}

impl KubeCluster {
    /// Wraps an existing [`Client`], which must be from version 5 of the crate `kube`.
    ///
    /// Disable the client's retries (`Config::default_retry`), or creates may be repeated without
    /// the controller's knowledge. Unlike with [`connect`](Self::connect), the client is not
    /// rebuilt when its credentials are rejected or its connections die; the caller must handle
    /// that.
    #[must_use]
    pub fn from_client(client: kube::Client, namespace: &str, fleet: &str) -> Self {
        let server = "the API server".to_owned();
        Self::new(
            Transport::new(Arc::new(ClientManager::from_client(client))),
            server,
            namespace,
            fleet,
        )
    }

    /// Creates a client for the cluster that kubectl would use. This sends no request; use
    /// [`probe`](Self::probe) to check the connection.
    ///
    /// # Process-wide effects
    /// Installs `ring` as the process-wide default rustls crypto provider, unless a default is
    /// already installed. To use a different provider, install it before calling this.
    ///
    /// # Errors
    /// Fails if no config is found, the config is invalid, or credentials cannot be obtained.
    pub async fn connect(options: &KubeOptions, fleet: &str) -> Result<Self, ConnectError> {
        let loaded = LoadedConfig::load(options).await?;
        let server = config::address(&loaded.config);
        let namespace = loaded.config.default_namespace.clone();
        let transport = Transport::new(Arc::new(ClientManager::from_config(loaded).await?));
        Ok(Self::new(transport, server, &namespace, fleet))
    }

    /// Returns a client for another fleet in the same cluster and namespace. The clients share a
    /// connection pool, so additional fleets do not each need their own.
    #[must_use]
    pub fn for_fleet(&self, fleet: &str) -> Self {
        let server = self.server.clone();
        Self::new(self.transport.shared(), server, &self.namespace, fleet)
    }

    /// Returns a client with its own connections, whose tasks run on the current runtime.
    #[doc(hidden)]
    pub async fn reconnect(&self) -> Result<Self, ConnectError> {
        let (transport, server) = (self.transport.reconnect().await?, self.server.clone());
        Ok(Self::new(transport, server, &self.namespace, &self.fleet))
    }

    fn new(transport: Transport, server: String, namespace: &str, fleet: &str) -> Self {
        Self {
            fleet: fleet.into(),
            namespace: namespace.into(),
            server,
            pods_path: format!("/api/v1/namespaces/{}/pods", encode(namespace)),
            claims_path: format!(
                "/api/v1/namespaces/{}/persistentvolumeclaims",
                encode(namespace)
            ),
            transport: Arc::new(transport),
            lease: LeaseObject::new(namespace, fleet),
            lease_file: None,
            driver_pod: Default::default(),
            reads_pod_events: true,
            strict_fields: true,
            delete_grace_period: None,
            pod_cache: Arc::default(),
            karpenter: KarpenterDetector::default(),
            altered_claims: Mutex::default(),
            lists_claims: AtomicBool::new(false),
        }
    }

    /// Stores the fleet's Lease in the file at `path` instead of the cluster, so that no permission
    /// for Leases is needed (LIVE-1).
    ///
    /// The file excludes only drivers that use the same file. Use it only if no other driver can run
    /// this fleet, for example because the fleet's name is generated for one run of an application.
    #[must_use]
    pub fn with_lease_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.lease_file = Some(LeaseFile::new(path.into(), &self.namespace, &self.fleet));
        self
    }

    /// Creates the directory of the [lease file](Self::with_lease_file), if one is set, and checks
    /// that the file is usable. Call this at startup; otherwise the fleet keeps retrying.
    ///
    /// # Errors
    /// Fails if the directory is not writable, or the file holds anything but this fleet's Lease.
    pub fn check_lease_file(&self) -> io::Result<()> {
        self.lease_file.as_ref().map_or(Ok(()), LeaseFile::check)
    }

    /// Never reads Events to explain stuck pods, so that no permission for them is needed.
    #[must_use]
    pub fn without_pod_events(mut self) -> Self {
        self.reads_pod_events = false;
        self
    }

    /// Sets whether the server rejects objects with unknown fields (the default), or drops those
    /// fields.
    #[must_use]
    pub fn with_strict_fields(mut self, strict: bool) -> Self {
        self.strict_fields = strict;
        self
    }

    /// Deletes pods with this grace period instead of their own, which still applies to evictions.
    /// The period is rounded down to seconds, but is at least one second.
    #[must_use]
    pub fn with_delete_grace_period(mut self, period: Duration) -> Self {
        self.delete_grace_period = Some(period);
        self
    }

    /// Returns the fleet's namespace.
    #[must_use]
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// Returns the server's version, waiting at most 10 seconds. Call this at startup to detect a
    /// misconfigured connection early.
    ///
    /// # Errors
    /// Fails if the server is unreachable, times out, rejects the credentials, or is not a
    /// Kubernetes API server.
    pub async fn probe(&self) -> Result<String, ConnectError> {
        let timed_out = |_| ConnectError::TimedOut {
            server: self.server.clone(),
            seconds: PROBE_TIMEOUT.as_secs(),
        };
        let read = tokio::time::timeout(PROBE_TIMEOUT, self.transport.read("get", "/version"));
        let (body, _) = read
            .await
            .map_err(timed_out)?
            .map_err(|error| match error {
                RequestError::Transport(error) => self.transport_error(&error),
                RequestError::Refused(refused) => self.status_error(refused.code),
            })?;
        let version: Value = serde_json::from_slice(&body).unwrap_or_default();
        let version = version["gitVersion"].as_str().map(str::to_owned);
        version.ok_or_else(|| self.status_error(200))
    }

    /// Converts an unexpected status code into an error: either the credentials were rejected, or
    /// the server is not an API server.
    fn status_error(&self, code: u16) -> ConnectError {
        let server = self.server.clone();
        match code {
            401 => ConnectError::Unauthorized { server },
            code => ConnectError::NotKubernetes { server, code },
        }
    }

    /// Resolves `owner` to the owner reference for the executors' pods (LIVE-3). Returns `None` for
    /// `owner: none`.
    ///
    /// # Errors
    /// Fails if the owner does not exist or cannot be read.
    pub async fn resolve_owner(&self, owner: &Owner) -> Result<Option<OwnerReference>, OwnerError> {
        owner::resolve(&self.transport, &self.namespace, owner).await
    }

    /// Returns an owner reference to the pod that this process runs in. Returns `None` outside a
    /// pod. A fleet needs no call of this, because it finds its pod by default.
    ///
    /// # Errors
    /// Fails in the same cases as [`resolve_owner`](Self::resolve_owner).
    pub async fn own_pod(&self) -> Result<Option<OwnerReference>, OwnerError> {
        match driver_pod() {
            Some(_) => self.resolve_owner(&Owner::Driver).await,
            None => Ok(None),
        }
    }

    fn transport_error(&self, error: &TransportError) -> ConnectError {
        match error {
            TransportError::NotSent(Failure::Unauthorized) => ConnectError::Credentials,
            TransportError::NotSent(_) | TransportError::Lost => ConnectError::Unreachable {
                server: self.server.clone(),
                why: self.transport.last_error(),
            },
            TransportError::TooLong => ConnectError::Unreachable {
                server: self.server.clone(),
                why: TransportError::TOO_LONG.to_owned(),
            },
        }
    }

    /// Creates an object in `collection`.
    async fn create(&self, collection: &str, manifest: String) -> Outcome {
        self.write(Write::Create, &self.create_path(collection), manifest)
            .await
    }

    /// Returns the request path for creating an object in `collection`.
    fn create_path(&self, collection: &str) -> String {
        let validation = if self.strict_fields { "Strict" } else { "Warn" };
        format!("{collection}?fieldValidation={validation}&fieldManager=evenkeel")
    }

    fn pod_path(&self, name: &str) -> String {
        format!("{}/{}", self.pods_path, encode(name))
    }

    fn claim_path(&self, name: &str) -> String {
        format!("{}/{}", self.claims_path, encode(name))
    }

    /// Applies a JSON merge patch to the object at `path`.
    async fn patch(&self, path: &str, patch: &Value) -> Outcome {
        let path = format!("{path}?fieldManager=evenkeel");
        self.write(Write::Patch, &path, patch.to_string()).await
    }

    /// Sends one write and classifies its outcome.
    async fn write(&self, write: Write, path: &str, body: String) -> Outcome {
        let (verb, method, content_type) = match write {
            Write::Create => ("create", Method::POST, JSON),
            Write::Delete => ("delete", Method::DELETE, JSON),
            Write::Patch => ("patch", Method::PATCH, "application/merge-patch+json"),
            Write::Resize => ("patch", Method::PATCH, STRATEGIC_MERGE_PATCH),
        };
        let content = Some((content_type, body.into_bytes()));
        match self.transport.write(verb, method, path, content).await {
            Ok(body) => decode::done(&body),
            Err(error) => failed_write_outcome(write, error),
        }
    }

    /// Deletes a claim only if it still belongs to this fleet. Another client may have reused the
    /// name, or removed the fleet's labels to preserve the data.
    async fn delete_claim(&self, path: &str) -> Outcome {
        let read = tokio::time::timeout(PRE_WRITE_READ_TIMEOUT, self.transport.read("get", path));
        let claim = match read.await {
            Ok(Ok((claim, _))) => serde_json::from_slice::<Claim>(&claim),
            Ok(Err(error)) => return failed_write_outcome(Write::Delete, error),
            Err(_) => return Outcome::Refused(Refusal::TooLate),
        };
        match claim {
            Ok(claim) if claim.is_of(&self.fleet) => {
                let uid = Uid::from(&*claim.metadata.uid);
                let options = cascading_delete_options(uid, None);
                self.write(Write::Delete, path, options).await
            }
            Ok(_) => Outcome::Absent,
            Err(_) => Outcome::Unclear(Failure::Undecodable.into()),
        }
    }

    /// Reads all pages of a list, passing each item to `on_item` as it arrives. `page_timeout`
    /// applies to each page. Returns the list's revision, which must be the same on every page.
    async fn list_pages(
        &self,
        collection: &str,
        selector: &str,
        page_timeout: Duration,
        mut on_item: impl FnMut(&[u8], Timestamp),
    ) -> Result<Revision, Failure> {
        let first = format!(
            "{collection}?labelSelector={}&limit={PAGE_SIZE}",
            encode(selector)
        );
        let (mut path, mut revision) = (first.clone(), None);
        loop {
            let page =
                tokio::time::timeout(page_timeout, self.read_page(&path, &mut on_item)).await;
            let page = match page {
                Ok(Ok(items)) => decode::page(items.rest())?,
                Ok(Err(error)) => return Err(error.failure_after_retry_delay().await),
                Err(_) => return Err(Failure::TimedOut),
            };
            // Pages with different revisions do not form a consistent list (SEE-2).
            if *revision.get_or_insert(page.revision) != page.revision {
                return Err(Failure::Expired);
            }
            match page.next {
                Some(token) => path = format!("{first}&continue={}", encode(&token)),
                None => return Ok(page.revision),
            }
        }
    }

    async fn read_page(
        &self,
        path: &str,
        on_item: &mut impl FnMut(&[u8], Timestamp),
    ) -> Result<Items, RequestError> {
        let mut response = self.transport.open_list(path).await?;
        let mut items = Items::default();
        while let Some(chunk) = response.chunk().await.map_err(RequestError::Transport)? {
            let pushed = items.push(&chunk, &mut |item| on_item(item, response.clock.now()));
            pushed.map_err(|TooLong| RequestError::Transport(TransportError::TooLong))?;
        }
        Ok(items)
    }
}

#[async_trait]
impl Cluster for KubeCluster {
    fn fleet(&self) -> &str {
        &self.fleet
    }

    async fn list(&self, options: ListParams, page_timeout: Duration) -> Result<Listing, Error> {
        let fleet = &*self.fleet;
        let (mut claims, mut undecodable) = (Vec::new(), Vec::new());
        let mut listing = Listing::new(Revision(std::num::NonZeroU64::MIN), Vec::new());
        let selector = labels::selector(fleet, options.all);
        listing.revision = self
            .list_pages(&self.pods_path, &selector, page_timeout, |item, now| {
                match decode::listed_pod(item, fleet, now, &mut lock(&self.pod_cache)) {
                    Ok((view, owners)) => listing.push_pod(view, &owners),
                    Err(name) => undecodable.push(name),
                }
            })
            .await?;
        let listed = listing.pods.iter().map(|pod| &*pod.name);
        lock(&self.pod_cache).keep(listed);
        self.lists_claims.store(options.claims, Ordering::Relaxed);
        if options.claims {
            let selector = labels::selector(fleet, true);
            self.list_pages(&self.claims_path, &selector, page_timeout, |item, now| {
                if let Some(claim) = stored::metadata(item) {
                    lock(&self.pod_cache).see_owners(&claim);
                }
                match decode::claim(item, now) {
                    Ok(view) => claims.push(view),
                    Err(name) => undecodable.push(name),
                }
            })
            .await?;
        }
        (listing.claims, listing.undecodable) = (claims, undecodable);
        Ok(listing)
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        let path = format!(
            "{}?watch=1&allowWatchBookmarks=true&resourceVersion={from}&labelSelector={}&timeoutSeconds={}",
            self.pods_path,
            encode(&labels::selector(&self.fleet, false)),
            watch::timeout_s(),
        );
        let error = |error: TransportError| WatchEnd::Failed(error.failure().into());
        let response = self.transport.send("watch", Method::GET, &path, None).await;
        let response = response.map_err(error)?;
        if !response.is_success() {
            return Err(decode::gone(&response.into_refusal().await.map_err(error)?));
        }
        Ok(watch::events(
            response,
            self.fleet.clone(),
            self.pod_cache.clone(),
        ))
    }

    async fn submit(&self, request: Request) -> Outcome {
        match request {
            Request::Create { name, manifest } => self.create_pod(&name, &manifest).await,
            Request::Delete {
                name,
                uid,
                revision,
            } => {
                let options = pod_delete_options(uid, revision, self.delete_grace_period);
                self.write(Write::Delete, &self.pod_path(&name), options)
                    .await
            }
            Request::MarkFinished { name, uid } => {
                let metadata =
                    json!({"uid": uid.to_string(), "labels": {labels::FINISHED: "true"}});
                let patch = json!({"metadata": metadata});
                self.patch(&self.pod_path(&name), &patch).await
            }
            Request::Annotate {
                name,
                uid,
                annotations,
            } => {
                let metadata = json!({"uid": uid.to_string(), "annotations": annotations});
                let patch = json!({"metadata": metadata});
                self.patch(&self.pod_path(&name), &patch).await
            }
            Request::Resize {
                name,
                uid,
                container,
                request,
                limit,
            } => {
                let path = format!("{}/resize?fieldManager=evenkeel", self.pod_path(&name));
                let amount = |bytes: u64| json!({"memory": binary(bytes)});
                let resources = json!({"requests": amount(request), "limits": amount(limit)});
                let patch = json!({
                    "metadata": {"uid": uid.to_string()},
                    "spec": {"containers": [{"name": &*container, "resources": resources}]},
                });
                self.write(Write::Resize, &path, patch.to_string()).await
            }
            Request::CreateClaim { name, manifest } => self.create_claim(name, &manifest).await,
            Request::DeleteClaim { name } => self.delete_claim(&self.claim_path(&name)).await,
            Request::CreateSecret { name, owners, data } => {
                self.create_secret(&name, &owners, &data).await
            }
            _ => Request::unsupported(),
        }
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        match &self.lease_file {
            Some(file) => file.execute(request).await,
            None => self.lease.execute(&self.transport, request).await,
        }
    }

    fn info(&self) -> ClusterInfo {
        let mut info = ClusterInfo::new(format!("namespace {} of {}", self.namespace, self.server));
        info.has_secrets = true;
        info
    }

    async fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        self.prepare_with(request, avoid, &self.karpenter).await
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn ownership(&self) -> Option<&dyn Ownership> {
        Some(self)
    }

    fn set_samples(&self, samples: Samples) {
        *lock(&self.lease.samples) = samples;
    }

    fn admission(&self) -> Option<&dyn Admission> {
        Some(self)
    }
}

#[async_trait]
impl Inspect for KubeCluster {
    fn waits_for(&self, pod: &str) -> Option<PendingReason> {
        lock(&self.pod_cache).of(pod).cloned()
    }

    async fn reason_from_events(
        &self,
        pod: &str,
        uid: &Uid,
    ) -> Result<Option<PendingReason>, Failure> {
        self.read_pod_events(pod, uid).await
    }

    fn zone_of(&self, node: &str) -> Option<String> {
        lock(&self.pod_cache).zone_of(node).map(str::to_owned)
    }

    async fn log(&self, pod: &str, options: LogParams) -> Result<LogText, LogError> {
        self.read_log(pod, options).await
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        self.transport.calls()
    }
}

#[async_trait]
impl Ownership for KubeCluster {
    fn support(&self) -> OwnerSupport {
        let has_lease_object = self.lease_file.is_none();
        OwnerSupport::Timers { has_lease_object }
    }

    async fn request(&self, request: fleet::Request) -> fleet::Response {
        self.send_for_owner(request).await
    }

    fn take_ownerless(&self) -> bool {
        lock(&self.pod_cache).take_ownerless()
    }

    async fn own(&self, owner: &OwnerReference, pods: &PodFilter) -> Result<(), Failure> {
        self.repair_owners(owner, pods).await
    }

    async fn owner_now(&self, owner: &OwnerReference) -> Result<Option<OwnerReference>, Failure> {
        owner::refetch(&self.transport, &self.namespace, owner).await
    }
}

/// Timeout for a read that precedes a write. It is short so that the write cannot start when the
/// lease is about to expire (LIVE-1).
const PRE_WRITE_READ_TIMEOUT: Duration = Duration::from_secs(1);

/// Classifies a failed write as either certainly not applied or unclear.
fn failed_write_outcome(write: Write, error: RequestError) -> Outcome {
    match error {
        RequestError::Refused(refused) => answer::outcome(write, &refused),
        RequestError::Transport(TransportError::NotSent(failure)) => {
            Outcome::Refused(Refusal::NotSent(failure.into()))
        }
        RequestError::Transport(error) => Outcome::Unclear(error.failure().into()),
    }
}

/// Builds `DeleteOptions` with the given preconditions.
fn delete_options(uid: Option<Uid>, revision: Option<Revision>) -> serde_json::Value {
    let mut preconditions = json!({});
    if let Some(uid) = uid {
        preconditions["uid"] = uid.to_string().into();
    }
    if let Some(revision) = revision {
        preconditions["resourceVersion"] = revision.to_string().into();
    }
    json!({"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": preconditions})
}

/// Builds the `DeleteOptions` of an object whose dependents are deleted in the background.
fn cascading_delete_options(uid: Uid, revision: Option<Revision>) -> String {
    let mut options = delete_options(Some(uid), revision);
    options["propagationPolicy"] = "Background".into();
    options.to_string()
}

/// Builds the `DeleteOptions` of a pod. The grace period is never 0, which would remove a pod whose
/// containers still run. The propagation policy keeps its default, `Background`, because the
/// operator's webhook recognizes the garbage collector by an explicit one.
fn pod_delete_options(
    uid: Option<Uid>,
    revision: Option<Revision>,
    grace: Option<Duration>,
) -> String {
    let mut options = delete_options(uid, revision);
    if let Some(grace) = grace {
        options["gracePeriodSeconds"] = grace.as_secs().max(1).into();
    }
    options.to_string()
}
