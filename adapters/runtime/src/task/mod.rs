//! The task that runs a fleet's controller. It executes the controller's outputs and feeds the
//! results back, but makes no decisions itself.

pub(crate) mod actions;
pub(crate) mod clock;
pub(crate) mod credentials;
pub(crate) mod disk;
pub(crate) mod eviction_protection;
mod lease_requests;
mod lifetime;
pub(crate) mod lost;
pub(crate) mod message;
pub(crate) mod node_avoidance;
pub(crate) mod owner;
pub(crate) mod pool_pods;
pub(crate) mod target_saver;
mod wakeup;
pub(crate) mod write_permit;

use self::{
    actions::PendingAction,
    clock::Clock,
    lease_requests::LeaseRequests,
    lifetime::{Attempt, LifetimeState},
    lost::{LostExecutors, kill_as_unhealthy},
    message::Message,
    owner::OwnerState,
    target_saver::TargetSaver,
    wakeup::{TimeSlice, Wakeup},
    write_permit::WritePermits,
};
use super::{
    diagnostic::Diagnostic,
    groups::request::RequestMaker,
    handle::{Event, Handle, RunError},
    lease::{LeaseKeeper, numbers::Numbers},
    published::Publisher,
    record::{buffer::RecordBuffer, flight::Recorder, truncate::truncate_refusal},
    reporting::{costs, meter::Meter, pending_reasons::PendingReasons, tracker::DiagnosticTracker},
};
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::{
    Config, ConfigError, Controller, ExecutorId, Group, Name, Output, RequestId, Revision, Span,
    Status, Time,
    config::EngineMode,
    input::{DesiredChange, EngineReport, Failure, LeaseResult, Shutdown},
    observed::{ClusterMetric, Input, Outcome, Report, WatchEnd, WatchEvent, ZoneId},
    output::{Action, Cause, LeaseOperation, Notice},
};
use evenkeel_port::{
    Cluster, ListParams, Observer, Step,
    template::{Template, spreads_over_zones},
    util::{inspect, lock},
};
use futures_util::StreamExt;
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::{mpsc, watch},
    task::{AbortHandle, JoinSet},
    time::{Instant, timeout},
};

/// Maximum number of cached node zones. This exceeds the number of nodes in any cluster.
const MAX_NODE_ZONES: usize = 20_000;

/// Whether the fleet uses a Lease.
pub(super) enum Lease {
    On(Box<LeaseKeeper>),
    /// Leasing is disabled because no other process uses the cluster.
    Off,
}

pub(super) struct Task {
    pub clock: Clock,
    pub controller: Controller,
    pub cluster: Arc<dyn Cluster>,
    /// A handle like the engine's, except that it does not keep the fleet alive.
    pub handle: Handle,
    pub credentials: credentials::Credentials,
    pub secrets: Option<credentials::Secrets>,
    /// The CA certificates with which executors verify the control API.
    pub api_ca: Option<watch::Receiver<String>>,
    pub numbers: Numbers,
    pub owner_state: OwnerState,
    /// Selects the executors' pods. Malformed pods must not get an owner.
    pub executor_pods: Arc<evenkeel_port::PodFilter>,
    pub lifetime: LifetimeState,
    pub replacements: node_avoidance::Replacements,
    /// The groups that have left the status, and whose state has not been dropped yet.
    pub gone_groups: BTreeSet<Group>,
    /// The zone last reported to the core for each node.
    pub zones: BTreeMap<Name, String>,
    /// `None` while a lease operation is in flight, because its task owns the value.
    pub lease: Option<Lease>,
    pub write_permits: WritePermits,
    pub target_saver: TargetSaver,
    pub recorder: Recorder,
    /// Checks the fleet in a simulation.
    pub observer: Option<Arc<dyn Observer>>,
    pub emit_actions: bool,
    pub inputs: mpsc::UnboundedSender<Message>,
    pub inbox: mpsc::UnboundedReceiver<Message>,
    pub status: Publisher<Arc<Status>>,
    pub events: mpsc::UnboundedSender<Event>,
    /// Dropped with this task, which ends the wait of a `DropGuard`.
    pub _running: std::sync::mpsc::Sender<std::convert::Infallible>,
    pub tasks: JoinSet<TaskResult>,
    pub lost: LostExecutors,
    pub retained_pods: pool_pods::RetainedPods,
    /// The lists and watches in flight, which [`Output::Close`] can abort.
    pub streams: BTreeMap<RequestId, AbortHandle>,
    pub diagnostics: DiagnosticTracker,
    pub meter: Meter,
    pub pending_reasons: PendingReasons,
}

