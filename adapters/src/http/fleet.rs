//! The fleet as a whole: how it stands, and what is wanted of it.

use super::{
    Api,
    problem::{Problem, StatusResult, no_content},
};
use crate::status::FleetStatus;
use axum::{
    Json,
    extract::{State, rejection::JsonRejection},
    http::{StatusCode, header},
    response::IntoResponse,
};
use evenkeel_core::input::Shutdown;
use serde::Deserialize;

/// How the fleet stands
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/fleet", responses((status = 200, body = FleetStatus))))]
pub(super) async fn show(State(api): State<Api>) -> Json<FleetStatus> {
    Json(api.handle.look().await)
}

/// Whether the fleet is to be suspended.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Suspend {
    suspended: bool,
}

/// Let all executors go for a while, or bring them back
#[cfg_attr(feature = "openapi", utoipa::path(put, path = "/v1/fleet/suspension", request_body = Suspend,
    responses((status = 204), (status = 410, body = Problem, description = "The fleet has ended"))))]
pub(super) async fn suspend(
    State(api): State<Api>,
    request: Result<Json<Suspend>, JsonRejection>,
) -> StatusResult {
    no_content(api.handle.suspend(request?.0.suspended))
}

/// Create executors again, after too many failures have halted the fleet
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/fleet/resume",
    responses((status = 204), (status = 410, body = Problem, description = "The fleet has ended"))))]
pub(super) async fn resume(State(api): State<Api>) -> StatusResult {
    no_content(api.handle.resume())
}

/// What becomes of the executors.
#[derive(Clone, Copy, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
enum How {
    /// They are deleted.
    Delete,
    /// They are drained, then deleted.
    Drain,
    /// They run on, for the next controller.
    Leave,
}

/// How the fleet is to end.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Shutdown))]
#[serde(deny_unknown_fields)]
pub(super) struct End {
    executors: How,
}

/// End the fleet
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/fleet/shutdown", request_body = End,
    responses((status = 204), (status = 410, body = Problem, description = "The fleet has ended"))))]
pub(super) async fn shutdown(
    State(api): State<Api>,
    request: Result<Json<End>, JsonRejection>,
) -> StatusResult {
    no_content(api.handle.shutdown(match request?.0.executors {
        How::Delete => Shutdown::Delete,
        How::Drain => Shutdown::Drain,
        How::Leave => Shutdown::Leave,
    }))
}

/// Whether the fleet is led from here: a standby waits for the lease, and one that has just started for its first listing.
pub(super) async fn ready(State(api): State<Api>) -> Result<&'static str, Problem> {
    let snapshot = api.handle.snapshot().await;
    if snapshot.is_ok_and(|snapshot| snapshot.is_acting()) {
        return Ok("ok\n");
    }
    let reason = "it waits for the lease, or for its first listing, or has ended";
    Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, reason))
}

/// Metrics, as Prometheus reads them
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/metrics", responses((status = 200, body = String, content_type = "text/plain"),
    (status = 404, body = Problem, description = "The program keeps none"))))]
pub(super) async fn metrics(State(api): State<Api>) -> Result<impl IntoResponse, Problem> {
    let Some(render) = &api.metrics else {
        return Err(Problem::not_found("this program keeps no metrics"));
    };
    Ok((
        [(header::CONTENT_TYPE, "text/plain; version=0.0.4")],
        render(),
    ))
}
