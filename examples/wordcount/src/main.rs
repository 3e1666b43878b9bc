//! Counts the words of files by a fleet of workers, as `tr -s '[:space:]' '\n' | sort | uniq -c` does.
//!
//! `wordcount FILE…` is the driver. Its workers are processes of this machine, or with `--cluster kube --image IMAGE` pods; they
//! run this same program. Kill any of them, as often as you like: the counts come out right.

mod driver;
mod wire;
mod work;
mod worker;

use clap::{Parser, ValueEnum};
use std::{error::Error, path::PathBuf, process::ExitCode};

/// Counts the words of files by a fleet of workers
#[derive(Debug, Parser)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
struct Cli {
    /// What to count
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// The most workers at a time
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..))]
    workers: u64,
    /// Where they run
    #[arg(long, value_enum, default_value_t = ClusterKind::Process)]
    cluster: ClusterKind,
    /// With --cluster kube: an image that has this program as /wordcount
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
    /// Count for the driver that EVENKEEL_URL names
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
