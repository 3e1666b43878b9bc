//! One Fleet resource of probed workers on a real API server, whose kubelet KWOK simulates. The
//! costs are the operator's.

use crate::{Costs, Size, command::evenkeel};
use evenkeel_tests::{
    control_plane::{ControlPlane, assets, missing_message},
    end_to_end::binary,
    free_port,
    usage::Usage,
    workers::ProbedWorkers,
};
use serde_json::json;
use std::{
    process::Stdio,
    time::{Duration, Instant},
};
use tokio::time::sleep;

/// How long the probes of a converged Fleet are measured.
const PROBE_PERIOD: Duration = Duration::from_secs(20);

#[tokio::main]
pub async fn measure(size: Size, costs: &mut Costs) {
    assert!(assets().is_some(), "{}", missing_message());
    // The API server is the bottleneck, so this fleet is smaller than the others.
    let workers = size.executors / 4;
    let plane = ControlPlane::builder().kwok_nodes(1).start().await;
    let node = json!({
        "metadata": {"name": "node", "annotations": {"kwok.x-k8s.io/node": "fake"}},
        "spec": {"podCIDR": ProbedWorkers::NETWORK},
    });
    let created = plane.admin().post("/api/v1/nodes", &node).await;
    created.expect("a node");
    let servers = ProbedWorkers::new(free_port());
    // A rollout needs new addresses, and KWOK uses up several for each pod.
    for _ in 0..8 * workers + 20 {
        let _ = servers.add();
    }
    let _ = plane.shell(&format!(
        "'{}' crd | kubectl apply --server-side -f -
        sleep 1; kubectl wait crd/fleets.evenkeel.dev --for=condition=Established --timeout=5m
        kubectl wait node/node --for=condition=Ready --timeout=5m",
        binary().display()
    ));
    let dir = tempfile::tempdir().expect("a directory");
    let mut command = evenkeel(dir.path(), "operator --namespace default");
    command
        .env("KUBECONFIG", plane.kubeconfig())
        .stderr(Stdio::null());
    let operator = tokio::process::Command::from(command)
        .kill_on_drop(true)
        .spawn();
    let operator = operator.expect("the operator starts");
    let cpu = || {
        operator
            .id()
            .and_then(Usage::of)
            .expect("the operator runs")
            .cpu
    };
    for (feature, replicas, image) in [
        ("start", workers, "worker:1"),
        ("roll", workers, "worker:2"),
        ("scale to 0", 0, "worker:2"),
    ] {
        let pod = json!({"spec": {
            "containers": [{"name": "worker", "image": image}],
            "nodeName": "node",
        }});
        let fleet = json!({
            "apiVersion": "evenkeel.dev/v1alpha1",
            "kind": "Fleet",
            "metadata": {"name": "growth"},
            "spec": {"replicas": replicas, "template": pod, "probe": {"port": servers.port}},
        });
        let before = cpu();
        let _ = plane.shell(&format!(
            "echo '{fleet}' | kubectl apply -f -
            '{}' wait growth --namespace default --timeout 20m
            until [ $(kubectl get pods --no-headers 2>/dev/null | wc -l) = {replicas} ]; do sleep 1; done",
            binary().display()
        ));
        costs.record(["operator", feature, "worker"], cpu() - before, workers);
        if feature == "roll" {
            let (began, before) = (Instant::now(), cpu());
            sleep(PROBE_PERIOD).await;
            let (probes, _) = servers.probes_since(began);
            costs.record(["operator", "probe", "probe"], cpu() - before, probes);
        }
    }
}
