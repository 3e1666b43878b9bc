//! Runs a Fleet under a real Karpenter with its KWOK provider. `KARPENTER` names the directory with
//! the program `karpenter` and its `crds`, which `.ci/nightly karpenter` builds.

use crate::{
    apply,
    evictions::install_webhook,
    is_ready_with,
    kit::{Cluster, Worker, fleet},
    patch,
};
use evenkeel_tests::{control_plane::ControlPlane, end_to_end::Command, free_port};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// How long a task outlasts the start of its worker's drain. Karpenter provisions every 10 seconds.
const TASK: Duration = Duration::from_secs(25);

/// Returns a NodePool whose nodes fit two workers. Another `release` makes them drift.
fn node_pool(release: &str) -> Value {
    let requirement = |key, value| json!({"key": key, "operator": "In", "values": [value]});
    json!({"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "pool"}, "spec": {
        "disruption": {"consolidationPolicy": "WhenEmptyOrUnderutilized", "consolidateAfter": "0s"},
        "template": {"metadata": {"labels": {"release": release}}, "spec": {
            "nodeClassRef": {"group": "karpenter.kwok.sh", "kind": "KWOKNodeClass", "name": "class"},
            "requirements": [
                requirement("node.kubernetes.io/instance-type", "c-2x-amd64-linux"),
                requirement("karpenter.sh/capacity-type", "on-demand"),
            ],
        }},
    }})
}

fn claims(cluster: &Cluster) -> Vec<String> {
    let names = cluster.sh("kubectl get nodeclaims -o name");
    names.lines().map(str::to_owned).collect()
}

/// Plays workers that always have a task until `is_done` holds for the nodes. Returns the highest
/// number of nodes.
async fn work_until(cluster: &Cluster, what: &str, is_done: impl Fn(&[String]) -> bool) -> usize {
    let mut busy: Vec<(Worker, Option<Instant>)> = Vec::new();
    let (mut drained, mut peak) = (Vec::new(), 0);
    let step = async || {
        let workers = cluster.workers("shop").await;
        for worker in &workers {
            if !drained.contains(worker) && busy.iter().all(|(it, _)| it != worker) {
                busy.push((worker.clone(), None));
            }
        }
        let has_finished = |at: Option<Instant>| at.is_some_and(|at| at.elapsed() > TASK);
        let finished = busy.extract_if(.., |(_, stopped_at)| has_finished(*stopped_at));
        drained.extend(finished.map(|(worker, _)| worker));
        for (worker, stopped_at) in &mut busy {
            assert!(
                workers.contains(worker),
                "{} has lost its task",
                worker.name
            );
            if cluster.report(worker, "busy").await == "stop" {
                stopped_at.get_or_insert_with(Instant::now);
            }
        }
        for worker in drained.iter().filter(|it| workers.contains(it)) {
            cluster.report(worker, "drained").await;
        }
        let claims = claims(cluster);
        peak = peak.max(claims.len());
        is_done(&claims)
    };
    cluster.until(what, step).await;
    peak
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Karpenter"]
async fn karpenter_replaces_and_consolidates_nodes_of_busy_workers() {
    let directory = std::env::var("KARPENTER").expect("the directory of Karpenter");
    let plane = ControlPlane::builder()
        .scheduler(true)
        .controller_manager(true);
    let mut cluster = Cluster::start(plane.kwok_nodes(1), &["shop"]).await;
    cluster.sh(&format!(
        "kubectl delete node kwok-0
        kubectl create -f '{directory}/crds'
        kubectl wait -f '{directory}/crds' --for=condition=Established --timeout=120s"
    ));
    let _karpenter = Command::with_program(format!("{directory}/karpenter"))
        .arg("--disable-leader-election")
        .arg(format!("--metrics-port={}", free_port()))
        .arg(format!("--health-probe-port={}", free_port()))
        .env("KUBECONFIG", cluster.plane.kubeconfig())
        .start();
    let flags = install_webhook(&cluster).await;
    cluster.start_operator_with(None, &flags);
    let class = json!({"apiVersion": "karpenter.kwok.sh/v1alpha1", "kind": "KWOKNodeClass",
        "metadata": {"name": "class"}, "spec": {"nodeRegistrationDelay": "5s"}});
    let mut tasks = fleet("tasks", 2);
    tasks["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["cpu"] =
        "900m".into();
    for object in [&class, &node_pool("1"), &tasks] {
        cluster.sh(&apply("shop", object));
    }

    for disruption in [
        apply("shop", &node_pool("2")),
        "kubectl delete nodeclaims --all --wait=false".to_owned(),
    ] {
        cluster
            .work_until("it is ready", &[], is_ready_with(2))
            .await;
        work_until(&cluster, "they share a node", |claims| claims.len() == 1).await;
        let old = claims(&cluster);
        cluster.sh(&disruption);
        let peak = work_until(&cluster, "it is replaced", |claims| {
            !claims.contains(&old[0])
        })
        .await;
        assert_eq!(peak, 2, "after {disruption}");
    }

    cluster.sh(&patch(json!({"replicas": 4})));
    cluster
        .work_until("it has grown", &[], is_ready_with(4))
        .await;
    work_until(&cluster, "they fill two nodes", |claims| claims.len() == 2).await;
    cluster.sh(&patch(json!({"replicas": 2})));
    work_until(&cluster, "one node is left", |claims| claims.len() == 1).await;
}
