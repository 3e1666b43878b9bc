//! Upgrades the operator from a released version, whose command `EVENKEEL_RELEASED_BIN` names.

use crate::{
    apply,
    drains::{grant_permissions, until_reason},
    evictions::install_webhook,
    hardening::on_node,
    is_ready_with,
    kit::{Cluster, condition},
    patch,
};
use evenkeel_tests::control_plane::ControlPlane;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the released command"]
async fn upgrade_replaces_no_pod() {
    let released =
        std::env::var("EVENKEEL_RELEASED_BIN").expect("the path of the released command");
    // The locked-down profile refuses the Secrets of released versions, and the template below.
    let plane = ControlPlane::builder().kwok_nodes(1);
    let mut cluster = Cluster::start_open(plane, &["shop", "other"]).await;
    let controllers = ["--controllers=garbagecollector"];
    cluster.plane.start_controller_manager(&controllers);
    cluster.sh(&format!("'{released}' crd | kubectl apply -f -"));
    // The field `drainBy` shows when the server has replaced the schema, unless the release has it.
    let is_replaced =
        format!("'{released}' crd | grep drainBy: || ! kubectl explain fleet.spec.drainBy");
    cluster
        .until_ok(&format!(
            "kubectl explain fleet.spec.template && ({is_replaced})"
        ))
        .await;
    let version = std::process::Command::new(&released)
        .arg("--version")
        .output();
    let is_first = version
        .expect("the command runs")
        .stdout
        .starts_with(b"evenkeel 0.1.");
    // Neither defaulting nor pruning may change this template.
    let mut fleet = on_node("tasks", 2);
    let template = &mut fleet["spec"]["template"];
    template["metadata"] = json!({"creationTimestamp": null, "labels": {"app": "tasks"}});
    let container = &mut template["spec"]["containers"][0];
    container["ports"] = json!([{"containerPort": 80}]);
    container["resources"] = json!({"limits": {"cpu": 0.5}, "requests": null});
    // Later versions refuse a repeated variable in a new Fleet.
    if is_first {
        container["env"] = json!([{"name": "A", "value": "1"}, {"name": "A", "value": "2"}]);
    }
    // The webhook replaces these two fields, of which version 0.1 has only the first.
    fleet["spec"]["protectBusy"] = true.into();
    if !is_first {
        fleet["spec"]["surviveDrains"] = true.into();
    }
    grant_permissions(&cluster);
    cluster.sh(&apply("shop", &fleet).replace("apply", "create"));
    cluster.sh(&apply("other", &on_node("tasks", 2)));
    cluster.start_operator_with(Some(&released), &[]);
    let before = cluster
        .work_until("it is ready", &[], is_ready_with(2))
        .await;
    cluster.sh("kubectl -n other wait fleet/tasks --for=condition=Ready --timeout=120s");
    let silent = cluster.workers("other").await;
    let protection = "kubectl -n shop get pods,pdb -o yaml | grep -E 'do-not-disrupt|minAvailable'";
    let is_protected = |_: &[_], _: &_| {
        let found = cluster.sh(&format!("{protection} || true"));
        found.contains("do-not-disrupt") && (is_first || found.contains("minAvailable"))
    };
    cluster
        .work_until("they are protected", &before[..1], is_protected)
        .await;

    cluster.take_operator().kill().await;
    cluster.sh("evenkeel crd | kubectl apply -f -");
    cluster.until_ok("kubectl explain fleet.spec.drainBy").await;
    let flags = install_webhook(&cluster).await;
    cluster.start_operator_with(None, &flags);
    // The status of a recent release looks like the new operator's, so it can't show the adoption.
    let is_served = async || cluster.report(&before[0], "idle").await == "continue";
    cluster
        .until("the new operator runs the Fleet", is_served)
        .await;
    for (namespace, workers) in [("shop", &before), ("other", &silent)] {
        let is_adopted = async || {
            let fleet = cluster.tasks(namespace).await;
            assert!(condition(&fleet, "Ready").is_some(), "{fleet}");
            fleet["status"]["acceptedSpec"].is_string()
        };
        cluster.until("it is adopted", is_adopted).await;
        assert_eq!(
            cluster.tasks(namespace).await["status"]["updatedReplicas"],
            2
        );
        assert_eq!(cluster.workers(namespace).await, *workers);
    }
    cluster.until_ok(&format!("! {protection}")).await;
    let evictable =
        "kubectl -n shop get pods -o yaml | grep -c 'safe-to-evict: \"true\"' | grep -x 2";
    cluster.until_ok(evictable).await;
    until_reason(&cluster, &before, "DrainProtection", "Protected").await;
    // Old pods keep their tokens and their protection, and those that never report need none.
    cluster.sh(&patch(json!({"replicas": 0})));
    cluster.sh("kubectl -n other scale fleet/tasks --replicas=0");
    cluster
        .until("they are gone", async || {
            cluster.workers("other").await.is_empty()
        })
        .await;
    cluster
        .work_until("only the busy one is left", &before[..1], |workers, _| {
            workers.len() == 1
        })
        .await;
    assert_eq!(cluster.report(&before[0], "busy").await, "stop");
}
