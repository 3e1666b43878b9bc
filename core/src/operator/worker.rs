//! The operator's state for one pod, and the records that the pod needs.
//!
//! A controller depends only on whether the state label says that a worker has reported, or is
//! draining. Changes between busy and idle are for people, and are delayed so that tasks cause few
//! writes.

use super::{command::Patch, contact::Contact, deadlines::Drain, inputs::Memory, owners::Backoff};
use crate::{
    ExecutorState,
    observed::{Gate, RecordedState, Reporter, Stopped},
    plan::Class,
    types::{ExecutorId, Span, Time, Uid},
};

/// How long a worker must have been busy or idle before its label says so.
const SETTLE_TIME: Span = Span::seconds(4);
/// Minimum interval between such changes of one pod. An adopted worker has as long to report.
const MIN_INTERVAL: Span = Span::seconds(30);
/// How long a kubelet may miss a pod's Secret before the pod is replaced.
const MISSING_SECRET_TIMEOUT: Span = Span::seconds(30);

/// Whether a pod records a program that waits for a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recording {
    /// The pod needs no further record.
    Complete,
    /// The record is being written, or the controller has not seen it yet.
    Pending,
    /// The server refuses the record.
    Refused,
    /// The write has failed. The next report repeats it.
    Failed,
}

#[derive(Clone, Debug)]
pub(super) struct Worker {
    pub uid: Uid,
    pub contact: Contact,
    pub drain: Option<Drain>,
    /// The run in which the worker has had a sample of its probe's metric.
    pub sampled_run: Option<u32>,
    /// The last patch that a report has waited for, and what has become of it.
    pub recorded: Option<(Patch, Recording)>,
    /// Whether the server has stored or refused the record of the drain.
    pub has_sent_drain_record: bool,
    /// Whether the annotations for node autoscalers are known to be current.
    pub is_annotated: bool,
    /// Whether the Fleet's Lease has become the pod's controller.
    pub is_handed_over: bool,
    /// A refused change of the owners must not hold up the pod's other records.
    pub owners_backoff: Backoff,
    /// The number of container exits at the last poll, unless this is the first one of an old pod.
    exits: Option<u32>,
    /// The number of restarts with which the pod was running when this operator adopted it.
    adopted_run: Option<Option<u32>>,
    lacks_secret_since: Option<Time>,
    differs_since: Option<Time>,
    not_before: Time,
}

fn reported_state(worker: ExecutorState<'_>) -> Option<RecordedState> {
    worker.is_registered().then(|| match worker.is_idle() {
        _ if worker.leaves_by().is_some() => RecordedState::Draining,
        true => RecordedState::Idle,
        false => RecordedState::Busy,
    })
}

/// Returns whether a worker is draining, and its pod does not say so yet.
pub(super) fn lacks_drain_record(worker: ExecutorState<'_>) -> bool {
    let is_recorded = worker.worker().recorded == RecordedState::Draining
        || (worker.worker_pod()).is_some_and(|it| it.draining_since.is_some());
    worker.leaves_by().is_some() && !leaves_at_once(worker) && !is_recorded
}

/// Returns whether the pod has never recorded a task, so that it is deleted without a drain. A patch
/// would make that conditional delete fail.
fn leaves_at_once(worker: ExecutorState<'_>) -> bool {
    let is_silent = !worker.is_registered() && worker.worker().recorded == RecordedState::Silent;
    is_silent || worker.class() != Some(Class::Running)
}

/// Returns the value that a pod's readiness gate needs. A closed gate takes a draining pod out of its
/// Services, because a pod that kept receiving requests would never become idle.
pub(super) fn wanted_gate(worker: ExecutorState<'_>) -> Option<bool> {
    let is_draining =
        worker.leaves_by().is_some() && !leaves_at_once(worker) && !worker.has_open_write();
    match worker.worker().gate {
        Gate::Unset | Gate::Closed if worker.counts() => Some(true),
        Gate::Open if is_draining => Some(false),
        _ => None,
    }
}

/// Returns whether a worker's containers keep exiting. The kubelet restarts them, so the controller
/// sees only a pod that is not available yet.
pub(super) fn is_in_crash_loop(worker: ExecutorState<'_>) -> bool {
    let view = worker.worker();
    // The restart count omits the latest exit until the container has started again.
    let is_stopped = view.stopped != Stopped::None;
    let exits = view.restarts.unwrap_or(0).saturating_add(is_stopped.into());
    exits > 1 && !worker.is_pod_ready()
}

impl Worker {
    pub fn new(now: Time, uid: Uid, worker: ExecutorState<'_>, is_adopted: bool) -> Self {
        let runs = worker.class() == Some(Class::Running);
        Self {
            uid,
            contact: Contact::default(),
            drain: None,
            sampled_run: None,
            recorded: None,
            has_sent_drain_record: false,
            is_annotated: !is_adopted,
            is_handed_over: false,
            owners_backoff: Backoff::default(),
            exits: (!is_adopted).then_some(0),
            adopted_run: (is_adopted && runs).then_some(worker.worker().restarts),
            lacks_secret_since: None,
            differs_since: None,
            not_before: if is_adopted {
                now.after(MIN_INTERVAL)
            } else {
                now
            },
        }
    }