/// The result of a background task.
pub(super) enum TaskResult {
    Nothing,
    Stream(RequestId),
    /// The result of a lease operation, and of the change of the lifetime that belongs to it.
    Lease(Lease, LeaseResult, Option<Box<Attempt>>),
    /// The executors' lifetime has to be set again.
    LifetimeDue,
    LifetimeSet(Attempt),
    /// No owner is possible, for this reason. The lease has been released.
    NoOwner(String),
    /// The grace period of an executor reported as failed has expired. It is killed unless it has
    /// reconnected.
    GraceExpired(ExecutorId, Name, Instant),
    /// The retention of a pool's finished pod has to be checked.
    RetentionExpired(evenkeel_core::Uid),
    /// The result of creating a pod's Secret.
    Secret(evenkeel_core::secrets::Attempt, Outcome),
    /// The delay after this failed attempt has passed.
    RetrySecret(evenkeel_core::secrets::Attempt),
    /// Whether the owner reference was set on all executors.
    OwnerSet(bool),
    /// The result of adding the owner to objects that had none, or `None` if the lease was lost.
    OwnerRepaired(Option<Result<(), Failure>>),
    /// The result of re-reading the owner.
    OwnerFetched(Result<Option<OwnerReference>, Failure>),
    /// A create was rejected for its pod's security context. The controller has not received the
    /// result yet.
    Denied(PendingAction, Action, Outcome),
    /// The retry with a restricted pod succeeded. The controller has not received the result yet.
    Restricted(PendingAction, Outcome),
}

impl Task {
    /// Returns the current templates and config used to build requests.
    pub(super) fn requests(&self) -> Arc<RequestMaker> {
        lock(&self.handle.desired).requests.clone()
    }

    /// Shows a step to the simulation, if the fleet runs in one.
    pub(super) fn observe(&self, step: Step<'_>) {
        if let Some(observer) = &self.observer {
            observer.observe(step);
        }
    }

    /// Runs the fleet until the controller has finished.
    pub async fn run(mut self) -> Result<(), RunError> {
        let (mut turn, mut slice) = (0, TimeSlice::default());
        loop {
            slice.yield_if_used_up().await;
            let needs_renewal = self.needs_lease_write();
            if self.inbox.is_empty() {
                if !self.gone_groups.is_empty() {
                    self.clean_up_groups();
                }
                self.flush_record();
                self.meter.record_status(&self.status.get());
                self.meter.record_requests(inspect(&*self.cluster).calls());
            }
            let wakeup = match needs_renewal {
                true => Wakeup::Message(Input::RenewLease.into()),
                false => self.next_wakeup(&mut turn).await,
            };
            slice.begin_step();
            let input = match wakeup {
                Wakeup::Message(message) => self.on_message(message),
                Wakeup::TaskFinished(Ok(TaskResult::NoOwner(message))) => {
                    let error = RunError::NoOwner(message.clone());
                    lock(&self.handle.desired).failure = Some(error.clone());
                    self.emit_diagnostics([Diagnostic::LifetimeNotSet { message }]);
                    self.flush_record();
                    self.meter.reset_gauges();
                    return Err(error);
                }
                Wakeup::TaskFinished(Ok(result)) => self.on_task_finished(result),
                Wakeup::TaskFinished(Err(error)) if error.is_panic() => {
                    std::panic::resume_unwind(error.into_panic())
                }
                // The task was aborted by `Output::Close`.
                Wakeup::TaskFinished(Err(_)) => None,
                Wakeup::Timer => Some(Input::Wake),
            };
            if input.is_some_and(|input| self.handle_input(input)) {
                self.flush_record();
                self.meter.record_requests(inspect(&*self.cluster).calls());
                self.meter.reset_gauges();
                return Ok(());
            }
        }
    }

