//! Authentication and authorization. With a token, every client must present a valid one. Without a
//! token, only local processes of the server's user are allowed, and cross-site browser requests
//! are rejected. On a Unix socket, file permissions control access.

use super::{
    Api, ServeError,
    executor_ref::ExecutorRef,
    peer::{Peer, has_socket_tables},
    problem::Problem,
    slots::Client,
    users::Users,
};
use axum::{
    extract::{ConnectInfo, Request, State},
    http::{HeaderMap, Method, StatusCode, Uri, header, request::Parts},
    middleware::Next,
    response::Response,
};
use evenkeel_core::{ExecutorId, Name};
use evenkeel_runtime::{
    Internals,
    token::{ExecutorTokens, constant_time_eq},
};
use std::{
    fmt,
    net::{IpAddr, SocketAddr},
    sync::Arc,
};

#[derive(Debug)]
pub(super) enum Auth {
    Token(Arc<Tokens>),
    LocalUser,
    /// A Unix socket: the file system has already checked the client's permissions. A client
    /// that sends a token anyway gets only that token's permissions.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix has such sockets"))]
    UnixSocket(Option<Arc<Tokens>>),
}

/// The accepted tokens: the admin token, the executors' tokens, and the tokens of pool users.
pub(super) struct Tokens {
    fleet: Name,
    admin_token: String,
    executor_tokens: ExecutorTokens,
    pub users: Users,
}

/// An authenticated pool user.
#[derive(Clone, Debug)]
pub(super) struct User {
    pub name: Name,
    pub limit: Option<u64>,
    /// Issues and verifies receipts, which prove that this user hired an executor. Receipts stay
    /// valid across driver restarts.
    pub receipts: ExecutorTokens,
}

/// The permissions of an authenticated client.
#[derive(Clone, Debug)]
pub(super) enum Access {
    All,
    /// May only read `/metrics`, like any local process.
    ReadMetrics,
    /// May only report on this executor.
    Report(ExecutorId),
    /// May hire executors and return them.
    Hire(User),
}

/// The reports that an executor may send about itself.
const REPORTS: [&str; 8] = [
    "registered",
    "idle",
    "busy",
    "drained",
    "failed",
    "metrics",
    "work",
    "pool-wait",
];

/// The routes with which an executor of a pool waits to be hired.
const POOL_ACTIONS: [&str; 2] = ["standby", "confirm"];

/// Returns an error if `executor` belongs to a pool. Such an executor runs a user's code, which
/// must not influence how the fleet treats it: a failure after an `idle` report would count against
/// the pool (POOL).
async fn require_outside_pool(api: &Api, executor: ExecutorId) -> Result<(), Problem> {
    let (pools, groups) = Internals(&api.handle).count_pools();
    if pools == 0 {
        return Ok(());
    }
    if pools < groups {
        let snapshot = api.handle.snapshot().await?;
        match snapshot.executor(executor) {
            Some(known) if Internals(&api.handle).is_pool(known.group()) => {}
            None if !snapshot.is_acting() => {
                let reason =
                    format!("the group of executor {executor} is not known yet; try again");
                return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, reason));
            }
            _ => return Ok(()),
        }
    }
    let reason = "only the pool reports on its executors; their tokens only allow `standby` and \
                  `confirm`";
    Err(Problem::new(StatusCode::FORBIDDEN, reason))
}

impl Access {
    /// Returns the client whose connection slots a request uses, or `None` if it uses none.
    pub(super) fn client(&self) -> Option<Client> {
        match self {
            Self::All => Some(Client::Owner),
            Self::ReadMetrics => None,
            Self::Report(executor) => Some(Client::Executor(*executor)),
            Self::Hire(user) => Some(Client::User(user.name.clone())),
        }
    }

    /// Returns a 403 error unless these permissions allow `request`.
    async fn authorize(&self, api: &Api, request: &Parts) -> Result<(), Problem> {
        let path = Some(request.uri.path()).filter(|_| request.method == Method::POST);
        let executor_route =
            path.and_then(|path| path.strip_prefix("/v1/executors/")?.split_once('/'));
        let (executor_ref, action) = executor_route.unwrap_or_default();
        let reason = match self {
            Self::All | Self::ReadMetrics => return Ok(()),
            Self::Report(executor) => {
                let is_own = ExecutorRef::refers_to(executor_ref, api, *executor);
                if is_own && POOL_ACTIONS.contains(&action) {
                    return Ok(());
                }
                if is_own && REPORTS.contains(&action) {
                    return require_outside_pool(api, *executor).await;
                }
                format!(
                    "the token of executor {executor} only allows these reports about that \
                     executor: {}",
                    REPORTS.join(", ")
                )
            }
            Self::Hire(User { name, .. }) => {
                let holds = |id| api.pool.read(|pool| pool.hirer(id) == Some(name));
                if path == Some("/v1/hires")
                    || (matches!(action, "kill" | "start") && executor_ref.parse().is_ok_and(holds))
                {
                    return Ok(());
                }
                format!(
                    "the token of user {name} only allows hiring executors and killing the hired \
                     executors"
                )
            }
        };
        Err(Problem::new(StatusCode::FORBIDDEN, reason))
    }
}

