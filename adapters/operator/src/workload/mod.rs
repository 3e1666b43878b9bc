//! `workloadRef`: takes a Fleet's template from a Deployment, and scales that Deployment down once
//! the Fleet's workers can replace its pods.

mod conflicts;
mod deployment;
mod spec;
mod status;
mod template;

pub use self::{conflicts::takeover_warnings, template::adapt_template};
pub(super) use self::{
    deployment::path as deployment_path,
    spec::{PAUSED, reference},
    status::{IN_PROGRESS, SCALE_FAILED, WorkloadConditions, WorkloadStatus, capacity},
};

use self::{
    conflicts::{Autoscaler, BareAutoscaler},
    deployment::{BareDeployment, Deployment, Version},
    status::Verdict,
};
use super::{
    Context,
    events::Events,
    pods::written,
    resource::Key,
    shared_watch::{SharedWatch, State},
    status::{COMPATIBLE, TAKEN_OVER},
};
use evenkeel_core::operator::{
    Written,
    references::References,
    takeover::{Capacity, Scaler, Step},
};
use evenkeel_kube::shared::objects::Objects;
use evenkeel_port::util::lock;
use kube::{Api, Resource, core::NamespaceResourceScope};
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::{future::pending, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, sleep_until, timeout},
};

/// How long an edit waits for the Deployment, or for the list of the other Fleets.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// Delay before a failed request is repeated.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// How long a takeover waits for the list of the autoscalers.
const AUTOSCALERS_TIMEOUT: Duration = Duration::from_secs(15);
const ENABLE: &str = "install the operator's chart with --set workloadRef=true";

/// The state that all Fleets share. The watch keeps only each Deployment's name and version.
pub(super) struct Workloads {
    versions: SharedWatch<Version>,
    autoscalers: SharedWatch<Autoscaler>,
    pub references: watch::Sender<References>,
}

impl Workloads {
    pub fn new() -> Self {
        Self {
            versions: SharedWatch::new(),
            autoscalers: SharedWatch::new(),
            references: watch::Sender::default(),
        }
    }

    /// Follows the Deployments and their autoscalers in `namespace`, or in all namespaces. Never returns.
    pub async fn run(&self, objects: &Objects, namespace: Option<&str>) {
        let version = |it: BareDeployment| Some(Version::of(&it.metadata));
        let autoscalers: Api<BareAutoscaler> = api(objects, namespace);
        tokio::join!(
            self.versions.run(api(objects, namespace), version),
            self.autoscalers.run(autoscalers, Autoscaler::of_hpa),
        );
    }
}

fn api<K>(objects: &Objects, namespace: Option<&str>) -> Api<K>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
{
    match namespace {
        Some(namespace) => Api::namespaced(objects.read_only_client(), namespace),
        None => Api::all(objects.read_only_client()),
    }
}

/// One Deployment's part of the shared state. The Deployment is read again when this changes.
#[derive(Clone, Debug, PartialEq)]
struct Shared {
    /// The server's message if it refuses the watch.
    version: Result<Option<Version>, String>,
    holder: Option<String>,
}

/// One Fleet's reference to a Deployment.
struct Reference {
    key: Key,
    versions: watch::Receiver<State<Version>>,
    references: watch::Receiver<References>,
    autoscalers: watch::Receiver<State<Autoscaler>>,
    created_at: Instant,
    /// The message of the latest Event about conflicts, which is empty if they have ended.
    reported_conflicts: String,
    /// The shared state when it was last checked.
    seen: Option<Shared>,
    /// Whether the Deployment has to be read again, even if that state stays the same.
    is_outdated: bool,
    /// The Deployment, or the reason and the message why the Fleet cannot use it.
    deployment: Result<Deployment, (&'static str, String)>,
    /// When a read is repeated, because it has failed or its template did not fit.
    retry_at: Option<Instant>,
}

impl Reference {
    fn shared(&mut self) -> Shared {
        let version = match &*self.versions.borrow_and_update() {
            State::Unknown => Ok(None),
            State::Forbidden(message) => Err(message.clone()),
            State::Known(versions) => Ok(versions.get(&self.key).cloned()),
        };
        let references = self.references.borrow_and_update();
        let holder = references.holder(&self.key).map(str::to_owned);
        Shared { version, holder }
    }

    /// Returns the condition `WorkloadCompatible`, or `None` if it is not known yet.
    fn compatibility(&self, fleet: &str) -> Option<Verdict> {
        let is_recreate = self.deployment.as_ref().ok()?.spec.is_recreate();
        let ((namespace, name), state) = (&self.key, self.autoscalers.borrow());
        let (all, problem) = match &*state {
            State::Known(all) => (Some(all), None),
            State::Forbidden(message) => (None, Some(format!("{message}; {ENABLE}"))),
            State::Unknown if self.created_at.elapsed() < AUTOSCALERS_TIMEOUT => return None,
            State::Unknown => (None, Some("see the operator's log".to_owned())),
        };
        let start = (namespace.clone(), String::new());
        let local = all.map(|all| all.range(start..)).into_iter().flatten();
        let local = local.take_while(|((other, _), _)| other == namespace);
        let mut found = conflicts::find((fleet, name), is_recreate, local.map(|(_, it)| it));
        let unchecked = |problem| format!("cannot list the HorizontalPodAutoscalers: {problem}");
        found.extend(problem.map(|it| ("AutoscalersUnknown", unchecked(it))));
        Some(conflicts::verdict(found))
    }

