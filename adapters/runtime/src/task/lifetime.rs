//! Tells the cluster how long the executors may live, and renews that while the controller holds the
//! lease (LIVE-3).
//!
//! Setting the lifetime is part of acquiring and of releasing the lease. So no executor is created
//! without its owner, and a driver that stands by changes nothing.

use super::{Task, TaskResult, clock::Clock, duration};
use crate::{diagnostic::Diagnostic, groups::desired::OwnerChoice};
use evenkeel_core::{
    Time,
    config::LeaseConfig,
    input::{Failure, LeaseResult},
    observed::Input,
    output::LeaseOperation,
};
use evenkeel_port::{Binding, Cluster, Lifetime, LifetimeError, util::lock};
use std::{future::poll_fn, pin::pin, sync::Arc, task::Poll, time::Duration};
use tokio::{
    task::AbortHandle,
    time::{sleep, timeout},
};

/// The delay after a failed attempt.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// A lifetime, and the result of setting it.
pub(crate) type Attempt = (Lifetime, Result<Binding, LifetimeError>);

/// The progress of setting the lifetime.
#[derive(Debug, Default)]
pub(crate) struct LifetimeState {
    /// The lifetime that was last set, or `None` before the first success.
    current: Option<Lifetime>,
    /// Whether no attempt has succeeded since the lease was acquired.
    takes_over: bool,
    /// Whether an attempt follows the next renewal of the lease.
    is_due: bool,
    /// The attempt in flight.
    attempt: Option<AbortHandle>,
    /// The wait for the next attempt.
    timer: Option<AbortHandle>,
    has_warned: bool,
}

impl LifetimeState {
    fn cancel(&mut self) {
        for task in [self.attempt.take(), self.timer.take()]
            .into_iter()
            .flatten()
        {
            task.abort();
        }
    }
}

/// The change of the lifetime that belongs to one lease operation.
pub(super) struct LifetimeStep {
    cluster: Arc<dyn Cluster>,
    clock: Clock,
    lifetime: Lifetime,
    time_limit: Duration,
    is_first: bool,
}

/// How a lease operation continues after its [`LifetimeStep`].
pub(super) enum Verdict {
    Proceed,
    /// The operation fails, so that the controller repeats it.
    Retry(Failure),
    /// No owner is possible, so the fleet must not start.
    Refuse(String),
}

impl LifetimeStep {
    /// Sets the lifetime before the lease is released.
    pub async fn before_release(self) -> (Attempt, Verdict) {
        let result = self.run(false, Time::NEVER).await;
        let verdict = match &result {
            // An owner that could not be removed expires anyway.
            Err(LifetimeError::Failed(failure)) if self.lifetime != Lifetime::Ended => {
                Verdict::Retry(failure.clone())
            }
            _ => Verdict::Proceed,
        };
        ((self.lifetime, result), verdict)
    }

    /// Sets the lifetime after the lease was acquired. Only the first success is a condition for
    /// acting, because a fleet that is running keeps its owner.
    pub async fn after_acquisition(self, held_until: Time) -> (Attempt, Verdict) {
        let result = self.run(true, held_until).await;
        let verdict = match &result {
            Err(LifetimeError::Failed(failure)) if self.is_first => Verdict::Retry(failure.clone()),
            Err(LifetimeError::Refused(reason)) if self.is_first => Verdict::Refuse(reason.clone()),
            _ => Verdict::Proceed,
        };
        ((self.lifetime, result), verdict)
    }

    async fn run(&self, takes_over: bool, held_until: Time) -> Result<Binding, LifetimeError> {
        let Some(ownership) = self.cluster.ownership() else {
            return Ok(Binding::default());
        };
        let not_after = held_until.before(LeaseConfig::MARGIN);
        let mut requests = pin!(ownership.set_lifetime(&self.lifetime, takes_over));
        let while_held = poll_fn(|context| match self.clock.now() <= not_after {
            true => requests.as_mut().poll(context),
            false => Poll::Ready(Err(Failure::TimedOut.into())),
        });
        let result = timeout(self.time_limit, while_held).await;
        result.unwrap_or(Err(Failure::TimedOut.into()))
    }
}

