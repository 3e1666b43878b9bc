//! The points at which SERVICE departs from the other rules. Those rules ask a group's [`Policy`]
//! for the value that applies, and never test whether the group is a service.

use crate::{
    config::{Config, ScaleUpConfig},
    plan::GroupStatus,
    service::Service,
    snapshot::{Counter, CounterFlags, Executor, GroupState, Tally},
    types::{Span, Time},
};

/// How a group's executors are kept: by the standard rules, or as a service.
#[derive(Clone, Copy)]
pub(crate) struct Policy<'a> {
    pub(super) service: Option<&'a Service>,
}

impl Config {
    pub(crate) fn policy(&self, group: &str) -> Policy<'_> {
        let service = self.service(group);
        Policy { service }
    }

    /// Returns the policy for decisions that concern no known group. One service is enough to
    /// make it that of a service.
    pub(crate) fn fleet_policy(&self) -> Policy<'_> {
        let service = self.groups.keys().find_map(|group| self.service(group));
        Policy { service }
    }

    /// SEE-3: returns whether the group's ghosts are drained, instead of being deleted at once.
    pub(crate) fn drains_ghosts(&self, group: &str) -> bool {
        self.service(group).is_some() && self.drains_every_worker()
    }
}

impl Policy<'_> {
    /// FAIL-1, FAIL-2: returns whether failures can halt the fleet or make the group back off.
    /// Otherwise, a failure delays only its own replacement.
    pub fn counts_failures(self) -> bool {
        self.service.is_none()
    }

    /// SEE-4: returns whether a pod that loses the fleet's label stays, instead of being deleted.
    pub fn detaches_unlabeled_pods(self) -> bool {
        self.service.is_some()
    }

    /// WORK: returns whether a worker's restarts, reporters and drain are tracked, so that its
    /// state outlasts both its process and the controller.
    pub fn tracks_workers(self) -> bool {
        self.service.is_some()
    }

    /// ROLL: returns whether an outdated pending pod may be deleted at once. A service's rollout
    /// decides which outdated workers it still needs.
    pub fn deletes_outdated_pending(self) -> bool {
        self.service.is_none()
    }

    /// GROW-6: a service has no such timeout, because a probed worker may be too busy to respond.
    pub fn register_timeout(self, growing: &ScaleUpConfig) -> Option<Span> {
        growing.register_timeout.filter(|_| self.service.is_none())
    }

    /// GROW-6: a service's replacement would fail in the same way, so the pod stays to show why.
    pub fn tolerates_invalid_images(self, growing: &ScaleUpConfig) -> bool {
        growing.tolerate_invalid_images || self.service.is_some()
    }

    /// ROLL: returns how long a pod must have been Ready to be available, or `None` if the engine
    /// mode decides that.
    pub fn min_ready(self) -> Option<Span> {
        Some(self.service?.min_ready)
    }

    /// GROW-2: returns the limit on current executors, including the replacements of displaced ones.
    pub fn ceiling(self, target: u64) -> u64 {
        (self.service).map_or(u64::MAX, |it| target.saturating_add(it.surge(target)))
    }

    /// WORK: returns the number of current workers that have reported.
    pub fn reported_workers(self, tally: &Tally) -> u32 {
        self.service.map_or(tally.ready, |_| tally.reported)
    }

    /// Returns the executors that are running, but that the status does not show as ready. For a
    /// service, readiness always matters, and for other groups only during a rollout (ROLL).
    pub fn unavailable(self, state: &GroupState, is_rolling_out: bool) -> Unavailable {
        let (tally, mut counts) = (&state.tally, Unavailable::default());
        if is_rolling_out || self.service.is_some() {
            (counts.started, counts.pod_not_ready) = (tally.unavailable, tally.pod_not_ready);
        }
        if let Some(service) = self.service {
            counts.below_min_ready = counts.started - counts.pod_not_ready;
            counts.silent = state.service.awaiting_reports(service, tally);
        }
        counts
    }

    /// Returns whether a group that has as many executors as its target has converged.
    pub fn has_converged(self, status: &GroupStatus) -> bool {
        self.service.is_none() || status.serving == status.counting && status.outdated == 0
    }

    /// Sets the counters that only a service has, for an executor that counts.
    pub fn add_counters(
        self,
        flags: &mut CounterFlags,
        executor: &Executor,
        available: Result<(), Option<Time>>,
    ) {
        if self.service.is_none() {
            return;
        }
        let (is_registered, is_displaced) = (executor.is_registered(), executor.is_displaced());
        let (is_outdated, is_settling) = (executor.outdated, matches!(available, Err(Some(_))));
        let stays = !is_outdated && !is_displaced;
        let is_updated = available.is_ok() && stays;
        flags.add(Counter::Displaced, is_displaced);
        flags.add(Counter::DisplacedOutdated, is_displaced && is_outdated);
        flags.add(Counter::Reported, is_registered);
        flags.add(Counter::UpdatedAvailable, is_updated);
        flags.add(Counter::UpdatedSilent, is_updated && !is_registered);
        flags.add(Counter::UpdatedSettling, is_settling && stays);
    }
}

/// Counts of a group's running executors that are not available. One executor can be in several.
#[derive(Default)]
pub(crate) struct Unavailable {
    /// The executor has started successfully, but a rollout may not rely on it.
    pub started: u32,
    pub pod_not_ready: u32,
    /// The pod is Ready, but has not been for `min_ready`.
    pub below_min_ready: u32,
    /// The worker has not reported.
    pub silent: u32,
}
