//! POOL: the requests by which executors wait, and programs hire them. Both answers go on for long, with a JSON object in each line.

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

/// The most that a request for executors may say, in bytes: it is kept while it waits.
pub(super) const MAX_HIRE_BYTES: usize = 256 << 10;
/// So many requests of one user may lack executors.
const MAX_PENDING_HIRES: usize = 1000;
/// After so long without news, an empty line shows that the connection works.
const HEARTBEAT: Duration = Duration::from_secs(15);
/// The name of whoever may do all.
const OWNER: &str = "the owner";

/// An executor of a pool waits until it is hired
///
/// The answer has an empty line every 15 s. Its only other line is `{"args": […], "env": {…}}`: what the executor is to run with. If the
/// answer ends without that, or is silent for 45 s, ask again; never after that line.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/standby", params(("id" = String, Path,)),
    responses((status = 200, content_type = "application/x-ndjson", body = String),
        (status = 404, body = Problem, description = "The driver does not know it, or not yet"),
        (status = 409, body = Problem, description = "Its group is no pool"))))]
pub(super) async fn standby(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    path: executor_ref::PathParam,
) -> Result<Response, Problem> {
    let id = executor_ref::id(&api, path)?;
    let snapshot = api.handle.snapshot().await?;
    let Some(executor) = snapshot.executor(id) else {
        return Err(Problem::not_found(format!("nothing is known of {id}")));
    };
    if !api.handle.is_pool(executor.group()) {
        return Err(not_a_pool(executor.group()));
    }
    let (connection, launch_spec) = api.pool.stand_by(id);
    let launch_spec = stream::once(launch_spec).filter_map(async |launch_spec| launch_spec.ok());
    Ok(streaming_response(&api, &peer, connection, launch_spec))
}

/// Asks a pool for executors.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Hire {
    /// Their group; needed only where the fleet has several pools.
    group: Option<String>,
    /// How many: 1, or with `keep` none, where this is not given.
    count: Option<u64>,
    /// The arguments that each of them gets.
    #[serde(default)]
    args: Vec<String>,
    /// The environment variables that each of them gets.
    #[serde(default)]
    env: BTreeMap<String, String>,
    /// The receipts of executors that were hired over a connection that broke.
    #[serde(default)]
    keep: Vec<String>,
    /// Whether what they write is passed on.
    #[serde(default)]
    log: bool,
}

/// Hire executors of a pool, for as long as the connection is open
///
/// Each line of the answer is a notice: `hired` or `kept` with `executor` and `receipt`, `log` with `text`, and `drain` and `lost` as in
/// `/v1/notices`. An empty line comes every 15 s. The answer ends when all executors were hired and have ended. If the connection closes
/// before, they are deleted after 5 s, unless another request has their receipts in `keep`. To give one back, kill it.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/hires", request_body = Hire,
    responses((status = 200, content_type = "application/x-ndjson", body = String),
        (status = 403, body = Problem, description = "A receipt is not this user's"),
        (status = 409, body = Problem, description = "There is no such pool"),
        (status = 429, body = Problem, description = "Too many requests of this user wait"))))]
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
            "{MAX_PENDING_HIRES} requests of {} wait already",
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

/// The executor that a receipt is for. Whoever may do all needs no proof.
fn verify_receipt(user: Option<&User>, receipt: &str) -> Result<ExecutorId, Problem> {
    let executor = match user {
        Some(user) => user.receipts.verify(receipt.as_bytes()),
        None => receipt.parse().ok(),
    };
    let reason = "keep: one of these is no receipt that this user was given";
    executor.ok_or_else(|| Problem::new(StatusCode::FORBIDDEN, reason))
}

/// The pool of that name, or the only one.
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
        (_, []) => "this fleet is no pool: none of its groups says pool: true".to_owned(),
        (Some(name), _) => format!("there is no pool {name:?}, but {}", pools.join(", ")),
        (None, _) => format!("name one of these groups: {}", pools.join(", ")),
    };
    Err(Problem::new(StatusCode::CONFLICT, reason))
}

fn not_a_pool(group: &str) -> Problem {
    let reason = format!("group {group} is no pool: write pool: true there");
    Problem::new(StatusCode::CONFLICT, reason)
}

/// What executors are sent: nothing that a process can't be given.
fn launch_spec(Hire { args, env, .. }: &Hire) -> Result<Bytes, Problem> {
    let is_valid_name = |name: &String| !name.is_empty() && !name.contains(['=', '\0']);
    let mut texts = args.iter().chain(env.values());
    let reason = if !env.keys().all(is_valid_name) {
        "env: a variable has a name, without = in it"
    } else if texts.any(|text| text.contains('\0')) {
        "args and env can't have the character NUL"
    } else {
        return Ok(as_line(&json!({"args": args, "env": env})));
    };
    Err(Problem::new(StatusCode::UNPROCESSABLE_ENTITY, reason))
}

fn as_line(value: &Value) -> Bytes {
    format!("{value}\n").into()
}

/// These lines, and empty ones between them; until they end, or the server does.
fn streaming_response(
    api: &Api,
    peer: &Peer,
    connection: ConnectionGuard,
    lines: impl Stream<Item = Bytes> + Send + 'static,
) -> Response {
    // There are as many of these as executors, so they take no place from other clients.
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
    // The ends of the fleet's last executors may still be on their way.
    let closed = api.notices.closed().then(|()| sleep(SHUTDOWN_GRACE));
    let body = Body::from_stream(lines.take_until(closed));
    (headers, body).into_response()
}
