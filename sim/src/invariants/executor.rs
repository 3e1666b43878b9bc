//! Per-executor state in the model of a controller, and helpers that describe the controller's
//! actions.

use super::ground_truth::End;
use evenkeel::core::{
    Group, Revision, Time, Uid,
    input::Phase,
    observed::{PodView, RecordedState, Stopped},
    output::{Action, Cause, Why},
};
use serde::Serialize;
use std::collections::BTreeSet;

/// An action that the controller issued and that has no response yet.
#[derive(Clone, Debug, Serialize)]
pub struct PendingAction {
    /// The issued action.
    pub action: Action,
    /// The rule that caused the action.
    #[serde(rename = "why")]
    pub rule: Why,
    /// Simulation time at which the action was issued.
    pub at: Time,
}

/// The state of one executor, reconstructed from one controller's inputs and outputs.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ExecutorRecord {
    /// The executor's group.
    pub group: Group,
    /// Number of writes for this executor that have no response yet.
    #[serde(rename = "open")]
    pub open_writes: u32,
    /// The template that the controller created the executor from, if it did.
    #[serde(skip)]
    pub(super) template: Option<u64>,
    /// Number of creates that the controller issued for this executor.
    pub creates: u32,
    /// Whether the pod is known to exist or to have existed, from a definite create response or an
    /// observation.
    #[serde(rename = "definite")]
    pub create_confirmed: bool,
    /// Whether a create got any response other than a refusal, so that the pod may exist.
    #[serde(rename = "maybe_made")]
    pub maybe_created: bool,
    /// UID of the pod, once it was observed or its create succeeded.
    pub uid: Option<Uid>,
    /// The newest revision at which the controller observed the pod.
    #[serde(rename = "shown")]
    pub observed_revision: Option<Revision>,
    /// Like `observed_revision`, but excluding lists that the controller may have set aside without
    /// applying them (SHRINK-5).
    #[serde(rename = "surely_shown")]
    pub(super) trusted_revision: Option<Revision>,
    /// Whether the executor was adopted (SEE-3): it was observed as part of an earlier incarnation,
    /// or reported as started. A pod of a later incarnation is ignored until the controller
    /// reacquires the lease.
    #[serde(rename = "taken_in")]
    pub(super) adopted: bool,
    /// Whether the controller observed that the pod is gone.
    pub gone: bool,
    /// Whether `gone` was inferred from a list that omitted the pod. Such a list may have been
    /// incomplete.
    #[serde(rename = "lacking")]
    pub(super) gone_by_list: bool,
    /// Whether `gone` came from a list that the controller may still turn out to have set aside
    /// (SHRINK-5).
    #[serde(rename = "gone_doubted")]
    pub(super) gone_unconfirmed: bool,
    /// The observed revision, the end and `create_confirmed` from before such an unconfirmed list.
    /// They are restored if the list was set aside.
    #[serde(rename = "before_doubt")]
    pub(super) before_suspect_list: Option<(Option<Revision>, Option<End>, bool)>,
    /// Whether the pod was never observed, and was missing from a list that was requested after its
    /// create got a response.
    #[serde(rename = "lacked")]
    pub(super) omitted_after_create: bool,
    /// The controller's total number of action responses when this executor's latest create got its
    /// response.
    #[serde(skip)]
    pub(super) create_response_index: u64,
    /// The first termination that the controller observed.
    pub end: Option<End>,
    /// Whether `end` came from a list that the controller may have set aside without applying it
    /// (SHRINK-5).
    #[serde(rename = "end_doubted")]
    pub(super) end_unconfirmed: bool,
    /// Whether the pod was observed as running with no status for its main container. The node then
    /// caused the container's exit.
    #[serde(rename = "taken_back")]
    pub(super) main_status_lost: bool,
    /// Whether the pod was running and Ready in its latest observation.
    #[serde(skip)]
    pub(super) pod_ready: Observed,
    /// Whether the pod was running in its latest observation.
    #[serde(skip)]
    pub(super) running: Observed,
    /// Whether the pod had to leave its node in its latest observation.
    #[serde(skip)]
    pub(super) displaced: Observed,
    /// Whether the pod had a node in its latest observation.
    #[serde(skip)]
    pub(super) scheduled: Observed,
    /// Whether the pod was waiting in a queue in its latest observation.
    #[serde(skip)]
    pub(super) queued: Observed,
    /// The revisions at which a pod with this name, which may be a ghost, was observed pending or with
    /// its worker waiting for a restart.
    #[serde(skip)]
    pub(super) stopped_revisions: BTreeSet<Revision>,
    /// The revision that the successful create returned.
    #[serde(rename = "made")]
    pub created_revision: Option<Revision>,
    /// Revision of a successful write that the controller has not observed yet. The write stays
    /// open until then.
    #[serde(rename = "closes_at")]
    pub awaited_revision: Option<Revision>,
    /// The most recent write that failed.
    #[serde(rename = "failed")]
    pub failed_write: Option<FailedWrite>,
    /// The verb and target pod UID of each write that succeeded.
    #[serde(rename = "done")]
    pub completed_writes: BTreeSet<(&'static str, Option<Uid>)>,
    /// Whether the engine reported the executor as registered.
    pub registered: bool,
    /// Simulation time at which the engine was first asked to drain the executor.
    pub draining: Option<Time>,
    /// The rule that caused the most recent drain request.
    #[serde(rename = "drained_for")]
    pub(super) drain_rule: Option<Why>,
    /// Whether the engine reported the executor as drained.
    pub drained: bool,
    /// Whether the drain was reported while the group was removed or suspended. The executor is
    /// then deleted regardless of what requested the drain, even if the delete is delayed until the
    /// group is wanted again (SHRINK-4).
    #[serde(rename = "drained_unwanted")]
    pub(super) drained_while_unwanted: bool,
    /// Whether the create was rejected permanently, or a foreign pod has the executor's name.
    pub rejected: bool,
    /// Whether the controller issued a delete before it observed any sign of termination.
    pub deleted_first: bool,
    /// The memory from the last successful resize, in bytes.
    pub resized: Option<u64>,
    /// Whether the last delete had a revision precondition. If the precondition fails, the executor
    /// keeps running.
    #[serde(rename = "bound")]
    pub conditional_delete: bool,
    /// Whether a delete had an unclear outcome, so that it may have been applied.
    pub maybe_deleted: bool,
    /// Whether the engine or the pod's status announced a disruption.
    pub disrupted: bool,
    /// Whether the engine released or killed the executor.
    #[serde(rename = "let_go")]
    pub released: bool,
    /// Whether the pod belongs to a Fleet. W1 checks the end of its drain against its real tasks.
    #[serde(skip)]
    pub(super) has_operator: bool,
    /// Whether a container of a Fleet's pod has ended for good. The pod is drained, and ends later.
    #[serde(skip)]
    pub(super) has_lost_container: bool,
    /// Whether the label of a Fleet's pod says that its worker has reported.
    #[serde(skip)]
    pub(super) has_recorded_report: bool,
    /// The template that the label of a Fleet's pod names.
    #[serde(skip)]
    pub(super) labeled_template: Option<u64>,
    /// Whether the engine reported the executor as idle.
    pub idle: bool,
    /// Whether the controller has decided to delete the executor.
    #[serde(rename = "condemned")]
    pub marked_for_deletion: bool,
    /// Whether the controller issued a delete without a UID, because it did not know whether the
    /// pod existed.
    #[serde(rename = "withdrawn")]
    pub deleted_by_name: bool,
    /// Whether the pod left the watch without having terminated or been deleted, which happens when
    /// its label is removed.
    #[serde(rename = "strayed")]
    pub left_view: bool,
    /// UID and revision of a ghost pod with this name, if that pod was last seen leaving the watch
    /// as in `left_view`.
    #[serde(rename = "ghost_strayed")]
    pub(super) ghost_left_view: Option<(Uid, Revision)>,
    /// The cause with which the executor was reported to the engine as lost.
    pub lost: Option<Cause>,
    /// Whether the executor was reported to the engine as started.
    pub started: bool,
    /// Whether the controller asked the engine to refuse the executor.
    pub refused: bool,
    /// Whether the executor has registered since it was last refused.
    #[serde(rename = "registered_since")]
    pub registered_since_refusal: bool,
    /// Whether the controller reported a pod with this name as a ghost, or as having lost the fleet
    /// label.
    #[serde(rename = "strange")]
    pub ghost_or_unlabeled: bool,
}

