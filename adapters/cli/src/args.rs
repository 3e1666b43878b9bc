//! Command-line arguments and help text.

use crate::{
    client::resource::ResourceArgs, complete, hire, log, manage::args as manage, operator, stdio,
    wait,
};
use clap::{
    Args, Parser, Subcommand, ValueEnum,
    builder::{PathBufValueParser, TypedValueParser},
};
use clap_complete::engine::ArgValueCandidates;
use evenkeel::{
    core::Span,
    file::{ClusterKind, Duration, FleetFile},
    kube::KubeOptions,
};
use std::{net::SocketAddr, path::PathBuf};
use tracing_subscriber::filter::Targets;

/// The width at which help is wrapped, even on a wider terminal.
const HELP_WIDTH: usize = 80;

const MAIN_HELP: &str = "\
Run `evenkeel COMMAND --help` for a command's options, examples and exit status.";

const RUN_HELP: &str = "\
Examples:
  # Run until Ctrl-C
  evenkeel run fleet.yaml

  # Run for a minute, or until the fleet reaches its target
  evenkeel run fleet.yaml --for 60s
  evenkeel run fleet.yaml --until-converged

  # Preview which executors would be created and released
  evenkeel run fleet.yaml --dry-run

  # Run the executors as Kubernetes pods, or as local processes
  evenkeel run fleet.yaml --cluster kube --context staging
  evenkeel run fleet.yaml --cluster process

  # Serve the HTTP control API, for engines in any language
  evenkeel run fleet.yaml --listen 127.0.0.1:7370 --external-engine

  # Print only the final summary, as JSON
  evenkeel run fleet.yaml --format json | jq 'select(.type == \"summary\")'

While the fleet runs, `evenkeel status`, `scale`, `logs`, `stop` and other
commands find it by name if they run on the same machine as the same user.

Shutdown:
  However the run ends, `shutdown` in the fleet file decides what happens to
  the executors: delete, drain or leave. By default, they are deleted once
  their reported tasks have finished. To start a fleet and exit, set
  `shutdown: leave` and pass --until-converged.

  The first Ctrl-C or SIGTERM starts the shutdown, as does a closed output
  pipe (`| head`). A second signal ends the wait for tasks. If there is no
  such wait, it exits immediately without cleaning up.
  Closing the terminal also starts the shutdown, unless you use nohup.

  To end the run whenever its parent process exits, have the parent keep a
  pipe to standard input open and pass --with-parent.

Reloading:
  Edits to the groups and settings in the fleet file take effect within
  seconds, or immediately on `kill -HUP`. A target set at run time is kept
  unless you change that target in the file. An invalid file is not applied.
  A fleet file from standard input is not reloaded.

Engine:
  With `engine: registering`, this command acts as the engine: it registers
  each running executor and confirms each drain. With --external-engine, your
  engine does this over HTTP instead. With only --listen, the command waits 10
  seconds for an engine's first report, and stands in until there is one. The
  API is described at /openapi.json, and metrics are served at /metrics.

Output:
  A terminal shows a live view; set NO_COLOR to disable colors. Otherwise, one
  line is printed for each event and each change in the state of a group.

  --log filters these lines and enables the library's log on standard error:
    error  the failure budget is exhausted, or the run has failed
    warn   also unexpected losses, failed requests, findings and recoveries
    info   all lines, as without --log
  The levels debug and trace only add to the library's log. The live view and
  --format json are never filtered. To get the log during the live view,
  redirect it with `2> FILE`.

Exit status:
  0    the run ended normally, or was stopped on request, even if halted
  1    the fleet halted or failed, its shutdown did not finish, or it never
       reached its target despite --for or --until-converged
  2    invalid usage, or a missing or invalid file
  3    the cluster is unreachable at startup
  130  aborted by a second Ctrl-C, or by Ctrl-C before the cluster responded";

const VALIDATE_HELP: &str = "\
Examples:
  # Check a fleet file
  evenkeel validate fleet.yaml

  # Check it for Kubernetes, regardless of its `cluster` key
  evenkeel validate fleet.yaml --cluster kube

  # Check only the file, without contacting the cluster
  evenkeel validate fleet.yaml --offline

With `cluster: kube`, each kind of request that the fleet makes is also tried
with your credentials, as a dry run or an access review. Nothing is created.
The command lists all obstacles, and prints the Role that the fleet needs.

The file may also be a manifest with Fleet resources. For a Fleet with a
workloadRef, the command warns about what its takeover would break, both in the
file and in the cluster.

Exit status:
  0    the file is valid, possibly with warnings
  1    the cluster would keep the fleet from reaching its targets
  2    invalid usage, or the file is missing or invalid";

