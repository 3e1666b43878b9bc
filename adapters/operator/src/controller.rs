//! The running controller of one Fleet, with the operator's additions to it.

use super::{
    Context, crash_loop,
    drains::Drains,
    history::{self, History},
    hooks::{Hooks, PodPolicy},
    incidents::Incidents,
    old_release::OldRelease,
    pods::Pods,
    probe::Probe,
    prober::{Probed, Prober, is_probed},
    publisher::Publisher,
    recorder::PeriodicPatches,
    resource::FleetResource,
    settings::{GROUP, Spec},
    status::{Observation, Sources, Status},
    wording::in_fleet_terms,
};
use crate::worker_api::Endpoint;
use evenkeel_api::labels;
use evenkeel_core::{
    ExecutorId, ExecutorState, Snapshot,
    observed::RecordedState,
    operator::{marks::Templates, probes::Intake, retention::RecentTemplates, sigterm::Sigterm},
    output::Notice,
    plan::Class,
};
use evenkeel_driver::{
    cluster::Backend, reported::ReportedFleet, settings::changed_immutable_keys,
};
use evenkeel_port::{Cluster, ListParams, template, util::lock};
use evenkeel_runtime::{Event, Handle, Identity, Internals};
use kube::ResourceExt;
use serde_json::json;
use std::{
    collections::BTreeSet,
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};

/// How long the controller gets to observe the labels of adopted pods before the status is written.
const LABEL_DELAY: Duration = Duration::from_millis(200);
const LIST_TIMEOUT: Duration = Duration::from_secs(30);
/// How long after a worker's start its first answer is awaited with more frequent probes.
const STARTUP_PERIOD: Duration = Duration::from_secs(60);

/// A poll between the periodic ones keeps this distance from the previous poll, for each worker.
const POLL_DISTANCE_PER_WORKER: Duration = Duration::from_micros(50);

/// The workers that a poll probes.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Round {
    All,
    /// Those that were chosen for removal since the previous poll.
    Chosen,
}

pub(super) struct Controller {
    pub fleet: ReportedFleet,
    pub prober: Prober,
    pub drains: Drains,
    spec: Spec,
    hooks: Arc<Hooks>,
    endpoint: Arc<Endpoint>,
    sources: Sources,
    sigterm: Sigterm,
    /// The templates that `sources` and `sigterm` describe.
    recent: RecentTemplates,
    /// When the latest worker has started, until all workers have answered their probe.
    worker_started_at: Option<Instant>,
    /// The workers that were chosen for removal since the last poll.
    chosen: BTreeSet<ExecutorId>,
    /// The earliest time for a poll between the periodic ones.
    pub next_extra_poll: Instant,
    patches: PeriodicPatches,
    incidents: Incidents,
    /// The status that version 0.1 has left, until its pods have been adopted.
    legacy_status: Option<Status>,
    /// The templates that, according to that status, have never reported.
    silent_templates: BTreeSet<u64>,
}

