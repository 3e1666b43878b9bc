//! Everything known at one moment, as one immutable value: a clone is O(1), a change O(log n).
//!
//! [`Snapshot::apply`] is the only way it changes, from the top down:
//!
//! 1. What comes in is folded in: `seeing`, `listing`, `answers`, `wishes`, `lease`, `issued` and others, one for each side.
//! 2. An executor's `record` is written in `change` alone.
//! 3. What is derived from it follows there: the `index`, the counts of its group, its node, its claims.

mod budget;
mod cause;
mod change;
mod claim_updates;
pub(crate) mod claims;
pub(crate) mod classify;
mod configure;
mod costs;
mod desired;
mod early;
mod extra_resources;
mod failures;
mod fallbacks;
mod findings;
mod gang;
pub(crate) mod groups;
mod index;
mod issued;
mod lease;
pub(crate) mod limiter;
mod list;
mod matching;
mod nodes;
mod observe;
mod orphans;
mod recent;
pub(crate) mod record;
mod records;
mod responses;
mod restart_backoff;
pub(crate) mod startup;
mod tombstones;
mod view;

pub use costs::Spent;
pub(crate) use failures::CheckpointFingerprint;
pub(crate) use index::{MAX_ID, Rank, first_after};
pub(crate) use limiter::retry_delay;

use crate::{
    config::Config,
    input::{Grant, Input, Shutdown, WatchEvent},
    output::Why,
    plan::{Finding, InUse, Plan},
    types::{ActionId, ExecutorId, Group, Name, Revision, Span, Time, Uid},
};
use budget::FailureBudget;
use claims::Claims;
use costs::{IdleState, PastUsage};
use findings::Findings;
use groups::GroupState;
use im::{OrdMap, OrdSet};
use index::{IndexKeys, Indices};
use lease::Leadership;
use limiter::ConcurrencyLimiter;
use nodes::Nodes;
use orphans::OrphanPod;
use recent::RecentEvents;
use record::{EarlyRegistration, Executor, Lifecycle, Tombstone, Write};
use records::Records;
use serde::{Deserialize, Serialize};
use std::ops::{Deref, DerefMut};
use view::{View, ViewSource};

/// So many groups that are gone are known by name: late pods are of the last ones.
const MAX_REMOVED_GROUPS: usize = 10_000;

/// What changes a snapshot.
///
/// The second is never in a flight record: a replay makes it again.
#[derive(Clone, Copy, Debug)]
pub enum Change<'a> {
    /// Something from outside.
    Input(&'a Input),
    /// What a plan just decided and told, now under way.
    Issued {
        /// The plan.
        plan: &'a Plan,
        /// The number of its first decision; the others follow.
        first: ActionId,
    },
}

/// Everything known at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Snapshot {
    pub(crate) fleet: Name,
    pub(crate) now: Time,
    /// The next sequence of this incarnation.
    #[serde(rename = "next")]
    pub(crate) next_sequence: u32,
    /// Incarnations that this controller has been, with the sequence that each would have given out next.
    issued: OrdMap<u32, u32>,
    pub(crate) executors: Records<ExecutorId, Executor>,
    pub(crate) index: Indices,
    pub(crate) groups: Records<Group, GroupState>,
    /// Groups that are forgotten, and that the engine had named: a late pod of theirs is of no unknown group.
    #[serde(default)]
    #[serde(rename = "named")]
    removed_groups: OrdSet<Group>,
    #[serde(rename = "strays")]
    pub(crate) orphans: OrdMap<ExecutorId, OrphanPod>,
    /// Ids that have ended, or were not taken in, and that an older listing or event might still show.
    #[serde(rename = "removed")]
    tombstones: OrdMap<ExecutorId, Tombstone>,
    /// Executors of earlier incarnations that were adopted and have ended: what shows under their names is a ghost.
    #[serde(rename = "spent")]
    ended_adopted: OrdSet<ExecutorId>,
    /// Registered, and neither seen nor issued by this controller.
    pub(crate) early: OrdMap<ExecutorId, EarlyRegistration>,
    /// To be told missing, though nothing else was known of them (END-3).
    pub(crate) missing: OrdSet<ExecutorId>,
    /// To be told that they are not wanted (SHRINK-3).
    pub(crate) refused: OrdSet<ExecutorId>,
    /// Effects under way.
    actions: OrdMap<ActionId, InFlightAction>,
    newest_action: ActionId,
    pub(crate) claims: Claims,
    /// GROW-7.
    #[serde(default)]
    pub(crate) nodes: Nodes,
    /// When an excess took executors (SHRINK-5); oldest first.
    #[serde(rename = "deletes")]
    pub(crate) excess_deletes: RecentEvents,
    pub(crate) findings: Findings,
    #[serde(rename = "told_findings")]
    pub(crate) reported_findings: Findings,
    /// The group that was dealt the last new executor: the next round begins after it (GROW-2).
    #[serde(rename = "dealt")]
    pub(crate) last_allocated_group: Option<Group>,
    /// END-2: the last plan that had too few places for all effects cleaned up what has ended: others come first now.
    #[serde(rename = "cleaned")]
    pub(crate) cleanup_goes_last: bool,
    #[serde(rename = "governor")]
    pub(crate) limiter: ConcurrencyLimiter,
    pub(crate) budget: FailureBudget,
    #[serde(rename = "leading")]
    pub(crate) leadership: Leadership,
    pub(crate) view: View,
    pub(crate) desired_known: bool,
    pub(crate) suspended: bool,
    #[serde(rename = "closing")]
    pub(crate) shutdown: Option<Shutdown>,
    /// COST.
    #[serde(default)]
    #[serde(rename = "rest")]
    pub(crate) idle_state: IdleState,
    #[serde(default)]
    #[serde(rename = "past")]
    past_usage: PastUsage,
}

