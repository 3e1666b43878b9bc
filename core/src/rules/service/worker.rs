//! SERVICE: when a worker whose container can restart is known to have no task.
//!
//! A restarted process does not know what its predecessor promised. A chosen worker is therefore
//! deleted only at the revision that the evidence refers to.

use super::{policy::Policy, reporters::Reporters};
use crate::{
    config::Config,
    input::{ContainerView, Phase},
    observed::{Load, PodView, RecordedState, Stopped, WorkerView},
    output::Why,
    plan::Class,
    snapshot::{DeferredRequest, Executor, Lifecycle, Write},
    types::{Span, Stamp, Time},
};
use serde::{Deserialize, Serialize};

/// The controller's state for a worker of a service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(crate) struct ServiceWorker {
    pub view: WorkerView,
    /// When the latest restart was observed.
    pub restarted_at: Option<Time>,
    /// When the latest report arrived, even if it was out of order, and whether it was `idle`.
    pub last_report: Option<(Time, bool)>,
    /// Whether the current process has reported `drained`.
    pub is_drained: bool,
    /// Whether the drain has ended without a confirmation.
    pub has_timed_out: bool,
    /// When the drain began, for the case that the delete is canceled.
    pub notified_at: Option<Stamp>,
    /// Number of `busy` reports since the worker was chosen, or since the latest restart.
    pub busy_reports: u8,
    /// The load in the latest report, if the worker was busy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub load: Option<Load>,
    /// Whether an earlier incarnation has chosen the worker. Its pod does not record why.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub has_inherited_drain: bool,
    /// Whether the pod is a ghost (SEE-3), whose end is not reported.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub is_ghost: bool,
    /// When this incarnation has adopted the running worker.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub adopted_at: Option<Time>,
}