impl Controller {
    pub async fn start(
        context: &Arc<Context>,
        fleet: &FleetResource,
        spec: Spec,
        publisher: &Publisher,
    ) -> Result<Self, String> {
        let stored = &publisher.stored;
        let ((namespace, name), owner) = (&fleet.key(), fleet.owner_reference());
        // Tokens depend only on this key and the fleet's name, which is not unique.
        let key = format!("{}/{}", context.token_key, owner.uid);
        let cluster = context.connection.cluster(namespace, name);
        cluster.direct().set_object_labels(fleet.labels());
        let pods = Pods {
            context: context.clone(),
            fleet: fleet.key(),
            cluster: cluster.direct(),
            events: publisher.events.clone(),
        };
        let drains = Drains::new(pods.clone(), json!(owner), stored);
        let hooks = Hooks::new(pods.clone(), &key);
        let cluster = cluster.during(context.term.clone(), owner.clone(), hooks.clone());
        let mut sources = stored.sources();
        if spec.probe.is_none()
            && sources.probed.remove(&spec.template()).is_some()
            && !sources.reporting.contains(&spec.template())
        {
            forget_probe_results(&cluster, &pods, spec.template()).await;
        }
        let (mut sigterm, before) = (stored.sigterm(), History::of(stored).last_valid(fleet));
        sigterm.on_spec(before.as_ref().map(Spec::sigterm), spec.sigterm());
        let stored_templates = sources.probed.keys().chain(&sources.reporting);
        let recent = RecentTemplates::new(stored_templates.chain(&sigterm.templates).copied());
        let backend = Backend {
            kube: Some(cluster.direct()),
            cluster: Arc::new(cluster),
            owner: Some(owner),
        };
        let mut previous = template::Templates::new();
        if let Some(template) = &spec.previous_template {
            previous.also(GROUP, template.clone());
        }
        let started = ReportedFleet::start(&spec.settings, backend, in_fleet_terms, |builder| {
            let builder = builder
                .templates(previous)
                .metrics_namespace(namespace)
                .emit_actions(true)
                .identity(lease_identity(&context.namespace));
            let builder = match &context.ca {
                Some(ca) => builder.api_ca(ca.clone()),
                None => builder,
            };
            match &context.options.url {
                Some(url) => builder
                    .url(format!("{url}/fleets/{namespace}/{name}"))
                    .api_token(&key),
                None => builder,
            }
        });
        let started = started.map_err(|error| error.to_string())?;
        let handle = started.handle();
        let endpoint = Endpoint::new(handle.clone(), &key, hooks.clone());
        context.registry.insert(namespace, name, &endpoint);
        let mut controller = Self {
            prober: Prober::new(pods),
            fleet: started,
            drains,
            spec,
            hooks,
            endpoint,
            sources,
            sigterm,
            recent,
            worker_started_at: None,
            chosen: BTreeSet::new(),
            next_extra_poll: Instant::now(),
            patches: PeriodicPatches::default(),
            incidents: Incidents::default(),
            legacy_status: stored.is_legacy().then(|| stored.clone()),
            silent_templates: BTreeSet::new(),
        };
        controller.update_pod_policy();
        Ok(controller)
    }

    pub fn handle(&self) -> &Handle {
        self.fleet.handle()
    }

    pub fn waits_for_reports(&self) -> bool {
        let service = self.spec.settings.file.config.service(GROUP);
        service.is_some_and(|it| it.wait_for_reports)
    }

    /// Returns whether the event needs a poll before the next periodic one.
    pub fn on_event(&mut self, event: &Event) -> bool {
        self.incidents.on_event(event);
        if matches!(event, Event::Notice(Notice::Started { .. })) && self.spec.probe.is_some() {
            self.worker_started_at = Some(Instant::now());
        }
        let Event::Notice(Notice::Drain { executor, .. }) = event else {
            return false;
        };
        self.chosen.insert(*executor);
        true
    }

    pub fn awaits_first_answers(&self) -> bool {
        (self.worker_started_at).is_some_and(|at| at.elapsed() < STARTUP_PERIOD)
    }

    /// Probes the workers that have not answered yet. Each step of a rollout waits for their answers,
    /// while the old release takes tasks.
    pub async fn probe_new_workers(&mut self) {
        let Some(snapshot) = self.snapshot().await else {
            return;
        };
        let is_new = |worker: ExecutorState<'_>| worker.counts() && !worker.is_registered();
        if !snapshot.executors().any(|(_, worker)| is_new(worker)) {
            self.worker_started_at = None;
        }
        let probes = (&self.sources, self.spec.probe.as_ref());
        self.prober.start(&snapshot, probes, |_, it| is_new(it));
    }

    /// Takes over the Fleet's labels, for the objects that are created from now on.
    pub fn set_labels(&self, fleet: &FleetResource) {
        self.hooks.pods.cluster.set_object_labels(fleet.labels());
    }

    /// Returns whether the controller cannot switch to `spec` while it runs. Removing a template's
    /// probe is such a change, because the controller cannot forget that workers have responded.
    pub fn must_restart_for(&self, spec: &Spec) -> bool {
        spec.probe.is_none() && self.sources.probed.contains_key(&spec.template())
            || !changed_immutable_keys(&self.spec.settings.keys, &spec.settings.keys).is_empty()
    }

    pub fn reconfigure(&mut self, spec: Spec) -> Result<(), String> {
        let outgoing = std::mem::replace(&mut self.spec, spec);
        self.update_pod_policy();
        let mut rejected = outgoing
            .settings
            .send_changes(self.handle(), &self.spec.settings);
        if let Some((_, error)) = rejected.pop() {
            self.spec = outgoing;
            return Err(error.to_string());
        }
        (self.sigterm).on_spec(Some(outgoing.sigterm()), self.spec.sigterm());
        // Creates of the outgoing template may still be retried.
        let kept: Vec<_> = self.spec.templates().chain([outgoing.template()]).collect();
        Internals(self.handle()).retain_templates(&kept);
        Ok(())
    }

