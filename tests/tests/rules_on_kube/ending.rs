//! END-1, END-4, SEE-4: executors that are terminated by others are replaced.

use crate::{TIMEOUT, config, fleet_builder, pod, pod_name, template};
use evenkeel::{
    api::owner::Owner,
    core::{
        ExecutorId, Span,
        input::Shutdown,
        output::{Cause, Notice},
        plan::Finding,
    },
};
use evenkeel_tests::{
    end_to_end::{TestEnv, wait_until},
    engine::Engine,
};
use serde_json::{Value, json};
use std::time::Duration;

/// An executor evicted through the API is drained within its grace period, is replaced, and does not
/// count as a failure.
pub async fn evicted(env: &mut TestEnv) {
    let fleet = env.fleet("evicted").await;
    let builder = fleet_builder(&fleet, config()).group("workers", 3, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine.wait_for_target(TIMEOUT).await;
    let evicted = env.admin.evict(&fleet.name, &pod_name(&fleet, 2)).await;
    evicted.expect("evicted");
    let lost = [(ExecutorId::new(1, 2), Cause::Evicted)];
    engine
        .wait_until("the eviction is reported", TIMEOUT, |engine| {
            engine.lost() == lost
        })
        .await;
    let grace_ends = engine.handle.now().after(Span::seconds(30));
    let is_in_time =
        |it: &Notice| matches!(it, Notice::Drain { deadline, .. } if *deadline <= grace_ends);
    assert!(
        engine.notices().iter().any(is_in_time),
        "{:?}",
        engine.notices()
    );
    engine.wait_for_target(TIMEOUT).await;
    assert_eq!(engine.status().groups["workers"].failures, 0);
    assert_eq!(engine.lost(), lost);
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// A pod that loses the fleet label raises a finding, is reported as deleted by another client, and
/// is then deleted by the fleet.
pub async fn lost_label(env: &mut TestEnv) {
    let fleet = env.fleet("strayed").await;
    let builder = fleet_builder(&fleet, config()).group("workers", 3, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine.wait_for_target(TIMEOUT).await;
    let stray = pod_name(&fleet, 2);
    let path = format!("{}/{stray}", fleet.pods_path());
    let none = json!({"metadata": {"labels": {"evenkeel.dev/fleet": Value::Null}}});
    env.admin.merge(&path, &none).await.expect("relabelled");
    engine
        .wait_until("the executor is reported as lost", TIMEOUT, |engine| {
            engine.lost() == [(ExecutorId::new(1, 2), Cause::DeletedByOther)]
        })
        .await;
    let finding = Finding::StrayedPod(stray.as_str().into());
    let raised = Notice::Raised(finding.clone());
    assert!(engine.notices().contains(&raised), "{:?}", engine.notices());
    wait_until("the stray pod is deleted", TIMEOUT, async || {
        env.admin.get(&path).await.is_err()
    })
    .await;
    engine
        .wait_until("the fleet is healthy", TIMEOUT, |engine| {
            let status = engine.status();
            status.at_target && !status.findings.contains(&finding)
        })
        .await;
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
    assert_eq!(fleet.leftovers().await, Vec::<String>::new());
}

/// Deleting a node loses its executors, which the cluster reports after a minute.
pub async fn node_deleted(env: &mut TestEnv) {
    env.plane.add_nodes(1).await;
    let node = "kwok-4";
    let fleet = env.fleet("node").await;
    let mut pinned = pod();
    pinned["spec"]["nodeSelector"] = json!({"kubernetes.io/hostname": node});
    let builder = fleet_builder(&fleet, config())
        .group("elsewhere", 2, template(pod()))
        .group("there", 2, template(pinned));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine.wait_for_target(TIMEOUT).await;
    let mut on_node: Vec<_> = engine
        .notices()
        .into_iter()
        .filter_map(|notice| match notice {
            Notice::Started {
                executor,
                node: Some(node_name),
                ..
            } if &*node_name == node => Some(executor),
            _ => None,
        })
        .collect();
    on_node.sort();
    assert!(on_node.len() >= 2);
    let deleted = env
        .admin
        .delete(&format!("/api/v1/nodes/{node}"), &json!({}))
        .await;
    deleted.expect("deleted");
    // An engine notices a broken connection long before the cluster reports anything.
    let reported = engine.handle.failed(on_node[0], "the connection broke");
    reported.expect("the fleet is running");
    engine
        .wait_until(
            "all executors on the node are lost",
            Duration::from_secs(150),
            |engine| engine.lost().len() >= on_node.len(),
        )
        .await;
    let mut lost = engine.lost();
    lost.sort();
    let mut expected: Vec<_> = on_node.iter().map(|id| (*id, Cause::NodeLost)).collect();
    expected.sort();
    assert_eq!(lost, expected);
    engine
        .wait_until("the other group is at its target", TIMEOUT, |engine| {
            engine.status().groups["elsewhere"].serving == 2
        })
        .await;
    assert_eq!(engine.status().groups["there"].failures, 0);
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// LIVE-3: like a Job, a StatefulSet releases pods that name it as their controller but that it did
/// not create. Pods that an earlier version created that way get their owner reference back.
pub async fn owned_by_a_set(env: &mut TestEnv) {
    let fleet = env.fleet("of-a-set").await;
    let sets = format!("/apis/apps/v1/namespaces/{}/statefulsets", fleet.name);
    let labels = json!({"app": "engine"});
    let container = json!({"name": "engine", "image": "engine:1"});
    let set_template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
    let set = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "engine"},
        "spec": {"replicas": 0, "serviceName": "engine", "selector": {"matchLabels": labels},
            "template": set_template}});
    env.admin.post(&sets, &set).await.expect("created");
    // The driver needs no permission to read the StatefulSet, because the owner is resolved once up
    // front.
    let cluster = fleet.cluster(&env.plane.kubeconfig()).await;
    let owner = Owner::Object {
        api_version: None,
        kind: "StatefulSet".into(),
        name: "engine".into(),
    };
    let owner = cluster
        .resolve_owner(&owner)
        .await
        .expect("the owner exists");
    let uid = owner.as_ref().map(|owner| owner.uid.clone());
    let owned = async || {
        let pods = env.admin.get(&fleet.pods_path()).await.expect("pods");
        let pods = pods["items"].as_array().cloned().unwrap_or_default();
        let references_owner = |pod: &&Value| {
            let owners = &pod["metadata"]["ownerReferences"];
            owners[0]["uid"].as_str() == uid.as_deref() && owners[0]["controller"] == false
        };
        pods.iter().filter(references_owner).count()
    };
    let start = async |owner| {
        let builder = fleet_builder(&fleet, config()).group("workers", 3, template(pod()));
        let cluster = fleet.cluster(env.kubeconfig()).await;
        let engine = Engine::start(builder.owner(owner), cluster);
        engine.wait_for_target(TIMEOUT).await;
        engine
    };
    let first = start(owner.clone()).await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(owned().await, 3, "no pod was released");
    first.shutdown(Shutdown::Leave, TIMEOUT).await;

    // Recreate the state that version 0.1 left: one pod has been released, and another is about to
    // be.
    let path = |sequence| format!("{}/{}", fleet.pods_path(), pod_name(&fleet, sequence));
    let none = json!({"metadata": {"ownerReferences": null}});
    env.admin.merge(&path(1), &none).await.expect("patched");
    let reference = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "engine", "uid": uid, "controller": true});
    let controlled = json!({"metadata": {"ownerReferences": [reference]}});
    env.admin
        .merge(&path(2), &controlled)
        .await
        .expect("patched");
    let second = start(owner).await;
    wait_until("all pods have their owner again", TIMEOUT, async || {
        owned().await == 3
    })
    .await;
    second.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// LIVE-4: shutdown does not wait for a pod that will never run and that only another client's
/// finalizer keeps.
pub async fn held_by_a_finalizer(env: &mut TestEnv) {
    let fleet = env.fleet("held").await;
    let mut config = config();
    config.ending.overdue_after = Span::seconds(2);
    let mut held = pod();
    held["metadata"] = json!({"finalizers": ["example.org/queue"]});
    held["spec"]["nodeSelector"] = json!({"none": "fits"});
    held["spec"]["terminationGracePeriodSeconds"] = json!(1);
    let builder = fleet_builder(&fleet, config).group("workers", 2, template(held));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    wait_until("the pods are created", TIMEOUT, async || {
        fleet.pods().await.len() == 2
    })
    .await;
    engine
        .shutdown(Shutdown::Delete, Duration::from_secs(20))
        .await;
    for pod in fleet.pods().await {
        let path = format!("{}/{pod}", fleet.pods_path());
        let none = json!({"metadata": {"finalizers": null}});
        env.admin
            .merge(&path, &none)
            .await
            .expect("finalizers removed");
    }
}
