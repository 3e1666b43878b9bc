//! State derived from executors and orphans and maintained incrementally: per-group counts, and
//! sets of executors that need an action or a notice.
//!
//! A running, wanted executor is in none of the sets, so it adds no cost to reconciling a converged
//! fleet.

use super::{
    Reducer, Scope,
    groups::{Counter, CounterFlags},
    record::{EngineState, Executor, Lifecycle, Pod, Write},
};
use crate::{
    config::Config,
    plan::{Class, WakeReason},
    rules::{
        cost::{idle::is_busy, is_billable},
        grow::{is_released_pending, start_deadline::StartDeadline},
        see::orphans::OrphanPod,
        shrink::{
            order::{Rank, Victim, idle_key, victim_key},
            tasks::drain_ends_at,
        },
    },
    types::{ExecutorId, Moment, Name, Span, Time},
};
use im::OrdSet;
use serde::{Deserialize, Serialize};
use std::{
    cmp::Reverse,
    iter::from_fn,
    ops::Bound::{Excluded, Unbounded},
};

/// The largest possible executor ID, for use as a range bound.
pub(crate) const MAX_ID: ExecutorId = ExecutorId::new(u32::MAX, u32::MAX);

/// Returns the earliest time in `entries` that is later than `moment`.
pub(crate) fn first_after(entries: &OrdSet<(Time, ExecutorId)>, moment: Time) -> Option<Time> {
    if entries.is_empty() {
        return None;
    }
    let later = (Excluded((moment, MAX_ID)), Unbounded);
    entries.range(later).next().map(|(at, _)| *at)
}

/// Iterates over a set that is usually empty. The empty case is skipped because creating an
/// iterator costs as much as a lookup.
pub(crate) fn iter_sparse<T: Ord>(ids: &OrdSet<T>) -> impl Iterator<Item = &T> {
    let iter = (!ids.is_empty()).then(|| ids.iter());
    iter.into_iter().flatten()
}

/// The executors of one group that may be removed or replaced, in order of preference.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct RemovalCandidates {
    pub victims: OrdSet<Victim>,
    /// SHRINK-2: idle executors, if the group has `scale_down: idle`. Ordered by lowest `keep`,
    /// then longest idle.
    pub idle: OrdSet<(i32, Time, ExecutorId)>,
    /// ROLL: ready or late executors that were created from an outdated template.
    pub outdated: OrdSet<ExecutorId>,
    /// ROLL: executors that count, were created from an outdated template, and do not serve.
    #[serde(default)]
    pub out_of_service: OrdSet<ExecutorId>,
    /// ROLL: executors that count and whose pods can never be Ready, by creation time.
    #[serde(default, skip_serializing_if = "OrdSet::is_empty")]
    pub never_ready: OrdSet<(Moment, ExecutorId)>,
    /// NEXT: ready executors that were created from a fallback, if the group has
    /// `replace_fallbacks`.
    #[serde(default)]
    pub fallbacks: OrdSet<ExecutorId>,
}

impl RemovalCandidates {
    /// Returns the oldest unscheduled executor, or the oldest queued one if no other is
    /// unscheduled.
    pub fn longest_without_node(&self) -> Option<ExecutorId> {
        let scheduled = (Rank::Scheduled, Reverse(Moment::LAST), Reverse(MAX_ID));
        let (rank, _, Reverse(id)) = self.victims.range(..scheduled).next_back()?;
        matches!(rank, Rank::Queued | Rank::Unscheduled).then_some(*id)
    }

    /// Returns the oldest queued executor.
    pub fn longest_queued(&self) -> Option<ExecutorId> {
        let unscheduled = (Rank::Unscheduled, Reverse(Moment::LAST), Reverse(MAX_ID));
        let (rank, _, Reverse(id)) = self.victims.range(..unscheduled).next_back()?;
        (*rank == Rank::Queued).then_some(*id)
    }

    /// Returns whether an executor has been running since `moment` without ever registering.
    pub fn has_unregistered_since(&self, moment: Moment) -> bool {
        let oldest = self.victims.get_max();
        oldest.is_some_and(|(rank, since, _)| *rank == Rank::Unregistered && since.0 <= moment)
    }

