//! Sends one request at a time, and backs off after failures.

use super::port::{LifetimeError, Request};
use crate::{
    fleet::command::{CommandId, Outbox},
    types::{Span, Time},
};

const FIRST_RETRY_DELAY: Span = Span(250);
const MAX_RETRY_DELAY: Span = Span::seconds(60);

#[derive(Clone, Debug, Default)]
pub(super) struct Lane {
    in_flight: Option<(CommandId, Request, Time)>,
    retry_at: Time,
    failures: u8,
    /// The latest error, until the lane has achieved its goal.
    pub error: Option<LifetimeError>,
}

impl Lane {
    pub fn is_busy(&self) -> bool {
        self.in_flight.is_some()
    }

    /// Returns when a request that is due `at` may be sent.
    pub fn ready_at(&self, at: Time) -> Option<Time> {
        (!self.is_busy()).then(|| at.max(self.retry_at))
    }

    /// Sends the next request if it is due.
    pub fn run(&mut self, now: Time, next: Option<(Time, Request)>, outbox: &mut Outbox) {
        if let Some((at, request)) = next
            && self.ready_at(at).is_some_and(|at| at <= now)
        {
            self.in_flight = Some((outbox.request(request.clone()), request, now));
        }
    }

    /// Returns the request with this id, and when it was sent.
    pub fn take(&mut self, id: CommandId) -> Option<(Request, Time)> {
        let (_, request, sent_at) = self.in_flight.take_if(|it| it.0 == id)?;
        Some((request, sent_at))
    }

    pub fn fail(&mut self, now: Time, error: LifetimeError) {
        self.retry_at = now.after(FIRST_RETRY_DELAY.doubled(self.failures, MAX_RETRY_DELAY));
        self.failures = self.failures.saturating_add(1);
        self.error = Some(error);
    }

    pub fn succeed(&mut self) {
        (self.failures, self.error) = (0, None);
    }

    /// Ends the current delay, because the goal has changed.
    pub fn wake(&mut self) {
        self.retry_at = Time(0);
    }
}
