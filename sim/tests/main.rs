//! The crate's integration tests, combined into one binary to avoid linking each separately.

#[cfg(feature = "backend")]
mod backend;
mod canon;
mod command;
mod config_coverage;
mod corpus;
mod duties;
mod explore;
mod fallbacks;
mod faults;
mod fuzz;
mod operator;
mod pages;
mod scenarios;
mod simulations;
mod targets;
mod terminations;