const CONFIG_HELP: &str = "\
Examples:
  # Describe every key
  evenkeel config

  # Describe one key, or a map and the keys in it
  evenkeel config max_failures
  evenkeel config groups.small.roll

  # Write a fleet file to start from
  evenkeel config --format yaml > fleet.yaml

  # List the names of all keys
  evenkeel config --format json | jq -r '.[].name'

Exit status:
  0    the description was printed
  2    invalid usage, or an unknown key";

const IMPORT_HELP: &str = "\
Examples:
  # Import a manifest, such as a Job or a RayCluster
  evenkeel import nightly.yaml -o fleet.yaml

  # Import an object from a cluster
  kubectl get deployment web -o yaml | evenkeel import -

  # Convert a Deployment into a Fleet resource
  evenkeel import deployment.yaml --resource

The format is detected from the content of the file. Supported formats:
  Spark       SparkCluster
  Dask        DaskCluster, DaskWorkerGroup, DaskJob
  Ray         RayCluster, RayJob, RayService
  Kubernetes  Deployment, StatefulSet, ReplicaSet, Job, JobSet, CronJob,
              PodTemplate, Pod, or a list of supported objects

A Spark application needs no import: run it with Evenkeel's pod allocator.

Anything that could not be carried over is listed with the reason, on standard
error and at the end of the fleet file.

Exit status:
  0    everything was carried over or needs no equivalent
  1    the fleet file was written, but something could not be carried over
  2    invalid usage, the input is unreadable or describes no executors, or
       the output file already exists
";

const REPLAY_HELP: &str = "\
Examples:
  # Record a run, then replay it
  evenkeel run fleet.yaml --for 60s --record flight.jsonl
  evenkeel replay flight.jsonl

Every recorded input is fed to the controller again, and its outputs are
compared with the recorded outputs.

Exit status:
  0    the replay matches the record
  1    the replay differs from the record
  2    invalid usage, or the record is unreadable or invalid";

const REPORT_HELP: &str = "\
Examples:
  # Record a run, then write its report to flight.html
  evenkeel run fleet.yaml --for 60s --record flight.jsonl
  evenkeel report flight.jsonl

The report is a single HTML file that works offline. It shows a timeline for
each executor, the rule behind each decision, and the state at any moment.

Exit status:
  0    the report was written
  1    the report was written, but the replay differs from the record
  2    invalid usage, the record is unreadable or invalid, or the report cannot
       be written";

const EXPLAIN_HELP: &str = "\
Examples:
  # Explain the only local fleet
  evenkeel explain

  # Explain the group small of the fleet demo
  evenkeel explain demo small

  # Explain a fleet that was started with --listen
  evenkeel explain http://127.0.0.1:7370

Exit status:
  0    the explanation was printed, even if the fleet is not at its target
  2    invalid usage, an ambiguous fleet name, an unknown group, or a
       rejected token
  3    the fleet is not running, or its control API is unreachable";

const COMPLETIONS_HELP: &str = "\
Examples:
  # Enable completion in the current bash or fish session
  source <(evenkeel completions bash)
  evenkeel completions fish | source

Exit status:
  0    the script was printed
  2    invalid usage";

/// Keep a fleet of executor pods at the state that its engine requests
#[derive(Debug, Parser)]
#[command(name = "evenkeel", version, after_help = MAIN_HELP, max_term_width = HELP_WIDTH)]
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
#[command(next_help_heading = "Logging options")]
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
    #[command(after_help = RUN_HELP)]
    Run(Box<RunArgs>),
    /// Check a fleet file without running it
    #[command(after_help = VALIDATE_HELP)]
    Validate(ValidateArgs),
    /// Describe the keys of a fleet file: rule, default and meaning
    #[command(after_help = CONFIG_HELP)]
    Config(ConfigArgs),
    /// Generate a fleet file from a Kubernetes manifest
    #[command(after_help = IMPORT_HELP)]
    Import(ImportArgs),
    /// Replay a flight record and compare the results
    #[command(after_help = REPLAY_HELP)]
    Replay(ReplayArgs),
    /// Generate an HTML report from a flight record
    #[command(after_help = REPORT_HELP)]
    Report(ReportArgs),
    /// Show the status of a running fleet
    #[command(after_help = manage::STATUS_HELP)]
    Status(manage::StatusArgs),
    /// Explain why a running fleet is not at its target
    #[command(after_help = EXPLAIN_HELP)]
    Explain(ExplainArgs),
    /// Set the number of executors in one or more groups
    #[command(after_help = manage::SCALE_HELP, override_usage = manage::SCALE_USAGE)]
    Scale(manage::ScaleArgs),
    /// Replace the executors of a group in a rollout
    #[command(after_help = manage::ROLL_HELP, override_usage = manage::ROLL_USAGE)]
    Roll(manage::RollArgs),
    /// Terminate executors; the fleet replaces them
    #[command(after_help = manage::KILL_HELP, override_usage = manage::KILL_USAGE)]
    Kill(manage::KillArgs),
    /// Print the logs of an executor
    #[command(after_help = manage::LOGS_HELP, override_usage = manage::LOGS_USAGE)]
    Logs(manage::LogsArgs),
    /// Suspend a fleet and release all of its executors
    #[command(after_help = manage::SUSPEND_HELP)]
    Suspend(manage::FleetSelector),
    /// Resume a suspended or halted fleet
    #[command(after_help = manage::RESUME_HELP)]
    Resume(manage::FleetSelector),
    /// Shut down a running fleet
    #[command(after_help = manage::STOP_HELP)]
    Stop(manage::StopArgs),
    /// Run a job on an idle executor from a pool
    #[command(after_help = hire::HELP)]
    Hire(hire::Args),
    /// Run the Fleet resources of a Kubernetes cluster
    #[command(after_help = operator::HELP)]
    Operator(operator::Args),
    /// Wait for the latest release of a Fleet resource, and fail if it is bad
    #[command(after_help = wait::HELP)]
    Wait(wait::Args),
    /// Print the CustomResourceDefinition of the Fleet resource
    #[command(after_help = operator::CRD_HELP)]
    Crd,
    /// Generate a shell completion script
    #[command(after_help = COMPLETIONS_HELP)]
    Completions(CompletionsArgs),
}

