//! Connects the [`Pool`] state machine to the fleet and to the HTTP connections of executors and
//! clients.

use crate::{
    Handle,
    lock::lock,
    pool::{Ask, HireId, Pool, Step},
};
use axum::body::Bytes;
use evenkeel_core::{ExecutorId, Name, Time, input::DesiredChange, output::Notice};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    runtime,
    sync::{mpsc, oneshot},
    time::sleep,
};

/// Interval at which the pool's timers are checked, while it has any.
const TICK: Duration = Duration::from_millis(250);
/// Maximum number of unread log lines that are buffered.
const MAX_LOG_LINES: usize = 10_000;

/// A fleet's pool, together with the connections of its executors and clients.
pub(in crate::http) struct PoolService {
    handle: Handle,
    state: Mutex<State>,
    log_lines: mpsc::Sender<String>,
    runtime: runtime::Handle,
}

#[derive(Default)]
struct State {
    pool: Pool,
    /// The newest connection of each waiting executor, with its connection number.
    executors: BTreeMap<ExecutorId, (u64, oneshot::Sender<Bytes>)>,
    connections: u64,
    clients: BTreeMap<HireId, Client>,
    is_ticking: bool,
}

struct Client {
    user: Name,
    /// The arguments and environment to send to each executor that this client hires.
    launch_spec: Bytes,
    steps: mpsc::UnboundedSender<Step>,
}

/// Guard for a connection to the pool. Dropping it notifies the pool that the connection has
/// closed.
pub(super) struct ConnectionGuard(Arc<PoolService>, Endpoint);

enum Endpoint {
    Executor(ExecutorId, u64),
    Client(HireId),
}

impl PoolService {
    /// Creates the fleet's pool service, and a receiver for log lines that record which user hired
    /// which executors.
    pub fn new(handle: Handle) -> (Arc<Self>, mpsc::Receiver<String>) {
        let (log_lines, log_receiver) = mpsc::channel(MAX_LOG_LINES);
        let service = Self {
            handle,
            state: Mutex::default(),
            log_lines,
            runtime: runtime::Handle::current(),
        };
        (Arc::new(service), log_receiver)
    }

    pub fn on_notice(self: &Arc<Self>, notice: &Notice) {
        let is_pool = |group: &_| self.handle.is_pool(group);
        self.change(|state, now| state.pool.hear(now, notice, is_pool));
    }

    /// Calls `read` with the current state of the pool.
    pub fn read<T>(&self, read: impl FnOnce(&Pool) -> T) -> T {
        read(&lock(&self.state).pool)
    }

    /// Registers an executor that waits for its arguments. This supersedes any older connection of
    /// the same executor.
    pub(super) fn stand_by(
        self: &Arc<Self>,
        id: ExecutorId,
    ) -> (ConnectionGuard, oneshot::Receiver<Bytes>) {
        let (send, launch_spec) = oneshot::channel();
        let number = self.change(|state, _| {
            state.connections += 1;
            state.executors.insert(id, (state.connections, send));
            state.pool.connected(id);
            state.connections
        });
        (
            ConnectionGuard(self.clone(), Endpoint::Executor(id, number)),
            launch_spec,
        )
    }

    /// Registers a client's request for executors, each of which is sent `launch_spec`. The
    /// receiver yields the steps for this request until it is done.
    pub(super) fn hire(
        self: &Arc<Self>,
        request: Ask,
        launch_spec: Bytes,
    ) -> (ConnectionGuard, mpsc::UnboundedReceiver<Step>) {
        let (steps, receiver) = mpsc::unbounded_channel();
        let id = self.change(|state, now| {
            let user = request.user.clone();
            let id = state.pool.ask(now, request);
            state.clients.insert(
                id,
                Client {
                    user,
                    launch_spec,
                    steps,
                },
            );
            id
        });
        (
            ConnectionGuard(self.clone(), Endpoint::Client(id)),
            receiver,
        )
    }

    /// Applies `change` to the pool and executes the resulting steps. One lock covers both, so the
    /// fleet learns of a hire before the executor does.
    fn change<T>(self: &Arc<Self>, change: impl FnOnce(&mut State, Time) -> T) -> T {
        let mut state = lock(&self.state);
        let result = change(&mut state, self.handle.now());
        let mut hired = BTreeMap::<Name, Vec<String>>::new();
        for step in state.pool.steps() {
            if let Step::Start(hire, executor) = &step
                && let Some(client) = state.clients.get(hire)
            {
                let user_executors = hired.entry(client.user.clone()).or_default();
                user_executors.push(executor.to_string());
            }
            self.execute(&mut state, step);
        }
        for (user, executors) in hired {
            let line = format!("{user} has hired {}", executors.join(", "));
            let _ = self.log_lines.try_send(line);
        }
        if state.pool.has_timers() && !std::mem::replace(&mut state.is_ticking, true) {
            self.runtime.spawn(self.clone().tick());
        }
        result
    }

    /// Executes one step. Send errors are ignored: a disconnected peer is handled when its
    /// connection guard is dropped, and a fleet that has shut down needs no updates.
    fn execute(&self, state: &mut State, step: Step) {
        match step {
            Step::Report(report) => drop(self.handle.report([report])),
            Step::Kill(executor, reason) => drop(self.handle.update(DesiredChange {
                kill: [(executor, reason)].into(),
                ..DesiredChange::default()
            })),
            Step::Done(hire) => drop(state.clients.remove(&hire)),
            Step::Start(hire, _) | Step::Kept(hire, _) | Step::Tell(hire, _) => {
                let Some(client) = state.clients.get(&hire) else {
                    return;
                };
                if let Step::Start(_, executor) = &step
                    && let Some((_, sender)) = state.executors.remove(executor)
                {
                    let _ = sender.send(client.launch_spec.clone());
                }
                let _ = client.steps.send(step);
            }
        }
    }

    async fn tick(self: Arc<Self>) {
        loop {
            sleep(TICK).await;
            let Ok(snapshot) = self.handle.snapshot().await else {
                return;
            };
            let has_timers = self.change(|state, now| {
                state.pool.tick(now, snapshot.is_acting());
                state.is_ticking = state.pool.has_timers();
                state.is_ticking
            });
            if !has_timers {
                return;
            }
        }
    }
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        self.0.change(|state, now| match self.1 {
            Endpoint::Executor(id, number) => {
                if state
                    .executors
                    .get(&id)
                    .is_some_and(|entry| entry.0 == number)
                {
                    state.executors.remove(&id);
                    state.pool.disconnected(now, id);
                }
            }
            Endpoint::Client(id) => {
                state.clients.remove(&id);
                state.pool.hung_up(now, id);
            }
        });
    }
}
