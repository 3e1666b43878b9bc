//! Tests `workloadRef` and the readiness gate beside the real Deployment and EndpointSlice controllers.

use crate::{
    apply, assert_has,
    kit::{Cluster, OPERATOR_USER, ROLES, Worker, chart_rules, condition, fleet, items},
};
use evenkeel_tests::{
    compliant::{self, NAME_LABEL},
    control_plane::{ControlPlane, should_skip_without_kubectl},
};
use serde_json::{Value, json};

const DEPLOYMENT: &str = "/apis/apps/v1/namespaces/shop/deployments/web";

fn deployment() -> Value {
    let labels = json!({"app": "web", NAME_LABEL: "web"});
    let container = compliant::container("worker", "worker:1");
    let pod = json!({"nodeName": "kwok-0", "containers": [container]});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {
        "replicas": 2, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod}}})
}

fn referring(name: &str) -> Value {
    let mut fleet = fleet(name, 2);
    let sidecar = json!({"spec": {"containers": [compliant::container("reporter", "reporter:1")]}});
    fleet["spec"] =
        json!({"replicas": 2, "workloadRef": {"name": "web"}, "templatePatch": sidecar});
    // As Kustomize's common labels do.
    fleet["spec"]["template"] = json!({"metadata": {"labels": {"team": "shop"}}});
    fleet
}

fn reason<'a>(fleet: &'a Value, kind: &str) -> &'a Value {
    let mut conditions = items(&fleet["status"]["conditions"]).iter();
    let condition = conditions.find(|it| it["type"] == kind);
    condition.map_or(&Value::Null, |it| &it["reason"])
}

async fn until_taken_over(cluster: &Cluster, expected: &str, busy: &[Worker]) -> Vec<Worker> {
    let has_reason = |_: &[_], fleet: &Value| reason(fleet, "TakenOver") == expected;
    cluster.work_until(expected, busy, has_reason).await
}

/// Waits until the Fleet has rolled out the Deployment's latest generation, with this image.
async fn until_rolled_out(cluster: &Cluster, image: &str, busy: &[Worker]) -> Vec<Worker> {
    let deployment = cluster.admin.get(DEPLOYMENT).await.expect("it exists");
    let is_done = |workers: &[Worker], fleet: &Value| {
        let status = &fleet["status"];
        let mut others = workers.iter().filter(|it| !busy.contains(it));
        status["workload"]["observedGeneration"].as_i64()
            >= deployment["metadata"]["generation"].as_i64()
            && condition(fleet, "Ready").is_some()
            && status["drainingReplicas"] == busy.len()
            && workers.len() == 2 + busy.len()
            && others.all(|it| it.image == image)
    };
    cluster.work_until(image, busy, is_done).await
}

async fn replicas(cluster: &Cluster) -> Value {
    let mut deployment = cluster.admin.get(DEPLOYMENT).await.expect("it exists");
    deployment["spec"]["replicas"].take()
}

async fn permit_deployments(cluster: &Cluster) {
    let role = json!({"metadata": {"name": "deployments"}, "rules": chart_rules("deployment")});
    cluster.admin.post(ROLES, &role).await.expect("a role");
    cluster.sh(&format!(
        "kubectl create clusterrolebinding deployments --clusterrole=deployments --user={OPERATOR_USER}"
    ));
}