    /// Returns idle executors, ordered by lowest `keep`, then longest idle. For each `keep` value,
    /// iteration stops after the first executor that has been idle for less than `timeout`, because
    /// the rest have been idle for even less.
    pub fn idle_for(
        &self,
        timeout: Span,
        now: Time,
    ) -> impl Iterator<Item = &(i32, Time, ExecutorId)> {
        let mut remaining = self.idle.range::<_, (i32, Time, ExecutorId)>(..);
        let mut exhausted_keep = None;
        from_fn(move || {
            let mut next = remaining.next()?;
            if exhausted_keep == Some(next.0) {
                let last = (next.0, Time::NEVER, MAX_ID);
                remaining = self.idle.range((Excluded(last), Unbounded));
                next = remaining.next()?;
            }
            let (keep, since, _) = next;
            exhausted_keep = (since.after(timeout) > now).then_some(*keep);
            Some(next)
        })
    }

    /// Updates the sets for an executor whose keys changed from `before` to `now`.
    pub fn change(&mut self, id: ExecutorId, before: &GroupKeys, now: &GroupKeys) {
        let victim = |(rank, created_at)| (rank, Reverse(created_at), Reverse(id));
        replace(&mut self.victims, before.victim, now.victim, victim);
        let idle = |(keep, since)| (keep, since, id);
        replace(&mut self.idle, before.idle, now.idle, idle);
        toggle(&mut self.outdated, id, before.outdated, now.outdated);
        let not_serving = &mut self.out_of_service;
        toggle(not_serving, id, before.out_of_service, now.out_of_service);
        let never_ready = &mut self.never_ready;
        replace(never_ready, before.never_ready, now.never_ready, |at| {
            (at, id)
        });
        toggle(&mut self.fallbacks, id, before.fallback, now.fallback);
    }
}

/// The index entries and counters that are derived from one executor.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct IndexKeys {
    pub group_keys: GroupKeys,
    pub deadline: Option<(Time, WakeReason)>,
    pub notify: bool,
    pub drain: bool,
    pub write: bool,
    pub cleanup: bool,
    pub create: bool,
    pub relist: bool,
    /// GROW-2: whether the executor is in [`Indices::released_pending`].
    pub released_pending: bool,
    /// SEE-5, END-1: whether the executor's write or termination has taken long enough to raise a
    /// `Stuck` finding.
    pub stuck: bool,
    /// SEE-1: whether the executor has a `NodeUnreachable` finding.
    pub unreachable: bool,
    /// CLAIM: the claims that the executor holds while its pod exists or may exist.
    pub claims: Vec<Name>,
    /// GROW-7: whether the executor is running on a node and counts toward the target.
    pub running: bool,
}

/// The part of [`IndexKeys`] that is stored in the executor's group.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct GroupKeys {
    pub counter_flags: CounterFlags,
    pub victim: Option<(Rank, Moment)>,
    pub idle: Option<(i32, Time)>,
    /// ROLL: whether the executor can be replaced right away because its template is outdated.
    pub outdated: bool,
    /// ROLL: whether the executor's template is outdated and the executor does not serve.
    pub out_of_service: bool,
    /// ROLL: when the executor's pod was created, if it can never be Ready.
    pub never_ready: Option<Moment>,
    /// NEXT: whether the executor can be replaced when a preferred template is available.
    pub fallback: bool,
}

