//! Measures the time from a pod's failure to the creation of its replacement, for Evenkeel and for
//! a ReplicaSet. Both run side by side on one control plane, and their pods fail in turn.

use crate::{
    ramps::{TIMEOUT, all_pods_ready, create_replica_set, evenkeel, spawn},
    table::median,
};
use evenkeel_tests::{
    control_plane::{AuditEvent, ControlPlane},
    end_to_end::{TestEnv, binary, created, wait_until},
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
    let _driver = spawn(evenkeel(binary(), &env, ours, PODS));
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
    let mut report = format!(
        "from a failure to its replacement, {PODS} pods, medians of {failures} in ms\n\
         contender     total  until sent  create  other writes\n"
    );
    let [ours, theirs] = CONTENDERS.map(|namespace| {
        let all = replacements(&audit, namespace);
        let median_of = |value: fn(&Replacement) -> f64| {
            median(all.iter().map(value).collect()).expect("a pod has failed")
        };
        let total = median_of(|one| one.until_sent + one.create);
        report += &format!(
            "{namespace:<11} {total:7.1} {:11.1} {:7.1} {:13}\n",
            median_of(|one| one.until_sent),
            median_of(|one| one.create),
            median_of(|one| f64::from(one.other_writes)),
        );
        total
    });
    report + &format!("evenkeel / replica-set: {:.2}", ours / theirs)
}

/// The steps of one replacement, as the API server's audit log shows them.
struct Replacement {
    /// Milliseconds from the arrival of the status patch to the arrival of the create. The server
    /// stores the patch and sends the watch event, and the contender reacts.
    until_sent: f64,
    /// Milliseconds that the server took for the create.
    create: f64,
    /// Number of other writes in the namespace that arrived before the create was answered.
    other_writes: u32,
}

async fn pod_names(env: &TestEnv, namespace: &str) -> Vec<String> {
    let path = format!("/api/v1/namespaces/{namespace}/pods");
    let list = env.admin.get(&path).await.expect("a list");
    let pods = list["items"].as_array().expect("items").iter();
    pods.filter_map(|pod| Some(pod["metadata"]["name"].as_str()?.to_owned()))
        .collect()
}

/// Returns the replacement of each failed pod in `namespace`.
fn replacements(audit: &[AuditEvent], namespace: &str) -> Vec<Replacement> {
    let creates = created(audit, namespace);
    let events = || audit.iter().filter(|event| event.namespace() == namespace);
    events()
        .filter(|event| event.verb == "patch" && event.subresource() == "status")
        .map(|failure| {
            let create = creates
                .iter()
                .find(|create| create.requested > failure.requested)
                .expect("the failed pod is replaced");
            let is_other_write = |event: &&AuditEvent| {
                ["delete", "update", "patch"].contains(&&*event.verb)
                    && event.requested > failure.requested
                    && event.requested < create.responded
            };
            let until_sent = create.requested.duration_since(failure.requested);
            let in_server = create.responded.duration_since(create.requested);
            Replacement {
                until_sent: until_sent.as_secs_f64() * 1000.0,
                create: in_server.as_secs_f64() * 1000.0,
                other_writes: events().filter(is_other_write).map(|_| 1).sum(),
            }
        })
        .collect()
}
