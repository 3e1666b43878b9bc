//! An engine that exports a table, and whose driver and workers communicate over channels.
//!
//! Each attempt writes one partition to a file of its own, and the driver commits one attempt per
//! partition. The driver saves a checkpoint before it starts a task, so that its successor can
//! adopt the running tasks.

use evenkeel::{
    Closed, Cluster, Config, Event, ExecutorId, FailurePolicy, Fleet, Handle, Notice, PodTemplate,
    Shutdown,
};
use evenkeel_testing::{Pod, Simulation, shared};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    error::Error,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel},
    task::JoinSet,
    time::{Instant, MissedTickBehavior, interval, sleep},
};

const WORKERS: u64 = 4;
/// The number of tasks that may read the table at the same time.
const SLOTS: usize = 4;
const PARTITIONS: u64 = 32;
const ROWS_PER_PARTITION: u64 = 4;
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(2);
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(10);
const TASK_TIMEOUT: Duration = Duration::from_secs(30);
const STORAGE_LATENCY: Duration = Duration::from_millis(100);

/// A defect of the kind that a public report describes for another engine.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Bug {
    /// celery/celery#3541: The task of a worker that was killed does not return to the queue.
    DropsTaskOfLostWorker,
    /// apache/airflow#35675: A task that ends without a result keeps its slot in the pool.
    LeaksSlot,
    /// dask/distributed#6354: A handler assumes that the sender of a message is still registered,
    /// although a removed worker's connection can deliver more messages.
    ExpectsRemovedWorker,
    /// flux-framework/flux-core#4300: The id counter starts from zero after a restart, so new ids
    /// collide with those of stored data.
    ReusesAttemptIds,
    /// ocurrent/ocluster#110: A stuck worker keeps its task for as long as its connection is alive.
    NoTaskTimeout,
    /// ray-project/ray#9379: A restarted driver does not monitor the workers that it has restored,
    /// so it misses those that died while it was down.
    NoTimeoutAfterRestart,
    /// FLINK-40469: A checkpoint that is taken during recovery omits the work that has not been
    /// reassigned yet.
    CheckpointOmitsRestoredTasks,
    /// SPARK-39195: The output includes the file of an attempt that failed after writing it, in
    /// addition to the file of the retry.
    PublishesAbandonedFiles,
    /// SPARK-1602 (apache/spark#521): An interrupted task stores its partial output as if it were
    /// complete.
    StoresPartialOutput,
    /// celery/celery#987: A worker that reconnects does not subscribe to its queue again.
    DoesNotResubscribe,
}

pub const BUGS: &[Bug] = &[
    Bug::DropsTaskOfLostWorker,
    Bug::LeaksSlot,
    Bug::ExpectsRemovedWorker,
    Bug::ReusesAttemptIds,
    Bug::NoTaskTimeout,
    Bug::NoTimeoutAfterRestart,
    Bug::CheckpointOmitsRestoredTasks,
    Bug::PublishesAbandonedFiles,
    Bug::StoresPartialOutput,
    Bug::DoesNotResubscribe,
];

pub fn simulation(bug: Option<Bug>) -> Simulation {
    Simulation::new()
        .driver(move |cluster| driver(cluster, bug))
        .worker(move |pod| worker(Arc::new(pod), bug))
}

/// The state that outlives every process.
#[derive(Default)]
struct Services {
    /// Stands for the driver's port.
    listener: Mutex<Option<UnboundedSender<Connection>>>,
    checkpoint: Mutex<Option<Checkpoint>>,
    /// The rows that each attempt has written.
    files: Mutex<BTreeMap<u64, Vec<u64>>>,
}

#[derive(Clone, Default, PartialEq)]
struct Checkpoint {
    queue: VecDeque<u64>,
    running: BTreeMap<ExecutorId, Task>,
    /// The successful attempt of each finished partition.
    committed: BTreeMap<u64, u64>,
    last_attempt: u64,
}

#[derive(Clone, Copy, PartialEq)]
struct Task {
    partition: u64,
    attempt: u64,
}

struct Connection {
    id: ExecutorId,
    /// The last task that the worker has received.
    task: Option<Task>,
    commands: UnboundedSender<Command>,
    reports: UnboundedReceiver<Report>,
}

enum Command {
    Run(Task),
    Pong,
}

enum Report {
    Subscribe,
    Ping,
    Finished(Task),
}

