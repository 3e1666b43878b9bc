//! What is derived from each executor and orphan and kept by difference: tallies, and sets of those on whom something may
//! be due.
//!
//! A running, wanted executor is in none of the sets: reconciling a quiet fleet costs nothing for it.

use super::{
    Reducer,
    costs::{is_billable, is_busy},
    groups::{Counter, CounterFlags},
    orphans::OrphanPod,
    record::{EngineState, Executor, Lifecycle, Pod, StartDeadline, Write},
};
use crate::{
    config::{Config, EngineMode, Replace, Shrink},
    output::Why,
    plan::{Class, WakeReason},
    types::{ExecutorId, Moment, Name, Span, Time},
};
use im::OrdSet;
use serde::{Deserialize, Serialize};
use std::{
    cmp::Reverse,
    iter::from_fn,
    ops::Bound::{Excluded, Unbounded},
};

/// No executor comes after it.
pub(crate) const MAX_ID: ExecutorId = ExecutorId::new(u32::MAX, u32::MAX);

/// The first moment of these that is later than that.
pub(crate) fn first_after(entries: &OrdSet<(Time, ExecutorId)>, moment: Time) -> Option<Time> {
    if entries.is_empty() {
        return None;
    }
    let later = (Excluded((moment, MAX_ID)), Unbounded);
    entries.range(later).next().map(|(at, _)| *at)
}

/// The order in which an excess is taken (SHRINK-1, SHRINK-2): by rank; youngest first; highest id first.
pub(crate) type Victim = (Rank, Reverse<Moment>, Reverse<ExecutorId>);

/// Of one group: who may be let go, in the order in which they are.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct RemovalCandidates {
    pub victims: OrdSet<Victim>,
    /// SHRINK-2: idle ones, where the group shrinks by itself: lowest `keep` first, then longest idle.
    pub idle: OrdSet<(i32, Time, ExecutorId)>,
    /// ROLL: registered ones made from another template than the group's.
    pub outdated: OrdSet<ExecutorId>,
    /// NEXT: registered ones made from a fallback, where a better template is to replace them.
    #[serde(default)]
    pub fallbacks: OrdSet<ExecutorId>,
}

impl RemovalCandidates {
    /// Who has been without a node for the longest time.
    pub fn longest_without_node(&self) -> Option<ExecutorId> {
        let scheduled = (Rank::Scheduled, Reverse(Moment::LAST), Reverse(MAX_ID));
        let (rank, _, Reverse(id)) = self.victims.range(..scheduled).next_back()?;
        matches!(rank, Rank::Queued | Rank::Unscheduled).then_some(*id)
    }

    /// Who has been idle until now, lowest `keep` first, then longest idle. Of each `keep`, the first for whom that is less than
    /// `timeout` is the last: it is so for all that follow.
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

    /// Takes in what is derived of an executor of the group: `before` until now.
    pub fn change(&mut self, id: ExecutorId, before: &GroupKeys, now: &GroupKeys) {
        let victim = |(rank, created_at)| (rank, Reverse(created_at), Reverse(id));
        replace(&mut self.victims, before.victim, now.victim, victim);
        let idle = |(keep, since)| (keep, since, id);
        replace(&mut self.idle, before.idle, now.idle, idle);
        if before.outdated != now.outdated {
            set_membership(&mut self.outdated, id, now.outdated);
        }
        if before.fallback != now.fallback {
            set_membership(&mut self.fallbacks, id, now.fallback);
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Rank {
    /// Its create was refused without effect: withdrawn.
    Refused,
    /// Its create may have taken effect: settled by a delete of its name.
    Unclear,
    /// It waits for its turn, and has cost nothing.
    Queued,
    /// Created or pending, and not on a node.
    Unscheduled,
    /// Pending on a node.
    Scheduled,
    /// Running, with no engine.
    Running,
    /// Of unknown phase, with no engine.
    Unknown,
}

/// Everything that is derived from one executor.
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
    /// SEE-5, END-1: it is a finding that this takes so long.
    pub stuck: bool,
    /// CLAIM: what it holds while its pod exists, or may.
    pub claims: Vec<Name>,
    /// GROW-7: it runs on its node, and counts.
    pub running: bool,
}

/// What its group has of that.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct GroupKeys {
    pub counter_flags: CounterFlags,
    pub victim: Option<(Rank, Moment)>,
    pub idle: Option<(i32, Time)>,
    /// ROLL: it may be replaced for its template at once.
    pub outdated: bool,
    /// NEXT: it may be replaced where a better template is to be had.
    pub fallback: bool,
}

/// The sets.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Indices {
    /// END-3: who registered, and was not seen yet; since when.
    pub early: OrdSet<(Time, ExecutorId)>,
    /// At most one deadline for each executor, the earliest.
    pub deadlines: OrdSet<(Time, ExecutorId, WakeReason)>,
    /// `Started` or `Lost` is to be told.
    #[serde(rename = "tell")]
    pub notify: OrdSet<ExecutorId>,
    /// The engine is to be asked to drain it.
    pub drain: OrdSet<ExecutorId>,
    /// A delete or a resize of one that has not ended is due.
    pub write: OrdSet<ExecutorId>,
    /// END-2: a delete or mark of one that has ended is due.
    #[serde(rename = "clean")]
    pub cleanup: OrdSet<ExecutorId>,
    /// A create is due again.
    pub create: OrdSet<ExecutorId>,
    /// Only a new listing tells what became of it.
    #[serde(rename = "listing")]
    pub relist: OrdSet<ExecutorId>,
    /// CLAIM: who holds which claim.
    pub claims: OrdSet<(Name, ExecutorId)>,
    /// The delete of an orphan is due.
    #[serde(rename = "stray_write")]
    pub orphan_write: OrdSet<ExecutorId>,
    /// From when on the delete of an orphan is due again.
    #[serde(rename = "stray_again")]
    pub orphan_retry: OrdSet<(Time, ExecutorId)>,
    /// SEE-5: from when on the delete of an orphan has waited for too long.
    #[serde(rename = "stray_stuck")]
    pub orphan_stuck: OrdSet<(Time, ExecutorId)>,
    /// CLAIM: which orphan holds which claim.
    #[serde(rename = "stray_claims")]
    pub orphan_claims: OrdSet<(Name, ExecutorId)>,
}

