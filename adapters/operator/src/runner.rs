//! Runs one Fleet: starts its controller, applies edits, and publishes its status.

use super::{
    Context,
    budget::Update,
    controller::{Controller, Round},
    dry_run,
    history::{History, Workers},
    publisher::Publisher,
    settings::{GROUP, Spec},
    status::is_synced,
    workload::{self, Workload},
};
use evenkeel_core::{input::Shutdown, operator::probes};
use evenkeel_driver::reported::Report;
use evenkeel_runtime::Handle;
use futures::FutureExt;
use std::{panic::AssertUnwindSafe, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval, interval_at, sleep, sleep_until, timeout},
};

/// The interval of the periodic work for each worker, such as its probe.
const POLL_INTERVAL: Duration = Duration::from_millis(probes::INTERVAL.0);
/// The interval of the probes of a worker that has just started.
const STARTUP_PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// Minimum interval between status writes.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);
/// Delay before a failed status write is retried, or a failed controller is restarted.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// How long a controller may take to start before other Fleets go ahead.
const SLOT_TIMEOUT: Duration = Duration::from_secs(2);
/// How much longer it may take before the status says so.
const START_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a new Fleet waits for the webhook to cover it before it starts workers.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a stopping controller may take to release its Lease.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs a Fleet until the sender of `updates` is dropped.
pub(super) async fn run(context: Arc<Context>, updates: watch::Receiver<Arc<Update>>) {
    let (namespace, name) = updates.borrow().fleet.key();
    if let Some(webhook) = &context.webhook
        && updates
            .borrow()
            .fleet
            .status
            .as_ref()
            .is_none_or(|it| it.observed_generation <= 0)
    {
        let (mut health, key) = (
            webhook.health.subscribe(),
            (namespace.clone(), name.clone()),
        );
        let is_known = health.wait_for(|health| health.of(&key).is_some());
        let _ = timeout(WEBHOOK_TIMEOUT, is_known).await;
    }
    restart_after_panics(|| async {
        let mut runner = Runner::new(context.clone(), updates.clone());
        while runner.updates.has_changed().is_ok() {
            runner.run_latest().await;
        }
    })
    .await;
    if let Some(on_removed) = context.options.on_fleet_removed {
        on_removed(&namespace, &name);
    }
}

async fn restart_after_panics<F: Future<Output = ()>>(run: impl Fn() -> F) {
    while AssertUnwindSafe(run()).catch_unwind().await.is_err() {
        tracing::error!(target: "evenkeel::operator::runner", "the Fleet's runner has panicked, and is restarted");
        sleep(RETRY_DELAY).await;
    }
}

struct Runner {
    context: Arc<Context>,
    updates: watch::Receiver<Arc<Update>>,
    publisher: Publisher,
    history: History,
    workload: Workload,
    /// The latest generation of the spec, and why it was not applied, if it was not.
    generation: i64,
    error: Option<String>,
    /// Whether the latest spec was dropped for its size.
    is_refused: bool,
}

impl Runner {
    fn new(context: Arc<Context>, updates: watch::Receiver<Arc<Update>>) -> Self {
        let publisher = Publisher::new(context.clone(), &updates.borrow().fleet);
        let (key, events) = (updates.borrow().fleet.key(), publisher.events.clone());
        let stored = publisher.stored.workload.clone();
        Self {
            workload: Workload::new(context.clone(), key, events, stored),
            history: History::of(&publisher.stored),
            publisher,
            context,
            updates,
            generation: 0,
            error: None,
            is_refused: false,
        }
    }

    /// Runs a controller for the latest valid spec until it must stop or restart. If there has never
    /// been one, waits for the next edit, and leaves the pods as they are.
    async fn run_latest(&mut self) {
        let namespace = self.updates.borrow().fleet.key().0;
        let slot = self.context.starting.acquire(&namespace).await;
        if self.updates.has_changed().is_err() {
            return;
        }
        let update = self.updates.borrow_and_update().clone();
        self.publisher.observe(&update.fleet);
        let started = Box::pin(self.start(&update)).await;
        drop(update);
        let mut controller = match started {
            Ok(controller) => Box::new(controller),
            Err(error) => {
                drop(slot);
                self.error = Some(error);
                match self.publish(None).await && self.publisher.flush().await {
                    true => tokio::select! {
                        _ = self.updates.changed() => {}
                        () = self.workload.changed() => {}
                    },
                    false => sleep(RETRY_DELAY).await,
                }
                return sleep(STATUS_INTERVAL).await;
            }
        };
        let handle = controller.handle().clone();
        let _ = timeout(SLOT_TIMEOUT, wait_until_started(&handle)).await;
        drop(slot);
        let _ = timeout(START_TIMEOUT, wait_until_started(&handle)).await;
        Box::pin(self.supervise(&mut controller)).await;
        self.publisher.flush().await;
        if self.updates.has_changed().is_err() {
            controller.drains.finish().await;
        }
        let _ = handle.shutdown(Shutdown::Leave);
        if let Ok(Err(error)) = timeout(STOP_TIMEOUT, controller.fleet.finished()).await {
            tracing::error!(target: "evenkeel::operator::runner", "{error}");
            sleep(RETRY_DELAY).await;
        }
    }

