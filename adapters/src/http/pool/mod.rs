//! POOL: the routes on which executors wait and clients hire them. Both responses are long-lived
//! streams with one JSON object per line.

mod events;
mod service;

pub(super) use service::PoolService;

use super::{
    Api, SHUTDOWN_GRACE,
    auth::{Access, User},
    executor_ref,
    peer::Peer,
    problem::Problem,
};
use crate::pool::Ask;
use axum::{
    Extension, Json,
    body::{Body, Bytes},
    extract::{ConnectInfo, State, rejection::JsonRejection},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};
use evenkeel_core::{ExecutorId, Group};
use futures::{
    FutureExt,
    stream::{self, Stream, StreamExt},
};
use serde::Deserialize;
use serde_json::{Value, json};
use service::ConnectionGuard;
use std::{collections::BTreeMap, convert::Infallible, time::Duration};
use tokio::time::{sleep, timeout};

/// Maximum size of a hire request in bytes. The request is held in memory while it waits.
pub(super) const MAX_HIRE_BYTES: usize = 256 << 10;
/// Maximum number of requests per user that may be waiting for executors.
const MAX_PENDING_HIRES: usize = 1000;
/// Idle time after which an empty line is sent to show that the connection is alive.
const HEARTBEAT: Duration = Duration::from_secs(15);
/// The user name for clients with full access.
const OWNER: &str = "the owner";

/// Wait, as an executor of a pool, until hired
///
/// The response has an empty line every 15 s. Its only other line is `{"args": […], "env": {…}}`:
/// the arguments and environment that the executor must run with. If the response ends without that
/// line, or is silent for 45 s, repeat the request. Never repeat it after receiving that line.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/standby", params(("id" = String, Path,)),
    responses((status = 200, content_type = "application/x-ndjson", body = String),
        (status = 404, body = Problem, description = "The driver does not know the executor, or not yet"),
        (status = 409, body = Problem, description = "The executor's group is not a pool"))))]
pub(super) async fn standby(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    path: executor_ref::PathParam,
) -> Result<Response, Problem> {
    let id = executor_ref::id(&api, path)?;
    let snapshot = api.handle.snapshot().await?;
    let Some(executor) = snapshot.executor(id) else {
        return Err(Problem::not_found(format!("executor {id} not found")));
    };
    if !api.handle.is_pool(executor.group()) {
        return Err(not_a_pool(executor.group()));
    }
    let (connection, launch_spec) = api.pool.stand_by(id);
    let launch_spec = stream::once(launch_spec).filter_map(async |launch_spec| launch_spec.ok());
    Ok(streaming_response(&api, &peer, connection, launch_spec))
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
    /// Receipts of executors to keep that were hired over a connection that was lost.
    #[serde(default)]
    keep: Vec<String>,
    /// Whether to stream the executors' output.
    #[serde(default)]
    log: bool,
}

/// Hire executors from a pool for as long as the connection stays open
///
/// Each line of the response is a notice: `hired` or `kept` with `executor` and `receipt`, `log`
/// with `text`, and `drain` and `lost` as in `/v1/notices`. An empty line is sent every 15 s. The
/// response ends when all executors have been hired and have terminated. If the connection closes
/// earlier, the executors are deleted after 5 s, unless another request lists their receipts in
/// `keep`. To return an executor, kill it.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/hires", request_body = Hire,
    responses((status = 200, content_type = "application/x-ndjson", body = String),
        (status = 403, body = Problem, description = "A receipt was not issued to this user"),
        (status = 409, body = Problem, description = "The pool does not exist"),
        (status = 429, body = Problem, description = "This user has too many pending requests"))))]
pub(super) async fn hire(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    Extension(access): Extension<Access>,
    hire: Result<Json<Hire>, JsonRejection>,
) -> Result<Response, Problem> {
    let Json(hire) = hire?;
    let user = match access {
        Access::Hire(user) => Some(user),
        _ => None,
    };
    let count = hire.count.unwrap_or(hire.keep.is_empty().into());
    let keep = hire
        .keep
        .iter()
        .map(|receipt| verify_receipt(user.as_ref(), receipt));
    let request = Ask {
        user: user.as_ref().map_or(OWNER.into(), |user| user.name.clone()),
        limit: user.as_ref().and_then(|user| user.limit),
        group: match count {
            0 => Group::default(),
            _ => select_pool(&api, hire.group.as_deref())?,
        },
        count,
        keep: keep.collect::<Result<_, _>>()?,
    };
    if count > 0 && api.pool.read(|pool| pool.waiting(&request.user)) >= MAX_PENDING_HIRES {
        let reason = format!(
            "too many pending requests: {} already has {MAX_PENDING_HIRES}",
            request.user
        );
        return Err(Problem::new(StatusCode::TOO_MANY_REQUESTS, reason));
    }
    let (connection, steps) = api.pool.hire(request, launch_spec(&hire)?);
    let events = events::lines(api.clone(), user, hire.log, steps);
    Ok(streaming_response(
        &api,
        &peer,
        connection,
        events.map(|event| as_line(&event)),
    ))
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
    let status = api.handle.status().borrow().clone();
    let pools = status
        .groups
        .keys()
        .filter(|group| api.handle.is_pool(group));
    let pools: Vec<&str> = pools.map(|group| &**group).collect();
    let reason = match (name, &pools[..]) {
        (Some(name), _) if pools.contains(&name) => return Ok(name.into()),
        (None, [only]) => return Ok((*only).into()),
        (_, []) => "this fleet has no pool: none of its groups sets `pool: true`".to_owned(),
        (Some(name), _) => format!(
            "pool {name:?} not found; available pools: {}",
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

/// Builds the line that is sent to hired executors. Rejects arguments and variables that cannot be
/// passed to a process.
fn launch_spec(Hire { args, env, .. }: &Hire) -> Result<Bytes, Problem> {
    let is_valid_name = |name: &String| !name.is_empty() && !name.contains(['=', '\0']);
    let mut texts = args.iter().chain(env.values());
    let reason = if !env.keys().all(is_valid_name) {
        "env: variable names must not be empty or contain = or NUL"
    } else if texts.any(|text| text.contains('\0')) {
        "args and env must not contain NUL characters"
    } else {
        return Ok(as_line(&json!({"args": args, "env": env})));
    };
    Err(Problem::new(StatusCode::UNPROCESSABLE_ENTITY, reason))
}

fn as_line(value: &Value) -> Bytes {
    format!("{value}\n").into()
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
    let lines = stream::unfold(
        (lines.boxed(), connection),
        async |(mut lines, connection)| {
            let next = timeout(HEARTBEAT, lines.next()).await;
            let next = next.unwrap_or(Some(Bytes::from_static(b"\n")))?;
            Some((Ok::<_, Infallible>(next), (lines, connection)))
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
