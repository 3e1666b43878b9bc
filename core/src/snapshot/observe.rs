//! SEE-1 to SEE-4: folds in what one view of a pod shows.

use super::{
    Reducer, cause,
    classify::{self, Ownership},
    matching::PodMatch,
    orphans::OrphanKind,
    record::{
        ContainerError, DeferredRequest, Disruption, EngineState, Executor, Lifecycle, Pod, Seen,
        StartupPhase, TerminationReason, Write, WriteKind,
    },
    view::{ListBounds, ViewSource},
};
use crate::{
    config::{Config, EngineMode},
    input::{Phase, PodView},
    output::{Cause, Evidence, Why},
    plan::{Class, Finding},
    types::{ExecutorId, Group, Moment, Name, Revision, Span, Time},
};
use std::sync::Arc;

impl Reducer<'_> {
    /// A pod is there, as this view shows it.
    pub(super) fn observe_pod(
        &mut self,
        ownership: Ownership<'_>,
        view: &PodView,
        source: ViewSource,
    ) {
        match ownership {
            Ownership::Malformed => {
                self.findings
                    .raise(Finding::MalformedPod(view.name.clone()));
            }
            Ownership::Ours { id, group } => self.observe_executor_pod(id, group, view, source),
        }
    }

    pub(super) fn observe_executor_pod(
        &mut self,
        id: ExecutorId,
        group: &Group,
        view: &PodView,
        source: ViewSource,
    ) {
        if view.labels.finished {
            // Kept ones are listed only to be deleted (LIVE-4). One that is being deleted already is out of view: nobody
            // would see it go.
            let to_delete = self.shutdown.is_some() && view.deleting.is_none();
            if source != ViewSource::Event && to_delete && !self.executors.contains_key(&id) {
                self.add_orphan(id, view, OrphanKind::Kept);
            }
            return;
        }
        if id.incarnation > self.leadership.incarnation {
            self.remember_unadopted(id, view);
            self.on_superseded();
            return;
        }
        // Most views are of an executor's own pod: it is looked up once.
        let mut is_wanted = true;
        let matched = self.with_executor(id, |reducer, executor| {
            let matched = reducer.match_executor(id, executor, view, source);
            if matches!(matched, PodMatch::Executor) {
                is_wanted = reducer.apply_view_to(id, executor, view);
            }
            matched
        });
        match matched.unwrap_or_else(|| self.match_untracked(id, view, source)) {
            PodMatch::Stale => {}
            PodMatch::Executor if is_wanted => {}
            PodMatch::Executor => self.sync_lifecycle(id),
            PodMatch::Ghost => self.add_orphan(id, view, OrphanKind::Ghost),
            PodMatch::NameReused => {
                self.end_gone(id, None);
                self.add_orphan(id, view, OrphanKind::Ghost);
            }
            PodMatch::Adoption => self.adopt(id, group, view, source),
            PodMatch::NeverIssued => {
                self.remember_unadopted(id, view);
                self.findings.raise(Finding::UnknownExecutor(id));
            }
        }
    }

    /// A view of an executor's own pod, newer than what is known of it.
    pub(super) fn apply_view(&mut self, id: ExecutorId, view: &PodView) {
        let is_wanted = self.with_executor(id, |reducer, executor| {
            reducer.apply_view_to(id, executor, view)
        });
        if is_wanted != Some(true) {
            self.sync_lifecycle(id);
        }
    }

    /// The same, to an executor that is lent out. Whether its fate is settled by that: not where it is let live, and its group is
    /// not wanted any more.
    fn apply_view_to(&mut self, id: ExecutorId, executor: &mut Executor, view: &PodView) -> bool {
        self.change_borrowed(id, executor, |reducer, executor| {
            reducer.update_from_view(id, executor, view);
            matches!(executor.lifecycle, Lifecycle::Wanted)
                && reducer.is_group_wanted(&executor.group)
        })
    }

    /// LIVE-1: an executor of an earlier incarnation becomes ours.
    fn adopt(&mut self, id: ExecutorId, group: &Group, view: &PodView, source: ViewSource) {
        let group = self.groups.shared_key(group);
        let mut executor = Executor::new(group, view.labels.template.unwrap_or(0));
        executor.adopted = true;
        self.compare_template(&mut executor);
        let early = self.take_early(id);
        if let Some(early) = &early {
            executor.engine = EngineState::Registered {
                at: early.at,
                idle: early.idle,
            };
            executor.was_healthy = true;
        }
        let class = classify::class(self.config, view);
        executor.was_healthy |= class == Class::Running;
        let first = matches!(source, ViewSource::Listed(ListBounds { first: true, .. }));
        if first && matches!(class, Class::Failed | Class::Succeeded) {
            // One that is being deleted is done with. Any other may have ended while nobody looked: it is told, but not counted, as
            // that may have been done.
            match view.deleting {
                Some(_) => executor.lifecycle = Lifecycle::Ended { reported: true },
                None => (executor.was_healthy, executor.end_counted) = (true, true),
            }
        }
        self.add(id, executor);
        self.forget_unadopted(id);
        self.change(id, |reducer, executor| {
            reducer.update_from_view(id, executor, view)
        });
        self.snapshot.accrue_adopted_usage(self.config, id);
        if let Some(early) = early {
            self.apply_early(id, early);
        }
        self.sync_lifecycle(id);
        self.delete_if_claim_is_gone(id, view, source);
    }

    /// CLAIM: where an executor appears late, its claim may have been deleted.
    fn delete_if_claim_is_gone(&mut self, id: ExecutorId, view: &PodView, source: ViewSource) {
        if !self.config.uses_claims() {
            return;
        }
        // Whose claim is another's by now, that is seen when the next plan is made. What a listing shows of claims comes
        // after its pods; and before the first one of this incarnation, others may have made claims that are not known yet.
        let late = source == ViewSource::Event && self.leadership.synced;
        let gone = |claim: &Name| late && !self.claims.all.contains_key(claim);
        if view.claims.iter().any(gone) {
            self.mark_for_deletion(id, Why::Claim, Cause::Released);
        }
    }

    /// Folds a newer view of its own pod into an executor.
    pub(super) fn update_from_view(
        &mut self,
        id: ExecutorId,
        executor: &mut Executor,
        view: &PodView,
    ) {
        let now = self.now;
        // By what was known before: what has failed by now had started well, or not.
        if executor.started_successfully(self.config, now).is_ok() {
            self.mark_healthy(id, executor);
        }
        let class = classify::class(self.config, view);
        let before = executor.seen();
        let startup_phase = startup_phase(now, before, view);
        let queued =
            startup_phase.is_some_and(|(startup_phase, _)| startup_phase == StartupPhase::Queued);
        let (startup_phase, startup_phase_since) = startup_phase.unzip();
        let before = before.map(|seen| (seen.class, seen.since, seen.created_at));
        let was_finished = executor.is_finished();
        let finished = matches!(class, Class::Failed | Class::Succeeded);
        let run_time = finished.then(|| executor.run_time(now));
        if was_finished && !finished {
            self.findings
                .raise(Finding::IllegalState(view.name.clone()));
        }
        // First cause stands: what has finished stays so.
        let class = match before {
            Some((known, ..)) if was_finished && !finished => known,
            _ => class,
        };
        // A queue may have let it go while nobody looked.
        let unknown = executor.adopted && before.is_none() && view.node.is_none();
        if (executor.is_queued() || unknown) && !queued {
            executor.node_wait_restarted_at = Some(now.into());
        }
        if let Some(node) = view.node.as_ref().filter(|_| executor.node.is_none()) {
            executor.node = Some(self.nodes.intern_name(node));
        }
        let container_report = executor.seen().map(|seen| seen.container);
        let by_age = || Moment::from(now).before(Span(view.age_ms));
        executor.pod = Pod::Seen(Seen {
            class,
            since: before
                .filter(|(known, ..)| *known == class)
                .map_or(now, |(_, since, _)| since),
            created_at: executor.created_at().unwrap_or_else(by_age),
            uid: view.uid.clone(),
            revision: view.revision,
            deleting: view.deleting,
            on_node: view.node.is_some(),
            startup_phase,
            startup_phase_since: startup_phase_since.unwrap_or_default(),
            all_containers_done: matches!(view.phase, Phase::Succeeded | Phase::Failed),
            container: container_report
                .unwrap_or_default()
                .after(view.main.as_ref()),
        });
        if before.is_none() && !executor.has_ended() {
            // A refusal after an unclear try is no verdict on a pod that is there.
            executor.termination_reason = None;
        }
        store_details(now, executor, view);
        store_extra(self.config, executor, view);
        close_write(executor, before.is_none());
        executor.cancel_unneeded_resize(self.config);
        if executor.termination_reason.is_none() && (finished || class == Class::Terminating) {
            let termination_reason = cause::from_view(self.config, executor, view, finished);
            self.count_early_end(executor, &termination_reason.cause);
            executor.termination_reason = Some(termination_reason);
        }
        if view.disruption.is_some() && !finished {
            match cause::classify_disruption(executor, view) {
                Ok(kind) if class == Class::Terminating => {
                    executor.disruption.get_or_insert(kind);
                }
                Ok(kind) => self.disrupt(executor, kind, None),
                Err(cause) if matches!(executor.lifecycle, Lifecycle::Wanted) => {
                    executor.lifecycle = Lifecycle::marked_for_deletion(Why::Grow6, cause, false);
                }
                Err(_) => {}
            }
        }
        if class == Class::Running && before.is_none_or(|(known, ..)| known != class) {
            self.mark_claims_working(executor.claims());
        }
        if let Some(run_time) = run_time.filter(|_| !was_finished) {
            self.end(id, executor);
            // How long one lived that was not seen before is not known.
            if before.is_some() || !executor.adopted {
                self.record_run_time(executor, run_time);
            }
        }
        if class == Class::Terminating {
            drain_on_external_delete(self.config, executor);
            // The effect is seen before its answer.
            self.count_failed_start(id, executor);
        }
        let precondition_outdated = matches!(
            executor.lifecycle,
            Lifecycle::MarkedForDeletion { precondition: Some(at), .. } if view.revision > at
        );
        let can_cancel = match executor.write {
            Write::None => !finished && class != Class::Terminating,
            Write::Retry { .. } => class == Class::Running,
            Write::Sent(_) | Write::Acknowledged { .. } | Write::Stale { .. } => false,
        };
        if precondition_outdated && can_cancel {
            // SHRINK-1: it goes on, at another revision: its delete had no effect, and will have none. Let live, and decided
            // anew.
            executor.write = Write::None;
            self.cancel_deletion(executor);
        }
    }

    /// SHRINK-1, GROW-6: it is wanted again, unless it will soon be lost, or the engine has said otherwise meanwhile.
    pub(super) fn cancel_deletion(&mut self, executor: &mut Executor) {
        let lifecycle = std::mem::replace(&mut executor.lifecycle, Lifecycle::Wanted);
        executor.delete_issued = false;
        if lifecycle.reserves_slot()
            && let Some(state) = self.groups.get_mut(&executor.group)
        {
            state.reserved_slots = state.reserved_slots.saturating_sub(1);
        }
        if let Lifecycle::MarkedForDeletion {
            deferred: Some(deferred),
            ..
        } = lifecycle
        {
            executor.lifecycle = match *deferred {
                DeferredRequest::Release(rule, cause) => {
                    Lifecycle::released(rule, cause, executor.needs_drain(self.config))
                }
                DeferredRequest::Delete(rule, cause) => {
                    Lifecycle::marked_for_deletion(rule, cause, false)
                }
            };
        }
        if let Some(kind) = executor.disruption {
            self.disrupt(executor, kind, None);
        }
    }

    /// The object left the watch: deleted, finished and kept, or without our label.
    pub(super) fn on_pod_left_watch(&mut self, view: &PodView) {
        self.findings
            .clear(&Finding::MalformedPod(view.name.clone()));
        let Some(id) = classify::id_by_name(&self.fleet, &view.name) else {
            return;
        };
        self.findings.clear(&Finding::UnknownExecutor(id));
        if self.on_orphan_left_watch(id, view) {
            return;
        }
        let Some(executor) = self.executors.get(&id) else {
            self.remember_removal(id, view);
            return;
        };
        let covered = self.is_covered(view, ViewSource::Event);
        let same_uid = executor.uid().is_none_or(|uid| *uid == view.uid);
        let known = executor.revision();
        let newer = match &executor.pod {
            Pod::Seen(seen) => same_uid && view.revision > seen.revision,
            Pod::Unseen { .. } => same_uid && !covered,
            Pod::Gone => false,
        };
        if !newer {
            // SEE-3: another pod had the name by then, so ours is gone, as is that one.
            if !same_uid && !covered && known.is_some_and(|known| view.revision > known) {
                self.end_gone(id, Some(view.revision));
            }
            return;
        }
        let kept = view.labels.finished;
        let lost_label = classify::lost_label(self.config, view);
        if lost_label {
            self.change(id, |_, executor| {
                // GROW-6: given up before that, and counted: it is told as it was counted.
                if executor.termination_reason.is_none() {
                    executor.termination_reason = Some(match executor.end_counted {
                        true => cause::from_absence(executor),
                        false => TerminationReason::new(Cause::DeletedByOther, Evidence::default()),
                    });
                }
            });
        } else if !kept {
            self.change(id, |reducer, executor| {
                reducer.update_from_view(id, executor, view);
                reducer.end(id, executor);
            });
        }
        self.end_gone(id, Some(view.revision));
        if lost_label {
            self.add_orphan(id, view, OrphanKind::Unlabeled);
        }
    }

    /// END-1: a pod is seen finished, or gone.
    pub(super) fn end(&mut self, id: ExecutorId, executor: &mut Executor) {
        if executor.has_ended() {
            return;
        }
        let termination_reason = executor.termination_reason.get_or_insert_with(|| {
            TerminationReason::new(Cause::DeletedByOther, Evidence::default())
        });
        let cause = termination_reason.cause.clone();
        executor.lifecycle = Lifecycle::Ended { reported: false };
        // CLAIM: a queue says nothing of the room for its volumes.
        if executor.node.is_none() && executor.seen().is_some() && !executor.is_queued() {
            self.mark_claims_unschedulable(executor.claims());
        }
        // Whoever saw it first: the last controller may have died before it wrote down what the next need (LIVE-2).
        self.raise_resources(executor, &cause);
        self.count_end(id, executor, &cause);
    }

    /// An executor's pod is gone; `revision` is that of its going, where it is known.
    pub(super) fn end_gone(&mut self, id: ExecutorId, revision: Option<Revision>) {
        let already_reported = self.change(id, |reducer, executor| {
            if executor.termination_reason.is_none() {
                executor.termination_reason = Some(cause::from_absence(executor));
            }
            reducer.end(id, executor);
            reducer.add_tombstone(id, executor.uid().cloned(), revision, true);
            executor.pod = Pod::Gone;
            executor.write = Write::None;
            matches!(executor.lifecycle, Lifecycle::Ended { reported: true })
        });
        if already_reported == Some(true) {
            self.forget(id);
        }
    }

    /// END-1: a pod outlives its grace, or goes and never ran: its executor is as good as gone.
    pub(super) fn end_if_overdue(&mut self, id: ExecutorId, executor: &mut Executor) {
        let (never_ran, overdue_at) = (
            executor.is_terminating_unscheduled(),
            executor.overdue_at(self.config),
        );
        let overdue = never_ran || overdue_at.is_some_and(|at| at <= self.now);
        if executor.has_ended() || !overdue {
            return;
        }
        let termination_reason = executor
            .termination_reason
            .get_or_insert_with(|| TerminationReason::new(Cause::NodeLost, Evidence::default()));
        if termination_reason.cause == Cause::DeletedByOther && !never_ran {
            Arc::make_mut(termination_reason).cause = Cause::NodeLost;
        }
        self.end(id, executor);
    }

    /// SPOT: it will soon be lost: drained at once, or deleted, if it is neither registered nor running.
    pub(super) fn disrupt(
        &mut self,
        executor: &mut Executor,
        kind: Disruption,
        until: Option<Time>,
    ) {
        if executor.has_ended() {
            return;
        }
        let kind = *executor.disruption.get_or_insert(kind);
        self.count_disruption(executor);
        if !matches!(executor.lifecycle, Lifecycle::Wanted) {
            return;
        }
        executor.lifecycle =
            Lifecycle::released(Why::Spot, kind.cause(), executor.needs_drain(self.config));
        if let Lifecycle::Draining {
            until: deadline, ..
        } = &mut executor.lifecycle
        {
            *deadline = until.map(Into::into);
        }
    }
}

