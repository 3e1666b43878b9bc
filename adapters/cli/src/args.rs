//! Command-line arguments and help text.

use crate::{complete, hire, log, manage::args as manage};
use clap::{
    Args, Parser, Subcommand, ValueEnum,
    builder::{PathBufValueParser, TypedValueParser},
};
use clap_complete::engine::ArgValueCandidates;
use evenkeel::{
    core::Span,
    file::{self, ClusterKind, Duration, FleetFile},
    kube::KubeOptions,
};
use std::{net::SocketAddr, path::PathBuf};
use tracing_subscriber::filter::Targets;

const EXIT_HELP: &str = "\
Exit status:
  0    all is well
  1    the fleet was halted or failed, or never at its target until --for was over; a replay differs
  2    wrong usage, or a file, group or executor that is missing or no good
  3    the cluster, or the fleet that is asked, can't be reached
  130  stopped at once by a second Ctrl-C";

const RUN_HELP: &str = "\
Examples:
  evenkeel run fleet.yaml                       until Ctrl-C
  evenkeel run fleet.yaml --for 60s             for a minute
  evenkeel run fleet.yaml --until-converged     until the fleet is at its target
  evenkeel run fleet.yaml --dry-run             say what would be made and released, and do nothing
  evenkeel run fleet.yaml --cluster kube --context staging
  evenkeel run fleet.yaml --cluster process     its executors are processes of this machine
  evenkeel run fleet.yaml --listen 127.0.0.1:7370   engines in any language say and hear by HTTP
  evenkeel run fleet.yaml --format json | jq 'select(.type == \"summary\")'

While it runs, `evenkeel status`, `scale`, `logs`, `stop` and others find the fleet by its name, on this machine and as this user.

However a run ends, the fleet's own `shutdown` says what becomes of its executors: delete, drain or leave. To set a
fleet up and go, write `shutdown: leave` into its file and run it with --until-converged.

The first Ctrl-C or SIGTERM ends the run in that way, and so does a reader of its output that goes away, as in `| head`;
a second one ends it at once and leaves everything as it is. The run also ends with the terminal that it was started from,
unless it was started by nohup.

An edited fleet file takes effect within seconds, or at once by `kill -HUP`: groups and settings change while the fleet runs.
A target that was set otherwise since stays, unless the file's own has changed. A file that is no good changes nothing.
A program that starts this command as its engine keeps a pipe to its standard input open and gives --with-parent: however that
program ends, the run then ends, too.
Where the file says `engine: registering`, the command stands in for the engine: it registers each executor that runs,
and says of each that is to be drained that it is. With --listen it does not: your engine does, by HTTP. What there is to ask
for stands at /openapi.json, metrics for Prometheus at /metrics.

On a terminal the run is shown live; elsewhere, line by line: one for each event, and one when the state of a group changes.
NO_COLOR turns colours off.

--log says which of these lines are written, and has the library log to standard error:
  error    the failure budget is spent, or the run has failed
  warn     and all that is not as it should be, and when that is over: losses that nobody wanted, requests that fail, findings
  info     and the rest: all lines, as without --log; debug and trace add to the library's log only
What is shown live and --format json are whole at any level. While a run is shown live, only `2> FILE` has the log.

";

const VALIDATE_HELP: &str = "\
Examples:
  evenkeel validate fleet.yaml
  evenkeel validate fleet.yaml --cluster kube   as if it were run there
  evenkeel validate fleet.yaml --offline        the file alone

With `cluster: kube` the cluster is asked, too, whether it would take one pod of each group. None is
made there, and what it says against them are warnings: the exit status is the file's.

";

const CONFIG_HELP: &str = "\
Examples:
  evenkeel config                               every key, with its rule, default and meaning
  evenkeel config max_failures                  one key
  evenkeel config groups.small.roll             one map, and the keys in it
  evenkeel config --format yaml > fleet.yaml    a fleet file to start from
  evenkeel config --format json | jq -r '.[].name'

