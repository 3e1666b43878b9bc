//! The timing of watches: bookmarks, timeouts, and injected stalls and disconnects.

use super::{timers::Timer, world::World};
use evenkeel_api::answer::Refused;
use evenkeel_core::{Span, Time};
use evenkeel_store::{Event, Selector, WatchId};

/// A server sends a bookmark about once a minute (measured: 59.1 to 60.6 s).
const BOOKMARK_INTERVAL_MS: (u64, u64) = (59_100, 60_600);
/// The last bookmark is sent this long before a watch's timeout.
const LAST_BOOKMARK: Span = Span::seconds(1);
/// A watch is closed after 5 to 10 minutes, the timeout that clients request.
const WATCH_TIMEOUT: (u64, u64) = (300_000, 600_000);

impl World {
    /// Opens a watch for changes after `from`. An expired revision is reported as an event, because
    /// the request itself returns 200. Without a `timeout`, the watch gets a typical one.
    pub(super) fn open_watch(
        &mut self,
        selector: &str,
        from: u64,
        timeout: Option<Span>,
    ) -> Result<WatchId, Refused> {
        let selector = Selector::parse(selector)?;
        let typical = || Span(self.rng.watch.between(WATCH_TIMEOUT.0, WATCH_TIMEOUT.1));
        let deadline = self.now.after(timeout.unwrap_or_else(typical));
        let is_expired = from < self.store.cached();
        let id = self.store.open_watch(selector, from, deadline);
        if !is_expired {
            self.timers.plan(deadline, Timer::WatchEnd(id));
            self.plan_bookmark(id, deadline);
        }
        Ok(id)
    }

    /// Returns the next event, if one is available. A watch that has ended or was never opened
    /// returns [`Event::Closed`].
    pub fn watch_event(&mut self, id: WatchId) -> Option<Event> {
        self.store.next_event(id)
    }

    /// Closes a watch from the client's side.
    pub fn watch_close(&mut self, id: WatchId) {
        self.store.watches.remove(&id);
    }

    /// Returns the number of open watches.
    #[must_use]
    pub fn open_watches(&self) -> usize {
        self.store.watches.len()
    }

    fn plan_bookmark(&mut self, id: WatchId, deadline: Time) {
        let every = self
            .rng
            .watch
            .between(BOOKMARK_INTERVAL_MS.0, BOOKMARK_INTERVAL_MS.1);
        let last = deadline.before(LAST_BOOKMARK);
        if self.now < last {
            self.timers
                .plan(self.now.after(Span(every)).min(last), Timer::Bookmark(id));
        }
    }

    pub(super) fn send_bookmark(&mut self, id: WatchId) {
        self.store.send_bookmark(id);
        if let Some(watch) = self.store.watches.get(&id) {
            self.plan_bookmark(id, watch.deadline);
        }
    }

    pub(super) fn end_watch(&mut self, id: WatchId, final_event: Event) {
        let revision = self.store.revision();
        if let Some(watch) = self.store.watches.get_mut(&id)
            && watch.end.is_none()
        {
            watch.end = Some((revision, final_event));
            self.store.signals += 1;
        }
    }

    /// Stalls all open watches, like dead connections that neither side has noticed. They deliver
    /// no events, no bookmarks and no end. Watches opened later work normally.
    pub fn stall_watches(&mut self) {
        for id in self.store.watches.keys().copied().collect::<Vec<_>>() {
            if let Some(watch) = self.store.watches.get_mut(&id) {
                watch.stalled = true;
            }
        }
    }

    /// Closes all watches, as a proxy between client and server might.
    pub fn close_watches(&mut self) {
        for id in self.store.watches.keys().copied().collect::<Vec<_>>() {
            self.close_watch(id);
        }
    }

    /// Closes one watch from the server's side.
    pub fn close_watch(&mut self, id: WatchId) {
        self.end_watch(id, Event::Closed);
    }
}
