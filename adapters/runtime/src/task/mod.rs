//! The task that runs a fleet's [`FleetController`](evenkeel_core::fleet::FleetController). It builds
//! the requests for its commands, sends them, and feeds the results back, but makes no decisions.

mod check;
mod commands;
mod disk;
mod lease_requests;
mod lists;
mod owner_requests;
mod run;
pub(crate) mod state;
mod steps;
pub(crate) mod target_saver;
mod targets;
#[cfg(test)]
mod tests;
mod verdicts;
mod wakeup;
mod warnings;
pub(crate) mod write_permit;
mod writes;
