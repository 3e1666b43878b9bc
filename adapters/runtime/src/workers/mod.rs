//! Runs an engine's tasks on its executors' connections, and makes the reports that a fleet needs.

mod error;
mod monitor;
mod queue;
mod state;

pub use error::{Attempt, TaskError, TaskErrorKind};

use self::{
    monitor::{Activity, Shared},
    queue::Ticket,
    state::{Interruption, PendingCause, State},
};
use crate::{
    Running,
    autoscale::{Autoscaler, Load},
};
use evenkeel_core::{ExecutorId, Group};
use evenkeel_port::util::lock;
use std::{
    error::Error,
    fmt,
    future::poll_fn,
    pin::pin,
    sync::{Arc, Mutex},
    task::Poll,
    time::Duration,
};
use tokio::{
    sync::{Notify, mpsc},
    time::{Instant, sleep},
};

const DEFAULT_MAX_ATTEMPTS: usize = 5;
/// How long a task waits for the cluster to report why its executor has failed.
const CAUSE_TIMEOUT: Duration = Duration::from_secs(10);
const CAUSE_POLL_INTERVAL: Duration = Duration::from_millis(100);

type BoxError = Box<dyn Error + Send + Sync>;

/// Clones share the connections and the waiting tasks.
pub struct Workers<C> {
    shared: Arc<Shared<C>>,
    group: Option<Group>,
    max_attempts: usize,
}

impl<C: Send + 'static> Workers<C> {
    /// Starts a background task that follows the fleet's events until the fleet ends. `fleet.events`
    /// still delivers every event.
    ///
    /// Keep `fleet` for as long as you run tasks, because a `Workers` does not keep it running.
    ///
    /// # Panics
    /// Panics outside a tokio runtime.
    pub fn new(fleet: &mut Running) -> Self {
        let (forward, forwarded) = mpsc::unbounded_channel();
        let events = std::mem::replace(&mut fleet.events.receiver, forwarded);
        let mut handle = fleet.handle.clone();
        handle._alive = None;
        let shared = Arc::new(Shared {
            state: Mutex::new(State::new(handle.clone())),
            connected: Notify::new(),
            activity: Activity::default(),
        });
        tokio::spawn(monitor::run(shared.clone(), handle, events, forward));
        Self {
            shared,
            group: None,
            max_attempts: DEFAULT_MAX_ATTEMPTS,
        }
    }
}

impl<C> Workers<C> {
    /// Adds the connection of an executor that runs one task at a time. This is
    /// [`add_slot`](Self::add_slot) with the slot 0.
    pub fn add(&self, executor: ExecutorId, connection: C) {
        self.add_slot(executor, 0, connection);
    }

    /// Adds one of an executor's connections. Each slot runs one task at a time, and the executor
    /// chooses the slots' numbers.
    ///
    /// If the slot already has a connection, the executor has reconnected. The old connection is
    /// dropped, and its task runs again. The connection of an executor that is unknown or is being
    /// deleted is dropped too.
    pub fn add_slot(&self, executor: ExecutorId, slot: u16, connection: C) {
        lock(&self.shared.state).add_slot(executor, slot, connection);
        self.shared.connected.notify_one();
    }

    /// Adds a client that carries up to `slots` tasks at a time (at least 1), such as a gRPC client.
    /// It replaces all of the executor's connections.
    ///
    /// Each slot gets a clone. A canceled task drops only that clone, so the client must stay usable
    /// if a request is dropped midway.
    pub fn add_shared(&self, executor: ExecutorId, slots: u16, client: C)
    where
        C: Clone,
    {
        lock(&self.shared.state).add_shared(executor, slots.max(1), client);
        self.shared.connected.notify_one();
    }

    /// Returns a clone whose tasks run only on this group's executors. By default, a task runs in
    /// any group.
    #[must_use]
    pub fn group(&self, group: impl Into<Group>) -> Self {
        Self {
            group: Some(group.into()),
            ..self.clone()
        }
    }

    /// Returns a clone that tries each task at most this many times (at least 1). The default is 5.
    #[must_use]
    pub fn max_attempts(&self, attempts: usize) -> Self {
        Self {
            max_attempts: attempts,
            ..self.clone()
        }
    }

    /// Waits for a free slot, and calls `task` with its connection. Tasks get slots in the order in
    /// which their futures were first polled.
    ///
    /// If `task` returns an error, its connection has failed. If it does so, or its executor is lost,
    /// a clone of `task` runs in another slot. **A task may therefore run more than once, even at the
    /// same time.** To return an error of the task itself, which is not retried, return `Ok(Err(…))`.
    ///
    /// The first retry is immediate. Each further one, and the final error, waits up to 10 seconds for
    /// the cluster to report why the executor has failed.
    ///
    /// # Cancellation
    /// Dropping the future cancels the task. If it has started, its connection is dropped, because a
    /// message may be incomplete. The executor is replaced unless it reconnects within 5 seconds.
    ///
    /// # Errors
    /// Fails if every attempt has failed, if the fleet shuts down, or if the group does not exist or
    /// has no executors and [cannot get any](TaskErrorKind::Blocked). The task keeps waiting while the
    /// target is 0, a quota is full, or nodes are lacking.
    pub fn run<F, R, E>(
        &self,
        task: F,
    ) -> impl Future<Output = Result<R, TaskError>> + use<C, F, R, E>
    where
        // With `AsyncFnMut`, the compiler cannot prove that a closure which borrows is `Send`.
        F: AsyncFnOnce(&mut C) -> Result<R, E> + Clone,
        E: Into<Box<dyn Error + Send + Sync>>,
    {
        self.clone().run_attempts(task)
    }

