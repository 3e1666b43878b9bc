//! Randomized search: generates test cases from seeds, checks the invariants, and shrinks test
//! cases that violate one.
//!
//! `play` runs one test case, `shrink` minimizes it, `oracle` compares it with a fault-free run,
//! and `jobs` distributes seeds over threads.

mod jobs;
mod oracle;
mod play;
mod shrink;

pub use jobs::{Failure, Progress, Search, SearchResult};
pub use play::{FLEET, RunResult, config, play, play_recorded, play_with};
pub use shrink::{drop_chunks, shrink};
