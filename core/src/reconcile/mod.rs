//! The reconciler: a pure, infallible function from the snapshot, desired state and config to a
//! plan.
//!
//! The snapshot has already determined what is due for individual executors. The reconciler turns
//! that into notices and actions, and closes the gap between each group's target and its count.
//! [`Planner::run`] lists the steps. The [`rules`](crate::rules) implement them, except for those that all
//! rules share: `notify` (notices), `write` (deletes, labels and resizes) and `status`.

pub(crate) mod agenda;
mod notify;
mod status;
mod write;

use self::agenda::{Agenda, Visit};
use crate::{
    config::Config,
    input::{DesiredChange, DesiredGroup, Shutdown},
    output::{Action, Why},
    plan::{Decision, Plan, Reason, WakeReason},
    rules::{
        grow::limiter,
        roll::index::RollIndex,
        service::{plan::Rollout, policy::Policy},
        shrink::plan::DeleteBudget,
    },
    snapshot::{Executor, GroupLookup, GroupState, Snapshot, Tally, first_after},
    types::{ExecutorId, Group, ID_PART_MAX, Revision, Time},
};
use im::OrdMap;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::LazyLock};

/// The engine's desired state. Requests for individual executors (release, kill) are stored in the
/// snapshot instead.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Desired {
    /// The spec of each group. A group that is absent has a target of 0.
    pub groups: OrdMap<Group, DesiredGroup>,
    /// Whether the fleet is suspended, which sets all targets to 0 temporarily (SHRINK-4).
    pub suspended: bool,
    /// The shutdown mode, if a shutdown was requested (LIVE-4).
    pub shutdown: Option<Shutdown>,
}

impl Desired {
    /// Returns a desired state with these groups and targets. Each group has the template hash 0.
    #[must_use]
    pub fn from_targets<G: Into<Group>>(targets: impl IntoIterator<Item = (G, u64)>) -> Self {
        let spec = |target| DesiredGroup {
            target,
            maximum: None,
            template: 0,
        };
        let groups = targets.into_iter();
        Self {
            groups: groups
                .map(|(group, target)| -> (Group, _) { (group.into(), spec(target)) })
                .collect(),
            ..Self::default()
        }
    }

    /// Returns the change that gives this complete state to a controller or a snapshot.
    #[must_use]
    pub fn to_change(&self) -> DesiredChange {
        DesiredChange {
            whole: Some(self.groups.clone().into_iter().collect()),
            suspend: Some(self.suspended),
            shutdown: self.shutdown,
            ..DesiredChange::default()
        }
    }

