//! FAIL-2: places whose executors end well, and soon, again and again: they are filled more and more slowly.

use super::record::Executor;
use crate::{
    config::Failing,
    types::{Span, Time},
};
use im::Vector;
use serde::{Deserialize, Serialize};

/// The places of one group that such executors have left, and nobody has taken yet: when each may be filled, and how many in
/// a row have left it so. In order.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct RestartBackoff(Vector<(Time, u8)>);

impl RestartBackoff {
    /// An executor has left its place, as so many before it.
    pub fn record_exit(&mut self, failing: &Failing, now: Time, previous_exits: u8) {
        let wait = match previous_exits.checked_sub(1) {
            // It may be the only one that does.
            None => Span(0),
            Some(doublings) => failing
                .backoff_first
                .doubled(doublings, failing.backoff_max),
        };
        self.0
            .insert_ord((now.after(wait), previous_exits.saturating_add(1)));
    }

    /// A new executor takes the first place that is due: how many in a row have left it so.
    pub fn take(&mut self, now: Time) -> u8 {
        match self.0.front() {
            Some((due, _)) if *due <= now => self.0.pop_front().map_or(0, |(_, exits)| exits),
            _ => 0,
        }
    }

    /// How many of `missing` executors are not to be made yet, and until when.
    pub fn delayed(&self, now: Time, missing: u64) -> (u64, Option<Time>) {
        let due = match self.0.binary_search(&(now, u8::MAX)) {
            Ok(at) => at + 1,
            Err(at) => at,
        };
        let held = missing.min((self.0.len() - due) as u64);
        let until = self.0.get(due).filter(|_| held > 0);
        (held, until.map(|(due, _)| *due))
    }

    /// No more executors than that are missing: the places that would be filled last are gone.
    pub fn truncate(&mut self, missing: u64) {
        let missing = usize::try_from(missing).unwrap_or(usize::MAX);
        if missing < self.0.len() {
            self.0.truncate(missing);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Executor {
    /// How long it has run, by what was seen of it: of one that an earlier incarnation made only its pod's age is known.
    pub fn run_time(&self, now: Time) -> Span {
        match self.seen().filter(|_| self.is_running()) {
            Some(seen) if self.adopted => seen.created_at.age(now),
            Some(seen) => now.since(seen.since),
            None => Span(0),
        }
    }
}
