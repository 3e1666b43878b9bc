//! The decisions that differ for a flight record with an older `rules_version`, which is 0 if absent.
//! Each method returns `true` under the current rules, and its comment describes the older ones.

use crate::{
    config::{Config, FailurePolicy},
    types::Span,
};

impl Config {
    /// FAIL-3: every rejected create was a failure, and was replaced immediately.
    pub(crate) fn retries_rejected_creates(&self) -> bool {
        self.rules_version >= 1
    }

    /// FAIL-3: a hold ended with all its creates at once.
    pub(crate) fn starts_slowly_after_hold(&self) -> bool {
        self.rules_version >= 1
    }

    /// FAIL-3: only a rollout ended a quota hold early, and only once its pod was gone.
    pub(crate) fn reuses_all_freed_quota(&self) -> bool {
        self.rules_version >= 1
    }

    /// FAIL-2: outdated executors caused a backoff too, and a backoff outlasted its template.
    pub(crate) fn ties_backoff_to_template(&self) -> bool {
        self.rules_version >= 1
    }

    /// GROW-6: a replacement did not wait for the response to its predecessor's delete.
    pub(crate) fn awaits_placement_delete(&self) -> bool {
        self.rules_version >= 1
    }

    /// SHRINK-1, WORK: idle workers and running executors went before protected pending ones.
    pub(crate) fn removes_pending_first(&self) -> bool {
        self.rules_version >= 1
    }

    /// END-2: `keep_finished` deleted a pod whose main container had ended before its phase changed.
    pub(crate) fn awaits_final_phase(&self) -> bool {
        self.rules_version >= 2
    }

    /// SERVICE: a released worker with a pending pod was deleted unconditionally.
    pub(crate) fn drains_pending_workers(&self) -> bool {
        self.rules_version >= 2
    }

    /// NEXT: waves of disruptions had to be within `backoff_window`, even if a backoff delayed them.
    pub(crate) fn counts_disruptions_across_backoff(&self) -> bool {
        self.rules_version >= 2
    }

    /// SERVICE: `max_draining` also counted the workers of a scale-in, and had no reason of its own.
    pub(crate) fn limits_only_rollout_drains(&self) -> bool {
        self.rules_version >= 3
    }

    /// SHRINK-2: a lower target removed ready executors while others were still starting.
    pub(crate) fn keeps_serving_executors(&self) -> bool {
        self.rules_version >= 3
    }

    /// SHRINK-2, ROLL: the last ready executor was drained although another one was handing its
    /// data over.
    pub(crate) fn keeps_last_peer(&self) -> bool {
        self.rules_version >= 3
    }

    /// SHRINK-2: an executor that the engine had reported as failed stayed `unhealthy`, even if the
    /// cluster had ended it.
    pub(crate) fn excuses_disrupted_executors(&self) -> bool {
        self.rules_version >= 3
    }

    /// SPOT: a drain's deadline ignored the grace period of a disrupted pod, and the time for which
    /// a pod had already been terminating.
    pub(crate) fn limits_deadline_to_known_end(&self) -> bool {
        self.rules_version >= 3
    }

    /// LIVE-4: a shutdown ended at once if the Lease named another holder, even a crashed one.
    pub(crate) fn awaits_renewal_at_shutdown(&self) -> bool {
        self.rules_version >= 3
    }

    /// GROW-2: the creates of all groups raced for a quota.
    pub(crate) fn shares_quota(&self) -> bool {
        self.rules_version >= 4
    }

    /// FAIL-1: every halt lasted until the engine resumed the fleet.
    pub(crate) fn expires_halts(&self) -> bool {
        self.rules_version >= 4
    }

    /// SEE-1: an executor on an unreachable node stayed ready, and caused no finding.
    pub(crate) fn reports_unreachable_nodes(&self) -> bool {
        self.rules_version >= 4
    }

    /// SHRINK-2: a running executor that had not registered stayed until `register_timeout`.
    pub(crate) fn removes_unregistered_executors(&self) -> bool {
        self.rules_version >= 4
    }

    /// LIVE-2: the checkpoint had no suspension, releases or kills, and a write of it that failed
    /// was assumed to have had no effect.
    pub(crate) fn saves_orders(&self) -> bool {
        self.rules_version >= 4
    }

    /// SHRINK-2, ROLL: a report that an executor is busy only ended its idle time, and a rollout
    /// preferred idle executors only if they reported on themselves.
    pub(crate) fn protects_tasks(&self) -> bool {
        self.rules_version >= 4
    }

