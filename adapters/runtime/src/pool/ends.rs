//! How recent hires ended, for clients that were disconnected at the time.

use super::steps::EndReason;
use evenkeel_core::{ExecutorId, Name, output::Notice};
use std::collections::{BTreeMap, VecDeque};

/// Maximum number of ends that are kept. Each may have 4 KiB of the executor's last output.
const MAX_ENDS: usize = 2048;

#[derive(Clone, Debug)]
pub(super) enum End {
    /// The executor never ran a client's arguments.
    Unstarted,
    Lost(Notice, Option<EndReason>),
}

#[derive(Debug, Default)]
pub(super) struct Ends {
    /// Each end with its user, which is unknown for an executor of an earlier driver.
    ends: BTreeMap<ExecutorId, (Option<Name>, End)>,
    /// The executors in `ends`, oldest first.
    order: VecDeque<ExecutorId>,
}

impl Ends {
    pub fn insert(&mut self, executor: ExecutorId, user: Option<Name>, end: End) {
        if self.ends.insert(executor, (user, end)).is_none() {
            self.order.push_back(executor);
        }
        if self.order.len() > MAX_ENDS
            && let Some(oldest) = self.order.pop_front()
        {
            self.ends.remove(&oldest);
        }
    }

    pub fn remove(&mut self, executor: ExecutorId) {
        if self.ends.remove(&executor).is_some() {
            self.order.retain(|other| *other != executor);
        }
    }

    pub fn get(&self, executor: ExecutorId) -> Option<&(Option<Name>, End)> {
        self.ends.get(&executor)
    }
}
