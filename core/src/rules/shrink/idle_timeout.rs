//! SHRINK-2: derives a group's idle timeout from the time that its executors take to start.
//!
//! An idle executor costs as much per second as a starting one. If it is kept for as long as a
//! start takes, the total is at most twice that of the best choice in hindsight.

use crate::{
    config::{GroupConfig, Shrink},
    snapshot::{Executor, GroupState, Reducer, Scope},
    types::Span,
};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The number of recent starts that are kept for the median.
const SAMPLES: usize = 15;

/// The lowest timeout. An engine's pauses between two steps of a job are often this long.
const MIN_TIMEOUT: Span = Span::seconds(5);

/// The highest timeout. A longer start points to an outage instead of the next start's duration.
const MAX_TIMEOUT: Span = Span::seconds(600);

/// The times from creation to registration of a group's latest executors, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct StartTimes(VecDeque<Span>);

impl StartTimes {
    fn record(&mut self, time: Span) {
        if self.0.len() >= SAMPLES {
            self.0.pop_front();
        }
        self.0.push_back(time);
    }

    /// Returns the median, or the higher of the two middle values.
    fn median(&self) -> Option<Span> {
        let mut times = Vec::from(self.0.clone());
        times.sort_unstable();
        times.get(times.len() / 2).copied()
    }
}

/// Returns how long an executor must be idle before a lower target removes it, or `None` if only
/// the engine removes executors.
pub(crate) fn idle_timeout(config: &GroupConfig, state: &GroupState) -> Option<Span> {
    let Shrink::Idle { timeout } = config.shrink else {
        return None;
    };
    let measured = config.auto_idle_timeout.then(|| state.start_times.median());
    Some(match measured.flatten() {
        Some(measured) => measured.clamp(MIN_TIMEOUT, MAX_TIMEOUT),
        None => timeout,
    })
}

impl<S: Scope> Reducer<'_, S> {
    /// Records the start time of an executor that is about to be marked as registered.
    pub(crate) fn record_start_time(&mut self, executor: &Executor) {
        // An adopted executor may have registered with an earlier controller long ago.
        if executor.is_registered()
            || executor.adopted
            || !self.config.group(&executor.group).auto_idle_timeout
        {
            return;
        }
        let now = self.now;
        if let Some(created_at) = executor.created_at()
            && let Some(state) = self.groups.get_mut(&executor.group)
        {
            state.start_times.record(created_at.age(now));
        }
    }
}
