//! Assigns tasks to connections, and reports the executors' states to the fleet.
//!
//! The results of reports are ignored. A report fails only after the fleet has ended, and the monitor
//! then closes this state.

use super::{
    error::TaskErrorKind,
    queue::{Queues, Ticket},
};
use crate::{Disruption, Handle};
use evenkeel_core::{ExecutorId, Group, Name, output::Cause};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    hash::{BuildHasherDefault, DefaultHasher},
    mem,
    sync::{Arc, OnceLock},
    task::{Context, Poll, Waker},
    time::Duration,
};
use tokio::time::Instant;

/// How long an executor may take to replace a dropped connection.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// A map with a fixed hasher, so that a simulated run drops its connections in the same order.
type Map<K, V> = HashMap<K, V, BuildHasherDefault<DefaultHasher>>;

/// The cause of an executor's loss, which becomes known after its connection has failed. It is set
/// to `None` if no cause will follow.
pub(super) type PendingCause = Arc<OnceLock<Option<Cause>>>;

/// Why a running task must stop.
#[derive(Clone)]
pub(super) enum Interruption {
    Lost(Cause),
    Reconnected,
    Ended,
}

struct Task<C> {
    group: Option<Group>,
    phase: Phase<C>,
    waker: Option<Waker>,
}

impl<C> Task<C> {
    fn set_phase(&mut self, phase: Phase<C>) {
        self.phase = phase;
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}

enum Phase<C> {
    Waiting,
    Rejected(TaskErrorKind),
    /// The task has a slot, but its future has not taken the connection yet.
    Assigned(Slot, C),
    Running(Slot),
    Interrupted(Interruption),
}

#[derive(Clone, Copy)]
struct Slot {
    executor: ExecutorId,
    number: u16,
}

/// A client that all of an executor's slots share.
struct SharedClient<C> {
    client: C,
    clone: fn(&C) -> C,
}

/// An executor that has connected. Each of its slots is free, busy or disconnected.
struct Executor<C> {
    /// `None` until the fleet has accepted the registration.
    group: Option<Group>,
    free: Vec<(u16, C)>,
    busy: BTreeMap<u16, Ticket>,
    /// The slots whose connection was dropped, each with the deadline for a new one.
    disconnected: BTreeMap<u16, Instant>,
    shared: Option<SharedClient<C>>,
    /// The error of a failed connection, unless the executor has connected since. Its other
    /// connections are probably dead too, so it gets no tasks.
    failure: Option<(Name, PendingCause)>,
    /// The number of such failures since the last completed task.
    consecutive_failures: u8,
    is_leaving: bool,
    is_available: bool,
    /// The latest report, or `None` before the first.
    is_reported_idle: Option<bool>,
}

impl<C> Default for Executor<C> {
    fn default() -> Self {
        Self {
            group: None,
            free: Vec::new(),
            busy: BTreeMap::new(),
            disconnected: BTreeMap::new(),
            shared: None,
            failure: None,
            consecutive_failures: 0,
            is_leaving: false,
            is_available: false,
            is_reported_idle: None,
        }
    }
}

impl<C> Executor<C> {
    fn can_take_task(&self) -> bool {
        !self.free.is_empty() && !self.is_leaving && self.failure.is_none()
    }

    fn needs_idle_report(&self) -> bool {
        self.busy.is_empty() && self.is_reported_idle != Some(true)
    }

    fn resolve_failure(&mut self, cause: Option<Cause>) {
        if let Some((_, pending)) = self.failure.take() {
            let _ = pending.set(cause);
        }
    }

    fn disconnect(&mut self, slot: u16) {
        let deadline = Instant::now() + RECONNECT_TIMEOUT;
        self.disconnected.insert(slot, deadline);
    }
}

pub(super) struct State<C> {
    handle: Handle,
    executors: Map<ExecutorId, Executor<C>>,
    tasks: Map<Ticket, Task<C>>,
    pub queues: Queues,
    next_ticket: Ticket,
    /// The executors that the monitor must look up in the fleet's snapshot.
    pub lookups: BTreeSet<ExecutorId>,
    /// The executors that may need an idle report or have a disconnected slot.
    unsettled: BTreeSet<ExecutorId>,
    accepts_tasks: bool,
    is_closed: bool,
}

/// The calls of the engine.
impl<C> State<C> {
    pub fn new(handle: Handle) -> Self {
        Self {
            handle,
            executors: Map::default(),
            tasks: Map::default(),
            queues: Queues::default(),
            next_ticket: 0,
            lookups: BTreeSet::new(),
            unsettled: BTreeSet::new(),
            accepts_tasks: true,
            is_closed: false,
        }
    }

