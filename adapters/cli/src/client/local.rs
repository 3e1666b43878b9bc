//! The fleets that run on this machine, found by their names: each run has a socket that is called so.

use crate::{
    client::{api::Api, leftovers},
    exit::{CliError, Exit},
    run::socket::{all_socket_dirs, is_listening},
};
use evenkeel::status::FleetStatus;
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

    /// What it alone is called: `demo.1`.
    fn name(&self) -> String {
        format!("{}.{}", self.fleet, self.number)
    }

    /// The same, and where its executors run.
    fn name_with_cluster(&self) -> String {
        let fleet = Api::from_socket(&self.path).and_then(|api| api.get::<FleetStatus>("fleet"));
        match fleet.ok().and_then(|fleet| fleet.place) {
            Some(cluster) => format!("{} ({cluster})", self.name()),
            None => self.name(),
        }
    }
}

/// What the run that serves that socket is called: `demo.1`.
pub fn run_name(socket: &Path) -> Option<String> {
    Some(Run::from_socket(socket.to_owned())?.name())
}

/// All that run here.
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

/// The fleets that run here.
pub fn fleets() -> BTreeSet<String> {
    all_runs().into_iter().map(|run| run.fleet).collect()
}

/// Whether that may be a fleet's name, or one with the number of a run: `demo`, `demo.2`. Else it is where a control API is.
pub fn is_name(text: &str) -> bool {
    let (fleet, number) = text.split_once('.').unwrap_or((text, "1"));
    let is_label_char = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    !fleet.is_empty() && fleet.chars().all(is_label_char) && number.parse::<u32>().is_ok()
}

/// Where the fleet of that name is served on this machine; without a name, the only one.
///
/// # Errors
/// There is none, or which one is meant can't be told.
pub fn find(name: Option<&str>) -> Result<PathBuf, CliError> {
    let local_runs = all_runs();
    let fleets: BTreeSet<&str> = local_runs.iter().map(|run| &*run.fleet).collect();
    let names = Vec::from_iter(fleets.iter().copied()).join(", ");
    let (fleet, number) = match name {
        Some(name) => name.split_once('.').unwrap_or((name, "")),
        None if fleets.len() > 1 => {
            let reason = "name one before all else";
            return Err(format!("several fleets run here: {names}; {reason}").into());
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
                    "" => "start one by evenkeel run".to_owned(),
                    names => format!("there is {names}"),
                };
                format!("{hint}, or name the URL of a run with --listen, as http://127.0.0.1:7370")
            });
            let reason = format!("no fleet{name_suffix} runs on this machine as this user; {hint}");
            Err(CliError(Exit::Unreachable, reason))
        }
        [run] => Ok(run.path.clone()),
        _ => {
            // One of them keeps the fleet, and the others wait for its end.
            let is_leader =
                |run: &&&Run| Api::from_socket(&run.path).is_ok_and(|api| api.is_leader());
            let leaders: Vec<_> = runs.iter().filter(is_leader).collect();
            if let [leader] = leaders[..] {
                return Ok(leader.path.clone());
            }
            let detail = match leaders.len() {
                0 => "none of them keeps it",
                _ => "each keeps a fleet of its own",
            };
            let names: Vec<_> = runs.iter().map(|run| run.name_with_cluster()).collect();
            let detail = format!("{detail}; name one: {}", names.join(", "));
            Err(format!("{fleet} is run several times here, and {detail}").into())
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
