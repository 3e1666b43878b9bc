//! Subcommands that manage a running fleet through its control API. A local fleet is found by name.

pub mod args;
mod change;
mod kill;
mod logs;
mod scale;
mod status;
mod stop;

pub use change::{resume, roll, suspend};
pub use kill::{is_executor, kill};
pub use logs::logs;
pub use scale::{is_target, scale};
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

/// How long to wait for a run that has just started to acquire its fleet's lease.
const LEASE_WAIT: Duration = Duration::from_secs(5);

/// Parses an executor ID, executor number or pod name. Returns the fleet, which only a pod name
/// contains, and the ID or number.
fn parse_executor(text: &str) -> Result<(Option<String>, &str), CliError> {
    let (fleet, id) = match text.rsplit_once("-exec-") {
        Some((fleet, id)) => (Some(fleet.to_owned()), id),
        None => (None, text),
    };
    if id.parse::<ExecutorId>().is_err() && id.parse::<u32>().is_err() {
        let reason = "is not a valid executor; use an ID such as 1-3, or a pod name";
        return Err(format!("{text:?} {reason}").into());
    }
    Ok((fleet, id))
}

impl FleetSelector {
    /// Returns a client for the control API of the selected fleet.
    pub fn api(&self) -> Result<Api, CliError> {
        Api::resolve(self.fleet.as_deref(), self.token_file.as_ref())?
            .trusting(self.ca_file.as_ref())
    }

    /// Returns a client for the run that holds the lease, and the fleet's status. A standby run
    /// would accept a change without affecting the fleet, so it is only used if selected
    /// explicitly, by run number or URL.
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
                    "this run of {name} is waiting for the lease, which another controller holds \
                     or held until recently; to address this run anyway, specify {run}"
                );
                return Err(reason.into());
            }
            sleep(Duration::from_millis(100));
        }
    }

    /// Returns the selector and the required argument that follows the fleet. If the fleet is
    /// omitted, clap parses that argument as the fleet.
    fn split_argument(
        &self,
        argument: Option<&str>,
        description: &str,
    ) -> Result<(Self, String), CliError> {
        let mut selector = self.clone();
        let argument = argument
            .map(str::to_owned)
            .or_else(|| selector.fleet.take());
        let argument = argument.ok_or_else(|| format!("{description} is required; see --help"))?;
        Ok((selector, argument))
    }
}
