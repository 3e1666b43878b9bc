//! The scheduler behind `Workers`. It assigns tasks to slots, finds out whether a task or its executor
//! has caused a failure, and keeps the executors that hold data.
//!
//! The runtime owns the connections and the tasks' futures. It calls [`Scheduler::set_time`], passes
//! one input, and executes the [commands](Scheduler::commands).

mod attempts;
mod blame;
mod data;
mod dispatch;
mod executor;
mod health;
mod members;
mod queue;
mod starvation;
mod task;

pub use self::{
    attempts::{AttemptError, Progress},
    queue::Demand,
    task::{Failure, Placement, TaskSpec},
};

use self::{executor::Executor, queue::Queues, task::Task};
use crate::{
    input::EngineReport,
    observed::Report,
    output::Cause,
    types::{ExecutorId, Name, Time},
};
use std::collections::{BTreeMap, BTreeSet};

/// Identifies a task, and is its position in the queue for every attempt.
pub type Ticket = u64;

/// A place for one task at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Slot {
    /// The executor that has the slot.
    pub executor: ExecutorId,
    /// The number that the executor has chosen.
    pub number: u16,
}

/// A command that the runtime executes after an input.
#[derive(Clone, Debug, PartialEq)]
pub enum Command {
    /// Wake the task, because it can start, is interrupted or has failed.
    Wake(Ticket),
    /// Pass this report to the fleet.
    Report(Report),
    /// Ask the fleet to drain and replace the executor.
    Release(ExecutorId),
    /// Ask the fleet to kill the executor as unhealthy, for this reason.
    Kill(ExecutorId, Name),
    /// Drop the executor's connections.
    Disconnect(ExecutorId),
    /// Notify the owners of the executor's data that it has to leave by this time.
    DataLeaving(ExecutorId, Time),
    /// Notify the owners of the executor's data that it is lost.
    DataLost(ExecutorId, Cause),
}

/// A deadline. It is never canceled, so its handler checks whether it still applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Timer {
    Executor(ExecutorId),
    Retry(Ticket),
}

/// The state machine for one fleet's tasks and connections.
#[derive(Default)]
pub struct Scheduler {
    now: Time,
    // The values are boxed, because a tree moves them on each insertion.
    executors: BTreeMap<ExecutorId, Box<Executor>>,
    tasks: BTreeMap<Ticket, Box<Task>>,
    queues: Queues,
    last_ticket: Ticket,
    /// The tasks that have been on a crashed executor.
    suspects: BTreeSet<Ticket>,
    timers: BTreeSet<(Time, Timer)>,
    /// The executors to refresh before the current input is complete.
    stale: Vec<ExecutorId>,
    /// The executors that may need an idle report.
    maybe_idle: BTreeSet<ExecutorId>,
    /// When the fleet's latest failure happened, if that executor had a task.
    last_crash_with_task: Option<Time>,
    is_stopping: bool,
    is_closed: bool,
    commands: Vec<Command>,
}

impl Scheduler {
    /// Sets the time of the following inputs. An earlier time is ignored.
    pub fn set_time(&mut self, now: Time) {
        self.now = self.now.max(now);
    }

    /// Completes the latest input, and moves its commands to the end of `into`.
    pub fn commands(&mut self, into: &mut Vec<Command>) {
        while let Some(id) = self.stale.pop() {
            self.refresh(id);
        }
        into.append(&mut self.commands);
    }

    /// Returns the next deadline, at which [`tick`](Self::tick) must be called.
    #[must_use]
    pub fn wake_at(&self) -> Option<Time> {
        self.timers.first().map(|(at, _)| *at)
    }

    /// Handles the deadlines that have passed, and does the periodic work. Idleness is reported only
    /// here, so that an executor that runs one task after another causes no reports.
    pub fn tick(&mut self) {
        while let Some(&(_, timer)) = self.timers.first().filter(|(at, _)| *at <= self.now) {
            self.timers.pop_first();
            match timer {
                Timer::Executor(id) => self.check_deadlines(id),
                Timer::Retry(ticket) => self.end_delay(ticket),
            }
        }
        self.fall_back_on_leaving_executors();
        for executor in std::mem::take(&mut self.maybe_idle) {
            let state = self.executors.get_mut(&executor);
            if let Some(state) = state.filter(|it| it.needs_idle_report()) {
                state.reported.is_idle = Some(true);
                self.report(EngineReport::Idle { executor, keep: 0 });
            }
        }
        self.queues.prune();
    }

    fn report(&mut self, report: EngineReport) {
        self.commands.push(Command::Report(Report::Engine(report)));
    }

    fn task_mut(&mut self, ticket: Ticket) -> &mut Task {
        self.tasks.get_mut(&ticket).expect("the task exists")
    }

    fn executor_mut(&mut self, id: ExecutorId) -> &mut Executor {
        let executor = self.executors.get_mut(&id);
        executor.expect("an executor is removed only after its tasks")
    }
}