    /// Drops the state of groups that are neither desired nor present in the status. Engines may
    /// add a group per job, so this state would otherwise grow without bound.
    fn clean_up_groups(&mut self) {
        let mut desired = lock(&self.handle.desired);
        // A `Handle` holds this lock while it sends the messages for a group change. If a message
        // is queued, a change may be only partly applied, so clean up later.
        if !self.inbox.is_empty() {
            return;
        }
        for group in std::mem::take(&mut self.gone_groups) {
            if self.controller.status().groups.contains_key(&group) {
                continue;
            }
            self.pending_reasons.remove_group(&group);
            if !desired.groups.contains_key(&group) && !desired.initial_groups.contains(&group) {
                desired.requests_mut().remove_group(&group);
                self.diagnostics.remove_group(&group);
            }
        }
    }

    /// Handles a finished background task and returns the resulting controller input, if any.
    fn on_task_finished(&mut self, result: TaskResult) -> Option<Input> {
        match result {
            TaskResult::Nothing | TaskResult::NoOwner(_) => {}
            TaskResult::Lease(lease, result, attempt) => {
                match attempt {
                    Some(attempt) => self.on_lifetime_set(*attempt),
                    None => self.renew_lifetime(&result),
                }
                return self.on_lease_result(lease, result);
            }
            TaskResult::LifetimeDue => return self.on_lifetime_due(),
            TaskResult::LifetimeSet(attempt) => self.on_lifetime_set(attempt),
            TaskResult::Stream(request) => drop(self.streams.remove(&request)),
            TaskResult::GraceExpired(executor, reason, at) => {
                return self.lost.expire(executor, reason, at);
            }
            TaskResult::Denied(pending, action, refused) => {
                self.retry_restricted(pending, &action, refused)
            }
            TaskResult::Restricted(pending, outcome) => {
                // Do this before reporting the result, which may trigger more creates.
                self.enable_restricted_pods();
                pending.complete(outcome, &self.inputs);
            }
            TaskResult::Secret(attempt, outcome) => self.on_secret_result(attempt, &outcome),
            TaskResult::RetrySecret(attempt) => self.retry_secret(&attempt),
            TaskResult::RetentionExpired(uid) => self.on_retention_expired(uid),
            TaskResult::OwnerSet(all) => self.owner_state.all_owned &= all,
            TaskResult::OwnerRepaired(Some(result)) => self.on_owner_repaired(result),
            TaskResult::OwnerRepaired(None) => self.owner_state.on_repair_canceled(),
            TaskResult::OwnerFetched(found) => self.on_owner_fetched(found),
        }
        None
    }

    /// Handles the result of one of the controller's lease operations and returns it as an input,
    /// unless it has to be queued behind restored targets.
    fn on_lease_result(&mut self, lease: Lease, result: LeaseResult) -> Option<Input> {
        self.target_saver.on_lease_result(&result);
        let mut has_restored_targets = false;
        match (&lease, &result) {
            (Lease::On(keeper), LeaseResult::HeldByOther) => {
                if let Some(holder) = keeper
                    .waits_for()
                    .or_else(|| inspect(&*self.cluster).lease_blocker())
                {
                    let diagnostic = self.diagnostics.on_lease_held_by(holder);
                    self.emit_diagnostics(diagnostic);
                }
            }
            (Lease::On(keeper), LeaseResult::Held { .. }) => {
                has_restored_targets = self.inherit_targets(keeper.saved_targets(), keeper.rolls());
                // Resume rollouts before the pods are relisted, so that the controller never acts
                // on outdated template hashes.
                let _ = self.handle.resume_rollouts(keeper.rolls());
            }
            _ => {}
        }
        let input = match &lease {
            // Only a live process can hold a lock, so no renewal has to show that.
            _ if result == LeaseResult::HeldByOther
                && inspect(&*self.cluster).lease_blocker().is_some() =>
            {
                Input::Lease(result)
            }
            Lease::On(keeper) => keeper.to_input(result),
            Lease::Off => Input::Lease(result),
        };
        self.lease = Some(lease);
        if has_restored_targets {
            // The controller needs the targets before the checkpoint. Otherwise they would look
            // like a change, which resumes a fleet that was suspended as idle (COST).
            let _ = self.inputs.send(input.into());
            return None;
        }
        Some(input)
    }

