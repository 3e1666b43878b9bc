//! SERVICE: decides which workers to probe and at which address, and what their answers mean.

use crate::{
    ExecutorState, Snapshot,
    observed::{RecordedState, Source, Stopped, WorkReport},
    plan::Class,
    types::{ExecutorId, Name, Span, Time, Uid},
    work::WorkState,
};
use std::collections::{BTreeMap, VecDeque};

/// Maximum number of concurrent probes of one fleet.
const MAX_IN_FLIGHT: usize = 256;
/// How often each worker is probed.
pub const INTERVAL: Span = Span::seconds(5);
/// How long the status says that a round of probes was late.
const BEHIND_LIFETIME: Span = Span::seconds(30);
/// How long probes must have failed before that shows that a worker has no task.
const FAILURE_PERIOD: Span = Span::seconds(30);

/// One run of a pod's containers, at one address. An answer says nothing about another run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// The pod's address.
    pub address: Name,
    uid: Uid,
    restarts: u32,
}

impl Target {
    fn of(worker: ExecutorState<'_>) -> Option<Self> {
        let is_probed = worker.class() == Some(Class::Running) && !worker.reports_itself();
        Some(Self {
            address: worker.address().filter(|_| is_probed)?.clone(),
            uid: worker.uid()?.clone(),
            restarts: worker.worker().restarts.unwrap_or(0),
        })
    }
}

/// A probe to send.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct Request {
    /// The worker.
    pub executor: ExecutorId,
    /// Where to send it.
    pub target: Target,
    /// Whether to send the drain request.
    pub drain: Drain,
    /// The hash of the worker's template.
    pub template: u64,
    /// Whether the spec's probe may stand in for the template's. It may not for a pod from before
    /// there was a probe.
    pub may_use_latest: bool,
    /// Whether to prefer the spec's probe, which may have a fix. Each failure switches between them.
    pub tries_latest: bool,
    /// The [run](crate::observed::WorkerPod::run) of the worker's container.
    pub run: u32,
    /// Whether that run has had a sample of the probe's metric.
    pub had_sample: bool,
    /// When the worker has responded, if its answer may have waited since.
    pub answered_at: Option<Time>,
    /// Whether any server in the pod has responded before.
    has_responded: bool,
    /// Whether the worker has given a valid answer before.
    has_answered: bool,
}

impl Request {
    /// Returns whether the answer counts only if the API server then confirms the address. The first
    /// response and the first valid answer each show how far the worker has started, which is never
    /// doubted again.
    #[must_use]
    pub fn needs_confirmation(&self, answer: Answer) -> bool {
        match answer {
            Answer::Idle | Answer::Busy => !self.has_answered,
            Answer::Invalid | Answer::NoUpstream => !self.has_responded && !self.has_answered,
            Answer::Refused | Answer::Missing => false,
        }
    }
}

/// The state of the request that makes a worker take no more tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Drain {
    /// The worker stays.
    NotNeeded,
    /// The request must succeed before the poll.
    Due,
    /// The worker has accepted the request.
    Accepted,
    /// The probe has no such request, so the poll alone decides.
    Unsupported,
}

/// The result of a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The worker has no task.
    Idle,
    /// The worker has a task.
    Busy,
    /// A server has responded, but not with the worker's state.
    Invalid,
    /// A server has closed the connection or has responded as a proxy does whose worker is down.
    NoUpstream,
    /// The pod was reached, and nothing listens at the port.
    Refused,
    /// Nothing is known, as after a timeout.
    Missing,
}

/// Whether a probed worker that was chosen for removal still takes tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intake {
    /// It has accepted the drain request, is terminating, or does not run.
    Stopped,
    /// Its first probe since the choice, or since the operator's start, has not finished.
    Unknown,
    /// It has no drain request, or that request has failed.
    Continues,
}

#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
struct Worker {
    /// Since when its next probe has been in the queue.
    queued_at: Option<Time>,
    is_in_flight: bool,
    tries_latest: bool,
    /// Whether any server in the pod has responded.
    has_responded: bool,
    was_ready: bool,
    run: Option<Run>,
}

/// The results of the probes of one target.
#[derive(Clone, Debug)]
struct Run {
    target: Target,
    has_accepted_drain: bool,
    /// Whether a probe has finished since the worker was chosen.
    was_asked_to_drain: bool,
    refused_since: Option<Time>,
    /// Since when a container has been down while a proxy has answered in the worker's place.
    no_upstream_since: Option<Time>,
    /// Since when all containers have run without a response.
    hanging_since: Option<Time>,
}

