//! The whole of the decision: (snapshot, desired, config) in, a plan out. Pure, and it cannot fail.
//!
//! What is due on single executors was settled when the snapshot changed; here it is told and sent, and the difference
//! between targets and counts is made up. The rooms: `tell` (notices), `write` (deletes, marks and resizes), `grow`,
//! `claim`, `shrink`, `roll`, `next`, `status`.

mod claim;
mod fallbacks;
mod grow;
mod notify;
mod roll;
mod shrink;
mod status;
mod write;
mod zones;

use crate::{
    config::Config,
    input::{DesiredChange, GroupWish, Shutdown},
    output::{Action, Why},
    plan::{Decision, Plan, Unfilled, Unmet, WakeReason},
    snapshot::{
        Snapshot, first_after,
        groups::{GroupState, Tally},
        limiter,
        record::Executor,
    },
    types::{ExecutorId, Group, ID_PART_MAX, Revision, Time},
};
use im::OrdMap;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::LazyLock};

/// What the engine wants. Wishes about single executors (release, kill) are folded into the snapshot.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Desired {
    /// What is wanted of each group; a group that is not here has target 0.
    pub groups: OrdMap<Group, GroupWish>,
    /// Nothing is wanted for now (SHRINK-4).
    pub suspended: bool,
    /// The fleet ends (LIVE-4).
    pub shutdown: Option<Shutdown>,
}

impl Desired {
    /// Folds one change in.
    pub fn apply(&mut self, change: &DesiredChange) {
        if let Some(whole) = &change.whole {
            self.groups = whole
                .iter()
                .map(|(group, spec)| (group.clone(), spec.clone()))
                .collect();
        }
        for (group, spec) in &change.groups {
            self.groups.insert(group.clone(), spec.clone());
        }
        for group in &change.remove {
            self.groups.remove(group);
        }
        self.suspended = change.suspend.unwrap_or(self.suspended);
        self.shutdown = self.shutdown.max(change.shutdown);
    }
}

/// Decides what to do now about the difference between what is and what is wanted.
///
/// `Plan::wake` does not count the lease's own end, which the controller watches.
#[must_use]
pub fn reconcile(snapshot: &Snapshot, desired: &Desired, config: &Config) -> Plan {
    plan(snapshot, desired, config, true)
}

/// The same; how groups stand is said only of a plan that is settled, unless `whole`.
pub(crate) fn plan(
    snapshot: &Snapshot,
    desired: &Desired,
    config: &Config,
    force_status: bool,
) -> Plan {
    let groups = summarize_groups(snapshot, desired);
    let mut planner = Planner::new(snapshot, desired, config, &groups);
    planner.emit_notices();
    planner.emit_backoff_notices();
    // What is left running is left as it is.
    if desired.shutdown != Some(Shutdown::Leave) {
        // END-2: what has ended may be many, and more with each plan: its clean-up takes turns with all that needs a place.
        let (ended, others) = (&snapshot.index.cleanup, &snapshot.index.write);
        if !snapshot.cleanup_goes_last {
            planner.plan_writes(ended);
        }
        planner.delete_orphans();
        planner.plan_writes(others);
        planner.resolve_claim_conflicts();
        planner.remove_excess();
        planner.clean_up_claims();
        planner.roll_out();
        planner.free_slots_for_probes();
        planner.create_missing();
        if snapshot.cleanup_goes_last {
            planner.plan_writes(ended);
        }
    }
    if force_status || planner.plan.is_settled() {
        planner.compute_status();
    }
    let mut plan = planner.plan;
    let order = |decision: &Decision| action_order(snapshot, decision);
    plan.decisions.sort_by_cached_key(order);
    plan
}

/// A decision in the making: what it looks at, and what it has come to. Its steps stand in the rooms.
struct Planner<'a> {
    snapshot: &'a Snapshot,
    desired: &'a Desired,
    config: &'a Config,
    groups: &'a [GroupSummary<'a>],
    gate: Gate,
    /// GROW-4: how many effects other than creates may still be begun.
    slots: u32,
    /// What each group is short of, and why: in the order of the standings.
    shortfalls: Vec<BTreeMap<Unmet, Unfilled>>,
    delete_budget: shrink::DeleteBudget,
    /// FAIL-1, COST: no more executors are made, for that reason.
    stopped: Option<Unmet>,
    plan: Plan,
}

