//! Tests the simulation through its public API, and tests Evenkeel's runtime with it.

mod connections;
mod determinism;
mod drains;
#[path = "../examples/jobs/engine.rs"]
mod engine;
mod expectations;
mod fleets;
mod handover;
mod kit;
mod late_create;
mod manual;
mod processes;
#[cfg(programs)]
mod programs;
mod readme;
mod reports;
mod runtime;
mod scripts;
mod seeded;
mod silence;
#[cfg(programs)]
mod storage;
mod workers;
mod wrapper;
