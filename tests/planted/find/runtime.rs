//! Detects bugs with the search of the async runtime.

#[path = "../../../sim/testing/tests/runtime/engine.rs"]
mod engine;

use evenkeel_planted::{bugs::Bug, switch};

const SEEDS: u64 = 1000;

/// Describes the first failure that the bug causes. Its seed must pass without the bug.
pub fn find(bug: &Bug, threads: usize) -> Result<String, String> {
    let result = switch::with_bug_globally(bug, || engine::check(0..SEEDS, threads));
    let failure = result.err().ok_or(format!("{SEEDS} seeds pass"))?;
    let (seed, faults) = (failure.seed(), failure.faults().len());
    engine::check(seed..seed + 2, threads)
        .map_err(|it| format!("seed {} also fails without the bug", it.seed()))?;
    let message = failure.message().replace('\n', " ");
    Ok(format!("seed {seed} with {faults} faults: {message}"))
}
