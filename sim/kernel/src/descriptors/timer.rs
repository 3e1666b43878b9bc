//! A timer, for `timerfd_create` and for `setitimer`.

use super::Edges;
use crate::Millis;

#[derive(Default)]
pub struct Timer {
    /// The clock to which an absolute time refers.
    pub clock: i32,
    next: Option<Millis>,
    /// The period, or 0 for a timer that expires once.
    interval: Millis,
    /// The expirations that the process has not taken.
    pub expirations: u64,
    pub(super) edges: Edges,
}

impl Timer {
    pub fn new(clock: i32) -> Self {
        Self {
            clock,
            ..Self::default()
        }
    }

    pub fn set(&mut self, next: Option<Millis>, interval: Millis) {
        (self.next, self.interval, self.expirations) = (next, interval, 0);
    }

    /// Returns the interval and the time until the next expiration, as of the last update.
    pub fn setting(&self, now: Millis) -> [Millis; 2] {
        [
            self.interval,
            self.next.map_or(0, |at| at.saturating_sub(now)),
        ]
    }

    /// Returns when the timer becomes ready, unless it already is.
    pub fn next_due(&self) -> Option<Millis> {
        self.next.filter(|_| self.expirations == 0)
    }

    /// Counts the expirations until `now`, and returns whether the timer has become ready.
    pub fn update(&mut self, now: Millis) -> bool {
        let Some(at) = self.next.filter(|at| *at <= now) else {
            return false;
        };
        let count = 1 + (now - at).checked_div(self.interval).unwrap_or(0);
        self.next = (self.interval > 0).then(|| at.saturating_add(count * self.interval));
        let is_first = self.expirations == 0;
        self.expirations += count;
        if is_first {
            self.edges += Edges::INPUT;
        }
        is_first
    }
}
