//! Randomized search: generates test cases from seeds, checks the invariants, and shrinks test
//! cases that violate one.
//!
//! `jobs` distributes seeds over threads, and `shrink` minimizes a failure. Both work for the
//! [`Case`] of any simulation. In the main simulation, `play` runs one test case, and `oracle`
//! compares it with a fault-free run.

mod case;
mod jobs;
mod main_case;
mod oracle;
mod play;
mod shrink;

pub use case::{Case, RunSummary, Simplify};
pub use jobs::{Failure, Progress, Search, SearchResult};
pub use play::{FLEET, RunResult, config, play, play_recorded, play_with};
pub use shrink::{drop_chunks, shrink};
