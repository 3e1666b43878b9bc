//! `evenkeel-sim replay`: runs a test case file, and checks that it reproduces the violation that
//! the file records.

use super::Target;
use clap::ValueEnum as _;
use evenkeel_sim::{
    case_file::{self, ExpectedViolation, ParseError},
    search::{Case, RunSummary},
    test_case::TestCase,
};
use std::{
    io::{self, Write},
    path::PathBuf,
    process::ExitCode,
};

const HELP: &str = "\
Examples:
  evenkeel-sim replay story.yaml

Use `evenkeel-sim report` to view a run of the controller as an HTML report.

Exit status:
  0    no invariant was violated
  1    an invariant was violated
  2    invalid usage, the file is missing or invalid, or the result differs
       from the one recorded in the file";

/// Arguments of `replay`.
#[derive(clap::Args)]
#[command(after_help = HELP)]
pub struct Args {
    /// The test case file, or - for standard input.
    file: PathBuf,
    /// Print the full timeline instead of only its last lines.
    #[arg(long)]
    whole: bool,
}

/// A run, and the violation that its file expects.
type Replayed = (RunSummary, Option<ExpectedViolation>);

/// Runs the test case in `text` in the simulation that it names.
fn replay(text: &str) -> Result<Replayed, ParseError> {
    fn run<C: Case>(text: &str) -> Result<Replayed, ParseError> {
        let (case, expected) = C::from_yaml(text)?;
        Ok((case.run(true), expected))
    }
    let target = case_file::target(text)?;
    match Target::from_str(&target, false) {
        Ok(Target::Controller) => run::<TestCase>(text),

        #[cfg(feature = "backend")]
        Ok(Target::Backend) => run::<evenkeel_sim::backend::Plan>(text),
        #[cfg(not(feature = "backend"))]
        Ok(Target::Backend) => Err(ParseError(super::NO_BACKEND.to_owned())),
        Err(_) => Err(ParseError(format!("target: unknown simulation {target}"))),
    }
}

impl Args {
    /// Replays the test case and returns the exit code.
    pub fn run(self) -> ExitCode {
        let (result, expected) = match case_file::read(super::input(&self.file), replay) {
            Ok(replayed) => replayed,
            Err(error) => {
                eprintln!("evenkeel-sim: {error}");
                return ExitCode::from(2);
            }
        };
        let max_lines = if self.whole {
            usize::MAX
        } else {
            super::TIMELINE_LINES
        };
        let mut out = io::BufWriter::new(io::stdout().lock());
        let mut print = || -> io::Result<()> {
            for line in super::last_lines(&result.timeline, max_lines) {
                writeln!(out, "{line}")?;
            }
            match &result.violation {
                Some(violation) => writeln!(out, "{violation}")?,
                None => writeln!(out, "no invariant was violated")?,
            }
            if let Some(status) = &result.status {
                let status = serde_json::to_string(status).unwrap_or_default();
                writeln!(out, "status {status}")?;
            }
            writeln!(out, "digest {:032x}", result.digest)?;
            out.flush()
        };
        match print() {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                eprintln!("evenkeel-sim: cannot print the timeline: {error}");
                return ExitCode::from(2);
            }
            _ => {}
        }
        match (&expected, &result.violation) {
            (Some(expected), Some(found))
                if expected.invariant == found.invariant && expected.at == found.at =>
            {
                ExitCode::from(1)
            }
            (Some(expected), _) => {
                eprintln!(
                    "evenkeel-sim: {}: the file expects a violation of {} at {} ms, but this \
                     version does not reproduce it",
                    self.file.display(),
                    expected.invariant,
                    expected.at.0
                );
                ExitCode::from(2)
            }
            (None, Some(_)) => ExitCode::from(1),
            (None, None) => ExitCode::SUCCESS,
        }
    }
}
