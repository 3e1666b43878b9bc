//! What can be said on the command line.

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

/// Keeps a fleet of executor pods at the state its engine asks for
#[derive(Debug, Parser)]
#[command(name = "evenkeel", version, after_help = EXIT_HELP)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
    /// What to log.
    #[command(flatten)]
    pub log: LogArgs,
}

/// What is logged, whatever is done.
#[derive(Debug, Args)]
#[command(next_help_heading = "Log")]
pub struct LogArgs {
    /// Log from this level on: off, error, warn, info, debug or trace; or by a filter, as evenkeel=debug,kube=warn
    /// [default: $EVENKEEL_LOG, else $RUST_LOG]
    #[arg(long, global = true, value_name = "LEVEL-OR-FILTER", value_parser = log::parse)]
    pub log: Option<Targets>,
    /// How standard error is written [default: $EVENKEEL_LOG_FORMAT, else text]
    #[arg(long, global = true, value_enum, value_name = "FORMAT")]
    pub log_format: Option<LogFormat>,
}

/// How standard error is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// For people
    Text,
    /// A JSON object a line, for log collectors
    Json,
}

/// What to do.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run the fleet that a file describes
    #[command(after_help = format!("{RUN_HELP}{EXIT_HELP}"))]
    Run(RunArgs),
    /// Check a fleet file, and run nothing
    #[command(after_help = format!("{VALIDATE_HELP}{EXIT_HELP}"))]
    Validate(ValidateArgs),
    /// Tell the keys of a fleet file: rule, default and meaning
    #[command(after_help = format!("{CONFIG_HELP}{EXIT_HELP}"))]
    Config(ConfigArgs),
    /// Make a fleet file of what another tool has: settings of Spark, a SparkApplication, DaskCluster, RayCluster, Deployment or Job
    #[command(after_help = IMPORT_HELP)]
    Import(ImportArgs),
    /// Make a fleet file of a spark-defaults.conf
    #[command(after_help = SPARK_HELP)]
    ImportSpark(SparkArgs),
    /// Play a flight record again, and compare
    #[command(after_help = format!("{REPLAY_HELP}{EXIT_HELP}"))]
    Replay(ReplayArgs),
    /// Make a page of a flight record, to look at in a browser
    #[command(after_help = format!("{REPORT_HELP}{EXIT_HELP}"))]
    Report(ReportArgs),
    /// Show how a fleet that runs stands
    #[command(after_help = format!("{}{EXIT_HELP}", manage::STATUS_HELP))]
    Status(manage::StatusArgs),
    /// Say why a fleet that runs is not at its target
    #[command(after_help = format!("{EXPLAIN_HELP}{EXIT_HELP}"))]
    Explain(ExplainArgs),
    /// Set how many executors groups are to have
    #[command(after_help = format!("{}{EXIT_HELP}", manage::SCALE_HELP), override_usage = manage::SCALE_USAGE)]
    Scale(manage::ScaleArgs),
    /// Replace the executors of a group by new ones, one after another
    #[command(after_help = format!("{}{EXIT_HELP}", manage::ROLL_HELP), override_usage = manage::ROLL_USAGE)]
    Roll(manage::RollArgs),
    /// End executors, which are replaced
    #[command(after_help = format!("{}{EXIT_HELP}", manage::KILL_HELP), override_usage = manage::KILL_USAGE)]
    Kill(manage::KillArgs),
    /// Print what an executor writes
    #[command(after_help = format!("{}{EXIT_HELP}", manage::LOGS_HELP), override_usage = manage::LOGS_USAGE)]
    Logs(manage::LogsArgs),
    /// Let all executors of a fleet go for a while
    #[command(after_help = format!("{}{EXIT_HELP}", manage::SUSPEND_HELP))]
    Suspend(manage::FleetSelector),
    /// Let a fleet that is suspended or halted go on
    #[command(after_help = format!("{}{EXIT_HELP}", manage::RESUME_HELP))]
    Resume(manage::FleetSelector),
    /// End a fleet that runs
    #[command(after_help = format!("{}{EXIT_HELP}", manage::STOP_HELP))]
    Stop(manage::StopArgs),
    /// Run something on an executor that waits in a pool
    #[command(after_help = hire::HELP)]
    Hire(hire::Args),
    /// Print a script that completes this command in a shell
    #[command(after_help = COMPLETIONS_HELP)]
    Completions(CompletionsArgs),
}

/// `evenkeel run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// The fleet file
    #[arg(value_parser = path_parser())]
    pub file: PathBuf,
    /// Where to run it, whatever the file says
    #[arg(long, value_enum)]
    pub cluster: Option<Cluster>,
    /// End after this time, as 60s or 10m; the file's own `for` where this is not given
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
    pub run_for: Option<Span>,
    /// End as soon as the fleet is at its target, or is halted and will not get there
    #[arg(long)]
    pub until_converged: bool,
    /// What chance is drawn from, on the fake cluster and in the waits between repeats
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Write a flight record to this file, for `evenkeel replay`; one that is there is kept, as flight.before.jsonl for flight.jsonl
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub record: Option<PathBuf>,
    /// Say which executors would be made, kept, replaced and released, with the reason, and do nothing
    #[arg(long, conflicts_with_all = ["record", "listen", "with_parent"])]
    pub dry_run: bool,
    /// How to tell what happens
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
    /// Serve the dashboard and the control API there, as 127.0.0.1:7370; other machines can ask only with --token-file
    #[arg(long, value_name = "ADDRESS:PORT", value_parser = parse_address)]
    pub listen: Option<SocketAddr>,
    /// Where executors find the control API, as http://driver:7370 [default: the address of --listen]
    #[arg(long, value_name = "URL", requires = "listen")]
    pub advertise: Option<String>,
    /// Who asks the control API must have the bearer token in this file
    #[arg(long, value_name = "FILE", requires = "listen", value_parser = path_parser())]
    pub token_file: Option<PathBuf>,
    /// Who may hire executors of a pool: a line `NAME TOKEN LIMIT` for each; edits take effect within seconds
    #[arg(long, value_name = "FILE", requires = "token_file", value_parser = path_parser())]
    pub users_file: Option<PathBuf>,
    /// Which cluster.
    #[command(flatten)]
    pub kube: KubeArgs,
    /// With `cluster: process`: where processes and their output are kept [default: ~/.local/state/evenkeel/FLEET]
    #[arg(long, value_name = "FOLDER", value_parser = path_parser())]
    pub state: Option<PathBuf>,
    /// End, as `shutdown` says, when standard input closes: when the program that holds the other end of that pipe is gone
    #[arg(long)]
    pub with_parent: bool,
    /// Give up a shutdown that takes longer than this, with status 1
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "10m")]
    pub shutdown_timeout: Span,
}

