//! Runs one Fleet: starts its controller, applies edits, and publishes its status.

use super::{
    Context, dry_run,
    publisher::Publisher,
    resource::FleetResource,
    settings::{GROUP, Spec},
    status::{Observation, is_synced},
    workers::{self, Workers},
};
use crate::{
    Handle,
    driver::{
        cluster::Backend,
        reported::{Report, ReportedFleet},
        settings::changed_immutable_keys,
    },
    http::worker_api::Endpoint,
    kube::KubeCluster,
    shell::Identity,
};
use evenkeel_core::input::Shutdown;
use std::{
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval, sleep, sleep_until, timeout},
};

/// Minimum interval between status writes.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);
/// Delay before a failed status write is retried, or a failed controller is restarted.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// How long a controller may take to start before the status says so and other Fleets go ahead.
const START_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a stopping controller may take to release its Lease.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs a Fleet until the sender of `updates` is dropped.
pub(super) async fn run(context: Arc<Context>, updates: watch::Receiver<Arc<FleetResource>>) {
    let fleet = updates.borrow().clone();
    let mut runner = Runner {
        publisher: Publisher::new(context.clone(), &fleet),
        context,
        updates,
    };
    let (namespace, name) = fleet.key();
    drop(fleet);
    while runner.updates.has_changed().is_ok() {
        runner.run_latest().await;
    }
    if let Some(on_removed) = runner.context.options.on_fleet_removed {
        on_removed(&namespace, &name);
    }
}

struct Runner {
    context: Arc<Context>,
    updates: watch::Receiver<Arc<FleetResource>>,
    publisher: Publisher,
}

/// A running controller, and the spec that it has.
struct Controller {
    fleet: ReportedFleet,
    cluster: Arc<KubeCluster>,
    spec: Spec,
    workers: Workers,
    /// The latest generation of the spec, and why it was not applied, if it was not.
    generation: i64,
    error: Option<String>,
}

impl Runner {
    /// Runs a controller for the latest spec until it must stop or restart. If the spec is invalid,
    /// waits for the next one, and leaves the pods as they are.
    async fn run_latest(&mut self) {
        let starting = self.context.starting.clone().acquire_owned().await;
        if self.updates.has_changed().is_err() {
            return;
        }
        let fleet = self.updates.borrow_and_update().clone();
        let generation = fleet.generation();
        let started = self.start(&fleet).await;
        drop(fleet);
        match started {
            Ok(mut controller) => {
                let handle = controller.fleet.handle().clone();
                let _ = timeout(START_TIMEOUT, wait_until_synced(&handle)).await;
                drop(starting);
                self.supervise(&mut controller).await;
                let _ = handle.shutdown(Shutdown::Leave);
                let stopped = timeout(STOP_TIMEOUT, controller.fleet.finished()).await;
                if let Ok(Err(error)) = stopped {
                    tracing::error!("{error}");
                    sleep(RETRY_DELAY).await;
                }
            }
            Err(error) => {
                drop(starting);
                if self.publisher.publish(generation, None, Some(&error)).await {
                    tracing::warn!("invalid spec: {error}");
                    let _ = self.updates.changed().await;
                } else {
                    sleep(RETRY_DELAY).await;
                }
            }
        }
    }

    async fn start(&self, fleet: &FleetResource) -> Result<Controller, String> {
        let (context, (namespace, name)) = (&self.context, &fleet.key());
        // A pod in this namespace could use the operator's service account and its token key.
        if context.options.all_namespaces && *namespace == context.namespace {
            return Err("a cluster-wide operator runs no Fleets in its own namespace".to_owned());
        }
        let (spec, owner) = (Spec::of(fleet)?, fleet.owner_reference());
        let cluster = context.connection.cluster(namespace, name);
        let cluster = cluster.during(context.term.clone(), owner.clone());
        let direct = cluster.direct();
        if !self.publisher.stored.has_accepted(fleet.generation()) {
            dry_run::check(&direct, &spec).await?;
        }
        // Tokens depend only on this key and the fleet's name, which is not unique.
        let key = format!("{}/{}", context.token_key, owner.uid);
        let backend = Backend {
            cluster: Arc::new(cluster),
            kube: Some(direct.clone()),
            owner: Some(owner),
        };
        let started = ReportedFleet::start(&spec.settings, backend, |builder| {
            let builder = builder
                .metrics_namespace(namespace)
                .identity(lease_identity(&context.namespace));
            match &context.options.url {
                Some(url) => builder
                    .url(format!("{url}/fleets/{namespace}/{name}"))
                    .api_token(&key),
                None => builder,
            }
        });
        let started = started.map_err(|error| error.to_string())?;
        let handle = started.handle();
        let endpoint = Endpoint::new(handle.clone(), &key);
        context.registry.insert(namespace, name, &endpoint);
        Ok(Controller {
            workers: Workers::new(handle.clone(), endpoint, &self.publisher.stored),
            cluster: direct,
            fleet: started,
            spec,
            generation: fleet.generation(),
            error: None,
        })
    }

