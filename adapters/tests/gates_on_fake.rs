//! Fleets on the fake cluster whose pods wait at a scheduling gate (GROW-8).

use crate::on_fake::{healthy_cluster, no_engine, worker};
use evenkeel::{
    Fleet, PodTemplate, Running,
    core::{Span, config::GangSize, defaults},
    fake::{FakeCluster, Patch},
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::time::sleep;

fn template(labels: Value) -> PodTemplate {
    let pod = json!({"metadata": {"labels": labels}, "spec": worker()});
    PodTemplate::from_value(pod).expect("a valid template")
}

fn start(cluster: &FakeCluster, target: u64, labels: Value) -> Running {
    let builder = Fleet::builder("demo").config(no_engine());
    let builder = builder.group("a", target, template(labels));
    builder.start(Arc::new(cluster.clone())).expect("started")
}

fn with_quota(quota: u64) -> FakeCluster {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_queue(Some(quota)));
    cluster
}

/// Returns the names of the fleet's gated pods, and the number of its admitted ones.
fn pods(cluster: &FakeCluster, fleet: &str) -> (Vec<String>, u64) {
    cluster.world(|world| {
        let own = world
            .pods()
            .filter(|pod| pod.metadata.labels["evenkeel.dev/fleet"] == fleet);
        let live = own.filter(|pod| pod.metadata.deletion_timestamp.is_none());
        let (gated, admitted): (Vec<_>, Vec<_>) = live.partition(|pod| {
            let mut conditions = pod.status.conditions.iter();
            conditions.any(|it| it.reason.as_deref() == Some("SchedulingGated"))
        });
        let names = gated.iter().map(|pod| pod.metadata.name.clone());
        (names.collect(), admitted.len() as u64)
    })
}

async fn wait(seconds: u64) {
    sleep(Duration::from_secs(seconds)).await;
}

#[tokio::test(start_paused = true)]
async fn few_pods_wait_for_a_full_quota() {
    let cluster = with_quota(30);
    let fleet = start(&cluster, 1000, json!({}));
    for pause in [50; 200].into_iter().chain([60_000; 15]) {
        sleep(Duration::from_millis(pause)).await;
        assert!(pods(&cluster, "demo").0.len() <= 35);
    }
    assert_eq!(pods(&cluster, "demo").1, 30);
    cluster.world(|world| world.set_queue(Some(1000)));
    // A pod shows its gate until the scheduler reaches it, which takes 16 s for all of them.
    // The window may add a quarter to that.
    wait(20).await;
    assert_eq!(pods(&cluster, "demo"), (vec![], 1000));
    assert_eq!(fleet.handle.status().borrow().groups["a"].failures, 0);
}

#[tokio::test(start_paused = true)]
async fn a_lower_target_withdraws_waiting_pods() {
    let cluster = with_quota(4);
    let fleet = start(&cluster, 100, json!({}));
    wait(60).await;
    fleet.handle.scale("a", 4).expect("running");
    wait(1).await;
    assert_eq!(pods(&cluster, "demo"), (vec![], 4));
}

#[tokio::test(start_paused = true)]
async fn quota_that_trickles_in_does_not_open_the_window() {
    for pause in [1, 4, 10, 60] {
        let cluster = with_quota(0);
        let _fleet = start(&cluster, 1000, json!({}));
        wait(300).await;
        for quota in 1..=40 {
            cluster.world(|world| world.set_queue(Some(quota)));
            wait(pause).await;
        }
        wait(600).await;
        let (gated, admitted) = pods(&cluster, "demo");
        assert!(
            admitted == 40 && gated.len() <= 45,
            "{pause}: {}",
            gated.len()
        );
    }
}

#[tokio::test(start_paused = true)]
async fn pods_that_need_new_nodes_wait_three_times() {
    for spread in [0, 7] {
        let cluster = with_quota(0);
        let _fleet = start(&cluster, 300, json!({}));
        let mut due = BTreeMap::new();
        // Each pod is admitted about 3 minutes after its creation, in the order of the queue.
        // Before the last wait, the group waits for twice the spread of the second admissions.
        for now in 0..3 * (180 + 4 * spread) + 16 * spread + 20 {
            for (index, name) in pods(&cluster, "demo").0.into_iter().enumerate() {
                due.entry(name)
                    .or_insert(now + 180 + index as u64 % 5 * spread);
            }
            let quota = due.values().filter(|at| **at <= now).count() as u64;
            cluster.world(|world| world.set_queue(Some(quota)));
            wait(1).await;
        }
        assert_eq!(pods(&cluster, "demo"), (vec![], 300), "{spread}");
    }
}

