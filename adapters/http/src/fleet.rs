//! Handlers for the fleet as a whole: status, suspension, shutdown, readiness and metrics.

use super::{
    Api,
    effect::{EffectResult, carry_out},
    problem::Problem,
};
use axum::{
    Json,
    extract::{State, rejection::JsonRejection},
    http::{StatusCode, header},
    response::IntoResponse,
};
use evenkeel_core::{input::Shutdown, verdict::Request};
use evenkeel_runtime::status::FleetStatus;
use serde::Deserialize;

/// Get the fleet's status
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/fleet", responses((status = 200, body = FleetStatus))))]
pub(super) async fn show(State(api): State<Api>) -> Json<FleetStatus> {
    let mut status = api.handle.fleet_status().await;
    status.problems.extend(api.problems.list());
    status.pool = Some(api.pool.stats()).filter(|stats| !stats.groups.is_empty());
    Json(status)
}

/// Whether to suspend the fleet.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Suspend {
    suspended: bool,
}

/// Suspend the fleet, which releases all executors, or end the suspension
#[cfg_attr(feature = "openapi", utoipa::path(put, path = "/v1/fleet/suspension", request_body = Suspend,
    responses((status = 204, headers(("Evenkeel-Effect" = String, description = "What will happen"))),
        (status = 409, body = Problem, description = "The request can have no effect"),
        (status = 410, body = Problem, description = "The fleet has shut down"))))]
pub(super) async fn suspend(
    State(api): State<Api>,
    request: Result<Json<Suspend>, JsonRejection>,
) -> EffectResult {
    let suspended = request?.0.suspended;
    carry_out(&api, Request::Suspend(suspended), || {
        api.handle.suspend(suspended)
    })
    .await
}

/// End a halt and all backoffs, so that the fleet tries again at once
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/fleet/resume",
    responses((status = 204, headers(("Evenkeel-Effect" = String, description = "What will happen"))),
        (status = 409, body = Problem, description = "The request can have no effect"),
        (status = 410, body = Problem, description = "The fleet has shut down"))))]
pub(super) async fn resume(State(api): State<Api>) -> EffectResult {
    carry_out(&api, Request::Resume, || api.handle.resume()).await
}

/// The shutdown policy for the executors.
#[derive(Clone, Copy, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
enum How {
    /// Delete the executors.
    Delete,
    /// Drain the executors, then delete them.
    Drain,
    /// Leave the executors running for the next controller to adopt.
    Leave,
}

/// How to shut down the fleet.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Shutdown))]
#[serde(deny_unknown_fields)]
pub(super) struct End {
    executors: How,
}

/// Shut down the fleet
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/fleet/shutdown", request_body = End,
    responses((status = 204, headers(("Evenkeel-Effect" = String, description = "What will happen"))),
        (status = 409, body = Problem, description = "The request can have no effect"),
        (status = 410, body = Problem, description = "The fleet has shut down"))))]
pub(super) async fn shutdown(
    State(api): State<Api>,
    request: Result<Json<End>, JsonRejection>,
) -> EffectResult {
    let mode = match request?.0.executors {
        How::Delete => Shutdown::Delete,
        How::Drain => Shutdown::Drain,
        How::Leave => Shutdown::Leave,
    };
    carry_out(&api, Request::Shutdown(mode), || api.handle.shutdown(mode)).await
}

/// Readiness probe: succeeds if this process is the active controller. Fails on a standby that
/// waits for the lease, and during startup until the first list has completed.
pub(super) async fn ready(State(api): State<Api>) -> Result<&'static str, Problem> {
    let snapshot = api.handle.snapshot().await;
    if snapshot.is_ok_and(|snapshot| snapshot.is_acting()) {
        return Ok("ok\n");
    }
    let reason =
        "the controller is waiting for the lease or for its first pod list, or has shut down";
    Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, reason))
}

/// The content type of the Prometheus text format.
pub(super) const PROMETHEUS_TEXT: &str = "text/plain; version=0.0.4";

/// Get metrics in the Prometheus text format
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/metrics", responses((status = 200, body = String, content_type = "text/plain"),
    (status = 404, body = Problem, description = "Metrics are not enabled"))))]
pub(super) async fn metrics(State(api): State<Api>) -> Result<impl IntoResponse, Problem> {
    let Some(render) = &api.metrics else {
        return Err(Problem::not_found(
            "metrics are not enabled in this program",
        ));
    };
    Ok(([(header::CONTENT_TYPE, PROMETHEUS_TEXT)], render()))
}
