//! The API server's watches: event delivery from a revision, bookmarks, and timeouts.

use super::{
    refusal,
    selector::Selector,
    timers::Timer,
    versioned_store::Change,
    watch::{Event, Watch, WatchId},
    world::World,
};
use crate::api::{answer::Refused, pod::Pod};
use evenkeel_core::{Span, Time};
use std::sync::Arc;

/// A server sends a bookmark about once a minute (measured: 59.1 to 60.6 s).
const BOOKMARK_INTERVAL_MS: (u64, u64) = (59_100, 60_600);
/// The last bookmark is sent this long before a watch's timeout.
const LAST_BOOKMARK: Span = Span::seconds(1);
/// A watch is closed after 5 to 10 minutes, the timeout that clients request.
const WATCH_TIMEOUT: (u64, u64) = (300_000, 600_000);

impl World {
    /// Opens a watch for changes after `from`. An expired revision is reported as an event, because
    /// the request itself returns 200.
    pub(super) fn open_watch(&mut self, selector: &str, from: u64) -> Result<WatchId, Refused> {
        let selector = Selector::parse(selector)?;
        self.last_watch += 1;
        let id = WatchId(self.last_watch);
        let expired = from < self.store.cached();
        let timeout = self.rng.watch.between(WATCH_TIMEOUT.0, WATCH_TIMEOUT.1);
        let watch = Watch {
            selector,
            from,
            cursor: from,
            deadline: self.now.after(Span(timeout)),
            bookmark: None,
            stalled: false,
            end: expired.then(|| {
                let error = refusal::too_old(from, self.store.cached());
                (from, Event::Error(error))
            }),
        };
        if !expired {
            self.timers.plan(watch.deadline, Timer::WatchEnd(id));
            self.plan_bookmark(id, watch.deadline);
        }
        self.watches.insert(id, watch);
        Ok(id)
    }

    /// Returns the next event, if one is available. A watch that has ended or was never opened
    /// returns [`Event::Closed`].
    pub fn watch_event(&mut self, id: WatchId) -> Option<Event> {
        let Some(watch) = self.watches.get_mut(&id) else {
            return Some(Event::Closed);
        };
        if watch.stalled {
            return None;
        }
        if !self.store.has_history_after(watch.cursor) {
            // The watch was expired from the start, or its reader is too slow. Servers disconnect
            // both.
            let end = watch
                .end
                .take()
                .map_or(Event::Closed, |(_, final_event)| final_event);
            self.watches.remove(&id);
            return Some(end);
        }
        let last = watch.end.as_ref().map(|(revision, _)| *revision);
        let until = watch.bookmark.or(last).unwrap_or(u64::MAX);
        for change in self.store.pods.changes_after(watch.cursor) {
            if change.revision > until {
                break;
            }
            watch.cursor = change.revision;
            if let Some(event) = event_for(&watch.selector, change) {
                return Some(event);
            }
        }
        if let Some(bookmark) = watch.bookmark.take() {
            watch.cursor = watch.cursor.max(bookmark);
            return Some(Event::Bookmark(bookmark));
        }
        let (_, end) = watch.end.take()?;
        self.watches.remove(&id);
        Some(end)
    }

    /// Closes a watch from the client's side.
    pub fn watch_close(&mut self, id: WatchId) {
        self.watches.remove(&id);
    }

    /// Returns the number of open watches.
    #[must_use]
    pub fn open_watches(&self) -> usize {
        self.watches.len()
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
        let revision = self.store.revision();
        let Some(watch) = self.watches.get_mut(&id) else {
            return;
        };
        // A watch from a future revision stays silent until that revision is reached.
        if revision >= watch.from {
            watch.bookmark = Some(revision);
            self.signals += 1;
        }
        let deadline = watch.deadline;
        self.plan_bookmark(id, deadline);
    }

    pub(super) fn end_watch(&mut self, id: WatchId, final_event: Event) {
        let revision = self.store.revision();
        if let Some(watch) = self.watches.get_mut(&id)
            && watch.end.is_none()
        {
            watch.end = Some((revision, final_event));
            self.signals += 1;
        }
    }

    /// Stalls all open watches, like dead connections that neither side has noticed. They deliver
    /// no events, no bookmarks and no end. Watches opened later work normally.
    pub fn stall_watches(&mut self) {
        for id in self.watches.keys().copied().collect::<Vec<_>>() {
            if let Some(watch) = self.watches.get_mut(&id) {
                watch.stalled = true;
            }
        }
    }

    /// Closes all watches, as a proxy between client and server might.
    pub fn close_watches(&mut self) {
        for id in self.watches.keys().copied().collect::<Vec<_>>() {
            self.close_watch(id);
        }
    }

    /// Closes one watch from the server's side.
    pub fn close_watch(&mut self, id: WatchId) {
        self.end_watch(id, Event::Closed);
    }
}

/// Returns the event that a watch with `selector` gets for `change`, if any.
fn event_for(selector: &Selector, change: &Change<Arc<Pod>>) -> Option<Event> {
    if change.lost {
        return None;
    }
    let selected = |pod: &Pod| selector.matches(&pod.metadata.labels);
    let matched_before = change.before.as_deref().is_some_and(selected);
    let matches_now = !change.removed && selected(&change.after);
    match (matched_before, matches_now, &change.before) {
        (false, true, _) => Some(Event::Added(Arc::clone(&change.after))),
        (true, true, _) => Some(Event::Modified(Arc::clone(&change.after))),
        (true, false, _) if change.removed => Some(Event::Deleted(Arc::clone(&change.after))),
        (true, false, Some(before)) => {
            let mut unselected = Pod::clone(before);
            unselected.metadata.resource_version = change.revision.to_string();
            Some(Event::Deleted(Arc::new(unselected)))
        }
        _ => None,
    }
}
