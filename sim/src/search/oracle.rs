//! The differential oracle (L5): a test case must reach the same final state as its fault-free
//! version, with a bounded number of extra writes.

use super::play::{RunResult, play};
use crate::{
    invariants::Violation,
    test_case::{Happening, Kind, TestCase},
};
use evenkeel::core::config::Costs;

/// Extra writes allowed for each executor termination and each fault.
const WRITES_PER_EVENT: u64 = 8;
/// Extra writes allowed for each rejected create: one to create its claim, and one to delete it.
const WRITES_PER_REJECTION: u64 = 2;
/// Extra writes that are always allowed.
const EXTRA_WRITES: u64 = 40;

/// Runs the test case without faults, and returns that result and any L5 violation. Returns `None`
/// if the runs are not comparable.
pub(super) fn compare(
    case: &TestCase,
    result: &RunResult,
) -> Option<(RunResult, Option<Violation>)> {
    let reference = play(&without_faults(case, result)?);
    let violation = find_difference(case, result, &reference);
    Some((reference, violation))
}

/// Returns the fault-free version of the test case, or `None` if a comparison would be meaningless.
fn without_faults(case: &TestCase, result: &RunResult) -> Option<TestCase> {
    let is_permanent = |kind| matches!(kind, Kind::BrokenGroup);
    let not_comparable = result.violation.is_some()
        || case.ends_at.is_some()
 // The outcome of an edit depends on whether the Fleet is deleted at that time.
 || case.protections.fleet.is_some()
        // With cost limits, the final state depends on timing: the fleet may be suspended or out of
        // budget.
        || case.config.costs != Costs::default()
        || case
            .config
            .groups
            .values()
            .any(|group| group.roll.every.is_some())
        || case
            .happenings
            .iter()
            .any(|happening| happening.what.kind().is_some_and(is_permanent));
    if not_comparable {
        return None;
    }
    Some(TestCase {
        happenings: case
            .happenings
            .iter()
            .filter(|happening| happening.what.is_wanted())
            .cloned()
            .collect(),
        ends: None,
        ends_at: None,
        ..case.clone()
    })
}

fn find_difference(
    case: &TestCase,
    result: &RunResult,
    reference: &RunResult,
) -> Option<Violation> {
    let is_fault = |happening: &&Happening| !happening.what.is_wanted();
    let faults = case.happenings.iter().filter(is_fault).count() as u64;
    let violation = |message: String| {
        Some(Violation {
            invariant: "L5",
            at: evenkeel::core::Time(result.report.virtual_ms),
            what: message,
        })
    };
    if let Some(failure) = &reference.violation {
        return violation(format!(
            "the fault-free run violates {}: {}",
            failure.invariant, failure.what
        ));
    }
    // If the targets exceed the fleet's limit, it is unspecified which group falls short, so only
    // compare the totals.
    let total_target = reference.rested.wanted;
    let is_capped = case
        .config
        .growing
        .max_executors
        .is_some_and(|limit| limit < total_target);
    let count = |result: &RunResult| result.rested.live.values().sum::<u64>();
    let differs = if is_capped {
        count(result) < count(reference)
    } else {
        reference.rested.live != result.rested.live
    };
    if differs {
        return violation(format!(
            "the run ended with live executors {:?}, but the fault-free run ended with {:?}",
            result.rested.live, reference.rested.live
        ));
    }
    // Without a backoff between failures, a fault can cause an unbounded number of writes.
    let failing = &case.config.failing;
    let has_backoff = failing.backoff_first.0 >= 1000 && failing.backoff_window.0 >= 1000;
    if failing.backoff_after > 1000 || !has_backoff {
        return None;
    }
    // A rejected create is retried immediately, up to `backoff_after` times before each backoff of
    // its group, and no pod termination accounts for those writes. The count restarts after a
    // successful start, and after a crash that happens before the next lease renewal has persisted
    // it.
    let rejected = result.report.lost.get("create_rejected");
    let rejection_writes = WRITES_PER_REJECTION * rejected.copied().unwrap_or(0);
    let event_writes = WRITES_PER_EVENT * (result.rested.ended + faults);
    let limit = reference.rested.effects + event_writes + rejection_writes + EXTRA_WRITES;
    if result.rested.effects > limit {
        return violation(format!(
            "the run made {} writes and the fault-free run made {}; with {faults} faults and {} \
             terminations, the limit is {limit}",
            result.rested.effects, reference.rested.effects, result.rested.ended
        ));
    }
    None
}
