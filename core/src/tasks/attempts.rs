//! The life of a task: its submission, its attempts and its end.

use super::{
    Command, Scheduler, Slot, Ticket, Timer,
    blame::{Attempt, History, Isolation, Outcome},
    health::CAUSE_TIMEOUT,
    queue::Lane,
    task::{Failure, Loan, Phase, Task, TaskSpec},
};
use crate::{
    observed::{Report, TaskReport},
    output::Cause,
    types::{ExecutorId, Name, Span},
};

/// The delay after a failed request is this, doubled for each earlier failure.
const REQUEST_BACKOFF: Span = Span::seconds(1);
/// How long the final error waits for the executor's end. Kubernetes takes about a minute to notice a
/// lost node, which would excuse the attempt.
const FINAL_CAUSE_TIMEOUT: Span = Span::seconds(120);

/// The next step of a task's future.
#[derive(Debug, PartialEq)]
pub enum Progress {
    /// Wait for [`Command::Wake`].
    Pending,
    /// Start an attempt with this slot's connection.
    Start(Slot),
    /// Return an error, with the executor of each attempt and the cause of its end.
    Failed(Failure, Vec<(ExecutorId, Option<Cause>)>),
}

/// The part of an attempt that has failed.
#[derive(Clone, Debug)]
pub enum AttemptError {
    /// The connection, with this message.
    Connection(Name),
    /// Only the request.
    Request,
}

impl Scheduler {
    /// Adds a task, which stays until it is [completed](Self::complete) or [removed](Self::remove).
    pub fn submit(&mut self, spec: TaskSpec) -> Ticket {
        self.last_ticket += 1;
        let ticket = self.last_ticket;
        for id in spec.needs.iter() {
            if let Some(executor) = self.executors.get_mut(id) {
                executor.needed_by.insert(ticket);
            }
        }
        let task = Task {
            spec,
            submitted_at: self.now,
            phase: Phase::Detached,
            history: History::default(),
            failed_at: self.now,
            reservation: None,
        };
        self.tasks.insert(ticket, Box::new(task));
        self.schedule(ticket);
        ticket
    }

    /// Returns what a task does next. It must not be in an attempt.
    pub fn poll(&mut self, ticket: Ticket) -> Progress {
        let task = self.task_mut(ticket);
        match task.phase {
            Phase::Assigned(loan) => {
                task.phase = Phase::Running(loan);
                Progress::Start(loan.slot)
            }
            Phase::Failed(failure) => {
                let attempts = task.history.0.iter();
                let attempts = attempts.map(|it| (it.executor, it.cause.clone()));
                Progress::Failed(failure, attempts.collect())
            }
            _ => Progress::Pending,
        }
    }

    /// Returns whether the task's attempt may continue. If not, it has lost its slot.
    #[must_use]
    pub fn is_running(&self, ticket: Ticket) -> bool {
        let task = self.tasks.get(&ticket);
        task.is_some_and(|task| matches!(task.phase, Phase::Running(_)))
    }

    /// Removes a task that has succeeded. If it [is running](Self::is_running), its connection is free
    /// again, and `leaves_data` keeps its executor until [`release_data`](Self::release_data).
    pub fn complete(&mut self, ticket: Ticket, leaves_data: bool) {
        let Phase::Running(loan) = self.tasks[&ticket].phase else {
            return self.remove(ticket);
        };
        let (id, took) = (loan.slot.executor, self.now.since(loan.since));
        self.vacate(ticket, loan);
        self.forget(ticket);
        let executor = self.executors.get_mut(&id).expect("it had the task");
        executor.report_suspect(id, false, &mut self.commands);
        if !std::mem::replace(&mut executor.reported.has_completed_task, true) {
            let report = Report::Task(id, TaskReport::Completed);
            self.commands.push(Command::Report(report));
        }
        if let Some(group) = &executor.group {
            self.queues.change(group, |queue| queue.on_completed(took));
        }
        if leaves_data {
            self.hold_data(id);
        }
        self.on_response(loan);
        self.refresh(id);
    }

    /// Ends an attempt that has failed. Only a failed request or a shared client leaves the slot
    /// connected. The error of an interrupted attempt is ignored.
    pub fn fail(&mut self, ticket: Ticket, error: AttemptError) {
        let Phase::Running(loan) = self.tasks[&ticket].phase else {
            return self.acknowledge_interruption(ticket);
        };
        match error {
            AttemptError::Request => {
                self.end_attempt(ticket, loan, Outcome::Unaffected);
                self.on_response(loan);
            }
            AttemptError::Connection(message) => {
                self.end_attempt(ticket, loan, Outcome::Unknown);
                self.on_connection_failed(loan, message);
            }
        }
        self.reindex(loan.slot.executor);
        self.schedule(ticket);
        self.refresh(loan.slot.executor);
    }

