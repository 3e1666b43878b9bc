//! GROW-1, GROW-2, GROW-4, FAIL-2: what is missing is made, within what is allowed, and dealt out fairly.

use super::{GroupSummary, Planner, claim::ClaimSupply};
use crate::{
    config::Ramp,
    output::{Action, Why},
    plan::{Decision, Unmet, WakeReason},
    snapshot::{
        groups::{HoldReason, Tally},
        record::{Executor, Write},
    },
    types::{ExecutorId, Group, ID_PART_MAX, Time},
};
use std::collections::{BTreeMap, BTreeSet};

/// What one group needs and may have.
#[derive(Clone)]
struct Demand<'a> {
    summary: &'a GroupSummary<'a>,
    /// Its place among the standings.
    index: usize,
    /// Creates to repeat.
    blocked_retries: Vec<ExecutorId>,
    /// New executors still missing.
    missing: u64,
    /// New executors given so far.
    allocated: u64,
    /// So many of the missing come in places that the group has left for them.
    reserved: u64,
    /// NEXT: one of those tries a better template.
    probes_template: bool,
    pending_capacity: u64,
    batch_capacity: u32,
    batch_next: Option<Time>,
    /// FAIL-3: it was held for this, and is tried with one create.
    single_create_reason: Option<Unmet>,
    /// How many of the new executors are there only until others are let go (ROLL).
    surge: u64,
    probing: Option<Probing>,
    /// CLAIM: what its new executors use; None: nothing.
    supply: Option<ClaimSupply>,
}

/// FAIL-2: the group is in backoff.
#[derive(Clone)]
struct Probing {
    /// The probe that is under way.
    probe: Option<ExecutorId>,
    /// Another one may be asked for now.
    due: bool,
    /// When it may, where that is by time alone.
    next: Option<Time>,
}

impl<'a> Planner<'a> {
    /// Creates what is missing, as far as it may be begun, and says what is short, and why.
    pub(super) fn create_missing(&mut self) {
        let (snapshot, groups) = (self.snapshot, self.groups);
        let mut demands = Vec::new();
        for (index, summary) in groups.iter().enumerate() {
            demands.extend(self.demand_of(index, summary));
        }
        if demands.is_empty() {
            return;
        }
        let mut capacity = self.fleet_capacity();
        self.retry_creates(&mut demands, &mut capacity);
        for demand in &mut demands {
            let group = demand.summary.group;
            demand.supply = ClaimSupply::new(snapshot, self.config, group, capacity.window);
        }
        let last_group = snapshot.last_allocated_group.as_ref();
        let (unlimited, unlimited_capacity) =
            allocate_ignoring_claims(&demands, last_group, &capacity);
        self.plan.dealt = allocate_round_robin(&mut demands, last_group, &mut capacity);
        let (mut next, mut created_claims) = (snapshot.next_sequence, 0);
        for mut demand in demands {
            let (group, index) = (demand.summary.group, demand.index);
            let (template, last) = self.select_templates(demand.summary);
            let simulated = unlimited.get(&demand.index);
            let short_of_claims = simulated.map_or(0, |simulated| {
                simulated.allocated.saturating_sub(demand.allocated)
            });
            let all_allocated = demand.missing == short_of_claims;
            for nth in 0..demand.allocated {
                let claims = demand.supply.as_mut().and_then(ClaimSupply::take);
                let executor = ExecutorId::new(snapshot.incarnation(), next);
                next = next.saturating_add(1);
                let action = Action::Create {
                    executor,
                    group: group.clone(),
                    template: if nth + 1 < demand.allocated {
                        template
                    } else {
                        last
                    },
                    claims: claims.into_iter().collect(),
                };
                let non_surge = (demand.allocated + short_of_claims).saturating_sub(demand.surge);
                let rule = match all_allocated && nth >= non_surge {
                    true => Why::Roll,
                    false => Why::Grow1,
                };
                self.plan.decisions.push(Decision { action, why: rule });
            }
            self.create_claims(demand.summary, short_of_claims, &mut created_claims);
            demand.missing -= short_of_claims;
            self.record_shortfall(index, Unmet::WaitingForClaim, short_of_claims, None);
            // Those that are not held up wait for their moment.
            let retrying = u64::from(demand.summary.state.tally.create_retrying);
            let waiting = retrying.saturating_sub(demand.blocked_retries.len() as u64);
            self.record_shortfall(index, Unmet::WaitingForAnswer, waiting, None);
            let (effective, capacity) = simulated.map_or((&demand, &capacity), |effective| {
                (effective, &unlimited_capacity)
            });
            if let Some((reason, until)) = capacity.blocking_reason(effective) {
                // Whatever else stops it now: by then it may take what another group was to have, or repeat what needs no
                // room under a cap.
                let batch = effective
                    .batch_next
                    .filter(|_| effective.batch_capacity == 0);
                self.wake_at(batch, WakeReason::Ramp);
                let probe = effective.probing.as_ref().and_then(|probing| probing.next);
                self.wake_at(probe, WakeReason::Probe);
                self.record_shortfall(index, reason, demand.missing, until);
                let (reason, until) = match &effective.probing {
                    Some(probing) => (Unmet::BackingOff, probing.next),
                    None => (
                        effective.single_create_reason.unwrap_or(Unmet::Ramp),
                        effective.batch_next,
                    ),
                };
                self.record_shortfall(index, reason, demand.blocked_retries.len() as u64, until);
            }
        }
    }