/// GROW-6: what it does since when. How long it waited for its node before is not known of one that was not seen then, and does
/// not matter.
fn startup_phase(now: Time, before: Option<&Seen>, view: &PodView) -> Option<(StartupPhase, Time)> {
    let has_reason = |reason: &str| view.waiting.iter().any(|waiting| **waiting == *reason);
    let startup_phase = match view.node {
        _ if view.phase != Phase::Pending => return None,
        Some(_) if has_reason(PodView::PULLING) => StartupPhase::PullingImage,
        Some(_) => StartupPhase::Starting,
        None if has_reason(PodView::VOLUME_ELSEWHERE) && !view.claims.is_empty() => {
            StartupPhase::VolumeNodeConflict
        }
        None if has_reason(PodView::NODES_LEFT_OUT) => StartupPhase::NodesExcluded,
        None if has_reason(PodView::QUEUED) => StartupPhase::Queued,
        None => return None,
    };
    let known = before.filter(|seen| seen.startup_phase == Some(startup_phase));
    Some((
        startup_phase,
        known.map_or(now, |seen| seen.startup_phase_since),
    ))
}

/// SEE-5, END-2: what the view shows closes the write that it is of; `first`: it is the first one of the pod.
pub(super) fn close_write(executor: &mut Executor, first: bool) {
    let Some(seen) = executor.seen() else {
        return;
    };
    let deleting = seen.deleting.is_some();
    let closes = match &executor.write {
        Write::None | Write::Sent(_) => false,
        Write::Acknowledged { kind, revision, .. } => {
            let newer = revision.is_some_and(|revision| seen.revision >= revision);
            // What was answered done is not repeated: a view that lacks it closes nothing, but that of a pod made since. One that
            // is marked is out of view.
            let result_observed = match kind {
                WriteKind::Delete => deleting,
                WriteKind::MarkFinished => false,
                WriteKind::Create | WriteKind::Resize => newer,
            };
            result_observed || (first && newer)
        }
        Write::Retry { kind, .. } => *kind == WriteKind::Create || deleting,
        Write::Stale { beyond, .. } => seen.revision > *beyond,
    };
    if closes {
        executor.write = Write::None;
    }
}

