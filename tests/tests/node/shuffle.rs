//! Runs examples/shuffle as a Job, kills and evicts executors while the mappers hold data, and checks
//! the results.

use crate::wordcount::fault_command;
use evenkeel_tests::{
    end_to_end::{cargo_build, wait_until},
    node::{Cluster, timeout},
};
use serde_json::{Value, json};
use std::path::PathBuf;

/// Environment variable that holds the path of the shuffle binary.
pub const PROGRAM: &str = "EVENKEEL_SHUFFLE";
const NAMESPACE: &str = "shuffle";

/// Builds the example with the workspace's features, so that the artifacts of `cargo test` are reused.
pub fn build() -> PathBuf {
    if let Some(named) = std::env::var_os(PROGRAM) {
        return named.into();
    }
    let build = cargo_build().arg("--workspace").bin("shuffle");
    let built = build.current_release().run();
    built.expect("shuffle builds").path().to_owned()
}

/// Two mappers are lost in the first job, and a mapper and a reducer during the rollout.
pub async fn survives_losses(cluster: &Cluster) {
    cluster.create_namespace(NAMESPACE).await;
    let dir = tempfile::tempdir().expect("a temporary directory");
    std::fs::copy(build(), dir.path().join("shuffle")).expect("a copy");
    let setup = format!(
        "sed 's/namespace: engines/namespace: {NAMESPACE}/' examples/kubernetes/driver-rights.yaml |
            kubectl apply -f - &&
        cd {} && image shuffle:1 shuffle -- /shuffle && image shuffle:2 shuffle -- /shuffle",
        dir.path().display()
    );
    cluster.shell(NAMESPACE, &setup).await;
    let jobs = format!("/apis/batch/v1/namespaces/{NAMESPACE}/jobs");
    cluster.admin.post(&jobs, &job()).await.expect("created");

    // The first reducer is created when the mappers hold all outputs.
    running(cluster, "reduce", "shuffle:1", 1).await;
    let mappers = running(cluster, "map", "shuffle:1", 2).await;
    inject(cluster, &mappers[0], &mappers[1]).await;
    let updated = running(cluster, "map", "shuffle:2", 1).await;
    let reducers = running(cluster, "reduce", "shuffle:1", 1).await;
    inject(cluster, &reducers[0], &updated[0]).await;

    let path = format!("{jobs}/shuffle");
    wait_until("the job has ended", 4 * timeout(), async || {
        let job = cluster.admin.get(&path).await.expect("the job exists");
        job["status"]["succeeded"] == 1 || job["status"]["failed"] == 1
    })
    .await;
    let log = cluster.shell(NAMESPACE, "kubectl logs job/shuffle").await;
    let squares: u64 = (0..6000).map(|number| number * number).sum();
    let results = format!("results: {squares} {}", 2 * squares);
    assert!(log.lines().any(|line| line == results), "{log}");
    for victim in [&mappers[0], &mappers[1], &reducers[0], &updated[0]] {
        let lost = format!("lost {}: ", victim.trim_start_matches("shuffle-exec-"));
        let cause = log.lines().find_map(|line| line.strip_prefix(&lost));
        // A loss that the shutdown has caused would show that the fault came too late.
        assert!(cause.is_some_and(|it| !it.starts_with("killed")), "{log}");
    }
    println!("{log}");
}

async fn inject(cluster: &Cluster, killed: &str, evicted: &str) {
    let commands = [
        fault_command("killed", killed),
        fault_command("evicted", evicted),
    ];
    futures::future::join_all(commands.iter().map(|it| cluster.shell(NAMESPACE, it))).await;
}

fn job() -> Value {
    let field = |name, path| json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}});
    let driver = json!({
        "name": "driver",
        "image": "shuffle:1",
        "env": [field("POD_NAME", "metadata.name"), field("POD_IP", "status.podIP")],
        "resources": {"requests": {"cpu": "500m"}},
    });
    let pod =
        json!({"serviceAccountName": "driver", "restartPolicy": "Never", "containers": [driver]});
    json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "shuffle"},
        "spec": {"backoffLimit": 0, "template": {"spec": pod}}})
}

/// Waits until at least `count` executors of this group and image run, and returns their pods' names.
async fn running(cluster: &Cluster, group: &str, image: &str, count: usize) -> Vec<String> {
    let mut names = Vec::new();
    let what = format!("{count} executors of {group} run {image}");
    wait_until(&what, timeout(), async || {
        let pods = cluster.pods(NAMESPACE).await.into_iter();
        let pods = pods.filter(|pod| {
            pod["metadata"]["labels"]["evenkeel.dev/group"] == group
                && pod["spec"]["containers"][0]["image"] == image
                && pod["metadata"]["deletionTimestamp"].is_null()
                && pod["status"]["phase"] == "Running"
        });
        let name = |pod: Value| pod["metadata"]["name"].as_str().map(str::to_owned);
        names = pods.filter_map(name).collect();
        names.len() >= count
    })
    .await;
    names
}
