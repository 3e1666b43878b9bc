//! Runs an engine's tasks on its executors' connections, and makes the reports that a fleet needs.
//! The core's [`Scheduler`](evenkeel_core::tasks::Scheduler) decides where and when each task runs.

mod blocked;
mod connection;
mod error;
mod held;
mod monitor;
mod run;
mod scaling;
mod state;

pub use self::{
    error::{Attempt, RequestError, TaskError, TaskErrorKind},
    held::{DataId, Held},
};

use self::{connection::Connection, held::Data, run::Run, state::Shared};
use crate::{
    Running,
    autoscale::{Autoscaler, Load},
};
use evenkeel_core::{
    ExecutorId, Group,
    tasks::{Placement, Slot, TaskSpec},
};
use std::{collections::BTreeSet, error::Error, fmt, sync::Arc};
use tokio::sync::mpsc;

const DEFAULT_MAX_ATTEMPTS: usize = 5;

/// Clones share the connections and the waiting tasks.
pub struct Workers<C> {
    shared: Arc<Shared<C>>,
    spec: TaskSpec,
    /// The data that each task needs.
    needs: Arc<[Data]>,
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
        let (release, releases) = mpsc::unbounded_channel();
        let shared = Arc::new(Shared::new(handle, release));
        tokio::spawn(monitor::run(shared.clone(), events, forward, releases));
        let spec = TaskSpec {
            group: None,
            placement: Placement::Anywhere,
            needs: Arc::default(),
            max_attempts: DEFAULT_MAX_ATTEMPTS,
        };
        Self {
            shared,
            spec,
            needs: Arc::default(),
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
        self.shared.update(|state| {
            let number = slot;
            state.put_connection(Slot { executor, number }, Connection::new(connection));
            state.scheduler.connect(executor, slot);
            state.lookups.insert(executor);
        });
        self.shared.connected.notify_one();
    }

    /// Adds a client that carries up to `slots` tasks at a time (at least 1), such as a gRPC client.
    /// It replaces all of the executor's connections.
    ///
    /// Each slot gets a clone. A task that fails or is canceled drops only that clone, so the client
    /// must stay usable if a request is dropped midway, and must reconnect by itself. After an error,
    /// the executor gets no tasks for a second, and twice as long after each further one. It is
    /// replaced after four consecutive errors.
    pub fn add_shared(&self, executor: ExecutorId, slots: u16, client: C)
    where
        C: Clone,
    {
        let connections = Vec::from_iter((0..slots.max(1)).map(|_| Connection::shared(&client)));
        self.shared.update(|state| {
            state.drop_connections(executor);
            for (connection, number) in connections.into_iter().zip(0..=u16::MAX) {
                state.put_connection(Slot { executor, number }, connection);
            }
            state.scheduler.connect_shared(executor, slots);
            state.lookups.insert(executor);
        });
        self.shared.connected.notify_one();
    }

    /// Returns a clone whose tasks run only on this group's executors. By default, a task runs in
    /// any group.
    #[must_use]
    pub fn group(&self, group: impl Into<Group>) -> Self {
        let mut workers = self.clone();
        workers.spec.group = Some(group.into());
        workers
    }

    /// Returns a clone whose tasks fail after this many attempts (at least 1). The default is 5.
    ///
    /// Neither a crash among other tasks nor the first 20 disruptions, such as evictions, use up an
    /// attempt. If other tasks may have caused the last failure, the task runs once more, alone. So
    /// even a limit of 1 allows repeats.
    #[must_use]
    pub fn max_attempts(&self, attempts: usize) -> Self {
        let mut workers = self.clone();
        workers.spec.max_attempts = attempts;
        workers
    }

    /// Returns a clone whose tasks also need this data, wherever they run. The clone and its tasks
    /// keep the data's executors.
    ///
    /// If any of the data is lost, the tasks fail with [`TaskErrorKind::DataLost`] instead of starting
    /// an attempt. An attempt on another executor continues, because it may have read the data.
    ///
    /// # Panics
    /// Panics if the data comes from the `Workers` of another fleet.
    #[must_use]
    pub fn needing<'a, T: 'a>(&self, data: impl IntoIterator<Item = &'a Held<T>>) -> Self {
        let added = data.into_iter().map(|held| self.own(held).clone());
        let mut workers = self.clone();
        workers.needs = self.needs.iter().cloned().chain(added).collect();
        let executors = workers.needs.iter().map(|data| data.holder.executor);
        workers.spec.needs = BTreeSet::from_iter(executors).into_iter().collect();
        workers
    }

    /// Returns a clone whose tasks [need](Self::needing) this data, and run only on its executor,
    /// even while that is leaving. This overrides the [group](Self::group), and the executor of an
    /// earlier call.
    ///
    /// # Panics
    /// Panics if the data comes from the `Workers` of another fleet.
    #[must_use]
    pub fn on<T>(&self, data: &Held<T>) -> Self {
        let mut workers = self.needing([data]);
        workers.spec.placement = Placement::Require(data.executor());
        workers
    }

