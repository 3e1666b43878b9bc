//! The control API and the dashboard. Each route is listed both in `router` and in the `document`
//! module, and a test checks that they agree. `evenkeel::http` has an example.

mod api_problems;
mod auth;
pub mod connections;
mod dashboard;
mod document;
mod effect;
mod executor_ref;
mod executors;
mod fleet;
mod groups;
mod life;
mod limits;
mod log;
mod metrics_port;
mod notices;
mod past;
pub mod peer;
mod pool;
mod pool_metrics;
pub mod problem;
mod reports;
pub mod slots;
pub mod tls;
mod token_review;
mod users;
pub mod work;

/// Used by the test that checks that `openapi.json` is up to date.
#[cfg(feature = "openapi")]
pub use document::generated::document as openapi;

pub use metrics_port::serve_metrics;
pub use tls::{Certificate, CertificateError};
pub use token_review::TokenReviewer;
pub use users::PoolUser;

use evenkeel_runtime::pool::PoolStats;

use api_problems::ApiProblems;
use auth::{Auth, Tokens};
use axum::{
    Router,
    extract::{ConnectInfo, Request, connect_info::Connected},
    http::{HeaderValue, header},
    middleware::{self, Next},
    routing::{get, post, put},
    serve::{IncomingStream, Listener},
};
use connections::LimitedListener;
use evenkeel_port::util::lock;
use evenkeel_runtime::{Event, Handle};
use notices::NoticeBuffer;
use peer::Peer;
use problem::Problem;
use std::{
    fmt,
    future::pending,
    io,
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};
use tls::TlsListener;
use tokio::{
    net::TcpListener,
    sync::{mpsc, watch},
    task::JoinSet,
};
#[cfg(unix)]
use tokio::{net::UnixListener, sync::oneshot, time::sleep};

/// How long to wait for clients at shutdown.
const SHUTDOWN_GRACE: Duration = Duration::from_secs(1);
/// Maximum size of a request body in bytes. It is small because parts of a request are retained.
const MAX_BODY_BYTES: usize = 1 << 14;

/// Maximum size in bytes of a request body that may list many executors or contain a pod template.
/// No pod can be larger.
const MAX_LARGE_BODY_BYTES: usize = 3 << 19;

/// Renders the body of `/metrics`.
type Metrics = Arc<dyn Fn() -> String + Send + Sync>;

/// Options for a [`Server`].
#[derive(Clone, Default)]
pub struct Options {
    /// The bearer token that clients must present. An executor may instead present its own token
    /// (`FleetBuilder::api_token`) to report on itself. If `None`, only local processes of the
    /// server's user are allowed; other local users may only request `/healthz`, `/readyz` and
    /// `/metrics`.
    pub token: Option<String>,
    /// Renders the body of `/metrics`, typically with the exporter of the program's `metrics`
    /// recorder.
    pub metrics: Option<Metrics>,
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("token", &self.token.as_ref().map(|_| "…"))
            .finish_non_exhaustive()
    }
}

/// The reason why a [`Server`] could not be started.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ServeError {
    /// The listener's local address could not be determined.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The listener is reachable from other machines, but no token is set.
    #[error("{0} is reachable from other machines, so a token is required")]
    NoToken(SocketAddr),
    /// The token is not valid in an HTTP header.
    #[error("the token must consist of one or more visible ASCII characters")]
    BadToken,
}

/// Serves a fleet's control API until it is dropped or closed.
#[derive(Debug)]
pub struct Server {
    api: Api,
    /// The accepted tokens, if the server requires any.
    tokens: Option<Arc<Tokens>>,
    /// The certificate for new connections, if the server uses TLS.
    certificate: Option<Arc<Mutex<Certificate>>>,
    /// The task that revokes deleted service accounts, if they are accepted.
    account_checks: JoinSet<()>,
    /// The task that exports the pool's metrics. Dropping the set stops it.
    _pool_metrics: JoinSet<()>,
    hires: mpsc::Receiver<String>,
    /// Signals the listener tasks to stop.
    stop: watch::Sender<bool>,
    /// One task per listener.
    tasks: JoinSet<io::Result<()>>,
    /// One sender per Unix socket. Dropping the sender closes that socket's listener.
    #[cfg(unix)]
    local: Vec<oneshot::Sender<()>>,
}

/// State shared by all handlers.
#[derive(Clone)]
struct Api {
    handle: Handle,
    notices: Arc<NoticeBuffer>,
    pool: Arc<pool::PoolService>,
    metrics: Option<Metrics>,
    history: past::HistoryCache,
    limits: limits::Limits,
    problems: Arc<ApiProblems>,
}

impl fmt::Debug for Api {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Api")
            .field("handle", &self.handle)
            .finish_non_exhaustive()
    }
}

impl Server {
    /// Starts serving the fleet of `handle` on `listener`. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// Fails if the listener is reachable from other machines and no token is set, or if the token
    /// is invalid.
    pub fn start(
        listener: TcpListener,
        handle: Handle,
        options: Options,
    ) -> Result<Self, ServeError> {
        Self::start_tcp(listener, handle, options)
    }

