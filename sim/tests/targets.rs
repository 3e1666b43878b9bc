//! The checks that the tests of the Fleets' and the back ends' simulations share.

use evenkeel_sim::search::{Case, Progress, Search};
use std::ops::Range;

/// Checks that no seed breaks an invariant, and that the runs include each of `expected`.
pub fn check_seeds<C: Case>(generate: fn(u64) -> C, seeds: Range<u64>, expected: &[&str]) {
    let result = Search::new(seeds).run_cases(&Progress::default(), generate);
    if let Some(failure) = result.failure {
        panic!("seed {}: {}", failure.seed, failure.violation);
    }
    for what in expected {
        assert!(result.counts.contains_key(what), "no run had: {what}");
    }
}

/// Checks that a file which lists the events of `case` gives the same run.
pub fn check_file_round_trip<C: Case>(case: &C) {
    let mut listed = case.clone();
    listed.set_events(case.events());
    let text = listed.to_yaml(None, &[]);
    let (read, _) = C::from_yaml(&text).expect("the file should be valid");
    assert!(read == listed, "{text}");
    assert_eq!(read.run(true), case.run(true));
}
