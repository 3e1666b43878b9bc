//! SEE-1 to SEE-4: applies a single observation of a pod.

use super::{
    ViewSource,
    classify::{self, Ownership},
    matching::PodMatch,
    orphans::OrphanKind,
};
use crate::{
    config::Config,
    input::{ContainerView, Phase},
    observed::PodView,
    output::{Cause, Why},
    plan::{Class, Finding},
    rules::{
        end::{cause, drain_on_external_delete},
        grow::start_deadline::{container_error, startup_phase},
    },
    snapshot::{
        Executor, Lifecycle, Pod, Reducer, Scope, Seen, StartupPhase, TerminationReason, Write,
        WriteKind,
    },
    types::{ExecutorId, Group, Moment, Name, Span, Time},
};
use std::sync::Arc;

/// How an observation changes the class of an executor's pod.
struct Transition {
    /// The previous class, or `None` if this is the first observation of the pod.
    before: Option<Class>,
    class: Class,
    /// Whether this observation shows the pod as failed or succeeded.
    finished: bool,
    /// SERVICE: whether the pod would be finished, except that a worker in it may have a task.
    has_lost_container: bool,
    /// How long the executor ran, if this is the first observation that shows it as finished.
    run_time: Option<Span>,
}

impl Transition {
    fn is_first(&self) -> bool {
        self.before.is_none()
    }

    /// Returns whether the observation shows a pod that is neither finished nor terminating.
    fn is_alive(&self) -> bool {
        !self.finished && self.class != Class::Terminating
    }
}

