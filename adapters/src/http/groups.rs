//! Groups: how many executors they are to have, who is to go, and all else that a fleet file says of one.

use super::{
    Api,
    executor_ref::{ExecutorRef, PathParam, ids},
    peer::Peer,
    problem::{Problem, StatusResult, no_content},
};
use crate::{
    file,
    shell::{AddError, kill_requests},
};
use axum::{
    Json,
    extract::{ConnectInfo, State, rejection::JsonRejection},
    http::StatusCode,
};
use evenkeel_core::{Group, input::DesiredChange};
use serde::Deserialize;
use serde_json::{Map, Value};

/// What is wanted of a group, as one change: how many executors it is to have, and who is to go.
///
/// Beside these there may be all keys that a group has in a fleet file (`evenkeel config groups` has them): then this says
/// all of the group. It is added, or changed to be so; what is not given is as in a file that does not give it, but for
/// the target, which stays.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(expecting = "a map, as {\"target\": 4}")]
pub(super) struct Scale {
    /// How many executors it is to have: up to 2^30. Without it the target stays.
    #[cfg_attr(feature = "openapi", schema(value_type = u64, maximum = 1_073_741_824))]
    #[serde(default)]
    target: Option<u64>,
    /// These go: drained, then deleted. Each by its id, or its number.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>))]
    #[serde(default)]
    release: Vec<ExecutorRef>,
    /// These are deleted now.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<String>))]
    #[serde(default)]
    kill: Vec<ExecutorRef>,
}

fn unprocessable(reason: impl Into<String>) -> Problem {
    Problem::new(StatusCode::UNPROCESSABLE_ENTITY, reason)
}

/// Say what a group is to be: its target, who is to go, or all of it
#[cfg_attr(feature = "openapi", utoipa::path(put, path = "/v1/groups/{group}", tag = "fleet", operation_id = "scale", request_body = Scale, params(("group" = String, Path,)),
    responses((status = 204), (status = 404, body = Problem, description = "There is no such group, and nothing says what it is made from"))))]
pub(super) async fn set(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    group: PathParam,
    body: Result<Json<Map<String, Value>>, JsonRejection>,
) -> StatusResult {
    let group = Group::from(group?.0);
    let Json(mut body) = body?;
    let take = |key: &str| Some((key.to_owned(), body.remove(key)?));
    let removal_keys: Map<_, _> = ["release", "kill"].into_iter().filter_map(take).collect();
    let is_scale_only = body.keys().all(|key| key == "target");
    if is_scale_only && body.is_empty() && removal_keys.is_empty() {
        return Err(unprocessable("target: this is missing, and must be given"));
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
    if is_scale_only {
        let has_target = !body.is_empty();
        let target = parse(body)?.target;
        if has_target && target.is_none() {
            return Err(unprocessable("target: null is no whole number"));
        }
        return no_content(api.handle.scale_with_removals(group, target, removals));
    }
    peer.require_trusted(&api, "this decides what runs")?;
    let keys = Value::Object(body).to_string();
    let spec = api.handle.parse_group(&group, &keys);
    let spec = spec.map_err(unprocessable)?;
    no_content(api.handle.set_group_with_removals(group, spec, removals))
}

impl From<AddError> for Problem {
    fn from(error: AddError) -> Self {
        match error {
            AddError::Closed(closed) => closed.into(),
            AddError::Group(_) => unprocessable(error.to_string()),
        }
    }
}

/// Take a group out of the fleet: its executors are released
#[cfg_attr(feature = "openapi", utoipa::path(delete, path = "/v1/groups/{group}", tag = "fleet", params(("group" = String, Path,)),
    responses((status = 204), (status = 410, body = Problem, description = "The fleet has ended"))))]
pub(super) async fn remove(State(api): State<Api>, group: PathParam) -> StatusResult {
    no_content(api.handle.remove_group(group?.0.as_str()))
}

/// Replace all executors of a group by new ones, one after another
#[cfg_attr(feature = "openapi", utoipa::path(post, path = "/v1/groups/{group}/roll", tag = "fleet", params(("group" = String, Path,)),
    responses((status = 204), (status = 404, body = Problem, description = "There is no such group"))))]
pub(super) async fn roll(State(api): State<Api>, group: PathParam) -> StatusResult {
    no_content(api.handle.roll(group?.0.as_str()))
}