    /// Applies a change to the desired state.
    pub fn apply(&mut self, change: &DesiredChange) {
        if let Some(whole) = &change.whole {
            self.groups = whole.clone().into_iter().collect();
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

/// Computes the actions and notices that move the fleet from its observed state toward the desired
/// state. See the [crate documentation](crate) for an example.
///
/// # Preconditions
/// The plan has no actions unless the snapshot [is acting](Snapshot::is_acting) (LIVE-1).
/// [`Snapshot::from_pods`] returns such a snapshot. One from [`Snapshot::new`] must first
/// [observe](Snapshot::observe) these inputs, and the status names the first that is missing:
///
/// | input | reason while it is missing |
/// | --- | --- |
/// | `Desired`, with [all groups](Desired::to_change) | `NoDesired` |
/// | `Lease`, with `Held` | `NoLease` |
/// | `Listed`, started after the lease was acquired | `NotSynced` |
///
/// The snapshot must also observe every later change of `desired`, because it records which
/// executors such a change releases.
///
/// The function changes nothing, so it returns the same plan until that plan is
/// [applied](crate::Change::Issued) to the snapshot. A [`Controller`](crate::Controller) takes care
/// of all this.
///
/// `Plan::wake` does not include the lease's expiry, which the controller tracks separately.
#[must_use]
pub fn reconcile(snapshot: &Snapshot, desired: &Desired, config: &Config) -> Plan {
    let snapshot = &*snapshot.indexed(config);
    let groups = all_groups(snapshot, desired);
    let summaries = summarize_groups(snapshot, desired, config, &groups);
    let mut planner = Planner::new(snapshot, desired, config).run(&groups, &summaries);
    planner.compute_status();
    planner.plan
}

/// A plan for the groups that an [`Agenda`] has selected.
pub(crate) struct PartialPlan {
    /// The plan, which has a status only if it is settled or the last one.
    pub plan: Plan,
    /// The groups that the plan's status covers, or `None` for all.
    pub visited: Option<BTreeSet<Group>>,
}

/// Like [`reconcile`], but visits only the groups that `agenda` selects or that have changed. A
/// settled plan updates the agenda. The `last` plan of an input always has a status.
pub(crate) fn plan(
    snapshot: &Snapshot,
    desired: &Desired,
    config: &Config,
    agenda: &mut Agenda,
    last: bool,
) -> PartialPlan {
    let changed = snapshot.lookup.unplanned.as_ref().filter(|_| !last);
    let new_planner = || Planner::new(snapshot, desired, config);
    let selected = changed.and_then(|changed| agenda.select(&new_planner(), changed));
    let all = selected.is_none();
    let mut groups = selected.unwrap_or_else(|| all_groups(snapshot, desired));
    loop {
        let summaries = summarize_groups(snapshot, desired, config, &groups);
        let mut planner = new_planner().run(&groups, &summaries);
        let is_settled = planner.plan.is_settled();
        if is_settled && !all {
            let outdated = agenda.outdated_by(&planner);
            let missed = Vec::from_iter(outdated.filter(|it| !groups.contains(*it)).cloned());
            if !missed.is_empty() {
                groups.extend(missed);
                continue;
            }
        }
        if is_settled || last {
            planner.compute_status();
        }
        if is_settled {
            agenda.record(&planner, &groups, all);
            if let Some((at, reason)) = agenda.next_wake() {
                planner.wake_at(at, reason);
            }
        } else if last {
            *agenda = Agenda::default();
        }
        return PartialPlan {
            plan: planner.plan,
            visited: (!all).then_some(groups),
        };
    }
}

/// The inputs and intermediate results of one reconcile pass. Its methods are the steps.
pub(crate) struct Planner<'a> {
    pub snapshot: &'a Snapshot,
    pub desired: &'a Desired,
    pub config: &'a Config,
    /// The groups that this plan visits, ordered by name.
    pub groups: &'a [GroupSummary<'a>],
    pub gate: Gate,
    /// GROW-4: number of writes other than pod creates that may still be started.
    pub slots: u32,
    /// Each group's shortfall by reason, indexed like `groups`.
    shortfalls: Vec<status::Shortfalls>,
    /// What the steps have found out about each group, indexed like `groups`.
    pub visits: Vec<Visit>,
    /// The index of the group that a step is working on.
    current: Option<usize>,
    /// Whether the fleet's `max_pending`, its `max_executors` and its IDs are used up.
    pub exhausted: [bool; 3],
    pub delete_budget: DeleteBudget,
    /// FAIL-1, COST: the reason why the fleet creates no more executors, if any.
    pub stopped: Option<Reason>,
    pub plan: Plan,
}

impl<'a> Planner<'a> {
    fn new(snapshot: &'a Snapshot, desired: &'a Desired, config: &'a Config) -> Self {
        let window = snapshot.limiter.limit(config.growing.max_in_flight);
        let in_flight = snapshot.limiter.others_in_flight;
        let mut planner = Self {
            snapshot,
            desired,
            config,
            groups: &[],
            gate: Gate::new(snapshot),
            slots: window.saturating_sub(in_flight),
            shortfalls: Vec::new(),
            visits: Vec::new(),
            current: None,
            exhausted: [false; 3],
            delete_budget: DeleteBudget::default(),
            stopped: (snapshot.budget.forbids_creates(config)).then_some(Reason::Halted),
            plan: Plan::default(),
        };
        if let Some((at, limit)) = snapshot.next_cost_limit(config) {
            if at <= snapshot.now {
                planner.stopped.get_or_insert(limit);
            } else {
                planner.wake_at(at, WakeReason::Quota);
            }
        }
        if snapshot.budget.halted && config.halt_can_expire() {
            let expiry = snapshot.budget.next_expiry(config.failing.failure_window);
            planner.wake_at(expiry, WakeReason::Probe);
        }
        if snapshot.budget.halted && config.probes_while_halted() {
            let works_at = snapshot.track_record.next_candidate_at();
            planner.wake_at(works_at, WakeReason::Probe);
        }
        if let Some((at, _, reason)) = snapshot.index.deadlines.get_min() {
            planner.wake_at(*at, *reason);
        }
        // Wake up to report a stuck orphan, regardless of what the plan decides.
        let stuck_at = first_after(&snapshot.index.orphan_stuck, snapshot.now);
        planner.wake_at(stuck_at, WakeReason::Relist);
        planner
    }

