//! Runs fleets on the simulated back ends. `evenkeel-sim search --target backend` runs more seeds.

use crate::targets::{check_file_round_trip, check_seeds};
use evenkeel_sim::{backend::Plan, search::Case as _};
use std::ops::Range;

/// These seeds include every expected situation. Only about one run in twenty has a duplicate job.
const SEEDS: Range<u64> = 80..110;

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
    check_seeds(Plan::generate, SEEDS, &expected);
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
    check_seeds(Plan::on_cloud, SEEDS, &expected);
}

/// One list omits a deleted job by mistake, and lists then fail until the cloud has forgotten the
/// job. An outdated list shows it once more.
#[test]
fn a_deleted_job_stays_hidden_after_an_outage() {
    assert_eq!(Plan::on_cloud(2615).run(false).violation, None);
}

/// A shutdown cannot remove the Lease, so a standby driver takes over and starts its own jobs.
#[test]
fn jobs_of_a_successor_are_no_leftovers() {
    assert_eq!(Plan::on_cloud(1_002_947).run(false).violation, None);
}

#[test]
fn a_seed_always_gives_the_same_run() {
    for generate in [Plan::generate, Plan::on_cloud] {
        assert_eq!(generate(0).run(true), generate(0).run(true));
        assert_ne!(generate(0).run(false).digest, generate(1).run(false).digest);
    }
}

#[test]
fn a_file_repeats_the_run_of_its_seed() {
    check_file_round_trip(&Plan::generate(0));
    check_file_round_trip(&Plan::on_cloud(0));
}