async fn worker(pod: Arc<Pod>, bug: Option<Bug>) {
    let services = shared::<Services>();
    let (mut running, mut task, mut finished) = (JoinSet::new(), None, None);
    let mut heartbeat = interval(HEARTBEAT_INTERVAL);
    heartbeat.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut is_reconnect = false;
    while !pod.is_terminating() {
        let (commands, mut inbox) = unbounded_channel();
        let (outbox, reports) = unbounded_channel();
        let connection = Connection {
            id: pod.id(),
            task,
            commands,
            reports,
        };
        let listener = services.listener.lock().unwrap().clone();
        drop(listener.map(|listener| listener.send(connection)));
        // A closed connection is detected on the receiving side.
        let send = |report| drop(outbox.send(report));
        if let Some(task) = finished {
            send(Report::Finished(task));
        }
        if !(is_reconnect && bug == Some(Bug::DoesNotResubscribe)) {
            send(Report::Subscribe);
        }
        let mut last_seen = Instant::now();
        while last_seen.elapsed() < HEARTBEAT_TIMEOUT {
            tokio::select! {
                biased;
                Some(result) = running.join_next() => {
                    finished = result.expect("an export does not panic");
                    if let Some(task) = finished {
                        send(Report::Finished(task));
                    }
                }
                _ = heartbeat.tick() => send(Report::Ping),
                command = inbox.recv() => match command {
                    Some(Command::Run(next)) => {
                        // Dropping the set cancels a task that the driver has abandoned.
                        (running, task, finished) = (JoinSet::new(), Some(next), None);
                        running.spawn(export(pod.clone(), services.clone(), next, bug));
                    }
                    Some(Command::Pong) => last_seen = Instant::now(),
                    None => break,
                },
            }
            if pod.is_terminating() && running.is_empty() {
                return;
            }
        }
        is_reconnect = true;
        sleep(Duration::from_secs(1)).await;
    }
}

/// Writes a partition's rows to the attempt's file. Returns `None` if SIGTERM interrupts the task.
async fn export(
    pod: Arc<Pod>,
    services: Arc<Services>,
    task: Task,
    bug: Option<Bug>,
) -> Option<Task> {
    let mut rows = Vec::new();
    for offset in 0..ROWS_PER_PARTITION {
        if pod.is_terminating() {
            if bug == Some(Bug::StoresPartialOutput) {
                break;
            }
            return None;
        }
        sleep(Duration::from_millis(700 + 100 * (task.partition % 7))).await;
        rows.push(task.partition * ROWS_PER_PARTITION + offset);
    }
    services.files.lock().unwrap().insert(task.attempt, rows);
    sleep(STORAGE_LATENCY).await;
    Some(task)
}

async fn driver(cluster: Arc<dyn Cluster>, bug: Option<Bug>) -> Result<(), Box<dyn Error>> {
    let services = shared::<Services>();
    let (listener, mut connections) = unbounded_channel();
    *services.listener.lock().unwrap() = Some(listener);
    let mut config = Config::default();
    config.failing.on_max_failures = FailurePolicy::BackOff;
    let mut fleet = Fleet::builder(cluster.fleet())
        .config(config)
        .group("workers", WORKERS, PodTemplate::from_image("worker:1")?)
        .start(cluster)?;

    let stored = services.checkpoint.lock().unwrap().clone();
    let mut saved = stored.unwrap_or_else(|| Checkpoint {
        queue: (0..PARTITIONS).collect(),
        ..Checkpoint::default()
    });
    let mut scheduler = Scheduler::restore(saved.clone(), fleet.handle.clone(), bug);
    let (forward, mut inbox) = unbounded_channel();
    let mut timer = interval(Duration::from_secs(1));
    timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while !scheduler.is_finished() {
        tokio::select! {
            biased;
            event = fleet.events.recv() => scheduler.on_event(event.ok_or("the fleet has ended")?),
            Some(Connection { id, task, commands, mut reports }) = connections.recv() => {
                let (session, forward) = (scheduler.on_connect(id, task, commands)?, forward.clone());
                tokio::spawn(async move {
                    while let Some(report) = reports.recv().await {
                        drop(forward.send((id, session, Some(report))));
                    }
                    drop(forward.send((id, session, None)));
                });
            }
            Some((id, session, report)) = inbox.recv() => scheduler.on_report(id, session, report)?,
            _ = timer.tick() => scheduler.expire()?,
        }
        scheduler.confirm_drains()?;
        let assigned = scheduler.assign()?;
        let checkpoint = scheduler.checkpoint();
        if checkpoint != saved {
            sleep(STORAGE_LATENCY).await;
            *services.checkpoint.lock().unwrap() = Some(checkpoint.clone());
            saved = checkpoint;
        }
        for (id, task) in assigned {
            drop(scheduler.workers[&id].commands.send(Command::Run(task)));
        }
    }

    let mut files = services.files.lock().unwrap().clone();
    if bug != Some(Bug::PublishesAbandonedFiles) {
        files.retain(|attempt, _| saved.committed.values().any(|other| other == attempt));
    }
    let mut rows = Vec::from_iter(files.into_values().flatten());
    rows.sort_unstable();
    let expected = Vec::from_iter(0..PARTITIONS * ROWS_PER_PARTITION);
    assert_eq!(rows, expected, "every row must be exported once");
    assert_eq!(scheduler.used_slots, 0, "every slot must be released");
    fleet.handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}

