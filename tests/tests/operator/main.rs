//! The operator on a real, locked-down control plane with KWOK nodes, used through kubectl. No program
//! runs in the pods, so the test sends their reports.
//!
//! `cargo test -p evenkeel-tests --test operator`. With `-- --ignored --nocapture many_fleets`, it runs the
//! benchmark instead; `FLEETS` sets its size.

mod account;
mod administration;
mod benchmark;
mod differential;
mod drains;
mod evictions;
mod hardening;
mod karpenter;
mod kit;
mod probe_benchmark;
mod releases;
mod reporters;
mod restrictions;
mod secrets;
mod upgrade;
mod workloads;

use evenkeel_tests::{
    compliant,
    control_plane::{ControlPlane, should_skip_without_kubectl},
};
use futures::future::join_all;
use kit::{Cluster, TIMEOUT, Worker, condition, fleet, items, text};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces";

/// The steps build on each other, because a control plane is expensive. The workers of the Fleet in
/// `shop` report, and those of its namesake in `other` never do.
#[tokio::test(flavor = "multi_thread")]
async fn fleet_from_apply_to_delete() {
    if should_skip_without_kubectl("fleet_from_apply_to_delete") {
        return;
    }
    let plane = ControlPlane::builder().scheduler(true).kwok_nodes(2);
    let mut cluster = Cluster::start(plane, &["shop", "other"]).await;
    // Only the garbage collector runs, so no controller removes the taint of new nodes.
    let controllers = ["--controllers=garbagecollector"];
    cluster.plane.start_controller_manager(&controllers);
    for node in ["kwok-0", "kwok-1"] {
        let (path, patch) = (
            format!("/api/v1/nodes/{node}"),
            json!({"spec": {"taints": null}}),
        );
        cluster.admin.merge(&path, &patch).await.expect("a node");
    }
    apply_and_inspect(&mut cluster).await;
    refuse_forbidden_fleets(&cluster).await;
    accept_only_own_tokens(&cluster).await;
    serve_a_burst_of_reports(&cluster).await;
    scale_workers_that_never_report(&cluster).await;
    let busy = scale_in_around_busy_workers(&cluster).await;
    write_only_lease_renewals(&cluster).await;
    survive_invalid_edit_and_kill(&mut cluster, &busy).await;
    roll_out_around_busy_worker(&cluster, &busy[..1]).await;
    drain_a_node(&cluster).await;
    explain_pods_that_the_server_rejects(&cluster).await;
    delete_and_recreate(&mut cluster).await;
}

fn is_ready_with(count: usize) -> impl Fn(&[Worker], &Value) -> bool {
    move |workers, fleet| {
        let is_counted = fleet["status"]["replicas"] == count;
        workers.len() == count && is_counted && condition(fleet, "Ready").is_some()
    }
}

fn apply(namespace: &str, fleet: &Value) -> String {
    format!("echo '{fleet}' | kubectl -n {namespace} apply -f -")
}

fn patch(spec: Value) -> String {
    let patch = json!({"spec": spec});
    format!("kubectl -n shop patch fleet tasks --type=merge -p '{patch}'")
}

/// Returns a script that deletes the Fleet `tasks` without waiting for its workers.
fn force_deletion(namespace: &str) -> String {
    format!(
        "kubectl -n {namespace} delete fleet tasks
        kubectl -n {namespace} delete lease evenkeel-tasks --ignore-not-found"
    )
}

fn with_container(name: &str, image: &str) -> Value {
    json!({"template": {"spec": {"containers": [compliant::container(name, image)]}}})
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is not in:\n{text}");
}

