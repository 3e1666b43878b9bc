//! The deterministic simulator. It runs the production [`Controller`](evenkeel::core::Controller)
//! against the fake cluster ([`World`](evenkeel::fake::World)) in virtual time, with all randomness
//! derived from a seed.
//!
//! A given setup always produces the same run, byte for byte. [`Report::digest`] is a hash of every
//! input and output.
//!
//! - [`Simulation`] is one run: it drives a [`Setup`] and an [`Engine`](engine::Engine) through
//!   virtual time.
//! - A [`TestCase`](test_case::TestCase) describes a run as data, including all injected faults.
//!   [`search`] generates test cases from seeds, checks the [`invariants`] in each run, and shrinks
//!   the test cases that violate one.
//! - [`cluster_fault`] starts and ends the faults of the fake cluster.
//! - [`pages`] renders test case runs as HTML reports.

//! - `backend`, with the feature of that name, simulates a fleet on a batch scheduler or a cloud.
//!   It has a [`Case`](search::Case) of its own, which `search` runs and shrinks.
//! - [`check`] runs hand-written scenario files, which assert each action of the controller.

#[cfg(feature = "backend")]
pub mod backend;
pub mod case_file;
pub mod check;
pub mod cluster_fault;
pub mod coverage;
pub mod engine;
pub mod explore;
pub mod generate;
pub mod invariants;

pub mod pages;
pub mod recorder;
mod report;
pub mod search;
mod simulation;
pub mod test_case;
pub mod timeline;

pub use report::Report;
pub use simulation::{FleetSummary, Setup, Simulation};
