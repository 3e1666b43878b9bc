//! Streams a fleet's notices as server-sent events. Each event has an id, so a client can reconnect
//! and resume after the last event it received. A client that has not received any yet can use the
//! starting id from the response header.
//!
//! An id has the form `EPOCH-NUMBER`. A restarted server has a new epoch and numbers from 1 again,
//! so clients of the previous server get a `missed` event.

use super::{Api, problem::Problem};
use axum::{
    extract::State,
    http::{HeaderMap, HeaderValue, StatusCode},
    response::{
        IntoResponse,
        sse::{self, KeepAlive, Sse},
    },
};
use evenkeel_core::{ExecutorId, Time};
use evenkeel_port::util::lock;
use evenkeel_runtime::{Event, json as to_json};
use futures::stream;
use serde_json::{Value, json};
use std::{
    collections::VecDeque,
    convert::Infallible,
    sync::{Arc, Mutex},
    time::{SystemTime, UNIX_EPOCH},
};
use tokio::sync::watch;

/// Number of notices retained for clients that reconnect.
const MAX_NOTICES: usize = 10_000;
/// Number of notices retained by a server that was started on a Unix socket.
const MAX_LOCAL_NOTICES: usize = 1_000;

/// Maximum total size of the retained notices as JSON, in bytes. Notices can contain long messages
/// from servers and executors.
const MAX_BUFFER_BYTES: usize = 16 << 20;

/// The most recent notices, each with its sequence number.
#[derive(Debug, Default)]
struct RecentNotices {
    notices: VecDeque<(u64, Arc<Value>)>,
    bytes: usize,
}

impl RecentNotices {
    /// Appends a notice and returns its sequence number. Drops the oldest notices beyond
    /// `max_count` or `max_bytes`.
    fn push(&mut self, notice: Value, max_count: usize, max_bytes: usize) -> u64 {
        let number = self.last() + 1;
        self.bytes += notice.to_string().len();
        self.notices.push_back((number, Arc::new(notice)));
        // The newest one is always kept.
        while self.notices.len() > max_count || (self.bytes > max_bytes && self.notices.len() > 1) {
            let oldest = self.notices.pop_front();
            self.bytes -= oldest.map_or(0, |(_, notice)| notice.to_string().len());
        }
        number
    }

    /// Returns the sequence number of the newest notice, or 0 if there is none.
    fn last(&self) -> u64 {
        self.notices.back().map_or(0, |(number, _)| *number)
    }
}

/// Buffers recent notices and wakes the clients that stream them.
#[derive(Debug)]
pub(super) struct NoticeBuffer {
    /// Creation time in Unix milliseconds, which distinguishes this server's ids from those of
    /// other servers.
    epoch: u128,
    recent: Mutex<RecentNotices>,
    max_count: usize,
    /// Sequence number of the newest notice, or `None` once the buffer is closed.
    last: watch::Sender<Option<u64>>,
}

impl NoticeBuffer {
    /// Creates an empty buffer. A `local` server (on a Unix socket) retains fewer notices.
    pub(super) fn new(local: bool) -> Self {
        let since = SystemTime::now().duration_since(UNIX_EPOCH);
        Self {
            epoch: since.unwrap_or_default().as_millis(),
            recent: Mutex::default(),
            max_count: if local {
                MAX_LOCAL_NOTICES
            } else {
                MAX_NOTICES
            },
            last: watch::Sender::new(Some(0)),
        }
    }

    pub(super) fn publish(
        &self,
        event: &Event,
        at: Time,
        number: impl Fn(ExecutorId) -> Option<u32>,
    ) {
        let notice = match event {
            Event::Notice(notice) => to_json::numbered_notice(notice, number),
            Event::Trouble(warning) => {
                let mut notice = to_json::warning(warning);
                notice["notice"] = "trouble".into();
                notice
            }
            _ => return,
        };
        self.push(notice, at);
    }

    pub(super) fn push(&self, mut notice: Value, at: Time) {
        notice["at"] = at.0.into();
        let mut recent = lock(&self.recent);
        let number = recent.push(notice, self.max_count, MAX_BUFFER_BYTES);
        self.last.send_if_modified(|last| {
            let open = last.is_some();
            *last = last.map(|_| number);
            open
        });
    }

    pub(super) fn close(&self) {
        self.last.send_replace(None);
    }

