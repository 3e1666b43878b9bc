//! Handlers that list the executors and show one executor's details and history.

use super::{Api, executor_ref, past, problem::Problem};
use axum::{Json, extract::State};
use evenkeel_core::{Time, output::Why};
use evenkeel_runtime::{Internals, explanations, json::variant_name};
use evenkeel_timeline::End;
use serde::Serialize;
use std::collections::BTreeMap;

/// An executor's details and history.
#[derive(Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub(super) struct Life {
    /// The current time. All times in this object are milliseconds since the controller started.
    now: u64,
    id: String,
    /// A unique integer below 2^31 that is never reused. Null if the executor was created by a
    /// version that did not assign numbers.
    number: Option<u32>,
    group: String,
    /// The executor's class, or `gone`.
    class: String,
    registered: bool,
    /// The node on which the executor runs or ran.
    node: Option<String>,
    /// The executor's memory limit in bytes, if its group has `more_memory` or `resize`.
    memory: Option<u64>,
    /// The executor's disk limits as a percentage of the template's, if they were increased
    /// (`more_disk`).
    disk_percent: Option<u32>,
    /// The executor's history, in chronological order.
    life: Vec<Happening>,
    end: Option<End>,
    /// The cluster's message about why the executor is or was pending, at most 240 characters.
    waits: Option<String>,
    /// The last lines of the executor's output, if the cluster has them readily available. Without
    /// a token, only the user that runs the server gets them.
    log: Option<String>,
}

/// An event in an executor's history.
#[derive(Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct Happening {
    at: u64,
    says: String,
    /// The rule that caused the event.
    rule: Option<&'static str>,
}

/// Get an executor's details, and its history as far back as the in-memory flight record goes
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/executors/{id}", params(("id" = String, Path,)),
    responses((status = 200, body = Life), (status = 404, body = Problem, description = "The executor was not found"))))]
pub(super) async fn one(
    State(api): State<Api>,
    path: executor_ref::PathParam,
) -> Result<Json<Life>, Problem> {
    let id = executor_ref::id(&api, path)?;
    let snapshot = api.handle.snapshot().await?;
    let executor = snapshot.executor(id);
    let recorded = past::with_history(&api, move |history| history.life(id)).await;
    let life = recorded.as_ref().ok().and_then(Option::as_ref);
    let group = match (&executor, life) {
        (Some(executor), _) => executor.group().to_string(),
        (None, Some(life)) => life.group.to_string(),
        (None, None) => {
            // Executors that are gone are only in the flight record, so report a missing record
            // first.
            recorded?;
            return Err(Problem::not_found(format!("executor {id} not found")));
        }
    };
    let class = executor.as_ref().and_then(|executor| executor.class());
    let log = api.handle.log_tail(id).await;
    Ok(Json(Life {
        now: api.handle.now().0,
        id: id.to_string(),
        number: api.handle.display_number(id),
        group,
        class: class.map_or_else(|| "gone".to_owned(), |class| variant_name(&class)),
        registered: executor.is_some_and(|executor| executor.is_registered()),
        memory: executor.and_then(|executor| executor.memory().or(executor.grant().memory)),
        disk_percent: executor.and_then(|executor| executor.grant().disk),
        node: life.and_then(|life| Some(life.lane.node.as_ref()?.to_string())),
        life: life.map_or_else(Vec::new, history),
        end: life.and_then(|life| life.lane.end.clone()),
        waits: api.handle.waits_for(id),
        log,
    }))
}

/// Returns an executor's history: its timeline marks, merged with its state changes.
fn history(life: &evenkeel_timeline::Life) -> Vec<Happening> {
    let marks = life.marks.iter();
    let event = |at: Time, message: &str, rule| Happening {
        at: at.0,
        says: message.to_owned(),
        rule,
    };
    let marks = marks.map(|mark| event(mark.at, &mark.says, mark.rule));
    let mut events: Vec<Happening> = marks.collect();
    let (mut class, mut registered) = ("", false);
    for change in &life.lane.changes {
        let mut push_change = |message: &str| events.push(event(change.at, message, None));
        let state = change.state;
        if state.class() != class {
            push_change(state.class());
        }
        if state.is_registered() && !registered {
            push_change("registered");
        }
        (class, registered) = (state.class(), state.is_registered());
    }
    events.sort_by_key(|event| event.at);
    events
}