/// A property of a pod as the controller knows it. That is uncertain after a list that the
/// controller may have set aside (SHRINK-5).
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Observed {
    pub certainly: bool,
    pub possibly: bool,
}

impl Observed {
    pub fn update(&mut self, value: bool, maybe_set_aside: bool) {
        self.certainly = value && (self.certainly || !maybe_set_aside);
        self.possibly = value || (self.possibly && maybe_set_aside);
    }
}

/// The parameter that distinguishes an action from others with the same verb.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum ActionParam {
    /// The revision precondition of a delete.
    #[serde(rename = "To")]
    Revision(Revision),
    /// The memory that a resize requests, in bytes.
    Memory(u64),
}

/// A write that failed or had an unclear outcome.
#[derive(Clone, Debug, Serialize)]
pub struct FailedWrite {
    /// The verb of the write, as returned by [`verb`].
    pub verb: &'static str,
    /// The rule that caused the write.
    #[serde(rename = "why")]
    pub rule: Why,
    /// The revision precondition or requested memory of the write, if any.
    #[serde(rename = "bound")]
    pub param: Option<ActionParam>,
    /// UID of the target pod, if the write specified one.
    pub uid: Option<Uid>,
    /// Simulation time of the latest failure response.
    pub at: Time,
    /// Simulation time of the first of the consecutive failures.
    #[serde(rename = "first")]
    pub first_failed_at: Time,
    /// Number of consecutive failures.
    #[serde(rename = "times")]
    pub count: u32,
}

