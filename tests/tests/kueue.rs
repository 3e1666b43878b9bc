//! Runs a fleet through a queue of a real Kueue, which must be built explicitly:
//! `tests/control-plane/build.sh DIR kueue`.

use evenkeel::{
    Config, Fleet, PodTemplate,
    api::owner::Owner,
    core::{ends, input::Shutdown, output::Cause, output::Notice, plan::Unmet},
    kube::KubeCluster,
};
use evenkeel_tests::{control_plane::ControlPlane, engine::Engine, needs_control_plane};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

const TIMEOUT: Duration = Duration::from_secs(60);
const PODS: &str = "/api/v1/namespaces/default/pods";

fn worker() -> Value {
    let resources = json!({"requests": {"cpu": "1"}});
    json!({"metadata": {"labels": {"kueue.x-k8s.io/queue-name": "team"}}, "spec": {"containers": [{
        "name": "main", "image": "registry.example/worker:1", "resources": resources,
    }]}})
}

/// Waits until exactly `ready` executors are ready and `queued` are queued.
async fn wait_for_counts(engine: &Engine, ready: u64, queued: u64) {
    let what = format!("{ready} are ready and {queued} queued");
    let check = |engine: &Engine| {
        let status = engine.status();
        let serving = status.groups.get("a").map(|group| group.serving);
        let now = engine.handle.queued().get("a").copied();
        serving == Some(ready) && now.unwrap_or(0) == queued
    };
    engine.wait_until(&what, TIMEOUT, check).await;
    assert_eq!(engine.status().groups["a"].failures, 0);
}

/// Returns the cause and the termination kind of every lost executor.
fn losses(engine: &Engine) -> Vec<(Cause, Option<&'static str>)> {
    let lost = engine
        .notices()
        .into_iter()
        .filter_map(|notice| match notice {
            Notice::Lost {
                cause, evidence, ..
            } => {
                let end = ends::of(&cause, &evidence).map(|end| end.name);
                Some((cause, end))
            }
            _ => None,
        });
    lost.collect()
}

/// Waits until `more` further executors are lost, and asserts their cause and termination kind.
async fn assert_lost(
    engine: &Engine,
    known: &mut usize,
    more: usize,
    cause: Cause,
    end: Option<&str>,
) {
    *known += more;
    let all = |engine: &Engine| losses(engine).len() >= *known;
    engine
        .wait_until("the executors are lost", TIMEOUT, all)
        .await;
    let all = losses(engine);
    assert_eq!(all.len(), *known, "{all:?}");
    let mut newest = all[*known - more..].iter();
    assert!(newest.all(|item| *item == (cause.clone(), end)), "{all:?}");
}

/// Starts a cluster with Kueue, or returns `None` if Kueue has not been built.
async fn with_kueue() -> Option<ControlPlane> {
    if !ControlPlane::has_kueue() {
        evenkeel_tests::skip(
            "Kueue is missing: run tests/control-plane/build.sh target/control-plane kueue",
        );
        return None;
    }
    let builder = ControlPlane::builder().scheduler(true).kwok_nodes(1);
    let mut plane = builder.controller_manager(true).start().await;
    plane.start_kueue().await;
    Some(plane)
}