    /// Handles a message and returns the resulting controller input, if any.
    fn on_message(&mut self, message: Message) -> Option<Input> {
        // Failed replies are ignored, because the caller may have stopped waiting.
        match message {
            Message::Input(input) => {
                if let Input::Report(Report::Engine(EngineReport::Registered(executor))) = &input {
                    self.lost.cancel(*executor);
                }
                if let Input::Listed {
                    outcome: Ok(listing),
                    ..
                } = &input
                    && self.decide_inherited_targets(listing)
                {
                    // The controller needs the targets before it acts on the list.
                    let _ = self.inputs.send(input.into());
                    return None;
                }
                self.target_saver.needs_check |=
                    matches!(input, Input::Desired(_) | Input::Lease(_));
                return Some(input);
            }
            Message::Lost {
                executor,
                reason,
                within,
            } => {
                if within.is_zero() {
                    return Some(kill_as_unhealthy(executor, reason));
                }
                // Don't start a timer for an executor id that was never issued.
                if !self.controller.snapshot().never_issued(executor)
                    && let Some(timer) = self.lost.add(executor, reason, within)
                {
                    let timer = self.tasks.spawn(timer);
                    self.lost.set_timer(executor, timer);
                }
            }
            Message::Dropped => {
                let mode = lock(&self.handle.desired).drop_mode();
                self.observe(Step::Dropped(mode));
                let mut desired = lock(&self.handle.desired);
                if desired.shutdown.is_none() {
                    let change = DesiredChange {
                        shutdown: Some(mode),
                        ..DesiredChange::default()
                    };
                    let _ = self.handle.change(&mut desired, change);
                }
            }
            // A drain would wait forever for the executors that were last reported busy.
            Message::LastHandleDropped => {
                let desired = lock(&self.handle.desired);
                let is_stranded = desired.shutdown == Some(Shutdown::Drain)
                    && desired.drop_mode() == Shutdown::Delete
                    && desired.requests.config.engine != EngineMode::None
                    && !desired.is_abandoned;
                drop(desired);
                if is_stranded {
                    let _ = self.handle.shutdown(Shutdown::Delete);
                }
            }
            Message::GroupConfig(group, config) => {
                let current = self.controller.config();
                let errors = |config| current.group_errors(Some(&group), config);
                self.warn_about_config(errors(&config), &errors(current.group(&group)));
                let groups = BTreeMap::from([(group, *config)]);
                self.controller.configure(&groups);
                self.observe(Step::Configured(&self.controller));
                self.recorder.record_group_configs(&groups);
            }
            Message::Config(config) => self.reconfigure(*config),
            Message::WatchOpened => {
                let diagnostic = self.diagnostics.on_watch_opened();
                self.emit_diagnostics(diagnostic);
            }
            Message::FlushTargets(waiter) => self.target_saver.add_waiter(waiter),
            Message::Snapshot(reply_tx) => drop(reply_tx.send(self.controller.snapshot().clone())),
            Message::SnapshotAndStatus(reply_tx) => {
                let status = self.current_status();
                drop(reply_tx.send((self.controller.snapshot().clone(), status)));
            }
            Message::Flight(reply_tx) => {
                let flight = self.recorder.buffer.as_ref().map(RecordBuffer::flight);
                drop(reply_tx.send(flight));
            }
        }
        None
    }

    /// Emits a warning for each of `errors` that is not already `known`.
    pub fn warn_about_config(&self, errors: Vec<ConfigError>, known: &[ConfigError]) {
        let new = errors.into_iter().filter(|error| !known.contains(error));
        self.emit_diagnostics(new.map(|error| Diagnostic::InvalidConfig { error }));
    }