impl FailedWrite {
    /// Returns whether `action` would be a retry of this failed write.
    #[must_use]
    pub fn matches(&self, action: &Action, rule: Why) -> bool {
        self.verb == verb(action)
            && self.rule == rule
            && self.param == param_of(action)
            && self.uid == uid_of(action)
    }
}

impl ExecutorRecord {
    /// Returns whether the executor was requested or observed, and `view` has its UID (or the UID
    /// is still unknown).
    #[must_use]
    pub fn matches_pod(&self, view: &PodView) -> bool {
        self.was_requested_or_observed() && self.uid.as_ref().is_none_or(|uid| *uid == view.uid)
    }

    /// Records the parts of a pod's status that rollouts depend on. `uncertain` is true if the
    /// controller may not have applied the view.
    pub(super) fn observe_status(&mut self, view: &PodView, uncertain: bool) {
        let is_ready = view.phase == Phase::Running && view.ready;
        self.pod_ready.update(is_ready, uncertain);
        self.running.update(view.phase == Phase::Running, uncertain);
        self.displaced.update(view.worker.displaced, uncertain);
        self.scheduled.update(view.node.is_some(), uncertain);
        let is_queued = view.conditions.queued;
        self.queued.update(is_queued, uncertain);
        if let Some(pod) = &view.worker_pod {
            // SERVICE: the pod records an eviction and an earlier operator's drain. A worker is also
            // replaced if one of its containers has ended for good.
            self.has_lost_container |= pod.has_stopped_container
                && view.worker.restarts.is_none()
                && view.phase == Phase::Running;
            self.released |= view.worker.evicted
                || view.worker.recorded == RecordedState::Draining
                || pod.draining_since.is_some()
                || self.has_lost_container;
            (self.has_operator, self.labeled_template) = (true, view.labels.template);
            self.has_recorded_report |= view.worker.recorded.has_reported();
            self.registered |= view.worker.recorded.has_reported() && view.phase == Phase::Running;
        }
    }

    /// Records the revision of `view` if it shows that the pod's worker does not run.
    pub(super) fn observe_stop(&mut self, view: &PodView) {
        if view.phase == Phase::Pending || view.worker.stopped == Stopped::Worker {
            self.stopped_revisions.insert(view.revision);
        }
    }

