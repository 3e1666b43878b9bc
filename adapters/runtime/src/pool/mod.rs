//! Assigns waiting executors to clients (POOL). This module has no I/O and no clock, so the control
//! API and the simulator drive the same [`Pool`].
//!
//! A pool acts as its fleet's engine: it receives the fleet's notices, and reports executors as
//! registered, idle or busy. Its state is not persisted. Instead, a driver hands out only executors
//! that it created itself, each once, so a crash can never cause an executor to be hired twice.
//!
//! A request with a [key](Terms::key) also runs only once. Its executors are first *reserved*, and
//! receive their arguments only after the client has acknowledged their receipts. After a crash,
//! the client therefore knows every executor that may be running. An executor that has not started
//! reveals that by waiting for arguments again, and the pool then *requeues* its part of the
//! request.

pub mod budget;
mod demand;
mod ends;
mod executors;
mod inputs;
mod queue;
mod requests;
mod stats;
mod steps;
#[cfg(test)]
mod tests;

pub use inputs::{Ask, FleetView, GroupView, Standby, Terms};
pub use stats::{PoolGroupStats, PoolStats, PoolUserStats};
pub use steps::{EndReason, HireId, Refusal, Step, Versions, Wait, WaitReason};

use ends::Ends;
use evenkeel_core::{ExecutorId, Group, Name, Span, Time, output::Notice};
use std::collections::{BTreeMap, BTreeSet};

/// How long hired executors are kept after their client's connection closes.
pub const RETURN: Span = Span::seconds(5);
/// How long adopted executors are kept for their clients after a restarted driver becomes leader.
/// Longer than [`RETURN`], because clients must find the new driver first.
pub const ADOPTED: Span = Span::seconds(20);
/// How long a waiting executor may stay disconnected, or a reclaimed executor may stay unobserved
/// by the fleet.
const ABSENT_TIMEOUT: Span = Span::seconds(60);
/// How long a running executor may take to contact the pool before that is reported. A JVM can
/// take half of this.
const SILENCE_TIMEOUT: Span = Span::seconds(60);
/// How long a client has to start a reserved executor.
const START_TIMEOUT: Span = Span::seconds(20);
/// How long an executor has to confirm its arguments.
const CONFIRM_TIMEOUT: Span = Span::seconds(5);

#[derive(Debug)]
struct Member {
    /// `None` if a client has reclaimed the executor, but the fleet has not observed it yet.
    group: Option<Group>,
    state: State,
}

#[derive(Debug, PartialEq, Eq)]
enum State {
    /// Created by this driver, and not hired yet.
    Fresh,
    /// Created by an earlier driver, so it may already have been hired.
    Adopted,
    Hired(Hold),
    /// Being deleted, with no client waiting for the result.
    Deleting,
}

/// A user's hold on an executor.
#[derive(Debug, PartialEq, Eq)]
struct Hold {
    user: Name,
    /// `None` while the client is disconnected.
    hire: Option<HireId>,
    phase: Phase,
    /// When this driver assigned the executor to the user.
    since: Time,
    /// Whether the fleet is removing the executor.
    is_leaving: bool,
    /// Set once the pool itself has ended the hire.
    end_reason: Option<EndReason>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The client has until this time to acknowledge the receipt.
    Reserved(Time),
    /// The executor has until this time to confirm its arguments.
    Sent(Time),
    /// The executor may be running the client's code.
    Running,
}

#[derive(Debug)]
struct Hire {
    /// `count` is the number of executors that are still needed.
    request: Ask,
    terms: Terms,
    /// The position among the user's requests. A resumed request inherits it.
    rank: u64,
    /// When the request began to wait.
    since: Time,
    deadline: Option<Time>,
    executors: BTreeSet<ExecutorId>,
    /// The number of `lost` notices that the client has not read yet.
    unread_ends: u64,
    /// Whether the request gets no more executors.
    is_refused: bool,
    /// The last `waiting` notice, and when it was sent.
    announced: Option<(Time, Wait)>,
}

/// What a user holds, waits for and has used.
#[derive(Debug, Default)]
struct Account {
    held: u64,
    /// The requests that still need executors, by rank.
    queue: BTreeMap<u64, HireId>,
    /// The value of [`Pool::assignments`] at the user's last assignment.
    last_served: u64,
    hires: u64,
    /// The total duration of the holds that have ended.
    executor_ms: u64,
}

/// The state of one pool group.
#[derive(Debug, Default)]
struct GroupState {
    /// Executors that are fresh and connected.
    ready: BTreeSet<ExecutorId>,
    /// The newest executor that has waited here, and its versions.
    newest: Option<(ExecutorId, Versions)>,
    /// Since when the target has exceeded the demand.
    oversized_since: Option<Time>,
    hires: u64,
    wait_ms: u64,
}

