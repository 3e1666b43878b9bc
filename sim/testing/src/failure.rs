//! The report of a failed check.

use crate::{
    Simulation,
    replay::{Token, test_file_name},
    search::Found,
    trace::seconds,
};
use evenkeel::Time;
use serde::{Deserialize, Serialize};
use std::{
    env,
    error::Error,
    fmt, fs, io,
    path::{Path, PathBuf},
};

/// The number of events before the failure that a report shows.
const LAST_EVENTS: usize = 6;

const REMEDIES: &str =
    "A function probably uses threads, `spawn_blocking` or real I/O. Replace them in the test.";
const PROGRAM_REMEDIES: &str =
    "A program probably reads a file that changes, or the CPU's own counters or random numbers.";

/// Ends the part of a problem's message that must repeat. A spinning thread stops at any instruction.
pub(crate) const BACKTRACE_HEADING: &str = "\nThe thread's backtrace:\n";

const UNSEEDED_REMEDIES: &str = "\
these are the usual causes and their remedies:
  - `tokio::select!` picks a random branch. Add `biased;`, or build with
    RUSTFLAGS=\"--cfg tokio_unstable\", which also fixes the order in which `watch` receivers wake.
  - `HashMap` and `HashSet` iterate in a random order. Use `BTreeMap`, or a fixed hasher.
  - A process that is killed drops its spawned tasks in a random order. Use `spawn_local`.
  - The code reads the real time. Use `tokio::time::Instant`.
  - The code draws random numbers or ids. Derive them from `evenkeel_testing::seed`.
  - The code uses threads, `spawn_blocking` or real I/O. Replace them in the test.
  - Runs share a `static` or a captured variable. Use `evenkeel_testing::shared`.";

/// The reason why a run has ended.
#[derive(Serialize, Deserialize)]
pub(crate) struct Problem {
    pub at: Option<Time>,
    /// Identifies the problem while faults are removed.
    pub key: String,
    pub message: String,
}

/// A seed that fails or does not repeat, or a situation that no seed has reached. `Display` and
/// `Debug` give the full report, whose wording may change.
#[derive(Serialize, Deserialize)]
pub struct Failure(Box<Report>);

#[derive(Serialize, Deserialize)]
struct Report {
    token: Token,
    command: String,
    problem: Option<Problem>,
    /// The number of faults before shrinking.
    drawn: usize,
    faults: Vec<String>,
    worker_errors: Vec<String>,
    last_events: Vec<String>,
    difference: Option<[String; 2]>,
    /// Why the runs had no seeded processes, if they had none.
    why_unseeded: Option<String>,
    has_programs: bool,
    flight_records: Result<Vec<PathBuf>, String>,
    /// Whether the problem concerns all seeds together, so that there is no run to show.
    is_of_all_seeds: bool,
}

impl Failure {
    /// Returns the seed, or 0 if no seed has reached a situation.
    #[must_use]
    pub fn seed(&self) -> u64 {
        self.0.token.seed
    }

    /// Returns what went wrong, such as the driver's error or the message of a panic.
    #[must_use]
    pub fn message(&self) -> &str {
        let problem = self.0.problem.as_ref();
        problem.map_or("two runs of the seed differ", |problem| &problem.message)
    }

    /// Describes each of the fewest faults that still cause the failure.
    #[must_use]
    pub fn faults(&self) -> &[String] {
        &self.0.faults
    }

    /// Returns the value of the environment variable `EVENKEEL_REPLAY` that replays the failure. It is
    /// valid for the same test and the same version of Evenkeel.
    #[must_use]
    pub fn replay_token(&self) -> String {
        self.0.token.to_string()
    }

    /// Returns the files that `evenkeel report` draws: one for each time that the fleet was started.
    #[must_use]
    pub fn flight_records(&self) -> &[PathBuf] {
        self.0.flight_records.as_deref().unwrap_or_default()
    }

    pub(crate) fn new(simulation: &Simulation, found: Found, why_unseeded: Option<String>) -> Self {
        let (token, record) = (found.token, found.record);
        let events = record.events.into_iter().filter(|line| !line.is_input);
        let end = record.problem.as_ref().and_then(|problem| problem.at);
        let events = events.filter(|line| end.is_none_or(|end| line.at <= end));
        let mut events = Vec::from_iter(events.map(|line| line.text));
        let flight_records = write_flight_records(&record.flights, token.seed);
        Self(Box::new(Report {
            command: token.command(),
            flight_records: flight_records.map_err(|error| error.to_string()),
            drawn: simulation.token(token.seed, token.period).faults.len(),
            token,
            faults: record.faults.into_iter().map(|(_, line)| line).collect(),
            worker_errors: record.worker_errors,
            last_events: events.split_off(events.len().saturating_sub(LAST_EVENTS)),
            problem: record.problem,
            difference: found.difference,
            why_unseeded,
            has_programs: simulation.has_programs(),
            is_of_all_seeds: false,
        }))
    }

