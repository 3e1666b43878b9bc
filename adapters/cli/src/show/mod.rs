//! How a run is shown: live on a terminal, line by line, or as JSON.

pub mod json;
mod level;
pub mod lines;
pub mod live;
pub mod printer;
mod terminal;

pub use terminal::is_log_suppressed;

use crate::run::{running_fleet::Event, tally::Summary};
use evenkeel::core::{Span, Status, input::Shutdown};
use std::{collections::BTreeMap, io, sync::Arc};

/// What is run, to be told at the start.
#[derive(Clone, Debug)]
pub struct RunInfo {
    /// The fleet's name.
    pub fleet: String,
    /// Where it runs, in words.
    pub cluster: String,
    /// How many groups there are.
    pub groups: usize,
    /// How many executors they want in all.
    pub desired: u64,
    /// Where its control API is, if anywhere.
    pub url: Option<String>,
}

/// Shows a run. An error means that nobody is there any more to be shown anything.
pub trait RunView: Send {
    /// The run begins.
    fn begin(&mut self, info: &RunInfo) -> io::Result<()>;

    /// Something happened.
    fn event(&mut self, now: Span, event: &Event) -> io::Result<()>;

    /// The fleet is kept no more, for this reason.
    fn failed(&mut self, now: Span, reason: &str) -> io::Result<()> {
        self.event(now, &Event::Trouble(reason.to_owned().into()))
    }

    /// Something is good to know.
    fn note(&mut self, now: Span, message: &str) -> io::Result<()> {
        self.event(now, &Event::Trouble(message.to_owned().into()))
    }

    /// The status has changed.
    fn status(&mut self, now: Span, status: &Arc<Status>) -> io::Result<()>;

    /// Time has passed; comes several times a second.
    fn tick(&mut self, now: Span, calls: &BTreeMap<&'static str, u64>) -> io::Result<()>;

    /// The fleet is being ended; or left to whoever keeps it, where `how` is None.
    fn stopping(&mut self, now: Span, policy: Option<Shutdown>, reason: &str) -> io::Result<()>;

    /// The run is over.
    fn end(&mut self, now: Span, summary: &Summary) -> io::Result<()>;
}

/// What a shutdown does, in words.
pub fn describe_shutdown(policy: Option<Shutdown>) -> &'static str {
    match policy {
        Some(Shutdown::Delete) => "deleting all executors",
        Some(Shutdown::Drain) => "draining all executors, then deleting them",
        Some(Shutdown::Leave) => "leaving the executors running",
        None => "the fleet was not kept by this controller, and stays as it is",
    }
}
