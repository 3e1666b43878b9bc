//! Checks that the cost of a decision depends on what has changed, not on the size of the fleet.

use crate::harness::{Harness, count_creates, desired_groups, edited, enable_claims, pod};
use evenkeel_core::{
    Config, Controller, ExecutorId, Input, Revision, Span, Uid,
    config::{SelfReporting, Shrink},
    input::{ClaimView, DesiredChange, EngineReport, Phase, Shutdown},
    observed::{PodView, Report, WatchEvent, WorkReport},
    plan::Reason,
    service::{Amount, Service},
    work::WorkState,
};
use std::time::{Duration, Instant};

const FEW: u32 = 100;
const MANY: u32 = 10_000;

/// Returns the shortest of 30 measurements.
fn shortest(mut time: impl FnMut() -> Duration) -> Duration {
    let times = (0..30).map(|_| time());
    times
        .min()
        .expect("there should be at least one measurement")
}

/// Measures how long the controller takes to handle `input`, and then applies it. Returns the time
/// and the number of creates.
fn measure_input(harness: &mut Harness, input: &Input) -> (Duration, usize) {
    let handle = |controller: &mut Controller| {
        let start = Instant::now();
        controller.observe(harness.now, input.clone());
        let outputs: Vec<_> = std::iter::from_fn(|| controller.poll()).collect();
        (start.elapsed(), outputs)
    };
    let time = shortest(|| handle(&mut harness.controller.clone()).0);
    let (_, outputs) = handle(&mut harness.controller);
    (time, count_creates(&outputs))
}

fn target_input(target: u32) -> Input {
    Input::Desired(DesiredChange {
        whole: Some(desired_groups(target.into(), 7)),
        ..DesiredChange::default()
    })
}

fn pod_view(sequence: u32, revision: u64, phase: Phase) -> PodView {
    edited(pod(ExecutorId::new(1, sequence), revision, phase), |view| {
        view.uid = Uid::Uuid(sequence.into())
    })
}

/// Returns a fleet of `count` running, registered executors, after sending `report_for` for each.
fn running_fleet(count: u32, report_for: impl Fn(ExecutorId) -> EngineReport) -> Harness {
    let pods = (1..=count).map(|sequence| pod_view(sequence, 5, Phase::Running));
    let idle = |config: &mut Config| {
        let timeout = Span::seconds(60);
        config.other_groups.shrink = Shrink::Idle { timeout };
    };
    let mut harness = Harness::with_config(idle, count.into(), pods.collect());
    for sequence in 1..=count {
        let id = ExecutorId::new(1, sequence);
        for report in [EngineReport::Registered(id), report_for(id)] {
            harness.controller.observe(harness.now, Input::from(report));
        }
        while harness.controller.poll().is_some() {}
    }
    harness
}

/// Measures four inputs in a fleet of `count` executors: a wakeup, a failure, a higher target and a
/// lower target.
fn measure_inputs(count: u32) -> [Duration; 4] {
    let mut harness = running_fleet(count, EngineReport::Busy);
    assert!(harness.controller.status().at_target);
    let failed = Input::Watched {
        request: harness.watch,
        event: WatchEvent::Seen(pod_view(count / 2, 20, Phase::Failed)),
    };
    let inputs = [
        (Input::Wake, 0),
        (failed, 1),
        (target_input(count + 1), 1),
        (target_input(count - 1), 0),
    ];
    inputs.map(|(input, expected_creates)| {
        let (time, created) = measure_input(&mut harness, &input);
        assert_eq!(created, expected_creates, "{input:?}");
        time
    })
}

/// Asserts that each time from `measure` is about the same in a small and a large fleet. A busy
/// machine can slow down a whole series of measurements, so the best of several series counts.
fn assert_independent_of_size<const N: usize>(what: &str, measure: impl Fn(u32) -> [Duration; N]) {
    let (mut few, mut many) = ([Duration::MAX; N], [Duration::MAX; N]);
    for _ in 0..5 {
        for (best, count) in [(&mut few, FEW), (&mut many, MANY)] {
            for (best, time) in best.iter_mut().zip(measure(count)) {
                *best = time.min(*best);
            }
        }
        // Scanning all executors once would take at least five times as long.
        if few.iter().zip(&many).all(|(few, many)| *many <= *few * 3) {
            return;
        }
    }
    panic!("{what}: {few:?} with {FEW}, {many:?} with {MANY}");
}

#[test]
fn planning_time_is_independent_of_fleet_size() {
    assert_independent_of_size("planning", measure_inputs);
}

