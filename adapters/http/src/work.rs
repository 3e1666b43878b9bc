//! WORK: the route on which a worker reports its state and asks whether it may take a task.

use super::{
    Api,
    executor_ref::{PathParam, id},
    problem::Problem,
};
use axum::{
    extract::{RawQuery, State},
    http::StatusCode,
    response::{IntoResponse, Response},
};
use evenkeel_core::{
    ExecutorId,
    observed::WorkReport,
    work::{WorkReply, WorkState},
};
use evenkeel_runtime::{Handle, Internals};

/// Report the state of a self-reporting worker, and ask whether it may take tasks
///
/// A worker reports `busy` before it takes a task, and repeats its state every few seconds. The
/// first report also registers it.
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/work", operation_id = "work", params(("id" = String, Path,),
    ("state" = String, Query, description = "`idle`, `busy`, or `drained` if the worker has no task and will never take one again"),
    ("seq" = Option<u64>, Query, description = "A number that increases with each report. `idle` and `busy` are ignored if it is lower than an earlier one")),
    responses((status = 200, content_type = "text/plain", body = String, description = "`continue`: take tasks. `stop`: take no new task, finish the current ones, \
             then exit or report `drained`. `wait`: no decision yet; a worker that has never received `continue` must not take a task"),
        (status = 403, body = Problem, description = "The executor belongs to a pool"),
        (status = 409, body = Problem, description = "The executor's group does not have `self_reporting: true`"))))]
pub(super) async fn report(
    State(api): State<Api>,
    path: PathParam,
    RawQuery(query): RawQuery,
) -> Result<Response, Problem> {
    let (executor, query) = (id(&api, path)?, query.unwrap_or_default());
    let report = parse_query(executor, &query)?;
    Ok(reply(&api.handle, report).await?.into_response())
}

/// Applies the report of an authenticated client.
pub async fn reply(handle: &Handle, report: WorkReport) -> Result<&'static str, Problem> {
    let executor = report.executor;
    match Internals(handle).answer_work(report).await? {
        WorkReply::Continue => Ok("continue"),
        WorkReply::Stop => Ok("stop"),
        WorkReply::NotEnabled => {
            let snapshot = handle.snapshot().await?;
            let known = snapshot.executor(executor);
            Err(
                match known.is_some_and(|known| Internals(handle).is_pool(known.group())) {
                    true => Problem::new(
                        StatusCode::FORBIDDEN,
                        "only the pool reports whether its executors are busy",
                    ),
                    false => Problem::new(
                        StatusCode::CONFLICT,
                        format!("set self_reporting: true in the group of executor {executor}"),
                    ),
                },
            )
        }
        _ => Ok("wait"),
    }
}

/// Parses a worker's report from the query string of its request.
pub fn parse_query(executor: ExecutorId, query: &str) -> Result<WorkReport, Problem> {
    let invalid = || {
        let reason = "the query must have state=idle, state=busy or state=drained, and may have \
                      seq=N with a whole number N";
        Problem::new(StatusCode::BAD_REQUEST, reason)
    };
    let (mut state, mut sequence) = (None, None);
    for parameter in query.split('&') {
        match parameter.split_once('=') {
            Some(("state", name)) => state = WorkState::from_name(name),
            Some(("seq", number)) => sequence = Some(number.parse().map_err(|_| invalid())?),
            _ => return Err(invalid()),
        }
    }
    Ok(WorkReport::new(
        executor,
        state.ok_or_else(invalid)?,
        sequence,
    ))
}
