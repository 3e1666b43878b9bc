//! Sends the probes that [`Probes`] decides on, and passes on what they find.

use super::{
    pods::Pods,
    probe::{
        Accepted, Activity, Candidates, Failure, Meaning, Probe, SampledRuns, Samples, Secrets,
    },
    status::Sources,
};
use evenkeel_core::{
    ExecutorId, ExecutorState, Snapshot,
    observed::RecordedState,
    operator::probes::{Answer, Drain, Intake, Probes, Request},
};
use evenkeel_runtime::{Handle, Internals};
use std::{
    cell::LazyCell, collections::BTreeMap, future::ready, net::IpAddr, sync::Arc, time::Duration,
};
use tokio::{task::JoinSet, time::Instant};

/// How long the status says that a round of probes was late.
const BEHIND_LIFETIME: Duration = Duration::from_secs(30);
const BEHIND: &str = "the operator cannot probe every worker every 5 seconds, because too many \
    respond slowly or it lacks CPU time; a worker without a recent answer counts as busy";

/// A request, with what has become of its drain request, and its result. A success includes the
/// probe as it was sent.
pub(super) struct Probed(Request, Result<(Probe, Activity), Failure>);

impl Probed {
    /// Returns whether the worker had been chosen for removal.
    pub fn is_chosen(&self) -> bool {
        self.0.drain != Drain::NotNeeded
    }
}

pub(super) struct Prober {
    pods: Pods,
    probes: Probes,
    secrets: Arc<Secrets>,
    accepted: Accepted,
    sampled: SampledRuns,
    in_flight: JoinSet<Probed>,
    /// Why the latest probe of each worker has failed.
    errors: BTreeMap<ExecutorId, String>,
    /// When a worker has last missed a round.
    behind_at: Option<Instant>,
}

impl Prober {
    pub fn new(pods: Pods) -> Self {
        Self {
            pods,
            probes: Probes::default(),
            secrets: Arc::default(),
            accepted: Accepted::default(),
            sampled: SampledRuns::default(),
            in_flight: JoinSet::new(),
            errors: BTreeMap::new(),
            behind_at: None,
        }
    }

    /// Probes each running worker that does not report itself and that `is_due`. `latest` is the
    /// spec's probe.
    pub fn start(
        &mut self,
        snapshot: &Snapshot,
        (sources, latest): (&Sources, Option<&Probe>),
        is_due: impl Fn(ExecutorId, ExecutorState<'_>) -> bool,
    ) {
        let is_probed = |worker: ExecutorState<'_>| is_probed(worker, sources, latest);
        let is_known = |id| snapshot.executor(id).is_some_and(is_probed);
        self.errors.retain(|id, _| is_known(*id));
        self.sampled.retain(is_known);
        self.accepted.retain(is_known);
        let now = self.pods.context.now();
        let requests = (self.probes).start(now, snapshot, |id, it| is_due(id, it) && is_probed(it));
        self.send_all(requests, snapshot, (sources, latest));
        if self.probes.is_behind(now) {
            self.behind_at = Some(Instant::now());
        }
    }

    fn send_all(
        &mut self,
        requests: Vec<Request>,
        snapshot: &Snapshot,
        (sources, latest): (&Sources, Option<&Probe>),
    ) {
        let credentials = LazyCell::new(|| serde_json::json!(latest));
        for mut request in requests {
            let worker = snapshot.executor(request.executor);
            let probe = worker.and_then(|it| probe_of(it, sources, latest, request.tries_latest));
            // The spec may have lost its probe while the request waited.
            let Some(mut probe) = probe.cloned() else {
                let failure = Failure::unsent(&request.target.address);
                self.in_flight.spawn(ready(Probed(request, Err(failure))));
                continue;
            };
            probe.restore_credentials(&credentials);
            let (pods, secrets) = (self.pods.clone(), self.secrets.clone());
            let candidates = self.accepted.candidates(request.executor);
            self.in_flight.spawn(async move {
                let result = authenticate(&pods, &secrets, probe, candidates, &mut request).await;
                Probed(request, result)
            });
        }
    }

    /// Returns whether a chosen worker that has a probe still takes tasks.
    pub fn intake(&self, id: ExecutorId, worker: ExecutorState<'_>) -> Intake {
        self.probes.intake(id, worker)
    }

    /// Waits for a probe to finish. Cancellation-safe.
    pub async fn next(&mut self) -> Probed {
        loop {
            match self.in_flight.join_next().await {
                Some(Ok(probed)) => return probed,
                Some(Err(_)) => {}
                None => std::future::pending().await,
            }
        }
    }

    /// Returns the answer that a response stands for, and records what it shows about its metric. A
    /// failure with an answer explains why the worker counts as busy.
    fn interpret(
        &mut self,
        (request, worker): (&Request, ExecutorState<'_>),
        (probe, activity): (Probe, Activity),
        samples: &mut Samples,
    ) -> (Activity, Option<Failure>) {
        let (id, template) = (request.executor, worker.template());
        self.accepted.record(id, &probe);
        let Some(series) = probe.series() else {
            return (activity, None);
        };
        let Activity::NoSample(absence) = activity else {
            samples.record(series, template);
            self.sampled.record(&self.pods, id, worker);
            return (activity, None);
        };
        let failure = Some(probe.no_sample(&request.target.address));
        match samples.meaning(
            (&series, template),
            absence,
            self.sampled.had_sample(id, worker),
        ) {
            Meaning::Zero => (Activity::Idle, None),
            Meaning::Running => (Activity::Busy(None), failure),
            Meaning::Nothing => (activity, failure),
        }
    }

    /// Passes the result of a probe on to the controller, and starts the next one that waits.
    pub async fn finish(
        &mut self,
        handle: &Handle,
        Probed(request, result): Probed,
        (sources, latest): (&mut Sources, Option<&Probe>),
    ) {
        let (Ok(snapshot), id) = (handle.snapshot().await, request.executor) else {
            return;
        };
        let (activity, failure) = match (result, snapshot.executor(id)) {
            (Ok(response), Some(worker)) => {
                let (activity, failure) =
                    self.interpret((&request, worker), response, &mut sources.samples);
                (Some(activity), failure)
            }
            (result, _) => (None, result.err()),
        };
        let (answer, load) = match activity {
            Some(Activity::Idle) => (Answer::Idle, None),
            Some(Activity::Busy(load)) => (Answer::Busy, load),
            _ => (
                failure.as_ref().map_or(Answer::Invalid, Failure::answer),
                None,
            ),
        };
        let now = self.pods.context.now();
        if let Some(report) = self.probes.finish(now, &snapshot, &request, answer) {
            let _ = Internals(handle).send_work(report.with_load(load));
        }
        let next = self.probes.resume(&snapshot);
        self.send_all(next, &snapshot, (sources, latest));
        let (Some(failure), Some(worker)) = (failure, snapshot.executor(id)) else {
            return drop(self.errors.remove(&id));
        };
        let problem = match self.probes.has_never_responded(id, worker) {
            true => "has never responded",
            false => "counts as busy",
        };
        let error = format!("{failure}; pod {} {problem}", self.pods.name(id));
        self.errors.insert(id, error);
    }

    /// Returns that probes are late, or why the latest probe has failed, for the oldest worker to which
    /// that applies.
    pub fn error(&self) -> Option<String> {
        let is_behind = self
            .behind_at
            .is_some_and(|at| at.elapsed() < BEHIND_LIFETIME);
        let errors = is_behind.then_some(BEHIND).into_iter();
        let errors = errors.chain(self.errors.values().next().map(String::as_str));
        Some(errors.collect::<Vec<_>>().join("; ")).filter(|text| !text.is_empty())
    }
}

/// Returns a worker's probe. `latest` is the spec's.
fn probe_of<'a>(
    worker: ExecutorState<'_>,
    sources: &'a Sources,
    latest: Option<&'a Probe>,
    tries_latest: bool,
) -> Option<&'a Probe> {
    // An outdated pod serves the probe that its template had. If that record is lost, the latest one
    // is the best guess, except for a pod from before there was a probe.
    let guess = latest.filter(|_| worker.worker().recorded != RecordedState::Silent);
    let own = sources.probed.get(&worker.template());
    // The spec may have a fix for that probe.
    guess.filter(|_| tries_latest).or(own).or(guess)
}

