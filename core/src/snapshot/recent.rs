//! How often something has happened lately.

use crate::types::{Moment, Span, Time};
use im::Vector;
use serde::{Deserialize, Serialize};

/// When it happened, as long as that counts; oldest first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct RecentEvents(pub Vector<Moment>);

impl RecentEvents {
    /// It happens once more; what was so long ago counts no more.
    pub fn record(&mut self, now: Time, window: Span) {
        self.0.push_back(now.into());
        while let Some(at) = self.0.front()
            && at.after(window) <= now
        {
            self.0.pop_front();
        }
    }

    /// How often it has happened by now, and when that is one less.
    pub fn count(&self, now: Time, window: Span) -> (u64, Option<Time>) {
        let expiries = self.0.iter().map(|at| at.after(window));
        let mut expiries = expiries.filter(|at| *at > now);
        let first = expiries.next();
        (first.map_or(0, |_| 1 + expiries.count() as u64), first)
    }
}
