//! One Fleet resource on a real API server, whose kubelets KWOK simulates. The costs are the
//! operator's.

use crate::{Costs, Size, command::evenkeel};
use evenkeel_tests::{
    control_plane::{ControlPlane, assets, missing_message},
    end_to_end::binary,
    usage::Usage,
};
use serde_json::json;
use std::process::Stdio;

const NODES: u32 = 4;

#[tokio::main]
pub async fn measure(size: Size, costs: &mut Costs) {
    assert!(assets().is_some(), "{}", missing_message());
    // The API server is the bottleneck, so this fleet is smaller than the others.
    let workers = size.executors / 4;
    let nodes = NODES.max(workers / 40) as usize;
    let plane = ControlPlane::builder().scheduler(true).kwok_nodes(nodes);
    let plane = plane.start().await;
    let _ = plane.shell(&format!(
        "'{}' crd | kubectl apply --server-side -f -
        sleep 1; kubectl wait crd/fleets.evenkeel.dev --for=condition=Established --timeout=5m",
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
            // No controller manager removes the taint of a new node.
            "tolerations": [{"operator": "Exists"}],
        }});
        let fleet = json!({
            "apiVersion": "evenkeel.dev/v1alpha1",
            "kind": "Fleet",
            "metadata": {"name": "growth"},
            "spec": {"replicas": replicas, "template": pod},
        });
        let before = cpu();
        let _ = plane.shell(&format!(
            "echo '{fleet}' | kubectl apply -f -
            '{}' wait growth --namespace default --timeout 20m
            until [ $(kubectl get pods --no-headers 2>/dev/null | wc -l) = {replicas} ]; do sleep 1; done",
            binary().display()
        ));
        costs.record(["operator", feature, "worker"], cpu() - before, workers);
    }
}
