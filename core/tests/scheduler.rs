//! Feeds random inputs to the scheduler of `Workers`, in orders that a real fleet rarely produces.

use evenkeel_core::{
    ExecutorId, Group, Span, Time,
    input::EngineReport,
    observed::Report,
    output::Cause,
    tasks::{AttemptError, Command, Placement, Progress, Scheduler, Slot, TaskSpec, Ticket},
};
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};
use std::collections::{BTreeMap, BTreeSet};

const GROUPS: [&str; 2] = ["a", "b"];

/// Stands in for the runtime, and checks the commands.
#[derive(Default)]
struct Runtime {
    scheduler: Scheduler,
    now: Time,
    /// The number of executors that have ended. Three others exist at any time.
    ended: [u32; 3],
    /// The slots that have a connection which no task is using.
    connections: BTreeSet<(ExecutorId, u16)>,
    /// Each task, with its slot and whether that is shared if it is in an attempt.
    tasks: BTreeMap<Ticket, Option<(Slot, bool)>>,
    required: BTreeMap<Ticket, ExecutorId>,
    woken: BTreeSet<Ticket>,
    shared: BTreeSet<ExecutorId>,
    holders: BTreeSet<ExecutorId>,
}

impl Runtime {
    fn executor(&self, index: usize) -> ExecutorId {
        ExecutorId::new(index as u32 % 3 + 1, self.ended[index % 3] + 1)
    }

    fn execute_commands(&mut self) {
        let mut commands = Vec::new();
        self.scheduler.commands(&mut commands);
        for command in commands {
            match command {
                Command::Wake(ticket) => _ = self.woken.insert(ticket),
                Command::Disconnect(id) => self.connections.retain(|(other, _)| *other != id),
                Command::DataLost(id, _) => assert!(self.holders.remove(&id)),
                Command::Report(Report::Engine(
                    EngineReport::Drained(id) | EngineReport::Idle { executor: id, .. },
                )) => assert!(!self.holders.contains(&id), "{id} holds data"),
                _ => {}
            }
        }
    }

    fn connect(&mut self, id: ExecutorId, slot: u16) {
        // An executor keeps its kind of connection.
        if id.sequence.is_multiple_of(2) {
            self.shared.insert(id);
            self.connections.extend((0..3).map(|slot| (id, slot)));
            self.scheduler.connect_shared(id, 3);
        } else {
            self.connections.insert((id, slot));
            self.scheduler.connect(id, slot);
        }
        self.execute_commands();
        let group = GROUPS[id.incarnation as usize % 2].into();
        self.scheduler.on_accepted(id, &group, None);
    }

    fn submit(&mut self, id: ExecutorId, choice: usize) {
        let placement = match choice % 4 {
            0 if self.holders.contains(&id) => Placement::Require(id),
            1 => Placement::Prefer(id),
            _ => Placement::Anywhere,
        };
        let is_required = placement == Placement::Require(id);
        let is_needed = is_required || choice.is_multiple_of(7);
        let ticket = self.scheduler.submit(TaskSpec {
            group: GROUPS.get(choice % 3).map(|name| Group::from(*name)),
            placement,
            needs: is_needed.then_some(id).into_iter().collect(),
            max_attempts: choice % 5,
        });
        self.required.extend(is_required.then_some((ticket, id)));
        self.tasks.insert(ticket, None);
    }

    /// Polls a task's future, if it has been woken.
    fn poll(&mut self, ticket: Ticket) {
        if !self.woken.remove(&ticket) || !self.tasks.contains_key(&ticket) {
            return;
        }
        if self.tasks[&ticket].is_some() {
            if self.scheduler.is_running(ticket) {
                return;
            }
            self.tasks.insert(ticket, None);
            self.scheduler.acknowledge_interruption(ticket);
            self.execute_commands();
        }
        match self.scheduler.poll(ticket) {
            Progress::Pending => {}
            Progress::Start(slot) => {
                assert!(self.connections.remove(&(slot.executor, slot.number)));
                assert!(
                    self.required
                        .get(&ticket)
                        .is_none_or(|id| *id == slot.executor)
                );
                let is_shared = self.shared.contains(&slot.executor);
                self.tasks.insert(ticket, Some((slot, is_shared)));
            }
            Progress::Failed(..) => {
                self.tasks.remove(&ticket);
                self.scheduler.remove(ticket);
            }
        }
    }

