//! Matches waiting tasks with free slots. No executor keeps a slot free that a waiting task can use,
//! so only a new task has to look for an executor, and only a changed executor for a task.

use super::{
    Command, Scheduler, Slot, Ticket,
    blame::Isolation,
    executor::{Executor, Indexed},
    queue::{Lane, Tier},
    task::{Loan, Phase, Placement, Task},
};
use crate::{
    input::EngineReport,
    observed::{Report, TaskReport},
    types::ExecutorId,
};

/// How many executors of each tier a retry compares, so that its cost doesn't grow with the fleet.
const CANDIDATES: usize = 16;

impl Task {
    /// A task that requires its executor is never a suspect, because a crash loses its data.
    pub(super) fn isolation(&self) -> Isolation {
        match self.required() {
            Some(_) => Isolation::None,
            None => self.history.isolation(self.spec.max_attempts),
        }
    }
}

/// The side of the tasks.
impl Scheduler {
    /// Puts a task into the queue for its placement and its isolation.
    pub(super) fn enqueue(&mut self, ticket: Ticket) {
        let task = &self.tasks[&ticket];
        let lane = match (task.spec.placement, task.isolation()) {
            (Placement::Require(id), _) => {
                self.executor_mut(id).required_by.insert(ticket);
                self.task_mut(ticket).phase = Phase::WaitingOn(id);
                return;
            }
            (_, Isolation::Alone) => Lane::Alone,
            (_, Isolation::Apart) => Lane::Apart,
            (Placement::Prefer(id), _) if self.may_prefer(task, id) => {
                self.executor_mut(id).preferred_by.insert(ticket);
                Lane::Preferring
            }
            _ => Lane::Ordinary,
        };
        self.enter_lane(ticket, lane);
    }

    fn may_prefer(&self, task: &Task, id: ExecutorId) -> bool {
        let Some(executor) = self.executors.get(&id) else {
            return false;
        };
        executor.indexed.is_staying
            && (task.spec.group.is_none() || task.spec.group == executor.group)
            && !task.history.has_failed_on(id, None).0
    }

    pub(super) fn enter_lane(&mut self, ticket: Ticket, lane: Lane) {
        let task = self.tasks.get_mut(&ticket).expect("the task exists");
        task.phase = Phase::Waiting(lane);
        let queue = self.queues.get_mut(task.spec.group.as_ref());
        queue.lane_mut(lane).insert(ticket);
    }

    /// Takes a task out of its queue, if it is in one.
    pub(super) fn dequeue(&mut self, ticket: Ticket) {
        let task = self.tasks.get_mut(&ticket).expect("the task exists");
        match task.phase {
            Phase::Waiting(lane) => {
                let queue = self.queues.get_mut(task.spec.group.as_ref());
                queue.lane_mut(lane).remove(&ticket);
                if let (Lane::Preferring, Placement::Prefer(id)) = (lane, task.spec.placement)
                    && let Some(executor) = self.executors.get_mut(&id)
                {
                    executor.preferred_by.remove(&ticket);
                }
            }
            Phase::WaitingOn(id) => {
                if let Some(executor) = self.executors.get_mut(&id) {
                    executor.required_by.remove(&ticket);
                }
            }
            _ => return,
        }
        task.phase = Phase::Detached;
        if let Some(id) = task.reservation.take() {
            self.executor_mut(id).reserved_for = None;
            self.stale.push(id);
        }
    }

    /// Queues a waiting task again, because its placement may have changed.
    pub(super) fn requeue(&mut self, ticket: Ticket) {
        self.dequeue(ticket);
        self.enqueue(ticket);
        self.place(ticket);
    }

    /// Gives a task a slot, if it waits and one is free.
    pub(super) fn place(&mut self, ticket: Ticket) {
        let task = &self.tasks[&ticket];
        let id = match task.phase {
            Phase::WaitingOn(id) => return self.refresh(id),
            Phase::Waiting(lane) => self.choose_executor(task, lane),
            _ => None,
        };
        if let Some(id) = id {
            self.assign_or_reserve(ticket, id);
            self.reindex(id);
        }
    }