    /// Like [`start`](Self::start), but serves HTTPS.
    ///
    /// # Errors
    /// Fails in the same cases as `start`.
    pub fn start_tls(
        listener: TcpListener,
        handle: Handle,
        options: Options,
        certificate: Certificate,
    ) -> Result<Self, ServeError> {
        let certificate = Arc::new(Mutex::new(certificate));
        let listener = TlsListener {
            listener,
            certificate: certificate.clone(),
        };
        let mut server = Self::start_tcp(listener, handle, options)?;
        server.certificate = Some(certificate);
        Ok(server)
    }

    fn start_tcp<L>(listener: L, handle: Handle, options: Options) -> Result<Self, ServeError>
    where
        L: Listener<Addr = SocketAddr>,
        Peer: for<'a> Connected<IncomingStream<'a, LimitedListener<L>>>,
    {
        let address = listener.local_addr()?;
        let auth = Arc::new(Auth::new(options.token, handle.fleet(), address)?);
        let mut server = Self::new(handle, NoticeBuffer::new(false), options.metrics);
        server.tokens = auth.tokens().cloned();
        server.spawn_listener(listener, auth, pending());
        Ok(server)
    }

    /// Like [`start`](Self::start), but serves on a Unix socket. Any process that can open the
    /// socket has full access and needs no token. Fewer notices are retained for clients that
    /// reconnect.
    #[cfg(unix)]
    #[must_use]
    pub fn start_local(listener: UnixListener, handle: Handle, options: Options) -> Self {
        let mut server = Self::new(handle, NoticeBuffer::new(true), options.metrics);
        server.add_local(listener);
        server
    }

    /// Also serves on the Unix socket `listener`, without requiring a token. A client that sends
    /// one of the server's tokens gets only that token's permissions.
    #[cfg(unix)]
    pub fn add_local(&mut self, listener: UnixListener) {
        let (keep_open, removed) = oneshot::channel();
        self.local.push(keep_open);
        let removed = async {
            let _ = removed.await;
            // Still accept clients that connected just before.
            sleep(SHUTDOWN_GRACE).await;
        };
        let auth = Auth::UnixSocket(self.tokens.clone());
        self.spawn_listener(listener, Arc::new(auth), removed);
    }

    /// Replaces the most recently added Unix socket, for example because its file was deleted.
    /// Requests in progress on the old socket are completed.
    #[cfg(unix)]
    pub fn replace_local(&mut self, listener: UnixListener) {
        drop(self.local.pop());
        self.add_local(listener);
    }

    fn new(handle: Handle, notices: NoticeBuffer, metrics: Option<Metrics>) -> Self {
        let (pool, hires) = pool::PoolService::new(handle.clone());
        let mut exporter = JoinSet::new();
        exporter.spawn(pool_metrics::export(handle.fleet().clone(), pool.clone()));
        Self {
            _pool_metrics: exporter,
            tokens: None,
            certificate: None,
            account_checks: JoinSet::new(),
            hires,
            api: Api {
                handle,
                pool,
                notices: Arc::new(notices),
                metrics,
                history: past::HistoryCache::default(),
                limits: limits::Limits::default(),
                problems: Arc::default(),
            },
            stop: watch::Sender::new(false),
            tasks: JoinSet::new(),
            #[cfg(unix)]
            local: Vec::new(),
        }
    }

    /// Serves on `listener` until `removed` resolves or the server stops.
    fn spawn_listener<L>(
        &mut self,
        listener: L,
        auth: Arc<Auth>,
        removed: impl Future<Output = ()> + Send + 'static,
    ) where
        L: Listener<Addr: fmt::Debug>,
        Peer: for<'a> Connected<IncomingStream<'a, LimitedListener<L>>>,
    {
        let api = self.api.clone();
        let mut stopped = self.stop.subscribe();
        let router = router(api, auth).into_make_service_with_connect_info::<Peer>();
        let serve = axum::serve(LimitedListener::new(listener), router).with_graceful_shutdown(
            async move {
                tokio::select! {
                    // An error means that the server was dropped.
                    _ = stopped.wait_for(|stop| *stop) => {}
                    () = removed => {}
                }
            },
        );
        self.tasks.spawn(serve.into_future());
    }

    /// Forwards a fleet event to the clients that stream notices, and to the pool.
    pub fn publish(&self, event: &Event) {
        let Api {
            handle, notices, ..
        } = &self.api;
        let number = |executor| handle.display_number(executor);
        notices.publish(event, handle.now(), number);
        if let Event::Notice(notice) = event {
            self.api.pool.on_notice(notice);
        }
    }

    /// Replaces the users who may hire executors from the fleet's pools. A removed user's requests
    /// end and its executors are killed; a changed limit applies to open requests. Has no effect on
    /// a server without a [token](Options::token).
    pub fn set_users(&self, users: Vec<PoolUser>) {
        if let Some(tokens) = &self.tokens {
            tokens.users.replace(users, &self.api.pool);
        }
    }

