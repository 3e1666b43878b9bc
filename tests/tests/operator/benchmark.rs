//! Measures one operator with many Fleets of 10 workers, each of which reports every 5 seconds: its
//! memory, the latency of reports, its request rate while no state changes, and how long one Fleet
//! takes to scale up while another's pods are rejected and a third's worker floods the operator with
//! reports. No scheduler or controller runs, because each template names its node.
//!
//! The benchmark starts the pods itself. KWOK cannot keep up with 10,000 pods on a small machine, and
//! then reads all of them again and again, which takes the CPU time that the operator needs.

use crate::kit::{Cluster, OPERATOR_USER, Worker, condition, fleet, fleets, items, text};
use evenkeel_tests::{control_plane::ControlPlane, usage::Usage};
use futures::{StreamExt, future::join_all, stream};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    env, fs,
    time::{Duration, Instant},
};
use tokio::time::{sleep, sleep_until};

const PODS_PER_FLEET: usize = 10;
const FLOOD_CONNECTIONS: usize = 32;
const REPORT_INTERVAL: Duration = Duration::from_secs(5);
const MAX_LATENCY: Duration = Duration::from_millis(100);
const ROUNDS: usize = 7;

pub fn setting(name: &str, default: u32) -> u32 {
    env::var(name).map_or(default, |value| value.parse().expect("a number"))
}

pub fn on_node(name: &str, replicas: usize) -> Value {
    let mut fleet = fleet(name, replicas as u64);
    fleet["spec"]["template"]["spec"]["nodeName"] = "node".into();
    fleet
}

pub async fn create(cluster: &Cluster, namespace: &str, fleet: &Value) {
    let created = cluster.admin.post(&fleets(namespace), fleet).await;
    created.expect("a Fleet");
}

async fn with_kubelet<T>(cluster: &Cluster, namespace: &str, work: impl Future<Output = T>) -> T {
    with_kubelet_at(cluster, namespace, || "10.1.0.7".to_owned(), work).await
}