    async fn run_attempts<F, R, E>(self, task: F) -> Result<R, TaskError>
    where
        F: AsyncFnOnce(&mut C) -> Result<R, E> + Clone,
        E: Into<BoxError>,
    {
        let state = &self.shared.state;
        let ticket = lock(state).next_ticket();
        let _cancel = CancelOnDrop {
            shared: &self.shared,
            ticket,
        };
        let mut failures: Vec<(Attempt, PendingCause)> = Vec::new();
        let kind = loop {
            lock(state).enqueue(ticket, self.group.clone());
            self.shared.activity.report();
            let (executor, mut connection) =
                match poll_fn(|cx| lock(state).poll_start(ticket, cx)).await {
                    Ok(assigned) => assigned,
                    Err(kind) => break kind,
                };
            let started = Instant::now();
            let outcome = {
                let mut running = pin!(task.clone()(&mut connection));
                poll_fn(|cx| match running.as_mut().poll(cx) {
                    Poll::Ready(result) => Poll::Ready(Ok(result.map_err(Into::<BoxError>::into))),
                    Poll::Pending => lock(state).poll_interruption(ticket, cx).map(Err),
                })
                .await
            };
            let (error, cause) = match outcome {
                Ok(Ok(result)) => {
                    lock(state).complete(ticket, connection, started.elapsed());
                    return Ok(result);
                }
                Ok(Err(error)) => (Some(error), None),
                Err(Interruption::Lost(cause)) => (None, Some(cause)),
                Err(Interruption::Reconnected) => (Some("it has reconnected".into()), None),
                Err(Interruption::Ended) => break TaskErrorKind::Ended,
            };
            let reason = error.as_ref().map(ToString::to_string).unwrap_or_default();
            let pending = lock(state).fail(ticket, &reason);
            self.shared.activity.report();
            drop(connection);
            let attempt = Attempt {
                executor,
                error,
                cause,
            };
            failures.push((attempt, pending.clone()));
            // Executors often fail together. Without this wait, one task could spend all its attempts
            // on dead connections before the cluster reports any loss.
            let is_last = failures.len() >= self.max_attempts;
            if is_last || failures.len() > 1 {
                wait_for(&pending).await;
            }
            if is_last {
                break TaskErrorKind::AttemptsExhausted;
            }
        };
        let attempts = failures.into_iter().map(|(attempt, pending)| Attempt {
            cause: attempt.cause.or_else(|| pending.get().cloned().flatten()),
            ..attempt
        });
        let attempts = attempts.collect();
        Err(TaskError { kind, attempts })
    }

    /// Lets `autoscaler` set the target of `group` from its [load](Self::load), until the fleet ends:
    /// four times per second, and down to every 2 seconds while nothing changes. This
    /// replaces the group's previous autoscaler.
    pub fn autoscale(&self, group: impl Into<Group>, autoscaler: Autoscaler) {
        lock(&self.shared.state)
            .queues
            .set_autoscaler(group.into(), autoscaler);
        self.shared.activity.report();
    }

    /// Returns the tasks that run or wait. After [`group`](Self::group), it counts those that run in
    /// that group, or wait and could run there. The durations are those since the load was last zero.
    #[must_use]
    pub fn load(&self) -> Load {
        lock(&self.shared.state).queues.load(self.group.as_ref())
    }
}

async fn wait_for(pending: &PendingCause) {
    let deadline = Instant::now() + CAUSE_TIMEOUT;
    while pending.get().is_none() && Instant::now() < deadline {
        sleep(CAUSE_POLL_INTERVAL).await;
    }
}

/// Removes a task from the state when its future ends or is dropped.
struct CancelOnDrop<'a, C> {
    shared: &'a Shared<C>,
    ticket: Ticket,
}

impl<C> Drop for CancelOnDrop<'_, C> {
    fn drop(&mut self) {
        lock(&self.shared.state).cancel(self.ticket);
        self.shared.activity.report();
    }
}

impl<C> Clone for Workers<C> {
    fn clone(&self) -> Self {
        Self {
            shared: self.shared.clone(),
            group: self.group.clone(),
            max_attempts: self.max_attempts,
        }
    }
}

impl<C> fmt::Debug for Workers<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Workers")
            .field("group", &self.group)
            .field("max_attempts", &self.max_attempts)
            .finish_non_exhaustive()
    }
}
