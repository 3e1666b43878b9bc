//! Runs fleets on the simulated back end. `BACKEND_SEEDS=A..B` selects other seeds. If the range has
//! only one, its timeline is printed.

use evenkeel_sim::backend::run;
use std::{collections::BTreeMap, ops::Range};

const DEFAULT_SEEDS: Range<u64> = 0..30;

fn seeds() -> Range<u64> {
    let Ok(text) = std::env::var("BACKEND_SEEDS") else {
        return DEFAULT_SEEDS;
    };
    let (from, to) = text.split_once("..").expect("BACKEND_SEEDS is A..B");
    from.parse().expect("a number")..to.parse().expect("a number")
}

#[test]
fn seeds_break_no_invariant() {
    let seeds = seeds();
    let (mut counts, mut violations) = (BTreeMap::<_, u64>::new(), 0);
    for seed in seeds.clone() {
        let result = run(seed, seeds.end - seeds.start == 1);
        result.timeline.iter().for_each(|line| println!("{line}"));
        if let Some(violation) = result.violation {
            println!("seed {seed}: {violation}");
            violations += 1;
        }
        for (what, count) in result.counts {
            *counts.entry(what).or_default() += count;
        }
    }
    println!("{counts:?}");
    assert_eq!(violations, 0);
    let is_enough = seeds.end - seeds.start >= DEFAULT_SEEDS.end;
    for what in [
        "response lost",
        "late request",
        "duplicate job",
        "crash",
        "takeover",
        "completed",
        "app_failed",
        "deleted_by_other",
        "complete shutdown",
    ] {
        assert!(
            !is_enough || counts.contains_key(what),
            "no run had: {what}"
        );
    }
}

#[test]
fn a_seed_always_gives_the_same_run() {
    for seed in 0..2 {
        assert_eq!(run(seed, true), run(seed, true), "seed {seed}");
    }
    assert_ne!(run(0, false).digest, run(1, false).digest);
}
