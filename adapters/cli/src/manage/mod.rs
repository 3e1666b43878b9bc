//! Commands for a fleet that runs: they ask its control API, on this machine by its name.

pub mod args;
mod change;
mod kill;
mod logs;
mod status;
mod stop;

pub use change::{is_target, resume, roll, scale, suspend};
pub use kill::{is_executor, kill};
pub use logs::logs;
pub use status::status;
pub use stop::stop;

use crate::{
    client::{api::Api, local, responses},
    exit::CliError,
};
use args::FleetSelector;
use evenkeel::{
    core::{ExecutorId, plan::Unmet},
    status::FleetStatus,
};
use std::{
    thread::sleep,
    time::{Duration, Instant},
};

/// A run that has just begun has its fleet's lease by then.
const LEASE_WAIT: Duration = Duration::from_secs(5);

/// The executor that is meant by its id, its number or the name of its pod, and its fleet where that says it.
fn parse_executor(text: &str) -> Result<(Option<String>, &str), CliError> {
    let (fleet, id) = match text.rsplit_once("-exec-") {
        Some((fleet, id)) => (Some(fleet.to_owned()), id),
        None => (None, text),
    };
    if id.parse::<ExecutorId>().is_err() && id.parse::<u32>().is_err() {
        let reason = "is no executor; write its id, as 1-3, or its pod's name";
        return Err(format!("{text:?} {reason}").into());
    }
    Ok((fleet, id))
}

impl FleetSelector {
    /// Where that is asked.
    pub fn api(&self) -> Result<Api, CliError> {
        Api::resolve(self.fleet.as_deref(), self.token_file.as_ref())
    }

    /// The run that is to change something, and how its fleet stands. One that waits for the lease would take the order, and the
    /// fleet go on unchanged: that one has to be named by its number, or by where it is.
    fn leader(&self) -> Result<(Api, FleetStatus), CliError> {
        let is_explicit = |name: &String| name.contains('.') || !local::is_name(name);
        let is_explicit = self.fleet.as_ref().is_some_and(is_explicit);
        let api = self.api()?;
        let deadline = Instant::now() + LEASE_WAIT;
        loop {
            let fleet: FleetStatus = api.get("fleet")?;
            if is_explicit || !responses::has_unmet(&fleet, Unmet::NoLease) {
                return Ok((api, fleet));
            }
            if Instant::now() > deadline {
                let (name, run) = (fleet.fleet, api.run_name().unwrap_or_default());
                let reason = format!(
                    "{name} is not kept from here: this run waits for its lease, which another has, or had until just now; {run} means this one all the same"
                );
                return Err(reason.into());
            }
            sleep(Duration::from_millis(100));
        }
    }

    /// Who leaves the fleet out has said the next thing in its place.
    fn split_argument(
        &self,
        argument: Option<&str>,
        description: &str,
    ) -> Result<(Self, String), CliError> {
        let mut selector = self.clone();
        let argument = argument
            .map(str::to_owned)
            .or_else(|| selector.fleet.take());
        let argument = argument.ok_or_else(|| format!("{description} is missing; see --help"))?;
        Ok((selector, argument))
    }
}
