//! POOL: an engine that runs the production [`Pool`] with the clients of two users and unreliable
//! connections. It checks two invariants:
//!
//! - **P1**: no executor is hired twice, even if it reconnects as if it were free. No request gets
//!   more executors than it asked for, or is served before an earlier request of its user or that
//!   of a user who holds less. No user exceeds their limit. No client loses an executor that it
//!   holds, or that it held when it recently disconnected.
//! - **P2**: nothing is leaked. Eventually, every client has been served and notified of each
//!   executor's exit, no hired executor is still running, and all other executors are available.

use super::{Engine, EngineContext};
use evenkeel::core::{
    ExecutorId, Group, Span, Status, Time,
    input::{DesiredChange, KillReason},
    output::Notice,
};
use evenkeel_runtime::pool::{Ask, HireId, Pool, RETURN, Step};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The users, and the maximum number of executors that each may hold.
const USERS: [(&str, Option<u64>); 2] = [("ada", Some(2)), ("bob", None)];

#[derive(Clone, Copy, Debug)]
enum Timer {
    /// An executor connects to the pool.
    ExecutorConnects(ExecutorId),
    /// This user's client sends a request. A new client is started if the user has none.
    ClientRequests(usize),
    /// A client has finished its work on this executor.
    ClientReleases(ExecutorId),
    /// The pool detects that the connection of a request is closed.
    ClientDisconnects(Option<u32>, HireId),
    InjectFault,
    Tick,
}

#[derive(Debug, Default)]
struct Client {
    /// Number of additional executors that the client needs.
    needed: u64,
    /// Executors that were assigned to the client and not yet reported to it as lost.
    held: BTreeSet<ExecutorId>,
    /// The client's current request, or `None` while it is disconnected and receives no messages.
    hire: Option<HireId>,
}

/// The state of a request, according to the pool's responses so far.
#[derive(Debug)]
struct Request {
    user: usize,
    unfilled: u64,
    holds: BTreeSet<ExecutorId>,
}

/// Simulates a pool together with its executors and clients.
#[derive(Debug, Default)]
pub struct PoolEngine {
    /// The driver process that `pool` belongs to. The pool's state is lost when that process dies.
    driver: Option<u32>,
    pool: Pool,
    /// Pools of earlier drivers. Such a driver may still be running, and becomes current again if
    /// the newer one dies.
    older_pools: BTreeMap<u32, Pool>,
    requests: BTreeMap<HireId, Request>,
    /// For each hired executor, the time at which its client disconnected.
    disconnected_at: BTreeMap<ExecutorId, Time>,
    running: BTreeSet<ExecutorId>,
    /// Executors that are waiting to be hired on a working connection.
    listening: BTreeSet<ExecutorId>,
    /// Every executor that any driver has ever hired out and sent arguments to.
    hired: BTreeSet<ExecutorId>,
    clients: [Option<Client>; 2],
    timers: Vec<Timer>,
    tick_scheduled: bool,
    healed: bool,
}

impl PoolEngine {
    fn schedule(&mut self, max_delay: u64, timer: Timer, ctx: &mut EngineContext<'_>) {
        let after = Span(ctx.chance.u64(1..=max_delay));
        ctx.wake(after, self.timers.len() as u64);
        self.timers.push(timer);
    }

