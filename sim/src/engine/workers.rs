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
    Step(ExecutorId),
    /// A report reaches the driver.
    Arrives(WorkReport),
    /// The driver has applied a report, and replies.
    Applied(WorkReport),
    /// A reply reaches the worker.
    Replied(WorkReport, WorkReply),
}

#[derive(Debug, Default)]
struct Worker {
    group: Group,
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
    /// When a controller first chose the worker for a lower target or a rollout.
    chosen_at: Option<Time>,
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
            1 if !self.healed => 40_000,
            _ => 50,
        };
        self.schedule(ctx.chance.u64(1..max_delay), message, ctx);
    }

    fn step(&mut self, executor: ExecutorId, ctx: &mut EngineContext<'_>) {
        let Some(worker) = self.workers.get_mut(&executor) else {
            return;
        };
        if (self.healed || worker.silent_until <= ctx.now)
            && let Some(state) = worker.step(!self.healed, ctx)
        {
            let report = WorkReport::new(executor, state, Some(worker.sequence));
            self.transmit(Timer::Arrives(report), ctx);
        }
        let interval = match self.healed {
            true => MAX_STEP_INTERVAL,
            false => ctx.chance.u64(100..MAX_STEP_INTERVAL),
        };
        self.schedule(interval, Timer::Step(executor), ctx);
    }

    /// Returns whether a delete under `rule` must spare the worker while it has a task.
    fn is_protected(&self, worker: &Worker, rule: Why, now: Time) -> bool {
        match rule {
            Why::Shrink1 => true,
            Why::Shrink2 | Why::Roll => {
                let config = self.config.self_reporting(&worker.group);
                let timeout = config.and_then(|config| config.busy_timeout);
                let deadline = worker.chosen_at.zip(timeout);
                deadline.is_none_or(|(chosen_at, timeout)| now < chosen_at.after(timeout))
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
    fn connected(&mut self, executor: ExecutorId, group: &Group, ctx: &mut EngineContext<'_>) {
        let worker = Worker {
            group: group.clone(),
            started_at: ctx.now,
            works_without_driver: ctx.chance.bool(),
            is_silent_during_tasks: ctx.chance.bool(),
            silent_until: self.silent_until,
            ..Worker::default()
        };
        if self.workers.insert(executor, worker).is_none() {
            self.schedule(ctx.chance.u64(1..2000), Timer::Step(executor), ctx);
        }
    }

    fn disconnected(&mut self, executor: ExecutorId, _: &mut EngineContext<'_>) {
        self.workers.remove(&executor);
    }

    /// Workers receive no notices. This only records when the deadline of W1 starts.
    fn told(&mut self, notice: &Notice, ctx: &mut EngineContext<'_>) {
        if let Notice::Drain { executor, why, .. } = notice
            && matches!(why, Why::Shrink2 | Why::Roll)
            && let Some(worker) = self.workers.get_mut(executor)
        {
            worker.chosen_at.get_or_insert(ctx.now);
        }
    }

    fn overheard(&mut self, _: u32, notice: &Notice, ctx: &mut EngineContext<'_>) {
        self.told(notice, ctx);
    }

    fn deleted(&mut self, executor: ExecutorId, rule: Why, ctx: &mut EngineContext<'_>) {
        if let Some(worker) = self.workers.get(&executor)
            && ctx.now < worker.busy_until
            && self.is_protected(worker, rule, ctx.now)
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
            Timer::Step(executor) => self.step(executor, ctx),
            Timer::Arrives(report) => {
                ctx.report(Span(0), report);
                self.schedule(0, Timer::Applied(report), ctx);
            }
            Timer::Applied(report) => {
                if let Some(controller) = ctx.controller {
                    let snapshot = controller.snapshot();
                    let reply = snapshot.work_reply(controller.config(), report.executor);
                    self.transmit(Timer::Replied(report, reply), ctx);
                }
            }
            Timer::Replied(report, reply) => {
                if let Some(worker) = self.workers.get_mut(&report.executor) {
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
