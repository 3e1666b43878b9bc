//! COST: tests of usage accounting and its checkpoints.

use crate::harness::{FIRST_EXECUTOR, Harness, lease_held_with, pod};
use evenkeel_core::{
    Input, Span,
    input::{Checkpoint, EngineReport, LeaseResult, Phase},
    observed::WatchEvent,
    plan::Unmet,
};
use std::collections::BTreeMap;

const HOUR: Span = Span::seconds(3600);

/// Returns a fleet with the given `max_idle` and one running, idle executor.
fn idle_fleet(max_idle: Option<Span>) -> Harness {
    let mut harness =
        Harness::with_config(|config| config.costs.max_idle = max_idle, 1, Vec::new());
    harness.observe(pod(FIRST_EXECUTOR, 11, Phase::Running));
    harness.send(Input::from(EngineReport::Registered(FIRST_EXECUTOR)));
    let (executor, keep) = (FIRST_EXECUTOR, 0);
    harness.send(Input::from(EngineReport::Idle { executor, keep }));
    harness
}

fn is_suspended(harness: &Harness) -> bool {
    let status = harness.controller.status();
    status.groups["a"].unmet.contains_key(&Unmet::Suspended)
}

/// COST, LIVE-2: after another driver was leader, the fleet is suspended only if that driver left
/// it suspended with the current targets.
#[test]
fn idle_suspension_is_restored_from_checkpoint() {
    let mut harness = idle_fleet(Some(Span::seconds(60)));
    harness.advance(60_000);
    assert!(is_suspended(&harness));
    let saved_targets = |target| Some(BTreeMap::from([("a".into(), target)]));
    let cases = [
        (saved_targets(1), true),
        (None, false),
        (saved_targets(1), true),
        (saved_targets(2), false),
    ];
    for (round, (asleep, stays_suspended)) in (2..).zip(cases) {
        harness.send(Input::Lease(LeaseResult::Lost));
        let memory = Checkpoint {
            asleep,
            ..Checkpoint::default()
        };
        harness.send(lease_held_with(2 * round, memory));
        assert_eq!(
            is_suspended(&harness),
            stays_suspended,
            "as incarnation {}",
            2 * round
        );
    }
}

/// COST: a new price applies only to future usage.
#[test]
fn price_change_does_not_affect_past_cost() {
    let mut harness = idle_fleet(None);
    let set_price = |harness: &mut Harness, price| {
        harness.reconfigure(|config| config.other_groups.price = price);
    };
    let cost = |harness: &Harness| {
        let snapshot = harness.controller.snapshot();
        snapshot.spent(harness.controller.config(), harness.now)["a"].cost
    };
    set_price(&mut harness, Some(2_000_000));
    for _ in 0..3 {
        harness.advance(HOUR.0 / 3);
        set_price(&mut harness, Some(2_000_000));
    }
    set_price(&mut harness, Some(500_000));
    assert_eq!(cost(&harness), Some(2_000_000));
    harness.advance(HOUR.0);
    assert_eq!(cost(&harness), Some(2_500_000));
    assert_eq!(
        harness.controller.checkpoint().groups["a"].usage.cost,
        2_500_000
    );
    set_price(&mut harness, None);
    harness.advance(HOUR.0);
    assert_eq!(cost(&harness), Some(2_500_000));
}

/// COST, LIVE-2: for removed groups, only the sum of their usage is checkpointed.
#[test]
fn usage_of_removed_groups_is_summed() {
    let mut harness = idle_fleet(None);
    harness.reconfigure(|config| config.costs.max_time = Some(HOUR));
    harness.advance(60_000);
    let memory = harness.controller.checkpoint();
    assert_eq!(
        (memory.past.used, memory.groups["a"].usage.used),
        (0, 60_000)
    );
    harness.change_desired(|change| change.whole = Some(BTreeMap::new()));
    harness.send(Input::from(EngineReport::Drained(FIRST_EXECUTOR)));
    harness.send(Input::Watched {
        request: harness.watch,
        event: WatchEvent::Left(pod(FIRST_EXECUTOR, 20, Phase::Running)),
    });
    let memory = harness.controller.checkpoint();
    assert_eq!((memory.past.used, memory.groups.len()), (60_000, 0));
    assert_eq!(memory.counted, Some(0));
}
