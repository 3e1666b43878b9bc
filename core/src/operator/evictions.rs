//! MOVE: decides what the request to evict a worker does.
//!
//! The decision needs only objects that the API server has, so a standby operator can make it. It
//! never admits the eviction of a live pod as it is, because its worker could take a task before the
//! API server deletes it.

use crate::{
    input::Phase,
    observed::{PodView, RecordedState},
    types::{Span, Time},
};

/// For how long an eviction counts toward its Fleet's pace.
const PACE_PERIOD: Span = Span::seconds(60);
/// The pace is this fraction of a Fleet's workers, and at least one.
const PACE_DIVISOR: u64 = 4;

/// The circumstances of an eviction.
#[derive(Clone, Copy, Debug, Default)]
pub struct Request<'a> {
    /// The time, in milliseconds since the Unix epoch.
    pub now: Time,
    /// Whether the request must change nothing.
    pub is_dry_run: bool,
    /// The users' budgets that select the pod. They apply as they do in the API server.
    pub budgets: &'a [Budget],
    /// Whether the pod's node is known to stay, because nothing has marked it for a drain.
    pub node_stays: bool,
    /// The Fleet's `replicas`.
    pub replicas: u64,
    /// When each of the Fleet's evicted pods that still exist was evicted.
    pub evictions: &'a [Time],
    /// Whether the Fleet's workers report. One that has not may then have taken a task while no
    /// operator answered.
    pub expects_reports: bool,
}

impl Request<'_> {
    /// A client that counts only admitted evictions tries the next pod after each refusal, and would
    /// stop all workers.
    fn exceeds_pace(&self) -> bool {
        let is_recent = |at: &&Time| self.now < at.after(PACE_PERIOD);
        let recent = self.evictions.iter().filter(is_recent).count() as u64;
        self.node_stays && recent >= (self.replicas / PACE_DIVISOR).max(1)
    }
}

/// The status of a user's `PodDisruptionBudget` that selects the pod.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Budget {
    /// Whether the status describes the budget's latest spec.
    pub is_current: bool,
    /// The number of Ready pods that may be disrupted.
    pub disruptions_allowed: u32,
    /// Whether a pod that is not Ready may be disrupted without counting against that number.
    pub allows_unready: bool,
    /// Whether an earlier request has already reserved a disruption for this pod.
    pub is_reserved: bool,
}

/// The response to an eviction, and the writes that must precede it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// Admit the eviction, which cannot interrupt a task.
    Admit,
    /// Refuse the eviction, because the worker is already draining for an earlier one.
    Wait,
    /// Refuse the eviction, because the pod's budget forbids it or the pod has several budgets.
    Forbid,
    /// Refuse the eviction, because too many of the Fleet's workers have just been evicted.
    Postpone,
    /// Remove the worker.
    Remove {
        /// Whether to reserve a disruption in the budget first, provided that it has not changed.
        reserves: bool,
        /// How to remove the worker.
        removal: Removal,
    },
}

/// How an evicted worker is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Removal {
    /// Delete the pod at the observed revision, which shows that it has no task. Then admit the
    /// eviction.
    Delete,
    /// Label the pod as evicted, so that the controller drains it. Then refuse the eviction.
    Drain,
}

/// Decides on the eviction of a worker's `pod`.
#[must_use]
pub fn decide(pod: &PodView, request: &Request<'_>) -> Decision {
    let remove = |reserves, removal| Decision::Remove { reserves, removal };
    if pod.deleting.is_some() || matches!(pod.phase, Phase::Succeeded | Phase::Failed) {
        return Decision::Admit;
    }
    if pod.worker.evicted {
        return Decision::Wait;
    }
    let removal = match pod.worker.recorded {
        _ if request.is_dry_run => return Decision::Admit,
        _ if pod.phase == Phase::Pending => return remove(false, Removal::Delete),
        // The worker is leaving anyway, so its eviction disrupts nothing.
        RecordedState::Draining => return remove(false, Removal::Drain),
        RecordedState::Silent if !request.expects_reports => Removal::Delete,
        _ if request.exceeds_pace() => return Decision::Postpone,
        _ => Removal::Drain,
    };
    match request.budgets {
        [] => remove(false, removal),
        [budget] if budget.is_reserved || budget.allows_unready && !pod.ready => {
            remove(false, removal)
        }
        [budget] if budget.is_current && budget.disruptions_allowed > 0 => remove(true, removal),
        _ => Decision::Forbid,
    }
}
