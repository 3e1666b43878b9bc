//! Finds executor processes that are still running on this machine after their fleet's last run has
//! ended.

use crate::{client::local, messages, runtime::runtime};
use evenkeel::process::ProcessCluster;
use evenkeel_driver::command::state_root;
use std::{fs, path::Path};

/// Describes the leftover executors of one fleet, or of all fleets, and how to terminate them.
/// Returns `None` if there are none.
pub fn describe(fleet: Option<&str>) -> Option<String> {
    let root = state_root()?;
    let fleets = match fleet {
        Some(fleet) => vec![fleet.to_owned()],
        None => {
            let entries = fs::read_dir(&root).ok()?.flatten();
            let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
            let mut names: Vec<_> = names.filter(|name| local::is_name(name)).collect();
            names.sort_unstable();
            names
        }
    };
    let descriptions = fleets.iter().filter_map(|fleet| {
        let ids = executor_ids(&root.join(fleet), fleet)?;
        let (count, ids) = (messages::executors(ids.len() as u64), messages::ids(ids));
        Some(format!(
            "{fleet} left {count} running: {ids}; to terminate them, run its fleet file again, \
             then `evenkeel stop {fleet} --executors delete`"
        ))
    });
    let descriptions: Vec<_> = descriptions.collect();
    (!descriptions.is_empty()).then(|| descriptions.join("; "))
}

/// Returns the IDs of the executors in a state directory, unless a run that is not visible from
/// here still holds their lease.
fn executor_ids(state_dir: &Path, fleet: &str) -> Option<Vec<String>> {
    let result = runtime()
        .ok()?
        .block_on(ProcessCluster::inspect(state_dir, fleet));
    let (listing, lease) = result.ok()?;
    if lease
        .as_ref()
        .and_then(evenkeel_runtime::keeper_of)
        .is_some()
    {
        return None;
    }
    let pods = listing.pods.into_iter();
    let ids: Vec<_> = pods
        .filter_map(|pod| Some(pod.labels.executor?.to_string()))
        .collect();
    (!ids.is_empty()).then_some(ids)
}
