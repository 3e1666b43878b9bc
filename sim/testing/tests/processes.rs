//! The driver and the workers live as processes in containers do.

use crate::kit::{secs, serve, template};
use evenkeel::{Cause, Fleet, PodTemplate, Shutdown, fake::World};
use evenkeel_testing::{Fault, Pod, Simulation, shared};
use serde_json::json;
use std::{
    future::pending,
    sync::{
        Mutex,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};
use tokio::time::{Instant, sleep};

const FIRST_POD: &str = "sim-exec-1-1";

/// Counts the seconds for which a spawned task runs.
fn spawn_heartbeat() {
    tokio::spawn(async {
        loop {
            sleep(secs(1)).await;
            shared::<AtomicU64>().fetch_add(1, Relaxed);
        }
    });
}

fn heartbeats() -> u64 {
    shared::<AtomicU64>().load(Relaxed)
}

fn first_node(world: &World) -> String {
    world
        .pod(FIRST_POD)
        .unwrap()
        .spec
        .node_name
        .clone()
        .unwrap()
}

#[test]
fn worker_and_its_tasks_end_with_the_container_or_the_node() {
    let faults: [fn(&mut World); 3] = [
        |world| world.kill_container(FIRST_POD, 137, None).unwrap(),
        |world| assert!(world.lose_node(&first_node(world))),
        |world| assert!(world.silence_node(&first_node(world))),
    ];
    for fault in faults {
        Simulation::new()
            .driver(|cluster| async {
                let containers =
                    json!([{"name": "a", "image": "a:1"}, {"name": "b", "image": "b:1"}]);
                let pod = PodTemplate::from_value(json!({"spec": {"containers": containers}}));
                let builder = Fleet::builder("sim").group("a", 1, pod.unwrap());
                let mut fleet = builder.start(cluster).unwrap();
                sleep(secs(30) + Duration::from_millis(1)).await;
                let before = heartbeats();
                sleep(secs(20)).await;
                assert!(before > 10 && heartbeats() == before);
                fleet.handle.shutdown(Shutdown::Leave).unwrap();
                fleet.finished().await
            })
            .worker(|pod| async move {
                if pod.name() == FIRST_POD {
                    spawn_heartbeat();
                }
                pending::<()>().await;
            })
            .inject_with(secs(30), "the worker dies", fault)
            .check(0..2);
    }
}

#[test]
fn worker_that_ignores_sigterm_is_killed_after_the_grace_period() {
    Simulation::new()
        .driver(|cluster| async {
            assert_eq!(serve(cluster, template(), 100).await, [Cause::Evicted]);
            assert!((29..=30).contains(&heartbeats()), "{}", heartbeats());
        })
        .worker(|pod| async move {
            pod.terminated().await;
            if pod.name() == FIRST_POD {
                spawn_heartbeat();
                pending::<()>().await;
            }
        })
        .inject(secs(30), Fault::Eviction)
        .check(0..2);
}

#[test]
fn pod_is_removed_as_soon_as_its_worker_exits() {
    Simulation::new()
        .driver(|cluster| async {
            let start = Instant::now();
            serve(cluster, template(), 20).await;
            assert!((27..=29).contains(&start.elapsed().as_secs()));
        })
        .worker(|pod| async move {
            pod.terminated().await;
            sleep(secs(7)).await;
        })
        .faults([])
        .check(0..2);
}

#[test]
fn worker_gets_its_environment_and_sets_its_exit_code() {
    let pod = json!({"spec": {"containers": [{"name": "main", "image": "worker:1", "env": [
        {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
        {"name": "GREETING", "value": "hello from $(NODE)"},
    ]}]}});
    let pod = PodTemplate::from_value(pod).unwrap();
    Simulation::new()
        .fleet("shop")
        .driver(move |cluster| {
            let causes = serve(cluster, pod.clone(), 40);
            let exit_code = Some(3);
            async move { assert_eq!(causes.await, [Cause::AppFailed { exit_code }]) }
        })
        .worker(|pod: Pod| async move {
            let id = pod.id().to_string();
            assert_eq!(pod.env("EVENKEEL_EXECUTOR_ID"), Some(&*id));
            assert_eq!(pod.env("EVENKEEL_URL"), Some("driver:7000"));
            assert!(pod.env("GREETING").unwrap().starts_with("hello from node-"));
            assert_eq!(
                (pod.name(), pod.group()),
                (&*format!("shop-exec-{id}"), "a")
            );
            match pod.id().sequence {
                1 => sleep(secs(15)).await,
                _ => pod.terminated().await,
            }
            3
        })
        .faults([])
        .check(0..2);
}

#[test]
fn panic_in_a_task_of_a_worker_fails_the_test() {
    let failure = Simulation::new()
        .driver(|cluster| async { drop(serve(cluster, template(), 60).await) })
        .worker(|pod| async move {
            tokio::spawn(async { panic!("the cache is corrupt") });
            pod.terminated().await;
        })
        .try_check(0..1)
        .unwrap_err();
    let message = failure.message();
    assert!(message.starts_with("worker 1-1 panicked at "), "{message}");
    assert!(message.contains("processes.rs") && message.ends_with("the cache is corrupt"));
}

#[test]
fn crash_ends_all_tasks_of_the_driver_and_keeps_the_workers() {
    #[derive(Default)]
    struct Starts(Mutex<Vec<&'static str>>);
    let record = |process| {
        let starts = shared::<Starts>();
        starts.0.lock().unwrap().push(process);
        starts.0.lock().unwrap().clone()
    };
    let summary = Simulation::new()
        .driver(move |cluster| async move {
            if record("driver").len() == 1 {
                spawn_heartbeat();
            }
            assert_eq!(serve(cluster, template(), 60).await, []);
            assert_eq!(record("end"), ["driver", "worker", "driver", "end"]);
            assert_eq!(heartbeats(), 20);
        })
        .worker(move |pod| async move {
            record("worker");
            pod.terminated().await;
        })
        .inject(Duration::from_millis(20_500), Fault::DriverCrash)
        .check(0..3);
    assert_eq!(summary.injected(Fault::DriverCrash), 3);
}

#[test]
fn timers_of_all_processes_fire_in_the_order_of_their_times() {
    #[derive(Default)]
    struct Ticks(Mutex<Vec<u64>>);
    let tick = async |period: u64| {
        for count in 1..=40 {
            sleep(Duration::from_millis(period)).await;
            shared::<Ticks>().0.lock().unwrap().push(count * period);
        }
    };
    Simulation::new()
        .driver(move |cluster| async move {
            // The worker starts its timers at a time that the driver does not know.
            let serving = tokio::spawn(serve(cluster, template(), 20));
            while heartbeats() == 0 {
                sleep(Duration::from_millis(1)).await;
            }
            tick(70).await;
            serving.await.unwrap();
            let ticks = shared::<Ticks>().0.lock().unwrap().clone();
            assert!(ticks.len() == 80 && ticks.is_sorted(), "{ticks:?}");
        })
        .worker(move |_| async move {
            shared::<AtomicU64>().store(1, Relaxed);
            tick(30).await;
            pending::<()>().await;
        })
        .faults([])
        .check(0..1);
}

#[test]
fn dropped_fleet_shuts_down_before_the_driver_exits() {
    let simulation = |mode: Option<Shutdown>| {
        let simulation = Simulation::new().faults([]);
        simulation.driver(move |cluster| async move {
            let mut builder = Fleet::builder("sim").group("a", 2, template());
            if let Some(mode) = mode {
                builder = builder.on_drop(mode);
            }
            let _fleet = builder.start(cluster).unwrap();
            sleep(secs(20)).await;
        })
    };
    simulation(None).check(0..1);
    let failure = simulation(Some(Shutdown::Leave))
        .try_check(0..1)
        .unwrap_err();
    let expected = "leaked these pods: sim-exec-1-1, sim-exec-1-2";
    assert!(failure.message().contains(expected), "{failure}");
}

#[test]
fn each_kind_of_fault_can_be_scripted() {
    for &fault in Fault::ALL {
        let at = secs(if fault == Fault::LostResponse { 0 } else { 20 });
        let summary = Simulation::new()
            .driver(|cluster| async { drop(serve(cluster, template(), 30).await) })
            .inject(at, fault)
            .check(0..1);
        for &other in Fault::ALL {
            let expected = u64::from(other == fault);
            assert_eq!(summary.injected(other), expected, "{fault:?}");
        }
    }
}
