//! Shrinks a failing test case to fewer events, a simpler fleet and a shorter run, while it still
//! violates the same invariant.

use super::Case;
use crate::invariants::Violation;
use evenkeel::core::Time;

/// Returns the smallest test case found that violates the same invariant, and its violation.
/// Performs at most `max_runs` runs, and stops early when `should_stop` returns true.
#[must_use]
pub fn shrink<C: Case>(
    case: &C,
    violation: &Violation,
    max_runs: u32,
    mut should_stop: impl FnMut() -> bool,
) -> (C, Violation) {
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

struct Shrinker<C> {
    case: C,
    violation: Violation,
    runs_remaining: u32,
}

impl<C: Case> Shrinker<C> {
    /// Runs `case`, and keeps it as the new best if it violates the same invariant. Returns whether
    /// it was kept.
    fn try_case(&mut self, case: C) -> bool {
        if self.runs_remaining == 0 || case == self.case {
            return false;
        }
        self.runs_remaining -= 1;
        match case.run(false).violation {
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
        shorter.truncate(self.violation.at);
        self.try_case(shorter);
    }

    fn drop_events(&mut self, should_stop: &mut impl FnMut() -> bool) {
        drop_chunks(self.case.events(), |events| {
            if should_stop() || self.runs_remaining == 0 {
                return None;
            }
            let mut fewer = self.case.clone();
            fewer.set_events(events.to_vec());
            Some(self.try_case(fewer))
        });
    }

    fn simplify(&mut self, should_stop: &mut impl FnMut() -> bool) {
        for simplify in self.case.simplifications() {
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
        for index in 0..self.case.events().len() {
            if should_stop() {
                return;
            }
            let mut events = self.case.events();
            let at = Time(events[index].0.0 / 1000 * 1000);
            events[index].0 = at;
            if index == 0 || events[index - 1].0 <= at {
                let mut case = self.case.clone();
                case.set_events(events);
                self.try_case(case);
            }
        }
    }
}
