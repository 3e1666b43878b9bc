//! The part of the ground truth that models what one controller knows, reconstructed from its
//! inputs and outputs.

mod lists;
mod stale_lists;

use super::{
    executor::{ExecutorRecord, FailedWrite, PendingAction, param_of, uid_of, verb},
    termination::{InjectedTerminations, is_finished},
};
use evenkeel::core::{
    ActionId, Config, ExecutorId, Group, RequestId, Revision, Time,
    config::IdlePolicy,
    input::{
        Checkpoint, DesiredChange, DesiredGroup, EngineReport, KillReason, LeaseResult, Phase,
        Shutdown,
    },
    observed::{Input, Outcome, PodView, Refusal, Report, WatchEvent, WorkReport},
    output::{Action, Cause, Notice, Why},
    plan::Finding,
    work::WorkState,
};
use serde::Serialize;
use stale_lists::StaleLists;
use std::collections::{BTreeMap, BTreeSet};

/// The source of a pod observation.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ObservedVia {
    /// A list. `maybe_set_aside` is true if the controller may not have applied it (SHRINK-5).
    List {
        maybe_set_aside: bool,
    },
    WatchUpdate,
    WatchRemoval,
}

/// Model of one controller's knowledge, reconstructed from its inputs and outputs.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ControllerModel {
    /// Simulation time at which the process started, which is zero on its local clock.
    pub started: Time,
    /// The incarnation that the lease assigned, or a later one that the controller switched to.
    pub incarnation: u32,
    /// Time on the process's local clock until which it holds the lease.
    pub held_until: Option<Time>,
    /// Whether a sidecar failure terminates the executor (SEE-1).
    #[serde(rename = "all")]
    check_all_containers: bool,
    /// Desired state of each group.
    pub groups: BTreeMap<Group, DesiredGroup>,
    /// Whether the engine has sent the complete desired state.
    #[serde(rename = "spoke")]
    pub has_desired_state: bool,
    /// Whether the engine has suspended the fleet, under this or an earlier controller.
    pub suspended: bool,
    /// Whether the engine has set `suspended` since the lease was last acquired or renewed.
    #[serde(skip)]
    overrides_suspension: bool,
    /// Whether the checkpoint that the controller last read or wrote has a suspension.
    #[serde(skip)]
    pub saved_suspension: bool,
    /// The same for the checkpoint in the latest renewal, if that has one.
    #[serde(skip)]
    pub(super) pending_suspension: Option<bool>,
    /// The requested shutdown, if any.
    pub shutdown: Option<Shutdown>,
    /// Number of failures that this controller reported or inherited from its predecessor.
    pub failures: u64,
    /// Whether the controller, as the fleet's leader, requested the removal of the lease.
    pub removed_lease: bool,
    /// The open list and watch requests. Results of any other request are ignored.
    pub requests: BTreeSet<RequestId>,
    /// Number of responses to executor actions received so far.
    #[serde(skip)]
    response_count: u64,
    /// The value of `response_count` when each open list was requested.
    #[serde(skip)]
    responses_at_list_request: BTreeMap<RequestId, u64>,
    /// The highest revision of any applied list.
    pub listed: Option<Revision>,
    /// The newest revision that the controller has seen in any input.
    newest: Option<Revision>,
    /// The value of `newest` when the last list was requested.
    floor: Option<Revision>,
    /// Tracks lists that were older than the known state (SEE-2).
    #[serde(rename = "back")]
    stale_lists: StaleLists,
    /// Whether the last list was set aside because it omitted too many pods (SHRINK-5).
    #[serde(rename = "aside")]
    last_list_set_aside: bool,
    /// Percentage of omitted pods at which a list is set aside.
    #[serde(rename = "suspicious")]
    suspicious_loss: Option<u32>,
    /// Whether changes from the last list were applied tentatively, and must be reverted if the
    /// controller set it aside.
    #[serde(skip)]
    has_unconfirmed_list: bool,
    /// The record of each executor that the controller knows about.
    pub executors: BTreeMap<ExecutorId, ExecutorRecord>,
    /// Index of the executors whose record a list can still change. These are few compared to the
    /// thousands that may be gone.
    #[serde(skip)]
    unsettled: BTreeSet<ExecutorId>,
    /// Actions that have no response yet.
    #[serde(rename = "open")]
    pub open_actions: BTreeMap<ActionId, PendingAction>,
    /// Whether the fleet is suspended or shut down when all executors are idle (COST).
    #[serde(rename = "sleeps")]
    has_idle_limit: bool,
    /// How an idle fleet is shut down, or `None` if it is suspended instead.
    #[serde(rename = "ends")]
    idle_shutdown: Option<Shutdown>,
    /// Groups that were removed or suspended at some point, so that the controller may release
    /// their executors.
    #[serde(rename = "given_up")]
    pub released_groups: BTreeSet<Group>,
}