async fn apply_and_inspect(cluster: &mut Cluster) {
    cluster.sh(&apply("shop", &fleet("tasks", 4)));
    let unobserved = cluster.tasks("shop").await;
    assert_eq!(unobserved["status"]["observedGeneration"], -1);
    assert_has(&cluster.sh("evenkeel explain tasks -n shop"), "not applied");
    // This Fleet exceeds the recursion limit of JSON decoders, and must not affect the others.
    let mut nested = fleet("nested", 1);
    let value = (0..200).fold(json!(1), |inner, _| json!({"a": inner}));
    nested["spec"]["template"]["spec"]["overhead"]["cpu"] = value;
    cluster.sh(&apply("shop", &nested));
    cluster.sh(&apply("other", &fleet("tasks", 2)));
    cluster.start_operator();
    cluster
        .work_until("it is ready", &[], is_ready_with(4))
        .await;
    cluster.sh("kubectl -n shop wait fleet/tasks --for=condition=Ready --timeout=120s");
    cluster.sh(
        "kubectl -n shop wait fleet/nested --for=condition=Stalled --timeout=120s
        kubectl -n shop delete fleet nested",
    );
    for (namespace, count) in [("shop", 4), ("other", 2)] {
        let labels = format!(r#"namespace="{namespace}",fleet="tasks",group="workers""#);
        let series = format!("evenkeel_executors_desired{{{labels}}} {count}\n");
        let is_exported = async || cluster.metrics().await.contains(&series);
        cluster.until(&series, is_exported).await;
    }
    let table = cluster.sh("kubectl -n shop get ekf");
    let table = table.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_has(
        &table,
        "DESIRED CURRENT READY UP-TO-DATE BUSY DRAINING STATUS AGE tasks 4 4 4 4",
    );
    let event = "kubectl -n shop describe fleet tasks | grep 'Normal *Available'";
    cluster.until_ok(event).await;
    let help = "kubectl explain fleet.spec.roll.maxSurge | grep 'above the target'";
    cluster.until_ok(help).await;
    let scale = cluster.sh("kubectl -n shop get fleet tasks --subresource=scale -o json");
    assert_has(&scale, "evenkeel.dev/fleet=tasks");
    assert_has(&cluster.sh("evenkeel status tasks -n shop"), "workers  4 ");
    assert_has(
        &cluster.refused("evenkeel status mail -n shop"),
        "no Fleet mail",
    );
}

async fn refuse_forbidden_fleets(cluster: &Cluster) {
    for key in ["cluster", "namespace", "owner", "lease", "simulation"] {
        let mut forbidden = fleet("forbidden", 1);
        forbidden["spec"][key] = "process".into();
        let refusal = cluster.refused(&apply("shop", &forbidden));
        assert_has(&refusal, &format!("unknown field \"spec.{key}\""));
    }
    for name in ["1st", "a.b", &"a".repeat(41)] {
        assert_has(
            &cluster.refused(&apply("shop", &fleet(name, 1))),
            "DNS label",
        );
    }
    cluster.sh(&apply("system", &fleet("tasks", 1)));
    cluster.sh("kubectl -n system wait fleet/tasks --for=condition=Stalled --timeout=120s");
    assert_eq!(cluster.sh("kubectl -n system get pods -o name"), "");

    cluster.sh(
        "kubectl -n shop create role fleets --verb='*' --resource=fleets,fleets/scale
        kubectl -n shop create rolebinding fleets --role=fleets --user=guest",
    );
    let create = apply("shop", &fleet("guest", 1)) + " --as=guest --dry-run=server";
    let edit = patch(with_container("worker", "guest:1")) + " --as=guest --dry-run=server";
    for command in [create, edit] {
        let refused = format!("{command} 2>&1 | grep 'requires permission to create pods'");
        cluster.until_ok(&refused).await;
    }
    cluster.sh("kubectl -n shop scale fleet/tasks --replicas=4 --as=guest
        kubectl -n shop label fleet/tasks team=a --as=guest");
}

async fn accept_only_own_tokens(cluster: &Cluster) {
    cluster.sh("kubectl -n other wait fleet/tasks --for=condition=Ready --timeout=120s");
    let (own, other) = (
        cluster.workers("shop").await,
        cluster.workers("other").await,
    );
    let path = format!("{}?state=idle", own[0].path);
    assert_eq!(cluster.post(&path, &own[0].token).await.0, 200);
    assert_eq!(cluster.post(&path, &own[1].token).await.0, 403);
    for token in [&*other[0].token, &other[1].token, ""] {
        assert_eq!(cluster.post(&path, token).await.0, 401);
    }
    for path in [
        &*own[0].path.replace("/work", "/kill"),
        "/v1/fleet/shutdown",
    ] {
        assert_eq!(cluster.post(path, &own[0].token).await.0, 404);
    }
}

/// Workers that were started together report at the same time.
async fn serve_a_burst_of_reports(cluster: &Cluster) {
    let worker = &cluster.workers("shop").await[0];
    let path = format!("{}?state=idle", worker.path);
    let reports = (0..300).map(|_| cluster.post(&path, &worker.token));
    for (code, body) in join_all(reports).await {
        // On a slow machine, a report may wait too long for its turn. None may be dropped.
        assert!(code == 200 || code == 503, "{code}: {body}");
    }
}

/// Returns the two busy workers, which are all that is left.
async fn scale_in_around_busy_workers(cluster: &Cluster) -> Vec<Worker> {
    let workers = cluster.workers("shop").await;
    // Whether the oldest or the newest pods were preferred, one of these would go.
    let busy = vec![workers[0].clone(), workers[3].clone()];
    let both_busy = |_: &[Worker], fleet: &Value| fleet["status"]["busyReplicas"] == 2;
    cluster.work_until("two are busy", &busy, both_busy).await;
    cluster.sh("kubectl -n shop scale fleet/tasks --replicas=2");
    cluster
        .work_until("the idle ones are gone", &busy, is_ready_with(2))
        .await
}

async fn survive_invalid_edit_and_kill(cluster: &mut Cluster, busy: &[Worker]) {
    cluster.sh(&patch(with_container("Not Valid", "worker:2")));
    let is_stalled = |_: &[Worker], fleet: &Value| condition(fleet, "Stalled").is_some();
    cluster.work_until("it is stalled", busy, is_stalled).await;
    let field = "spec.template.spec.containers[0].name";
    assert_has(&cluster.sh("evenkeel explain tasks -n shop"), field);
    let scaled = cluster.sh("evenkeel scale tasks workers=2 -n shop 2>&1");
    assert_has(&scaled, "spec is invalid");
    let event = "kubectl -n shop describe fleet tasks | grep 'Warning *InvalidSpec'";
    cluster.until_ok(event).await;

    cluster.take_operator().kill().await;
    // The next operator knows the last valid spec only from the status.
    cluster.sh(&patch(json!({"startTimeout": "5m"})));
    cluster.start_operator();
    cluster
        .work_until("it is still stalled", busy, is_stalled)
        .await;
    for replicas in [3, 2] {
        cluster.sh(&patch(json!({"replicas": replicas})));
        let is_scaled = |workers: &[Worker], fleet: &Value| {
            workers.len() == replicas && fleet["status"]["busyReplicas"] == 2
        };
        cluster.work_until("it still scales", busy, is_scaled).await;
    }
    cluster.sh(&patch(with_container("worker", "worker:1")));
    let is_adopted = async || {
        let fleet = cluster.tasks("shop").await;
        condition(&fleet, "Ready").is_some() && fleet["status"]["readyReplicas"] == 2
    };
    cluster.until("they are adopted", is_adopted).await;
    assert_eq!(cluster.workers("shop").await, busy);
    let is_accepted = async || cluster.report(&busy[0], "busy").await == "continue";
    cluster
        .until("the old token is accepted", is_accepted)
        .await;
}

async fn roll_out_around_busy_worker(cluster: &Cluster, busy: &[Worker]) {
    let scaled = cluster.sh("evenkeel scale fleet/tasks +1 -n shop");
    assert_has(&scaled, "scaled to 3 executors (was 2)");
    cluster
        .work_until("there are three", busy, |workers, fleet| {
            is_ready_with(3)(workers, fleet) && fleet["status"]["busyReplicas"] == 1
        })
        .await;
    cluster.sh(&patch(with_container("worker", "worker:2")));
    let outdated = |workers: &[Worker]| workers.iter().filter(|it| it.image == "worker:1").count();
    cluster
        .work_until("only the busy one is outdated", busy, |workers, fleet| {
            outdated(workers) == 1 && condition(fleet, "Ready").is_some()
        })
        .await;
    cluster
        .work_until("the rollout is complete", &[], |workers, fleet| {
            outdated(workers) == 0 && is_ready_with(3)(workers, fleet)
        })
        .await;
}

async fn scale_workers_that_never_report(cluster: &Cluster) {
    cluster.sh(
        "kubectl -n other wait fleet/tasks --for=condition=Reporting=False --timeout=120s
        kubectl -n other scale fleet/tasks --replicas=1",
    );
    let has_one = async || cluster.workers("other").await.len() == 1;
    cluster.until("one worker is left", has_one).await;
}

async fn write_only_lease_renewals(cluster: &Cluster) {
    let get = async |path: String| cluster.admin.get(&path).await.expect("the object");
    let (mut unchanged, mut renewals) = (Value::Null, BTreeSet::new());
    let mut own_renewals = BTreeSet::new();
    let is_quiet = async || {
        let lease = get(format!("{LEASES}/other/leases/evenkeel-tasks")).await;
        let leader = get(format!("{LEASES}/system/leases/evenkeel-operator.leader")).await;
        let fleet = cluster.tasks("other").await;
        assert_eq!(lease["spec"]["leaseDurationSeconds"], 60);
        let current = json!([
            fleet["metadata"]["resourceVersion"],
            lease["metadata"]["ownerReferences"],
            lease["metadata"]["annotations"]["evenkeel.dev/fleet-resource"]
        ]);
        if current != unchanged {
            unchanged = current;
            renewals.clear();
        }
        renewals.insert(text(&leader["spec"]["renewTime"]));
        own_renewals.insert(text(&lease["spec"]["renewTime"]));
        renewals.len() > 3 && own_renewals.len() > 1
    };
    cluster.until("only the Leases are renewed", is_quiet).await;
    assert_eq!(items(&unchanged[1]).len(), 2, "{unchanged}");
}

async fn explain_pods_that_the_server_rejects(cluster: &Cluster) {
    let before = cluster.workers("shop").await;
    let with_policy = |policy: Value| patch(json!({"template": {"spec": {"dnsPolicy": policy}}}));
    cluster.sh(&with_policy("Invalid".into()));
    let is_explained = |_: &[Worker], fleet: &Value| {
        let conditions = fleet["status"]["conditions"].to_string();
        conditions.contains("spec.template: spec.dnsPolicy")
            && condition(fleet, "Stalled").is_some()
    };
    let workers = cluster
        .work_until("the status says why", &[], is_explained)
        .await;
    assert_eq!(workers, before);
    // The last valid template still replaces lost workers.
    cluster.sh(&format!("kubectl -n shop delete pod {}", before[0].name));
    let is_replaced = |workers: &[Worker], _: &Value| workers.len() == 3 && workers != before;
    cluster.work_until("it is replaced", &[], is_replaced).await;
    cluster.sh(&with_policy(Value::Null));
    cluster
        .work_until("it is ready again", &[], is_ready_with(3))
        .await;
}

async fn drain_a_node(cluster: &Cluster) {
    let node = cluster.sh("kubectl -n shop get pods -o jsonpath='{.items[0].spec.nodeName}'");
    cluster.sh(&format!("kubectl drain {node} --timeout=120s"));
    cluster
        .work_until("they are replaced", &[], is_ready_with(3))
        .await;
}

async fn delete_and_recreate(cluster: &mut Cluster) {
    // After a forced deletion, a new Fleet may meet the pods of its namesake. It adopts those that
    // the garbage collector has not deleted yet.
    cluster.sh(&force_deletion("shop"));
    cluster.sh(&apply("shop", &fleet("tasks", 1)));
    let owners = "kubectl -n shop get pods -o jsonpath={..ownerReferences[*].uid}";
    cluster
        .work_until("only the new Fleet has a worker", &[], |workers, fleet| {
            is_ready_with(1)(workers, fleet)
                && cluster
                    .sh(owners)
                    .contains(&text(&fleet["metadata"]["uid"]))
        })
        .await;

    let has_one = async || cluster.workers("other").await.len() == 1;
    cluster
        .until("the other Fleet has its worker", has_one)
        .await;
    cluster.sh(&force_deletion("shop"));
    let is_removed = async || !cluster.metrics().await.contains(r#"namespace="shop""#);
    cluster.until("its metrics are removed", is_removed).await;
    let before = cluster.workers("other").await;
    let operator = cluster.take_operator();
    operator.signal(Signal::TERM);
    assert_eq!(operator.wait_with_output(TIMEOUT).await.code(), Some(0));
    assert_eq!(cluster.workers("other").await, before);
    // A forced deletion needs no operator.
    cluster.sh(&force_deletion("other"));
    cluster
        .until_ok("test -z \"$(kubectl -n other get pods,leases -o name)\"")
        .await;
}
