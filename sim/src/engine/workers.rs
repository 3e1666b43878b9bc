//! WORK: self-reporting workers that take tasks and report over an unreliable network. They check
//! one invariant against their own state:
//!
//! - **W1**: a lower target, a rollout or a restart never deletes a worker that holds a granted
//!   task, unless `busy_timeout` has passed since the worker was chosen.

use super::{Engine, EngineContext};
use crate::test_case::EngineFault;
use evenkeel::core::{
    Config, ExecutorId, Group, Span, Status, Time,
    observed::WorkReport,
    output::{Notice, Why},
    work::{WorkReply, WorkState},
};
use std::{collections::BTreeMap, sync::Arc};

/// Maximum time between two steps of a worker, in milliseconds. Each step sends a report.
const MAX_STEP_INTERVAL: u64 = 10_000;

#[derive(Clone, Copy, Debug)]
enum Timer {
    /// The worker takes its next step.
    Step(ExecutorId, Run),
    /// A report reaches the driver.
    Arrives(WorkReport, Run),
    /// The driver has applied a report, and replies.
    Applied(WorkReport, Run),
    /// A reply reaches the worker.
    Replied(WorkReport, Run, WorkReply),
}

/// Distinguishes the processes of a container that restarts.
type Run = usize;

#[derive(Debug, Default)]
struct Worker {
    group: Group,
    run: Run,
    /// Whether the worker exits after `stop`, instead of waiting to be deleted.
    exits: bool,
    started_at: Time,
    /// Whether the worker takes tasks without a reply, once it has received one `continue`.
    works_without_driver: bool,
    /// Whether the worker sends no reports during a task, like a shell loop.
    is_silent_during_tasks: bool,
    sequence: u64,
    /// The sequence number of the report that asks for the next task.
    asking: Option<u64>,
    /// When the worker's latest task ends.
    busy_until: Time,
    /// When the worker first received `continue`.
    first_granted_at: Option<Time>,
    /// Whether the worker has received `stop`.
    is_stopping: bool,
    /// The worker sends nothing before this time, because of an injected fault.
    silent_until: Time,
}

impl Worker {
    fn take_task(&mut self, ctx: &mut EngineContext<'_>) {
        let max_duration = if ctx.chance.bool() { 5000 } else { 120_000 };
        self.busy_until = ctx.now.after(Span(ctx.chance.u64(1..max_duration)));
    }

    /// Advances the worker, and returns the state to report, if any.
    fn step(&mut self, has_tasks: bool, ctx: &mut EngineContext<'_>) -> Option<WorkState> {
        let is_unanswered = self.asking.take().is_some();
        let may_go_ahead = self.works_without_driver && self.first_granted_at.is_some();
        if is_unanswered && may_go_ahead && !self.is_stopping {
            self.take_task(ctx);
        }
        self.sequence += 1;
        if ctx.now < self.busy_until {
            (!self.is_silent_during_tasks).then_some(WorkState::Busy)
        } else if self.is_stopping {
            Some(WorkState::Drained)
        } else if has_tasks && ctx.chance.bool() {
            self.asking = Some(self.sequence);
            Some(WorkState::Busy)
        } else {
            Some(WorkState::Idle)
        }
    }

    fn on_reply(&mut self, report: WorkReport, reply: WorkReply, ctx: &mut EngineContext<'_>) {
        self.is_stopping |= reply == WorkReply::Stop;
        if reply == WorkReply::Continue && !self.is_stopping {
            self.first_granted_at.get_or_insert(ctx.now);
            if self.asking == report.sequence {
                self.asking = None;
                self.take_task(ctx);
            }
        }
    }
}

/// Simulates the workers of all groups.
#[derive(Debug)]
pub struct Workers {
    config: Config,
    workers: BTreeMap<ExecutorId, Worker>,
    /// When a controller first chose each worker for a lower target or a rollout.
    chosen_at: BTreeMap<ExecutorId, Time>,
    timers: Vec<Timer>,
    /// Workers that start before this time stay silent until then.
    silent_until: Time,
    healed: bool,
}

impl Workers {
    pub fn new(config: Config) -> Self {
        Self {
            config,
            workers: BTreeMap::new(),
            chosen_at: BTreeMap::new(),
            timers: Vec::new(),
            silent_until: Time(0),
            healed: false,
        }
    }

    fn schedule(&mut self, after: u64, timer: Timer, ctx: &mut EngineContext<'_>) {
        ctx.wake(Span(after), self.timers.len() as u64);
        self.timers.push(timer);
    }

    /// Sends a message, which may be lost, or be delayed so that later ones overtake it.
    fn transmit(&mut self, message: Timer, ctx: &mut EngineContext<'_>) {
        let max_delay = match ctx.chance.u8(0..10) {
            0 if !self.healed => return,
            1 if !self.healed => self.max_delay(),
            _ => 50,
        };
        self.schedule(ctx.chance.u64(1..max_delay), message, ctx);
    }

    /// Returns the longest delay of a message, in milliseconds. SERVICE assumes that a report
    /// arrives within `report_timeout`.
    fn max_delay(&self) -> u64 {
        let groups = self.config.every_group();
        let mut workers = groups.filter_map(|group| group.self_reporting);
        let service = workers.find(|workers| workers.service.is_some());
        service.map_or(40_000, |workers| workers.report_timeout.0)
    }

    fn worker(&mut self, executor: ExecutorId, run: Run) -> Option<&mut Worker> {
        let worker = self.workers.get_mut(&executor);
        worker.filter(|worker| worker.run == run)
    }