impl fmt::Debug for Tokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tokens").finish_non_exhaustive()
    }
}

impl Tokens {
    fn new(token: String, fleet: &Name) -> Self {
        Self {
            fleet: fleet.clone(),
            executor_tokens: ExecutorTokens::new(fleet, &token),
            admin_token: token,
            users: Users::default(),
        }
    }

    /// Returns the permissions of the token `given`, or `None` if the token is invalid or must be
    /// reviewed.
    fn access_for(&self, given: &[u8]) -> Option<Access> {
        // The admin token comes first, so that listing it for a user cannot lock the owner out.
        if constant_time_eq(given, self.admin_token.as_bytes()) {
            return Some(Access::All);
        }
        let user = self.users.find_by_token(given);
        let user = user.map(|user| self.access_of_user(user));
        user.or_else(|| self.executor_tokens.verify(given).map(Access::Report))
    }

    fn access_of_user(&self, (name, limit): (Name, Option<u64>)) -> Access {
        // Fleet names cannot contain a colon, so a receipt is never a valid executor token.
        let scope = format!("{}:{name}", self.fleet);
        Access::Hire(User {
            name,
            limit,
            receipts: ExecutorTokens::new(&scope.into(), &self.admin_token),
        })
    }
}

fn bearer_token(headers: &HeaderMap) -> Option<&[u8]> {
    let value = headers.get(header::AUTHORIZATION)?.as_bytes();
    let (scheme, token) = value.split_at_checked(7)?;
    scheme.eq_ignore_ascii_case(b"Bearer ").then_some(token)
}

impl Auth {
    pub(super) fn new(
        token: Option<String>,
        fleet: &Name,
        address: SocketAddr,
    ) -> Result<Self, ServeError> {
        match token {
            None if !address.ip().is_loopback() => Err(ServeError::NoToken(address)),
            Some(token)
                if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) =>
            {
                Err(ServeError::BadToken)
            }
            Some(token) => Ok(Self::Token(Arc::new(Tokens::new(token, fleet)))),
            None => Ok(Self::LocalUser),
        }
    }

    /// Returns the accepted tokens, if the server has any.
    pub(super) fn tokens(&self) -> Option<&Arc<Tokens>> {
        match self {
            Self::Token(tokens) => Some(tokens),
            Self::LocalUser => None,
            Self::UnixSocket(tokens) => tokens.as_ref(),
        }
    }

    /// Authenticates any client other than a service account.
    fn authenticate(&self, headers: &HeaderMap) -> Result<Access, Problem> {
        let given = bearer_token(headers);
        let tokens = match self {
            Self::Token(tokens) => tokens,
            Self::LocalUser => return require_local_origin(headers).map(|()| Access::All),
            Self::UnixSocket(Some(tokens)) if given.is_some() => tokens,
            Self::UnixSocket(_) => return Ok(Access::All),
        };
        let access = given.and_then(|given| tokens.access_for(given));
        access.ok_or_else(|| {
            let reason = "missing or invalid token: send the header `Authorization: Bearer TOKEN` with \
                 the token that the server was started with";
            Problem::new(StatusCode::UNAUTHORIZED, reason)
        })
    }

    /// Authenticates the client of `request`, and checks that it may send the request.
    async fn admit(&self, api: &Api, peer: &Peer, request: &Parts) -> Result<Access, Problem> {
        let token = self.tokens().zip(bearer_token(&request.headers));
        let access = match (self.authenticate(&request.headers), token) {
            (Err(invalid), Some((tokens, given))) => {
                let users = &tokens.users;
                let account = users.find_service_account(given, peer.ip(), &api.handle);
                tokens.access_of_user(account.await?.ok_or(invalid)?)
            }
            (result, _) => result?,
        };
        access.authorize(api, request).await?;
        match matches!(self, Self::LocalUser) && !peer.is_same_user() {
            true if request.uri.path() == PUBLIC_PATH => Ok(Access::ReadMetrics),
            true if has_socket_tables() => {
                Err(Problem::new(StatusCode::FORBIDDEN, FOREIGN_USER_ERROR))
            }
            true => Err(Problem::new(StatusCode::FORBIDDEN, UNKNOWN_USER_ERROR)),
            false => Ok(access),
        }
    }
}

const FOREIGN_USER_ERROR: &str = "without a token, the server only accepts processes of the user that runs it; other users \
     may only request /healthz, /readyz and /metrics";

const UNKNOWN_USER_ERROR: &str = "this system has no /proc, so the server cannot identify local users; start it with a token \
     (--token-file)";