/// Fleet-wide sets of the executors and orphans that need attention.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Indices {
    /// END-3: executors that have registered but whose pod has not been observed, ordered by
    /// registration time.
    pub early: OrdSet<(Time, ExecutorId)>,
    /// The earliest deadline of each executor that has one.
    pub deadlines: OrdSet<(Time, ExecutorId, WakeReason)>,
    /// Executors that need a `Started` or `Lost` notice.
    #[serde(rename = "tell")]
    pub notify: OrdSet<ExecutorId>,
    /// Executors that need a `Drain` notice.
    pub drain: OrdSet<ExecutorId>,
    /// Executors that have not ended and need a delete or a resize.
    pub write: OrdSet<ExecutorId>,
    /// END-2: ended executors whose pod needs to be deleted or labeled as finished.
    #[serde(rename = "clean")]
    pub cleanup: OrdSet<ExecutorId>,
    /// Executors whose create is due for a retry.
    pub create: OrdSet<ExecutorId>,
    /// Executors whose state can only be determined by a relist.
    #[serde(rename = "listing")]
    pub relist: OrdSet<ExecutorId>,
    /// GROW-2: pending executors that were released with their group (SHRINK-4, GANG) and whose
    /// delete has not been issued yet. They keep their slots in the fleet's `max_pending`.
    #[serde(default)]
    pub released_pending: OrdSet<ExecutorId>,
    /// CLAIM: pairs of a claim and an executor that holds it.
    pub claims: OrdSet<(Name, ExecutorId)>,
    /// Orphans that need a delete.
    #[serde(rename = "stray_write")]
    pub orphan_write: OrdSet<ExecutorId>,
    /// Orphans whose delete is to be retried, ordered by retry time.
    #[serde(rename = "stray_again")]
    pub orphan_retry: OrdSet<(Time, ExecutorId)>,
    /// SEE-5: orphans with an open delete, ordered by the time at which it counts as stuck.
    #[serde(rename = "stray_stuck")]
    pub orphan_stuck: OrdSet<(Time, ExecutorId)>,
    /// CLAIM: pairs of a claim and an orphan that holds it.
    #[serde(rename = "stray_claims")]
    pub orphan_claims: OrdSet<(Name, ExecutorId)>,
}

impl Indices {
    /// Updates the sets for an executor whose keys changed from `before` to `now`.
    pub fn change(&mut self, id: ExecutorId, before: &IndexKeys, now: &IndexKeys) {
        let deadline = |(at, reason)| (at, id, reason);
        replace(&mut self.deadlines, before.deadline, now.deadline, deadline);
        toggle(&mut self.notify, id, before.notify, now.notify);
        toggle(&mut self.drain, id, before.drain, now.drain);
        toggle(&mut self.write, id, before.write, now.write);
        toggle(&mut self.cleanup, id, before.cleanup, now.cleanup);
        toggle(&mut self.create, id, before.create, now.create);
        toggle(&mut self.relist, id, before.relist, now.relist);
        let released = &mut self.released_pending;
        toggle(released, id, before.released_pending, now.released_pending);
        if before.claims != now.claims {
            for claim in &before.claims {
                self.claims.remove(&(claim.clone(), id));
            }
            for claim in &now.claims {
                self.claims.insert((claim.clone(), id));
            }
        }
    }

    /// Adds an orphan's index entries if `present`, and removes them otherwise.
    pub fn orphan(&mut self, config: &Config, id: ExecutorId, orphan: &OrphanPod, present: bool) {
        if orphan.write == Write::None && !orphan.deleting {
            set_membership(&mut self.orphan_write, id, present);
        }
        let retry_at = orphan.write.non_create_retry_at();
        if let Some(at) = retry_at.filter(|_| !orphan.deleting) {
            set_membership(&mut self.orphan_retry, (at, id), present);
        }
        if let Some(at) = orphan.stuck_at(config) {
            set_membership(&mut self.orphan_stuck, (at, id), present);
        }
        for claim in &orphan.claims {
            set_membership(&mut self.orphan_claims, (claim.clone(), id), present);
        }
    }
}

/// Inserts `item` if `present`, and removes it otherwise.
pub(crate) fn set_membership<T: Ord + Clone>(entries: &mut OrdSet<T>, item: T, present: bool) {
    if present {
        entries.insert(item);
    } else if entries.contains(&item) {
        // A removal copies shared nodes even if the item is absent.
        entries.remove(&item);
    }
}

/// Updates the membership of `id` if it has changed.
#[inline]
fn toggle(ids: &mut OrdSet<ExecutorId>, id: ExecutorId, was_in: bool, is_in: bool) {
    if was_in != is_in {
        set_membership(ids, id, is_in);
    }
}