    /// Stops replacing lost workers with the previous template.
    pub fn forget_previous_template(&mut self) {
        let _ = self.reconfigure(self.spec.clone().with_previous(None));
    }

    fn update_pod_policy(&mut self) {
        let template = self.spec.template();
        let probed = &mut self.sources.probed;
        probed.extend(self.spec.probe.clone().map(|probe| (template, probe)));
        *lock(&self.hooks.policy) = PodPolicy {
            probed: probed.keys().copied().collect(),
            identity: self.spec.identity.unwrap_or_default(),
        };
    }

    /// Records which templates report, and forgets those that have long been unused.
    fn update_sources(&mut self, snapshot: &Snapshot) {
        let live = || snapshot.executors().filter(|(_, it)| !it.has_ended());
        let templates = live().map(|(_, worker)| worker.template());
        let now = self.hooks.pods.context.now();
        let recent = (self.recent).update(now, templates.chain(self.spec.templates()));
        let Sources {
            reporting,
            probed,
            samples,
        } = &mut self.sources;
        reporting.retain(|hash| recent.contains(hash));
        probed.retain(|hash, _| recent.contains(hash));
        let probes = probed.values().chain(&self.spec.probe);
        samples.retain(&probes.filter_map(Probe::series).collect(), &recent);
        self.sigterm.update(&recent);
        let reporters = live().filter(|(_, worker)| worker.reports_itself());
        reporting.extend(reporters.map(|(_, worker)| worker.template()));
        self.update_pod_policy();
    }

    async fn snapshot(&self) -> Option<Snapshot> {
        self.handle()
            .snapshot()
            .await
            .ok()
            .filter(Snapshot::is_acting)
    }

    /// Describes the current workers, or returns `None` if they are not known yet.
    pub async fn current_workers(&self) -> Option<history::Workers> {
        let snapshot = self.snapshot().await?;
        let current = || snapshot.executors().filter(|(_, worker)| worker.counts());
        let ready = |template: u64| {
            let is_ready = |it: &ExecutorState<'_>| it.is_pod_ready() && it.template() == template;
            current().filter(|(_, worker)| is_ready(worker)).count()
        };
        let previous = self.spec.previous_template.as_ref();
        Some(match current().next() {
            None => history::Workers::None,
            _ if ready(self.spec.template()) > previous.map_or(0, |it| ready(it.hash())) => {
                history::Workers::MostlyOutgoing
            }
            _ => history::Workers::Other,
        })
    }

    /// Starts the periodic work for each worker. Its requests run in the background.
    pub async fn poll(&mut self, round: Round) {
        let chosen = std::mem::take(&mut self.chosen);
        let Some(snapshot) = self.snapshot().await else {
            return;
        };
        let workers = u32::try_from(snapshot.executors().count()).unwrap_or(u32::MAX);
        self.next_extra_poll = Instant::now() + POLL_DISTANCE_PER_WORKER * workers;
        let is_migrating = self.adopt_legacy_pods(&snapshot);
        self.update_sources(&snapshot);
        for report in self.sigterm.due(&snapshot) {
            let _ = Internals(self.handle()).send_work(report);
        }
        self.endpoint.retain(|id| snapshot.executor(*id).is_some());
        let latest = self.spec.probe.as_ref();
        let is_due = |id, _: ExecutorState<'_>| round == Round::All || chosen.contains(&id);
        (self.prober).start(&snapshot, (&self.sources, latest), is_due);
        let templates = Templates {
            probed: &self.sources.probed.keys().copied().collect(),
            silent: &self.silent_templates,
        };
        let recorder = &self.hooks.recorder;
        self.patches.start(recorder, &snapshot, templates);
        if is_migrating && timeout(LIST_TIMEOUT, self.patches.flush()).await == Ok(true) {
            sleep(LABEL_DELAY).await;
        }
        let mut stranded = self.hooks.credentials.stranded(&snapshot);
        stranded.extend(self.hooks.gates.repair(&snapshot));
        if !stranded.is_empty() {
            let _ = self.handle().release(stranded);
        }
        self.incidents.poll(&self.hooks.pods, &snapshot);
        self.drains.start(&self.spec, &snapshot);
    }

