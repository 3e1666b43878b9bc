//! POOL: the routes on which executors wait and clients hire them. Both responses are long-lived
//! streams with one JSON object per line.

mod admission;
mod events;
mod launch;
mod messages;
mod monitor;
mod output;
mod service;

pub(super) use admission::Admission;
pub(super) use service::PoolService;

use super::{
    Api, SHUTDOWN_GRACE,
    auth::{Access, User},
    executor_ref,
    peer::Peer,
    problem::{Problem, StatusResult},
};
use axum::{
    Extension, Json,
    body::{Body, Bytes},
    extract::{ConnectInfo, State, rejection::JsonRejection},
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
};
use evenkeel_core::{ExecutorId, Group, Span};
use evenkeel_runtime::{
    Internals,
    pool::{self, Ask, Terms, Versions, budget},
};
use events::Subscription;
use futures::{
    FutureExt,
    stream::{self, Stream, StreamExt},
};
use launch::{Caller, launch_spec};
use serde::Deserialize;
use serde_json::Value;
use service::{ConnectionGuard, Launch, MAX_PENDING_HIRES, NewHire, Rejection};
use std::{collections::BTreeMap, convert::Infallible, sync::Arc, time::Duration};
use tokio::time::{sleep, timeout};

/// Maximum size of a hire request in bytes. The request is held in memory while it waits.
pub(super) const MAX_HIRE_BYTES: usize = 256 << 10;
/// Maximum number of versions that an executor or a client may state.
const MAX_VERSIONS: usize = 16;
/// Maximum length in bytes of a request's id, and of a version and its name.
const MAX_NAME_BYTES: usize = 64;
/// A response waits for its client after this many bytes, so that a stalled client costs little
/// memory.
const MAX_UNFLUSHED_BYTES: usize = 16 << 10;
/// Idle time after which an empty line is sent to show that the connection is alive.
const HEARTBEAT: Duration = Duration::from_secs(15);
/// The user name for clients with full access.
const OWNER: &str = "the owner";

/// What a waiting executor states about itself.
#[derive(Default, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub(super) struct Standby {
    /// The versions of the executor's software, by name.
    #[serde(default)]
    versions: BTreeMap<String, String>,
    /// Whether the executor confirms its arguments before it runs them.
    #[serde(default)]
    confirms: bool,
}

/// Wait, as an executor of a pool, until hired
///
/// The response has an empty line every 15 s. Its only other line is `{"args": […], "env": {…}}`:
/// the arguments and environment that the executor must run with. If it has `dir`, the client is the
/// pool's owner on this machine, and the executor must change to that directory. If the line has
/// `"confirm": true`, run only after `confirm` has succeeded. If the response ends without that
/// line, or is silent for 45 s, repeat the request. Never repeat it after starting to run: the pool
/// would give the client's arguments to another executor.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/standby", params(("id" = String, Path,)),
    request_body = Option<Standby>,
    responses((status = 200, content_type = "application/x-ndjson", body = String),
        (status = 404, body = Problem, description = "The driver does not know the executor, or not yet"),
        (status = 409, body = Problem, description = "The executor's group is not a pool"))))]
pub(super) async fn standby(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    path: executor_ref::PathParam,
    body: Bytes,
) -> Result<Response, Problem> {
    let id = executor_ref::id(&api, path)?;
    // The body is optional, and executors written before it existed may send anything.
    let standby: Standby = match body.trim_ascii_start().starts_with(b"{") {
        true => Json::from_bytes(&body)?.0,
        false => Standby::default(),
    };
    let standby = pool::Standby {
        versions: versions(standby.versions)?,
        confirms: standby.confirms,
    };
    let snapshot = api.handle.snapshot().await?;
    let Some(executor) = snapshot.executor(id) else {
        return Err(Problem::not_found(format!("executor {id} not found")));
    };
    if !Internals(&api.handle).is_pool(executor.group()) {
        return Err(not_a_pool(executor.group()));
    }
    let (connection, launch) = api.pool.stand_by(id, standby);
    let line = launch.map(|launch| stream::iter(launch.map(launch_line).unwrap_or_default()));
    let line = line.flatten_stream();
    Ok(streaming_response(&api, &peer, connection, line))
}

