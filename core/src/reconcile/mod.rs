//! The whole of the decision: (snapshot, desired, config) in, a plan out. Pure, and it cannot fail.
//!
//! What is due on single executors was settled when the snapshot changed; here it is told and sent, and the difference
//! between targets and counts is made up. The rooms: `tell` (notices), `write` (deletes, marks and resizes), `grow`,
//! `claim`, `shrink`, `roll`, `next`, `status`.

mod claim;
mod grow;
mod next;
mod roll;
mod shrink;
mod status;
mod tell;
mod write;
mod zones;

use crate::{
    config::Config,
    input::{DesiredChange, GroupWish, Shutdown},
    output::{Action, Why},
    plan::{Decision, Plan, Unfilled, Unmet, WakeReason},
    snapshot::{
        Snapshot, first_after, governor,
        groups::{GroupFacts, Tally},
        record::Executor,
    },
    words::{ExecutorId, Group, ID_PART_MAX, Revision, Time},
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
                .map(|(group, wish)| (group.clone(), wish.clone()))
                .collect();
        }
        for (group, wish) in &change.groups {
            self.groups.insert(group.clone(), wish.clone());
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
pub(crate) fn plan(snapshot: &Snapshot, desired: &Desired, config: &Config, whole: bool) -> Plan {
    let groups = standings(snapshot, desired);
    let mut planner = Planner::new(snapshot, desired, config, &groups);
    planner.tell_news();
    planner.tell_backoffs();
    // What is left running is left as it is.
    if desired.shutdown != Some(Shutdown::Leave) {
        // END-2: what has ended may be many, and more with each plan: its clean-up takes turns with all that needs a place.
        let (ended, others) = (&snapshot.index.clean, &snapshot.index.write);
        if !snapshot.cleaned {
            planner.write_to(ended);
        }
        planner.delete_orphans();
        planner.write_to(others);
        planner.part_who_share_claims();
        planner.take_excess();
        planner.clear_claims();
        planner.replace_by_newer();
        planner.give_way_to_trials();
        planner.make_what_is_missing();
        if snapshot.cleaned {
            planner.write_to(ended);
        }
    }
    if whole || planner.plan.is_settled() {
        planner.say_how_groups_stand();
    }
    let mut plan = planner.plan;
    let order = |decision: &Decision| place(snapshot, decision);
    plan.decisions.sort_by_cached_key(order);
    plan
}

/// A decision in the making: what it looks at, and what it has come to. Its steps stand in the rooms.
struct Planner<'a> {
    snapshot: &'a Snapshot,
    desired: &'a Desired,
    config: &'a Config,
    groups: &'a [Standing<'a>],
    gate: Gate,
    /// GROW-4: how many effects other than creates may still be begun.
    slots: u32,
    /// What each group is short of, and why: in the order of the standings.
    short: Vec<BTreeMap<Unmet, Unfilled>>,
    budget: shrink::Budget,
    /// FAIL-1, COST: no more executors are made, for that reason.
    stopped: Option<Unmet>,
    plan: Plan,
}

