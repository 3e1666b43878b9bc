//! Runs simulated Fleets. `OPERATOR_SEEDS=A..B` selects other seeds. If the range has only one, its
//! timeline is printed.

use evenkeel_sim::operator::{RunResult, run, run_basic, run_with_evictions};
use std::{collections::BTreeMap, ops::Range};

const DEFAULT_SEEDS: Range<u64> = 0..60;

/// Returns the range of seeds in the environment variable `name`.
pub fn seeds(name: &str, default: Range<u64>) -> Range<u64> {
    let Ok(text) = std::env::var(name) else {
        return default;
    };
    let (from, to) = text.split_once("..").expect("the seeds are A..B");
    from.parse().expect("a number")..to.parse().expect("a number")
}

/// Runs the seeds, which must together include each of the `expected` situations.
fn check_seeds(run: fn(u64, bool) -> RunResult, expected: &[&str]) {
    let seeds = seeds("OPERATOR_SEEDS", DEFAULT_SEEDS);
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
    for what in expected {
        assert!(
            !is_enough || counts.contains_key(what),
            "no run had: {what}"
        );
    }
}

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
    check_seeds(run, &expected);
}

#[test]
fn seeds_with_evictions_break_no_invariant() {
    let expected = [
        "admitted eviction",
        "eviction during a task",
        "late copy",
        "outdated eviction",
    ];
    check_seeds(run_with_evictions, &expected);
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
    assert_eq!(run(7_003_774, false).violation, None);
}

/// A retried create arrives after an eviction has removed the finished pod, and the copy takes a task.
#[test]
fn a_late_copy_finishes_its_task() {
    assert_eq!(run_with_evictions(14_202_221, false).violation, None);
}

/// A late copy has an outdated template that no other pod has. In the last two seeds it is never
/// idle, so only SIGTERM removes it.
#[test]
fn a_late_copy_of_an_unused_template_is_drained_by_sigterm() {
    for seed in [
        31_001_252, 31_003_856, 31_003_896, 31_004_806, 79_001_974, 79_002_886,
    ] {
        assert_eq!(
            run_with_evictions(seed, false).violation,
            None,
            "seed {seed}"
        );
    }
}

#[test]
fn a_seed_always_gives_the_same_run() {
    assert_eq!(run(0, true), run(0, true));
    assert_ne!(run(0, true).timeline, run(1, true).timeline);
}