#[tokio::test(start_paused = true)]
async fn one_turn_in_a_busy_queue_does_not_open_the_window() {
    for is_provisioned in [false, true] {
        let cluster = with_quota(0);
        let _fleet = start(&cluster, 300, json!({}));
        wait(60).await;
        let waiting = pods(&cluster, "demo").0;
        cluster.world(|world| {
            let mut patch = Patch::default();
            let annotation = "autoscaling.x-k8s.io/consume-provisioning-request".to_owned();
            (patch.annotations).insert(annotation, is_provisioned.then(String::new));
            for name in &waiting {
                world.api("kueue").patch(name, &patch).expect("patched");
            }
            world.set_queue(Some(waiting.len() as u64));
        });
        wait(60).await;
        let expected = match is_provisioned {
            true => 300 - waiting.len(),
            false => 5 + waiting.len(),
        };
        assert_eq!(pods(&cluster, "demo").0.len(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn gates_that_need_many_pods_get_them() {
    let cluster = with_quota(0);
    let _fleet = start(
        &cluster,
        200,
        json!({"kueue.x-k8s.io/pod-group-name": "all"}),
    );
    wait(5).await;
    assert_eq!(pods(&cluster, "demo").0.len(), 200);

    let cluster = healthy_cluster();
    cluster.world(|world| world.set_gating(true));
    let _fleet = start(&cluster, 200, json!({}));
    wait(25).await;
    assert!(pods(&cluster, "demo").0.len() <= 35);
    wait(10).await;
    assert_eq!(pods(&cluster, "demo").0.len(), 200);

    let (cluster, mut group) = (with_quota(0), defaults::group());
    group.minimum = Some(GangSize {
        executors: 60,
        within: Span::seconds(60),
    });
    let builder = Fleet::builder("demo").group("a", 200, template(json!({})));
    let _fleet = builder
        .group_config("a", group)
        .start(Arc::new(cluster.clone()));
    wait(600).await;
    assert_eq!(pods(&cluster, "demo").0.len(), 60);
}

#[tokio::test(start_paused = true)]
async fn a_group_that_its_quota_limits_still_rolls() {
    let cluster = with_quota(3);
    let fleet = start(&cluster, 100, json!({"edition": "1"}));
    wait(60).await;
    let spec = evenkeel::GroupSpec::new(template(json!({"edition": "2"})));
    fleet.handle.set_group("a", spec).expect("running");
    wait(600).await;
    let is_new = |pod: &evenkeel::api::pod::Pod| pod.metadata.labels["edition"] == "2";
    let admitted = cluster.world(|world| {
        world
            .pods()
            .filter(|pod| is_new(pod) && pod.spec.node_name.is_some())
            .count()
    });
    assert!(admitted >= 1);
    assert_eq!(pods(&cluster, "demo").1, 3);
}

#[tokio::test(start_paused = true)]
async fn a_preempted_fleet_continues_on_its_share() {
    let cluster = with_quota(10);
    let shares = BTreeMap::from([("a".into(), 4), ("b".into(), 6)]);
    cluster.world(|world| world.set_queue_shares(shares));
    let borrower = start(&cluster, 100, json!({}));
    wait(60).await;
    assert_eq!(pods(&cluster, "demo").1, 10);

    let builder = Fleet::builder("lender").config(no_engine());
    let builder = builder.group("b", 100, template(json!({})));
    let lender = builder.start(Arc::new(cluster.for_fleet("lender")));
    wait(60).await;
    let admitted = ["demo", "lender"].map(|fleet| pods(&cluster, fleet).1);
    assert_eq!(admitted, [4, 6]);

    let lender = lender.expect("started");
    lender.handle.scale("b", 0).expect("running");
    wait(60).await;
    assert_eq!(pods(&cluster, "demo").1, 10);
    assert_eq!(borrower.handle.status().borrow().groups["a"].failures, 0);
}