/// A fleet's waiting and hired executors, and the clients' requests for them.
#[derive(Debug, Default)]
pub struct Pool {
    /// The latest time that the caller has given.
    now: Time,
    fleet: FleetView,
    members: BTreeMap<ExecutorId, Member>,
    /// Executors that are connected and waiting. They may connect before the fleet has observed
    /// them.
    connected: BTreeMap<ExecutorId, Standby>,
    groups: BTreeMap<Group, GroupState>,
    /// The drain notice of each draining executor.
    drains: BTreeMap<ExecutorId, Notice>,
    /// Timeouts after which an executor is removed, as (start time, duration).
    timers: BTreeMap<ExecutorId, (Time, Span)>,
    /// The fresh executors that have never contacted the pool: when each started, and whether it
    /// has been reported as silent.
    uncontacted: BTreeMap<ExecutorId, (Time, bool)>,
    ends: Ends,
    hires: BTreeMap<HireId, Hire>,
    accounts: BTreeMap<Name, Account>,
    last_hire_id: u64,
    /// The number of executors assigned so far.
    assignments: u64,
    steps: Vec<Step>,
}

impl Pool {
    /// Assigns ready executors to queued requests, and returns all pending steps. Call this after
    /// every other mutating method.
    pub fn steps(&mut self) -> Vec<Step> {
        while let Some((hire, executor)) = self.next_assignment() {
            self.assign(hire, executor);
        }
        std::mem::take(&mut self.steps)
    }

    /// Sets the time for the methods that do not take one.
    pub fn advance(&mut self, now: Time) {
        self.now = now;
    }

    /// Acts on everything that depends on time alone. Executors' timeouts restart while this driver
    /// is not the leader, because clients may be connected to another driver.
    pub fn tick(&mut self, now: Time, is_leader: bool) {
        self.now = now;
        self.expire_timers(is_leader);
        self.expire_holds();
        self.refuse_unservable();
        self.announce_waits(is_leader);
    }

    /// Returns `true` if an executor will be removed unless it or its client connects.
    #[must_use]
    pub fn has_timers(&self) -> bool {
        !self.timers.is_empty()
    }

    /// Returns `true` if [`tick`](Self::tick) and [`observe`](Self::observe) need to be called
    /// periodically.
    #[must_use]
    pub fn is_active(&self) -> bool {
        let mut groups = self.groups.values();
        self.has_timers()
            || !self.hires.is_empty()
            || self.uncontacted.values().any(|(_, is_silent)| !is_silent)
            || groups.any(|group| group.oversized_since.is_some())
    }

    /// Returns the user that has hired `executor`.
    #[must_use]
    pub fn hirer(&self, executor: ExecutorId) -> Option<&Name> {
        self.hold(executor).map(|hold| &hold.user)
    }

    /// Returns the number of executors that can be hired now.
    #[must_use]
    pub fn ready(&self) -> usize {
        self.groups.values().map(|group| group.ready.len()).sum()
    }

    /// Returns the number of requests of `user` that still need executors.
    #[must_use]
    pub fn waiting(&self, user: &str) -> usize {
        let account = self.accounts.get(user);
        account.map_or(0, |account| account.queue.len())
    }

    /// Returns the users that have a request or an executor.
    #[must_use]
    pub fn users(&self) -> BTreeSet<Name> {
        let requesting = self.hires.values().map(|hire| &hire.request.user);
        let holding = self.holds().map(|(_, _, hold)| &hold.user);
        requesting.chain(holding).cloned().collect()
    }

    /// Returns whether the request has an executor that has not terminated.
    #[must_use]
    pub fn has_executors(&self, id: HireId) -> bool {
        let hire = self.hires.get(&id);
        hire.is_some_and(|hire| !hire.executors.is_empty())
    }

    fn state(&self, executor: ExecutorId) -> Option<&State> {
        self.members.get(&executor).map(|member| &member.state)
    }

    fn hold(&self, executor: ExecutorId) -> Option<&Hold> {
        match self.state(executor)? {
            State::Hired(hold) => Some(hold),
            _ => None,
        }
    }

    fn hold_mut(&mut self, executor: ExecutorId) -> Option<&mut Hold> {
        match &mut self.members.get_mut(&executor)?.state {
            State::Hired(hold) => Some(hold),
            _ => None,
        }
    }

    /// Returns all hired executors with their groups.
    fn holds(&self) -> impl Iterator<Item = (ExecutorId, Option<&Group>, &Hold)> {
        let members = self.members.iter();
        members.filter_map(|(executor, member)| match &member.state {
            State::Hired(hold) => Some((*executor, member.group.as_ref(), hold)),
            _ => None,
        })
    }
}
