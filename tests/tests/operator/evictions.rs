//! The webhook: an eviction or the deletion of a Fleet drains its workers, and interrupts no task.

use crate::{
    apply, assert_has,
    drains::{grant, node_of, until_reason},
    force_deletion, is_ready_with,
    kit::{Cluster, OPERATOR_USER, Worker, fleet},
    patch,
};
use evenkeel_tests::{
    compliant,
    control_plane::{ControlPlane, should_skip_without_kubectl, workspace},
    free_port,
};
use futures::future::join_all;
use serde_json::{Value, json};

const CONFIGURATIONS: &str =
    "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
const CONFIGURATION: &str = "validatingwebhookconfiguration/evenkeel-operator-system";
const NO_BUDGET: &str = "test -z \"$(kubectl -n shop get pdb -l evenkeel.dev/fleet -o name)\"";
const NO_FLEET: &str = "test -z \"$(kubectl -n shop get fleets,leases -o name)\"";
const NOTHING: &str = "test -z \"$(kubectl -n shop get pods,leases,secrets -o name)\"";
const OWNERS: &str = "kubectl -n shop get pods -o jsonpath={..ownerReferences[*].kind}";

/// Installs the chart's webhook and permissions. Returns the operator's flags.
pub async fn install_webhook(cluster: &Cluster) -> Vec<String> {
    let address = format!("127.0.0.1:{}", free_port());
    let text = std::fs::read_to_string(workspace().join("adapters/helm/files/webhooks.yaml"));
    let mut webhooks: Value =
        evenkeel::file::from_yaml(&text.expect("the chart's file"), "").expect("YAML");
    for webhook in webhooks.as_array_mut().expect("a list") {
        webhook["clientConfig"] = json!({"url": format!("https://{address}")});
    }
    let configuration =
        json!({"metadata": {"name": "evenkeel-operator-system"}, "webhooks": webhooks});
    let created = cluster.admin.post(CONFIGURATIONS, &configuration).await;
    created.expect("a configuration");
    grant(cluster, &["budget", "eviction", "node", "node-event"]);
    cluster.sh(&format!(
        "kubectl create clusterrole webhook --verb=get,patch --resource=validatingwebhookconfigurations
        kubectl create clusterrolebinding webhook --clusterrole=webhook --user={OPERATOR_USER}"
    ));
    vec![format!("--webhook-listen={address}")]
}

/// Starts a cluster whose garbage collector runs as the administrator, instead of as its usual account.
pub async fn start_cluster() -> (Cluster, Vec<String>) {
    let plane = ControlPlane::builder().scheduler(true).kwok_nodes(2);
    let mut cluster = Cluster::start(plane, &["shop"]).await;
    let controllers = "--controllers=garbagecollector,disruption,namespace";
    cluster.plane.start_controller_manager(&[controllers]);
    // No controller runs that would remove this taint.
    cluster.sh("kubectl taint nodes --all node.kubernetes.io/not-ready-");
    let flags = install_webhook(&cluster).await;
    cluster.start_operator_with(None, &flags);
    (cluster, flags)
}

pub async fn start_fleet(cluster: &Cluster, replicas: usize) -> Vec<Worker> {
    let mut tasks = fleet("tasks", replicas as u64);
    tasks["spec"]["template"]["metadata"]["labels"]["app"] = "tasks".into();
    cluster.sh(&apply("shop", &tasks));
    let has_reported = |workers: &[Worker], fleet: &Value| {
        let states = "kubectl -n shop get pods -l evenkeel.dev/state=silent -o name";
        is_ready_with(replicas)(workers, fleet) && cluster.sh(states).is_empty()
    };
    let workers = cluster.work_until("it is ready", &[], has_reported).await;
    until_reason(cluster, &workers, "DrainProtection", "Protected").await;
    cluster
        .until_ok("kubectl -n shop get lease evenkeel-tasks -o yaml | grep 'kind: ClusterRole'")
        .await;
    workers
}

