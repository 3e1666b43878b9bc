//! `evenkeel-sim search`: runs test cases generated from seeds, until one violates an invariant.

use super::{
    Target,
    progress::{self, ProgressLine},
};
use evenkeel_sim::{
    coverage::{Coverage, Rule},
    generate::{Mix, Size},
    search::{Case, Failure, Progress, Search, SearchResult, shrink},
    test_case::Kind,
};
use serde_json::json;
use std::{
    io::{self, Write},
    ops::Range,
    path::PathBuf,
    process::ExitCode,
    sync::{Arc, atomic::Ordering},
    time::{Duration, Instant},
};

const HELP: &str = "\
Examples:
  evenkeel-sim search --seeds 0..10000
  evenkeel-sim search --seeds 0..1000 --size middle --faults crash,reply-lost
  evenkeel-sim search --faults list
  evenkeel-sim search --faults fleets

Exit status:
  0    no invariant was violated
  1    an invariant was violated; the failing test case is written to a file
  2    invalid usage, or the test case cannot be written
  130  interrupted by Ctrl-C";

/// Arguments of `search`.
#[derive(clap::Args)]
#[command(after_help = HELP)]
pub struct Args {
    /// The simulation to run.
    #[arg(long, value_enum, default_value = "controller")]
    target: Target,
    /// Range of seeds, excluding the end: `A..B`, or `N` for `0..N`.
    #[arg(long, default_value = "0..1000", value_parser = parse_seeds)]
    seeds: Range<u64>,
    /// Number of threads. Defaults to the number of CPUs.
    #[arg(long)]
    jobs: Option<usize>,
    /// Faults to inject: a comma-separated list of kinds, `swarm` for a random subset per seed,
    /// `scale-in` for the same with idle executors removed, `shared-queue` for the same in a queue
    /// with borrowing and preemption, `pool` for a pool and its clients,
    /// `workers` for self-reporting workers, `fleets` for operators and their Fleet, or `company` for
    /// the faults of a company's cluster. `list` prints all kinds. The target `backend` takes `swarm` or `cloud`.
    #[arg(long, default_value = "swarm")]
    faults: String,
    /// Size of the controller's test cases: `small` (up to 8 executors, 10 minutes), `middle` (up to 50, 2
    /// hours) or `large` (up to 200, 3 days). Defaults to a mix of 90% small, 9% middle and 1%
    /// large.
    #[arg(long)]
    size: Option<Size>,
    /// File to write the failing test case to if an invariant is violated.
    #[arg(long, value_name = "FILE", default_value = "story.yaml", value_parser = super::parse_output_path)]
    story: PathBuf,
    /// Maximum number of runs to spend on shrinking the failing test case; 0 disables shrinking.
    #[arg(long, default_value = "2000")]
    shrink: u32,
    /// Do not compare each test case with a fault-free run.
    #[arg(long)]
    no_oracle: bool,
    /// Print the coverage table: how often each rule fired within a minute of each kind of fault.
    /// The other targets print how often each situation occurred.
    #[arg(long)]
    table: bool,
    /// Output format. `json` prints one object at the end.
    #[arg(long, value_enum, default_value = "text")]
    format: super::Format,
}

/// Parses a seed range of the form `A..B` or `N`.
pub(super) fn parse_seeds(text: &str) -> Result<Range<u64>, String> {
    let number = |text: &str| {
        text.parse::<u64>().map_err(|_| {
            format!("invalid seed {text:?}; expected non-negative integers, as in 0..1000")
        })
    };
    let (from, to) = match text.split_once("..") {
        Some((from, to)) => (number(from)?, number(to)?),
        None => (0, number(text)?),
    };
    if from >= to {
        return Err(format!(
            "seed range {text:?} is empty; the end must be greater than the start"
        ));
    }
    Ok(from..to)
}

