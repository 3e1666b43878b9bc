//! Runs fleets on the simulated back ends. `BACKEND_SEEDS=A..B` selects other seeds. If the range has
//! only one, its timeline is printed.

use evenkeel_sim::backend::{RunResult, run, run_on_cloud};
use std::{collections::BTreeMap, ops::Range};

/// These seeds include every expected situation. Only about one run in twenty has a duplicate job.
const DEFAULT_SEEDS: Range<u64> = 80..110;

fn seeds() -> Range<u64> {
    let Ok(text) = std::env::var("BACKEND_SEEDS") else {
        return DEFAULT_SEEDS;
    };
    let (from, to) = text.split_once("..").expect("BACKEND_SEEDS is A..B");
    from.parse().expect("a number")..to.parse().expect("a number")
}

/// Checks that no seed breaks an invariant, and that the runs include each of `expected`.
fn search(run: fn(u64, bool) -> RunResult, expected: &[&str]) {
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
    let is_enough = seeds.end - seeds.start >= DEFAULT_SEEDS.end - DEFAULT_SEEDS.start;
    for what in expected {
        assert!(
            !is_enough || counts.contains_key(what),
            "no run had: {what}"
        );
    }
}

#[test]
fn scheduler_seeds_break_no_invariant() {
    let expected = [
        "response lost",
        "late request",
        "duplicate job",
        "crash",
        "takeover",
        "completed",
        "app_failed",
        "deleted_by_other",
        "complete shutdown",
    ];
    search(run, &expected);
}

#[test]
fn cloud_seeds_break_no_invariant() {
    let expected = [
        "throttled",
        "incomplete list",
        "no capacity",
        "silent node",
        "requeued job",
        "stop of a lost job",
        "stop of an unknown id",
        "takeover",
        "complete shutdown",
    ];
    search(run_on_cloud, &expected);
}

/// One list omits a deleted job by mistake, and lists then fail until the cloud has forgotten the
/// job. An outdated list shows it once more.
#[test]
fn a_deleted_job_stays_hidden_after_an_outage() {
    assert_eq!(run_on_cloud(2615, false).violation, None);
}

/// A shutdown cannot remove the Lease, so a standby driver takes over and starts its own jobs.
#[test]
fn jobs_of_a_successor_are_no_leftovers() {
    assert_eq!(run_on_cloud(1_002_947, false).violation, None);
}

#[test]
fn a_seed_always_gives_the_same_run() {
    for run in [run, run_on_cloud] {
        assert_eq!(run(0, true), run(0, true));
        assert_ne!(run(0, false).digest, run(1, false).digest);
    }
}
