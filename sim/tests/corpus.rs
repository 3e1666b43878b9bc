//! Replays the regression corpus, in which each test case once violated an invariant. Also tests
//! the serialization of test cases.

use evenkeel_sim::{
    generate::{self, Mix, Size},
    search::play,
    test_case::TestCase,
};
use std::{
    path::{Path, PathBuf},
    sync::Mutex,
    thread,
};

fn assert_no_violations(dir: &str) {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join(dir);
    let entries = std::fs::read_dir(dir).expect("corpus directory should exist");
    let mut paths: Vec<PathBuf> = entries
        .map(|entry| entry.expect("directory entry should be readable").path())
        .filter(|path| path.is_file())
        .collect();
    paths.sort();
    assert!(paths.len() >= 3, "{paths:?}");
    // No other test of this crate takes as long, so the other cores would be idle.
    let remaining = Mutex::new(paths);
    let next = || remaining.lock().expect("not poisoned").pop();
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while let Some(path) = next() {
                    let (case, _) = TestCase::read(&path).expect("test case should be valid");
                    assert_eq!(play(&case).violation, None, "{}", path.display());
                }
            });
        }
    });
}

#[test]
fn corpus_cases_violate_no_invariant() {
    assert_no_violations("../tests/corpus");
}

#[test]
#[ignore = "these cases take twice as long as all others together; run by .ci/nightly explore"]
fn long_corpus_cases_violate_no_invariant() {
    assert_no_violations("../tests/corpus/long");
}

#[test]
fn pool_never_double_hires_or_loses_an_executor() {
    for seed in 0..60 {
        let result = play(&generate::test_case(seed, None, &Mix::Pool));
        assert_eq!(result.violation, None, "seed {seed}");
    }
}

#[test]
fn workers_are_never_deleted_during_a_granted_task() {
    for seed in 0..12 {
        let result = play(&generate::test_case(seed, None, &Mix::Workers));
        assert_eq!(result.violation, None, "seed {seed}");
    }
}

#[test]
fn scale_in_converges_and_keeps_the_last_executor() {
    for seed in 0..40 {
        let result = play(&generate::test_case(seed, Some(Size::Small), &Mix::ScaleIn));
        assert_eq!(result.violation, None, "seed {seed}");
    }
}

#[test]
fn groups_in_a_shared_queue_get_their_quota() {
    for seed in 0..20 {
        let case = generate::test_case(seed, Some(Size::Small), &Mix::SharedQueue);
        assert_eq!(play(&case).violation, None, "seed {seed}");
    }
}

#[test]
fn test_case_round_trips_through_yaml() {
    for seed in 0..20 {
        let case = generate::test_case(seed, Some(Size::Small), &Mix::Swarm);
        let text = case.write(None, &["1 something".to_owned()]);
        let (read, verdict) = TestCase::parse(&text).expect("serialized test case should parse");
        assert_eq!((read, verdict), (case, None), "{text}");
    }
}

#[test]
fn test_case_runs_deterministically() {
    for seed in 0..2 {
        let case = generate::test_case(seed, Some(Size::Small), &Mix::Swarm);
        assert_eq!(play(&case).report, play(&case).report, "seed {seed}");
    }
}

#[test]
fn invalid_test_case_is_rejected() {
    for (text, expected) in [
        ("", "format: missing"),
        ("format: 99", "format: unsupported version 99"),
        ("format: 1\nseed: many", "line 2"),
        ("{", "line 1"),
    ] {
        let error = TestCase::parse(text).expect_err("invalid test case should be rejected");
        assert!(error.to_string().contains(expected), "{text:?}: {error}");
    }
}
