//! SEE-3, SEE-4, LIVE-4: orphans, which are pods that have an executor's name but are tracked and
//! deleted independently of that executor.

use super::classify;
use crate::{
    config::Config,
    observed::{Outcome, PodView, Refusal},
    output::{Action, Why},
    plan::{Finding, WakeReason},
    reconcile::Planner,
    rules::{grow::limiter::INITIAL_RETRY_DELAY, service::ghosts},
    snapshot::{MAX_ID, Reducer, Scope, Sent, Write, WriteKind, first_after},
    types::{ExecutorId, Group, Name, Revision, Time, Uid},
};
use serde::{Deserialize, Serialize};
use std::{ops::Bound, sync::Arc};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct OrphanPod {
    pub uid: Uid,
    pub revision: Revision,
    pub kind: OrphanKind,
    /// Whether the pod has a deletion timestamp.
    pub deleting: bool,
    pub write: Write,
    /// The claims that the pod uses (CLAIM).
    pub claims: Vec<Name>,
    /// The group that may not create pods until this one is deleted, because admission control would
    /// probably change their labels too (SEE-4).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub blocks: Option<Group>,
    /// When a delete of an unlabeled pod first succeeded, if it is repeated until the pod is gone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted_at: Option<Time>,
    /// SERVICE: whether the pod is a ghost that is drained instead of being deleted as an orphan.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub needs_drain: bool,
    /// The latest observation of such a ghost, or `None` if only a create's response has shown it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub view: Option<Arc<PodView>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum OrphanKind {
    /// A late copy of an ended executor's pod, or a second pod under an executor's name (SEE-3).
    Ghost,
    /// A pod that lost the fleet's label and is therefore no longer watched (SEE-4).
    #[serde(rename = "Strayed")]
    Unlabeled,
    /// A finished pod that was kept (END-2) and is to be deleted at shutdown (LIVE-4).
    Kept,
}

impl OrphanPod {
    pub fn new(kind: OrphanKind, uid: &Uid, revision: Revision, claims: Vec<Name>) -> Self {
        Self {
            uid: uid.clone(),
            revision,
            kind,
            deleting: false,
            write: Write::None,
            claims,
            blocks: None,
            deleted_at: None,
            needs_drain: false,
            view: None,
        }
    }

    /// SEE-5: returns when the open delete counts as stuck and is no longer waited for.
    pub fn stuck_at(&self, config: &Config) -> Option<Time> {
        self.write.stuck_at(config).filter(|_| !self.deleting)
    }
}

impl OrphanKind {
    pub fn finding(self, name: Name) -> Option<Finding> {
        match self {
            Self::Ghost => Some(Finding::GhostPod(name)),
            Self::Unlabeled => Some(Finding::StrayedPod(name)),
            Self::Kept => None,
        }
    }
}