impl Task {
    fn step_for(&self, lifetime: Lifetime) -> LifetimeStep {
        let lease_duration = duration(self.controller.config().living.lease_duration);
        LifetimeStep {
            cluster: self.cluster.clone(),
            clock: self.clock.clone(),
            lifetime,
            time_limit: self.request_timeout().min(lease_duration),
            is_first: self.lifetime.current.is_none(),
        }
    }

    /// Returns the change of the lifetime that belongs to `operation`, if any.
    pub(super) fn lifetime_step(&mut self, operation: &LeaseOperation) -> Option<LifetimeStep> {
        let lifetime = match operation {
            LeaseOperation::Renew { .. } => return None,
            LeaseOperation::Take => Some(lock(&self.handle.desired).lifetime()),
            LeaseOperation::GiveUp => {
                (self.lifetime.current == Some(Lifetime::Driver)).then_some(Lifetime::Unlimited)
            }
            LeaseOperation::Remove => Some(Lifetime::Ended),
        };
        self.lifetime.cancel();
        self.lifetime.takes_over = true;
        lifetime.map(|lifetime| self.step_for(lifetime))
    }

    /// Starts an attempt if one is due and `result` shows that the controller holds the lease.
    pub(super) fn renew_lifetime(&mut self, result: &LeaseResult) {
        let held_until = match result {
            LeaseResult::Held { until, .. } | LeaseResult::Renewed { until } => *until,
            LeaseResult::Failed(_) => return,
            _ => return self.lifetime.cancel(),
        };
        // An edit of the fleet file can change the lifetime.
        let wanted = lock(&self.handle.desired).lifetime();
        let state = &self.lifetime;
        let has_changed = state.current.as_ref() != Some(&wanted);
        if (state.is_due || has_changed) && state.attempt.is_none() {
            let (takes_over, step) = (state.takes_over, self.step_for(wanted));
            self.lifetime.attempt = Some(self.tasks.spawn(async move {
                let result = step.run(takes_over, held_until).await;
                TaskResult::LifetimeSet((step.lifetime, result))
            }));
        }
    }

    /// Makes an attempt due. It follows a renewal of the lease, which proves that the controller
    /// still holds it.
    pub(super) fn on_lifetime_due(&mut self) -> Option<Input> {
        self.lifetime.is_due = true;
        if matches!(self.lease, Some(super::Lease::Off)) {
            self.renew_lifetime(&LeaseResult::Renewed { until: Time::NEVER });
            return None;
        }
        Some(Input::RenewLease)
    }

    /// Records the result of an attempt, and schedules the next one.
    pub(super) fn on_lifetime_set(&mut self, (lifetime, result): Attempt) {
        self.lifetime.cancel();
        self.lifetime.is_due = false;
        let (delay, warning) = match result {
            Ok(binding) => {
                self.lifetime.has_warned &= binding.warning.is_some();
                self.lifetime.takes_over = false;
                self.lifetime.current = Some(lifetime);
                if lock(&self.handle.desired).owner_choice == OwnerChoice::Default {
                    self.set_default_owner(binding.owner);
                }
                (binding.renew_after, binding.warning)
            }
            Err(error)
                if lifetime == Lifetime::Unlimited
                    && self.lifetime.current == Some(Lifetime::Driver) =>
            {
                let warning = format!("the executors are still tied to this driver: {error}");
                (Some(RETRY_DELAY), Some(warning))
            }
            Err(LifetimeError::Refused(reason)) => (Some(RETRY_DELAY), Some(reason)),
            Err(LifetimeError::Failed(why)) => {
                tracing::warn!(target: "evenkeel::runtime::task::lifetime", %why, "cannot update the executors' owner");
                (Some(RETRY_DELAY), None)
            }
        };
        if let Some(message) = warning
            && !std::mem::replace(&mut self.lifetime.has_warned, true)
        {
            self.emit_diagnostics([Diagnostic::LifetimeNotSet { message }]);
        }
        self.lifetime.timer = delay.map(|delay| {
            self.tasks.spawn(async move {
                sleep(delay).await;
                TaskResult::LifetimeDue
            })
        });
    }
}