    /// What a group needs, where it may have anything now.
    fn demand_of(&mut self, index: usize, summary: &'a GroupSummary<'a>) -> Option<Demand<'a>> {
        let (config, desired, now) = (self.config, self.desired, self.gate.now);
        let (state, group_config) = (summary.state, config.group(summary.group));
        let stopped = self.stopped.is_some() || summary.target == 0;
        let release_at = state.release_at(group_config, now);
        let release_at = release_at.filter(|_| self.gate.is_open() && !stopped);
        self.wake_at(release_at, WakeReason::StartTimeout);
        let tally = &state.tally;
        self.record_shortfall(index, Unmet::WaitingForTermination, summary.waiting(), None);
        let mut missing = summary.missing();
        let (failing, startup) = (&config.failing, &state.startup);
        let (delayed, until) = startup.delayed(failing, now, summary.target, missing);
        self.record_shortfall(index, Unmet::BackingOff, delayed, until);
        self.wake_at(until, WakeReason::Probe);
        missing -= delayed;
        // Who ended well needs no probe: only its own place waits.
        let (delayed, until) = state.restart_backoff.delayed(now, missing);
        self.record_shortfall(index, Unmet::BackingOff, delayed, until);
        self.wake_at(until, WakeReason::Probe);
        missing -= delayed;
        let retrying = u64::from(tally.create_retrying);
        if missing == 0 && retrying == 0 {
            if desired.suspended && desired.shutdown.is_none() {
                self.record_shortfall(index, Unmet::Suspended, summary.requested, None);
            } else if let Some(until) = state.gang.cooldown_until(now) {
                self.record_shortfall(index, Unmet::BackingOff, summary.requested, Some(until));
                self.wake_at(until, WakeReason::Probe);
            }
            return None;
        }
        let hold = state.active_hold(now);
        let by_gate = self.gate.blocking_reason();
        let stopped = by_gate.or(self.stopped.map(|reason| (reason, None)));
        let stopped = stopped.or(hold.map(|hold| (hold.reason.unmet(), Some(hold.until))));
        if let Some((unmet, until)) = stopped {
            self.record_shortfall(index, unmet, missing + retrying, until);
            let reason = match hold {
                Some(_) => WakeReason::Quota,
                None => WakeReason::Ramp,
            };
            self.wake_at(until, reason);
            return None;
        }
        let probe = match state.reserved_slots {
            0 => None,
            _ => self.next_template_probe(summary),
        };
        let probes_template = probe.is_some_and(|(due, _)| due <= now);
        if let Some((due, _)) = probe.filter(|_| !probes_template && self.is_over_pending_cap()) {
            self.wake_at(due, WakeReason::Probe);
        }
        let max_pending = group_config.max_pending.unwrap_or(u64::MAX);
        let surge = summary.rolls.iter().filter(|(_, new)| new.is_none());
        let (batch_capacity, batch_next) = state.batch_capacity(config, now);
        let single_create_reason = state.single_create_reason().map(HoldReason::unmet);
        let single_create_limit = match single_create_reason {
            Some(_) => 1_u32.saturating_sub(tally.create_in_flight),
            None => u32::MAX,
        };
        Some(Demand {
            summary,
            index,
            blocked_retries: Vec::new(),
            missing,
            allocated: 0,
            reserved: state.reserved_slots.min(missing),
            probes_template,
            pending_capacity: max_pending.saturating_sub(u64::from(tally.pending)),
            batch_capacity: batch_capacity.min(single_create_limit),
            batch_next,
            single_create_reason,
            surge: surge.count() as u64,
            probing: startup.backoff.as_ref().map(|backoff| {
                let due = backoff.due(failing);
                Probing {
                    probe: backoff.probe,
                    due: backoff.probe.is_none() && due <= now,
                    next: Some(due).filter(|at| backoff.probe.is_none() && *at > now),
                }
            }),
            supply: None,
        })
    }

    /// So many executors are short for that reason, which may change by time alone then.
    pub(super) fn record_shortfall(
        &mut self,
        index: usize,
        reason: Unmet,
        executors: u64,
        until: Option<Time>,
    ) {
        if executors > 0 {
            let unfilled = self.shortfalls[index].entry(reason).or_default();
            unfilled.executors += executors;
            unfilled.until = unfilled.until.or(until);
        }
    }

    /// What the fleet as a whole may still begin.
    fn fleet_capacity(&self) -> Capacity {
        let (snapshot, growing) = (self.snapshot, &self.config.growing);
        let pending = growing.max_pending.unwrap_or(u64::MAX);
        let executors = growing.max_executors.unwrap_or(u64::MAX);
        let window = match growing.ramp {
            Ramp::Governed => snapshot.limiter.window,
            Ramp::Fixed { .. } => growing.max_in_flight,
        };
        let reserved: u64 = self.groups.iter().map(reserved_until_terminated).sum();
        let existing = self.sum(|tally| tally.counting + tally.stopping);
        Capacity {
            window: window.saturating_sub(snapshot.limiter.creates_in_flight),
            pending: pending.saturating_sub(self.sum(Tally::unqueued_pending) + reserved),
            over_pending_cap: self.is_over_pending_cap(),
            executors: executors.saturating_sub(existing + reserved),
            ids: if snapshot.incarnation() <= ID_PART_MAX {
                (u64::from(ID_PART_MAX) + 1).saturating_sub(u64::from(snapshot.next_sequence))
            } else {
                0
            },
        }
    }

    /// Creates that are due again come first: they keep their ids, and count already.
    fn retry_creates(&mut self, demands: &mut [Demand<'_>], capacity: &mut Capacity) {
        let (snapshot, plan) = (self.snapshot, &mut self.plan);
        if snapshot.index.create.is_empty() {
            return;
        }
        // GROW-3: one no longer wanted is not repeated.
        let deleted = |decision: &Decision| match decision.action {
            Action::Delete { executor, .. } => Some(executor),
            _ => None,
        };
        let deleted = plan.decisions.iter().filter_map(deleted);
        let withdrawn = plan.withdrawn.iter().copied();
        let unwanted: BTreeSet<ExecutorId> = withdrawn.chain(deleted).collect();
        for id in &snapshot.index.create {
            if capacity.window == 0 {
                break;
            }
            let Some(executor) = snapshot.executors.get(id) else {
                continue;
            };
            let mut demands = demands.iter_mut();
            let demand = demands.find(|demand| *demand.summary.group == executor.group);
            let Some(demand) = demand.filter(|_| !unwanted.contains(id)) else {
                continue;
            };
            if demand.batch_capacity == 0 || !demand.allow_retry(*id, executor) {
                demand.blocked_retries.push(*id);
                continue;
            }
            capacity.window -= 1;
            demand.batch_capacity -= 1;
            let action = Action::Create {
                executor: *id,
                group: executor.group.clone(),
                template: executor.template,
                claims: executor.claims().to_vec(),
            };
            plan.decisions.push(Decision {
                action,
                why: Why::Grow1,
            });
        }
    }
}