    /// Runs the steps for `groups`. Those that are gone have no summary.
    fn run(mut self, groups: &BTreeSet<Group>, summaries: &'a [GroupSummary<'a>]) -> Self {
        let snapshot = self.snapshot;
        self.groups = summaries;
        self.shortfalls = vec![status::Shortfalls::default(); summaries.len()];
        self.visits = vec![Visit::default(); summaries.len()];
        self.emit_notices();
        self.emit_backoff_notices(groups);
        // `shutdown: leave` hands the executors over unchanged, so no actions are planned.
        if self.desired.shutdown != Some(Shutdown::Leave) {
            // END-2: cleanup alternates with the other writes for the write window. Otherwise a
            // steady stream of ended executors could starve them.
            let (ended, others) = (&snapshot.index.cleanup, &snapshot.index.write);
            if !snapshot.cleanup_goes_last {
                self.plan_writes(ended);
            }
            self.delete_orphans();
            self.plan_writes(others);
            self.resolve_claim_conflicts();
            self.remove_excess();
            self.leave();
            self.clean_up_claims();
            self.roll_out();
            self.free_slots_for_probes();
            self.create_missing();
            if snapshot.cleanup_goes_last {
                self.plan_writes(ended);
            }
        }
        let order = |decision: &Decision| action_order(snapshot, decision);
        self.plan.decisions.sort_by_cached_key(order);
        self
    }

    /// Attributes the following wake-ups to a group. Every step that loops over the groups calls
    /// this, because later plans skip a group until one of its own wake-ups is due.
    pub fn enter(&mut self, summary: &GroupSummary<'_>) {
        self.current = Some(summary.index);
    }

    /// Attributes the following wake-ups to the fleet.
    pub fn leave(&mut self) {
        self.current = None;
    }

    /// Requests a wake-up at `at`, when the plan could change. The earliest request wins. Reasons
    /// break ties, because the order of the requests depends on which groups the agenda skips.
    pub fn wake_at(&mut self, at: impl Into<Option<Time>>, reason: WakeReason) {
        let Some(at) = at.into() else {
            return;
        };
        let own = self.current.map(|index| &mut self.visits[index].wake);
        for wake in own.into_iter().chain([&mut self.plan.wake]) {
            if wake.is_none_or(|earliest| (at, reason) < earliest) {
                *wake = Some((at, reason));
            }
        }
    }

    /// Returns the sum of one counter over all groups.
    pub fn sum(&self, counter: fn(&Tally) -> u32) -> u64 {
        self.snapshot.sum(counter)
    }

    /// GROW-4: returns whether all writes are paused. If so, also requests a wake-up for the end of
    /// the pause.
    pub(crate) fn check_paused(&mut self) -> bool {
        let until = self.gate.hold.map(|hold| hold.until);
        self.wake_at(until, WakeReason::Ramp);
        self.gate.hold.is_some()
    }

    /// Adds an action to the plan. It takes one of the concurrency slots for writes other than pod
    /// creates, which have their own limit (GROW-4).
    pub(crate) fn push_action(&mut self, action: Action, rule: Why) {
        self.slots -= 1;
        self.plan.decisions.push(Decision { action, why: rule });
    }