    /// Returns whether the pod that `action` targets has left the watch, so that the action's
    /// result cannot be observed.
    pub(super) fn is_out_of_view(&self, action: &Action) -> bool {
        let ghost = self.ghost_left_view.as_ref().map(|(uid, _)| uid);
        self.gone || ghost.is_some_and(|ghost| uid_of(action).as_ref() == Some(ghost))
    }

    /// Returns whether this controller considers the executor to be on its way out, so that it no
    /// longer counts toward the target.
    #[must_use]
    pub fn is_leaving(&self) -> bool {
        self.marked_for_deletion
            || self.draining.is_some()
            || self.drained_while_unwanted
            || self.disrupted
            || self.lost.is_some()
            || self.released
            || self.refused
            || self.ghost_or_unlabeled
    }

    /// END-3: returns whether the executor was reported lost because a list omitted it, although
    /// the engine had reported it as registered. The registration implies that the pod was created,
    /// even without a create response. However, the engine may have been wrong, so the pod may
    /// still be created later.
    pub(super) fn is_missing(&self) -> bool {
        self.registered && self.lost == Some(Cause::Missing)
    }

    /// Returns whether the executor was requested or observed. Otherwise, it is only an id that the
    /// engine mentioned.
    pub(super) fn was_requested_or_observed(&self) -> bool {
        self.creates > 0 || self.observed_revision.is_some()
    }

    /// Returns whether lists cannot change this record and it counts toward no target, until
    /// another event mentions the executor.
    pub(super) fn is_unaffected_by_lists(&self) -> bool {
        let observed = self.uid.is_some()
            || self.observed_revision.is_some()
            || self.awaited_revision.is_some();
        let may_be_omitted = self.maybe_created && !self.omitted_after_create;
        let counts = self.was_requested_or_observed() && self.may_stay();
        self.is_settled() || !observed && !may_be_omitted && !counts
    }

    /// Returns whether the pod is definitely gone and no write is outstanding, so that a list that
    /// omits it changes nothing.
    pub(super) fn is_settled(&self) -> bool {
        let is_waiting = self.failed_write.is_some() || self.awaited_revision.is_some();
        self.gone && self.end.is_some() && !self.gone_by_list && !is_waiting
    }

    /// Returns whether the controller definitely observed the termination. A container that
    /// restarts in the pod afterward is no longer this executor (SEE-1).
    pub(super) fn was_observed_terminated(&self) -> bool {
        self.end.is_some() && !self.end_unconfirmed && !self.gone
    }

    /// Returns whether the controller may believe that the executor exists and will keep running.
    pub(super) fn may_stay(&self) -> bool {
        let being_deleted = self.marked_for_deletion && !self.conditional_delete;
        let ended = self.gone || self.end.is_some();
        let finished = ended && !self.gone_unconfirmed || self.lost.is_some();
        let leaving = self.draining.is_some() || self.refused || self.ghost_or_unlabeled;
        !being_deleted && !finished && !leaving
    }
}

/// Returns the UID of the pod that `action` targets, if it specifies one.
#[must_use]
pub fn uid_of(action: &Action) -> Option<Uid> {
    match action {
        Action::Delete { uid, .. } => uid.clone(),
        Action::MarkFinished { uid, .. } | Action::Resize { uid, .. } => Some(uid.clone()),
        _ => None,
    }
}

/// Returns the parameter that distinguishes `action` from other actions with the same verb.
#[must_use]
pub fn param_of(action: &Action) -> Option<ActionParam> {
    match action {
        Action::Delete { revision, .. } => revision.map(ActionParam::Revision),
        Action::Resize { memory, .. } => Some(ActionParam::Memory(*memory)),
        _ => None,
    }
}

/// Returns the name of the action's verb, as used in reports and messages.
#[must_use]
pub fn verb(action: &Action) -> &'static str {
    match action {
        Action::Create { .. } => "create",
        Action::Delete { .. } => "delete",
        Action::MarkFinished { .. } => "mark",
        Action::Resize { .. } => "resize",
        Action::CreateClaim { .. } => "create claim",
        Action::DeleteClaim { .. } => "delete claim",
    }
}