impl Reducer<'_> {
    /// Applies an observation of an existing pod.
    pub(crate) fn observe_pod(
        &mut self,
        ownership: Ownership<'_>,
        view: &PodView,
        source: ViewSource,
    ) {
        match ownership {
            Ownership::Malformed if self.is_stale_event(view, source) => {}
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
            // Kept pods are listed only to delete them at shutdown (LIVE-4). Skip those that are
            // already being deleted: the watch does not cover kept pods, so their removal would
            // never be observed.
            let to_delete = self.shutdown.is_some() && view.deleting.is_none();
            if source != ViewSource::Event && to_delete && !self.executors.contains_key(&id) {
                self.add_orphan(id, view, OrphanKind::Kept);
            }
            return;
        }
        if id.incarnation > self.leadership.incarnation {
            if !self.is_stale_event(view, source) {
                self.remember_unadopted(id, view);
                self.on_superseded();
            }
            return;
        }
        // Most observations are of an executor's own pod, so match and apply them with a single
        // lookup.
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
            PodMatch::Ghost if self.detached.remove(&view.uid).is_some() => {
                self.adopt(id, group, view, source);
            }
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

    /// Applies an observation of an executor's own pod that is newer than the known state.
    pub(crate) fn apply_view(&mut self, id: ExecutorId, view: &PodView) {
        let is_wanted = self.with_executor(id, |reducer, executor| {
            reducer.apply_view_to(id, executor, view)
        });
        if is_wanted != Some(true) {
            self.sync_lifecycle(id);
        }
    }

    /// Handles a pod that left the watch because it was deleted, was labeled as finished, or lost
    /// the fleet's label.
    pub(crate) fn on_pod_left_watch(&mut self, view: &PodView) {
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
            // SEE-3: a different pod had the name at a newer revision, so both the executor's pod
            // and that pod are gone.
            if !same_uid && !covered && known.is_some_and(|known| view.revision > known) {
                self.end_gone(id, Some(view.revision));
            }
            return;
        }
        let (kept, policy) = (view.labels.finished, executor.policy(self.config));
        let lost_label = classify::lost_label(self.config, view);
        if lost_label {
            self.change(id, |_, executor| {
                // GROW-6: if the executor had already timed out and was counted as a failure,
                // report it with that same cause.
                if executor.termination_reason.is_none() {
                    executor.termination_reason = Some(match executor.end_counted {
                        true => cause::from_absence(executor),
                        false => TerminationReason::unobserved(Cause::DeletedByOther, None),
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
        if lost_label && policy.detaches_unlabeled_pods() {
            self.remember_detached(&view.uid);
        } else if lost_label {
            self.add_orphan(id, view, OrphanKind::Unlabeled);
        }
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Like [`Reducer::apply_view`], for an executor that is already borrowed. Returns `true` if the
    /// executor and its group are both wanted. Otherwise the caller must call `sync_lifecycle`.
    fn apply_view_to(&mut self, id: ExecutorId, executor: &mut Executor, view: &PodView) -> bool {
        self.change_borrowed(id, executor, |reducer, executor| {
            reducer.update_from_view(id, executor, view);
            matches!(executor.lifecycle, Lifecycle::Wanted)
                && reducer.is_group_wanted(&executor.group)
        })
    }

    /// Updates an executor from a newer observation of its pod. The order of the steps matters: each
    /// one sees the executor as the previous steps left it.
    pub(crate) fn update_from_view(
        &mut self,
        id: ExecutorId,
        executor: &mut Executor,
        view: &PodView,
    ) {
        self.update_health(id, executor, view);
        if executor.policy(self.config).tracks_workers() {
            executor.observe_reporters(self.now, view);
        }
        let transition = self.classify_transition(executor, view);
        executor.record_forced_exit(self.config, self.now, view);
        self.store_view(executor, view, &transition);
        if transition.has_lost_container {
            self.replace_damaged_worker(executor, view);
        }
        close_write(executor, transition.is_first());
        executor.update_resize_retry(self.config);
        executor.observe_grace_period(self.now, view);
        self.set_termination_reason(executor, view, &transition);
        cause::excuse_if_disrupted(self.config, executor, view);
        self.apply_disruption_condition(executor, view, &transition);
        self.apply_class_change(id, executor, &transition);
        self.cancel_outdated_deletion(executor, view, &transition);
        executor.drain_if_evicted(self.config);
    }

    /// Compares an observation with the executor's known state. Raises a finding if a finished pod
    /// appears to be alive again.
    fn classify_transition(&mut self, executor: &Executor, view: &PodView) -> Transition {
        let class = classify::class(self.config, view);
        let before = executor.seen().map(|seen| seen.class);
        let was_finished = executor.is_finished();
        let finished = matches!(class, Class::Failed | Class::Succeeded);
        let has_lost_container =
            finished && executor.outlives_container(self.config, self.now, view);
        let (class, finished) = match has_lost_container {
            true => (Class::Running, false),
            false => (class, finished),
        };
        // While a pod terminates, a failed sidecar does not count, and a worker may still restart.
        let may_resume = view.sidecar_failed || view.worker.restarts.is_some();
        if was_finished && !finished && !may_resume {
            self.findings
                .raise(Finding::IllegalState(view.name.clone()));
        }
        // The first cause is final: a finished pod stays finished.
        let class = match before {
            Some(known) if was_finished && !finished => known,
            _ => class,
        };
        Transition {
            before,
            class,
            finished,
            has_lost_container,
            run_time: (finished && !was_finished)
                .then(|| view.run_time.unwrap_or_else(|| executor.run_time(self.now))),
        }
    }

    /// Replaces the known state of the executor's pod with the observation.
    fn store_view(&mut self, executor: &mut Executor, view: &PodView, transition: &Transition) {
        let (now, first) = (self.now, transition.is_first());
        let (startup_phase, startup_phase_since) =
            startup_phase(now, executor.seen(), view).unzip();
        self.observe_gate(executor, view, startup_phase == Some(StartupPhase::Queued));
        // An adopted pod without a node may have left a queue while no controller was watching.
        let unknown = executor.adopted && first && view.node.is_none();
        if (executor.is_queued() || unknown) && startup_phase != Some(StartupPhase::Queued) {
            executor.node_wait_restarted_at = Some(now.into());
        }
        if let Some(node) = view.node.as_ref().filter(|_| executor.node.is_none()) {
            executor.node = Some(self.nodes.intern_name(node));
            self.record_working_size(executor);
        }
        let before = executor.seen();
        let same_class = before.filter(|seen| seen.class == transition.class);
        let container_report = before.map(|seen| seen.container).unwrap_or_default();
        let ready_since = before.and_then(|seen| seen.ready_since);
        let is_ready = view.ready && transition.class == Class::Running;
        // The server truncates timestamps to seconds, so a pod can seem older than its request.
        let requested_at = executor.write.create_sent_at();
        let by_age = || {
            let earliest = requested_at.map_or(Moment::FIRST, Moment::from);
            Moment::from(now).before(Span(view.age_ms)).max(earliest)
        };
        executor.pod = Pod::Seen(Seen {
            class: transition.class,
            since: same_class.map_or(now, |seen| seen.since),
            created_at: executor.created_at().unwrap_or_else(by_age),
            uid: view.uid.clone(),
            revision: view.revision,
            deleting: view.deleting,
            on_node: view.node.is_some(),
            startup_phase,
            startup_phase_since: startup_phase_since.unwrap_or_default(),
            all_containers_done: matches!(view.phase, Phase::Succeeded | Phase::Failed),
            main_ended: matches!(view.main, Some(ContainerView::Terminated { .. })),
            sidecar_exited: view.sidecar_exited,
            node_unreachable: view.node_unreachable
                && view.phase == Phase::Running
                && self.config.reports_unreachable_nodes(),
            container: container_report.after(view.main.as_ref()),
            ready_since: is_ready.then(|| ready_since.unwrap_or(now.into())),
        });
        if first && !executor.has_ended() {
            // The pod exists, so drop the provisional termination reason from a rejection that
            // followed an unclear attempt.
            executor.termination_reason = None;
        }
        store_details(now, executor, view);
        store_extra(self.config, executor, view);
        executor.track_pending_resize(self.config, now);
        if first && self.config.group(&executor.group).more_memory_for_all {
            let state = self.groups.get(&executor.group);
            executor.set_min_memory(state.and_then(|state| state.min_memory));
            self.record_initial_memory(executor);
        }
        if executor.policy(self.config).tracks_workers() {
            executor.observe_worker(now, view.worker);
        }
    }

    /// END-1: sets the termination reason if this is the first observation that shows the end.
    fn set_termination_reason(
        &mut self,
        executor: &mut Executor,
        view: &PodView,
        transition: &Transition,
    ) {
        if executor.termination_reason.is_none() && !transition.is_alive() {
            let termination_reason =
                cause::from_view(self.config, executor, view, transition.finished);
            self.count_early_end(executor, &termination_reason.cause);
            executor.termination_reason = Some(termination_reason);
        }
    }

    /// SPOT, GROW-6: acts on the disruption condition of a pod that has not finished.
    fn apply_disruption_condition(
        &mut self,
        executor: &mut Executor,
        view: &PodView,
        transition: &Transition,
    ) {
        if view.disruption.is_none() || transition.finished {
            return;
        }
        match cause::classify_disruption(executor, view) {
            Ok(kind) if transition.class == Class::Terminating => {
                executor.disruption.get_or_insert(kind);
            }
            Ok(kind) => self.disrupt(executor, kind, None),
            Err(cause) if matches!(executor.lifecycle, Lifecycle::Wanted) => {
                executor.lifecycle = Lifecycle::marked_for_deletion(Why::Grow6, cause, false);
            }
            Err(_) => {}
        }
    }

    /// Handles a pod that has started running, has finished, or is terminating.
    fn apply_class_change(
        &mut self,
        id: ExecutorId,
        executor: &mut Executor,
        transition: &Transition,
    ) {
        if transition.class == Class::Running && transition.before != Some(Class::Running) {
            self.mark_claims_working(executor.claims());
        }
        if let Some(run_time) = transition.run_time {
            self.end(id, executor);
            // The run time of an adopted executor that is first observed as finished is unknown.
            if !transition.is_first() || !executor.adopted {
                self.record_run_time(executor, run_time);
            }
        }
        if transition.class == Class::Terminating {
            drain_on_external_delete(self.config, executor);
            // The result of a delete can be observed before its response arrives.
            self.count_failed_start(id, executor);
        }
    }

    /// SHRINK-1: cancels a conditional delete if the pod is still alive at a newer revision. The
    /// delete then had no effect and can no longer succeed, so the next plan decides again.
    fn cancel_outdated_deletion(
        &mut self,
        executor: &mut Executor,
        view: &PodView,
        transition: &Transition,
    ) {
        let precondition_outdated = matches!(
            executor.lifecycle,
            Lifecycle::MarkedForDeletion { precondition: Some(at), .. } if view.revision > at
        );
        let can_cancel = match executor.write {
            Write::None => transition.is_alive(),
            Write::Retry { .. } => transition.class == Class::Running,
            Write::Sent(_) | Write::Acknowledged { .. } | Write::Stale { .. } => false,
        };
        if precondition_outdated && can_cancel {
            executor.write = Write::None;
            self.cancel_deletion(executor);
        }
    }
}

/// SEE-5, END-2: closes the open write if the latest observation shows its result. `first` is
/// `true` for the first observation of the pod.
pub(super) fn close_write(executor: &mut Executor, first: bool) {
    let Some(seen) = executor.seen() else {
        return;
    };
    let deleting = seen.deleting.is_some();
    let closes = match &executor.write {
        Write::None | Write::Sent(_) => false,
        Write::Acknowledged { kind, revision, .. } => {
            let newer = revision.is_some_and(|revision| seen.revision >= revision);
            // A successful write is not repeated, so it stays open until an observation shows its
            // result. The exception is the first observation of a pod that was created after the
            // write. A pod labeled as finished leaves the watch, so that result is never observed
            // here.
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

/// Stores the details of an observation that may be needed later: the node and IP until `Started`
/// is reported, container errors until the pod runs, and a disruption's reason until the executor
/// ends.
fn store_details(now: Time, executor: &mut Executor, view: &PodView) {
    let unreported = !executor.started_reported;
    if !unreported && view.disruption.is_none() {
        executor.details = None;
        return;
    }
    let details = Arc::make_mut(executor.details.get_or_insert_default());
    // These values rarely change, so clone them only when they differ.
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
        Phase::Pending => container_error(
            now,
            details.container_error.as_ref(),
            &view.conditions.waiting,
        ),
        _ => None,
    };
}

/// Stores the parts of an observation that CLAIM, SIZE and MORE need, if the group uses them.
fn store_extra(config: &Config, executor: &mut Executor, view: &PodView) {
    let group = config.group(&executor.group);
    // Track claims regardless of the group's current config, so that a claim in use is never given
    // to another executor.
    if !view.claims.is_empty() && executor.claims() != view.claims {
        executor.extra_mut().claims = view.claims.clone();
    }
    let known = executor.extra.as_deref().and_then(|extra| extra.memory);
    if (group.resize.is_some() || group.more_memory.is_some()) && view.memory != known {
        let extra = executor.extra_mut();
        extra.memory = view.memory;
        extra.no_resize |= view.memory.is_some_and(|memory| memory.infeasible);
    }
}
