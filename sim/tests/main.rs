//! All that is tried from outside this crate, in one program: each further one would be linked anew.

mod canon;
mod config_coverage;
mod corpus;
mod explore;
mod fallbacks;
mod faults;
mod fuzz;
mod pages;
mod scenarios;
mod simulations;
mod terminations;