impl<'a> Planner<'a> {
    fn new(
        snapshot: &'a Snapshot,
        desired: &'a Desired,
        config: &'a Config,
        groups: &'a [Standing<'a>],
    ) -> Self {
        let in_flight = snapshot.governor.others_in_flight;
        let mut planner = Self {
            snapshot,
            desired,
            config,
            groups,
            gate: Gate::of(snapshot),
            slots: config.growing.max_in_flight.saturating_sub(in_flight),
            short: groups.iter().map(|_| BTreeMap::new()).collect(),
            budget: shrink::Budget::default(),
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
        if let Some((at, _, why)) = snapshot.index.deadlines.get_min() {
            planner.wake_at(*at, *why);
        }
        // That it takes so long is told, whatever is decided.
        let stuck_at = first_after(&snapshot.index.orphan_stuck, snapshot.now);
        planner.wake_at(stuck_at, WakeReason::Relist);
        planner
    }

    /// The plan could differ at that moment.
    fn wake_at(&mut self, at: impl Into<Option<Time>>, why: WakeReason) {
        if let Some(at) = at.into()
            && self.plan.wake.is_none_or(|(earliest, _)| at < earliest)
        {
            self.plan.wake = Some((at, why));
        }
    }

    /// How many executors are counted so, over all groups.
    fn sum(&self, of: fn(&Tally) -> u32) -> u64 {
        let groups = self.groups.iter();
        groups.map(|it| u64::from(of(&it.facts.tally))).sum()
    }

    /// GROW-2: whether more are pending than the fleet's `max_pending`, as where a queue has let go of many at once.
    fn is_crowded(&self) -> bool {
        let most = self.config.growing.max_pending;
        most.is_some_and(|most| self.sum(Tally::in_the_way) > most)
    }

    /// GROW-4: whether all effects wait; then the plan differs when they don't any more.
    fn is_held(&mut self) -> bool {
        let until = self.gate.held.map(|hold| hold.until);
        self.wake_at(until, WakeReason::Ramp);
        self.gate.held.is_some()
    }

    /// Decides on an effect that takes a place.
    fn decide(&mut self, action: Action, why: Why) {
        self.slots -= 1;
        self.plan.decisions.push(Decision { action, why });
    }

    /// SEE-5: decides on an executor's deletion; what it was to be given in the same plan (SIZE) it needs no more.
    fn delete(
        &mut self,
        id: ExecutorId,
        executor: &Executor,
        revision: Option<Revision>,
        why: Why,
    ) {
        self.plan.decisions.retain(
            |other| !matches!(&other.action, Action::Resize { executor, .. } if *executor == id),
        );
        let action = Action::Delete {
            executor: id,
            uid: executor.uid().cloned(),
            revision,
        };
        self.decide(action, why);
    }

    /// Whether that executor goes by this very plan already.
    fn goes(&self, id: ExecutorId) -> bool {
        let mut decisions = self.plan.decisions.iter();
        decisions.any(|decision| matches!(&decision.action, Action::Delete { executor, .. } if *executor == id))
    }
}

/// How a group stands before anything is decided.
struct Standing<'a> {
    group: &'a Group,
    facts: &'a GroupFacts,
    template: u64,
    /// What the engine asked for.
    wished: u64,
    /// What is aimed at now.
    target: u64,
    /// ROLL: executors that are being replaced, each with its replacement once that is made.
    rolls: Vec<(ExecutorId, Option<ExecutorId>)>,
}

impl<'a> Standing<'a> {
    fn of(
        snapshot: &Snapshot,
        desired: &Desired,
        group: &'a Group,
        facts: &'a GroupFacts,
        wish: Option<&GroupWish>,
    ) -> Self {
        let ends = matches!(desired.shutdown, Some(Shutdown::Drain | Shutdown::Delete));
        let wished = wish.filter(|_| !ends).map_or(0, |wish| wish.target);
        let wished = wished.min(u64::from(ID_PART_MAX));
        let rests = desired.suspended || facts.gang.rests_until(snapshot.now).is_some();
        let target = if rests { 0 } else { wished };
        let rolls = match target > 0 && !facts.rolls.is_empty() {
            true => rolls(snapshot, facts),
            false => Vec::new(),
        };
        Self {
            group,
            facts,
            template: wish.map_or(0, |wish| wish.template),
            wished,
            target,
            rolls,
        }
    }

    fn counting(&self) -> u64 {
        u64::from(self.facts.tally.counting)
    }

    fn short(&self) -> u64 {
        self.aim().saturating_sub(self.counting())
    }

    /// How many of those that it is short of can be made only once a pod is gone (GROW-1).
    fn waiting(&self) -> u64 {
        self.short().min(self.facts.tally.holding.into())
    }

    /// How many of them need not wait for that.
    fn missing(&self) -> u64 {
        self.short() - self.waiting()
    }

    fn excess(&self) -> u64 {
        self.counting().saturating_sub(self.aim())
    }