    pub async fn finish_probe(&mut self, probed: Probed) {
        let probes = (&mut self.sources, self.spec.probe.as_ref());
        (self.prober.finish(self.fleet.handle(), probed, probes)).await;
    }

    fn old_release(&self, snapshot: &Snapshot) -> OldRelease {
        let (template, latest) = (self.spec.template(), self.spec.probe.as_ref());
        let outdated = snapshot
            .executors()
            .filter(|(_, it)| it.template() != template && is_probed(*it, &self.sources, latest));
        let pods = outdated.map(|(id, worker)| {
            let intake = match self.prober.intake(id, worker) {
                // The pod's delete is on its way.
                Intake::Continues if self.sigterm.covers(worker) => Intake::Unknown,
                intake => intake,
            };
            (self.hooks.pods.name(id), intake)
        });
        OldRelease {
            pods: pods.collect(),
            has_sigterm: self.spec.drains_on_sigterm,
        }
    }

    /// Takes over what the status of version 0.1 says about its pods, which have no state label.
    /// Returns whether this call has done that.
    fn adopt_legacy_pods(&mut self, snapshot: &Snapshot) -> bool {
        let Some(status) = self.legacy_status.take() else {
            return false;
        };
        let sources = status.sources();
        for (id, worker) in snapshot.executors() {
            if !sources.covers(worker.template()) {
                self.silent_templates.insert(worker.template());
            } else if status.are_all_workers_ready() && !worker.is_registered() {
                // A busy worker may not report for hours, and the Fleet would be unready until then.
                let _ = self.handle().busy(id);
            }
        }
        true
    }

    pub async fn observe(&mut self, is_deleted: bool) -> Observation {
        let (template, mut has_reported) = (self.spec.template(), false);
        let (mut has_any_reported, mut terminating) = (false, 0);
        let (mut old_release, mut crashing) = (OldRelease::default(), None);
        if let Some(snapshot) = self.snapshot().await {
            self.update_sources(&snapshot);
            old_release = self.old_release(&snapshot);
            crashing = crash_loop::find(&snapshot, template);
            let signaled = snapshot.executors().filter(|(_, it)| {
                it.class() == Some(Class::Terminating)
                    && !it.has_ended()
                    && self.sigterm.covers(*it)
            });
            terminating = signaled.count() as u64;
            has_any_reported =
                (snapshot.executors()).any(|(_, it)| it.counts() && it.is_registered());
            let mut workers = snapshot.executors();
            has_reported = workers.any(|(_, it)| it.template() == template && it.is_registered());
        }
        // This query is queued behind the latest edit, so the status reflects that edit.
        Observation {
            fleet: self.handle().fleet_status().await,
            has_reported: has_reported || self.sources.reporting.contains(&template),
            has_any_reported,
            sources: self.sources.clone(),
            sigterm: self.sigterm.clone(),
            terminating,
            old_release,
            crashing_pod: crashing.map(|id| self.hooks.pods.name(id)),
            has_probe: self.spec.probe.is_some(),
            probe_error: self.prober.error(),
            drains: self.drains.status.clone(),
            allows_evictions: self.drains.allows_evictions,
            is_deleted,
            refused: (self.endpoint.refused()).map(|(id, cause)| (self.hooks.pods.name(id), cause)),
            lease_error: self.hooks.pods.cluster.lease_refusal(),
        }
    }
}

/// Marks the pods of a template whose probe was removed as silent, so that they can be removed
/// without an answer.
async fn forget_probe_results(cluster: &impl Cluster, pods: &Pods, template: u64) {
    let listing = cluster.list(ListParams::default(), LIST_TIMEOUT).await;
    for pod in listing.into_iter().flat_map(|listing| listing.pods) {
        let id = pod.labels.executor.as_ref().and_then(|id| id.parse().ok());
        if let Some(id) = id.filter(|_| pod.labels.template == Some(template)) {
            let label = json!({labels::STATE: RecordedState::Silent.name()});
            let metadata = json!({"uid": pod.uid.to_string(), "labels": label});
            pods.patch(id, &json!({"metadata": metadata})).await;
        }
    }
}

/// Returns a new identity for a fleet's Lease. Identities with the same name take over from each
/// other at once, which is safe because only the holder of the namespace's leader Lease uses it.
fn lease_identity(namespace: &str) -> Identity {
    let unique = u32::try_from(RandomState::new().hash_one(0) >> 32).unwrap_or_default();
    Identity::synthetic(&format!("evenkeel-operator.{namespace}"), unique)
}
