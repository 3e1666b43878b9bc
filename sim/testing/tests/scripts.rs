//! A test has exactly the faults that it asks for.

use crate::kit::{secs, serve, template};
use evenkeel_testing::{Fault, Simulation};

fn simulation() -> Simulation {
    let driver = |cluster| async { drop(serve(cluster, template(), 60).await) };
    Simulation::new().driver(driver).max_latency(secs(1))
}

#[test]
fn scripted_fault_without_effect_fails_the_test() {
    let missing_node = |world: &mut evenkeel::fake::World| _ = world.silence_node("node-99");
    for (simulation, fault) in [
        (
            simulation().inject(secs(0), Fault::WorkerCrash),
            "WorkerCrash at 0.0 s",
        ),
        (
            simulation().inject(secs(500), Fault::ApiOutage),
            "ApiOutage at 500.0 s",
        ),
        (
            simulation().inject(secs(30), Fault::LostResponse),
            "LostResponse at 30.0 s",
        ),
        (
            simulation().inject_with(secs(30), "a typo", missing_node),
            "\"a typo\" at 30.0 s",
        ),
    ] {
        let failure = simulation.try_check(0..1).unwrap_err();
        let expected = format!("the scripted fault {fault} had no effect");
        assert!(failure.message().starts_with(&expected), "{failure}");
    }
}

#[test]
fn scripted_fault_among_random_ones_waits_for_a_victim() {
    let simulation = simulation().inject(secs(0), Fault::WorkerCrash);
    let summary = simulation.faults([Fault::Eviction]).check(0..5);
    assert_eq!(summary.injected(Fault::WorkerCrash), 5);
    assert!(
        summary
            .to_string()
            .starts_with("5 seeds passed, 5 × WorkerCrash")
    );
}

#[test]
fn without_only_removes_faults() {
    let scripted = simulation().inject(secs(30), Fault::WorkerCrash);
    let chosen = simulation().without(Fault::Quota);
    for (simulation, kind) in [
        (scripted.without(Fault::DriverCrash), Fault::WorkerCrash),
        (
            chosen.faults([Fault::Quota, Fault::Eviction]),
            Fault::Eviction,
        ),
    ] {
        let summary = simulation.check(0..5);
        let injected = Fault::ALL.iter().filter(|it| summary.injected(**it) > 0);
        assert_eq!(Vec::from_iter(injected), [&kind]);
    }
}
