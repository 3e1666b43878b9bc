//! The hook through which a simulated cluster sees what a fleet's runtime does, to check it.

use evenkeel_core::{ActionId, Controller, Output, Time, input::Shutdown, observed::Input};
use std::io::Write;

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
    /// The next call of `Cluster::submit` sends the request for this action.
    Sending(Time, ActionId),
    /// The engine has dropped the fleet, which shuts down in this mode unless a shutdown has begun.
    Dropped(Shutdown),
}
