//! Connects the [`Pool`] state machine to the fleet and to the HTTP connections of executors and
//! clients.

use super::{super::slots::Slot, OWNER, admission::Admission, monitor};
use axum::body::Bytes;
use evenkeel_core::{ExecutorId, Name, Time, input::DesiredChange, output::Notice};
use evenkeel_port::util::lock;
use evenkeel_runtime::{
    Handle, Internals,
    pool::{Ask, HireId, Pool, PoolStats, Standby, Step, Terms, budget},
};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, Weak},
};
use tokio::sync::{Notify, mpsc, oneshot};

/// Maximum number of unread log lines that are buffered.
const MAX_LOG_LINES: usize = 10_000;
/// Maximum number of requests per user that may be waiting for executors.
pub(super) const MAX_PENDING_HIRES: usize = 1000;

/// A fleet's pool, together with the connections of its executors and clients.
pub(crate) struct PoolService {
    pub(super) handle: Handle,
    state: Mutex<State>,
    log_lines: mpsc::Sender<String>,
    /// Wakes the [`monitor`] task.
    changed: Arc<Notify>,
}

#[derive(Default)]
struct State {
    pool: Pool,
    /// The newest connection of each waiting executor, with its connection number.
    executors: BTreeMap<ExecutorId, (u64, oneshot::Sender<Launch>)>,
    connections: u64,
    /// The open responses to clients. A response outlives its request until it has been read.
    clients: BTreeMap<HireId, Client>,
    /// The users' requests that are authenticated, but have not reached the pool yet.
    admissions: Vec<Weak<Admission>>,
}

/// The arguments and environment for an executor.
pub(super) struct Launch {
    /// A JSON object, followed by a newline.
    pub spec: Bytes,
    /// Whether the executor must confirm before it runs.
    pub confirm: bool,
}

/// A client's request, as the HTTP handler has parsed it.
pub(super) struct NewHire {
    pub ask: Ask,
    pub terms: Terms,
    /// The arguments and environment to send to each executor that this client hires.
    pub launch_spec: Bytes,
    /// The request's share of the memory budget, in bytes.
    pub cost: usize,
    pub slot: Arc<Slot>,
    pub admission: Option<Arc<Admission>>,
}

/// Why a request was not accepted.
pub(super) enum Rejection {
    /// The user's permissions changed while the request was being received.
    Outdated,
    TooManyRequests,
    OverBudget,
    VersionMismatch(String),
}

struct Client {
    user: Name,
    launch_spec: Bytes,
    cost: usize,
    slot: Arc<Slot>,
    steps: mpsc::UnboundedSender<Step>,
}

/// Guard for a connection to the pool. Dropping it notifies the pool that the connection has
/// closed.
pub(super) struct ConnectionGuard(Arc<PoolService>, Endpoint);

enum Endpoint {
    Executor(ExecutorId, u64),
    Client(HireId),
}

impl State {
    /// Closes a client's connection, even if the client does not read from it.
    fn close(&mut self, now: Time, id: HireId) {
        if let Some(client) = self.clients.remove(&id) {
            client.slot.close();
        }
        self.pool.hung_up(now, id);
    }

    fn admissions(&self) -> impl Iterator<Item = Arc<Admission>> {
        self.admissions.iter().filter_map(Weak::upgrade)
    }

    /// Makes the user's requests that are still being received fail, so that they are
    /// authenticated again.
    fn invalidate_admissions(&self, user: &str, is_affected: impl Fn(&Admission) -> bool) {
        let admissions = self.admissions();
        let affected = admissions.filter(|other| *other.user == *user && is_affected(other));
        affected.for_each(|admission| admission.invalidate());
    }

    /// Closes responses until the rest fit into the memory budget. Returns whether `new` fits.
    fn enforce_budget(&mut self, now: Time, new: HireId) -> bool {
        let clients = self.clients.iter();
        let idle = clients.filter(|(id, _)| !self.pool.has_executors(**id));
        let idle = idle.map(|(id, client)| (*id, &client.user, client.cost));
        let evicted = budget::evictions(idle, budget::BUDGET_BYTES);
        if evicted.contains(&new) {
            // The connection stays open for the error response.
            self.clients.remove(&new);
            self.pool.hung_up(now, new);
            return false;
        }
        evicted.into_iter().for_each(|id| self.close(now, id));
        true
    }
}

