//! What a test can state beyond the built-in checks, and the seeds that it saves.

use crate::kit::{secs, serve, template};
use evenkeel_testing::{Fault, Simulation, reached, seed};
use std::{
    convert::Infallible,
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
    sync::{Arc, Mutex},
};
use tokio::time::sleep;

#[test]
fn situation_must_be_reached_by_some_seed() {
    let simulation = Simulation::new()
        .driver(|cluster| async {
            if !serve(cluster, template(), 60).await.is_empty() {
                reached("a loss");
            }
        })
        .max_latency(secs(1))
        .sometimes("a loss");
    let summary = simulation.clone().faults([Fault::WorkerCrash]).check(0..5);
    assert!(summary.reached("a loss") > 0);
    let failure = simulation.faults([]).try_check(0..3).unwrap_err();
    assert!(
        failure
            .to_string()
            .starts_with("none of 3 seeds reached \"a loss\"")
    );
}

#[test]
fn result_is_compared_with_the_same_seed_without_faults() {
    let simulation = |is_fragile: bool| {
        let driver = move |cluster| async move {
            let losses = serve(cluster, template(), 60).await.len();
            Ok::<_, Infallible>((seed(), is_fragile && losses > 0))
        };
        let simulation = Simulation::new().driver_with_result(driver);
        simulation.faults([Fault::WorkerCrash]).max_latency(secs(1))
    };
    assert!(simulation(false).check(0..5).injected(Fault::WorkerCrash) > 0);
    let failure = simulation(true).try_check(0..5).unwrap_err();
    let seed = failure.seed();
    let expected = format!("with them:    ({seed}, true)\n  without them: ({seed}, false)");
    assert!(failure.message().ends_with(&expected), "{failure}");
    assert_eq!(failure.faults().len(), 1);
}

#[test]
fn failing_seed_runs_first() {
    let name = "evenkeel-regressions/expectations--failing_seed_runs_first.txt";
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(name);
    let _ = fs::remove_file(&path);
    let (seeds, is_broken) = (Arc::new(Mutex::new(Vec::new())), Arc::new(Mutex::new(true)));
    let (seen, has_bug) = (seeds.clone(), is_broken.clone());
    // The runs write to captured variables, so they must share this process.
    let simulation = Simulation::new().allow_nondeterminism();
    let simulation = simulation.faults([]).threads(1).driver(move |_| {
        seen.lock().unwrap().push(seed());
        std::future::ready(i32::from(seed() == 7 && *has_bug.lock().unwrap()))
    });
    let fails = |seeds| catch_unwind(AssertUnwindSafe(|| simulation.check(seeds))).is_err();
    assert!(fails(0..10));
    assert!(fails(0..3));
    let text = fs::read_to_string(&path).unwrap();
    assert_eq!(Vec::from_iter(text.lines().skip(1)), ["7:0"]);

    fs::write(&path, "\u{feff}# edited\r\n\r\n 7:0 # a crash\r\n").unwrap();
    *is_broken.lock().unwrap() = false;
    seeds.lock().unwrap().clear();
    assert_eq!(simulation.check(0..1).seeds(), 1);
    assert_eq!(seeds.lock().unwrap()[..], [7, 0]);
    fs::write(&path, "seven").unwrap();
    assert!(fails(0..1));
    fs::remove_file(path).unwrap();
}

#[test]
fn drain_limit_begins_when_a_busy_executor_is_idle() {
    let simulation = |idle_for: u64| {
        let driver = move |cluster: Arc<dyn evenkeel::Cluster>| async move {
            let builder = evenkeel::Fleet::builder(cluster.fleet()).group("a", 1, template());
            let (mut fleet, id) = (builder.start(cluster)?, evenkeel::ExecutorId::new(1, 1));
            sleep(secs(20)).await;
            fleet.handle.registered(id)?;
            fleet.handle.busy(id)?;
            fleet.handle.shutdown(evenkeel::Shutdown::Drain)?;
            sleep(secs(1200)).await;
            fleet.handle.idle(id, 0)?;
            sleep(secs(idle_for)).await;
            fleet.handle.drained(id)?;
            Ok::<_, Box<dyn std::error::Error>>(fleet.finished().await?)
        };
        Simulation::new()
            .driver(driver)
            .faults([])
            .max_latency(secs(1))
    };
    simulation(100).check(0..1);
    let failure = simulation(200).try_check(0..1).unwrap_err();
    assert!(failure.message().contains("within 120.0 s"), "{failure}");
}