impl ControllerModel {
    /// Creates the empty model of a controller that starts at `now`.
    pub(super) fn new(now: Time, config: &Config) -> Self {
        Self {
            started: now,
            check_all_containers: config.seeing.check_all_containers,
            suspicious_loss: config.shrinking.suspicious_loss,
            has_idle_limit: config.costs.max_idle.is_some(),
            idle_shutdown: match config.costs.on_max_idle {
                IdlePolicy::Suspend => None,
                IdlePolicy::End(shutdown) => Some(shutdown),
            },
            stale_lists: StaleLists::new(config.seeing.watch_silence),
            ..Self::default()
        }
    }

    /// Records that the controller requested a list.
    pub(super) fn on_list_requested(&mut self, request: RequestId) {
        self.requests.insert(request);
        self.responses_at_list_request
            .insert(request, self.response_count);
        self.floor = self.newest;
    }

    fn record_mut(&mut self, id: ExecutorId) -> &mut ExecutorRecord {
        self.unsettled.insert(id);
        self.executors.entry(id).or_default()
    }

    pub(super) fn on_action_issued(&mut self, now: Time, id: ActionId, action: &Action, rule: Why) {
        let pending = PendingAction {
            action: action.clone(),
            rule,
            at: now,
        };
        self.open_actions.insert(id, pending);
        if rule == Why::Live4 {
            self.commit_idle_shutdown();
        }
        let Some(executor) = action.executor() else {
            return;
        };
        let record = self.record_mut(executor);
        record.open_writes += 1;
        match action {
            Action::Create {
                group, template, ..
            } => {
                record.template = Some(*template);
                // A refused registration from before this id was first created does not belong to
                // this executor.
                if record.refused && record.creates == 0 && record.observed_revision.is_none() {
                    record.refused = false;
                    record.registered = false;
                }
                record.creates += 1;
                record.group = group.clone();
            }
            Action::Delete { uid, revision, .. } => {
                record.conditional_delete = revision.is_some();
                record.deleted_by_name |= uid.is_none();
                record.deleted_first |= record.end.is_none();
                record.marked_for_deletion = true;
            }
            _ => {}
        }
    }

    pub(super) fn on_notice(&mut self, now: Time, notice: &Notice) {
        match notice {
            Notice::Started {
                executor, adopted, ..
            } => {
                let record = self.record_mut(*executor);
                record.started = true;
                record.adopted = true;
                // Discard a registration that was refused because the id was still unknown or no
                // executors were wanted, unless the executor has registered again since.
                record.registered &= !record.refused || record.registered_since_refusal;
                record.refused = false;
                record.ghost_or_unlabeled &= !adopted;
            }
            Notice::Drain {
                executor,
                why: rule,
                ..
            } => {
                self.note_release_rule(*rule);
                let record = self.record_mut(*executor);
                record.draining.get_or_insert(now);
                record.drain_rule = Some(*rule);
            }
            Notice::Refuse { executor } => {
                let record = self.record_mut(*executor);
                record.refused = true;
                record.registered_since_refusal = false;
            }
            Notice::Raised(Finding::GhostPod(name) | Finding::StrayedPod(name)) => {
                let id = name
                    .split_once("-exec-")
                    .and_then(|(_, id)| id.parse().ok());
                if let Some(id) = id {
                    let record = self.record_mut(id);
                    record.ghost_or_unlabeled = true;
                    // The controller treats the pod as newly discovered, so no retry backoff
                    // applies.
                    record.failed_write = None;
                }
            }
            Notice::Raised(Finding::SuspiciousLoss) => self.resolve_suspect_list(true),
            Notice::Lost {
                executor, cause, ..
            } => {
                self.record_mut(*executor).lost.get_or_insert(cause.clone());
                // GROW-3: a taken name never counts.
                let is_name_taken =
                    matches!(cause, Cause::CreateRejected { reason } if **reason == *"name_taken");
                self.failures += u64::from(cause.is_failure() && !is_name_taken);
            }
            _ => {}
        }
    }