    fn choose_executor(&self, task: &Task, lane: Lane) -> Option<ExecutorId> {
        use Tier::{Empty, InUse, WithSuspect};
        if let (Lane::Preferring, Placement::Prefer(id)) = (lane, task.spec.placement)
            && self.executors[&id].indexed.tier.is_some()
        {
            return Some(id);
        }
        let (first, otherwise): (&[Tier], &[Tier]) = match lane {
            Lane::Ordinary | Lane::Preferring => (&[Empty, InUse], &[WithSuspect]),
            Lane::Apart => (&[Empty, InUse], &[]),
            Lane::Alone => (&[Empty], &[InUse, WithSuspect]),
            Lane::Reserved | Lane::Delayed => return None,
        };
        self.best_of(task, first)
            .or_else(|| self.best_of(task, otherwise))
    }

    /// A new task gets the oldest executor, so that the others can become idle. A retry avoids the
    /// places of its failures, and then the executors on which another crash would cost the most.
    fn best_of(&self, task: &Task, tiers: &[Tier]) -> Option<ExecutorId> {
        let queue = self.queues.get(task.spec.group.as_ref())?;
        let tiers = tiers.iter().map(|tier| queue.tier(*tier));
        if task.history.0.is_empty() {
            return tiers.filter_map(|tier| tier.first()).min().copied();
        }
        let candidates = tiers.flat_map(|tier| tier.iter().take(CANDIDATES).copied());
        candidates.min_by_key(|id| {
            let executor = &self.executors[id];
            let (on_executor, on_node) = task.history.has_failed_on(*id, executor.node.as_ref());
            let tasks = executor.busy.len();
            (on_executor, executor.holds_data, on_node, tasks, *id)
        })
    }
}

/// The side of the executors.
impl Scheduler {
    /// Gives an executor tasks, and updates what depends on its state. Every change ends with this.
    pub(super) fn refresh(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.get(&id) else {
            return;
        };
        let is_unusable = executor.health.error.is_some() || !self.serves_group(executor);
        if let Some(ticket) = executor.reserved_for.filter(|_| is_unusable) {
            self.reindex(id);
            self.requeue(ticket);
        }
        while let Some(ticket) = self.choose_task(&self.executors[&id]) {
            self.assign_or_reserve(ticket, id);
        }
        self.reindex(id);
        let executor = &self.executors[&id];
        if executor.needs_idle_report() {
            self.maybe_idle.insert(id);
        } else if !executor.is_staying() && executor.busy.is_empty() {
            self.finish_drain(id);
        }
    }

    /// Updates the executor's entries in the queues. This must precede a search for an executor.
    pub(super) fn reindex(&mut self, id: ExecutorId) {
        let executor = &self.executors[&id];
        let new = Indexed {
            tier: executor.tier().filter(|_| self.serves_group(executor)),
            is_staying: executor.is_staying(),
            is_holder: executor.is_staying() && executor.holds_data,
            is_lingering: executor.is_lingering(),
        };
        let (now, old) = (self.now, executor.indexed);
        if let Some(group) = executor.group.as_ref().filter(|_| old != new) {
            (self.queues).change(group, |queue| queue.reindex(now, id, old, new));
            self.executor_mut(id).indexed = new;
        }
    }

    /// Returns whether the executor runs tasks that don't require it.
    fn serves_group(&self, executor: &Executor) -> bool {
        let uses_lingering = || {
            let queue = self.queues.get(executor.group.as_ref());
            queue.is_some_and(|queue| queue.uses_lingering)
        };
        executor.is_staying() || executor.is_lingering() && uses_lingering()
    }

