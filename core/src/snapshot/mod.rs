//! The controller's knowledge of the fleet at one point in time, as a persistent value: cloning is
//! O(1) and an update is O(log n).
//!
//! All updates go through [`Snapshot::apply`], in three layers:
//!
//! 1. The [`rules`](crate::rules) react to each input and to each issued plan.
//! 2. Only the `change` module writes an executor's `record`.
//! 3. `change` also updates the derived state: the `index`, and the counts for the executor's
//!    group, node and claims. The `lookup` follows at the end of the update.

mod change;
mod findings;
mod groups;
mod index;
mod lookup;
mod recent;
mod record;
mod records;
mod stored;

pub(crate) use self::{
    findings::*, groups::*, index::*, lookup::*, recent::*, record::*, records::*,
};

use self::stored::StoredExecutors;
use crate::{
    config::Config,
    input::{Checkpoint, Grant, LeaseResult, Shutdown},
    observed::{Input, Listing, PodView, Report, WatchEvent, WorkerView},
    output::Why,
    plan::{Finding, InUse, Plan, RefusedMemory},
    reconcile::Desired,
    rules::{
        claim::Claims,
        cost::{PastUsage, idle::IdleState},
        end::early::EarlyRegistration,
        fail::{budget::FailureBudget, track_record::TrackRecord},
        grow::{limiter::ConcurrencyLimiter, nodes::Nodes},
        live::Leadership,
        live::orders::Orders,
        see::{
            View, ViewSource, classify, matching::Tombstone, orphans::OrphanPod,
            responses::InFlightAction, revision_of,
        },
        shrink::tasks::TaskReports,
    },
    types::{ActionId, ExecutorId, Group, Name, RequestId, Revision, Span, Time, Uid},
};
use im::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    num::NonZeroU64,
    ops::{Deref, DerefMut},
};

/// Maximum number of removed groups whose names are remembered, so that their late pods are not
/// reported as an unknown group.
const MAX_REMOVED_GROUPS: usize = 10_000;

/// An update to a [`Snapshot`].
///
/// Flight records contain only inputs, because a replay recomputes every [`Change::Issued`].
#[derive(Clone, Copy, Debug)]
pub enum Change<'a> {
    /// An external input.
    Input(&'a crate::observed::Input),
    /// A plan whose actions and notices have just been issued.
    Issued {
        /// The plan that was issued.
        plan: &'a Plan,
        /// The action ID of the plan's first decision. The other decisions are numbered
        /// consecutively.
        first: ActionId,
    },
}

/// Everything the controller knows about the fleet at one point in time.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "FleetState", into = "FleetState")]
pub struct Snapshot {
    pub(crate) executors: Records<ExecutorId, Executor>,
    pub(crate) state: FleetState,
    pub(crate) lookup: Lookup,
}

