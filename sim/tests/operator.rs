//! Runs simulated Fleets. `evenkeel-sim search --target operator` runs more seeds.

use crate::targets::{check_file_round_trip, check_seeds};
use evenkeel_sim::{
    operator::{TestCase, run_basic},
    search::Case as _,
};

#[test]
fn seeds_break_no_invariant() {
    let expected = [
        "SIGTERM during a task",
        "SIGTERM during several tasks",
        "busy timeout",
        "crash loop",
        "delete",
        "misdirected probe",
        "operator restart",
        "outdated delete",
        "proxy without worker",
        "recycled program",
        "sidecar crash",
    ];
    check_seeds(TestCase::generate, 0..60, &expected);
}

#[test]
fn seeds_with_evictions_break_no_invariant() {
    let expected = [
        "admitted eviction",
        "eviction during a task",
        "late copy",
        "outdated eviction",
    ];
    check_seeds(TestCase::with_evictions, 0..60, &expected);
}

/// In these seeds, a process of a pool leaves while its record is being written or removed.
#[test]
fn a_process_that_has_left_keeps_no_pod() {
    for seed in [100_551, 103_497, 202_751] {
        assert_eq!(run_basic(seed).violation, None, "seed {seed}");
    }
}

/// A process's first report arrives after its container has restarted, and the operator restarts too.
#[test]
fn a_late_report_from_an_earlier_run_keeps_no_pod() {
    assert_eq!(run_basic(303_736).violation, None);
}

/// A stalled watch shows a pod without its Secret. The delete arrives after the next operator has
/// granted that pod a task.
#[test]
fn a_late_delete_of_a_stranded_pod_ends_no_task() {
    assert_eq!(run_basic(1_004_807).violation, None);
}

/// A proxy has responded for a worker that crashes at its start. After a reboot, another pod has the
/// address, and answers the next probe.
#[test]
fn another_pods_answer_does_not_keep_a_worker_that_never_started() {
    assert_eq!(TestCase::generate(7_003_774).run(false).violation, None);
}

/// A retried create arrives after an eviction has removed the finished pod, and the copy takes a task.
#[test]
fn a_late_copy_finishes_its_task() {
    assert_eq!(
        TestCase::with_evictions(14_202_221).run(false).violation,
        None
    );
}

/// A late copy has an outdated template that no other pod has. In the last two seeds it is never
/// idle, so only SIGTERM removes it.
#[test]
fn a_late_copy_of_an_unused_template_is_drained_by_sigterm() {
    for seed in [
        31_001_252, 31_003_856, 31_003_896, 31_004_806, 79_001_974, 79_002_886,
    ] {
        assert_eq!(
            TestCase::with_evictions(seed).run(false).violation,
            None,
            "seed {seed}"
        );
    }
}

#[test]
fn a_seed_always_gives_the_same_run() {
    let run = |seed| TestCase::generate(seed).run(true);
    assert_eq!(run(0), run(0));
    assert_ne!(run(0).digest, run(1).digest);
}

#[test]
fn a_file_repeats_the_run_of_its_seed() {
    check_file_round_trip(&TestCase::generate(0));
    check_file_round_trip(&TestCase::with_evictions(0));
}