/// Which Kubernetes cluster, and where in it.
#[derive(Debug, Args)]
pub struct KubeArgs {
    /// The kubeconfig file [default: as kubectl finds it]
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub kubeconfig: Option<PathBuf>,
    /// The context in the kubeconfig [default: its current one]
    #[arg(long)]
    pub context: Option<String>,
    /// The namespace, whatever the file says
    #[arg(long)]
    pub namespace: Option<String>,
}

impl KubeArgs {
    /// The same for the library, where the fleet's file says the rest.
    pub fn options(&self, file: &FleetFile) -> KubeOptions {
        KubeOptions {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.clone(),
            namespace: self.namespace.clone().or_else(|| file.namespace.clone()),
        }
    }
}

/// `evenkeel validate`.
#[derive(Debug, Args)]
pub struct ValidateArgs {
    /// The fleet file
    #[arg(value_parser = path_parser())]
    pub file: PathBuf,
    /// Check it for this cluster, whatever the file says
    #[arg(long, value_enum)]
    pub cluster: Option<Cluster>,
    /// Ask no cluster
    #[arg(long)]
    pub offline: bool,
    /// Which cluster.
    #[command(flatten)]
    pub kube: KubeArgs,
}

/// `evenkeel config`.
#[derive(Debug, Args)]
pub struct ConfigArgs {
    /// The key, as `config.max_pending` or `max_pending` [default: all]
    pub key: Option<String>,
    /// How to print them
    #[arg(long, value_enum, default_value_t = ConfigFormat::Text)]
    pub format: ConfigFormat,
}

/// How keys are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ConfigFormat {
    /// A few lines for each
    Text,
    /// A fleet file with every key at its default
    Yaml,
    /// An array of objects
    Json,
    /// The page docs/config.md
    Markdown,
}

/// `evenkeel import`.
#[derive(Debug, Args)]
pub struct ImportArgs {
    /// The file; - reads standard input
    #[arg(value_parser = path_parser())]
    pub file: PathBuf,
    /// A setting of Spark's over those of the file, as spark-submit's --conf; may be given more than once
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_setting)]
    pub set: Vec<(String, String)>,
    /// Where to.
    #[command(flatten)]
    pub to: OutputArgs,
}

/// Where a fleet file is written.
#[derive(Debug, Args)]
pub struct OutputArgs {
    /// Write the fleet file here [default: standard output]
    #[arg(short, long, value_name = "FILE", value_parser = path_parser())]
    pub output: Option<PathBuf>,
    /// Write over a file that is there
    #[arg(long, requires = "output")]
    pub force: bool,
}

/// `evenkeel import-spark`.
#[derive(Debug, Args)]
pub struct SparkArgs {
    /// The spark-defaults.conf; - reads standard input
    #[arg(required_unless_present = "keys", value_parser = path_parser())]
    pub conf: Option<PathBuf>,
    /// A setting over those of the file, as spark-submit's --conf; may be given more than once
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_setting)]
    pub set: Vec<(String, String)>,
    /// Keep Spark's batches: so many creates per interval, in place of as many as the API server takes
    #[arg(long)]
    pub keep_ramp: bool,
    /// Where to.
    #[command(flatten)]
    pub to: OutputArgs,
    /// Show what becomes of each key of Spark's, as a table, and read nothing
    #[arg(long)]
    pub keys: bool,
}

/// `evenkeel replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// The flight record
    #[arg(value_parser = path_parser())]
    pub flight: PathBuf,
}

/// `evenkeel report`.
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// The flight record
    #[arg(value_parser = path_parser())]
    pub flight: PathBuf,
    /// Write the page here [default: beside the record, with the ending .html]
    #[arg(short, long, value_name = "FILE", value_parser = path_parser())]
    pub output: Option<PathBuf>,
}

/// `evenkeel explain`.
#[derive(Debug, Args)]
pub struct ExplainArgs {
    /// Which fleet.
    #[command(flatten)]
    pub whom: manage::FleetSelector,
    /// Only this group
    #[arg(add = ArgValueCandidates::new(complete::groups_or_executors))]
    pub group: Option<String>,
}

/// `evenkeel completions`.
#[derive(Debug, Args)]
pub struct CompletionsArgs {
    /// Which shell
    #[arg(value_enum)]
    pub shell: clap_complete::Shell,
}

/// Where pods live.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Cluster {
    /// In memory; nothing runs
    Fake,
    /// In a Kubernetes cluster
    Kube,
    /// On this machine, as processes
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

/// How to tell what happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// For people: live on a terminal, else a line for each event
    Text,
    /// A JSON object a line, each with a `type`; the last one is the summary
    Json,
}

/// A file or a folder: `~` and variables reach us where nobody has put anything in their place, as in `--state=~/fleets`.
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
