//! The engine's side of a life: who registers, reports and releases executors. Plug in your own to have it driven through
//! every fault that the simulator knows.

mod basic;
mod pool;

pub use basic::{BasicEngine, EngineBehavior};

use crate::test_case::EngineFault;
use evenkeel::core::{
    Config, ExecutorId, Group, Input, Span, Status, Time,
    config::EngineMode,
    input::{DesiredChange, EngineReport, GroupWish},
    output::Notice,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// What an engine does about what it hears. Times are the world's; everything is to follow from what it was told and
/// from [`Say::chance`], so that a life can be repeated.
///
/// An engine lives as long as the fleet: where its controller's process dies, the next controller is told everything
/// anew ([`restarted`](Engine::restarted)). What it says meanwhile reaches nobody.
pub trait Engine {
    /// An executor's process runs, and can reach the engine: it says who it is and of which group.
    fn connected(&mut self, executor: ExecutorId, group: &Group, ctx: &mut EngineContext<'_>);

    /// An executor's process is gone.
    fn disconnected(&mut self, executor: ExecutorId, ctx: &mut EngineContext<'_>);

    /// The controller tells it something.
    fn told(&mut self, notice: &Notice, ctx: &mut EngineContext<'_>);

    /// An older process, which lives on beside the one that it talks to, tells something.
    fn overheard(&mut self, _driver: u32, _notice: &Notice, _ctx: &mut EngineContext<'_>) {}

    /// The controller's status has changed.
    fn status(&mut self, status: &Arc<Status>, ctx: &mut EngineContext<'_>);

    /// A timer that it set has run out.
    fn timer(&mut self, token: u64, ctx: &mut EngineContext<'_>);

    /// It talks to a controller that has just been started, and that has been told what is wanted: what it knows of
    /// executors is its own to repeat.
    fn restarted(&mut self, ctx: &mut EngineContext<'_>);

    /// It is to misbehave so. An engine that can't does nothing.
    fn misbehave(&mut self, _fault: EngineFault, _ctx: &mut EngineContext<'_>) {}

    /// Faults are over: from now on it does as it should, and lets go what is more than it wants.
    fn calm(&mut self, ctx: &mut EngineContext<'_>);

    /// What it still waits for, and the law that is broken if that never comes. The fleet is not at rest before.
    fn waits_for(&self) -> Option<(&'static str, String)> {
        None
    }
}

/// The engine that a fleet of that config has where nobody plugs in another: a plain one, a pool, or none.
#[must_use]
pub fn default_engine(behavior: EngineBehavior, config: &Config) -> Box<dyn Engine> {
    match config.engine {
        EngineMode::None => Box::new(NoEngine),
        _ if config.every_group().any(|group| group.pool) => Box::<pool::PoolEngine>::default(),
        EngineMode::Registering => Box::new(BasicEngine::new(behavior, config.clone())),
    }
}

/// How an engine speaks, and what it may draw from.
pub struct EngineContext<'a> {
    /// The world's clock.
    pub now: Time,
    /// All its chance.
    pub chance: &'a mut fastrand::Rng,
    /// What is wanted of each group; a group that is not there is not wanted at all.
    pub wanted: &'a BTreeMap<Group, GroupWish>,
    /// The number of the process whose controller it talks to; None: there is none just now.
    pub driver: Option<u32>,
    /// Whether that controller holds the lease, and acts.
    pub leads: bool,
    pub(crate) violation: &'a mut Option<(&'static str, String)>,
    pub(crate) inputs: &'a mut Vec<(Span, Input)>,
    pub(crate) timers: &'a mut Vec<(Span, u64)>,
}

impl EngineContext<'_> {
    /// Reports something of an executor, so long from now.
    pub fn report(&mut self, after: Span, report: EngineReport) {
        self.inputs.push((after, Input::Engine(report)));
    }

    /// Changes what it wants, so long from now. Targets are the simulator's own business.
    pub fn want(&mut self, after: Span, change: DesiredChange) {
        self.inputs.push((after, Input::Desired(change)));
    }

    /// Lets executors go (SHRINK-2).
    pub fn release(&mut self, after: Span, executors: BTreeSet<ExecutorId>) {
        self.want(
            after,
            DesiredChange {
                release: executors,
                ..DesiredChange::default()
            },
        );
    }

    /// A law of the engine's own is broken: the life ends with that.
    pub fn breaks(&mut self, invariant: &'static str, message: String) {
        self.violation.get_or_insert((invariant, message));
    }

    /// Sets a timer; the token says which.
    pub fn wake(&mut self, after: Span, token: u64) {
        self.timers.push((after, token));
    }
}

/// There is no engine (`engine: none`): nobody registers.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoEngine;

impl Engine for NoEngine {
    fn connected(&mut self, _: ExecutorId, _: &Group, _: &mut EngineContext<'_>) {}
    fn disconnected(&mut self, _: ExecutorId, _: &mut EngineContext<'_>) {}
    fn told(&mut self, _: &Notice, _: &mut EngineContext<'_>) {}
    fn status(&mut self, _: &Arc<Status>, _: &mut EngineContext<'_>) {}
    fn timer(&mut self, _: u64, _: &mut EngineContext<'_>) {}
    fn restarted(&mut self, _: &mut EngineContext<'_>) {}
    fn calm(&mut self, _: &mut EngineContext<'_>) {}
}

// Earlier names, for programs that were written against them.
#[doc(hidden)]
pub use self::{
    BasicEngine as Plain, EngineBehavior as Habits, EngineContext as Say, default_engine as usual,
};