    /// Reads the Deployment, unless nothing has changed since the last read.
    async fn refresh(&mut self, context: &Context, fleet: &str) {
        let is_decided = |all: &References| all.is_decided(&self.key);
        let _ = timeout(READ_TIMEOUT, self.references.wait_for(is_decided)).await;
        let shared = self.shared();
        let has_changed = self.seen.replace(shared.clone()).as_ref() != Some(&shared);
        if !std::mem::take(&mut self.is_outdated) && !has_changed {
            return;
        }
        self.retry_at = None;
        let name = &self.key.1;
        self.deployment = match (shared.holder, shared.version) {
            (Some(holder), _) if holder != fleet => Err((
                "UsedByOtherFleet",
                format!("Fleet {holder} already uses Deployment {name}"),
            )),
            (None, _) => Err(("Starting", "the other Fleets are not listed yet".to_owned())),
            (_, Err(message)) => Err(("NotPermitted", format!("{message}; {ENABLE}"))),
            _ => match read(context, &self.key).await {
                Ok(deployment) => Ok(deployment),
                Err((Some(404), _)) => {
                    Err(("NotFound", format!("Deployment {name} does not exist")))
                }
                Err((Some(403), message)) => Err(("NotPermitted", format!("{message}; {ENABLE}"))),
                Err((_, message)) => {
                    self.retry_at = Some(Instant::now() + RETRY_DELAY);
                    if self.deployment.is_ok() {
                        return tracing::warn!(target: "evenkeel::operator::workload", "cannot read Deployment {name}: {message}");
                    }
                    Err((
                        "ReadFailed",
                        format!("cannot read Deployment {name}: {message}"),
                    ))
                }
            },
        };
    }

    /// Waits until the Deployment has to be read again. It returns once for each change, because a
    /// Fleet whose spec is refused does not read. Cancellation-safe.
    async fn changed(&mut self) {
        while Some(self.shared()) == self.seen {
            let retry_at = self.retry_at;
            tokio::select! {
                _ = self.versions.changed() => {}
                _ = self.references.changed() => {}
                () = sleep_until(retry_at.unwrap_or_else(Instant::now)), if retry_at.is_some() => {
                    self.retry_at = None;
                    break;
                }
            }
        }
        (self.seen, self.is_outdated) = (Some(self.shared()), true);
    }
}

async fn read(context: &Context, key: &Key) -> Result<Deployment, (Option<u16>, String)> {
    let read = async {
        let objects = context.lanes.deployments.turn(&key.0).await;
        objects.get(&deployment::path(key)).await
    };
    match timeout(READ_TIMEOUT, read).await {
        Ok(result) => result.map_err(|error| (error.code, error.message)),
        Err(_) => Err((None, "the request timed out".to_owned())),
    }
}

/// Follows the Deployment of one Fleet, if it has one.
pub(super) struct Workload {
    context: Arc<Context>,
    fleet: Key,
    events: Events,
    reference: Option<Reference>,
    pub status: Option<WorkloadStatus>,
    /// The request that scales the Deployment, with its new replicas.
    write: JoinSet<(u64, Written)>,
    scaler: Scaler,
}

impl Workload {
    /// `status` is what the Fleet's status has stored.
    pub fn new(
        context: Arc<Context>,
        fleet: Key,
        events: Events,
        status: Option<WorkloadStatus>,
    ) -> Self {
        Self {
            context,
            fleet,
            events,
            reference: None,
            status,
            write: JoinSet::new(),
            scaler: Scaler::default(),
        }
    }

    /// Returns whether the latest spec refers to a Deployment.
    pub fn is_used(&self) -> bool {
        self.reference.is_some()
    }

    /// Completes a spec that refers to a Deployment with its template. `current` returns the template
    /// that the Fleet runs.
    pub async fn resolve(
        &mut self,
        spec: Value,
        current: impl FnOnce() -> Value,
    ) -> Result<Value, String> {
        self.refer_to(reference(&spec)?);
        let Some(reference) = &mut self.reference else {
            return Ok(spec);
        };
        reference.refresh(&self.context, &self.fleet.1).await;
        let deployment = reference.deployment.as_ref().map_err(|(reason, message)| {
            self.status.take_if(|_| *reason == "UsedByOtherFleet");
            format!("spec.workloadRef: {message}")
        })?;
        let status = self.status.get_or_insert_default();
        status.name.clone_from(&reference.key.1);
        status.observed_generation = Version::of(&deployment.metadata).generation;
        let spec = spec::complete(spec, deployment, current())?;
        let bytes = spec.to_string().len();
        let reserved = lock(&self.context.budget).extend(&self.fleet, bytes);
        if reserved.is_err() {
            reference.retry_at = Some(Instant::now() + RETRY_DELAY);
        }
        reserved.map(|()| spec)
    }

