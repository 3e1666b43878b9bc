//! Runs seeds on several threads. The result does not depend on the number of threads.

use super::{Case, RunSummary, oracle, play::play_with_coverage, shrink::shrink};
use crate::{
    coverage::Coverage,
    generate::{self, Mix, Size},
    invariants::Violation,
    test_case::TestCase,
};
use std::{
    collections::BTreeMap,
    ops::Range,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

/// Parameters of a search for invariant violations. `size`, `mix` and `oracle` apply only to the
/// main simulation.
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

/// A seed that violates an invariant.
#[derive(Clone, Debug)]
pub struct Failure<C = TestCase> {
    /// The failing seed.
    pub seed: u64,
    /// The failing test case, after shrinking.
    pub case: C,
    /// The violation that `case` causes.
    pub violation: Violation,
}

/// Result of a search.
#[derive(Clone, Debug)]
pub struct SearchResult<C = TestCase> {
    /// The failure with the lowest seed, if any.
    pub failure: Option<Failure<C>>,
    /// Fault and rule coverage of all runs of the main simulation.
    pub coverage: Coverage,
    /// The sums of the runs' [counts](RunSummary::counts).
    pub counts: BTreeMap<&'static str, u64>,
    /// Order-independent combination of the digests of all runs.
    pub digest: u128,
}

impl<C> SearchResult<C> {
    fn add_run(&mut self, seed: u64, case: C, run: RunSummary) {
        let digest = run.digest.rotate_left((seed % 127) as u32) ^ u128::from(seed);
        self.digest = self.digest.wrapping_add(digest);
        for (what, count) in run.counts {
            *self.counts.entry(what).or_default() += count;
        }
        if let Some(violation) = run.violation
            && self.failure.as_ref().is_none_or(|first| seed < first.seed)
        {
            self.failure = Some(Failure {
                seed,
                case,
                violation,
            });
        }
    }
}

impl Search {
    /// Creates a search of `seeds` on one thread, with all kinds of faults and without shrinking.
    #[must_use]
    pub fn new(seeds: Range<u64>) -> Self {
        Self {
            seeds,
            jobs: 1,
            size: None,
            mix: Mix::Swarm,
            oracle: true,
            shrink: 0,
        }
    }

    /// Generates the test case for `seed`.
    #[must_use]
    pub fn test_case(&self, seed: u64) -> TestCase {
        generate::test_case(seed, self.size, &self.mix)
    }

    /// Runs the seeds in the main simulation until one violates an invariant, and shrinks that test
    /// case.
    #[must_use]
    pub fn run(&self, progress: &Progress) -> SearchResult {
        self.run_seeds(progress, |seed, coverage| {
            let case = self.test_case(seed);
            let result = play_with_coverage(&case, coverage);
            let compared = self.oracle.then(|| oracle::compare(&case, &result));
            let mut run = RunSummary::from(result);
            if let Some((reference, violation)) = compared.flatten() {
                run.inputs += reference.report.inputs;
                run.virtual_ms += reference.report.virtual_ms;
                run.violation = run.violation.or(violation);
            }
            (case, run)
        })
    }

    /// Like [`run`](Self::run), with the test cases that `generate` derives from the seeds.
    #[must_use]
    pub fn run_cases<C: Case>(
        &self,
        progress: &Progress,
        generate: fn(u64) -> C,
    ) -> SearchResult<C> {
        self.run_seeds(progress, |seed, _| {
            let case = generate(seed);
            let run = case.run(false);
            (case, run)
        })
    }

    fn run_seeds<C: Case>(
        &self,
        progress: &Progress,
        run_seed: impl Fn(u64, &mut Option<Coverage>) -> (C, RunSummary) + Sync,
    ) -> SearchResult<C> {
        let next = AtomicU64::new(self.seeds.start);
        let result = Mutex::new(SearchResult {
            failure: None,
            coverage: Coverage::default(),
            counts: BTreeMap::new(),
            digest: 0,
        });
        let lock = || result.lock().unwrap_or_else(PoisonError::into_inner);
        let is_stopped = || progress.stop.load(Ordering::Relaxed);
        let work = || {
            let mut coverage = Some(Coverage::default());
            loop {
                let seed = next.fetch_add(1, Ordering::Relaxed);
                // Seeds below a failing one still run to completion, so that the lowest failing
                // seed is reported.
                let end = lock().failure.as_ref().map_or(self.seeds.end, |it| it.seed);
                if seed >= end || is_stopped() {
                    break;
                }
                let (case, run) = run_seed(seed, &mut coverage);
                progress.seeds.fetch_add(1, Ordering::Relaxed);
                progress.inputs.fetch_add(run.inputs, Ordering::Relaxed);
                (progress.virtual_ms).fetch_add(run.virtual_ms, Ordering::Relaxed);
                lock().add_run(seed, case, run);
            }
            lock().coverage.add(&coverage.unwrap_or_default());
        };
        std::thread::scope(|scope| {
            for _ in 0..self.jobs.max(1) {
                scope.spawn(work);
            }
        });
        let mut result = result.into_inner().unwrap_or_else(PoisonError::into_inner);
        if let Some(failure) = &mut result.failure {
            (failure.case, failure.violation) =
                shrink(&failure.case, &failure.violation, self.shrink, is_stopped);
        }
        result
    }
}
