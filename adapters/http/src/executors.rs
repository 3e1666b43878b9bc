//! Handlers for the engine's reports and requests about a single executor.

use super::{
    Api,
    effect::{EffectResult, carry_out},
    executor_ref::{PathParam, id, issued_id},
    problem::{StatusResult, no_content},
};
use axum::{
    Json,
    extract::{State, rejection::JsonRejection},
    http::StatusCode,
};
use evenkeel_core::{input::Removal, verdict::Request};
use evenkeel_runtime::{Disruption, HireReport, Internals};
use serde::Deserialize;
use std::{collections::BTreeMap, time::Duration};

/// Report that an executor has registered with the engine
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/registered", params(("id" = String, Path,)), responses((status = 204))))]
pub(super) async fn registered(State(api): State<Api>, path: PathParam) -> StatusResult {
    no_content(api.handle.registered(id(&api, path)?))
}

/// How valuable an idle executor is to the engine.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Idle {
    /// Retention priority: executors with a higher value are kept longer.
    #[serde(default)]
    keep: i32,
}

/// Report that an executor is idle
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/idle", params(("id" = String, Path,)), request_body = Idle, responses((status = 204))))]
pub(super) async fn idle(
    State(api): State<Api>,
    path: PathParam,
    idle: Result<Json<Idle>, JsonRejection>,
) -> StatusResult {
    no_content(api.handle.idle(id(&api, path)?, idle?.0.keep))
}

/// Report that an executor is busy again
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/busy", params(("id" = String, Path,)), responses((status = 204))))]
pub(super) async fn busy(State(api): State<Api>, path: PathParam) -> StatusResult {
    no_content(api.handle.busy(id(&api, path)?))
}

/// Report that an executor has finished draining
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/drained", params(("id" = String, Path,)), responses((status = 204))))]
pub(super) async fn drained(State(api): State<Api>, path: PathParam) -> StatusResult {
    no_content(api.handle.drained(id(&api, path)?))
}

/// Drain and then delete an executor, without changing its group's target
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/release", params(("id" = String, Path,)),
    responses((status = 204, headers(("Evenkeel-Effect" = String, description = "What will happen"))))))]
pub(super) async fn release(State(api): State<Api>, path: PathParam) -> EffectResult {
    let id = issued_id(&api, path).await?;
    let request = Request::Remove(id, Removal::Release);
    carry_out(&api, request, || api.handle.release([id])).await
}

/// Delete an executor without a drain, without changing its group's target
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/kill", params(("id" = String, Path,)),
    responses((status = 204, headers(("Evenkeel-Effect" = String, description = "What will happen"))))))]
pub(super) async fn kill(State(api): State<Api>, path: PathParam) -> EffectResult {
    let id = issued_id(&api, path).await?;
    let request = Request::Remove(id, Removal::Kill);
    carry_out(&api, request, || api.handle.kill([id])).await
}

/// Why the engine considers an executor failed, and when to kill it.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Failed {
    reason: String,
    /// Grace period in milliseconds. The executor is killed only if it has neither exited nor
    /// registered again by then, so that its own exit code and last output can be reported.
    /// Defaults to 5 seconds; 0 kills it immediately.
    #[cfg_attr(feature = "openapi", schema(value_type = u64))]
    #[serde(default)]
    within_ms: Option<u64>,
}

/// Report that an executor has failed: it is killed and counted as a failure
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/failed", params(("id" = String, Path,)), request_body = Failed, responses((status = 204))))]
pub(super) async fn failed(
    State(api): State<Api>,
    path: PathParam,
    failed: Result<Json<Failed>, JsonRejection>,
) -> StatusResult {
    let (executor, Json(failed)) = (id(&api, path)?, failed?);
    let reason = failed.reason.as_str();
    no_content(match failed.within_ms.map(Duration::from_millis) {
        Some(within) => api.handle.failed_within(executor, reason, within),
        None => api.handle.failed(executor, reason),
    })
}

/// A warning that an executor will soon be lost for an external reason.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Disrupted {
    reason: Disruption,
    /// Time until the executor is lost, in milliseconds, if known.
    within_ms: Option<u64>,
}

/// Report that an executor will soon be lost, so that it is drained and replaced in advance
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/disrupted", params(("id" = String, Path,)), request_body = Disrupted, responses((status = 204))))]
pub(super) async fn disrupted(
    State(api): State<Api>,
    path: PathParam,
    disrupted: Result<Json<Disrupted>, JsonRejection>,
) -> StatusResult {
    let Json(disrupted) = disrupted?;
    let within = disrupted.within_ms.map(Duration::from_millis);
    let executor = id(&api, path)?;
    no_content(api.handle.disrupted(executor, disrupted.reason, within))
}

/// The state of an executor that hires from a pool.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct PoolWaitReport {
    /// The pool's name or URL.
    pool: String,
    /// Whether the pool has ever responded to this executor.
    responded: bool,
    /// Null once the pool has provided an executor.
    wait: Option<PoolWaitCause>,
}

/// Why an executor waits for its pool.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct PoolWaitCause {
    /// The reason in the pool's `waiting` notice, or `unreachable` if the pool does not respond.
    reason: String,
    /// A human-readable explanation.
    message: String,
}

/// Report that an executor waits for its pool. The report expires after 30 seconds
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/pool-wait", params(("id" = String, Path,)), request_body = PoolWaitReport, responses((status = 204))))]
pub(super) async fn pool_wait(
    State(api): State<Api>,
    path: PathParam,
    report: Result<Json<PoolWaitReport>, JsonRejection>,
) -> StatusResult {
    let (executor, Json(report)) = (id(&api, path)?, report?);
    let report = HireReport {
        pool: report.pool,
        responded: report.responded,
        wait: report.wait.map(|wait| (wait.reason, wait.message)),
    };
    no_content(Internals(&api.handle).report_hire(executor, report).await)
}

/// Report an executor's metrics by name: `memory` in bytes, `tasks` completed so far, or any metric
/// that a roll policy uses
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/metrics", operation_id = "report", params(("id" = String, Path,)), request_body = BTreeMap<String, i64>,
    responses((status = 204))))]
pub(super) async fn metrics(
    State(api): State<Api>,
    path: PathParam,
    values: Result<Json<BTreeMap<String, i64>>, JsonRejection>,
) -> StatusResult {
    let id = id(&api, path)?;
    for (name, value) in values?.0 {
        api.handle.metric(id, name.as_str(), value)?;
    }
    Ok(StatusCode::NO_CONTENT)
}
