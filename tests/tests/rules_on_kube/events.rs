//! Kubernetes Events explain why a fleet is unhealthy. A healthy fleet emits none.

use crate::{TIMEOUT, config, fleet_builder, pod, template};
use evenkeel::{core::input::Shutdown, kube::EventIntervals};
use evenkeel_tests::{
    end_to_end::{Fleet, TestEnv, permissions, wait_until},
    engine::Engine,
};
use serde_json::{Value, json};
use std::{path::Path, time::Duration};

const USER: &str = "nobody-much";

/// Short Event delays, so that a test sees in seconds what normally takes minutes.
const FAST_PACE: EventIntervals = EventIntervals {
    lasts: Duration::from_millis(500),
    again: Duration::from_secs(2),
};

/// Returns the fleet's Events, excluding those of its pods.
async fn fleet_events(env: &TestEnv, fleet: &Fleet) -> Vec<Value> {
    let path = format!("/apis/events.k8s.io/v1/namespaces/{}/events", fleet.name);
    let all = env.admin.get(&path).await.expect("a list");
    let all = all["items"].as_array().expect("items").clone();
    let is_fleet_event = |event: &Value| event["reportingController"] == "evenkeel";
    all.into_iter().filter(is_fleet_event).collect()
}

/// Creates or updates the namespace's pod quota, and waits until it takes effect.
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

/// A full quota produces one Event on the fleet's Lease, whose count grows while the quota is full,
/// followed by a recovery Event.
pub async fn events_of_a_full_quota(env: &mut TestEnv) {
    let fleet = env.fleet("events").await;
    set_quota(env, &fleet, "0").await;
    let engine = start(&fleet, env.kubeconfig()).await;
    let mut reported = Vec::new();
    wait_until("the Event is repeated", TIMEOUT, async || {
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
    // `kubectl describe` finds the Event by the Lease's UID.
    assert_eq!(event["regarding"]["kind"], "Lease");
    assert_eq!(event["regarding"]["uid"], lease["metadata"]["uid"]);

    set_quota(env, &fleet, "10").await;
    engine.wait_for_target(TIMEOUT).await;
    wait_until("the recovery is reported", TIMEOUT, async || {
        reported = fleet_events(env, &fleet).await;
        reported.iter().any(|event| event["reason"] == "Recovered")
    })
    .await;
    tokio::time::sleep(FAST_PACE.again * 2).await;
    let after = fleet_events(env, &fleet).await;
    assert_eq!(after, reported, "a healthy fleet emits no Events");
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// Without permission to create Events, update them, or list those of stuck pods, the fleet warns
/// once and keeps working.
pub async fn events_forbidden(env: &mut TestEnv) {
    check_list_forbidden(env).await;
    check_write_forbidden(env, "create").await;
    check_write_forbidden(env, "patch").await;
}

/// A failing pod watch is not a finding, and the fleet continues by relisting, but an Event still
/// reports it.
pub async fn events_of_a_lost_watch(env: &mut TestEnv) {
    let fleet = env.fleet("no-watch").await;
    let kubeconfig = env.user(USER, permissions_without("pods", "watch")).await;
    let engine = start(&fleet, &kubeconfig).await;
    let mut reported = Vec::new();
    wait_until("the failure is reported", TIMEOUT, async || {
        reported = fleet_events(env, &fleet).await;
        !reported.is_empty()
    })
    .await;
    assert_eq!(reported[0]["reason"], "ClusterTrouble");
    let note = reported[0]["note"].as_str().unwrap_or_default();
    assert!(note.starts_with("watching the pods failed"), "{note}");
    env.user(USER, permissions()).await;
    wait_until("the recovery is reported", TIMEOUT, async || {
        reported = fleet_events(env, &fleet).await;
        reported.iter().any(|event| event["reason"] == "Recovered")
    })
    .await;
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// Returns all permissions except `verb` on `resource`.
fn permissions_without(resource: &str, verb: &str) -> Value {
    let mut reduced = permissions();
    let rules = reduced.as_array_mut().expect("rules").iter_mut();
    for rule in rules.filter(|rule| rule["resources"][0] == resource) {
        let verbs = rule["verbs"].as_array_mut().expect("verbs");
        verbs.retain(|item| item != verb);
    }
    reduced
}

/// These pods name a scheduler that does not exist, so their status explains nothing and the fleet
/// tries to read their Events.
async fn check_list_forbidden(env: &TestEnv) {
    let fleet = env.fleet("events-unread").await;
    let kubeconfig = env.user(USER, permissions_without("events", "list")).await;
    let mut pod = pod();
    pod["spec"]["schedulerName"] = "nobody".into();
    let builder = fleet_builder(&fleet, config()).group("workers", 2, template(pod));
    let engine = Engine::start_with_events(builder, fleet.cluster(&kubeconfig).await, FAST_PACE);
    engine
        .wait_until("the warning is reported", TIMEOUT, |engine| {
            let warnings = engine.warnings();
            let reported = warnings
                .iter()
                .filter(|warning| warning.contains("permission to list events"));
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
            .filter(|warning| warning.starts_with("cannot write Events"));
        events.count()
    };
    engine
        .wait_until("the warning is reported", TIMEOUT, |engine| {
            warning_count(engine) == 1
        })
        .await;
    tokio::time::sleep(FAST_PACE.again * 2).await;
    assert_eq!(warning_count(&engine), 1);
    set_quota(env, &fleet, "10").await;
    engine.wait_for_target(TIMEOUT).await;
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}
