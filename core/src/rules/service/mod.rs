//! SERVICE: keeps a group's workers like the pods of a Deployment. Other rules reach it through
//! [`policy`].
//!
//! This file has a group's rollout progress, the delays after its failures, and its detached pods.

mod draining;
pub(crate) mod ghosts;
pub(crate) mod index;
pub(crate) mod plan;
pub(crate) mod policy;
mod ranking;
pub(crate) mod reporters;
pub(crate) mod worker;

use self::policy::Policy;
use crate::{
    observed::PodView,
    output::{Cause, Why},
    service::Service,
    snapshot::{Executor, GroupState, Lifecycle, Reducer, Scope, Tally},
    types::{Span, Time, Uid},
};
use serde::{Deserialize, Serialize};

/// Maximum number of detached pods that are remembered.
const MAX_DETACHED: usize = 1000;
/// MOVE: how long a move may wait for room before the first worker leaves without a replacement.
const FIRST_MOVE_TIMEOUT: Span = Span::seconds(30);
/// MOVE: how long each further worker waits, which is longer than a node autoscaler needs to make room.
const NEXT_MOVE_TIMEOUT: Span = Span::seconds(300);

/// The state of a group that is a service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ServiceState {
    /// Whether a worker has reported since the group's target was last 0.
    has_reports: bool,
    /// The most workers of the current template that were available together, at this target.
    pub most_available: u32,
    /// Whether the available workers of the current template have ever reached the target.
    pub is_complete: bool,
    /// Whether a worker that replaced one of the previous template has failed.
    pub previous_has_failed: bool,
    /// MOVE: the number of displaced workers at the last change.
    displaced: u32,
    /// MOVE: when the move counts as stuck, unless a displaced worker leaves before.
    pub move_stuck_at: Option<Time>,
    /// MOVE: the earliest such time, after the last displaced worker has left.
    next_move_at: Time,
}

impl ServiceState {
    /// Returns the number of Ready workers of the current template that are not available, because
    /// they have not reported.
    pub fn awaiting_reports(self, service: &Service, tally: &Tally) -> u32 {
        tally.updated_silent * u32::from(self.has_reports && service.wait_for_reports)
    }

    /// Returns the number of available workers of the current template.
    pub fn updated_available(self, service: &Service, tally: &Tally) -> u32 {
        tally.updated_available - self.awaiting_reports(service, tally)
    }
}

impl GroupState {
    /// Updates the progress of the rollout. Must be called after each change to the tally.
    pub fn track_service(&mut self, policy: Policy<'_>, now: Time) {
        let Some(service) = policy.service else {
            return;
        };
        let (target, state) = (self.target(), &mut self.service);
        state.has_reports = self.tally.reported > 0 || state.has_reports && target > 0;
        let available = state.updated_available(service, &self.tally);
        if available > state.most_available {
            (state.most_available, self.rollout_progress_at) = (available, now);
        }
        let displaced = self.tally.displaced;
        let before = std::mem::replace(&mut state.displaced, displaced);
        if displaced < before {
            state.next_move_at = now.after(NEXT_MOVE_TIMEOUT);
        }
        state.move_stuck_at = match before {
            _ if displaced == 0 => None,
            // The workers of one node are marked one by one, so the first may have left already.
            0 => Some(now.after(FIRST_MOVE_TIMEOUT).max(state.next_move_at)),
            _ => state.move_stuck_at.map(|at| at.max(state.next_move_at)),
        };
        // A target of 0 shows nothing about the template.
        state.is_complete |= u64::from(available) >= target.max(1);
    }

    /// Restarts the tracking of the rollout after the target or the template has changed.
    pub fn restart_service(&mut self, policy: Policy<'_>, now: Time, is_new_template: bool) {
        if policy.service.is_none() {
            return;
        }
        self.service.most_available = 0;
        if self.tally.counting == 0 {
            self.rollout_progress_at = now;
        }
        if is_new_template {
            (self.service.is_complete, self.service.previous_has_failed) = (false, false);
            self.rolls.clear();
        }
        self.track_service(policy, now);
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Delays the replacement of a worker that has failed, and of no other. The delay grows with
    /// each consecutive failure in the same slot.
    pub(crate) fn delay_replacement(&mut self, executor: &Executor, cause: &Cause) {
        let has_not_worked = match cause {
            Cause::Completed => !executor.is_registered(),
            // The kubelet has rejected the pod, and would reject the next one too.
            Cause::Evicted => !executor.started_reported && !executor.is_registered(),
            _ => false,
        };
        if !cause.is_failure() && !has_not_worked {
            return;
        }
        let (failing, now) = (&self.config.failing, self.now);
        let age = executor.created_at().map(|at| at.age(now));
        let is_repeat = age.is_none_or(|age| age < failing.backoff_window);
        let state = self.groups.get_or_new(&executor.group);
        if executor.outdated {
            state.service.previous_has_failed |= executor.is_restored;
            return;
        }
        let exits = executor.quick_exits * u8::from(is_repeat);
        state.restart_backoff.record_exit(failing, now, exits);
        state.restart_backoff.truncate(state.target());
    }

    /// Drains a worker whose pod has lost another container, and starts its replacement.
    pub(crate) fn replace_damaged_worker(&mut self, executor: &mut Executor, view: &PodView) {
        if executor.lifecycle == Lifecycle::Wanted {
            if view.sidecar_failed {
                self.delay_replacement(executor, &Cause::AppFailed { exit_code: None });
            }
            executor.lifecycle = Lifecycle::released(Why::Shrink2, Cause::Shrunk, true);
        }
    }

    /// Remembers a pod that has lost the fleet's label, so that it is adopted if the label returns.
    pub(crate) fn remember_detached(&mut self, uid: &Uid) {
        if self.detached.len() == MAX_DETACHED {
            self.detached.remove_min();
        }
        self.detached.insert(uid.clone());
    }
}
