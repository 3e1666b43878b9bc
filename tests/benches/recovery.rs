//! Measures how soon a fleet on a real control plane replaces a lost pod after its driver is
//! killed: with a restarted driver, and with a standby. Both run on the killed driver's machine, so
//! they do not wait for its lease to expire. Fails if a median exceeds its limit. Run with `cargo
//! bench -p evenkeel-tests --bench recovery`.

use evenkeel_tests::{
    control_plane::{assets, missing_message},
    end_to_end::{Child, Fleet, TestEnv, binary, wait_until},
};
use jiff::Timestamp;
use serde_json::json;
use std::{path::Path, process::ExitCode, time::Duration};

const TARGET: usize = 50;
const ROUNDS: u32 = 9;
const TIMEOUT: Duration = Duration::from_secs(120);
/// How often a standby reads the lease: a fifth of the lease's default duration.
const STANDBY_PERIOD: Duration = Duration::from_secs(3);

#[tokio::main]
async fn main() -> ExitCode {
    if !std::env::args().any(|arg| arg == "--bench") {
        // `cargo test --benches` only checks that the benchmark starts.
        println!("this benchmark only runs under cargo bench");
        return ExitCode::SUCCESS;
    }
    if assets().is_none() {
        eprintln!("{}", missing_message());
        return ExitCode::FAILURE;
    }
    // Build the binary before any timing starts.
    let _ = binary();
    let env = TestEnv::start().await;
    let restart = report("restart", restarts(&env).await, Duration::from_secs(2));
    let takeover = report("takeover", takeovers(&env).await, Duration::from_secs(5));
    if restart && takeover {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

/// Returns the times from the start of a new driver to its first create.
async fn restarts(env: &TestEnv) -> Vec<Duration> {
    let fleet = env.fleet("restart").await;
    let file = fleet.file(TARGET, "leave", json!({}));
    let mut driver = start_driver(&fleet, &file);
    let mut times = Vec::new();
    for _ in 0..ROUNDS {
        wait_for_target(&mut driver).await;
        driver.kill().await;
        delete_a_pod(env, &fleet).await;
        let started = Timestamp::now();
        driver = start_driver(&fleet, &file);
        times.push(time_to_create(env, &fleet, &mut driver, started).await);
    }
    driver.kill().await;
    times
}

/// Returns the times from the kill of the leader to the standby's first create.
async fn takeovers(env: &TestEnv) -> Vec<Duration> {
    let fleet = env.fleet("takeover").await;
    let file = fleet.file(TARGET, "leave", json!({}));
    let mut leader = start_driver(&fleet, &file);
    let mut times = Vec::new();
    for round in 0..ROUNDS {
        wait_for_target(&mut leader).await;
        let mut standby = start_driver(&fleet, &file);
        standby
            .wait_for_line("the standby waits for the lease", TIMEOUT, |line| {
                line.json["groups"]["workers"]["unmet"]["no_lease"].is_object()
            })
            .await;
        // Spread the kills over the time between two of the standby's reads.
        tokio::time::sleep(STANDBY_PERIOD * round / ROUNDS).await;
        let killed = Timestamp::now();
        leader.kill().await;
        delete_a_pod(env, &fleet).await;
        times.push(time_to_create(env, &fleet, &mut standby, killed).await);
        leader = standby;
    }
    leader.kill().await;
    times
}

fn start_driver(fleet: &Fleet, file: &Path) -> Child {
    fleet.run(file).args(["--format", "json"]).start()
}

async fn wait_for_target(driver: &mut Child) {
    driver
        .wait_for_line("the fleet is at its target", TIMEOUT, |line| {
            line.at_target()
        })
        .await;
}

async fn delete_a_pod(env: &TestEnv, fleet: &Fleet) {
    let path = format!("{}/{}", fleet.pods_path(), fleet.pods().await[0]);
    let options = json!({"gracePeriodSeconds": 0});
    env.admin.delete(&path, &options).await.expect("deleted");
}

/// Returns how long after `since` the API server received a create for one of the fleet's pods.
async fn time_to_create(
    env: &TestEnv,
    fleet: &Fleet,
    driver: &mut Child,
    since: Timestamp,
) -> Duration {
    // Read the audit log only afterward, because parsing it would compete with the driver for CPU.
    wait_for_target(driver).await;
    let first_create = || {
        env.plane
            .audit()
            .into_iter()
            .filter(|event| event.verb == "create" && event.resource() == "pods")
            .filter(|event| event.namespace() == fleet.name && event.requested > since)
            .map(|event| event.requested)
            .min()
    };
    wait_until("the pod is replaced", TIMEOUT, async || {
        first_create().is_some()
    })
    .await;
    let created = first_create().expect("a create");
    created.duration_since(since).unsigned_abs()
}

/// Prints the median and the range, and returns whether the median is within the limit.
fn report(name: &str, mut times: Vec<Duration>, limit: Duration) -> bool {
    times.sort();
    let (min, median, max) = (times[0], times[times.len() / 2], times[times.len() - 1]);
    println!("{name}: median {median:.2?} ({min:.2?} to {max:.2?}), limit {limit:?}");
    median <= limit
}