/// GROW-1, NEXT: how many of the places that a group has left it can fill only once their pods are gone.
fn reserved_until_terminated(summary: &GroupSummary<'_>) -> u64 {
    let reserved = summary.state.reserved_slots.min(summary.shortfall());
    reserved.saturating_sub(summary.missing())
}

impl Demand<'_> {
    /// How many of the places that the group has left are kept for it, since only their time has not come.
    fn still_reserved(&self) -> u64 {
        match &self.probing {
            Some(probing) => self.reserved.min(u64::from(probing.next.is_some())),
            None if self.batch_capacity == 0 => self.reserved,
            None => 0,
        }
    }

    /// FAIL-2: in backoff, only what may be there already is repeated, and the probe; one that had no effect may be the
    /// probe.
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

/// What the fleet as a whole may still begin.
#[derive(Clone)]
struct Capacity {
    /// GROW-4: creates under way.
    window: u32,
    pending: u64,
    /// There are more than may be pending: one that gives way to another makes that no worse.
    over_pending_cap: bool,
    executors: u64,
    /// Sequences that are left to give out.
    ids: u64,
}

impl Capacity {
    /// Whether the group may begin one more new executor.
    fn can_allocate(&self, demand: &Demand<'_>) -> bool {
        let supply = demand.supply.as_ref();
        let has_claim = supply.is_none_or(|supply| supply.remaining() > demand.allocated);
        demand.missing > 0 && has_claim && self.blocking_reason(demand).is_none()
    }

