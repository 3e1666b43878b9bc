//! Holds the [`Scheduler`] with the connections and the wakers, and executes its commands.
//!
//! No user code runs under the lock, because it may call [`Workers`](super::Workers) again. That
//! includes the destructors and clones of connections, and wakers.

use super::{
    connection::Connection,
    error::TaskErrorKind,
    held::{Holder, ReleaseSender},
    scaling::Autoscalers,
};
use crate::Handle;
use evenkeel_core::{
    ExecutorId, Group, Time,
    observed::Input,
    tasks::{Command, Scheduler, Slot, Ticket},
};
use evenkeel_port::util::lock;
use futures_util::task::AtomicWaker;
use std::{
    collections::{BTreeSet, HashMap},
    hash::{BuildHasherDefault, DefaultHasher},
    mem,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::sync::Notify;

/// A map with a fixed hasher, so that a simulated run drops its connections in the same order.
type Map<K, V> = HashMap<K, V, BuildHasherDefault<DefaultHasher>>;

/// The state that the monitor shares with every clone of [`Workers`](super::Workers).
pub(super) struct Shared<C> {
    state: Mutex<State<C>>,
    pub handle: Handle,
    pub releases: ReleaseSender,
    /// Wakes the monitor to look up the executors that have connected.
    pub connected: Notify,
    pub activity: Activity,
}

/// Notifies the monitor of changes to the tasks. It wakes the monitor at most once per tick.
#[derive(Default)]
pub(super) struct Activity {
    pub is_reported: AtomicBool,
    pub wake: Notify,
}

impl Activity {
    pub fn report(&self) {
        if !self.is_reported.swap(true, Ordering::AcqRel) {
            self.wake.notify_one();
        }
    }
}

pub(super) struct State<C> {
    pub scheduler: Scheduler,
    pub autoscalers: Autoscalers,
    /// The executors that the monitor must look up in the fleet's snapshot.
    pub lookups: BTreeSet<ExecutorId>,
    /// Each task's future also owns its waker, so a removal from this map does not drop it.
    pub wakers: Map<Ticket, Arc<AtomicWaker>>,
    pub rejections: Map<Ticket, TaskErrorKind>,
    /// The connections that no task is using.
    connections: Map<ExecutorId, Map<u16, Connection<C>>>,
    holders: Map<ExecutorId, Weak<Holder>>,
    commands: Vec<Command>,
    deferred: Vec<Deferred<C>>,
}

/// Work that has to wait until the lock is released.
enum Deferred<C> {
    Wake(Arc<AtomicWaker>),
    Notify(Arc<Holder>),
    /// This takes the lock of the fleet's desired state, under which user code can run.
    Release(ExecutorId),
    Drop(Connection<C>),
}

impl<C> Shared<C> {
    pub fn new(handle: Handle, releases: ReleaseSender) -> Self {
        let state = State {
            scheduler: Scheduler::default(),
            autoscalers: Autoscalers::default(),
            lookups: BTreeSet::new(),
            wakers: Map::default(),
            rejections: Map::default(),
            connections: Map::default(),
            holders: Map::default(),
            commands: Vec::new(),
            deferred: Vec::new(),
        };
        Self {
            state: Mutex::new(state),
            handle,
            releases,
            connected: Notify::new(),
            activity: Activity::default(),
        }
    }

    /// Calls `access` under the lock. It must not cause commands, or drop a value of the user's.
    pub fn with<R>(&self, access: impl FnOnce(&mut State<C>) -> R) -> R {
        access(&mut lock(&self.state))
    }

    /// Calls `change` under the lock at the current time, and executes the resulting commands.
    pub fn update<R>(&self, change: impl FnOnce(&mut State<C>) -> R) -> R {
        let now = self.handle.now();
        let (result, deferred) = self.with(|state| {
            state.scheduler.set_time(now);
            let result = change(state);
            state.execute_commands(&self.handle);
            (result, mem::take(&mut state.deferred))
        });
        // The connections are dropped last, so that a panic in a destructor loses no wake-up.
        let mut connections = Vec::new();
        for work in deferred {
            match work {
                Deferred::Wake(waker) => waker.wake(),
                Deferred::Notify(holder) => holder.notify(),
                Deferred::Release(id) => _ = self.handle.release([id]),
                Deferred::Drop(connection) => connections.push(connection),
            }
        }
        result
    }
}

impl<C> State<C> {
    /// Reports are sent under the lock, which keeps them in order. Their results are ignored, because
    /// they fail only after the fleet has ended, and the monitor then closes the scheduler.
    fn execute_commands(&mut self, handle: &Handle) {
        let mut commands = mem::take(&mut self.commands);
        self.scheduler.commands(&mut commands);
        for command in commands.drain(..) {
            match command {
                Command::Wake(ticket) => {
                    let waker = self.wakers.get(&ticket).cloned();
                    self.deferred.extend(waker.map(Deferred::Wake));
                }
                Command::Report(report) => _ = handle.send(Input::Report(report).into()),
                Command::Release(id) => self.deferred.push(Deferred::Release(id)),
                Command::Kill(id, reason) => _ = handle.failed_within(id, reason, Duration::ZERO),
                Command::Disconnect(id) => self.drop_connections(id),
                Command::DataLeaving(id, deadline) => {
                    self.change_holder(id, |holder| holder.set_leaving(deadline));
                }
                Command::DataLost(id, cause) => {
                    self.change_holder(id, |holder| holder.set_lost(cause));
                    self.holders.remove(&id);
                }
            }
        }
        self.commands = commands;
    }

    /// Stores a slot's connection in place of any other.
    pub fn put_connection(&mut self, slot: Slot, connection: Connection<C>) {
        let slots = self.connections.entry(slot.executor).or_default();
        let replaced = slots.insert(slot.number, connection);
        self.deferred.extend(replaced.map(Deferred::Drop));
    }

    pub fn take_connection(&mut self, slot: Slot) -> Connection<C> {
        let slots = self.connections.get_mut(&slot.executor);
        let connection = slots.and_then(|slots| slots.remove(&slot.number));
        connection.expect("an assigned slot has a connection")
    }

    pub fn drop_connections(&mut self, id: ExecutorId) {
        let slots = self.connections.remove(&id).into_iter().flatten();
        (self.deferred).extend(slots.map(|(_, connection)| Deferred::Drop(connection)));
    }

    /// Returns the holder for data that a task leaves on an executor.
    pub fn holder(&mut self, id: ExecutorId, releases: &ReleaseSender) -> Arc<Holder> {
        let known = self.holders.entry(id).or_default();
        known.upgrade().unwrap_or_else(|| {
            let holder = Arc::new(Holder::new(id, releases.clone()));
            *known = Arc::downgrade(&holder);
            holder
        })
    }

    /// Handles the drop of an executor's holder, unless a task has left new data there since.
    pub fn release_holder(&mut self, id: ExecutorId) {
        if (self.holders.get(&id)).is_some_and(|holder| holder.strong_count() == 0) {
            self.holders.remove(&id);
            self.scheduler.release_data(id);
        }
    }

    fn change_holder(&mut self, id: ExecutorId, change: impl FnOnce(&Holder)) {
        if let Some(holder) = self.holders.get(&id).and_then(Weak::upgrade) {
            change(&holder);
            self.deferred.push(Deferred::Notify(holder));
        }
    }

    /// Fails the tasks that wait in a queue, and were submitted up to `until`.
    pub fn reject(&mut self, group: Option<&Group>, until: Time, kind: &TaskErrorKind) {
        let tickets = self.scheduler.reject(group, until).into_iter();
        (self.rejections).extend(tickets.map(|ticket| (ticket, kind.clone())));
    }
}