    fn refer_to(&mut self, name: Option<&str>) {
        self.status.take_if(|it| Some(&*it.name) != name);
        if self.reference.as_ref().map(|it| &*it.key.1) == name {
            return;
        }
        (self.write, self.scaler) = Default::default();
        let workloads = &self.context.workloads;
        self.reference = name.map(|name| Reference {
            key: (self.fleet.0.clone(), name.to_owned()),
            versions: workloads.versions.subscribe(),
            references: workloads.references.subscribe(),
            autoscalers: workloads.autoscalers.subscribe(),
            created_at: Instant::now(),
            reported_conflicts: String::new(),
            seen: None,
            is_outdated: true,
            deployment: Err(("Starting", String::new())),
            retry_at: None,
        });
    }

    /// Waits until the spec has to be resolved again. Cancellation-safe.
    pub async fn changed(&mut self) {
        let Some(reference) = &mut self.reference else {
            return pending().await;
        };
        // The read that follows a write shows its result.
        let Some(written) = self.write.join_next().await else {
            return reference.changed().await;
        };
        reference.is_outdated = true;
        let (replicas, result) = written.expect("the write does not panic");
        let (name, status) = (&reference.key.1, self.status.as_mut());
        let progress = status.map(|it| &mut it.takeover);
        let (now, mut unused) = (self.context.now(), Default::default());
        (self.scaler).on_written(now, progress.unwrap_or(&mut unused), replicas, &result);
        if let Some(error) = result.error() {
            let note = format!("cannot scale Deployment {name}: {error}");
            self.events.warn_rarely("DeploymentScaleFailed", &note);
        } else if result == Written::Done {
            let note = format!("scaled Deployment {name} down to {replicas}");
            self.events.write("Normal", "DeploymentScaled", &note);
            if let Ok(deployment) = &mut reference.deployment {
                deployment.spec.replicas = replicas;
            }
        }
    }

    /// Reports what the takeover breaks, starts its next step, and returns the Fleet's conditions about
    /// both. `fleet` describes its workers, if they are known, and `stored` is what its status has stored.
    pub fn advance(
        &mut self,
        fleet: Option<Capacity>,
        stored: Option<&WorkloadStatus>,
    ) -> WorkloadConditions {
        let Some(reference) = &mut self.reference else {
            return Vec::new();
        };
        let compatible = reference.compatibility(&self.fleet.1);
        if let Some((is_true, reason, message)) = &compatible {
            if !is_true && *message != reference.reported_conflicts {
                self.events.warn(reason, message);
            }
            reference.reported_conflicts.clone_from(message);
        }
        // No step is taken before the conflicts have been reported.
        let taken_over = self.take_over(fleet, stored.filter(|_| compatible.is_some()));
        let all = [(TAKEN_OVER, taken_over), (COMPATIBLE, compatible)].into_iter();
        all.filter_map(|(kind, it)| Some((kind, it?))).collect()
    }

    fn take_over(
        &mut self,
        fleet: Option<Capacity>,
        stored: Option<&WorkloadStatus>,
    ) -> Option<Verdict> {
        let reference = self.reference.as_ref()?;
        let deployment = match &reference.deployment {
            Ok(deployment) => deployment,
            Err((reason, message)) => return Some((false, reason, message.clone())),
        };
        let (status, replicas) = (self.status.as_mut()?, deployment.spec.replicas);
        if deployment.spec.is_recreate() && fleet.is_none() && replicas > 0 {
            let (reason, message) = conflicts::recreate(&status.name);
            return Some((false, reason, message));
        }
        let stored = stored
            .filter(|it| it.name == status.name)
            .map(|it| it.takeover);
        let progress = (&mut status.takeover, stored);
        let (step, write) = (self.scaler).advance(self.context.now(), progress, replicas, fleet);
        if let Some(replicas) = write {
            let version = deployment.metadata.resource_version.clone();
            let (context, key) = (self.context.clone(), reference.key.clone());
            self.write.spawn(scale(context, key, version, replicas));
        }
        let condition = status::describe(status, replicas, step);
        match (step, self.scaler.error()) {
            (Step::Overridden, _) => self.events.warn_rarely(condition.1, &condition.2),
            (Step::Scale(_), Some(error)) => {
                let note = format!("cannot scale Deployment {}: {error}", status.name);
                return Some((false, SCALE_FAILED, note));
            }
            _ => {}
        }
        Some(condition)
    }
}

/// Sets the replicas of a Deployment, unless it has changed since this resource `version`.
async fn scale(
    context: Arc<Context>,
    key: Key,
    version: Option<String>,
    replicas: u64,
) -> (u64, Written) {
    let patch = json!({"metadata": {"resourceVersion": version}, "spec": {"replicas": replicas}});
    let path = format!("{}/scale", deployment::path(&key));
    let objects = context.lanes.deployments.turn(&key.0).await;
    if !context.term.is_active() {
        return (
            replicas,
            Written::Failed("this operator no longer leads".to_owned()),
        );
    }
    (
        replicas,
        written(objects.patch::<IgnoredAny>(&path, &patch).await),
    )
}