pub(super) fn is_probed(
    worker: ExecutorState<'_>,
    sources: &Sources,
    latest: Option<&Probe>,
) -> bool {
    let has_probe = probe_of(worker, sources, latest, false).is_some();
    !worker.has_ended() && !worker.reports_itself() && has_probe
}

/// Sends a probe with each of its possible credentials, until the worker does not reject one.
async fn authenticate(
    pods: &Pods,
    secrets: &Secrets,
    mut probe: Probe,
    candidates: Candidates,
    request: &mut Request,
) -> Result<(Probe, Activity), Failure> {
    let mut rejection = probe.read_secrets(secrets, pods).await.err();
    for probe in candidates.variants(&probe, rejection.is_none()) {
        match send(pods, &probe, request).await {
            // Besides 401 and 403, servers reject credentials with 400, 404 or a redirect.
            Err(failure) if failure.answer() == Answer::Invalid => {
                _ = rejection.get_or_insert(failure)
            }
            result => return result.map(|activity| (probe, activity)),
        }
    }
    Err(rejection.expect("a probe whose Secrets were read has been sent"))
}

async fn send(pods: &Pods, probe: &Probe, request: &mut Request) -> Result<Activity, Failure> {
    let address = &*request.target.address;
    let ip: IpAddr = address.parse().map_err(|_| Failure::unsent(address))?;
    // The watch may lag, and another pod must not be taken for this one.
    let confirm_address = async || {
        let pod = pods.get(request.executor).await.unwrap_or_default();
        let is_current = pod["status"]["podIP"] == *address;
        is_current
            .then_some(())
            .ok_or_else(|| Failure::unsent(address))
    };
    if request.drain != Drain::NotNeeded && !probe.has_drain() {
        request.drain = Drain::Unsupported;
    } else if request.drain == Drain::Due {
        confirm_address().await?;
        probe.drain(ip).await?;
        request.drain = Drain::Accepted;
    }
    let result = probe.poll(ip).await;
    request.answered_at = Some(pods.context.now());
    let answer = match &result {
        // Both valid answers need the same confirmation.
        Ok(_) => Answer::Busy,
        Err(error) => error.answer(),
    };
    if request.needs_confirmation(answer) {
        confirm_address().await?;
    }
    result
}