    /// Serves a controller until its Fleet is gone, it has failed, or an edit needs a restart.
    async fn supervise(&mut self, controller: &mut Controller) {
        let handle = controller.fleet.handle().clone();
        let (mut status, mut details) = (handle.status(), handle.details());
        let mut polls = interval(workers::INTERVAL);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut is_stale, mut next_write) = (true, Instant::now());
        loop {
            let template = controller.template();
            tokio::select! {
                changed = self.updates.changed() => {
                    let fleet = self.updates.borrow_and_update().clone();
                    if changed.is_err() || !controller.apply(&fleet).await {
                        return;
                    }
                }
                report = controller.fleet.next() => match report {
                    Some(Report::Event(event)) => controller.workers.on_event(&event),
                    Some(Report::Warning(warning)) => tracing::warn!("{warning}"),
                    None => return,
                },
                Ok(()) = status.changed(), if !is_stale => {}
                Ok(()) = details.changed(), if !is_stale => {}
                () = controller.workers.next_probe() => continue,
                _ = polls.tick() => {
                    // This also refreshes the parts of the status that change without notification:
                    // the number of busy workers, and the cluster's explanations.
                    let probe = controller.spec.probe.as_ref();
                    if probe.is_none() && controller.workers.is_quiet() && status.borrow().at_target {
                        continue;
                    }
                    controller.workers.poll(template, probe).await;
                }
                () = sleep_until(next_write), if is_stale => {
                    status.mark_unchanged();
                    details.mark_unchanged();
                    is_stale = !self.publish(controller).await;
                    let delay = if is_stale { RETRY_DELAY } else { STATUS_INTERVAL };
                    next_write = Instant::now() + delay;
                    continue;
                }
            }
            is_stale = true;
        }
    }

    async fn publish(&mut self, controller: &mut Controller) -> bool {
        let template = controller.template();
        controller.workers.refresh(template).await;
        // This query is queued behind the latest edit, so the status reflects that edit.
        let observation = Observation {
            fleet: controller.fleet.handle().fleet_status().await,
            sources: controller.workers.sources.clone(),
            probe_error: controller.workers.probe_error(),
            template,
        };
        let (generation, error) = (controller.generation, controller.error.as_deref());
        self.publisher
            .publish(generation, Some(observation), error)
            .await
    }
}

impl Controller {
    /// Returns the hash of the current template.
    fn template(&self) -> u64 {
        self.spec.settings.file.groups[GROUP].desired().template
    }

    /// Applies an edit, or records why it is invalid. Returns `false` if the edit changes a setting
    /// that is fixed for a controller's lifetime.
    async fn apply(&mut self, fleet: &FleetResource) -> bool {
        self.generation = fleet.generation();
        let mut spec = Spec::of(fleet);
        if let Ok(new) = &spec
            && new.settings.file.groups[GROUP].desired().template != self.template()
            && let Err(error) = dry_run::check(&self.cluster, new).await
        {
            spec = Err(error);
        }
        if let Ok(new) = &spec
            && !changed_immutable_keys(&self.spec.settings.keys, &new.settings.keys).is_empty()
        {
            return false;
        }
        self.error = spec.and_then(|spec| self.reconfigure(spec)).err();
        if let Some(error) = &self.error {
            tracing::warn!("invalid spec: {error}");
        }
        true
    }

    fn reconfigure(&mut self, spec: Spec) -> Result<(), String> {
        let handle = self.fleet.handle();
        if let Some((_, error)) = self
            .spec
            .settings
            .send_changes(handle, &spec.settings)
            .pop()
        {
            return Err(error.to_string());
        }
        self.spec = spec;
        Ok(())
    }
}

async fn wait_until_synced(handle: &Handle) {
    let mut status = handle.status();
    while !is_synced(&handle.fleet_status().await) && status.changed().await.is_ok() {}
}

/// Returns a new identity for a fleet's Lease. Identities with the same name take over from each
/// other at once, which is safe because only the holder of the namespace's leader Lease uses it.
fn lease_identity(namespace: &str) -> Identity {
    let unique = u32::try_from(RandomState::new().hash_one(0) >> 32).unwrap_or_default();
    Identity::synthetic(&format!("evenkeel-operator.{namespace}"), unique)
}
