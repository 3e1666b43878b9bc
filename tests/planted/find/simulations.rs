//! Detects bugs with the simulation of the operator.

use evenkeel_planted::{bugs::Bug, switch};
use evenkeel_sim::{operator, search::Case as _};

const SEEDS: u64 = 3000;

/// Describes the first seed on which the bug breaks `invariant`, and which passes without the bug.
pub fn find(bug: &Bug, invariant: &str) -> Result<String, String> {
    let run = |seed| operator::TestCase::generate(seed).run(false);
    let breaks = |seed: &u64| {
        let violation = switch::with_bug_on_thread(bug, || run(*seed).violation);
        violation.is_some_and(|it| it.invariant == invariant) && run(*seed).violation.is_none()
    };
    let seed = (0..SEEDS).find(breaks);
    seed.map(|seed| format!("{invariant} breaks with seed {seed}"))
        .ok_or_else(|| format!("no violation in {SEEDS} seeds"))
}
