//! The deterministic simulator: the very [`Controller`](evenkeel::core::Controller) that production runs, on the
//! fake's [`World`](evenkeel::fake::World), in virtual time, from a seed.
//!
//! The same setup gives the same life, to the byte: [`Report::digest`] is over every input and output.
//!
//! - [`Life`] is one life: a [`Setup`] and an [`Engine`](engine::Engine) are driven through time.
//! - A [`Story`](story::Story) is a life written down, with all that happens in it; [`search`] draws stories from seeds,
//!   plays them with a [`Checker`](judge::Checker) looking on, and makes small what breaks an invariant.
//! - [`pages`] makes pages of stories, to look at in a browser.
//! - [`check`] plays scenario files: one story each, action by action.

pub mod check;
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

// Earlier names, for programs that were written against them.
#[doc(hidden)]
pub use self::{
    FleetSummary as Rested, Simulation as Life, coverage as table, generate as draw,
    test_case as story,
};

/// The earlier name of [`invariants`].
#[doc(hidden)]
pub mod judge {
    pub use crate::invariants::{Checker as Judge, Violation};
}