    /// Applies a new fleet config.
    fn reconfigure(&mut self, config: Config) {
        // The groups are not checked, because a reload updates them after the fleet's config.
        self.warn_about_config(
            config.fleet_errors(),
            &self.controller.config().fleet_errors(),
        );
        self.pending_reasons
            .set_short_life(config.failing.short_life);
        self.recorder.record_config(&config);
        self.controller.reconfigure(config);
        self.observe(Step::Configured(&self.controller));
    }

    /// Passes an input to the controller and executes its outputs. Returns `true` if the controller
    /// has finished.
    pub fn handle_input(&mut self, mut input: Input) -> bool {
        truncate_refusal(&mut input);
        self.filter_pool_pods(&mut input);
        for report in disk::exceeded_limits(&input) {
            if self.handle_input(Input::Report(report)) {
                return true;
            }
        }
        if let Some(errors) = inspect(&*self.cluster).job_errors() {
            let diagnostics = self.diagnostics.on_job_errors(errors);
            self.emit_diagnostics(diagnostics);
        }
        let diagnostic = self.diagnostics.on_input(&input);
        self.emit_diagnostics(diagnostic);
        if let Input::Answered { action, outcome } = &input {
            tracing::debug!(target: "evenkeel::runtime::task", id = action.0, ?outcome, "action completed");
            self.pending_reasons.on_action_completed(*action, outcome);
            let diagnostic = self.diagnostics.on_action_completed(*action, outcome);
            self.emit_diagnostics(diagnostic);
            if self.emit_actions {
                let (id, outcome) = (*action, outcome.clone());
                self.emit(Event::Answer { id, outcome });
            }
        }
        let listed = matches!(&input, Input::Listed { outcome: Ok(_), .. });
        let listed_pods = matches!(&input, Input::Listed { outcome: Ok(listing), .. } if !listing.pods.is_empty());
        let at = self.clock.now();
        let recorded_input = self.recorder.is_enabled().then(|| input.clone());
        let is_running = |controller: &Controller| controller.desired().shutdown.is_none();
        let may_idle_out = !matches!(input, Input::Desired(_)) && is_running(&self.controller);
        self.observe(Step::Input(&self.controller, at, &input));
        let reported_tasks = self.controller.snapshot().reports_tasks();
        self.controller.observe(at, input);
        if !reported_tasks && self.controller.snapshot().reports_tasks() {
            self.handle.record_task_reports();
        }
        self.write_permits.update(self.controller.snapshot());
        self.clean_up_pool_pods_at_shutdown();
        if may_idle_out && !is_running(&self.controller) {
            self.handle
                .record_idle_shutdown(self.controller.desired().shutdown);
            self.emit_diagnostics(costs::idle_shutdown(&self.controller.config().costs));
        }
        let outputs: Vec<Output> = std::iter::from_fn(|| self.controller.poll()).collect();
        self.observe(Step::Outputs(&self.controller, at, &outputs));
        if let Some(input) = recorded_input {
            self.record(at, &input, &outputs);
        }
        let has_status = outputs
            .iter()
            .any(|output| matches!(output, Output::Status(_)));
        if !has_status {
            self.refresh_status();
        }
        let mut finished = false;
        for output in outputs {
            finished |= self.interpret(output);
        }
        self.create_secrets();
        if self.controller.snapshot().is_acting() {
            if listed_pods {
                self.set_owner_references();
            }
            self.check_ownerless(listed);
        }
        let diagnostics = self.diagnostics.after_step(&self.controller);
        self.emit_diagnostics(diagnostics);
        finished
    }

    /// Returns the controller's status, with the problems that only the runtime detects.
    fn current_status(&self) -> Arc<Status> {
        let mut status = self.controller.status().clone();
        for problem in self.owner_state.problems() {
            Arc::make_mut(&mut status).problems.insert(problem);
        }
        status
    }

