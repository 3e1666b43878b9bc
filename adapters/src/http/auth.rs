//! Authentication and authorization. With a token, every client must present a valid one. Without a
//! token, only local processes of the server's user are allowed, and cross-site browser requests
//! are rejected. On a Unix socket, file permissions control access.

use super::{Api, ServeError, executor_ref::ExecutorRef, peer::Peer, problem::Problem};
use crate::{
    lock::lock,
    token::{ExecutorTokens, constant_time_eq},
};
use axum::{
    extract::{ConnectInfo, Request, State},
    http::{HeaderMap, Method, StatusCode, Uri, header},
    middleware::Next,
    response::{IntoResponse, Response},
};
use evenkeel_core::{ExecutorId, Name};
use std::{
    fmt,
    net::{IpAddr, SocketAddr},
    sync::{Arc, Mutex},
};

#[derive(Debug)]
pub(super) enum Auth {
    Token(Tokens),
    LocalUser,
    /// A Unix socket: the file system has already checked the client's permissions.
    UnixSocket,
}

/// The accepted tokens: the admin token, the executors' tokens, and the tokens of pool users.
pub(super) struct Tokens {
    fleet: Name,
    admin_token: String,
    executor_tokens: ExecutorTokens,
    users: Mutex<Vec<PoolUser>>,
}

/// A user who may hire executors from a pool and kill those executors, but has no other
/// permissions.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PoolUser {
    /// The user's name, as shown in the log. Tokens with the same name share their executors and
    /// count toward the same limit.
    pub name: Name,
    /// The user's bearer token.
    pub token: String,
    /// Maximum number of executors that the user may hold at a time. `None` means no limit.
    pub limit: Option<u64>,
}

impl PoolUser {
    /// Creates a user without a limit.
    pub fn new(name: impl Into<Name>, token: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            token: token.into(),
            limit: None,
        }
    }
}

impl fmt::Debug for PoolUser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PoolUser({})", self.name)
    }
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
const REPORTS: [&str; 7] = [
    "registered",
    "idle",
    "busy",
    "drained",
    "failed",
    "metrics",
    "work",
];

impl Access {
    /// Returns a 403 error unless these permissions allow `request`.
    fn authorize(&self, api: &Api, request: &Request) -> Result<(), Problem> {
        let path = Some(request.uri().path()).filter(|_| request.method() == Method::POST);
        let executor_route =
            path.and_then(|path| path.strip_prefix("/v1/executors/")?.split_once('/'));
        let (executor_ref, action) = executor_route.unwrap_or_default();
        let reason = match self {
            Self::All | Self::ReadMetrics => return Ok(()),
            Self::Report(executor) => {
                let is_own = REPORTS.contains(&action) || action == "standby";
                if is_own && ExecutorRef::refers_to(executor_ref, api, *executor) {
                    return Ok(());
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
                    || (action == "kill" && executor_ref.parse().is_ok_and(holds))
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
            users: Mutex::default(),
        }
    }

    /// Returns the permissions of the token `given`, or `None` if the token is invalid.
    fn access_for(&self, given: &[u8]) -> Option<Access> {
        let is_given = |token: &str| !token.is_empty() && constant_time_eq(given, token.as_bytes());
        if let Some(user) = lock(&self.users).iter().find(|user| is_given(&user.token)) {
            // Fleet names cannot contain a colon, so a receipt is never a valid executor token.
            let scope = format!("{}:{}", self.fleet, user.name);
            return Some(Access::Hire(User {
                name: user.name.clone(),
                limit: user.limit,
                receipts: ExecutorTokens::new(&scope.into(), &self.admin_token),
            }));
        }
        if is_given(&self.admin_token) {
            return Some(Access::All);
        }
        self.executor_tokens.verify(given).map(Access::Report)
    }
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
            Some(token) => Ok(Self::Token(Tokens::new(token, fleet))),
            None => Ok(Self::LocalUser),
        }
    }

    /// Replaces the pool users. Has no effect on a server without a token.
    pub(super) fn set_users(&self, users: Vec<PoolUser>) {
        if let Self::Token(tokens) = self {
            *lock(&tokens.users) = users;
        }
    }

    /// Whether every authenticated client is trusted as much as the user that runs the server.
    pub(super) fn trusts_clients(&self) -> bool {
        !matches!(self, Self::LocalUser)
    }

    fn authenticate(&self, headers: &HeaderMap) -> Result<Access, Problem> {
        let tokens = match self {
            Self::Token(tokens) => tokens,
            Self::LocalUser => return require_local_origin(headers).map(|()| Access::All),
            Self::UnixSocket => return Ok(Access::All),
        };
        let given = headers.get(header::AUTHORIZATION);
        let given = given.and_then(|value| value.as_bytes().split_at_checked(7));
        let given = given.filter(|(scheme, _)| scheme.eq_ignore_ascii_case(b"Bearer "));
        let access = given.and_then(|(_, given)| tokens.access_for(given));
        access.ok_or_else(|| {
            let reason = "missing or invalid token: send the header `Authorization: Bearer TOKEN` with \
                 the token that the server was started with";
            Problem::new(StatusCode::UNAUTHORIZED, reason)
        })
    }
}

const FOREIGN_USER_ERROR: &str = "without a token, the server only accepts processes of the user that runs it; other users \
     may only request /healthz, /readyz and /metrics";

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

pub(super) async fn guard(
    State((auth, api)): State<(Arc<Auth>, Api)>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    mut request: Request,
    next: Next,
) -> Response {
    let authorized = auth.authenticate(request.headers()).and_then(|access| {
        access.authorize(&api, &request)?;
        match matches!(*auth, Auth::LocalUser) && peer.is_foreign() {
            true if request.uri().path() == PUBLIC_PATH => Ok(Access::ReadMetrics),
            true => Err(Problem::new(StatusCode::FORBIDDEN, FOREIGN_USER_ERROR)),
            false => Ok(access),
        }
    });
    match authorized {
        Ok(access) => {
            request.extensions_mut().insert(access);
            next.run(request).await
        }
        Err(problem) => problem.into_response(),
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