impl PoolService {
    /// Creates the fleet's pool service, and a receiver for log lines that record which user hired
    /// which executors.
    pub fn new(handle: Handle) -> (Arc<Self>, mpsc::Receiver<String>) {
        let (log_lines, log_receiver) = mpsc::channel(MAX_LOG_LINES);
        let service = Arc::new(Self {
            handle,
            state: Mutex::default(),
            log_lines,
            changed: Arc::default(),
        });
        service.observe(|pool, now| pool.observe(now, monitor::fleet_view(&service.handle, false)));
        let (status, changed) = (service.handle.status(), service.changed.clone());
        tokio::spawn(monitor::run(Arc::downgrade(&service), status, changed));
        (service, log_receiver)
    }

    pub fn on_notice(&self, notice: &Notice) {
        let notice = Internals(&self.handle).with_private_output(notice);
        let is_pool = |group: &_| Internals(&self.handle).is_pool(group);
        self.change(|state, now| state.pool.hear(now, &notice, is_pool));
    }

    /// Calls `read` with the current state of the pool.
    pub fn read<T>(&self, read: impl FnOnce(&Pool) -> T) -> T {
        read(&lock(&self.state).pool)
    }

    /// Returns the current statistics.
    pub fn stats(&self) -> PoolStats {
        self.read(|pool| pool.stats(self.handle.now()))
    }

    /// Returns the users that have a request or an executor, except the owner.
    pub fn users(&self) -> Vec<Name> {
        let state = lock(&self.state);
        let mut users = state.pool.users();
        users.extend(state.admissions().map(|admission| admission.user.clone()));
        users.into_iter().filter(|user| &**user != OWNER).collect()
    }

    /// Ends the user's requests, and kills the user's executors.
    pub fn revoke(&self, user: &str) {
        self.change(|state, _| {
            state.invalidate_admissions(user, |_| true);
            state.pool.revoke(user);
        });
    }

    /// Applies a new limit to the user's open requests.
    pub fn set_limit(&self, user: &str, limit: Option<u64>) {
        self.change(|state, _| {
            state.invalidate_admissions(user, |admission| admission.limit != limit);
            state.pool.set_limit(user, limit);
        });
    }

    /// Closes the user's responses, so that their clients must authenticate again.
    pub fn disconnect(&self, user: &str) {
        self.change(|state, now| {
            state.invalidate_admissions(user, |_| true);
            let clients = state.clients.iter();
            let clients = clients.filter(|(_, client)| *client.user == *user);
            let ids: Vec<_> = clients.map(|(id, _)| *id).collect();
            ids.into_iter().for_each(|id| state.close(now, id));
        });
    }

    /// Registers a request of `user` that has just been authenticated.
    pub fn admit(&self, user: &Name, limit: Option<u64>) -> Arc<Admission> {
        let mut state = lock(&self.state);
        state.admissions.retain(|other| other.strong_count() > 0);
        let concurrent = state.admissions().find(|other| other.user == *user);
        let admission = Arc::new(Admission::new(user, limit, concurrent.as_deref()));
        state.admissions.push(Arc::downgrade(&admission));
        admission
    }

    /// Registers an executor that waits for its arguments. This supersedes any older connection of
    /// the same executor.
    pub(super) fn stand_by(
        self: &Arc<Self>,
        id: ExecutorId,
        standby: Standby,
    ) -> (ConnectionGuard, oneshot::Receiver<Launch>) {
        let (send, launch) = oneshot::channel();
        let number = self.change(|state, _| {
            state.connections += 1;
            state.executors.insert(id, (state.connections, send));
            state.pool.stand_by(id, standby);
            state.connections
        });
        (
            ConnectionGuard(self.clone(), Endpoint::Executor(id, number)),
            launch,
        )
    }

