//! The operator's listener. It serves the work reports of many fleets, each under its own path, and
//! none of the other routes of the control API, which can start arbitrary pods.

use super::{
    Certificate, connections::LimitedListener, peer::Peer, problem::Problem, slots::Client,
    tls::TlsListener, work,
};
use crate::{Handle, kube::shared::Term, lock::lock, token::ExecutorTokens};
use async_trait::async_trait;
use axum::{
    Router,
    extract::{ConnectInfo, Path, State},
    http::{HeaderMap, HeaderValue, StatusCode, Uri, header},
    middleware::map_response,
    response::Response,
    routing::{get, post},
};
use evenkeel_core::ExecutorId;
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    io,
    sync::{Arc, Mutex, Weak},
    time::Duration,
};
use tokio::{
    net::TcpListener,
    sync::Semaphore,
    time::{Instant, sleep, sleep_until, timeout},
};

/// Maximum number of reports of one fleet that are processed at a time. It keeps a flood from one
/// fleet's workers from taking the connection slots and the CPU time of all others.
const MAX_REPORTS_PER_FLEET: usize = 8;
/// How long a report waits for its turn before it is refused.
const MAX_QUEUE_TIME: Duration = Duration::from_secs(2);
/// The average interval below which one worker's reports are delayed. Refusing them instead would
/// only make a looping worker send more.
const MIN_REPORT_INTERVAL: Duration = Duration::from_millis(20);
/// How much unused time a worker may save up for a burst of reports.
const BURST: Duration = Duration::from_secs(1);

/// How long a refused report shows in the Fleet's status.
const REFUSAL_LIFETIME: Duration = Duration::from_secs(60);
const REFUSED_METRIC: &str = "evenkeel_refused_reports_total";

/// The result of comparing a token with the one that a worker's pod was created with.
pub(crate) enum Verdict {
    Valid,
    Invalid,
    NoSuchWorker,
    Unavailable,
}

/// The steps of a report that need the worker's pod.
#[async_trait]
pub(crate) trait ReportHooks: Send + Sync {
    /// Checks a token that was not derived from the current key.
    async fn verify(&self, handle: &Handle, id: ExecutorId, token: &[u8]) -> Verdict;

    /// Records on the pod that its worker has reported, if the worker has to wait for that. Returns
    /// whether it has done so.
    async fn record_first_report(&self, handle: &Handle, id: ExecutorId) -> bool;
}

/// The receiver of one fleet's reports.
pub(crate) struct Endpoint {
    handle: Handle,
    tokens: ExecutorTokens,
    hooks: Arc<dyn ReportHooks>,
    reports: Semaphore,
    /// The latest worker whose report was refused for its token, and when.
    refused: Mutex<Option<(ExecutorId, Instant)>>,
    /// The executors that have reported, each with the time from which its next report is served.
    reporters: Mutex<BTreeMap<ExecutorId, Instant>>,
}

impl Endpoint {
    /// Creates an endpoint that accepts the executor tokens that are derived from `key`.
    pub fn new(handle: Handle, key: &str, hooks: Arc<dyn ReportHooks>) -> Arc<Self> {
        Arc::new(Self {
            tokens: ExecutorTokens::new(handle.fleet(), key),
            handle,
            reports: Semaphore::new(MAX_REPORTS_PER_FLEET),
            hooks,
            refused: Mutex::default(),
            reporters: Mutex::default(),
        })
    }

    /// Returns the executors that have reported, and forgets those for which `exists` is false.
    pub fn reporters(&self, exists: impl Fn(&ExecutorId) -> bool) -> BTreeSet<ExecutorId> {
        let mut reporters = lock(&self.reporters);
        reporters.retain(|id, _| exists(id));
        reporters.keys().copied().collect()
    }

