//! The operator's listener. It serves the work reports of many fleets, each under its own path, and
//! none of the other routes of the control API, which can start arbitrary pods.

use super::pod_env;
use async_trait::async_trait;
use axum::{
    Router,
    extract::{ConnectInfo, Path, State},
    http::{HeaderMap, HeaderValue, StatusCode, Uri, header},
    middleware::map_response,
    response::Response,
    routing::{get, post},
};
use evenkeel_core::{
    ExecutorId, Snapshot,
    observed::{Load, Reporter, Source, WorkReport},
    work::{WorkReply, WorkState},
};
use evenkeel_http::{
    Certificate, connections::LimitedListener, peer::Peer, problem::Problem, slots::Client,
    tls::TlsListener, work,
};
use evenkeel_kube::shared::Term;
use evenkeel_port::util::lock;
use evenkeel_runtime::{Handle, token::ExecutorTokens};
use serde::Deserialize;
use std::{
    collections::{BTreeMap, HashMap},
    io,
    net::IpAddr,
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
const INVALID_TOKEN: &str = "its token is invalid";
const WRONG_ADDRESS: &str = "the request does not come from the pod's address, as behind a proxy or \
    a service mesh; set spec.workerIdentity to Secret, and replace the pods";
const POD_IS_READ_ONLY: &str = "the server refuses updates of the pod, without which its worker gets \
    no task; see the Event PodUpdateFailed";
/// The header with which a process names itself, if its container has several that report.
const NAME_HEADER: &str = "evenkeel-process";
/// The header with the number of a worker's tasks. Older operators would refuse a query parameter.
const TASKS_HEADER: &str = "evenkeel-tasks";

/// Whether a reporter has been recorded on its pod just now.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Recorded {
    Yes,
    No,
    Refused,
}

/// The result of comparing a token with the one that a worker's pod was created with.
pub(crate) enum Verdict {
    Valid,
    Invalid,
    /// The token is valid only from the address of its pod.
    WrongAddress,
    NoSuchWorker,
    Unavailable,
}

/// The steps of a report that need the worker's pod.
#[async_trait]
pub(crate) trait ReportHooks: Send + Sync {
    /// Checks a token that was not derived from the current key.
    async fn verify(
        &self,
        handle: &Handle,
        id: ExecutorId,
        token: &[u8],
        peer: Option<IpAddr>,
    ) -> Verdict;

    /// Passes on a report that the controller has answered.
    fn on_report(&self, snapshot: &Snapshot, report: WorkReport, reply: WorkReply);

    /// Records on the pod that `reporter` or its worker has reported, if the reply has to wait for
    /// that.
    async fn record(&self, handle: &Handle, id: ExecutorId, reporter: Option<Reporter>)
    -> Recorded;
}

