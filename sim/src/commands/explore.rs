//! `evenkeel-sim explore`: exhaustively explores the state space of a small fleet.

use super::progress;
use evenkeel::core::config::EngineMode;
use evenkeel_sim::{
    explore::{self, Counterexample, Path, Progress, Scope, explore, replay},
    timeline,
};
use serde_json::json;
use std::{
    io::{self, Write},
    path::PathBuf,
    process::ExitCode,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

const HELP: &str = "\
Examples:
  evenkeel-sim explore
  evenkeel-sim explore --targets 3 --faults 1 --crashes 1
  evenkeel-sim explore --replay path.yaml

Exit status:
  0    no reachable state violates an invariant
  1    an invariant was violated; the failing path is written to a file
  2    invalid usage, or the path file is invalid or cannot be written
  130  interrupted by Ctrl-C";

/// Arguments of `explore`.
#[derive(clap::Args)]
#[command(after_help = HELP)]
pub struct Args {
    /// Sequence of targets. The fleet starts with the first, and may switch to the next at any
    /// time.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_value = "2")]
    targets: Vec<u64>,
    /// Delivery order of responses, lists and watch events.
    #[arg(long, value_enum, default_value = "prompt")]
    order: Order,
    /// Maximum number of faults on a path.
    #[arg(long, default_value = "2")]
    faults: u32,
    /// Maximum number of controller crashes on a path.
    #[arg(long, default_value = "0")]
    crashes: u32,
    /// Whether an engine reports on executors, in addition to their pod status.
    #[arg(long, value_enum, default_value = "none")]
    engine: Engine,
    /// Number of threads. Defaults to the number of CPUs.
    #[arg(long)]
    jobs: Option<usize>,
    /// File to write the failing path to if an invariant is violated.
    #[arg(long, value_name = "FILE", default_value = "path.yaml", value_parser = super::parse_output_path)]
    path: PathBuf,
    /// Replay the path in this file (- for standard input) instead of exploring.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["targets", "order", "faults", "crashes", "engine"])]
    replay: Option<PathBuf>,
    /// Output format. `json` prints one object at the end.
    #[arg(long, value_enum, default_value = "text")]
    format: super::Format,
}

#[derive(Clone, Copy, clap::ValueEnum)]
enum Order {
    /// Try every possible order.
    Free,
    /// Deliver immediately; each delay counts as a fault.
    Prompt,
}

#[derive(Clone, Copy, clap::ValueEnum)]
enum Engine {
    /// No engine: a running executor counts as registered.
    None,
    /// Executors register with an engine, which also drains them.
    Registering,
}

impl Args {
    /// Explores the state space or replays a path, and returns the exit code.
    pub fn run(self) -> ExitCode {
        let result = match &self.replay {
            Some(file) => replay_path_file(super::input(file)),
            None => self.explore(),
        };
        match result {
            Ok(code) => code,
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("evenkeel-sim: {error}");
                ExitCode::from(2)
            }
        }
    }

    fn scope(&self) -> Scope {
        Scope {
            engine: match self.engine {
                Engine::None => EngineMode::None,
                Engine::Registering => EngineMode::Registering,
            },
            targets: self.targets.clone(),
            order: match self.order {
                Order::Free => explore::Order::Free,
                Order::Prompt => explore::Order::Prompt,
            },
            faults: self.faults,
            crashes: self.crashes,
        }
    }

    fn explore(&self) -> io::Result<ExitCode> {
        let scope = self.scope();
        scope
            .validate()
            .map_err(|reason| io::Error::new(io::ErrorKind::InvalidInput, format!("--{reason}")))?;
        let progress = Arc::new(Progress::default());
        let stop = Arc::clone(&progress);
        super::on_ctrl_c(move || stop.stop.swap(true, Ordering::Relaxed));
        let start = Instant::now();
        let counters = Arc::clone(&progress);
        let progress_line = progress::show(move || Counts::read(&counters, start.elapsed()).line());
        let found = explore(&scope, super::threads(self.jobs), &progress);
        let counts = Counts::read(&progress, start.elapsed());
        drop(progress_line);
        let stopped = found.is_none() && progress.stop.load(Ordering::Relaxed);
        if let Some(found) = &found {
            self.write_path(found)?;
        }
        let mut out = io::stdout().lock();
        match self.format {
            super::Format::Text => self.write_text(&mut out, &counts, found.as_ref())?,
            super::Format::Json => self.write_json(&mut out, &counts, found.as_ref())?,
        }
        if stopped {
            writeln!(out, "interrupted: the state space was not fully explored")?;
        }
        Ok(match (found, stopped) {
            (Some(_), _) => ExitCode::from(1),
            (None, true) => ExitCode::from(130),
            (None, false) => ExitCode::SUCCESS,
        })
    }

    fn write_path(&self, found: &Counterexample) -> io::Result<()> {
        let (_, recorder) = replay(&found.path);
        let timeline = timeline::lines(&recorder, usize::MAX);
        let text = found.path.write(&found.violation, &timeline);
        super::write_file(&self.path, "the path", text)
    }

    fn write_text(
        &self,
        out: &mut impl Write,
        counts: &Counts,
        found: Option<&Counterexample>,
    ) -> io::Result<()> {
        writeln!(out, "{}", counts.line())?;
        if let Some(found) = found {
            writeln!(
                out,
                "{} violated: {}\nwrote a path of {} steps to {}; replay it with: evenkeel-sim \
                 explore --replay {}",
                found.violation.invariant,
                found.violation.what,
                found.path.choices.len(),
                self.path.display(),
                self.path.display(),
            )?;
        }
        Ok(())
    }

    fn write_json(
        &self,
        out: &mut impl Write,
        counts: &Counts,
        found: Option<&Counterexample>,
    ) -> io::Result<()> {
        let found = found.map(|found| {
            json!({
                "invariant": found.violation.invariant, "at_ms": found.violation.at, "what": found.violation.what,
                "steps": found.path.choices.len(), "path": self.path,
            })
        });
        let object = json!({
            "states": counts.states, "steps": counts.steps, "beyond": counts.over_pod_limit, "deepest": counts.max_depth,
            "spent": counts.out_of_faults, "resting": counts.convergence_states, "seconds": counts.elapsed.as_secs_f64(), "found": found,
        });
        writeln!(out, "{object}")
    }
}