impl Executor {
    pub fn policy<'a>(&self, config: &'a Config) -> Policy<'a> {
        config.policy(&self.group)
    }

    /// Returns whether the pod records that its worker has never been granted a task.
    pub fn is_silent(&self) -> bool {
        self.worker().service.view.recorded == RecordedState::Silent
    }

    /// Returns whether the worker's container is waiting to be restarted.
    pub fn is_stopped(&self) -> bool {
        self.worker().service.view.stopped == Stopped::Worker
    }

    /// Returns whether the pod has to leave its node (MOVE).
    pub fn is_displaced(&self) -> bool {
        self.worker().service.view.displaced
    }

    /// Returns whether the worker counts toward `max_draining`. If an earlier incarnation has chosen
    /// it, a rollout or a move is taken to be the reason wherever it could be.
    pub fn drains_for_rollout(&self) -> bool {
        let Lifecycle::Draining { rule, .. } = self.lifecycle else {
            return false;
        };
        let is_replaced = self.outdated || self.is_displaced();
        rule == Why::Roll || self.worker().service.has_inherited_drain && is_replaced
    }

    pub fn reporters(&self) -> Option<&Reporters> {
        self.extra.as_deref()?.reporters.as_deref()
    }

    /// Changes the reporters of a pod of the operator.
    pub fn change_reporters<T>(&mut self, change: impl FnOnce(&mut Reporters) -> T) -> Option<T> {
        self.reporters()?;
        self.extra_mut().reporters.as_deref_mut().map(change)
    }

    /// Returns whether a program in the pod has reported, so that probes no longer count.
    pub fn reports_itself(&self) -> bool {
        self.reporters()
            .is_some_and(|it| it.is_in_use || it.has_pod_reports)
    }

    /// Applies a newer observation of the pod's containers and address.
    pub fn observe_reporters(&mut self, now: Time, view: &PodView) {
        let extra = self.extra_mut();
        let reporters = extra.reporters.get_or_insert_default();
        if let Some(pod) = &view.worker_pod {
            reporters.observe(now, pod);
        }
        let before = std::mem::replace(&mut reporters.address, view.ip.clone());
        // A new address means a new sandbox, whose restart count may follow later.
        if before.is_some() && before != view.ip {
            let worker = &mut extra.worker.service;
            (worker.restarted_at, worker.is_drained) = (Some(now), false);
        }
    }

    /// Returns whether a container has ended for good while a worker in another may have a task.
    pub fn outlives_container(&self, config: &Config, now: Time, view: &PodView) -> bool {
        let runs =
            view.worker_pod.is_some() && view.phase == Phase::Running && view.deleting.is_none();
        let Some(reporters) = self.reporters().filter(|_| runs && !self.is_finished()) else {
            return false;
        };
        if self
            .unasked_task_reported_by(config)
            .is_some_and(|at| now < at)
        {
            return true;
        }
        if view.worker.recorded == RecordedState::Silent && !self.may_have_begun(config) {
            return false;
        }
        if reporters.is_in_use && !reporters.has_pod_reports {
            return reporters.without_task_at(config, Span(0)).is_none();
        }
        // Only a probe could show later that the guess about the main container was right.
        let has_main_ended = matches!(view.main, Some(ContainerView::Terminated { .. }));
        view.worker.stopped != Stopped::Worker && (!has_main_ended || reporters.pod.is_probed)
    }

    /// Applies a newer observation of the pod.
    pub fn observe_worker(&mut self, now: Time, mut view: WorkerView) {
        let before = self.worker().service.view;
        // The worker may have been granted a task while this record was being written.
        if view.recorded == RecordedState::Silent && self.is_registered() && !self.is_silent() {
            view.recorded = RecordedState::Unknown;
        }
        let has_restarted = view.restarts.unwrap_or(0) != before.restarts.unwrap_or(0);
        if view != before {
            let worker = &mut self.extra_mut().worker;
            worker.service.view = view;
            if has_restarted {
                worker.sequence = 0;
                worker.service.busy_reports = 0;
                (worker.service.restarted_at, worker.service.is_drained) = (Some(now), false);
            }
        }
        if view.recorded == RecordedState::Draining && self.counts() {
            self.extra_mut().worker.service.has_inherited_drain = true;
        }
        // The worker has reported to an earlier incarnation.
        let is_adopted = view.recorded.has_reported() && self.is_running();
        if is_adopted && self.counts() {
            self.register(now);
        }
    }

    /// Returns whether a report that arrives now may have been sent before the latest restart.
    pub fn may_be_from_previous_process(&self, config: &Config, now: Time) -> bool {
        let restart = self.worker().service.restarted_at;
        let restart = restart.zip(config.self_reporting(&self.group));
        restart.is_some_and(|(at, workers)| now < at.after(workers.report_timeout))
    }

    /// Returns whether a release under `rule` begins with a drain. A worker that seems to be pending
    /// may have started, and only a drain ends with a delete that is conditional on the revision.
    pub fn drains_on_release(&self, config: &Config, rule: Why) -> bool {
        let may_have_started = (rule == Why::Shrink2 || config.drains_every_worker())
            && self.class() == Some(Class::Pending)
            && self.policy(config).tracks_workers();
        self.needs_drain(config) || may_have_started && config.drains_pending_workers()
    }

    /// Returns from when a chosen worker is known to have no task, or `None` if it may have one.
    pub fn without_task_at(&self, config: &Config) -> Option<Time> {
        let (notified_at, rule) = (self.lifecycle.drain_notified_at()?, self.lifecycle.rule()?);
        let workers = config.self_reporting(&self.group)?;
        let class = self.class().filter(|_| rule != Why::End1)?;
        if !self.policy(config).tracks_workers()
            || !matches!(class, Class::Running | Class::Pending)
        {
            return None;
        }
        if class == Class::Pending {
            return Some(Time(0));
        }
        // Until it was seen, a ghost may have been granted tasks in place of the earlier pod. Its own
        // record lacks those reporters, so they get time to report again.
        let earliest = match self.worker().service.is_ghost && config.awaits_ghosts_reports() {
            true => Time::from(notified_at).after(workers.report_timeout),
            false => Time(0),
        };
        let earliest = earliest.max(self.unasked_task_reported_by(config).unwrap_or_default());
        if self.is_silent() && !self.may_have_begun(config) {
            return Some(earliest);
        }
        let as_a_whole = || self.pod_without_task_at(notified_at, workers.report_timeout);
        let Some(reporters) = self.reporters().filter(|it| it.is_in_use) else {
            return as_a_whole();
        };
        let at = reporters
            .without_task_at(config, workers.report_timeout)?
            .max(earliest);
        match reporters.has_pod_reports {
            true => Some(at.max(as_a_whole()?)),
            false => Some(at),
        }
    }

    /// Returns until when an adopted worker may say that it took a task while no controller answered.
    fn unasked_task_reported_by(&self, config: &Config) -> Option<Time> {
        let adopted_at = self.worker().service.adopted_at;
        let adopted_at = adopted_at.filter(|_| self.may_have_unrecorded_worker())?;
        Some(adopted_at.after(config.self_reporting(&self.group)?.report_timeout))
    }

    /// Returns whether a worker whose pod records no task may have one, by its own reports.
    fn may_have_begun(&self, config: &Config) -> bool {
        let says_busy = self.reporters().is_some_and(|it| !it.are_idle());
        self.is_registered() || says_busy && config.expects_unasked_tasks()
    }

    fn may_have_unrecorded_worker(&self) -> bool {
        !self.is_stopped()
            && self
                .reporters()
                .is_none_or(Reporters::has_unheard_container)
    }

    /// Like [`without_task_at`](Self::without_task_at), from the reports that speak for the whole pod.
    fn pod_without_task_at(&self, notified_at: Stamp, report_timeout: Span) -> Option<Time> {
        let worker = self.worker().service;
        if worker.is_drained || self.is_stopped() {
            return Some(Time(0));
        }
        // A worker that is silent during its tasks asks before each one. If it was idle, or has
        // received `stop`, its silence means that the stopped container is its own. One that has
        // reported `busy` again after `stop` has a task.
        let (reported_at, was_idle) = worker.last_report?;
        let has_no_grant =
            was_idle || reported_at > Time::from(notified_at) && worker.busy_reports < 2;
        (worker.view.stopped == Stopped::Unknown && has_no_grant)
            .then(|| reported_at.after(report_timeout))
    }

    /// Returns when a named reporter has been idle and silent for so long that it is taken to be gone.
    pub fn reporter_expires_at(&self, config: &Config) -> Option<Time> {
        let reporters = self.reporters()?;
        reporters.next_expiry(config.self_reporting(&self.group)?.report_timeout)
    }

    pub fn expire_reporters(&mut self, config: &Config, now: Time) {
        if self.reporter_expires_at(config).is_some_and(|at| at <= now)
            && let Some(workers) = config.self_reporting(&self.group)
        {
            self.change_reporters(|reporters| reporters.expire(now, workers.report_timeout));
        }
    }

    /// Marks a chosen worker without a task for deletion at its pod's current revision. If the pod
    /// changes first, the drain continues.
    pub fn finish_service_drain(&mut self, config: &Config, now: Time) {
        // After a failed precondition, the next delete waits for a newer revision.
        let is_due =
            self.write == Write::None && self.without_task_at(config).is_some_and(|at| at <= now);
        if is_due && let Lifecycle::Draining { rule, cause, .. } = self.lifecycle.clone() {
            let notified_at = self.lifecycle.drain_notified_at();
            self.extra_mut().worker.service.notified_at = notified_at;
            self.lifecycle = Lifecycle::MarkedForDeletion {
                rule,
                precondition: self.revision(),
                drained: true,
                deferred: Some(Box::new(DeferredRequest::Release(rule, cause.clone()))),
                cause,
            };
        }
    }
}
