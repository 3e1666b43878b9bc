//! A failure is found, shrunk, explained and replayed.

use crate::{
    engine::{self, Bug},
    kit::{secs, template},
};
use evenkeel::Fleet;
use evenkeel_testing::{Failure, Fault, Simulation, shared};
use std::{env, fs::File, future::pending, io::BufReader, process::Command};

fn jobs(bug: Option<Bug>) -> Simulation {
    Simulation::new()
        .driver(move |cluster| engine::driver(cluster, shared(), bug))
        .worker(|pod| engine::worker(pod.id(), shared()))
        .max_latency(secs(1))
}

fn assert_failure(failure: &Failure, message: &str, faults: &[&str]) {
    assert!(failure.message().contains(message), "{failure}");
    assert_eq!(failure.faults().len(), faults.len(), "{failure}");
    for (fault, expected) in failure.faults().iter().zip(faults) {
        assert!(fault.contains(expected), "{failure}");
    }
}

#[test]
fn correct_engine_passes() {
    assert_eq!(jobs(None).check(0..3).seeds(), 3);
}

#[test]
fn failure_shrinks_and_replays_in_another_process() {
    let simulation = jobs(Some(Bug::DropsInterruptedJob))
        .faults([Fault::NodeLoss, Fault::Quota])
        .fault_period(secs(60));
    let failure = simulation.try_check(0..20).unwrap_err();
    assert_failure(&failure, "was never finished", &["is lost with sim-exec-"]);
    if env::var_os("EVENKEEL_REPLAY").is_some() {
        return println!("{failure}");
    }
    let (report, token) = (failure.to_string(), failure.replay_token());
    let name = "reports::failure_shrinks_and_replays_in_another_process";
    let command =
        format!("EVENKEEL_REPLAY={token} cargo test -p evenkeel-testing -- --exact {name}");
    assert!(report.contains(&command), "{report}");

    let [path] = failure.flight_records() else {
        panic!("{failure}");
    };
    let record = || BufReader::new(File::open(path).unwrap());
    let (page, _) = evenkeel::timeline::of_flight("record", record()).unwrap();
    assert!(page.html().unwrap().contains("1-1"));
    assert!(evenkeel::runtime::replay(record()).unwrap().steps > 100);

    let mut replay = Command::new(env::current_exe().unwrap());
    replay.args(["--exact", name, "--nocapture"]);
    let output = replay.env("EVENKEEL_REPLAY", token).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains(&report));
    assert!(String::from_utf8_lossy(&output.stderr).contains("worker 1-1 starts"));
}

#[test]
fn unconfirmed_drain_is_reported() {
    let simulation = jobs(Some(Bug::ConfirmsNoDrain)).drain_limit(secs(30));
    let failure = simulation.try_check(0..1).unwrap_err();
    assert_failure(&failure, "was not confirmed within 30.0 s", &[]);
}

#[test]
fn missing_registration_after_a_restart_is_reported() {
    let simulation = jobs(Some(Bug::RegistersOnlyNewWorkers));
    let simulation = simulation.inject(secs(20), Fault::DriverCrash);
    let simulation = simulation.inject(secs(15), Fault::Quota);
    let failure = simulation.try_check(0..1).unwrap_err();
    assert_failure(&failure, "was not registered", &["the driver crashes"]);
}

#[test]
fn leaked_pod_is_reported() {
    let failure = jobs(Some(Bug::SkipsShutdown)).try_check(0..1).unwrap_err();
    assert_failure(&failure, "leaked these pods", &[]);
}

#[test]
fn timeout_says_what_the_fleet_waits_for() {
    let failure = Simulation::new()
        .driver(|cluster| async {
            let builder = Fleet::builder("sim").group("a", 2, template());
            let _fleet = builder.start(cluster).unwrap();
            pending::<()>().await;
        })
        .inject_with(secs(0), "all nodes are cordoned", |world| {
            world.cordon_all()
        })
        .time_limit(secs(50))
        .try_check(0..1)
        .unwrap_err();
    assert_failure(&failure, "did not finish within 50.0 s", &[]);
    let expected = "Group a has 0 ready executors and a target of 2";
    assert!(failure.message().contains(expected), "{failure}");
}

#[test]
#[should_panic = "the range of seeds is empty"]
fn check_without_seeds_is_refused() {
    jobs(None).faults([]).check(0..0);
}
