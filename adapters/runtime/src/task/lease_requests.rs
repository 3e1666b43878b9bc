//! Sends the requests of a lease operation, and turns its result into events.

use super::state::{Lease, Task, TaskResult};
use crate::{
    clock::Clock,
    lease::{LeaseStep, always_ours, time_limit},
};
use evenkeel_core::{
    fleet::Event,
    input::{Failure, LeaseResult},
    observed::Input,
    output::LeaseOperation,
};
use evenkeel_port::{
    Cluster,
    util::{inspect, wall_clock},
};
use tokio::time::timeout;

impl Task {
    /// Runs a lease operation in a background task. The controller never overlaps them.
    pub(super) fn start_lease_operation(&mut self, operation: LeaseOperation) {
        let Some(mut lease) = self.lease.take() else {
            return;
        };
        if let Lease::On(keeper) = &mut lease {
            let state = self.state_to_save();
            keeper.set_rolls(state.rolls.clone());
            keeper.set_targets(state.targets.clone());
            self.target_saver.on_write_started(state);
        }
        let time_limit = time_limit(self.controller().config());
        let (clock, cluster) = (self.clock.clone(), self.cluster.clone());
        self.tasks.spawn(async move {
            let result = timeout(
                time_limit,
                operate(&clock, &*cluster, &mut lease, operation),
            )
            .await;
            TaskResult::Lease(
                lease,
                result.unwrap_or(LeaseResult::Failed(Failure::TimedOut)),
            )
        });
    }

    pub(super) fn on_lease_result(&mut self, lease: Lease, result: LeaseResult) -> Vec<Event> {
        self.target_saver.on_lease_result(&result);
        let mut events = Vec::new();
        let blocker =
            (result == LeaseResult::HeldByOther).then(|| inspect(&*self.cluster).lease_blocker());
        match (&lease, &result) {
            (Lease::On(keeper), LeaseResult::HeldByOther) => {
                if let Some(holder) = keeper.waits_for().or(blocker.clone().flatten()) {
                    let diagnostic = self.diagnostics.on_lease_held_by(holder);
                    self.emit_diagnostics(diagnostic);
                }
            }
            (Lease::On(keeper), LeaseResult::Held { .. }) => {
                events.extend(self.inherit_targets(keeper.saved_targets(), keeper.rolls()));
                // Resume rollouts before the pods are relisted, so that the controller never acts
                // on outdated template hashes.
                let _ = self.handle.resume_rollouts(keeper.rolls());
            }
            _ => {}
        }
        events.push(Event::Input(match &lease {
            // Only a live process can hold a lock, so no renewal has to show that.
            Lease::On(keeper) if blocker.flatten().is_none() => keeper.to_input(result),
            _ => Input::Lease(result),
        }));
        self.lease = Some(lease);
        events
    }
}

async fn operate(
    clock: &Clock,
    cluster: &dyn Cluster,
    lease: &mut Lease,
    operation: LeaseOperation,
) -> LeaseResult {
    let Lease::On(keeper) = lease else {
        return always_ours(&operation);
    };
    let mut step = keeper.begin(clock.now(), wall_clock(cluster), operation);
    loop {
        match step {
            LeaseStep::Done(result) => return result,
            LeaseStep::Send(request) => {
                let response = cluster.lease(request).await;
                step = keeper.answered(clock.now(), wall_clock(cluster), response);
            }
        }
    }
}
