//! GROW-4: the adaptive concurrency limiter. It limits the number of in-flight writes, and pauses
//! all writes while the server is overloaded or unreachable.

use crate::{
    config::{Config, Ramp},
    input::Failure,
    observed::{Outcome, Refusal},
    rules::fail::hold::HoldReason,
    snapshot::{GroupState, Reducer},
    types::{ActionId, Group, Span, Time},
};
use serde::{Deserialize, Serialize};

const INITIAL_WINDOW: u32 = 8;
const MAX_RETRY_AFTER: Span = Span::seconds(60);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct ConcurrencyLimiter {
    /// Maximum number of in-flight creates.
    pub window: u32,
    pub creates_in_flight: u32,
    pub others_in_flight: u32,
    /// The newest action when the window was last halved. Failures of creates up to this one do not
    /// halve it again.
    halved_at: ActionId,
    hold: Option<Hold>,
    /// Number of consecutive holds without a successful request in between.
    tries: u8,
    /// The first source whose request got a server error since the last success, or `None` if there
    /// has been no such error.
    #[serde(rename = "suspect")]
    failing_source: Option<RequestSource>,
    /// Whether the last write could not be sent, and no request has reached the server since.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    is_unreachable: bool,
}

/// The group and verb of a request. Errors that are limited to one source do not indicate a
/// server-wide problem.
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
    /// Any action on a claim.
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
            is_unreachable: false,
        }
    }
}

impl ConcurrencyLimiter {
    /// Returns the hold that pauses all writes, if it is active at `now`.
    pub fn active_hold(&self, now: Time) -> Option<Hold> {
        self.hold.filter(|hold| hold.until > now)
    }

    /// Returns how many writes may be in flight in a window of `size`. A single write is enough to
    /// detect that an unreachable server is back.
    pub fn limit(&self, size: u32) -> u32 {
        match self.is_unreachable {
            true => size.min(1),
            false => size,
        }
    }

    /// Updates the limiter with a response. `newest` is the last issued action: failures of actions
    /// up to it belong to the same incident.
    fn on_response(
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
        self.is_unreachable = match response.outcome {
            Outcome::Refused(Refusal::NotSent(_) | Refusal::Unauthorized) => {
                config.probes_unreachable_server()
            }
            Outcome::Refused(Refusal::TooLate) => self.is_unreachable,
            _ => false,
        };
        match response.outcome {
            Outcome::Refused(Refusal::Throttled { retry_after_ms }) => {
                self.pause_writes(config, now, HoldReason::Throttled, retry_after_ms.map(Span));
                self.halve_window(response, newest);
            }
            Outcome::Refused(Refusal::NotSent(_) | Refusal::Unauthorized) => {
                self.pause_writes(config, now, HoldReason::Unreachable, None);
            }
            Outcome::Unclear(error) if matches!(error.failure, Server(_) | Throttled) => {
                // Failed deletes always pause all writes, because a group's own hold only stops its
                // creates and deletes can fail in large numbers.
                if self.record_server_error(&response.source)
                    || response.source.verb == Verb::Delete
                {
                    self.pause_writes(config, now, HoldReason::Throttled, None);
                }
                self.halve_window(response, newest);
            }
            Outcome::Unclear(error) if matches!(error.failure, TimedOut | Unreachable) => {
                self.halve_window(response, newest);
            }
            Outcome::Refused(Refusal::TooLate) | Outcome::Unclear(_) => {}
            _ => {
                if is_create {
                    self.window = (self.window + 1).min(config.growing.max_in_flight);
                }
                if matches!(response.outcome, Outcome::Done { .. }) {
                    // After a success, the next hold starts at the shortest delay again.
                    (self.tries, self.failing_source) = (0, None);
                }
            }
        }
    }

    /// Records that the server is responding again, and ends a hold that was caused by its being
    /// unreachable.
    pub fn on_reachable(&mut self) {
        (self.failing_source, self.is_unreachable) = (None, false);
        self.hold.take_if(|it| it.reason == HoldReason::Unreachable);
    }

    /// Records a renewal of the lease. It shows that an unreachable server is back only if it
    /// `has_recovered` from a failure, because a lease file can be renewed throughout an outage.
    pub fn on_lease_renewed(&mut self, has_recovered: bool) {
        if has_recovered || !self.is_unreachable {
            self.on_reachable();
        }
    }

    /// Records a server error for `source`. Returns `true` if a different source has failed too,
    /// which indicates a server-wide problem.
    fn record_server_error(&mut self, source: &RequestSource) -> bool {
        self.failing_source.get_or_insert_with(|| source.clone()) != source
    }

    /// Pauses all writes. Failures during a hold belong to the same incident and do not extend it,
    /// unless they have a Retry-After.
    fn pause_writes(
        &mut self,
        config: &Config,
        now: Time,
        reason: HoldReason,
        retry_after: Option<Span>,
    ) {
        let span = match retry_after {
            // Cap Retry-After: a maintenance page may specify hours although the server is back
            // much sooner.
            Some(span) => span.min(MAX_RETRY_AFTER),
            None if self.active_hold(now).is_some() => return,
            None => {
                let span = retry_delay(config, self.tries);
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

/// The parts of a response that the concurrency limiter needs.
struct Response<'a> {
    action: ActionId,
    source: RequestSource,
    /// Whether the group was already failing and this request was only a test of whether it has
    /// recovered.
    group_already_failing: bool,
    outcome: &'a Outcome,
}

pub(crate) const INITIAL_RETRY_DELAY: Span = Span::seconds(1);

impl GroupState {
    /// GROW-4 (fixed ramp): returns how many creates the group may issue now, and when the next
    /// batch starts.
    pub fn batch_capacity(&self, config: &Config, now: Time) -> (u32, Option<Time>) {
        match (config.growing.ramp, self.batch) {
            (Ramp::Governed, _) => (u32::MAX, None),
            (Ramp::Fixed { size, every }, Some((began, used))) if now < began.after(every) => {
                (size.saturating_sub(used), Some(began.after(every)))
            }
            (Ramp::Fixed { size, every }, _) => (size, Some(now.after(every))),
        }
    }

    /// GROW-4 (fixed ramp): counts an issued create against the current batch, or starts a new
    /// batch.
    pub fn count_batch_create(&mut self, config: &Config, now: Time) {
        if let Ramp::Fixed { every, .. } = config.growing.ramp {
            self.batch = match self.batch {
                Some((began, used)) if now < began.after(every) => Some((began, used + 1)),
                _ => Some((now, 1)),
            };
        }
    }
}

impl Reducer<'_> {
    pub(crate) fn notify_limiter(
        &mut self,
        action: ActionId,
        verb: Verb,
        group: Option<Group>,
        outcome: &Outcome,
    ) {
        let (config, now, newest) = (self.config, self.now, self.newest_action);
        let group = group.unwrap_or_else(|| "".into());
        let is_failing = |state: &GroupState| state.single_create_reason().is_some();
        let response = Response {
            action,
            group_already_failing: self.groups.matches(&group, is_failing),
            source: RequestSource { verb, group },
            outcome,
        };
        self.limiter.on_response(config, now, &response, newest);
    }
}

/// SEE-4: returns the exponential backoff delay for retries that have no configured delay of their
/// own.
pub(crate) fn retry_delay(config: &Config, tries: u8) -> Span {
    let max = config.growing.api_retry_max.max(INITIAL_RETRY_DELAY);
    INITIAL_RETRY_DELAY.doubled(tries, max)
}