impl<'a> Planner<'a> {
    fn new(
        snapshot: &'a Snapshot,
        desired: &'a Desired,
        config: &'a Config,
        groups: &'a [GroupSummary<'a>],
    ) -> Self {
        let in_flight = snapshot.limiter.others_in_flight;
        let mut planner = Self {
            snapshot,
            desired,
            config,
            groups,
            gate: Gate::new(snapshot),
            slots: config.growing.max_in_flight.saturating_sub(in_flight),
            shortfalls: groups.iter().map(|_| BTreeMap::new()).collect(),
            delete_budget: shrink::DeleteBudget::default(),
            stopped: snapshot.budget.halted.then_some(Unmet::Halted),
            plan: Plan::default(),
        };
        if let Some(at) = snapshot.spent_out_at(config) {
            if at <= snapshot.now {
                planner.stopped.get_or_insert(Unmet::MaxExecutors);
            } else {
                planner.wake_at(at, WakeReason::Quota);
            }
        }
        if let Some((at, _, reason)) = snapshot.index.deadlines.get_min() {
            planner.wake_at(*at, *reason);
        }
        // That it takes so long is told, whatever is decided.
        let stuck_at = first_after(&snapshot.index.orphan_stuck, snapshot.now);
        planner.wake_at(stuck_at, WakeReason::Relist);
        planner
    }

    /// The plan could differ at that moment.
    fn wake_at(&mut self, at: impl Into<Option<Time>>, reason: WakeReason) {
        if let Some(at) = at.into()
            && self.plan.wake.is_none_or(|(earliest, _)| at < earliest)
        {
            self.plan.wake = Some((at, reason));
        }
    }

    /// How many executors are counted so, over all groups.
    fn sum(&self, counter: fn(&Tally) -> u32) -> u64 {
        let groups = self.groups.iter();
        groups
            .map(|summary| u64::from(counter(&summary.state.tally)))
            .sum()
    }

    /// GROW-2: whether more are pending than the fleet's `max_pending`, as where a queue has let go of many at once.
    fn is_over_pending_cap(&self) -> bool {
        let limit = self.config.growing.max_pending;
        limit.is_some_and(|limit| self.sum(Tally::unqueued_pending) > limit)
    }

    /// GROW-4: whether all effects wait; then the plan differs when they don't any more.
    fn check_paused(&mut self) -> bool {
        let until = self.gate.hold.map(|hold| hold.until);
        self.wake_at(until, WakeReason::Ramp);
        self.gate.hold.is_some()
    }

    /// Decides on an effect that takes a place.
    fn push_action(&mut self, action: Action, rule: Why) {
        self.slots -= 1;
        self.plan.decisions.push(Decision { action, why: rule });
    }

    /// SEE-5: decides on an executor's deletion; what it was to be given in the same plan (SIZE) it needs no more.
    fn delete(
        &mut self,
        id: ExecutorId,
        executor: &Executor,
        revision: Option<Revision>,
        rule: Why,
    ) {
        self.plan.decisions.retain(
            |other| !matches!(&other.action, Action::Resize { executor, .. } if *executor == id),
        );
        let action = Action::Delete {
            executor: id,
            uid: executor.uid().cloned(),
            revision,
        };
        self.push_action(action, rule);
    }

    /// Whether that executor goes by this very plan already.
    fn is_deleted_by_plan(&self, id: ExecutorId) -> bool {
        let mut decisions = self.plan.decisions.iter();
        decisions.any(|decision| matches!(&decision.action, Action::Delete { executor, .. } if *executor == id))
    }
}

/// How a group stands before anything is decided.
struct GroupSummary<'a> {
    group: &'a Group,
    state: &'a GroupState,
    template: u64,
    /// What the engine asked for.
    requested: u64,
    /// What is aimed at now.
    target: u64,
    /// ROLL: executors that are being replaced, each with its replacement once that is made.
    rolls: Vec<(ExecutorId, Option<ExecutorId>)>,
}

impl<'a> GroupSummary<'a> {
    fn new(
        snapshot: &Snapshot,
        desired: &Desired,
        group: &'a Group,
        state: &'a GroupState,
        spec: Option<&GroupWish>,
    ) -> Self {
        let shutting_down = matches!(desired.shutdown, Some(Shutdown::Drain | Shutdown::Delete));
        let requested = spec
            .filter(|_| !shutting_down)
            .map_or(0, |spec| spec.target);
        let requested = requested.min(u64::from(ID_PART_MAX));
        let paused = desired.suspended || state.gang.cooldown_until(snapshot.now).is_some();
        let target = if paused { 0 } else { requested };
        let rolls = match target > 0 && !state.rolls.is_empty() {
            true => active_rolls(snapshot, state),
            false => Vec::new(),
        };
        Self {
            group,
            state,
            template: spec.map_or(0, |spec| spec.template),
            requested,
            target,
            rolls,
        }
    }

    fn counting(&self) -> u64 {
        u64::from(self.state.tally.counting)
    }

