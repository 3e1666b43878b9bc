//! Arguments and help text of the subcommands that manage a running fleet. The fleet is always the
//! first positional argument.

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

/// Selects the running fleet that a subcommand talks to.
#[derive(Clone, Debug, Args)]
pub struct FleetSelector {
    /// Name of a local fleet, or the URL of a control API [default: the only local fleet]
    #[arg(add = ArgValueCandidates::new(complete::fleets))]
    pub fleet: Option<String>,
    /// File containing the bearer token for the control API
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub token_file: Option<PathBuf>,
}

/// Output format of `evenkeel status` and `evenkeel stop`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable text
    Text,
    /// A JSON object
    Json,
}

/// Arguments of `evenkeel status`.
#[derive(Debug, Args)]
pub struct StatusArgs {
    /// The fleet to query.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// Also list each executor
    #[arg(short, long)]
    pub executors: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
}

/// Arguments of `evenkeel scale`.
#[derive(Debug, Args)]
pub struct ScaleArgs {
    /// The fleet to scale.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// Group name and desired number of executors
    #[arg(value_name = "GROUP=N", add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub groups: Vec<String>,
}

/// Arguments of `evenkeel roll`.
#[derive(Debug, Args)]
pub struct RollArgs {
    /// The fleet that contains the group.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// Group whose executors to replace
    #[arg(add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub group: Option<String>,
}

/// Arguments of `evenkeel kill`.
#[derive(Debug, Args)]
pub struct KillArgs {
    /// The fleet that contains the executors.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// IDs of the executors to terminate, e.g. 1-3
    #[arg(value_name = "EXECUTOR", add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub executors: Vec<String>,
}

/// Arguments of `evenkeel logs`.
#[derive(Debug, Args)]
pub struct LogsArgs {
    /// The fleet that contains the executor.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// ID of the executor, e.g. 1-3
    #[arg(add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub executor: Option<String>,
    /// Stream new output until the executor exits
    #[arg(short, long)]
    pub follow: bool,
    /// Number of recent lines to show [default: all retained lines]
    #[arg(long, value_name = "N")]
    pub tail: Option<u64>,
}

/// Arguments of `evenkeel stop`.
#[derive(Debug, Args)]
pub struct StopArgs {
    /// The fleet to shut down.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// Shutdown policy for the executors [default: `shutdown` in the fleet file]
    #[arg(long, value_enum, value_name = "HOW")]
    pub executors: Option<ShutdownPolicy>,
    /// Return without waiting for the shutdown to finish
    #[arg(long)]
    pub no_wait: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
}

/// The policy for the executors of a fleet that shuts down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ShutdownPolicy {
    /// Delete the executors
    Delete,
    /// Drain the executors, then delete them
    Drain,
    /// Leave the executors running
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
