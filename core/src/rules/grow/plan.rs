//! GROW-1, GROW-2, GROW-4, FAIL-2: creates missing executors within the limits, and shares limited
//! capacity fairly among groups.

use crate::{
    config::{Config, FailureConfig, Ramp},
    output::{Action, Why},
    plan::{Decision, Reason, WakeReason},
    reconcile::{GroupSummary, Planner, agenda::Growth},
    rules::{claim::plan::ClaimSupply, fail::backoff::Backoff},
    snapshot::{Executor, Tally, Write},
    types::{ExecutorId, Group, ID_PART_MAX, Time},
};
use std::collections::{BTreeMap, BTreeSet};

/// The creates that one group needs, and the group's own limits on them.
#[derive(Clone)]
struct Demand<'a> {
    summary: &'a GroupSummary<'a>,
    /// The group's index in `Planner::groups`.
    index: usize,
    /// Executors whose create retry is due but blocked by the ramp or a backoff.
    blocked_retries: Vec<ExecutorId>,
    /// Number of new executors that are still needed.
    missing: u64,
    /// Number of new executors allocated so far in this plan.
    allocated: u64,
    /// Number of missing executors that have a slot reserved for this group.
    reserved: u64,
    /// NEXT: whether one of the executors with a reserved slot probes a preferred template.
    probes_template: bool,
    pending_capacity: u64,
    batch_capacity: u32,
    /// How many creates may be sent before another group's. Further new executors keep their share of
    /// this plan's capacity, but their creates are deferred.
    sendable: u32,
    batch_next: Option<Time>,
    /// Why `batch_capacity` is limited: by the ramp or, after a hold, by FAIL-3.
    limit_reason: Reason,
    /// Number of new executors that are rollout replacements, and so exceed the target temporarily
    /// (ROLL).
    surge: u64,
    probing: Option<Probing>,
    /// CLAIM: the claims for new executors, or `None` if the group does not use claims.
    supply: Option<ClaimSupply>,
}

/// FAIL-2: the probe state of a group in backoff.
#[derive(Clone)]
struct Probing {
    /// The probe that is in progress.
    probe: Option<ExecutorId>,
    /// Whether a new probe may be created now.
    due: bool,
    /// When the next probe is due, if that is in the future and no probe is in progress.
    next: Option<Time>,
}

impl Probing {
    fn new(backoff: &Backoff, failing: &FailureConfig, now: Time) -> Self {
        let due = backoff.due(failing);
        Self {
            probe: backoff.probe,
            due: backoff.probe.is_none() && due <= now,
            next: Some(due).filter(|at| backoff.probe.is_none() && *at > now),
        }
    }
}

impl<'a> Planner<'a> {
    /// Plans creates for missing executors as far as the limits allow, and records each remaining
    /// shortfall with its reason.
    pub(crate) fn create_missing(&mut self) {
        let (snapshot, groups) = (self.snapshot, self.groups);
        let mut demands = Vec::new();
        for (index, summary) in groups.iter().enumerate() {
            self.enter(summary);
            demands.extend(self.demand_of(index, summary));
        }
        self.leave();
        for demand in &demands {
            self.visits[demand.index].growth = match demand.is_plain(self.config) {
                true => Growth::Plain,
                false => Growth::Limited,
            };
        }
        if demands.is_empty() {
            return;
        }
        let mut capacity = self.fleet_capacity();
        self.yield_to_preferred_groups(&mut demands, &capacity);
        let retries = self.retry_creates(&mut demands, &mut capacity);
        self.plan.decisions.extend(retries);
        self.add_claim_supplies(&mut demands, &capacity);
        let last_group = snapshot.last_allocated_group.as_ref();
        let (unlimited, unlimited_capacity) =
            allocate_ignoring_claims(&demands, last_group, &capacity);
        self.plan.dealt = allocate_round_robin(&mut demands, last_group, &mut capacity);
        self.exhausted = [capacity.pending, capacity.executors, capacity.ids].map(|it| it == 0);
        let (mut next, mut created_claims) = (snapshot.next_sequence, 0);
        for mut demand in demands {
            let index = demand.index;
            let simulated = unlimited.get(&demand.index);
            let short_of_claims = simulated.map_or(0, |simulated| {
                simulated.allocated.saturating_sub(demand.allocated)
            });
            self.push_creates(&mut demand, short_of_claims, &mut next);
            self.create_claims(demand.summary, short_of_claims, &mut created_claims);
            demand.missing -= short_of_claims;
            self.record_shortfall(index, Reason::WaitingForClaim, short_of_claims, None);
            // Create retries that nothing blocks are just waiting for their retry time.
            let retrying = u64::from(demand.summary.state.tally.create_retrying);
            let waiting = retrying.saturating_sub(demand.blocked_retries.len() as u64);
            self.record_shortfall(index, Reason::WaitingForAnswer, waiting, None);
            let (effective, capacity) = simulated.map_or((&demand, &capacity), |effective| {
                (effective, &unlimited_capacity)
            });
            self.record_limit(effective, capacity, demand.missing);
            self.record_blocked_retries(effective);
        }
    }

