//! The record of one group: its executor counts, and the state that each rule keeps for it.

use super::index::RemovalCandidates;
use crate::{
    input::DesiredGroup,
    plan::Class,
    rules::{
        cost::UsageMeter,
        fail::{
            backoff::{RestartBackoff, Startup},
            hold::{Hold, Rejections},
        },
        gang::Gang,
        grow::{fair_quota::QuotaTurn, gate_window::GateWindow},
        more::{ExtraResources, refused::MemorySizes},
        next::TemplateSelection,
        service::ServiceState,
        shrink::idle_timeout::StartTimes,
    },
    types::{ExecutorId, Time},
};
use im::OrdMap;
use serde::{Deserialize, Serialize};

/// Defines [`Tally`] and [`Counter`] from a list of variants, each with the field that it counts.
macro_rules! counters {
    ($($(#[$attribute:meta])* $counter:ident => $field:ident,)*) => {
        /// Executor counts of one group, by category. Updated incrementally whenever an executor changes.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(default)]
        pub(crate) struct Tally {
            /// Executors per [`Class`], indexed in declaration order.
            pub by_class: [u32; 8],
            $($(#[$attribute])* pub $field: u32,)*
        }

        /// A counter of a [`Tally`], other than the per-class counters.
        #[derive(Clone, Copy)]
        pub(crate) enum Counter {
            $($counter,)*
        }

        impl Counter {
            /// All counters, indexed by their discriminants.
            const ALL: &[Self] = &[$(Self::$counter),*];
        }

        impl Tally {
            /// Updates a sum of tallies, one of which has changed from `before` to `now`.
            pub fn replace(&mut self, before: &Self, now: &Self) {
                for (class, sum) in self.by_class.iter_mut().enumerate() {
                    *sum = *sum - before.by_class[class] + now.by_class[class];
                }
                $(self.$field = self.$field - before.$field + now.$field;)*
            }

            fn counter_mut(&mut self, counter: Counter) -> &mut u32 {
                match counter {
                    $(Counter::$counter => &mut self.$field,)*
                }
            }
        }
    };
}

counters! {
    /// Executors that count toward the target (GROW-1).
    Counting => counting,
    /// Executors that count and that the engine can use: registered, or running with
    /// `engine: none`.
    #[serde(rename = "serving")]
    Ready => ready,
    /// Executors that count and have started successfully (FAIL-2).
    #[serde(rename = "well")]
    Healthy => healthy,
    /// Executors in `ready` whose pod is not Ready (ROLL).
    PodNotReady => pod_not_ready,
    /// Executors in `healthy` that are not available to a rollout (ROLL).
    Unavailable => unavailable,
    /// Executors that are requested, created or pending, and that count (GROW-2) or keep their slot
    /// until a rollout deletes them (ROLL).
    Pending => pending,
    /// Executors that count and whose create request is in flight.
    #[serde(rename = "sent")]
    CreateInFlight => create_in_flight,
    /// Executors that count and whose create request is waiting to be retried.
    #[serde(rename = "again")]
    CreateRetrying => create_retrying,
    /// Executors that count, are created or pending, have no node, and have not registered.
    Unscheduled => unscheduled,
    /// Executors that count, are pending on a node, and have not registered.
    Starting => starting,
    /// Executors that count, are running or unknown, and have not registered (with `engine: none`:
    /// are not healthy yet).
    Unready => unready,
    /// Executors in `unready` whose node the cluster cannot reach (SEE-1).
    Unreachable => unreachable,
    /// Executors that no longer count, but whose pod is not gone yet.
    Leaving => leaving,
    /// Leaving executors that may still be running: not seen finished, and not terminating without
    /// a node (GROW-2).
    #[serde(rename = "going")]
    Stopping => stopping,
    /// Leaving executors that a rollout is replacing and that have not been seen terminating or
    /// finished (ROLL).
    #[serde(rename = "parting")]
    RollingOut => rolling_out,
    /// Leaving executors that block their replacement until they are seen finished. GROW-1 calls
    /// them *waiting*.
    #[serde(rename = "holding")]
    BlockingReplacement => blocking_replacement,
    /// Executors that count and were created from an outdated template (ROLL).
    Outdated => outdated,
    /// Executors with an open write.
    #[serde(rename = "open")]
    OpenWrite => open_writes,
    /// Executors that have work (COST).
    Busy => busy,
    /// Executors that count and have no work (COST).
    Idle => idle,
    /// Executors that occupy a node and therefore accrue usage (COST).
    #[serde(rename = "paid")]
    Billable => billable,
    /// Executors that count and are waiting in a scheduling queue.
    Queued => queued,
    /// Self-reporting executors that count and are idle (WORK).
    IdleWorker => idle_workers,
    /// Leaving self-reporting executors that may still have a task (WORK).
    FinishingTasks => finishing_tasks,
    /// Workers that count and have reported (SERVICE).
    Reported => reported,
    /// Workers that count, have the current template and are available (SERVICE).
    UpdatedAvailable => updated_available,
    /// Workers in `updated_available` that have not reported (SERVICE).
    UpdatedSilent => updated_silent,
    /// Ready workers of the current template that only wait for `min_ready` (SERVICE).
    UpdatedSettling => updated_settling,
    /// Workers that count, but have to leave their nodes. They are not among the updated ones (MOVE).
    Displaced => displaced,
    /// Workers in `displaced` that are also outdated.
    DisplacedOutdated => displaced_outdated,
    /// Registered executors that the cluster or another client is removing, if the group has
    /// `fallbacks_urgent_after` (NEXT).
    Disrupted => disrupted,
}

impl Tally {
    pub fn count_of(&self, class: Class) -> u32 {
        self.by_class[class as usize]
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// ROLL: returns the number of executors that count and that a rollout may rely on.
    pub fn available(&self) -> u32 {
        self.healthy - self.unavailable
    }

    /// GROW-2: returns the number of pending executors that are not queued.
    pub fn unqueued_pending(&self) -> u32 {
        self.pending.saturating_sub(self.queued)
    }

    /// Updates the counts for an executor whose flags changed from `before` to `now`.
    pub fn change(&mut self, before: CounterFlags, now: CounterFlags) {
        if let Some(class) = before.class {
            self.by_class[class as usize] -= 1;
        }
        if let Some(class) = now.class {
            self.by_class[class as usize] += 1;
        }
        for counter in now.changed_since(before) {
            match now.contains(counter) {
                true => *self.counter_mut(counter) += 1,
                false => *self.counter_mut(counter) -= 1,
            }
        }
    }
}

/// The [`Tally`] counters that one executor contributes to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct CounterFlags {
    class: Option<Class>,
    /// One bit for each [`Counter`].
    bits: u32,
}

const _: () = assert!(Counter::ALL.len() <= u32::BITS as usize);

impl CounterFlags {
    pub fn of_class(class: Class) -> Self {
        let class = Some(class);
        Self { class, bits: 0 }
    }

    pub fn add(&mut self, counter: Counter, counts: bool) {
        self.bits |= u32::from(counts) << counter as u32;
    }

    pub(crate) fn contains(self, counter: Counter) -> bool {
        self.bits & (1 << counter as u32) != 0
    }

    /// Returns the counters that are set in only one of `self` and `before`.
    fn changed_since(self, before: Self) -> impl Iterator<Item = Counter> {
        let mut changed = self.bits ^ before.bits;
        std::iter::from_fn(move || {
            let counter = Counter::ALL.get(changed.trailing_zeros() as usize)?;
            changed &= changed.wrapping_sub(1);
            Some(*counter)
        })
    }
}

/// The state of one group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct GroupState {
    /// The engine's spec for the group, or `None` if the group is not in the desired state. The
    /// planner reads [`Desired`](crate::Desired) instead. This copy exists because applying inputs
    /// depends on it, and because flight records start with it.
    #[serde(rename = "wish")]
    pub spec: Option<DesiredGroup>,
    /// Whether the engine has ever declared the group.
    #[serde(rename = "stated")]
    pub declared: bool,
    /// The largest target so far.
    #[serde(rename = "largest")]
    pub largest_target: u64,
    pub tally: Tally,
    #[serde(rename = "leavers")]
    pub candidates: RemovalCandidates,
    /// Number of failures within the failure window (FAIL-1).
    pub failures: u32,
    /// FAIL-3: a hold that temporarily stops the group's creates.
    pub hold: Option<Hold>,
    /// FAIL-3: the time from which quota usage no longer includes the last pod that ended.
    pub quota_updated_at: Option<Time>,
    /// FAIL-3: the group's limit on creates in flight after a hold for its quota or namespace. It
    /// starts at 1 and grows with each success, so that few creates are wasted on a full quota.
    pub slow_start: Option<u32>,
    /// GROW-2: what decides whether the group's creates go before those of other groups.
    pub quota_turn: QuotaTurn,
    /// GROW-8: the limit on the pods that wait at a scheduling gate.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub gate_window: GateWindow,
    /// FAIL-3: the rejected creates since the last successful one.
    pub rejections: Rejections,
    /// GROW-4 (fixed ramp): the start time of the current batch and the number of creates issued in
    /// it.
    pub batch: Option<(Time, u32)>,
    /// Startup failures and backoff (FAIL-2).
    pub startup: Startup,
    /// FAIL-2: delays for replacing executors that exit successfully soon after starting.
    #[serde(rename = "pace")]
    pub restart_backoff: RestartBackoff,
    /// The state of the group's template and its fallbacks (NEXT).
    #[serde(rename = "choices")]
    pub templates: TemplateSelection,
    /// GROW-2: number of executors that were deleted to try another template and have not been
    /// replaced yet. Their slots are reserved for the replacements.
    #[serde(rename = "left")]
    pub reserved_slots: u64,
    /// Timers for the group's `minimum` (GANG).
    pub gang: Gang,
    /// ROLL: maps each executor that is being replaced to its replacement, once that has been
    /// created.
    pub rolls: OrdMap<ExecutorId, Option<ExecutorId>>,
    /// ROLL: number of executors that must be available again before the next replacement starts.
    /// Set when an executor is released for a replacement that is still queued.
    #[serde(rename = "regains")]
    pub required_healthy: u32,
    /// ROLL: the time of the last periodic rollout, or when the group was first declared.
    pub rolled_at: Time,
    /// ROLL: when the template last changed, or a replacement last started or finished.
    pub rollout_progress_at: Time,
    /// ROLL: whether a rollout has released an executor, and the available executors have not
    /// reached the target since.
    pub recovering: bool,
    /// The progress of the current template (SERVICE).
    pub service: ServiceState,
    /// Extra memory and disk for new executors (MORE).
    #[serde(rename = "more")]
    pub extra_resources: ExtraResources,
    /// The larger memory sizes that the cluster has accepted or refused (MORE).
    #[serde(skip_serializing_if = "crate::is_default")]
    pub memory_sizes: MemorySizes,
    /// SIZE: the `min_memory` that the group's executors were last given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_memory: Option<u64>,
    /// SHRINK-2: how long the latest executors took to start, if the group has `auto_idle_timeout`.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub start_times: StartTimes,
    /// Accumulated executor time and cost (COST).
    pub used: UsageMeter,
}

impl GroupState {
    /// Returns the desired number of executors.
    pub fn target(&self) -> u64 {
        self.spec.as_ref().map_or(0, |spec| spec.target)
    }

    /// Returns whether the executor is a backoff probe (FAIL-2) or a probe of a preferred template
    /// (NEXT).
    pub fn is_probe(&self, id: ExecutorId) -> bool {
        self.templates.is_probed_by(id) || self.startup.is_probed_by(id)
    }

    /// Returns whether the group is not desired, has no executors, and has no failures within the
    /// window.
    pub fn is_gone(&self) -> bool {
        self.spec.is_none() && self.tally.is_empty() && self.failures == 0
    }

    /// Returns whether a removed group has no remaining state that would matter if it were added
    /// again.
    pub fn is_removable(&self, now: Time) -> bool {
        self.active_hold(now).is_none()
            && self.startup.has_no_failures()
            && self.startup.reported_probe_at.is_none()
            && self.restart_backoff.is_empty()
            && self.extra_resources == ExtraResources::default()
            && self.gang.cooldown_until(now).is_none()
            && self.used.usage.is_none()
    }
}
