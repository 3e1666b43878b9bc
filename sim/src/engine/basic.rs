//! A typical engine: executors register shortly after they start, and finish draining shortly after
//! a drain request.

use super::{Engine, EngineContext};
use crate::test_case::EngineFault;
use evenkeel::core::{
    Config, ExecutorId, Group, Span, Status, Time,
    config::{EngineMode, Shrink},
    input::EngineReport,
    output::Notice,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Behavior of [`BasicEngine`]. Each actual delay is random, between 0.5 and 1.5 times the
/// configured duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct EngineBehavior {
    /// Average time from an executor's start to its registration.
    pub registers_after: Span,
    /// Average time from a drain request to the end of the drain.
    pub drains_after: Span,
    /// Whether executors are reported as idle once they have registered.
    pub idle: bool,
    /// Whether the engine releases excess executors as soon as a status shows them.
    pub releases_excess: bool,
    /// Whether some executors get a task of [`LONG_TASK`](Self::LONG_TASK), when they register or
    /// just as their drain begins.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub long_tasks: bool,
}

impl EngineBehavior {
    /// An engine that responds quickly and releases excess executors.
    pub const PROMPT: Self = Self {
        registers_after: Span(1000),
        drains_after: Span(2000),
        idle: false,
        releases_excess: true,
        long_tasks: false,
    };

    /// The length of a task that outlasts the default timeout of an idle executor's drain.
    pub const LONG_TASK: Span = Span::seconds(400);
}

/// The default simulated engine, which registers, drains and releases executors.
#[derive(Clone, Debug)]
pub struct BasicEngine {
    behavior: EngineBehavior,
    config: Config,
    executors: BTreeMap<ExecutorId, ExecutorState>,
    /// The group that each executor reported when it connected.
    groups: BTreeMap<ExecutorId, Group>,
    /// The most recent status from the controller.
    last_status: Option<Arc<Status>>,
    registration_delay: Option<(Span, Time)>,
    duplicate_until: Time,
    skip_registration_until: Time,
    ignore_drains_until: Time,
    /// The executors whose drain notices a fault has made the engine ignore.
    ignored_drains: BTreeSet<ExecutorId>,
    healed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ExecutorState {
    /// The executor is running and about to register.
    Starting,
    Registered,
    /// The executor is running but does not register, because of an injected fault.
    Unresponsive,
    /// The controller refused the executor's registration, so the engine ignores the executor.
    Refused,
}

/// Interval between checks for excess executors after the faults are healed.
const EXCESS_CHECK_INTERVAL: Span = Span::seconds(30);
/// Timer token of the periodic check for excess executors.
const EXCESS_CHECK_TOKEN: u64 = u64::MAX;

const REGISTER: u64 = 0;
const DRAINED: u64 = 1;

impl BasicEngine {
    /// Creates an engine with the given behavior for a fleet with the given config.
    #[must_use]
    pub fn new(behavior: EngineBehavior, config: Config) -> Self {
        Self {
            behavior,
            config,
            executors: BTreeMap::new(),
            groups: BTreeMap::new(),
            last_status: None,
            registration_delay: None,
            duplicate_until: Time(0),
            skip_registration_until: Time(0),
            ignore_drains_until: Time(0),
            ignored_drains: BTreeSet::new(),
            healed: false,
        }
    }

    fn register_later(&mut self, executor: ExecutorId, ctx: &mut EngineContext<'_>) {
        let mut delay = jittered(self.behavior.registers_after, ctx);
        if let Some((extra, until)) = self.registration_delay
            && ctx.now < until
        {
            delay = Span(delay.0 + extra.0);
        }
        ctx.wake(delay, encode_token(REGISTER, executor));
    }

    fn register(&mut self, executor: ExecutorId, ctx: &mut EngineContext<'_>) {
        self.report_registered(executor, Span(1), ctx);
        if ctx.now < self.duplicate_until {
            let duplicate_delay = Span(ctx.chance.u64(1..20_000));
            ctx.report(duplicate_delay, EngineReport::Registered(executor));
        }
    }

