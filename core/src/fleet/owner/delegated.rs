//! LIVE-3: passes the executors' lifetime to a cluster that enforces it by itself.

use super::{
    lane::Lane,
    port::{Binding, Lifetime, LifetimeError, OwnerReference, Request, Response},
};
use crate::{
    fleet::command::{CommandId, Outbox, Warning},
    types::{Span, Time},
};

#[derive(Clone, Debug, Default)]
pub(super) struct DelegatedBinding {
    /// The lifetime that this incarnation has set last, and when to set it again.
    applied: Option<(Lifetime, Option<Time>)>,
    binding: Binding,
    lane: Lane,
}

impl DelegatedBinding {
    pub fn begin_incarnation(&mut self) {
        (self.applied, self.lane) = (None, Lane::default());
    }

    pub fn on_new_lifetime(&mut self) {
        self.lane.wake();
    }

    fn next(&self, now: Time, lifetime: &Lifetime) -> Option<(Time, Request)> {
        let at = match &self.applied {
            Some((applied, renew_at)) if applied == lifetime => (*renew_at)?,
            _ => now,
        };
        let (lifetime, takes_over) = (lifetime.clone(), self.applied.is_none());
        Some((
            at,
            Request::SetLifetime {
                lifetime,
                takes_over,
            },
        ))
    }

    pub fn run(&mut self, now: Time, lifetime: &Lifetime, outbox: &mut Outbox) {
        self.lane.run(now, self.next(now, lifetime), outbox);
    }

    pub fn wake_at(&self, now: Time, lifetime: &Lifetime) -> Option<Time> {
        self.lane.ready_at(self.next(now, lifetime)?.0)
    }

    pub fn on_response(&mut self, now: Time, id: CommandId, response: Response) {
        match (self.lane.take(id), response) {
            (Some((Request::SetLifetime { lifetime, .. }, _)), Response::Bound(binding)) => {
                let millis =
                    |it: std::time::Duration| u64::try_from(it.as_millis()).unwrap_or(u64::MAX);
                let renew_at = binding.renew_after.map(|it| now.after(Span(millis(it))));
                (self.applied, self.binding) = (Some((lifetime, renew_at)), binding);
                self.lane.succeed();
            }
            (Some(_), response) => self.lane.fail(now, response.into_error()),
            (None, _) => {}
        }
    }

    pub fn owner(&self) -> Option<Option<OwnerReference>> {
        self.applied.as_ref().map(|_| self.binding.owner.clone())
    }

    pub fn is_settled(&self, lifetime: &Lifetime) -> bool {
        // Whatever could not be removed expires anyway.
        let has_failed =
            *lifetime == Lifetime::Ended && self.lane.error.is_some() && !self.lane.is_busy();
        has_failed || self.applied.as_ref().is_some_and(|it| it.0 == *lifetime)
    }

    pub fn refusal(&self) -> Option<&LifetimeError> {
        (self.lane.error.as_ref()).filter(|it| matches!(it, LifetimeError::Refused(_)))
    }

    pub fn warning(&self) -> Option<Warning> {
        let message = match &self.lane.error {
            Some(LifetimeError::Refused(reason)) => reason.clone(),
            Some(error) => return Some(Warning::LifetimeNotSet(error.clone())),
            None => self.binding.warning.clone()?,
        };
        Some(Warning::Lifetime { message })
    }
}