    /// Returns `false` if `input` belongs to a list or watch that is no longer open.
    #[must_use]
    pub fn awaits(&self, input: &Input) -> bool {
        match input {
            Input::Listed { request, .. } | Input::Watched { request, .. } => {
                self.requests.contains(request)
            }
            _ => true,
        }
    }

    /// Applies an input that arrives at `now`, which is `local_time` by the process's own clock.
    pub(super) fn on_input(
        &mut self,
        now: Time,
        local_time: Time,
        input: &Input,
        injected: &InjectedTerminations,
    ) {
        self.resolve_suspect_list(false);
        match input {
            Input::Desired(change) => self.on_desired_change(change),
            Input::Report(Report::Engine(report)) => self.on_engine_report(report),
            Input::Report(Report::Work(report)) => self.on_work_report(*report),
            Input::Lease(update) => match update {
                LeaseResult::Held {
                    incarnation,
                    until,
                    memory,
                } => {
                    self.failures += memory.failures.len() as u64;
                    // COST: the previous controller suspended the fleet for being idle, so this one
                    // may release the remaining executors. The checkpoint omits targets of 0.
                    if let Some(targets) = &memory.asleep {
                        let groups = targets.keys().chain(self.groups.keys());
                        self.released_groups.extend(groups.cloned());
                    }
                    // A new incarnation begins, so retry backoffs are reset. The controller also
                    // ignored the executors of intermediate incarnations while another controller
                    // was the leader, so it has not observed their terminations.
                    let previous = std::mem::replace(&mut self.incarnation, *incarnation);
                    self.inherit_orders(memory, previous == 0 || *incarnation > previous + 1);
                    self.unsettled.extend(self.executors.keys());
                    for (id, record) in &mut self.executors {
                        record.failed_write = None;
                        if id.incarnation > previous && record.lost.is_none() {
                            record.end = None;
                        }
                    }
                    self.held_until = Some(*until);
                }
                LeaseResult::Renewed { until } => {
                    self.held_until = Some(*until);
                    // An expired renewal does not show that the engine spoke to the leader.
                    self.overrides_suspension &= *until <= local_time;
                    self.saved_suspension =
                        self.pending_suspension.unwrap_or(self.saved_suspension);
                }
                LeaseResult::HeldByOther | LeaseResult::Lost | LeaseResult::Gone => {
                    self.held_until = None
                }
                LeaseResult::Failed(_) => {}
            },
            Input::LeaseUnchanged => self.held_until = None,
            Input::Listed {
                request, outcome, ..
            } => {
                self.requests.remove(request);
                let responses_at_request =
                    self.responses_at_list_request.remove(request).unwrap_or(0);
                if let Ok(listing) = outcome {
                    self.on_list(now, responses_at_request, listing, injected);
                }
            }
            Input::Watched { request, event } => match event {
                WatchEvent::Ended(_) => {
                    self.requests.remove(request);
                }
                WatchEvent::Seen(view) => {
                    self.advance_revision(Some(view.revision));
                    self.observe_pod(view, ObservedVia::WatchUpdate, injected);
                }
                WatchEvent::Left(view) => {
                    self.advance_revision(Some(view.revision));
                    self.observe_pod(view, ObservedVia::WatchRemoval, injected);
                }
                WatchEvent::Bookmark(revision) => {
                    self.advance_revision(Some(*revision));
                }
                _ => {}
            },
            Input::Answered { action, outcome } => {
                self.on_response(now, *action, outcome, injected)
            }
            _ => {}
        }
    }

    /// LIVE-2: applies the orders in a checkpoint. A suspension changes only if another controller
    /// has changed it, and the engine has not spoken since.
    fn inherit_orders(&mut self, memory: &Checkpoint, follows_other: bool) {
        let known = std::mem::replace(&mut self.saved_suspension, memory.suspended);
        let is_inherited = follows_other && known != memory.suspended && !self.overrides_suspension;
        self.on_desired_change(&DesiredChange {
            suspend: is_inherited.then_some(memory.suspended),
            release: memory.removals.keys().copied().collect(),
            ..DesiredChange::default()
        });
        self.overrides_suspension = false;
    }