/// All of a [`Snapshot`] except the executor records. Code that modifies an executor borrows this
/// part next to the executor, and so cannot look up executors.
///
/// The type is `pub` only because `Snapshot` dereferences to it. The crate does not export it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Snapshot")]
pub struct FleetState {
    pub(crate) fleet: Name,
    pub(crate) now: Time,
    /// The sequence number for the next executor that this incarnation creates.
    #[serde(rename = "next")]
    pub(crate) next_sequence: u32,
    /// Maps each earlier incarnation of this controller to its first unused sequence number.
    pub(crate) issued: OrdMap<u32, u32>,
    #[serde(rename = "executors")]
    stored_executors: StoredExecutors,
    pub(crate) index: Indices,
    pub(crate) groups: GroupRecords,
    /// Removed groups that the engine once declared. A late pod of such a group is not reported as
    /// an unknown group.
    #[serde(default, rename = "named")]
    removed_groups: OrdSet<Group>,
    #[serde(rename = "strays")]
    pub(crate) orphans: OrdMap<ExecutorId, OrphanPod>,
    /// IDs whose executor has ended or whose pod was not adopted, and that a stale list or watch
    /// event might still contain.
    #[serde(rename = "removed")]
    pub(crate) tombstones: OrdMap<ExecutorId, Tombstone>,
    /// Executors adopted from earlier incarnations that have since ended. A pod that appears under
    /// one of their names is a ghost.
    #[serde(rename = "spent")]
    pub(crate) ended_adopted: OrdSet<ExecutorId>,
    /// Pods of a service that have lost the fleet's label (SERVICE).
    #[serde(default, skip_serializing_if = "OrdSet::is_empty")]
    pub(crate) detached: OrdSet<Uid>,
    /// Executors that have registered, but that this controller has neither created nor observed.
    pub(crate) early: OrdMap<ExecutorId, EarlyRegistration>,
    /// Executors to report as lost with cause `missing`. Only their registration was known (END-3).
    pub(crate) missing: OrdSet<ExecutorId>,
    /// Executors whose registration was refused, and for which the notice is still to be sent
    /// (SHRINK-3).
    pub(crate) refused: OrdSet<ExecutorId>,
    /// Actions on pods that are awaiting a response.
    pub(crate) actions: OrdMap<ActionId, InFlightAction>,
    pub(crate) newest_action: ActionId,
    pub(crate) claims: Claims,
    /// Per-node failure history and node exclusions (GROW-7).
    #[serde(default)]
    pub(crate) nodes: Nodes,
    /// Times at which excess executors were removed, oldest first, for the delete rate limit
    /// (SHRINK-5).
    #[serde(rename = "deletes")]
    pub(crate) excess_deletes: RecentEvents,
    pub(crate) findings: Findings,
    #[serde(rename = "told_findings")]
    pub(crate) reported_findings: Findings,
    /// The group that was allocated the most recent new executor. The next round-robin pass starts
    /// after it (GROW-2).
    #[serde(rename = "dealt")]
    pub(crate) last_allocated_group: Option<Group>,
    /// END-2: whether the last plan filled the write window and used some of it to clean up ended
    /// executors. If so, other writes go first in the next plan.
    #[serde(rename = "cleaned")]
    pub(crate) cleanup_goes_last: bool,
    #[serde(rename = "governor")]
    pub(crate) limiter: ConcurrencyLimiter,
    pub(crate) budget: FailureBudget,
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub(crate) track_record: TrackRecord,
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub(crate) task_reports: TaskReports,
    #[serde(rename = "leading")]
    pub(crate) leadership: Leadership,
    pub(crate) view: View,
    pub(crate) desired_known: bool,
    pub(crate) suspended: bool,
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub(crate) orders: Orders,
    #[serde(rename = "closing")]
    pub(crate) shutdown: Option<Shutdown>,
    /// Idle tracking for `max_idle` (COST).
    #[serde(default, rename = "rest")]
    pub(crate) idle_state: IdleState,
    #[serde(default, rename = "past")]
    pub(crate) past_usage: PastUsage,
}

#[doc(hidden)]
impl Deref for Snapshot {
    type Target = FleetState;

    fn deref(&self) -> &FleetState {
        &self.state
    }
}

#[doc(hidden)]
impl DerefMut for Snapshot {
    fn deref_mut(&mut self) -> &mut FleetState {
        &mut self.state
    }
}

/// Applies updates to a snapshot under a given config. Dereferences to the snapshot.
///
/// While an executor is borrowed, `S` is only the [`FleetState`]. Methods that work in both cases
/// are implemented for any [`Scope`].
pub(crate) struct Reducer<'a, S = Snapshot> {
    pub config: &'a Config,
    pub snapshot: &'a mut S,
}

/// The part of a snapshot that a [`Reducer`] can access: all of it, or only its [`FleetState`].
pub(crate) trait Scope: DerefMut<Target = FleetState> {}

impl Scope for Snapshot {}

impl Scope for &mut FleetState {}

impl<S> Deref for Reducer<'_, S> {
    type Target = S;

    fn deref(&self) -> &S {
        self.snapshot
    }
}

impl<S> DerefMut for Reducer<'_, S> {
    fn deref_mut(&mut self) -> &mut S {
        self.snapshot
    }
}

/// A read-only view of one executor in a [`Snapshot`].
#[derive(Clone, Copy, Debug)]
pub struct ExecutorState<'a> {
    executor: &'a Executor,
}