    /// Ends a task's attempt in one of five ways. Only a cancellation applies outside an attempt.
    fn end(&mut self, ticket: Ticket, way: usize) {
        let attempt = self.tasks[&ticket];
        let lent = attempt.filter(|_| self.scheduler.is_running(ticket));
        if let Some((slot, _)) = lent.filter(|(_, is_shared)| *is_shared || way < 3) {
            self.connections.insert((slot.executor, slot.number));
        }
        match way {
            0 | 1 if attempt.is_some() => {
                let holder = lent.filter(|_| way == 1).map(|(slot, _)| slot.executor);
                self.holders.extend(holder);
                self.tasks.remove(&ticket);
                self.scheduler.complete(ticket, holder.is_some());
            }
            2 | 3 if attempt.is_some() => {
                let errors = [AttemptError::Request, AttemptError::Connection("".into())];
                self.tasks.insert(ticket, None);
                self.woken.insert(ticket);
                self.scheduler.fail(ticket, errors[way - 2].clone());
            }
            4 => {
                self.tasks.remove(&ticket);
                self.scheduler.remove(ticket);
            }
            _ => {}
        }
    }

    fn lose(&mut self, index: usize, cause: &Cause) {
        self.scheduler.on_lost(self.executor(index), cause);
        self.ended[index % 3] += 1;
    }

    fn advance(&mut self, seconds: u64) {
        self.now = self.now.after(Span::seconds(seconds));
        self.scheduler.set_time(self.now);
        self.scheduler.tick();
    }

    fn step(&mut self, kind: usize, index: usize, choice: usize) {
        let id = self.executor(index);
        let ticket = self.tasks.keys().nth(index % self.tasks.len().max(1));
        match (kind, ticket.copied()) {
            (0..4, _) => self.connect(id, choice as u16 % 3),
            (4..9, _) => self.submit(id, choice),
            (9..11, Some(ticket)) => self.poll(ticket),
            (11..14, _) => self.poll_all(),
            (14..23, Some(ticket)) => self.end(ticket, [0, 1, 1, 2, 3, 3, 3, 4][choice % 8]),
            (23, _) => self.lose(index, &[Cause::OomKilled, Cause::Evicted][choice % 2]),
            (24, _) if choice.is_multiple_of(3) => self.scheduler.on_unreachable(id),
            (24, _) => self.scheduler.on_drain(id, Time::NEVER),
            (25, _) if self.holders.contains(&id) && choice.is_multiple_of(2) => self.release(id),
            (26, _) => self.advance([1, 4, 70][choice % 3]),
            _ => {}
        }
        self.execute_commands();
    }

    /// Drops the data on an executor, unless a task may still refer to it.
    fn release(&mut self, id: ExecutorId) {
        if self.tasks.is_empty() {
            self.holders.remove(&id);
            self.scheduler.release_data(id);
        }
    }

    fn poll_all(&mut self) {
        while let Some(ticket) = self.woken.first().copied() {
            self.poll(ticket);
            self.execute_commands();
        }
    }

    /// Ends the faults, adds a sound executor to each group, and lets every attempt succeed.
    fn heal(&mut self) {
        for incarnation in [10, 11] {
            self.connect(ExecutorId::new(incarnation, 1), 0);
            self.execute_commands();
        }
        for _ in 0..self.tasks.len() + 5 {
            self.advance(120);
            self.execute_commands();
            self.poll_all();
            for ticket in Vec::from_iter(self.tasks.keys().copied()) {
                self.end(ticket, 0);
                self.execute_commands();
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn every_task_ends(steps in vec((0..27_usize, 0..60_usize, 0..840_usize), 0..400), end in 0..4) {
        let mut runtime = Runtime::default();
        for (kind, index, choice) in steps {
            runtime.step(kind, index, choice);
        }
        match end {
            0 => runtime.scheduler.stop(),
            1 => runtime.scheduler.close(),
            _ => {}
        }
        runtime.execute_commands();
        runtime.heal();
        prop_assert_eq!(runtime.tasks.len(), 0);
        prop_assert_eq!(runtime.scheduler.demand(None).running, 0);
        prop_assert_eq!(runtime.scheduler.waiting().count(), 0);
        prop_assert_eq!(runtime.scheduler.wake_at(), None);
    }
}
