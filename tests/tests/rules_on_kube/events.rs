//! Kubernetes Events say why a fleet is not well; one that is well has none.

use crate::{TIMEOUT, config, fleet_builder, pod, template};
use evenkeel::{core::input::Shutdown, kube::Pace};
use evenkeel_tests::{
    end_to_end::{Fleet, TestEnv, permissions, wait_until},
    engine::Engine,
};
use serde_json::{Value, json};
use std::{path::Path, time::Duration};

const USER: &str = "nobody-much";

/// So that a test sees what takes minutes.
const FAST_PACE: Pace = Pace {
    lasts: Duration::from_millis(500),
    again: Duration::from_secs(2),
};

/// The fleet's Events, without those of its pods.
async fn fleet_events(env: &TestEnv, fleet: &Fleet) -> Vec<Value> {
    let path = format!("/apis/events.k8s.io/v1/namespaces/{}/events", fleet.name);
    let all = env.admin.get(&path).await.expect("a list");
    let all = all["items"].as_array().expect("items").clone();
    let is_fleet_event = |event: &Value| event["reportingController"] == "evenkeel";
    all.into_iter().filter(is_fleet_event).collect()
}

/// Lets no pod in, or as many as there may be.
async fn set_quota(env: &TestEnv, fleet: &Fleet, pods: &str) {
    let path = format!("/api/v1/namespaces/{}/resourcequotas", fleet.name);
    let quota = json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "few"},
        "spec": {"hard": {"pods": pods}}});
    if env.admin.post(&path, &quota).await.is_err() {
        let changed = env.admin.merge(&format!("{path}/few"), &quota).await;
        changed.expect("changed");
    }
    wait_until("the quota is counted", TIMEOUT, async || {
        let quota = env.admin.get(&format!("{path}/few")).await;
        quota.is_ok_and(|quota| quota["status"]["hard"]["pods"] == pods)
    })
    .await;
}

async fn start(fleet: &Fleet, kubeconfig: &Path) -> Engine {
    let builder = fleet_builder(fleet, config()).group("workers", 2, template(pod()));
    Engine::start_with_events(builder, fleet.cluster(kubeconfig).await, FAST_PACE)
}

/// A full quota is one Event about the fleet's Lease, which counts on while it is full; then it is said that it is over.
pub async fn events_of_a_full_quota(env: &mut TestEnv) {
    let fleet = env.fleet("events").await;
    set_quota(env, &fleet, "0").await;
    let engine = start(&fleet, env.kubeconfig()).await;
    let mut reported = Vec::new();
    wait_until("it is told again", TIMEOUT, async || {
        reported = fleet_events(env, &fleet).await;
        reported
            .iter()
            .any(|event| event["series"]["count"].as_u64() >= Some(2))
    })
    .await;
    assert_eq!(reported.len(), 1, "{reported:#?}");
    let (event, lease) = (&reported[0], fleet.lease().await.expect("a lease"));
    assert_eq!(event["type"], "Warning");
    assert_eq!(event["reason"], "Quota");
    let note = event["note"].as_str().unwrap_or_default();
    assert!(
        note.starts_with("group workers: a resource quota is full."),
        "{note}"
    );
    // By its UID `kubectl describe` finds it.
    assert_eq!(event["regarding"]["kind"], "Lease");
    assert_eq!(event["regarding"]["uid"], lease["metadata"]["uid"]);

    set_quota(env, &fleet, "10").await;
    engine.wait_for_target(TIMEOUT).await;
    wait_until("it is told that it is over", TIMEOUT, async || {
        reported = fleet_events(env, &fleet).await;
        reported.iter().any(|event| event["reason"] == "Recovered")
    })
    .await;
    tokio::time::sleep(FAST_PACE.again * 2).await;
    let after = fleet_events(env, &fleet).await;
    assert_eq!(after, reported, "nothing is told of a fleet that is well");
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// Without the right to write them, to count on, or to read those of pods that hang, that is said once, and the fleet is kept as
/// ever.
pub async fn events_forbidden(env: &mut TestEnv) {
    check_list_forbidden(env).await;
    check_write_forbidden(env, "create").await;
    check_write_forbidden(env, "patch").await;
}

/// That the pods can't be watched is no finding, and the fleet goes on by listings: it is told all the same.
pub async fn events_of_a_lost_watch(env: &mut TestEnv) {
    let fleet = env.fleet("no-watch").await;
    let kubeconfig = env.user(USER, permissions_without("pods", "watch")).await;
    let engine = start(&fleet, &kubeconfig).await;
    let mut reported = Vec::new();
    wait_until("it is told", TIMEOUT, async || {
        reported = fleet_events(env, &fleet).await;
        !reported.is_empty()
    })
    .await;
    assert_eq!(reported[0]["reason"], "ClusterTrouble");
    let note = reported[0]["note"].as_str().unwrap_or_default();
    assert!(note.starts_with("watching the pods failed"), "{note}");
    env.user(USER, permissions()).await;
    wait_until("it is told that it is over", TIMEOUT, async || {
        reported = fleet_events(env, &fleet).await;
        reported.iter().any(|event| event["reason"] == "Recovered")
    })
    .await;
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// All rights but that one.
fn permissions_without(resource: &str, verb: &str) -> Value {
    let mut reduced = permissions();
    let rules = reduced.as_array_mut().expect("rules").iter_mut();
    for rule in rules.filter(|rule| rule["resources"][0] == resource) {
        let verbs = rule["verbs"].as_array_mut().expect("verbs");
        verbs.retain(|item| item != verb);
    }
    reduced
}

/// Nothing says anything of these pods: there is no such scheduler.
async fn check_list_forbidden(env: &TestEnv) {
    let fleet = env.fleet("events-unread").await;
    let kubeconfig = env.user(USER, permissions_without("events", "list")).await;
    let mut pod = pod();
    pod["spec"]["schedulerName"] = "nobody".into();
    let builder = fleet_builder(&fleet, config()).group("workers", 2, template(pod));
    let engine = Engine::start_with_events(builder, fleet.cluster(&kubeconfig).await, FAST_PACE);
    engine
        .wait_until("it is said", TIMEOUT, |engine| {
            let warnings = engine.warnings();
            let reported = warnings
                .iter()
                .filter(|warning| warning.contains("list on events"));
            reported.count() == 1
        })
        .await;
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

async fn check_write_forbidden(env: &TestEnv, verb: &str) {
    let fleet = env.fleet(&format!("events-without-{verb}")).await;
    set_quota(env, &fleet, "0").await;
    let kubeconfig = env.user(USER, permissions_without("events", verb)).await;
    let engine = start(&fleet, &kubeconfig).await;
    let warning_count = |engine: &Engine| {
        let warnings = engine.warnings();
        let events = warnings
            .iter()
            .filter(|warning| warning.contains("events.k8s.io"));
        events.count()
    };
    engine
        .wait_until("it is said", TIMEOUT, |engine| warning_count(engine) == 1)
        .await;
    tokio::time::sleep(FAST_PACE.again * 2).await;
    assert_eq!(warning_count(&engine), 1);
    set_quota(env, &fleet, "10").await;
    engine.wait_for_target(TIMEOUT).await;
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}