";

const IMPORT_HELP: &str = "\
Examples:
  evenkeel import nightly.yaml -o fleet.yaml    a SparkApplication, DaskCluster, RayCluster, Deployment, Job or Pod
  evenkeel import conf/spark-defaults.conf --set spark.executor.instances=50
  evenkeel import submit.sh                     a script that starts spark-submit
  kubectl get deployment web -o yaml | evenkeel import -

What the file is, is told by what stands in it:
  settings of Spark (spark-defaults.conf, or a ConfigMap with them), or a script that starts spark-submit
  JSON by which EMR or Livy are told of an application of Spark
  SparkApplication, ScheduledSparkApplication and SparkConnect; DaskCluster, DaskWorkerGroup and DaskJob; RayCluster, RayJob
  and RayService; Deployment, StatefulSet, ReplicaSet, Job, JobSet, CronJob, PodTemplate and Pod, or a list of these
What could not be carried over is named on standard error and at the end of
the fleet file, with the reason.

Exit status:
  0    all was carried over, or needs no counterpart
  1    the fleet file was written, and something could not be carried over
  2    wrong usage, a file that describes no executors or can't be read, or a fleet file that is there already
";

const SPARK_HELP: &str = "\
Examples:
  evenkeel import-spark conf/spark-defaults.conf > fleet.yaml
  evenkeel import-spark conf/spark-defaults.conf --set spark.executor.instances=50 -o fleet.yaml
  kubectl get configmap app -o jsonpath='{.data.spark\\.properties}' | evenkeel import-spark -

Beside each value of the file stands the key that it was made from. What could not be carried over is named on standard
error and at the file's end, with the reason; so is there what needs no counterpart. `--keys` shows the whole table.

Exit status:
  0    all was carried over, or needs no counterpart
  1    the file was written, and some keys could not be carried over
  2    wrong usage, settings that can't be read or that Spark would refuse, or a file that is there already
";

const REPLAY_HELP: &str = "\
Examples:
  evenkeel run fleet.yaml --for 60s --record flight.jsonl
  evenkeel replay flight.jsonl

All that went into the controller is put into it again, and what comes out is compared with what came out then.

";

const REPORT_HELP: &str = "\
Examples:
  evenkeel run fleet.yaml --for 60s --record flight.jsonl
  evenkeel report flight.jsonl

The page is one file that needs no network: it shows each executor over time, what was decided by which rule, and how it stood
at any moment.

";

const EXPLAIN_HELP: &str = "\
Examples:
  evenkeel explain                              the only fleet that runs here
  evenkeel explain demo small                   one group of the fleet demo
  evenkeel explain http://127.0.0.1:7370        a fleet that runs with --listen

";

const COMPLETIONS_HELP: &str = "\
Examples:
  source <(evenkeel completions bash)
  evenkeel completions fish | source
";

/// Keep a fleet of executor pods at the state that its engine requests
#[derive(Debug, Parser)]
#[command(name = "evenkeel", version, after_help = EXIT_HELP)]
pub struct Cli {
    /// The subcommand to run.
    #[command(subcommand)]
    pub command: Command,
    /// Logging options.
    #[command(flatten)]
    pub log: LogArgs,
}

/// Logging options shared by all subcommands.
#[derive(Debug, Args)]
#[command(next_help_heading = "Log")]
pub struct LogArgs {
    /// Log level (off, error, warn, info, debug, trace) or filter, e.g. evenkeel=debug,kube=warn
    /// [default: $EVENKEEL_LOG, then $RUST_LOG]
    #[arg(long, global = true, value_name = "LEVEL-OR-FILTER", value_parser = log::parse)]
    pub log: Option<Targets>,
    /// Format of standard error [default: $EVENKEEL_LOG_FORMAT, then text]
    #[arg(long, global = true, value_enum, value_name = "FORMAT")]
    pub log_format: Option<LogFormat>,
}

