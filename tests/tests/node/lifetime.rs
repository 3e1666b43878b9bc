//! Kills drivers inside and outside the cluster, and checks what becomes of their executors (LIVE-3).
//!
//! With `EVENKEEL_REAL_EXPIRY=1`, the tests wait for the documented times instead of shortening them.

use evenkeel_tests::{
    end_to_end::{Child, Command, binary, wait_until},
    node::{Cluster, timeout},
};
use serde_json::{Value, json};
use std::time::Duration;

/// Returns the metadata of the running executors.
async fn executors(cluster: &Cluster, namespace: &str) -> Vec<Value> {
    let pods = cluster.pods(namespace).await.into_iter();
    let running = pods.filter(|pod| pod["status"]["phase"] == "Running");
    let is_executor = |it: &Value| {
        it["labels"]["evenkeel.dev/executor"].is_string() && it["deletionTimestamp"].is_null()
    };
    running
        .map(|pod| pod["metadata"].clone())
        .filter(is_executor)
        .collect()
}

async fn uids(cluster: &Cluster, namespace: &str) -> Vec<Value> {
    let executors = executors(cluster, namespace).await;
    executors.iter().map(|it| it["uid"].clone()).collect()
}

async fn start_engine(cluster: &Cluster, namespace: &str) -> Child {
    let engine = Command::with_program(env!("CARGO_BIN_EXE_engine"));
    let mut engine = engine
        .arg(Cluster::kubeconfig())
        .args([namespace, "demo"])
        .start();
    engine.write_line("2").await;
    wait_until("the engine has two executors", timeout(), async || {
        engine
            .out()
            .iter()
            .filter(|line| line.notice("started"))
            .count()
            == 2
            && uids(cluster, namespace).await.len() == 2
    })
    .await;
    engine
}

/// A library program with default settings is killed. Restarted in time, it adopts every pod.
/// Otherwise the executors get SIGTERM, and nothing remains.
pub async fn killed_program(cluster: &Cluster) {
    let namespace = "killed";
    let is_real = std::env::var_os("EVENKEEL_REAL_EXPIRY").is_some();
    cluster.create_namespace(namespace).await;
    let worker = "trap 'echo saving; sleep 5; exit' TERM; while :; do sleep 0.2; done";
    let build = format!("image registry.example/worker:1 -- sh -c \"{worker}\"");
    cluster.shell(namespace, &build).await;
    start_engine(cluster, namespace).await.kill().await;
    let original = uids(cluster, namespace).await;
    tokio::time::sleep(Duration::from_secs(if is_real { 8 * 60 } else { 0 })).await;
    let mut restarted = start_engine(cluster, namespace).await;
    tokio::time::sleep(Duration::from_secs(if is_real { 150 } else { 0 })).await;
    assert_eq!(uids(cluster, namespace).await, original);

    restarted.kill().await;
    if !is_real {
        cluster.admin.expire_timers(namespace).await;
    }
    let nothing_remains = async {
        let list = "kubectl get pods,jobs,leases,secrets -o name";
        // The documented 10 minutes, and the time that these executors take to exit.
        let limit = if is_real {
            Duration::from_secs(10 * 60 + 20)
        } else {
            timeout()
        };
        wait_until("nothing remains", limit, async || {
            tokio::time::sleep(Duration::from_secs(2)).await;
            cluster.shell(namespace, list).await.is_empty()
        })
        .await;
    };
    let log = cluster.shell(namespace, "kubectl logs -f demo-exec-1-1");
    let (log, ()) = tokio::join!(log, nothing_remains);
    assert_eq!(log, "saving\n");
}

/// A pod that restarts its driver owns the executors, and the next driver's pod takes them over. A
/// pod that finishes does not keep them.
pub async fn driver_in_a_pod(cluster: &Cluster) {
    let namespace = "in-a-pod";
    cluster.create_namespace(namespace).await;
    let group = "{target: 2, image: 'busybox:1', command: [sleep, '3600'], grace_period: 1s}";
    let setup = format!(
        "image driver:1 {} -- /evenkeel
         sed 's/namespace: engines/namespace: {namespace}/' examples/kubernetes/driver-rights.yaml | kubectl apply -f -
         kubectl create configmap fleet --from-literal fleet.yaml=\"{{fleet: demo, cluster: kube, \
           config: {{engine: none}}, groups: {{workers: {group}}}}}\"",
        binary().display()
    );
    cluster.shell(namespace, &setup).await;
    let start = async |name: &str, restart_policy: &str| {
        let container = json!({"name": "driver", "image": "driver:1",
            "command": ["/evenkeel", "run", "/config/fleet.yaml"],
            "volumeMounts": [{"name": "fleet", "mountPath": "/config"}]});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
            "serviceAccountName": "driver", "restartPolicy": restart_policy, "containers": [container],
            "terminationGracePeriodSeconds": 1, "volumes": [{"name": "fleet", "configMap": {"name": "fleet"}}]}});
        let path = format!("/api/v1/namespaces/{namespace}/pods");
        cluster.admin.post(&path, &pod).await.expect("created");
    };
    let wait_for_owner = async |name: &str| {
        wait_until("the executors have their owner", timeout(), async || {
            let executors = executors(cluster, namespace).await;
            let is_owned = |it: &Value| {
                let owners = &it["ownerReferences"];
                owners[0]["name"] == name && owners[1].is_null()
            };
            executors.len() == 2 && executors.iter().all(is_owned)
        })
        .await;
    };
    let signal = async |signal: &str, pod: &str| {
        let line = format!("kill -{signal} $(processes {pod} driver -n {namespace})");
        cluster.shell(namespace, &line).await;
    };
    start("first", "Always").await;
    wait_for_owner("first").await;
    let original = uids(cluster, namespace).await;
    signal("STOP", "first").await;
    start("second", "Never").await;
    wait_for_owner("evenkeel-demo.owner").await;
    cluster.shell(namespace, "kubectl delete pod first").await;
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(uids(cluster, namespace).await, original);

    signal("KILL", "second").await;
    cluster.admin.expire_timers(namespace).await;
    wait_until("only the finished pod remains", timeout(), async || {
        let list = "kubectl get pods,jobs,leases,secrets -o name";
        cluster.shell(namespace, list).await == "pod/second\n"
    })
    .await;
}