    /// Records that `executor` has reported, and waits until its rate limit allows the report.
    /// Returns `false` if that would take too long.
    async fn admit(&self, executor: ExecutorId) -> bool {
        let now = Instant::now();
        let turn = {
            let mut reporters = lock(&self.reporters);
            let earliest = now.checked_sub(BURST).unwrap_or(now);
            let next = reporters.entry(executor).or_insert(earliest);
            let turn = Some(earliest.max(*next)).filter(|turn| *turn <= now + MAX_QUEUE_TIME);
            turn.inspect(|turn| *next = *turn + MIN_REPORT_INTERVAL)
        };
        match turn {
            Some(turn) if turn <= now => {}
            Some(turn) => sleep_until(turn).await,
            None => sleep(MAX_QUEUE_TIME).await,
        }
        turn.is_some()
    }

    /// Returns a worker whose report was recently refused.
    pub fn refused(&self) -> Option<ExecutorId> {
        let refused = lock(&self.refused).filter(|(_, at)| at.elapsed() < REFUSAL_LIFETIME);
        refused.map(|(id, _)| id)
    }

    /// Returns the worker that sent a report about the executor `id`, in a fleet of `namespace`.
    async fn authenticate(
        &self,
        namespace: &str,
        id: &str,
        headers: &HeaderMap,
    ) -> Result<ExecutorId, Problem> {
        let value = headers.get(header::AUTHORIZATION);
        let value = value.and_then(|value| value.as_bytes().split_at_checked(7));
        let value = value.filter(|(scheme, _)| scheme.eq_ignore_ascii_case(b"Bearer "));
        let token = value.map_or(&[][..], |(_, token)| token);
        if let Some(executor) = self.tokens.verify(token) {
            return Ok(executor);
        }
        if let Ok(id) = id.parse() {
            match self.hooks.verify(&self.handle, id, token).await {
                Verdict::Valid => return Ok(id),
                Verdict::Unavailable => {
                    return Err(unavailable("the token cannot be verified now"));
                }
                Verdict::Invalid => self.record_refusal(namespace, id),
                Verdict::NoSuchWorker => {}
            }
        }
        let reason =
            "missing or invalid token: send `Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN`";
        Err(Problem::new(StatusCode::UNAUTHORIZED, reason))
    }

    fn record_refusal(&self, namespace: &str, id: ExecutorId) {
        let (namespace, name) = (namespace.to_owned(), self.handle.fleet().to_string());
        if self.refused().is_none() {
            tracing::warn!(%namespace, %name, "refused a report for worker {id}: its token is invalid");
        }
        *lock(&self.refused) = Some((id, Instant::now()));
        metrics::describe_counter!(REFUSED_METRIC, "Reports that were refused for their token");
        metrics::counter!(REFUSED_METRIC, "namespace" => namespace, "fleet" => name).increment(1);
    }
}

/// The running fleets, by namespace and name.
pub(crate) struct Registry {
    endpoints: Mutex<HashMap<(String, String), Weak<Endpoint>>>,
    /// `/readyz` succeeds only during the leader's term.
    term: Term,
}

impl Registry {
    pub fn new(term: Term) -> Self {
        let endpoints = Mutex::default();
        Self { endpoints, term }
    }

    /// Serves `endpoint` until it is dropped.
    pub fn insert(&self, namespace: &str, name: &str, endpoint: &Arc<Endpoint>) {
        let mut endpoints = lock(&self.endpoints);
        endpoints.retain(|_, endpoint| endpoint.strong_count() > 0);
        let key = (namespace.to_owned(), name.to_owned());
        endpoints.insert(key, Arc::downgrade(endpoint));
    }
}

pub(crate) async fn serve(listener: TcpListener, registry: Arc<Registry>) -> io::Result<()> {
    let service = router(registry).into_make_service_with_connect_info::<Peer>();
    axum::serve(LimitedListener::new(listener), service).await
}

pub(crate) async fn serve_tls(
    listener: TcpListener,
    certificate: Arc<Mutex<Certificate>>,
    registry: Arc<Registry>,
) -> io::Result<()> {
    let listener = TlsListener {
        listener,
        certificate,
    };
    let service = router(registry).into_make_service_with_connect_info::<Peer>();
    axum::serve(LimitedListener::new(listener), service).await
}

