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
    after_help = "EXIT CODES\n  0  run: the fleet reached its target or shut down; check: all scenarios \
         passed\n  1  run: the fleet is not at its target; check: a scenario failed\n  2  usage \
         error or unreadable file"
)]
struct Args {
    #[command(subcommand)]
    command: Command,
}

fn main() -> ExitCode {
    Args::parse().command.run()
}