    pub fn add_slot(&mut self, id: ExecutorId, slot: u16, connection: C) {
        let Some(executor) = self.register(id) else {
            return;
        };
        executor.shared = None;
        executor.disconnected.remove(&slot);
        executor.free.retain(|(number, _)| *number != slot);
        executor.free.push((slot, connection));
        let replaced = executor.busy.get(&slot).copied();
        self.interrupt(id, replaced, &Interruption::Reconnected);
    }

    pub fn add_shared(&mut self, id: ExecutorId, slots: u16, client: C)
    where
        C: Clone,
    {
        let Some(executor) = self.register(id) else {
            return;
        };
        executor.disconnected.clear();
        executor.free = (0..slots).map(|slot| (slot, client.clone())).collect();
        let clone = C::clone;
        executor.shared = Some(SharedClient { client, clone });
        self.interrupt_all(id, &Interruption::Reconnected);
    }

    fn register(&mut self, id: ExecutorId) -> Option<&mut Executor<C>> {
        let _ = self.handle.registered(id);
        if self.is_closed {
            return None;
        }
        self.lookups.insert(id);
        let executor = self.executors.entry(id).or_default();
        // An executor that keeps failing and reconnecting would use up the attempts of every task.
        if executor.consecutive_failures > 1 {
            self.replace(id);
        }
        let executor = self.executors.get_mut(&id)?;
        executor.resolve_failure(None);
        Some(executor)
    }

    pub fn next_ticket(&mut self) -> Ticket {
        self.next_ticket += 1;
        self.next_ticket
    }

    pub fn enqueue(&mut self, ticket: Ticket, group: Option<Group>) {
        let task = Task {
            group,
            phase: Phase::Waiting,
            waker: None,
        };
        self.tasks.insert(ticket, task);
        self.wait(ticket);
    }

    /// Returns the task's executor and connection once it has a slot.
    pub fn poll_start(
        &mut self,
        ticket: Ticket,
        cx: &Context<'_>,
    ) -> Poll<Result<(ExecutorId, C), TaskErrorKind>> {
        let task = self.tasks.get_mut(&ticket).expect("the task is enqueued");
        match mem::replace(&mut task.phase, Phase::Waiting) {
            Phase::Assigned(slot, connection) => {
                task.phase = Phase::Running(slot);
                Poll::Ready(Ok((slot.executor, connection)))
            }
            Phase::Rejected(kind) => Poll::Ready(Err(kind)),
            phase => {
                (task.phase, task.waker) = (phase, Some(cx.waker().clone()));
                Poll::Pending
            }
        }
    }

    pub fn poll_interruption(&mut self, ticket: Ticket, cx: &Context<'_>) -> Poll<Interruption> {
        let task = self.tasks.get_mut(&ticket).expect("the task has started");
        if let Phase::Interrupted(interruption) = &task.phase {
            return Poll::Ready(interruption.clone());
        }
        task.waker = Some(cx.waker().clone());
        Poll::Pending
    }

    /// Takes back the connection of a task that has succeeded.
    pub fn complete(&mut self, ticket: Ticket, connection: C, took: Duration) {
        let Some(Phase::Running(slot)) = self.tasks.remove(&ticket).map(|task| task.phase) else {
            return;
        };
        let executor = self.vacate(slot);
        executor.free.push((slot.number, connection));
        executor.consecutive_failures = 0;
        if let Some(group) = executor.group.clone() {
            self.queues.change(&group, |queue| {
                queue.done += 1;
                queue.took = queue.took.saturating_add(took);
            });
        }
        self.refresh(slot.executor);
    }

    /// Ends an attempt that has failed or was interrupted.
    pub fn fail(&mut self, ticket: Ticket, reason: &str) -> PendingCause {
        let slot = match self.tasks.remove(&ticket).map(|task| task.phase) {
            Some(Phase::Running(slot)) => slot,
            Some(Phase::Interrupted(Interruption::Lost(cause))) => {
                return Arc::new(Some(cause).into());
            }
            _ => return Arc::new(None.into()),
        };
        let executor = self.vacate(slot);
        executor.disconnect(slot.number);
        if executor.failure.is_none() {
            executor.consecutive_failures = executor.consecutive_failures.saturating_add(1);
        }
        let new = || (reason.into(), PendingCause::default());
        let pending = executor.failure.get_or_insert_with(new).1.clone();
        self.refresh(slot.executor);
        pending
    }

