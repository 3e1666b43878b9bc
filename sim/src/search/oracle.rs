//! The differential oracle: the same story without its faults ends in the same place, with a bounded surplus of writes.

use super::play::{RunResult, play};
use crate::{
    invariants::Violation,
    test_case::{Happening, Kind, TestCase},
};
use evenkeel::core::config::Costs;

/// Writes that each end of an executor, and each fault, may lead to beyond what happens anyway.
const WRITES_PER_EVENT: u64 = 8;
/// Writes that one whose create is rejected takes: its claim, and that claim's delete.
const WRITES_PER_REJECTION: u64 = 2;
/// Writes that are never too many.
const EXTRA_WRITES: u64 = 40;

/// How the story went without its faults, and what breaks the comparison; None where that says nothing.
pub(super) fn compare(
    case: &TestCase,
    result: &RunResult,
) -> Option<(RunResult, Option<Violation>)> {
    let reference = play(&without_faults(case, result)?);
    let violation = find_difference(case, result, &reference);
    Some((reference, violation))
}

/// The story without its faults, where to compare says something.
fn without_faults(case: &TestCase, result: &RunResult) -> Option<TestCase> {
    let is_permanent = |kind| matches!(kind, Kind::BrokenGroup);
    let not_comparable = result.violation.is_some()
        || case.ends_at.is_some()
        // It sleeps, or not yet; or makes nobody any more.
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
            "without faults, {} is broken: {}",
            failure.invariant, failure.what
        ));
    }
    // Where more is wanted than there may be, nothing says who is short.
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
            "it ended with {:?}, and without faults with {:?}",
            result.rested.live, reference.rested.live
        ));
    }
    // Without a wait between failures nothing bounds the writes that a fault may lead to.
    let failing = &case.config.failing;
    let has_backoff = failing.backoff_first.0 >= 1000 && failing.backoff_window.0 >= 1000;
    if failing.backoff_after > 1000 || !has_backoff {
        return None;
    }
    // What is rejected is asked for again at once, up to backoff_after times before each backoff of its group: there is no
    // pod that ends. Backoffs come anew after a good start, and over a crash that the lease's next renewal was not before.
    let rejected = result.report.lost.get("create_rejected");
    let rejection_writes = WRITES_PER_REJECTION * rejected.copied().unwrap_or(0);
    let event_writes = WRITES_PER_EVENT * (result.rested.ended + faults);
    let limit = reference.rested.effects + event_writes + rejection_writes + EXTRA_WRITES;
    if result.rested.effects > limit {
        return violation(format!(
            "it took {} writes, and without faults {}: with {faults} faults and {} ends, at most {limit}",
            result.rested.effects, reference.rested.effects, result.rested.ended
        ));
    }
    None
}
