//! Keeps the executors that hold data, and fails the tasks that need lost data.

use super::{Command, Scheduler, task::Failure};
use crate::{input::EngineReport, output::Cause, types::ExecutorId};

impl Scheduler {
    pub(super) fn holds_data(&self, id: ExecutorId) -> bool {
        self.executors.get(&id).is_some_and(|it| it.holds_data)
    }

    /// Keeps an executor. It stays reported as busy, so no lower target chooses it.
    pub(super) fn hold_data(&mut self, id: ExecutorId) {
        let executor = self.executor_mut(id);
        executor.holds_data = true;
        if let Some(deadline) = executor.leaves_by {
            self.commands.push(Command::DataLeaving(id, deadline));
        }
    }

    /// Records that neither the engine nor a task refers to any data on the executor.
    pub fn release_data(&mut self, id: ExecutorId) {
        if let Some(executor) = self.executors.get_mut(&id) {
            executor.holds_data = false;
            self.refresh(id);
        }
    }

    /// Fails the tasks that wait for the executor's data. Those that run elsewhere continue, because
    /// they may have read it already.
    pub(super) fn lose_data(&mut self, id: ExecutorId, cause: &Cause) {
        let executor = self.executor_mut(id);
        if !std::mem::take(&mut executor.holds_data) {
            return;
        }
        let tickets = std::mem::take(&mut executor.needed_by);
        self.commands.push(Command::DataLost(id, cause.clone()));
        for ticket in tickets {
            if self.tasks[&ticket].phase.is_waiting() {
                self.give_up(ticket, Failure::DataLost);
            }
        }
    }

    /// Confirms the drain of a leaving executor without tasks, unless it stays for its data.
    pub(super) fn finish_drain(&mut self, id: ExecutorId) {
        let executor = &self.executors[&id];
        let is_out_of_reach = executor.free.is_empty() && !executor.required_by.is_empty();
        let cause = match &executor.health.error {
            Some(reason) if executor.health.is_overdue => Cause::Unhealthy {
                reason: reason.clone(),
            },
            None if executor.health.is_overdue && is_out_of_reach => Cause::Released,
            // No task starts during a shutdown, which must not wait for the engine's values.
            _ if self.is_stopping && executor.needed_by.is_empty() => Cause::Released,
            _ if executor.holds_data => return,
            _ => Cause::Released,
        };
        self.lose_data(id, &cause);
        self.executor_mut(id).free.clear();
        self.reindex(id);
        self.report(EngineReport::Drained(id));
        self.commands.push(Command::Disconnect(id));
    }
}