    /// Publishes a change of the reasons or the problems, for which the controller emits no status.
    pub(super) fn refresh_status(&self) {
        let (current, published) = (self.current_status(), self.status.get());
        if !Arc::ptr_eq(&current, &published) && current != published {
            self.status.publish(current);
        }
    }

    fn record(&mut self, at: Time, input: &Input, outputs: &[Output]) {
        let written = self
            .recorder
            .record_step(at, input, outputs, &self.controller);
        self.report_record_error(written);
    }

    fn flush_record(&mut self) {
        let written = self.recorder.flush();
        self.report_record_error(written);
    }

    fn report_record_error(&self, written: io::Result<()>) {
        self.emit_diagnostics(written.err().map(|error| Diagnostic::RecordingStopped {
            kind: error.kind(),
            error: error.to_string(),
        }));
    }

    pub(super) fn emit_diagnostics(&self, diagnostics: impl IntoIterator<Item = Diagnostic>) {
        for diagnostic in diagnostics {
            self.pending_reasons.on_diagnostic(&diagnostic);
            // A missing permission ends `wait_until_ready`, even if the status stays the same.
            if let Diagnostic::OperationFailed {
                failure: Failure::Forbidden,
                ..
            } = diagnostic
            {
                self.status.publish(self.status.get());
            }
            self.emit(Event::Trouble(diagnostic.into()));
        }
    }

    /// Logs an event and sends it to the engine, unless the engine has dropped its receiver.
    pub(super) fn emit(&self, event: Event) {
        match &event {
            Event::Notice(notice) => {
                self.meter.notice(notice);
                tracing::info!(target: "evenkeel::runtime::task", ?notice, "notice emitted");
            }
            Event::Trouble(diagnostic) => {
                tracing::warn!(target: "evenkeel::runtime::task", "{diagnostic}")
            }
            Event::Action { .. } | Event::Answer { .. } => {}
        }
        let _ = self.events.send(event);
    }

    fn interpret(&mut self, output: Output) -> bool {
        match output {
            Output::Execute {
                id,
                not_after,
                action,
                ..
            } => self.execute(id, not_after, action),
            Output::List {
                request,
                all,
                claims,
            } => self.list(request, ListParams { all, claims }),
            Output::Watch { request, from } => self.watch(request, from),
            Output::Close { request } => {
                if let Some(stream) = self.streams.remove(&request) {
                    stream.abort();
                }
            }
            Output::Lease(wish) => {
                tracing::debug!(target: "evenkeel::runtime::task", ?wish, "lease operation started");
                self.start_lease_operation(wish);
            }
            Output::Notice(notice) => {
                if let Notice::Lost {
                    cause: Cause::DeletedByOther,
                    ..
                } = &notice
                {
                    self.recheck_owner();
                }
                self.pending_reasons
                    .on_notice(&notice, self.controller.snapshot());
                self.replacements
                    .on_notice(&notice, self.controller.snapshot());
                self.report_zone(&notice);
                // A halted fleet makes no next attempt (FAIL-1).
                let is_next_attempt = matches!(notice, Notice::Backoff { until: Some(_), .. });
                if !(is_next_attempt && self.controller.snapshot().is_halted()) {
                    self.emit(Event::Notice(notice));
                }
            }
            Output::Status(status) => {
                let before = self.status.get();
                for (group, _, now) in status.changes_since(&before) {
                    if now.is_none() {
                        self.gone_groups.insert(group.clone());
                    }
                }
                self.pending_reasons.clear_converged_groups(&status);
                self.pending_reasons
                    .update_queued(self.controller.snapshot());
                self.status.publish(self.current_status());
            }
            Output::Finished => {
                let shutdown = self.controller.desired().shutdown;
                self.emit_diagnostics(self.diagnostics.on_finished(shutdown));
                return true;
            }
        }
        false
    }