    /// Accepts tokens for `audience` from the [service accounts](PoolUser::service_account) among
    /// the users. An account that is deleted counts as a removed user. Has no effect on a server
    /// without a [token](Options::token).
    pub fn accept_service_accounts(&mut self, reviewer: Arc<dyn TokenReviewer>, audience: &str) {
        if let Some(Tokens { users, .. }) = self.tokens.as_deref() {
            let checks = users.accept_service_accounts(reviewer, audience, self.api.clone());
            self.account_checks.abort_all();
            self.account_checks.spawn(checks);
        }
    }

    /// Replaces the certificate for new connections. Has no effect on a server without
    /// [TLS](Self::start_tls).
    pub fn set_certificate(&self, certificate: Certificate) {
        if let Some(current) = &self.certificate {
            *lock(current) = certificate;
        }
    }

    /// Shows a problem with the server's configuration, given as its message and its remedy, in the
    /// fleet's status and metrics. `None` clears the problem of that name.
    pub fn set_problem(&self, name: &'static str, problem: Option<(&str, &str)>) {
        self.api.problems.set(&self.api.handle, name, problem);
    }

    /// Returns the state and usage of the fleet's pools.
    #[must_use]
    pub fn pool_stats(&self) -> PoolStats {
        self.api.pool.stats()
    }

    /// Waits for the next log line that records which user hired which executors.
    /// Cancellation-safe.
    pub async fn next_hire(&mut self) -> Option<String> {
        self.hires.recv().await
    }

    /// Shuts down the server. Waits up to one second for clients to receive the remaining notices.
    pub async fn close(mut self) {
        let Api {
            handle, notices, ..
        } = &self.api;
        if let Some(verdict) = evenkeel_runtime::Internals(handle).last_verdict() {
            let notice = serde_json::json!({"notice": "stopped", "verdict": verdict});
            notices.push(notice, handle.now());
        }
        notices.close();
        self.stop.send_replace(true);
        let all = async { while self.tasks.join_next().await.is_some() {} };
        let _ = tokio::time::timeout(SHUTDOWN_GRACE, all).await;
    }
}

fn router(api: Api, auth: Arc<Auth>) -> Router {
    Router::new()
        .route("/openapi.json", get(document::show))
        .route("/metrics", get(fleet::metrics))
        .route("/v1/fleet", get(fleet::show))
        .route("/v1/fleet/suspension", put(fleet::suspend))
        .route("/v1/fleet/resume", post(fleet::resume))
        .route("/v1/fleet/shutdown", post(fleet::shutdown))
        .route(
            "/v1/groups/{group}",
            put(groups::set).delete(groups::remove),
        )
        .route("/v1/groups/{group}/roll", post(groups::roll))
        .route("/v1/executors", get(life::all).post(reports::all))
        .route("/v1/executors/{id}", get(life::one))
        .route("/v1/executors/{id}/log", get(log::read))
        .route("/v1/executors/{id}/registered", post(executors::registered))
        .route("/v1/executors/{id}/idle", post(executors::idle))
        .route("/v1/executors/{id}/busy", post(executors::busy))
        .route("/v1/executors/{id}/drained", post(executors::drained))
        .route("/v1/executors/{id}/release", post(executors::release))
        .route("/v1/executors/{id}/kill", post(executors::kill))
        .route("/v1/executors/{id}/failed", post(executors::failed))
        .route("/v1/executors/{id}/disrupted", post(executors::disrupted))
        .route("/v1/executors/{id}/pool-wait", post(executors::pool_wait))
        .route("/v1/executors/{id}/metrics", post(executors::metrics))
        .route("/v1/executors/{id}/work", post(work::report))
        .route("/v1/executors/{id}/standby", post(pool::standby))
        .route("/v1/executors/{id}/confirm", post(pool::confirm))
        .route("/v1/executors/{id}/start", post(pool::start))
        .route("/v1/hires", post(pool::hire))
        .route("/v1/notices", get(notices::listen))
        .route("/v1/flight", get(past::download))
        .route("/v1/past", get(past::show))
        .layer(middleware::from_fn_with_state(
            (auth.clone(), api.clone()),
            auth::guard_after_upload,
        ))
        .layer(middleware::from_fn_with_state(api.clone(), limits::enforce))
        .layer(middleware::from_fn_with_state(
            (auth, api.clone()),
            auth::guard,
        ))
        .merge(dashboard::router())
        // Liveness and readiness probes need no token.
        .route("/healthz", get(async || "ok\n"))
        .route("/readyz", get(fleet::ready))
        .fallback(async || {
            Problem::not_found("unknown path; see /openapi.json for the available routes")
        })
        .method_not_allowed_fallback(async || Problem::method_not_allowed())
        .layer(middleware::from_fn(
            async |ConnectInfo(peer): ConnectInfo<Peer>, request: Request, next: Next| {
                peer.slot.mark_requested();
                let mut response = next.run(request).await;
                let no_store = HeaderValue::from_static("no-store");
                response
                    .headers_mut()
                    .insert(header::CACHE_CONTROL, no_store);
                response
            },
        ))
        .with_state(api)
}
