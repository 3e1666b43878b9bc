//! FAIL-1: the fleet's failure budget, and the halt that follows when it is exceeded.

use crate::{
    config::{Config, FailurePolicy},
    input::{Checkpoint, LastFailure},
    types::{Group, Moment, Span, Time},
};
use im::Vector;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Number of recent failures that are kept even if the budget needs fewer. It is also the maximum
/// number saved in a checkpoint.
pub(super) const RETAINED_FAILURES: usize = 2_000;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct FailureBudget {
    /// The time and group of each failure within the window, oldest first. Failures restored from
    /// an earlier incarnation may predate this controller's start.
    pub failures: Vector<(Moment, Group)>,
    /// Failures within the window that do not count against the budget: creates that were rejected
    /// while other groups were active, and failures on a node whose exclusion had to be lifted.
    #[serde(default, rename = "spared")]
    pub exempt: Vector<(Moment, Group)>,
    pub halted: bool,
    #[serde(rename = "halted_told")]
    pub halt_reported: bool,
    /// The latest failure during the halt. It outlasts its group and the failure window.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Arc<LastFailure>>,
}

impl FailureBudget {
    /// Returns the failure that explains the current halt.
    pub fn halt_cause(&self) -> Option<&Arc<LastFailure>> {
        self.cause.as_ref().filter(|_| self.halted)
    }

    /// Removes one failure that is at least `window` old, and returns its group.
    pub fn expire_one(&mut self, now: Time, window: Option<Span>) -> Option<Group> {
        if self.failures.is_empty() && self.exempt.is_empty() {
            return None;
        }
        let window = window?;
        let is_old = |history: &Vector<(Moment, Group)>| {
            let oldest = history.front();
            oldest.is_some_and(|(at, _)| at.age(now) >= window)
        };
        let mut histories = [&mut self.failures, &mut self.exempt].into_iter();
        let old = histories.find(|history| is_old(history))?;
        old.pop_front().map(|(_, group)| group)
    }

    /// Returns when the oldest failure leaves the window.
    pub fn next_expiry(&self, window: Option<Span>) -> Option<Time> {
        let oldest = [&self.failures, &self.exempt].map(Vector::front);
        let oldest = oldest.into_iter().flatten();
        oldest.filter_map(|(at, _)| Some(at.after(window?))).min()
    }

    pub fn restore(&mut self, config: &Config, now: Time, memory: &Checkpoint) {
        let at = |age: u64| Moment::from(now).before(Span(age));
        let failures = memory.failures.iter();
        let failures = failures.map(|(group, age)| (at(*age), group.clone()));
        // Restore the halt only if the current config can still halt the fleet.
        let halted = memory.halted && config.failing.on_max_failures != FailurePolicy::BackOff;
        *self = Self {
            failures: failures.collect(),
            halted,
            halt_reported: self.halt_reported && halted,
            cause: (memory.causes.first().filter(|_| halted).cloned()).map(Arc::new),
            ..Self::default()
        };
    }

    pub fn checkpoint(&self, now: Time) -> Checkpoint {
        let skipped = self.failures.len().saturating_sub(RETAINED_FAILURES);
        let newest = self.failures.iter().skip(skipped);
        Checkpoint {
            failures: newest
                .map(|(at, group)| (group.clone(), at.age(now).0))
                .collect(),
            halted: self.halted,
            ..Checkpoint::default()
        }
    }

    /// Returns a value that changes whenever the content of [`Self::checkpoint`] changes, ignoring
    /// ages.
    pub fn fingerprint(&self) -> (Moment, usize, bool) {
        (
            self.failures.back().map_or(Moment::FIRST, |(at, _)| *at),
            self.failures.len(),
            self.halted,
        )
    }
}
