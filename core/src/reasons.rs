//! The reasons why a group has not converged: the precise [`Reason`], and its category [`Unmet`].

use serde::{Deserialize, Serialize};

/// Defines [`Reason`] and [`Unmet`] from a table. Each row of `same` is a variant of both.
/// Each row of `precise` gives the [`Unmet`] that the reason is reported as, if any.
macro_rules! reasons {
    (
        same { $($(#[$same_doc:meta])* $same:ident,)* }
        precise { $($(#[$doc:meta])* $precise:ident => $unmet:expr,)* }
    ) => {
        /// The precise reason why a group has not converged. Several reasons can share one
        /// [`Unmet`], and some have none.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize
        )]
        #[serde(rename_all = "snake_case")]
        #[non_exhaustive]
        pub enum Reason {
            $($(#[$same_doc])* $same,)*
            $($(#[$doc])* $precise,)*
            /// A reason that a newer version has sent, and that this version does not know.
            #[serde(other)]
            Unknown,
        }

        /// A category of reasons why a group has not converged. Each variant
        /// stands for the [`Reason`] of the same name, and for the more precise ones that
        /// [`Reason::unmet`] maps to it.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize
        )]
        #[serde(rename_all = "snake_case")]
        #[non_exhaustive]
        pub enum Unmet {
            $($(#[$same_doc])* $same,)*
        }

        impl Reason {
            /// All reasons that this version reports.
            pub const ALL: &[Self] = &[$(Self::$same,)* $(Self::$precise,)*];

            /// Returns the key under which [`GroupStatus::unmet`](crate::plan::GroupStatus::unmet)
            /// lists this reason, or `None` if it is not listed there.
            #[must_use]
            pub const fn unmet(self) -> Option<Unmet> {
                match self {
                    $(Self::$same => Some(Unmet::$same),)*
                    $(Self::$precise => $unmet,)*
                    Self::Unknown => None,
                }
            }
        }

        impl Unmet {
            /// Returns the reason of the same name.
            #[must_use]
            pub const fn reason(self) -> Reason {
                match self {
                    $(Self::$same => Reason::$same,)*
                }
            }
        }
    };
}

reasons! {
    same {
        /// The engine has not sent its desired state yet (LIVE-1).
        NoDesired,
        /// This controller does not hold the lease (LIVE-1).
        NoLease,
        /// The initial list of pods has not completed (LIVE-1).
        NotSynced,
        /// The engine suspended the fleet (SHRINK-4).
        Suspended,
        /// The failure budget is exhausted (FAIL-1).
        Halted,
        /// The namespace is terminating or missing, or the service account does not exist (FAIL-3).
        NamespaceGone,
        /// Executors fail at startup or exit too soon (FAIL-2).
        BackingOff,
        /// A resource quota is exceeded (FAIL-3).
        Quota,
        /// Creating is not permitted at the moment (FAIL-3). As a [`Reason`], the cause is not known.
        NotPermitted,
        /// The server is throttling requests or returning errors (GROW-4).
        Throttled,
        /// The server is unreachable (FAIL-3).
        Unreachable,
        /// The limit on concurrent creates is reached (GROW-4).
        Ramp,
        /// The group's `max_pending` is reached (GROW-2).
        PendingCap,
        /// The fleet's `max_pending` is reached (GROW-2).
        FleetPendingCap,
        /// The fleet's `max_executors` is reached (GROW-2).
        MaxExecutors,
        /// The replacement waits until the old executor has terminated (GROW-1).
        WaitingForTermination,
        /// All claims are in use (CLAIM).
        WaitingForClaim,
        /// A create request is in flight.
        WaitingForAnswer,
        /// The pod is not scheduled yet.
        WaitingForSchedule,
        /// The pod is scheduled, but not running yet.
        Starting,
        /// The executor is running, but has not registered.
        WaitingForRegistration,
        /// The group has more executors than its target.
        Excess,
    }
    precise {
        /// The fleet is suspended because no executor had work for `max_idle` (COST).
        Idle => Some(Unmet::Suspended),
        /// The group stayed below its `minimum`, released its executors, and waits to retry (GANG).
        BelowMinimum => Some(Unmet::BackingOff),
        /// The driver lacks the permission to create pods or claims (FAIL-3).
        PermissionDenied => Some(Unmet::NotPermitted),
        /// The server has just started, or cannot evaluate its admission rules (FAIL-3).
        ServerNotReady => Some(Unmet::NotPermitted),
        /// An admission webhook is unreachable or returns a temporary error (FAIL-3).
        WebhookFailing => Some(Unmet::NotPermitted),
        /// The executors' owner no longer exists (LIVE-3).
        OwnerMissing => Some(Unmet::NotPermitted),
        /// The PriorityClass that the pods name does not exist yet (FAIL-3).
        PriorityClassMissing => Some(Unmet::NotPermitted),
        /// The RuntimeClass that the pods name does not exist yet (FAIL-3).
        RuntimeClassMissing => Some(Unmet::NotPermitted),
        /// Admission control changes the labels of new pods or claims, so they are deleted (SEE-4).
        LabelsChanged => Some(Unmet::NotPermitted),
        /// The server rejects the group's claims as invalid, or a policy forbids them (CLAIM).
        ClaimRejected => Some(Unmet::NotPermitted),
        /// The group's creates fail with server errors or time out (GROW-4).
        ServerErrors => Some(Unmet::Throttled),
        /// The fleet's `max_executor_hours` is reached (COST).
        MaxExecutorHours => Some(Unmet::MaxExecutors),
        /// The fleet's `max_cost` is reached (COST).
        MaxCost => Some(Unmet::MaxExecutors),
        /// This incarnation has used all its executor ids (GROW-3).
        IdsExhausted => Some(Unmet::MaxExecutors),
        /// With `engine: none`, the executor is running, but not yet for `healthy_after` (FAIL-2).
        WarmingUp => Some(Unmet::WaitingForRegistration),
        /// A rollout or a service waits for the executor's pod, which is not Ready (ROLL, SERVICE).
        PodNotReady => Some(Unmet::WaitingForRegistration),
        /// The rollout has made no progress for `roll.progress_timeout` (ROLL).
        RolloutStalled => None,
        /// The executor was chosen for removal, but may still have a task (SHRINK-2, WORK).
        WaitingForTasks => None,
        /// The executor no longer counts, but is still draining, or its pod is not gone yet.
        Terminating => None,
        /// A write to the executor's pod is in flight, or its result has not been observed (SEE-5).
        Updating => None,
        /// The server rejects the group's pods, and the next attempt follows shortly (FAIL-3).
        CreateRejected => Some(Unmet::BackingOff),
        /// The worker is outdated, but the rollout is paused (SERVICE).
        RolloutPaused => None,
        /// The cluster refuses the group's executors because it has no resources for them (FAIL-3).
        NoCapacity => Some(Unmet::NotPermitted),
        /// The cluster has lost contact with the executor or its node (SEE-1).
        StateUnknown => Some(Unmet::WaitingForRegistration),
        /// The worker is busy, and its rollout or move already drains `max_draining` others (SERVICE).
        MaxDraining => None,
        /// Enough of the group's pods already wait at a scheduling gate (GROW-8).
        GateWindow => Some(Unmet::WaitingForSchedule),
    }
}