/// The probes of one fleet.
#[derive(Clone, Debug, Default)]
pub struct Probes {
    workers: BTreeMap<ExecutorId, Worker>,
    /// The workers whose probes wait for others to finish.
    queue: VecDeque<ExecutorId>,
    in_flight: usize,
    /// When a worker has last missed a round.
    behind_at: Option<Time>,
}

impl Probes {
    /// Starts a round of probes, for the running workers that are due and don't report themselves.
    /// The caller must [`finish`](Self::finish) each request, and then [`resume`](Self::resume) the round.
    pub fn start(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        is_due: impl Fn(ExecutorId, ExecutorState<'_>) -> bool,
    ) -> Vec<Request> {
        self.workers
            .retain(|id, _| snapshot.executor(*id).is_some());
        for (id, state) in snapshot.executors().filter(|(id, it)| is_due(*id, *it)) {
            let worker = self.workers.entry(id).or_default();
            worker.was_ready |= has_started(state);
            if Target::of(state).is_some() && !worker.is_in_flight && worker.queued_at.is_none() {
                worker.queued_at = Some(now);
                self.queue.push_back(id);
            }
        }
        let requests = self.resume(snapshot);
        if self.is_behind(now) {
            self.behind_at = Some(now);
        }
        requests
    }

    /// Returns whether a worker has recently missed a round.
    #[must_use]
    pub fn was_behind(&self, now: Time) -> bool {
        (self.behind_at).is_some_and(|at| now < at.after(BEHIND_LIFETIME))
    }

    /// Starts as many of the waiting probes as may be in flight.
    pub fn resume(&mut self, snapshot: &Snapshot) -> Vec<Request> {
        let mut requests = Vec::new();
        while self.in_flight < MAX_IN_FLIGHT
            && let Some(id) = self.queue.pop_front()
        {
            let request = self.request(id, snapshot);
            self.in_flight += usize::from(request.is_some());
            requests.extend(request);
        }
        requests
    }

    fn request(&mut self, executor: ExecutorId, snapshot: &Snapshot) -> Option<Request> {
        let worker = self.workers.get_mut(&executor)?;
        worker.queued_at = None;
        let state = snapshot.executor(executor)?;
        let target = Target::of(state)?;
        worker.is_in_flight = true;
        let drain = match worker.run(&target).has_accepted_drain {
            _ if state.leaves_by().is_none() => Drain::NotNeeded,
            true => Drain::Accepted,
            false => Drain::Due,
        };
        let pod = state.worker_pod();
        Some(Request {
            executor,
            target,
            drain,
            template: state.template(),
            may_use_latest: state.worker().recorded != RecordedState::Silent,
            run: pod.map_or(0, |it| it.run()),
            had_sample: pod.is_some_and(|it| it.sampled_run == Some(it.run())),
            tries_latest: worker.tries_latest,
            answered_at: None,
            has_responded: worker.has_responded,
            has_answered: has_answered(state),
        })
    }

    /// Returns whether a probe has waited for its turn so long that its worker has missed a round.
    #[must_use]
    pub fn is_behind(&self, now: Time) -> bool {
        let mut waiting = self.queue.iter();
        let oldest = waiting.find_map(|id| self.workers.get(id)?.queued_at);
        oldest.is_some_and(|at| now >= at.after(INTERVAL))
    }

    /// Returns the report that follows from a probe's answer. `request.drain` must say what has
    /// become of the drain request.
    pub fn finish(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        request: &Request,
        answer: Answer,
    ) -> Option<WorkReport> {
        self.in_flight = self.in_flight.saturating_sub(1);
        let worker = self.workers.get_mut(&request.executor)?;
        worker.is_in_flight = false;
        let state = snapshot.executor(request.executor)?;
        // Another pod may have had the address by then.
        if Target::of(state).as_ref() != Some(&request.target) {
            return None;
        }
        worker.record(now, state, request, answer);
        let is_final = matches!(request.drain, Drain::Accepted | Drain::Unsupported);
        let is_stale = (request.answered_at).is_some_and(|at| now > at.after(INTERVAL));
        let reported = match answer {
            // The worker may have taken a task since.
            Answer::Idle if is_stale => WorkState::Busy,
            Answer::Idle if is_final => WorkState::Drained,
            Answer::Idle => WorkState::Idle,
            Answer::Busy => WorkState::Busy,
            _ if state.leaves_by().is_some() && worker.is_dead(now, state) => WorkState::Drained,
            // A single-threaded worker cannot respond during a task.
            _ if state.is_registered() => WorkState::Busy,
            // A report would also make the worker available.
            _ => return None,
        };
        Some(WorkReport::new(request.executor, reported, None).with_source(Source::Probe))
    }

    /// Returns whether the worker has been probed, and no server in its pod has ever responded.
    #[must_use]
    pub fn has_never_responded(&self, id: ExecutorId, state: ExecutorState<'_>) -> bool {
        let worker = self.workers.get(&id);
        worker.is_some_and(|worker| worker.has_never_responded(state))
    }

    /// Returns whether a chosen worker that has a probe still takes tasks.
    #[must_use]
    pub fn intake(&self, id: ExecutorId, state: ExecutorState<'_>) -> Intake {
        let target = Target::of(state).filter(|_| !state.record().is_stopped());
        let Some(target) = target.filter(|_| !self.has_never_responded(id, state)) else {
            return Intake::Stopped;
        };
        let run = self.workers.get(&id).and_then(|worker| worker.run.as_ref());
        match run.filter(|run| run.target == target && run.was_asked_to_drain) {
            None => Intake::Unknown,
            Some(run) if run.has_accepted_drain => Intake::Stopped,
            Some(_) => Intake::Continues,
        }
    }
}

/// Returns whether the kubelet considers the worker started. A pod whose gate the operator has failed
/// to open is not Ready, but its worker may have a task.
fn has_started(state: ExecutorState<'_>) -> bool {
    state.is_pod_ready() || state.worker_pod().is_some_and(|it| it.are_containers_ready)
}

/// Returns whether the worker has ever given a valid answer, also to an earlier operator.
fn has_answered(state: ExecutorState<'_>) -> bool {
    state.is_registered() || state.worker().recorded.has_reported()
}

impl Worker {
    fn run(&mut self, target: &Target) -> &mut Run {
        // SEE-3: a ghost has the ID of an earlier pod, whose answers show nothing about it.
        if (self.run.as_ref()).is_some_and(|run| run.target.uid != target.uid) {
            (self.has_responded, self.was_ready, self.tries_latest) = (false, false, false);
        }
        self.run.take_if(|run| run.target != *target);
        self.run.get_or_insert_with(|| Run {
            target: target.clone(),
            has_accepted_drain: false,
            was_asked_to_drain: false,
            refused_since: None,
            no_upstream_since: None,
            hanging_since: None,
        })
    }