    /// Registers a client's request for executors. The receiver yields the steps for this request.
    pub(super) fn hire(
        self: &Arc<Self>,
        new: NewHire,
    ) -> Result<(HireId, ConnectionGuard, mpsc::UnboundedReceiver<Step>), Rejection> {
        let (steps, receiver) = mpsc::unbounded_channel();
        let id = self.change(|state, now| {
            let NewHire { ask, terms, .. } = &new;
            if (new.admission.as_ref()).is_some_and(|admission| !admission.is_valid()) {
                return Err(Rejection::Outdated);
            }
            // A client that resumes must not lose its executors because of the rest of its request.
            if ask.count > 0 && ask.keep.is_empty() {
                if state.pool.waiting(&ask.user) >= MAX_PENDING_HIRES {
                    return Err(Rejection::TooManyRequests);
                }
                if let Some(mismatch) = state.pool.version_mismatch(&ask.group, &terms.versions) {
                    return Err(Rejection::VersionMismatch(mismatch));
                }
            }
            let client = Client {
                user: ask.user.clone(),
                launch_spec: new.launch_spec,
                cost: new.cost,
                slot: new.slot,
                steps,
            };
            let id = state.pool.ask_with(now, new.ask, new.terms);
            state.clients.insert(id, client);
            let fits = state.enforce_budget(now, id);
            fits.then_some(id).ok_or(Rejection::OverBudget)
        })?;
        let guard = ConnectionGuard(self.clone(), Endpoint::Client(id));
        Ok((id, guard, receiver))
    }

    /// Applies `update` to the pool and executes the resulting steps.
    pub(super) fn update<T>(&self, update: impl FnOnce(&mut Pool) -> T) -> T {
        self.change(|state, _| update(&mut state.pool))
    }

    /// Like [`update`](Self::update), for the [`monitor`] task, which must not wake itself.
    pub(super) fn observe(&self, observe: impl FnOnce(&mut Pool, Time)) {
        let silent = self.apply(|state, now| {
            observe(&mut state.pool, now);
            state.pool.take_silent()
        });
        for executor in silent {
            let _ = self.log_lines.try_send(format!(
                "executor {executor} has run for a minute without contacting the pool; check its \
                 command and package version, --advertise and the CA, and see `evenkeel logs`"
            ));
        }
    }

    fn change<T>(&self, change: impl FnOnce(&mut State, Time) -> T) -> T {
        let result = self.apply(change);
        self.changed.notify_one();
        result
    }

    /// Applies `change` to the pool and executes the resulting steps. One lock covers both, so the
    /// fleet learns of a hire before the executor does.
    fn apply<T>(&self, change: impl FnOnce(&mut State, Time) -> T) -> T {
        let (mut state, now) = (lock(&self.state), self.handle.now());
        state.pool.advance(now);
        let result = change(&mut state, now);
        let mut hired = BTreeMap::<Name, Vec<String>>::new();
        for step in state.pool.steps() {
            if let Step::Start(hire, executor) | Step::Send(hire, executor) = &step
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
        result
    }

    /// Executes one step. Send errors are ignored: a disconnected peer is handled when its
    /// connection guard is dropped, and a fleet that has shut down needs no updates.
    fn execute(&self, state: &mut State, step: Step) {
        let hire = match step {
            Step::Report(report) => return self.handle.report([report]).unwrap_or_default(),
            Step::Kill(executor, reason) => {
                let change = DesiredChange {
                    kill: [(executor, reason)].into(),
                    ..DesiredChange::default()
                };
                return self.handle.update(change).unwrap_or_default();
            }
            Step::Scale(group, target) => return drop(self.handle.scale(group, target)),
            Step::Close(hire) => return state.close(self.handle.now(), hire),
            Step::Reserved(hire, ..)
            | Step::Start(hire, _)
            | Step::Send(hire, _)
            | Step::Confirmed(hire, _)
            | Step::Kept(hire, _)
            | Step::Requeued(hire, _)
            | Step::Tell(hire, _)
            | Step::Ended(hire, ..)
            | Step::Waiting(hire, _)
            | Step::Refused(hire, _)
            | Step::Done(hire) => hire,
        };
        let Some(client) = state.clients.get(&hire) else {
            return;
        };
        if let Step::Start(_, executor) | Step::Send(_, executor) = &step
            && let Some((_, sender)) = state.executors.remove(executor)
        {
            let _ = sender.send(Launch {
                spec: client.launch_spec.clone(),
                confirm: matches!(step, Step::Send(..)),
            });
        }
        let _ = client.steps.send(step);
    }
}

impl Drop for PoolService {
    fn drop(&mut self) {
        // Lets the monitor task end.
        self.changed.notify_one();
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