impl Reducer<'_> {
    pub(crate) fn add_orphan(&mut self, id: ExecutorId, view: &PodView, kind: OrphanKind) {
        let mut orphan = OrphanPod::new(kind, &view.uid, view.revision, view.claims.clone());
        orphan.deleting = view.deleting.is_some() && kind != OrphanKind::Unlabeled;
        orphan.needs_drain = kind == OrphanKind::Ghost && ghosts::needs_drain(self.config, view);
        orphan.view = orphan.needs_drain.then(|| Arc::new(view.clone()));
        self.upsert_orphan(id, orphan);
    }

    pub(crate) fn upsert_orphan(&mut self, id: ExecutorId, mut orphan: OrphanPod) {
        if let Some(known) = self.orphans.get(&id) {
            // SEE-2: ignore a stale observation, which may be of an earlier pod with this name.
            let awaits_view = known.needs_drain && known.view.is_none();
            if orphan.revision < known.revision || orphan.revision == known.revision && !awaits_view
            {
                return;
            }
            // If the UID is unchanged, keep the open write. A pod that has regained the fleet's
            // label is watched again, so its removal will be observed.
            if orphan.uid == known.uid {
                orphan.write = known.write.clone();
                orphan.blocks = known.blocks.clone();
                orphan.deleted_at = known.deleted_at;
            }
        }
        self.remove_orphan(id);
        let name = id.pod_name(&self.fleet);
        self.findings.extend(orphan.kind.finding(name));
        let claims = orphan.claims.clone();
        self.put_orphan(id, orphan);
        for claim in &claims {
            self.refresh_claim(claim);
        }
    }

    pub(crate) fn remove_orphan(&mut self, id: ExecutorId) -> Option<OrphanPod> {
        let orphan = self.take_orphan(id)?;
        self.update_stuck_finding(id);
        if let Some(finding) = orphan.kind.finding(id.pod_name(&self.fleet)) {
            self.findings.clear(&finding);
        }
        for claim in &orphan.claims {
            self.refresh_claim(claim);
        }
        Some(orphan)
    }

    /// Raises a `Stuck` finding for each orphan whose delete became stuck after `since`.
    pub(crate) fn raise_stuck_orphans(&mut self, since: Time) {
        let snapshot = &mut self.snapshot.state;
        if since < snapshot.now && !snapshot.index.orphan_stuck.is_empty() {
            let elapsed = (
                Bound::Excluded((since, MAX_ID)),
                Bound::Included((snapshot.now, MAX_ID)),
            );
            let stuck = snapshot.index.orphan_stuck.range(elapsed);
            snapshot
                .findings
                .extend(stuck.map(|(_, id)| Finding::Stuck(*id)));
        }
    }

    fn update_stuck_finding(&mut self, id: ExecutorId) {
        let stuck = self.is_orphan_stuck(id) || self.is_executor_stuck(id);
        self.findings.set(Finding::Stuck(id), stuck);
    }

    /// Removes an orphan and its index entries, so that the caller can modify and reinsert it, or
    /// drop it.
    pub(crate) fn take_orphan(&mut self, id: ExecutorId) -> Option<OrphanPod> {
        let orphan = self.orphans.remove(&id)?;
        self.snapshot.index.orphan(self.config, id, &orphan, false);
        Some(orphan)
    }

    pub(crate) fn put_orphan(&mut self, id: ExecutorId, orphan: OrphanPod) {
        self.snapshot.index.orphan(self.config, id, &orphan, true);
        self.orphans.insert(id, orphan);
        self.update_stuck_finding(id);
    }

    /// Modifies an orphan's write and updates the indices. Does nothing if there is no orphan with
    /// this ID.
    pub(crate) fn change_orphan_write(&mut self, id: ExecutorId, change: impl FnOnce(&mut Write)) {
        if let Some(mut orphan) = self.take_orphan(id) {
            change(&mut orphan.write);
            self.put_orphan(id, orphan);
        }
    }

    /// SEE-5: resets an orphan's stuck delete so that it is sent again. A missing response is
    /// treated as unclear.
    pub(super) fn time_out_orphan_delete(&mut self, id: ExecutorId) {
        let mut before = Write::None;
        self.change_orphan_write(id, |write| before = std::mem::take(write));
        if let Write::Sent(sent) = before {
            self.time_out_action(sent.action);
        }
    }

    /// Handles a pod that left the watch, and returns whether it was a tracked orphan. The event is
    /// ignored if the orphan is known at a newer revision.
    pub(super) fn on_orphan_left_watch(&mut self, id: ExecutorId, view: &PodView) -> bool {
        let Some(orphan) = self
            .orphans
            .get(&id)
            .filter(|orphan| orphan.uid == view.uid)
        else {
            return false;
        };
        if view.revision > orphan.revision {
            let not_deleted_yet = !matches!(orphan.write, Write::Acknowledged { .. });
            if orphan.kind != OrphanKind::Kept
                && !orphan.needs_drain
                && not_deleted_yet
                && classify::lost_label(self.config, view)
            {
                // The pod still exists and has only lost the fleet's label.
                self.add_orphan(id, view, OrphanKind::Unlabeled);
            } else {
                self.on_orphan_gone(id, view.revision);
            }
        }
        true
    }

    /// SEE-2: removes an orphan that is gone, or treated as gone, at `revision`. A tombstone
    /// ensures that older observations are ignored.
    fn on_orphan_gone(&mut self, id: ExecutorId, revision: Revision) {
        if let Some(orphan) = self.remove_orphan(id) {
            self.add_tombstone(id, Some(orphan.uid), Some(revision), true);
        }
    }

    pub(super) fn apply_orphan_response(&mut self, id: ExecutorId, sent: Sent, outcome: &Outcome) {
        let now = self.now;
        let stuck_after = self.config.ending.stuck_after;
        let Some(orphan) = self.orphans.get_mut(&id) else {
            return;
        };
        let revision = orphan.revision;
        // The watch shows the removal of ghosts only. If an unlabeled pod holds a claim, its delete
        // is repeated until the pod is confirmed gone (CLAIM).
        let repeat_until_gone = orphan.kind == OrphanKind::Unlabeled && !orphan.claims.is_empty();
        let is_watched = orphan.kind == OrphanKind::Ghost;
        let next_write = match outcome {
            Outcome::Done { revision, .. } if is_watched => Write::Acknowledged {
                kind: WriteKind::Delete,
                at: now,
                revision: *revision,
            },
            Outcome::Done { .. } if !repeat_until_gone => {
                return self.on_orphan_gone(id, revision);
            }
            // A finalizer can keep the pod forever. Kueue's does if the pod lost Kueue's label too.
            Outcome::Done { .. } => {
                let deleted_at = *orphan.deleted_at.get_or_insert(now);
                if deleted_at.after(stuck_after) <= now {
                    let claims = orphan.claims.clone();
                    self.abandon_claims(&claims);
                    return self.on_orphan_gone(id, revision);
                }
                sent.retry_after_failure(self.config, now, outcome)
            }
            Outcome::Absent | Outcome::Conflict => return self.on_orphan_gone(id, revision),
            // The request was never sent, so it does not count as an attempt.
            Outcome::Refused(Refusal::TooLate) => Write::Retry {
                kind: WriteKind::Delete,
                at: now.after(INITIAL_RETRY_DELAY),
                tries: sent.tries,
                unclear: false,
            },
            outcome => sent.retry_after_failure(self.config, now, outcome),
        };
        self.change_orphan_write(id, |write| *write = next_write);
    }

    /// SEE-5, END-1: returns whether the executor's write or termination has taken long enough to
    /// raise a `Stuck` finding.
    fn is_executor_stuck(&self, id: ExecutorId) -> bool {
        self.executors
            .matches(&id, |executor| self.index_keys(id, executor).stuck)
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// SEE-5: returns whether the delete of the orphan with this ID has been open for too long.
    pub(crate) fn is_orphan_stuck(&self, id: ExecutorId) -> bool {
        let orphan = self.orphans.get(&id);
        let at = orphan.and_then(|orphan| orphan.stuck_at(self.config));
        at.is_some_and(|at| at <= self.now)
    }
}

