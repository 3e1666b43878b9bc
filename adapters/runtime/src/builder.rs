//! The builder that configures and starts a fleet.

use super::{
    clock::Clock,
    credentials::Credentials,
    drop_guard::{DropGuard, Ownership},
    error::GroupError,
    event::Events,
    groups::{GroupSpec, desired::DesiredState, plan::PlanSource, request::RequestMaker},
    handle::Handle,
    lease::{LeaseKeeper, identity::Identity, numbers::Numbers},
    pod_names::{NumberedPods, executor_pods},
    published::Publisher,
    record::{
        flight::{Recorder, Sink},
        tee::{simulation_sink, tee},
    },
    reporting::{
        meter::Meter,
        pending_reasons::{self, PendingReasons},
        tracker::DiagnosticTracker,
    },
    running::Running,
    task::{
        state::{Lease, Task, TaskResult, VerdictState},
        target_saver::TargetSaver,
        write_permit::WritePermits,
    },
};
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::{
    Config, ConfigError, ExecutorId, Group, Name, Span,
    config::{Fallback, GroupConfig, Shrink},
    fleet::{FleetController, Settings},
    flight::Head,
    input::{DesiredChange, DesiredGroup, Shutdown},
    observed::Input,
};
use evenkeel_port::{
    Cluster, Step, Unsupported,
    admission::{Plan, Samples},
    template::{Extras, Template, Templates, names::is_dns_label},
    util::lock,
};
use futures_util::FutureExt;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt, io,
    sync::{Arc, Mutex},
};
use tokio::{
    runtime::RuntimeFlavor,
    sync::{mpsc, watch},
};
use tracing::Instrument;

/// A fleet: all the executors of one application. Start with [`Fleet::builder`].
#[derive(Debug)]
pub struct Fleet;

impl Fleet {
    /// Returns a builder for the fleet `name`. The name must be a DNS label of at most 40
    /// characters, unique in its namespace.
    pub fn builder(name: impl Into<Name>) -> FleetBuilder {
        let requests = RequestMaker {
            fleet: name.into(),
            config: evenkeel_core::defaults::config(),
            templates: Templates::new(),
            claim_paths: BTreeMap::new(),
            owner: None,
            url: None,
        };
        FleetBuilder {
            desired: DesiredState::new(requests),
            groups: BTreeMap::new(),
            fallbacks: BTreeMap::new(),
            groups_without_target: BTreeSet::new(),
            duplicate_group: None,
            idle_timeout: None,
            lease: true,
            identity: None,
            pod_name_prefix: None,
            metrics_namespace: None,
            effects: false,
            recorder: None,
            record_buffer_bytes: 0,
            credentials: Credentials::default(),
            api_ca: None,
        }
    }
}

/// Configures a fleet and starts it.
#[must_use = "a builder does nothing until it is started"]
pub struct FleetBuilder {
    desired: DesiredState,
    groups: BTreeMap<Group, GroupConfig>,
    fallbacks: BTreeMap<Group, Vec<Fallback>>,
    groups_without_target: BTreeSet<Group>,
    /// The first name that was given to two groups.
    duplicate_group: Option<Group>,
    idle_timeout: Option<Span>,
    lease: bool,
    identity: Option<Identity>,
    pod_name_prefix: Option<String>,
    metrics_namespace: Option<String>,
    effects: bool,
    recorder: Option<Sink>,
    record_buffer_bytes: usize,
    credentials: Credentials,
    api_ca: Option<watch::Receiver<String>>,
}

impl fmt::Debug for FleetBuilder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FleetBuilder")
            .field("fleet", &self.desired.requests.fleet)
            .field("groups", &self.desired.groups)
            .finish_non_exhaustive()
    }
}

