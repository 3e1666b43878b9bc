//! Runs the simulation of the owner that expires. `EXPIRY_SEEDS=A..B` selects other seeds. If the
//! range has only one, its timeline is printed.

use evenkeel_sim::expiry::run;
use std::collections::BTreeSet;

#[test]
fn seeds_break_no_invariant() {
    let seeds = crate::operator::seeds("EXPIRY_SEEDS", 0..300);
    let count = seeds.end - seeds.start;
    let (mut seen, mut violations) = (BTreeSet::new(), 0);
    for seed in seeds {
        let result = run(seed, count == 1);
        result.timeline.iter().for_each(|line| println!("{line}"));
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
        assert!(count < 300 || seen.contains(what), "no run had: {what}");
    }
}
