//! SHRINK-1, SHRINK-2: selects the executors to remove when a group exceeds its target.

use super::{
    idle_timeout::idle_timeout,
    order::{Rank, Zones, emptiest_nodes_first},
};
use crate::{
    config::{Config, EngineMode},
    output::Why,
    plan::WakeReason,
    reconcile::{GroupSummary, Planner},
    snapshot::{Executor, MAX_ID, Snapshot},
    types::{ExecutorId, Moment, Span, Time},
};
use std::cmp::Reverse;

/// SHRINK-2: how long an executor that has just started may take to register before it is a victim.
const REGISTRATION_GRACE: Span = Span::seconds(10);

/// SHRINK-5: the remaining allowance of the delete rate limit.
#[derive(Default)]
pub(crate) struct DeleteBudget {
    /// Number of executors that may still be removed, or `None` if there is no limit.
    remaining: Option<u32>,
    /// When the allowance next increases.
    refill_at: Option<Time>,
    was_exceeded: bool,
}

impl DeleteBudget {
    fn new(snapshot: &Snapshot, config: &Config, now: Time) -> Self {
        let Some(limit) = config.shrinking.max_deletes else {
            return Self::default();
        };
        let (used, refill_at) = snapshot.excess_deletes.count(now, limit.every);
        let used = u32::try_from(used).unwrap_or(u32::MAX);
        Self {
            remaining: Some(limit.size.saturating_sub(used)),
            refill_at,
            was_exceeded: false,
        }
    }

    /// Returns when the allowance next increases, if the limit blocked a removal in this plan.
    pub fn blocked_until(&self) -> Option<Time> {
        self.refill_at.filter(|_| self.was_exceeded)
    }
}

