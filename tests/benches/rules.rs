//! Measures the cost of one input, including all resulting decisions, with one or two cases for
//! each family of rules.

#[allow(dead_code, reason = "each benchmark uses only part of this module")]
mod fleet;

use criterion::{BatchSize, Criterion};
use evenkeel::core::{
    ExecutorId, Span,
    config::{Claims, Shrink},
    input::EngineReport,
    observed::Input,
};
use fleet::{Fleet, Stage, claim, config, set_target};
use std::time::Duration;

const SIZES: [u32; 2] = [1_000, 10_000];

/// The default maximum number of creates in flight (GROW-4).
const WINDOW: usize = 128;

fn main() {
    let mut criterion = Criterion::default()
        .warm_up_time(Duration::from_millis(500))
        .measurement_time(Duration::from_secs(2))
        .sample_size(20)
        .configure_from_args();
    for n in SIZES {
        seeing(&mut criterion, n);
        growing(&mut criterion, n);
        shrinking(&mut criterion, n);
        ending(&mut criterion, n);
        failing(&mut criterion, n);
        living(&mut criterion, n);
        extras(&mut criterion, n);
    }
    criterion.final_summary();
}

/// Benchmarks `input` on copies of the fleet. It must produce exactly `outputs` outputs, which
/// confirms that the benchmark measures what its name says.
fn bench(
    criterion: &mut Criterion,
    name: &str,
    n: u32,
    fleet: &Fleet,
    input: &Input,
    outputs: usize,
) {
    assert_eq!(fleet.clone().handle(input.clone()), outputs, "{name}");
    criterion.bench_function(&format!("{name}/{n}"), |bencher| {
        bencher.iter_batched(
            || (fleet.clone(), input.clone()),
            |(mut fleet, input)| {
                fleet.handle(input);
                fleet
            },
            BatchSize::LargeInput,
        );
    });
}

/// Returns an executor in the middle of the fleet.
fn middle_executor(n: u32) -> ExecutorId {
    ExecutorId::new(1, n / 2)
}

fn seeing(criterion: &mut Criterion, n: u32) {
    let mut fleet = Fleet::running(config(), n);
    let event = fleet.cluster.seen_event(middle_executor(n), Stage::Running);
    bench(criterion, "seeing/event", n, &fleet, &event, 0);

    fleet.handle(Input::Relist);
    let pods = (1..=n).map(|nth| fleet.cluster.pod(ExecutorId::new(1, nth), Stage::Running));
    let pods = pods.collect();
    let listing = fleet.listed(pods, Vec::new());
    bench(criterion, "seeing/listing", n, &fleet, &listing, 0);
}

fn growing(criterion: &mut Criterion, n: u32) {
    let fleet = Fleet::running(config(), n);
    bench(
        criterion,
        "growing/ramp",
        n,
        &fleet,
        &set_target(2 * n),
        WINDOW + 1,
    );
}

fn shrinking(criterion: &mut Criterion, n: u32) {
    let mut fleet = Fleet::created(config(), n);
    fleet.cluster.wait(config().shrinking.pending_protection.0);
    bench(
        criterion,
        "shrinking/pending",
        n,
        &fleet,
        &set_target(n - 1),
        2,
    );

    let mut config = config();
    let timeout = Span::seconds(60);
    config.other_groups.shrink = Shrink::Idle { timeout };
    let mut fleet = Fleet::running(config, n);
    for nth in 1..=n {
        let executor = ExecutorId::new(1, nth);
        fleet.handle(Input::from(EngineReport::Idle { executor, keep: 0 }));
    }
    fleet.cluster.wait(timeout.0);
    bench(
        criterion,
        "shrinking/idle",
        n,
        &fleet,
        &set_target(n - 1),
        2,
    );
}

fn ending(criterion: &mut Criterion, n: u32) {
    let mut fleet = Fleet::running(config(), n);
    let failed = fleet.cluster.seen_event(middle_executor(n), Stage::Failed);
    bench(criterion, "ending/failed", n, &fleet, &failed, 4);
    let gone = fleet
        .cluster
        .deleted_event(middle_executor(n), Stage::Running);
    bench(criterion, "ending/gone", n, &fleet, &gone, 3);
}

fn failing(criterion: &mut Criterion, n: u32) {
    let mut fleet = Fleet::running(config(), n);
    for nth in 1..=n / 10 {
        let executor = ExecutorId::new(1, nth);
        let failed = fleet.cluster.seen_event(executor, Stage::Failed);
        fleet.handle(failed);
        fleet.recover(executor);
    }
    let failed = fleet.cluster.seen_event(middle_executor(n), Stage::Failed);
    bench(criterion, "failing/after_many", n, &fleet, &failed, 4);

    let mut fleet = Fleet::created(config(), n);
    let failed = fleet.cluster.seen_event(middle_executor(n), Stage::Failed);
    bench(criterion, "failing/start", n, &fleet, &failed, 4);
}

fn living(criterion: &mut Criterion, n: u32) {
    let mut fleet = Fleet::leading(config(), 2, n);
    let pods = (1..=n).map(|nth| fleet.cluster.pod(ExecutorId::new(1, nth), Stage::Running));
    let pods = pods.collect();
    let listing = fleet.listed(pods, Vec::new());
    bench(
        criterion,
        "living/adoption",
        n,
        &fleet,
        &listing,
        n as usize + 2,
    );
}

fn extras(criterion: &mut Criterion, n: u32) {
    let mut rolling = config();
    let every = Span::seconds(60);
    rolling.other_groups.roll.every = Some(every);
    let mut fleet = Fleet::running(rolling, n);
    fleet.cluster.wait(every.0);
    bench(criterion, "extras/roll", n, &fleet, &Input::Wake, 2);

    let mut claiming = config();
    let bytes = 1 << 30;
    claiming.other_groups.claims = Some(Claims {
        bytes,
        class: None,
        reuse: true,
        wait: false,
    });
    let mut fleet = Fleet::leading(claiming, 1, n);
    let free = (1..=n).map(|nth| claim(nth, bytes)).collect();
    let listing = fleet.listed(Vec::new(), free);
    bench(criterion, "extras/claims", n, &fleet, &listing, 10);
}