/// END-1: a registered executor whose pod goes without anybody having asked the engine to drain it.
pub(super) fn drain_on_external_delete(config: &Config, executor: &mut Executor) {
    let needs_drain = matches!(executor.lifecycle, Lifecycle::Wanted) && executor.is_registered();
    if needs_drain && config.engine == EngineMode::Registering {
        executor.lifecycle = Lifecycle::released(Why::End1, Cause::DeletedByOther, true);
    }
}

/// Keeps of a view what may still be asked for: where it runs until that is told, why its containers wait until they
/// run, a disruption's reason until its end.
fn store_details(now: Time, executor: &mut Executor, view: &PodView) {
    let unreported = !executor.started_reported;
    if !unreported && view.disruption.is_none() {
        executor.details = None;
        return;
    }
    let details = Arc::make_mut(executor.details.get_or_insert_default());
    // Most of it is as it was.
    let assign = |known: &mut Option<Name>, now: Option<&Name>| {
        if known.as_ref() != now {
            *known = now.cloned();
        }
    };
    assign(&mut details.node, view.node.as_ref().filter(|_| unreported));
    assign(&mut details.ip, view.ip.as_ref().filter(|_| unreported));
    assign(&mut details.disruption, view.disruption.as_ref());
    details.ready = view.ready;
    details.container_error = match view.phase {
        Phase::Pending => container_error(now, details.container_error.as_ref(), &view.waiting),
        _ => None,
    };
}