    /// SEE-5: plans the deletion of an executor, and drops any resize (SIZE) that this plan has for
    /// it.
    pub fn delete(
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

    /// Returns whether this plan already deletes the executor.
    pub(crate) fn is_deleted_by_plan(&self, id: ExecutorId) -> bool {
        self.plan.deleted().any(|(deleted, _)| deleted == id)
    }

    /// Records that a group is short of `executors` for `reason`. `until` is when that reason
    /// expires, if known.
    pub(crate) fn record_shortfall(
        &mut self,
        index: usize,
        reason: Reason,
        executors: u64,
        until: Option<Time>,
    ) {
        // FAIL-1: a fleet that probes while it is halted reports the halt.
        let is_halted = self.snapshot.budget.halted && self.config.probes_while_halted();
        let (reason, until) = match reason {
            Reason::BackingOff if is_halted => (Reason::Halted, None),
            _ => (reason, until),
        };
        if executors > 0 {
            self.shortfalls[index].add(reason, executors, until);
        }
    }

    /// Returns whether the time `at` has come. If it lies ahead, requests a wake-up for it.
    pub(crate) fn check_due(&mut self, at: Option<Time>, reason: WakeReason) -> bool {
        self.wake_at(at.filter(|at| *at > self.gate.now), reason);
        at.is_some_and(|at| at <= self.gate.now)
    }
}

/// A group's state and targets at the start of a reconcile pass.
pub(crate) struct GroupSummary<'a> {
    pub group: &'a Group,
    /// The group's index in [`Planner::groups`].
    pub index: usize,
    pub state: &'a GroupState,
    pub lookup: &'a GroupLookup,
    pub template: u64,
    /// The target that the engine requested, or 0 during a shutdown that removes executors.
    pub requested: u64,
    /// The effective target, which is 0 while the fleet is suspended or the group is in a gang
    /// cooldown.
    pub target: u64,
    /// ROLL: the replacements in progress, of which there are none while the target is 0.
    pub rolls: &'a RollIndex,
    /// SERVICE: the rollout to the current template, which replaces `rolls` in a service.
    pub rollout: Option<Rollout>,
    pub policy: Policy<'a>,
    /// GROW-8: the number of executors that are not created while others wait at a scheduling gate.
    /// The other rules treat the group as if its target were that much lower.
    pub withheld: u64,
}

impl<'a> GroupSummary<'a> {
    /// Returns `None` unless the group is desired, has executors, or has recent failures.
    pub fn new(
        snapshot: &'a Snapshot,
        desired: &Desired,
        config: &'a Config,
        group: &'a Group,
    ) -> Option<Self> {
        let spec = desired.groups.get(group);
        let state = snapshot.groups.get(group).unwrap_or(&EMPTY_GROUP);
        if spec.is_none() && state.tally.is_empty() && state.failures == 0 {
            return None;
        }
        let lookup = snapshot.lookup.groups.get(group).unwrap_or(&EMPTY_LOOKUP);
        let shutting_down = matches!(desired.shutdown, Some(Shutdown::Drain | Shutdown::Delete));
        let requested = spec
            .filter(|_| !shutting_down)
            .map_or(0, |spec| spec.target);
        let requested = requested.min(u64::from(ID_PART_MAX));
        let paused = desired.suspended || state.gang.cooldown_until(snapshot.now).is_some();
        let target = if paused { 0 } else { requested };
        let rolls = match target > 0 {
            true => &lookup.rolls,
            false => &EMPTY_LOOKUP.rolls,
        };
        let template = spec.map_or(0, |spec| spec.template);
        let policy = config.policy(group);
        let mut summary = Self {
            group,
            index: 0,
            state,
            lookup,
            template,
            rollout: Rollout::of(policy, state, target, template),
            policy,
            requested,
            target,
            rolls,
            withheld: 0,
        };
        let room = (state.gate_window).room(&state.tally, config.group(group), snapshot.now);
        // SERVICE: a rollout has its own limits, and may need new pods to remove the waiting ones.
        if let Some(room) = room.filter(|_| summary.rollout.is_none()) {
            let replacements = rolls.unassigned.len() as u64 + state.reserved_slots;
            summary.withheld = summary.shortfall().saturating_sub(room + replacements);
        }
        Some(summary)
    }

    pub fn counting(&self) -> u64 {
        u64::from(self.state.tally.counting)
    }

    pub fn shortfall(&self) -> u64 {
        if let Some(rollout) = &self.rollout {
            return rollout.outdated_missing + rollout.updated_missing;
        }
        let wanted = self.surge_target().min(self.policy.ceiling(self.target));
        wanted.saturating_sub(self.counting() + self.withheld)
    }

    /// Returns the part of the shortfall that can be created only after a leaving pod is gone
    /// (GROW-1).
    pub fn waiting(&self) -> u64 {
        self.shortfall()
            .min(self.state.tally.blocking_replacement.into())
    }

    /// Returns the part of the shortfall that does not have to wait for a leaving pod.
    pub fn missing(&self) -> u64 {
        self.shortfall() - self.waiting()
    }

