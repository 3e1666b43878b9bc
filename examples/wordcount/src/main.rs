//! Counts the words in files with a fleet of workers, like
//! `tr -s '[:space:]' '\n' | sort | uniq -c`.
//!
//! `wordcount FILE…` is the driver. Its workers run this same program, as local processes or, with
//! `--cluster kube --image IMAGE`, as pods. The counts stay correct even if some of the workers are
//! killed.

mod driver;
mod wire;
mod work;
mod worker;

use clap::{Parser, ValueEnum};
use std::{error::Error, path::PathBuf, process::ExitCode};

/// Counts the words in files with a fleet of workers
#[derive(Debug, Parser)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
struct Cli {
    /// Files to count
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// Maximum number of workers
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..))]
    workers: u64,
    /// Where the workers run
    #[arg(long, value_enum, default_value_t = ClusterKind::Process)]
    cluster: ClusterKind,
    /// Image that contains this program as /wordcount (required with --cluster kube)
    #[arg(long, required_if_eq("cluster", "kube"))]
    image: Option<String>,
    #[command(subcommand)]
    role: Option<Role>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ClusterKind {
    /// On this machine, as processes
    Process,
    /// In a Kubernetes cluster, as pods
    Kube,
}

#[derive(Debug, clap::Subcommand)]
enum Role {
    /// Run as a worker for the driver at EVENKEEL_URL
    #[command(hide = true)]
    Worker,
}

fn main() -> ExitCode {
    match run(&Cli::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run(cli: &Cli) -> Result<(), Box<dyn Error>> {
    if let Some(Role::Worker) = cli.role {
        return Ok(worker::run()?);
    }
    tokio::runtime::Runtime::new()?.block_on(driver::run(cli))
}
