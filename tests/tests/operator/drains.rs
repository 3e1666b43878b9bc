//! The standing budget, without the webhook: a busy worker is never evicted, and an administrator is never trapped.

use crate::{
    apply, assert_has, is_ready_with,
    kit::{Cluster, OPERATOR_USER, Worker, fleet, items, text},
    patch,
};
use evenkeel_tests::control_plane::{ControlPlane, should_skip_without_kubectl};
use serde_json::{Value, json};

const BUDGET: &str = "kubectl -n shop get pdb evenkeel-tasks";

#[tokio::test(flavor = "multi_thread")]
async fn drain_waits_for_busy_workers_and_can_be_ended() {
    if should_skip_without_kubectl("drain_waits_for_busy_workers_and_can_be_ended") {
        return;
    }
    let plane = ControlPlane::builder().scheduler(true).kwok_nodes(2);
    let mut cluster = Cluster::start(plane, &["shop"]).await;
    let controllers = ["--controllers=garbagecollector,disruption"];
    cluster.plane.start_controller_manager(&controllers);
    // No controller runs that would remove this taint.
    cluster.sh("kubectl taint nodes --all node.kubernetes.io/not-ready-");
    let mut tasks = fleet("tasks", 1);
    tasks["spec"]["surviveDrains"] = true.into();
    tasks["spec"]["template"]["metadata"]["labels"]["app"] = "tasks".into();
    cluster.sh(&apply("shop", &tasks));
    cluster.start_operator();
    let busy = cluster
        .work_until("it is ready", &[], is_ready_with(1))
        .await;

    let message = until_reason(&cluster, &busy, "DrainProtection", "NotPermitted").await;
    assert_has(&message, "drainProtection");
    cluster.refused(BUDGET);
    grant_permissions(&cluster);
    until_reason(&cluster, &busy, "DrainProtection", "Protected").await;

    cancel_by_uncordon(&cluster, &busy).await;
    finish_after_the_task(&mut cluster, &busy).await;
    report_a_second_budget(&cluster).await;

    cluster.sh("kubectl -n shop delete pdb evenkeel-tasks");
    cluster.until_ok(BUDGET).await;
    // The field takes effect although the spec is invalid.
    let invalid = json!({"port": 80, "metric": "sum(tasks)"});
    cluster.sh(&patch(json!({"surviveDrains": false, "probe": invalid})));
    cluster.until_ok(&format!("! {BUDGET}")).await;
    until_reason(&cluster, &[], "DrainProtection", "NoWebhook").await;
    keep_a_foreign_budget(&cluster).await;
    // The operator's option applies to every Fleet.
    cluster.take_operator().kill().await;
    cluster.start_operator_with(None, &["--standing-budgets".to_owned()]);
    until_reason(&cluster, &[], "DrainProtection", "Protected").await;
    cluster.sh("kubectl -n shop delete fleet tasks --cascade=orphan --wait=false");
    cluster.until_ok(&format!("! {BUDGET}")).await;
}

/// Waits until a condition has this reason. Returns its message.
pub async fn until_reason(cluster: &Cluster, busy: &[Worker], kind: &str, reason: &str) -> String {
    let find = |fleet: &Value| {
        let mut conditions = items(&fleet["status"]["conditions"]).iter();
        let found = conditions.find(|it| it["type"] == kind);
        found.cloned().unwrap_or_default()
    };
    let has_reason = |_: &[Worker], fleet: &Value| text(&find(fleet)["reason"]) == reason;
    let what = format!("{kind} has the reason {reason:?}");
    cluster.work_until(&what, busy, has_reason).await;
    text(&find(&cluster.tasks("shop").await)["message"])
}

pub fn grant_permissions(cluster: &Cluster) {
    grant(cluster, &["budget", "node", "node-event"]);
}

/// Grants the operator these rules of the chart.
pub fn grant(cluster: &Cluster, rules: &[&str]) {
    for name in rules {
        cluster.sh(&format!(
            "{{ printf 'apiVersion: rbac.authorization.k8s.io/v1\\nkind: ClusterRole\\nmetadata: {{name: {name}}}\\nrules:\\n'
               cat adapters/helm/files/{name}-rules.yaml; }} | kubectl apply -f -
            kubectl create clusterrolebinding {name} --clusterrole={name} --user={OPERATOR_USER} \
                --dry-run=client -o yaml | kubectl apply -f -"
        ));
    }
}

