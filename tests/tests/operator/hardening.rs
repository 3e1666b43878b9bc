//! Tests the schema, the workers' identity, the status and the operator's readiness through mistakes
//! and restores.

use crate::{
    apply, assert_has, is_ready_with,
    kit::{Cluster, Worker, condition, fleet, fleets},
    patch,
};
use evenkeel_tests::{
    control_plane::{ControlPlane, should_skip_without_kubectl},
    free_port,
};
use serde_json::{Value, json};
use std::{fs, path::Path};

const PODS: &str = "/api/v1/namespaces/shop/pods";

/// Starts a cluster whose pods run on a KWOK node, with a garbage collector.
pub async fn cluster_with_node() -> Cluster {
    let mut cluster = Cluster::start(ControlPlane::builder().kwok_nodes(1), &["shop"]).await;
    cluster
        .plane
        .start_controller_manager(&["--controllers=garbagecollector"]);
    cluster
}

pub fn on_node(name: &str, replicas: u64) -> Value {
    let mut fleet = fleet(name, replicas);
    fleet["spec"]["template"]["spec"]["nodeName"] = "kwok-0".into();
    fleet
}

#[tokio::test(flavor = "multi_thread")]
async fn fleet_survives_mistakes_and_restores() {
    if should_skip_without_kubectl("fleet_survives_mistakes_and_restores") {
        return;
    }
    let mut cluster = cluster_with_node().await;
    refuse_mistakes_at_apply(&cluster);
    merge_server_side_applies(&cluster);
    follow_kustomize(&cluster);
    cluster.sh(&apply("shop", &on_node("tasks", 2)));
    let (directory, tls_port) = (tempfile::tempdir().expect("a directory"), free_port());
    cluster.start_operator_with(None, &tls_flags(directory.path(), tls_port));
    let busy = cluster
        .work_until("it is ready", &[], is_ready_with(2))
        .await
        .remove(0);
    report_over_https(&cluster, &busy, tls_port);
    show_the_busy_worker(&cluster, &busy).await;
    keep_tokens_out_of_pods(&cluster, &busy).await;
    report_a_crash(&cluster, &busy).await;
    repair_the_status(&cluster).await;
    refuse_an_oversized_spec(&cluster).await;
    detach_an_unlabeled_pod(&cluster, &busy).await;
    survive_a_restore(&mut cluster, &busy).await;
    wait_for_a_quota_on_secrets(&cluster).await;
    cluster.plane.stop_api_server();
    cluster
        .until("it is no longer ready", async || !cluster.is_ready().await)
        .await;
}

/// Writes a self-signed certificate into `directory`, and returns the flags that use it.
fn tls_flags(directory: &Path, port: u16) -> Vec<String> {
    let pair = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
    let (certificate, key) = (pair.cert.pem(), pair.signing_key.serialize_pem());
    let flags =
        [("cert", &certificate), ("key", &key), ("ca", &certificate)].map(|(name, text)| {
            fs::write(directory.join(name), text).expect("the file is written");
            format!("--tls-{name}-file={}", directory.join(name).display())
        });
    flags
        .into_iter()
        .chain([format!("--tls-listen=127.0.0.1:{port}")])
        .collect()
}

/// The worker trusts only the CA in its pod's environment.
fn report_over_https(
    cluster: &Cluster,
    Worker {
        name, path, token, ..
    }: &Worker,
    port: u16,
) {
    let query = r#"{.spec.containers[0].env[?(@.name=="EVENKEEL_CA_PEM")].value}"#;
    let reply = cluster.sh(&format!(
        "kubectl -n shop get pod {name} -o jsonpath='{query}' | curl -sS --noproxy '*' --cacert /dev/stdin \
         -X POST -H 'Authorization: Bearer {token}' 'https://127.0.0.1:{port}{path}?state=idle'"
    ));
    assert_eq!(reply, "continue");
}