    async fn start(&mut self, update: &Update) -> Result<Controller, String> {
        let (context, fleet) = (self.context.clone(), &update.fleet);
        self.generation = fleet.generation();
        if context.is_forbidden_namespace(&fleet.key().0) {
            return Err("a cluster-wide operator runs no Fleets in its own namespace".to_owned());
        }
        if self.history.accepted.is_empty() {
            self.history = History::of(&self.publisher.stored);
        }
        let spec = self.resolve(update, None).await?;
        Controller::start(&context, fleet, spec, &self.publisher).await
    }

    /// Returns the spec to run: the latest one if it is valid, and otherwise the last valid one with
    /// the latest `replicas`.
    async fn resolve(
        &mut self,
        update: &Update,
        controller: Option<&Controller>,
    ) -> Result<Spec, String> {
        let fleet = &update.fleet;
        self.is_refused = update.refusal.is_some();
        let result = self.accept(update, controller).await;
        let error = result.as_ref().err().cloned();
        if let Some(error) = error.as_ref().filter(|_| error != self.error) {
            tracing::warn!(target: "evenkeel::operator::runner", "invalid spec: {error}");
        }
        (self.generation, self.error) = (fleet.generation(), error);
        let mut spec = result.or_else(|error| self.history.last_valid(fleet).ok_or(error))?;
        // The annotations of `protectBusy` would only keep autoscalers from asking the webhook.
        spec.settings.file.config.shrinking.protect_busy &= self.context.webhook.is_none();
        Ok(spec.with_previous(self.history.previous_spec(fleet)))
    }

    async fn accept(
        &mut self,
        Update { fleet, refusal }: &Update,
        controller: Option<&Controller>,
    ) -> Result<Spec, String> {
        refusal.clone().map_or(Ok(()), Err)?;
        let raw = serde_json::from_str(fleet.spec.0.get());
        let raw = raw.map_err(|error| format!("spec: {error}"))?;
        let mut raw = (self.workload.resolve(raw, || self.history.template())).await?;
        if let Some(fields) = raw.as_object_mut().filter(|_| fleet.is_deleted()) {
            fields.insert("replicas".to_owned(), fleet.replicas().into());
        }
        let spec = Spec::parse(&fleet.metadata, &raw)?;
        let stored = &self.publisher.stored;
        let mut workers = match stored.replicas {
            0 => Workers::None,
            _ => Workers::Other,
        };
        let is_checked = stored.has_accepted(fleet.generation()) && !self.workload.is_used();
        if !self.history.has_template_of(&raw) && !is_checked {
            let (namespace, name) = fleet.key();
            let cluster = self.context.connection.cluster(&namespace, &name).direct();
            dry_run::check(&cluster, &spec).await?;
            if let Some(controller) = controller {
                workers = controller.current_workers().await.unwrap_or(workers);
            }
        }
        self.history.accept(&raw, workers);
        Ok(spec)
    }