/// An effect under way.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct InFlightAction {
    executor: ExecutorId,
    /// When it was issued.
    at: Time,
    #[serde(rename = "sort")]
    kind: record::WriteKind,
    /// It is about an orphan pod, not about the executor of that id.
    #[serde(rename = "stray")]
    orphan: bool,
    #[serde(rename = "bound")]
    precondition: Precondition,
}

/// What an effect's precondition is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Precondition {
    /// None: whatever has the name.
    Name,
    Uid,
    Revision,
}

/// A snapshot that takes something in, by these knobs.
struct Reducer<'a> {
    config: &'a Config,
    snapshot: &'a mut Snapshot,
}

impl Deref for Reducer<'_> {
    type Target = Snapshot;

    fn deref(&self) -> &Snapshot {
        self.snapshot
    }
}

impl DerefMut for Reducer<'_> {
    fn deref_mut(&mut self) -> &mut Snapshot {
        self.snapshot
    }
}

/// What is known of one executor, for those who look from outside.
#[derive(Clone, Copy, Debug)]
pub struct ExecutorState<'a> {
    executor: &'a Executor,
}

impl Snapshot {
    /// Nothing known of the fleet of that name.
    #[must_use]
    pub fn new(config: &Config, fleet: Name) -> Self {
        let mut snapshot = Self {
            fleet,
            ..Self::default()
        };
        let limiter = &mut snapshot.limiter;
        limiter.window = limiter.window.min(config.growing.max_in_flight);
        snapshot
    }

    /// Folds one change in. O(log n), but for listings and wishes about whole groups, which are O(n).
    pub fn apply(&mut self, config: &Config, at: Time, change: Change<'_>) {
        let mut reducer = self.reducer(config);
        reducer.advance(at);
        match change {
            Change::Input(input) => reducer.apply_input(input),
            Change::Issued { plan, first } => reducer.apply_issued(plan, first),
        }
        reducer.sync_active_templates();
    }

    fn reducer<'a>(&'a mut self, config: &'a Config) -> Reducer<'a> {
        let snapshot = self;
        Reducer { config, snapshot }
    }

    /// The executors of which that holds, by id.
    fn ids_where(&self, predicate: impl Fn(&Executor) -> bool) -> Vec<ExecutorId> {
        let entries = self.executors.iter();
        let entries = entries.filter(|(_, executor)| predicate(executor));
        entries.map(|(id, _)| *id).collect()
    }

    /// The revision of the last listing that was applied: everything up to it is known (SEE-2).
    #[must_use]
    pub fn listed_to(&self) -> Option<Revision> {
        self.view.complete_to
    }

    /// A listing is asked for now: the server answers with no less than it has shown by now.
    pub(crate) fn on_list_requested(&mut self) {
        self.view.floor = self.view.newest.map(|newest| (self.now, newest));
    }

    /// Whether this controller gave out that id, in whatever incarnation.
    fn was_issued(&self, id: ExecutorId) -> bool {
        match id.incarnation == self.leadership.incarnation {
            true => id.sequence < self.next_sequence,
            false => self.issued.get(&id.incarnation) > Some(&id.sequence),
        }
    }