struct Worker {
    /// Distinguishes this connection from the worker's earlier ones.
    session: u64,
    commands: UnboundedSender<Command>,
    is_subscribed: bool,
    last_seen: Instant,
    task: Option<Task>,
    assigned_at: Instant,
}

struct Scheduler {
    handle: Handle,
    bug: Option<Bug>,
    queue: VecDeque<u64>,
    committed: BTreeMap<u64, u64>,
    last_attempt: u64,
    last_session: u64,
    used_slots: usize,
    workers: BTreeMap<ExecutorId, Worker>,
    /// The previous driver's tasks whose workers have not reconnected yet.
    restored: BTreeMap<ExecutorId, Task>,
    restored_at: Instant,
    /// The workers that must get no more tasks.
    retired: BTreeSet<ExecutorId>,
    /// The workers whose drain has not been confirmed yet.
    draining: BTreeSet<ExecutorId>,
}

impl Scheduler {
    fn restore(mut checkpoint: Checkpoint, handle: Handle, bug: Option<Bug>) -> Self {
        if bug == Some(Bug::ReusesAttemptIds) {
            checkpoint.last_attempt = 0;
        }
        Self {
            handle,
            bug,
            queue: checkpoint.queue,
            committed: checkpoint.committed,
            last_attempt: checkpoint.last_attempt,
            last_session: 0,
            used_slots: checkpoint.running.len(),
            workers: BTreeMap::new(),
            restored: checkpoint.running,
            restored_at: Instant::now(),
            retired: BTreeSet::new(),
            draining: BTreeSet::new(),
        }
    }

    fn checkpoint(&self) -> Checkpoint {
        let mut running = BTreeMap::from_iter(self.running());
        if self.bug != Some(Bug::CheckpointOmitsRestoredTasks) {
            running.extend(&self.restored);
        }
        Checkpoint {
            queue: self.queue.clone(),
            running,
            committed: self.committed.clone(),
            last_attempt: self.last_attempt,
        }
    }

    fn running(&self) -> impl Iterator<Item = (ExecutorId, Task)> {
        let workers = self.workers.iter();
        workers.filter_map(|(id, worker)| Some((*id, worker.task?)))
    }

    fn is_finished(&self) -> bool {
        self.queue.is_empty() && self.restored.is_empty() && self.running().next().is_none()
    }

    fn on_event(&mut self, event: Event) {
        match event {
            Event::Notice(Notice::Drain { executor, .. } | Notice::Refuse { executor }) => {
                self.retired.insert(executor);
                self.draining.insert(executor);
            }
            Event::Notice(Notice::Lost { executor, .. }) => {
                self.retired.insert(executor);
                self.remove(executor);
            }
            _ => {}
        }
    }

    /// Registers a worker, which keeps its task if it has received it. Returns the new session.
    fn on_connect(
        &mut self,
        id: ExecutorId,
        received: Option<Task>,
        commands: UnboundedSender<Command>,
    ) -> Result<u64, Closed> {
        let mut task = self.detach(id);
        if let Some(task) = task.take_if(|task| received != Some(*task)) {
            self.queue.push_back(task.partition);
            self.used_slots -= 1;
        }
        self.last_session += 1;
        let worker = Worker {
            session: self.last_session,
            commands,
            is_subscribed: false,
            last_seen: Instant::now(),
            task,
            assigned_at: Instant::now(),
        };
        self.workers.insert(id, worker);
        self.handle.registered(id)?;
        match task {
            Some(_) => self.handle.busy(id)?,
            None => self.handle.idle(id, 0)?,
        }
        Ok(self.last_session)
    }