    /// Runs a closure against the current driver's pool, then applies the steps that the pool
    /// produces.
    fn with_pool(
        &mut self,
        ctx: &mut EngineContext<'_>,
        action: impl FnOnce(&mut Self, &mut EngineContext<'_>),
    ) {
        if self.timers.is_empty() {
            self.schedule(10_000, Timer::InjectFault, ctx);
            (0..USERS.len())
                .for_each(|user| self.schedule(10_000, Timer::ClientRequests(user), ctx));
        }
        if self.driver != ctx.driver {
            self.change_driver(ctx);
        }
        action(self, ctx);
        for step in self.pool.steps() {
            self.apply_step(step, ctx);
        }
        if self.pool.has_timers() && !std::mem::replace(&mut self.tick_scheduled, true) {
            self.schedule(3000, Timer::Tick, ctx);
        }
    }

    /// Switches to the current driver, which breaks all connections. Some hired executors reconnect
    /// as if they were free.
    fn change_driver(&mut self, ctx: &mut EngineContext<'_>) {
        let next = ctx
            .driver
            .and_then(|driver| self.older_pools.remove(&driver));
        let mut old_pool = std::mem::replace(&mut self.pool, next.unwrap_or_default());
        for hire in std::mem::take(&mut self.requests).into_keys() {
            old_pool.hung_up(ctx.now, hire);
        }
        for executor in &self.running {
            old_pool.disconnected(ctx.now, *executor);
        }
        let driver = std::mem::replace(&mut self.driver, ctx.driver);
        self.older_pools
            .extend(driver.map(|driver| (driver, old_pool)));
        self.disconnected_at.clear();
        let listening = std::mem::take(&mut self.listening);
        for executor in self.running.clone() {
            if listening.contains(&executor) || ctx.chance.u8(0..5) == 0 {
                self.schedule(3000, Timer::ExecutorConnects(executor), ctx);
            }
        }
        (0..USERS.len()).for_each(|user| self.disconnect_client(user, ctx));
    }

    /// Breaks the connection of this user's client and schedules its retry.
    fn disconnect_client(&mut self, user: usize, ctx: &mut EngineContext<'_>) {
        let client = self.clients[user].as_mut();
        if client.and_then(|client| client.hire.take()).is_some() {
            self.schedule(8000, Timer::ClientRequests(user), ctx);
        }
    }

    fn inject_fault(&mut self, ctx: &mut EngineContext<'_>) {
        let user = ctx.chance.usize(0..USERS.len());
        let hire = self.clients[user].as_ref().and_then(|client| client.hire);
        let waiting = ctx.chance.choice(&self.listening).copied();
        match (ctx.chance.u8(0..3), hire, waiting) {
            (kind @ (0 | 1), Some(hire), _) => {
                // The pool may detect the disconnect late. Messages that it sends until then are
                // lost.
                self.schedule(4000, Timer::ClientDisconnects(self.driver, hire), ctx);
                self.disconnect_client(user, ctx);
                if kind == 0 {
                    // The client was killed, so it does not resume its request.
                    self.clients[user] = None;
                }
            }
            (_, _, Some(executor)) => {
                self.listening.remove(&executor);
                if ctx.chance.bool() {
                    self.pool.disconnected(ctx.now, executor);
                }
                self.schedule(5000, Timer::ExecutorConnects(executor), ctx);
            }
            _ => {}
        }
        self.schedule(10_000, Timer::InjectFault, ctx);
    }

    fn send_request(&mut self, user: usize, ctx: &mut EngineContext<'_>) {
        if self.clients[user].is_none() && !self.healed {
            let needed = ctx.chance.u64(1..=3);
            self.clients[user] = Some(Client {
                needed,
                ..Client::default()
            });
        }
        let Some(client) = &mut self.clients[user] else {
            return;
        };
        let (name, limit) = USERS[user];
        let Some(group) = ctx.wanted.keys().next().filter(|_| ctx.driver.is_some()) else {
            return self.schedule(3000, Timer::ClientRequests(user), ctx);
        };
        let (unfilled, holds) = (client.needed, BTreeSet::new());
        let ask = Ask {
            user: name.into(),
            limit,
            group: group.clone(),
            count: unfilled,
            keep: client.held.clone(),
        };
        let hire = self.pool.ask(ctx.now, ask);
        client.hire = Some(hire);
        self.requests.insert(
            hire,
            Request {
                user,
                unfilled,
                holds,
            },
        );
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut EngineContext<'_>) {
        match timer {
            Timer::ExecutorConnects(executor) if !self.running.contains(&executor) => {}
            Timer::ExecutorConnects(_) if ctx.driver.is_none() => self.schedule(3000, timer, ctx),
            Timer::ExecutorConnects(executor) => {
                self.listening.insert(executor);
                self.pool.connected(executor);
            }
            Timer::ClientRequests(user) => self.send_request(user, ctx),
            Timer::ClientReleases(executor) => {
                let mut clients = self.clients.iter().flatten();
                if clients.any(|client| client.held.contains(&executor)) {
                    kill(executor, KillReason::Asked, ctx);
                    // Retry later, in case the driver dies before it handles the kill.
                    self.schedule(30_000, timer, ctx);
                }
            }
            Timer::ClientDisconnects(driver, hire) if driver == self.driver => {
                self.pool.hung_up(ctx.now, hire);
                let holds = self.requests.remove(&hire).into_iter();
                let holds = holds.flat_map(|request| request.holds);
                self.disconnected_at
                    .extend(holds.map(|executor| (executor, ctx.now)));
            }
            Timer::InjectFault if !self.healed => self.inject_fault(ctx),
            Timer::Tick => {
                self.tick_scheduled = false;
                self.pool.tick(ctx.now, ctx.leads);
            }
            Timer::ClientDisconnects(..) | Timer::InjectFault => {}
        }
    }

    /// Returns the client that is connected through the request `hire`.
    fn client_for(&mut self, hire: HireId) -> Option<&mut Client> {
        let mut clients = self.clients.iter_mut().flatten();
        clients.find(|client| client.hire == Some(hire))
    }

    fn apply_step(&mut self, step: Step, ctx: &mut EngineContext<'_>) {
        if let Some(message) = self.check_step(&step, ctx.now) {
            ctx.breaks("P1", message);
        }
        match step {
            Step::Report(report) => ctx.report(Span(0), report),
            Step::Kill(executor, reason) => {
                // A disconnected client can no longer reclaim the executor, so the pool may repeat
                // this kill after the adoption.
                self.disconnected_at.remove(&executor);
                kill(executor, reason, ctx);
            }
            Step::Start(hire, executor) => {
                self.hired.insert(executor);
                self.listening.remove(&executor);
                self.assign(hire, executor);
                self.requests
                    .entry(hire)
                    .and_modify(|request| request.unfilled -= 1);
                if let Some(client) = self.client_for(hire) {
                    client.needed -= 1;
                    client.held.insert(executor);
                    self.schedule(30_000, Timer::ClientReleases(executor), ctx);
                }
            }
            Step::Kept(hire, executor) => self.assign(hire, executor),
            Step::Tell(hire, Notice::Lost { executor, .. })
            | Step::Ended(hire, Notice::Lost { executor, .. }, _) => {
                let request = self.requests.get_mut(&hire);
                request.map(|request| request.holds.remove(&executor));
                self.client_for(hire)
                    .map(|client| client.held.remove(&executor));
            }
            Step::Tell(..) => {}
            Step::Scale(..)
            | Step::Reserved(..)
            | Step::Send(..)
            | Step::Confirmed(..)
            | Step::Requeued(..)
            | Step::Ended(..)
            | Step::Waiting(..)
            | Step::Refused(..)
            | Step::Close(_) => ctx.breaks("P1", format!("no request has asked for {step:?}")),
            Step::Done(hire) => {
                let user = self.requests.remove(&hire).map(|request| request.user);
                let is_done = |client: &mut Client| client.needed == 0 && client.held.is_empty();
                if let Some(user) = user.filter(|_| self.client_for(hire).is_some_and(is_done)) {
                    self.clients[user] = None;
                    self.schedule(10_000, Timer::ClientRequests(user), ctx);
                }
            }
        }
    }

    fn assign(&mut self, hire: HireId, executor: ExecutorId) {
        for (id, request) in &mut self.requests {
            match *id == hire {
                true => request.holds.insert(executor),
                false => request.holds.remove(&executor),
            };
        }
    }

    /// Checks `step` against P1, and returns a description of the violation if there is one.
    fn check_step(&self, step: &Step, now: Time) -> Option<String> {
        let requests = || self.requests.iter();
        match step {
            Step::Start(_, executor) if self.hired.contains(executor) => {
                Some(format!("executor {executor} was hired twice"))
            }
            Step::Start(hire, executor) => {
                let Some(request) = self
                    .requests
                    .get(hire)
                    .filter(|request| request.unfilled > 0)
                else {
                    return Some(format!(
                        "executor {executor} was hired without an unfilled request"
                    ));
                };
                let (name, limit) = USERS[request.user];
                let same_user = requests().filter(|(_, other)| other.user == request.user);
                let held: usize = same_user.map(|(_, other)| other.holds.len()).sum();
                let comes_first = |id: &HireId, other: &Request| {
                    let (name, limit) = USERS[other.user];
                    // This includes executors whose client is disconnected.
                    let hirers = self.hired.iter().filter_map(|id| self.pool.hirer(*id));
                    let other_held = hirers.filter(|hirer| ***hirer == *name).count();
                    let is_below_limit = limit.is_none_or(|limit| (other_held as u64) < limit);
                    other.unfilled > 0
                        && match other.user == request.user {
                            true => id < hire,
                            false => is_below_limit && other_held < held,
                        }
                };
                if limit.is_some_and(|limit| held as u64 >= limit) {
                    Some(format!(
                        "user {name} got executor {executor} in excess of their limit"
                    ))
                } else if requests().any(|(id, other)| comes_first(id, other)) {
                    Some(format!(
                        "user {name} got executor {executor} ahead of a request that comes first"
                    ))
                } else {
                    None
                }
            }
            Step::Kill(executor, KillReason::Asked) => {
                let is_held = requests().any(|(_, request)| request.holds.contains(executor));
                let recently_disconnected = self.disconnected_at.get(executor);
                let recently_disconnected =
                    recently_disconnected.is_some_and(|at| now < at.after(RETURN));
                (is_held || recently_disconnected)
                    .then(|| format!("executor {executor} was killed while a client still held it"))
            }
            _ => None,
        }
    }
}

fn kill(executor: ExecutorId, reason: KillReason, ctx: &mut EngineContext<'_>) {
    let change = DesiredChange {
        kill: [(executor, reason)].into(),
        ..DesiredChange::default()
    };
    ctx.want(Span(0), change);
}

impl Engine for PoolEngine {
    /// A pool's executors have invariants of their own.
    fn duties(&self) -> super::Duties {
        super::Duties::NONE
    }

