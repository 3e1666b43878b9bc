//! Serves the in-memory flight record, as a download and as data for the history page.

use super::{Api, problem::Problem};
use axum::{extract::State, http::header, response::IntoResponse};
use evenkeel_runtime::{Flight, ReplayError};
use evenkeel_timeline::{History, Messages};
use std::{collections::VecDeque, ops::Range, sync::Arc};
use tokio::{sync::Mutex, task::spawn_blocking};

/// A history that is fed from memory.
pub(super) type LiveHistory = History<VecDeque<u8>>;

/// The history as of the last request for it, with the part of the record that it covers.
pub(super) type HistoryCache = Arc<Mutex<Option<(Range<u64>, LiveHistory)>>>;

fn read_error(error: impl std::fmt::Display) -> Problem {
    Problem::internal(format!("cannot read the flight record: {error}"))
}

async fn flight(api: &Api) -> Result<Flight, Problem> {
    let not_found = || Problem::not_found("this program has no in-memory flight record");
    api.handle.flight().await?.ok_or_else(not_found)
}

/// Brings a cached history up to date by replaying the steps that are new. It starts over once the
/// record has dropped its older half, which bounds its size.
fn catch_up(
    cached: Option<(Range<u64>, LiveHistory)>,
    fleet: &str,
    flight: &Flight,
) -> Result<LiveHistory, ReplayError> {
    let mut history = match cached.filter(|(range, _)| range.start == flight.range().start) {
        Some((range, mut history)) => {
            flight.write_steps_from(range.end, history.input_mut())?;
            history
        }
        None => {
            let mut record = VecDeque::new();
            flight.write_with_messages(&mut record)?;
            History::new(fleet, record, Messages::Keep)?
        }
    };
    history.read_steps()?;
    history.input_mut().shrink_to_fit();
    Ok(history)
}

/// Calls `read` with the fleet's history up to now.
pub(super) async fn with_history<T: Send + 'static>(
    api: &Api,
    read: impl FnOnce(&LiveHistory) -> T + Send + 'static,
) -> Result<T, Problem> {
    let mut cached = api.history.clone().lock_owned().await;
    let (fleet, flight) = (api.handle.fleet().clone(), flight(api).await?);
    let result = spawn_blocking(move || {
        let history = catch_up(cached.take(), &fleet, &flight).map_err(read_error)?;
        Ok(read(&cached.insert((flight.range(), history)).1))
    });
    result.await.map_err(read_error)?
}

/// Download the most recent part of the flight record, for `evenkeel replay` and `evenkeel report`
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/flight", responses((status = 200, content_type = "application/x-ndjson", body = String),
    (status = 404, body = Problem, description = "The program has no in-memory flight record"))))]
pub(super) async fn download(State(api): State<Api>) -> Result<impl IntoResponse, Problem> {
    // Serialize one download at a time, because each one copies the record.
    let guard = api.history.lock().await;
    let flight = flight(&api).await?;
    let written = spawn_blocking(move || {
        let mut record = Vec::new();
        flight.write_to(&mut record).map(|()| record)
    });
    let record = written.await.map_err(read_error)?.map_err(read_error)?;
    drop(guard);
    let fleet = api.handle.fleet();
    let name = format!("attachment; filename=\"{fleet}.flight.jsonl\"");
    let content_type = "application/x-ndjson".to_owned();
    let headers = [
        (header::CONTENT_TYPE, content_type),
        (header::CONTENT_DISPOSITION, name),
    ];
    Ok((headers, record))
}

/// Get the fleet's history from the flight record, in the format of the `evenkeel report` page
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/past", operation_id = "past", responses((status = 200, body = Object),
    (status = 404, body = Problem, description = "The program has no in-memory flight record"))))]
pub(super) async fn show(State(api): State<Api>) -> Result<impl IntoResponse, Problem> {
    let text = with_history(&api, |history| serde_json::to_string(&history.page()));
    let text = text.await?.map_err(read_error)?;
    Ok(([(header::CONTENT_TYPE, "application/json")], text))
}