    fn shortfall(&self) -> u64 {
        self.surge_target().saturating_sub(self.counting())
    }

    /// How many of those that it is short of can be made only once a pod is gone (GROW-1).
    fn waiting(&self) -> u64 {
        self.shortfall()
            .min(self.state.tally.blocking_replacement.into())
    }

    /// How many of them need not wait for that.
    fn missing(&self) -> u64 {
        self.shortfall() - self.waiting()
    }

    fn excess(&self) -> u64 {
        self.counting().saturating_sub(self.surge_target())
    }

    /// How many are being replaced: their replacements are not there yet, or they are not yet seen to go (ROLL).
    fn rolling(&self) -> u64 {
        self.rolls.len() as u64 + u64::from(self.state.tally.rolling_out)
    }

    /// The target, and one more for each executor that is being replaced: the new one comes first (ROLL).
    fn surge_target(&self) -> u64 {
        self.target.saturating_add(self.rolls.len() as u64)
    }
}

/// What is known of a group that the snapshot has nothing of.
static EMPTY_GROUP: LazyLock<GroupState> = LazyLock::new(GroupState::default);

/// Each group that is wanted, has executors, or had failures, in order of name.
fn summarize_groups<'a>(snapshot: &'a Snapshot, desired: &'a Desired) -> Vec<GroupSummary<'a>> {
    let mut summaries = Vec::with_capacity(snapshot.groups.len());
    let mut wanted = 0;
    for (group, state) in snapshot.groups.iter() {
        let spec = desired.groups.get(group);
        wanted += usize::from(spec.is_some());
        if spec.is_some() || !state.tally.is_empty() || state.failures > 0 {
            summaries.push(GroupSummary::new(snapshot, desired, group, state, spec));
        }
    }
    if wanted < desired.groups.len() {
        for (group, spec) in &desired.groups {
            if !snapshot.groups.contains_key(group) {
                summaries.push(GroupSummary::new(
                    snapshot,
                    desired,
                    group,
                    &EMPTY_GROUP,
                    Some(spec),
                ));
            }
        }
        summaries.sort_by_key(|summary| summary.group);
    }
    summaries
}

/// ROLL: those of the group's replacements that are still under way.
fn active_rolls(snapshot: &Snapshot, state: &GroupState) -> Vec<(ExecutorId, Option<ExecutorId>)> {
    let counts = |id: &ExecutorId| snapshot.executors.get(id).is_some_and(Executor::counts);
    let rolls = state.rolls.iter().filter(|(old, _)| counts(old));
    rolls.map(|(old, new)| (*old, new.filter(counts))).collect()
}

/// Whether effects may begin now, and why not.
struct Gate {
    now: Time,
    /// What is not there that decisions need (LIVE-1).
    closed: Option<Unmet>,
    /// GROW-4: all effects wait until then.
    hold: Option<limiter::Hold>,
}

impl Gate {
    fn new(snapshot: &Snapshot) -> Self {
        let now = snapshot.now;
        let leadership = &snapshot.leadership;
        let closed = match leadership.held_until {
            _ if !snapshot.desired_known => Some(Unmet::NoDesired),
            None if leadership.namespace_missing => Some(Unmet::NamespaceGone),
            None => Some(Unmet::NoLease),
            Some(_) if !leadership.synced => Some(Unmet::NotSynced),
            Some(_) if !leadership.may_act(now) => Some(Unmet::NoLease),
            Some(_) => None,
        };
        Self {
            now,
            closed,
            hold: snapshot.limiter.active_hold(now),
        }
    }

    fn is_open(&self) -> bool {
        self.closed.is_none()
    }

    /// Why nothing may begin, and until when.
    fn blocking_reason(&self) -> Option<(Unmet, Option<Time>)> {
        if let Some(reason) = self.closed {
            return Some((reason, None));
        }
        let hold = self.hold?;
        Some((hold.reason.unmet(), Some(hold.until)))
    }
}

/// The order of effects in a plan: by sort, then by group, then by id.
fn action_order(
    snapshot: &Snapshot,
    decision: &Decision,
) -> (u8, Option<Group>, Option<ExecutorId>) {
    let id = decision.action.executor();
    let executor = id.and_then(|id| snapshot.executors.get(&id));
    let group = executor.map(|executor| &executor.group);
    let (kind, group) = match &decision.action {
        Action::Delete { .. } | Action::DeleteClaim { .. } => (0, group),
        Action::MarkFinished { .. } => (1, group),
        Action::Resize { .. } => (2, group),
        Action::CreateClaim { group, .. } => (3, Some(group)),
        Action::Create { group, .. } => (4, Some(group)),
    };
    (kind, group.cloned(), id)
}
