//! Fleets on the fake cluster whose pods are named and labeled by their executors' numbers
//! (GROW-3).

use crate::on_fake::{at_target, healthy_cluster, no_engine, shut_down, template};
use evenkeel::{
    Fleet, PodTemplate, Running,
    core::{ExecutorId, input::Shutdown, plan::Finding},
    fake::{FakeCluster, Fault, Kind, Verb},
    runtime::Identity,
};
use serde_json::json;
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;

const PREFIX: &str = "app-exec-";

/// Starts the `nth` driver of the fleet, which considers the earlier ones dead.
fn start(cluster: &FakeCluster, nth: u32, target: u64) -> Running {
    let template =
        json!({"metadata": {"labels": {"id": "NUMBER"}}, "spec": template().value()["spec"]});
    let template = PodTemplate::from_value(template).expect("a valid template");
    Fleet::builder("demo")
        .config(no_engine())
        .identity(Identity::synthetic("driver", nth))
        .pod_name_prefix(PREFIX)
        .group("a", target, template.with_number_placeholder("NUMBER"))
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts")
}

fn names(cluster: &FakeCluster) -> Vec<String> {
    let mut names: Vec<_> =
        cluster.world(|world| world.pods().map(|pod| pod.metadata.name.clone()).collect());
    names.sort();
    names
}

/// Waits until the fleet has reacted to all changes so far, and returns its findings.
async fn settle(fleet: &Running) -> Vec<Finding> {
    sleep(Duration::from_secs(120)).await;
    at_target(fleet).await.findings.iter().cloned().collect()
}

#[tokio::test(start_paused = true)]
async fn names_and_labels_are_never_reused() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, 1, 2);
    assert_eq!(settle(&fleet).await, []);
    assert_eq!(names(&cluster), ["app-exec-1", "app-exec-2"]);
    let deleted = cluster.world(|world| world.delete_as_other_client("app-exec-1"));
    deleted.expect("the pod exists");
    assert_eq!(settle(&fleet).await, []);
    shut_down(&mut fleet, Shutdown::Leave).await;

    let mut fleet = start(&cluster, 2, 3);
    assert_eq!(settle(&fleet).await, []);
    assert_eq!(names(&cluster), ["app-exec-2", "app-exec-3", "app-exec-4"]);
    cluster.world(|world| {
        for pod in world.pods() {
            let number = &pod.metadata.labels["id"];
            assert_eq!(pod.metadata.name, format!("{PREFIX}{number}"));
        }
    });
    shut_down(&mut fleet, Shutdown::Delete).await;
    assert_eq!(names(&cluster), [""; 0]);

    let fleet = start(&cluster, 3, 1);
    assert_eq!(settle(&fleet).await, []);
    assert_eq!(names(&cluster), ["app-exec-5"]);
}

#[tokio::test(start_paused = true)]
async fn lost_responses_create_no_second_pod() {
    let cluster = healthy_cluster();
    cluster.world(|world| {
        for fault in [Fault::LostReply, Fault::LostRequest] {
            world.fail_next(Kind::Pods, Verb::Create, fault);
        }
        // Without the event, only the retry's conflict reveals the pod.
        world.lose_next_event("app-exec-1");
    });
    let fleet = start(&cluster, 1, 2);
    assert_eq!(settle(&fleet).await, []);
    assert_eq!(names(&cluster), ["app-exec-1", "app-exec-2"]);
}

#[tokio::test(start_paused = true)]
async fn foreign_pods_and_copies_are_left_alone() {
    let cluster = healthy_cluster();
    let created = cluster.world(|world| world.create_labelled("app-exec-1", &[]));
    created.expect("a foreign pod");
    let mut fleet = start(&cluster, 1, 1);
    settle(&fleet).await;
    assert_eq!(names(&cluster), ["app-exec-1", "app-exec-2"]);
    let labels = [
        ("evenkeel.dev/fleet", "demo"),
        ("evenkeel.dev/group", "a"),
        ("evenkeel.dev/executor", "1-2"),
    ];
    let created = cluster.world(|world| world.create_labelled("app-exec-99", &labels));
    created.expect("a copy");
    let findings = settle(&fleet).await;
    let malformed = Finding::MalformedPod("app-exec-99".into());
    assert!(findings.contains(&malformed), "{findings:?}");
    shut_down(&mut fleet, Shutdown::Delete).await;
    assert_eq!(names(&cluster), ["app-exec-1", "app-exec-99"]);
}

#[tokio::test(start_paused = true)]
async fn pods_with_default_names_are_adopted() {
    let cluster = healthy_cluster();
    let mut fleet = crate::on_fake::start(&cluster, no_engine(), &[("a", 1)]);
    at_target(&fleet).await;
    shut_down(&mut fleet, Shutdown::Leave).await;
    assert_eq!(names(&cluster), ["demo-exec-1-1"]);
    // The template differs, so a rollout replaces the pod.
    let fleet = start(&cluster, 2, 1);
    assert_eq!(settle(&fleet).await, []);
    assert_eq!(names(&cluster), ["app-exec-2"]);
    assert_eq!(fleet.handle.number_of(ExecutorId::new(2, 1)), Some(2));
}

#[tokio::test(start_paused = true)]
async fn pods_with_replaced_labels_do_not_accumulate() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_replacing_labels(true));
    let fleet = start(&cluster, 1, 2);
    for _ in 0..600 {
        sleep(Duration::from_secs(1)).await;
        assert!(names(&cluster).len() <= 2, "{:?}", names(&cluster));
    }
    cluster.world(|world| world.set_replacing_labels(false));
    settle(&fleet).await;
    assert_eq!(names(&cluster).len(), 2);
}