/// An executor that currently exists.
#[derive(Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct Executor {
    id: String,
    /// A unique integer below 2^31 that is never reused. Null if the executor was created by a
    /// version that did not assign numbers.
    number: Option<u32>,
    group: String,
    /// Age of the executor's pod in milliseconds. Null if the pod has not been created yet.
    age_ms: Option<u64>,
    /// requested, created, pending, running, unknown, terminating, failed or succeeded.
    class: String,
    registered: bool,
    /// Whether the executor counts toward its group's target.
    counting: bool,
    /// The rule under which the executor is being released or was deleted.
    leaves_by: Option<&'static str>,
    /// The executor's memory limit in bytes. Omitted unless its group has `more_memory` or `resize`.
    #[serde(skip_serializing_if = "Option::is_none")]
    memory: Option<u64>,
    /// Whether the executor is being resized because of `more_memory_for_all`. Omitted if not.
    #[serde(skip_serializing_if = "Option::is_none")]
    resizing: Option<bool>,
    /// The variables of `more_memory_steps` that the executor was created with. Omitted if there are
    /// none, or if an earlier driver created it.
    #[serde(skip_serializing_if = "Option::is_none")]
    memory_env: Option<BTreeMap<String, String>>,
    /// Whether the executor has been reported as idle. Omitted if not.
    #[serde(skip_serializing_if = "Option::is_none")]
    idle: Option<bool>,
    /// The user who hired the executor from a pool.
    #[serde(skip_serializing_if = "Option::is_none")]
    hired_by: Option<String>,
    /// Whether the executor is an `evenkeel hire` process that waits for its pool. Omitted if not.
    #[serde(skip_serializing_if = "Option::is_none")]
    waiting_for_pool: Option<bool>,
}

/// All executors that currently exist.
#[derive(Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub(super) struct Executors {
    /// The current time, in milliseconds since the controller started.
    now: u64,
    executors: Vec<Executor>,
    /// The groups that have returned to a smaller size, by name. Omitted if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    refused_memory: Option<BTreeMap<String, RefusedMemory>>,
}

/// A memory size for which the cluster had no place.
#[derive(Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct RefusedMemory {
    /// The memory limit that was given up, in bytes.
    memory: u64,
    /// The limit that new executors get instead. Null if that is the template's.
    instead: Option<u64>,
    /// Why the size was given up, in words.
    message: String,
    /// Whether the next OOM kill or change of `more_memory_steps` makes the group try again.
    can_retry: bool,
}

/// List all executors that currently exist
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/executors", responses((status = 200, body = Executors))))]
pub(super) async fn all(State(api): State<Api>) -> Result<Json<Executors>, Problem> {
    let snapshot = api.handle.snapshot().await?;
    let now = api.handle.now();
    let waiting = Internals(&api.handle).waiting_for_pool(&snapshot);
    let listed = snapshot.executors().filter_map(|(id, executor)| {
        let memory_env = executor.memory_env();
        let memory_env = memory_env.map(|(name, value)| (name.clone(), value.clone()));
        Some(Executor {
            id: id.to_string(),
            number: api.handle.display_number(id),
            group: executor.group().to_string(),
            age_ms: executor.age(now).map(|age| age.0),
            class: variant_name(&executor.class()?),
            registered: executor.is_registered(),
            counting: executor.counts(),
            leaves_by: executor.leaves_by().map(Why::rule),
            memory: executor.memory().or(executor.grant().memory),
            resizing: executor.is_resizing().then_some(true),
            memory_env: non_empty(memory_env.collect()),
            idle: executor.is_idle().then_some(true),
            hired_by: api.pool.read(|pool| Some(pool.hirer(id)?.to_string())),
            waiting_for_pool: waiting.contains(&id).then_some(true),
        })
    });
    let refused = snapshot.refused_memory().map(|(group, refused)| {
        let view = RefusedMemory {
            memory: refused.memory,
            instead: refused.instead,
            message: explanations::refused_memory(refused),
            can_retry: refused.retry_at <= snapshot.now(),
        };
        (group.to_string(), view)
    });
    Ok(Json(Executors {
        now: now.0,
        executors: listed.collect(),
        refused_memory: non_empty(refused.collect()),
    }))
}

fn non_empty<T>(map: BTreeMap<String, T>) -> Option<BTreeMap<String, T>> {
    (!map.is_empty()).then_some(map)
}
