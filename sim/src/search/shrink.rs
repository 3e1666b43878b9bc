//! Shrinks a failing test case to fewer events, a simpler fleet and a shorter run, while it still
//! violates the same invariant.

use super::play::play;
use crate::{
    engine::EngineBehavior,
    invariants::Violation,
    test_case::{Cluster, TestCase},
};
use evenkeel::core::{Span, Time};

/// Returns the smallest test case found that violates the same invariant, and its violation.
/// Performs at most `max_runs` runs, and stops early when `should_stop` returns true.
#[must_use]
pub fn shrink(
    case: &TestCase,
    violation: &Violation,
    max_runs: u32,
    mut should_stop: impl FnMut() -> bool,
) -> (TestCase, Violation) {
    // L5 failures cannot be shrunk: the oracle compares two runs, but shrinking only performs one.
    if violation.invariant == "L5" {
        return (case.clone(), violation.clone());
    }
    let mut best = Shrinker {
        case: case.clone(),
        violation: violation.clone(),
        runs_remaining: max_runs,
    };
    // Events after the violation cannot have caused it, so remove them first.
    best.truncate_after_violation();
    loop {
        let before = best.case.clone();
        best.drop_events(&mut should_stop);
        best.simplify(&mut should_stop);
        if best.case == before || best.runs_remaining == 0 || should_stop() {
            return (best.case, best.violation);
        }
    }
}

/// Tries to remove consecutive chunks of `items`, halving the chunk size down to single items, and
/// returns the rest. `still_fails` returns whether a shorter list is kept, or `None` to stop.
pub fn drop_chunks<T: Clone>(
    mut items: Vec<T>,
    mut still_fails: impl FnMut(&[T]) -> Option<bool>,
) -> Vec<T> {
    let mut size = items.len();
    while size > 0 {
        let mut start = 0;
        while start < items.len() {
            let mut fewer = items.clone();
            fewer.drain(start..(start + size).min(items.len()));
            match still_fails(&fewer) {
                Some(true) => items = fewer,
                Some(false) => start += size,
                None => return items,
            }
        }
        size /= 2;
    }
    items
}

/// A function that simplifies one aspect of a test case.
type Simplify = Box<dyn Fn(&mut TestCase)>;

struct Shrinker {
    case: TestCase,
    violation: Violation,
    runs_remaining: u32,
}

impl Shrinker {
    /// Runs `case`, and keeps it as the new best if it violates the same invariant. Returns whether
    /// it was kept.
    fn try_case(&mut self, case: TestCase) -> bool {
        if self.runs_remaining == 0 || case == self.case {
            return false;
        }
        self.runs_remaining -= 1;
        match play(&case).violation {
            Some(violation) if violation.invariant == self.violation.invariant => {
                self.case = case;
                self.violation = violation;
                true
            }
            _ => false,
        }
    }

    fn truncate_after_violation(&mut self) {
        let mut shorter = self.case.clone();
        let at = self.violation.at;
        if at.0 < shorter.lasts.0 {
            shorter.happenings.retain(|happening| happening.at <= at);
            shorter.lasts = Span(at.0 + 1);
            self.try_case(shorter);
        }
    }

    fn drop_events(&mut self, should_stop: &mut impl FnMut() -> bool) {
        drop_chunks(self.case.happenings.clone(), |happenings| {
            if should_stop() || self.runs_remaining == 0 {
                return None;
            }
            let mut fewer = self.case.clone();
            fewer.happenings = happenings.to_vec();
            Some(self.try_case(fewer))
        });
    }

    fn simplify(&mut self, should_stop: &mut impl FnMut() -> bool) {
        let mut simplifications: Vec<Simplify> = vec![
            Box::new(|case| case.ends_at = None),
            Box::new(|case| {
                case.ends = None;
                case.ends_at = None;
            }),
            Box::new(|case| case.config = default_config(case)),
            Box::new(|case| case.cluster = Cluster::default()),
            Box::new(|case| case.engine = EngineBehavior::PROMPT),
            Box::new(|case| case.owner = false),
            Box::new(|case| case.config.jitter = false),
            Box::new(|case| case.config.seeing = default_config(case).seeing),
            Box::new(|case| case.config.growing = default_config(case).growing),
            Box::new(|case| case.config.shrinking = default_config(case).shrinking),
            Box::new(|case| case.config.ending = default_config(case).ending),
            Box::new(|case| case.config.failing = default_config(case).failing),
            Box::new(|case| case.config.living = default_config(case).living),
        ];
        for group in self.case.groups.keys().cloned() {
            let (a, b, c, d) = (group.clone(), group.clone(), group.clone(), group);
            simplifications.push(Box::new(move |case| {
                case.groups.remove(&a);
                case.config.groups.remove(&a);
            }));
            simplifications.push(Box::new(move |case| {
                case.config.groups.remove(&b);
            }));
            simplifications.push(Box::new(move |case| {
                if let Some(spec) = case.groups.get_mut(&c) {
                    spec.target /= 2;
                }
            }));
            simplifications.push(Box::new(move |case| {
                if let Some(spec) = case.groups.get_mut(&d) {
                    spec.target = spec.target.saturating_sub(1);
                    spec.sidecar = false;
                }
            }));
        }
        for simplify in simplifications {
            if should_stop() {
                return;
            }
            let mut case = self.case.clone();
            simplify(&mut case);
            self.try_case(case);
        }
        self.round_times(should_stop);
    }

    /// Tries to round event times down to whole seconds, which are easier to read.
    fn round_times(&mut self, should_stop: &mut impl FnMut() -> bool) {
        for index in 0..self.case.happenings.len() {
            if should_stop() {
                return;
            }
            let mut case = self.case.clone();
            let at = case.happenings[index].at;
            case.happenings[index].at = Time(at.0 / 1000 * 1000);
            let still_sorted =
                index == 0 || case.happenings[index - 1].at <= case.happenings[index].at;
            if still_sorted {
                self.try_case(case);
            }
        }
    }
}

/// Returns the default config with the test case's engine mode and seed.
fn default_config(case: &TestCase) -> evenkeel::core::Config {
    evenkeel::core::Config {
        engine: case.config.engine,
        seed: case.config.seed,
        ..evenkeel::defaults::config()
    }
}