impl Planner<'_> {
    /// SEE-3, SEE-4, LIVE-4: plans the deletion, by UID, of pods that no executor record owns:
    /// stale duplicates, pods that lost the fleet label, and kept finished pods at shutdown. A
    /// service's ghost starts to drain instead.
    pub(crate) fn delete_orphans(&mut self) {
        let snapshot = self.snapshot;
        if snapshot.orphans.is_empty() {
            return;
        }
        let retry_at = first_after(&snapshot.index.orphan_retry, self.gate.now);
        self.wake_at(retry_at, WakeReason::Retry);
        if !self.gate.is_open() {
            return;
        }
        let now = self.gate.now;
        let retries = snapshot.index.orphan_retry.iter();
        let retries = retries.take_while(|(at, _)| *at <= now);
        let due = snapshot.index.orphan_write.iter();
        for id in due.chain(retries.map(|(_, id)| id)) {
            if self.slots == 0 {
                return;
            }
            let Some(orphan) = snapshot.orphans.get(id) else {
                continue;
            };
            if let Some(until) = snapshot.in_flight_until(self.config, *id) {
                self.wake_at(until, WakeReason::Relist);
                continue;
            }
            if orphan.needs_drain {
                // The executor keeps its ID until its loss has been reported.
                if orphan.view.is_some() && !snapshot.executors.contains_key(id) {
                    self.plan.ghosts.push(*id);
                }
                continue;
            }
            if self.check_paused() {
                return;
            }
            let action = Action::Delete {
                executor: *id,
                uid: Some(orphan.uid.clone()),
                revision: None,
            };
            self.push_action(action, Why::See3);
        }
    }
}
