//! What the control API says of a fleet, as far as commands need it.

use crate::{exit::CliError, messages};
use evenkeel::{core::plan::Unmet, status::FleetStatus};
use serde::Deserialize;

/// There is no such group.
pub fn unknown_group(fleet: &FleetStatus, group: &str) -> CliError {
    let available: Vec<_> = fleet.groups.keys().map(|name| &**name).collect();
    let (fleet, available) = (&fleet.fleet, available.join(", "));
    format!("fleet {fleet} has no group {group:?}; it has {available}").into()
}

/// Whether that keeps any group of a fleet from its target.
pub fn has_unmet(fleet: &FleetStatus, unmet: Unmet) -> bool {
    let mut groups = fleet.groups.values();
    groups.any(|group| group.unmet.contains_key(&unmet))
}

/// All that are not gone.
#[derive(Deserialize)]
pub struct Executors {
    pub executors: Vec<Executor>,
}

impl Executors {
    /// Which there are, to be said after one that is not.
    pub fn hint(&self) -> String {
        let ids: Vec<_> = self
            .executors
            .iter()
            .map(|executor| executor.id.clone())
            .collect();
        match ids.is_empty() {
            true => String::new(),
            false => format!("; there are {}", messages::ids(ids)),
        }
    }
}

/// One of them.
#[derive(Deserialize)]
pub struct Executor {
    pub id: String,
    // Controllers before 0.2 don't tell.
    #[serde(default)]
    pub number: Option<u32>,
    #[serde(default)]
    pub age_ms: Option<u64>,
    pub group: String,
    pub class: String,
    pub registered: bool,
    /// The rule by which it is let go.
    pub leaves_by: Option<String>,
}

impl Executor {
    /// Whether its end is still to come.
    pub fn is_alive(&self) -> bool {
        !matches!(&*self.class, "failed" | "succeeded")
    }
}