/// Arguments of `evenkeel run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// Path to the fleet file, or - for standard input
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
    /// Start from the file's targets, even if the previous driver saved others
    #[arg(long)]
    pub reset_targets: bool,
    /// Save targets and continue with the previous driver's, unless the file's have changed [default:
    /// on, except with --with-parent]
    #[arg(long, conflicts_with = "reset_targets")]
    pub keep_targets: bool,
    /// Random seed for the fake cluster and for retry jitter
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Write a flight record for `evenkeel replay`; an existing record is renamed, e.g.
    /// flight.jsonl to flight.before.jsonl, and the record of a crash is never overwritten
    #[arg(long, value_name = "FILE", value_parser = regular_path_parser("standard output already carries the events; specify a file"))]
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
    /// Serve only /metrics on this address, without a token, e.g. [::]:7371
    #[arg(long, value_name = "ADDRESS:PORT", value_parser = parse_address, conflicts_with = "dry_run")]
    pub metrics_listen: Option<SocketAddr>,
    /// URL at which executors reach the control API, e.g. http://driver:7370 [default: the --listen
    /// address]
    #[arg(long, value_name = "URL", requires = "listen")]
    pub advertise: Option<String>,
    /// Leave registering executors and confirming drains to a client of the control API [default:
    /// from a client's first report on]
    #[arg(long, requires = "listen")]
    pub external_engine: bool,
    /// File containing the bearer token that control API clients must send, or - for standard
    /// input
    #[arg(long, value_name = "FILE", requires = "listen", value_parser = path_parser())]
    pub token_file: Option<PathBuf>,
    /// File listing the users allowed to hire pool executors, one `NAME TOKEN [LIMIT]` or
    /// `serviceaccount:NAMESPACE/NAME [LIMIT]` per line; edits take effect within seconds
    #[arg(long, value_name = "FILE", requires = "token_file", value_parser = path_parser())]
    pub users_file: Option<PathBuf>,
    /// Audience that the service account tokens of users must have
    #[arg(long, value_name = "AUDIENCE", requires = "users_file", default_value = "evenkeel", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub token_audience: String,
    /// Serve HTTPS with the certificate chain in this PEM file; renewals take effect within seconds
    #[arg(long, value_name = "FILE", requires_all = ["listen", "tls_key_file"], value_parser = path_parser())]
    pub tls_cert_file: Option<PathBuf>,
    /// PEM file containing the private key for --tls-cert-file
    #[arg(long, value_name = "FILE", requires = "tls_cert_file", value_parser = path_parser())]
    pub tls_key_file: Option<PathBuf>,
    /// PEM file containing the CA that executors trust for the control API; they receive it in
    /// EVENKEEL_CA_PEM
    #[arg(long, value_name = "FILE", requires = "listen", value_parser = path_parser())]
    pub tls_ca_file: Option<PathBuf>,
    /// Kubernetes connection options.
    #[command(flatten)]
    pub kube: KubeArgs,
    /// Directory for process state and output, with `cluster: process` [default:
    /// ~/.local/state/evenkeel/FLEET]
    #[arg(long, value_name = "DIR", value_parser = regular_path_parser("the state needs a directory"))]
    pub state: Option<PathBuf>,
    /// Shut down, following the file's `shutdown` policy, when standard input closes because the
    /// parent process has exited
    #[arg(long)]
    pub with_parent: bool,
    /// Retry an unreachable API server for this long at startup [default: 10s, or 5m in a pod
    /// without a terminal]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub connect_timeout: Option<Span>,
    /// Abandon a shutdown that takes longer than this and exit with status 1 [default: 10m after
    /// the last task]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub shutdown_timeout: Option<Span>,
}