impl Snapshot {
    /// Creates an empty snapshot for the fleet with the given name. It allows no actions until it
    /// [is acting](Self::is_acting); [`from_pods`](Self::from_pods) returns one that is.
    #[must_use]
    pub fn new(config: &Config, fleet: Name) -> Self {
        let mut snapshot = Self::default();
        snapshot.state.fleet = fleet;
        snapshot.refresh_lookup(config);
        let limiter = &mut snapshot.limiter;
        limiter.window = limiter.window.min(config.growing.max_in_flight);
        snapshot
    }

    /// Advances the snapshot to time `at` and applies `change`. Takes O(log n), except for lists
    /// and changes to the desired state of whole groups, which take O(n).
    pub fn apply(&mut self, config: &Config, at: Time, change: Change<'_>) {
        match change {
            Change::Input(input) => self.observe(config, at, input),
            Change::Issued { plan, first } => {
                self.update(config, at, |reducer| reducer.apply_issued(plan, first));
            }
        }
    }

    /// Advances the snapshot to time `at` and applies `input`, like [`apply`](Self::apply).
    pub fn observe(&mut self, config: &Config, at: Time, input: &Input) {
        self.update(config, at, |reducer| reducer.apply_input(input));
    }

    fn update(&mut self, config: &Config, at: Time, change: impl FnOnce(&mut Reducer<'_>)) {
        self.refresh_lookup(config);
        let was_synced = self.leadership.synced;
        let mut reducer = self.reducer(config);
        reducer.advance(at);
        change(&mut reducer);
        if reducer.leadership.synced && !was_synced {
            reducer.groups.touch_all();
        }
        reducer.sync_groups();
    }

    fn reducer<'a>(&'a mut self, config: &'a Config) -> Reducer<'a> {
        let snapshot = self;
        Reducer { config, snapshot }
    }

    /// Returns the IDs of the executors that match `predicate`, in ascending order.
    pub(crate) fn ids_where(&self, predicate: impl Fn(&Executor) -> bool) -> Vec<ExecutorId> {
        keys_where(self.executors.iter(), |_, executor| predicate(executor))
    }

    /// Returns whether the fleet is known never to have had an executor with this ID. Returns
    /// `false` for IDs from earlier incarnations that other controllers ran, because this
    /// controller cannot know.
    #[must_use]
    pub fn never_issued(&self, id: ExecutorId) -> bool {
        let incarnation = self.leadership.incarnation;
        let is_knowable =
            id.incarnation >= incarnation || self.issued.contains_key(&id.incarnation);
        self.leadership.synced && is_knowable && !self.is_known_id(id)
    }

    /// Returns the time of this snapshot.
    #[must_use]
    pub fn now(&self) -> Time {
        self.now
    }

    /// Returns the controller's incarnation number, or 0 if it has never held the lease.
    #[must_use]
    pub fn incarnation(&self) -> u32 {
        self.leadership.incarnation
    }

    /// Returns all tracked executors, ordered by ID.
    pub fn executors(&self) -> impl Iterator<Item = (ExecutorId, ExecutorState<'_>)> {
        self.executors
            .iter()
            .map(|(id, executor)| (*id, ExecutorState { executor }))
    }

    /// Returns the tracked executors of one group, ordered by ID. The cost does not depend on the
    /// other groups.
    pub fn executors_in<'a>(
        &'a self,
        group: &'a Group,
    ) -> impl Iterator<Item = (ExecutorId, ExecutorState<'a>)> {
        // A snapshot that was just deserialized has no lookup.
        let all = (!self.lookup.is_built).then(|| self.executors.iter());
        let scanned = all.into_iter().flatten();
        let scanned = scanned.filter(move |(_, executor)| executor.group == *group);
        (self.members(group).chain(scanned)).map(|(id, executor)| (*id, ExecutorState { executor }))
    }

