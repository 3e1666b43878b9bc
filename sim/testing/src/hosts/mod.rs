//! Runs the simulated processes, each on its own tokio runtime.

pub(crate) mod links;
pub(crate) mod lockstep;
mod process;
#[cfg(feature = "turmoil")]
pub(crate) mod turmoil;

use self::links::HostFaults;
use evenkeel::Time;
use futures::future::LocalBoxFuture;

/// The driver's host name. A worker's is its pod's IP address.
pub(crate) const DRIVER: &str = "driver";

/// The main task of a process.
pub(crate) type Program = LocalBoxFuture<'static, ()>;

/// A set of hosts, each of which runs at most one process.
pub(crate) trait Hosts {
    /// Starts a process at `now`, or as soon as possible afterward.
    fn start(&mut self, host: &str, now: Time, program: Program);

    /// Drops all tasks of the host's process.
    fn kill(&mut self, host: &str);

    /// Ends a process with its machine. Its peers receive nothing.
    fn power_off(&mut self, host: &str);

    /// Resets both ends of the host's connections, if the hosts have a network.
    fn reset_connections(&mut self, _host: &str) {}

    /// Replaces the lasting faults. The clock of a frozen host keeps advancing.
    fn set_faults(&mut self, now: Time, faults: HostFaults);

    /// Announces the time of the calls that follow.
    fn set_time(&mut self, _now: Time) {}

    /// Plans a step for each idle process whose tasks have been woken.
    fn schedule_woken(&mut self, _now: Time) {}

    /// Returns the time of the next step, or `None` if there is nothing to run.
    fn next_step(&self) -> Option<Time>;

    /// Runs the next step. Returns its host, unless the step runs several.
    fn step(&mut self) -> Option<&str>;

    /// Returns a function that tells a running process the current time, if time passes within a step.
    fn clock(&self) -> Option<Clock> {
        None
    }
}

pub(crate) type Clock = fn() -> Option<Time>;