    pub(crate) fn unreached(simulation: &Simulation, situation: &str, seeds: u64) -> Self {
        let advice = match simulation.has_programs() {
            false => "your code calls `reached` with this text",
            true => {
                "a program prints this text. Faults rarely hit a task without `Simulation::processing_speed`"
            }
        };
        let message = format!(
            "none of {seeds} seeds reached {situation:?}\nRun more seeds or other faults, and check \
             that {advice}."
        );
        let mut failure = Self::new(simulation, Found::default(), None);
        let (at, key) = (None, situation.to_owned());
        failure.0.problem = Some(Problem { at, key, message });
        failure.0.is_of_all_seeds = true;
        failure
    }

    /// Returns the run that has failed, if one has.
    pub(crate) fn failed_run(&self) -> Option<&Token> {
        (self.0.problem.is_some() && !self.0.is_of_all_seeds).then_some(&self.0.token)
    }
}

impl Report {
    fn write_problem(&self, problem: &Problem, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seed = self.token.seed;
        let Some(at) = problem.at.map(|at| seconds(at.0)) else {
            writeln!(f, "seed {seed} fails: {}\n", problem.message)?;
            return writeln!(f, "Replay it, and print all events:\n  {}", self.command);
        };
        writeln!(f, "seed {seed} fails at {at}: {}\n", problem.message)?;
        match self.faults.len() {
            0 => writeln!(f, "It fails without any fault.")?,
            count => writeln!(f, "These faults suffice ({count} of {}):", self.drawn)?,
        }
        self.faults.iter().try_for_each(|it| writeln!(f, "{it}"))?;
        if !self.worker_errors.is_empty() {
            writeln!(f, "\nThe last errors of workers and services:")?;
            (self.worker_errors.iter()).try_for_each(|it| writeln!(f, "{it}"))?;
        }
        writeln!(f, "\nThe last events:")?;
        (self.last_events.iter()).try_for_each(|it| writeln!(f, "{it}"))?;
        writeln!(f, "\nReplay it, and print all events:\n  {}", self.command)?;
        match &self.flight_records {
            Ok(paths) if paths.is_empty() => Ok(()),
            Ok(paths) => {
                writeln!(f, "Draw the timeline of each driver:")?;
                let mut paths = paths.iter();
                paths.try_for_each(|it| writeln!(f, "  evenkeel report {}", shell_word(it)))
            }
            Err(error) => writeln!(f, "The flight record cannot be written: {error}"),
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let report = &self.0;
        if report.is_of_all_seeds {
            return writeln!(f, "{}", self.message());
        }
        if let Some(problem) = &report.problem {
            report.write_problem(problem, f)?;
        }
        let Some([first, second]) = &report.difference else {
            return Ok(());
        };
        if report.problem.is_some() {
            write!(f, "\nThe replay may not fail, because ")?;
        }
        let seed = self.seed();
        writeln!(
            f,
            "seed {seed} is not deterministic. Two runs first differ here:"
        )?;
        writeln!(f, "  run 1: {}\n  run 2: {}", first.trim(), second.trim())?;
        match &report.why_unseeded {
            Some(reason) => {
                writeln!(f, "\nThe runs have no seeded processes, because {reason}")?;
                writeln!(f, "Without them, {UNSEEDED_REMEDIES}")?;
            }
            None if report.has_programs => writeln!(f, "\n{PROGRAM_REMEDIES}")?,
            None => writeln!(f, "\n{REMEDIES}")?,
        }
        writeln!(
            f,
            "To test without exact replays, call `Simulation::allow_nondeterminism`."
        )
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Error for Failure {}

fn write_flight_records(flights: &[String], seed: u64) -> io::Result<Vec<PathBuf>> {
    let test = test_file_name().unwrap_or_else(|| "main".to_owned());
    let directory = output_directory().join(test);
    let mut paths = Vec::new();
    for (record, driver) in flights.iter().zip(1..) {
        let path = directory.join(format!("seed-{seed}-driver-{driver}.jsonl"));
        let written = fs::create_dir_all(&directory).and_then(|()| fs::write(&path, record));
        written.map_err(|it| io::Error::new(it.kind(), format!("{}: {it}", path.display())))?;
        paths.push(path);
    }
    Ok(paths)
}

/// Returns a directory inside Cargo's target directory, or else inside the temporary directory.
pub(crate) fn output_directory() -> PathBuf {
    let program = env::current_exe().unwrap_or_default();
    let mut directories = program.ancestors();
    let target = directories.find(|directory| directory.join("CACHEDIR.TAG").exists());
    let base = target.map_or_else(env::temp_dir, Path::to_path_buf);
    base.join("evenkeel-testing")
}

fn shell_word(path: &Path) -> String {
    let text = path.display().to_string();
    let is_plain = |it: char| it.is_alphanumeric() || "/\\:._-".contains(it);
    match text.chars().all(is_plain) {
        true => text,
        false => format!("'{}'", text.replace('\'', r"'\''")),
    }
}
