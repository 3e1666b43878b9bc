//! Runs the simulation of the owner that expires.

use evenkeel_sim::expiry::run;
use std::collections::BTreeSet;

#[test]
fn seeds_break_no_invariant() {
    let (mut seen, mut violations) = (BTreeSet::new(), 0);
    for seed in 0..300 {
        let result = run(seed, false);
        if let Some(violation) = result.violation {
            println!("seed {seed}: {violation}");
            violations += 1;
        }
        seen.extend(result.counts.into_keys());
    }
    assert_eq!(violations, 0);
    for what in [
        "adopted without an owner",
        "call failed",
        "executors deleted",
        "old pod deleted",
        "problem reported",
    ] {
        assert!(seen.contains(what), "no run had: {what}");
    }
}
