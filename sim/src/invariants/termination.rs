//! Determines how a pod terminated from what the simulation did to it.
//!
//! This module must not use the product's termination table, because S7 could then not detect a
//! wrong row in that table.

use evenkeel::core::{
    Revision, Uid,
    input::{ContainerView, Phase},
    observed::PodView,
};
use serde::Serialize;
use std::collections::BTreeMap;

/// How a pod's termination began.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum End {
    /// The main container exited with an error or was OOM-killed.
    Failed {
        /// Exit code of the main container.
        exit_code: i32,
    },
    /// The main container exited with code 0, or the pod reached the end of its intended lifetime.
    Completed,
    /// The pod was evicted or deleted, which is not a failure of the executor.
    Voluntary,
    /// The pod failed without an exit code, because no container was ever created.
    Refused,
}

/// An injected termination that looks like a different one in the pod's status.
///
/// For all other faults, a `status.reason` means that the node ended the pod, and an exit code
/// without one is the program's own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Injected {
    /// The kubelet evicted the pod for exceeding the disk limit in its own template.
    OwnDiskLimit,
    /// The node gave a reason, but the pod failed because of its template or its program.
    PodFailure,
    /// The pod reached its `activeDeadlineSeconds`.
    Deadline,
    /// The node lost the main container and made up an exit code for it.
    NodeFailure,
    /// A back end no longer lists the job. Only views with an unknown end show this, because a slow
    /// list can still deliver the actual one.
    Forgotten,
}

/// The [`Injected`] terminations by pod UID, each with the first revision that shows it.
#[derive(Clone, Debug, Default)]
pub(super) struct InjectedTerminations(BTreeMap<Uid, Vec<(Revision, Injected)>>);

impl InjectedTerminations {
    pub fn record(&mut self, uid: Uid, since: Revision, injected: Injected) {
        self.0.entry(uid).or_default().push((since, injected));
    }

    /// Returns the latest termination that was injected before this view was taken.
    fn shown_by(&self, view: &PodView) -> Option<Injected> {
        let mut newest_first = self.0.get(&view.uid)?.iter().rev();
        let (_, injected) = newest_first.find(|(since, injected)| {
            *since <= view.revision
                && (*injected != Injected::Forgotten || view.reason.as_deref() == Some("Unknown"))
        })?;
        Some(*injected)
    }

    /// END-4: returns whether the view shows a failure that counts even if a disruption came first.
    /// That holds only for the pod's own disk limit, because a replacement would exceed it too.
    pub fn overrides_disruption(&self, view: &PodView) -> bool {
        view.deleting.is_none() && self.shown_by(view) == Some(Injected::OwnDiskLimit)
    }

    /// Returns whether the view shows a failure that has erased the signs of any earlier end. A
    /// controller that has not observed that end can only report the failure.
    pub fn erases_earlier_end(&self, view: &PodView) -> bool {
        self.overrides_disruption(view) || self.shown_by(view) == Some(Injected::PodFailure)
    }

    /// Classifies the pod's termination, or returns `None` if the pod is not terminating.
    pub fn end_of(&self, view: &PodView, gone: bool, check_all_containers: bool) -> Option<End> {
        let finished = is_finished(view, check_all_containers);
        if !finished && view.deleting.is_none() && !gone {
            return None;
        }
        let disrupted = view.disruption.is_some() && !self.overrides_disruption(view);
        if !finished || view.deleting.is_some() || disrupted {
            return Some(End::Voluntary);
        }
        let exit_code = match &view.main {
            Some(ContainerView::Terminated { exit_code, .. }) => Some(*exit_code),
            _ => (view.phase == Phase::Succeeded).then_some(0),
        };
        let failed = exit_code.map_or(End::Refused, |exit_code| End::Failed { exit_code });
        Some(match self.shown_by(view) {
            Some(Injected::OwnDiskLimit | Injected::PodFailure | Injected::Forgotten) => failed,
            Some(Injected::Deadline) => End::Completed,
            Some(Injected::NodeFailure) => End::Voluntary,
            None if view.reason.is_some() => End::Voluntary,
            None if exit_code == Some(0) => End::Completed,
            None => failed,
        })
    }
}

/// Returns whether the pod or its main container has terminated. With `check_all_containers`, a
/// failed sidecar also counts.
pub(super) fn is_finished(view: &PodView, check_all_containers: bool) -> bool {
    matches!(view.phase, Phase::Succeeded | Phase::Failed)
        || matches!(view.main, Some(ContainerView::Terminated { .. }))
        || (check_all_containers && view.sidecar_failed)
}