    /// Returns the oldest task that the executor can run, or that may reserve it.
    fn choose_task(&self, executor: &Executor) -> Option<Ticket> {
        let group = (executor.group.as_ref()).filter(|_| executor.has_usable_slot())?;
        let is_empty = executor.busy.is_empty();
        if let Some(ticket) = executor.reserved_for {
            return is_empty.then_some(ticket);
        }
        let required = executor.required_by.first();
        if !self.serves_group(executor) {
            return required.copied();
        }
        let mut oldest = earlier(required, executor.preferred_by.first());
        let lanes = [
            (Lane::Ordinary, true),
            (Lane::Preferring, oldest.is_none()),
            (Lane::Apart, executor.suspect.is_none()),
            (Lane::Alone, true),
            (Lane::Reserved, is_empty),
        ];
        let own = self.queues.get(Some(group));
        for queue in own.into_iter().chain([&self.queues.any]) {
            for (lane, is_eligible) in lanes {
                if is_eligible {
                    oldest = earlier(oldest, queue.lane(lane).first());
                }
            }
        }
        oldest.copied()
    }

    fn assign_or_reserve(&mut self, ticket: Ticket, id: ExecutorId) {
        self.dequeue(ticket);
        let task = self.tasks.get_mut(&ticket).expect("the task waits");
        let executor = self.executors.get_mut(&id).expect("the executor exists");
        let isolation = task.isolation();
        if isolation == Isolation::Alone && !executor.busy.is_empty() {
            (executor.reserved_for, task.reservation) = (Some(ticket), Some(id));
            return self.enter_lane(ticket, Lane::Reserved);
        }
        let (number, epoch) = executor.free.pop().expect("a slot is free");
        let (current, open) = (executor.health.epoch, &executor.health.open_attempts);
        let (epoch, is_doubtful) = match executor.is_shared {
            true => (current, open.iter().any(|(other, _)| *other != ticket)),
            false => (epoch, epoch != current),
        };
        task.phase = Phase::Assigned(Loan {
            slot: Slot {
                executor: id,
                number,
            },
            since: self.now,
            epoch,
            is_doubtful,
        });
        let runs_suspect = executor.busy.is_empty() && task.history.has_failed_elsewhere(id);
        executor.busy.insert(number, ticket);
        if isolation != Isolation::None {
            executor.suspect = Some((ticket, isolation));
        }
        if let Some(group) = &executor.group {
            let now = self.now;
            self.queues.change(group, |queue| queue.on_started(now));
        }
        executor.report_suspect(id, runs_suspect, &mut self.commands);
        if executor.reported.is_idle.replace(false) != Some(false) {
            self.report(EngineReport::Busy(id));
        }
        self.commands.push(Command::Wake(ticket));
    }

    /// Takes a task out of its slot. The caller makes the slot free or disconnected.
    pub(super) fn vacate(&mut self, ticket: Ticket, loan: Loan) -> &mut Executor {
        self.task_mut(ticket).phase = Phase::Detached;
        let executor = self.executors.get_mut(&loan.slot.executor);
        let executor = executor.expect("an executor is removed only after its tasks");
        executor.busy.remove(&loan.slot.number);
        executor.suspect.take_if(|(suspect, _)| *suspect == ticket);
        if let Some(group) = &executor.group {
            (self.queues).change(group, |queue| queue.on_stopped(loan.since));
        }
        executor
    }
}

impl Executor {
    /// FAIL-1: reports whether a failure of the executor would be its task's fault.
    pub(super) fn report_suspect(&mut self, id: ExecutorId, runs: bool, to: &mut Vec<Command>) {
        if std::mem::replace(&mut self.reported.runs_suspect, runs) != runs {
            to.push(Command::Report(Report::Task(id, TaskReport::Suspect(runs))));
        }
    }
}

fn earlier<'a>(a: Option<&'a Ticket>, b: Option<&'a Ticket>) -> Option<&'a Ticket> {
    match (a, b) {
        (Some(a), Some(b)) => Some(a.min(b)),
        _ => a.or(b),
    }
}
