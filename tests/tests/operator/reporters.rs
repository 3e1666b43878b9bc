//! Tests that the programs in one pod, and a copy of that pod, never end each other's tasks.

use crate::{
    apply,
    hardening::{cluster_with_node, on_node},
    kit::{Cluster, Worker},
    patch,
    restrictions::Policy,
};
use evenkeel_tests::{compliant, control_plane::should_skip_without_kubectl};
use serde_json::json;

/// A program in a container, with the name of its process, which may be empty.
struct Program(Worker, &'static str);

impl Program {
    async fn until(&self, cluster: &Cluster, state: &str, reply: &str) {
        let (path, header) = (
            format!("{}?state={state}", self.0.path),
            format!("Evenkeel-Process: {}\r\n", self.1),
        );
        let is_answered =
            async || cluster.post_with(&path, &self.0.token, &header).await.1 == reply;
        cluster
            .until(&format!("{state} gets {reply}"), is_answered)
            .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn pod_stays_until_its_last_program_has_drained() {
    if should_skip_without_kubectl("pod_stays_until_its_last_program_has_drained") {
        return;
    }
    let mut cluster = cluster_with_node().await;
    let mut tasks = on_node("tasks", 1);
    let containers = ["mail", "pool"].map(|name| compliant::container(name, "worker:1"));
    tasks["spec"]["template"]["spec"]["containers"] = json!(containers);
    cluster.sh(&apply("shop", &tasks));
    cluster.start_operator();
    let pod = cluster
        .work_until("it runs", &[], |workers, _| workers.len() == 1)
        .await
        .remove(0);
    let at = |from: &str, to: &str| Worker {
        path: pod.path.replace(from, to),
        ..pod.clone()
    };
    let mail = Program(pod.clone(), "");
    let [first, second] = ["a", "b"].map(|name| Program(at("/mail/", "/pool/"), name));
    for program in [&mail, &first, &second] {
        program.until(&cluster, "busy", "continue").await;
    }

    // The next operator knows the programs only from the pod.
    cluster.take_operator().kill().await;
    cluster.sh(&patch(json!({"replicas": 0})));
    cluster.start_operator();
    Program(at(&pod.name, "copy"), "")
        .until(&cluster, "drained", "continue")
        .await;
    for program in [&mail, &first] {
        program.until(&cluster, "idle", "stop").await;
        program.until(&cluster, "drained", "stop").await;
    }
    cluster
        .until_ok("kubectl -n shop get fleet tasks -o json | grep '1 more finishes its tasks'")
        .await;
    second.until(&cluster, "busy&seq=7", "stop").await;
    assert_eq!(cluster.workers("shop").await, std::slice::from_ref(&pod));
    // A pool may report for a process that was killed, without knowing its sequence number.
    let path = format!("{}?state=drained", second.0.path);
    cluster
        .post_with(&path, &pod.token, "Evenkeel-Process: b\r\n")
        .await;
    let is_gone = async || cluster.workers("shop").await.is_empty();
    cluster.until("the pod is deleted", is_gone).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_pod_update_is_reported_and_delays_only_the_first_task() {
    if should_skip_without_kubectl("refused_pod_update_is_reported_and_delays_only_the_first_task")
    {
        return;
    }
    let mut cluster = cluster_with_node().await;
    Policy::NoPodUpdates.install(&cluster).await;
    Policy::NoPodUpdates.apply_to(&cluster, "shop").await;
    let create = apply("shop", &compliant::pod("a"));
    let is_refused = format!("{create} --dry-run=server 2>&1 | grep 'forbids this'");
    cluster.until_ok(&is_refused).await;
    cluster.sh(&apply("shop", &on_node("tasks", 1)));
    cluster.start_operator();
    let mut pods = cluster
        .work_until("it runs", &[], |workers, _| workers.len() == 1)
        .await;
    let worker = Program(pods.remove(0), "");
    worker.until(&cluster, "busy", "wait").await;
    for check in [
        "kubectl -n shop get fleet tasks -o json | grep 'refuses updates of the pod'",
        "kubectl -n shop get events | grep 'PodUpdateFailed.*forbids this'",
    ] {
        cluster.until_ok(check).await;
    }

    cluster.sh("kubectl label namespace shop no-pod-updates-");
    worker.until(&cluster, "busy", "continue").await;
}
