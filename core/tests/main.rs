//! All that is tried from outside this crate, in one program: each further one would be linked anew.

mod costs;
mod ends;
mod harness;
mod large;
mod purity;
mod reporting;
mod scenarios;
mod types;
