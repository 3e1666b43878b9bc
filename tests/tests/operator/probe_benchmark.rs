//! Measures one operator that probes many workers: the interval between a worker's probes, and the
//! operator's CPU time and memory. Each worker has a loopback address of its own.

use crate::{
    benchmark::{create, on_node, setting, usage, with_kubelet_at},
    kit::{Cluster, fleets, items},
};
use evenkeel_tests::{control_plane::ControlPlane, free_port, workers::ProbedWorkers};
use serde_json::json;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// The interval of 5 seconds, with a tolerance for the order within a round.
const MAX_GAP: Duration = Duration::from_secs(7);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark"]
async fn many_probes() {
    let (count, total) = (setting("FLEETS", 1), setting("WORKERS", 10_000));
    let window = Duration::from_secs(setting("REST_SECONDS", 60).into());
    // The locked-down profile's quota is too small for this many workers.
    let mut cluster = Cluster::start_open(ControlPlane::builder(), &["many"]).await;
    cluster.start_operator();
    let workers = ProbedWorkers::new(free_port());
    let start = async {
        for number in 0..count {
            let mut fleet = on_node(&format!("fleet-{number}"), (total / count) as usize);
            fleet["spec"]["probe"] = json!({"port": workers.port});
            create(&cluster, "many", &fleet).await;
        }
        wait_until_ready(&cluster, total / count * count).await;
    };
    with_kubelet_at(&cluster, "many", || workers.add().to_string(), start).await;
    // The operator still labels the pods for a while.
    let path = "/api/v1/namespaces/many/pods?labelSelector=evenkeel.dev/state!%3Didle&limit=1";
    while !items(&cluster.admin.get(path).await.expect("a list")["items"]).is_empty() {
        sleep(Duration::from_secs(10)).await;
    }
    sleep(MAX_GAP).await;

    let (began, before) = (Instant::now(), usage(&cluster).cpu);
    sleep(window).await;
    let (after, (probes, gap)) = (usage(&cluster), workers.probes_since(began));
    let (cores, mib) = (
        (after.cpu - before) / window.as_secs_f64(),
        after.peak >> 20,
    );
    let mean = window * total / probes.max(1);
    println!("each worker is probed every {mean:.2?} on average, and after at most {gap:.2?}");
    println!("{cores:.2} cores, and {mib} MiB at the peak");
    assert!(gap < MAX_GAP && cores < 1.0 && mib < 300);
}

async fn wait_until_ready(cluster: &Cluster, total: u32) {
    let began = Instant::now();
    loop {
        sleep(Duration::from_secs(15)).await;
        let list = cluster.admin.get(&fleets("many")).await.expect("a list");
        let statuses = items(&list["items"]).iter().map(|fleet| &fleet["status"]);
        let ready: u64 = statuses.filter_map(|it| it["readyReplicas"].as_u64()).sum();
        let (elapsed, used) = (began.elapsed(), usage(cluster));
        let (cpu, mib) = (used.cpu, used.resident >> 20);
        println!("after {elapsed:.0?}: {ready} workers are ready; {cpu:.0} CPU seconds, {mib} MiB");
        if ready == u64::from(total) {
            return;
        }
        assert!(elapsed.as_secs() < 3600, "{}", cluster.operator().tail());
    }
}