/// The receiver of one fleet's reports.
pub(crate) struct Endpoint {
    handle: Handle,
    tokens: ExecutorTokens,
    hooks: Arc<dyn ReportHooks>,
    reports: Semaphore,
    /// The latest worker whose report was refused for its token, why, and when.
    refused: Mutex<Option<(ExecutorId, &'static str, Instant)>>,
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

    /// Forgets the executors for which `exists` is false.
    pub fn retain(&self, exists: impl Fn(&ExecutorId) -> bool) {
        lock(&self.reporters).retain(|id, _| exists(id));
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

    /// Returns a worker whose report was recently refused, and why.
    pub fn refused(&self) -> Option<(ExecutorId, &'static str)> {
        let refused = lock(&self.refused).filter(|(.., at)| at.elapsed() < REFUSAL_LIFETIME);
        refused.map(|(id, cause, _)| (id, cause))
    }

    /// Returns the worker that sent a report about the executor `id`, in a fleet of `namespace`.
    async fn authenticate(
        &self,
        namespace: &str,
        id: &str,
        headers: &HeaderMap,
        peer: Option<IpAddr>,
    ) -> Result<ExecutorId, Problem> {
        let value = headers.get(header::AUTHORIZATION);
        let value = value.and_then(|value| value.as_bytes().split_at_checked(7));
        let value = value.filter(|(scheme, _)| scheme.eq_ignore_ascii_case(b"Bearer "));
        let token = value.map_or(&[][..], |(_, token)| token);
        if let Some(executor) = self.tokens.verify(token) {
            return Ok(executor);
        }
        if let Ok(id) = id.parse() {
            match self.hooks.verify(&self.handle, id, token, peer).await {
                Verdict::Valid => return Ok(id),
                Verdict::Unavailable => {
                    return Err(unavailable("the token cannot be verified now"));
                }
                Verdict::Invalid => self.record_refusal(namespace, id, INVALID_TOKEN),
                Verdict::WrongAddress => {
                    self.record_refusal(namespace, id, WRONG_ADDRESS);
                    return Err(Problem::new(StatusCode::UNAUTHORIZED, WRONG_ADDRESS));
                }
                Verdict::NoSuchWorker => {}
            }
        }
        let reason =
            "missing or invalid token: send `Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN`";
        Err(Problem::new(StatusCode::UNAUTHORIZED, reason))
    }

    fn record_refusal(&self, namespace: &str, id: ExecutorId, cause: &'static str) {
        let (namespace, name) = (namespace.to_owned(), self.handle.fleet().to_string());
        if self.refused().is_none() {
            tracing::warn!(target: "evenkeel::http::worker_api", %namespace, %name, "refused a report for worker {id}: {cause}");
        }
        *lock(&self.refused) = Some((id, cause, Instant::now()));
        count_refusals(namespace, name, 1);
    }
}

fn count_refusals(namespace: String, name: String, count: u64) {
    metrics::describe_counter!(REFUSED_METRIC, "Reports that were refused for their token");
    metrics::counter!(REFUSED_METRIC, "namespace" => namespace, "fleet" => name).increment(count);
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
        // Prometheus would miss the first refusal of a counter that appears with it.
        count_refusals(namespace.to_owned(), name.to_owned(), 0);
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
    let (fleet, work) = ("/fleets/{namespace}/{name}", "/v1/executors/{id}/work");
    let origin = "/pods/{pod}/containers/{container}";
    Router::new()
        .route(&format!("{fleet}{work}"), post(report))
        .route(&format!("{fleet}{origin}{work}"), post(report))
        .route("/healthz", get(async || "ok\n"))
        .route("/readyz", get(ready))
        .fallback(async || Problem::not_found("the operator serves only the reports of workers"))
        .layer(map_response(close_connection))
        .with_state(registry)
}

/// Ends the connection after each response, so that the number of workers is not limited by the
/// number of open connections.
pub(crate) async fn close_connection(mut response: Response) -> Response {
    let close = HeaderValue::from_static("close");
    response.headers_mut().insert(header::CONNECTION, close);
    response
}

fn unavailable(reason: &str) -> Problem {
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, reason)
}

/// The parameters in the path of a report. Pods of version 0.2.0 have no `pod` and no `container`.
#[derive(Deserialize)]
struct Origin {
    namespace: String,
    name: String,
    id: String,
    pod: Option<String>,
    container: Option<String>,
}

impl Origin {
    fn source(&self, headers: &HeaderMap) -> Source {
        let name = headers.get(NAME_HEADER).filter(|name| !name.is_empty());
        let name = name.map(|name| String::from_utf8_lossy(name.as_bytes()));
        let reporter = |container: &String| Reporter::new(container, name.as_deref());
        self.container
            .as_ref()
            .map(reporter)
            .map_or(Source::Pod, Source::Reporter)
    }
}

fn load(headers: &HeaderMap) -> Result<Option<Load>, Problem> {
    let parse = |value: &HeaderValue| {
        let tasks = value.to_str().ok().and_then(|it| it.trim().parse().ok());
        let reason = "the header Evenkeel-Tasks must be a whole number";
        tasks.ok_or_else(|| Problem::new(StatusCode::BAD_REQUEST, reason))
    };
    let value = headers.get(TASKS_HEADER).filter(|it| !it.is_empty());
    Ok(value.map(parse).transpose()?.map(Load::of_tasks))
}

async fn report(
    State(registry): State<Arc<Registry>>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    Path(origin): Path<Origin>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<&'static str, Problem> {
    peer.slot.mark_requested();
    let pod = pod_env::parse_origin(origin.pod.as_deref().unwrap_or_default());
    if (origin.id.parse()).is_ok_and(|id| pod.is_copy((&origin.namespace, &origin.name), id)) {
        return Ok("continue");
    }
    let key = (origin.namespace.clone(), origin.name.clone());
    let endpoint = lock(&registry.endpoints).get(&key).and_then(Weak::upgrade);
    let endpoint = endpoint.ok_or_else(|| unavailable("this operator is not running the Fleet"))?;
    let executor = endpoint.authenticate(&origin.namespace, &origin.id, &headers, peer.ip());
    let executor = executor.await?;
    if origin.id != executor.to_string() {
        let reason = format!("the token of executor {executor} only allows its own reports");
        return Err(Problem::new(StatusCode::FORBIDDEN, reason));
    }
    let overloaded = || unavailable("too many reports are in progress; try again later");
    if !endpoint.admit(executor).await {
        return Err(overloaded());
    }
    let permit = timeout(MAX_QUEUE_TIME, endpoint.reports.acquire()).await;
    let permit = permit.map_err(|_| overloaded())?;
    let active = peer.slot.begin_request(Client::Executor(executor));
    let _active = active.ok_or_else(overloaded)?;
    let report = work::parse_query(executor, uri.query().unwrap_or_default())?;
    let report = report.with_source(origin.source(&headers));
    let (handle, report) = (&endpoint.handle, report.with_load(load(&headers)?));
    let snapshot = handle.snapshot().await?;
    // The reply `wait` would keep a new worker from its tasks for as long as this lasts.
    if !snapshot.is_acting() {
        return Err(unavailable("this operator does not hold the Fleet's Lease"));
    }
    if pod.is_namesake(&snapshot, executor) {
        return Ok("wait");
    }
    let reply = work::reply(handle, report).await?;
    let decision = match reply {
        "continue" => WorkReply::Continue,
        "stop" => WorkReply::Stop,
        _ => WorkReply::Wait,
    };
    endpoint.hooks.on_report(&snapshot, report, decision);
    drop(snapshot);
    // A slow write must not keep the other workers from reporting.
    drop(permit);
    let reporter = report.source.reporter();
    let recorded = match reply {
        "wait" => endpoint.hooks.record(handle, executor, reporter).await,
        _ => Recorded::No,
    };
    if recorded == Recorded::Refused {
        *lock(&endpoint.refused) = Some((executor, POD_IS_READ_ONLY, Instant::now()));
    }
    // A named process must ask again, which shows that it still runs.
    let must_ask = reporter.is_some_and(Reporter::is_named) && report.state != WorkState::Drained;
    match recorded == Recorded::Yes && !must_ask {
        true => work::reply(handle, report).await,
        false => Ok(reply),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_fake::{FakeCluster, World, WorldConfig};
    use evenkeel_runtime::Fleet;
    use futures::future::join_all;

    struct NoPods;

    #[async_trait]
    impl ReportHooks for NoPods {
        async fn verify(&self, _: &Handle, _: ExecutorId, _: &[u8], _: Option<IpAddr>) -> Verdict {
            Verdict::NoSuchWorker
        }

        fn on_report(&self, _: &Snapshot, _: WorkReport, _: WorkReply) {}

        async fn record(&self, _: &Handle, _: ExecutorId, _: Option<Reporter>) -> Recorded {
            Recorded::No
        }
    }

    #[tokio::test(start_paused = true)]
    async fn flood_delays_only_its_own_worker() {
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), "f");
        let fleet = Fleet::builder("f").start(Arc::new(cluster));
        let handle = fleet.expect("fleet starts").handle.clone();
        let endpoint = Endpoint::new(handle, "key", Arc::new(NoPods));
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
