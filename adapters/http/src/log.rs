//! Serves an executor's log as plain text. If the pod is gone, serves the output that was reported
//! in the executor's `lost` notice.

use super::{Api, executor_ref, notices::NoticeBuffer, peer::Peer, problem::Problem};
use axum::{
    body::Body,
    extract::{ConnectInfo, RawQuery, State},
    http::{HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use evenkeel_core::{ExecutorId, plan::Class};
use evenkeel_port::{LogError, LogParams, LogText};
use futures::{
    future::FutureExt,
    stream::{self, StreamExt},
};
use serde_json::Value;
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;

/// Response header that explains why the body is not the complete log of a running executor.
const NOTE_HEADER: &str = "evenkeel-note";
/// The log of a lost executor is closed after this much silence, because a dead node never closes
/// the stream.
const LOST_LOG_TIMEOUT: Duration = Duration::from_secs(10);

/// Get an executor's log as plain text
///
/// If there is no log, the body is empty and the `Evenkeel-Note` header explains why. If the
/// executor has terminated and its pod is gone, the body is the output from its `lost` notice, as
/// long as that notice is retained, and the header says so.
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/executors/{id}/log", operation_id = "log", params(("id" = String, Path,),
    ("follow" = Option<bool>, Query, description = "Keep streaming new output until the executor terminates"),
    ("tail" = Option<u64>, Query, description = "Number of most recent lines to start with; by default, the whole retained log")),
    responses((status = 200, content_type = "text/plain", body = String, headers(("Evenkeel-Note" = String, description = "Why the body is not the complete log of a running executor"))),
        (status = 403, body = Problem, description = "Without a token, only the user that runs the server may read logs"),
        (status = 404, body = Problem, description = "The executor was not found"),
        (status = 502, body = Problem, description = "The cluster failed to return the log"))))]
pub(super) async fn read(
    State(api): State<Api>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    path: executor_ref::PathParam,
    RawQuery(query): RawQuery,
) -> Result<Response, Problem> {
    let id = executor_ref::id(&api, path)?;
    let options = parse_query(query.as_deref().unwrap_or_default())?;
    let mut log = api.handle.log(id, options).await;
    let mut note = api
        .notices
        .lost_notice(id)
        .map(|_| "the executor has terminated; showing the log recorded at termination".to_owned());
    if let Err(error @ LogError::NotFollowed) = &log {
        note = Some(format!("{error}; showing the most recent lines"));
        let follow = false;
        log = api.handle.log(id, LogParams { follow, ..options }).await;
    }
    let text = match log {
        Ok(text) if options.follow => follow_until_end(text, &api.notices, id),
        Ok(text) => text,
        Err(error) => {
            let (text, reason) = fallback_text(&api, id, error).await?;
            note = Some(reason);
            stream::iter([Ok(text.into_bytes())]).boxed()
        }
    };
    // Extend the idle timeout: a log may be silent for a long time, and the client may read slowly.
    let stream_guard = peer.long_streams.begin();
    let mut response = plain_text_response(text.inspect(move |_| _ = &stream_guard).boxed());
    // The note may quote a server's message, but a header value must be one line of ASCII.
    let ascii = |note: String| note.replace(|c: char| !(c == ' ' || c.is_ascii_graphic()), "?");
    if let Some(Ok(note)) = note.map(|note| HeaderValue::try_from(ascii(note))) {
        response.headers_mut().insert(NOTE_HEADER, note);
    }
    Ok(response)
}

/// Follows `text` until it ends, the server closes, or the executor is lost and its log stays
/// silent.
fn follow_until_end(text: LogText, notices: &Arc<NoticeBuffer>, id: ExecutorId) -> LogText {
    let lost = notices.wait_until_lost(id).boxed().shared();
    let text = stream::unfold((text, lost), |(mut text, lost)| async move {
        let chunk = tokio::select! {
            biased;
            chunk = text.next() => chunk?,
            () = async { lost.clone().await; sleep(LOST_LOG_TIMEOUT).await } => return None,
        };
        Some((chunk, (text, lost)))
    });
    text.take_until(notices.closed()).boxed()
}

fn plain_text_response(text: LogText) -> Response {
    let headers = [
        (header::CONTENT_TYPE, "text/plain; charset=utf-8"),
        // Prevent browsers from interpreting the log as HTML.
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, Body::from_stream(text)).into_response()
}

/// Returns the fallback body and an explanatory note for when the cluster cannot provide the log.
async fn fallback_text(
    api: &Api,
    id: ExecutorId,
    error: LogError,
) -> Result<(String, String), Problem> {
    if let LogError::Failed(_) = error {
        return Err(Problem::new(StatusCode::BAD_GATEWAY, error.to_string()));
    }
    if let Some(end) = api.notices.lost_notice(id) {
        let message = end["evidence"]["message"].as_str().unwrap_or_default();
        if !message.is_empty() {
            let note = format!(
                "the executor has terminated: {error}; showing the message recorded at termination"
            );
            let mut message = message.trim_end().to_owned();
            if end["cause"]["create_rejected"].is_object() {
                // This text comes from the API server. Strip control characters so that it cannot
                // control a terminal.
                message = message.replace(|c: char| c.is_control() && c != '\n' && c != '\t', " ");
            }
            return Ok((format!("{message}\n"), note));
        }
        let cause = match &end["cause"] {
            Value::Object(cause) => cause.keys().next().cloned(),
            cause => cause.as_str().map(str::to_owned),
        };
        let cause = cause.unwrap_or_default();
        return Ok((
            String::new(),
            format!("the executor has terminated ({cause}): {error}"),
        ));
    }
    let snapshot = api.handle.snapshot().await?;
    let Some(executor) = snapshot.executor(id) else {
        return Err(Problem::not_found(format!("executor {id} not found")));
    };
    let note = match error {
        LogError::Gone => match executor.class() {
            Some(Class::Requested | Class::Created | Class::Pending) => {
                "the executor has not started yet"
            }
            _ => "the pod was just deleted; retry to get the message recorded at termination",
        }
        .to_owned(),
        error => error.to_string(),
    };
    Ok((String::new(), note))
}

/// Parses the query string into log options.
fn parse_query(query: &str) -> Result<LogParams, Problem> {
    let mut options = LogParams::default();
    for part in query.split('&').filter(|part| !part.is_empty()) {
        let (name, value) = part.split_once('=').unwrap_or((part, "true"));
        let is_valid = match name {
            "follow" => value.parse().map(|follow| options.follow = follow).is_ok(),
            "tail" => value.parse().map(|tail| options.tail = Some(tail)).is_ok(),
            _ => false,
        };
        if !is_valid {
            let reason =
                format!("invalid query parameter {part:?}: expected follow=true or tail=NUMBER");
            return Err(Problem::new(StatusCode::BAD_REQUEST, reason));
        }
    }
    Ok(options)
}
