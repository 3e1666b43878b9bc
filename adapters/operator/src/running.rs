//! The running controller of one Fleet, with the operator's state machine as its engine.

use super::{
    Context,
    history::History,
    hooks::Hooks,
    incidents::Incidents,
    machine::Machine,
    metrics,
    pods::Pods,
    publisher::Publisher,
    record,
    resource::FleetResource,
    settings::{GROUP, Spec},
    status::Observation,
    wording::in_fleet_terms,
    worker_api::Endpoint,
};
use evenkeel_api::{labels, owner::Owner};
use evenkeel_core::{
    observed::RecordedState,
    operator::{Errors, Workers},
};
use evenkeel_driver::{
    cluster::Backend, reported::ReportedFleet, settings::changed_immutable_keys,
};
use evenkeel_port::{Cluster, ListParams, template};
use evenkeel_runtime::{Event, Handle, Identity, Internals};
use kube::ResourceExt;
use serde_json::json;
use std::{
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::Duration,
};

const LIST_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) struct RunningFleet {
    pub fleet: ReportedFleet,
    pub machine: Arc<Machine>,
    spec: Spec,
    endpoint: Arc<Endpoint>,
    incidents: Incidents,
}

impl RunningFleet {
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
        let inherited = match stored.observed_generation {
            ..=0 => record::inherit(context, &pods.fleet).await,
            _ => None,
        };
        let mut sources = inherited.as_ref().unwrap_or(stored).sources();
        if spec.probe.is_none()
            && sources.probes.remove(&spec.template()).is_some()
            && !sources.memory.reporting.contains(&spec.template())
        {
            forget_probe_results(&cluster, &pods, spec.template()).await;
        }
        let before = History::of(stored).last_valid(fleet);
        let machine = Machine::new(pods, fleet, &spec, stored, (sources, before));
        let hooks = Hooks::new(machine.clone(), &key);
        let cluster = cluster.during(context.term.clone(), hooks.clone());
        let backend = Backend {
            kube: Some(cluster.direct()),
            cluster: Arc::new(cluster),
            owner: Some(owner),
        };
        let mut previous = template::Templates::new();
        if let Some(template) = &spec.previous_template {
            previous.also(GROUP, template.clone());
        }
        // The state machine chooses the pods' owners.
        let mut settings = spec.settings.clone();
        settings.file.owner = Some(Owner::None);
        let started = ReportedFleet::start(&settings, backend, in_fleet_terms, |builder| {
            let builder = builder
                .templates(previous)
                .metrics_namespace(namespace)
                .emit_actions(true)
                .identity(lease_identity(&context.namespace));
            let builder = match &context.ca {
                Some(ca) => builder.api_ca(ca.clone()),
                None => builder,
            };
            match context.url_of(&fleet.key()) {
                Some(url) => builder.url(url).api_token(&key),
                None => builder,
            }
        });
        let started = started.map_err(|error| error.to_string())?;
        let endpoint = Endpoint::new(started.handle().clone(), &key, hooks);
        context.registry.insert(namespace, name, &endpoint);
        machine.start(started.handle().clone());
        Ok(Self {
            fleet: started,
            machine,
            spec,
            endpoint,
            incidents: Incidents::default(),
        })
    }

    pub fn handle(&self) -> &Handle {
        self.fleet.handle()
    }

    pub fn waits_for_reports(&self) -> bool {
        let service = self.spec.settings.file.config.service(GROUP);
        service.is_some_and(|it| it.wait_for_reports)
    }

    pub fn on_event(&mut self, event: &Event) {
        self.incidents.on_event(&self.machine.pods, event);
        if let Event::Notice(notice) = event {
            (self.machine).step(|state, now| state.operator.on_notice(now, notice));
        }
    }

    /// Takes over whether the Fleet exists, and its labels for the objects that are created from now on.
    pub fn on_fleet(&self, fleet: &FleetResource) {
        self.machine.pods.cluster.set_object_labels(fleet.labels());
        let (existence, has_finalizer) = (fleet.existence(), fleet.has_finalizer());
        (self.machine).step(|state, _| state.operator.on_fleet(existence, has_finalizer));
    }

    /// Returns whether the controller cannot switch to `spec` while it runs. Removing a template's
    /// probe is such a change, because the controller cannot forget that workers have responded.
    pub fn must_restart_for(&self, spec: &Spec) -> bool {
        let is_probed =
            (self.machine).read(|it| it.operator.memory().probed.contains(&spec.template()));
        spec.probe.is_none() && is_probed
            || !changed_immutable_keys(&self.spec.settings.keys, &spec.settings.keys).is_empty()
    }

    pub fn reconfigure(&mut self, spec: Spec) -> Result<(), String> {
        let mut rejected = self
            .spec
            .settings
            .send_changes(self.handle(), &spec.settings);
        if let Some((_, error)) = rejected.pop() {
            return Err(error.to_string());
        }
        // The controller runs on this thread, so it creates no pod before this call.
        self.machine.set_spec(&spec);
        let outgoing = std::mem::replace(&mut self.spec, spec);
        // Creates of the outgoing template may still be retried.
        let kept: Vec<_> = self.spec.templates().chain([outgoing.template()]).collect();
        Internals(self.handle()).retain_templates(&kept);
        Ok(())
    }

    /// Stops replacing lost workers with the previous template.
    pub fn forget_previous_template(&mut self) {
        let _ = self.reconfigure(self.spec.clone().with_previous(None));
    }

    /// Describes the current workers, or returns `None` if they are not known yet.
    pub async fn current_workers(&self) -> Option<Workers> {
        let snapshot = self.handle().snapshot().await.ok()?;
        (self.machine).read(|state| state.operator.current_workers(&snapshot))
    }

    /// Updates the metrics, and returns the input of the status, unless the status has to wait.
    pub async fn observe(&mut self) -> Option<Observation> {
        let (machine, snapshot) = (&self.machine, self.handle().snapshot().await.ok()?);
        let now = machine.pods.context.now();
        let (conditions, sources) = machine.read(|state| {
            self.endpoint.retain(|id| state.operator.knows_worker(*id));
            let errors = Errors {
                probe: state.prober.error(),
                refused: self.endpoint.refused(),
            };
            let is_known = !state.operator.is_migrating(now, &snapshot);
            is_known.then(|| {
                (
                    state.operator.conditions(now, &snapshot, &errors),
                    state.sources(),
                )
            })
        })?;
        metrics::record_fleet(&machine.pods.fleet, &conditions);
        // This query is queued behind the latest edit, so the status reflects that edit.
        Some(Observation {
            fleet: self.handle().fleet_status().await,
            sources,
            conditions,
            has_probe: self.spec.probe.is_some(),
            lease_error: machine.pods.cluster.lease_refusal(),
        })
    }
}

impl Drop for RunningFleet {
    fn drop(&mut self) {
        self.machine.stop();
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
            let _ = pods.patch(id, "", &json!({"metadata": metadata})).await;
        }
    }
}

/// Returns a new identity for a fleet's Lease. Identities of one namespace take over from each other
/// at once, which is safe because only the holder of its leader Lease uses one.
fn lease_identity(namespace: &str) -> Identity {
    let unique = u32::try_from(RandomState::new().hash_one(0) >> 32).unwrap_or_default();
    Identity::of_operator(namespace, unique)
}