    fn add_claim_supplies(&self, demands: &mut [Demand<'_>], capacity: &Capacity) {
        for demand in demands {
            let group = demand.summary.group;
            demand.supply = ClaimSupply::new(self.snapshot, self.config, group, capacity.window);
        }
    }

    /// Returns how many creates each group would send if none had to yield, indexed like `groups`.
    fn count_creates(&self, demands: &[Demand<'_>], capacity: &Capacity) -> Vec<u32> {
        let (mut after, mut capacity) = (demands.to_vec(), capacity.clone());
        self.retry_creates(&mut after, &mut capacity);
        self.add_claim_supplies(&mut after, &capacity);
        let last_group = self.snapshot.last_allocated_group.as_ref();
        allocate_round_robin(&mut after, last_group, &mut capacity);
        let mut counts = vec![0; self.groups.len()];
        for (before, after) in demands.iter().zip(after) {
            counts[before.index] = before.batch_capacity - after.batch_capacity;
        }
        counts
    }

    /// GROW-2: delays the creates that could take the quota of another group's first executor or
    /// replacement, until that has been tried.
    fn yield_to_preferred_groups(&mut self, demands: &mut [Demand<'_>], capacity: &Capacity) {
        let is_contended = self.is_quota_contended();
        let preferred = self.preferred_groups(is_contended);
        if preferred.is_empty() {
            return;
        }
        let counts = self.count_creates(demands, capacity);
        let total: u32 = counts.iter().sum();
        let has_rival = |index: &usize| total > counts[*index];
        for index in preferred.into_iter().filter(has_rival) {
            let sends = counts[index] > 0 && self.groups[index].state.tally.create_in_flight == 0;
            let Some(claimant) = self.claimant(index, sends) else {
                continue;
            };
            let now = self.gate.now;
            let allowance = |demand: &Demand<'_>| {
                Self::creates_before(demand.summary, &claimant, is_contended, now)
            };
            let overtakes =
                |it: &&Demand<'_>| it.index != index && counts[it.index] > allowance(it);
            let rivals = Vec::from_iter(demands.iter().filter(overtakes).map(|it| it.index));
            // Without a known quota, all groups resume together, which keeps their turns fair.
            let waits_too = !rivals.is_empty() && !is_contended && !sends;
            for demand in demands.iter_mut() {
                let allowance = allowance(demand);
                if demand.index == index && !waits_too || allowance >= demand.batch_capacity {
                    continue;
                }
                demand.limit_reason = claimant.reason;
                match sends && demand.can_defer() {
                    true => demand.sendable = demand.sendable.min(allowance),
                    false => demand.batch_capacity = allowance,
                }
            }
            self.plan_turn(index, &claimant, &rivals);
        }
    }

    /// Plans the creates that were allocated to a group, with sequence numbers from `next`.
    fn push_creates(&mut self, demand: &mut Demand<'_>, short_of_claims: u64, next: &mut u32) {
        let (template, last) = self.select_templates(demand.summary);
        // ROLL: the last creates are the replacements, unless a limit has left some out.
        let all_allocated = demand.missing == short_of_claims;
        let non_surge = (demand.allocated + short_of_claims).saturating_sub(demand.surge);
        let rollout = demand.summary.rollout;
        for nth in 0..demand.allocated {
            let claims = demand.supply.as_mut().and_then(ClaimSupply::take);
            let restoring = rollout.filter(|rollout| nth < rollout.outdated_missing);
            let action = Action::Create {
                executor: ExecutorId::new(self.snapshot.incarnation(), *next),
                group: demand.summary.group.clone(),
                template: match restoring.and_then(|rollout| rollout.previous_template) {
                    Some(previous) => previous,
                    None if nth + 1 < demand.allocated => template,
                    None => last,
                },
                claims: claims.into_iter().collect(),
            };
            *next = next.saturating_add(1);
            let why = match all_allocated && nth >= non_surge {
                true => Why::Roll,
                false => Why::Grow1,
            };
            match nth < u64::from(demand.sendable) {
                true => self.plan.decisions.push(Decision { action, why }),
                false => self.plan.deferred.push(Decision { action, why }),
            }
        }
    }

    /// Records the limit that keeps a group from creating `missing` executors.
    fn record_limit(&mut self, demand: &Demand<'_>, capacity: &Capacity, missing: u64) {
        let Some((reason, until)) = capacity.blocking_reason(demand) else {
            return;
        };
        // Wake up for the next batch or probe even if another limit applies now. By then the group
        // may take capacity that was meant for another group, or retry a create, which no cap limits.
        let batch = demand.batch_next.filter(|_| demand.batch_capacity == 0);
        self.wake_at(batch, WakeReason::Ramp);
        let probe = demand.probing.as_ref().and_then(|probing| probing.next);
        self.wake_at(probe, WakeReason::Probe);
        self.record_shortfall(demand.index, reason, missing, until);
    }

    /// Records why a group may not send the retries that are due. That may be another group's turn.
    fn record_blocked_retries(&mut self, demand: &Demand<'_>) {
        let (reason, until) = match &demand.probing {
            Some(probing) => (Reason::BackingOff, probing.next),
            None => (demand.limit_reason, demand.batch_next),
        };
        let retries = demand.blocked_retries.len() as u64;
        self.record_shortfall(demand.index, reason, retries, until);
    }

    /// Returns the creates that a group needs, or `None` if it needs none or may not create any
    /// now.
    fn demand_of(&mut self, index: usize, summary: &'a GroupSummary<'a>) -> Option<Demand<'a>> {
        let (config, now) = (self.config, self.gate.now);
        let (state, group_config) = (summary.state, config.group(summary.group));
        let tally = &state.tally;
        self.wake_for_gang_release(summary);
        self.record_shortfall(index, Reason::GateWindow, summary.withheld, None);
        if summary.withheld + summary.shortfall() > 0 {
            self.wake_at(state.gate_window.changes_at(tally, now), WakeReason::Ramp);
        }
        let missing = self.missing_without_delay(index, summary);
        let retrying = u64::from(tally.create_retrying);
        if missing == 0 && retrying == 0 {
            self.record_pause(index, summary);
            return None;
        }
        if self.check_creates_blocked(index, summary, missing + retrying) {
            return None;
        }
        let max_pending = group_config.max_pending.unwrap_or(u64::MAX);
        let (batch_capacity, batch_next) = state.batch_capacity(config, now);
        // SERVICE: one template's refused create must not take the only turn from the other's.
        let is_restoring = summary
            .rollout
            .is_some_and(|it| it.previous_template.is_some());
        let limit = state.create_limit().filter(|_| !is_restoring);
        let (limit, limit_reason) = limit.unzip();
        let in_flight_capacity = limit.map_or(u32::MAX, |limit| {
            limit.saturating_sub(tally.create_in_flight)
        });
        // SERVICE: the checkpoint of an earlier version may have a backoff.
        let backoff = state.startup.backoff.as_ref();
        let backoff = backoff.filter(|_| summary.policy.counts_failures());
        Some(Demand {
            summary,
            index,
            blocked_retries: Vec::new(),
            missing,
            allocated: 0,
            reserved: state.reserved_slots.min(missing),
            probes_template: self.check_template_probe_due(summary),
            pending_capacity: max_pending.saturating_sub(u64::from(tally.pending)),
            batch_capacity: batch_capacity.min(in_flight_capacity),
            sendable: u32::MAX,
            batch_next,
            limit_reason: limit_reason.unwrap_or(Reason::Ramp),
            surge: summary.rolls.unassigned.len() as u64,
            probing: backoff.map(|backoff| Probing::new(backoff, &config.failing, now)),
            supply: None,
        })
    }

    /// Returns the number of missing executors that may be created now. Records the rest of the
    /// shortfall, which waits for leaving pods (GROW-1) or for a delay (FAIL-2).
    fn missing_without_delay(&mut self, index: usize, summary: &GroupSummary<'_>) -> u64 {
        let (state, now) = (summary.state, self.gate.now);
        self.record_shortfall(
            index,
            Reason::WaitingForTermination,
            summary.waiting(),
            None,
        );
        let mut missing = summary.missing();
        let (failing, startup) = (&self.config.failing, &state.startup);
        let (delayed, until) = startup.delayed(failing, now, summary.target, missing);
        self.record_shortfall(index, Reason::BackingOff, delayed, until);
        self.wake_at(until, WakeReason::Probe);
        missing -= delayed;
        // A successful exit needs no probe. Only the replacement in that executor's slot is
        // delayed.
        let (delayed, until) = state.restart_backoff.delayed(now, missing);
        self.record_shortfall(index, Reason::BackingOff, delayed, until);
        self.wake_at(until, WakeReason::Probe);
        missing - delayed
    }

    /// Records the requested executors as a shortfall if the fleet is suspended (SHRINK-4) or the
    /// group is in a gang cooldown (GANG).
    fn record_pause(&mut self, index: usize, summary: &GroupSummary<'_>) {
        if self.desired.suspended && self.desired.shutdown.is_none() {
            let reason = match self.snapshot.is_asleep() {
                true => Reason::Idle,
                false => Reason::Suspended,
            };
            self.record_shortfall(index, reason, summary.requested, None);
        } else if let Some(until) = summary.state.gang.cooldown_until(self.gate.now) {
            self.record_shortfall(index, Reason::BelowMinimum, summary.requested, Some(until));
            self.wake_at(until, WakeReason::Probe);
        }
    }

    /// Returns whether the group may not create any executor now. If so, also records the `needed`
    /// executors as a shortfall and requests a wake-up for the end of the block.
    fn check_creates_blocked(
        &mut self,
        index: usize,
        summary: &GroupSummary<'_>,
        needed: u64,
    ) -> bool {
        let hold = summary.state.active_hold(self.gate.now);
        let by_gate = self.gate.blocking_reason();
        let stopped = by_gate.or(self.stopped.map(|reason| (reason, None)));
        // The agenda does not revisit a group when its hold ends during a block of the whole fleet.
        let hold = hold.filter(|_| stopped.is_none());
        // The group competes for creates, or has a block of its own.
        if stopped.is_none() {
            self.visits[index].growth = Growth::Limited;
        }
        let stopped = stopped.or(hold.map(|hold| (hold.reason.reason(), Some(hold.until))));
        // SEE-4: if deletes fail too, every further create would leak another pod.
        let stopped = stopped.or_else(|| {
            let is_blocked = self.snapshot.has_altered_pod(summary.group);
            is_blocked.then_some((Reason::LabelsChanged, None))
        });
        if let Some((reason, until)) = stopped {
            self.record_shortfall(index, reason, needed, until);
            let reason = match hold {
                Some(_) => WakeReason::Quota,
                None => WakeReason::Ramp,
            };
            self.wake_at(until, reason);
        }
        stopped.is_some()
    }

    /// Returns an upper bound on the number of new executors in this plan.
    pub(crate) fn max_creates(&self) -> u64 {
        let capacity = self.capacity_without(0, 0);
        (capacity.pending.min(capacity.executors).min(capacity.ids)).min(capacity.window.into())
    }

    /// Returns the fleet-wide capacity for new creates.
    fn fleet_capacity(&self) -> Capacity {
        let reserved = self.groups.iter().map(reserved_until_terminated).sum();
        self.capacity_without(reserved, self.count_released_pending())
    }

    /// Returns the capacity that remains beside `reserved` slots and `released` pending executors.
    fn capacity_without(&self, reserved: u64, released: u64) -> Capacity {
        let (snapshot, growing) = (self.snapshot, &self.config.growing);
        let pending = growing.max_pending.unwrap_or(u64::MAX);
        let executors = growing.max_executors.unwrap_or(u64::MAX);
        let window = snapshot.limiter.limit(match growing.ramp {
            Ramp::Governed => snapshot.limiter.window,
            Ramp::Fixed { .. } => growing.max_in_flight,
        });
        let existing = self.sum(|tally| tally.counting + tally.stopping);
        let used = self.fleet_pending() + released;
        Capacity {
            window: window.saturating_sub(snapshot.limiter.creates_in_flight),
            pending: pending.saturating_sub(used + reserved),
            over_pending_cap: self.is_over_pending_cap(),
            executors: executors.saturating_sub(existing + reserved),
            ids: if snapshot.incarnation() <= ID_PART_MAX {
                (u64::from(ID_PART_MAX) + 1).saturating_sub(u64::from(snapshot.next_sequence))
            } else {
                0
            },
        }
    }

    /// GROW-2: returns the number of pending executors of released groups that this plan does not
    /// delete. Their pods still exist, and they count again if their group is wanted before then.
    fn count_released_pending(&self) -> u64 {
        let released = &self.snapshot.index.released_pending;
        if released.is_empty() {
            return 0;
        }
        let deleted = self.plan.deleted();
        let deleted = deleted.filter(|(id, why)| *why == Why::Shrink4 && released.contains(id));
        released.len().saturating_sub(deleted.count()) as u64
    }

    /// Returns the create retries that are due. They go before new creates, because their executors
    /// already have IDs and count toward the target.
    fn retry_creates(&self, demands: &mut [Demand<'_>], capacity: &mut Capacity) -> Vec<Decision> {
        let (snapshot, plan, mut retries) = (self.snapshot, &self.plan, Vec::new());
        if snapshot.index.create.is_empty() {
            return retries;
        }
        // GROW-3: do not retry the create of an executor that this plan deletes or withdraws.
        let deleted = plan.deleted().map(|(id, _)| id);
        let withdrawn = plan.withdrawn.iter().copied();
        let unwanted: BTreeSet<ExecutorId> = withdrawn.chain(deleted).collect();
        for id in &snapshot.index.create {
            if capacity.window == 0 {
                break;
            }
            let Some(executor) = snapshot.executors.get(id) else {
                continue;
            };
            let position = demands.binary_search_by_key(&&executor.group, |it| it.summary.group);
            let demand = position.ok().map(|position| &mut demands[position]);
            let Some(demand) = demand.filter(|_| !unwanted.contains(id)) else {
                continue;
            };
            if demand.batch_capacity.min(demand.sendable) == 0 || !demand.allow_retry(*id, executor)
            {
                demand.blocked_retries.push(*id);
                continue;
            }
            capacity.window -= 1;
            demand.batch_capacity -= 1;
            demand.sendable -= 1;
            let action = Action::Create {
                executor: *id,
                group: executor.group.clone(),
                template: executor.template,
                claims: executor.claims().to_vec(),
            };
            retries.push(Decision {
                action,
                why: Why::Grow1,
            });
        }
        retries
    }

    /// GROW-2: returns the number of executors that count toward the fleet's `max_pending`.
    pub(crate) fn fleet_pending(&self) -> u64 {
        match self.config.growing.max_pending_counts_queued {
            true => self.sum(|tally| tally.pending),
            false => self.sum(Tally::unqueued_pending),
        }
    }

    /// GROW-2: returns whether more executors are pending than the fleet's `max_pending`, as
    /// happens when a queue admits many at once.
    pub(crate) fn is_over_pending_cap(&self) -> bool {
        let limit = self.config.growing.max_pending;
        limit.is_some_and(|limit| self.fleet_pending() > limit)
    }
}

/// GROW-1, NEXT: returns the number of a group's reserved slots that it can fill only after their
/// old pods are gone.
fn reserved_until_terminated(summary: &GroupSummary<'_>) -> u64 {
    let reserved = summary.state.reserved_slots.min(summary.shortfall());
    reserved.saturating_sub(summary.missing())
}

impl Demand<'_> {
    /// Returns whether only the fleet's capacity and the other groups limit this group's next create.
    fn is_plain(&self, config: &Config) -> bool {
        self.can_defer()
            && self.summary.state.tally.create_retrying == 0
            && self.summary.state.create_limit().is_none()
            && self.batch_next.is_none()
            && self.pending_capacity > 0
            && config.group(self.summary.group).claims.is_none()
    }

    /// Returns whether the group's new executors are plain growth, and no probes or rollouts.
    fn can_defer(&self) -> bool {
        self.probing.is_none() && self.surge == 0 && self.reserved == 0 && !self.probes_template
    }

    /// Returns the number of reserved slots that stay reserved because the group is only waiting
    /// for its next probe or batch.
    fn still_reserved(&self) -> u64 {
        match &self.probing {
            Some(probing) => self.reserved.min(u64::from(probing.next.is_some())),
            None if self.batch_capacity == 0 => self.reserved,
            None => 0,
        }
    }

    /// FAIL-2: returns whether a create may be retried now. In backoff, only unclear creates and
    /// the probe are retried. A refused create may be retried as the next probe, which uses that
    /// probe up.
    fn allow_retry(&mut self, id: ExecutorId, executor: &Executor) -> bool {
        let Some(probing) = &mut self.probing else {
            return true;
        };
        let unclear = matches!(executor.write, Write::Retry { unclear: true, .. });
        if unclear || probing.probe == Some(id) {
            return true;
        }
        std::mem::take(&mut probing.due)
    }
}

/// The remaining fleet-wide capacity for new creates.
#[derive(Clone)]
struct Capacity {
    /// GROW-4: number of creates that the concurrency limiter still allows.
    window: u32,
    pending: u64,
    /// Whether the fleet already exceeds `max_pending`. Swapping a pending executor for a probe is
    /// still allowed, because it does not add to the excess.
    over_pending_cap: bool,
    executors: u64,
    /// Number of unused sequence numbers.
    ids: u64,
}

impl Capacity {
    /// Returns whether the group needs another executor and may create it.
    fn can_allocate(&self, demand: &Demand<'_>) -> bool {
        let supply = demand.supply.as_ref();
        let has_claim = supply.is_none_or(|supply| supply.remaining() > demand.allocated);
        demand.missing > 0 && has_claim && self.blocking_reason(demand).is_none()
    }

