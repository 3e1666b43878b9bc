//! LIVE-4: the shutdown sequence. It removes all executors, lists once more to find leftover pods,
//! and then releases the lease.

use crate::{
    config::Config,
    controller::Controller,
    input::{LeaseResult, Shutdown},
    output::{LeaseOperation, Output},
    plan::{Class, WakeReason},
    rules::grow::limiter::retry_delay,
    snapshot::{Executor, Snapshot},
    types::{Span, Time},
};
use serde::{Deserialize, Serialize};

/// Time that the kubelet is given to complete the deletion of a finished pod.
const KUBELET_CLEANUP_TIME: Span = Span::seconds(5);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct ShutdownState {
    stage: Stage,
    tries: u8,
    /// When the shutdown stops waiting for the remaining pods.
    empties_at: Option<Time>,
    /// Whether the final checkpoint write has been attempted.
    #[serde(default, rename = "wrote")]
    checkpoint_attempted: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
enum Stage {
    /// The fleet is running, or its executors are still being removed.
    #[default]
    Running,
    /// The lease is to be released or deleted.
    Lease {
        #[serde(rename = "asked")]
        requested: bool,
        after: Time,
    },
    Finished,
}

impl ShutdownState {
    pub fn is_finished(&self) -> bool {
        self.stage == Stage::Finished
    }

    pub fn is_releasing_lease(&self) -> bool {
        self.stage != Stage::Running
    }

    pub fn wake_at(&self) -> Option<(Time, WakeReason)> {
        match self.stage {
            Stage::Lease {
                requested: false,
                after,
            } => Some((after, WakeReason::LeaseRenew)),
            Stage::Running => Some((self.empties_at?, WakeReason::Overdue)),
            Stage::Lease { .. } | Stage::Finished => None,
        }
    }

    pub fn on_lease_event(&mut self, config: &Config, at: Time, event: &LeaseResult) {
        if !matches!(
            self.stage,
            Stage::Lease {
                requested: true,
                ..
            }
        ) {
            return;
        }
        self.stage = Stage::Finished;
        if let LeaseResult::Failed(_) = event {
            let after = at.after(retry_delay(config, self.tries));
            self.tries = self.tries.saturating_add(1);
            self.stage = Stage::Lease {
                requested: false,
                after,
            };
        }
    }
}

impl Controller {
    pub(crate) fn run_shutdown(&mut self, at: Time) {
        let Some(shutdown) = self.desired.shutdown else {
            return;
        };
        if self.shutdown.stage == Stage::Running && self.can_release_lease(shutdown) {
            self.shutdown.stage = Stage::Lease {
                requested: false,
                after: at,
            };
        }
        // Wait for an in-flight lease request, because it may acquire the lease.
        if let Stage::Lease {
            requested: false,
            after,
        } = self.shutdown.stage
            && after <= at
            && !self.lease.in_flight
        {
            let held = self.snapshot.leadership.is_held();
            if held && !self.can_release_lease(shutdown) {
                // The in-flight request did acquire the lease, so this controller has to shut down
                // the fleet.
                self.shutdown.stage = Stage::Running;
            } else if held
                && (shutdown == Shutdown::Leave || self.snapshot.has_unsaved_templates())
                && !std::mem::replace(&mut self.shutdown.checkpoint_attempted, true)
                && let Some(request) = self.build_final_renewal()
            {
                self.lease.in_flight = true;
                self.outputs.push_back(Output::Lease(request));
            } else if held {
                self.shutdown.stage = Stage::Lease {
                    requested: true,
                    after,
                };
                self.lease.in_flight = true;
                let request = match shutdown {
                    Shutdown::Leave => LeaseOperation::GiveUp,
                    Shutdown::Drain | Shutdown::Delete => LeaseOperation::Remove,
                };
                self.outputs.push_back(Output::Lease(request));
            } else if self.is_left_to_other(shutdown)
                || self.snapshot.leadership.namespace_missing
                || shutdown == Shutdown::Leave
                || self.shutdown.tries > 0
            {
                self.shutdown.stage = Stage::Finished;
            } else {
                // The lease was acquired too late to be valid, or the outcome is unknown. Try to
                // acquire it again.
                self.shutdown.stage = Stage::Running;
            }
        }
        if self.shutdown.is_finished() {
            self.outputs.push_back(Output::Finished);
        }
    }

    /// Returns whether the fleet belongs to another controller. A shutdown that removes executors
    /// needs recent evidence that it is alive, because a crashed one also stays in the Lease.
    fn is_left_to_other(&self, shutdown: Shutdown) -> bool {
        if shutdown == Shutdown::Leave || !self.config.awaits_renewal_at_shutdown() {
            return self.lease.held_by_other;
        }
        let (now, duration) = (self.snapshot.now(), self.config.living.lease_duration);
        (self.lease.other_seen_at).is_some_and(|at| now.since(at) < duration)
    }

    /// Returns whether releasing the lease is the only remaining step of the shutdown.
    fn can_release_lease(&mut self, shutdown: Shutdown) -> bool {
        // Clear the timer first, because a controller that has lost the lease must not wake up for
        // it.
        self.shutdown.empties_at = None;
        let snapshot = &self.snapshot;
        if !snapshot.leadership.is_held() {
            // If another controller holds the lease, it owns the fleet. If the namespace is
            // missing, there is no fleet to shut down.
            let not_ours = self.is_left_to_other(shutdown) || snapshot.leadership.namespace_missing;
            let never_led = shutdown == Shutdown::Leave && snapshot.incarnation() == 0;
            return snapshot.has_no_in_flight_actions() && (not_ours || never_led);
        }
        if shutdown == Shutdown::Leave {
            return snapshot.has_no_in_flight_actions();
        }
        let empties_at = snapshot.empties_at(&self.config);
        let is_empty = empties_at.is_some_and(|at| at <= snapshot.now());
        self.shutdown.empties_at = empties_at.filter(|_| !is_empty);
        if !snapshot.leadership.synced || !is_empty {
            self.list_watch.sweep = None;
            return false;
        }
        self.list_watch.request_sweep()
    }
}

impl Snapshot {
    /// LIVE-4: returns the time from which a shutdown may treat the fleet as empty, given that only
    /// claims and pods that are already being deleted remain. Returns `None` if something else must
    /// still be waited for.
    fn empties_at(&self, config: &Config) -> Option<Time> {
        let nothing_else = self.orphans.is_empty()
            && self.has_no_in_flight_actions()
            && self.claims.all.values().all(|claim| claim.deleting);
        if !nothing_else {
            return None;
        }
        let mut executors = self.executors.values();
        executors.try_fold(Time::default(), |last, executor| {
            Some(last.max(executor.shutdown_wait_deadline(config)?))
        })
    }
}

impl Executor {
    /// LIVE-4: returns when a shutdown stops waiting for this pod. That requires the pod to be in
    /// deletion and either finished or overdue, which leaves the rest to the cluster. The kubelet
    /// gets a short time to complete the deletion, but a finalizer could block it forever.
    pub fn shutdown_wait_deadline(&self, config: &Config) -> Option<Time> {
        let seen = self.seen().filter(|_| self.has_ended())?;
        let overdue_at = seen.overdue_at(config)?;
        Some(match seen.class {
            Class::Terminating => seen.since,
            _ if seen.all_containers_done => seen.since.after(KUBELET_CLEANUP_TIME),
            // A sidecar may still be running.
            _ => overdue_at,
        })
    }
}