    /// COST: returns whether the fleet is configured to shut down when it is idle.
    pub(super) fn ends_when_idle(&self) -> bool {
        self.idle_shutdown.is_some()
    }

    /// Removes the records of finished executors, once their loss was reported to the engine if
    /// necessary. Keeps those for which `may_have_events` returns true.
    pub(super) fn prune(&mut self, may_have_events: &impl Fn(ExecutorId) -> bool) {
        self.executors.retain(|id, record| {
            if record.created_revision.is_some() {
                // Only the newer of the two revisions affects later checks.
                record.created_revision = record.created_revision.max(record.observed_revision);
            }
            let reported = record.lost.is_some() || !record.started;
            let finished = record.is_settled() && reported && record.open_writes == 0;
            !finished || may_have_events(*id)
        });
    }

    /// Returns the records that are not settled. They include every executor that may still exist.
    fn unsettled(&self) -> impl Iterator<Item = &ExecutorRecord> {
        let record = |id| self.executors.get(id);
        self.unsettled.iter().filter_map(record)
    }

    /// Returns an upper bound on the number of executors in `group` that the controller believes to
    /// exist and keep running.
    #[must_use]
    pub fn believed_count(&self, group: &Group) -> u64 {
        let in_group = self.unsettled().filter(|record| record.group == *group);
        let present =
            in_group.filter(|record| record.was_requested_or_observed() && record.may_stay());
        present.count() as u64
    }

    /// COST: returns whether the fleet may be suspended because no executor is busy.
    pub(super) fn may_suspend_when_idle(&self) -> bool {
        // An executor that only the engine has mentioned belongs to no group, so it does not
        // prevent a suspension.
        let is_known =
            |record: &ExecutorRecord| record.creates > 0 || record.observed_revision.is_some();
        let is_busy = |record: &ExecutorRecord| {
            is_known(record) && record.registered && !record.idle && !record.refused
        };
        let is_leaving = |record: &ExecutorRecord| {
            record.is_leaving() || record.lost.is_some() || record.end.is_some() || record.gone
        };
        let mut records = self.executors.values();
        self.has_idle_limit && !records.any(|record| is_busy(record) && !is_leaving(record))
    }

    /// COST: returns whether the fleet may shut down because no executor is busy.
    pub(super) fn may_shut_down_when_idle(&self) -> bool {
        self.idle_shutdown.is_some() && self.may_suspend_when_idle()
    }

    /// COST: returns whether the fleet may shut down because no executor is busy, without draining.
    pub(super) fn may_delete_all_when_idle(&self) -> bool {
        self.idle_shutdown == Some(Shutdown::Delete) && self.may_suspend_when_idle()
    }

    /// Records that the idle shutdown has begun. It continues even if an executor becomes busy
    /// again.
    fn commit_idle_shutdown(&mut self) {
        self.shutdown = self.shutdown.max(self.idle_shutdown);
    }

    /// Records what a drain for `rule` implies. With an idle limit, SHRINK-4 may mean that all
    /// groups are suspended. LIVE-4 means that the shutdown has begun.
    pub(super) fn note_release_rule(&mut self, rule: Why) {
        if self.has_idle_limit && rule == Why::Shrink4 {
            self.released_groups.extend(self.groups.keys().cloned());
        }
        if rule == Why::Live4 {
            self.commit_idle_shutdown();
        }
    }

    fn on_desired_change(&mut self, change: &DesiredChange) {
        let is_first = change.whole.is_some() && !self.has_desired_state;
        if let Some(whole) = &change.whole {
            self.has_desired_state = true;
            for group in self.groups.keys() {
                if !whole.contains_key(group) {
                    self.released_groups.insert(group.clone());
                }
            }
            self.groups.clone_from(whole);
        }
        // Groups of executors that are observed later are checked in `observe_pod`.
        if is_first {
            let known_groups = self.executors.values().map(|record| &record.group);
            let unwanted = known_groups.filter(|group| !self.groups.contains_key(*group));
            self.released_groups.extend(unwanted.cloned());
        }
        for (group, spec) in &change.groups {
            self.groups.insert(group.clone(), spec.clone());
        }
        for group in &change.remove {
            self.groups.remove(group);
            self.released_groups.insert(group.clone());
        }
        if let Some(suspended) = change.suspend {
            (self.suspended, self.overrides_suspension) = (suspended, true);
        }
        if self.suspended {
            // A group that is added during a suspension is suspended too, and drains that this
            // causes continue afterward (SHRINK-4).
            self.released_groups.extend(self.groups.keys().cloned());
        }
        self.shutdown = self.shutdown.max(change.shutdown);
        for id in &change.release {
            self.record_mut(*id).released = true;
        }
        for (id, KillReason::Asked | KillReason::Unhealthy(_)) in &change.kill {
            self.record_mut(*id).released = true;
        }
    }