    /// Handles a worker's report, or the end of its connection if `report` is `None`.
    fn on_report(
        &mut self,
        id: ExecutorId,
        session: u64,
        report: Option<Report>,
    ) -> Result<(), Closed> {
        let worker = self.workers.get_mut(&id);
        let worker = match (self.bug, &report) {
            (Some(Bug::ExpectsRemovedWorker), Some(_)) => Some(worker.expect("unknown worker")),
            _ => worker,
        };
        let Some(worker) = worker.filter(|worker| worker.session == session) else {
            return Ok(());
        };
        worker.last_seen = Instant::now();
        match report {
            Some(Report::Subscribe) => worker.is_subscribed = true,
            Some(Report::Ping) => drop(worker.commands.send(Command::Pong)),
            Some(Report::Finished(task)) if worker.task == Some(task) => {
                worker.task = None;
                self.used_slots -= 1;
                let previous = self.committed.insert(task.partition, task.attempt);
                assert_eq!(previous, None, "a partition must be committed once");
                self.handle.idle(id, 0)?;
            }
            Some(Report::Finished(_)) => {}
            None => {
                self.remove(id);
                self.handle.failed(id, "the connection closed")?;
            }
        }
        Ok(())
    }

    /// Removes the workers that are silent or stuck.
    fn expire(&mut self) -> Result<(), Closed> {
        let (mut silent, mut stuck) = (Vec::new(), Vec::new());
        for (&id, worker) in &self.workers {
            let is_overdue = worker.task.is_some() && worker.assigned_at.elapsed() > TASK_TIMEOUT;
            if worker.last_seen.elapsed() > HEARTBEAT_TIMEOUT {
                silent.push(id);
            } else if is_overdue && self.bug != Some(Bug::NoTaskTimeout) {
                stuck.push(id);
            }
        }
        if self.restored_at.elapsed() > 2 * HEARTBEAT_TIMEOUT
            && self.bug != Some(Bug::NoTimeoutAfterRestart)
        {
            silent.extend(self.restored.keys());
        }
        for id in silent {
            self.remove(id);
            self.handle.failed(id, "no heartbeat")?;
        }
        for id in stuck {
            self.remove(id);
            self.handle
                .failed_within(id, "the task timed out", Duration::ZERO)?;
        }
        Ok(())
    }

    /// Forgets a worker, closes its connection and returns its task.
    fn detach(&mut self, id: ExecutorId) -> Option<Task> {
        let task = self.workers.remove(&id).and_then(|worker| worker.task);
        task.or(self.restored.remove(&id))
    }

    /// Forgets a worker and requeues its task.
    fn remove(&mut self, id: ExecutorId) {
        let Some(task) = self.detach(id) else { return };
        if self.bug != Some(Bug::DropsTaskOfLostWorker) {
            self.queue.push_back(task.partition);
        }
        if self.bug != Some(Bug::LeaksSlot) {
            self.used_slots -= 1;
        }
    }

    fn confirm_drains(&mut self) -> Result<(), Closed> {
        for id in self.draining.clone() {
            if !self.restored.contains_key(&id) && self.running().all(|(busy, _)| busy != id) {
                self.draining.remove(&id);
                self.handle.drained(id)?;
            }
        }
        Ok(())
    }

    /// Assigns queued partitions to idle workers. The caller sends the tasks after a checkpoint.
    fn assign(&mut self) -> Result<Vec<(ExecutorId, Task)>, Closed> {
        let mut assigned = Vec::new();
        for (&id, worker) in &mut self.workers {
            if worker.is_subscribed
                && worker.task.is_none()
                && !self.retired.contains(&id)
                && self.used_slots < SLOTS
                && let Some(partition) = self.queue.pop_front()
            {
                self.last_attempt += 1;
                self.used_slots += 1;
                let attempt = self.last_attempt;
                let task = Task { partition, attempt };
                (worker.task, worker.assigned_at) = (Some(task), Instant::now());
                self.handle.busy(id)?;
                assigned.push((id, task));
            }
        }
        Ok(assigned)
    }
}
