//! Sends the probes that a Fleet's state machine decides on, and passes on what they find.

use super::{
    machine::Machine,
    pods::Pods,
    probe::{Accepted, Activity, Candidates, Failure, Meaning, Probe, Samples, Secrets},
    settings::Spec,
};
use evenkeel_core::{
    ExecutorId, Snapshot,
    observed::Load,
    operator::{
        FleetOperator,
        probes::{Answer, Drain, Request},
    },
};
use evenkeel_runtime::Handle;
use serde_json::{Value, json};
use std::{collections::BTreeMap, net::IpAddr, sync::Arc};

/// The probes of one Fleet's templates, and what their responses have shown.
#[derive(Default)]
pub(super) struct Prober {
    /// The probe of each template, by its hash.
    pub probes: BTreeMap<u64, Probe>,
    pub samples: Samples,
    /// The spec's probe, also as JSON. It has the credentials that the status lacks.
    latest: (Option<Probe>, Value),
    secrets: Arc<Secrets>,
    accepted: Accepted,
    /// Why the latest probe of each worker has failed.
    errors: BTreeMap<ExecutorId, String>,
}

/// A probe, with the means to authenticate it.
pub(super) struct Prepared(Probe, Candidates, Arc<Secrets>);

impl Prober {
    pub fn new(probes: BTreeMap<u64, Probe>, samples: Samples, spec: &Spec) -> Self {
        let mut prober = Self {
            probes,
            samples,
            ..Self::default()
        };
        prober.set_spec(spec);
        prober
    }

    pub fn set_spec(&mut self, spec: &Spec) {
        self.probes
            .extend(spec.probe.clone().map(|probe| (spec.template(), probe)));
        self.latest = (spec.probe.clone(), json!(spec.probe));
    }

    /// Forgets the templates and the workers that the state machine no longer knows or probes.
    pub fn forget_unused(&mut self, operator: &FleetOperator, snapshot: &Snapshot) {
        self.probes.retain(|hash, _| operator.knows_template(*hash));
        let series = self.probes.values().filter_map(Probe::series).collect();
        self.samples
            .retain(&series, |hash| operator.knows_template(hash));
        self.errors
            .retain(|id, _| operator.is_probed(snapshot, *id));
        self.accepted.retain(|id| operator.knows_worker(id));
    }

    /// Returns the probe for a request, unless the spec has lost it while the request waited.
    pub fn prepare(&self, request: &Request) -> Option<Prepared> {
        let latest = self.latest.0.as_ref().filter(|_| request.may_use_latest);
        let own = self.probes.get(&request.template);
        let mut probe = latest
            .filter(|_| request.tries_latest)
            .or(own)
            .or(latest)?
            .clone();
        probe.restore_credentials(&self.latest.1);
        let candidates = self.accepted.candidates(request.executor);
        Some(Prepared(probe, candidates, self.secrets.clone()))
    }

    /// Returns the answer that a response stands for, with its load and whether it has a sample of its
    /// metric. A failure with a valid answer explains why the worker counts as busy.
    fn interpret(
        &mut self,
        request: &Request,
        result: Result<(Probe, Activity), Failure>,
    ) -> ((Answer, Option<Load>, bool), Option<Failure>) {
        let (probe, activity) = match result {
            Ok(response) => response,
            Err(failure) => return ((failure.answer(), None, false), Some(failure)),
        };
        self.accepted.record(request.executor, &probe);
        let (answer, load) = match (activity, probe.series()) {
            (Activity::NoSample(absence), Some(series)) => {
                let failure = probe.no_sample(&request.target.address);
                let worker = (&*series, request.template);
                return match self.samples.meaning(worker, absence, request.had_sample) {
                    Meaning::Zero => ((Answer::Idle, None, false), None),
                    Meaning::Running => ((Answer::Busy, None, false), Some(failure)),
                    Meaning::Nothing => ((failure.answer(), None, false), Some(failure)),
                };
            }
            (Activity::NoSample(_), None) => (Answer::Invalid, None),
            (Activity::Idle, _) => (Answer::Idle, None),
            (Activity::Busy(load), _) => (Answer::Busy, load),
        };
        let sampled = (probe.series()).map(|series| self.samples.record(series, request.template));
        ((answer, load, sampled.is_some()), None)
    }

    /// Returns why the latest probe has failed, for the oldest worker to which that applies.
    pub fn error(&self) -> Option<String> {
        self.errors.values().next().cloned()
    }
}

/// Sends one probe, and passes its result to the state machine.
pub(super) async fn run(
    machine: Arc<Machine>,
    handle: Handle,
    mut request: Request,
    prepared: Option<Prepared>,
) {
    let (pods, id) = (&machine.pods, request.executor);
    let result = match prepared {
        Some(Prepared(probe, candidates, secrets)) => {
            authenticate(pods, &secrets, probe, candidates, &mut request).await
        }
        None => Err(Failure::unsent(&request.target.address)),
    };
    let Ok(snapshot) = handle.snapshot().await else {
        return;
    };
    machine.step(|state, now| {
        let (answer, failure) = state.prober.interpret(&request, result);
        state.operator.on_probed(now, &snapshot, &request, answer);
        let Some(failure) = failure else {
            return drop(state.prober.errors.remove(&id));
        };
        let problem = match state.operator.has_never_responded(&snapshot, id) {
            true => "has never responded",
            false => "counts as busy",
        };
        let error = format!("{failure}; pod {} {problem}", pods.name(id));
        state.prober.errors.insert(id, error);
    });
    // The status says whether chosen workers still take tasks.
    if request.drain != Drain::NotNeeded {
        machine.has_changed.notify_one();
    }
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