fn refuse_mistakes_at_apply(cluster: &Cluster) {
    let container = "/spec/template/spec/containers/0";
    for (at, field, value, is_valid) in [
        (container, "comand", json!(["celery"]), false),
        (
            container,
            "resources",
            json!({"limits": {"memory": "512MB"}}),
            false,
        ),
        (
            container,
            "resources",
            json!({"limits": {"memory": "512Mi", "cpu": 0.5}}),
            true,
        ),
        (
            container,
            "env",
            json!([{"name": "PORT", "value": 80}]),
            false,
        ),
        ("/spec", "busyTimeout", json!("1 hour"), false),
        ("/spec", "busyTimeout", json!("2d"), false),
        ("/spec", "startTimeout", json!("1.5h"), false),
        ("/spec", "busyTimeout", json!("never"), true),
        ("/spec", "busyTimeout", json!("1h30m"), true),
        ("/spec", "roll", json!({"maxSurge": "25"}), false),
        ("/spec", "roll", json!({"maxSurge": 0}), true),
        (
            "/spec",
            "roll",
            json!({"maxSurge": 0, "maxUnavailable": 0}),
            false,
        ),
        (
            "/spec",
            "roll",
            json!({"maxSurge": 0, "maxUnavailable": "50%"}),
            true,
        ),
        ("/spec", "replica", json!(3), false),
    ] {
        let mut fleet = fleet("checked", 1);
        fleet.pointer_mut(at).expect("a path")[field] = value;
        let validate = format!("echo '{fleet}' | evenkeel validate -");
        for command in [apply("shop", &fleet) + " --dry-run=server", validate] {
            match is_valid {
                true => drop(cluster.sh(&command)),
                false => assert_has(&cluster.refused(&command), field),
            }
        }
    }
}

fn merge_server_side_applies(cluster: &Cluster) {
    for (manager, image, variable) in [("gitops", "worker:1", "A"), ("updater", "worker:2", "B")] {
        let mut fleet = fleet("merged", 0);
        fleet["spec"]["template"]["spec"]["containers"][0] =
            json!({"name": "worker", "image": image, "env": [{"name": variable}]});
        let options = format!(" --server-side --force-conflicts --field-manager={manager}");
        cluster.sh(&(apply("shop", &fleet) + &options));
    }
    let query = "{.spec.template.spec.containers[*]['image','env']}";
    let merged = cluster.sh(&format!(
        "kubectl -n shop get fleet merged -o jsonpath=\"{query}\""
    ));
    assert_eq!(merged, r#"worker:2 [{"name":"A"},{"name":"B"}]"#);
}

fn follow_kustomize(cluster: &Cluster) {
    let mut fleet = fleet("tasks", 1);
    fleet["spec"]["template"]["spec"]["containers"][0]["envFrom"] =
        json!([{"configMapRef": {"name": "settings"}}]);
    let kustomization = json!({
        "components": ["kustomize"], "resources": ["fleet.yaml"],
        "configMapGenerator": [{"name": "settings", "literals": ["A=1"]}],
        "labels": [{"pairs": {"team": "a"}, "includeTemplates": true}],
        "replicas": [{"name": "tasks", "count": 7}], "images": [{"name": "registry.example/worker", "newTag": "2"}],
    });
    let directory = tempfile::tempdir().expect("a directory");
    let path = directory.path().display();
    let output = cluster.sh(&format!(
        "cp -r adapters/helm/kustomize {path}; cd {path}
        echo '{fleet}' >fleet.yaml; echo '{kustomization}' >kustomization.yaml; kubectl kustomize"
    ));
    let objects: Vec<Value> = evenkeel::file::documents(&output, "output").expect("YAML");
    let (spec, name) = (&objects[1]["spec"], &objects[0]["metadata"]["name"]);
    let container = &spec["template"]["spec"]["containers"][0];
    assert_ne!(name, "settings");
    assert_eq!(container["envFrom"][0]["configMapRef"]["name"], *name);
    assert_eq!(
        (&container["image"], &spec["replicas"]),
        (&json!("registry.example/worker:2"), &json!(7))
    );
    assert_eq!(spec["template"]["metadata"]["labels"]["team"], "a");
}

async fn show_the_busy_worker(cluster: &Cluster, busy: &Worker) {
    let list = "kubectl -n shop get pods -l evenkeel.dev/state=busy -o name";
    let is_shown =
        |_: &[Worker], _: &Value| cluster.sh(list).trim() == format!("pod/{}", busy.name);
    cluster
        .work_until("its label says so", std::slice::from_ref(busy), is_shown)
        .await;
    let table = cluster.sh("evenkeel status tasks -n shop --executors | grep 'busy$'");
    assert_has(&table, &busy.name);
    assert_has(
        &cluster.refused("evenkeel logs tasks 9-9 -n shop"),
        "no longer exists",
    );
}

async fn keep_tokens_out_of_pods(cluster: &Cluster, busy: &Worker) {
    let readable = cluster.sh("kubectl -n shop get pods,fleets,leases,events -o json");
    assert!(!readable.contains(&busy.token));
    let path = format!("{}?state=drained", busy.path);
    assert_eq!(cluster.post(&path, "guessed").await.0, 401);
    cluster
        .until_ok("kubectl -n shop get fleet tasks -o json | grep ReportsRefused")
        .await;
    let series = r#"evenkeel_refused_reports_total{namespace="shop",fleet="tasks"} 1"#;
    assert_has(&cluster.metrics().await, series);
    assert_has(&cluster.operator().tail(), "its token is invalid");
}

async fn report_a_crash(cluster: &Cluster, worker: &Worker) {
    let status = json!({"name": "worker", "image": "worker:1", "imageID": "", "ready": true, "restartCount": 1,
        "state": {"running": {}}, "lastState": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}});
    let status = json!({"containerStatuses": [status]});
    cluster
        .admin
        .patch_status("shop", &worker.name, status)
        .await
        .expect("the pod exists");
    let event = format!("ContainerCrashed.*{}.*137 (OOMKilled)", worker.name);
    cluster
        .until_ok(&format!(
            "kubectl -n shop describe fleet tasks | grep '{event}'"
        ))
        .await;
}

