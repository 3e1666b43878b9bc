//! Sends the probes that [`Probes`] decides on, and passes on what they find.

use super::{
    pods::Pods,
    probe::{Accepted, Activity, Candidates, Failure, Probe, Samples, Secrets},
    status::Sources,
};
use evenkeel_core::{
    ExecutorId, ExecutorState, Snapshot,
    observed::RecordedState,
    operator::probes::{Answer, Drain, Intake, Probes, Request, Target},
};
use evenkeel_runtime::{Handle, Internals};
use std::{collections::BTreeMap, net::IpAddr, sync::Arc};
use tokio::task::JoinSet;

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
    /// The run in which each worker has last had a sample of its metric.
    sampled: BTreeMap<ExecutorId, Target>,
    in_flight: JoinSet<Probed>,
    /// Why the latest probe of each worker has failed.
    errors: BTreeMap<ExecutorId, String>,
}

impl Prober {
    pub fn new(pods: Pods) -> Self {
        Self {
            pods,
            probes: Probes::default(),
            secrets: Arc::default(),
            accepted: Accepted::default(),
            sampled: BTreeMap::new(),
            in_flight: JoinSet::new(),
            errors: BTreeMap::new(),
        }
    }

    /// Probes each running worker that does not report itself and that `is_due`. `latest` is the
    /// spec's probe.
    pub fn start(
        &mut self,
        snapshot: &Snapshot,
        (sources, latest): (&Sources, Option<&Probe>),
        is_due: impl Fn(ExecutorState<'_>) -> bool,
    ) {
        let is_probed = |worker: ExecutorState<'_>| is_probed(worker, sources, latest);
        let is_known = |id| snapshot.executor(id).is_some_and(is_probed);
        self.errors.retain(|id, _| is_known(*id));
        self.sampled.retain(|id, _| is_known(*id));
        self.accepted.retain(is_known);
        let (now, credentials) = (self.pods.context.now(), serde_json::json!(latest));
        for mut request in self
            .probes
            .start(now, snapshot, |it| is_probed(it) && is_due(it))
        {
            let worker = snapshot.executor(request.executor);
            let probe = worker.and_then(|it| probe_of(it, sources, latest, request.tries_latest));
            let mut probe = probe.expect("the worker is probed").clone();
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

    /// Returns the answer that a response stands for, and records what it shows about its metric.
    fn interpret(
        &mut self,
        (request, template): (&Request, u64),
        (probe, activity): (Probe, Activity),
        samples: &mut Samples,
    ) -> Result<Activity, Failure> {
        let (id, target) = (request.executor, &request.target);
        self.accepted.record(id, &probe);
        let Some(series) = probe.series() else {
            return Ok(activity);
        };
        let Activity::NoSample(absence) = activity else {
            samples.record(series, template);
            self.sampled.insert(id, target.clone());
            return Ok(activity);
        };
        let had_sample = self.sampled.get(&id) == Some(target);
        match samples.means_zero((&series, template), absence, had_sample) {
            true => Ok(Activity::Idle),
            false => Err(probe.no_sample(&target.address)),
        }
    }

    /// Passes the result of a probe on to the controller.
    pub async fn finish(
        &mut self,
        handle: &Handle,
        Probed(request, result): Probed,
        samples: &mut Samples,
    ) {
        let (Ok(snapshot), id) = (handle.snapshot().await, request.executor) else {
            return;
        };
        let result = result.and_then(|response| match snapshot.executor(id) {
            Some(worker) => self.interpret((&request, worker.template()), response, samples),
            None => Ok(response.1),
        });
        let (answer, load) = match &result {
            Ok(Activity::Idle) => (Answer::Idle, None),
            Ok(Activity::Busy(load)) => (Answer::Busy, *load),
            Ok(Activity::NoSample(_)) => (Answer::Invalid, None),
            Err(failure) => (failure.answer(), None),
        };
        let now = self.pods.context.now();
        if let Some(report) = self.probes.finish(now, &snapshot, &request, answer) {
            let _ = Internals(handle).send_work(report.with_load(load));
        }
        let (Err(failure), Some(worker)) = (result, snapshot.executor(id)) else {
            return drop(self.errors.remove(&id));
        };
        let problem = match self.probes.has_never_responded(id, worker) {
            true => "has never responded",
            false => "counts as busy",
        };
        let error = format!("{failure}; pod {} {problem}", self.pods.name(id));
        self.errors.insert(id, error);
    }

    /// Returns why the latest probe has failed, for the oldest worker to which that applies.
    pub fn error(&self) -> Option<String> {
        self.errors.values().next().cloned()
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