/// Returns a fleet that is shutting down: all `count` executors are draining, and one is being
/// deleted.
fn draining_fleet(count: u32) -> Harness {
    let mut harness = running_fleet(count, EngineReport::Busy);
    harness.change_desired(|change| change.shutdown = Some(Shutdown::Drain));
    harness.send(Input::from(EngineReport::Drained(ExecutorId::new(1, 1))));
    harness
}

/// Returns a fleet of `count` idle executors with target 0, none of which has reached its idle
/// timeout.
fn idle_fleet(count: u32) -> Harness {
    let mut harness = running_fleet(count, |executor| EngineReport::Idle { executor, keep: 0 });
    harness.set_target(0);
    harness
}

/// Returns a fleet with `count` free claims.
fn fleet_with_claims(count: u32) -> Harness {
    let mut harness = Harness::with_config(enable_claims, 0, Vec::new());
    harness.send(Input::Relist);
    let claims = (1..=count).map(|sequence| ClaimView {
        name: format!("demo-claim-1-{sequence}").into(),
        revision: Revision::new(20).expect("the revision should be non-zero"),
        group: "a".into(),
        class: None,
        bytes: 10,
        age_ms: 0,
        deleting: false,
    });
    harness.list_with(21, Vec::new(), claims.collect());
    harness
}

/// Returns a fleet at its limit of concurrent creates, with a free claim for every executor.
fn growing_fleet(count: u32) -> Harness {
    let mut harness = fleet_with_claims(count);
    harness.set_target(count.into());
    harness
}

/// Returns a fleet at its limit of concurrent claim deletes.
fn claim_deleting_fleet(count: u32) -> Harness {
    let mut harness = fleet_with_claims(count);
    harness.change_desired(|change| change.shutdown = Some(Shutdown::Delete));
    harness
}

/// Returns a fleet that replaces all its executors at once, and waits for the responses.
fn rolling_fleet(count: u32) -> Harness {
    let mut harness = running_fleet(count, EngineReport::Busy);
    harness.reconfigure(|config| config.other_groups.roll.at_once = 2 * count);
    harness.change_desired(|change| change.groups = desired_groups(count.into(), 8));
    assert_eq!(
        harness.controller.status().groups["a"].rolling,
        u64::from(count)
    );
    harness
}

/// Returns a service of busy workers whose rollout waits for the one that may drain.
fn waiting_service(count: u32) -> Harness {
    let mut service = Service::default();
    (service.max_unavailable, service.max_draining) = (Amount::Count(5), Amount::Count(1));
    let as_service = |config: &mut Config| {
        let reporting = SelfReporting::new(Span::seconds(60), None);
        config.other_groups.self_reporting.insert(reporting).service = Some(service);
    };
    let pods = (1..=count).map(|sequence| pod_view(sequence, 5, Phase::Running));
    let mut harness = Harness::with_config(as_service, count.into(), pods.collect());
    for sequence in 1..=count {
        let report = busy_worker(sequence);
        harness.controller.observe(harness.now, report);
    }
    harness.change_desired(|change| change.groups = desired_groups(count.into(), 8));
    assert!(
        harness
            .controller
            .status()
            .has_reason("a", Reason::MaxDraining)
    );
    harness
}

fn busy_worker(sequence: u32) -> Input {
    let report = WorkReport::new(ExecutorId::new(1, sequence), WorkState::Busy, None);
    Input::Report(Report::Work(report))
}

#[test]
fn report_during_a_rollout_is_independent_of_its_size() {
    assert_independent_of_size("rolling", |count| {
        let report = EngineReport::Busy(ExecutorId::new(1, 7)).into();
        [
            measure_input(&mut rolling_fleet(count), &report).0,
            measure_input(&mut waiting_service(count), &busy_worker(7)).0,
        ]
    });
}

/// Asserts that a no-op input takes about the same time in a small and a large fleet, both built by
/// `setup`.
fn assert_wake_is_constant_time(state: &str, setup: fn(u32) -> Harness) {
    assert_independent_of_size(state, |count| {
        [measure_input(&mut setup(count), &Input::Wake).0]
    });
}

#[test]
fn blocked_work_is_not_rescanned() {
    assert_wake_is_constant_time("shutting down", draining_fleet);
    assert_wake_is_constant_time("idle", idle_fleet);
    assert_wake_is_constant_time("scaling up", growing_fleet);
    assert_wake_is_constant_time("deleting claims", claim_deleting_fleet);
}
