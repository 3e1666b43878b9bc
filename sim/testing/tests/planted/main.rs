//! Measures how many bugs of real engines the default simulation finds.
//!
//! A model wrote the two engines and their twenty bugs from public reports, without seeing the
//! simulation's source. Don't tune a bug so that it is found.

mod channels;
mod sockets;

use evenkeel_testing::Simulation;
use std::fmt::Debug;

const SEEDS: u64 = 500;
const MIN_FOUND: usize = 18;
const MAX_FAULTS: usize = 3;

#[test]
#[ignore = "takes minutes"]
fn correct_engines_pass() {
    println!("{}", channels::simulation(None).check(0..SEEDS));
    println!("{}", sockets::simulation(None).check(0..SEEDS));
}

#[test]
#[ignore = "takes minutes"]
fn bugs_are_found_and_shrunk() {
    let found = count_found(channels::BUGS, channels::simulation)
        + count_found(sockets::BUGS, sockets::simulation);
    assert!(found >= MIN_FOUND, "only {found} bugs were found");
}

/// Counts the bugs whose failure needs a fault, and shrinks to a few.
fn count_found<B: Copy + Debug>(bugs: &[B], simulation: fn(Option<B>) -> Simulation) -> usize {
    let is_found = |bug: &&B| {
        let Err(failure) = simulation(Some(**bug)).try_check(0..SEEDS) else {
            println!("{bug:?}: not found");
            return false;
        };
        let (seed, faults) = (failure.seed(), failure.faults());
        let message = failure.message().replace('\n', " ");
        println!("{bug:?}: seed {seed}: {message}\n{}", faults.join("\n"));
        (1..=MAX_FAULTS).contains(&faults.len())
    };
    bugs.iter().filter(is_found).count()
}
