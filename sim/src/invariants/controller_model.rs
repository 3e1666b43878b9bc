//! What one controller was told and has said: the other half of the ledger.

mod lists;
mod stale_lists;

use super::{
    executor::{ExecutorRecord, FailedWrite, PendingAction, param_of, uid_of, verb},
    ground_truth::{end_of, is_finished},
};
use evenkeel::core::{
    ActionId, Config, ExecutorId, Group, RequestId, Revision, Time,
    config::AtRest,
    input::{
        DesiredChange, EngineReport, GroupWish, Input, KillReason, LeaseNews, Outcome, Phase,
        PodView, Refusal, Shutdown, WatchEvent,
    },
    output::{Action, Notice, Why},
    plan::Finding,
};
use serde::Serialize;
use stale_lists::StaleLists;
use std::collections::{BTreeMap, BTreeSet};

/// How a pod is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ObservedVia {
    /// By a listing; `doubted`: one that may have been kept aside.
    List {
        maybe_set_aside: bool,
    },
    WatchUpdate,
    WatchRemoval,
}

/// What one controller was told and has said.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ControllerModel {
    /// When its clock began, by the world's.
    pub started: Time,
    /// The incarnation that its lease gave, or the later one that it went over to.
    pub incarnation: u32,
    /// Until when the lease is its own, by its own clock.
    pub held_until: Option<Time>,
    /// A sidecar's end counts (SEE-1).
    #[serde(rename = "all")]
    check_all_containers: bool,
    /// What the engine wants.
    pub groups: BTreeMap<Group, GroupWish>,
    /// The engine has said what it wants.
    #[serde(rename = "spoke")]
    pub has_desired_state: bool,
    /// The fleet is suspended.
    pub suspended: bool,
    /// The fleet is to end.
    pub shutdown: Option<Shutdown>,
    /// How many failures it told, or was left by the controller before.
    pub failures: u64,
    /// It removed the lease, as the one whose fleet it is.
    pub removed_lease: bool,
    /// Listings and watches that it asked for, and that are not over: what comes of others is not for it any more.
    pub requests: BTreeSet<RequestId>,
    /// How many effects were answered.
    #[serde(skip)]
    response_count: u64,
    /// What that was when it asked for each listing.
    #[serde(skip)]
    responses_at_list_request: BTreeMap<RequestId, u64>,
    /// The revision of the last listing that it was given.
    pub listed: Option<Revision>,
    /// The newest revision that it was shown, by whatever.
    newest: Option<Revision>,
    /// What that was when it last asked for a listing.
    floor: Option<Revision>,
    /// Listings that were below what it knew (SEE-2).
    #[serde(rename = "back")]
    stale_lists: StaleLists,
    /// The last one was kept aside, for lacking too many (SHRINK-5).
    #[serde(rename = "aside")]
    last_list_set_aside: bool,
    /// From how many percent on that is so.
    #[serde(rename = "suspicious")]
    suspicious_loss: Option<u32>,
    /// Some are gone by that listing, if it was not kept aside.
    #[serde(skip)]
    has_unconfirmed_list: bool,
    /// What it knows of executors.
    pub executors: BTreeMap<ExecutorId, ExecutorRecord>,
    /// Those of whom a listing can say more than that they are gone: of thousands, these are few.
    #[serde(skip)]
    unsettled: BTreeSet<ExecutorId>,
    /// Effects without an answer: whose, and why.
    #[serde(rename = "open")]
    pub open_actions: BTreeMap<ActionId, PendingAction>,
    /// The fleet is suspended where nobody has work (COST)…
    #[serde(rename = "sleeps")]
    has_idle_limit: bool,
    /// …or ends so.
    #[serde(rename = "ends")]
    idle_shutdown: Option<Shutdown>,
    /// Groups that were removed or suspended at some time: their executors may be let go.
    #[serde(rename = "given_up")]
    pub released_groups: BTreeSet<Group>,
}

impl ControllerModel {
    /// What a controller knows that is started now: nothing.
    pub(super) fn new(now: Time, config: &Config) -> Self {
        Self {
            started: now,
            check_all_containers: config.seeing.check_all_containers,
            suspicious_loss: config.shrinking.suspicious_loss,
            has_idle_limit: config.costs.max_idle.is_some(),
            idle_shutdown: match config.costs.on_max_idle {
                AtRest::Suspend => None,
                AtRest::End(shutdown) => Some(shutdown),
            },
            stale_lists: StaleLists::new(config.seeing.watch_silence),
            ..Self::default()
        }
    }

