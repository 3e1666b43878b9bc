//! Tracks the executors that are `evenkeel hire` processes and still wait for their pool.

use crate::status::{Blocked, BlockedReason, PoolWait};
use evenkeel_core::{ExecutorId, Group, Snapshot, Span, Time, verdict::Fact};
use std::collections::{BTreeMap, BTreeSet};

/// The reason that `evenkeel hire` reports while the pool does not respond.
const UNREACHABLE: &str = "unreachable";
/// How long a pool may be unreachable if it has never responded, which suggests a wrong URL.
const FIRST_CONTACT_TIMEOUT: Span = Span(10_000);
/// How long a pool may be unreachable otherwise.
const RECONNECT_TIMEOUT: Span = Span(120_000);
/// A wait that is not reported again within this time has ended. This covers a lost final report.
const EXPIRY: Span = Span(30_000);
/// Limit on the pools that are remembered as having responded.
const MAX_POOLS: usize = 100;

/// A report of one `evenkeel hire` process.
#[derive(Debug)]
pub struct HireReport {
    /// The pool's name or URL.
    pub pool: String,
    /// Whether the pool has ever responded to this process.
    pub responded: bool,
    /// The reason and the message, or `None` if the process does not wait.
    pub wait: Option<(String, String)>,
}

#[derive(Debug)]
struct Wait {
    pool: String,
    reason: String,
    message: String,
    /// Since when the reason has been the same.
    since: Time,
    reported_at: Time,
}

/// The waiting executors of one group.
#[derive(Debug)]
pub(crate) struct Waiting {
    pub view: PoolWait,
    since: Time,
    /// Whether the pool has been unreachable for too long.
    has_timed_out: bool,
}

impl Waiting {
    /// Returns the wait as a fact for the verdict.
    pub fn fact(self, group: Group) -> Fact {
        Fact::PoolWait {
            group,
            executors: self.view.executors,
            has_timed_out: self.has_timed_out,
            message: self.view.message.into(),
        }
    }

    /// Returns the block of a group that has only these executors.
    pub fn blocked(&self) -> Blocked {
        let reason = match self.view.reason == UNREACHABLE {
            true => BlockedReason::PoolUnreachable,
            false => BlockedReason::PoolWait,
        };
        Blocked {
            permanent: self.has_timed_out,
            since: Some(self.since),
            ..Blocked::new(reason, self.view.message.clone())
        }
    }
}

/// The current waits of a fleet's executors.
#[derive(Debug, Default)]
pub(crate) struct PoolWaits {
    waits: BTreeMap<ExecutorId, Wait>,
    /// The pools that have responded to any executor.
    responded: BTreeSet<String>,
}

impl PoolWaits {
    /// Records the start, the continuation or the end of an executor's wait.
    pub fn report(&mut self, executor: ExecutorId, report: HireReport, now: Time) {
        if report.responded && self.responded.len() < MAX_POOLS {
            self.responded.insert(report.pool.clone());
        }
        let previous = self.waits.remove(&executor);
        if let Some((reason, message)) = report.wait {
            let previous = previous.filter(|previous| previous.reason == reason);
            let wait = Wait {
                pool: report.pool,
                reason,
                message,
                since: previous.map_or(now, |previous| previous.since),
                reported_at: now,
            };
            self.waits.insert(executor, wait);
        }
    }

    /// Forgets the wait of an executor that has ended.
    pub fn remove(&mut self, executor: ExecutorId) {
        self.waits.remove(&executor);
    }

    /// Returns the executors that wait, oldest first.
    pub fn executors(&self, snapshot: &Snapshot, now: Time) -> BTreeSet<ExecutorId> {
        self.current(snapshot, now).map(|(id, ..)| id).collect()
    }

    /// Returns the waiting executors by group. Each group has the reason of its oldest one.
    pub fn by_group(&self, snapshot: &Snapshot, now: Time) -> BTreeMap<Group, Waiting> {
        let mut groups = BTreeMap::new();
        for (_, group, wait) in self.current(snapshot, now) {
            let waiting = groups.entry(group).or_insert_with(|| Waiting {
                view: PoolWait {
                    reason: wait.reason.clone(),
                    message: wait.message.clone(),
                    executors: 0,
                },
                since: wait.since,
                has_timed_out: self.has_timed_out(wait, now),
            });
            waiting.view.executors += 1;
        }
        groups
    }

    fn current(
        &self,
        snapshot: &Snapshot,
        now: Time,
    ) -> impl Iterator<Item = (ExecutorId, Group, &Wait)> {
        self.waits.iter().filter_map(move |(id, wait)| {
            let executor = snapshot.executor(*id)?;
            let is_current = executor.counts() && now.since(wait.reported_at) < EXPIRY;
            is_current.then(|| (*id, executor.group().clone(), wait))
        })
    }

    fn has_timed_out(&self, wait: &Wait, now: Time) -> bool {
        let timeout = match self.responded.contains(&wait.pool) {
            true => RECONNECT_TIMEOUT,
            false => FIRST_CONTACT_TIMEOUT,
        };
        wait.reason == UNREACHABLE && now.since(wait.since) >= timeout
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(waits: &mut PoolWaits, executor: &str, pool: &str, reason: &str, at: u64) {
        let report = HireReport {
            pool: pool.to_owned(),
            responded: reason != UNREACHABLE,
            wait: Some((reason.to_owned(), String::new())),
        };
        waits.report(executor.parse().expect("an id"), report, Time(at));
    }

    fn has_timed_out(waits: &PoolWaits, executor: &str, at: u64) -> bool {
        let executor: ExecutorId = executor.parse().expect("an id");
        waits.has_timed_out(&waits.waits[&executor], Time(at))
    }

    #[test]
    fn pool_that_has_responded_may_be_unreachable_for_longer() {
        let mut waits = PoolWaits::default();
        report(&mut waits, "1-1", "warm", "busy", 0);
        assert!(!has_timed_out(&waits, "1-1", 500_000));
        for at in [1000, 9000] {
            report(&mut waits, "1-1", "warm", UNREACHABLE, at);
            report(&mut waits, "1-2", "warm", UNREACHABLE, at);
            report(&mut waits, "1-3", "typo", UNREACHABLE, at);
        }
        for (executor, deadline) in [("1-1", 121_000), ("1-2", 121_000), ("1-3", 11_000)] {
            assert!(!has_timed_out(&waits, executor, deadline - 1), "{executor}");
            assert!(has_timed_out(&waits, executor, deadline), "{executor}");
        }
    }
}
