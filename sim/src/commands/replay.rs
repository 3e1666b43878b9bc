//! `evenkeel-sim replay`: runs a test case file, and checks that it reproduces the violation that
//! the file records.

use evenkeel_sim::{search::play_recorded, test_case::TestCase, timeline};
use std::{
    io::{self, Write},
    path::PathBuf,
    process::ExitCode,
};

const HELP: &str = "\
Examples:
  evenkeel-sim replay story.yaml

Use `evenkeel-sim report` to view the run as an HTML report.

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

impl Args {
    /// Replays the test case and returns the exit code.
    pub fn run(self) -> ExitCode {
        let (case, expected) = match TestCase::read(super::input(&self.file)) {
            Ok(read) => read,
            Err(error) => {
                eprintln!("evenkeel-sim: {error}");
                return ExitCode::from(2);
            }
        };
        let (result, recorder) = play_recorded(&case);
        let max_lines = if self.whole { usize::MAX } else { 60 };
        let mut out = io::BufWriter::new(io::stdout().lock());
        let mut print = || -> io::Result<()> {
            for line in timeline::lines(&recorder, max_lines) {
                writeln!(out, "{line}")?;
            }
            match &result.violation {
                Some(violation) => writeln!(out, "{violation}")?,
                None => writeln!(out, "no invariant was violated")?,
            }
            let status = serde_json::to_string(&result.report.status).unwrap_or_default();
            writeln!(out, "status {status}")?;
            writeln!(out, "digest {}", result.report.digest)?;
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
