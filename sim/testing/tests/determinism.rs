//! Without seeded processes, Evenkeel adds no randomness, and the randomness of a test is reported.

#![allow(
    unexpected_cfgs,
    reason = "`.ci/nightly engines` sets `tokio_unstable`"
)]

use crate::kit::{secs, template};
use evenkeel::{Cluster, Config, EngineMode, ExecutorId, Fleet, Handle, Shutdown};
use evenkeel_testing::{Failure, Simulation, Summary};
use std::{collections::HashSet, error::Error, sync::Arc, thread};
use tokio::{task::JoinSet, time::sleep};

/// Checks on a thread without a name, which a second process could not find again.
fn check_unseeded(simulation: &Simulation) -> Result<Summary, Failure> {
    thread::scope(|scope| scope.spawn(|| simulation.try_check(0..4)).join().unwrap())
}

/// Starts eight executors, and kills them in the order that `order` returns.
async fn kill_in_order(
    cluster: Arc<dyn Cluster>,
    order: impl AsyncFnOnce(Handle) -> Vec<u32>,
) -> Result<(), Box<dyn Error>> {
    let config = Config {
        engine: EngineMode::None,
        ..Config::default()
    };
    let builder = Fleet::builder("sim").config(config);
    let mut fleet = builder.group("a", 8, template()).start(cluster)?;
    for sequence in order(fleet.handle.clone()).await {
        fleet.handle.kill([ExecutorId::new(1, sequence)])?;
    }
    fleet.handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}

#[test]
fn waiters_wake_in_the_same_order() {
    let order = async |handle: Handle| {
        let mut waiters = JoinSet::new();
        for sequence in 1..=8 {
            let handle = handle.clone();
            waiters
                .spawn(async move { handle.wait_until_ready().await.map(|_| sequence).unwrap() });
        }
        waiters.join_all().await
    };
    let simulation = Simulation::new().driver(move |cluster| kill_in_order(cluster, order));
    check_unseeded(&simulation.faults([])).unwrap();
}

#[test]
fn hash_order_is_reported_with_the_first_difference() {
    let order = async |_| Vec::from_iter(HashSet::<u32>::from_iter(1..=8));
    let simulation = Simulation::new().driver(move |cluster| kill_in_order(cluster, order));
    let simulation = simulation.faults([]);
    let report = check_unseeded(&simulation).unwrap_err().to_string();
    for expected in ["is not deterministic", "run 2: ", "\"kill\"", "`BTreeMap`"] {
        assert!(report.contains(expected), "{report}");
    }
    simulation.allow_nondeterminism().check(0..4);
}

#[test]
fn select_repeats_only_with_the_seed_of_tokio() {
    let order = async |_| {
        let mut order = Vec::new();
        for _ in 0..32 {
            order.push(tokio::select! {
                () = sleep(secs(0)) => 1,
                () = sleep(secs(0)) => 2,
            });
        }
        order
    };
    let simulation = Simulation::new().driver(move |cluster| kill_in_order(cluster, order));
    let result = check_unseeded(&simulation.faults([]));
    assert_eq!(result.is_ok(), cfg!(tokio_unstable), "{result:?}");
}
