//! Serves the in-memory flight record, as a download and as data for the history page.

use super::{Api, problem::Problem};
use axum::{extract::State, http::header, response::IntoResponse};
use evenkeel_runtime::Flight;
use evenkeel_timeline::{self as page, Page};
use std::{
    io,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{sync::Mutex, task::spawn_blocking, time::sleep_until};

/// How long a page built from the record is cached. Building one takes about a second when the
/// record is full.
const CACHE_TTL: Duration = Duration::from_secs(1);

/// The cached page: when its record was read, when the page was built, and the page itself.
pub(super) type PageCache = Arc<Mutex<Option<(Instant, Instant, Arc<Page>)>>>;

fn read_error(error: impl std::fmt::Display) -> Problem {
    Problem::internal(format!("cannot read the flight record: {error}"))
}

/// Serializes the most recent part of the flight record with `write`.
async fn record(
    api: &Api,
    write: fn(&Flight, &mut Vec<u8>) -> io::Result<()>,
) -> Result<Vec<u8>, Problem> {
    let not_found = || Problem::not_found("this program has no in-memory flight record");
    let flight = api.handle.flight().await?.ok_or_else(not_found)?;
    let written = spawn_blocking(move || {
        let mut record = Vec::new();
        write(&flight, &mut record).map(|()| record)
    });
    written.await.map_err(read_error)?.map_err(read_error)
}

/// Returns a page built from a record that was read after `moment`, so that it includes the
/// termination of any executor that was gone by then.
pub(super) async fn page_after(api: &Api, moment: Instant) -> Result<Arc<Page>, Problem> {
    let cached = api
        .page_cache
        .lock()
        .await
        .as_ref()
        .map(|entry| (entry.0, entry.1));
    if let Some((_, built_at)) = cached.filter(|(recorded, _)| *recorded < moment) {
        sleep_until((built_at + CACHE_TTL).into()).await;
    }
    page(api).await
}

/// Returns a page built from the flight record, cached for up to one second.
pub(super) async fn page(api: &Api) -> Result<Arc<Page>, Problem> {
    // Concurrent callers wait on the lock and share the result.
    let mut cached = api.page_cache.lock().await;
    if let Some((_, built_at, page)) = &*cached
        && built_at.elapsed() < CACHE_TTL
    {
        return Ok(page.clone());
    }
    let recorded = Instant::now();
    let record = record(api, |flight, out| flight.write_with_messages(out)).await?;
    let fleet = api.handle.fleet().clone();
    let built = spawn_blocking(move || page::with_messages(&fleet, &*record)).await;
    let (page, _) = built.map_err(read_error)?.map_err(read_error)?;
    let page = Arc::new(page);
    *cached = Some((recorded, Instant::now(), page.clone()));
    Ok(page)
}

/// Download the most recent part of the flight record, for `evenkeel replay` and `evenkeel report`
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/flight", responses((status = 200, content_type = "application/x-ndjson", body = String),
    (status = 404, body = Problem, description = "The program has no in-memory flight record"))))]
pub(super) async fn download(State(api): State<Api>) -> Result<impl IntoResponse, Problem> {
    // Serialize one download at a time, because each one copies the record.
    let guard = api.page_cache.lock().await;
    let record = record(&api, |flight, out| flight.write_to(out)).await?;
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
    let page = page(&api).await?;
    let text = spawn_blocking(move || serde_json::to_string(&*page)).await;
    let text = text.map_err(read_error)?.map_err(read_error)?;
    Ok(([(header::CONTENT_TYPE, "application/json")], text))
}