    /// Reports a started executor's zone to the core if its group's template spreads pods across
    /// zones (SHRINK-2).
    fn report_zone(&mut self, notice: &Notice) {
        if self.zones.len() >= MAX_NODE_ZONES {
            // Bound the cache in clusters with node churn. Each node's zone is then reported again.
            self.zones.clear();
        }
        if let Notice::Started {
            executor,
            group,
            node: Some(node),
            ..
        } = notice
            && let requests = self.requests()
            && let Some(hash) = requests.templates.newest(group)
            && let Some(Template::Same(template)) = requests.templates.get(hash)
            && spreads_over_zones(template)
            && let Some(zone) = inspect(&*self.cluster).zone_of(node)
            && self.zones.insert(node.clone(), zone.clone()) != Some(zone.clone())
        {
            let report = Report::Cluster(*executor, ClusterMetric::Zone(ZoneId::of(&zone)));
            let _ = self.inputs.send(Input::Report(report).into());
        }
    }

    pub(super) fn request_timeout(&self) -> Duration {
        duration(self.controller.config().growing.request_timeout)
    }

    fn list(&mut self, request: RequestId, options: ListParams) {
        let started = self.clock.now();
        let (cluster, inputs) = (self.cluster.clone(), self.inputs.clone());
        let time_limit = self.request_timeout();
        let task = self.tasks.spawn(async move {
            let outcome = cluster.list(options, time_limit).await;
            let listed = Input::Listed {
                request,
                started,
                outcome,
            };
            let _ = inputs.send(listed.into());
            TaskResult::Stream(request)
        });
        self.streams.insert(request, task);
    }

    fn watch(&mut self, request: RequestId, from: Revision) {
        let (cluster, inputs) = (self.cluster.clone(), self.inputs.clone());
        let time_limit = self.request_timeout();
        let task = self.tasks.spawn(async move {
            let end = forward_watch(cluster, request, from, time_limit, &inputs).await;
            let event = WatchEvent::Ended(end);
            let _ = inputs.send(Input::Watched { request, event }.into());
            TaskResult::Stream(request)
        });
        self.streams.insert(request, task);
    }

    /// Runs a lease operation in a background task. The controller never overlaps them.
    fn start_lease_operation(&mut self, operation: LeaseOperation) {
        let Some(mut lease) = self.lease.take() else {
            return;
        };
        if let Lease::On(keeper) = &mut lease {
            let state = self.state_to_save();
            keeper.set_rolls(state.rolls.clone());
            keeper.set_targets(state.targets.clone());
            self.target_saver.on_write_started(state);
        }
        let is_last = matches!(operation, LeaseOperation::GiveUp | LeaseOperation::Remove);
        let cleanups = is_last.then(|| self.finish_pool_cleanups());
        let lifetime = self.lifetime_step(&operation);
        let third = Span(self.controller.config().living.lease_duration.0 / 3);
        let requests = LeaseRequests {
            clock: self.clock.clone(),
            cluster: self.cluster.clone(),
            time_limit: duration(third).min(self.request_timeout()),
        };
        self.tasks.spawn(async move {
            // The cleanups need the lease.
            if let Some(cleanups) = cleanups {
                cleanups.await;
            }
            requests.run(lease, operation, lifetime).await
        });
    }
}

/// Opens a watch and forwards its events to the task until it ends.
async fn forward_watch(
    cluster: Arc<dyn Cluster>,
    request: RequestId,
    from: Revision,
    time_limit: Duration,
    inputs: &mpsc::UnboundedSender<Message>,
) -> WatchEnd {
    let opened = timeout(time_limit, cluster.watch(from)).await;
    let mut events = match opened.unwrap_or(Err(WatchEnd::Failed(Failure::TimedOut.into()))) {
        Ok(events) => events,
        Err(end) => return end,
    };
    // Report success now, because a healthy watch may deliver no events for a long time.
    let _ = inputs.send(Message::WatchOpened);
    while let Some(event) = events.next().await {
        match event {
            WatchEvent::Ended(end) => return end,
            event => {
                let watched = Input::Watched { request, event };
                if inputs.send(watched.into()).is_err() {
                    break;
                }
            }
        }
    }
    WatchEnd::Closed
}

fn duration(span: Span) -> Duration {
    Duration::from_millis(span.0)
}