/// Why a fleet could not be started.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// The fleet's name is invalid.
    #[error(
        "{0:?} is not a valid fleet name: it must be a DNS label of at most 40 characters (a-z, \
         0-9 and -, beginning with a letter, not ending with -)"
    )]
    Name(String),
    /// A group is invalid.
    #[error(transparent)]
    Group(#[from] GroupError),
    /// A group refers to a template hash that was not registered.
    #[error("group {0} has no template with hash {1:016x}; add it with templates()")]
    NoTemplate(Group, u64),
    /// The cluster client was created for a different fleet.
    #[error("the cluster client was created for fleet {0:?}; create it with this fleet's name")]
    OtherFleet(String),
    /// No fleet can work with a value of the config.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The fleet needs a feature that its cluster lacks.
    #[error(transparent)]
    Unsupported(#[from] Unsupported),
    /// The flight record cannot be written.
    #[error("cannot write the flight record: {0}")]
    Record(#[from] io::Error),
    /// [`FleetBuilder::start`] was called outside a tokio runtime.
    #[error("a fleet must be started within a tokio runtime")]
    NoRuntime,
}

impl FleetBuilder {
    /// Sets the fleet's config. Defaults to [`defaults::config`](evenkeel_core::defaults::config).
    pub fn config(mut self, config: Config) -> Self {
        self.desired.requests_mut().config = config;
        self
    }

    /// Adds a group with a target and a template. The template is a
    /// [`PodTemplate`](evenkeel_port::template::PodTemplate), or a function that builds one from an
    /// executor id. The function must always return the same template for the same id.
    ///
    /// If two groups have the same name, [`start`](Self::start) fails.
    pub fn group(
        self,
        group: impl Into<Group>,
        target: u64,
        template: impl Into<Template>,
    ) -> Self {
        self.group_spec(group, GroupSpec::new(template).target(target))
    }

    /// Sets how long an executor must have been [idle](Handle::idle) before a lower target removes
    /// it, as a `Duration`. The default is 60 seconds.
    ///
    /// This sets [`Shrink::Idle`] for each of this builder's groups that has no idle timeout of its
    /// own, and for those that [`Handle::add_group`] adds later.
    pub fn scale_down_idle(mut self, timeout: impl Into<Span>) -> Self {
        self.idle_timeout = Some(timeout.into());
        self
    }

    /// Sets the shutdown that dropping the fleet's [`Running`] starts, for example by an early `?` or
    /// a panic. The default is `Delete`. It is `Leave` if the executors are meant to outlive the
    /// driver: with an [`owner`](Self::owner) other than a pod, [without one](Self::without_owner),
    /// or if the [default shutdown](Self::default_shutdown) is `Leave`. A shutdown that was already
    /// requested keeps its mode, except that by default a drain becomes `Delete` once no handle is left
    /// to confirm it. With `Leave`, the executors also outlive a driver that is killed.
    ///
    /// Clones of the handle do not delay the shutdown. If you take the `Running` apart, the shutdown
    /// begins when both its handle and its events are dropped, or when no handle is left.
    ///
    /// # Blocking
    /// The shutdown needs the tokio runtime. On a multi-threaded runtime, a drop outside any task, as
    /// at the end of `#[tokio::main]`, therefore blocks until the fleet has ended, for at most a
    /// minute. Any other drop returns immediately. If the runtime stops first, the executors end as
    /// those of a killed driver do. To get the result, call [`Handle::shutdown`] and await
    /// [`Running::finished`].
    pub fn on_drop(mut self, mode: Shutdown) -> Self {
        self.desired.on_drop = Some(mode);
        self
    }

    /// Adds a group from the same spec that [`Handle::set_group`] takes.
    pub fn group_spec(mut self, group: impl Into<Group>, spec: GroupSpec) -> Self {
        let group = group.into();
        let templates = &mut self.desired.requests_mut().templates;
        let desired_group = DesiredGroup {
            target: spec.target.unwrap_or(0),
            maximum: spec.maximum.flatten(),
            template: templates.insert(group.clone(), spec.template),
        };
        self = self.desired_groups([(group.clone(), desired_group)].into());
        if let Some(fallbacks) = spec.fallbacks {
            self.fallbacks.insert(group.clone(), Vec::new());
            for (after, template) in fallbacks {
                self = self.fallback(group.clone(), after, template);
            }
        }
        if let Some(path) = spec.claim_path {
            self = self.claim_path(group.clone(), path);
        }
        self.groups
            .extend(spec.config.map(|config| (group, config)));
        self
    }

    /// Adds a fallback template to a group. New executors use it once an executor of the previous
    /// template has been unscheduled for `after`, or when executors are repeatedly preempted.
    /// Fallbacks are tried in the order they were added, and replace any in the group's config.
    pub fn fallback(
        mut self,
        group: impl Into<Group>,
        after: impl Into<Span>,
        template: impl Into<Template>,
    ) -> Self {
        let group = group.into();
        let templates = &mut self.desired.requests_mut().templates;
        let template = templates.also(group.clone(), template);
        let fallbacks = self.fallbacks.entry(group).or_default();
        fallbacks.push(Fallback {
            template,
            after: after.into(),
        });
        self
    }

    /// Sets one group's config, overriding its entry in [`config`](Self::config). Start from
    /// [`defaults::group`](evenkeel_core::defaults::group).
    pub fn group_config(mut self, group: impl Into<Group>, config: GroupConfig) -> Self {
        self.groups.insert(group.into(), config);
        self
    }

    /// Sets the absolute path at which the main container of a group's pods mounts its persistent
    /// volume claim. Defaults to `/data`. A template that mounts the volume `evenkeel-claim` itself
    /// takes precedence.
    pub fn claim_path(mut self, group: impl Into<Group>, path: impl Into<String>) -> Self {
        let paths = &mut self.desired.requests_mut().claim_paths;
        paths.insert(group.into(), path.into());
        self
    }

    /// Sets the name of the main container for groups added through the control API. By default,
    /// each group's template determines it.
    pub fn main_container(mut self, name: impl Into<String>) -> Self {
        self.desired.main_container = Some(name.into());
        self
    }

    /// Adds many templates at once, for [`desired_groups`](Self::desired_groups) and the config to
    /// refer to by hash.
    pub fn templates(mut self, templates: Templates) -> Self {
        self.desired.requests_mut().templates.merge(templates);
        self
    }

    /// Adds many groups at once, each with its target and the hash of its template.
    pub fn desired_groups(mut self, groups: BTreeMap<Group, DesiredGroup>) -> Self {
        for (group, desired_group) in groups {
            let earlier = self.desired.groups.insert(group.clone(), desired_group);
            self.duplicate_group = self.duplicate_group.or(earlier.map(|_| group));
        }
        self
    }

    /// Sets the Kubernetes object that owns the executors. They then live until it is deleted.
    ///
    /// The default, `None`, ties them to the driver. If that is killed and no other takes over, pods
    /// are deleted with the driver's pod or within 10 minutes, and local processes are stopped after
    /// 2 minutes. If the cluster allows no such owner, the fleet fails with
    /// [`RunError::NoOwner`](crate::RunError::NoOwner).
    pub fn owner(mut self, owner: Option<OwnerReference>) -> Self {
        self.desired.has_explicit_owner = owner.is_some();
        self.desired.requests_mut().owner = owner;
        self
    }

    /// Gives the executors no owner, like `owner: none` in a fleet file. They then outlive a driver
    /// that ends without a shutdown.
    pub fn without_owner(mut self) -> Self {
        self.desired.has_explicit_owner = true;
        self.desired.requests_mut().owner = None;
        self
    }

    /// Sets the URL at which executors reach the engine. They receive it in the `EVENKEEL_URL`
    /// environment variable.
    pub fn url(mut self, url: impl Into<String>) -> Self {
        self.desired.requests_mut().url = Some(url.into());
        self
    }

    /// Sets the control API's token. Each new executor receives a token derived from it in the
    /// `EVENKEEL_EXECUTOR_TOKEN` environment variable. That token only allows the executor to
    /// report on itself. On Kubernetes, it is in a Secret that the pod owns.
    #[cfg(feature = "tokens")]
    pub fn api_token(mut self, token: &str) -> Self {
        let fleet = &self.desired.requests.fleet;
        self.credentials.tokens = Some(crate::token::ExecutorTokens::new(fleet, token));
        self
    }

    /// Sets a secret that all new executors receive in the way in which they receive their tokens.
    /// The Dask package uses it for its cluster's key.
    #[doc(hidden)]
    pub fn executor_secret(mut self, secret: Option<String>) -> Self {
        self.credentials.shared = secret;
        self
    }

    /// Sets the CA certificates, in PEM format, with which executors verify an `https` [URL](Self::url).
    /// Each new executor receives the channel's current value in the `EVENKEEL_CA_PEM` environment
    /// variable.
    pub fn api_ca(mut self, certificates: watch::Receiver<String>) -> Self {
        self.api_ca = Some(certificates);
        self
    }

    /// Sets whether this controller must hold the fleet's Lease to act (the default). Disable it
    /// only for clusters that no other process uses.
    pub fn lease(mut self, lease: bool) -> Self {
        self.lease = lease;
        self
    }

    /// Names each pod `prefix` followed by its executor's [number](Handle::number_of), instead of
    /// `<fleet>-exec-<id>`. The prefix must be unique in the namespace, and must not change while
    /// the fleet has pods. The cluster rejects the pods if their names are invalid. Findings and
    /// flight records still use the default names.
    pub fn pod_name_prefix(mut self, prefix: impl Into<String>) -> Self {
        self.pod_name_prefix = Some(prefix.into());
        self
    }

    /// Sets whether targets outlive this controller. Off by default, because an engine that links
    /// this library usually computes its targets itself.
    ///
    /// When on, the controller saves its targets in the Lease, and continues with those of its
    /// predecessor instead of this builder's. A group's saved target is ignored if the two builders
    /// had different targets for it, or if this controller's target was set later. A fleet that was
    /// shut down with its executors has no saved targets. Only groups that exist when the Lease is
    /// acquired are restored.
    pub fn keep_targets(mut self, keep: bool) -> Self {
        self.desired.origins.is_saving = keep;
        self
    }

    /// Sets whether the predecessor's targets are ignored. With
    /// [`keep_targets`](Self::keep_targets), this controller still saves its own.
    pub fn reset_targets(mut self, reset: bool) -> Self {
        self.desired.origins.ignores_saved = reset;
        self
    }

    /// Marks a group for which the fleet file has no `target` key, so that any saved target applies.
    #[doc(hidden)]
    pub fn without_configured_target(mut self, group: Group) -> Self {
        self.groups_without_target.insert(group);
        self
    }

    /// Sets the holder identity written to the Lease. Defaults to an identity of the current
    /// process.
    pub fn identity(mut self, identity: Identity) -> Self {
        self.identity = Some(identity);
        self
    }

    /// Adds the label `namespace` to the fleet's metrics, because its name alone is not unique.
    #[doc(hidden)]
    pub fn metrics_namespace(mut self, namespace: &str) -> Self {
        self.metrics_namespace = Some(namespace.to_owned());
        self
    }

    /// Sets whether [`Event::Action`](super::Event::Action) and
    /// [`Event::Answer`](super::Event::Answer) are emitted for each write to the cluster. Off by
    /// default.
    pub fn emit_actions(mut self, enabled: bool) -> Self {
        self.effects = enabled;
        self
    }

    /// Sets the sink for the flight record, a replayable log of all the controller's inputs and
    /// outputs. The fleet's task writes to the sink, so the sink must not block.
    pub fn recorder(mut self, recorder: Option<Sink>) -> Self {
        self.recorder = recorder;
        self
    }

    /// Keeps up to `bytes` of the most recent flight record in memory, for [`Handle::flight`]. The
    /// default, 0, keeps nothing.
    pub fn record_in_memory(mut self, bytes: usize) -> Self {
        self.record_buffer_bytes = bytes;
        self
    }

    /// Sets the default shutdown mode: what `evenkeel stop` does with the executors when no mode is
    /// given. With `Leave`, the executors also outlive a driver that is dropped or killed.
    pub fn default_shutdown(mut self, mode: impl Into<Option<Shutdown>>) -> Self {
        self.desired.default_shutdown = mode.into();
        self
    }

    /// Starts the fleet's controller on this cluster.
    ///
    /// The config is [validated](Config::validate) like a fleet file. A value with which no fleet can
    /// work is an [error](StartError::Config). Any other invalid value causes a
    /// [warning](crate::Diagnostic::InvalidConfig).
    ///
    /// # Errors
    /// Fails if a setting is invalid or [not supported](StartError::Unsupported) by the cluster, the
    /// flight record cannot be written, or there is no tokio runtime.
    pub fn start(mut self, cluster: Arc<dyn Cluster>) -> Result<Running, StartError> {
        let requests = self.desired.requests_mut();
        let fleet = requests.fleet.clone();
        let span = tracing::info_span!(target: "evenkeel::runtime::builder", "fleet", %fleet);
        let runtime = tokio::runtime::Handle::try_current().map_err(|_| StartError::NoRuntime)?;
        let config = &mut requests.config;
        config.groups.append(&mut self.groups);
        for (group, fallbacks) in std::mem::take(&mut self.fallbacks) {
            let mut group_config = config.group(&group).clone();
            group_config.fallbacks = fallbacks;
            config.groups.insert(group, group_config);
        }
        if let Some(timeout) = self.idle_timeout {
            let groups = config.groups.values_mut().chain([&mut config.other_groups]);
            let default = GroupConfig::default().shrink;
            for group in groups.filter(|group| [Shrink::Asked, default].contains(&group.shrink)) {
                group.shrink = Shrink::Idle { timeout };
            }
        }
        let config = config.clone();
        self.validate()?;
        if *fleet != *cluster.fleet() {
            return Err(StartError::OtherFleet(cluster.fleet().to_owned()));
        }
        self.check_support(&*cluster)?;
        let observer = cluster.simulated().map(|simulated| simulated.observer());
        // A simulation has no time of day, and its record must repeat.
        let origin = u64::try_from(jiff::Timestamp::now().as_millisecond()).ok();
        let head = Head {
            origin: origin.filter(|_| observer.is_none()),
            ..Head::new(config.clone(), fleet.clone())
        };
        let copy = (observer.as_ref()).map_or_else(simulation_sink, |it| it.flight_sink());
        let sink = tee(self.recorder, copy);
        let recorder = Recorder::begin(sink, self.record_buffer_bytes, head)?;
        self.credentials.has_secrets = cluster.info().has_secrets;
        let settings = Settings {
            owners: cluster
                .ownership()
                .map(|it| it.support())
                .unwrap_or_default(),
            policy: self.desired.policy(),
            has_secrets: self.credentials.need_secrets(),
            has_annotations: config.shrinking.protect_busy,
        };
        let controller = FleetController::new(config.clone(), fleet.clone(), settings);
        let (inputs, inbox) = mpsc::unbounded_channel();
        let (status_tx, status) = Publisher::channel(controller.status());
        let (event_tx, events) = mpsc::unbounded_channel();
        let (lease, numbers) = if self.lease {
            let numbers = Numbers::default();
            let simulated = || Some(Identity::synthetic(&cluster.simulated()?.driver_name(), 1));
            let identity = self.identity.or_else(simulated);
            let identity = identity.unwrap_or_else(|| Identity::of_this_process(None));
            let keeper = LeaseKeeper::new(identity, config.living.lease_duration);
            let mut keeper = keeper.with_numbers(numbers.clone());
            keeper.is_local = cluster.info().runs_processes;
            (Lease::On(Box::new(keeper)), numbers)
        } else {
            (Lease::Off, Numbers::without_lease())
        };
        let numbered = (self.pod_name_prefix)
            .map(|prefix| NumberedPods::new(cluster.clone(), prefix, numbers.clone()));
        let executor_pods = executor_pods(fleet.clone(), numbered.as_ref());
        let cluster = numbered.map_or(cluster, |it| Arc::new(it));
        self.desired.record_initial_groups();
        self.desired.origins.is_saving &= self.lease;
        for (group, spec) in &self.desired.groups {
            let target = Some(spec.target).filter(|_| !self.groups_without_target.contains(group));
            self.desired.origins.configure(group.clone(), target);
        }
        let initial = DesiredChange {
            whole: Some(self.desired.groups.clone()),
            ..DesiredChange::default()
        };
        let clock = Clock::start();
        let pending_reasons =
            PendingReasons::new(fleet.clone(), cluster.clone(), config.failing.short_life);
        let mut tasks = tokio::task::JoinSet::new();
        let (status_rx, monitor_events) = (status.subscribe(), event_tx.clone());
        let monitor = pending_reasons::monitor_pending(
            pending_reasons.clone(),
            status_rx,
            inputs.clone(),
            monitor_events,
        );
        let monitor = monitor
            .map(|()| TaskResult::Nothing)
            .instrument(span.clone());
        tasks.spawn_on(monitor, &runtime);
        let desired = Arc::new(Mutex::new(self.desired));
        let source = Arc::downgrade(&desired);
        cluster.set_samples(Arc::new(move || {
            let requests = source.upgrade().map(|it| lock(&it).requests.clone());
            requests.map(|it| it.samples()).unwrap_or_default()
        }));
        let (running, ended) = std::sync::mpsc::channel();
        let mut handle = Handle {
            fleet: fleet.clone(),
            inputs: inputs.clone(),
            status,
            cluster: cluster.clone(),
            clock: clock.clone(),
            pending_reasons: pending_reasons.clone(),
            numbers: numbers.clone(),
            desired,
            pool_pods: Arc::default(),
            _alive: None,
            _ownership: Ownership::default(),
        };
        let mut task = Task {
            write_permits: WritePermits::new(clock.clone()),
            lease_permits: WritePermits::new(clock.clone()),
            clock,
            fleet: controller,
            cluster,
            handle: handle.clone(),
            credentials: self.credentials,
            api_ca: self.api_ca,
            numbers,
            executor_pods,
            gone_groups: BTreeSet::new(),
            zones: BTreeMap::new(),
            lease: Some(lease),
            target_saver: TargetSaver::default(),
            recorder,
            observer,
            emit_actions: self.effects,
            inputs,
            inbox,
            status: status_tx,
            events: event_tx,
            _running: running,
            tasks,
            streams: BTreeMap::new(),
            diagnostics: DiagnosticTracker::default(),
            verdicts: VerdictState::default(),
            meter: Meter::new(&fleet, self.metrics_namespace),
            pending_reasons,
            has_lease: self.lease,
            owner_error: None,
        };
        task.observe(Step::Started(task.controller()));
        span.in_scope(|| task.warn_about_config(config.errors(), &[]));
        // Apply the initial desired state before returning the handle, so that the first status
        // already lists the groups.
        let _ = span.in_scope(|| task.handle_event(Input::Desired(initial).into()));
        let task = runtime.spawn(task.run().instrument(span));
        let guard = |is_shared_by_clones, ended| {
            Arc::new(DropGuard {
                inputs: handle.inputs.clone(),
                desired: handle.desired.clone(),
                is_shared_by_clones,
                ended,
            })
        };
        let can_block = runtime.runtime_flavor() == RuntimeFlavor::MultiThread;
        let owner = Some(guard(false, can_block.then(|| Mutex::new(ended))));
        handle._alive = Some(guard(true, None));
        handle._ownership = Ownership {
            _guard: owner.clone(),
        };
        let events = Events {
            receiver: events,
            _ownership: Ownership { _guard: owner },
        };
        Ok(Running::new(handle, events, task))
    }

    /// Returns the requests that the fleet would make on a cluster with Secrets. The settings of all
    /// groups must be in the [config](Self::config).
    #[doc(hidden)]
    #[must_use]
    pub fn plan(&self) -> Plan {
        self.plan_source().build()
    }

    /// Returns only the [samples](Plan::samples) of the [plan](Self::plan).
    #[doc(hidden)]
    #[must_use]
    pub fn samples(&self) -> Samples {
        self.plan_source().samples()
    }

    fn plan_source(&self) -> PlanSource {
        let mut credentials = self.credentials.clone();
        credentials.has_secrets = true;
        let limit = crate::lease::time_limit(&self.desired.requests.config);
        PlanSource::new(&self.desired, credentials, self.lease.then_some(limit))
    }

    /// Returns the hash of each primary and fallback template, with its group.
    fn used_templates(&self) -> impl Iterator<Item = (&Group, u64)> {
        let primary = self.desired.groups.iter();
        let primary = primary.map(|(group, desired_group)| (group, desired_group.template));
        let groups = self.desired.requests.config.groups.iter();
        primary.chain(groups.flat_map(|(group, group_config)| {
            let fallbacks = group_config.fallbacks.iter();
            fallbacks.map(move |fallback| (group, fallback.template))
        }))
    }

    /// Lets the cluster check the fleet. A template function runs only if the cluster needs its pod.
    fn check_support(&self, cluster: &dyn Cluster) -> Result<(), Unsupported> {
        let requests = &self.desired.requests;
        let mut pods = self.used_templates().filter_map(|(group, template)| {
            let sample = requests.pod(
                ExecutorId::new(1, 1),
                &Extras::default(),
                group,
                template,
                &[],
            );
            Some((group.clone(), sample.ok()?))
        });
        cluster.check_support(&requests.config, &mut pods)
    }

    fn validate(&self) -> Result<(), StartError> {
        let requests = &self.desired.requests;
        if !is_dns_label(&requests.fleet, 40) {
            return Err(StartError::Name(requests.fleet.to_string()));
        }
        if let Some(group) = &self.duplicate_group {
            return Err(GroupError::Duplicate(group.clone()).into());
        }
        if let Some(error) = requests
            .config
            .validate()
            .err()
            .filter(ConfigError::is_fatal)
        {
            return Err(error.into());
        }
        for (group, hash) in self.used_templates() {
            let template = requests.templates.get(hash);
            let missing_template = || StartError::NoTemplate(group.clone(), hash);
            requests.validate(group, template.ok_or_else(missing_template)?)?;
        }
        Ok(())
    }
}