impl Args {
    /// Runs the search and returns the exit code.
    pub fn run(self) -> ExitCode {
        match self.search_target() {
            Ok(code) => code,
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("evenkeel-sim: {error}");
                ExitCode::from(2)
            }
        }
    }

    fn search_target(&self) -> io::Result<ExitCode> {
        let invalid = |message: &str| io::Error::new(io::ErrorKind::InvalidInput, message);
        if self.size.is_some() && self.target != Target::Controller {
            return Err(invalid("--size: only the target `controller` has sizes"));
        }
        // `shrink_failure` does the shrinking, so that the violation is visible in the meantime.
        let mut search = Search {
            jobs: super::threads(self.jobs),
            size: self.size,
            oracle: !self.no_oracle,
            ..Search::new(self.seeds.clone())
        };
        match (self.target, &*self.faults) {
            (Target::Controller, "list") => {
                for kind in Kind::ALL {
                    println!("{:<20} {}", kind.name(), kind.description());
                }
                Ok(ExitCode::SUCCESS)
            }
            (Target::Controller, faults) => {
                let mix = parse_mix(faults);
                search.mix = mix.map_err(|error| invalid(&format!("--faults: {error}")))?;
                self.search(&search, |progress| search.run(progress))
            }
            #[cfg(feature = "backend")]
            (Target::Backend, faults) => {
                let generate = match faults {
                    "swarm" => evenkeel_sim::backend::Plan::generate,
                    "cloud" => evenkeel_sim::backend::Plan::on_cloud,
                    _ => return Err(invalid("--faults: expected `swarm` or `cloud`")),
                };
                self.search(&search, |progress| search.run_cases(progress, generate))
            }
            #[cfg(not(feature = "backend"))]
            (Target::Backend, _) => Err(invalid(super::NO_BACKEND)),
        }
    }

    fn search<C: Case>(
        &self,
        search: &Search,
        run: impl FnOnce(&Progress) -> SearchResult<C>,
    ) -> io::Result<ExitCode> {
        let progress = Arc::new(Progress::default());
        let stop = Arc::clone(&progress);
        super::on_ctrl_c(move || stop.stop.swap(true, Ordering::Relaxed));
        let progress_line = show_progress(&progress, self.seeds.end - self.seeds.start);
        let start = Instant::now();
        let mut result = run(&progress);
        let elapsed = start.elapsed();
        drop(progress_line);
        if let Some(failure) = &mut result.failure {
            self.shrink_failure(failure, &progress);
        }
        let stopped = progress.stop.load(Ordering::Relaxed);
        let mut out = io::BufWriter::new(io::stdout().lock());
        if let Some(failure) = &result.failure {
            self.write_test_case(failure)?;
        }
        match self.format {
            super::Format::Text => {
                self.write_text(&mut out, search, &result, &progress, elapsed)?
            }
            super::Format::Json => {
                self.write_json(&mut out, search, &result, &progress, elapsed)?
            }
        }
        if stopped {
            writeln!(out, "interrupted before all seeds were run")?;
        }
        out.flush()?;
        Ok(match (&result.failure, stopped) {
            (Some(_), _) => ExitCode::from(1),
            (None, true) => ExitCode::from(130),
            (None, false) => ExitCode::SUCCESS,
        })
    }

    /// Shrinks the failing test case, which can take hours if it is large.
    fn shrink_failure(&self, failure: &mut Failure<impl Case>, progress: &Progress) {
        let (seed, invariant) = (failure.seed, failure.violation.invariant);
        let _progress_line = progress::show(move || {
            format!("seed {seed} violates {invariant}; shrinking (Ctrl-C keeps the result so far)")
        });
        let stop = || progress.stop.load(Ordering::Relaxed);
        (failure.case, failure.violation) =
            shrink(&failure.case, &failure.violation, self.shrink, stop);
    }

    fn write_test_case(&self, failure: &Failure<impl Case>) -> io::Result<()> {
        let timeline = failure.case.run(true).timeline;
        let timeline = super::last_lines(&timeline, super::TIMELINE_LINES);
        let expected = (&failure.violation).into();
        let text = failure.case.to_yaml(Some(&expected), timeline);
        super::write_file(&self.story, "the test case", text)
    }

    fn write_text(
        &self,
        out: &mut impl Write,
        search: &Search,
        result: &SearchResult<impl Case>,
        progress: &Progress,
        elapsed: Duration,
    ) -> io::Result<()> {
        let has_coverage = self.table && self.target == Target::Controller;
        if has_coverage {
            write_coverage_table(out, &result.coverage)?;
        }
        for (what, count) in result.counts.iter().filter(|_| self.table) {
            writeln!(out, "{what:<30} {count:>9}")?;
        }
        let rates = Rates::new(progress, elapsed, search.jobs);
        writeln!(
            out,
            "{} test cases in {:.1} s: {:.0} cases/s, {:.0} inputs/s ({:.0} per core), {:.0} \
             virtual hours/s; digest {:032x}",
            rates.cases,
            elapsed.as_secs_f64(),
            rates.cases_per_second,
            rates.inputs_per_second,
            rates.inputs_per_core,
            rates.hours_per_second,
            result.digest
        )?;
        let uncovered = uncovered_pairs(&result.coverage);
        if has_coverage {
            writeln!(
                out,
                "{} pairs of fault and rule were not covered",
                uncovered.len()
            )?;
        }
        if let Some(failure) = &result.failure {
            let violation = &failure.violation;
            writeln!(
                out,
                "seed {} violates {} at {}.{:03} s: {}\nwrote a test case with {} events to {}; \
                 replay it with: evenkeel-sim replay {}",
                failure.seed,
                violation.invariant,
                violation.at.0 / 1000,
                violation.at.0 % 1000,
                violation.what,
                failure.case.events().len(),
                self.story.display(),
                self.story.display(),
            )?;
        }
        Ok(())
    }

    fn write_json(
        &self,
        out: &mut impl Write,
        search: &Search,
        result: &SearchResult<impl Case>,
        progress: &Progress,
        elapsed: Duration,
    ) -> io::Result<()> {
        let rates = Rates::new(progress, elapsed, search.jobs);
        let failure = result.failure.as_ref().map(|failure| {
            json!({
                "seed": failure.seed, "invariant": failure.violation.invariant, "at_ms": failure.violation.at,
                "what": failure.violation.what, "story": self.story,
            })
        });
        let uncovered: Vec<String> = uncovered_pairs(&result.coverage)
            .iter()
            .filter(|_| self.target == Target::Controller)
            .map(|(kind, rule)| format!("{kind} {}", rule.name()))
            .collect();
        let object = json!({
            "stories": rates.cases, "seconds": elapsed.as_secs_f64(), "inputs": progress.inputs.load(Ordering::Relaxed),
            "virtual_ms": progress.virtual_ms.load(Ordering::Relaxed), "digest": format!("{:032x}", result.digest),
            "found": failure, "not_met": uncovered,
        });
        writeln!(out, "{object}")
    }
}

