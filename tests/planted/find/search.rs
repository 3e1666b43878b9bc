//! Detects bugs with test cases of the simulator, which must violate an invariant on the ground
//! truth. A panic does not count, because it says nothing about the invariant checkers.
//!
//! The shrunk test case of each bug is stored, so a change to the generator does not affect it.

use crate::ROOT;
use evenkeel_planted::{
    bugs::{self, Bug},
    switch,
};
use evenkeel_sim::{
    generate::{self, Mix, Size},
    invariants::Violation,
    search::{play, shrink},
    test_case::{Kind, TestCase},
};
use std::{
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
};

/// Maximum number of runs that shrink one test case.
const SHRINK_RUNS: u32 = 120;

/// The search for planted bugs.
pub struct Search {
    /// Maximum number of test cases to generate for a bug, or `None` to use only the stored ones.
    pub limit: Option<u64>,
}

impl Search {
    /// Finds `bug`, and names the violated invariant.
    pub fn find(&self, bug: &Bug, expected: &str) -> Result<String, String> {
        let path = Path::new(ROOT).join(bug.case_path());
        let stored = TestCase::read(&path).map_err(|error| error.to_string());
        let stored = stored.and_then(|(case, _)| Ok((violation(bug, &case)?, case)));
        let Some(limit) = self.limit else {
            let (found, _) = stored.map_err(|reason| format!("{reason}; try --search"))?;
            return Ok(describe(&found, expected));
        };
        let mut generated = test_cases(bug, limit).filter_map(|case| {
            let found = violation(bug, &case).ok()?;
            (found.invariant == expected).then_some((found, case))
        });
        let (found, case) = (stored.ok().or_else(|| generated.next()))
            .ok_or_else(|| format!("no violation of {expected} in {limit} test cases"))?;
        // A smaller case may panic, or may fail without the bug too.
        let shrunk = with_bug(bug, || shrink(&case, &found, SHRINK_RUNS, || false).0);
        let shrunk = shrunk.filter(|shrunk| violation(bug, shrunk).is_ok());
        fs::write(&path, shrunk.unwrap_or(case).write(None, &[]))
            .map_err(|error| format!("{}: {error}", path.display()))?;
        Ok(describe(&found, expected))
    }
}

/// Runs `run` with the bug enabled, and returns `None` if it panics.
fn with_bug<T>(bug: &Bug, run: impl FnOnce() -> T) -> Option<T> {
    switch::with_bug_on_thread(bug, || catch_unwind(AssertUnwindSafe(run))).ok()
}

/// Returns the violation that the test case has because of the bug.
fn violation(bug: &Bug, case: &TestCase) -> Result<Violation, String> {
    let run = with_bug(bug, || play(case)).ok_or("the test case panics")?;
    let found = run.violation.ok_or("the test case breaks no invariant")?;
    match play(case).violation {
        Some(without) => Err(format!(
            "the test case also fails without the bug: {without}"
        )),
        None => Ok(found),
    }
}

fn describe(found: &Violation, expected: &str) -> String {
    match found.invariant {
        invariant if invariant == expected => format!("breaks {invariant}"),
        invariant => format!("breaks {invariant}, not {expected}"),
    }
}

/// Generates `count` test cases. Nine in ten are small and come first, because a medium one takes as
/// long as a dozen small ones.
fn test_cases(bug: &Bug, count: u64) -> impl Iterator<Item = TestCase> {
    let mix = match (bug.spec.mix, &*bug.spec.rule) {
        (Some(bugs::Mix::ScaleIn), _) => Mix::ScaleIn,
        (Some(bugs::Mix::Company), _) => Mix::Company,
        (Some(bugs::Mix::Fleets), _) => Mix::Only(vec![Kind::Fleets]),
        // Only its own fault mix has self-reporting workers.
        (None, "WORK" | "SERVICE" | "MOVE") => Mix::Workers,
        (None, "POOL") => Mix::Pool,
        (None, _) => Mix::Swarm,
    };
    (0..count).map(move |seed| {
        let is_small = seed < count - count / 10;
        let size = if is_small { Size::Small } else { Size::Middle };
        generate::test_case(seed, Some(size), &mix)
    })
}