/// Rejects requests that a foreign web page made a browser send. Such requests have a non-local
/// `Host` (DNS rebinding) or a foreign origin.
fn require_local_origin(headers: &HeaderMap) -> Result<(), Problem> {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let host = text(header::HOST).unwrap_or_default();
    let is_same_origin = |origin: &str| {
        origin
            .split_once("://")
            .is_some_and(|(_, origin_host)| origin_host == host)
    };
    // Requests for images and forms of a foreign page may have no `Origin` header.
    let is_cross_site = headers
        .get("sec-fetch-site")
        .is_some_and(|site| site == "cross-site");
    if is_local(host) && !is_cross_site && text(header::ORIGIN).is_none_or(is_same_origin) {
        return Ok(());
    }
    let reason = "without a token, the server only accepts local requests that address it as localhost or \
         by a loopback address";
    Err(Problem::new(StatusCode::FORBIDDEN, reason))
}

fn is_local(host: &str) -> bool {
    let uri: Option<Uri> = host.parse().ok();
    let name = uri.as_ref().and_then(Uri::host).unwrap_or_default();
    let address = name.trim_start_matches('[').trim_end_matches(']');
    name.eq_ignore_ascii_case("localhost")
        || address.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

/// The path that processes of any local user may read when the server has no token.
const PUBLIC_PATH: &str = "/metrics";

/// Middleware that rejects unauthorized requests, and adds the client's [`Access`] to the others.
pub(super) async fn guard(
    State((auth, api)): State<(Arc<Auth>, Api)>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (mut head, body) = request.into_parts();
    let access = auth.admit(&api, &peer, &head).await?;
    head.extensions.insert(access);
    Ok(next.run(Request::from_parts(head, body)).await)
}

/// Middleware that checks a user's request again once its body has arrived. By then the pool knows
/// the request, so a concurrent revocation is seen either here or by the pool.
pub(super) async fn guard_after_upload(
    state: State<(Arc<Auth>, Api)>,
    peer: ConnectInfo<Peer>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    match request.extensions().get::<Access>() {
        Some(Access::Hire(_)) => guard(state, peer, request, next).await,
        _ => Ok(next.run(request).await),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_allowed(auth: &Auth, headers: &[(&'static str, &str)]) -> bool {
        let headers = headers.iter().map(|(name, value)| {
            (
                name.parse().expect("a name"),
                value.parse().expect("a value"),
            )
        });
        auth.authenticate(&headers.collect()).is_ok()
    }

    #[test]
    fn without_token_only_local_requests_are_allowed() {
        let here = "127.0.0.1:7370".parse().expect("an address");
        let auth = Auth::new(None, &"demo".into(), here).expect("loopback needs no token");
        for host in [
            "127.0.0.1:7370",
            "localhost",
            "localhost:7370",
            "[::1]:7370",
        ] {
            assert!(is_allowed(&auth, &[("host", host)]), "{host}");
        }
        assert!(is_allowed(
            &auth,
            &[
                ("host", "localhost:7370"),
                ("origin", "http://localhost:7370")
            ]
        ));
        // A cross-site page, and DNS names that were rebound to this machine.
        assert!(!is_allowed(
            &auth,
            &[
                ("host", "localhost:7370"),
                ("origin", "https://example.com")
            ]
        ));
        for (site, allowed) in [("cross-site", false), ("same-origin", true), ("none", true)] {
            let headers = [("host", "localhost:7370"), ("sec-fetch-site", site)];
            assert_eq!(is_allowed(&auth, &headers), allowed, "{site}");
        }
        for host in [
            "example.com:7370",
            "localhost.example.com",
            "",
            "127.0.0.1.example.com",
        ] {
            assert!(!is_allowed(&auth, &[("host", host)]), "{host}");
        }
        let everywhere = "0.0.0.0:7370".parse().expect("an address");
        assert!(matches!(
            Auth::new(None, &"demo".into(), everywhere),
            Err(ServeError::NoToken(_))
        ));
    }

    #[test]
    fn with_token_only_the_exact_token_is_accepted() {
        let everywhere = "0.0.0.0:7370".parse().expect("an address");
        let auth = Auth::new(Some("secret".to_owned()), &"demo".into(), everywhere)
            .expect("the token is valid");
        assert!(is_allowed(
            &auth,
            &[("authorization", "Bearer secret"), ("host", "example.com")]
        ));
        for wrong in [
            "Bearer secre",
            "Bearer secrets",
            "Bearer ",
            "secret",
            "Basic secret",
        ] {
            assert!(!is_allowed(&auth, &[("authorization", wrong)]), "{wrong}");
        }
        assert!(!is_allowed(&auth, &[("host", "localhost")]));
        for token in ["", "two words", "ü"] {
            let auth = Auth::new(Some(token.to_owned()), &"demo".into(), everywhere);
            assert!(matches!(auth, Err(ServeError::BadToken)), "{token}");
        }
    }
}
