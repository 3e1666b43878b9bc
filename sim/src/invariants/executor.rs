//! What one controller was told and has said of one executor, and what its effects are about.

use super::ground_truth::End;
use evenkeel::core::{
    Group, Revision, Time, Uid,
    input::PodView,
    output::{Action, Cause, Why},
};
use serde::Serialize;
use std::collections::BTreeSet;

/// An effect that was asked for.
#[derive(Clone, Debug, Serialize)]
pub struct PendingAction {
    /// What.
    pub action: Action,
    /// The rule behind it.
    #[serde(rename = "why")]
    pub rule: Why,
    /// When, by the world's clock.
    pub at: Time,
}

/// What one controller was told and has said of one executor.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ExecutorRecord {
    /// Its group.
    pub group: Group,
    /// The effects of its own that have no answer.
    #[serde(rename = "open")]
    pub open_writes: u32,
    /// Its creates: how many it asked for.
    pub creates: u32,
    /// Its create was answered for good, or it was shown: it is there, or was.
    #[serde(rename = "definite")]
    pub create_confirmed: bool,
    /// A create of it was answered otherwise than by a refusal.
    #[serde(rename = "maybe_made")]
    pub maybe_created: bool,
    /// It was shown, or its create was answered done.
    pub uid: Option<Uid>,
    /// The newest revision that it was shown at.
    #[serde(rename = "shown")]
    pub observed_revision: Option<Revision>,
    /// The same, but for listings that may have been kept aside (SHRINK-5): it need not have looked at them.
    #[serde(rename = "surely_shown")]
    pub(super) trusted_revision: Option<Revision>,
    /// It was shown, or said to have started, as one of an earlier incarnation: it was taken in (SEE-3). One of a later
    /// incarnation is not looked at before the lease is taken anew.
    #[serde(rename = "taken_in")]
    pub(super) adopted: bool,
    /// It was shown as gone.
    pub gone: bool,
    /// That was by a listing that lacked it, which may have lacked more than was right.
    #[serde(rename = "lacking")]
    pub(super) gone_by_list: bool,
    /// And it is not yet said whether that listing was kept aside (SHRINK-5).
    #[serde(rename = "gone_doubted")]
    pub(super) gone_unconfirmed: bool,
    /// The revision and the end that it was shown before a listing of which that is not yet said.
    #[serde(rename = "before_doubt")]
    pub(super) before_suspect_list: Option<(Option<Revision>, Option<End>)>,
    /// It was never shown, and a listing that was asked for after its create had been answered lacked it.
    #[serde(rename = "lacked")]
    pub(super) omitted_after_create: bool,
    /// How many effects had been answered when its create was, the last time.
    #[serde(skip)]
    pub(super) create_response_index: u64,
    /// The first end that it was shown.
    pub end: Option<End>,
    /// That was by a listing that may have been kept aside (SHRINK-5): it need not have looked at it.
    #[serde(rename = "end_doubted")]
    pub(super) end_unconfirmed: bool,
    /// It was shown running while its node said nothing of its main container: what that ended with is the node's doing.
    #[serde(rename = "taken_back")]
    pub(super) main_status_lost: bool,
    /// The revision at which its create was answered done.
    #[serde(rename = "made")]
    pub created_revision: Option<Revision>,
    /// A write that was answered done closes when it was shown at this revision.
    #[serde(rename = "closes_at")]
    pub awaited_revision: Option<Revision>,
    /// The last effect that failed.
    #[serde(rename = "failed")]
    pub failed_write: Option<FailedWrite>,
    /// The effects that were answered done, and on which pod.
    #[serde(rename = "done")]
    pub completed_writes: BTreeSet<(&'static str, Option<Uid>)>,
    /// The engine said that it registered.
    pub registered: bool,
    /// The engine was asked to drain it, by the world's clock then.
    pub draining: Option<Time>,
    /// The rule behind that, the last time.
    #[serde(rename = "drained_for")]
    pub(super) drain_rule: Option<Why>,
    /// The engine said that it is drained.
    pub drained: bool,
    /// That was while nothing was wanted of its group: it goes, whoever asked for it, though it may have to wait for its
    /// delete until the group is wanted again (SHRINK-4).
    #[serde(rename = "drained_unwanted")]
    pub(super) drained_while_unwanted: bool,
    /// Its create was refused for good, or its name is a stranger's.
    pub rejected: bool,
    /// Its delete was asked for before anything of its end was shown.
    pub deleted_first: bool,
    /// The memory that it was last given.
    pub resized: Option<u64>,
    /// Its last delete was bound to a revision: it may come too late, and then the executor is let live.
    #[serde(rename = "bound")]
    pub conditional_delete: bool,
    /// The answer to a delete of it was lost: it may have landed.
    pub maybe_deleted: bool,
    /// The engine said that it will be lost.
    pub disrupted: bool,
    /// The engine let it go or killed it.
    #[serde(rename = "let_go")]
    pub released: bool,
    /// The engine said that it is idle.
    pub idle: bool,
    /// A deletion was decided.
    #[serde(rename = "condemned")]
    pub marked_for_deletion: bool,
    /// It was to be deleted by name, when nobody knew whether it was there.
    #[serde(rename = "withdrawn")]
    pub deleted_by_name: bool,
    /// It was shown leaving the view, neither ended nor deleted.
    #[serde(rename = "strayed")]
    pub left_view: bool,
    /// A ghost of its name that was last shown leaving the view like that, and at which revision.
    #[serde(rename = "ghost_strayed")]
    pub(super) ghost_left_view: Option<(Uid, Revision)>,
    /// The engine was told its end.
    pub lost: Option<Cause>,
    /// The engine was told that it started.
    pub started: bool,
    /// The engine was told to refuse it.
    pub refused: bool,
    /// It registered after it was refused last.
    #[serde(rename = "registered_since")]
    pub registered_since_refusal: bool,
    /// A pod of its name was said to be a ghost, or to have lost our label.
    #[serde(rename = "strange")]
    pub ghost_or_unlabeled: bool,
}

