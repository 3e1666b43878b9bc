//! LIVE-3: makes setting the executors' lifetime a part of acquiring and of releasing the lease.
//!
//! The controller learns of an acquisition once the executors have their owner, and a release starts
//! once they have the lifetime that follows it. Both waits end in time for the next renewal, so a
//! failing owner never stops a fleet. Only a refusal at the first acquisition does.

use super::{
    command::{Command, Outbox},
    owner::{ownership::Ownership, port::LifetimeError},
};
use crate::{
    config::LeaseConfig,
    input::LeaseResult,
    observed::Input,
    output::{LeaseOperation, Output},
    types::{Span, Time},
};

const MAX_WAIT: Span = Span::seconds(10);

#[derive(Clone, Debug, Default)]
pub(super) struct LeaseGate {
    /// The number of acquisitions so far.
    acquisitions: u32,
    held_until: Option<Time>,
    state: State,
}

#[derive(Clone, Debug, Default)]
enum State {
    #[default]
    Open,
    /// This result waits until the executors have their owner, or until the time.
    Acquiring(LeaseResult, Time),
    /// This operation waits likewise.
    Releasing(LeaseOperation, Time),
    /// The operation has been sent.
    Released,
    /// The lease is being released, because the fleet cannot start.
    Failing(LifetimeError),
}

impl LeaseGate {
    /// Returns the number of the current acquisition, and the latest time at which a write may start.
    pub fn permit(&self) -> Option<(u32, Time)> {
        let until = self.held_until?.before(LeaseConfig::MARGIN);
        Some((self.acquisitions, until))
    }

    pub fn is_held(&self, now: Time) -> bool {
        let is_released = matches!(self.state, State::Released | State::Failing(_));
        !is_released && self.permit().is_some_and(|(_, until)| now <= until)
    }

    /// Follows a controller that has found out in another way that its lease has ended.
    pub fn on_not_held(&mut self) {
        if let State::Open = self.state {
            self.held_until = None;
        }
    }

    pub fn on_result(
        &mut self,
        now: Time,
        result: LeaseResult,
        ownership: &mut Ownership,
        outbox: &mut Outbox,
    ) {
        if let State::Failing(error) = &self.state {
            return outbox.push(Command::Fail(error.clone()));
        }
        self.state = State::Open;
        match result {
            LeaseResult::Held { until, .. } => {
                (self.acquisitions, self.held_until) = (self.acquisitions + 1, Some(until));
                let wait = Span(until.since(now).0 / 2).min(MAX_WAIT);
                ownership.begin_incarnation(now.after(Span(wait.0 / 2)));
                self.state = State::Acquiring(result, now.after(wait));
                return;
            }
            LeaseResult::Renewed { until } => self.held_until = self.held_until.and(Some(until)),
            LeaseResult::HeldByOther | LeaseResult::Lost => {
                self.held_until = None;
                ownership.on_superseded();
            }
            LeaseResult::Gone => self.held_until = None,
            LeaseResult::Failed(_) => {}
        }
        outbox.inputs.push_back(Input::Lease(result));
    }

    pub fn on_operation(&mut self, now: Time, operation: LeaseOperation, outbox: &mut Outbox) {
        match operation {
            LeaseOperation::GiveUp | LeaseOperation::Remove => {
                let until = self.permit().map_or(now, |it| it.1);
                self.state = State::Releasing(operation, until.min(now.after(MAX_WAIT)));
            }
            _ => outbox.push(Command::Output(Output::Lease(operation))),
        }
    }

    /// Returns the acquisition if the controller may learn of it now.
    pub fn run(
        &mut self,
        now: Time,
        ownership: &mut Ownership,
        outbox: &mut Outbox,
    ) -> Option<Input> {
        let is_late = self.wake_at()? <= now;
        let refusal = ownership.fatal_refusal(now, is_late).cloned();
        if !is_late && refusal.is_none() && !ownership.is_settled(now) {
            return None;
        }
        let (operation, state) = match (std::mem::take(&mut self.state), refusal) {
            // The Lease of an earlier driver holds the state of its executors.
            (State::Acquiring(LeaseResult::Held { incarnation, .. }, _), Some(error)) => {
                match incarnation {
                    1 => (LeaseOperation::Remove, State::Failing(error)),
                    _ => (LeaseOperation::GiveUp, State::Failing(error)),
                }
            }
            (State::Acquiring(result, _), _) => {
                ownership.on_started();
                return Some(Input::Lease(result));
            }
            (State::Releasing(operation, _), _) => {
                ownership.on_release(now, outbox);
                (operation, State::Released)
            }
            _ => return None,
        };
        self.state = state;
        outbox.push(Command::Output(Output::Lease(operation)));
        None
    }

    pub fn wake_at(&self) -> Option<Time> {
        match self.state {
            State::Acquiring(_, until) | State::Releasing(_, until) => Some(until),
            _ => None,
        }
    }
}
