//! What becomes of a fleet, as server-sent events: each has an id, and who comes back goes on after the last one heard. Who has
//! heard none yet knows from the answer's header where it began.
//!
//! An id is `LIFE-NUMBER`. The next server numbers anew, so who listened to the last one is told that notices were missed.

use super::{Api, problem::Problem};
use crate::{Event, json as to_json, lock::lock};
use axum::{
    extract::State,
    http::{HeaderMap, HeaderValue, StatusCode},
    response::{
        IntoResponse,
        sse::{self, KeepAlive, Sse},
    },
};
use evenkeel_core::{ExecutorId, Time};
use futures::stream;
use serde_json::{Value, json};
use std::{
    collections::VecDeque,
    convert::Infallible,
    sync::{Arc, Mutex},
    time::{SystemTime, UNIX_EPOCH},
};
use tokio::sync::watch;

/// So many are kept for those who come back.
const MAX_NOTICES: usize = 10_000;
/// The same where only programs of our own user ask.
const MAX_LOCAL_NOTICES: usize = 1_000;

/// The same as JSON, all together, in bytes: they may hold what servers and executors said.
const MAX_BUFFER_BYTES: usize = 16 << 20;

/// The newest notices, each with its number.
#[derive(Debug, Default)]
struct RecentNotices {
    notices: VecDeque<(u64, Arc<Value>)>,
    bytes: usize,
}

impl RecentNotices {
    /// Keeps so many at most, of so many bytes. The number that it has now.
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

    /// The number of the newest one; 0: there was none yet.
    fn last(&self) -> u64 {
        self.notices.back().map_or(0, |(number, _)| *number)
    }
}

/// The notices that were given so far.
#[derive(Debug)]
pub(super) struct NoticeBuffer {
    /// When this began, in milliseconds: another server has another.
    epoch: u128,
    recent: Mutex<RecentNotices>,
    max_count: usize,
    /// The number of the last one; None: nothing more will come.
    last: watch::Sender<Option<u64>>,
}

impl NoticeBuffer {
    /// One that keeps fewer where only programs of our own user ask.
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
        let mut notice = match event {
            Event::Notice(notice) => to_json::numbered_notice(notice, number),
            Event::Trouble(warning) => {
                json!({"notice": "trouble", "trouble": warning.to_string()})
            }
            Event::Action { .. } | Event::Answer { .. } => return,
        };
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

    /// Comes back when this is closed.
    pub(super) fn closed(&self) -> impl Future<Output = ()> + Send + 'static {
        let mut last = self.last.subscribe();
        async move {
            let _ = last.wait_for(Option::is_none).await;
        }
    }

    /// How that executor was lost, where that is kept.
    pub(super) fn lost_notice(&self, executor: ExecutorId) -> Option<Arc<Value>> {
        self.lost_notice_after(0, executor)
    }

    /// The same, where it was told after that number.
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

    /// Comes back when it is told that this executor was lost, or was told before; and when this is closed.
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

    /// The first one after that number.
    fn after(&self, cursor: u64) -> Option<(u64, Arc<Value>)> {
        let recent = lock(&self.recent);
        let notices = &recent.notices;
        let index = notices.partition_point(|(number, _)| *number <= cursor);
        notices.get(index).cloned()
    }

    /// The number in the id of a notice of this life that was given; None where it is another's.
    fn parse_id(&self, id: &str) -> Option<u64> {
        let (epoch, number) = id.split_once('-')?;
        let number = number.parse().ok()?;
        (epoch.parse() == Ok(self.epoch) && number <= self.last_number()).then_some(number)
    }

    /// The number of the newest one; 0: there was none yet.
    fn last_number(&self) -> u64 {
        lock(&self.recent).last()
    }

    fn id(&self, number: u64) -> String {
        format!("{}-{number}", self.epoch)
    }

    fn event(&self, number: u64, notice: &Value) -> sse::Event {
        let name = notice["notice"].as_str().unwrap_or_default();
        let event = sse::Event::default().event(name);
        // Who reads line by line knows the number before the notice.
        let event = event.id(self.id(number));
        event.data(notice.to_string())
    }
}

/// One who listens.
struct Subscriber {
    buffer: Arc<NoticeBuffer>,
    last: watch::Receiver<Option<u64>>,
    cursor: u64,
    /// Some were given that this one can't hear any more.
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

/// Hear what becomes of the executors, as server-sent events
///
/// The name of each event is what happened: `started`, `drain`, `refuse`, `lost`, `raised`, `cleared`, `backoff`, `halted` or
/// `trouble`; its data is a JSON object, with the moment under `at`, in milliseconds since the controller started, and the executor's id and number under `executor`
/// and `number`. Who comes
/// back with the header `Last-Event-ID` hears what came since (0: all that is kept, the last 10,000). Where some of that can't
/// be told any more, `missed` comes first: `GET /v1/fleet` says how it stands. The answer has the same header, for who comes
/// back without having heard any.
#[cfg_attr(feature = "openapi", utoipa::path(get, path = "/v1/notices", params(("last-event-id" = Option<String>, Header, description = "The last one heard")),
    responses((status = 200, content_type = "text/event-stream", body = String, headers(("Last-Event-ID" = String, description = "The newest one by then"))))))]
pub(super) async fn listen(
    State(api): State<Api>,
    headers: HeaderMap,
) -> Result<impl IntoResponse, Problem> {
    let last = api.notices.last.subscribe();
    let id = headers.get("last-event-id").map(HeaderValue::to_str);
    let id = id.transpose().map_err(|_| {
        let reason = "Last-Event-ID is to be the id of a notice, or 0";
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
        // The newest one is there, however long it is.
        assert_eq!(push(2000), (1, 101, 2002));
        let last = (0..100).map(|_| push(8)).last();
        assert_eq!(last, Some((20, 201, 200)));
    }
}
