//! The operator, which runs one fleet for each `Fleet` object in a cluster.
//!
//! It is the engine of each fleet: it passes on the spec and the workers' reports, and publishes
//! the status. The core makes all decisions about a Fleet's workers, in its controller and in
//! [`evenkeel_core::operator`].
//!
//! This crate serves the `evenkeel` command, and is not a stable API.

mod budget;
mod clean_up;
mod client;
mod crd;
mod credentials;
mod drains;
mod dry_run;
mod events;
mod finalizer;
mod fleet_thread;
mod fleets;
mod gates;
mod history;
mod hooks;
mod incidents;
mod installation;
mod lanes;
mod leader;
mod leader_label;
mod machine;
mod metrics;
mod pod_env;
mod pod_schema;
mod pods;
mod probe;
mod prober;
mod publisher;
mod record;
mod release;
mod resource;
mod runner;
mod running;
mod settings;
mod shared_watch;
mod starting;
mod status;
mod tls;
mod token_key;
mod validate;
mod webhook;
mod wording;
mod worker_api;
mod workload;
mod writes;

pub use client::{FleetClient, FleetClientError};
pub use crd::definition;
pub use release::{Progress, Release};
pub use settings::{GROUP, spec_from_file};
pub use tls::Tls;
pub use validate::{is_fleet, validate, warnings};
pub use workload::{adapt_template, takeover_warnings};

use self::{
    fleet_thread::FleetThread, installation::Installation, lanes::Lanes, leader::Leader,
    starting::StartingSlots, webhook::Webhook, worker_api::Registry,
};
use evenkeel_core::{Span, Time};
use evenkeel_kube::{
    KubeCluster,
    shared::{SharedConnection, Term, objects::Objects},
};
use std::{
    pin::pin,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    net::TcpListener,
    runtime::Handle,
    sync::watch,
    time::{Instant, sleep, timeout},
};

/// How long writes in flight may take at shutdown before the leader Lease is released.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the webhook still answers at shutdown, until its Service no longer has this endpoint. A
/// refused connection would abort `kubectl drain`.
const WEBHOOK_LINGER: Duration = Duration::from_secs(5);

/// Options of the operator.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// Whether to run the Fleets of all other namespaces, instead of those in the operator's own.
    pub all_namespaces: bool,
    /// The URL at which workers reach the operator's listener.
    pub url: Option<String>,
    /// The operator's own pod, if it is to have the label `evenkeel.dev/leader` while it leads.
    pub pod: Option<String>,
    /// Whether every Fleet gets a budget that blocks all evictions. The webhook takes precedence.
    pub standing_budgets: bool,
    /// How long the tasks of any worker may delay its eviction.
    pub max_eviction_timeout: Option<Span>,
    /// The memory that the operator may use, in bytes. Defaults to the limit of its container.
    pub memory_limit: Option<u64>,
    /// Called with the namespace and the name of a Fleet that is gone, so that its metrics can be
    /// removed. The `metrics` facade has no way to do that.
    pub on_fleet_removed: Option<fn(&str, &str)>,
}

/// Why the operator has stopped.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OperatorError {
    /// The operator could not start.
    #[error("{0}")]
    Setup(String),
    /// Another operator has taken over.
    #[error("lost the leader Lease; the workers keep running")]
    LostLeadership,
}

/// The state that the runners of all Fleets share.
struct Context {
    connection: Arc<SharedConnection>,
    /// The runtime of the [`FleetThread`].
    runtime: Handle,
    options: Options,
    /// The namespace of the leader Lease and of the token key.
    namespace: String,
    token_key: String,
    term: Term,
    registry: Arc<Registry>,
    /// The CA with which workers verify an `https` URL.
    ca: Option<watch::Receiver<String>>,
    starting: StartingSlots,
    budget: Mutex<budget::Budget>,
    drains: drains::Watches,
    webhook: Option<Arc<Webhook>>,
    workloads: workload::Workloads,
    lanes: Lanes,
    installation: Arc<Installation>,
    /// When the operator has started, also in milliseconds since the Unix epoch.
    started_at: (Instant, Time),
}

impl Context {
    /// Returns whether the Fleets of a namespace must not run, because their pods could use a
    /// cluster-wide operator's service account and its token key.
    fn is_forbidden_namespace(&self, namespace: &str) -> bool {
        self.options.all_namespaces && namespace == self.namespace
    }

    /// Returns the time for the operator's decisions about workers. It follows the wall clock, but
    /// does not jump with it.
    fn now(&self) -> Time {
        let elapsed = self.started_at.0.elapsed().as_millis();
        (self.started_at.1).after(Span(elapsed.try_into().unwrap_or(u64::MAX)))
    }

    /// Returns the URL at which a Fleet's workers report.
    fn url_of(&self, (namespace, name): &resource::Key) -> Option<String> {
        let url = self.options.url.as_ref()?;
        Some(format!("{url}/fleets/{namespace}/{name}"))
    }
}

/// Returns the milliseconds since the Unix epoch.
fn wall_time() -> Time {
    Time(
        jiff::Timestamp::now()
            .as_millisecond()
            .try_into()
            .unwrap_or(0),
    )
}