fn router(registry: Arc<Registry>) -> Router {
    let ready = async |State(registry): State<Arc<Registry>>| match registry.term.is_active() {
        true => Ok("ok\n"),
        false => Err(unavailable("waiting for the leader Lease")),
    };
    let route = "/fleets/{namespace}/{name}/v1/executors/{id}/work";
    Router::new()
        .route(route, post(report))
        .route("/healthz", get(async || "ok\n"))
        .route("/readyz", get(ready))
        .fallback(async || Problem::not_found("the operator serves only the reports of workers"))
        .layer(map_response(close_connection))
        .with_state(registry)
}

/// Ends the connection after each response, so that the number of workers is not limited by the
/// number of open connections.
async fn close_connection(mut response: Response) -> Response {
    let close = HeaderValue::from_static("close");
    response.headers_mut().insert(header::CONNECTION, close);
    response
}

fn unavailable(reason: &str) -> Problem {
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, reason)
}

async fn report(
    State(registry): State<Arc<Registry>>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    Path((namespace, name, id)): Path<(String, String, String)>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<&'static str, Problem> {
    peer.slot.mark_requested();
    let endpoint = lock(&registry.endpoints)
        .get(&(namespace.clone(), name))
        .cloned();
    let endpoint = endpoint.as_ref().and_then(Weak::upgrade);
    let endpoint = endpoint.ok_or_else(|| unavailable("this operator is not running the Fleet"))?;
    let executor = endpoint.authenticate(&namespace, &id, &headers).await?;
    if id != executor.to_string() {
        let reason = format!("the token of executor {executor} only allows its own reports");
        return Err(Problem::new(StatusCode::FORBIDDEN, reason));
    }
    let overloaded = || unavailable("too many reports are in progress; try again later");
    if !endpoint.admit(executor).await {
        return Err(overloaded());
    }
    let permit = timeout(MAX_QUEUE_TIME, endpoint.reports.acquire()).await;
    let _permit = permit.map_err(|_| overloaded())?;
    let active = peer.slot.begin_request(Client::Executor(executor));
    let _active = active.ok_or_else(overloaded)?;
    let (handle, query) = (&endpoint.handle, uri.query().unwrap_or_default());
    let reply = work::reply(handle, executor, query).await?;
    if reply == "wait" && endpoint.hooks.record_first_report(handle, executor).await {
        return work::reply(handle, executor, query).await;
    }
    Ok(reply)
}

#[cfg(all(test, feature = "fake"))]
mod tests {
    use super::*;
    use crate::{
        Fleet,
        fake::{FakeCluster, World, WorldConfig},
    };
    use futures::future::join_all;

    struct NoPods;

    #[async_trait]
    impl ReportHooks for NoPods {
        async fn verify(&self, _: &Handle, _: ExecutorId, _: &[u8]) -> Verdict {
            Verdict::NoSuchWorker
        }

        async fn record_first_report(&self, _: &Handle, _: ExecutorId) -> bool {
            false
        }
    }

    impl Endpoint {
        pub(crate) fn without_hooks(handle: Handle) -> Arc<Self> {
            Self::new(handle, "key", Arc::new(NoPods))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn flood_delays_only_its_own_worker() {
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), "f");
        let fleet = Fleet::builder("f").start(Arc::new(cluster));
        let endpoint = Endpoint::without_hooks(fleet.expect("fleet starts").handle.clone());
        let [flooder, other] = ["1-1", "1-2"].map(|id| id.parse::<ExecutorId>().expect("an id"));
        let began = Instant::now();
        let admit = async |id| endpoint.admit(id).await.then(|| began.elapsed());
        let mut delays = join_all([flooder; 200].into_iter().chain([other]).map(admit)).await;
        assert_eq!(delays.pop(), Some(Some(Duration::ZERO)));
        assert_eq!(delays[50], Some(Duration::ZERO));
        assert_eq!(delays[100], Some(Duration::from_secs(1)));
        assert_eq!(delays[151], None);
    }
}
