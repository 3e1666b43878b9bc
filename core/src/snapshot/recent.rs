//! A sliding-window event counter.

use crate::types::{Moment, Span, Time};
use im::Vector;
use serde::{Deserialize, Serialize};

/// The times of the events within the window, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct RecentEvents(pub Vector<Moment>);

impl RecentEvents {
    /// Records an event at `now` and drops events that are at least `window` old.
    pub fn record(&mut self, now: Time, window: Span) {
        self.0.push_back(now.into());
        while let Some(at) = self.0.front()
            && at.after(window) <= now
        {
            self.0.pop_front();
        }
    }

    /// Returns the number of events within the window, and when the oldest of them expires.
    pub fn count(&self, now: Time, window: Span) -> (u64, Option<Time>) {
        let expiries = self.0.iter().map(|at| at.after(window));
        let mut expiries = expiries.filter(|at| *at > now);
        let first = expiries.next();
        (first.map_or(0, |_| 1 + expiries.count() as u64), first)
    }
}