    fn connected(&mut self, executor: ExecutorId, _: &Group, ctx: &mut EngineContext<'_>) {
        self.with_pool(ctx, |engine, ctx| {
            engine.running.insert(executor);
            engine.schedule(3000, Timer::ExecutorConnects(executor), ctx);
        });
    }

    fn disconnected(&mut self, executor: ExecutorId, ctx: &mut EngineContext<'_>) {
        self.with_pool(ctx, |engine, ctx| {
            engine.running.remove(&executor);
            engine.listening.remove(&executor);
            engine.pool.disconnected(ctx.now, executor);
        });
    }

    fn told(&mut self, notice: &Notice, ctx: &mut EngineContext<'_>) {
        self.with_pool(ctx, |engine, ctx| {
            engine.pool.hear(ctx.now, notice, |_| true)
        });
    }

    fn overheard(&mut self, driver: u32, notice: &Notice, ctx: &mut EngineContext<'_>) {
        self.with_pool(ctx, |engine, ctx| {
            let pool = engine.older_pools.entry(driver).or_default();
            pool.hear(ctx.now, notice, |_| true);
        });
    }

    fn status(&mut self, _: &Arc<Status>, _: &mut EngineContext<'_>) {}

    fn timer(&mut self, token: u64, ctx: &mut EngineContext<'_>) {
        let timer = self.timers[token as usize];
        self.with_pool(ctx, |engine, ctx| engine.on_timer(timer, ctx));
    }

    fn restarted(&mut self, ctx: &mut EngineContext<'_>) {
        self.with_pool(ctx, |_, _| {});
    }

    fn calm(&mut self, _: &mut EngineContext<'_>) {
        self.healed = true;
    }

    fn waits_for(&self) -> Option<(&'static str, String)> {
        let (running, ready) = (self.running.len(), self.pool.ready());
        let message = if let Some(client) = self.clients.iter().flatten().next() {
            format!("a client is still waiting: {client:?}")
        } else if let Some(executor) = self.running.intersection(&self.hired).next() {
            format!("hired executor {executor} is still running without its client")
        } else if ready != running || self.pool.has_timers() {
            format!(
                "the pool has not settled: {ready} of {running} running executors are available"
            )
        } else {
            return None;
        };
        Some(("P2", message))
    }
}