    /// Resolves when the buffer is closed.
    pub(super) fn closed(&self) -> impl Future<Output = ()> + Send + 'static {
        let mut last = self.last.subscribe();
        async move {
            let _ = last.wait_for(Option::is_none).await;
        }
    }

    /// Returns the `lost` notice of `executor`, if it is still retained.
    pub(super) fn lost_notice(&self, executor: ExecutorId) -> Option<Arc<Value>> {
        self.lost_notice_after(0, executor)
    }

    /// Returns the `lost` notice of `executor`, if its sequence number is greater than `cursor`.
    fn lost_notice_after(&self, cursor: u64, executor: ExecutorId) -> Option<Arc<Value>> {
        let id = executor.to_string();
        let recent = lock(&self.recent);
        let lost = recent
            .notices
            .iter()
            .rev()
            .take_while(|(number, _)| *number > cursor);
        let mut lost = lost.map(|(_, notice)| notice);
        let found = lost.find(|notice| notice["notice"] == "lost" && notice["executor"] == *id);
        found.cloned()
    }

    /// Resolves when the buffer has a `lost` notice for `executor`, whether old or new, or when the
    /// buffer is closed.
    pub(super) fn wait_until_lost(
        self: &Arc<Self>,
        executor: ExecutorId,
    ) -> impl Future<Output = ()> + Send + 'static {
        let (buffer, mut last) = (Arc::clone(self), self.last.subscribe());
        async move {
            let mut cursor = 0;
            loop {
                let Some(newest) = *last.borrow_and_update() else {
                    return;
                };
                if buffer.lost_notice_after(cursor, executor).is_some() {
                    return;
                }
                cursor = newest;
                if last.changed().await.is_err() {
                    return;
                }
            }
        }
    }

    /// Returns the first retained notice with a sequence number greater than `cursor`.
    fn after(&self, cursor: u64) -> Option<(u64, Arc<Value>)> {
        let recent = lock(&self.recent);
        let notices = &recent.notices;
        let index = notices.partition_point(|(number, _)| *number <= cursor);
        notices.get(index).cloned()
    }

    /// Parses an event id into its sequence number. Returns `None` if this server did not issue the
    /// id.
    fn parse_id(&self, id: &str) -> Option<u64> {
        let (epoch, number) = id.split_once('-')?;
        let number = number.parse().ok()?;
        (epoch.parse() == Ok(self.epoch) && number <= self.last_number()).then_some(number)
    }

    /// Returns the sequence number of the newest notice, or 0 if there is none.
    fn last_number(&self) -> u64 {
        lock(&self.recent).last()
    }

    fn id(&self, number: u64) -> String {
        format!("{}-{number}", self.epoch)
    }

    fn event(&self, number: u64, notice: &Value) -> sse::Event {
        let name = notice["notice"].as_str().unwrap_or_default();
        let event = sse::Event::default().event(name);
        // Send the id before the data, so that a client that reads line by line has it when the
        // notice arrives.
        let event = event.id(self.id(number));
        event.data(notice.to_string())
    }
}

/// A client's position in the notice stream.
struct Subscriber {
    buffer: Arc<NoticeBuffer>,
    last: watch::Receiver<Option<u64>>,
    cursor: u64,
    /// Whether the client has missed notices that can no longer be delivered.
    missed: bool,
}

impl Subscriber {
    async fn next(mut self) -> Option<(Result<sse::Event, Infallible>, Self)> {
        loop {
            let open = self.last.borrow_and_update().is_some();
            let next = self.buffer.after(self.cursor);
            let number = next.as_ref().map_or(self.cursor + 1, |(number, _)| *number);
            let notice = match next {
                _ if self.missed || number > self.cursor + 1 => {
                    self.missed = false;
                    self.cursor = number - 1;
                    Arc::new(json!({"notice": "missed"}))
                }
                Some((_, notice)) => {
                    self.cursor = number;
                    notice
                }
                None if !open || self.last.changed().await.is_err() => return None,
                None => continue,
            };
            let event = self.buffer.event(self.cursor, &notice);
            return Some((Ok(event), self));
        }
    }
}

/// Stream notices about the executors as server-sent events
///
/// The event name is `started`, `drain`, `refuse`, `lost`, `raised`, `cleared`, `backoff`, `halted`,
/// `trouble` or `stopped`, which is the last one and has the fleet's final `verdict`.
/// The data is a JSON object with the time in `at` (milliseconds since the controller
/// started), and the executor's id and number in `executor` and `number`. To resume, reconnect with
/// the `Last-Event-ID` header; 0 replays all retained notices (the last 10,000). If some of the
/// requested notices are no longer available, the stream starts with a `missed` event: use
/// `GET /v1/fleet` to get the current state. The response also has a `Last-Event-ID` header, for
/// clients that have to reconnect before receiving any event.
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/notices", params(("last-event-id" = Option<String>, Header, description = "The id of the last event received")),
    responses((status = 200, content_type = "text/event-stream", body = String, headers(("Last-Event-ID" = String, description = "The id of the newest event when the stream was opened"))))))]
pub(super) async fn listen(
    State(api): State<Api>,
    headers: HeaderMap,
) -> Result<impl IntoResponse, Problem> {
    let last = api.notices.last.subscribe();
    let id = headers.get("last-event-id").map(HeaderValue::to_str);
    let id = id.transpose().map_err(|_| {
        let reason = "Last-Event-ID must be the id of a notice, or 0";
        Problem::new(StatusCode::BAD_REQUEST, reason)
    })?;
    let newest = api.notices.last_number();
    let cursor = match id {
        None => Some(newest),
        Some("0") => Some(0),
        Some(id) => api.notices.parse_id(id),
    };
    let newest = [("last-event-id", api.notices.id(newest))];
    let subscriber = Subscriber {
        buffer: api.notices,
        last,
        cursor: cursor.unwrap_or(0),
        missed: cursor.is_none(),
    };
    let notices = Sse::new(stream::unfold(subscriber, Subscriber::next));
    Ok((newest, notices.keep_alive(KeepAlive::default())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffer_is_bounded_by_count_and_size() {
        let mut recent = RecentNotices::default();
        let mut push = |length| {
            recent.push(json!("x".repeat(length)), 20, 1000);
            (recent.notices.len(), recent.last(), recent.bytes)
        };
        let last = (0..100).map(|_| push(98)).last();
        assert_eq!(last, Some((10, 100, 1000)));
        // The newest notice is retained even if it exceeds the size limit.
        assert_eq!(push(2000), (1, 101, 2002));
        let last = (0..100).map(|_| push(8)).last();
        assert_eq!(last, Some((20, 201, 200)));
    }
}