    fn step(&mut self, executor: ExecutorId, run: Run, ctx: &mut EngineContext<'_>) {
        let healed = self.healed;
        let Some(worker) = self.worker(executor, run) else {
            return;
        };
        if (healed || worker.silent_until <= ctx.now)
            && let Some(state) = worker.step(!healed, ctx)
        {
            let report = WorkReport::new(executor, state, Some(worker.sequence));
            let exits = worker.exits && state == WorkState::Drained;
            ctx.exits.extend(exits.then_some(executor));
            if !exits || ctx.chance.bool() {
                self.transmit(Timer::Arrives(report, run), ctx);
            }
        }
        let interval = match self.healed {
            true => MAX_STEP_INTERVAL,
            false => ctx.chance.u64(100..MAX_STEP_INTERVAL),
        };
        self.schedule(interval, Timer::Step(executor, run), ctx);
    }

    /// Returns whether a delete under `rule` must spare the worker while it has a task.
    fn is_protected(&self, id: ExecutorId, worker: &Worker, rule: Why, now: Time) -> bool {
        let config = self.config.self_reporting(&worker.group);
        let deadline = (self.chosen_at.get(&id)).zip(config.and_then(|it| it.busy_timeout));
        let has_time = deadline.is_none_or(|(chosen_at, timeout)| now < chosen_at.after(timeout));
        match rule {
            Why::Shrink1 => true,
            Why::Shrink2 | Why::Roll => has_time,
            // SERVICE: `busy_timeout` covers every drain.
            Why::Shrink4 => {
                self.config.shrinking.drain_timeout == Span::AUTO
                    && (has_time || self.config.service(&worker.group).is_none())
            }
            // GROW-6: a worker that got no grant within `register_timeout` has failed to start.
            Why::Grow6 => {
                let timeout = self.config.growing.register_timeout;
                let deadline = worker.started_at.after(timeout.unwrap_or(Span::NEVER));
                worker.first_granted_at.is_some_and(|at| at < deadline)
            }
            _ => false,
        }
    }
}

impl Engine for Workers {
    /// Workers report instead of registering and draining.
    fn duties(&self) -> super::Duties {
        super::Duties::NONE
    }

    fn connected(&mut self, executor: ExecutorId, group: &Group, ctx: &mut EngineContext<'_>) {
        let (run, service) = (self.timers.len(), self.config.service(group));
        let worker = Worker {
            group: group.clone(),
            run,
            exits: service.is_some_and(|service| service.restart_containers) && ctx.chance.bool(),
            started_at: ctx.now,
            works_without_driver: ctx.chance.bool(),
            is_silent_during_tasks: ctx.chance.bool(),
            silent_until: self.silent_until,
            ..Worker::default()
        };
        self.workers.insert(executor, worker);
        self.schedule(ctx.chance.u64(1..2000), Timer::Step(executor, run), ctx);
    }

    fn disconnected(&mut self, executor: ExecutorId, _: &mut EngineContext<'_>) {
        self.workers.remove(&executor);
    }

    /// Workers receive no notices. This only records when the deadline of W1 starts.
    fn told(&mut self, notice: &Notice, ctx: &mut EngineContext<'_>) {
        if let Notice::Drain { executor, why, .. } = notice
            && matches!(why, Why::Shrink2 | Why::Shrink4 | Why::Roll)
        {
            self.chosen_at.entry(*executor).or_insert(ctx.now);
        }
    }

    fn overheard(&mut self, _: u32, notice: &Notice, ctx: &mut EngineContext<'_>) {
        self.told(notice, ctx);
    }

    fn deleted(&mut self, executor: ExecutorId, rule: Why, ctx: &mut EngineContext<'_>) {
        if let Some(worker) = self.workers.get(&executor)
            && ctx.now < worker.busy_until
            && self.is_protected(executor, worker, rule, ctx.now)
        {
            let rule = rule.rule();
            let message = format!("worker {executor} was deleted under rule {rule} during a task");
            ctx.breaks("W1", message);
        }
        // SIGTERM: the worker takes no further task.
        if let Some(worker) = self.workers.get_mut(&executor) {
            worker.is_stopping = true;
        }
    }

    fn status(&mut self, _: &Arc<Status>, _: &mut EngineContext<'_>) {}

    fn timer(&mut self, token: u64, ctx: &mut EngineContext<'_>) {
        match self.timers[token as usize] {
            Timer::Step(executor, run) => self.step(executor, run, ctx),
            Timer::Arrives(report, run) => {
                ctx.report(Span(0), report);
                self.schedule(0, Timer::Applied(report, run), ctx);
            }
            Timer::Applied(report, run) => {
                if let Some(controller) = ctx.controller {
                    let snapshot = controller.snapshot();
                    let reply = snapshot.work_reply(controller.config(), report.executor);
                    self.transmit(Timer::Replied(report, run, reply), ctx);
                }
            }
            Timer::Replied(report, run, reply) => {
                if let Some(worker) = self.worker(report.executor, run) {
                    worker.on_reply(report, reply, ctx);
                }
            }
        }
    }

    fn restarted(&mut self, _: &mut EngineContext<'_>) {}

    fn misbehave(&mut self, fault: EngineFault, ctx: &mut EngineContext<'_>) {
        if let EngineFault::Never(duration) = fault {
            self.silent_until = ctx.now.after(duration);
        }
    }

    fn calm(&mut self, _: &mut EngineContext<'_>) {
        self.healed = true;
    }

    fn waits_for(&self) -> Option<(&'static str, String)> {
        let mut workers = self.workers.iter();
        let (executor, _) = workers.find(|(_, worker)| worker.is_stopping)?;
        let message = format!("worker {executor} takes no more tasks, but is still running");
        Some(("L1", message))
    }
}
