//! The users of a pool: which tokens and service accounts they have, and what happens to their
//! requests and executors when that changes.

use super::{
    Api,
    pool::PoolService,
    problem::Problem,
    token_review::{Claims, Rejection, ReviewCache, TokenReviewer},
};
use axum::http::StatusCode;
use evenkeel_core::Name;
use evenkeel_port::util::lock;
use evenkeel_runtime::{Handle, Internals, token::constant_time_eq};
use std::{
    fmt,
    net::IpAddr,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::sleep;

/// Interval between checks that the service accounts of the active users still exist.
const ACCOUNT_CHECK_INTERVAL: Duration = Duration::from_secs(15);

/// A user who may hire executors from a pool and kill those executors, but has no other
/// permissions.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PoolUser {
    /// The user's name, as shown in the log. Tokens with the same name share their executors and
    /// count toward the same limit.
    pub name: Name,
    /// The user's bearer token. Empty for a service account.
    pub token: String,
    /// Maximum number of executors that the user may hold at a time. `None` means no limit.
    pub limit: Option<u64>,
    is_service_account: bool,
}

impl PoolUser {
    /// Creates a user without a limit.
    pub fn new(name: impl Into<Name>, token: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            token: token.into(),
            limit: None,
            is_service_account: false,
        }
    }

    /// Creates the user `NAMESPACE/NAME` for a Kubernetes service account, without a limit. If
    /// `name` is `*`, each account of the namespace that is not listed itself is a separate user
    /// with this limit. See [`Server::accept_service_accounts`](super::Server::accept_service_accounts).
    #[must_use]
    pub fn service_account(namespace: &str, name: &str) -> Self {
        Self {
            is_service_account: true,
            ..Self::new(format!("{namespace}/{name}"), "")
        }
    }
}

impl fmt::Debug for PoolUser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PoolUser({})", self.name)
    }
}

/// Returns the entry that admits the service account `NAMESPACE/NAME`.
fn account_entry<'a>(users: &'a [PoolUser], account: &str) -> Option<&'a PoolUser> {
    let find = |name: &str| {
        let mut accounts = users.iter().filter(|user| user.is_service_account);
        accounts.find(|user| &*user.name == name)
    };
    find(account).or_else(|| find(&format!("{}/*", account.split_once('/')?.0)))
}

/// Returns the entries that admit the user `name`.
fn entries_of<'a>(users: &'a [PoolUser], name: &Name) -> Vec<&'a PoolUser> {
    let with_token = |user: &&PoolUser| !user.is_service_account && user.name == *name;
    let entries = users.iter().filter(with_token);
    entries.chain(account_entry(users, name)).collect()
}

/// The current users.
#[derive(Default)]
pub(super) struct Users {
    list: Mutex<Vec<PoolUser>>,
    reviews: Mutex<Option<Arc<ReviewCache>>>,
}

impl Users {
    /// Replaces the users, and applies the change to their open requests and their executors.
    pub fn replace(&self, users: Vec<PoolUser>, pool: &Arc<PoolService>) {
        let previous = std::mem::replace(&mut *lock(&self.list), users.clone());
        for name in pool.users() {
            let (before, after) = (entries_of(&previous, &name), entries_of(&users, &name));
            let Some(limit) = after.first().map(|entry| entry.limit) else {
                pool.revoke(&name);
                continue;
            };
            let has_one_limit = after.iter().all(|entry| entry.limit == limit);
            if has_one_limit {
                pool.set_limit(&name, limit);
            }
            // The pool does not know which token a request came with, so the user's clients must
            // authenticate again if one of the tokens is affected.
            let is_kept = |old: &&PoolUser| {
                let mut same_token = after.iter().filter(|new| new.token == old.token);
                same_token.any(|new| has_one_limit || new.limit == old.limit)
            };
            if !before.iter().all(is_kept) {
                pool.disconnect(&name);
            }
        }
    }

    /// Starts accepting service account tokens. The returned future revokes deleted accounts, and
    /// runs until it is dropped.
    pub fn accept_service_accounts(
        &self,
        reviewer: Arc<dyn TokenReviewer>,
        audience: &str,
        api: Api,
    ) -> impl Future<Output = ()> + use<> {
        let pool = api.pool.clone();
        let reviews = ReviewCache::new(reviewer, audience, move |name| {
            tracing::warn!(target: "evenkeel::http::users", "service account {name} was deleted; revoking the user");
            pool.revoke(name);
        });
        *lock(&self.reviews) = Some(reviews.clone());
        async move {
            loop {
                sleep(ACCOUNT_CHECK_INTERVAL).await;
                let error = reviews.check_accounts(&api.pool.users()).await;
                let message = error.map(|error| format!("cannot verify service accounts: {error}"));
                let remedy = "Check the API server, and that the driver may create tokenreviews \
                              and get the users' serviceaccounts";
                let problem = message.as_deref().map(|message| (message, remedy));
                api.problems.set(&api.handle, "token_review", problem);
            }
        }
    }

    /// Returns the name and the limit of the user whose token is `given`.
    pub fn find_by_token(&self, given: &[u8]) -> Option<(Name, Option<u64>)> {
        let is_given = |token: &str| !token.is_empty() && constant_time_eq(given, token.as_bytes());
        let users = lock(&self.list);
        let user = users.iter().find(|user| is_given(&user.token))?;
        Some((user.name.clone(), user.limit))
    }

    /// Returns the name and the limit of the service account whose token is `given`, or `None` if
    /// it is another kind of token.
    pub async fn find_service_account(
        &self,
        given: &[u8],
        address: Option<IpAddr>,
        fleet: &Handle,
    ) -> Result<Option<(Name, Option<u64>)>, Problem> {
        let token = std::str::from_utf8(given).unwrap_or_default();
        let reviews = lock(&self.reviews).clone();
        let Some((claims, reviews)) = Claims::parse(token).zip(reviews) else {
            return Ok(None);
        };
        let account = &claims.account;
        let unauthorized = |reason| Problem::new(StatusCode::UNAUTHORIZED, reason);
        let limit = || {
            let limit = account_entry(&lock(&self.list), account).map(|entry| entry.limit);
            limit.ok_or_else(|| {
                unauthorized(format!(
                    "service account {account} is not a user of this pool; ask the pool's owner to \
                     add it"
                ))
            })
        };
        // Tokens of other accounts cost the API server nothing.
        limit()?;
        let verified = reviews.verify(token, &claims, address).await;
        verified.map_err(|rejection| match rejection {
            Rejection::Invalid(reason) => unauthorized(reason),
            Rejection::Unavailable(reason) => Problem::new(
                StatusCode::SERVICE_UNAVAILABLE,
                format!("cannot verify the service account token: {reason}; try again later"),
            ),
        })?;
        // Otherwise hired code could hire more executors, beyond its user's limit and revocation.
        if let Some((namespace, name)) = account.split_once('/')
            && namespace == reviews.executor_namespace()
            && Internals(fleet).uses_service_account(name)
        {
            return Err(unauthorized(format!(
                "the fleet's executors run as service account {account}, so it cannot be a user"
            )));
        }
        // The users may have changed during the review.
        Ok(Some((account.clone(), limit()?)))
    }
}