/// Returns the status and the message of the response to an eviction with these `DeleteOptions`.
pub async fn evict(cluster: &Cluster, pod: &str, options: Value) -> (u16, String) {
    let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod},
        "deleteOptions": options});
    let path = format!("/api/v1/namespaces/shop/pods/{pod}/eviction");
    match cluster.admin.post(&path, &eviction).await {
        Ok(_) => (201, String::new()),
        Err(refused) => (refused.code, refused.message.to_string()),
    }
}

fn evicted_pods(cluster: &Cluster) -> usize {
    let names = cluster.sh("kubectl -n shop get pods -l evenkeel.dev/evicted -o name");
    names.lines().count()
}

pub async fn until_stopped(cluster: &Cluster, worker: &Worker) {
    let is_stopped = async || cluster.report(worker, "busy").await == "stop";
    cluster.until("the worker is stopped", is_stopped).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn eviction_drains_the_worker() {
    if should_skip_without_kubectl("eviction_drains_the_worker") {
        return;
    }
    let (mut cluster, flags) = start_cluster().await;
    let workers = start_fleet(&cluster, 4).await;
    let pod = cluster.sh(&format!(
        "kubectl -n shop get pod {} -o yaml",
        workers[0].name
    ));
    assert_has(&pod, r#"safe-to-evict: "true""#);
    assert!(!pod.contains("do-not-disrupt"), "{pod}");
    cluster.sh(NO_BUDGET);

    change_nothing(&cluster, &workers[0]).await;
    respect_the_users_budget(&cluster, &workers).await;
    drain_a_node_across_a_restart(&mut cluster, &flags).await;
    evict_a_silent_worker(&cluster).await;
    report_an_unreachable_webhook(&cluster).await;
}

async fn change_nothing(cluster: &Cluster, worker: &Worker) {
    let dry_run = evict(cluster, &worker.name, json!({"dryRun": ["All"]})).await;
    assert_eq!(dry_run.0, 201, "{dry_run:?}");
    let other_pod = json!({"preconditions": {"uid": "other"}});
    assert_eq!(evict(cluster, &worker.name, other_pod).await.0, 409);
    assert_eq!(evict(cluster, "tasks-exec-9-9", json!({})).await.0, 404);
    // Only the API server knows the webhook's path.
    let url = cluster.sh(&format!(
        "kubectl get {CONFIGURATION} -o jsonpath={{.webhooks[0].clientConfig.url}}"
    ));
    let (origin, _) = url.rsplit_once('/').expect("a path");
    let request = format!(
        "echo {{}} | kubectl --server={origin} --insecure-skip-tls-verify create --raw /other -f -"
    );
    assert_has(&cluster.refused(&request), "NotFound");
    assert_eq!(evicted_pods(cluster), 0);
}

/// All evictions arrive together, and the budget allows one.
async fn respect_the_users_budget(cluster: &Cluster, workers: &[Worker]) {
    let wait_for_allowed = |count: u32| {
        let condition = format!("jsonpath={{.status.disruptionsAllowed}}={count}");
        cluster.sh(&format!(
            "kubectl -n shop wait pdb/own --for={condition} --timeout=120s"
        ));
    };
    cluster.sh("kubectl -n shop create pdb own --selector=app=tasks --max-unavailable=1");
    wait_for_allowed(1);
    // No replacement can start.
    cluster.sh("kubectl cordon kwok-0 kwok-1");
    let evict_all = async || {
        let evictions = workers.iter().map(|it| evict(cluster, &it.name, json!({})));
        let responses = join_all(evictions).await;
        assert!(responses.iter().all(|it| it.0 == 429), "{responses:?}");
        responses
    };
    evict_all().await;
    until_reason(cluster, workers, "DelayingDrain", "WorkersOnNode").await;
    let responses = evict_all().await;
    let forbidden = responses.iter().filter(|it| it.1.contains("budget own"));
    assert_eq!((forbidden.count(), evicted_pods(cluster)), (3, 1));
    let budget = cluster.sh("kubectl -n shop get pdb evenkeel-tasks -o jsonpath={.spec}");
    assert_has(&budget, r#""maxUnavailable":0"#);

    // A replacement lets the next worker drain, although the first one still has its task.
    cluster.sh("kubectl uncordon kwok-0 kwok-1");
    wait_for_allowed(1);
    // Only the budget limits the evictions from a cordoned node.
    cluster.sh("kubectl cordon kwok-0 kwok-1");
    let is_next_evicted = async || {
        let mut pairs = workers.iter().zip(&responses);
        let (next, _) = pairs
            .find(|(_, it)| it.1.contains("budget own"))
            .expect("a worker");
        evict(cluster, &next.name, json!({})).await;
        evicted_pods(cluster) == 2
    };
    cluster
        .until("another worker drains", is_next_evicted)
        .await;
    cluster.sh("kubectl -n shop delete pdb own && kubectl uncordon kwok-0 kwok-1");
    cluster.sh(&patch(json!({"replicas": 1})));
    cluster
        .work_until("one is left", &[], is_ready_with(1))
        .await;
    cluster.until_ok(NO_BUDGET).await;
}

async fn drain_a_node_across_a_restart(cluster: &mut Cluster, flags: &[String]) {
    let busy = cluster.workers("shop").await;
    until_reason(cluster, &busy, "DelayingDrain", "NoDrain").await;
    let drain = format!("kubectl drain {} --timeout=2s", node_of(cluster, &busy[0]));
    cluster.take_operator().kill().await;
    let (code, message) = evict(cluster, &busy[0].name, json!({})).await;
    assert_eq!(code, 500, "{message}");
    // The pod of a driver has a similar name.
    let pod = "driver-exec-1-1";
    cluster.sh(&apply("shop", &compliant::pod(pod)));
    assert_eq!(evict(cluster, pod, json!({})).await.0, 201);

    cluster.start_operator_with(None, flags);
    let is_waiting = async || cluster.refused(&drain).contains("finishing its tasks");
    cluster.until("the drain waits", is_waiting).await;
    cluster
        .until_ok(&format!("! kubectl -n shop get pod {pod}"))
        .await;
    let is_replaced = |workers: &[Worker], _: &Value| workers.len() == 2;
    cluster
        .work_until("it is replaced", &busy, is_replaced)
        .await;
    until_stopped(cluster, &busy[0]).await;
    cluster.report(&busy[0], "drained").await;
    cluster.until_ok(&drain).await;
    cluster.sh("kubectl uncordon kwok-0 kwok-1");
}

async fn evict_a_silent_worker(cluster: &Cluster) {
    let before = cluster.workers("shop").await;
    cluster.sh(&patch(json!({"replicas": 2})));
    let has_started = async || cluster.workers("shop").await.len() == 2;
    cluster.until("another worker runs", has_started).await;
    let mut workers = cluster.workers("shop").await.into_iter();
    let silent = workers.find(|it| !before.contains(it)).expect("a worker");
    let is_evicted = async || matches!(evict(cluster, &silent.name, json!({})).await.0, 201 | 404);
    cluster.until("it is evicted", is_evicted).await;
    assert!(!cluster.workers("shop").await.contains(&silent));
}

async fn report_an_unreachable_webhook(cluster: &Cluster) {
    let path = "{.webhooks[0].clientConfig.url}";
    let url = cluster.sh(&format!("kubectl get {CONFIGURATION} -o jsonpath={path}"));
    let set = |url: &str, policy: &str| {
        let webhook = json!({"name": "evictions.evenkeel.dev", "failurePolicy": policy,
            "clientConfig": {"url": url, "caBundle": null}});
        let patch = json!({"webhooks": [webhook]});
        cluster.sh(&format!("kubectl patch {CONFIGURATION} -p '{patch}'"));
    };
    let closed = format!("https://127.0.0.1:{}", free_port());
    set(&closed, "Fail");
    let message = until_reason(cluster, &[], "DrainProtection", "WebhookUnreachable").await;
    assert_has(&message, "connection refused");
    assert!(!message.contains(url.rsplit('/').next().expect("a path")));
    set(&closed, "Ignore");
    let is_reported =
        |_: &[Worker], it: &Value| it.to_string().contains("admits evictions without");
    cluster
        .work_until("that is reported", &[], is_reported)
        .await;
    set(&url, "Fail");
    until_reason(cluster, &[], "DrainProtection", "Protected").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn deleting_a_fleet_drains_its_workers() {
    if should_skip_without_kubectl("deleting_a_fleet_drains_its_workers") {
        return;
    }
    let (mut cluster, flags) = start_cluster().await;
    // The garbage collector takes a while to notice a new kind of resource.
    let mut unowned = fleet("unowned", 0);
    unowned["metadata"]["ownerReferences"] =
        json!([{"apiVersion": "v1", "kind": "ConfigMap", "name": "none", "uid": "none"}]);
    cluster.sh(&apply("shop", &unowned));
    cluster
        .until_ok("! kubectl -n shop get fleet unowned")
        .await;

    for (cascade, restarts) in [
        ("background", true),
        ("foreground", false),
        ("foreground", true),
    ] {
        let workers = start_fleet(&cluster, 2).await;
        if restarts {
            cluster.take_operator().kill().await;
        }
        cluster.sh(&format!(
            "kubectl -n shop delete fleet tasks --cascade={cascade} --timeout=120s"
        ));
        if restarts {
            cluster.start_operator_with(None, &flags);
        }
        let is_alone = |workers: &[Worker], _: &Value| workers.len() == 1;
        cluster
            .work_until("the idle worker is gone", &workers[..1], is_alone)
            .await;
        until_stopped(&cluster, &workers[0]).await;
        // `kubectl drain` refuses a pod without a controller.
        let controller = "{..ownerReferences[?(@.controller==true)].kind}";
        let check = format!("kubectl -n shop get pods -o jsonpath='{controller}' | grep -x Lease");
        cluster.until_ok(&check).await;
        let is_gone = async || {
            cluster.report(&workers[0], "drained").await;
            cluster.workers("shop").await.is_empty()
        };
        cluster.until("the other one is gone", is_gone).await;
        cluster.until_ok(NO_FLEET).await;
    }
    orphan_and_adopt(&cluster).await;
    force_the_deletion(&cluster).await;
    clean_up_without_the_chart(&mut cluster).await;
    cluster.start_operator_with(None, &flags);
    uninstall(&mut cluster).await;
}

async fn orphan_and_adopt(cluster: &Cluster) {
    let workers = start_fleet(cluster, 1).await;
    cluster.sh("kubectl -n shop delete fleet tasks --cascade=orphan --timeout=120s");
    cluster.until_ok(NO_FLEET).await;
    assert_eq!(cluster.sh(OWNERS), "");
    assert_eq!(start_fleet(cluster, 1).await, workers);
}

async fn force_the_deletion(cluster: &Cluster) {
    let is_owned = async || matches!(&*cluster.sh(OWNERS), "Fleet Lease" | "Lease Fleet");
    cluster.until("the pod has both owners", is_owned).await;
    cluster.sh(&force_deletion("shop"));
    let is_empty = async || cluster.workers("shop").await.is_empty();
    cluster.until("the busy worker is gone", is_empty).await;
}

/// The budget goes with the installation, and the workers then go with their Fleet.
async fn uninstall(cluster: &mut Cluster) {
    let workers = start_fleet(cluster, 1).await;
    assert_eq!(evict(cluster, &workers[0].name, json!({})).await.0, 429);
    cluster.until_ok(&format!("! {NO_BUDGET}")).await;
    cluster.take_operator().kill().await;
    cluster.uninstall().await;
    cluster.until_ok(NO_BUDGET).await;
    assert!(cluster.workers("shop").await.contains(&workers[0]));
    cluster.sh("kubectl -n shop delete fleet tasks --timeout=60s");
    cluster.until_ok(NOTHING).await;
}

async fn clean_up_without_the_chart(cluster: &mut Cluster) {
    let workers = start_fleet(cluster, 1).await;
    assert_eq!(evict(cluster, &workers[0].name, json!({})).await.0, 429);
    cluster.until_ok(&format!("! {NO_BUDGET}")).await;
    cluster.take_operator().kill().await;
    cluster.sh(&format!(
        "kubectl -n shop create pdb own --selector=app=other --min-available=1
        kubectl -n shop label pdb own evenkeel.dev/fleet=tasks
        evenkeel operator --clean-up --all-namespaces
        kubectl -n shop delete pdb own
        {NO_BUDGET}
        kubectl -n shop delete fleet tasks --timeout=60s"
    ));
    cluster.until_ok(NOTHING).await;
}
