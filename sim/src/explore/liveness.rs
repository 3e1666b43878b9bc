//! Liveness: where nothing can go wrong any more, all comes to rest as it is wanted, and stays so.

use super::{FingerprintSet, state::State};
use crate::invariants::Violation;
use std::collections::HashMap;

/// A way to rest is not longer than so many steps.
const MAX_STEPS: usize = 5_000;

/// The states of which it is known that they come to rest.
#[derive(Default)]
pub(super) struct ConvergingStates {
    fingerprints: FingerprintSet,
}

impl ConvergingStates {
    /// Whether the state of that fingerprint is known to come to rest.
    pub fn contains(&self, fingerprint: u128) -> bool {
        self.fingerprints.contains(fingerprint)
    }

    /// Lets everything happen in order, from a state of that fingerprint on, until it is known to come to rest; through
    /// how many states that nobody had followed. It does once states repeat: a circle in which all is as wanted
    /// whenever nothing is under way.
    ///
    /// # Errors
    /// It does not; or an invariant is broken on the way.
    pub fn check_convergence(
        &self,
        state: &mut State,
        mut fingerprint: u128,
    ) -> Result<u64, Violation> {
        let mut visited: HashMap<u128, usize> = HashMap::new();
        let mut idle: Vec<(usize, Option<String>)> = Vec::new();
        while !self.contains(fingerprint) {
            let step = visited.len();
            if let Some(cycle_start) = visited.get(&fingerprint) {
                // The last time round: what is not as wanted in the circle never will be.
                let mut cycle = idle.iter().filter(|(at, _)| at >= cycle_start);
                let mismatch = cycle.find_map(|(_, difference)| difference.clone());
                if let Some(difference) = mismatch {
                    state.report_no_convergence(difference);
                } else {
                    Self::settle_and_check(state);
                }
                break;
            }
            if step > MAX_STEPS {
                state.report_no_convergence(format!("{MAX_STEPS} steps lead to no rest"));
                break;
            }
            visited.insert(fingerprint, step);
            let next = state.default_choice();
            if next.is_none_or(|next| !next.is_immediate()) {
                idle.push((step, state.difference_from_desired()));
            }
            let Some(next) = next else {
                // It waits for nothing, not even for time.
                if let Some(difference) = state.difference_from_desired() {
                    state.report_no_convergence(difference);
                } else {
                    state.check_converged();
                }
                break;
            };
            state.apply(next);
            if state.violation().is_some() {
                break;
            }
            fingerprint = state.fingerprint();
        }
        if let Some(violation) = state.violation() {
            return Err(violation.clone());
        }
        let visited_count = visited.len() as u64;
        self.extend(visited.into_keys());
        Ok(visited_count)
    }

    /// The states of those fingerprints come to rest.
    pub fn extend(&self, all: impl IntoIterator<Item = u128>) {
        for fingerprint in all {
            self.fingerprints.insert(fingerprint);
        }
    }

    /// Goes on to where nothing is under way, for the judge to look.
    fn settle_and_check(state: &mut State) {
        for _ in 0..MAX_STEPS {
            match state.default_choice() {
                Some(next) if next.is_immediate() => state.apply(next),
                _ => break,
            }
        }
        if state.violation().is_none() {
            state.check_converged();
        }
    }
}