impl RunArgs {
    /// Returns whether targets are saved for the next driver. A parent process, such as Spark or
    /// Dask, outlives the driver and has its own targets, which saved ones must not override.
    pub fn saves_targets(&self) -> bool {
        self.keep_targets || !self.with_parent
    }
}

/// Options that select the Kubernetes cluster and namespace.
#[derive(Debug, Args)]
pub struct KubeArgs {
    /// Path to the kubeconfig file [default: same as kubectl]
    #[arg(long, value_name = "FILE", value_parser = regular_path_parser("the kubeconfig is read again when credentials expire; specify a file"))]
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
            namespace: self.namespace.clone().or_else(|| file.namespace.clone()),
            ..self.flags()
        }
    }

    /// Converts the flags to the library's options, for a command without a fleet file.
    pub fn flags(&self) -> KubeOptions {
        KubeOptions {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.clone(),
            namespace: self.namespace.clone(),
        }
    }
}

/// Arguments of `evenkeel validate`.
#[derive(Debug, Args)]
pub struct ValidateArgs {
    /// Path to the fleet file, or - for standard input
    #[arg(value_parser = path_parser())]
    pub file: PathBuf,
    /// Cluster to validate for (overrides the fleet file)
    #[arg(long, value_enum)]
    pub cluster: Option<Cluster>,
    /// Do not contact the cluster
    #[arg(long)]
    pub offline: bool,
    /// Require the Secrets for executors' tokens, which `run --token-file` creates
    #[arg(long, conflicts_with = "offline")]
    pub with_tokens: bool,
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
    /// The reference page docs/reference/config.md
    Markdown,
}

/// Arguments of `evenkeel import`.
#[derive(Debug, Args)]
pub struct ImportArgs {
    /// File to import, or - for standard input
    #[arg(value_parser = path_parser())]
    pub file: PathBuf,
    /// Generate a Fleet resource for the operator instead of a fleet file
    #[arg(long)]
    pub resource: bool,
    /// Write the fleet file to FILE, or - for standard output [default: -]
    #[arg(short, long, value_name = "FILE", value_parser = path_parser())]
    pub output: Option<PathBuf>,
    /// Overwrite the output file if it exists
    #[arg(long, requires = "output")]
    pub force: bool,
}

/// Arguments of `evenkeel replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// Path to the flight record, or - for standard input
    #[arg(value_parser = path_parser())]
    pub flight: PathBuf,
}

/// Arguments of `evenkeel report`.
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// Path to the flight record, or - for standard input
    #[arg(value_parser = path_parser())]
    pub flight: PathBuf,
    /// Write the report to FILE, or - for standard output [default: the record's path with the
    /// extension .html]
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
    /// Selects a Fleet resource.
    #[command(flatten)]
    pub resource: ResourceArgs,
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
    PathBufValueParser::new().try_map(|path| evenkeel_file::expand_path(&path))
}

/// Returns a parser like [`path_parser`] for a path that cannot be a standard stream. It rejects
/// `-` and explains the `reason`.
fn regular_path_parser(reason: &'static str) -> impl TypedValueParser<Value = PathBuf> {
    path_parser().try_map(move |path| match stdio::is_dash(&path) {
        true => Err(format!("{reason} (use ./- for the name \"-\")")),
        false => Ok(path),
    })
}

/// Parses an IP address and a port.
pub fn parse_address(text: &str) -> Result<SocketAddr, String> {
    let invalid = |_| "expected an IP address and a port, e.g. 127.0.0.1:7370".to_owned();
    text.parse().map_err(invalid)
}

pub fn parse_duration(text: &str) -> Result<Span, String> {
    Duration::parse(text).map(|duration| duration.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn cli_definition_is_valid() {
        Cli::command().debug_assert();
    }

    #[test]
    fn help_fits_in_80_columns_without_rewrapping_examples() {
        let mut cli = Cli::command();
        cli.build();
        for mut command in cli.get_subcommands().chain([&cli]).cloned() {
            let name = command.get_name().to_owned();
            let after_help = command.get_after_help().map(ToString::to_string);
            let after_help = after_help.unwrap_or_default();
            for help in [command.render_help(), command.render_long_help()] {
                let help = help.to_string();
                for line in help.lines() {
                    assert!(line.chars().count() <= 80, "{name}: {line}");
                }
                assert!(help.contains(after_help.trim_end()), "{name}: {help}");
            }
        }
    }
}