    /// Whether the fleet never had that executor. Of those that other controllers gave out, nobody here can say so.
    #[must_use]
    pub fn never_issued(&self, id: ExecutorId) -> bool {
        let incarnation = self.leadership.incarnation;
        let is_knowable =
            id.incarnation >= incarnation || self.issued.contains_key(&id.incarnation);
        self.leadership.synced && is_knowable && !self.is_known_id(id)
    }

    /// Whether this controller gave out that id, or has adopted who has it.
    fn is_known_id(&self, id: ExecutorId) -> bool {
        self.was_issued(id) || self.ended_adopted.contains(&id) || self.orphans.contains_key(&id)
    }

    /// LIVE-1: a group that nobody ever wanted has executors; SHRINK-4: one that is gone in all respects is forgotten.
    fn refresh_group(&mut self, group: &Group) {
        let Some(state) = self.groups.get(group) else {
            return;
        };
        let never_declared = || !state.declared && !self.removed_groups.contains(group);
        let unknown = self.desired_known && !state.tally.is_empty() && never_declared();
        // What an earlier incarnation knew of it holds until the engine has spoken, and is for the next one where that is left all.
        if state.is_gone() && self.desired_known && self.shutdown != Some(Shutdown::Leave) {
            self.forget_group(group);
        }
        if unknown || !self.findings.is_empty() {
            let finding = Finding::UnknownGroup(group.clone());
            self.findings.set(finding, unknown);
        }
    }

    /// SHRINK-4: it is gone. What the engine was told of it is taken back first.
    fn forget_group(&mut self, group: &Group) {
        let has_no_failures = |state: &GroupState| state.startup.has_no_failures();
        if !self.groups.get(group).is_some_and(has_no_failures) {
            self.groups.change(group, |state| state.startup.clear());
        }
        let can_remove = |state: &&GroupState| state.is_removable(self.now);
        let Some(state) = self.groups.get(group).filter(can_remove) else {
            return;
        };
        if state.declared {
            self.removed_groups.insert(group.clone());
        }
        // Engines may have a group for each of their jobs.
        if self.removed_groups.len() > MAX_REMOVED_GROUPS
            && let Some(name) = self.removed_groups.get_min().cloned()
        {
            self.removed_groups.remove(&name);
        }
        self.groups.remove(group);
    }

    /// Forgets those that are gone by now.
    fn refresh_groups(&mut self) {
        let groups: Vec<Group> = self.groups.keys().cloned().collect();
        groups.iter().for_each(|group| self.refresh_group(group));
    }

    /// Changes what is known of each group.
    fn change_groups(&mut self, change: impl Fn(&Group, &mut GroupState)) {
        let groups: Vec<Group> = self.groups.keys().cloned().collect();
        for group in groups {
            self.groups.change(&group, |state| change(&group, state));
            self.refresh_group(&group);
        }
    }

    /// The moment of this snapshot.
    #[must_use]
    pub fn now(&self) -> Time {
        self.now
    }

    /// Which life of the controller this is; 0 before it held the lease.
    #[must_use]
    pub fn incarnation(&self) -> u32 {
        self.leadership.incarnation
    }

    /// All executors that are not forgotten, by id.
    pub fn executors(&self) -> impl Iterator<Item = (ExecutorId, ExecutorState<'_>)> {
        self.executors
            .iter()
            .map(|(id, executor)| (*id, ExecutorState { executor }))
    }

