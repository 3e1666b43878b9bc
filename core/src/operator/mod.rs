//! The operator's decisions about one Fleet.
//!
//! [`FleetOperator`] is the engine of the Fleet's controller. It decides about probes, the records and
//! gates of pods, their owners and Secrets, the limits of drains, the disruption budget and the
//! conditions. Two parts are separate, because they also run without a controller: the answer to an
//! eviction, which a standby operator gives too, and the takeover of a Deployment.
//!
//! This module serves the operator and the simulator, and is not a stable API.

mod command;
mod conditions;
mod contact;
mod deadlines;
pub mod evictions;
mod inputs;
mod machine;
mod owners;
pub mod probes;
mod protection;
pub mod references;
pub mod retention;
mod sigterm;
pub mod takeover;
mod worker;
mod writes;

pub use self::{
    command::{Command, NewPod, Owners, Patch, Write},
    conditions::{Condition, Conditions, Errors, TAKES_TASKS, Workers},
    contact::{Habit, Origin, SILENCE},
    inputs::{
        Budgets, Coverage, Existence, Inherited, Listed, Mark, Memory, Method, Spec, Surroundings,
        Written,
    },
    machine::FleetOperator,
    protection::{NO_WEBHOOK, NOT_PERMITTED, budget_name},
    sigterm::Declared,
    worker::Recording,
};

use crate::{ExecutorState, plan::Class};

/// Returns whether a worker's pod exists, and has neither finished nor been deleted.
fn is_live(worker: ExecutorState<'_>) -> bool {
    matches!(worker.class(), Some(Class::Pending | Class::Running))
}
