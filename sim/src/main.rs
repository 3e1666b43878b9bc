//! The `evenkeel-sim` command, which runs fleets and scenarios in virtual time.

mod commands;

use clap::Parser;
use commands::Command;
use std::process::ExitCode;

/// A faster allocator, because simulations make millions of small allocations.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Simulates fleets deterministically in virtual time: the same seed produces the same run, byte
/// for byte.
#[derive(Parser)]
#[command(
    version,
    max_term_width = 80,
    after_help = "Run `evenkeel-sim COMMAND --help` for a command's examples and exit status."
)]
struct Args {
    #[command(subcommand)]
    command: Command,
}

fn main() -> ExitCode {
    Args::parse().command.run()
}