impl Planner<'_> {
    /// Removes executors from each group that exceeds its target.
    pub(crate) fn remove_excess(&mut self) {
        let groups = self.groups;
        let is_settled = |it: &GroupSummary<'_>| it.excess() == 0 && it.state.tally.displaced == 0;
        if !self.gate.is_open() || groups.iter().all(is_settled) {
            return;
        }
        self.delete_budget = DeleteBudget::new(self.snapshot, self.config, self.gate.now);
        // Groups with `consolidate` come last, because they depend on which peers stay.
        let mut ordered: Vec<_> = groups.iter().collect();
        ordered.sort_by_key(|summary| self.config.group(summary.group).consolidate);
        for summary in ordered {
            self.enter(summary);
            if self.remove_service_workers(summary) {
                continue;
            }
            // Executors that this plan already deletes for other reasons are still in the count, so
            // subtract them.
            let is_in_count = |(id, why): &(ExecutorId, Why)| {
                matches!(why, Why::Grow6 | Why::Claim)
                    && self.snapshot.group_of(*id) == Some(summary.group)
            };
            let already_deleted = self.plan.deleted().filter(is_in_count).count() as u64;
            let mut excess = summary.excess().saturating_sub(already_deleted);
            if excess == 0 {
                continue;
            }
            let pending = u64::from(summary.state.tally.pending).saturating_sub(already_deleted);
            let above_pending = excess.saturating_sub(pending);
            // Without an engine, sparing a pending executor would cost a running one.
            let protects =
                self.config.engine != EngineMode::None || !self.config.removes_pending_first();
            // A pending executor is not protected at the expense of a running one.
            let overdue = Moment::from(self.gate.now).before(REGISTRATION_GRACE);
            let protects = protects && !summary.state.candidates.has_unregistered_since(overdue);
            excess = self.remove_victims(summary, excess, protects);
            // WORK: a worker must not go in place of a pending pod that is still protected.
            if self.config.self_reporting(summary.group).is_some()
                && self.config.removes_pending_first()
            {
                excess = excess.min(above_pending);
            }
            excess = excess.saturating_sub(self.surplus_for_rollout(summary));
            if excess > 0 {
                // A pending executor is not protected at the expense of an idle one either.
                let spared = self.release_idle(summary, excess);
                if spared > 0 {
                    self.remove_victims(summary, spared, false);
                }
            }
        }
    }

    /// Uses up one removal of the delete budget. Returns `false` if none is left.
    fn try_spend_delete(&mut self) -> bool {
        if self.delete_budget.remaining != Some(0) {
            self.delete_budget.remaining =
                self.delete_budget.remaining.map(|remaining| remaining - 1);
            return true;
        }
        self.delete_budget.was_exceeded = true;
        self.wake_at(self.delete_budget.refill_at, WakeReason::DeleteBudget);
        false
    }

    /// Deletes or withdraws victims in rank order. Returns the excess that idle executors should
    /// cover, which is 0 if no more writes can be issued now. `protects` applies
    /// `pending_protection`.
    fn remove_victims(
        &mut self,
        summary: &GroupSummary<'_>,
        mut excess: u64,
        protects: bool,
    ) -> u64 {
        let protection = self.config.shrinking.pending_protection;
        for rank in [
            Rank::Refused,
            Rank::Unclear,
            Rank::Queued,
            Rank::Unscheduled,
            Rank::Scheduled,
            Rank::Unregistered,
            Rank::NotReady,
            Rank::Running,
            Rank::Unknown,
        ] {
            let youngest = match rank {
                Rank::Unscheduled | Rank::Scheduled if protects => {
                    self.protect(summary, rank, protection)
                }
                Rank::Unregistered => self.protect(summary, rank, REGISTRATION_GRACE),
                _ => Moment::LAST,
            };
            let from = (rank, Reverse(youngest), Reverse(MAX_ID));
            let to = (rank, Reverse(Moment::FIRST), Reverse(MIN_ID));
            let victims = &summary.state.candidates.victims;
            let victims = victims.range(from..=to).map(|(_, _, Reverse(id))| *id);
            let balance_zones = rank == Rank::Running
                && self.config.engine == EngineMode::None
                && self.snapshot.nodes.has_zones();
            // Balancing zones scans the whole group, so wait until enough write slots are free for
            // a large batch. Responses to the in-flight writes trigger the next pass.
            let min_batch = u64::from(self.config.growing.max_in_flight / 2).min(excess);
            if balance_zones && u64::from(self.slots) < min_batch {
                return 0;
            }
            let zones = match balance_zones {
                true => Zones::new(self.snapshot, summary.group),
                false => None,
            };
            let victims: Box<dyn Iterator<Item = ExecutorId>> = match zones {
                Some(mut zones) => Box::new(zones.balanced_order(victims).into_iter()),
                None => Box::new(victims),
            };
            let mut allowed = match rank {
                Rank::Running => self.ready_above_target(summary),
                _ => u64::MAX,
            };
            for id in victims {
                if excess == 0 {
                    return 0;
                }
                if allowed == 0 {
                    break;
                }
                if self.is_deleted_by_plan(id) || self.plan.withdrawn.contains(&id) {
                    continue;
                }
                allowed -= 1;
                if rank == Rank::Refused {
                    self.plan.withdrawn.push(id);
                } else if !self.delete_victim(id, rank) {
                    return 0;
                }
                excess -= 1;
            }
        }
        excess
    }

    /// Plans the deletion of a victim. Returns `false` if no delete may be issued now.
    fn delete_victim(&mut self, id: ExecutorId, rank: Rank) -> bool {
        if self.check_paused() {
            return false;
        }
        let Some(executor) = self.snapshot.executors.get(&id) else {
            return true;
        };
        if self.slots == 0 || !self.try_spend_delete() {
            return false;
        }
        let (rule, revision) = match rank {
            Rank::Unregistered | Rank::NotReady | Rank::Running | Rank::Unknown => {
                (Why::Shrink2, None)
            }
            _ => (Why::Shrink1, executor.revision()),
        };
        self.delete(id, executor, revision, rule);
        true
    }

    /// Returns the moment after which the executors of this rank are too young to be victims.
    /// Also requests a wake-up for when the next one outgrows `protection`.
    fn protect(&mut self, summary: &GroupSummary<'_>, rank: Rank, protection: Span) -> Moment {
        let oldest_protected = Moment::from(self.gate.now).before(protection);
        let from = (rank, Reverse(Moment::LAST), Reverse(MAX_ID));
        let to = (rank, Reverse(oldest_protected.next()), Reverse(MIN_ID));
        let victims = &summary.state.candidates.victims;
        if let Some((_, Reverse(created_at), _)) = victims.range(from..=to).next_back() {
            self.wake_at(created_at.after(protection), WakeReason::Protection);
        }
        oldest_protected
    }

    /// Returns how many ready executors a lower target may still remove. The others stay until
    /// executors that are starting can take their place, because those may never serve.
    fn ready_above_target(&self, summary: &GroupSummary<'_>) -> u64 {
        if !self.config.keeps_serving_executors() {
            return u64::MAX;
        }
        let is_ready =
            |it: &Executor| it.group == *summary.group && it.counts() && it.is_ready(self.config);
        let deleted = self.plan.deleted();
        let deleted = deleted.filter(|(id, _)| self.snapshot.executors.matches(id, is_ready));
        let remaining = u64::from(summary.state.tally.ready).saturating_sub(deleted.count() as u64);
        remaining.saturating_sub(summary.target)
    }

    /// SHRINK-2, `scale_down: idle`: releases up to `excess` idle executors, lowest `keep` first,
    /// then longest idle. Returns how many more would go if the rest of the group were ready.
    fn release_idle(&mut self, summary: &GroupSummary<'_>, mut excess: u64) -> u64 {
        let config = self.config.group(summary.group);
        let Some(timeout) = idle_timeout(config, summary.state) else {
            return 0;
        };
        let peers = self.remaining_peers();
        if config.consolidate || (excess >= peers && self.is_handing_over()) {
            excess = excess.min(peers.saturating_sub(1));
        }
        let (mut allowed, mut spared) = (self.ready_above_target(summary), 0);
        let now = self.gate.now;
        let candidates = &summary.state.candidates;
        let idle = || {
            let idle = candidates.idle_for(timeout, now);
            idle.map(|(keep, since, id)| (*keep, since.after(timeout), *id))
        };
        let can_release = self.delete_budget.remaining != Some(0)
            && idle().any(|(_, eligible_at, _)| eligible_at <= now);
        let zones = can_release.then(|| Zones::new(self.snapshot, summary.group));
        let mut zones = zones.flatten();
        let breaks_ties = zones.is_some() || (can_release && config.consolidate);
        let idle: Box<dyn Iterator<Item = (Time, ExecutorId)>> = if breaks_ties {
            let (mut eligible, others): (Vec<_>, Vec<_>) = idle()
                .filter(|(.., id)| !self.is_deleted_by_plan(*id))
                .partition(|(_, eligible_at, _)| *eligible_at <= now);
            if config.consolidate {
                emptiest_nodes_first(self.snapshot, &mut eligible);
            }
            let mut ordered: Vec<_> = others.iter().map(|(_, at, id)| (*at, *id)).collect();
            for same_keep in eligible.chunk_by(|(a, ..), (b, ..)| a == b) {
                let ids = same_keep.iter().map(|(.., id)| *id);
                // Among executors with the same `keep`, release those in the fullest zone first.
                let ids = match &mut zones {
                    Some(zones) => zones.balanced_order(ids),
                    None => ids.collect(),
                };
                ordered.extend(ids.into_iter().map(|id| (now, id)));
            }
            Box::new(ordered.into_iter())
        } else {
            Box::new(idle().map(|(_, eligible_at, id)| (eligible_at, id)))
        };
        for (eligible_at, id) in idle {
            if spared == excess {
                break;
            }
            if self.is_deleted_by_plan(id) {
                continue;
            }
            if eligible_at > now {
                self.wake_at(eligible_at, WakeReason::Idle);
            } else if allowed == 0 {
                spared += 1;
            } else if self.try_spend_delete() {
                self.plan.released.push(id);
                (excess, allowed) = (excess - 1, allowed - 1);
            } else {
                break;
            }
        }
        spared
    }
}

const MIN_ID: ExecutorId = ExecutorId::new(0, 0);
