//! Fleets on the fake cluster whose executors wait for capacity or behind a scheduling gate
//! (GROW-6), or exit too soon (FAIL-2).

use crate::on_fake::{healthy_cluster, no_engine, template_of, worker};
use evenkeel::{
    Event, Fleet, Running,
    core::{
        output::{Cause, Notice},
        plan::Unmet,
    },
    fake::FakeCluster,
};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::time::{sleep, timeout};

fn start(cluster: &FakeCluster, spec: Value) -> Running {
    let builder = Fleet::builder("demo").config(no_engine());
    let builder = builder.group("a", 3, template_of(spec));
    builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts")
}

/// Asserts that all three executors are pending with the message `expected`, and that none has
/// failed or was recreated.
async fn assert_pending(fleet: &mut Running, cluster: &FakeCluster, expected: &str) {
    let status = fleet.handle.status().borrow().clone();
    let group = &status.groups["a"];
    assert_eq!((group.counting, group.failures), (3, 0));
    assert_eq!(group.short_for(Unmet::WaitingForSchedule), 3);
    cluster.world(|world| {
        let mut names = world.pods().map(|pod| pod.metadata.name.as_str());
        assert!(names.all(|name| ["1", "2", "3"].contains(&&name[name.len() - 1..])));
    });
    let status = fleet.handle.fleet_status().await;
    let reported = &status.groups["a"].unmet[&Unmet::WaitingForSchedule].says;
    assert_eq!(reported.len(), 1, "{reported:?}");
    assert_eq!((reported[0].executors, &*reported[0].says), (3, expected));
}

async fn reaches_target(fleet: &Running) {
    let reached = fleet.handle.wait_until_at_target();
    let reached = timeout(Duration::from_secs(60), reached).await;
    reached.expect("no timeout").expect("the fleet is running");
}

#[tokio::test(start_paused = true)]
async fn a_full_cluster_is_waited_for() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_crowded(true));
    let mut fleet = start(&cluster, worker());
    sleep(Duration::from_secs(1200)).await;
    let expected = "no node fits: 0/10 nodes are available: 10 Insufficient cpu";
    assert_pending(&mut fleet, &cluster, expected).await;
    cluster.world(|world| world.set_crowded(false));
    reaches_target(&fleet).await;
}

#[tokio::test(start_paused = true)]
async fn a_gate_is_waited_for() {
    let cluster = healthy_cluster();
    let mut spec = worker();
    spec["schedulingGates"] = json!([{"name": "example.org/queue"}]);
    let mut fleet = start(&cluster, spec);
    sleep(Duration::from_secs(1200)).await;
    assert_pending(&mut fleet, &cluster, "queued behind a scheduling gate").await;
    assert_eq!(fleet.handle.queued()["a"], 3);
    cluster.world(|world| {
        let names: Vec<String> = world.pods().map(|pod| pod.metadata.name.clone()).collect();
        assert!(names.iter().all(|name| world.lift_gates(name)));
    });
    reaches_target(&fleet).await;
}

#[tokio::test(start_paused = true)]
async fn queue_admits_pods_within_its_quota() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_queue(Some(2)));
    let fleet = start(&cluster, worker());
    let assert_counts = async |ready: u64, queued: u64| {
        sleep(Duration::from_secs(60)).await;
        let status = fleet.handle.status().borrow().clone();
        let group = &status.groups["a"];
        let now = fleet.handle.queued().get("a").copied();
        assert_eq!((group.serving, now.unwrap_or(0)), (ready, queued));
        assert_eq!(group.failures, 0);
    };
    assert_counts(2, 1).await;
    // An executor that the queue preempts is replaced, and the replacement joins the end of the
    // queue.
    cluster.world(|world| world.set_queue(Some(1)));
    assert_counts(1, 2).await;
    fleet.handle.scale("a", 1).expect("the fleet is running");
    assert_counts(1, 0).await;
    cluster.world(|world| {
        assert_eq!(
            world.pods().count(),
            1,
            "the queue has released the other pods"
        );
        world.set_queue(None);
    });
    fleet.handle.scale("a", 3).expect("the fleet is running");
    reaches_target(&fleet).await;
}

#[tokio::test(start_paused = true)]
async fn unsatisfiable_node_selector_is_reported() {
    let cluster = healthy_cluster();
    let mut spec = worker();
    spec["nodeSelector"] = json!({"disk": "nvme"});
    let mut fleet = start(&cluster, spec);
    sleep(Duration::from_secs(1200)).await;
    let expected = "no node fits: 0/10 nodes are available: 10 node(s) didn't match Pod's node affinity/selector";
    assert_pending(&mut fleet, &cluster, expected).await;
}

#[tokio::test(start_paused = true)]
async fn short_lived_workers_are_recreated_with_backoff() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, worker());
    let ends = async {
        let mut ended = 0_u32;
        while let Some(event) = fleet.events.recv().await {
            match event {
                Event::Notice(Notice::Started { executor, .. }) => {
                    let cluster = cluster.clone();
                    tokio::spawn(async move {
                        sleep(Duration::from_secs(20)).await;
                        let pod = executor.pod_name("demo");
                        let _ = cluster.world(|world| world.kill_container(&pod, 0, None));
                    });
                }
                Event::Notice(Notice::Lost { cause, .. }) => {
                    assert_eq!(cause, Cause::Completed);
                    ended += 1;
                    if ended == 30 {
                        return;
                    }
                }
                _ => {}
            }
        }
    };
    // Without backoff, 270 executors would have exited by then.
    let ended = timeout(Duration::from_secs(1800), ends).await;
    assert!(
        ended.is_err(),
        "30 executors exited within half an hour, so there was no backoff"
    );
    let status = fleet.handle.status().borrow().clone();
    assert_eq!(status.groups["a"].failures, 0);
    let status = fleet.handle.fleet_status().await;
    let reported = &status.groups["a"].unmet[&Unmet::BackingOff].says[0].says;
    assert_eq!(reported, "exited with code 0 within 60s (short_life)");
}