    /// Continues a task whose future has stopped its interrupted attempt.
    pub fn acknowledge_interruption(&mut self, ticket: Ticket) {
        if matches!(self.tasks[&ticket].phase, Phase::Detached) {
            self.schedule(ticket);
        }
    }

    /// Removes a task that has failed or is canceled. If it is running, only a shared client leaves
    /// its slot connected, because a message may be incomplete.
    pub fn remove(&mut self, ticket: Ticket) {
        let phase = self.tasks[&ticket].phase;
        self.dequeue(ticket);
        if let Phase::Assigned(loan) | Phase::Running(loan) = phase {
            let executor = self.vacate(ticket, loan);
            match executor.is_shared || matches!(phase, Phase::Assigned(_)) {
                true => executor.free.push((loan.slot.number, loan.epoch)),
                false => self.disconnect(loan.slot),
            }
            self.stale.push(loan.slot.executor);
        }
        self.forget(ticket);
    }

    fn forget(&mut self, ticket: Ticket) {
        let task = self.tasks.remove(&ticket).expect("the task exists");
        self.suspects.remove(&ticket);
        for id in task.spec.needs.iter() {
            if let Some(executor) = self.executors.get_mut(id) {
                executor.needed_by.remove(&ticket);
                self.stale.extend(self.is_stopping.then_some(*id));
            }
        }
    }

    /// Takes a running task out of its slot, and records the attempt. An unknown outcome stays open
    /// until the executor recovers or ends.
    pub(super) fn end_attempt(&mut self, ticket: Ticket, loan: Loan, outcome: Outcome) {
        let id = loan.slot.executor;
        let task = self.tasks.get_mut(&ticket).expect("the task runs");
        let executor = self.executors.get_mut(&id).expect("it has the task");
        let open = &mut executor.health.open_attempts;
        let is_own_failure = outcome == Outcome::Unaffected
            || task.required().is_some()
            || executor.suspect == Some((ticket, Isolation::Alone))
            || executor.busy.len() == 1 && open.iter().all(|(other, _)| *other == ticket);
        if outcome == Outcome::Unknown {
            open.push((ticket, task.history.0.len()));
        }
        task.failed_at = self.now;
        task.history.0.push(Attempt {
            executor: id,
            node: executor.node.clone(),
            outcome,
            cause: None,
            had_neighbors: !is_own_failure,
            was_doubtful: loan.is_doubtful,
        });
        self.vacate(ticket, loan);
    }

    /// Starts, queues, delays or fails a task that is neither in a queue nor in a slot.
    pub(super) fn schedule(&mut self, ticket: Ticket) {
        self.decide(ticket);
        self.place(ticket);
    }

    /// Like [`schedule`](Self::schedule), but does not look for a slot.
    pub(super) fn decide(&mut self, ticket: Ticket) {
        let task = &self.tasks[&ticket];
        let is_convicted = task.history.is_convicted(task.spec.max_attempts);
        let retry_at = task.failed_at.after(delay(&task.history, is_convicted));
        if self.is_stopping {
            self.give_up(ticket, Failure::Ended);
        } else if !task.spec.needs.iter().all(|id| self.holds_data(*id)) {
            self.give_up(ticket, Failure::DataLost);
        } else if self.now < retry_at {
            self.timers.insert((retry_at, Timer::Retry(ticket)));
            self.enter_lane(ticket, Lane::Delayed);
        } else if is_convicted {
            self.give_up(ticket, Failure::AttemptsExhausted);
        } else {
            self.enqueue(ticket);
        }
    }

    pub(super) fn end_delay(&mut self, ticket: Ticket) {
        let task = self.tasks.get(&ticket);
        if task.is_some_and(|task| matches!(task.phase, Phase::Waiting(Lane::Delayed))) {
            self.dequeue(ticket);
            self.schedule(ticket);
        }
    }

    /// Fails a task that has no slot.
    pub(super) fn give_up(&mut self, ticket: Ticket, failure: Failure) {
        self.dequeue(ticket);
        self.task_mut(ticket).phase = Phase::Failed(failure);
        self.commands.push(Command::Wake(ticket));
    }
}

/// Returns how long after its last failure a task waits for its next attempt or its error.
fn delay(history: &History, is_convicted: bool) -> Span {
    let earlier = history.counted().count().saturating_sub(1);
    match history.0.last().map(|attempt| attempt.outcome) {
        Some(Outcome::Unknown) if is_convicted => FINAL_CAUSE_TIMEOUT,
        _ if is_convicted || earlier == 0 => Span(0),
        // Executors often fail together. Without this wait, one task could spend all its attempts
        // on one burst of crashes, or on dead connections before the cluster reports any loss.
        Some(Outcome::Unknown | Outcome::Crashed) => CAUSE_TIMEOUT,
        Some(Outcome::Unaffected) => {
            REQUEST_BACKOFF.doubled(earlier.try_into().unwrap_or(u8::MAX), CAUSE_TIMEOUT)
        }
        Some(Outcome::Disrupted | Outcome::Survived) | None => Span(0),
    }
}