    fn on_engine_report(&mut self, report: &EngineReport) {
        match report {
            EngineReport::Registered(id) => {
                let record = self.record_mut(*id);
                record.registered = true;
                record.registered_since_refusal = true;
            }
            EngineReport::Idle { executor, .. } => self.record_mut(*executor).idle = true,
            EngineReport::Busy(id) => self.record_mut(*id).idle = false,
            EngineReport::Disrupted { executor, .. } => self.record_mut(*executor).disrupted = true,
            EngineReport::Drained(id) => {
                let group = self.record_mut(*id).group.clone();
                let unwanted =
                    self.suspended || self.has_desired_state && !self.groups.contains_key(&group);
                let record = self.record_mut(*id);
                record.drained = true;
                // The release is final even if the group is wanted again later. It only applies to
                // known executors that registered or started.
                let is_known = record.creates > 0 || record.adopted;
                record.drained_while_unwanted |=
                    unwanted && is_known && (record.registered || record.started);
            }
            EngineReport::Metric { .. } => {}
            other => unreachable!("the simulator does not know {other:?}"),
        }
    }

    /// WORK: a worker's report counts only once the controller has seen its pod running.
    fn on_work_report(&mut self, work: WorkReport) {
        let known = self.executors.get(&work.executor);
        // A ghost is drained without having been reported as started.
        let confirms =
            |it: &ExecutorRecord| work.state == WorkState::Drained && it.draining.is_some();
        if !known.is_some_and(|record| record.started || confirms(record)) {
            return;
        }
        let is_suspended = self.suspended;
        let record = self.record_mut(work.executor);
        if work.state == WorkState::Drained {
            (record.drained, record.released) = (true, true);
            record.drained_while_unwanted |= is_suspended;
            // SERVICE: a process of a pool leaves on its own, and its pod has then reported.
            record.registered |= work.source.reporter().is_some_and(|it| it.is_named());
        } else if !record.marked_for_deletion || record.conditional_delete {
            record.registered = true;
        }
    }

    /// Records a revision that was seen in a watch event or a write response.
    fn advance_revision(&mut self, revision: Option<Revision>) {
        if revision > self.newest {
            self.newest = revision;
            // A newer revision proves that the cluster has not been rolled back (SEE-2).
            self.stale_lists.reset();
        }
    }