    pub fn excess(&self) -> u64 {
        match &self.rollout {
            Some(rollout) => rollout.outdated_excess + rollout.updated_excess,
            None => self.counting().saturating_sub(self.surge_target()),
        }
    }

    /// Returns the number of executors that are being replaced: those waiting for a replacement,
    /// and those released but not yet seen terminating (ROLL).
    pub fn rolling(&self) -> u64 {
        let surge = self
            .rollout
            .map_or(self.rolls.len() as u64, |rollout| rollout.surge);
        surge + u64::from(self.state.tally.rolling_out + self.state.tally.displaced)
    }

    /// Returns the target plus one for each executor that is being replaced, because the
    /// replacement is created first (ROLL, MOVE).
    pub(crate) fn surge_target(&self) -> u64 {
        let displaced = u64::from(self.state.tally.displaced);
        self.target
            .saturating_add(self.rolls.len() as u64 + displaced)
    }
}

/// The state of a group that is not in the snapshot yet.
static EMPTY_GROUP: LazyLock<GroupState> = LazyLock::new(GroupState::default);
static EMPTY_LOOKUP: LazyLock<GroupLookup> = LazyLock::new(GroupLookup::default);

fn all_groups(snapshot: &Snapshot, desired: &Desired) -> BTreeSet<Group> {
    let groups = snapshot.groups.keys().chain(desired.groups.keys());
    groups.cloned().collect()
}

/// Returns the summaries of those groups that have one, ordered by name.
fn summarize_groups<'a>(
    snapshot: &'a Snapshot,
    desired: &'a Desired,
    config: &'a Config,
    groups: &'a BTreeSet<Group>,
) -> Vec<GroupSummary<'a>> {
    let summarize = |group| GroupSummary::new(snapshot, desired, config, group);
    let summaries = groups.iter().filter_map(summarize).enumerate();
    (summaries.map(|(index, summary)| GroupSummary { index, ..summary })).collect()
}

/// Whether actions may be issued now, and if not, why.
pub(crate) struct Gate {
    pub now: Time,
    /// The missing prerequisite for making decisions, if any (LIVE-1).
    pub closed: Option<Reason>,
    /// GROW-4: the active pause of all writes, if any.
    pub hold: Option<limiter::Hold>,
}

impl Gate {
    pub fn new(snapshot: &Snapshot) -> Self {
        let now = snapshot.now;
        let leadership = &snapshot.leadership;
        let closed = match leadership.held_until {
            _ if !snapshot.desired_known => Some(Reason::NoDesired),
            None if leadership.namespace_missing => Some(Reason::NamespaceGone),
            None => Some(Reason::NoLease),
            Some(_) if !leadership.synced => Some(Reason::NotSynced),
            Some(_) if !leadership.may_act(now) => Some(Reason::NoLease),
            Some(_) => None,
        };
        Self {
            now,
            closed,
            hold: snapshot.limiter.active_hold(now),
        }
    }

    pub fn is_open(&self) -> bool {
        self.closed.is_none()
    }

    /// Returns why no action may be issued and until when, or `None` if actions are allowed.
    pub fn blocking_reason(&self) -> Option<(Reason, Option<Time>)> {
        if let Some(reason) = self.closed {
            return Some((reason, None));
        }
        let hold = self.hold?;
        Some((hold.reason.reason(), Some(hold.until)))
    }
}

impl Plan {
    /// Returns the executors that the plan deletes, each with the rule that caused it.
    pub(crate) fn deleted(&self) -> impl Iterator<Item = (ExecutorId, Why)> {
        self.decisions.iter().filter_map(|it| match it.action {
            Action::Delete { executor, .. } => Some((executor, it.why)),
            _ => None,
        })
    }
}

/// Returns the sort key for the actions in a plan: by kind, then group, then executor ID.
fn action_order(
    snapshot: &Snapshot,
    decision: &Decision,
) -> (u8, Option<Group>, Option<ExecutorId>) {
    let id = decision.action.executor();
    let group = id.and_then(|id| snapshot.group_of(id));
    let (kind, group) = match &decision.action {
        Action::Delete { .. } | Action::DeleteClaim { .. } => (0, group),
        Action::MarkFinished { .. } => (1, group),
        Action::Resize { .. } => (2, group),
        Action::CreateClaim { group, .. } => (3, Some(group)),
        Action::Create { group, .. } => (4, Some(group)),
    };
    (kind, group.cloned(), id)
}