async fn wait_until(what: &str, mut check: impl AsyncFnMut() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !check().await {
        assert!(
            Instant::now() < deadline,
            "timed out after a minute waiting until {what}"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fleet_larger_than_its_quota() {
    needs_control_plane!("a_fleet_larger_than_its_quota");
    let Some(plane) = with_kueue().await else {
        return;
    };
    let queue = plane.add_queue("default", "team", 3).await;
    let admin = plane.admin();
    let template = PodTemplate::from_value(worker()).expect("a valid template");
    let fleet = Fleet::builder("demo").group("a", 5, template);
    let cluster = KubeCluster::from_client(plane.client(), "default", "demo");
    let engine = Engine::start(fleet, cluster);
    let mut lost = 0;
    wait_for_counts(&engine, 3, 2).await;
    let status = engine.handle.fleet_status().await;
    let reasons_text = format!("{:?}", status.groups["a"].unmet);
    assert!(
        reasons_text.contains("queued in `team` (Kueue)"),
        "{reasons_text}"
    );

    // Queued executors are removed first, and immediately.
    engine.handle.scale("a", 3).expect("the fleet is running");
    let start = Instant::now();
    engine.wait_for_target(TIMEOUT).await;
    assert!(start.elapsed() < Duration::from_secs(10));
    assert_lost(&engine, &mut lost, 2, Cause::Shrunk, None).await;

    // With a lower quota, no further pod is admitted.
    let path = "/spec/resourceGroups/0/flavors/0/resources/0/nominalQuota";
    let patch =
        |changes: &str| format!("kubectl patch clusterqueue team --type json -p '{changes}'");
    let _ = plane.shell(&patch(&format!(
        r#"[{{"op": "replace", "path": "{path}", "value": 2}}]"#
    )));
    engine.handle.scale("a", 4).expect("the fleet is running");
    wait_for_counts(&engine, 3, 1).await;

    // A stopped queue evicts all admitted pods.
    let stop = |policy: &str| json!({"spec": {"stopPolicy": policy}});
    admin
        .merge(&queue, &stop("HoldAndDrain"))
        .await
        .expect("stopped");
    wait_for_counts(&engine, 0, 4).await;
    let end = Some("evicted_by_queue");
    assert_lost(&engine, &mut lost, 3, Cause::Evicted, end).await;
    admin.merge(&queue, &stop("None")).await.expect("resumed");
    wait_for_counts(&engine, 2, 2).await;

    // A pod with a higher priority preempts an executor.
    let class = json!({"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "WorkloadPriorityClass",
        "metadata": {"name": "high"}, "value": 1000, "description": ""});
    let classes = "/apis/kueue.x-k8s.io/v1beta2/workloadpriorityclasses";
    admin.post(classes, &class).await.expect("created");
    let mut other = worker();
    (other["apiVersion"], other["kind"]) = (json!("v1"), json!("Pod"));
    other["metadata"]["name"] = json!("other");
    other["metadata"]["labels"]["kueue.x-k8s.io/priority-class"] = json!("high");
    admin.post(PODS, &other).await.expect("created");
    wait_for_counts(&engine, 1, 3).await;
    let end = Some("preempted_by_queue");
    assert_lost(&engine, &mut lost, 1, Cause::Preempted, end).await;

    engine
        .shutdown(Shutdown::Delete, Duration::from_secs(10))
        .await;
    let fleet_pods = format!("{PODS}?labelSelector=evenkeel.dev/fleet");
    wait_until("no pods are left", async || {
        admin.get(&fleet_pods).await.expect("a list")["items"] == json!([])
    })
    .await;
}

/// The driver's pod is queued too. Once it is admitted, its executors queue for the remaining
/// quota, even though the driver's pod owns them and they are garbage collected with it (LIVE-3).
#[tokio::test(flavor = "multi_thread")]
async fn executors_of_a_queued_driver() {
    needs_control_plane!("executors_of_a_queued_driver");
    let Some(plane) = with_kueue().await else {
        return;
    };
    let queue = plane.add_queue("default", "team", 3).await;
    let admin = plane.admin();
    let stop = |policy: &str| json!({"spec": {"stopPolicy": policy}});
    admin.merge(&queue, &stop("Hold")).await.expect("stopped");
    let mut driver = worker();
    (driver["apiVersion"], driver["kind"]) = (json!("v1"), json!("Pod"));
    driver["metadata"]["name"] = json!("driver");
    let created = admin.post(PODS, &driver).await.expect("created");
    let gates = &created["spec"]["schedulingGates"];
    assert_eq!(gates[0]["name"], "kueue.x-k8s.io/admission", "{created}");
    let path = format!("{PODS}/driver");
    let phase = async || admin.get(&path).await.expect("the pod exists")["status"]["phase"].clone();
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(phase().await, "Pending");
    let resumed = admin.merge(&queue, &stop("None")).await;
    resumed.expect("resumed");
    wait_until("the driver runs", async || phase().await == "Running").await;

    // From here on, the test acts as the driver in that pod.
    let cluster = KubeCluster::from_client(plane.client(), "default", "demo");
    let owner = Owner::Object {
        api_version: None,
        kind: "Pod".into(),
        name: "driver".into(),
    };
    let owner = cluster
        .resolve_owner(&owner)
        .await
        .expect("the owner exists");
    let template = PodTemplate::from_value(worker()).expect("a valid template");
    let fleet = Fleet::builder("demo").group("a", 4, template).owner(owner);
    let engine = Engine::start(fleet, cluster);
    wait_for_counts(&engine, 2, 2).await;
    tokio::time::sleep(Duration::from_secs(2)).await;
    wait_for_counts(&engine, 2, 2).await;
    assert_eq!(losses(&engine), []);

    // A higher quota admits the waiting pods.
    let more = r#"[{"op": "replace", "path": "/spec/resourceGroups/0/flavors/0/resources/0/nominalQuota", "value": 5}]"#;
    let _ = plane.shell(&format!(
        "kubectl patch clusterqueue team --type json -p '{more}'"
    ));
    wait_for_counts(&engine, 4, 0).await;
    engine.shutdown(Shutdown::Leave, TIMEOUT).await;
    let deleted = admin.delete(&path, &json!({})).await;
    deleted.expect("deleted");
    wait_until(
        "the executors are garbage collected with the driver",
        async || admin.get(PODS).await.expect("a list")["items"] == json!([]),
    )
    .await;
}

/// Returns the largest number of pods that had a gate at the same time, since the revision `since`.
fn most_gated_pods(plane: &ControlPlane, since: &str) -> usize {
    let watch = format!("{PODS}?watch=1&resourceVersion={since}&timeoutSeconds=5");
    let events = plane.shell(&format!("kubectl get --raw '{watch}'"));
    let mut gated = BTreeSet::new();
    let counts = events.lines().map(|line| {
        let event: Value = serde_json::from_str(line).expect("an event");
        assert_ne!(event["type"], "ERROR", "{event}");
        let name = event["object"]["metadata"]["name"].to_string();
        match event["type"] != "DELETED" && event["object"]["spec"]["schedulingGates"].is_array() {
            true => gated.insert(name),
            false => gated.remove(&name),
        };
        gated.len()
    });
    counts.max().expect("some events")
}

fn start_large_fleet(plane: &ControlPlane, config: Config) -> Engine {
    let template = PodTemplate::from_value(worker()).expect("a valid template");
    let fleet = Fleet::builder("demo").config(config);
    let cluster = KubeCluster::from_client(plane.client(), "default", "demo");
    Engine::start(fleet.group("a", 1000, template), cluster)
}

#[tokio::test(flavor = "multi_thread")]
async fn few_pods_wait_for_a_full_quota() {
    needs_control_plane!("few_pods_wait_for_a_full_quota");
    let Some(plane) = with_kueue().await else {
        return;
    };
    plane.add_queue("default", "team", 30).await;
    let before = plane.admin().get(PODS).await.expect("a list");
    let engine = start_large_fleet(&plane, Config::default());
    let is_full = |engine: &Engine| {
        let status = engine.status();
        status.groups.get("a").is_some_and(|it| it.serving == 30)
    };
    engine.wait_until("30 are ready", TIMEOUT, is_full).await;
    // Longer than the group waits for a gate that it does not know.
    tokio::time::sleep(Duration::from_secs(35)).await;
    assert!(is_full(&engine));

    engine.handle.scale("a", 30).expect("the fleet is running");
    wait_for_counts(&engine, 30, 0).await;
    let since = before["metadata"]["resourceVersion"].as_str();
    let most = most_gated_pods(&plane, since.expect("a revision"));
    println!("at most {most} pods were gated");
    assert!((5..=35).contains(&most), "{most} pods were gated");
}

/// Compares the time in which a free quota admits 1,000 pods, with and without the window of GROW-8.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark"]
async fn time_to_fill_a_free_quota() {
    // The rules of version 4 have no window.
    for rules_version in [4, Config::RULES_VERSION].repeat(2) {
        let mut plane = ControlPlane::builder().scheduler(true).start().await;
        plane.start_kueue().await;
        plane.add_queue("default", "team", 1000).await;
        let config = Config {
            rules_version,
            ..Config::default()
        };
        let (start, mut most) = (Instant::now(), 0);
        let engine = start_large_fleet(&plane, config);
        loop {
            tokio::time::sleep(Duration::from_millis(50)).await;
            let queued = engine.handle.queued().get("a").copied().unwrap_or(0);
            most = most.max(queued);
            let is_complete = engine.status().groups.get("a").is_some_and(|group| {
                group.counting == 1000 && group.short_for(Unmet::WaitingForAnswer) == 0
            });
            if is_complete && queued == 0 {
                break;
            }
        }
        let (time, has_window) = (start.elapsed(), rules_version != 4);
        println!("window: {has_window}, admitted in {time:.1?}, at most {most} pods were gated");
    }
}
