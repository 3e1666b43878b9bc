//! The state machine that makes every decision about a fleet.
//!
//! [`FleetController`] wraps a [`Controller`](crate::Controller), which decides about executors. It
//! adds the decisions that need other objects or other requests: the owner and its timer, Secrets,
//! annotations, restricted pods, saved targets, grace periods, the limits of a shutdown, and the reports
//! of a missing engine. It may delay an input of the controller, but it never changes one.
//!
//! This module serves the runtime and the simulator, and is not a stable API.

mod adoption;
mod annotations;
mod command;
mod controller;
mod event;
mod lease;
mod lost;
mod owner;
mod policy;
mod replacements;
mod restriction;
mod secrets;
mod shutdown;
mod stand_in;
mod targets;

pub use self::{
    command::{Abandoned, ActionWrite, Command, CommandId, SecretId, Warning, Write},
    controller::{FleetController, Settings},
    event::Event,
    owner::{SUSPENDED, ownership::OwnerSupport, port::*},
    policy::{LifetimePolicy, OwnerChoice},
    restriction::asks_for_restricted,
    stand_in::StandIn,
};
