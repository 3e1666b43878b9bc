//! Single executors: what the engine reports of them, and wants of them.

use super::{
    Api,
    executor_ref::{PathParam, id, issued_id},
    problem::{StatusResult, no_content},
};
use crate::shell::Disruption;
use axum::{
    Json,
    extract::{State, rejection::JsonRejection},
    http::StatusCode,
};
use serde::Deserialize;
use std::{collections::BTreeMap, time::Duration};

/// An executor has registered with the engine
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/registered", params(("id" = String, Path,)), responses((status = 204))))]
pub(super) async fn registered(State(api): State<Api>, path: PathParam) -> StatusResult {
    no_content(api.handle.registered(id(&api, path)?))
}

/// Says how dear an idle executor is.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Idle {
    /// Those with a higher one stay longer.
    #[serde(default)]
    keep: i32,
}

/// An executor has nothing to do
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/idle", params(("id" = String, Path,)), request_body = Idle, responses((status = 204))))]
pub(super) async fn idle(
    State(api): State<Api>,
    path: PathParam,
    idle: Result<Json<Idle>, JsonRejection>,
) -> StatusResult {
    no_content(api.handle.idle(id(&api, path)?, idle?.0.keep))
}

/// An executor has work again
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/busy", params(("id" = String, Path,)), responses((status = 204))))]
pub(super) async fn busy(State(api): State<Api>, path: PathParam) -> StatusResult {
    no_content(api.handle.busy(id(&api, path)?))
}

/// An executor that was to drain has drained
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/drained", params(("id" = String, Path,)), responses((status = 204))))]
pub(super) async fn drained(State(api): State<Api>, path: PathParam) -> StatusResult {
    no_content(api.handle.drained(id(&api, path)?))
}

/// Let an executor go: drained, then deleted; no target changes
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/release", params(("id" = String, Path,)), responses((status = 204))))]
pub(super) async fn release(State(api): State<Api>, path: PathParam) -> StatusResult {
    no_content(api.handle.release([issued_id(&api, path).await?]))
}

/// Delete an executor now; no target changes
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/executors/{id}/kill", params(("id" = String, Path,)), responses((status = 204))))]
pub(super) async fn kill(State(api): State<Api>, path: PathParam) -> StatusResult {
    no_content(api.handle.kill([issued_id(&api, path).await?]))
}

/// Why the engine gives an executor up, and when.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Failed {
    reason: String,
    /// Only if it has not ended by itself by then: so its exit code is told, and what it wrote last; nor registered again. 5 seconds
    /// where this is not given; with 0, at once.
    #[cfg_attr(feature = "openapi", schema(value_type = u64))]
    #[serde(default)]
    within_ms: Option<u64>,
}

/// Give an executor up: it is killed, and counts as a failure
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

/// An executor will soon be lost, for no fault of its own.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Disrupted {
    reason: Disruption,
    /// How long it has, where that is known.
    within_ms: Option<u64>,
}

/// An executor will soon be lost: it is drained, and replaced before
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

/// Report numbers of an executor's own, by name: `memory` in bytes, `tasks` done so far, or what a roll's policy looks at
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
