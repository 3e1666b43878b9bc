//! GROW-4: how many effects may be under way, and when none may begin.

use super::groups::HoldReason;
use crate::{
    config::Config,
    input::{Failure, Outcome, Refusal},
    types::{ActionId, Group, Span, Time},
};
use serde::{Deserialize, Serialize};

const INITIAL_WINDOW: u32 = 8;
const INITIAL_HOLD: Span = Span::seconds(1);
const MAX_HOLD: Span = Span::seconds(60);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct ConcurrencyLimiter {
    /// The most creates under way.
    pub window: u32,
    pub creates_in_flight: u32,
    pub others_in_flight: u32,
    /// Creates numbered up to this one were issued before the last halving.
    halved_at: ActionId,
    hold: Option<Hold>,
    /// How many holds there were without a success between them.
    tries: u8,
    /// The only one whose requests the server has failed at since something last went well; None: nobody's.
    #[serde(rename = "suspect")]
    failing_source: Option<RequestSource>,
}

/// Whose requests: those of one group and one verb. What fails for one of these alone says nothing of the server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RequestSource {
    pub verb: Verb,
    pub group: Group,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Verb {
    Create,
    Delete,
    Patch,
    /// All that is done with claims.
    Claim,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Hold {
    pub until: Time,
    #[serde(rename = "why")]
    pub reason: HoldReason,
}

impl Default for ConcurrencyLimiter {
    fn default() -> Self {
        Self {
            window: INITIAL_WINDOW,
            creates_in_flight: 0,
            others_in_flight: 0,
            halved_at: ActionId(0),
            hold: None,
            tries: 0,
            failing_source: None,
        }
    }
}

impl ConcurrencyLimiter {
    /// The hold that stops all effects now.
    pub fn active_hold(&self, now: Time) -> Option<Hold> {
        self.hold.filter(|hold| hold.until > now)
    }

    /// An effect was answered. `newest` is the last action issued: those up to it belong to the same trouble.
    pub fn on_response(
        &mut self,
        config: &Config,
        now: Time,
        response: &Response<'_>,
        newest: ActionId,
    ) {
        use Failure::{Server, Throttled, TimedOut, Unreachable};
        let is_create = response.source.verb == Verb::Create;
        let in_flight = if is_create {
            &mut self.creates_in_flight
        } else {
            &mut self.others_in_flight
        };
        *in_flight = in_flight.saturating_sub(1);
        match response.outcome {
            Outcome::Refused(Refusal::Throttled { retry_after_ms }) => {
                self.pause_writes(now, HoldReason::Throttled, retry_after_ms.map(Span));
                self.halve_window(response, newest);
            }
            Outcome::Refused(Refusal::NotSent(_) | Refusal::Unauthorized) => {
                self.pause_writes(now, HoldReason::Unreachable, None);
            }
            Outcome::Unclear(Server(_) | Throttled) => {
                // A group's own pause stops its creates alone, and deletes that fail are many.
                if self.record_server_error(&response.source)
                    || response.source.verb == Verb::Delete
                {
                    self.pause_writes(now, HoldReason::Throttled, None);
                }
                self.halve_window(response, newest);
            }
            Outcome::Unclear(TimedOut | Unreachable) => self.halve_window(response, newest),
            Outcome::Refused(Refusal::TooLate) | Outcome::Unclear(_) => {}
            _ => {
                if is_create {
                    self.window = (self.window + 1).min(config.growing.max_in_flight);
                }
                if matches!(response.outcome, Outcome::Done { .. }) {
                    // What comes next starts with short waits again.
                    (self.tries, self.failing_source) = (0, None);
                }
            }
        }
    }

    /// The server answers again: nothing waits any more because it could not be reached.
    pub fn on_reachable(&mut self) {
        self.failing_source = None;
        if self
            .hold
            .is_some_and(|hold| hold.reason == HoldReason::Unreachable)
        {
            self.hold = None;
        }
    }

    /// The server failed at a request of this one: whether that is the server's own trouble, since it fails others too.
    fn record_server_error(&mut self, source: &RequestSource) -> bool {
        match &self.failing_source {
            Some(failing_source) => failing_source != source,
            None => {
                self.failing_source = Some(source.clone());
                false
            }
        }
    }

    /// What fails while a hold lasts belongs to the same trouble, and makes it no longer; but for a Retry-After.
    fn pause_writes(&mut self, now: Time, reason: HoldReason, retry_after: Option<Span>) {
        let span = match retry_after {
            // A maintenance page may name hours, and the server be back long before.
            Some(span) => span.min(MAX_HOLD),
            None if self.active_hold(now).is_some() => return,
            None => {
                let span = INITIAL_HOLD.doubled(self.tries, MAX_HOLD);
                self.tries = self.tries.saturating_add(1);
                span
            }
        };
        let until = now.after(span);
        if self.hold.is_none_or(|hold| hold.until < until) {
            self.hold = Some(Hold { until, reason });
        }
    }

    fn halve_window(&mut self, response: &Response<'_>, newest: ActionId) {
        let is_create = response.source.verb == Verb::Create;
        if is_create && !response.group_already_failing && response.action > self.halved_at {
            self.window = (self.window / 2).max(1);
            self.halved_at = newest;
        }
    }
}

/// An answer, as far as it concerns the governor.
pub(crate) struct Response<'a> {
    pub action: ActionId,
    pub source: RequestSource,
    /// Its group is in trouble already, and was only tried again.
    pub group_already_failing: bool,
    pub outcome: &'a Outcome,
}

pub(super) const INITIAL_RETRY_DELAY: Span = Span::seconds(1);
const MAX_RETRY_DELAY: Span = Span::seconds(60);

/// SEE-4: the wait before something without a number of its own is repeated.
pub(crate) fn retry_delay(tries: u8) -> Span {
    INITIAL_RETRY_DELAY.doubled(tries, MAX_RETRY_DELAY)
}