    /// The group begins one more.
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

    /// What stops the group from beginning one more, and until when.
    fn blocking_reason(&self, demand: &Demand<'_>) -> Option<(Unmet, Option<Time>)> {
        if demand.missing == 0 && demand.blocked_retries.is_empty() {
            return None;
        }
        if let Some(probing) = demand.probing.as_ref().filter(|probing| !probing.due) {
            Some((Unmet::BackingOff, probing.next))
        } else if demand.pending_capacity == 0 {
            Some((Unmet::PendingCap, None))
        } else if self.pending == 0 && !(self.over_pending_cap && demand.probes_template) {
            Some((Unmet::FleetPendingCap, None))
        } else if self.executors == 0 || self.ids == 0 {
            Some((Unmet::MaxExecutors, None))
        } else if demand.batch_capacity == 0 {
            Some((
                demand.single_create_reason.unwrap_or(Unmet::Ramp),
                demand.batch_next,
            ))
        } else if self.window == 0 {
            Some((Unmet::Ramp, None))
        } else {
            None
        }
    }
}

/// CLAIM: what would be dealt, were there a claim for everyone, to the groups that lack claims, by their place; and the room that
/// would be left. So many claims may be made, and what stops more of them is not that there are none. Places are not kept for
/// those that wait for one.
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
    let lacking = simulated
        .into_iter()
        .zip(demands)
        .filter(|(_, demand)| lacks_claims(demand));
    (
        lacking
            .map(|(simulated, _)| (simulated.index, simulated))
            .collect(),
        capacity,
    )
}

/// GROW-2: what is scarce is dealt out one at a time, in rounds over the groups by name that go on where the last one
/// ended; the group that was dealt the last. Places that groups have left for others of their own are no part of that.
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
