//! SEE-2, SEE-3: what a view of a pod is of, given what is known.

use super::{
    Snapshot,
    record::{Executor, Pod},
    view::ViewSource,
};
use crate::{input::PodView, types::ExecutorId};

/// What a view is of, given what is known.
pub(super) enum PodMatch {
    /// Older than what is known, or the same: changes nothing.
    Stale,
    /// The pod of the executor of that id.
    Executor,
    /// A pod of an executor that has ended.
    Ghost,
    /// A second one under an executor's name, so that its own is gone.
    NameReused,
    /// An executor of an earlier incarnation, or one that only registered so far.
    Adoption,
    /// An id of ours that was never given out.
    NeverIssued,
}

impl Snapshot {
    /// A view of a pod of that executor's name.
    pub(super) fn match_executor(
        &self,
        id: ExecutorId,
        executor: &Executor,
        view: &PodView,
        source: ViewSource,
    ) -> PodMatch {
        let same_uid = executor.uid().is_none_or(|uid| *uid == view.uid);
        let is_stale = match &executor.pod {
            Pod::Gone => return self.match_tombstone(id, view, source),
            Pod::Unseen { .. } if same_uid => self.is_covered(view, source),
            Pod::Unseen { .. } | Pod::Seen(_) => {
                let known = executor.revision();
                known.is_some_and(|known| view.revision <= known)
            }
        };
        match is_stale {
            true => PodMatch::Stale,
            false if same_uid => PodMatch::Executor,
            false => PodMatch::NameReused,
        }
    }

    /// A view of a pod of whose name there is no executor.
    pub(super) fn match_untracked(
        &self,
        id: ExecutorId,
        view: &PodView,
        source: ViewSource,
    ) -> PodMatch {
        if self.is_covered(view, source) {
            PodMatch::Stale
        } else if self.tombstones.contains_key(&id) {
            self.match_tombstone(id, view, source)
        } else {
            self.match_by_id(id)
        }
    }

    /// A pod of an executor that is not known, and was not seen going.
    fn match_by_id(&self, id: ExecutorId) -> PodMatch {
        if self.was_issued(id) || self.ended_adopted.contains(&id) {
            PodMatch::Ghost
        } else if id.incarnation == self.leadership.incarnation {
            PodMatch::NeverIssued
        } else {
            PodMatch::Adoption
        }
    }

    /// A view of a pod whose executor is known to have gone.
    fn match_tombstone(&self, id: ExecutorId, view: &PodView, source: ViewSource) -> PodMatch {
        let Some(tombstone) = self.tombstones.get(&id) else {
            return PodMatch::Stale;
        };
        let same_uid = tombstone.uid.as_ref() == Some(&view.uid);
        let is_stale = match (tombstone.revision, source) {
            (Some(revision), ViewSource::Event) => view.revision <= revision,
            // It was not seen going.
            (Some(_), _) if tombstone.last_view.is_some() && same_uid => false,
            // A later listing that shows it: an earlier one that lacked it was wrong.
            (Some(gone), ViewSource::Listed(bounds)) => bounds.revision < gone,
            // An answer said that it was gone: what was on its way by then is older.
            (None, ViewSource::Event) => same_uid,
            (None, ViewSource::Listed(bounds)) => same_uid && bounds.started <= tombstone.at,
        };
        if is_stale {
            PodMatch::Stale
        } else if tombstone.ours {
            PodMatch::Ghost
        } else {
            self.match_by_id(id)
        }
    }

    /// An event that the last listing already accounts for: an object that it lacked was gone by then.
    pub(super) fn is_covered(&self, view: &PodView, source: ViewSource) -> bool {
        source == ViewSource::Event
            && self
                .view
                .complete_to
                .is_some_and(|revision| view.revision <= revision)
    }
}