    /// Returns the executor with this ID, or `None` if it is unknown or no longer tracked.
    #[must_use]
    pub fn executor(&self, id: ExecutorId) -> Option<ExecutorState<'_>> {
        let executor = self.executors.get(&id)?;
        Some(ExecutorState { executor })
    }

    /// Returns the IDs of executors that were added, removed or changed since `earlier`. If this
    /// snapshot was derived from `earlier`, the cost is proportional to the number of changes.
    pub fn changed_since<'a>(
        &'a self,
        earlier: &'a Snapshot,
    ) -> impl Iterator<Item = ExecutorId> + 'a {
        self.executors.changed_since(&earlier.executors)
    }

    /// LIVE-1: returns whether the controller may make decisions: it holds the lease, has applied a
    /// complete list since acquiring it, and has received the engine's desired state.
    #[must_use]
    pub fn is_acting(&self) -> bool {
        self.leadership.may_act(self.now) && self.desired_known
    }

    /// Returns the latest time at which a write may start unless the lease is renewed, or `None` if
    /// the controller is not acting (LIVE-1).
    #[must_use]
    pub fn acts_until(&self) -> Option<Time> {
        self.is_acting().then(|| self.leadership.not_after())
    }

    /// Returns the nodes that new executors avoid because of repeated failures, ordered by name,
    /// each with the time its exclusion ends (GROW-7).
    pub fn excluded_nodes(&self) -> impl Iterator<Item = (&Name, Time)> {
        self.nodes.excluded(self.now)
    }

    /// Returns the groups that currently create executors from a fallback template, because the
    /// preferred templates are passed over (NEXT).
    pub fn fallbacks_in_use(&self) -> impl Iterator<Item = (&Group, InUse)> {
        let groups = self.groups_in(GroupSet::OnFallback);
        groups.filter_map(|(group, state)| Some((group, state.templates.in_use()?)))
    }

    /// Returns the groups that have returned to a smaller size, because the cluster had no place for
    /// executors with more memory (MORE).
    pub fn refused_memory(&self) -> impl Iterator<Item = (&Group, &RefusedMemory)> {
        let groups = self.groups_in(GroupSet::RefusedMemory);
        groups.filter_map(|(group, state)| Some((group, state.memory_sizes.refused.as_ref()?)))
    }

    /// Returns the groups that have executors waiting in a scheduling queue, each with the number
    /// of such executors (GROW-6).
    pub fn queued(&self) -> impl Iterator<Item = (&Group, u64)> {
        let groups = self.groups_in(GroupSet::Queued);
        groups.map(|(group, state)| (group, u64::from(state.tally.queued)))
    }

    /// Returns the groups that released all their executors because they stayed below their
    /// `minimum`, each with the time of its next attempt (GANG).
    pub fn released_gangs(&self) -> impl Iterator<Item = (&Group, Time)> {
        let groups = self.groups_in(GroupSet::Gang);
        groups.filter_map(|(group, state)| Some((group, state.gang.cooldown_until(self.now)?)))
    }

    /// Returns whether the fleet is halted after too many failures (FAIL-1).
    #[must_use]
    pub fn is_halted(&self) -> bool {
        self.budget.halted
    }

    /// Checks that the incrementally maintained indices and counts match the result of a full scan.
    ///
    /// # Errors
    /// Returns a message containing both snapshots if they differ.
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
        let is_derived =
            |it: &Finding| matches!(it, Finding::Stuck(_) | Finding::NodeUnreachable(_));
        let others = self.findings.iter().filter(|it| !is_derived(it));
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
        // Accumulated usage and rollout progress are not derived state, so copy them unchanged.
        for (group, state) in self.groups.iter() {
            scan.groups.change(group, |copy| {
                (copy.used, copy.service) = (state.used, state.service);
                copy.rollout_progress_at = state.rollout_progress_at;
                copy.quota_turn = state.quota_turn;
            });
        }
        scan.lookup.is_built = false;
        scan.refresh_lookup(config);
        let has_same_lookup = !self.lookup.is_built || scan.lookup.has_same_indices(&self.lookup);
        let maxima = self.groups.values().map(GroupState::maximum);
        let has_same_maximum = maxima.fold(0, u64::saturating_add) == self.groups.total_maximum();
        match scan == *self && has_same_lookup && has_same_maximum {
            true => Ok(()),
            false => Err(format!("{self:?}\nbut a full scan gives {scan:?}")),
        }
    }

    /// Returns the snapshot of a controller that has just taken over a fleet with these pods. It
    /// meets all preconditions of [`reconcile`](crate::reconcile()): its lease never expires, and it
    /// has received the list and `desired`.
    ///
    /// The snapshot's time is 0. Its incarnation follows the highest one among the pods, so new
    /// executors get unused ids.
    #[must_use]
    pub fn from_pods(
        config: &Config,
        fleet: impl Into<Name>,
        desired: &Desired,
        pods: Vec<PodView>,
    ) -> Self {
        let (fleet, now) = (fleet.into(), Time(0));
        let ids = pods.iter();
        let ids = ids.filter_map(|pod| classify::id_by_name(&fleet, &pod.name));
        let previous = ids.map(|id| id.incarnation).max().unwrap_or(0);
        let revision = pods.iter().map(|pod| pod.revision).max();
        let revision = revision.unwrap_or(Revision(NonZeroU64::MIN));
        let inputs = [
            Input::Desired(desired.to_change()),
            Input::Lease(LeaseResult::Held {
                incarnation: previous.saturating_add(1),
                until: Time::NEVER,
                memory: Checkpoint::default(),
            }),
            Input::Listed {
                request: RequestId(1),
                started: now,
                outcome: Ok(Listing::new(revision, pods)),
            },
        ];
        let mut snapshot = Self::new(config, fleet);
        for input in &inputs {
            snapshot.observe(config, now, input);
        }
        snapshot
    }

    /// GROW-1: returns the executors that count toward the group's target.
    pub(crate) fn current(&self, group: &Group) -> impl Iterator<Item = (&ExecutorId, &Executor)> {
        self.members(group).filter(|(_, it)| it.counts())
    }

    pub(crate) fn group_of(&self, id: ExecutorId) -> Option<&Group> {
        Some(&self.executors.get(&id)?.group)
    }
}

