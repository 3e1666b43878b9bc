//! `evenkeel-sim run`: simulates a fleet file once, and prints a report as one line of JSON.

use evenkeel::{
    core::{Span, input::DesiredChange},
    fake::WorldConfig,
    file::{self, FleetFile},
};
use evenkeel_sim::{
    Report, Setup, Simulation,
    engine::{self, EngineBehavior},
};
use std::{
    collections::BTreeMap,
    io::Write,
    path::{Path, PathBuf},
    process::ExitCode,
};

const HELP: &str = "\
Examples:
  evenkeel-sim run examples/demo.yaml --seed 7 --for 1h

Exit status:
  0    the fleet is at its target at the end, or has shut down
  1    the fleet is not at its target at the end
  2    invalid usage, or the file is missing or invalid";

/// Arguments of `run`.
#[derive(clap::Args)]
#[command(after_help = HELP)]
pub struct Args {
    /// The fleet file, or - for standard input.
    file: PathBuf,
    /// Random seed. Defaults to the seed in the fleet file.
    #[arg(long)]
    seed: Option<u64>,
    /// Duration of the run, in virtual time.
    #[arg(long = "for", default_value = "10m", value_parser = super::parse_duration)]
    live_for: Span,
    /// At the end, shut the fleet down with the file's shutdown policy and wait for it to finish.
    #[arg(long)]
    shutdown: bool,
}

impl Args {
    /// Runs the simulation and returns the exit code.
    pub fn run(self) -> ExitCode {
        run(
            super::input(&self.file),
            self.seed,
            self.live_for,
            self.shutdown,
        )
    }
}

fn run(file: &Path, seed: Option<u64>, duration: Span, shutdown: bool) -> ExitCode {
    let fleet = match file::read(file) {
        Ok(fleet) => fleet,
        Err(error) => {
            eprintln!("{error}");
            return ExitCode::from(2);
        }
    };
    let report = simulate(&fleet, seed, duration, shutdown);
    match serde_json::to_string(&report) {
        Ok(line) => {
            let written = writeln!(std::io::stdout(), "{line}");
            // The reader may have closed the pipe, which is not an error.
            let failed = written
                .err()
                .filter(|e| e.kind() != std::io::ErrorKind::BrokenPipe);
            if let Some(error) = failed {
                eprintln!("evenkeel-sim: cannot write the report: {error}");
                return ExitCode::from(2);
            }
        }
        Err(error) => {
            eprintln!("evenkeel-sim: cannot write the report: {error}");
            return ExitCode::from(2);
        }
    }
    if report.status.at_target || report.finished {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(1)
    }
}

/// Maximum time that a shutdown may take, in virtual time.
const SHUTDOWN_TIMEOUT: Span = Span::seconds(3600);

fn simulate(fleet: &FleetFile, seed: Option<u64>, duration: Span, shutdown: bool) -> Report {
    let mut profile = fleet.fault_profile().cloned().unwrap_or_default();
    let mut config = fleet.config.clone();
    if let Some(seed) = seed {
        profile.seed = seed;
        config.seed = seed;
    }
    let engine = engine::default_engine(EngineBehavior::PROMPT, &config);
    let setup = Setup {
        fleet: fleet.fleet.clone(),
        config,
        wishes: fleet.desired_groups(),
        templates: fleet.templates(),
        versions: BTreeMap::new(),
        lease: fleet.lease,
        owner: false,
        protections: Default::default(),
        world: WorldConfig::default().with_fault_profile(profile),
    };
    let mut simulation = Simulation::watched(setup, engine, None, None, None);
    simulation.run(duration);
    if shutdown {
        simulation.update(DesiredChange {
            shutdown: Some(fleet.shutdown.unwrap_or(evenkeel::Shutdown::Delete)),
            ..DesiredChange::default()
        });
        simulation.run(SHUTDOWN_TIMEOUT);
    }
    simulation.report()
}
