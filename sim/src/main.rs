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
    after_help = "EXIT CODES\n  0  run: at target at the end, or finished; check: all passed\n  1  run: not at target; check: one failed\n  2  usage, or a file that can't be read"
)]
struct Args {
    #[command(subcommand)]
    command: Command,
}

fn main() -> ExitCode {
    Args::parse().command.run()
}