    /// Returns a clone whose tasks prefer the executor of this data, unless that is leaving. Another
    /// executor takes such a task if it has a free slot, and no task prefers it. This neither keeps
    /// nor [needs](Self::needing) the data, and has no effect together with [`on`](Self::on).
    ///
    /// # Panics
    /// Panics if the data comes from the `Workers` of another fleet.
    #[must_use]
    pub fn near<T>(&self, data: &Held<T>) -> Self {
        let mut workers = self.clone();
        let executor = self.own(data).holder.executor;
        if !matches!(workers.spec.placement, Placement::Require(_)) {
            workers.spec.placement = Placement::Prefer(executor);
        }
        workers
    }

    fn own<'a, T>(&self, held: &'a Held<T>) -> &'a Data {
        let is_own = (held.data.holder.releases).same_channel(&self.shared.releases);
        assert!(is_own, "the data belongs to another `Workers`");
        &held.data
    }

    /// Waits for a free slot, and calls `task` with its connection. Tasks get the slots that they can
    /// use in the order in which their futures were first polled.
    ///
    /// If `task` returns an error, its connection has failed, unless the error is a [`RequestError`].
    /// After either, or if its executor is lost, a clone of `task` runs again, preferably on another
    /// executor. **A task may therefore run more than once, even at the same time.** To return an
    /// error of the task itself, which is not retried, return `Ok(Err(…))`.
    ///
    /// A task that was on a crashed executor shares none with another such task, and runs alone after
    /// a second crash. The first retry is immediate. Each further one waits up to 10 seconds, and the
    /// final error up to 2 minutes for the cluster to report why the executor has failed.
    ///
    /// # Cancellation
    /// Dropping the future cancels the task. If it has started, its connection is dropped, because a
    /// message may be incomplete. The executor is replaced unless it reconnects within 5 seconds.
    ///
    /// # Errors
    /// Fails if the task has used up its [attempts](Self::max_attempts) or [needs](Self::needing) lost
    /// data, if the fleet shuts down, or if the group does not exist or has no executors and
    /// [cannot get any](TaskErrorKind::Blocked). The task keeps waiting while the target is 0, a quota
    /// is full, or nodes are lacking.
    pub fn run<F, R, E>(
        &self,
        task: F,
    ) -> impl Future<Output = Result<R, TaskError>> + use<C, F, R, E>
    where
        // With `AsyncFnMut`, the compiler cannot prove that a closure which borrows is `Send`.
        F: AsyncFnOnce(&mut C) -> Result<R, E> + Clone,
        E: Into<Box<dyn Error + Send + Sync>>,
    {
        let workers = self.clone();
        async move {
            let run = Run::submit(&workers.shared, workers.spec);
            Ok(run.finish(task, &workers.needs, false).await?.0)
        }
    }

    /// Like [`run`](Self::run), for a task that leaves data on its executor. The returned value stands
    /// for that data, and keeps the executor while it lives.
    ///
    /// # Errors
    /// Fails in the same cases as [`run`](Self::run).
    pub fn run_and_hold<F, R, E>(
        &self,
        task: F,
    ) -> impl Future<Output = Result<Held<R>, TaskError>> + use<C, F, R, E>
    where
        F: AsyncFnOnce(&mut C) -> Result<R, E> + Clone,
        E: Into<Box<dyn Error + Send + Sync>>,
    {
        let workers = self.clone();
        async move {
            let run = Run::submit(&workers.shared, workers.spec);
            let (value, data) = run.finish(task, &workers.needs, true).await?;
            let data = data.expect("the task leaves data");
            Ok(Held { value, data })
        }
    }

    /// Lets `autoscaler` set the target of `group` from its [load](Self::load), until the fleet ends:
    /// four times per second, and down to every 2 seconds while nothing changes. This
    /// replaces the group's previous autoscaler.
    ///
    /// A task that can run in any group counts for the first group by name that has capacity. If that
    /// gets no executor for a minute, the task counts for the next one too. A task that was on a
    /// crashed executor counts as a whole executor.
    pub fn autoscale(&self, group: impl Into<Group>, autoscaler: Autoscaler) {
        let group = group.into();
        (self.shared).with(|state| state.autoscalers.set(group, autoscaler));
        self.shared.activity.report();
    }

    /// Returns the tasks that run or wait, apart from those that wait for [one executor](Self::on).
    /// After [`group`](Self::group), it counts those that run in that group, or wait and could run
    /// there. The durations are those since the load was last zero.
    #[must_use]
    pub fn load(&self) -> Load {
        let group = self.spec.group.as_ref();
        self.shared.with(|state| {
            let (scheduler, demand) = (&state.scheduler, state.scheduler.demand(group));
            Load {
                running: demand.running,
                waiting: match group {
                    Some(_) => demand.waiting + scheduler.demand(None).waiting,
                    None => scheduler.waiting().map(|(_, tasks)| tasks).sum(),
                },
                done: demand.done,
                took: demand.took,
            }
        })
    }
}

impl<C> Clone for Workers<C> {
    fn clone(&self) -> Self {
        Self {
            shared: self.shared.clone(),
            spec: self.spec.clone(),
            needs: self.needs.clone(),
        }
    }
}

impl<C> fmt::Debug for Workers<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Workers")
            .field("group", &self.spec.group)
            .field("placement", &self.spec.placement)
            .field("max_attempts", &self.spec.max_attempts)
            .finish_non_exhaustive()
    }
}
