//! The record of one executor that has connected.

use super::{Ticket, blame::Isolation, queue::Tier};
use crate::types::{Group, Name, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Each of the executor's slots is free, busy or disconnected.
#[derive(Default)]
pub(super) struct Executor {
    /// `None` until the fleet has accepted the registration.
    pub group: Option<Group>,
    pub node: Option<Name>,
    /// The free slots, each with the epoch in which its connection last worked. The last one is used
    /// first, because it has worked most recently.
    pub free: Vec<(u16, u32)>,
    pub busy: BTreeMap<u16, Ticket>,
    /// Whether the slots share one client, which never visibly reconnects.
    pub is_shared: bool,
    pub health: Health,
    /// The suspect that runs here.
    pub suspect: Option<(Ticket, Isolation)>,
    /// The task that waits to run alone here.
    pub reserved_for: Option<Ticket>,
    /// The waiting tasks that require this executor.
    pub required_by: BTreeSet<Ticket>,
    /// The waiting tasks that prefer this executor.
    pub preferred_by: BTreeSet<Ticket>,
    /// All tasks that need this executor's data.
    pub needed_by: BTreeSet<Ticket>,
    pub holds_data: bool,
    /// By when the executor has to leave, or `None` if it stays.
    pub leaves_by: Option<Time>,
    pub indexed: Indexed,
    pub reported: Reported,
}

/// The failures of an executor's connections.
#[derive(Default)]
pub(super) struct Health {
    /// The slots whose connection was dropped, each with the deadline for a new one.
    pub disconnected: BTreeMap<u16, Time>,
    /// The error of a failed connection, until the executor recovers. Its other connections are
    /// probably dead too, so it gets no tasks.
    pub error: Option<Name>,
    /// When a shared client is tried again.
    pub resume_at: Option<Time>,
    /// The attempts that have failed since the executor last recovered, as indexes into histories.
    pub open_attempts: Vec<(Ticket, usize)>,
    /// When a shared client's executor is assumed to have survived those attempts.
    pub survived_at: Option<Time>,
    /// The number of failures. Those of connections from an earlier epoch are part of the failure
    /// that ended it, and don't count again.
    pub epoch: u32,
    /// The number of failures since the last response.
    pub consecutive_failures: u8,
    /// Whether the executor has failed to recover in time.
    pub is_overdue: bool,
    /// Whether the scheduler has asked the fleet to replace the executor.
    pub is_replaced: bool,
}

/// How the queues list an executor.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Indexed {
    pub tier: Option<Tier>,
    pub is_staying: bool,
    /// Whether it is not leaving, and holds data.
    pub is_holder: bool,
    /// Whether it is leaving, but stays for its data, and could still run tasks.
    pub is_lingering: bool,
}

/// The reports that the fleet has received about an executor.
#[derive(Default)]
pub(super) struct Reported {
    /// `None` before the first report.
    pub is_idle: Option<bool>,
    pub runs_suspect: bool,
    pub has_completed_task: bool,
}

impl Executor {
    pub fn is_staying(&self) -> bool {
        self.leaves_by.is_none()
    }

    pub fn is_lingering(&self) -> bool {
        !self.is_staying() && self.holds_data && !(self.free.is_empty() && self.busy.is_empty())
    }

    pub fn has_usable_slot(&self) -> bool {
        let runs_alone = matches!(self.suspect, Some((_, Isolation::Alone)));
        !self.free.is_empty() && self.health.error.is_none() && !runs_alone
    }

    /// Returns which tasks the executor can take now, if its group's tasks may run on it.
    pub fn tier(&self) -> Option<Tier> {
        let tier = match self.suspect {
            Some(_) => Tier::WithSuspect,
            None if self.busy.is_empty() => Tier::Empty,
            None => Tier::InUse,
        };
        (self.has_usable_slot() && self.reserved_for.is_none()).then_some(tier)
    }

    pub fn needs_idle_report(&self) -> bool {
        self.busy.is_empty()
            && !self.holds_data
            && self.is_staying()
            && self.reported.is_idle != Some(true)
    }
}