/// Format of log lines and diagnostics on standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// Human-readable text
    Text,
    /// One JSON object per line, for log collectors
    Json,
}

/// The subcommands of `evenkeel`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run a fleet from a fleet file
    #[command(after_help = format!("{RUN_HELP}{EXIT_HELP}"))]
    Run(RunArgs),
    /// Check a fleet file without running it
    #[command(after_help = format!("{VALIDATE_HELP}{EXIT_HELP}"))]
    Validate(ValidateArgs),
    /// Describe the keys of a fleet file: rule, default and meaning
    #[command(after_help = format!("{CONFIG_HELP}{EXIT_HELP}"))]
    Config(ConfigArgs),
    /// Generate a fleet file from Spark settings or a Kubernetes manifest
    #[command(after_help = IMPORT_HELP)]
    Import(ImportArgs),
    /// Generate a fleet file from a spark-defaults.conf
    #[command(after_help = SPARK_HELP)]
    ImportSpark(SparkArgs),
    /// Replay a flight record and compare the results
    #[command(after_help = format!("{REPLAY_HELP}{EXIT_HELP}"))]
    Replay(ReplayArgs),
    /// Generate an HTML report from a flight record
    #[command(after_help = format!("{REPORT_HELP}{EXIT_HELP}"))]
    Report(ReportArgs),
    /// Show the status of a running fleet
    #[command(after_help = format!("{}{EXIT_HELP}", manage::STATUS_HELP))]
    Status(manage::StatusArgs),
    /// Explain why a running fleet is not at its target
    #[command(after_help = format!("{EXPLAIN_HELP}{EXIT_HELP}"))]
    Explain(ExplainArgs),
    /// Set the number of executors in one or more groups
    #[command(after_help = format!("{}{EXIT_HELP}", manage::SCALE_HELP), override_usage = manage::SCALE_USAGE)]
    Scale(manage::ScaleArgs),
    /// Replace the executors of a group, one at a time
    #[command(after_help = format!("{}{EXIT_HELP}", manage::ROLL_HELP), override_usage = manage::ROLL_USAGE)]
    Roll(manage::RollArgs),
    /// Terminate executors; the fleet replaces them
    #[command(after_help = format!("{}{EXIT_HELP}", manage::KILL_HELP), override_usage = manage::KILL_USAGE)]
    Kill(manage::KillArgs),
    /// Print the logs of an executor
    #[command(after_help = format!("{}{EXIT_HELP}", manage::LOGS_HELP), override_usage = manage::LOGS_USAGE)]
    Logs(manage::LogsArgs),
    /// Suspend a fleet and release all of its executors
    #[command(after_help = format!("{}{EXIT_HELP}", manage::SUSPEND_HELP))]
    Suspend(manage::FleetSelector),
    /// Resume a suspended or halted fleet
    #[command(after_help = format!("{}{EXIT_HELP}", manage::RESUME_HELP))]
    Resume(manage::FleetSelector),
    /// Shut down a running fleet
    #[command(after_help = format!("{}{EXIT_HELP}", manage::STOP_HELP))]
    Stop(manage::StopArgs),
    /// Run a job on an idle executor from a pool
    #[command(after_help = hire::HELP)]
    Hire(hire::Args),
    /// Generate a shell completion script
    #[command(after_help = COMPLETIONS_HELP)]
    Completions(CompletionsArgs),
}

