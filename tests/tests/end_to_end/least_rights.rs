//! A fleet as Spark's allocator configures it, under the Role that Spark's operators grant.

use crate::TIMEOUT;
use evenkeel_tests::{
    compliant::{self, NAME_LABEL},
    end_to_end::{Fleet, Line, TestEnv, wait_until},
};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::path::PathBuf;

const USER: &str = "nobody-much";
const PLACEHOLDER: &str = "2147480001";
const CLASS: &str = "least-rights";

/// Writes a fleet file with two executors whose pod names start with `prefix`.
fn fleet_file(fleet: &Fleet, prefix: &str) -> PathBuf {
    let mut container = compliant::container("executor", "spark:4");
    container["env"] = json!([{"name": "SPARK_EXECUTOR_ID", "value": PLACEHOLDER}]);
    container["volumeMounts"] = json!([{"name": "spill", "mountPath": "/data"}]);
    let labels = json!({"spark-exec-id": PLACEHOLDER, "app.kubernetes.io/managed-by": "Helm", NAME_LABEL: "spark"});
    let group = json!({
        "target": 2, "number_placeholder": PLACEHOLDER, "inject_env": false,
        "claims": {"size": "1Gi", "storage_class": CLASS, "wait": true, "volume": "spill", "fs_group": 1000,
            "access_mode": "ReadWriteOncePod", "labels": {"app": "a"}, "annotations": {"note": "n"}},
        "template": {"metadata": {"labels": labels}, "spec": {
            "hostname": format!("{prefix}{PLACEHOLDER}"), "containers": [container],
            "securityContext": {"capabilities": "a field that a pod does not have"},
            "volumes": [{"name": "spill", "persistentVolumeClaim": {"claimName": "OnDemand"}}],
        }},
    });
    let config = json!({"lease_file": fleet.path("lease.json"), "events": "off",
        "pod_name_prefix": prefix, "strict_fields": false});
    fleet.file_with_group(group, "delete", config)
}

async fn create_volumes(env: &TestEnv) {
    for number in 0..2 {
        let volume = json!({
            "apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": {"name": format!("{CLASS}-{}-{number}", env.round)},
            "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOncePod"],
                "storageClassName": CLASS, "hostPath": {"path": "/tmp/none"}},
        });
        let created = env.admin.post("/api/v1/persistentvolumes", &volume).await;
        created.expect("created");
    }
}

async fn list(env: &TestEnv, fleet: &Fleet, kind: &str) -> Vec<Value> {
    let path = format!("/api/v1/namespaces/{}/{kind}", fleet.name);
    let list = env.admin.get(&path).await.expect("a list");
    list["items"].as_array().expect("items").clone()
}

/// Without rights for Leases, Events, logs or `deletecollection`, the fleet reaches its target,
/// survives a crash of the command, reuses its claims and leaves nothing behind, without a warning.
pub async fn without_leases_and_events(env: &mut TestEnv) {
    let rules = json!([{"apiGroups": [""],
        "resources": ["pods", "configmaps", "services", "persistentvolumeclaims"],
        "verbs": ["get", "list", "watch", "create", "update", "patch", "delete"]}]);
    // Other cases use the same account, with other permissions.
    let earlier = env.plane.audit().len();
    let kubeconfig = env.user(USER, rules).await;
    create_volumes(env).await;
    let fleet = env.fleet("least-rights").await;
    let prefix = format!("{}-exec-", "long".repeat(50));
    let file = fleet_file(&fleet, &prefix);
    let run = || {
        let run = fleet.run_with_kubeconfig(&file, &kubeconfig);
        run.args(["--format", "json"])
    };
    let mut first = run().start();
    first
        .wait_for_line("at target", TIMEOUT, Line::at_target)
        .await;
    first.kill().await;
    let names = [1, 2].map(|number| format!("{prefix}{number}"));
    assert_eq!(fleet.pods().await, names);

    let preview = run().arg("--dry-run").run(TIMEOUT).await;
    assert_eq!(preview.out[0].json["keep"], 2, "{}", preview.text());

    let path = format!("{}/{}", fleet.pods_path(), names[0]);
    env.admin.delete(&path, &json!({})).await.expect("deleted");
    let mut second = run().start();
    wait_until("the deleted pod is replaced", TIMEOUT, async || {
        let pods = fleet.pods().await;
        pods.len() == 2 && !pods.contains(&names[0]) && fleet.not_running().await.is_empty()
    })
    .await;
    second
        .wait_for_line("at target", TIMEOUT, Line::at_target)
        .await;
    assert!(fleet.pods().await.contains(&names[1]));

    let claims = list(env, &fleet, "persistentvolumeclaims").await;
    assert_eq!(claims.len(), 2, "{claims:?}");
    for claim in &claims {
        assert_eq!(claim["spec"]["accessModes"], json!(["ReadWriteOncePod"]));
        assert_eq!(claim["metadata"]["labels"]["app"], "a");
        assert_eq!(claim["metadata"]["annotations"]["note"], "n");
    }
    for pod in list(env, &fleet, "pods").await {
        let (labels, spec) = (&pod["metadata"]["labels"], &pod["spec"]);
        let number = labels["spark-exec-id"].as_str().expect("a label");
        let name = format!("{prefix}{number}");
        assert_ne!(name, names[0]);
        assert_eq!(pod["metadata"]["name"], name);
        assert_eq!(spec["hostname"], name[name.len() - 63..]);
        assert_eq!(labels["app.kubernetes.io/managed-by"], "Helm");
        let container = &spec["containers"][0];
        let env = json!([{"name": "SPARK_EXECUTOR_ID", "value": number}]);
        assert_eq!(container["env"], env);
        let mounts = json!([{"name": "spill", "mountPath": "/data"}]);
        assert_eq!(container["volumeMounts"], mounts);
        let claim = &spec["volumes"][0]["persistentVolumeClaim"]["claimName"];
        assert!(claims.iter().any(|each| each["metadata"]["name"] == *claim));
    }

    second.signal(Signal::TERM);
    let output = second.wait_with_output(TIMEOUT).await;
    let text = output.text() + &output.errors();
    assert_eq!(output.code(), Some(0), "{text}");
    for word in ["warning", "permission", "forbidden"] {
        assert!(!text.to_lowercase().contains(word), "{text}");
    }
    wait_until("nothing is left", TIMEOUT, async || {
        fleet.leftovers().await.is_empty()
    })
    .await;
    let audit = env.plane.audit();
    let mut requests = audit[earlier..].iter().filter(|event| event.user() == USER);
    assert!(requests.all(|event| event.resource() != "leases"));
}
