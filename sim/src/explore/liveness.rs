//! The liveness check: once the fault budget is used up, the fleet must converge to the desired
//! state and stay there.

use super::{FingerprintSet, state::State};
use crate::invariants::Violation;
use std::collections::HashMap;

/// Maximum number of steps allowed for convergence.
const MAX_STEPS: usize = 5_000;

/// The set of states that are known to converge.
#[derive(Default)]
pub(super) struct ConvergingStates {
    fingerprints: FingerprintSet,
}

impl ConvergingStates {
    /// Returns whether the state with this fingerprint is known to converge.
    pub fn contains(&self, fingerprint: u128) -> bool {
        self.fingerprints.contains(fingerprint)
    }

    /// Runs the default transitions from `state`, whose fingerprint is given, until it is known to
    /// converge. Returns the number of new states visited. A run converges when it enters a cycle
    /// in which every idle state matches the desired state.
    ///
    /// # Errors
    /// Returns the violation if the run does not converge or breaks an invariant.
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
                // The run has entered a cycle. Any idle state in it that differs from the desired
                // state will recur forever.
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
                state.report_no_convergence(format!("did not converge within {MAX_STEPS} steps"));
                break;
            }
            visited.insert(fingerprint, step);
            let next = state.default_choice();
            if next.is_none_or(|next| !next.is_immediate()) {
                idle.push((step, state.difference_from_desired()));
            }
            let Some(next) = next else {
                // No transition is enabled, not even a timer.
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

    /// Marks the states with these fingerprints as converging.
    pub fn extend(&self, all: impl IntoIterator<Item = u128>) {
        for fingerprint in all {
            self.fingerprints.insert(fingerprint);
        }
    }

    /// Runs until nothing is in flight, then checks the invariants of a converged fleet.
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