#[cfg(test)]
mod tests {
    use crate::{Fleet, GroupSpec};
    use evenkeel_core::{
        config::{Claims, Config, EngineMode, GroupConfig},
        plan::Unmet,
    };
    use evenkeel_fake::{FakeCluster, World, WorldConfig};
    use evenkeel_port::{LeaseSpec, template::PodTemplate, util::lock};
    use serde_json::json;
    use std::{sync::Arc, time::Duration};

    /// LIVE-1: another controller took the lease while the machine was suspended, so this
    /// controller's state is stale.
    #[tokio::test(start_paused = true)]
    async fn controller_does_not_act_after_suspend_until_it_holds_the_lease() {
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
        let spec = json!({"spec": {"containers": [{"name": "main", "image": "worker:1"}]}});
        let template = PodTemplate::from_value(spec).expect("template is valid");
        let config = Config {
            engine: EngineMode::None,
            ..evenkeel_core::defaults::config()
        };
        let builder = Fleet::builder("demo").config(config);
        let fleet = builder.group("a", 2, template);
        let fleet = fleet
            .start(Arc::new(cluster.clone()))
            .expect("fleet starts");
        let reached = fleet.handle.wait_until_at_target().await;
        reached.expect("fleet reaches its target");

        fleet.handle.clock.suspend(Duration::from_secs(60));
        cluster.world(|world| {
            let mut api = world.api("another driver");
            let lease = api.get_lease("evenkeel-demo").expect("lease is held");
            let spec = LeaseSpec {
                holder: Some("another:boot:1/1/1.0".to_owned()),
                transitions: 2,
                ..lease.spec
            };
            api.replace_lease("evenkeel-demo", &lease.uid, lease.revision, &spec)
                .expect("lease is replaced");
        });
        fleet.handle.scale("a", 5).expect("fleet is running");
        tokio::time::sleep(Duration::from_secs(14)).await;
        assert_eq!(cluster.world(|world| world.pods().count()), 2);
        let status = fleet.handle.status().borrow().clone();
        assert_eq!(status.groups["a"].short_for(Unmet::NoLease), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn state_of_removed_groups_is_dropped() {
        let spec = json!({"spec": {"containers": [{"name": "main", "image": "worker:1"}]}});
        let template = PodTemplate::from_value(spec).expect("template is valid");
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
        let config = Config {
            engine: EngineMode::None,
            ..evenkeel_core::defaults::config()
        };
        let builder = Fleet::builder("demo").config(config);
        let builder = builder.group("first", 0, template.clone());
        let fleet = builder.start(Arc::new(cluster)).expect("fleet starts");
        let handle = &fleet.handle;
        let known = || {
            let desired = lock(&handle.desired);
            let requests = &desired.requests;
            let templates = requests.templates.groups().map(|(group, _)| group);
            let all = templates.chain(requests.config.groups.keys());
            all.map(ToString::to_string).collect::<Vec<_>>()
        };
        let claims = Some(Claims {
            bytes: 1,
            class: None,
            reuse: true,
            wait: false,
        });
        let with_claims = GroupConfig {
            claims,
            ..evenkeel_core::defaults::group()
        };
        for group in ["first", "job-1", "job-2"] {
            let spec = GroupSpec::new(template.clone()).config(with_claims.clone());
            handle
                .set_group(group, spec.target(1))
                .expect("fleet is running");
            handle
                .wait_until_at_target()
                .await
                .expect("fleet reaches its target");
            handle.remove_group(group).expect("fleet is running");
            assert!(
                known().contains(&group.to_owned()),
                "the group is kept while its executors terminate"
            );
            tokio::time::sleep(Duration::from_secs(120)).await;
        }
        assert_eq!(known(), ["first", "first"]);
        // The controller still has the removed group's config. Re-adding the group must overwrite
        // it, or the controller would wait for a claim that is never created.
        let again = handle.add_group("job-1", 1, template);
        again.expect("fleet is running");
        let reached = handle.wait_until_at_target();
        let in_time = tokio::time::timeout(Duration::from_secs(600), reached).await;
        in_time
            .expect("target is reached before the timeout")
            .expect("fleet is running");
    }
}