    /// Applies an observation of a pod, and returns the id of its executor.
    fn observe_pod(
        &mut self,
        view: &PodView,
        via: ObservedVia,
        injected: &InjectedTerminations,
    ) -> Option<ExecutorId> {
        let id: ExecutorId = view.labels.executor.as_deref()?.parse().ok()?;
        let (check_all_containers, removed) =
            (self.check_all_containers, via == ObservedVia::WatchRemoval);
        let is_event = !matches!(via, ObservedVia::List { .. });
        // An event that is not newer than the last list changes nothing (SEE-2): a pod that the
        // list omitted was gone by then.
        let covered = is_event && self.listed.is_some_and(|listed| view.revision <= listed);
        let earlier = id.incarnation < self.incarnation;
        let record = self.record_mut(id);
        if covered && record.uid.is_none() {
            return Some(id);
        }
        // If another controller created the executor, this one cannot know that an earlier pod had
        // the same name.
        let is_other_pod = record.uid.as_ref().is_some_and(|uid| *uid != view.uid);
        if is_other_pod && record.gone && record.creates == 0 {
            // SEE-3: a list may already have shown this pod as a ghost, which then drains.
            let drains = record.draining.filter(|_| record.ghost_or_unlabeled);
            *record = ExecutorRecord::default();
            (record.draining, record.ghost_or_unlabeled) = (drains, drains.is_some());
        }
        record.observe_stop(view);
        // Earlier observations of an executor that is not adopted yet are discarded. Its history
        // starts with the observation that adopts it.
        let newer = record
            .observed_revision
            .is_some_and(|observed| observed < view.revision);
        if newer && record.creates == 0 && !record.adopted {
            (record.uid, record.gone, record.end, record.left_view) = (None, false, None, false);
        }
        if record
            .observed_revision
            .is_some_and(|observed| view.revision < observed)
        {
            return Some(id);
        }
        if record.uid.as_ref().is_some_and(|uid| *uid != view.uid) {
            // The UID differs, so this is a ghost or a successor. The executor's own pod was gone
            // by this revision, which closes its write.
            if removed {
                record.failed_write = None;
            }
            record
                .awaited_revision
                .take_if(|revision| *revision <= view.revision);
            // A ghost can also lose the fleet label (SEE-4). It is in view again once the label is
            // restored.
            let previous = record.ghost_left_view.as_ref();
            if previous.is_none_or(|(_, revision)| *revision < view.revision) {
                let leaves_view =
                    removed && view.deleting.is_none() && !is_finished(view, check_all_containers);
                record.ghost_left_view = leaves_view.then(|| (view.uid.clone(), view.revision));
            }
            return Some(id);
        }
        // Ignore observations that are older than the create response (GROW-3).
        if record
            .created_revision
            .is_some_and(|made| view.revision < made)
        {
            return Some(id);
        }
        if let Some(group) = &view.labels.group {
            record.group = group.clone();
        }
        if std::mem::take(&mut record.gone_by_list) && record.lost.is_none() {
            (record.gone, record.end) = (false, None);
        }
        // After an observed change, the controller makes a fresh decision, so no retry backoff
        // applies.
        let changed = record
            .observed_revision
            .is_some_and(|observed| observed < view.revision);
        if changed
            && (removed
                || record.left_view
                || record
                    .failed_write
                    .as_ref()
                    .is_some_and(|failed| failed.verb == "resize"))
        {
            record.failed_write = None;
        }
        if view
            .memory
            .is_some_and(|memory| Some(memory.asked) != record.resized)
        {
            record.resized = None;
        }
        // A pod that was observed as part of a later incarnation is not adopted by an event that
        // repeats the same revision (SEE-2).
        let is_new = !is_event || !covered && record.observed_revision < Some(view.revision);
        record.adopted |= earlier && is_new;
        record.uid = Some(view.uid.clone());
        let maybe_set_aside = via
            == ObservedVia::List {
                maybe_set_aside: true,
            };
        if maybe_set_aside {
            let (observed, end) = (record.observed_revision, record.end.clone());
            record.before_suspect_list = Some((observed, end, record.create_confirmed));
        }
        record.observed_revision = Some(view.revision);
        if !maybe_set_aside {
            record.trusted_revision = record.observed_revision;
        }
        record.create_confirmed = true;
        record.observe_status(view, maybe_set_aside);
        record.disrupted |= view.disruption.is_some();
        record.main_status_lost |= view.phase == Phase::Running && view.main.is_none();
        if let Some(end) = injected
            .end_of(view, removed, check_all_containers)
            .filter(|_| record.end.is_none())
        {
            record.end = Some(end);
            record.end_unconfirmed = maybe_set_aside;
        }
        record.gone |= removed;
        if removed {
            record.left_view |= (record.lost.is_none() || record.ghost_or_unlabeled)
                && view.deleting.is_none()
                && !is_finished(view, check_all_containers);
        } else if changed {
            // A newer revision shows that the pod is in view, even if it had lost the fleet label.
            record.left_view = false;
        }
        if record
            .awaited_revision
            .is_some_and(|revision| revision <= view.revision)
            || removed
        {
            record.awaited_revision = None;
        }
        let group = record.group.clone();
        if self.has_desired_state && !self.groups.contains_key(&group) {
            self.released_groups.insert(group);
        }
        Some(id)
    }

