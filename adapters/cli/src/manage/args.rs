//! Arguments and help text of the subcommands that manage a running fleet. The fleet is always the
//! first positional argument.

use crate::{args::path_parser, client::resource::ResourceArgs, complete};
use clap::{Args, ValueEnum};
use clap_complete::engine::ArgValueCandidates;
use evenkeel::core::input::Shutdown;
use std::path::PathBuf;

pub const STATUS_HELP: &str = "\
Examples:
  # Show the only local fleet
  evenkeel status

  # Show the fleet demo and all of its executors
  evenkeel status demo --executors

  # Show a fleet that was started with --listen
  evenkeel status http://127.0.0.1:7370

  # Show the Fleet resource tasks in the namespace shop
  evenkeel status tasks -n shop

  # Check in a script or a probe whether the fleet is healthy
  evenkeel status demo --check

  # Print the verdict, with its cause and its remedy
  evenkeel status demo --format json | jq .verdict

Exit status:
  0    the status was printed; with --check, the fleet is also healthy
  1    with --check, the fleet needs action
  2    invalid usage, an ambiguous fleet name, or a rejected token
  3    the fleet is not running, or its control API is unreachable
  4    with --check, the fleet is not healthy, but may recover without action";

pub const SCALE_USAGE: &str = "evenkeel scale [OPTIONS] [FLEET] GROUP=N...";
pub const SCALE_HELP: &str = "\
Examples:
  # Scale a group of the only local fleet
  evenkeel scale small=5

  # Scale two groups of the fleet demo
  evenkeel scale demo small=5 large=0

  # Add two executors to one group and remove one from another
  evenkeel scale small=+2 large=-1

  # Scale a fleet that was started with --listen
  evenkeel scale http://127.0.0.1:7370 small=5

  # Scale the Fleet resource tasks, whose only group is workers
  evenkeel scale tasks workers=5 -n shop

After a crash or `stop --executors leave`, the next run keeps the new targets,
unless the fleet file's have changed or it is started with --reset-targets.
After the executors are shut down, it starts with the fleet file's targets.

Exit status:
  0    the targets were set; the command does not wait for the executors
  2    invalid usage, an ambiguous fleet name, an unknown group, a rejected
       token, or a request that can have no effect
  3    the fleet is not running, or its control API is unreachable";

pub const ROLL_USAGE: &str = "evenkeel roll [OPTIONS] [FLEET] GROUP";
pub const ROLL_HELP: &str = "\
Examples:
  # Replace the group small in the only local fleet
  evenkeel roll small

  # Replace the group small in the fleet demo
  evenkeel roll demo small

Exit status:
  0    the rollout was requested; the command does not wait for it
  2    invalid usage, an ambiguous fleet name, an unknown group, a rejected
       token, or a request that can have no effect
  3    the fleet is not running, or its control API is unreachable";

pub const KILL_USAGE: &str = "evenkeel kill [OPTIONS] [FLEET] EXECUTOR...";
pub const KILL_HELP: &str = "\
Examples:
  # Terminate an executor of the only local fleet
  evenkeel kill 1-3

  # Terminate two executors of the fleet demo
  evenkeel kill demo 1-3 1-4

  # Select an executor by its pod name
  evenkeel kill demo-exec-1-3

Executors get their pod's termination grace period to exit. The group's target
does not change; use `evenkeel scale` to lower it.

Exit status:
  0    the termination was requested; the command does not wait for it
  2    invalid usage, an ambiguous fleet name, an unknown executor,
       or a rejected token
  3    the fleet is not running, or its control API is unreachable";

pub const LOGS_USAGE: &str = "evenkeel logs [OPTIONS] [FLEET] EXECUTOR";
pub const LOGS_HELP: &str = "\
Examples:
  # Print the logs of an executor of the only local fleet
  evenkeel logs 1-3

  # Print the last 20 lines, then stream new output
  evenkeel logs demo 1-3 -f --tail 20

  # Select an executor by its pod name
  evenkeel logs demo-exec-1-3

  # Print the logs of a worker of the Fleet resource tasks
  evenkeel logs tasks 1-3 -n shop

Use `evenkeel status --executors` to list executor IDs. The last lines of an
executor may still be available after its pod is deleted.

Exit status:
  0    the logs were printed, or there are none
  2    invalid usage, an ambiguous fleet name, an unknown executor,
       or a rejected token
  3    the fleet is not running, or its control API is unreachable";

pub const SUSPEND_HELP: &str = "\
Examples:
  # Suspend the only local fleet
  evenkeel suspend

  # Suspend the fleet demo, then restore its executors
  evenkeel suspend demo
  evenkeel resume demo

Exit status:
  0    the fleet is suspended; the command does not wait for the executors
  2    invalid usage, an ambiguous fleet name, a rejected token, or a request
       that can have no effect
  3    the fleet is not running, or its control API is unreachable";

pub const RESUME_HELP: &str = "\
Examples:
  # Resume the only local fleet
  evenkeel resume

  # Resume the fleet demo
  evenkeel resume demo

After too many failures, a fleet is halted and stops creating executors. Fix
the cause of the failures, then resume the fleet. That also ends all backoffs,
so the fleet tries again at once.

Exit status:
  0    the fleet was resumed, or was neither suspended nor halted
  2    invalid usage, an ambiguous fleet name, a rejected token, or a request
       that can have no effect
  3    the fleet is not running, or its control API is unreachable";

pub const STOP_HELP: &str = "\
Examples:
  # Shut down the only local fleet with the policy in its fleet file
  evenkeel stop

  # Leave the executors running for the next run to adopt
  evenkeel stop demo --executors leave

  # Start the shutdown and return immediately
  evenkeel stop demo --no-wait

Exit status:
  0    the fleet has stopped or, with --no-wait, is shutting down
  1    the run has ended, but some executors are not confirmed terminated
  2    invalid usage, an ambiguous fleet name, or a rejected token
  3    the fleet is not running, or its control API is unreachable";

/// Selects the running fleet that a subcommand talks to.
#[derive(Clone, Debug, Args)]
pub struct FleetSelector {
    /// Name of a local fleet, or the URL of a control API [default: the only local fleet]
    #[arg(add = ArgValueCandidates::new(complete::fleets))]
    pub fleet: Option<String>,
    /// File containing the bearer token for the control API, or - for standard input
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub token_file: Option<PathBuf>,
    /// PEM file containing the CA to trust for an https:// URL [default: $EVENKEEL_CA_FILE, or the
    /// system's CAs]
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub ca_file: Option<PathBuf>,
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
    /// Exit with a status other than 0 unless the fleet is healthy
    #[arg(long)]
    pub check: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
    /// Selects a Fleet resource.
    #[command(flatten)]
    pub resource: ResourceArgs,
}

/// Arguments of `evenkeel scale`.
#[derive(Debug, Args)]
pub struct ScaleArgs {
    /// The fleet to scale.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// Group name and desired number of executors; +N and -N change the current target
    #[arg(allow_negative_numbers = true)]
    #[arg(value_name = "GROUP=N", add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub groups: Vec<String>,
    /// Selects a Fleet resource.
    #[command(flatten)]
    pub resource: ResourceArgs,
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
    /// Selects a Fleet resource.
    #[command(flatten)]
    pub resource: ResourceArgs,
}

/// Arguments of `evenkeel stop`.
#[derive(Debug, Args)]
pub struct StopArgs {
    /// The fleet to shut down.
    #[command(flatten)]
    pub whom: FleetSelector,
    /// Shutdown policy for the executors [default: `shutdown` in the fleet file]
    #[arg(long, value_enum, value_name = "POLICY")]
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
