//! Finds the fleets running on this machine by name. Each run has a Unix socket named after its
//! fleet.

use crate::{
    client::{api::Api, leftovers},
    exit::{CliError, Exit},
};
use evenkeel::status::FleetStatus;
use evenkeel_driver::command::{all_socket_dirs, is_listening};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

/// A run on this machine.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Run {
    fleet: String,
    number: u32,
    path: PathBuf,
}

impl Run {
    fn from_socket(path: PathBuf) -> Option<Self> {
        let name = path.file_name()?.to_str()?.strip_suffix(".sock")?;
        let (fleet, number) = match name.rsplit_once('.') {
            Some((fleet, number)) => (fleet, number.parse().ok()?),
            None => (name, 1),
        };
        Some(Self {
            fleet: fleet.to_owned(),
            number,
            path,
        })
    }

    /// Returns the unique name of the run, such as `demo.1`.
    fn name(&self) -> String {
        format!("{}.{}", self.fleet, self.number)
    }

    /// Returns the name of the run and the cluster that its executors run on.
    fn name_with_cluster(&self) -> String {
        let fleet = Api::from_socket(&self.path).and_then(|api| api.get::<FleetStatus>("fleet"));
        match fleet.ok().and_then(|fleet| fleet.place) {
            Some(cluster) => format!("{} ({cluster})", self.name()),
            None => self.name(),
        }
    }
}

/// Returns the name of the run that serves a socket, such as `demo.1`.
pub fn run_name(socket: &Path) -> Option<String> {
    Some(Run::from_socket(socket.to_owned())?.name())
}

/// Returns all runs on this machine, sorted.
fn all_runs() -> Vec<Run> {
    let dirs = all_socket_dirs().into_iter();
    let files = dirs.filter_map(|dir| fs::read_dir(dir).ok());
    let runs = files.flatten().flatten();
    let runs = runs.filter_map(|file| Run::from_socket(file.path()));
    let mut runs: Vec<Run> = runs
        .filter(|run| is_listening(&run.path).unwrap_or(false))
        .collect();
    runs.sort();
    runs
}

/// Returns the names of the fleets running on this machine.
pub fn fleets() -> BTreeSet<String> {
    all_runs().into_iter().map(|run| run.fleet).collect()
}

/// Returns whether the text is a fleet name with an optional run number (`demo`, `demo.2`), as
/// opposed to the address of a control API.
pub fn is_name(text: &str) -> bool {
    let (fleet, number) = text.split_once('.').unwrap_or((text, "1"));
    let is_label_char = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    !fleet.is_empty() && fleet.chars().all(is_label_char) && number.parse::<u32>().is_ok()
}

/// Returns the socket of the named local fleet, or of the only local fleet if no name is given.
///
/// # Errors
/// Fails if no run matches, or if the choice is ambiguous.
pub fn find(name: Option<&str>) -> Result<PathBuf, CliError> {
    let local_runs = all_runs();
    let fleets: BTreeSet<&str> = local_runs.iter().map(|run| &*run.fleet).collect();
    let names = Vec::from_iter(fleets.iter().copied()).join(", ");
    let (fleet, number) = match name {
        Some(name) => name.split_once('.').unwrap_or((name, "")),
        None if fleets.len() > 1 => {
            let reason = "specify one as the first argument";
            return Err(
                format!("several fleets are running on this machine: {names}; {reason}").into(),
            );
        }
        None => (fleets.first().copied().unwrap_or_default(), ""),
    };
    let number = number.parse::<u32>().ok();
    let is_match =
        |run: &&Run| run.fleet == fleet && number.is_none_or(|number| run.number == number);
    let runs: Vec<&Run> = local_runs.iter().filter(is_match).collect();
    match runs[..] {
        [] => {
            let name_suffix = name.map_or(String::new(), |name| format!(" {name}"));
            let hint = leftovers::describe(name.map(|_| fleet)).unwrap_or_else(|| {
                let hint = match names.as_str() {
                    "" => "start one with `evenkeel run`".to_owned(),
                    names => {
                        format!("start it with `evenkeel run`, choose a running fleet ({names})")
                    }
                };
                format!(
                    "{hint}, or specify the URL of a run started with --listen, e.g. \
                     http://127.0.0.1:7370; for a Fleet resource, pass --namespace to status, \
                     explain, logs or scale"
                )
            });
            let reason =
                format!("no fleet{name_suffix} is running on this machine as this user; {hint}");
            Err(CliError(Exit::Unreachable, reason))
        }
        [run] => Ok(run.path.clone()),
        _ => {
            // Usually one run holds the lease and the others are on standby.
            let is_leader =
                |run: &&&Run| Api::from_socket(&run.path).is_ok_and(|api| api.is_leader());
            let leaders: Vec<_> = runs.iter().filter(is_leader).collect();
            if let [leader] = leaders[..] {
                return Ok(leader.path.clone());
            }
            let detail = match leaders.len() {
                0 => "none of them holds the lease",
                _ => "each manages a separate fleet",
            };
            let names: Vec<_> = runs.iter().map(|run| run.name_with_cluster()).collect();
            let detail = format!("{detail}; specify one: {}", names.join(", "));
            Err(format!("{fleet} has several runs on this machine, and {detail}").into())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_distinguished_from_addresses() {
        for name in ["demo", "demo.2", "a-1"] {
            assert!(is_name(name), "{name}");
        }
        for address in [
            "http://demo",
            "demo:7370",
            "127.0.0.1",
            "driver.engines",
            "",
        ] {
            assert!(!is_name(address), "{address}");
        }
    }
}