    fn on_response(
        &mut self,
        now: Time,
        action: ActionId,
        outcome: &Outcome,
        injected: &InjectedTerminations,
    ) {
        if let Outcome::Done { revision, .. } = outcome {
            self.advance_revision(*revision);
        }
        let Some(pending) = self.open_actions.remove(&action) else {
            return;
        };
        let Some(executor) = pending.action.executor() else {
            return;
        };
        let check_all_containers = self.check_all_containers;
        self.response_count += 1;
        let response_count = self.response_count;
        let record = self.record_mut(executor);
        record.open_writes = record.open_writes.saturating_sub(1);
        let name = verb(&pending.action);
        let is_create = matches!(pending.action, Action::Create { .. });
        record.maybe_created |= is_create && !matches!(outcome, Outcome::Refused(_));
        if is_create {
            record.create_response_index = response_count;
        }
        match outcome {
            Outcome::Done { revision, uid } => {
                record.failed_write = None;
                record
                    .completed_writes
                    .insert((name, uid_of(&pending.action)));
                if let Action::Resize { memory, .. } = &pending.action {
                    // A newer observation may show an earlier resize that was applied late.
                    let newer = record
                        .observed_revision
                        .zip(*revision)
                        .is_some_and(|(observed, at)| observed > at);
                    record.resized = Some(*memory).filter(|_| !newer);
                }
                if is_create {
                    record.create_confirmed = true;
                    record.created_revision = *revision;
                    // The first observed pod is the executor. A late duplicate of its create may
                    // have created a second pod.
                    record.uid = record.uid.take().or(uid.clone());
                } else {
                    // Don't wait for a revision of a pod that is out of view, because it will never
                    // be observed.
                    let is_awaited = |revision: &Revision| {
                        let observed = record
                            .observed_revision
                            .is_some_and(|observed| observed >= *revision);
                        !observed && !record.is_out_of_view(&pending.action)
                    };
                    record.awaited_revision =
                        revision.filter(is_awaited).or(record.awaited_revision);
                }
            }
            // SEE-4: the pod was created with other labels, so it is out of view from the start.
            Outcome::Exists(Some(view)) if view.conditions.labels_changed => {
                (record.create_confirmed, record.gone, record.left_view) = (true, true, true);
                record.uid = record.uid.take().or(Some(view.uid.clone()));
            }
            Outcome::Exists(existing) => {
                record.create_confirmed = true;
                let group = &record.group;
                let is_ours = |view: &PodView| {
                    let id = view.labels.executor.as_deref().map(str::parse);
                    id == Some(Ok(executor)) && view.labels.group.as_ref() == Some(group)
                };
                match existing.as_ref().filter(|view| is_ours(view)) {
                    Some(view) => {
                        record.created_revision = record.created_revision.max(Some(view.revision));
                        record.uid = record.uid.take().or(Some(view.uid.clone()));
                        if record.observed_revision < Some(view.revision) {
                            record.observe_status(view, true);
                        }
                        // GROW-3: if the pod was never observed, the conflict response is its first
                        // observation.
                        if record.observed_revision.is_none()
                            && record.uid.as_ref() == Some(&view.uid)
                        {
                            record.disrupted |= view.disruption.is_some();
                            record.end = record
                                .end
                                .take()
                                .or_else(|| injected.end_of(view, false, check_all_containers));
                        }
                    }
                    None => record.rejected = true,
                }
            }
            Outcome::Absent => {
                if !is_create {
                    record.gone |= record.uid.is_some();
                }
            }
            Outcome::Conflict => {
                record.failed_write = None;
                // The delete's precondition failed, so the executor keeps running as if the delete
                // had never been issued.
                if record.conditional_delete && !record.maybe_deleted {
                    record.marked_for_deletion = false;
                    record.conditional_delete = false;
                    // If the pod was already seen terminating, the delete still determines the
                    // cause (END-1).
                    record.deleted_first &= record.end.is_some();
                }
            }
            Outcome::Refused(Refusal::TooLate) => {}
            Outcome::Refused(_) | Outcome::Unclear(_) => {
                record.rejected |= is_create
                    && matches!(
                        outcome,
                        Outcome::Refused(Refusal::Forbidden(_) | Refusal::Invalid(_))
                    );
                record.maybe_deleted |= name == "delete" && matches!(outcome, Outcome::Unclear(_));
                let previous = record.failed_write.take();
                let previous =
                    previous.filter(|failed| failed.matches(&pending.action, pending.rule));
                record.failed_write = Some(FailedWrite {
                    verb: name,
                    rule: pending.rule,
                    param: param_of(&pending.action),
                    uid: uid_of(&pending.action),
                    at: now,
                    first_failed_at: previous
                        .as_ref()
                        .map_or(now, |failed| failed.first_failed_at),
                    count: previous.map_or(0, |failed| failed.count) + 1,
                });
            }
            other => unreachable!("the model does not know the outcome {other:?}"),
        }
    }
}
