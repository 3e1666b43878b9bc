//! Measures the time from a pod's failure to the creation of its replacement, for Evenkeel and for
//! a ReplicaSet. Both run side by side on one control plane, and their pods fail in turn.

use crate::{
    ramps::{TIMEOUT, all_pods_ready, create_replica_set, evenkeel, spawn},
    table::median,
};
use evenkeel_tests::{
    control_plane::{AuditEvent, ControlPlane},
    end_to_end::{TestEnv, created, wait_until},
};
use serde_json::json;
use std::time::Duration;

/// Number of pods of each contender.
const PODS: usize = 300;
/// Time between failures, in which the previous one is handled completely.
const PAUSE: Duration = Duration::from_millis(400);
/// The namespaces of the contenders.
const CONTENDERS: [&str; 2] = ["evenkeel", "replica-set"];

/// Evicts `failures` pods of each contender, and returns a report of the median delays.
pub async fn measure(failures: usize) -> String {
    let plane = ControlPlane::builder().controller_manager(true);
    let env = TestEnv::with_control_plane(plane.start().await).await;
    let [ours, theirs] = CONTENDERS;
    env.admin.create_namespace(ours).await;
    env.admin.create_namespace(theirs).await;
    let _driver = spawn(evenkeel(&env, ours, PODS));
    create_replica_set(&env, theirs, PODS).await;
    for namespace in CONTENDERS {
        wait_until("all pods are created", TIMEOUT, async || {
            tokio::time::sleep(PAUSE).await;
            all_pods_ready(&env, namespace, PODS, false).await
        })
        .await;
    }
    // Let the controller manager's rate limiter refill.
    tokio::time::sleep(Duration::from_secs(3)).await;

    let pods = [pod_names(&env, ours).await, pod_names(&env, theirs).await];
    let evicted = json!({"status": {"phase": "Failed", "reason": "Evicted",
        "message": "The node was low on resource: memory."}});
    for index in 0..failures.min(PODS) {
        for (namespace, pods) in CONTENDERS.iter().zip(&pods) {
            let name = &pods[index];
            let path = format!("/api/v1/namespaces/{namespace}/pods/{name}/status");
            let patched = env.admin.merge(&path, &evicted).await;
            patched.expect("the pod's status is patched");
            tokio::time::sleep(PAUSE).await;
        }
    }

    let audit = env.plane.audit();
    let [ours, theirs] =
        CONTENDERS.map(|namespace| median(delays_ms(&audit, namespace)).expect("a pod has failed"));
    format!(
        "from a failure to its replacement, {PODS} pods, medians of {failures}\n\
         evenkeel    {ours:6.1} ms\n\
         replica-set {theirs:6.1} ms\n\
         evenkeel / replica-set: {:.2}",
        ours / theirs
    )
}

async fn pod_names(env: &TestEnv, namespace: &str) -> Vec<String> {
    let path = format!("/api/v1/namespaces/{namespace}/pods");
    let list = env.admin.get(&path).await.expect("a list");
    let pods = list["items"].as_array().expect("items").iter();
    pods.filter_map(|pod| Some(pod["metadata"]["name"].as_str()?.to_owned()))
        .collect()
}

/// Returns, for each failure, the time from the arrival of the status patch at the API server to
/// the response to the next create.
fn delays_ms(audit: &[AuditEvent], namespace: &str) -> Vec<f64> {
    let creates = created(audit, namespace);
    audit
        .iter()
        .filter(|event| event.namespace() == namespace && event.verb == "patch")
        .filter(|event| event.subresource() == "status")
        .map(|failure| {
            let replacement = creates
                .iter()
                .find(|create| create.requested > failure.requested)
                .expect("the failed pod is replaced");
            let delay = replacement.responded.duration_since(failure.requested);
            delay.as_secs_f64() * 1000.0
        })
        .collect()
}