/// The steps build on each other, because a control plane is expensive.
#[tokio::test(flavor = "multi_thread")]
async fn deployment_drives_its_fleet() {
    if should_skip_without_kubectl("deployment_drives_its_fleet") {
        return;
    }
    let mut cluster = Cluster::start(ControlPlane::builder().kwok_nodes(1), &["shop"]).await;
    let controllers = "--controllers=deployment,replicaset,endpointslice";
    cluster.plane.start_controller_manager(&[controllers]);
    cluster.sh(&apply("shop", &deployment()));
    cluster.sh(&apply("shop", &referring("tasks")));
    cluster.sh("kubectl -n shop create service clusterip web --tcp=80
        kubectl -n shop autoscale deployment web --name=scaler --max=5");
    cluster.sh(
        "kubectl -n shop create role guest --verb=create,get --resource=fleets,pods
        kubectl -n shop create rolebinding guest --role=guest --user=guest",
    );
    let create = apply("shop", &referring("guest")) + " --as=guest --dry-run=server";
    let is_refused = format!("{create} 2>&1 | grep 'permission to scale that Deployment'");
    cluster.until_ok(&is_refused).await;
    cluster.start_operator();
    until_taken_over(&cluster, "NotPermitted", &[]).await;
    permit_deployments(&cluster).await;
    cluster
        .until_ok("kubectl -n shop get fleet tasks -o jsonpath={.status.readyReplicas} | grep 2")
        .await;
    // Longer than a step takes. The workers have not reported yet.
    tokio::time::sleep(std::time::Duration::from_secs(6)).await;
    assert_eq!(replicas(&cluster).await, 2);
    let failure = cluster.refused("evenkeel wait tasks -n shop --timeout 1s");
    assert_has(&failure, "Deployment web still has replicas: 2");
    assert_has(&failure, "set roll.waitForReports to false");
    report_conflicts(&cluster).await;
    until_taken_over(&cluster, "ScaledToZero", &[]).await;
    assert_eq!(replicas(&cluster).await, 0);

    roll_out_and_back(&cluster).await;
    fail_on_a_bad_release(&cluster).await;
    follow_the_rollout_limits(&cluster).await;
    pause(&mut cluster).await;
    survive_other_clients(&mut cluster).await;
}

/// The Deployment still has its replicas.
async fn report_conflicts(cluster: &Cluster) {
    let until = async |expected: &str| {
        let check = async || reason(&cluster.tasks("shop").await, "WorkloadCompatible") == expected;
        cluster.until(expected, check).await;
    };
    until("AutoscalerTargetsDeployment").await;
    let event =
        "kubectl -n shop describe fleet tasks | grep 'Warning.*HorizontalPodAutoscaler scaler'";
    cluster.until_ok(event).await;
    let validate = format!(
        "echo '{}' | evenkeel validate - --namespace shop 2>&1",
        referring("tasks")
    );
    assert_has(&cluster.sh(&validate), "HorizontalPodAutoscaler scaler");
    let patch = |object: &str, spec: Value| {
        let patch = json!({"spec": spec});
        cluster.sh(&format!(
            "kubectl -n shop patch {object} --type=merge -p '{patch}'"
        ));
    };
    let target = json!({"apiVersion": "evenkeel.dev/v1alpha1", "kind": "Fleet", "name": "tasks"});
    patch("hpa/scaler", json!({"scaleTargetRef": target}));
    for (strategy, expected) in [
        ("Recreate", "RecreateStrategy"),
        ("RollingUpdate", "NoConflicts"),
    ] {
        let strategy = json!({"type": strategy, "rollingUpdate": null});
        patch("deployment/web", json!({"strategy": strategy}));
        until(expected).await;
        let is_refused = async || {
            let stalled = reason(&cluster.tasks("shop").await, "Stalled").to_owned();
            (stalled == "InvalidSpec") == (expected == "RecreateStrategy")
        };
        cluster.until("only Recreate is refused", is_refused).await;
    }
    assert_eq!(replicas(cluster).await, 2);
}

/// The workers of the release never report.
async fn fail_on_a_bad_release(cluster: &Cluster) {
    let wait = "evenkeel wait tasks -n shop --timeout 2m";
    cluster.sh(&crate::patch(json!({"roll": {"progressTimeout": "3s"}})));
    cluster.sh(wait);
    cluster.sh("kubectl -n shop set image deployment/web worker=registry.example/worker:bad");
    assert_has(&cluster.refused(wait), "has failed: RolloutStalled");
    cluster.sh(&crate::patch(json!({"roll": null})));
    cluster.sh(&format!(
        "kubectl -n shop rollout undo deployment/web\n{wait}"
    ));
    until_rolled_out(cluster, "worker:1", &[]).await;
}

/// With a Fleet's own defaults, both old workers would stay until a new one has reported.
async fn follow_the_rollout_limits(cluster: &Cluster) {
    let limits = json!({"maxSurge": 0, "maxUnavailable": 1});
    let patch = json!({"spec": {"strategy": {"rollingUpdate": limits}}});
    let old = cluster.workers("shop").await;
    cluster.sh(&format!(
        "kubectl -n shop patch deployment/web -p '{patch}'
        kubectl -n shop set image deployment/web worker=registry.example/worker:in-place"
    ));
    let is_one_stopped = async || {
        let first = cluster.report(&old[0], "idle").await;
        (first == "stop") != (cluster.report(&old[1], "idle").await == "stop")
    };
    cluster.until("one old worker drains", is_one_stopped).await;
    cluster.sh("kubectl -n shop rollout undo deployment/web");
    until_rolled_out(cluster, "worker:1", &[]).await;
}

async fn roll_out_and_back(cluster: &Cluster) {
    let busy = &until_rolled_out(cluster, "worker:1", &[]).await[..1];
    let is_granted = async || cluster.report(&busy[0], "busy").await == "continue";
    cluster.until("it has a task", is_granted).await;
    cluster.sh("kubectl -n shop set image deployment/web worker=registry.example/worker:2");
    let mut serving = until_rolled_out(cluster, "worker:2", busy).await;
    serving.retain(|it| !busy.contains(it));
    let serving: Vec<_> = serving.iter().map(|it| &*it.name).collect();

    let endpoints =
        "{range .items[*].endpoints[?(@.conditions.ready==true)]}{.targetRef.name} {end}";
    let selector = "$(kubectl -n shop get fleet tasks -o jsonpath={.status.selector})";
    for list in [
        format!("endpointslices -o jsonpath='{endpoints}'"),
        format!("pods -l \"{selector}\" -o jsonpath='{{..metadata.name}}'"),
    ] {
        let names = format!("$(kubectl -n shop get {list} | xargs -n1 | sort | xargs)");
        let check = format!("[ \"{names}\" = '{}' ]", serving.join(" "));
        cluster.until_ok(&check).await;
    }
    let images = cluster.sh("kubectl -n shop get pods -l team=shop -o jsonpath={..image}");
    assert_has(&images, "reporter:1");

    cluster.sh("kubectl -n shop rollout undo deployment/web");
    let before = until_rolled_out(cluster, "worker:1", &[]).await;
    cluster.sh("kubectl -n shop rollout restart deployment/web");
    let after = until_rolled_out(cluster, "worker:1", &[]).await;
    assert!(after.iter().all(|it| !before.contains(it)), "{after:?}");
}

async fn pause(cluster: &mut Cluster) {
    let before = cluster.workers("shop").await;
    cluster.sh("kubectl -n shop rollout pause deployment/web
        kubectl -n shop set image deployment/web worker=registry.example/worker:3");
    cluster.take_operator().kill().await;
    cluster.start_operator();
    assert_eq!(until_rolled_out(cluster, "worker:1", &[]).await, before);
    cluster.sh("kubectl -n shop rollout resume deployment/web");
    until_rolled_out(cluster, "worker:3", &[]).await;
}

async fn survive_other_clients(cluster: &mut Cluster) {
    let workers = cluster.workers("shop").await;
    cluster.sh(&apply("shop", &referring("another")));
    cluster.sh("kubectl -n shop scale deployment/web --replicas=1");
    until_taken_over(cluster, "ReplicasOverridden", &workers).await;
    cluster.take_operator().kill().await;
    cluster.start_operator();
    cluster.sh("kubectl -n shop scale deployment/web --replicas=3");
    for check in [
        "fleet another -o json | grep 'Fleet tasks already uses Deployment web'",
        "fleet tasks -o json | grep 'has set Deployment web to replicas: 3'",
    ] {
        cluster
            .until_ok(&format!("kubectl -n shop get {check}"))
            .await;
    }
    assert_eq!(replicas(cluster).await, 3);

    cluster.sh("kubectl -n shop delete deployment web");
    assert_eq!(
        until_taken_over(cluster, "NotFound", &workers).await,
        workers
    );

    let failure = cluster.refused("evenkeel wait tasks -n shop");
    assert_has(&failure, "has failed: Deployment web does not exist");

    // A deleted Fleet replaces no pod, and its Lease goes with its last one.
    cluster.sh("kubectl -n shop delete fleets --all --timeout=120s");
    let is_stopped = async || cluster.report(&workers[0], "busy").await == "stop";
    cluster.until("the workers drain", is_stopped).await;
    cluster.sh("kubectl -n shop delete pods -l evenkeel.dev/fleet --wait=false");
    cluster
        .until_ok("! kubectl -n shop get lease evenkeel-tasks")
        .await;
    assert_eq!(cluster.workers("shop").await, []);
}
