//! The subcommands, one per module.

mod check;
mod explore;
mod progress;
mod replay;
mod report;
mod run;
mod search;

use evenkeel::{core::Span, file};
use signal_hook::{consts::SIGINT, iterator::Signals};
use std::{
    io,
    path::{Path, PathBuf},
    process::ExitCode,
};

/// The subcommands of `evenkeel-sim`.
#[derive(clap::Subcommand)]
pub enum Command {
    /// Simulates a fleet file once, and prints a report as one line of JSON.
    Run(run::Args),
    /// Runs scenario files against the real controller, and checks that it behaves as each file
    /// expects.
    Check(check::Args),
    /// Runs randomly generated test cases with injected faults, until one violates an invariant.
    Search(search::Args),
    /// Exhaustively explores a small fleet: every event order, crash point and combination of
    /// faults within a budget.
    Explore(explore::Args),
    /// Replays a test case file that `search` wrote.
    Replay(replay::Args),
    /// Renders a test case or a flight record as an HTML report.
    Report(report::Args),
}

/// Output format of the results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

/// The simulation that runs a test case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Target {
    /// The controller on a Kubernetes cluster.
    Controller,

    /// The runtime on a back end.
    Backend,
}

#[cfg(not(feature = "backend"))]
const NO_BACKEND: &str = "the target `backend` requires a build with `--features backend`";

/// The number of lines at the end of a timeline that a file or a replay shows by default.
const TIMELINE_LINES: usize = 60;

impl Command {
    /// Runs the subcommand and returns its exit code.
    pub fn run(self) -> ExitCode {
        match self {
            Self::Run(args) => args.run(),
            Self::Check(args) => args.run(),
            Self::Search(args) => args.run(),
            Self::Explore(args) => args.run(),
            Self::Replay(args) => args.run(),
            Self::Report(args) => args.run(),
        }
    }
}

/// Returns the number of threads to use, which defaults to the number of CPUs.
fn threads(jobs: Option<usize>) -> usize {
    jobs.unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from))
}

/// Installs a Ctrl-C handler. `stop` requests a graceful stop and returns whether one was already
/// requested; if so, the process exits immediately.
fn on_ctrl_c(stop: impl Fn() -> bool + Send + 'static) {
    // If the handler cannot be installed, Ctrl-C terminates the process as usual.
    let Ok(mut signals) = Signals::new([SIGINT]) else {
        return;
    };
    std::thread::spawn(move || {
        for _ in signals.forever() {
            if stop() {
                std::process::exit(130);
            }
        }
    });
}

/// Returns whether the path stands for standard input or output.
fn is_dash(path: &Path) -> bool {
    path.as_os_str() == "-"
}

/// Returns the path from which an input is read, which is standard input for `-`.
fn input(path: &Path) -> &Path {
    match is_dash(path) {
        true => Path::new("/dev/stdin"),
        false => path,
    }
}

/// Parses the path of a file that is written in addition to the results on standard output.
fn parse_output_path(text: &str) -> Result<PathBuf, &'static str> {
    match text {
        "-" => Err("standard output already carries the results; specify a file"),
        path => Ok(path.into()),
    }
}

/// Writes `text` to `path`. `description` names the content in the error message.
fn write_file(path: &Path, description: &str, text: String) -> io::Result<()> {
    std::fs::write(path, text).map_err(|error| {
        let path = path.display();
        io::Error::new(
            error.kind(),
            format!("{path}: cannot write {description}: {error}"),
        )
    })
}

/// Returns the last `count` lines.
fn last_lines(lines: &[String], count: usize) -> &[String] {
    &lines[lines.len().saturating_sub(count)..]
}

/// Parses a duration in the syntax of fleet files.
fn parse_duration(text: &str) -> Result<Span, String> {
    file::Duration::parse(text).map(|duration| duration.0)
}