/// Arguments of `evenkeel run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// Path to the fleet file
    #[arg(value_parser = path_parser())]
    pub file: PathBuf,
    /// Cluster to run on (overrides the fleet file)
    #[arg(long, value_enum)]
    pub cluster: Option<Cluster>,
    /// Shut down after this duration, e.g. 60s or 10m [default: `for` in the fleet file]
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
    pub run_for: Option<Span>,
    /// Shut down as soon as the fleet reaches its target or is halted
    #[arg(long)]
    pub until_converged: bool,
    /// Random seed for the fake cluster and for retry jitter
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Write a flight record for `evenkeel replay`; an existing record is renamed, e.g.
    /// flight.jsonl to flight.before.jsonl
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub record: Option<PathBuf>,
    /// Print which executors would be created, kept, replaced or released, and why, without
    /// changing anything
    #[arg(long, conflicts_with_all = ["record", "listen", "with_parent"])]
    pub dry_run: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
    /// Serve the dashboard and control API on this address, e.g. 127.0.0.1:7370; a non-loopback
    /// address requires --token-file
    #[arg(long, value_name = "ADDRESS:PORT", value_parser = parse_address)]
    pub listen: Option<SocketAddr>,
    /// URL at which executors reach the control API, e.g. http://driver:7370 [default: the --listen
    /// address]
    #[arg(long, value_name = "URL", requires = "listen")]
    pub advertise: Option<String>,
    /// File containing the bearer token that control API clients must send
    #[arg(long, value_name = "FILE", requires = "listen", value_parser = path_parser())]
    pub token_file: Option<PathBuf>,
    /// File listing the users allowed to hire pool executors, one `NAME TOKEN LIMIT` per line;
    /// edits take effect within seconds
    #[arg(long, value_name = "FILE", requires = "token_file", value_parser = path_parser())]
    pub users_file: Option<PathBuf>,
    /// Kubernetes connection options.
    #[command(flatten)]
    pub kube: KubeArgs,
    /// Directory for process state and output, with `cluster: process` [default:
    /// ~/.local/state/evenkeel/FLEET]
    #[arg(long, value_name = "FOLDER", value_parser = path_parser())]
    pub state: Option<PathBuf>,
    /// Shut down, following the file's `shutdown` policy, when standard input closes because the
    /// parent process has exited
    #[arg(long)]
    pub with_parent: bool,
    /// Abandon a shutdown that takes longer than this and exit with status 1
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "10m")]
    pub shutdown_timeout: Span,
}

/// Options that select the Kubernetes cluster and namespace.
#[derive(Debug, Args)]
pub struct KubeArgs {
    /// Path to the kubeconfig file [default: same as kubectl]
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub kubeconfig: Option<PathBuf>,
    /// Kubeconfig context to use [default: the current context]
    #[arg(long)]
    pub context: Option<String>,
    /// Namespace to use (overrides the fleet file)
    #[arg(long)]
    pub namespace: Option<String>,
}

impl KubeArgs {
    /// Converts the flags to the library's options. The namespace defaults to the one in the fleet
    /// file.
    pub fn options(&self, file: &FleetFile) -> KubeOptions {
        KubeOptions {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.clone(),
            namespace: self.namespace.clone().or_else(|| file.namespace.clone()),
        }
    }
}

/// Arguments of `evenkeel validate`.
#[derive(Debug, Args)]
pub struct ValidateArgs {
    /// Path to the fleet file
    #[arg(value_parser = path_parser())]
    pub file: PathBuf,
    /// Cluster to validate for (overrides the fleet file)
    #[arg(long, value_enum)]
    pub cluster: Option<Cluster>,
    /// Do not contact the cluster
    #[arg(long)]
    pub offline: bool,
    /// Kubernetes connection options.
    #[command(flatten)]
    pub kube: KubeArgs,
}

/// Arguments of `evenkeel config`.
#[derive(Debug, Args)]
pub struct ConfigArgs {
    /// Key to describe, e.g. `config.max_pending` or `max_pending` [default: all keys]
    pub key: Option<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t = ConfigFormat::Text)]
    pub format: ConfigFormat,
}

/// Output format of `evenkeel config`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ConfigFormat {
    /// A short description of each key
    Text,
    /// A fleet file with every key set to its default
    Yaml,
    /// An array of objects
    Json,
    /// The reference page docs/config.md
    Markdown,
}