pub fn node_of(cluster: &Cluster, worker: &Worker) -> String {
    let name = &worker.name;
    cluster.sh(&format!(
        "kubectl -n shop get pod {name} -o jsonpath={{.spec.nodeName}}"
    ))
}

async fn cancel_by_uncordon(cluster: &Cluster, busy: &[Worker]) {
    let node = node_of(cluster, &busy[0]);
    // The other node comes first, or the replacement could still be scheduled there.
    let other = if node == "kwok-0" { "kwok-1" } else { "kwok-0" };
    cluster.sh(&format!("kubectl cordon {other} && kubectl cordon {node}"));
    let message = until_reason(cluster, busy, "DelayingDrain", "WorkersOnNode").await;
    let expected = format!(
        "pod {} on node {node} waits for its replacement",
        busy[0].name
    );
    assert_eq!(message, expected);
    cluster
        .until_ok("kubectl -n shop get pods | grep Pending")
        .await;
    // The taint keeps the replacement pending. If it became available before the operator has seen
    // the uncordon, the busy worker would drain, as MOVE requires.
    cluster.sh(&format!(
        "kubectl taint node {node} full=true:NoSchedule && kubectl uncordon {node}"
    ));
    until_reason(cluster, busy, "DelayingDrain", "NoDrain").await;
    let count = "kubectl -n shop get pods -o name | wc -l";
    let is_alone = |_: &[Worker], _: &Value| cluster.sh(count).trim() == "1";
    cluster
        .work_until("the replacement is gone", busy, is_alone)
        .await;
    assert_eq!(cluster.report(&busy[0], "busy").await, "continue");
    cluster.sh(&format!(
        "kubectl taint node {node} full- && kubectl uncordon {other}"
    ));
}

async fn finish_after_the_task(cluster: &mut Cluster, busy: &[Worker]) {
    let drain = format!("kubectl drain {} --timeout=2s", node_of(cluster, &busy[0]));
    cluster.take_operator().kill().await;
    expect_blocked(cluster, &drain).await;
    cluster.start_operator();
    let is_chosen = |workers: &[Worker], fleet: &Value| {
        let conditions = fleet["status"]["conditions"].to_string();
        workers.len() == 2 && conditions.contains("waits for the end of its tasks")
    };
    cluster
        .work_until("the worker is chosen", busy, is_chosen)
        .await;
    // The Fleet has a surplus worker now.
    expect_blocked(cluster, &drain).await;
    assert_eq!(cluster.report(&busy[0], "busy").await, "stop");
    cluster.report(&busy[0], "drained").await;
    cluster.until_ok(&drain).await;
    until_reason(cluster, &[], "DelayingDrain", "NoDrain").await;
}

/// Every attempt must fail. On a slow machine, one may time out before it has tried to evict.
async fn expect_blocked(cluster: &Cluster, drain: &str) {
    let is_blocked = async || cluster.refused(drain).contains("disruption budget");
    cluster
        .until("the budget blocks the drain", is_blocked)
        .await;
}

/// A user's budget that has the name of the Fleet's is neither changed nor deleted.
async fn keep_a_foreign_budget(cluster: &Cluster) {
    cluster.sh("kubectl -n shop create pdb evenkeel-tasks --selector=app=x --min-available=1");
    cluster.sh(&patch(json!({"surviveDrains": true, "probe": null})));
    until_reason(cluster, &[], "DrainProtection", "ConflictingBudget").await;
    cluster.sh(&patch(json!({"surviveDrains": false})));
    until_reason(cluster, &[], "DrainProtection", "NoWebhook").await;
    cluster.sh("kubectl -n shop delete pdb evenkeel-tasks");
}

async fn report_a_second_budget(cluster: &Cluster) {
    cluster.sh("kubectl -n shop create pdb old --selector=app=tasks --max-unavailable=1");
    let message = until_reason(cluster, &[], "DrainProtection", "ConflictingBudget").await;
    assert_has(&message, "PodDisruptionBudget old ");
    cluster.sh("kubectl -n shop delete pdb old");
}