/// Starts the pending pods of a namespace while `work` runs, each at the `next_address`.
pub async fn with_kubelet_at<T>(
    cluster: &Cluster,
    namespace: &str,
    next_address: impl Fn() -> String,
    work: impl Future<Output = T>,
) -> T {
    let start = async |pod: &Value| {
        let gates = items(&pod["spec"]["readinessGates"]).iter();
        let kinds = gates.map(|gate| text(&gate["conditionType"]));
        let conditions: Vec<_> = (kinds.chain(["Ready".to_owned()]))
            .map(|kind| json!({"type": kind, "status": "True"}))
            .collect();
        let container = json!({"name": "worker", "image": "worker:1", "imageID": "", "ready": true,
            "restartCount": 0, "state": {"running": {}}});
        let status = json!({"phase": "Running", "podIP": next_address(), "conditions": conditions,
            "containerStatuses": [container]});
        let name = text(&pod["metadata"]["name"]);
        let started = cluster.admin.patch_status(namespace, &name, status).await;
        started.expect("the pod starts");
    };
    let path = format!(
        "/api/v1/namespaces/{namespace}/pods?fieldSelector=status.phase%3DPending&limit=500"
    );
    let kubelet = async {
        loop {
            let list = cluster.admin.get(&path).await.expect("a list");
            let pending = stream::iter(items(&list["items"]));
            pending.for_each_concurrent(32, &start).await;
            sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::select! {
        result = work => result,
        () = kubelet => unreachable!("the kubelet keeps running"),
    }
}

pub fn usage(cluster: &Cluster) -> Usage {
    Usage::of(cluster.operator().pid()).expect("the operator runs")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark"]
async fn many_fleets() {
    // Each Fleet relists every 5 to 10 minutes, so a shorter window understates the request rate.
    let (count, window) = (setting("FLEETS", 1000), setting("REST_SECONDS", 600));
    let count = count as usize;
    // Log all requests of the operator, whatever their resource, and no others.
    let policy = tempfile::NamedTempFile::new().expect("a file");
    let rules = json!({"apiVersion": "audit.k8s.io/v1", "kind": "Policy",
        "omitStages": ["RequestReceived"], "rules": [{"level": "Metadata", "users": [OPERATOR_USER]}]});
    fs::write(&policy, rules.to_string()).expect("the policy is written");
    let audit = format!("--audit-policy-file={}", policy.path().display());
    let plane = ControlPlane::builder().api_server_flag(&audit);
    // The locked-down profile's quota is too small, and its webhook would distort the figures.
    let mut cluster = Cluster::start_open(plane, &["many", "shop", "bad", "other"]).await;
    cluster.start_operator();

    with_kubelet(&cluster, "many", start_fleets(&cluster, count)).await;
    let workers = find_workers(&cluster, count * PODS_PER_FLEET).await;
    register_workers(&cluster, &workers).await;
    let latencies = RefCell::new(Vec::new());
    let measure = async {
        wait_for_labels(&cluster, workers.len() / 2).await;
        summarize("while labels change", latencies.take());
        measure_request_rate(&cluster, window).await
    };
    let rate = tokio::select! {
        rate = measure => rate,
        () = keep_reporting(&cluster, &workers, &latencies) => unreachable!("workers keep reporting"),
    };
    let p99 = summarize("at rest", latencies.take());
    let (alone, beside) = with_kubelet(&cluster, "other", measure_isolation(&cluster)).await;
    let mib = usage(&cluster).peak >> 20;
    println!("peak memory: {mib} MiB");
    assert!(rate < 10.0 && mib < 300 && p99 < MAX_LATENCY);
    assert!(beside <= 2 * alone, "a bad template delays other Fleets");
}

/// Prints the latencies of one phase, and returns their 99th percentile.
fn summarize(phase: &str, mut latencies: Vec<Duration>) -> Duration {
    let is_slow = |(_, chunk): &(usize, &[Duration])| chunk.iter().any(|it| *it > MAX_LATENCY);
    let chunks = (0..100).zip(latencies.chunks(latencies.len().div_ceil(100)));
    let slow: Vec<_> = chunks.filter(is_slow).map(|(percent, _)| percent).collect();
    latencies.sort_unstable();
    let count = latencies.len();
    let [median, p99] = [50, 99].map(|percent| latencies[count * percent / 100]);
    println!("{count} reports {phase}: median {median:.1?}, 99% within {p99:.1?}");
    println!("slow replies at these percentages of that time: {slow:?}");
    p99
}

/// Waits until the labels show the `busy` workers. Until then, the API server needs most of a small
/// machine for the patches.
async fn wait_for_labels(cluster: &Cluster, busy: usize) {
    let path = "/api/v1/namespaces/many/pods?labelSelector=evenkeel.dev/state%3Dbusy";
    let are_labeled = async || {
        sleep(Duration::from_secs(30)).await;
        let list = cluster.admin.get(path).await.expect("a list");
        items(&list["items"]).len() == busy
    };
    cluster.until("the labels are current", are_labeled).await;
    // Reading the list has delayed some reports.
    sleep(2 * REPORT_INTERVAL).await;
}

/// Returns the `total` workers, once the operator has created all their Secrets.
async fn find_workers(cluster: &Cluster, total: usize) -> Vec<Worker> {
    let mut workers = Vec::new();
    let is_complete = async || {
        workers = cluster.workers("many").await;
        workers.len() == total
    };
    cluster.until("all tokens are read", is_complete).await;
    workers
}

/// Sends each worker's first report, which labels its pod.
async fn register_workers(cluster: &Cluster, workers: &[Worker]) {
    let register = async |worker| {
        let is_registered = async || cluster.report(worker, "idle").await == "continue";
        cluster.until("it is registered", is_registered).await;
    };
    stream::iter(workers)
        .for_each_concurrent(16, register)
        .await;
}

/// Reports for each worker at evenly spread times, and records the time from when a report was due
/// until its reply. Every other worker is busy. A report that is not answered counts as an interval.
async fn keep_reporting(cluster: &Cluster, workers: &[Worker], latencies: &RefCell<Vec<Duration>>) {
    let began = tokio::time::Instant::now();
    let spacing = REPORT_INTERVAL / u32::try_from(workers.len()).expect("a count");
    let due = stream::iter((0..).zip(workers.iter().cycle())).then(async |(number, worker)| {
        sleep_until(began + spacing * number).await;
        (number, worker)
    });
    let report = async |(number, worker): (u32, &Worker)| {
        let reply = cluster
            .report(worker, ["busy", "idle"][number as usize % 2])
            .await;
        let latency = (began + spacing * number).elapsed();
        latencies.borrow_mut().push(if reply == "continue" {
            latency
        } else {
            REPORT_INTERVAL
        });
    };
    due.for_each_concurrent(None, report).await;
}

async fn start_fleets(cluster: &Cluster, count: usize) {
    let began = Instant::now();
    for number in 0..count {
        let name = format!("fleet-{number}");
        create(cluster, "many", &on_node(&name, PODS_PER_FLEET)).await;
    }
    loop {
        sleep(Duration::from_secs(15)).await;
        let list = cluster.admin.get(&fleets("many")).await.expect("a list");
        let all = items(&list["items"]).iter();
        let ready = all.filter_map(|fleet| condition(fleet, "Ready")).count();
        let (elapsed, mib) = (began.elapsed(), usage(cluster).resident >> 20);
        println!("after {elapsed:.0?}: {ready} of {count} Fleets are ready; {mib} MiB");
        if ready == count {
            return;
        }
        assert!(elapsed.as_secs() < 3600, "{}", cluster.operator().tail());
    }
}

/// Returns the requests per second during the next `seconds`.
async fn measure_request_rate(cluster: &Cluster, seconds: u32) -> f64 {
    let (began, cpu_before) = (Timestamp::now(), usage(cluster).cpu);
    sleep(Duration::from_secs(seconds.into())).await;
    let cores = (usage(cluster).cpu - cpu_before) / f64::from(seconds);
    let mut requests = BTreeMap::<_, u32>::new();
    for event in cluster.plane.audit() {
        // A watch is logged when it starts and when it ends.
        let is_repeat = event.verb == "watch" && event.stage == "ResponseComplete";
        if event.requested >= began && !is_repeat {
            let kind = format!("{} {}", event.verb, event.resource());
            *requests.entry(kind).or_default() += 1;
        }
    }
    assert!(requests.contains_key("update leases"), "{requests:?}");
    let rate = f64::from(requests.values().sum::<u32>()) / f64::from(seconds);
    println!("converged: {rate:.2} requests/s, {cores:.3} cores; {requests:?}");
    rate
}

/// Returns the median milliseconds of a scale-up alone, and beside a bad template.
async fn measure_isolation(cluster: &Cluster) -> (i128, i128) {
    create(cluster, "other", &on_node("tasks", 0)).await;
    create(cluster, "shop", &on_node("tasks", 1)).await;
    let is_ready = |_: &[_], fleet: &Value| condition(fleet, "Ready").is_some();
    let flooder = cluster.work_until("it is ready", &[], is_ready);
    let flooder = &with_kubelet(cluster, "shop", flooder).await[0];
    let (alone, times) = time_scale_ups(cluster).await;
    println!("scale-up alone: {times}");

    let mut bad = on_node("bad", 1000);
    bad["spec"]["template"]["spec"]["dnsPolicy"] = json!("Invalid");
    create(cluster, "bad", &bad).await;
    let (beside, times) = time_scale_ups(cluster).await;
    println!("scale-up beside a bad template: {times}");

    let (began, replies) = (Instant::now(), Cell::new(0_u32));
    let flood = join_all((0..FLOOD_CONNECTIONS).map(|_| async {
        for state in ["busy", "idle"].iter().cycle() {
            let is_served = cluster.report(flooder, state).await == "continue";
            replies.set(replies.get() + u32::from(is_served));
        }
    }));
    let times = tokio::select! {
        (_, times) = time_scale_ups(cluster) => times,
        _ = flood => unreachable!("the flood ends with the measurement"),
    };
    let rate = f64::from(replies.get()) / began.elapsed().as_secs_f64();
    println!("scale-up beside a flood of {rate:.0} reports/s: {times}");
    (alone, beside)
}

/// Repeatedly adds 10 workers to the Fleet in `other`, and times each edit until the API server has
/// stored the last pod. Returns the median in milliseconds, and a description.
async fn time_scale_ups(cluster: &Cluster) -> (i128, String) {
    let path = format!("{}/tasks", fleets("other"));
    let mut times = Vec::new();
    for _ in 0..ROUNDS {
        let total = cluster.workers("other").await.len() + PODS_PER_FLEET;
        let (began, patch) = (Timestamp::now(), json!({"spec": {"replicas": total}}));
        cluster.admin.merge(&path, &patch).await.expect("scaled");
        let has_grown = async || cluster.workers("other").await.len() == total;
        cluster.until("its pods run", has_grown).await;
        times.push((began, Timestamp::now()));
    }
    let mut creates = cluster.plane.audit();
    creates.retain(|it| (&*it.verb, it.resource(), it.namespace()) == ("create", "pods", "other"));
    let millis = |&(began, ended): &(Timestamp, Timestamp)| {
        let mut during = creates
            .iter()
            .filter(|it| (began..ended).contains(&it.requested));
        let last = during.next_back().expect("pods were created");
        last.responded.duration_since(began).as_millis()
    };
    let mut times: Vec<_> = times.iter().map(millis).collect();
    times.sort_unstable();
    let (min, median, max) = (times[0], times[ROUNDS / 2], times[ROUNDS - 1]);
    (median, format!("median {median} ms ({min} to {max})"))
}