async fn repair_the_status(cluster: &Cluster) {
    let wrong = json!({"status": {"readyReplicas": 0, "conditions": null, "acceptedSpec": null}});
    let path = format!("{}/tasks/status", fleets("shop"));
    cluster.admin.merge(&path, &wrong).await.expect("a status");
    let is_repaired = async || {
        let fleet = cluster.tasks("shop").await;
        let status = &fleet["status"];
        condition(&fleet, "Ready").is_some()
            && status["readyReplicas"] == 2
            && status["acceptedSpec"].is_string()
    };
    cluster.until("the status is repaired", is_repaired).await;
}

async fn refuse_an_oversized_spec(cluster: &Cluster) {
    let mut large = on_node("large", 1);
    large["spec"]["template"]["spec"]["containers"][0]["args"] = json!(["x".repeat(300 << 10)]);
    cluster
        .admin
        .post(&fleets("shop"), &large)
        .await
        .expect("a Fleet");
    cluster
        .until_ok("evenkeel explain large -n shop | grep 'limit of 256 KiB'")
        .await;
}

async fn detach_an_unlabeled_pod(cluster: &Cluster, busy: &Worker) {
    let pod = async || {
        cluster
            .admin
            .get(&format!("{PODS}/{}", busy.name))
            .await
            .expect("the pod")
    };
    let label = |change| {
        cluster.sh(&format!(
            "kubectl -n shop label pod {} evenkeel.dev/fleet{change}",
            busy.name
        ))
    };
    label("-");
    let is_disowned = async || pod().await["metadata"]["ownerReferences"].is_null();
    cluster.until("it has no owner", is_disowned).await;
    let kept = std::slice::from_ref(busy);
    cluster
        .work_until("it is replaced", kept, |workers, _| workers.len() == 3)
        .await;
    label("=tasks");
    cluster
        .work_until("an idle worker goes", kept, is_ready_with(2))
        .await;
}

/// The Fleet gets a new UID and loses its status, and the operator loses its key.
async fn survive_a_restore(cluster: &mut Cluster, busy: &Worker) {
    cluster.sh("kubectl -n shop delete fleet tasks --cascade=orphan");
    cluster
        .until_ok("! kubectl -n shop get lease evenkeel-tasks")
        .await;
    cluster.take_operator().kill().await;
    cluster.sh("kubectl -n system delete secret evenkeel-operator");
    cluster.sh(&apply("shop", &on_node("tasks", 0)));
    cluster.start_operator();
    cluster.sh("kubectl -n shop wait fleet/tasks --for=condition=Ready --timeout=120s");
    // Neither worker has reported to this operator.
    assert_eq!(cluster.workers("shop").await.len(), 2);
    let kept = std::slice::from_ref(busy);
    cluster
        .work_until("the idle worker is gone", kept, |workers, _| {
            workers.len() == 1
        })
        .await;
    assert_eq!(cluster.report(busy, "busy").await, "stop");
    // The container has restarted, so its confirmation would be doubted for a while.
    cluster.sh(&format!("kubectl -n shop delete pod {}", busy.name));
    cluster
        .until_ok("test -z \"$(kubectl -n shop get secrets -o name)\"")
        .await;
}

async fn wait_for_a_quota_on_secrets(cluster: &Cluster) {
    crate::restrictions::limit_secrets(cluster, "shop", 0).await;
    cluster
        .until_ok("! kubectl -n shop create secret generic any --dry-run=server")
        .await;
    cluster.sh(&patch(json!({"replicas": 1})));
    cluster
        .until_ok("kubectl -n shop describe fleet tasks | grep 'SecretFailed.*quota'")
        .await;
    assert_eq!(cluster.workers("shop").await, []);
    cluster.sh("kubectl -n shop delete quota secrets");
    cluster
        .work_until("a worker runs", &[], is_ready_with(1))
        .await;
}