/// Replaces the entry for `before` with the entry for `now`. `to_entry` converts a key to its
/// entry.
fn replace<K: PartialEq, T: Ord + Clone>(
    set: &mut OrdSet<T>,
    before: Option<K>,
    now: Option<K>,
    to_entry: impl Fn(K) -> T,
) {
    if before != now {
        if let Some(before) = before {
            set.remove(&to_entry(before));
        }
        if let Some(now) = now {
            set.insert(to_entry(now));
        }
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Computes an executor's index keys at the current time. Unless the executor changes, they
    /// stay valid until their `deadline`.
    pub(crate) fn index_keys(&self, id: ExecutorId, executor: &Executor) -> IndexKeys {
        let (config, now) = (self.config, self.now);
        let healthy = executor.started_successfully(config, now);
        let (class, counts) = (executor.class(), executor.counts());
        let is_ready = counts && executor.is_ready(config);
        let mut earliest = (Time::NEVER, WakeReason::Retry);
        let mut due_at = |at: Option<Time>, reason| {
            if let Some(at) = at.filter(|at| *at > now && *at < earliest.0) {
                earliest = (at, reason);
            }
            at.is_some_and(|at| at <= now)
        };
        let retry_at = executor.create_retry_at();
        let is_own = id.incarnation == self.leadership.incarnation;
        let retry_at = retry_at.filter(|_| is_own);
        let create = due_at(retry_at, WakeReason::Retry);
        due_at(executor.write.non_create_retry_at(), WakeReason::Retry);
        let relist = self.relist_needed_at(id, executor);
        let relist = due_at(relist, WakeReason::Missing);
        let stuck = due_at(executor.write.stuck_at(config), WakeReason::Relist);
        let overdue = due_at(executor.overdue_at(config), WakeReason::Overdue);
        due_at(drain_ends_at(config, executor), WakeReason::DrainTimeout);
        due_at(executor.idle_expires_at(config), WakeReason::Idle);
        due_at(executor.without_task_at(config), WakeReason::Idle);
        due_at(executor.reporter_expires_at(config), WakeReason::Idle);
        due_at(executor.rollout_waits_until(config), WakeReason::Roll);
        due_at(executor.resize_deadline(), WakeReason::Retry);
        due_at(executor.final_phase_deadline(config), WakeReason::Overdue);
        let retained_until = executor.retained_until().filter(|at| *at < Time::NEVER);
        due_at(retained_until, WakeReason::Overdue);
        let start_deadline = executor.start_deadline(config, now);
        if let StartDeadline::At(at, reason) = start_deadline {
            due_at(Some(at), reason);
        }
        let healthy_at = healthy.err().flatten().filter(|_| counts);
        due_at(healthy_at, WakeReason::Healthy);
        let available = executor.availability(config, now);
        let available_at = available.err().flatten().filter(|_| counts);
        due_at(available_at, WakeReason::Healthy);
        let mut counter_flags = counter_flags(config, executor, class, counts, healthy.is_ok());
        let pod_not_ready = is_ready && executor.awaits_readiness(config);
        counter_flags.add(Counter::PodNotReady, pod_not_ready);
        let unavailable = counts && healthy.is_ok() && available.is_err();
        counter_flags.add(Counter::Unavailable, unavailable);
        if counts {
            let policy = executor.policy(config);
            policy.add_counters(&mut counter_flags, executor, available);
        }
        let due = executor.write_due(config, now, &start_deadline).is_some();
        IndexKeys {
            group_keys: GroupKeys {
                counter_flags,
                victim: victim_key(config, executor, is_own),
                idle: idle_key(config, executor),
                outdated: executor.needs_replacement(config),
                out_of_service: executor.outdated && counts && executor.is_out_of_service(config),
                never_ready: (executor.created_at())
                    .filter(|_| counts && executor.is_never_ready(config)),
                fallback: executor.template_status.replace_when_possible && is_ready,
            },
            deadline: Some(earliest).filter(|(at, _)| *at < Time::NEVER),
            notify: needs_notice(executor),
            drain: matches!(executor.lifecycle, Lifecycle::Draining { .. })
                && executor.lifecycle.drain_notified_at().is_none(),
            write: due && !executor.has_ended(),
            cleanup: due && executor.has_ended(),
            create,
            relist: relist || stuck,
            released_pending: is_released_pending(config, executor, class),
            stuck: stuck || (overdue && executor.has_ended()),
            unreachable: executor.is_unreachable(),
            running: counts && class == Some(Class::Running) && executor.node.is_some(),
            claims: match executor.pod {
                Pod::Gone => Vec::new(),
                Pod::Unseen { .. } | Pod::Seen(_) => executor.claims().to_vec(),
            },
        }
    }

    /// Returns the time from which a relist is needed to learn the executor's state.
    fn relist_needed_at(&self, id: ExecutorId, executor: &Executor) -> Option<Time> {
        // END-3: the executor has registered, but no revision is known for its pod.
        if let EngineState::Registered { at, .. } = executor.engine
            && executor.is_unconfirmed()
        {
            return Some(at.after(self.config.ending.missing_tolerance));
        }
        // Two kinds of create are not retried, so a list must resolve them: those of an earlier
        // incarnation (LIVE-1), and those rejected after an unclear attempt (GROW-3).
        let no_retry =
            id.incarnation < self.leadership.incarnation || executor.termination_reason.is_some();
        let failed = executor.write.failed_create().filter(|_| no_retry);
        failed.map(|(at, _)| at)
    }
}

fn needs_notice(executor: &Executor) -> bool {
    match executor.lifecycle {
        Lifecycle::Ended { reported } => !reported,
        Lifecycle::Wanted | Lifecycle::Draining { .. } => {
            !executor.started_reported && executor.is_running()
        }
        Lifecycle::MarkedForDeletion { .. } => false,
    }
}

fn counter_flags(
    config: &Config,
    executor: &Executor,
    class: Option<Class>,
    counts: bool,
    healthy: bool,
) -> CounterFlags {
    let Some(class) = class else {
        return CounterFlags::default();
    };
    let mut counter_flags = CounterFlags::of_class(class);
    counter_flags.add(Counter::OpenWrite, !matches!(executor.write, Write::None));
    let busy = is_busy(config, executor);
    counter_flags.add(Counter::Busy, busy == Some(true));
    counter_flags.add(Counter::Idle, busy == Some(false) && counts);
    counter_flags.add(Counter::Billable, is_billable(config, executor));
    if !counts {
        if !executor.is_retained() {
            add_leaving_counters(&mut counter_flags, config, executor, class);
        }
        return counter_flags;
    }
    counter_flags.add(Counter::Counting, true);
    counter_flags.add(Counter::Ready, executor.is_ready(config));
    counter_flags.add(Counter::Healthy, healthy);
    counter_flags.add(Counter::IdleWorker, executor.is_idle_worker());
    counter_flags.add(Counter::Outdated, executor.outdated);
    match class {
        Class::Requested => {
            counter_flags.add(Counter::Pending, true);
            let retrying = matches!(executor.write, Write::Retry { .. });
            counter_flags.add(Counter::CreateRetrying, retrying);
            counter_flags.add(Counter::CreateInFlight, !retrying);
        }
        Class::Created | Class::Pending => {
            counter_flags.add(Counter::Pending, true);
            // A registered executor is no longer waiting for anything, even if its pod still shows
            // as pending.
            let counter = match executor.is_on_node() {
                true => Counter::Starting,
                false => Counter::Unscheduled,
            };
            counter_flags.add(counter, !executor.is_registered());
            counter_flags.add(Counter::Queued, executor.is_queued());
        }
        _ => {
            counter_flags.add(Counter::Unready, !healthy);
            counter_flags.add(Counter::Unreachable, executor.is_unreachable());
        }
    }
    counter_flags
}

/// Sets the counters of an executor that no longer counts toward the target.
fn add_leaving_counters(
    flags: &mut CounterFlags,
    config: &Config,
    executor: &Executor,
    class: Class,
) {
    let (group, finished) = (config.group(&executor.group), executor.is_finished());
    flags.add(Counter::Leaving, true);
    flags.add(Counter::FinishingTasks, executor.is_finishing_tasks(config));
    let is_stopping = !finished && !executor.is_terminating_unscheduled();
    flags.add(Counter::Stopping, is_stopping);
    flags.add(Counter::RollingOut, executor.is_rolling_out());
    flags.add(Counter::Disrupted, executor.is_being_taken_away(group));
    let keeps_slot = executor.keeps_slot(&group.roll);
    flags.add(Counter::Pending, keeps_slot && class.is_before_start());
    let is_waiting = keeps_slot || executor.blocks_replacement(config, group);
    let blocks = is_waiting && !finished && !executor.has_ended();
    flags.add(Counter::BlockingReplacement, blocks);
}
