//! Runs simulated Fleets. `evenkeel-sim search --faults fleets` runs more seeds.

use crate::targets::{check_file_round_trip, check_seeds};
use evenkeel_sim::{
    generate::{self, Mix},
    search::Case as _,
    test_case::{Kind, TestCase},
};

fn fleet(seed: u64) -> TestCase {
    generate::test_case(seed, None, &Mix::Only(vec![Kind::Fleets]))
}

#[test]
fn seeds_break_no_invariant() {
    let expected = [
        "BusyTimeout",
        "NodeDoomed",
        "SIGTERM during a task",
        "SIGTERM during several tasks",
        "WorkerUnreachable",
        "admitted eviction",
        "collected Lease",
        "crash loop",
        "delete",
        "eviction during a task",
        "finished Fleet",
        "postponed eviction",
        "recycled program",
        "scaled Deployment",
        "sidecar crash",
    ];
    check_seeds(fleet, 0..120, &expected);
}

#[test]
fn a_seed_always_gives_the_same_run() {
    let run = |seed| fleet(seed).run(true);
    assert_eq!(run(0), run(0));
    assert_ne!(run(0).digest, run(1).digest);
}

#[test]
fn a_file_repeats_the_run_of_its_seed() {
    check_file_round_trip(&fleet(0));
}
