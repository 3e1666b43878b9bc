//! Generates only the faults of a run, for a simulation that brings its own fleet and engine.

use super::{Generator, Size, faults::generate_faults};
use crate::test_case::{Happening, Kind, TestCase};

/// Returns faults of each of `kinds` that start within `case.lasts`, sorted by time.
#[must_use]
pub fn fault_schedule(seed: u64, kinds: &[Kind], case: &TestCase) -> Vec<Happening> {
    let mut rng = Generator(fastrand::Rng::with_seed(seed));
    let mut faults = Vec::new();
    for kind in kinds {
        faults.extend(generate_faults(&mut rng, *kind, Size::Small, case));
    }
    faults.retain(|fault| fault.at.0 < case.lasts.0);
    faults.sort_by_key(|fault| fault.at);
    faults
}
