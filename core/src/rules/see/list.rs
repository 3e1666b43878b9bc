//! SEE-2: applies a complete list. A list is a consistent read at its revision, so pods that it
//! lacks are gone.

use super::{
    ListBounds, Rollback, ViewSource,
    classify::{self, Ownership},
    orphans::OrphanKind,
};
use crate::{
    input::Failure,
    observed::{Listing, Outcome, PodView},
    output::Cause,
    plan::Finding,
    rules::end::cause,
    snapshot::{
        EngineState, Executor, Lifecycle, Pod, Reducer, Sent, TerminationReason, Write, WriteKind,
        keys_where,
    },
    types::{ActionId, ExecutorId, Name, Revision, Time, Uid},
};
use std::collections::{BTreeMap, BTreeSet};

/// The consequence of a list for an executor that it lacks, or whose open write it resolves.
enum Resolution {
    Gone(Option<Cause>),
    Withdrawn,
    Closed,
    /// SEE-5: the response to the write is overdue.
    TimedOut,
}

impl Reducer<'_> {
    pub(crate) fn apply_list(&mut self, started: Time, listing: &Listing) {
        let floor = self
            .view
            .floor
            .filter(|(requested_at, _)| *requested_at <= started);
        let known = self.view.complete_to.max(floor.map(|(_, floor)| floor));
        let is_stale = known.is_some_and(|known| listing.revision < known);
        let replaced = is_stale && self.detect_rollback(listing);
        self.view.replaced = replaced;
        self.view.discarded = is_stale && !replaced;
        if self.view.discarded {
            return;
        }
        self.view.rollback = None;
        let identified: Vec<_> = listing
            .pods
            .iter()
            .map(|view| (classify::ownership(&self.fleet, view), view))
            .collect();
        let ours = identified
            .iter()
            .filter_map(|(ownership, view)| match ownership {
                Ownership::Ours { id, .. } => Some((*id, &view.uid)),
                Ownership::Malformed => None,
            });
        let listed: BTreeMap<ExecutorId, &Uid> = ours.collect();
        let mut ids: BTreeSet<ExecutorId> = listed.keys().copied().collect();
        let malformed = identified
            .iter()
            .filter(|(ownership, _)| *ownership == Ownership::Malformed);
        ids.extend(malformed.filter_map(|(_, view)| self.id_of_malformed(view)));
        if !replaced && self.is_suspicious(started, listing, &ids) {
            // SEE-2: the list is set aside, but its revision still counts: the next list must not
            // be older.
            self.view.newest = self.view.newest.max(Some(listing.revision));
            return;
        }
        let highest = ids.last().map_or(0, |id| id.incarnation);
        let first = self.sync(started, highest);
        let bounds = ListBounds {
            started,
            revision: listing.revision,
            first,
        };
        self.clear_transient_findings();
        if replaced {
            self.findings.raise(Finding::RevisionWentBack);
        }
        for name in &listing.undecodable {
            self.findings.raise(Finding::Undecodable(name.clone()));
        }
        // Remove deleted ghosts first, so that other pods with the same names can be tracked.
        self.resolve_orphans(bounds, &listed);
        let source = ViewSource::Listed(bounds);
        let later = self.unadopted_after(listing.revision);
        for (ownership, view) in identified {
            let has_newer_view = |id: &ExecutorId| later.contains_key(id);
            if !matches!(&ownership, Ownership::Ours { id, .. } if has_newer_view(id)) {
                self.observe_pod(ownership, view, source);
            }
        }
        for (id, view) in &later {
            if let Some(group) = &view.labels.group {
                self.observe_executor_pod(*id, group, view, source);
            }
        }
        let undecodable = listing.undecodable.iter();
        ids.extend(undecodable.filter_map(|name| classify::id_by_name(&self.fleet, name)));
        self.resolve_executors(bounds, &ids);
        self.resolve_early(bounds);
        self.prune_removals();
        self.prune_tombstones(bounds, &listed);
        // If claims have been disabled, lists no longer include them. Known claims then stay
        // tracked until they are deleted.
        if self.config.uses_claims() {
            self.apply_claim_list(started, &listing.claims);
        }
        if first {
            self.clear_missing_probes();
        }
        self.delete_executors_without_claims(first);
        self.view.complete_to = Some(listing.revision);
        let newest = self.view.newest.filter(|_| !replaced);
        self.view.newest = newest.max(Some(listing.revision));
        self.view.list_started = Some(started);
    }

    /// SEE-1: returns the ID of the executor that owns a pod with malformed labels. That executor
    /// is not gone, and keeps its last state.
    fn id_of_malformed(&self, view: &PodView) -> Option<ExecutorId> {
        let id = classify::id_by_name(&self.fleet, &view.name)?;
        let executor = self.executors.get(&id)?;
        (executor.uid() == Some(&view.uid)).then_some(id)
    }

    /// Clears the findings that no later event would clear. They last until the next list.
    fn clear_transient_findings(&mut self) {
        let is_transient = |finding: &&Finding| {
            matches!(
                finding,
                Finding::MalformedPod(_)
                    | Finding::UnknownExecutor(_)
                    | Finding::IllegalState(_)
                    | Finding::NameTaken(_)
                    | Finding::Undecodable(_)
                    | Finding::StrayAnswer
                    | Finding::RevisionWentBack
            )
        };
        let transient: Vec<Finding> = self.findings.iter().filter(is_transient).cloned().collect();
        for finding in transient {
            self.findings.clear(&finding);
        }
    }

    /// SEE-2: returns whether the cluster itself was rolled back: lists have been older than the
    /// known state for `watch_idle_timeout`, and two in a row agree. If so, all known revisions are
    /// discarded.
    fn detect_rollback(&mut self, listing: &Listing) -> bool {
        let now = self.now;
        let mut pods: Vec<(Name, Uid)> = listing
            .pods
            .iter()
            .map(|pod| (pod.name.clone(), pod.uid.clone()))
            .collect();
        pods.sort();
        let last = self.view.rollback.take();
        let since = last.as_ref().map_or(now, |rollback| rollback.since);
        let agrees = last
            .is_some_and(|rollback| rollback.pods == pods && rollback.revision <= listing.revision);
        self.view.rollback = Some(Rollback {
            since,
            revision: listing.revision,
            pods,
        });
        if now.since(since) < self.config.seeing.watch_silence {
            return false;
        }
        self.findings.raise(Finding::RevisionWentBack);
        if !agrees {
            return false;
        }
        for id in self.ids_where(|_| true) {
            self.change(id, |_, executor| forget_revisions(executor));
        }
        let orphans: Vec<ExecutorId> = self.orphans.keys().copied().collect();
        for id in orphans {
            if let Some(orphan) = self.orphans.get_mut(&id) {
                orphan.revision = OLDEST_REVISION;
            }
        }
        self.tombstones.clear();
        true
    }

    fn resolve_executors(&mut self, bounds: ListBounds, listed: &BTreeSet<ExecutorId>) {
        let resolution: Vec<(ExecutorId, Resolution)> = self
            .executors
            .iter()
            .filter_map(|(id, executor)| {
                let by_absence = match listed.contains(id) {
                    true => None,
                    false => self.resolve_absence(bounds, *id, executor),
                };
                let resolution = by_absence.or_else(|| self.resolve_write(bounds, executor));
                Some((*id, resolution?))
            })
            .collect();
        for (id, resolution) in resolution {
            match resolution {
                Resolution::Gone(cause) => {
                    self.change(id, |_, executor| {
                        if let Some(cause) = cause.filter(|_| executor.termination_reason.is_none())
                        {
                            executor.termination_reason =
                                Some(TerminationReason::unobserved(cause, None));
                        }
                    });
                    self.end_gone(id, Some(bounds.revision));
                }
                Resolution::Withdrawn => self.drop_executor(id),
                Resolution::Closed => {
                    self.change(id, |_, executor| executor.write = Write::None);
                }
                Resolution::TimedOut => self.time_out_write(id),
            }
        }
    }

    /// SEE-5: treats a write as unclear once its response has been outstanding for `stuck_after`.
    fn time_out_write(&mut self, id: ExecutorId) {
        let write = self.executors.get(&id).map(|executor| &executor.write);
        let Some(&Write::Sent(sent)) = write else {
            return;
        };
        self.time_out_action(sent.action);
        let at = self.now;
        let sent = Sent {
            unclear: true,
            ..sent
        };
        if sent.kind == WriteKind::Create {
            self.schedule_create_retry(id, at, sent);
        } else {
            self.change(id, |_, executor| executor.write = sent.retry_at(at));
        }
    }

    /// Stops waiting for the response to an action, and reports it to the concurrency limiter as a
    /// timeout.
    pub(super) fn time_out_action(&mut self, action: ActionId) {
        if let Some(in_flight) = self.actions.remove(&action) {
            self.record_response(
                action,
                in_flight,
                &Outcome::Unclear(Failure::TimedOut.into()),
            );
        }
    }

    fn resolve_orphans(&mut self, bounds: ListBounds, listed: &BTreeMap<ExecutorId, &Uid>) {
        let gone = keys_where(&self.orphans, |id, orphan| {
            let is_listed = listed.get(id).is_some_and(|uid| **uid == orphan.uid);
            orphan.kind == OrphanKind::Ghost && !is_listed && orphan.revision <= bounds.revision
        });
        for id in gone {
            self.remove_orphan(id);
        }
        // SEE-5: restart the deletes that are stuck.
        let stuck = keys_where(&self.orphans, |_, orphan| {
            let at = orphan.stuck_at(self.config);
            at.is_some_and(|at| at <= bounds.started)
        });
        for id in stuck {
            self.time_out_orphan_delete(id);
        }
    }

    /// Returns what an executor's absence from a list implies.
    fn resolve_absence(
        &self,
        bounds: ListBounds,
        id: ExecutorId,
        executor: &Executor,
    ) -> Option<Resolution> {
        let (started, revision) = (bounds.started, bounds.revision);
        let is_covered = |written: Option<Revision>, at: Time| {
            written.is_some_and(|written| written <= revision) || at < started
        };
        match &executor.pod {
            Pod::Gone => None,
            Pod::Seen(seen) => (seen.revision <= revision).then_some(Resolution::Gone(None)),
            // GROW-5: the create succeeded, but the pod was never observed.
            Pod::Unseen {
                response: Some(response),
            } => {
                let deleted_by_us =
                    matches!(executor.lifecycle, Lifecycle::MarkedForDeletion { .. })
                        && executor.delete_issued;
                let cause = match deleted_by_us {
                    true => cause::from_absence(executor).cause.clone(),
                    false => Cause::Vanished,
                };
                is_covered(response.revision, response.at).then_some(Resolution::Gone(Some(cause)))
            }
            Pod::Unseen { response: None } => {
                // END-3: a registered executor is missing if its pod does not appear in time.
                let registered = match executor.engine {
                    EngineState::Registered { at, .. } => Some(at),
                    EngineState::Unknown => None,
                };
                let earlier_incarnation = id.incarnation < self.leadership.incarnation;
                let tolerance = self.config.ending.missing_tolerance;
                if registered.is_some_and(|at| at.after(tolerance) <= started) {
                    return Some(Resolution::Gone(Some(Cause::Missing)));
                }
                match (executor.write.failed_create(), &executor.write) {
                    (Some(_), _) if registered.is_some() => None,
                    // GROW-3: the create was rejected, and the unclear attempt before it had no
                    // effect.
                    (Some((at, _)), _)
                        if executor.termination_reason.is_some() && at <= started =>
                    {
                        Some(Resolution::Gone(None))
                    }
                    // LIVE-1: the list shows that an unclear create of an earlier incarnation had
                    // no effect.
                    (Some((at, _)), _)
                        if earlier_incarnation && (bounds.first || at <= started) =>
                    {
                        Some(Resolution::Withdrawn)
                    }
                    // A delete by name succeeded, and no pod with that name exists.
                    (_, Write::Acknowledged { at, revision, .. }) if is_covered(*revision, *at) => {
                        Some(Resolution::Gone(None))
                    }
                    _ => None,
                }
            }
        }
    }

    /// Returns how a list resolves an executor's open write, whether or not the list contains the
    /// pod.
    fn resolve_write(&self, bounds: ListBounds, executor: &Executor) -> Option<Resolution> {
        let stuck_after = self.config.ending.stuck_after;
        match &executor.write {
            Write::None | Write::Retry { .. } => None,
            Write::Acknowledged { kind, at, revision } => {
                let closed = match kind {
                    // A successful delete or label is repeated only if its result has not appeared
                    // within `stuck_after`.
                    WriteKind::Delete | WriteKind::MarkFinished => {
                        at.after(stuck_after) <= bounds.started
                    }
                    WriteKind::Create | WriteKind::Resize => revision
                        .map_or(*at < bounds.started, |revision| revision <= bounds.revision),
                };
                closed.then_some(Resolution::Closed)
            }
            Write::Stale { beyond, at } => {
                (*beyond < bounds.revision || *at < bounds.started).then_some(Resolution::Closed)
            }
            Write::Sent(sent) => {
                let stuck_at = { sent.at }.after(stuck_after);
                (stuck_at <= bounds.started).then_some(Resolution::TimedOut)
            }
        }
    }
}

const OLDEST_REVISION: Revision = Revision(std::num::NonZeroU64::MIN);

/// Resets an executor's revisions after a cluster rollback, so that any observation counts as
/// newer.
fn forget_revisions(executor: &mut Executor) {
    match &mut executor.pod {
        Pod::Seen(seen) => seen.revision = OLDEST_REVISION,
        Pod::Unseen {
            response: Some(response),
        } => response.revision = None,
        Pod::Unseen { response: None } | Pod::Gone => {}
    }
    match &mut executor.write {
        // The rollback may have undone the write.
        Write::Acknowledged { .. } => executor.write = Write::None,
        Write::Stale { beyond, .. } => *beyond = OLDEST_REVISION,
        Write::None | Write::Sent(_) | Write::Retry { .. } => {}
    }
}
