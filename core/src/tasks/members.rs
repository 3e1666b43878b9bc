//! Follows the executors as they connect, leave and end, and the fleet as it shuts down.

use super::{
    Command, Scheduler, Ticket,
    blame::Outcome,
    health::MAX_FAILURES,
    task::{Failure, Phase},
};
use crate::{
    input::EngineReport,
    output::Cause,
    types::{ExecutorId, Group, Name, Time},
};
use std::ops::RangeInclusive;

impl Scheduler {
    /// Adds the connection of one slot. A task that has the slot is interrupted.
    pub fn connect(&mut self, id: ExecutorId, slot: u16) {
        self.add_slots(id, slot..=slot, false);
    }

    /// Replaces all of an executor's connections with a client that has this many slots, at least 1.
    pub fn connect_shared(&mut self, id: ExecutorId, slots: u16) {
        self.add_slots(id, 0..=slots.saturating_sub(1), true);
    }

    fn add_slots(&mut self, id: ExecutorId, slots: RangeInclusive<u16>, is_shared: bool) {
        self.report(EngineReport::Registered(id));
        if self.is_closed {
            return self.commands.push(Command::Disconnect(id));
        }
        let executor = self.executors.entry(id).or_default();
        let keeps_failing =
            !executor.is_shared && executor.health.consecutive_failures >= MAX_FAILURES;
        let replaced = match is_shared {
            true => 0..=u16::MAX,
            false => slots.clone(),
        };
        let unstarted = self.interrupt(id, replaced.clone());
        let executor = self.executor_mut(id);
        let health = &mut executor.health;
        (health.disconnected).retain(|slot, _| !replaced.contains(slot));
        executor.free.retain(|(slot, _)| !replaced.contains(slot));
        executor.free.extend(slots.map(|slot| (slot, health.epoch)));
        (executor.is_shared, health.is_overdue) = (is_shared, false);
        if keeps_failing {
            self.replace(id);
        }
        unstarted.iter().for_each(|ticket| self.decide(*ticket));
        self.recover(id);
        unstarted.into_iter().for_each(|ticket| self.place(ticket));
    }

    /// Takes the tasks out of these slots. Returns those that have not started, and lose no attempt.
    fn interrupt(&mut self, id: ExecutorId, slots: RangeInclusive<u16>) -> Vec<Ticket> {
        let busy = self.executors[&id].busy.range(slots);
        let mut tickets = Vec::from_iter(busy.map(|(_, ticket)| *ticket));
        tickets.retain(|&ticket| match self.tasks[&ticket].phase {
            Phase::Assigned(loan) => {
                self.vacate(ticket, loan);
                true
            }
            Phase::Running(loan) => {
                self.end_attempt(ticket, loan, Outcome::Unknown);
                self.commands.push(Command::Wake(ticket));
                false
            }
            _ => unreachable!("the task has a slot"),
        });
        tickets
    }

    /// Returns whether the executor has connected, and has not been lost.
    #[must_use]
    pub fn knows(&self, id: ExecutorId) -> bool {
        self.executors.contains_key(&id)
    }

    /// Records that the fleet has this executor, and will report its loss.
    pub fn on_accepted(&mut self, id: ExecutorId, group: &Group, node: Option<&Name>) {
        if let Some(executor) = self.executors.get_mut(&id) {
            executor.group.get_or_insert_with(|| group.clone());
            executor.node = node.cloned();
            if executor.is_staying() {
                self.stop_using_lingering_executors(group);
            }
            self.refresh(id);
        }
    }

    /// Handles the refusal of a registration.
    pub fn on_refused(&mut self, id: ExecutorId) {
        // No loss may ever be reported for an id that the fleet has not accepted.
        if self.executors.get(&id).is_some_and(|it| it.group.is_none()) {
            self.executors.remove(&id);
            self.commands.push(Command::Disconnect(id));
        }
        self.on_drain(id, Time::NEVER);
    }