/// What an action is bound to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum ActionParam {
    /// The pod at that revision.
    #[serde(rename = "To")]
    Revision(Revision),
    /// The memory that is asked for, in bytes.
    Memory(u64),
}

/// An effect that failed, or may have.
#[derive(Clone, Debug, Serialize)]
pub struct FailedWrite {
    /// What was asked.
    pub verb: &'static str,
    /// The rule behind it.
    #[serde(rename = "why")]
    pub rule: Why,
    /// What it was bound to.
    #[serde(rename = "bound")]
    pub param: Option<ActionParam>,
    /// Which pod it was about, where it said so.
    pub uid: Option<Uid>,
    /// When its answer came, by the world's clock.
    pub at: Time,
    /// When the first of those in a row was.
    #[serde(rename = "first")]
    pub first_failed_at: Time,
    /// How many times in a row it has.
    #[serde(rename = "times")]
    pub count: u32,
}

impl FailedWrite {
    /// Whether that would be the same once more.
    #[must_use]
    pub fn matches(&self, action: &Action, rule: Why) -> bool {
        self.verb == verb(action)
            && self.rule == rule
            && self.param == param_of(action)
            && self.uid == uid_of(action)
    }
}

impl ExecutorRecord {
    /// It was asked for or shown, and is the one of that UID.
    #[must_use]
    pub fn matches_pod(&self, view: &PodView) -> bool {
        self.was_requested_or_observed() && self.uid.as_ref().is_none_or(|uid| *uid == view.uid)
    }

    /// The pod that an action of its own is about is out of view: what becomes of it is not shown.
    pub(super) fn is_out_of_view(&self, action: &Action) -> bool {
        let ghost = self.ghost_left_view.as_ref().map(|(uid, _)| uid);
        self.gone || ghost.is_some_and(|ghost| uid_of(action).as_ref() == Some(ghost))
    }

    /// It is on its way out, as far as this controller has said: it does not count any more.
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

    /// END-3: the engine said that it registered, so its pod was made, though its create may have no answer yet; and it
    /// was told lost for not being in a listing. The engine may have been wrong, and it may come to be after all.
    pub(super) fn is_missing(&self) -> bool {
        self.registered && self.lost == Some(Cause::Missing)
    }

    /// Else it is no more than a name that the engine gave.
    pub(super) fn was_requested_or_observed(&self) -> bool {
        self.creates > 0 || self.observed_revision.is_some()
    }

    /// A listing changes nothing of it, and it counts for nobody, until something else is said of it.
    pub(super) fn is_unaffected_by_lists(&self) -> bool {
        let observed = self.uid.is_some()
            || self.observed_revision.is_some()
            || self.awaited_revision.is_some();
        let may_be_omitted = self.maybe_created && !self.omitted_after_create;
        let counts = self.was_requested_or_observed() && self.may_stay();
        self.is_settled() || !observed && !may_be_omitted && !counts
    }

    /// It was shown as gone, for good, and nothing of it is waited for: a listing that lacks it changes nothing.
    pub(super) fn is_settled(&self) -> bool {
        let is_waiting = self.failed_write.is_some() || self.awaited_revision.is_some();
        self.gone && self.end.is_some() && !self.gone_by_list && !is_waiting
    }

    /// It was shown ended, for sure: what was started again in its pod is not it any more (SEE-1).
    pub(super) fn was_observed_terminated(&self) -> bool {
        self.end.is_some() && !self.end_unconfirmed && !self.gone
    }

    /// Whether this controller may think that it is there and stays.
    pub(super) fn may_stay(&self) -> bool {
        let being_deleted = self.marked_for_deletion && !self.conditional_delete;
        let ended = self.gone || self.end.is_some();
        let finished = ended && !self.gone_unconfirmed || self.lost.is_some();
        let leaving = self.draining.is_some() || self.refused || self.ghost_or_unlabeled;
        !being_deleted && !finished && !leaving
    }
}

/// The pod that an action is about, where it says so.
#[must_use]
pub fn uid_of(action: &Action) -> Option<Uid> {
    match action {
        Action::Delete { uid, .. } => uid.clone(),
        Action::MarkFinished { uid, .. } | Action::Resize { uid, .. } => Some(uid.clone()),
        _ => None,
    }
}

/// What tells an action from another of its kind.
#[must_use]
pub fn param_of(action: &Action) -> Option<ActionParam> {
    match action {
        Action::Delete { revision, .. } => revision.map(ActionParam::Revision),
        Action::Resize { memory, .. } => Some(ActionParam::Memory(*memory)),
        _ => None,
    }
}

/// What an action is called.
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
