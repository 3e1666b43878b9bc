//! Decides when lists prove that a job is missing or has changed.
//!
//! A list may be as old as `list_lag`, and a single list may be wrong. So a claim that would end an
//! executor needs several lists, all of which are recent enough.

use super::Options;
use std::time::Duration;
use tokio::time::Instant;

/// A list call that has returned. Polls are numbered from 1.
#[derive(Clone, Copy, Debug)]
pub(super) struct Poll {
    pub number: u64,
    pub began: Instant,
    pub ended: Instant,
}

/// Counts the polls, and knows how far they can be trusted.
#[derive(Debug)]
pub(super) struct Lists {
    /// The number of polls that have begun.
    pub begun: u64,
    lag: Duration,
    /// How long lists must agree on a claim.
    period: Duration,
}

impl Lists {
    pub fn new(options: &Options) -> Self {
        Self {
            begun: 0,
            lag: options.list_lag,
            period: options.missing_timeout.max(options.poll_interval),
        }
    }

    /// Returns the time from which every call of the back end knows of a change that happens now.
    pub fn known_from(&self) -> Instant {
        Instant::now() + self.lag
    }

    /// Returns evidence that ignores the lists that begin before `from`, or are already under way.
    pub fn evidence_from(&self, from: Instant) -> Evidence {
        Evidence {
            first_poll: self.begun + 1,
            from,
            period: self.period,
            since: None,
        }
    }

    /// Returns evidence that ignores the lists that may not show a change that happens now.
    pub fn evidence(&self) -> Evidence {
        self.evidence_from(self.known_from())
    }
}

/// The lists that support one claim, such as that a job is missing.
#[derive(Clone, Copy, Debug)]
pub(super) struct Evidence {
    first_poll: u64,
    from: Instant,
    period: Duration,
    /// The end of the first list in the current run of lists that support the claim.
    since: Option<Instant>,
}

impl Evidence {
    /// Requires the lists to agree for at least `period`.
    pub fn lasting(mut self, period: Duration) -> Self {
        self.period = self.period.max(period);
        self
    }

    /// Returns whether a list that begins now would count.
    pub fn has_begun(&self) -> bool {
        Instant::now() >= self.from
    }

    /// Returns whether the poll is recent enough to count.
    pub fn admits(&self, poll: Poll) -> bool {
        poll.number >= self.first_poll && poll.began >= self.from
    }

    /// Records whether a list supports the claim, and returns whether the claim is proven.
    pub fn record(&mut self, poll: Poll, supports: bool) -> bool {
        if !supports {
            self.since = None;
        } else if self.admits(poll) {
            return poll.began >= *self.since.get_or_insert(poll.ended) + self.period;
        }
        false
    }
}
