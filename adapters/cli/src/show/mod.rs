//! The output of a run: a live terminal view, plain lines, or JSON.

pub mod json;
mod level;
pub mod lines;
pub mod live;
pub mod printer;
mod terminal;

pub use terminal::is_log_suppressed;

use crate::run::{running_fleet::Event, tally::Summary};
use evenkeel::{
    Handle,
    core::{Group, Span, Status, input::Shutdown},
    status::GroupView,
};
use std::{collections::BTreeMap, io, sync::Arc};

/// A description of the run, shown when it starts.
#[derive(Clone, Debug)]
pub struct RunInfo {
    /// The fleet's name.
    pub fleet: String,
    /// Human-readable description of the cluster.
    pub cluster: String,
    /// Number of groups.
    pub groups: usize,
    /// Total desired number of executors.
    pub desired: u64,
    /// The URL of the control API, if it is served over TCP.
    pub url: Option<String>,
}

/// Displays the progress of a run. An error from any method means that no more output can be
/// written.
pub trait RunView: Send {
    /// Called when the run starts.
    fn begin(&mut self, info: &RunInfo) -> io::Result<()>;

    /// Called for each event from the fleet.
    fn event(&mut self, now: Span, event: &Event) -> io::Result<()>;

    /// Called when the run ends with an error.
    fn failed(&mut self, now: Span, reason: &str) -> io::Result<()> {
        self.event(now, &Event::Trouble(reason.to_owned().into()))
    }

    /// Shows an informational message.
    fn note(&mut self, now: Span, message: &str) -> io::Result<()> {
        self.event(now, &Event::Trouble(message.to_owned().into()))
    }

    /// Called when the fleet's status changes.
    fn status(&mut self, now: Span, status: &Arc<Status>) -> io::Result<()>;

    /// Called several times per second, with the number of API requests by verb.
    fn tick(&mut self, now: Span, calls: &BTreeMap<&'static str, u64>) -> io::Result<()>;

    /// Called when the shutdown begins. `policy` is `None` if this run does not hold the lease and
    /// leaves the fleet unchanged.
    fn stopping(&mut self, now: Span, policy: Option<Shutdown>, reason: &str) -> io::Result<()>;

    /// Called when the run has ended.
    fn end(&mut self, now: Span, summary: &Summary) -> io::Result<()>;
}

/// Returns the groups of `status`, with the precise reasons that `fleet` has for them.
fn group_views(fleet: Option<&Handle>, status: &Status) -> BTreeMap<Group, GroupView> {
    match fleet {
        Some(fleet) => fleet.group_views(status),
        None => {
            let groups = status.groups.iter();
            groups
                .map(|(name, group)| (name.clone(), GroupView::new(group, None)))
                .collect()
        }
    }
}

/// Describes what a shutdown with the given policy does.
pub fn describe_shutdown(policy: Option<Shutdown>) -> &'static str {
    match policy {
        Some(Shutdown::Delete) => "deleting all executors",
        Some(Shutdown::Drain) => "draining all executors, then deleting them",
        Some(Shutdown::Leave) => "leaving the executors running",
        None => "this controller does not hold the lease, so the fleet is unchanged",
    }
}