    /// CLAIM, POOL: a pool reused its claims like any other group.
    pub(crate) fn separates_pool_claims(&self) -> bool {
        self.rules_version >= 4
    }

    /// SERVICE: a ghost was deleted without a drain, and so was a pending worker that a disruption,
    /// a periodic replacement, a suspension or a shutdown had released.
    pub(crate) fn drains_every_worker(&self) -> bool {
        self.rules_version >= 4
    }

    /// SERVICE: above its ceiling, a rollout always removed workers of the current template.
    pub(crate) fn spares_ready_workers(&self) -> bool {
        self.rules_version >= 4
    }

    /// SIZE: a deferred resize was taken back after 30 seconds.
    pub(crate) fn waits_for_preempted_pods(&self) -> bool {
        self.rules_version >= 4
    }

    /// FAIL-2: a backoff began with `backoff_first`, even if the last one's probe had failed soon
    /// after it became healthy.
    pub(crate) fn continues_backoff(&self) -> bool {
        self.rules_version >= 5
    }

    /// POOL: the controller cleaned up a pool's finished pod at once, and the runtime hid the pod.
    pub(crate) fn retains_pool_pods(&self) -> bool {
        self.rules_version >= 5
    }

    /// LIVE-2: a saved release or kill was forgotten if the first list lacked the executor's pod.
    pub(crate) fn remembers_unlisted_removals(&self) -> bool {
        self.rules_version >= 5
    }

    /// SERVICE: a running ghost without a recorded report was deleted at once.
    pub(crate) fn awaits_ghosts_reports(&self) -> bool {
        self.rules_version >= 5
    }

    /// SERVICE: a worker took no task without the reply `continue`.
    pub(crate) fn expects_unasked_tasks(&self) -> bool {
        self.rules_version >= 5
    }

    /// MORE: a create that had waited for another group's turn kept the size from before that wait.
    pub(crate) fn sizes_deferred_creates(&self) -> bool {
        self.rules_version >= 5
    }

    /// MOVE: unavailable outdated workers kept the room that displaced ones needed.
    pub(crate) fn removes_obstructing_workers(&self) -> bool {
        self.rules_version >= 5
    }

    /// SERVICE: `busy_timeout` limited only the drains of scale-ins and rollouts.
    pub(crate) fn limits_every_service_drain(&self) -> bool {
        self.rules_version >= 5
    }

    /// GROW-4: all writes were retried at once while the server was unreachable, and every renewal
    /// of the lease ended the waits for that server.
    pub(crate) fn probes_unreachable_server(&self) -> bool {
        self.rules_version >= 5
    }

    /// GROW-2: a preferred create was sent again whenever its refusal was 2 seconds old, however long
    /// the other group had waited or failed.
    pub(crate) fn paces_quota_turns(&self) -> bool {
        self.rules_version >= 5
    }

    /// FAIL-1: the halt of a fleet without a budget stopped its probes, and the templates that had
    /// worked were not recorded.
    pub(crate) fn recovers_from_halts(&self) -> bool {
        self.rules_version >= 5
    }

    /// ROLL: a fleet was at its target while a rollout could not create its next replacement.
    pub(crate) fn counts_rollouts_as_unconverged(&self) -> bool {
        self.rules_version >= 5
    }

    /// FAIL-1: backoffs and holds continued after the fleet was resumed.
    pub(crate) fn retries_on_resume(&self) -> bool {
        self.rules_version >= 5
    }

    /// LIVE-2: the checkpoint lacked the failures that had caused a halt or a backoff.
    pub(crate) fn saves_causes(&self) -> bool {
        self.rules_version >= 5
    }

    /// GROW-8, ROLL: a group created all its pods, however many waited at a scheduling gate, and a
    /// rollout waited for those.
    pub(crate) fn limits_gated_pods(&self) -> bool {
        self.rules_version >= 5
    }

    /// ROLL: an outdated executor was replaced only after it had registered.
    pub(crate) fn replaces_unregistered_executors(&self) -> bool {
        self.rules_version >= 5
    }

    /// END-1: the evidence did not show that a deadline had cut a task.
    pub(crate) fn reports_cut_tasks(&self) -> bool {
        self.rules_version >= 5
    }
}

/// Returns the limit that applied to flight records without `api_retry_max`.
pub(crate) fn original_api_retry_max() -> Span {
    Span::seconds(60)
}

/// Returns the policy that applied to flight records without `on_max_failures`.
pub(crate) fn original_failure_policy() -> FailurePolicy {
    FailurePolicy::Halt
}
