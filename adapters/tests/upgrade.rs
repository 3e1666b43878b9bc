//! Each version must take over what the previous one left in the cluster. These tests pin the
//! labels, names and lease annotations as version 0.1 writes them. If the format changes, add code
//! that reads the old one; do not replace the fixture.

use crate::on_fake;
use evenkeel::{
    Config, Event, Running,
    core::{input::Shutdown, output::Notice},
    fake::FakeCluster,
    port::LeaseSpec,
    runtime,
};
use flate2::read::GzDecoder;
use jiff::Timestamp;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    io::{self, BufReader},
    time::Duration,
};

const STATE_0_1: &str = include_str!("left-by/0.1.json");
const LEASE: &str = "evenkeel-demo";
/// When the fixture's lease was written. The recorded failure happened one second earlier.
const WRITTEN: &str = "2026-12-17T12:00:00Z";

fn start(cluster: &FakeCluster, target: u64) -> Running {
    on_fake::start(cluster, evenkeel::defaults::config(), &[("a", target)])
}

/// Registers executors as they start, until the fleet is at its target. Returns how many were
/// adopted.
async fn at_target(fleet: &mut Running) -> usize {
    let mut adopted = 0;
    let handle = fleet.handle.clone();
    let mut reached = std::pin::pin!(handle.wait_until_at_target());
    loop {
        tokio::select! {
            status = &mut reached => {
                status.expect("the fleet reaches its target");
                return adopted;
            }
            event = fleet.events.recv() => {
                if let Some(Event::Notice(Notice::Started { executor, adopted: is_adopted, .. })) = event {
                    adopted += usize::from(is_adopted);
                    handle.registered(executor).expect("the fleet is running");
                }
            }
        }
    }
}

/// Returns a fleet's state in the cluster: its pods' labels and its lease's annotations.
fn stored_state(cluster: &FakeCluster) -> Value {
    cluster.world(|world| {
        let pods: BTreeMap<String, Value> = world
            .pods()
            .map(|pod| (pod.metadata.name.clone(), json!(pod.metadata.labels)))
            .collect();
        let lease = world
            .api("test")
            .get_lease(LEASE)
            .expect("the lease exists");
        let mut annotations = lease.spec.annotations;
        // Version 0.1 ignores annotations that it does not know.
        let numbers = annotations.remove("evenkeel.dev/numbers");
        assert_eq!(
            numbers.as_deref(),
            Some(r#"{"lives":{"1":0},"up_to":32768}"#)
        );
        for text in annotations.values_mut() {
            let mut memory: Value = serde_json::from_str(text).expect("JSON");
            // It ignores unknown fields, too.
            let fields = memory.as_object_mut().expect("an object");
            assert!(fields.remove("worked").is_some());
            memory["at"] = WRITTEN.into();
            memory["failures"][0][1] = 1000.into();
            *text = memory.to_string();
        }
        json!({"transitions": lease.spec.transitions, "annotations": annotations, "pods": pods})
    })
}

#[tokio::test(start_paused = true)]
async fn stored_state_matches_version_0_1() {
    let cluster = on_fake::healthy_cluster();
    let mut fleet = start(&cluster, 2);
    at_target(&mut fleet).await;
    let first = fleet.handle.status().borrow().clone();
    assert_eq!(first.groups["a"].failures, 0);
    let failed = "1-1".parse().expect("an id");
    fleet
        .handle
        .failed(failed, "lost heartbeats")
        .expect("the fleet is running");
    tokio::time::sleep(Duration::from_secs(10)).await;
    at_target(&mut fleet).await;
    // The lease is written every five seconds.
    tokio::time::sleep(Duration::from_secs(10)).await;
    let expected: Value = serde_json::from_str(STATE_0_1).expect("JSON");
    let actual = stored_state(&cluster);
    assert_eq!(actual, expected, "\n{actual:#}");
}

#[tokio::test(start_paused = true)]
async fn state_of_version_0_1_is_adopted() {
    let cluster = on_fake::healthy_cluster();
    let expected: Value = serde_json::from_str(STATE_0_1).expect("JSON");
    cluster.world(|world| {
        let mut api = world.api("version 0.1");
        for (name, labels) in expected["pods"].as_object().expect("pods") {
            let pod = json!({"metadata": {"name": name, "labels": labels},
                "spec": {"restartPolicy": "Never", "containers": [{"name": "main", "image": "worker:1"}]}});
            api.create(&pod.to_string()).expect("created");
        }
        let annotations = expected["annotations"].to_string();
        let just_now = annotations.replace(WRITTEN, &Timestamp::now().to_string());
        let annotations = serde_json::from_str(&just_now);
        let spec = LeaseSpec {
            holder: None,
            transitions: 1,
            duration_s: 15,
            acquired: None,
            renewed: None,
            annotations: annotations.expect("a map of strings"),
        };
        api.create_lease(LEASE, &spec).expect("created");
    });
    let mut fleet = start(&cluster, 3);
    assert_eq!(at_target(&mut fleet).await, 2, "adopted");
    let status = fleet.handle.status().borrow().clone();
    assert_eq!(
        status.groups["a"].failures, 1,
        "the failure count is restored"
    );
    assert_eq!(status.groups["a"].outdated, 0, "the template is the same");
    let names: Vec<_> =
        cluster.world(|world| world.pods().map(|pod| pod.metadata.name.clone()).collect());
    assert_eq!(names, ["demo-exec-1-2", "demo-exec-1-3", "demo-exec-2-1"]);
    on_fake::shut_down(&mut fleet, Shutdown::Delete).await;
}

/// A record that does not start at the beginning of a run contains the whole controller, so this
/// pins the serialized names of the core's private state.
#[test]
fn flight_record_that_starts_with_a_controller_of_0_1_replays() {
    let compressed = include_bytes!("left-by/0.1-flight.jsonl.gz");
    let record = || BufReader::new(GzDecoder::new(&compressed[..]));
    let (head, _) = evenkeel_runtime::open_record(record()).expect("a flight record");
    assert!(head.start.is_some());
    let replayed = runtime::replay(record()).expect("the replay matches");
    assert_eq!(replayed.steps, 59);
}

/// This record has rejected creates, taken names, and a pod that frees quota during a hold. The
/// current rules decide differently in each case.
#[test]
fn flight_record_replays_under_its_own_rules() {
    let compressed = include_bytes!("left-by/0.1-refusals.jsonl.gz");
    let record = || BufReader::new(GzDecoder::new(&compressed[..]));
    let (head, _) = evenkeel_runtime::open_record(record()).expect("a flight record");
    assert_eq!(head.config.rules_version, 0);
    let replayed = runtime::replay(record()).expect("the replay matches");
    assert_eq!(replayed.steps, 30);
}

/// Version 0.2.1 (e61517d2) wrote this record. Its target goes 3, 6, 3 on a full cluster, and it
/// drains the idle executors, where the current rules delete the pending pods.
#[test]
fn flight_record_of_0_2_1_replays_only_under_its_own_rules() {
    let compressed = include_bytes!("left-by/0.2.1-scale-in.jsonl.gz");
    let record = io::read_to_string(GzDecoder::new(&compressed[..])).expect("a gzip file");
    let replayed = runtime::replay(record.as_bytes()).expect("the replay matches");
    assert_eq!(replayed.steps, 84);

    let current = format!(r#""rules_version":{}"#, Config::RULES_VERSION);
    let record = record.replacen(r#""rules_version":2"#, &current, 1);
    let error = runtime::replay(record.as_bytes()).expect_err("the current rules differ");
    assert!(error.to_string().contains("step 37"), "{error}");
}