    /// Reports the executor as registered and, if idle reporting is enabled, as idle.
    fn report_registered(&self, executor: ExecutorId, after: Span, ctx: &mut EngineContext<'_>) {
        ctx.report(after, EngineReport::Registered(executor));
        if self.behavior.long_tasks && executor.sequence.is_multiple_of(3) {
            report_long_task(executor, Span(after.0 + 1), ctx);
        } else if self.behavior.idle {
            ctx.report(Span(after.0 + 1), EngineReport::Idle { executor, keep: 0 });
        }
    }
}

fn report_long_task(executor: ExecutorId, after: Span, ctx: &mut EngineContext<'_>) {
    ctx.report(after, EngineReport::Busy(executor));
    let end = Span(after.0 + EngineBehavior::LONG_TASK.0);
    ctx.report(end, EngineReport::Idle { executor, keep: 0 });
}

impl BasicEngine {
    /// Reports every registered executor again, since a new controller does not know about earlier
    /// registrations.
    fn repeat_registrations(&self, ctx: &mut EngineContext<'_>) {
        let registered = self.executors.iter();
        let registered: Vec<ExecutorId> = registered
            .filter(|(_, state)| **state == ExecutorState::Registered)
            .map(|(id, _)| *id)
            .collect();
        for executor in registered {
            let delay = Span(ctx.chance.u64(1..1000));
            self.report_registered(executor, delay, ctx);
        }
    }

    /// Returns whether the controller removes this group's excess executors itself, based on idle
    /// reports (SHRINK-2). With `consolidate`, it leaves the last executor to the engine.
    fn controller_scales_down(&self, group: &Group) -> bool {
        let config = self.config.group(group);
        let states = self.executors.values();
        let mut registered = states.filter(|state| **state == ExecutorState::Registered);
        let is_last = config.consolidate && registered.nth(1).is_none();
        self.behavior.idle && matches!(config.shrink, Shrink::Idle { .. }) && !is_last
    }

    /// Releases the executors that exceed the target according to the last status.
    fn release_excess(&mut self, ctx: &mut EngineContext<'_>) {
        let should_release = self.healed || self.behavior.releases_excess;
        let Some(status) = self.last_status.as_ref().filter(|_| should_release) else {
            return;
        };
        if self.config.engine == EngineMode::None {
            return;
        }
        let mut release = BTreeSet::new();
        for (group, status) in &status.groups {
            let desired = status.target + status.rolling;
            let excess = status.counting.saturating_sub(desired) as usize;
            // The controller itself releases the executors of a removed group (SHRINK-4).
            if excess == 0 || !ctx.wanted.contains_key(group) || self.controller_scales_down(group)
            {
                continue;
            }
            let registered = self.executors.iter().rev().filter(|(id, state)| {
                **state == ExecutorState::Registered && self.groups.get(*id) == Some(group)
            });
            release.extend(registered.map(|(id, _)| *id).take(excess));
        }
        if !release.is_empty() {
            ctx.release(Span(1), release);
        }
    }
}

impl Engine for BasicEngine {
    /// This engine neglects its duties on purpose, to test the controller.
    fn duties(&self) -> super::Duties {
        super::Duties::NONE
    }

    fn connected(&mut self, executor: ExecutorId, group: &Group, ctx: &mut EngineContext<'_>) {
        if self.config.engine == EngineMode::None {
            return;
        }
        self.groups.insert(executor, group.clone());
        if ctx.now < self.skip_registration_until {
            self.executors.insert(executor, ExecutorState::Unresponsive);
            return;
        }
        self.executors.insert(executor, ExecutorState::Starting);
        self.register_later(executor, ctx);
    }

    fn disconnected(&mut self, executor: ExecutorId, _ctx: &mut EngineContext<'_>) {
        self.executors.remove(&executor);
        self.groups.remove(&executor);
    }