    /// How many are being replaced: their replacements are not there yet, or they are not yet seen to go (ROLL).
    fn rolling(&self) -> u64 {
        self.rolls.len() as u64 + u64::from(self.facts.tally.parting)
    }

    /// The target, and one more for each executor that is being replaced: the new one comes first (ROLL).
    fn aim(&self) -> u64 {
        self.target.saturating_add(self.rolls.len() as u64)
    }
}

/// What is known of a group that the snapshot has nothing of.
static NOTHING: LazyLock<GroupFacts> = LazyLock::new(GroupFacts::default);

/// Each group that is wanted, has executors, or had failures, in order of name.
fn standings<'a>(snapshot: &'a Snapshot, desired: &'a Desired) -> Vec<Standing<'a>> {
    let mut all = Vec::with_capacity(snapshot.groups.len());
    let mut wanted = 0;
    for (group, facts) in snapshot.groups.iter() {
        let wish = desired.groups.get(group);
        wanted += usize::from(wish.is_some());
        if wish.is_some() || !facts.tally.is_empty() || facts.failures > 0 {
            all.push(Standing::of(snapshot, desired, group, facts, wish));
        }
    }
    if wanted < desired.groups.len() {
        for (group, wish) in &desired.groups {
            if !snapshot.groups.contains_key(group) {
                all.push(Standing::of(snapshot, desired, group, &NOTHING, Some(wish)));
            }
        }
        all.sort_by_key(|standing| standing.group);
    }
    all
}

/// ROLL: those of the group's replacements that are still under way.
fn rolls(snapshot: &Snapshot, facts: &GroupFacts) -> Vec<(ExecutorId, Option<ExecutorId>)> {
    let counts = |id: &ExecutorId| snapshot.executors.get(id).is_some_and(Executor::counts);
    let rolls = facts.rolls.iter().filter(|(old, _)| counts(old));
    rolls.map(|(old, new)| (*old, new.filter(counts))).collect()
}

/// Whether effects may begin now, and why not.
struct Gate {
    now: Time,
    /// What is not there that decisions need (LIVE-1).
    closed: Option<Unmet>,
    /// GROW-4: all effects wait until then.
    held: Option<governor::Hold>,
}

impl Gate {
    fn of(snapshot: &Snapshot) -> Self {
        let now = snapshot.now;
        let leading = &snapshot.leading;
        let closed = match leading.held_until {
            _ if !snapshot.desired_known => Some(Unmet::NoDesired),
            None if leading.nowhere => Some(Unmet::NamespaceGone),
            None => Some(Unmet::NoLease),
            Some(_) if !leading.synced => Some(Unmet::NotSynced),
            Some(_) if !leading.may_act(now) => Some(Unmet::NoLease),
            Some(_) => None,
        };
        Self {
            now,
            closed,
            held: snapshot.governor.held(now),
        }
    }

    fn decides(&self) -> bool {
        self.closed.is_none()
    }

    /// Why nothing may begin, and until when.
    fn why(&self) -> Option<(Unmet, Option<Time>)> {
        if let Some(why) = self.closed {
            return Some((why, None));
        }
        let hold = self.held?;
        Some((hold.why.unmet(), Some(hold.until)))
    }
}

/// The order of effects in a plan: by sort, then by group, then by id.
fn place(snapshot: &Snapshot, decision: &Decision) -> (u8, Option<Group>, Option<ExecutorId>) {
    let id = decision.action.executor();
    let executor = id.and_then(|id| snapshot.executors.get(&id));
    let group = executor.map(|executor| &executor.group);
    let (sort, group) = match &decision.action {
        Action::Delete { .. } | Action::DeleteClaim { .. } => (0, group),
        Action::MarkFinished { .. } => (1, group),
        Action::Resize { .. } => (2, group),
        Action::CreateClaim { group, .. } => (3, Some(group)),
        Action::Create { group, .. } => (4, Some(group)),
    };
    (sort, group.cloned(), id)
}