/// GROW-6: reasons that waiting can't mend.
const PERMANENT_ERRORS: [&str; 2] = ["InvalidImageName", "ErrImageNeverPull"];

/// GROW-6: reasons that waiting may mend, for a while.
const TRANSIENT_ERRORS: [&str; 5] = [
    "ErrImagePull",
    "ImagePullBackOff",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
];

fn container_error(
    now: Time,
    known: Option<&ContainerError>,
    reasons: &[Name],
) -> Option<ContainerError> {
    let find_in = |table: &[&str]| {
        reasons
            .iter()
            .find(|reason| table.contains(&&***reason))
            .cloned()
    };
    let permanent = find_in(&PERMANENT_ERRORS);
    let is_permanent = permanent.is_some();
    let reason = permanent.or_else(|| find_in(&TRANSIENT_ERRORS));
    if reason.is_none() && known.is_none() {
        return None;
    }
    Some(ContainerError {
        reason,
        since: known.map_or(now, |known| known.since),
        permanent: is_permanent,
    })
}

/// Keeps of a view what CLAIM, SIZE and MORE look at, where its group has a use for it.
fn store_extra(config: &Config, executor: &mut Executor, view: &PodView) {
    let group = config.group(&executor.group);
    // Whatever its group is to have by now: nobody else may get what it uses.
    if !view.claims.is_empty() && executor.claims() != view.claims {
        executor.with_extra(|extra| extra.claims = view.claims.clone());
    }
    let known = executor.extra.as_deref().and_then(|extra| extra.memory);
    if (group.resize.is_some() || group.more_memory.is_some()) && view.memory != known {
        executor.with_extra(|extra| {
            extra.memory = view.memory;
            extra.no_resize |= view.memory.is_some_and(|memory| memory.infeasible);
        });
    }
}
