//! Support for tests that span Evenkeel's crates: a real control plane to run against, and the
//! suite that every cluster adapter must pass.
//!
//! These are test utilities, so they panic on failure, with enough context to diagnose it.

pub mod compliant;
pub mod control_plane;
pub mod end_to_end;
pub mod engine;
pub mod fidelity;
pub mod manifests;
pub mod node;
mod ports;
#[path = "../../adapters/tests/skip.rs"]
mod skip;
pub mod stage;
pub mod usage;
pub mod workers;

pub use ports::free_port;
pub use skip::{skip, skip_named};