    fn told(&mut self, notice: &Notice, ctx: &mut EngineContext<'_>) {
        match notice {
            Notice::Drain { executor, .. } if ctx.now >= self.ignore_drains_until => {
                let mut delay = jittered(self.behavior.drains_after, ctx);
                if self.behavior.long_tasks && executor.sequence % 3 != 1 {
                    report_long_task(*executor, Span(1), ctx);
                    delay.0 += EngineBehavior::LONG_TASK.0;
                }
                ctx.wake(delay, encode_token(DRAINED, *executor));
            }
            Notice::Drain { executor, .. } => _ = self.ignored_drains.insert(*executor),
            Notice::Refuse { executor } => {
                self.executors.insert(*executor, ExecutorState::Refused);
            }
            // A later controller accepted the executor that was refused before, so register it
            // again.
            Notice::Started { executor, .. }
                if self.executors.get(executor) == Some(&ExecutorState::Refused) =>
            {
                self.executors.insert(*executor, ExecutorState::Starting);
                self.register_later(*executor, ctx);
            }
            _ => {}
        }
    }

    fn status(&mut self, status: &Arc<Status>, ctx: &mut EngineContext<'_>) {
        self.last_status = Some(Arc::clone(status));
        self.release_excess(ctx);
    }

    fn timer(&mut self, token: u64, ctx: &mut EngineContext<'_>) {
        if token == EXCESS_CHECK_TOKEN {
            self.release_excess(ctx);
            return ctx.wake(EXCESS_CHECK_INTERVAL, EXCESS_CHECK_TOKEN);
        }
        let (kind, executor) = decode_token(token);
        match kind {
            REGISTER if self.executors.get(&executor) == Some(&ExecutorState::Starting) => {
                self.executors.insert(executor, ExecutorState::Registered);
                self.register(executor, ctx);
            }
            DRAINED => ctx.report(Span(1), EngineReport::Drained(executor)),
            _ => {}
        }
    }

    fn restarted(&mut self, ctx: &mut EngineContext<'_>) {
        self.repeat_registrations(ctx);
    }

    fn misbehave(&mut self, fault: EngineFault, ctx: &mut EngineContext<'_>) {
        match fault {
            EngineFault::Late {
                by: delay,
                lasts: duration,
            } => self.registration_delay = Some((delay, ctx.now.after(duration))),
            EngineFault::Twice(duration) => self.duplicate_until = ctx.now.after(duration),
            EngineFault::Never(duration) => self.skip_registration_until = ctx.now.after(duration),
            EngineFault::DeafDrain(duration) => self.ignore_drains_until = ctx.now.after(duration),
        }
    }

    fn calm(&mut self, ctx: &mut EngineContext<'_>) {
        self.healed = true;
        self.registration_delay = None;
        self.duplicate_until = Time(0);
        self.skip_registration_until = Time(0);
        self.ignore_drains_until = Time(0);
        // By default, such a drain rightly waits for as long as its executor was last reported busy.
        if self.config.shrinking.drain_timeout == Span::AUTO {
            for executor in std::mem::take(&mut self.ignored_drains) {
                ctx.report(Span(1), EngineReport::Idle { executor, keep: 0 });
            }
        }
        let unresponsive = self
            .executors
            .iter_mut()
            .filter(|(_, state)| **state == ExecutorState::Unresponsive);
        let mut starting = Vec::new();
        for (executor, state) in unresponsive {
            *state = ExecutorState::Starting;
            starting.push(*executor);
        }
        for executor in starting {
            self.register_later(executor, ctx);
        }
        self.repeat_registrations(ctx);
        ctx.wake(EXCESS_CHECK_INTERVAL, EXCESS_CHECK_TOKEN);
    }
}

fn jittered(mean: Span, ctx: &mut EngineContext<'_>) -> Span {
    Span(
        ctx.chance
            .u64(mean.0 / 2..=mean.0.saturating_add(mean.0 / 2)),
    )
}

/// Builds a timer token, with the timer's kind in the lowest bit and the executor id in the
/// remaining bits.
fn encode_token(kind: u64, executor: ExecutorId) -> u64 {
    u64::from(executor) << 1 | kind
}

fn decode_token(token: u64) -> (u64, ExecutorId) {
    let packed = token >> 1;
    let executor = ExecutorId::new((packed >> 32) as u32, packed as u32);
    (token & 1, executor)
}
