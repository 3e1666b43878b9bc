//! The parts of the control API's responses that the subcommands need.

use crate::{exit::CliError, messages};
use evenkeel::{core::plan::Unmet, status::FleetStatus};
use serde::Deserialize;

/// Returns the error for a group that the fleet does not have.
pub fn unknown_group(fleet: &FleetStatus, group: &str) -> CliError {
    let available: Vec<_> = fleet.groups.keys().map(|name| &**name).collect();
    let (fleet, available) = (&fleet.fleet, available.join(", "));
    format!("fleet {fleet} has no group {group:?}; available groups: {available}").into()
}

/// Returns whether any group of the fleet misses its target for the given reason.
pub fn has_unmet(fleet: &FleetStatus, unmet: Unmet) -> bool {
    let mut groups = fleet.groups.values();
    groups.any(|group| group.unmet.contains_key(&unmet))
}

/// The response of `GET /v1/executors`: all executors that still exist.
#[derive(Deserialize)]
pub struct Executors {
    pub executors: Vec<Executor>,
}

impl Executors {
    /// Returns a hint that lists the executors, for appending to a "not found" error.
    pub fn hint(&self) -> String {
        let ids: Vec<_> = self
            .executors
            .iter()
            .map(|executor| executor.id.clone())
            .collect();
        match ids.is_empty() {
            true => String::new(),
            false => format!("; available executors: {}", messages::ids(ids)),
        }
    }
}

/// One executor in the response.
#[derive(Deserialize)]
pub struct Executor {
    pub id: String,
    // Controllers before 0.2 do not send this field.
    #[serde(default)]
    pub number: Option<u32>,
    #[serde(default)]
    pub age_ms: Option<u64>,
    pub group: String,
    pub class: String,
    pub registered: bool,
    #[serde(default)]
    pub idle: bool,
    /// The rule under which the executor is being removed, if any.
    pub leaves_by: Option<String>,
    /// The user that has hired the executor from a pool, if any.
    pub hired_by: Option<String>,
}

impl Executor {
    /// Returns whether the executor has not exited yet.
    pub fn is_alive(&self) -> bool {
        !matches!(&*self.class, "failed" | "succeeded")
    }
}
