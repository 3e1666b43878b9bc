//! Handles failed connections: pauses the executor, and then acquits or replaces it.

use super::{
    Command, Scheduler, Slot, Ticket, Timer,
    blame::{Isolation, Outcome},
    task::{Loan, Phase},
};
use crate::{
    output::Cause,
    types::{ExecutorId, Name, Span, Time},
};

/// How long an executor may take to replace a dropped connection.
const RECONNECT_TIMEOUT: Span = Span::seconds(5);
/// How long the cluster may take to report why an executor has failed.
pub(super) const CAUSE_TIMEOUT: Span = Span::seconds(10);
/// An executor is replaced after this many consecutive failures, because one that keeps failing and
/// reconnecting would use up the attempts of every task.
pub(super) const MAX_FAILURES: u8 = 2;
/// This limit applies instead to a shared client, whose errors need not come from its connection. With the default
/// limit, a task has one attempt left for the replacement.
const MAX_SHARED_FAILURES: u8 = 4;
/// How long a shared client gets no tasks after a failure, doubled for each consecutive one.
const SHARED_PAUSE: Span = Span::seconds(1);

impl Scheduler {
    /// Frees the slot of a connection that has carried a response.
    pub(super) fn on_response(&mut self, loan: Loan) {
        let executor = self.executor_mut(loan.slot.executor);
        let health = &mut executor.health;
        executor.free.push((loan.slot.number, health.epoch));
        health.consecutive_failures = 0;
        // While a reconnection is expected, the other connections may be about to fail too.
        let is_in_doubt = health.error.is_some() || !health.open_attempts.is_empty();
        if is_in_doubt && (executor.is_shared || health.is_overdue) {
            self.recover(loan.slot.executor);
        }
    }

    pub(super) fn on_connection_failed(&mut self, loan: Loan, message: Name) {
        let (id, now) = (loan.slot.executor, self.now);
        let executor = self.executors.get_mut(&id).expect("it had the task");
        let health = &mut executor.health;
        let is_new = loan.epoch == health.epoch;
        if is_new {
            health.epoch = health.epoch.wrapping_add(1);
            health.consecutive_failures = health.consecutive_failures.saturating_add(1);
        }
        if !executor.is_shared {
            health.error.get_or_insert(message);
            return self.disconnect(loan.slot);
        }
        executor.free.push((loan.slot.number, loan.epoch));
        let survived_at = *health.survived_at.insert(now.after(CAUSE_TIMEOUT));
        self.timers.insert((survived_at, Timer::Executor(id)));
        if !is_new {
            return;
        }
        health.error = Some(message);
        if health.consecutive_failures >= MAX_SHARED_FAILURES {
            health.is_overdue = true;
            return self.replace(id);
        }
        let pause = SHARED_PAUSE.doubled(health.consecutive_failures - 1, CAUSE_TIMEOUT);
        let resume_at = *health.resume_at.insert(now.after(pause));
        self.timers.insert((resume_at, Timer::Executor(id)));
    }

    /// Waits for a new connection for a slot.
    pub(super) fn disconnect(&mut self, slot: Slot) {
        let deadline = self.now.after(RECONNECT_TIMEOUT);
        let health = &mut self.executor_mut(slot.executor).health;
        health.disconnected.insert(slot.number, deadline);
        (self.timers).insert((deadline, Timer::Executor(slot.executor)));
    }

    pub(super) fn check_deadlines(&mut self, id: ExecutorId) {
        let now = self.now;
        let Some(executor) = self.executors.get_mut(&id) else {
            return;
        };
        let health = &mut executor.health;
        if health.resume_at.take_if(|at| *at <= now).is_some() {
            health.error = None;
        }
        let has_survived = health.survived_at.take_if(|at| *at <= now).is_some();
        if health.disconnected.values().any(|at| *at <= now) {
            health.is_overdue = true;
            self.replace(id);
        } else if has_survived && !health.is_overdue {
            // The attempts stay open, because the loss of a node is reported much later.
            let attempts = health.open_attempts.clone();
            self.set_outcome(id, &attempts, Outcome::Survived, None);
        }
        self.refresh(id);
    }

    /// Records that an executor works again.
    pub(super) fn recover(&mut self, id: ExecutorId) {
        let health = &mut self.executor_mut(id).health;
        (health.error, health.resume_at, health.survived_at) = (None, None, None);
        health.is_overdue = false;
        let attempts = std::mem::take(&mut health.open_attempts);
        // A failure that has spared the executor's other tasks was not caused by them.
        if attempts.windows(2).all(|pair| pair[0].0 == pair[1].0) {
            for (ticket, index) in &attempts {
                if let Some(task) = self.tasks.get_mut(ticket) {
                    task.history.0[*index].had_neighbors = false;
                }
            }
        }
        self.set_outcome(id, &attempts, Outcome::Survived, None);
    }

    /// Sets the outcome of attempts on an executor, and schedules their tasks accordingly.
    pub(super) fn set_outcome(
        &mut self,
        id: ExecutorId,
        attempts: &[(Ticket, usize)],
        outcome: Outcome,
        cause: Option<&Cause>,
    ) {
        let mut waiting = Vec::new();
        for &(ticket, index) in attempts {
            let Some(task) = self.tasks.get_mut(&ticket) else {
                continue;
            };
            let attempt = &mut task.history.0[index];
            (attempt.outcome, attempt.cause) = (outcome, cause.cloned());
            if task.history.has_crashed() {
                self.suspects.insert(ticket);
            }
            match task.phase {
                Phase::Waiting(_) | Phase::WaitingOn(_) => {
                    self.dequeue(ticket);
                    self.decide(ticket);
                    waiting.push(ticket);
                }
                Phase::Assigned(loan) | Phase::Running(loan)
                    if task.isolation() == Isolation::None =>
                {
                    let host = self.executor_mut(loan.slot.executor);
                    host.suspect.take_if(|(suspect, _)| *suspect == ticket);
                    self.stale.push(loan.slot.executor);
                }
                _ => {}
            }
        }
        // The executor's own free slots may be due to older tasks, so it chooses first.
        self.refresh(id);
        waiting.into_iter().for_each(|ticket| self.place(ticket));
    }

    /// Asks the fleet to replace an executor. It first finishes its tasks, and keeps its data for as
    /// long as it responds.
    pub(super) fn replace(&mut self, id: ExecutorId) {
        let executor = self.executor_mut(id);
        if !executor.is_staying() {
            return;
        }
        let health = &mut executor.health;
        health.is_replaced = true;
        let is_useless = executor.busy.is_empty() && (!executor.holds_data || health.is_overdue);
        let command = match &health.error {
            Some(error) if is_useless => Command::Kill(id, error.clone()),
            _ => Command::Release(id),
        };
        self.commands.push(command);
        self.leave(id, Time::NEVER);
    }
}
