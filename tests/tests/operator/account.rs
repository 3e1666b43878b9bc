//! Tests that a user with the role `edit` gains nothing from the operator's service account.

use crate::{
    assert_has,
    evictions::install_webhook,
    kit::{Cluster, INSTALLATION, fleet},
};
use evenkeel_tests::{
    compliant::{self, NAME_LABEL, REGISTRY},
    control_plane::{ControlPlane, should_skip_without_kubectl},
};
use serde_json::{Value, json};

const ACCOUNT: &str = "evenkeel-operator";
const OPERATOR: &str = "system:serviceaccount:shop:evenkeel-operator";
/// A name that the chart's Deployment could give its pod.
const OPERATOR_POD: &str = "evenkeel-operator-5d78c9869d-x7k2p";
const REFUSAL: &str = "requires permission to patch pods/status";
const GATE: &str = "evenkeel.dev/takes-tasks";

fn object(version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels": {NAME_LABEL: "a"}}, "spec": spec})
}

fn pod_spec(account: &str) -> Value {
    json!({"serviceAccountName": account, "containers": [compliant::container("a", "a:1")]})
}

/// Returns one object of each kind that leads to a pod or a token of `account`.
fn users_of(account: &str) -> Vec<Value> {
    let labels = json!({NAME_LABEL: "a"});
    let template = json!({"metadata": {"labels": labels}, "spec": pod_spec(account)});
    let workload = json!({"selector": {"matchLabels": labels}, "template": template});
    let mut job = json!({"template": template});
    job["template"]["spec"]["restartPolicy"] = "Never".into();
    let cron = json!({"schedule": "@daily", "jobTemplate": {"spec": job}});
    let mut objects = vec![
        object("v1", "Pod", "a", &pod_spec(account)),
        object(
            "v1",
            "ReplicationController",
            "a",
            &json!({"template": template}),
        ),
        object("batch/v1", "Job", "a", &job),
        object("batch/v1", "CronJob", "a", &cron),
        json!({"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
            "metadata": {"name": "a", "annotations": {"kubernetes.io/service-account.name": account}}}),
    ];
    let kinds = ["Deployment", "ReplicaSet", "StatefulSet", "DaemonSet"];
    objects.extend(kinds.map(|kind| object("apps/v1", kind, "a", &workload)));
    for field in ["serviceAccountName", "serviceAccount"] {
        let mut fleet = fleet("a", 1);
        fleet["spec"]["template"]["spec"][field] = account.into();
        objects.push(fleet);
    }
    objects
}

fn create(user: &str, object: &Value) -> String {
    format!("echo '{object}' | kubectl -n shop --as={user} create --dry-run=server -f -")
}

