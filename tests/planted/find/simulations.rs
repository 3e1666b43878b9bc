//! Detects bugs with the simulations of the operator and of the owner that expires.

use evenkeel_planted::{bugs::Bug, switch};
use evenkeel_sim::{expiry, operator, search::Case as _};

const SEEDS: u64 = 3000;

/// Describes the first seed on which the bug breaks `invariant`, and which passes without the bug.
pub fn find(bug: &Bug, simulation: &str, invariant: &str) -> Result<String, String> {
    let run = match simulation {
        "expiry" => expiry::run,
        _ => |seed, with_timeline| operator::TestCase::generate(seed).run(with_timeline),
    };
    let breaks = |seed: &u64| {
        let violation = switch::with_bug_on_thread(bug, || run(*seed, false).violation);
        violation.is_some_and(|it| it.invariant == invariant)
            && run(*seed, false).violation.is_none()
    };
    let seed = (0..SEEDS).find(breaks);
    seed.map(|seed| format!("{invariant} breaks with seed {seed}"))
        .ok_or_else(|| format!("no violation in {SEEDS} seeds"))
}