impl FleetState {
    /// Returns whether this controller issued `id`, in any of its incarnations.
    pub(crate) fn was_issued(&self, id: ExecutorId) -> bool {
        match id.incarnation == self.leadership.incarnation {
            true => id.sequence < self.next_sequence,
            false => self.issued.get(&id.incarnation) > Some(&id.sequence),
        }
    }

    /// Returns whether this controller issued `id`, adopted an executor with that ID that has since
    /// ended, or tracks an orphan pod under it.
    pub(crate) fn is_known_id(&self, id: ExecutorId) -> bool {
        self.was_issued(id) || self.ended_adopted.contains(&id) || self.orphans.contains_key(&id)
    }

    /// Raises or clears the finding that a group has executors but was never declared (LIVE-1), and
    /// removes the group's state once nothing of it remains (SHRINK-4).
    pub(crate) fn refresh_group(&mut self, group: &Group) {
        let Some(state) = self.groups.get(group) else {
            return;
        };
        let never_declared = || !state.declared && !self.removed_groups.contains(group);
        let unknown = self.desired_known && !state.tally.is_empty() && never_declared();
        // State restored from an earlier incarnation is kept until the engine has sent its desired
        // state. On `shutdown: leave` it is kept for the next incarnation.
        if state.is_gone() && self.desired_known && self.shutdown != Some(Shutdown::Leave) {
            self.forget_group(group);
        }
        if unknown || !self.findings.is_empty() {
            let finding = Finding::UnknownGroup(group.clone());
            self.findings.set(finding, unknown);
        }
    }

    /// SHRINK-4: removes the state of a deleted group. Removal waits until the engine has been
    /// notified that the group's backoff is over.
    fn forget_group(&mut self, group: &Group) {
        let has_no_failures = |state: &GroupState| state.startup.has_no_failures();
        if !self.groups.matches(group, has_no_failures) {
            self.groups.change(group, |state| state.startup.clear());
        }
        let can_remove = |state: &&GroupState| state.is_removable(self.now);
        let Some(state) = self.groups.get(group).filter(can_remove) else {
            return;
        };
        if state.declared {
            self.removed_groups.insert(group.clone());
        }
        // Bound the set, because an engine may use a new group for every job.
        if self.removed_groups.len() > MAX_REMOVED_GROUPS
            && let Some(name) = self.removed_groups.get_min().cloned()
        {
            self.removed_groups.remove(&name);
        }
        self.groups.remove(group);
    }