/// Returns the parts of the line for a hired executor, without copying the arguments.
fn launch_line(Launch { spec, confirm }: Launch) -> Vec<Bytes> {
    if !confirm {
        return vec![spec];
    }
    let fields = spec.slice(..spec.len() - "}\n".len());
    vec![fields, Bytes::from_static(b",\"confirm\":true}\n")]
}

/// Confirm, as an executor of a pool, the receipt of its arguments
///
/// Send this within 5 s, and run the arguments only after status 204. After any other result,
/// discard them and repeat the `standby` request.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/confirm", params(("id" = String, Path,)),
    responses((status = 204),
        (status = 409, body = Problem, description = "The executor must not run its arguments"))))]
pub(super) async fn confirm(State(api): State<Api>, path: executor_ref::PathParam) -> StatusResult {
    let id = executor_ref::id(&api, path)?;
    if api.pool.update(|pool| pool.confirm(id)) {
        return Ok(StatusCode::NO_CONTENT);
    }
    let reason = format!("the pool expects no confirmation from executor {id}; do not run");
    Err(Problem::new(StatusCode::CONFLICT, reason))
}

/// Start a reserved executor
///
/// Send this within 20 s of the `reserved` notice, after storing the receipt. The result is
/// reported in the response to the hire request.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/start", params(("id" = String, Path,)),
    responses((status = 204),
        (status = 403, body = Problem, description = "The user does not hold the executor"))))]
pub(super) async fn start(State(api): State<Api>, path: executor_ref::PathParam) -> StatusResult {
    let id = executor_ref::id(&api, path)?;
    api.pool.update(|pool| pool.start(id));
    Ok(StatusCode::NO_CONTENT)
}

/// A request to hire executors from a pool.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Hire {
    /// The group to hire from. Required only if the fleet has several pools.
    group: Option<String>,
    /// Number of executors to hire. Defaults to 1, or to 0 if `keep` is given.
    count: Option<u64>,
    /// The arguments to pass to each executor.
    #[serde(default)]
    args: Vec<String>,
    /// The environment variables to set for each executor.
    #[serde(default)]
    env: BTreeMap<String, String>,
    caller: Option<Caller>,
    /// Receipts of executors to keep that were hired over a connection that was lost.
    #[serde(default)]
    keep: Vec<String>,
    /// Whether to stream the executors' output.
    #[serde(default)]
    log: bool,
    /// A random name for this request, of at most 64 bytes, that is the same on each reconnection.
    /// It makes the request resumable.
    id: Option<String>,
    /// For each executor in `keep`, the `cursor` of the last output that the client has.
    #[serde(default)]
    cursors: BTreeMap<String, String>,
    /// The client's versions, by name. Each must equal the executor's, if the executor states it.
    #[serde(default)]
    versions: BTreeMap<String, String>,
    /// Maximum time to wait for executors, in milliseconds.
    timeout_ms: Option<u64>,
}

/// Hire executors from a pool for as long as the connection stays open
///
/// Each line of the response is a notice: `hired` or `kept` with `executor` and `receipt`, `log`
/// with `text`, and `drain` and `lost` as in `/v1/notices`. An empty line is sent every 15 s. The
/// response ends when all executors have been hired and have terminated. If the connection closes
/// earlier, the executors are deleted after 5 s, unless another request lists their receipts in
/// `keep`. To return an executor, kill it. `gap` reports that output may be missing, and `refused`
/// that no more executors will come; both have a `message`.
///
/// A request with an `id` runs exactly once, even across a restart of the driver. Each executor is
/// first `reserved`, and runs only after `start`. `requeued` means that it never ran and that
/// another one will come. The client also gets `waiting` with `reason`, `place` and `message`,
/// `output` with base64 `data` and a `cursor` instead of `log`, and finally `done`. If the response
/// ends earlier, repeat the request with `keep`, `cursors` and the `count` that is still needed.
///
/// If the pool would accept `caller`, `reserved` has `host`, which identifies the driver's machine by
/// its boot id and PID namespace. A client that runs there repeats the request with `keep` and
/// `caller` instead of sending `start`. `discarded` in `lost` names up to 100 files that a local
/// process has left in its private directory.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/hires", request_body = Hire,
    params(("large" = Option<bool>, Query, description = "With full access, raises the body's limit from 256 KiB to 1.5 MiB, to make room for `caller`")),
    responses((status = 200, content_type = "application/x-ndjson", body = String),
        (status = 403, body = Problem, description = "A receipt was not issued to this user"),
        (status = 409, body = Problem, description = "The pool does not exist, or has other versions"),
        (status = 429, body = Problem, description = "This user has too many or too large pending requests"))))]
