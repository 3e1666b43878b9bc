//! Tests the suite for back ends: a correct one passes, and each typical mistake fails its case.

use super::scheduler::{Mistake, OnStop, Scheduler};
use crate::block_on;
use evenkeel_conformance::backend::{CASES, Capability};
use libtest_mimic::Trial;

const MISTAKES: [(Mistake, &str); 8] = [
    (Mistake::OutageIsEmptyList, "outage_is_an_error"),
    (Mistake::TagIsLost, "job_is_listed_with_its_tag"),
    (Mistake::TagIsTruncated, "job_is_listed_with_its_tag"),
    (Mistake::StopIsNotIdempotent, "stop_is_idempotent"),
    (Mistake::StopNeverKills, "kills_a_job_that_ignores_it"),
    (Mistake::StopIgnoresErrors, "outage_is_an_error"),
    (Mistake::StopIfQueuedIsUnconditional, "spares_a_running_job"),
    (
        Mistake::ArgumentsAreSplit,
        "arguments_and_environment_arrive",
    ),
];

pub fn trials() -> Vec<Trial> {
    let mut trials = Vec::new();
    for case in CASES {
        trials.push(Trial::test(format!("backend::{}", case.name), || {
            for on_stop in [OnStop::Cancel, OnStop::Forget] {
                let scheduler = Scheduler::new();
                scheduler.state().on_stop = on_stop;
                assert_eq!(case.missing_capability(&scheduler), None);
                block_on(case.run(&scheduler))?;
                assert!(scheduler.state().live().is_empty());
            }
            Ok(())
        }));
    }
    for (mistake, name) in MISTAKES {
        trials.push(Trial::test(
            format!("backend::mistake::{mistake:?}"),
            move || {
                let scheduler = Scheduler::new();
                scheduler.state().mistake = Some(mistake);
                let case = CASES.iter().find(|case| case.name.ends_with(name));
                assert!(block_on(case.ok_or("no such case")?.run(&scheduler)).is_err());
                Ok(())
            },
        ));
    }
    trials.push(Trial::test("backend::cases_follow_the_features", || {
        let mut scheduler = Scheduler::new();
        scheduler.features = &[];
        let missing = CASES
            .iter()
            .filter_map(|case| case.missing_capability(&scheduler));
        assert_eq!(Vec::from_iter(missing), [Capability::StopIfQueued; 2]);
        block_on(evenkeel_conformance::backend::check(&scheduler));
        Ok(())
    }));
    trials
}
