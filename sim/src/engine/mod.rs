//! The simulated engine, which registers, reports on and releases executors. Implement [`Engine`]
//! to test your own engine against every fault that the simulator can inject.

mod basic;
mod duties;
mod pool;
mod workers;

pub use basic::{BasicEngine, EngineBehavior};
pub(crate) use duties::CheckedEngine;
pub use duties::Duties;

use crate::test_case::EngineFault;
use evenkeel::core::{
    Config, Controller, ExecutorId, Group, Span, Status, Time,
    config::EngineMode,
    input::{DesiredChange, DesiredGroup},
    observed::Input,
    output::{Notice, Why},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Callbacks through which the simulator drives an engine. All times are simulation times. To keep
/// runs reproducible, an implementation must depend only on these calls and on
/// [`EngineContext::chance`].
///
/// An engine outlives controller processes. When one dies, the engine must resend its state to the
/// next one ([`restarted`](Engine::restarted)). Anything that it sends while no controller is
/// running is dropped.
pub trait Engine {
    /// Called when an executor's process has started and connected to the engine.
    fn connected(&mut self, executor: ExecutorId, group: &Group, ctx: &mut EngineContext<'_>);

    /// Called when an executor's process has exited.
    fn disconnected(&mut self, executor: ExecutorId, ctx: &mut EngineContext<'_>);

    /// Called when the current controller emits a notice.
    fn told(&mut self, notice: &Notice, ctx: &mut EngineContext<'_>);

    /// Called when an older controller process, which still runs beside the current one, emits a
    /// notice.
    fn overheard(&mut self, _driver: u32, _notice: &Notice, _ctx: &mut EngineContext<'_>) {}

    /// Called when the API server has applied a controller's delete of an executor's pod.
    fn deleted(&mut self, _executor: ExecutorId, _rule: Why, _ctx: &mut EngineContext<'_>) {}

    /// Called when the controller's status changes.
    fn status(&mut self, status: &Arc<Status>, ctx: &mut EngineContext<'_>);

    /// Called when a timer that was set with [`EngineContext::wake`] fires.
    fn timer(&mut self, token: u64, ctx: &mut EngineContext<'_>);

    /// Called after the engine has switched to another controller, which has already received the
    /// desired state. The engine must resend what it knows about executors, such as their
    /// registrations.
    fn restarted(&mut self, ctx: &mut EngineContext<'_>);

    /// Injects a fault into the engine. The default implementation ignores it.
    fn misbehave(&mut self, _fault: EngineFault, _ctx: &mut EngineContext<'_>) {}

    /// Called when fault injection ends. From then on, the engine must behave correctly and release
    /// excess executors.
    fn calm(&mut self, ctx: &mut EngineContext<'_>);

    /// Returns the id of an invariant and a description of what the engine is still waiting for, if
    /// anything. The fleet has not converged until this returns `None`; if that never happens, the
    /// invariant is reported as violated.
    fn waits_for(&self) -> Option<(&'static str, String)> {
        None
    }

    /// Returns how soon the engine promises to fulfill its duties, which
    /// [`play_with`](crate::search::play_with) checks.
    fn duties(&self) -> Duties {
        Duties::default()
    }
}

/// Returns the built-in engine that matches `config`: [`BasicEngine`], a pool, self-reporting
/// workers, or [`NoEngine`].
#[must_use]
pub fn default_engine(behavior: EngineBehavior, config: &Config) -> Box<dyn Engine> {
    match config.engine {
        EngineMode::None => Box::new(NoEngine),
        _ if config.every_group().any(|group| group.pool) => Box::<pool::PoolEngine>::default(),
        _ if config
            .every_group()
            .any(|group| group.self_reporting.is_some()) =>
        {
            Box::new(workers::Workers::new(config.clone()))
        }
        EngineMode::Registering => Box::new(BasicEngine::new(behavior, config.clone())),
    }
}

/// Passed to each [`Engine`] callback, to read the simulation's state, send inputs to the
/// controller and set timers.
pub struct EngineContext<'a> {
    /// Current simulation time.
    pub now: Time,
    /// Seeded random number generator. The engine must not use any other source of randomness.
    pub chance: &'a mut fastrand::Rng,
    /// Desired state of each group. Removed groups are absent.
    pub wanted: &'a BTreeMap<Group, DesiredGroup>,
    /// Number of the controller process that the engine is connected to, or `None` if no controller
    /// is running.
    pub driver: Option<u32>,
    /// Whether the current controller holds the lease and is active.
    pub leads: bool,
    /// The current controller, or `None` if it is paused or none is running.
    pub(crate) controller: Option<&'a Controller>,
    pub(crate) violation: &'a mut Option<(&'static str, String)>,
    pub(crate) inputs: &'a mut Vec<(Span, Input)>,
    /// The executors whose process exits now, in a pod that restarts it.
    pub(crate) exits: &'a mut Vec<ExecutorId>,
    pub(crate) timers: &'a mut Vec<(Span, u64)>,
}

impl EngineContext<'_> {
    /// Sends a report about an executor to the controller after the delay `after`.
    pub fn report(&mut self, after: Span, report: impl Into<Input>) {
        self.inputs.push((after, report.into()));
    }

    /// Sends a change of the desired state after the delay `after`. Leave targets to the simulator,
    /// which sets them itself.
    pub fn want(&mut self, after: Span, change: DesiredChange) {
        self.inputs.push((after, Input::Desired(change)));
    }

    /// Releases `executors` after the delay `after` (SHRINK-2).
    pub fn release(&mut self, after: Span, executors: BTreeSet<ExecutorId>) {
        self.want(
            after,
            DesiredChange {
                release: executors,
                ..DesiredChange::default()
            },
        );
    }

    /// Reports a violation of one of the engine's own invariants, which ends the run.
    pub fn breaks(&mut self, invariant: &'static str, message: String) {
        self.violation.get_or_insert((invariant, message));
    }

    /// Sets a timer that calls [`Engine::timer`] with `token` after the delay `after`.
    pub fn wake(&mut self, after: Span, token: u64) {
        self.timers.push((after, token));
    }
}

/// The engine for `engine: none`. It does nothing, so no executor registers.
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

    fn duties(&self) -> Duties {
        Duties::NONE
    }
}
