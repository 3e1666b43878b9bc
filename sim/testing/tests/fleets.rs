//! A run with several fleets, or with hundreds of workers.

use crate::kit::{secs, serve, template};
use evenkeel::{Config, EngineMode, Fleet, Shutdown};
use evenkeel_testing::{Fault, Simulation, cluster_for, reached};
use std::error::Error;
use tokio::time::sleep;

#[test]
fn faults_reach_a_fleet_that_starts_later() {
    let summary = Simulation::new()
        .driver(|cluster| async {
            let later = async {
                sleep(secs(20)).await;
                if !serve(cluster_for("later"), template(), 40).await.is_empty() {
                    reached("a loss in the later fleet");
                }
            };
            tokio::join!(serve(cluster, template(), 60), later);
        })
        .worker(|pod| async move {
            reached(pod.fleet());
            pod.terminated().await;
        })
        .faults([Fault::WorkerCrash, Fault::LostResponse, Fault::ApiError])
        .max_latency(secs(1))
        .sometimes("a loss in the later fleet")
        .check(0..12);
    assert!(summary.reached("sim") > 0 && summary.reached("later") > 0);
}

/// Both fleets have an executor 1-1, and only the first one's is registered.
#[test]
fn each_fleet_is_checked() {
    let failure = Simulation::new()
        .driver(|cluster| async {
            let builder = Fleet::builder("other").group("a", 1, template());
            let _other = builder.start(cluster_for("other")).unwrap();
            serve(cluster, template(), 200).await;
        })
        .faults([])
        .max_latency(secs(1))
        .try_check(0..1)
        .unwrap_err();
    let expected = "in fleet other, executor 1-1 is running, but was not registered";
    assert!(failure.message().starts_with(expected), "{failure}");
}

#[test]
fn hundreds_of_workers_run() {
    Simulation::new()
        .driver(|cluster| async move {
            let mut fleet = Fleet::builder(cluster.fleet())
                .config(Config {
                    engine: EngineMode::None,
                    ..Config::default()
                })
                .group("a", 300, template())
                .start(cluster)?;
            fleet.handle.wait_until_ready().await?;
            fleet.handle.shutdown(Shutdown::Delete)?;
            Ok::<_, Box<dyn Error>>(fleet.finished().await?)
        })
        .faults([])
        .max_latency(secs(1))
        .check(0..1);
}

#[cfg(feature = "turmoil")]
#[test]
fn hundreds_of_workers_connect_at_once() {
    use evenkeel_testing::turmoil::net::{TcpListener, TcpStream};
    Simulation::new()
        .turmoil(|_| {})
        .driver(|cluster| async move {
            let listener = TcpListener::bind("0.0.0.0:7000").await?;
            let builder = Fleet::builder(cluster.fleet()).group("a", 200, template());
            let mut fleet = builder.start(cluster)?;
            sleep(secs(20)).await;
            for _ in 0..200 {
                listener.accept().await?;
            }
            fleet.handle.shutdown(Shutdown::Delete)?;
            Ok::<_, Box<dyn Error>>(fleet.finished().await?)
        })
        .worker(|pod| async move {
            let _link = TcpStream::connect("driver:7000").await;
            pod.terminated().await;
        })
        .faults([])
        .max_latency(secs(1))
        .check(0..1);
}