    fn record(&mut self, now: Time, state: ExecutorState<'_>, request: &Request, answer: Answer) {
        self.tries_latest ^= !matches!(answer, Answer::Idle | Answer::Busy);
        self.has_responded |= !matches!(answer, Answer::Refused | Answer::Missing);
        self.was_ready |= has_started(state);
        let run = self.run(&request.target);
        run.has_accepted_drain |= request.drain == Drain::Accepted;
        run.was_asked_to_drain |= request.drain != Drain::NotNeeded;
        let since = |since: Option<Time>, holds: bool| holds.then(|| since.unwrap_or(now));
        run.refused_since = since(run.refused_since, answer == Answer::Refused);
        let is_down = answer == Answer::NoUpstream && state.worker().stopped != Stopped::None;
        run.no_upstream_since = since(run.no_upstream_since, is_down);
        // A stopped sidecar also keeps the pod from being Ready.
        let all_run = state
            .worker_pod()
            .is_some_and(|pod| !pod.has_stopped_container);
        run.hanging_since = since(run.hanging_since, all_run);
    }

    fn has_never_responded(&self, state: ExecutorState<'_>) -> bool {
        !self.has_responded && !has_answered(state)
    }

    /// Returns whether the failed probes show that the worker's program has exited, or has never
    /// finished starting.
    fn is_dead(&self, now: Time, state: ExecutorState<'_>) -> bool {
        let Some(run) = &self.run else {
            return false;
        };
        let has_lasted =
            |since: Option<Time>| since.is_some_and(|at| now >= at.after(FAILURE_PERIOD));
        // Some programs exit once they have drained.
        let is_expected = run.has_accepted_drain && run.refused_since.is_some();
        let has_exited = state.worker().stopped != Stopped::None
            && (is_expected || has_lasted(run.refused_since));
        let has_not_started =
            has_lasted(run.refused_since) || !self.was_ready && has_lasted(run.hanging_since);
        // After a valid answer, the container that is down may be a proxy in front of a busy worker.
        let crashes_at_start = !has_answered(state) && has_lasted(run.no_upstream_since);
        has_exited || crashes_at_start || self.has_never_responded(state) && has_not_started
    }
}