pub(super) async fn hire(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    Extension(access): Extension<Access>,
    admission: Option<Extension<Arc<Admission>>>,
    headers: HeaderMap,
    hire: Result<Json<Hire>, JsonRejection>,
) -> Result<Response, Problem> {
    let Json(mut hire) = hire?;
    let user = match access {
        Access::Hire(user) => Some(user),
        _ => None,
    };
    let accepts_caller = user.is_none() && Internals(&api.handle).runs_processes();
    hire.caller = hire.caller.filter(|_| accepts_caller);
    let count = hire.count.unwrap_or(hire.keep.is_empty().into());
    let keep = hire
        .keep
        .iter()
        .map(|receipt| verify_receipt(user.as_ref(), receipt));
    let ask = Ask {
        user: user.as_ref().map_or(OWNER.into(), |user| user.name.clone()),
        limit: user.as_ref().and_then(|user| user.limit),
        group: match select_pool(&api, hire.group.as_deref()) {
            // The client may reclaim executors of a group that has been removed.
            Err(_) if count == 0 || (hire.id.is_some() && !hire.keep.is_empty()) => {
                Group::default()
            }
            group => group?,
        },
        count,
        keep: keep.collect::<Result<_, _>>()?,
    };
    let subscription = Subscription {
        user,
        accepts_caller,
        is_resumable: hire.id.is_some(),
        log: hire.log,
        cursors: cursors(&hire)?,
    };
    let length = headers.get(header::CONTENT_LENGTH);
    let length = length.and_then(|length| length.to_str().ok()?.parse().ok());
    let name = ask.user.clone();
    let group_variables = match hire.caller {
        Some(_) => Internals(&api.handle).variable_names(&ask.group),
        None => Vec::new(),
    };
    let new = NewHire {
        launch_spec: launch_spec(&hire, &group_variables)?,
        ask,
        cost: budget::cost(length.unwrap_or(MAX_HIRE_BYTES), hire.log),
        terms: terms(hire)?,
        slot: peer.slot.clone(),
        admission: admission.map(|admission| admission.0),
    };
    let accepted = api.pool.hire(new);
    let (id, connection, steps) = accepted.map_err(|rejection| rejected(rejection, &name))?;
    // Extend the idle timeout, because the client may read slowly.
    let stream_guard = peer.long_streams.begin();
    let lines = events::lines(api.clone(), id, subscription, steps).map(move |event| {
        let _ = &stream_guard;
        as_line(&event)
    });
    Ok(streaming_response(&api, &peer, connection, lines))
}

fn rejected(rejection: Rejection, user: &str) -> Problem {
    let (status, reason) = match rejection {
        Rejection::Outdated => (
            StatusCode::SERVICE_UNAVAILABLE,
            format!("the permissions of {user} changed during the request; try again"),
        ),
        Rejection::TooManyRequests => (
            StatusCode::TOO_MANY_REQUESTS,
            format!("too many pending requests: {user} already has {MAX_PENDING_HIRES}"),
        ),
        Rejection::OverBudget => (
            StatusCode::TOO_MANY_REQUESTS,
            format!(
                "pending requests fill the pool's {} MiB, and {user} has the largest share; try \
                 again later",
                budget::BUDGET_BYTES >> 20
            ),
        ),
        Rejection::VersionMismatch(reason) => (StatusCode::CONFLICT, reason),
    };
    Problem::new(status, reason)
}

fn invalid(reason: impl Into<String>) -> Problem {
    Problem::new(StatusCode::UNPROCESSABLE_ENTITY, reason)
}

fn terms(hire: Hire) -> Result<Terms, Problem> {
    if (hire.id.as_ref()).is_some_and(|id| id.is_empty() || id.len() > MAX_NAME_BYTES) {
        return Err(invalid(format!("id: expected 1 to {MAX_NAME_BYTES} bytes")));
    }
    Ok(Terms {
        key: hire.id.map(Into::into),
        versions: versions(hire.versions)?,
        timeout: hire.timeout_ms.map(Span),
    })
}

