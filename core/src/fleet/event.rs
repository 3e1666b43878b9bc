//! The inputs of a [`FleetController`](super::FleetController).

use super::{command::CommandId, owner::port::Response, policy::LifetimePolicy, stand_in::StandIn};
use crate::{
    input::Shutdown,
    observed::{Input, Outcome},
    types::{ExecutorId, Name, Span},
};
use serde::Serialize;

/// Something that has happened to a fleet.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[allow(clippy::large_enum_variant, reason = "nearly all events are inputs")]
pub enum Event {
    /// An input for the [`Controller`](crate::Controller), other than the outcome of an action.
    Input(Input),
    /// The outcome of a [`Command::Write`](super::Command::Write).
    Written(CommandId, Outcome),
    /// The response to a [`Command::Owner`](super::Command::Owner).
    Owner(CommandId, Response),
    /// The engine has changed how long the executors may live.
    Policy(LifetimePolicy),
    /// The cluster has a pod or a claim of the fleet without an owner.
    Ownerless,
    /// The engine has lost an executor, which is killed after `within` unless it registers again.
    Lost {
        /// The executor.
        executor: ExecutorId,
        /// The engine's reason.
        #[serde(rename = "message")]
        reason: Name,
        /// The grace period.
        within: Span,
    },
    /// The Lease that was just acquired has targets. The result of the acquisition follows.
    TargetsFound {
        /// The UID of the executors' owner when the targets were saved.
        owner: Option<String>,
    },
    /// The engine has sent the changes that [`RestoreTargets`](super::Command::RestoreTargets) caused.
    TargetsRestored,
    /// The engine limits the duration of a shutdown. [`Span::AUTO`] is 10 minutes after the last drain.
    LimitShutdown(Span),
    /// The fleet has no engine that registers executors and confirms drains, or may have none.
    StandIn(StandIn),
    /// The engine has dropped the fleet.
    Dropped {
        /// The shutdown that the engine has requested.
        requested: Option<Shutdown>,
        /// Whether the engine has no handle left, and still waits for the shutdown.
        is_stranded: bool,
    },
}

impl From<Input> for Event {
    fn from(input: Input) -> Self {
        Self::Input(input)
    }
}