    /// Returns the state of each of these groups that exists.
    pub(crate) fn states_of<'a>(
        &'a self,
        groups: &'a BTreeSet<Group>,
    ) -> impl Iterator<Item = (&'a Group, &'a GroupState)> {
        (groups.iter()).filter_map(|group| Some((group, self.groups.get(group)?)))
    }

    /// Calls [`Self::refresh_group`] for every group, which removes the groups that are gone.
    pub(crate) fn refresh_groups(&mut self) {
        let groups: Vec<Group> = self.groups.keys().cloned().collect();
        groups.iter().for_each(|group| self.refresh_group(group));
    }

    /// Applies `change` to the state of every group.
    pub(crate) fn change_groups(&mut self, change: impl Fn(&Group, &mut GroupState)) {
        let groups: Vec<Group> = self.groups.keys().cloned().collect();
        for group in groups {
            self.groups.change(&group, |state| change(&group, state));
            self.refresh_group(&group);
        }
    }
}

impl Reducer<'_> {
    /// Applies the rules that follow a group's state to the groups that have changed. A change that
    /// one of these rules makes is seen by the later ones, and by all of them in the next update.
    fn sync_groups(&mut self) {
        let config = self.config;
        self.refresh_lookup(config);
        let mut groups = std::mem::take(&mut self.lookup.unsynced);
        if groups.is_empty() {
            return;
        }
        let rules = [
            Self::sync_urgency,
            Self::sync_starvation,
            Self::sync_active_templates,
            Self::sync_min_memory_if_used,
        ];
        for rule in rules {
            rule(self, &groups);
            self.refresh_lookup(config);
            groups.extend(self.lookup.unsynced.iter().cloned());
        }
    }

    fn apply_input(&mut self, input: &Input) {
        self.view.observe_revision(revision_of(input));
        match input {
            Input::Wake | Input::Relist | Input::RenewLease => {}
            Input::Desired(change) => self.apply_desired(change),
            Input::Report(Report::Engine(report)) => self.apply_report(report),
            Input::Report(Report::Work(report)) => self.apply_work_report(*report),
            Input::Report(Report::Cluster(id, metric)) => self.apply_cluster_metric(*id, *metric),
            Input::Report(Report::Task(id, report)) => self.apply_task_report(*id, *report),
            Input::Lease(event) => self.apply_lease_event(event),
            Input::LeaseUnchanged => self.apply_lease_event(&LeaseResult::HeldByOther),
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

    /// Advances the clock to `at` and applies everything that has become due. The clock never moves
    /// backward.
    fn advance(&mut self, at: Time) {
        let (before, at) = (self.now, at.max(self.now));
        self.advance_executors(at);
        self.advance_track_record();
        self.leadership.advance(at);
        self.raise_stuck_orphans(before);
        let window = self.config.failing.failure_window;
        while let Some(group) = self.budget.expire_one(at, window) {
            self.uncount_failure(&group);
            self.refresh_group(&group);
            self.lift_expired_halt();
        }
        if at > before {
            self.advance_gangs(before);
        }
    }
}

impl ExecutorState<'_> {
    /// Returns the executor's group.
    #[must_use]
    pub fn group(&self) -> &Group {
        &self.executor.group
    }

    /// Returns the executor's class (SEE-1), or `None` if its pod is gone.
    #[must_use]
    pub fn class(&self) -> Option<crate::plan::Class> {
        self.executor.class()
    }

    /// Returns the UID of the executor's pod, taken from the create response or the first
    /// observation (SEE-3).
    #[must_use]
    pub fn uid(&self) -> Option<&Uid> {
        self.executor.uid()
    }

    /// Returns the node that the executor's pod is or was on.
    #[must_use]
    pub fn node(&self) -> Option<&Name> {
        self.executor.node.as_ref()
    }

    /// Returns the hash of the template that the executor was created from.
    #[must_use]
    pub fn template(&self) -> u64 {
        self.executor.template
    }

    /// Returns the age of the executor's pod at `now`. For a pod from an earlier incarnation, the
    /// age is based on the server's clock. Returns `None` if the pod has not been created yet or is
    /// gone.
    #[must_use]
    pub fn age(&self, now: Time) -> Option<Span> {
        Some(self.executor.created_at()?.age(now))
    }

    /// Returns whether the executor counts toward its group's target (GROW-1).
    #[must_use]
    pub fn counts(&self) -> bool {
        self.executor.counts()
    }

    /// Returns whether the executor has registered with the engine.
    #[must_use]
    pub fn is_registered(&self) -> bool {
        self.executor.is_registered()
    }

    /// Returns whether the engine's latest report says that the executor is idle.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.executor.idle().is_some()
    }

    /// Returns whether the engine's latest report says that the executor is busy.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        self.executor.is_busy
    }

    /// Returns whether the executor is being drained, and may still have a task (SHRINK-2).
    #[must_use]
    pub fn is_finishing_tasks(&self, config: &Config) -> bool {
        self.executor.is_finishing_tasks(config)
    }

    /// Returns whether the executor's drain has begun, and has not ended.
    #[doc(hidden)]
    #[must_use]
    pub fn is_draining(&self) -> bool {
        matches!(self.executor.lifecycle, Lifecycle::Draining { .. })
    }

    /// Returns what the executor's pod shows about its worker (SERVICE).
    #[must_use]
    pub fn worker(&self) -> WorkerView {
        self.executor.worker().service.view
    }

    /// Returns the containers and the reporters of a pod of the operator (SERVICE).
    #[must_use]
    pub fn worker_pod(&self) -> Option<&crate::observed::WorkerPod> {
        Some(&self.executor.reporters()?.pod)
    }

    /// Returns the current IP address of a pod of the operator (SERVICE).
    #[must_use]
    pub fn address(&self) -> Option<&Name> {
        self.executor.reporters()?.address.as_ref()
    }

    /// Returns whether a program in a pod of the operator has reported, as opposed to being probed.
    #[must_use]
    pub fn reports_itself(&self) -> bool {
        self.executor.reports_itself()
    }

    pub(crate) fn record(&self) -> &Executor {
        self.executor
    }

    /// Returns whether the executor's pod is running and Ready.
    #[must_use]
    pub fn is_pod_ready(&self) -> bool {
        self.executor.is_pod_ready()
    }

    /// Returns the rule under which the executor is being drained or deleted, or `None` if it is
    /// still wanted or has already ended.
    #[must_use]
    pub fn leaves_by(&self) -> Option<Why> {
        self.executor.lifecycle.rule()
    }

    /// Returns whether the executor has ended (END-1).
    #[must_use]
    pub fn has_ended(&self) -> bool {
        self.executor.has_ended()
    }

    /// Returns the extra resources that the executor was created with, beyond its template (MORE).
    /// They are not known for an executor from an earlier incarnation.
    #[must_use]
    pub fn grant(&self) -> Grant {
        self.executor.grant()
    }

    /// Returns the environment variables that the executor was created with because of its size
    /// (MORE). They are not known for an executor from an earlier incarnation.
    pub fn memory_env(&self) -> impl Iterator<Item = (&String, &String)> {
        self.executor
            .extra
            .iter()
            .flat_map(|extra| &extra.variables)
    }

    /// Returns the memory limit of the pod's main container in bytes. Returns `None` if there is no
    /// limit, or if the group uses neither SIZE nor MORE.
    #[must_use]
    pub fn memory(&self) -> Option<u64> {
        let memory = self.executor.extra.as_deref()?.memory?;
        // A resize that was taken back too late has not lowered the effective limit yet.
        Some(memory.limit.min(memory.asked))
    }

    /// Returns whether the executor is still being resized to its group's size, with
    /// `more_memory_for_all` (SIZE). Returns `false` once the resize is refused or infeasible.
    #[must_use]
    pub fn is_resizing(&self) -> bool {
        self.executor.is_below_min_memory()
    }

    /// Returns whether the controller has an open write on the executor (SEE-5).
    #[must_use]
    pub fn has_open_write(&self) -> bool {
        !matches!(self.executor.write, Write::None)
    }
}