#[tokio::test(flavor = "multi_thread")]
async fn role_edit_gains_nothing_from_the_operators_account() {
    if should_skip_without_kubectl("role_edit_gains_nothing_from_the_operators_account") {
        return;
    }
    let cluster = Cluster::start(ControlPlane::builder(), &["shop"]).await;
    let mut operator_pod = object("v1", "Pod", OPERATOR_POD, &pod_spec(ACCOUNT));
    let mut worker = object("v1", "Pod", "worker", &pod_spec("other"));
    worker["spec"]["readinessGates"] = json!([{"conditionType": GATE}]);
    operator_pod["metadata"]["labels"]["app"] = "operator".into();
    // No controller runs that would fill the role `edit` from its parts. Before a patch, kubectl
    // reads the status, which the operator never does.
    cluster.sh(&format!(
        "kubectl -n shop create serviceaccount {ACCOUNT}
        kubectl -n shop create serviceaccount other
        kubectl -n shop create rolebinding operator --clusterrole={INSTALLATION} --user={OPERATOR}
        kubectl -n shop create rolebinding reads --clusterrole=system:aggregate-to-view --user={OPERATOR}
        kubectl -n shop create role fleets --verb=create --resource=fleets.evenkeel.dev
        kubectl -n shop create rolebinding fleets --role=fleets --user=tenant
        kubectl -n shop create rolebinding view --clusterrole=system:aggregate-to-view --user=tenant
        kubectl -n shop create rolebinding edit --clusterrole=system:aggregate-to-edit --user=tenant
        echo '{operator_pod}{worker}' | kubectl -n shop create -f -"
    ));
    let own_pod = create("tenant", &users_of(ACCOUNT)[0]);
    cluster
        .until_ok(&format!("{own_pod} 2>&1 | grep '{REFUSAL}'"))
        .await;
    for (taken, own) in users_of(ACCOUNT).iter().zip(users_of("other")) {
        assert_has(&cluster.refused(&create("tenant", taken)), REFUSAL);
        cluster.sh(&create("tenant", &own));
    }
    let tenant = "kubectl -n shop --as=tenant";
    for request in [
        format!("create token {ACCOUNT}"),
        format!("set image pod/{OPERATOR_POD} a={REGISTRY}other:1"),
        format!("debug {OPERATOR_POD} --image={REGISTRY}other:1 --profile=restricted"),
        format!("exec {OPERATOR_POD} -- true"),
    ] {
        let output = cluster.refused(&format!("{tenant} {request}"));
        // The role of some versions of Kubernetes lacks ephemeral containers.
        assert!(
            output.contains(REFUSAL) || output.contains("cannot patch resource"),
            "{output}"
        );
    }
    cluster.sh(&format!(
        "{tenant} create token other
        {tenant} create secret generic own
        {tenant} label pod {OPERATOR_POD} team=a"
    ));
    // The operator itself creates no such pod, whichever template a Fleet refers to.
    assert_has(
        &cluster.refused(&create(OPERATOR, &users_of(ACCOUNT)[0])),
        REFUSAL,
    );
    cluster.sh(&create(
        "system:serviceaccount:kube-system:replicaset-controller",
        &users_of(ACCOUNT)[0],
    ));
    refuse_impersonation(&cluster).await;
    confine_the_webhook(&cluster).await;
}

/// With other rules or another server, the webhook would expose the whole cluster.
async fn confine_the_webhook(cluster: &Cluster) {
    install_webhook(cluster).await;
    cluster.sh(&format!(
        "kubectl create clusterrolebinding own --clusterrole=webhook --user={OPERATOR}"
    ));
    let token = format!("--token=$(kubectl -n shop create token {ACCOUNT})");
    let patch = |user: &str, mut webhook: Value| {
        webhook["name"] = "evictions.evenkeel.dev".into();
        let patch = json!({"webhooks": [webhook]});
        format!(
            "kubectl {user} patch validatingwebhookconfiguration evenkeel-operator-system \
             --dry-run=server -p '{patch}'"
        )
    };
    let condition = |name| json!({"matchConditions": [{"name": name, "expression": "true"}]});
    cluster.until_ok(&patch(&token, condition("fleets"))).await;
    let secrets = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["secrets"]});
    for request in [
        patch(&format!("--as={OPERATOR}"), condition("fleets")),
        patch(&token, condition("worker")),
        patch(&token, json!({"rules": [secrets]})),
        patch(
            &token,
            json!({"clientConfig": {"url": "https://127.0.0.1:1"}}),
        ),
        patch(
            &token,
            json!({"namespaceSelector": {"matchLabels": {"a": "b"}}}),
        ),
    ] {
        assert_has(&cluster.refused(&request), "may change only");
    }
}

async fn refuse_impersonation(cluster: &Cluster) {
    cluster.sh(&format!(
        "echo '{}' | kubectl -n shop create -f -
        kubectl -n shop create role statuses --verb=get,patch --resource=fleets.evenkeel.dev,fleets.evenkeel.dev/status
        kubectl -n shop create rolebinding statuses --role=statuses --user={OPERATOR}",
        fleet("worker", 0)
    ));
    let gate = json!({"conditions": [{"type": GATE, "status": "True"}]});
    for (kind, status) in [("pod", gate), ("fleet", json!({"replicas": 7}))] {
        let patch = |user: &str| {
            let patch = json!({"status": status});
            format!(
                "kubectl -n shop {user} patch {kind} worker --subresource=status --type=merge \
                 --dry-run=server -p '{patch}'"
            )
        };
        let impersonated = patch(&format!("--as={OPERATOR}"));
        let is_refused = format!("{impersonated} 2>&1 | grep 'own token'");
        cluster.until_ok(&is_refused).await;
        cluster.sh(&patch(&format!(
            "--token=$(kubectl -n shop create token {ACCOUNT})"
        )));
    }
}