    /// Records that an executor has to leave by `deadline`.
    pub fn on_drain(&mut self, id: ExecutorId, deadline: Time) {
        if self.knows(id) {
            self.leave(id, deadline);
            self.refresh(id);
        }
    }

    /// Gives an executor up, because Kubernetes would report its loss only minutes later.
    pub fn on_unreachable(&mut self, id: ExecutorId) {
        if self.knows(id) {
            self.report(EngineReport::Disrupted {
                executor: id,
                reason: Cause::NodeLost,
                deadline: None,
            });
            self.abandon(id, &Cause::NodeLost);
        }
    }

    /// Handles the end of any of the fleet's executors.
    pub fn on_lost(&mut self, id: ExecutorId, cause: &Cause) {
        let had_task = self.knows(id) && self.abandon(id, cause);
        if self.executors.remove(&id).is_some() {
            self.commands.push(Command::Disconnect(id));
        }
        if cause.is_failure() {
            self.last_crash_with_task = had_task.then_some(self.now);
        }
    }

    /// Stops giving an executor the tasks that can run elsewhere.
    pub(super) fn leave(&mut self, id: ExecutorId, deadline: Time) {
        let executor = self.executors.get_mut(&id).expect("the executor exists");
        if executor.leaves_by.is_none_or(|known| deadline < known) {
            executor.leaves_by = Some(deadline);
            let notice = Command::DataLeaving(id, deadline);
            self.commands.extend(executor.holds_data.then_some(notice));
        }
        let preferring = std::mem::take(&mut executor.preferred_by);
        self.reindex(id);
        preferring.into_iter().for_each(|it| self.requeue(it));
    }

    /// Stops the tasks of an executor that has ended or is given up, and loses its data. Returns
    /// whether it had a task.
    fn abandon(&mut self, id: ExecutorId, cause: &Cause) -> bool {
        let unstarted = self.interrupt(id, 0..=u16::MAX);
        let executor = self.executor_mut(id);
        executor.free.clear();
        let attempts = std::mem::take(&mut executor.health.open_attempts);
        let is_crash = match cause {
            Cause::Completed => true,
            Cause::Released => executor.health.is_replaced,
            _ => cause.is_failure(),
        };
        let outcome = match is_crash {
            true => Outcome::Crashed,
            false => Outcome::Disrupted,
        };
        self.lose_data(id, cause);
        self.leave(id, Time::NEVER);
        self.set_outcome(id, &attempts, outcome, Some(cause));
        unstarted.into_iter().for_each(|it| self.schedule(it));
        !attempts.is_empty()
    }

    /// Fails all tasks that wait now or later. Running tasks continue.
    pub fn stop(&mut self) {
        if std::mem::replace(&mut self.is_stopping, true) {
            return;
        }
        let waiting = self.tasks.iter().filter(|(_, it)| it.phase.is_waiting());
        for ticket in Vec::from_iter(waiting.map(|(ticket, _)| *ticket)) {
            self.give_up(ticket, Failure::Ended);
        }
        let holders = self.executors.iter().filter(|(_, it)| it.holds_data);
        self.stale.extend(holders.map(|(id, _)| *id));
    }

    /// Fails all tasks, loses all data and drops all connections.
    pub fn close(&mut self) {
        if std::mem::replace(&mut self.is_closed, true) {
            return;
        }
        self.stop();
        for ticket in Vec::from_iter(self.tasks.keys().copied()) {
            if let Phase::Assigned(loan) | Phase::Running(loan) = self.tasks[&ticket].phase {
                self.vacate(ticket, loan);
                self.give_up(ticket, Failure::Ended);
            }
        }
        for id in Vec::from_iter(self.executors.keys().copied()) {
            self.lose_data(id, &Cause::Killed);
            self.commands.push(Command::Disconnect(id));
        }
        self.executors.clear();
        self.queues = Default::default();
    }
}