    /// Removes a task whose future has ended or was dropped.
    pub fn cancel(&mut self, ticket: Ticket) {
        let Some(task) = self.tasks.remove(&ticket) else {
            return;
        };
        let (slot, unused) = match task.phase {
            Phase::Waiting => {
                let queue = self.queues.get_mut(task.group.as_ref());
                queue.waiting.remove(&ticket);
                return;
            }
            Phase::Rejected(_) | Phase::Interrupted(_) => return,
            Phase::Assigned(slot, connection) => (slot, Some(connection)),
            Phase::Running(slot) => (slot, None),
        };
        let executor = self.vacate(slot);
        let shared = executor.shared.as_ref();
        match unused.or_else(|| shared.map(|shared| (shared.clone)(&shared.client))) {
            Some(connection) => executor.free.push((slot.number, connection)),
            None => executor.disconnect(slot.number),
        }
        self.refresh(slot.executor);
    }
}

/// The calls of the monitor.
impl<C> State<C> {
    pub fn knows(&self, id: ExecutorId) -> bool {
        self.executors.contains_key(&id)
    }

    /// Records that the fleet has this executor, and will report its loss.
    pub fn on_accepted(&mut self, id: ExecutorId, group: &Group, is_leaving: bool) {
        if let Some(executor) = self.executors.get_mut(&id) {
            executor.group.get_or_insert_with(|| group.clone());
            executor.is_leaving |= is_leaving;
            self.refresh(id);
        }
    }

    pub fn on_refused(&mut self, id: ExecutorId) {
        match self.executors.get(&id) {
            // No loss may ever be reported for this id.
            Some(executor) if executor.group.is_none() => drop(self.executors.remove(&id)),
            _ => self.on_drain(id),
        }
    }

    pub fn on_drain(&mut self, id: ExecutorId) {
        if let Some(executor) = self.executors.get_mut(&id) {
            executor.is_leaving = true;
            self.refresh(id);
        }
    }

    /// Stops the executor's tasks and drops its connections, because it has ended or is given up.
    fn abandon(&mut self, id: ExecutorId, cause: &Cause) {
        if let Some(executor) = self.executors.get_mut(&id) {
            executor.is_leaving = true;
            executor.resolve_failure(Some(cause.clone()));
            self.interrupt_all(id, &Interruption::Lost(cause.clone()));
        }
    }

    /// Gives an executor up, because Kubernetes would report its loss only minutes later.
    pub fn on_unreachable(&mut self, id: ExecutorId) {
        if self.knows(id) {
            let _ = self.handle.disrupted(id, Disruption::NodeLost, None);
            self.abandon(id, &Cause::NodeLost);
        }
    }

    pub fn on_lost(&mut self, id: ExecutorId, cause: &Cause) {
        self.abandon(id, cause);
        self.executors.remove(&id);
    }

    /// Reports idle executors, and replaces those that have not reconnected. Idleness is reported only
    /// here, so that an executor that runs one task after another causes no reports.
    pub fn settle(&mut self) {
        let now = Instant::now();
        for id in mem::take(&mut self.unsettled) {
            let Some(executor) = self.executors.get_mut(&id).filter(|it| !it.is_leaving) else {
                continue;
            };
            if executor.disconnected.values().any(|at| *at <= now) {
                self.replace(id);
            } else if executor.needs_idle_report() {
                executor.is_reported_idle = Some(true);
                let _ = self.handle.idle(id, 0);
            }
            self.refresh(id);
        }
        self.queues.prune();
    }

    /// Fails the tasks that wait in a queue.
    pub fn reject(&mut self, group: Option<&Group>, kind: &TaskErrorKind) {
        for ticket in mem::take(&mut self.queues.get_mut(group).waiting) {
            self.set_phase(ticket, Phase::Rejected(kind.clone()));
        }
    }

    /// Fails all tasks that wait now or later. Running tasks continue.
    pub fn stop_accepting_tasks(&mut self) {
        if mem::take(&mut self.accepts_tasks) {
            for group in self.queues.with_waiting_tasks() {
                self.reject(group.as_ref(), &TaskErrorKind::Ended);
            }
        }
    }

