//! Runs one Fleet: starts its controller, applies edits, and publishes its status.

use super::{
    Context,
    budget::Update,
    drains::disruption_budget,
    dry_run, finalizer,
    history::History,
    publisher::Publisher,
    record,
    running::RunningFleet,
    settings::{GROUP, Spec},
    status::is_synced,
    workload::{self, Workload},
};
use evenkeel_core::{
    input::Shutdown,
    operator::{Existence, Workers},
};
use evenkeel_driver::reported::Report;
use evenkeel_runtime::Handle;
use futures::FutureExt;
use std::{panic::AssertUnwindSafe, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, sleep, sleep_until, timeout},
};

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

/// Runs a Fleet until it is deleted and its workers are gone, or the sender of `updates` is dropped.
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
        while runner.updates.has_changed().is_ok() && !runner.is_finished {
            runner.run_latest().await;
        }
        while runner.is_finished && runner.updates.has_changed().is_ok() && !runner.clean_up().await
        {
            sleep(RETRY_DELAY).await;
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
    /// Whether the Fleet is deleted, and has no workers that this operator can drain.
    is_finished: bool,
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
            is_finished: false,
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
        self.is_finished = started.is_err() && update.fleet.is_deleted();
        drop(update);
        let mut controller = match started {
            Ok(controller) => Box::new(controller),
            Err(_) if self.is_finished => return,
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
        controller.machine.stop();
        let _ = handle.shutdown(Shutdown::Leave);
        if let Ok(Err(error)) = timeout(STOP_TIMEOUT, controller.fleet.finished()).await {
            tracing::error!(target: "evenkeel::operator::runner", "{error}");
            sleep(RETRY_DELAY).await;
        }
    }

    /// Removes the objects of a deleted Fleet. Returns `false` if that must be retried.
    async fn clean_up(&self) -> bool {
        let (context, update) = (&self.context, self.updates.borrow().clone());
        let (fleet, key) = (&update.fleet, update.fleet.key());
        if context.is_forbidden_namespace(&key.0) {
            return true;
        }
        if !context.term.is_active() {
            return false;
        }
        let objects = context.lanes.budgets.turn(&key.0).await;
        let results = [
            disruption_budget::delete(&objects, &key).await,
            record::delete(context, &key, fleet.existence() == Existence::Orphaned).await,
            match fleet.has_finalizer() {
                true => finalizer::remove(&objects, &key).await,
                false => Ok(()),
            },
        ];
        let mut errors = results.into_iter().filter_map(Result::err);
        let error = errors.find(|it| !it.is_refusal() && !matches!(it.code, Some(404 | 409)));
        if let Some(error) = &error {
            tracing::warn!(target: "evenkeel::operator::runner", "cannot remove the objects of the deleted Fleet: {error}");
        }
        error.is_none()
    }

    async fn start(&mut self, update: &Update) -> Result<RunningFleet, String> {
        let (context, fleet) = (self.context.clone(), &update.fleet);
        self.generation = fleet.generation();
        if context.is_forbidden_namespace(&fleet.key().0) {
            return Err("a cluster-wide operator runs no Fleets in its own namespace".to_owned());
        }
        if self.history.accepted.is_empty() {
            self.history = History::of(&self.publisher.stored);
        }
        let spec = self.resolve(update, None).await?;
        RunningFleet::start(&context, fleet, spec, &self.publisher).await
    }

    /// Returns the spec to run: the latest one if it is valid, and otherwise the last valid one with
    /// the latest `replicas`.
    async fn resolve(
        &mut self,
        update: &Update,
        controller: Option<&RunningFleet>,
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
        controller: Option<&RunningFleet>,
    ) -> Result<Spec, String> {
        if fleet.is_deleted() {
            return (self.history.last_valid(fleet))
                .ok_or_else(|| "the Fleet is deleted".to_owned());
        }
        refusal.clone().map_or(Ok(()), Err)?;
        let raw = serde_json::from_str(fleet.spec.0.get());
        let raw = raw.map_err(|error| format!("spec: {error}"))?;
        let raw = (self.workload.resolve(raw, || self.history.template())).await?;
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
    async fn supervise(&mut self, controller: &mut RunningFleet) {
        let handle = controller.handle().clone();
        let mut status = handle.status();
        let machine = controller.machine.clone();
        let (mut is_stale, mut next_write) = (true, Instant::now());
        let mut is_deleted = false;
        loop {
            let is_writing = self.publisher.is_writing();
            tokio::select! {
                changed = self.updates.changed() => {
                    let update = self.updates.borrow_and_update().clone();
                    let is_foreign_status = self.publisher.observe(&update.fleet);
                    // A refused spec is admitted without an edit once there is room for it.
                    let is_edit = update.fleet.generation() != self.generation
                        || self.is_refused && update.refusal.is_none()
                        || std::mem::replace(&mut is_deleted, update.fleet.is_deleted()) != is_deleted;
                    if changed.is_err() || is_edit && !self.apply(&update, controller).await {
                        return;
                    }
                    controller.on_fleet(&update.fleet);
                    if !is_edit && !is_foreign_status {
                        continue;
                    }
                }
                () = self.workload.changed(), if !is_deleted => {
                    let update = self.updates.borrow().clone();
                    if self.updates.has_changed().is_err() || !self.apply(&update, controller).await {
                        return;
                    }
                }
                report = controller.fleet.next() => match report {
                    Some(Report::Event(event)) => controller.on_event(&event),
                    Some(Report::Warning(warning)) => tracing::warn!(target: "evenkeel::operator::runner", "{warning}"),
                    None => return,
                },
                Ok(()) = status.changed(), if !is_stale => {}
                // This also refreshes the parts of the status that change without notification: the
                // number of busy workers, and the cluster's explanations.
                () = machine.has_changed.notified() => {
                    self.is_finished = machine.read(|state| state.is_finished);
                    if self.is_finished {
                        return;
                    }
                }
                is_written = self.publisher.flush(), if is_writing => {
                    let delay = if is_written { STATUS_INTERVAL } else { RETRY_DELAY };
                    (is_stale, next_write) = (is_stale || !is_written, Instant::now() + delay);
                    continue;
                }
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
    async fn apply(&mut self, update: &Update, controller: &mut RunningFleet) -> bool {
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
    async fn publish(&mut self, controller: Option<&mut RunningFleet>) -> bool {
        let (mut observation, mut capacity) = (None, None);
        if let Some(controller) = controller {
            let Some(observed) = controller.observe().await else {
                return true;
            };
            // A deleted Fleet has no status, and takes over no more pods of its Deployment.
            if self.updates.borrow().fleet.is_deleted() {
                return true;
            }
            let observation = observation.insert(observed);
            capacity = workload::capacity(observation, controller.waits_for_reports());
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