    /// Returns whether a container has exited since the last call.
    pub fn take_crash(&mut self, worker: ExecutorState<'_>) -> bool {
        let view = worker.worker();
        let count = (view.restarts).unwrap_or((view.stopped != Stopped::None).into());
        let stays = worker.counts() || view.restarts.is_none() && !worker.has_ended();
        self.exits.replace(count).is_some_and(|known| count > known) && stays
    }

    /// Returns whether the worker has to be replaced, because it cannot start without its Secret.
    pub fn is_stranded(&mut self, now: Time, worker: ExecutorState<'_>) -> bool {
        let pod = worker.worker_pod().filter(|_| worker.counts());
        let lacks_secret = pod.is_some_and(|it| it.token_digest.is_some() && it.lacks_token);
        self.lacks_secret_since = lacks_secret.then(|| self.lacks_secret_since.unwrap_or(now));
        (self.lacks_secret_since).is_some_and(|at| now >= at.after(MISSING_SECRET_TIMEOUT))
    }

    /// Returns the patch that a report has to wait for, which may be empty.
    pub fn patch_for_report(
        &self,
        id: ExecutorId,
        worker: ExecutorState<'_>,
        reporter: Option<Reporter>,
    ) -> Patch {
        let is_first = worker.worker().recorded == RecordedState::Silent && worker.counts();
        Patch {
            state: reported_state(worker).filter(|_| is_first),
            ..self.record_reporters(id, worker, reporter)
        }
    }

    /// Returns the patch that brings the pod's records up to date, which may be empty. With
    /// `is_legacy_silent`, the status of version 0.1 has shown that the template never reports.
    pub fn periodic_patch(
        &mut self,
        now: Time,
        (id, worker): (ExecutorId, ExecutorState<'_>),
        (memory, is_legacy_silent): (&Memory, bool),
    ) -> Patch {
        let recorded = worker.worker().recorded;
        let wanted = reported_state(worker).unwrap_or_else(|| match recorded {
            _ if recorded.has_reported() => recorded,
            _ if memory.probed.contains(&worker.template()) => RecordedState::Unknown,
            _ if is_legacy_silent => RecordedState::Silent,
            _ => self.state_without_reports(worker, memory),
        });
        let is_urgent = !recorded.has_reported() || wanted == RecordedState::Draining;
        if wanted == recorded {
            self.differs_since = None;
        }
        let is_due = wanted != recorded && (is_urgent || self.is_settled(now));
        let pod = worker.worker_pod();
        let draining_since = self.drain.map(|it| it.since);
        let records_drain = pod.is_some_and(|it| match it.draining_since {
            None => draining_since.is_some() && !leaves_at_once(worker) && !worker.has_open_write(),
            Some(_) => worker.counts(),
        });
        Patch {
            state: is_due.then_some(wanted),
            draining_since: records_drain.then_some(draining_since),
            sampled_run: (self.sampled_run).filter(|run| {
                pod.is_some_and(|it| it.run() == *run && it.sampled_run != Some(*run))
            }),
            ..self.record_reporters(id, worker, None)
        }
    }

    /// A worker takes tasks without permission while no operator answers. An adopted one of a template
    /// that reports therefore counts as busy, until it reports or a container exits.
    fn state_without_reports(&self, worker: ExecutorState<'_>, memory: &Memory) -> RecordedState {
        let view = worker.worker();
        let pod = worker.worker_pod().filter(|it| it.url.is_some());
        let Some(pod) = pod.filter(|it| !it.is_probed && it.reporters.is_none()) else {
            return view.recorded;
        };
        let is_same_run = self.adopted_run == Some(view.restarts) && !pod.has_stopped_container;
        match is_same_run {
            true if memory.reporting.contains(&worker.template()) => RecordedState::Unknown,
            true => view.recorded,
            false => RecordedState::Silent,
        }
    }

    /// Returns whether a change between busy and idle is due.
    fn is_settled(&mut self, now: Time) -> bool {
        let settled_at = self.differs_since.get_or_insert(now).after(SETTLE_TIME);
        now >= settled_at.max(self.not_before)
    }

    pub fn on_state_written(&mut self, now: Time) {
        if self.differs_since.take().is_some() {
            self.not_before = now.after(MIN_INTERVAL);
        }
    }

    fn record_reporters(
        &self,
        id: ExecutorId,
        worker: ExecutorState<'_>,
        asking: Option<Reporter>,
    ) -> Patch {
        let known = worker.record().reporters().filter(|it| it.is_in_use);
        let reporters = known.and_then(|known| {
            let changes = known.record_changes(worker.counts(), asking);
            (!changes.is_empty() || known.pod.reporters.is_none()).then_some(changes)
        });
        let has_names = reporters.iter().flatten().any(|(it, _)| it.is_named());
        Patch {
            revision: worker.record().revision().filter(|_| has_names),
            reporters,
            ..Patch::empty(id, self.uid.clone())
        }
    }
}