    /// That executor; None where it is forgotten, or was never known.
    #[must_use]
    pub fn executor(&self, id: ExecutorId) -> Option<ExecutorState<'_>> {
        let executor = self.executors.get(&id)?;
        Some(ExecutorState { executor })
    }

    /// The executors that are not as they were in `earlier`, or that only one of both has. Costs what has changed, where
    /// this one came of `earlier`.
    pub fn changed_since<'a>(
        &'a self,
        earlier: &'a Snapshot,
    ) -> impl Iterator<Item = ExecutorId> + 'a {
        self.executors.changed_since(&earlier.executors)
    }

    /// LIVE-1: whether decisions may be made: the lease is held, a whole listing was applied since, and the engine has
    /// said what it wants.
    #[must_use]
    pub fn is_acting(&self) -> bool {
        self.leadership.may_act(self.now) && self.desired_known
    }

    /// The nodes that new executors are not made for, since others failed there, by name, and until when (GROW-7).
    pub fn nodes_left_out(&self) -> impl Iterator<Item = (&Name, Time)> {
        self.nodes.excluded(self.now)
    }

    /// The groups whose new executors are made from a fallback now, since those before it find no place (NEXT).
    pub fn fallbacks_in_use(&self) -> impl Iterator<Item = (&Group, InUse)> {
        let groups = self.groups.iter();
        groups.filter_map(|(group, state)| Some((group, state.templates.in_use()?)))
    }

    /// The groups with executors that wait for their turn in a queue, and how many (GROW-6).
    pub fn queued(&self) -> impl Iterator<Item = (&Group, u64)> {
        let queued = |state: &GroupState| u64::from(state.tally.queued);
        let groups = self.groups.iter();
        let groups = groups.map(move |(group, state)| (group, queued(state)));
        groups.filter(|(_, queued)| *queued > 0)
    }

    /// The groups that have let all executors go, since they had too few to be of use, and when each is tried again (GANG).
    pub fn given_back(&self) -> impl Iterator<Item = (&Group, Time)> {
        let groups = self.groups.iter();
        groups.filter_map(|(group, state)| Some((group, state.gang.cooldown_until(self.now)?)))
    }

    /// Until when an effect on that executor, or on a pod of its name, is waited for (SEE-5); None: there is none.
    pub(crate) fn in_flight_until(&self, config: &Config, id: ExecutorId) -> Option<Time> {
        let actions = self
            .actions
            .values()
            .filter(|actions| actions.executor == id);
        actions
            .map(|action| action.at.after(config.ending.stuck_after))
            .max()
            .filter(|until| *until > self.now)
    }

    /// Whether no effect is under way.
    pub(crate) fn has_no_in_flight_actions(&self) -> bool {
        self.actions.is_empty() && self.claims.actions.is_empty()
    }

    /// LIVE-4: when nothing of the fleet is left but what goes without us, by time alone: claims and pods that are being
    /// deleted. None: there is something to wait for.
    pub(crate) fn empties_at(&self, config: &Config) -> Option<Time> {
        let nothing_else = self.orphans.is_empty()
            && self.has_no_in_flight_actions()
            && self.claims.all.values().all(|claim| claim.deleting);
        if !nothing_else {
            return None;
        }
        let mut executors = self.executors.values();
        executors.try_fold(Time::default(), |last, executor| {
            Some(last.max(executor.shutdown_wait_deadline(config)?))
        })
    }

    /// From when on only a new listing tells what became of some executor (END-3, SEE-5).
    pub(crate) fn relist_due_at(&self, config: &Config) -> Option<Time> {
        // SEE-5: only a new listing tells what became of the delete of an orphan, too.
        let stuck = self.index.orphan_stuck.get_min();
        if !self.index.relist.is_empty() || stuck.is_some_and(|(at, _)| *at <= self.now) {
            return Some(self.now);
        }
        let (early, _) = self.index.early.get_min()?;
        Some(early.after(config.ending.missing_tolerance))
    }

    /// Whether all that is derived is what a full scan gives.
    ///
    /// # Errors
    /// Says what differs.
    pub fn check_indices(&self, config: &Config) -> Result<(), String> {
        let mut scan = self.clone();
        scan.index = Indices::default();
        scan.index.early = self
            .early
            .iter()
            .map(|(id, early)| (early.at, *id))
            .collect();
        scan.nodes.clear_running();
        scan.findings = Findings::default();
        let stuck = |finding: &&Finding| matches!(finding, Finding::Stuck(_));
        let others = self.findings.iter().filter(|finding| !stuck(finding));
        scan.findings.extend(others.cloned());
        let claims = &mut scan.claims;
        (claims.free, claims.lost, claims.shared) = Default::default();
        for group in self.groups.keys() {
            let reset =
                |state: &mut GroupState| (state.tally, state.candidates) = Default::default();
            scan.groups.change(group, reset);
        }
        let mut reducer = scan.reducer(config);
        for (id, executor) in self.executors.iter() {
            let keys = reducer.index_keys(*id, executor);
            reducer.update_indices(*id, executor, &IndexKeys::default(), &keys);
        }
        for (id, orphan) in &self.orphans {
            reducer.put_orphan(*id, orphan.clone());
        }
        for name in self.claims.all.keys() {
            reducer.refresh_claim(name);
        }
        // What was used up by now is no matter of what is derived.
        for (group, state) in self.groups.iter() {
            scan.groups.change(group, |copy| copy.used = state.used);
        }
        match scan == *self {
            true => Ok(()),
            false => Err(format!("{self:?}\nbut a scan gives {scan:?}")),
        }
    }
}

