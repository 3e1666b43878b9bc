//! Handlers for groups: set the target, select executors to remove, or set the full spec as in a
//! fleet file.

use super::{
    Api,
    effect::{EffectResult, carry_out},
    executor_ref::{ExecutorRef, PathParam, ids},
    problem::Problem,
};
use axum::{
    Json,
    extract::{State, rejection::JsonRejection},
    http::StatusCode,
};
use evenkeel_core::{
    Group,
    input::{DesiredChange, Removal},
    verdict::Request,
};
use evenkeel_file as file;
use evenkeel_file::running::{FleetContext, parse_group};
use evenkeel_runtime::{AddError, Internals, kill_requests};
use serde::Deserialize;
use serde_json::{Map, Value};

/// An atomic change to a group: its target, and the executors to remove.
///
/// The body may also contain any key that a group has in a fleet file (see
/// `evenkeel config groups`). In that case it is the group's full spec: the group is added or
/// updated to match. Omitted keys take their fleet file defaults, except for the target, which is
/// unchanged.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(expecting = "a map, as {\"target\": 4}")]
pub(super) struct Scale {
    /// Desired number of executors, at most 2^30. If omitted, the target is unchanged.
    #[cfg_attr(feature = "openapi", schema(value_type = u64, maximum = 1_073_741_824))]
    #[serde(default)]
    target: Option<u64>,
    /// Executors to drain and then delete, by id or number.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>))]
    #[serde(default)]
    release: Vec<ExecutorRef>,
    /// Executors to delete without a drain.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>))]
    #[serde(default)]
    kill: Vec<ExecutorRef>,
}

fn unprocessable(reason: impl Into<String>) -> Problem {
    Problem::new(StatusCode::UNPROCESSABLE_ENTITY, reason)
}

/// Set a group's target, the executors to remove, or its full spec
#[cfg_attr(feature = "openapi", utoipa::path(put, path = "/v1/groups/{group}", tag = "fleet", operation_id = "scale", request_body = Scale, params(("group" = String, Path,)),
    responses((status = 204, headers(("Evenkeel-Effect" = String, description = "What will happen"))),
        (status = 409, body = Problem, description = "The request can have no effect"),
        (status = 404, body = Problem, description = "The group does not exist, and the request has no spec to create it from"))))]
pub(super) async fn set(
    State(api): State<Api>,
    group: PathParam,
    body: Result<Json<Map<String, Value>>, JsonRejection>,
) -> EffectResult {
    let group = Group::from(group?.0);
    let Json(mut body) = body?;
    let take = |key: &str| Some((key.to_owned(), body.remove(key)?));
    let removal_keys: Map<_, _> = ["release", "kill"].into_iter().filter_map(take).collect();
    let is_scale_only = body.keys().all(|key| key == "target");
    if is_scale_only && body.is_empty() && removal_keys.is_empty() {
        return Err(unprocessable("target: required key is missing"));
    }
    let parse = |map: Map<String, Value>| {
        let parsed = file::from_yaml::<Scale>(&Value::Object(map).to_string(), "");
        parsed.map_err(|error| unprocessable(format!("{}: {}", error.field, error.what)))
    };
    let Scale { release, kill, .. } = parse(removal_keys)?;
    let removals = DesiredChange {
        release: ids(&api, release)?.into_iter().collect(),
        kill: kill_requests(ids(&api, kill)?),
        ..DesiredChange::default()
    };
    let released = removals.release.iter().map(|id| (*id, Removal::Release));
    let killed = removals.kill.keys().map(|id| (*id, Removal::Kill));
    let request = Request::Group {
        group: group.clone(),
        target: body.get("target").and_then(Value::as_u64),
        removals: released.chain(killed).collect(),
        has_spec: !is_scale_only,
    };
    let fleet = Internals(&api.handle);
    if is_scale_only {
        let has_target = !body.is_empty();
        let target = parse(body)?.target;
        if has_target && target.is_none() {
            return Err(unprocessable("target: expected an integer, found null"));
        }
        let apply = || fleet.scale_with_removals(group, target, removals);
        return carry_out(&api, request, apply).await;
    }
    let keys = Value::Object(body).to_string();
    let (config, main_container, processes) = fleet.group_context();
    let context = FleetContext {
        config: &config,
        main_container,
        processes,
    };
    let spec = parse_group(&keys, &group, context).map_err(unprocessable)?;
    let apply = || fleet.set_group_with_removals(group, spec, removals);
    carry_out(&api, request, apply).await
}

impl From<AddError> for Problem {
    fn from(error: AddError) -> Self {
        match error {
            AddError::Closed(closed) => closed.into(),
            _ => unprocessable(error.to_string()),
        }
    }
}

/// Remove a group from the fleet and release its executors
#[cfg_attr(feature = "openapi", utoipa::path(delete, path = "/v1/groups/{group}", tag = "fleet", params(("group" = String, Path,)),
    responses((status = 204, headers(("Evenkeel-Effect" = String, description = "What will happen"))),
        (status = 409, body = Problem, description = "The request can have no effect"),
        (status = 410, body = Problem, description = "The fleet has shut down"))))]
pub(super) async fn remove(State(api): State<Api>, group: PathParam) -> EffectResult {
    let group = Group::from(group?.0);
    let request = Request::RemoveGroup(group.clone());
    carry_out(&api, request, || api.handle.remove_group(group)).await
}

/// Replace all executors of a group in a rollout
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/groups/{group}/roll", tag = "fleet", params(("group" = String, Path,)),
    responses((status = 204, headers(("Evenkeel-Effect" = String, description = "What will happen"))),
        (status = 409, body = Problem, description = "The request can have no effect"),
        (status = 404, body = Problem, description = "The group does not exist"))))]
pub(super) async fn roll(State(api): State<Api>, group: PathParam) -> EffectResult {
    let group = Group::from(group?.0);
    let request = Request::Roll(group.clone());
    carry_out(&api, request, || api.handle.roll(group)).await
}