impl Indices {
    /// Takes in what is derived of an executor: `before` until now.
    pub fn change(&mut self, id: ExecutorId, before: &IndexKeys, now: &IndexKeys) {
        let deadline = |(at, reason)| (at, id, reason);
        replace(&mut self.deadlines, before.deadline, now.deadline, deadline);
        for (was_in, is_in, ids) in [
            (before.notify, now.notify, &mut self.notify),
            (before.drain, now.drain, &mut self.drain),
            (before.write, now.write, &mut self.write),
            (before.cleanup, now.cleanup, &mut self.cleanup),
            (before.create, now.create, &mut self.create),
            (before.relist, now.relist, &mut self.relist),
        ] {
            if was_in != is_in {
                set_membership(ids, id, is_in);
            }
        }
        if before.claims != now.claims {
            for claim in &before.claims {
                self.claims.remove(&(claim.clone(), id));
            }
            for claim in &now.claims {
                self.claims.insert((claim.clone(), id));
            }
        }
    }

    /// Takes in what is derived of an orphan, or takes it out.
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

/// Whether that is in the set from now on.
pub(super) fn set_membership<T: Ord + Clone>(entries: &mut OrdSet<T>, item: T, present: bool) {
    if present {
        entries.insert(item);
    } else {
        entries.remove(&item);
    }
}

/// What is kept of that was `before`, and is `now`.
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

impl Reducer<'_> {
    /// What is derived from an executor by now. Changes by time alone only at its deadline.
    pub(super) fn index_keys(&self, id: ExecutorId, executor: &Executor) -> IndexKeys {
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
        let retry_at = retry_at.filter(|_| id.incarnation == self.leadership.incarnation);
        let create = due_at(retry_at, WakeReason::Retry);
        due_at(executor.write.non_create_retry_at(), WakeReason::Retry);
        let relist = self.relist_needed_at(id, executor);
        let relist = due_at(relist, WakeReason::Missing);
        let stuck = due_at(executor.write.stuck_at(config), WakeReason::Relist);
        let overdue = due_at(executor.overdue_at(config), WakeReason::Overdue);
        due_at(drain_ends_at(config, executor), WakeReason::DrainTimeout);
        let start_deadline = executor.start_deadline(config, now);
        if let StartDeadline::At(at, reason) = start_deadline {
            due_at(Some(at), reason);
        }
        let healthy_at = healthy.err().flatten().filter(|_| counts);
        due_at(healthy_at, WakeReason::Healthy);
        let due = executor.write_due(config, now, &start_deadline).is_some();
        IndexKeys {
            group_keys: GroupKeys {
                counter_flags: counter_flags(config, executor, class, counts, healthy.is_ok()),
                victim: victim_key(config, executor),
                idle: idle_key(config, executor),
                outdated: executor.outdated && is_ready,
                fallback: executor.template_status.replace_when_possible && is_ready,
            },
            deadline: Some(earliest).filter(|(at, _)| *at < Time::NEVER),
            notify: needs_notice(executor),
            drain: matches!(
                executor.lifecycle,
                Lifecycle::Draining {
                    notified_at: None,
                    ..
                }
            ),
            write: due && !executor.has_ended(),
            cleanup: due && executor.has_ended(),
            create,
            relist: relist || stuck,
            stuck: stuck || (overdue && executor.has_ended()),
            running: counts && class == Some(Class::Running) && executor.node.is_some(),
            claims: match executor.pod {
                Pod::Gone => Vec::new(),
                Pod::Unseen { .. } | Pod::Seen(_) => executor.claims().to_vec(),
            },
        }
    }