    /// Allocates one create to the group.
    fn allocate(&mut self, demand: &mut Demand<'_>) {
        if let Some(probing) = &mut demand.probing {
            probing.due = false;
        }
        demand.probes_template = false;
        demand.missing -= 1;
        demand.allocated += 1;
        demand.pending_capacity -= 1;
        demand.batch_capacity -= 1;
        self.window -= 1;
        self.pending = self.pending.saturating_sub(1);
        self.executors -= 1;
        self.ids -= 1;
    }

    /// Returns the limit that keeps the group from creating another executor, and when it expires,
    /// if known.
    fn blocking_reason(&self, demand: &Demand<'_>) -> Option<(Reason, Option<Time>)> {
        if demand.missing == 0 && demand.blocked_retries.is_empty() {
            return None;
        }
        if let Some(probing) = demand.probing.as_ref().filter(|probing| !probing.due) {
            Some((Reason::BackingOff, probing.next))
        } else if demand.pending_capacity == 0 {
            Some((Reason::PendingCap, None))
        } else if self.pending == 0 && !(self.over_pending_cap && demand.probes_template) {
            Some((Reason::FleetPendingCap, None))
        } else if self.executors == 0 {
            Some((Reason::MaxExecutors, None))
        } else if self.ids == 0 {
            Some((Reason::IdsExhausted, None))
        } else if demand.batch_capacity == 0 {
            Some((demand.limit_reason, demand.batch_next))
        } else if self.window == 0 {
            Some((Reason::Ramp, None))
        } else {
            None
        }
    }
}

/// CLAIM: simulates the allocation as if claims were unlimited. Returns the result for each group
/// that lacks claims, keyed by group index, and the capacity that would remain.
///
/// The result determines how many claims to create, and which other limit applies beyond that. The
/// real allocation reserves no capacity for executors that are waiting for a claim.
fn allocate_ignoring_claims<'a>(
    demands: &[Demand<'a>],
    last_group: Option<&Group>,
    capacity: &Capacity,
) -> (BTreeMap<usize, Demand<'a>>, Capacity) {
    let lacks_claims = |demand: &Demand<'_>| {
        let supply = demand.supply.as_ref();
        supply.is_some_and(|supply| supply.is_short(demand.missing))
    };
    let mut capacity = capacity.clone();
    let mut simulated = match demands.iter().any(lacks_claims) {
        true => demands.to_vec(),
        false => Vec::new(),
    };
    for demand in &mut simulated {
        demand.supply = None;
    }
    allocate_round_robin(&mut simulated, last_group, &mut capacity);
    let pairs = simulated.into_iter().zip(demands);
    let lacking = pairs.filter(|(_, demand)| lacks_claims(demand));
    let by_index = lacking.map(|(simulated, _)| (simulated.index, simulated));
    (by_index.collect(), capacity)
}

/// GROW-2: allocates creates round-robin over the groups in name order, starting after
/// `last_group`. Reserved slots are filled first, outside the rotation. Returns the group that
/// received the last round-robin allocation.
fn allocate_round_robin(
    demands: &mut [Demand<'_>],
    last_group: Option<&Group>,
    capacity: &mut Capacity,
) -> Option<Group> {
    let mut reserved = 0;
    for demand in demands.iter_mut() {
        while demand.reserved > 0 && capacity.can_allocate(demand) {
            capacity.allocate(demand);
            demand.reserved -= 1;
        }
        reserved += demand.still_reserved();
    }
    capacity.pending = capacity.pending.saturating_sub(reserved);
    capacity.executors = capacity.executors.saturating_sub(reserved);
    let first = demands.partition_point(|demand| Some(demand.summary.group) <= last_group);
    let mut last = None;
    loop {
        let mut progressed = false;
        for at in (first..demands.len()).chain(0..first) {
            let demand = &mut demands[at];
            if capacity.can_allocate(demand) {
                progressed = true;
                capacity.allocate(demand);
                last = Some(at);
            }
        }
        if !progressed {
            return last.map(|at| demands[at].summary.group.clone());
        }
    }
}