/// Replays a path file and prints its full timeline.
fn replay_path_file(file: &std::path::Path) -> io::Result<ExitCode> {
    let path = Path::read(file)
        .map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error.to_string()))?;
    let (violation, recorder) = replay(&path);
    let mut out = io::BufWriter::new(io::stdout().lock());
    for line in timeline::lines(&recorder, usize::MAX) {
        writeln!(out, "{line}")?;
    }
    match &violation {
        Some(violation) => writeln!(out, "{violation}")?,
        None => writeln!(out, "no invariant was violated")?,
    }
    out.flush()?;
    Ok(ExitCode::from(u8::from(violation.is_some())))
}

/// A snapshot of the exploration's progress counters.
struct Counts {
    states: u64,
    steps: u64,
    over_pod_limit: u64,
    max_depth: u64,
    out_of_faults: u64,
    convergence_states: u64,
    elapsed: Duration,
}

impl Counts {
    fn read(progress: &Progress, elapsed: Duration) -> Self {
        let count = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        Self {
            states: count(&progress.states),
            steps: count(&progress.steps),
            over_pod_limit: count(&progress.pruned),
            max_depth: count(&progress.max_depth),
            out_of_faults: count(&progress.exhausted),
            convergence_states: count(&progress.convergence_states),
            elapsed,
        }
    }

    fn line(&self) -> String {
        let seconds = self.elapsed.as_secs_f64().max(0.001);
        format!(
            "{} states and {} steps in {seconds:.1} s ({:.0} steps/s), maximum depth {}; {} \
             steps exceeded the pod limit; {} states had no faults left, and {} states were \
             visited while checking convergence",
            self.states,
            self.steps,
            self.steps as f64 / seconds,
            self.max_depth,
            self.over_pod_limit,
            self.out_of_faults,
            self.convergence_states,
        )
    }
}