impl Reducer<'_> {
    fn apply_input(&mut self, input: &Input) {
        self.view.observe_revision(view::revision_of(input));
        match input {
            Input::Wake | Input::Relist => {}
            Input::Desired(change) => self.apply_desired(change),
            Input::Engine(report) => self.apply_report(report),
            Input::Lease(event) => self.apply_lease_event(event),
            Input::Listed {
                started, outcome, ..
            } => {
                if let Ok(listing) = outcome {
                    self.limiter.on_reachable();
                    self.apply_list(*started, listing);
                }
            }
            Input::Watched { event, .. } => match event {
                WatchEvent::Seen(view) => {
                    let ownership = classify::ownership(&self.fleet, view);
                    self.observe_pod(ownership, view, ViewSource::Event);
                }
                WatchEvent::Left(view) => self.on_pod_left_watch(view),
                WatchEvent::Undecodable(name) => {
                    self.findings.raise(Finding::Undecodable(name.clone()));
                }
                WatchEvent::Bookmark(_) | WatchEvent::Ended(_) => {}
            },
            Input::Answered { action, outcome } => self.apply_response(*action, outcome),
        }
    }

    /// Lets time pass: what falls due by it is folded in. Time never goes back.
    fn advance(&mut self, at: Time) {
        let (before, at) = (self.now, at.max(self.now));
        self.advance_executors(at);
        self.leadership.advance(at);
        self.raise_stuck_orphans(before);
        let window = self.config.failing.failure_window;
        while let Some(group) = self.budget.expire_one(at, window) {
            self.uncount_failure(&group);
            self.refresh_group(&group);
        }
        if at > before {
            self.advance_gangs(before);
        }
    }

    /// SEE-5, END-1: whether it is a finding how long that executor takes.
    fn is_executor_stuck(&self, id: ExecutorId) -> bool {
        let executor = self.executors.get(&id);
        executor.is_some_and(|executor| self.index_keys(id, executor).stuck)
    }

    /// An executor that is told lost, and whose pod is gone, is forgotten.
    fn forget(&mut self, id: ExecutorId) {
        if self.executors.contains_key(&id) && !self.was_issued(id) {
            self.ended_adopted.insert(id);
        }
        self.drop_executor(id);
    }
}

impl ExecutorState<'_> {
    /// Its group.
    #[must_use]
    pub fn group(&self) -> &Group {
        &self.executor.group
    }

    /// Its class; None where its pod is gone.
    #[must_use]
    pub fn class(&self) -> Option<crate::plan::Class> {
        self.executor.class()
    }

    /// The UID of its pod, by its create's answer or its first sight (SEE-3).
    #[must_use]
    pub fn uid(&self) -> Option<&Uid> {
        self.executor.uid()
    }

    /// How long its pod is there at that moment, by the server's clock where an earlier incarnation made it. None: it is not made
    /// yet, or gone.
    #[must_use]
    pub fn age(&self, now: Time) -> Option<Span> {
        Some(self.executor.created_at()?.age(now))
    }

    /// Whether it counts towards its group's target (GROW-1).
    #[must_use]
    pub fn counts(&self) -> bool {
        self.executor.counts()
    }

    /// Whether it has registered with the engine.
    #[must_use]
    pub fn is_registered(&self) -> bool {
        self.executor.is_registered()
    }

    /// Whether the engine has said that it has nothing to do, and nothing else since.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        matches!(
            self.executor.engine,
            record::EngineState::Registered { idle: Some(_), .. }
        )
    }

    /// The rule by which it is let go or deleted; None where it is not, or has ended.
    #[must_use]
    pub fn leaves_by(&self) -> Option<Why> {
        match &self.executor.lifecycle {
            Lifecycle::Draining { rule: why, .. }
            | Lifecycle::MarkedForDeletion { rule: why, .. } => Some(*why),
            Lifecycle::Wanted | Lifecycle::Ended { .. } => None,
        }
    }

    /// Whether it has ended (END-1).
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.executor.has_ended()
    }

    /// What it was made with beyond what its template says (MORE); of one that an earlier incarnation made, that is not known.
    #[must_use]
    pub fn grant(&self) -> Grant {
        self.executor.grant()
    }

    /// The memory limit of its main container as its pod shows it, in bytes. None: it has none, or neither SIZE nor MORE looks at
    /// it in its group.
    #[must_use]
    pub fn memory(&self) -> Option<u64> {
        Some(self.executor.extra.as_deref()?.memory?.limit)
    }

    /// Whether a write of ours on it is open (SEE-5).
    #[must_use]
    pub fn has_open_write(&self) -> bool {
        !matches!(self.executor.write, Write::None)
    }
}
