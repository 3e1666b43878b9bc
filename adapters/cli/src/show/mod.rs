//! The output of a run: a live terminal view, plain lines, or JSON.

pub mod json;
mod level;
pub mod lines;
pub mod live;
mod terminal;

pub use evenkeel_driver::command::{RunInfo, RunView};
pub use terminal::is_log_suppressed;

use evenkeel::{
    Handle,
    core::{Group, Status, input::Shutdown},
    status::GroupView,
};
use std::collections::BTreeMap;

/// Returns the groups of `status`, with the numbers of queued executors that `fleet` has for them.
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
        None => {
            "this controller does not hold the lease, and changes nothing while its holder is alive"
        }
    }
}