    /// From when on only a new listing tells what became of it.
    fn relist_needed_at(&self, id: ExecutorId, executor: &Executor) -> Option<Time> {
        // END-3.
        if let EngineState::Registered { at, .. } = executor.engine
            && executor.is_unconfirmed()
        {
            return Some(at.after(self.config.ending.missing_tolerance));
        }
        // LIVE-1: creates of an earlier incarnation are not repeated; GROW-3: nor are those refused after an unclear try.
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

pub(super) fn drain_ends_at(config: &Config, executor: &Executor) -> Option<Time> {
    match executor.lifecycle {
        Lifecycle::Draining {
            notified_at: Some(notified_at),
            until,
            ..
        } => {
            let ends = Time::from(notified_at).after(config.shrinking.drain_timeout);
            Some(until.map_or(ends, |until| ends.min(until.into())))
        }
        _ => None,
    }
}

fn victim_key(config: &Config, executor: &Executor) -> Option<(Rank, Moment)> {
    // SHRINK-2: with no engine a lowered target is the engine's word, whatever registers.
    let protected = config.engine == EngineMode::Registering && executor.is_registered();
    if !matches!(executor.lifecycle, Lifecycle::Wanted) || protected {
        return None;
    }
    if let (Pod::Unseen { .. }, Some((_, unclear))) =
        (&executor.pod, executor.write.failed_create())
    {
        let rank = match unclear {
            true => Rank::Unclear,
            false => Rank::Refused,
        };
        return Some((rank, Moment::FIRST));
    }
    if executor.write != Write::None {
        return None;
    }
    let rank = match executor.seen() {
        // Its create was answered.
        None => Rank::Unscheduled,
        Some(_) if executor.disruption.is_some() => return None,
        Some(seen) => match seen.class {
            Class::Pending if seen.on_node => Rank::Scheduled,
            Class::Pending if executor.is_queued() => Rank::Queued,
            Class::Pending => Rank::Unscheduled,
            Class::Running if config.engine == EngineMode::None => Rank::Running,
            Class::Unknown if config.engine == EngineMode::None => Rank::Unknown,
            _ => return None,
        },
    };
    Some((rank, executor.created_at()?))
}

fn idle_key(config: &Config, executor: &Executor) -> Option<(i32, Time)> {
    let EngineState::Registered {
        idle: Some(idle), ..
    } = &executor.engine
    else {
        return None;
    };
    let scales_down_idle = matches!(config.group(&executor.group).shrink, Shrink::Idle { .. });
    let wanted = matches!(executor.lifecycle, Lifecycle::Wanted) && executor.counts();
    (scales_down_idle && wanted).then_some((idle.keep, idle.since))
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
        let finished = executor.is_finished();
        counter_flags.add(Counter::Leaving, true);
        counter_flags.add(
            Counter::Stopping,
            !finished && !executor.is_terminating_unscheduled(),
        );
        let rolled = matches!(
            executor.lifecycle,
            Lifecycle::Draining {
                rule: Why::Roll,
                ..
            } | Lifecycle::MarkedForDeletion {
                rule: Why::Roll,
                ..
            }
        );
        let rolling_out = rolled && !finished && class != Class::Terminating;
        counter_flags.add(Counter::RollingOut, rolling_out);
        // GROW-1: *waiting*.
        let group = config.group(&executor.group);
        let blocks_replacement = group.replace == Replace::AfterTermination
            || (executor.disruption.is_some() && !group.before_loss);
        counter_flags.add(
            Counter::BlockingReplacement,
            blocks_replacement && !finished && !executor.has_ended(),
        );
        return counter_flags;
    }
    counter_flags.add(Counter::Counting, true);
    counter_flags.add(Counter::Ready, executor.is_ready(config));
    counter_flags.add(Counter::Healthy, healthy);
    counter_flags.add(Counter::Outdated, executor.outdated);
    match class {
        Class::Requested => {
            counter_flags.add(Counter::Pending, true);
            let retrying = matches!(executor.write, Write::Retry { .. });
            counter_flags.add(
                if retrying {
                    Counter::CreateRetrying
                } else {
                    Counter::CreateInFlight
                },
                true,
            );
        }
        Class::Created | Class::Pending => {
            counter_flags.add(Counter::Pending, true);
            // One that has registered has all that it waits for, whatever its pod's view says yet.
            let on_node = executor.seen().is_some_and(|seen| seen.on_node);
            let counter = match on_node {
                true => Counter::Starting,
                false => Counter::Unscheduled,
            };
            counter_flags.add(counter, !executor.is_registered());
            counter_flags.add(Counter::Queued, executor.is_queued());
        }
        _ => {
            let ready = match config.engine {
                EngineMode::Registering => executor.is_registered(),
                EngineMode::None => healthy,
            };
            counter_flags.add(Counter::Unready, !ready);
        }
    }
    counter_flags
}