    /// It asks for a listing.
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
            Action::Create { group, .. } => {
                // One of that id that registered, and was refused, before there was any is not this one.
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
                // Refused by its id as long as nobody knew whose it is, or while nothing was wanted: that registration
                // counts for nothing.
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
                    // It is found anew: it waits for nothing.
                    record.failed_write = None;
                }
            }
            Notice::Raised(Finding::SuspiciousLoss) => self.resolve_suspect_list(true),
            Notice::Lost {
                executor, cause, ..
            } => {
                self.record_mut(*executor).lost.get_or_insert(cause.clone());
                self.failures += u64::from(cause.is_failure());
            }
            _ => {}
        }
    }

    /// Whether this is something that it still waits for.
    #[must_use]
    pub fn awaits(&self, input: &Input) -> bool {
        match input {
            Input::Listed { request, .. } | Input::Watched { request, .. } => {
                self.requests.contains(request)
            }
            _ => true,
        }
    }

    pub(super) fn on_input(&mut self, now: Time, input: &Input) {
        self.resolve_suspect_list(false);
        match input {
            Input::Desired(change) => self.on_desired_change(change),
            Input::Engine(report) => self.on_engine_report(report),
            Input::Lease(update) => match update {
                LeaseNews::Held {
                    incarnation,
                    until,
                    memory,
                } => {
                    self.failures += memory.failures.len() as u64;
                    // COST: it was left asleep, and may let go who is there yet.
                    let suspended_groups = memory.asleep.iter().flatten();
                    self.released_groups
                        .extend(suspended_groups.map(|(group, _)| group.clone()));
                    // A new incarnation begins: nothing waits any more. And those of incarnations between were not its
                    // own as long as another led: it looked at none of them.
                    let previous = std::mem::replace(&mut self.incarnation, *incarnation);
                    self.unsettled.extend(self.executors.keys());
                    for (id, record) in &mut self.executors {
                        record.failed_write = None;
                        if id.incarnation > previous && record.lost.is_none() {
                            record.end = None;
                        }
                    }
                    self.held_until = Some(*until);
                }
                LeaseNews::Renewed { until } => self.held_until = Some(*until),
                LeaseNews::HeldByOther | LeaseNews::Lost | LeaseNews::Gone => {
                    self.held_until = None
                }
                LeaseNews::Failed(_) => {}
            },
            Input::Listed {
                request, outcome, ..
            } => {
                self.requests.remove(request);
                let responses_at_request =
                    self.responses_at_list_request.remove(request).unwrap_or(0);
                if let Ok(listing) = outcome {
                    self.on_list(now, responses_at_request, listing);
                }
            }
            Input::Watched { request, event } => match event {
                WatchEvent::Ended(_) => {
                    self.requests.remove(request);
                }
                WatchEvent::Seen(view) => {
                    self.advance_revision(Some(view.revision));
                    self.observe_pod(view, ObservedVia::WatchUpdate);
                }
                WatchEvent::Left(view) => {
                    self.advance_revision(Some(view.revision));
                    self.observe_pod(view, ObservedVia::WatchRemoval);
                }
                WatchEvent::Bookmark(revision) => {
                    self.advance_revision(Some(*revision));
                }
                WatchEvent::Undecodable(_) => {}
            },
            Input::Answered { action, outcome } => self.on_response(now, *action, outcome),
            Input::Wake | Input::Relist => {}
        }
    }

    /// Executors that are over are forgotten, once the engine was told where it was to be; but not where something
    /// `comes` of them still.
    pub(super) fn prune(&mut self, may_have_events: &impl Fn(ExecutorId) -> bool) {
        self.executors.retain(|id, record| {
            if record.created_revision.is_some() {
                // Which of the two is newer is all that counts of them.
                record.created_revision = record.created_revision.max(record.observed_revision);
            }
            let reported = record.lost.is_some() || !record.started;
            let finished = record.is_settled() && reported && record.open_writes == 0;
            !finished || may_have_events(*id)
        });
    }

    /// Those that are not settled; all that may be there are among them.
    fn unsettled(&self) -> impl Iterator<Item = &ExecutorRecord> {
        let record = |id| self.executors.get(id);
        self.unsettled.iter().filter_map(record)
    }

    /// How many of that group it has to think are there and stay: at most.
    #[must_use]
    pub fn believed_count(&self, group: &Group) -> u64 {
        let in_group = self.unsettled().filter(|record| record.group == *group);
        let present =
            in_group.filter(|record| record.was_requested_or_observed() && record.may_stay());
        present.count() as u64
    }

    /// COST: whether the fleet may be suspended: nobody has work.
    pub(super) fn may_suspend_when_idle(&self) -> bool {
        // One that only the engine has spoken of is of no group, and keeps none awake.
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

    /// The same, where it ends for that.
    pub(super) fn may_shut_down_when_idle(&self) -> bool {
        self.idle_shutdown.is_some() && self.may_suspend_when_idle()
    }

    /// Once it has begun to end for that, it does, whoever has work by then.
    fn commit_idle_shutdown(&mut self) {
        self.shutdown = self.shutdown.max(self.idle_shutdown);
    }

    /// It lets executors go since they are not wanted. Where it sleeps, all are.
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
        // Those that are shown later are looked at then.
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
            self.suspended = suspended;
        }
        if self.suspended {
            // One that is named only now is suspended with the others: who is drained by that goes on (SHRINK-4).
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
                // Let go for good, whatever is said of its group later; one that has no use for a drain is not.
                let is_known = record.creates > 0 || record.adopted;
                record.drained_while_unwanted |=
                    unwanted && is_known && (record.registered || record.started);
            }
            EngineReport::Metric { .. } => {}
        }
    }

    /// Something other than a listing is shown at that revision.
    fn advance_revision(&mut self, revision: Option<Revision>) {
        if revision > self.newest {
            self.newest = revision;
            // A cluster that has gone back gives out none that is new (SEE-2).
            self.stale_lists.reset();
        }
    }

    /// It is shown a pod; whose that is.
    fn observe_pod(&mut self, view: &PodView, via: ObservedVia) -> Option<ExecutorId> {
        let id: ExecutorId = view.labels.executor.as_deref()?.parse().ok()?;
        let (check_all_containers, removed) =
            (self.check_all_containers, via == ObservedVia::WatchRemoval);
        let is_event = !matches!(via, ObservedVia::List { .. });
        // An event that the last listing accounts for changes nothing (SEE-2): what that lacked was gone by then.
        let covered = is_event && self.listed.is_some_and(|listed| view.revision <= listed);
        let earlier = id.incarnation < self.incarnation;
        let record = self.record_mut(id);
        if covered && record.uid.is_none() {
            return Some(id);
        }
        // Of one that another controller asked for, it can't know that there was one before under this name.
        let is_other_pod = record.uid.as_ref().is_some_and(|uid| *uid != view.uid);
        if is_other_pod && record.gone && record.creates == 0 {
            *record = ExecutorRecord::default();
        }
        // And what it was shown of one that it has not taken in is no past of it: that begins with what it is taken in by.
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
            // A ghost, or what came after: not the pod that this executor is. That was gone by then, write and all.
            if removed {
                record.failed_write = None;
            }
            record
                .awaited_revision
                .take_if(|revision| *revision <= view.revision);
            // A ghost can lose our label, too (SEE-4); with that again, it is in view.
            let previous = record.ghost_left_view.as_ref();
            if previous.is_none_or(|(_, revision)| *revision < view.revision) {
                let leaves_view =
                    removed && view.deleting.is_none() && !is_finished(view, check_all_containers);
                record.ghost_left_view = leaves_view.then(|| (view.uid.clone(), view.revision));
            }
            return Some(id);
        }
        // Its create was answered with what is newer (GROW-3).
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
        // What is seen to have changed is decided anew: it waits for nothing.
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
        // What it was shown as a later incarnation's is no news to it by an event that says the same (SEE-2).
        let is_new = !is_event || !covered && record.observed_revision < Some(view.revision);
        record.adopted |= earlier && is_new;
        record.uid = Some(view.uid.clone());
        let maybe_set_aside = via
            == ObservedVia::List {
                maybe_set_aside: true,
            };
        if maybe_set_aside {
            record.before_suspect_list = Some((record.observed_revision, record.end.clone()));
        }
        record.observed_revision = Some(view.revision);
        if !maybe_set_aside {
            record.trusted_revision = record.observed_revision;
        }
        record.create_confirmed = true;
        record.disrupted |= view.disruption.is_some();
        record.main_status_lost |= view.phase == Phase::Running && view.main.is_none();
        if let Some(end) =
            end_of(view, removed, check_all_containers).filter(|_| record.end.is_none())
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
            // With our label again, it is in view.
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

    fn on_response(&mut self, now: Time, action: ActionId, outcome: &Outcome) {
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
                    // What was shown since may be an earlier resize that landed late.
                    let newer = record
                        .observed_revision
                        .zip(*revision)
                        .is_some_and(|(observed, at)| observed > at);
                    record.resized = Some(*memory).filter(|_| !newer);
                }
                if is_create {
                    record.create_confirmed = true;
                    record.created_revision = *revision;
                    // What was shown first is the executor; a late copy of its create may have made another.
                    record.uid = record.uid.take().or(uid.clone());
                } else {
                    // What is out of view is not shown again.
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
                        // GROW-3: of one that was never shown, that is its first sight.
                        if record.observed_revision.is_none()
                            && record.uid.as_ref() == Some(&view.uid)
                        {
                            record.disrupted |= view.disruption.is_some();
                            record.end = record
                                .end
                                .take()
                                .or_else(|| end_of(view, false, check_all_containers));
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
            Outcome::Changed => {
                record.failed_write = None;
                // It came too late: the executor is let live, as if it had never been asked for.
                if record.conditional_delete && !record.maybe_deleted {
                    record.marked_for_deletion = false;
                    record.conditional_delete = false;
                    // One that was seen going by then has its cause by that delete (END-1).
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
        }
    }
}