fn versions(versions: BTreeMap<String, String>) -> Result<Versions, Problem> {
    let mut texts = versions.keys().chain(versions.values());
    if versions.len() > MAX_VERSIONS || texts.any(|text| text.len() > MAX_NAME_BYTES) {
        return Err(invalid(format!(
            "versions: expected at most {MAX_VERSIONS} entries, with names and values of at most \
             {MAX_NAME_BYTES} bytes"
        )));
    }
    Ok(Arc::new(versions))
}

fn cursors(hire: &Hire) -> Result<BTreeMap<ExecutorId, output::Cursor>, Problem> {
    let cursors = hire.cursors.iter();
    let cursors = cursors.map(|(id, cursor)| id.parse().ok().zip(cursor.parse().ok()));
    let reason = "cursors: expected executor ids with the cursors of their `output` notices";
    let cursors: Option<_> = cursors.collect();
    cursors.ok_or_else(|| invalid(reason))
}

/// Returns the executor that `receipt` was issued for. For a client with full access, the receipt
/// is just the executor's id.
fn verify_receipt(user: Option<&User>, receipt: &str) -> Result<ExecutorId, Problem> {
    let executor = match user {
        Some(user) => user.receipts.verify(receipt.as_bytes()),
        None => receipt.parse().ok(),
    };
    let reason = "keep: a receipt is invalid or was not issued to this user";
    executor.ok_or_else(|| Problem::new(StatusCode::FORBIDDEN, reason))
}

/// Returns the pool with the given name, or the only pool if no name is given.
fn select_pool(api: &Api, name: Option<&str>) -> Result<Group, Problem> {
    let pools = Internals(&api.handle).pools();
    let pools: Vec<&str> = pools.iter().map(|(group, ..)| &**group).collect();
    let reason = match (name, &pools[..]) {
        (Some(name), _) if pools.contains(&name) => return Ok(name.into()),
        (None, [only]) => return Ok((*only).into()),
        (_, []) => "this fleet has no pool: none of its groups sets `pool: true`".to_owned(),
        (Some(name), _) => format!(
            "group {name:?} is not a pool of this fleet; pool groups: {}",
            pools.join(", ")
        ),
        (None, _) => format!(
            "the fleet has several pools; specify one of these groups: {}",
            pools.join(", ")
        ),
    };
    Err(Problem::new(StatusCode::CONFLICT, reason))
}

fn not_a_pool(group: &str) -> Problem {
    let reason = format!("group {group} is not a pool; set `pool: true` in its spec");
    Problem::new(StatusCode::CONFLICT, reason)
}

fn as_line(value: &Value) -> Bytes {
    // A boxed slice has no spare capacity.
    format!("{value}\n").into_bytes().into_boxed_slice().into()
}

/// Streams `lines`, with empty lines as heartbeats, until they end or the server shuts down.
fn streaming_response(
    api: &Api,
    peer: &Peer,
    connection: ConnectionGuard,
    lines: impl Stream<Item = Bytes> + Send + 'static,
) -> Response {
    // There is one such connection per executor, so they must not take slots from other clients.
    peer.slot.release();
    let state = (lines.boxed(), connection, peer.long_streams.clone(), 0);
    let lines = stream::unfold(
        state,
        async |(mut lines, connection, socket, mut unflushed)| {
            if unflushed >= MAX_UNFLUSHED_BYTES {
                socket.flushed().await;
                unflushed = 0;
            }
            let next = timeout(HEARTBEAT, lines.next()).await;
            let next = next.unwrap_or(Some(Bytes::from_static(b"\n")))?;
            unflushed += next.len();
            Some((
                Ok::<_, Infallible>(next),
                (lines, connection, socket, unflushed),
            ))
        },
    );
    let headers = [
        (header::CONTENT_TYPE, "application/x-ndjson"),
        (header::CONNECTION, "close"),
    ];
    // The `lost` notices of the fleet's last executors may still be in flight.
    let closed = api.notices.closed().then(|()| sleep(SHUTDOWN_GRACE));
    let body = Body::from_stream(lines.take_until(closed));
    (headers, body).into_response()
}