/// Arguments of `evenkeel import`.
#[derive(Debug, Args)]
pub struct ImportArgs {
    /// File to import, or - for standard input
    #[arg(value_parser = path_parser())]
    pub file: PathBuf,
    /// Override a Spark setting, like --conf of spark-submit; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_setting)]
    pub set: Vec<(String, String)>,
    /// Output options.
    #[command(flatten)]
    pub to: OutputArgs,
}

/// Options that select where a generated fleet file is written.
#[derive(Debug, Args)]
pub struct OutputArgs {
    /// Write the fleet file to FILE [default: standard output]
    #[arg(short, long, value_name = "FILE", value_parser = path_parser())]
    pub output: Option<PathBuf>,
    /// Overwrite the output file if it exists
    #[arg(long, requires = "output")]
    pub force: bool,
}

/// Arguments of `evenkeel import-spark`.
#[derive(Debug, Args)]
pub struct SparkArgs {
    /// Path to spark-defaults.conf, or - for standard input
    #[arg(required_unless_present = "keys", value_parser = path_parser())]
    pub conf: Option<PathBuf>,
    /// Override a Spark setting, like --conf of spark-submit; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_setting)]
    pub set: Vec<(String, String)>,
    /// Create pods in fixed batches like Spark, instead of as fast as the API server accepts them
    #[arg(long)]
    pub keep_ramp: bool,
    /// Output options.
    #[command(flatten)]
    pub to: OutputArgs,
    /// Print a table of how each Spark key is imported, without reading a file
    #[arg(long)]
    pub keys: bool,
}

/// Arguments of `evenkeel replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// Path to the flight record
    #[arg(value_parser = path_parser())]
    pub flight: PathBuf,
}

/// Arguments of `evenkeel report`.
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// Path to the flight record
    #[arg(value_parser = path_parser())]
    pub flight: PathBuf,
    /// Write the report to FILE [default: the record's path with the extension .html]
    #[arg(short, long, value_name = "FILE", value_parser = path_parser())]
    pub output: Option<PathBuf>,
}

/// Arguments of `evenkeel explain`.
#[derive(Debug, Args)]
pub struct ExplainArgs {
    /// The fleet to explain.
    #[command(flatten)]
    pub whom: manage::FleetSelector,
    /// Explain only this group
    #[arg(add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub group: Option<String>,
}

/// Arguments of `evenkeel completions`.
#[derive(Debug, Args)]
pub struct CompletionsArgs {
    /// Shell to generate the script for
    #[arg(value_enum)]
    pub shell: clap_complete::Shell,
}

/// The kind of cluster that executors run on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Cluster {
    /// An in-memory simulation that runs nothing
    Fake,
    /// Pods in a Kubernetes cluster
    Kube,
    /// Processes on this machine
    Process,
}

impl From<Cluster> for ClusterKind {
    fn from(cluster: Cluster) -> Self {
        match cluster {
            Cluster::Fake => Self::Fake,
            Cluster::Kube => Self::Kube,
            Cluster::Process => Self::Process,
        }
    }
}

/// Output format of `evenkeel run`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable: a live view on a terminal, otherwise one line per event
    Text,
    /// One JSON object per line, each with a `type`; the last one is the summary
    Json,
}

/// Returns a parser for file and directory paths. It expands `~` and variables that the shell left
/// unexpanded, as in `--state=~/fleets`.
pub fn path_parser() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().try_map(file::found)
}

fn parse_address(text: &str) -> Result<SocketAddr, String> {
    let invalid = |_| "it is to be an address and a port, as 127.0.0.1:7370".to_owned();
    text.parse().map_err(invalid)
}

fn parse_duration(text: &str) -> Result<Span, String> {
    Duration::parse(text).map(|duration| duration.0)
}

fn parse_setting(text: &str) -> Result<(String, String), String> {
    let (key, value) = text
        .split_once('=')
        .ok_or_else(|| format!("{text:?} is no setting; write KEY=VALUE"))?;
    Ok((key.trim().to_owned(), value.trim().to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn cli_definition_is_valid() {
        Cli::command().debug_assert();
    }
}
