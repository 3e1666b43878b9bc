//! The summary of a simulation run.

use evenkeel::core::Status;
use serde::Serialize;
use std::collections::BTreeMap;

/// Summary of a simulation run.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Report {
    /// Hexadecimal hash of every input and output of every controller and of the final cluster
    /// state. Runs with the same setup have the same digest.
    pub digest: String,
    /// Duration of the run, in virtual milliseconds.
    pub virtual_ms: u64,
    /// Number of inputs that the controllers handled.
    pub inputs: u64,
    /// Number of controller processes that were started, whether in sequence or concurrently.
    pub controllers: u64,
    /// Number of writes that the API server applied, by verb: `create`, `delete`, `mark`, `resize`,
    /// `create claim`, `delete claim`.
    pub effects: BTreeMap<&'static str, u64>,
    /// Number of executors that were reported as lost, by cause.
    pub lost: BTreeMap<&'static str, u64>,
    /// Number of the fleet's pods that exist at the end of the run.
    pub pods: u64,
    /// Number of the fleet's claims that exist at the end of the run.
    pub claims: u64,
    /// Status of the fleet at the end of the run.
    pub status: Status,
    /// Whether the controller completed a shutdown.
    pub finished: bool,
    /// How often each situation of a Fleet has occurred.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub situations: BTreeMap<&'static str, u64>,
}