/// Deletes the disruption budgets of the Fleets in the namespace of `cluster`, or in all namespaces,
/// and lets their pods go with their Fleets. That is needed after an uninstall without the chart.
///
/// # Errors
/// Fails if a request does.
pub async fn clean_up(cluster: KubeCluster, all_namespaces: bool) -> Result<(), OperatorError> {
    let scope = (!all_namespaces).then(|| cluster.namespace().to_owned());
    let objects = Objects::new(Arc::new(cluster));
    let result = clean_up::run(&objects, scope.as_deref()).await;
    result.map_err(|error| OperatorError::Setup(format!("cannot clean up: {error}")))
}

/// Runs the operator in the namespace of `cluster` until `stop` resolves. Workers report to
/// `listener` or `tls`, and the API server asks `webhook_listener` about their evictions. They keep
/// running however the operator ends.
///
/// # Errors
/// Fails if the Fleets or the token key cannot be read at startup, or if leadership is lost.
pub async fn run(
    cluster: KubeCluster,
    listener: Option<TcpListener>,
    tls: Option<Tls>,
    webhook_listener: Option<TcpListener>,
    options: Options,
    stop: impl Future<Output = ()>,
) -> Result<(), OperatorError> {
    let mut leader = Leader::new(&cluster);
    let namespace = cluster.namespace().to_owned();
    let cluster = Arc::new(cluster);
    let scope = (!options.all_namespaces).then(|| namespace.clone());
    let (objects, mut stop) = (Objects::new(cluster.clone()), pin!(stop));
    let thread = FleetThread::start();
    let thread =
        thread.map_err(|error| OperatorError::Setup(format!("cannot start a thread: {error}")))?;
    let setup = async {
        fleets::check_access(&objects, scope.as_deref()).await?;
        let token_key = token_key::load(&objects, &namespace).await?;
        let installation = Arc::new(Installation::find(&objects, scope.as_deref()).await);
        let webhook = match &webhook_listener {
            Some(listener) => Some(Arc::new(
                Webhook::new(cluster.clone(), listener, installation.clone()).await?,
            )),
            None => None,
        };
        let cluster = cluster.clone();
        let requests = thread
            .runtime
            .spawn(async move { cluster.reconnect().await });
        let requests = requests.await.map_err(|error| error.to_string())?;
        let requests = requests.map_err(|error| error.to_string())?;
        Ok::<_, String>((token_key, installation, webhook, requests))
    };
    let (token_key, installation, webhook, requests) = tokio::select! {
        result = setup => result.map_err(OperatorError::Setup)?,
        () = &mut stop => return Ok(()),
    };
    let requests = Arc::new(requests);
    let connection = SharedConnection::split(&cluster, requests.clone(), options.all_namespaces);
    let memory_limit = options.memory_limit.or_else(budget::container_limit);
    let budget = budget::Budget::new(memory_limit.filter(|_| options.all_namespaces));
    let context = Arc::new(Context {
        budget: Mutex::new(budget),
        connection: connection.clone(),
        runtime: thread.runtime.clone(),
        options,
        namespace,
        token_key,
        term: leader.term(),
        registry: Arc::new(Registry::new(leader.term())),
        ca: tls.as_ref().and_then(Tls::ca),
        starting: StartingSlots::new(),
        drains: drains::Watches::new(),
        webhook: webhook.clone(),
        workloads: workload::Workloads::new(),
        lanes: Lanes::new(&requests),
        installation,
        started_at: (Instant::now(), wall_time()),
    });
    let server = listener.map(|listener| worker_api::serve(listener, context.registry.clone()));
    let server = server.map(|server| thread.runtime.spawn(server));
    let tls_server = tls.map(|tls| thread.runtime.spawn(tls.serve(context.registry.clone())));
    let webhook_server = webhook.clone().zip(webhook_listener);
    let webhook_server = webhook_server.map(|(it, listener)| tokio::spawn(it.serve(listener)));
    let register_webhook = async {
        match &webhook {
            Some(webhook) => webhook.register().await,
            None => std::future::pending().await,
        }
    };
    let label_own_pod = async {
        match &context.options.pod {
            Some(pod) => leader_label::hold(&objects, &context.namespace, pod).await,
            None => std::future::pending().await,
        }
    };
    let lead = async {
        leader.acquire().await;
        tokio::select! {
            () = label_own_pod => {}
            () = register_webhook => {}
            () = leader.hold() => {}
            () = context.drains.run(&objects, scope.as_deref()) => {}
            () = context.workloads.run(&objects, scope.as_deref()) => {}
            () = fleets::run(context.clone(), &objects, scope.as_deref()) => {}
        }
    };
    // Holding the future keeps the fleets alive until the term has ended. They then can't release
    // their Leases, which a standalone driver could take while the operator restarts.
    let mut lead = Box::pin(lead);
    let result = tokio::select! {
        () = &mut lead => Err(OperatorError::LostLeadership),
        () = context.installation.follow(&objects) => Ok(()),
        () = stop => Ok(()),
    };
    context.term.end();
    drop(lead);
    if let Some(server) = server {
        server.abort();
    }
    if let Some(server) = tls_server {
        server.abort();
    }
    let _ = timeout(FLUSH_TIMEOUT, connection.flush_writes()).await;
    leader.release().await;
    if let Some(server) = webhook_server {
        if result.is_ok() {
            sleep(WEBHOOK_LINGER).await;
        }
        server.abort();
    }
    result
}
