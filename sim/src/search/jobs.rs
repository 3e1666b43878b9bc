//! Goes through seeds on several threads; what is found does not depend on how many.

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

/// A search.
#[derive(Clone, Debug)]
pub struct Search {
    /// The seeds.
    pub seeds: Range<u64>,
    /// How many threads.
    pub jobs: usize,
    /// How large the fleets are; None: nine in ten small, most others middle, one in a hundred large.
    pub size: Option<Size>,
    /// Which faults.
    pub mix: Mix,
    /// Each story is compared with itself without faults.
    pub oracle: bool,
    /// The most stories that are played to make a find smaller; 0: it is left as it is.
    pub shrink: u32,
}

/// How far a search is. Counted as it goes; read at any time.
#[derive(Debug, Default)]
pub struct Progress {
    /// Stories played.
    pub seeds: AtomicU64,
    /// Inputs that controllers were given, in stories and in the same stories without faults.
    pub inputs: AtomicU64,
    /// Virtual milliseconds lived, in both.
    pub virtual_ms: AtomicU64,
    /// It is to stop.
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

/// An invariant that a seed breaks.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The seed.
    pub seed: u64,
    /// The story, made small.
    pub case: TestCase,
    /// How it breaks what.
    pub violation: Violation,
}

/// What a search came to.
#[derive(Clone, Debug, Default)]
pub struct SearchResult {
    /// The find with the lowest seed.
    pub failure: Option<Failure>,
    /// What met what.
    pub coverage: Coverage,
    /// Over the digests of all lives, in any order.
    pub digest: u128,
}

impl Search {
    /// The story of that seed.
    #[must_use]
    pub fn test_case(&self, seed: u64) -> TestCase {
        generate::test_case(seed, self.size, &self.mix)
    }

    /// Goes through the seeds, until one breaks an invariant.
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
                        // Seeds below a find are played to their end, so that the lowest one is told.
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
            let (case, violation) = match violation.invariant {
                // The oracle compares two lives; only one is played while a story is made smaller.
                "L5" => (case, violation),
                _ => shrink(&case, &violation, self.shrink, stop),
            };
            Failure {
                seed,
                case,
                violation,
            }
        });
        summary
    }
}

/// A life's digest, bound to its seed.
fn seeded_digest(seed: u64, digest: &str) -> u128 {
    let digest = u128::from_str_radix(digest, 16).unwrap_or(0);
    digest.rotate_left((seed % 127) as u32) ^ u128::from(seed)
}