    /// Fails all tasks, and drops all connections.
    pub fn close(&mut self) {
        if mem::replace(&mut self.is_closed, true) {
            return;
        }
        self.stop_accepting_tasks();
        for id in BTreeSet::from_iter(self.executors.keys().copied()) {
            self.interrupt_all(id, &Interruption::Ended);
            if let Some(mut executor) = self.executors.remove(&id) {
                executor.resolve_failure(None);
            }
        }
    }
}

impl<C> State<C> {
    fn set_phase(&mut self, ticket: Ticket, phase: Phase<C>) {
        let task = self.tasks.get_mut(&ticket).expect("the task exists");
        task.set_phase(phase);
    }

    /// Puts a waiting task into its queue, and assigns it if a slot is free.
    fn wait(&mut self, ticket: Ticket) {
        if !self.accepts_tasks {
            return self.set_phase(ticket, Phase::Rejected(TaskErrorKind::Ended));
        }
        let queue = self.queues.get_mut(self.tasks[&ticket].group.as_ref());
        queue.waiting.insert(ticket);
        if let Some(id) = queue.available.first().copied() {
            self.refresh(id);
        }
    }

    /// Removes the task from a busy slot. The caller makes the slot free or disconnected.
    fn vacate(&mut self, slot: Slot) -> &mut Executor<C> {
        let executor = self.executors.get_mut(&slot.executor);
        let executor = executor.expect("an executor is removed only after its tasks");
        executor.busy.remove(&slot.number);
        if let Some(group) = &executor.group {
            self.queues.change(group, |queue| queue.running -= 1);
        }
        executor
    }

    fn interrupt_all(&mut self, id: ExecutorId, interruption: &Interruption) {
        let tickets = Vec::from_iter(self.executors[&id].busy.values().copied());
        self.interrupt(id, tickets, interruption);
    }

    /// Takes these tasks from an executor. Those that have not started wait again, and lose no attempt.
    fn interrupt(
        &mut self,
        id: ExecutorId,
        tickets: impl IntoIterator<Item = Ticket>,
        interruption: &Interruption,
    ) {
        let mut unstarted = Vec::new();
        for ticket in tickets {
            let (slot, phase) = match self.tasks[&ticket].phase {
                Phase::Assigned(slot, _) => {
                    unstarted.push(ticket);
                    (slot, Phase::Waiting)
                }
                Phase::Running(slot) => (slot, Phase::Interrupted(interruption.clone())),
                _ => unreachable!("the task has a slot"),
            };
            self.vacate(slot);
            self.set_phase(ticket, phase);
        }
        self.refresh(id);
        unstarted.into_iter().for_each(|ticket| self.wait(ticket));
    }

    /// Asks the fleet to replace an executor. If it still has tasks, it finishes them first.
    fn replace(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.get_mut(&id).filter(|it| !it.is_leaving) else {
            return;
        };
        executor.is_leaving = true;
        let _ = match &executor.failure {
            Some((reason, _)) if executor.busy.is_empty() => {
                self.handle
                    .failed_within(id, reason.clone(), Duration::ZERO)
            }
            _ => self.handle.release([id]),
        };
    }

    /// Gives an executor tasks, and updates what depends on its state. Every change ends with this.
    fn refresh(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.get_mut(&id) else {
            return;
        };
        if executor.is_leaving && executor.busy.is_empty() {
            let _ = self.handle.drained(id);
            executor.free.clear();
            executor.shared = None;
        }
        let Some(group) = executor.group.clone() else {
            return;
        };
        while executor.can_take_task()
            && let Some(ticket) = self.queues.pop(&group)
        {
            let (number, connection) = executor.free.pop().expect("a slot is free");
            executor.busy.insert(number, ticket);
            if executor.is_reported_idle.replace(false) != Some(false) {
                let _ = self.handle.busy(id);
            }
            self.queues.change(&group, |queue| queue.running += 1);
            let slot = Slot {
                executor: id,
                number,
            };
            let task = self.tasks.get_mut(&ticket).expect("the task waits");
            task.set_phase(Phase::Assigned(slot, connection));
        }
        let is_available = executor.can_take_task();
        if mem::replace(&mut executor.is_available, is_available) != is_available {
            self.queues.change(&group, |queue| {
                match is_available {
                    true => queue.available.insert(id),
                    false => queue.available.remove(&id),
                };
            });
        }
        if executor.needs_idle_report() || !executor.disconnected.is_empty() {
            self.unsettled.insert(id);
        }
    }
}