/// Returns the pairs of fault kind and rule that never occurred together.
fn uncovered_pairs(coverage: &Coverage) -> Vec<(Kind, Rule)> {
    let kinds = Kind::ALL.iter().copied();
    kinds
        .flat_map(|kind| Rule::ALL.iter().map(move |rule| (kind, *rule)))
        .filter(|(kind, rule)| coverage.count(*kind, *rule) == 0)
        .collect()
}

fn write_coverage_table(out: &mut impl Write, coverage: &Coverage) -> io::Result<()> {
    write!(out, "{:<20} {:>9}", "fault", "injected")?;
    for rule in Rule::ALL {
        write!(out, " {:>8}", rule.name())?;
    }
    writeln!(out)?;
    for kind in Kind::ALL {
        write!(
            out,
            "{:<20} {:>9}",
            kind.name(),
            coverage.injection_count(*kind)
        )?;
        for rule in Rule::ALL {
            write!(out, " {:>8}", coverage.count(*kind, *rule))?;
        }
        writeln!(out)?;
    }
    Ok(())
}

fn parse_mix(faults: &str) -> Result<Mix, String> {
    match faults {
        "swarm" => return Ok(Mix::Swarm),
        "pool" => return Ok(Mix::Pool),
        "workers" => return Ok(Mix::Workers),
        "company" => return Ok(Mix::Company),
        "scale-in" => return Ok(Mix::ScaleIn),
        "shared-queue" => return Ok(Mix::SharedQueue),
        _ => {}
    }
    let kinds: Result<Vec<Kind>, String> =
        faults.split(',').map(|name| name.trim().parse()).collect();
    kinds.map(Mix::Only)
}

struct Rates {
    cases: u64,
    cases_per_second: f64,
    inputs_per_second: f64,
    inputs_per_core: f64,
    hours_per_second: f64,
}

impl Rates {
    fn new(progress: &Progress, elapsed: Duration, jobs: usize) -> Self {
        let seconds = elapsed.as_secs_f64().max(0.001);
        let per_second = |count: u64| count as f64 / seconds;
        let cases = progress.seeds.load(Ordering::Relaxed);
        let inputs = per_second(progress.inputs.load(Ordering::Relaxed));
        Self {
            cases,
            cases_per_second: per_second(cases),
            inputs_per_second: inputs,
            inputs_per_core: inputs / jobs.max(1) as f64,
            hours_per_second: per_second(progress.virtual_ms.load(Ordering::Relaxed)) / 3_600_000.0,
        }
    }
}

fn show_progress(progress: &Arc<Progress>, seeds: u64) -> ProgressLine {
    let (counters, start) = (Arc::clone(progress), Instant::now());
    progress::show(move || {
        let (done, elapsed) = (counters.seeds.load(Ordering::Relaxed), start.elapsed());
        let rate = done as f64 / elapsed.as_secs_f64();
        let remaining = match done {
            0 => String::new(),
            _ => format!(", {:.0} s remaining", (seeds - done) as f64 / rate),
        };
        let stopping = if counters.stop.load(Ordering::Relaxed) {
            " (stopping; press Ctrl-C again to exit immediately)"
        } else {
            ""
        };
        format!("{done} of {seeds} test cases, {rate:.1}/s{remaining}{stopping}")
    })
}
