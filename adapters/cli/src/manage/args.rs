//! What can be said to a fleet that runs: first which fleet, then what.

use crate::{args::path_parser, complete};
use clap::{Args, ValueEnum};
use clap_complete::engine::ArgValueCandidates;
use evenkeel::core::input::Shutdown;
use std::path::PathBuf;

pub const STATUS_HELP: &str = "\
Examples:
  evenkeel status                               the only fleet that runs here
  evenkeel status demo --executors              with all its executors
  evenkeel status http://127.0.0.1:7370         a fleet that runs with --listen
  evenkeel status demo --format json | jq .at_target

";

pub const SCALE_USAGE: &str = "evenkeel scale [OPTIONS] [FLEET] GROUP=N...";
pub const SCALE_HELP: &str = "\
Examples:
  evenkeel scale small=5                        in the only fleet that runs here
  evenkeel scale demo small=5 large=0
  evenkeel scale http://127.0.0.1:7370 small=5

This lasts until the run ends: the next one begins with the targets of its file.

";

pub const ROLL_USAGE: &str = "evenkeel roll [OPTIONS] [FLEET] GROUP";
pub const ROLL_HELP: &str = "\
Examples:
  evenkeel roll small                           in the only fleet that runs here
  evenkeel roll demo small

";

pub const KILL_USAGE: &str = "evenkeel kill [OPTIONS] [FLEET] EXECUTOR...";
pub const KILL_HELP: &str = "\
Examples:
  evenkeel kill 1-3                             in the only fleet that runs here
  evenkeel kill demo 1-3 1-4
  evenkeel kill demo-exec-1-3                   by the name of its pod

They have the grace period of their pods to end in. The group keeps its target: `evenkeel scale` lowers it.

";

pub const LOGS_USAGE: &str = "evenkeel logs [OPTIONS] [FLEET] EXECUTOR";
pub const LOGS_HELP: &str = "\
Examples:
  evenkeel logs 1-3                             of the only fleet that runs here
  evenkeel logs demo 1-3 -f --tail 20           its last 20 lines, and what it writes from then on
  evenkeel logs demo-exec-1-3                   by the name of its pod

`evenkeel status --executors` has their ids. When an executor has ended and its pod is gone, its last lines may still be known.

";

pub const SUSPEND_HELP: &str = "\
Examples:
  evenkeel suspend                              the only fleet that runs here
  evenkeel suspend demo
  evenkeel resume demo                          brings its executors back

";

pub const RESUME_HELP: &str = "\
Examples:
  evenkeel resume                               the only fleet that runs here
  evenkeel resume demo

After too many failures a fleet is halted and creates nothing more: mend what fails, then let it go on.

";

pub const STOP_HELP: &str = "\
Examples:
  evenkeel stop                                 the only fleet that runs here, as its file says
  evenkeel stop demo --executors leave          its executors run on, and the next run adopts them
  evenkeel stop demo --no-wait

";

/// Which fleet.
#[derive(Clone, Debug, Args)]
pub struct FleetSelector {
    /// The fleet's name where it runs on this machine, else the URL of its control API [default: the only fleet that runs here]
    #[arg(add = ArgValueCandidates::new(complete::fleets))]
    pub fleet: Option<String>,
    /// The file with the API's bearer token
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub token_file: Option<PathBuf>,
}

/// How an answer is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// For people
    Text,
    /// A JSON object
    Json,
}

/// `evenkeel status`.
#[derive(Debug, Args)]
pub struct StatusArgs {
    /// Which fleet.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// Show each executor, too
    #[arg(short, long)]
    pub executors: bool,
    /// How to print it
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
}

/// `evenkeel scale`.
#[derive(Debug, Args)]
pub struct ScaleArgs {
    /// Which fleet.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// A group, and how many executors it is to have
    #[arg(value_name = "GROUP=N", add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub groups: Vec<String>,
}

/// `evenkeel roll`.
#[derive(Debug, Args)]
pub struct RollArgs {
    /// Which fleet.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// The group
    #[arg(add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub group: Option<String>,
}

/// `evenkeel kill`.
#[derive(Debug, Args)]
pub struct KillArgs {
    /// Which fleet.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// The executors' ids, as 1-3
    #[arg(value_name = "EXECUTOR", add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub executors: Vec<String>,
}

/// `evenkeel logs`.
#[derive(Debug, Args)]
pub struct LogsArgs {
    /// Which fleet.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// The executor's id, as 1-3
    #[arg(add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub executor: Option<String>,
    /// Go on with what it writes from now on, until it ends
    #[arg(short, long)]
    pub follow: bool,
    /// Begin with so many last lines [default: all that is kept]
    #[arg(long, value_name = "N")]
    pub tail: Option<u64>,
}

/// `evenkeel stop`.
#[derive(Debug, Args)]
pub struct StopArgs {
    /// Which fleet.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// What becomes of its executors [default: what `shutdown` says in its file]
    #[arg(long, value_enum, value_name = "HOW")]
    pub executors: Option<ShutdownPolicy>,
    /// Do not wait until the fleet has ended
    #[arg(long)]
    pub no_wait: bool,
    /// How to print what became of them
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
}

/// What becomes of executors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ShutdownPolicy {
    /// They are deleted
    Delete,
    /// They are drained, then deleted
    Drain,
    /// They run on
    Leave,
}

impl From<ShutdownPolicy> for Shutdown {
    fn from(policy: ShutdownPolicy) -> Self {
        match policy {
            ShutdownPolicy::Delete => Self::Delete,
            ShutdownPolicy::Drain => Self::Drain,
            ShutdownPolicy::Leave => Self::Leave,
        }
    }
}
