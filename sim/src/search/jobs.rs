//! Runs seeds on several threads. The result does not depend on the number of threads.

use super::{
    oracle,
    play::{RunResult, play_with_coverage},
    shrink::shrink,
};
use crate::{
    coverage::Coverage,
    generate::{self, Mix, Size},
    invariants::Violation,
    test_case::TestCase,
};
use std::{
    ops::Range,
    sync::{
        Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

/// Parameters of a search for invariant violations.
#[derive(Clone, Debug)]
pub struct Search {
    /// The seeds to run.
    pub seeds: Range<u64>,
    /// Number of threads.
    pub jobs: usize,
    /// Size of the test cases. If `None`, 90% are small, 9% middle and 1% large.
    pub size: Option<Size>,
    /// The kinds of faults to inject.
    pub mix: Mix,
    /// Whether each test case is compared with a fault-free run of the same test case.
    pub oracle: bool,
    /// Maximum number of runs to spend on shrinking a failing test case. Zero disables shrinking.
    pub shrink: u32,
}

/// Live counters of a search, which other threads can read at any time.
#[derive(Debug, Default)]
pub struct Progress {
    /// Number of test cases completed.
    pub seeds: AtomicU64,
    /// Number of controller inputs, including those of the fault-free reference runs.
    pub inputs: AtomicU64,
    /// Simulated time in milliseconds, including the reference runs.
    pub virtual_ms: AtomicU64,
    /// Set this flag to stop the search.
    pub stop: AtomicBool,
}

impl Progress {
    fn add_run(&self, result: &RunResult) {
        let report = &result.report;
        self.inputs.fetch_add(report.inputs, Ordering::Relaxed);
        self.virtual_ms
            .fetch_add(report.virtual_ms, Ordering::Relaxed);
    }
}

/// A seed that violates an invariant.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The failing seed.
    pub seed: u64,
    /// The failing test case, after shrinking.
    pub case: TestCase,
    /// The violation that `case` causes.
    pub violation: Violation,
}

/// Result of a search.
#[derive(Clone, Debug, Default)]
pub struct SearchResult {
    /// The failure with the lowest seed, if any.
    pub failure: Option<Failure>,
    /// Fault and rule coverage of all runs.
    pub coverage: Coverage,
    /// Order-independent combination of the digests of all runs.
    pub digest: u128,
}

impl Search {
    /// Generates the test case for `seed`.
    #[must_use]
    pub fn test_case(&self, seed: u64) -> TestCase {
        generate::test_case(seed, self.size, &self.mix)
    }

    /// Runs the seeds until one violates an invariant, and shrinks that test case.
    #[must_use]
    pub fn run(&self, progress: &Progress) -> SearchResult {
        let next = AtomicU64::new(self.seeds.start);
        let lowest_failing = AtomicU64::new(u64::MAX);
        let summary = Mutex::new(SearchResult::default());
        let failure: Mutex<Option<(u64, TestCase, Violation)>> = Mutex::new(None);
        std::thread::scope(|scope| {
            for _ in 0..self.jobs.max(1) {
                scope.spawn(|| {
                    let mut coverage = Some(Coverage::default());
                    let mut digest = 0u128;
                    loop {
                        let seed = next.fetch_add(1, Ordering::Relaxed);
                        // Seeds below a failing one still run to completion, so that the lowest
                        // failing seed is reported.
                        let done =
                            seed >= self.seeds.end || seed > lowest_failing.load(Ordering::Relaxed);
                        if done || progress.stop.load(Ordering::Relaxed) {
                            break;
                        }
                        let case = self.test_case(seed);
                        let result = play_with_coverage(&case, &mut coverage);
                        progress.seeds.fetch_add(1, Ordering::Relaxed);
                        progress.add_run(&result);
                        digest = digest.wrapping_add(seeded_digest(seed, &result.report.digest));
                        let violation = match result.violation.clone() {
                            None if self.oracle => {
                                let compared = oracle::compare(&case, &result);
                                compared.and_then(|(reference, violation)| {
                                    progress.add_run(&reference);
                                    violation
                                })
                            }
                            violation => violation,
                        };
                        if let Some(violation) = violation {
                            lowest_failing.fetch_min(seed, Ordering::Relaxed);
                            if let Ok(mut failure) = failure.lock()
                                && failure.as_ref().is_none_or(|(before, _, _)| seed < *before)
                            {
                                *failure = Some((seed, case, violation));
                            }
                        }
                    }
                    if let Ok(mut summary) = summary.lock() {
                        summary.coverage.add(&coverage.unwrap_or_default());
                        summary.digest = summary.digest.wrapping_add(digest);
                    }
                });
            }
        });
        let mut summary = summary.into_inner().unwrap_or_default();
        let failure = failure.into_inner().unwrap_or_default();
        summary.failure = failure.map(|(seed, case, violation)| {
            let stop = || progress.stop.load(Ordering::Relaxed);
            let (case, violation) = shrink(&case, &violation, self.shrink, stop);
            Failure {
                seed,
                case,
                violation,
            }
        });
        summary
    }
}

/// Combines the digest of a run with its seed.
fn seeded_digest(seed: u64, digest: &str) -> u128 {
    let digest = u128::from_str_radix(digest, 16).unwrap_or(0);
    digest.rotate_left((seed % 127) as u32) ^ u128::from(seed)
}
