//! LIVE-4: abandons a shutdown that takes too long, if the engine has asked for a limit.

use super::command::{Abandoned, Command, Outbox};
use crate::{
    controller::Controller,
    input::{LeaseResult, Shutdown},
    observed::Input,
    types::{Span, Time},
};

/// The limit that [`Span::AUTO`] stands for. It counts from when the shutdown last waited for a drain.
const DEFAULT_LIMIT: Span = Span::seconds(600);
/// The limit for a controller that cannot reach the cluster, and has never held the lease.
const NEVER_LED_LIMIT: Span = Span::seconds(2);
/// The limit for one that has never listed the executors. It allows for several attempts.
const NEVER_LISTED_LIMIT: Span = Span::seconds(15);
/// How often a shutdown is checked. A check visits every executor.
const CHECK_INTERVAL: Span = Span::seconds(1);

#[derive(Clone, Debug, Default)]
pub(super) struct ShutdownLimit {
    pub limit: Option<Span>,
    began_at: Option<Time>,
    waited_at: Time,
    check_at: Option<Time>,
    is_lease_failing: bool,
    is_list_failing: bool,
}

impl ShutdownLimit {
    pub fn on_input(&mut self, input: &Input) {
        match input {
            Input::Lease(result) => {
                self.is_lease_failing = matches!(result, LeaseResult::Failed(_))
            }
            Input::LeaseUnchanged => self.is_lease_failing = false,
            Input::Listed { outcome, .. } => self.is_list_failing = outcome.is_err(),
            _ => {}
        }
    }

    pub fn run(&mut self, now: Time, controller: &Controller, outbox: &mut Outbox) {
        let Some((limit, mode)) = self.limit.zip(controller.desired().shutdown) else {
            return;
        };
        let began_at = *self.began_at.get_or_insert(now);
        if controller.shutdown.is_finished() || self.check_at.is_some_and(|at| now < at) {
            return;
        }
        if self.check_at.is_none() || mode == Shutdown::Drain && waits_for_drain(controller) {
            self.waited_at = now;
        }
        let deadline = match limit {
            Span::AUTO => self.waited_at.after(DEFAULT_LIMIT),
            limit => began_at.after(limit),
        };
        let (snapshot, elapsed) = (controller.snapshot(), now.since(began_at));
        let is_failing = self.is_lease_failing || self.is_list_failing;
        let reason = if is_failing && snapshot.incarnation() == 0 && elapsed >= NEVER_LED_LIMIT {
            Abandoned::NeverLed
        } else if is_failing && snapshot.listed_to().is_none() && elapsed >= NEVER_LISTED_LIMIT {
            Abandoned::NeverListed
        } else if deadline <= now {
            Abandoned::TimedOut
        } else {
            self.check_at = Some(now.after(CHECK_INTERVAL).min(deadline));
            return;
        };
        (self.limit, self.check_at) = (None, None);
        outbox.push(Command::Abandon(reason));
    }

    pub fn wake_at(&self) -> Option<Time> {
        self.check_at
    }
}

/// Returns whether the shutdown waits for the engine, and not for the cluster. A task is worth the wait
/// even while the cluster is out of reach.
fn waits_for_drain(controller: &Controller) -> bool {
    let snapshot = controller.snapshot();
    snapshot.executors().any(|(_, it)| {
        it.is_finishing_tasks(controller.config()) || it.is_draining() && snapshot.is_acting()
    })
}
