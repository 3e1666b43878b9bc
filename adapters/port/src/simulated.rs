//! The hooks through which a simulated cluster controls and checks a fleet's runtime.

use evenkeel_core::{ActionId, Controller, Output, Time, input::Shutdown, observed::Input};
use jiff::Timestamp;
use std::{io::Write, sync::Arc};

/// Makes a fleet on a simulated [`Cluster`](crate::Cluster) deterministic and observable. It serves
/// the crate `evenkeel-testing`, and is not a stable API.
pub trait Simulated: Send + Sync {
    /// Returns the time for the timestamps that a fleet stores.
    fn wall_clock(&self) -> Timestamp;

    /// Returns the name under which the driver holds the Lease, instead of its process id.
    fn driver_name(&self) -> String;

    /// Returns an observer for a fleet that is about to start.
    fn observer(&self) -> Arc<dyn Observer>;
}

/// Observes one run of one fleet's runtime.
pub trait Observer: Send + Sync {
    /// Handles one step. The runtime calls this synchronously, in the order of the steps.
    fn observe(&self, step: Step<'_>);

    /// Returns a destination for a copy of the flight record, if the observer needs one.
    fn flight_sink(&self) -> Option<Box<dyn Write + Send>>;
}

/// A step of the runtime. All times are on the controller's clock.
#[derive(Clone, Copy, Debug)]
pub enum Step<'a> {
    /// The controller was created.
    Started(&'a Controller),
    /// The controller's config has changed.
    Configured(&'a Controller),
    /// The controller is about to handle an input.
    Input(&'a Controller, Time, &'a Input),
    /// The controller has handled the input, and the runtime is about to execute its outputs.
    Outputs(&'a Controller, Time, &'a [Output]),
    /// The current task is about to submit the request for this action.
    Sending(Time, ActionId),
    /// The engine has dropped the fleet, which shuts down in this mode unless a shutdown has begun.
    Dropped(Shutdown),
}
