//! `evenkeel hire`: a local proxy for one executor of a pool. It prints the executor's output and
//! exits with its exit code, so another fleet can manage hired executors like any other process.

mod caller;
mod outcome;
mod output;
mod release;
mod request;
mod session;
mod wait;

use crate::{
    args::{parse_duration, path_parser},
    client::api::Api,
    exit::{CliError, Exit},
};
use evenkeel::core::Span;
use output::Output;
use release::Release;
use request::Request;
use session::Session;
use std::path::PathBuf;

pub const HELP: &str = "\
Examples:
  # Run a local script on an executor of the local pool named warm
  evenkeel hire warm -- job.py --fast

  # Hire from a group of a remote pool, with a variable and an input file
  evenkeel hire https://pool:7370 --token-file token --group python \\
    --env LEVEL=debug --file data.csv --timeout 5m -- job.py data.csv

The command prints the executor's output and exits with its exit code. If no
executor is free, it reports why and waits, also across a restart of the pool.
The job runs at most once. Ctrl-C, SIGTERM or a closed standard output releases
the executor.

In a pool of processes that you run on this machine, the job gets your current
directory and your variables. In any other pool, it gets only what you send, and
runs in a directory that is deleted afterwards. A warning names the files that a
process has left there.

The Python executor (dask_evenkeel.standby) receives a local .py script of up to
90 KiB, --file and --stdin, up to 180 KiB in all, and keeps standard error
separate. Other executors merge standard error into standard output.

Exit status:
  The executor's exit code or, if there is none:
  1    the executor was removed, or it succeeded but some output was lost
  2    invalid usage, or the pool rejected the request
  3    the pool is unreachable
  124  no executor was free within --timeout
  130  interrupted by Ctrl-C
  141  standard output was closed
  143  interrupted by SIGTERM";

/// Arguments of `evenkeel hire`.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Name of a local pool fleet, or the URL of its control API
    pool: String,
    /// Group to hire from [default: the only pool group]
    #[arg(long)]
    group: Option<String>,
    /// File containing your bearer token for the pool, or - for standard input
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    token_file: Option<PathBuf>,
    /// PEM file containing the CA to trust for an https:// URL [default: $EVENKEEL_CA_FILE, or the
    /// system's CAs]
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    ca_file: Option<PathBuf>,
    /// Set an environment variable for the executor; without VALUE, use its current value
    #[arg(long, value_name = "NAME[=VALUE]")]
    env: Vec<String>,
    /// Copy a file into the job's working directory
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    file: Vec<PathBuf>,
    /// Read standard input to its end and pass it to the job [default: no input]
    #[arg(long)]
    stdin: bool,
    /// Fail if the pool's executors report another version, such as python=3.12
    #[arg(long, value_name = "NAME=VERSION")]
    require: Vec<String>,
    /// Maximum time to wait for an executor [default: no limit]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    timeout: Option<Span>,
    /// Keep waiting while the pool is unreachable, even if it has never responded
    #[arg(long)]
    wait_for_pool: bool,
    /// Arguments to pass to the executor
    #[arg(last = true)]
    args: Vec<String>,
}

impl Args {
    /// Returns a new client. A local pool's socket changes when its driver restarts.
    fn api(&self) -> Result<Api, CliError> {
        Api::resolve(Some(&self.pool), self.token_file.as_ref())?.trusting(self.ca_file.as_ref())
    }
}

/// Hires an executor and streams its output until it exits.
pub fn hire(args: &Args) -> Result<Exit, CliError> {
    let output = Output::new();
    let request = Request::new(args, output.stderr_marker())?;
    let release = Release::on_signal(args.clone()).map_err(|error| {
        let reason = format!("cannot install signal handlers: {error}");
        CliError(Exit::Failed, reason)
    })?;
    Session::new(args, request, output, release).run()
}

/// Returns 32 hexadecimal digits that are unique to this call.
fn unique_id() -> String {
    use std::hash::{BuildHasher, RandomState};
    let random = || RandomState::new().hash_one(std::process::id());
    format!("{:016x}{:016x}", random(), random())
}
