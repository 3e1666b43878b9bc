//! In seeded processes, ordinary Rust repeats.

#![cfg(seeded)]

use crate::kit::{secs, serve, template};
use evenkeel_testing::{Fault, Simulation, reached, shared};
use std::{
    cell::RefCell,
    collections::HashSet,
    env,
    future::pending,
    process::Command,
    time::{Instant, SystemTime},
};
use tokio::time::sleep;

/// Describes one value of each source of randomness.
async fn random_values() -> Vec<String> {
    struct Guard(u32);
    impl Drop for Guard {
        fn drop(&mut self) {
            shared::<RefCell<Vec<u32>>>().borrow_mut().push(self.0);
        }
    }
    for number in 0..20 {
        tokio::spawn(async move {
            let _guard = Guard(number);
            pending::<()>().await;
        });
    }
    let mut branches = Vec::new();
    for _ in 0..32 {
        branches.push(tokio::select! {
            () = async {} => 1,
            () = async {} => 2,
        });
    }
    let mut bytes = [0; 8];
    getrandom::getrandom(&mut bytes).unwrap();
    let dropped = shared::<RefCell<Vec<u32>>>().take();
    vec![
        format!("{branches:?}"),
        format!("{:?}", HashSet::<u32>::from_iter(0..20)),
        format!("{bytes:?}"),
        format!("{}", rand::random::<u64>()),
        format!("{}", fastrand::u64(..)),
        format!("{:?}", Instant::now()),
        format!("{:?} {dropped:?}", SystemTime::now()),
    ]
}

/// Fails with its random values after a crash, which drops the first driver's tasks.
fn revealing() -> Simulation {
    let driver = |_| async {
        let values = random_values().await;
        println!("the values are drawn");
        let by_address = hashbrown::HashSet::<u32>::from_iter(0..20);
        sleep(secs(10)).await;
        // The shrinker would otherwise remove the crash.
        if values[6].ends_with("[]") {
            return Ok(());
        }
        Err(format!("{}\n{by_address:?}", values.join("\n")))
    };
    let simulation = Simulation::new().driver(driver);
    simulation.inject(secs(5), Fault::DriverCrash)
}

/// Returns the lines of a failure's message, apart from the one that depends on addresses.
fn values_of(seed: u64) -> Vec<String> {
    let failure = revealing().try_check([seed]).unwrap_err();
    let report = failure.to_string();
    assert!(!report.contains("not deterministic"), "{report}");
    println!("{report}");
    let lines = failure.message().lines().take(7);
    lines.map(str::to_owned).collect()
}

#[test]
fn randomness_follows_the_seed() {
    let first = values_of(1);
    assert_eq!(first, values_of(1));
    for (first, second) in first.iter().zip(values_of(2)).take(6) {
        assert_ne!(*first, second);
    }
}

#[test]
fn another_process_replays_the_same_values() {
    let failure = revealing().try_check([3]).unwrap_err();
    if env::var_os("EVENKEEL_REPLAY").is_some() {
        return println!("{}", failure.message());
    }
    let name = "seeded::another_process_replays_the_same_values";
    let mut replay = Command::new(env::current_exe().unwrap());
    replay.args(["--exact", name, "--nocapture"]);
    replay.env("EVENKEEL_REPLAY", failure.replay_token());
    let output = String::from_utf8(replay.output().unwrap().stdout).unwrap();
    // A container may forbid the fixed addresses that the last line needs.
    let setarch = Command::new("setarch").args(["-R", "true"]).output();
    let expected = match setarch.is_ok_and(|it| it.status.success()) {
        true => failure.message(),
        false => failure.message().rsplit_once('\n').unwrap().0,
    };
    assert!(output.contains(expected), "{output}\n{failure}");
    let printed = String::from_utf8(replay.output().unwrap().stderr).unwrap();
    assert_eq!(
        printed.matches("the values are drawn").count(),
        2,
        "{printed}"
    );
}

fn assert_clocks_are_virtual(simulation: Simulation) {
    let measure = async || {
        let (instant, wall) = (Instant::now(), SystemTime::now());
        sleep(secs(100)).await;
        let elapsed = [instant.elapsed(), wall.elapsed().unwrap()];
        assert_eq!(elapsed.map(|it| it.as_secs()), [100; 2]);
        // All processes have the same wall clock.
        let previous = shared::<RefCell<Option<SystemTime>>>().replace(Some(SystemTime::now()));
        if previous.is_some_and(|it| it.elapsed().is_ok_and(|it| it < secs(15))) {
            reached("both have measured");
        }
    };
    let simulation = simulation
        .driver(move |cluster| async move {
            tokio::join!(serve(cluster, template(), 120), measure());
        })
        .worker(move |pod| async move { tokio::join!(measure(), pod.terminated()).0 });
    let summary = simulation.faults([]).check(0..2);
    assert_eq!(summary.reached("both have measured"), 2);
}

#[test]
fn std_clocks_are_virtual() {
    assert_clocks_are_virtual(Simulation::new());
    #[cfg(feature = "turmoil")]
    assert_clocks_are_virtual(Simulation::new().turmoil(|_| {}));
}

#[test]
fn virtual_time_waits_for_a_blocking_task() {
    let driver = |_| async {
        let work = || std::thread::sleep(secs(1) / 20);
        let done = tokio::time::timeout(secs(1), tokio::task::spawn_blocking(work)).await;
        sleep(secs(10)).await;
        done.map(drop)
    };
    Simulation::new().driver(driver).faults([]).check(0..2);
}

#[test]
fn process_of_the_test_keeps_real_randomness() {
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap();
    assert!(!maps.contains("memfd:evenkeel"), "{maps}");
    let simulation = Simulation::new().driver(|_| async {
        let maps = std::fs::read_to_string("/proc/self/maps").unwrap();
        assert!(!maps.contains("memfd:evenkeel"), "{maps}");
    });
    // The second process fails the first assertion, so the runs execute in this one.
    simulation.faults([]).check(0..2);
}

#[test]
fn second_process_runs_the_destructors_of_the_test() {
    struct Fixture(std::path::PathBuf);
    impl Drop for Fixture {
        fn drop(&mut self) {
            std::fs::remove_file(&self.0).unwrap();
        }
    }
    let fixture = Fixture(env::temp_dir().join(format!("evenkeel-{}", rand::random::<u64>())));
    std::fs::write(&fixture.0, "").unwrap();
    let path = fixture.0.display().to_string();
    let driver = move |_| std::future::ready(Err::<(), _>(path.clone()));
    let failure = Simulation::new()
        .driver(driver)
        .try_check(0..1)
        .unwrap_err();
    let other = std::path::Path::new(failure.message().rsplit(": ").next().unwrap());
    assert!(other.parent() == fixture.0.parent() && other != fixture.0 && !other.exists());
}

#[test]
fn exit_of_the_process_fails_only_its_seed() {
    let driver = |_| async {
        if evenkeel_testing::seed() == 3 {
            std::process::exit(0);
        }
    };
    let simulation = Simulation::new().driver(driver).faults([]);
    let failure = simulation.try_check(0..8).unwrap_err();
    assert_eq!(failure.seed(), 3);
    assert!(failure.message().contains("exit status: 0"), "{failure}");
}

#[test]
fn thread_is_reported_as_the_likely_cause() {
    let driver = |_| async {
        let random = std::thread::spawn(rand::random::<u32>).join().unwrap();
        Err::<(), _>(random)
    };
    let failure = Simulation::new().driver(driver).try_check(0..1);
    let report = failure.unwrap_err().to_string();
    assert!(report.contains("probably uses threads"), "{report}");
}