    /// Serves a controller until its Fleet is gone, it has failed, or an edit needs a restart.
    async fn supervise(&mut self, controller: &mut Controller) {
        let handle = controller.handle().clone();
        let mut status = handle.status();
        let mut polls = interval_at(Instant::now() + POLL_INTERVAL, POLL_INTERVAL);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut startup_probes = interval(STARTUP_PROBE_INTERVAL);
        startup_probes.set_missed_tick_behavior(MissedTickBehavior::Delay);
        controller.poll(Round::All).await;
        let mut needs_poll = false;
        let (mut is_stale, mut next_write) = (true, Instant::now());
        loop {
            let is_writing = self.publisher.is_writing();
            tokio::select! {
                changed = self.updates.changed() => {
                    let update = self.updates.borrow_and_update().clone();
                    let is_foreign_status = self.publisher.observe(&update.fleet);
                    controller.set_labels(&update.fleet);
                    // A refused spec is admitted without an edit once there is room for it.
                    let is_edit = update.fleet.generation() != self.generation
                        || self.is_refused && update.refusal.is_none();
                    if changed.is_err() || is_edit && !self.apply(&update, controller).await {
                        return;
                    }
                    if is_edit {
                        polls.reset_immediately();
                    } else if !is_foreign_status {
                        continue;
                    }
                }
                () = self.workload.changed() => {
                    let update = self.updates.borrow().clone();
                    let is_deleted = self.updates.has_changed().is_err();
                    if is_deleted || !self.apply(&update, controller).await {
                        return;
                    }
                    polls.reset_immediately();
                }
                report = controller.fleet.next() => match report {
                    Some(Report::Event(event)) => needs_poll |= controller.on_event(&event),
                    Some(Report::Warning(warning)) => tracing::warn!(target: "evenkeel::operator::runner", "{warning}"),
                    None => return,
                },
                Ok(()) = status.changed(), if !is_stale => {}
                probed = controller.prober.next() => {
                    // The status says whether chosen workers still take tasks.
                    let is_chosen = probed.is_chosen();
                    controller.finish_probe(probed).await;
                    if !is_chosen {
                        continue;
                    }
                }
                _ = startup_probes.tick(), if controller.awaits_first_answers() => {
                    controller.probe_new_workers().await;
                    continue;
                }
                is_due = controller.drains.changed() => needs_poll |= is_due,
                () = sleep_until(controller.next_extra_poll), if needs_poll => {
                    needs_poll = false;
                    controller.poll(Round::Chosen).await;
                }
                is_written = self.publisher.flush(), if is_writing => {
                    let delay = if is_written { STATUS_INTERVAL } else { RETRY_DELAY };
                    (is_stale, next_write) = (is_stale || !is_written, Instant::now() + delay);
                    continue;
                }
                // This also refreshes the parts of the status that change without notification: the
                // number of busy workers, and the cluster's explanations.
                _ = polls.tick() => controller.poll(Round::All).await,
                () = sleep_until(next_write), if is_stale && !is_writing => {
                    status.mark_unchanged();
                    is_stale = !self.publish(Some(controller)).await;
                    let delay = if is_stale { RETRY_DELAY } else { STATUS_INTERVAL };
                    next_write = Instant::now() + delay;
                    continue;
                }
            }
            is_stale = true;
        }
    }

    /// Applies an edit, or records why it is invalid. Returns `false` if the controller must restart.
    async fn apply(&mut self, update: &Update, controller: &mut Controller) -> bool {
        let Ok(spec) = self.resolve(update, Some(controller)).await else {
            return true;
        };
        if controller.must_restart_for(&spec) {
            return false;
        }
        if let Err(error) = controller.reconfigure(spec) {
            tracing::warn!(target: "evenkeel::operator::runner", "invalid spec: {error}");
            self.error = Some(error);
        }
        true
    }

    /// Starts to update the status. Returns `false` if that must be retried.
    async fn publish(&mut self, controller: Option<&mut Controller>) -> bool {
        let (mut observation, mut capacity) = (None, None);
        if let Some(controller) = controller {
            let is_deleted = self.updates.borrow().fleet.is_deleted();
            let observation = observation.insert(controller.observe(is_deleted).await);
            // A deleted Fleet takes over no more pods of its Deployment.
            capacity = workload::capacity(observation, controller.waits_for_reports())
                .filter(|_| !self.updates.borrow().fleet.is_deleted());
            let fleet = &observation.fleet;
            let group = fleet.groups.get(GROUP).filter(|_| is_synced(fleet));
            let is_rolled_out =
                group.is_some_and(|it| it.outdated == 0 && (it.ready > 0 || it.desired == 0));
            if is_rolled_out && !std::mem::take(&mut self.history.previous).is_empty() {
                controller.forget_previous_template();
            }
        }
        let spec = (self.generation, self.error.as_deref());
        let stored = self.publisher.stored.workload.as_ref();
        let conditions = self.workload.advance(capacity, stored);
        let workload = (self.workload.status.clone(), conditions);
        (self.publisher).publish(spec, &self.history, workload, observation)
    }
}

/// Waits until the controller has listed its pods, or one of its requests has failed.
async fn wait_until_started(handle: &Handle) {
    let mut status = handle.status();
    loop {
        let fleet = handle.fleet_status().await;
        if is_synced(&fleet) || !fleet.failing_operations.is_empty() {
            return;
        }
        // A failed request does not change the status.
        if let Ok(Err(_)) = timeout(Duration::from_millis(100), status.changed()).await {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

    #[tokio::test(start_paused = true)]
    async fn runner_that_panics_is_restarted() {
        let runs = AtomicU32::new(0);
        restart_after_panics(|| async { assert!(runs.fetch_add(1, Relaxed) >= 2) }).await;
        assert_eq!(runs.into_inner(), 3);
    }
}
