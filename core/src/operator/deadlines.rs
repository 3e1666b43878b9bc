//! SERVICE: decides when a drain ends with SIGTERM although the worker may have a task.
//!
//! The pod records when its drain and its eviction began, so no limit starts again with a new operator.

use super::inputs::Spec;
use crate::{
    ExecutorState,
    service::BUSY_TIMEOUT,
    types::{Span, Time},
};

/// Why a worker gets SIGTERM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum End {
    /// The signal is the worker's drain request.
    Request,
    NodeDoomed,
    BusyTimeout,
    EvictionTimeout,
    MaxEvictionTimeout,
    Unreachable,
}

impl End {
    /// Returns the reason and the cause for an Event, unless the signal interrupts no task.
    pub fn describe(self) -> Option<(&'static str, &'static str)> {
        Some(match self {
            Self::Request => return None,
            Self::NodeDoomed => ("NodeDoomed", "its node is about to be lost"),
            Self::BusyTimeout => (BUSY_TIMEOUT, "its tasks outlasted busyTimeout"),
            Self::EvictionTimeout => ("EvictionTimeout", "its tasks outlasted evictionTimeout"),
            Self::MaxEvictionTimeout => (
                "EvictionTimeout",
                "its tasks outlasted the operator's limit for evictions",
            ),
            Self::Unreachable => ("WorkerUnreachable", "its worker cannot reach the operator"),
        })
    }
}

/// The drain of one worker.
#[derive(Clone, Copy, Debug)]
pub(super) struct Drain {
    pub since: Time,
    /// Since when the drain has kept the pod on a node that it has to leave.
    pub evicted_since: Option<Time>,
    /// Whether the user has been warned about the signal.
    pub is_announced: bool,
}

impl Drain {
    /// Returns the drain that follows `before`, if the worker is chosen and its pod is not deleted.
    pub fn next(before: Option<Self>, now: Time, worker: ExecutorState<'_>) -> Option<Self> {
        worker.leaves_by().filter(|_| super::is_live(worker))?;
        let (pod, view) = (worker.worker_pod(), worker.worker());
        let earliest = |known: Option<Time>, recorded: Option<Time>| {
            known.into_iter().chain(recorded).fold(now, Time::min)
        };
        let since = earliest(
            before.map(|it| it.since),
            pod.and_then(|it| it.draining_since),
        );
        let evicted_since = before.and_then(|it| it.evicted_since);
        Some(Self {
            since,
            evicted_since: match (view.evicted, view.displaced) {
                (true, _) => Some(earliest(evicted_since, pod.and_then(|it| it.evicted_at))),
                (false, true) => Some(since),
                (false, false) => None,
            },
            is_announced: before.is_some_and(|it| it.is_announced),
        })
    }

    /// Returns the spec's limits of this drain.
    pub fn limits(self, spec: &Spec) -> impl Iterator<Item = (Time, End)> + use<> {
        let limit =
            |since: Option<Time>, timeout: Option<Span>, end| Some((since?.after(timeout?), end));
        let evicted = self.evicted_since;
        let began = evicted.map_or(self.since, |at| at.min(self.since));
        [
            limit(Some(began), spec.busy_timeout, End::BusyTimeout),
            limit(evicted, spec.eviction_timeout, End::EvictionTimeout),
            limit(evicted, spec.max_eviction_timeout, End::MaxEvictionTimeout),
        ]
        .into_iter()
        .flatten()
    }
}
