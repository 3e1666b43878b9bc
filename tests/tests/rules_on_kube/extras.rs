//! The CLAIM rules with volumes that a real controller binds, and the SIZE rules with the test
//! acting as the kubelet.

use crate::{
    TIMEOUT, config, fleet_builder, manually_scheduled_pod, pod, pod_name,
    starting::create_manual_node, template,
};
use evenkeel::{
    api::owner::Owner,
    core::{
        ExecutorId,
        config::{Claims, GroupConfig, Resize},
        input::Shutdown,
    },
};
use evenkeel_tests::{
    control_plane::Admin,
    end_to_end::{Fleet, TestEnv, permissions, wait_until},
    engine::Engine,
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, path::PathBuf};

/// Returns a kubeconfig for a user that may also read the owner.
async fn owner_reader_kubeconfig(env: &TestEnv) -> PathBuf {
    let mut rules = permissions();
    let owners = json!({"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]});
    rules.as_array_mut().expect("a list").push(owners);
    env.user("nobody-much", rules).await
}

/// Creates `count` volumes of storage class `class` for the controller to bind.
pub(crate) async fn create_volumes(admin: &Admin, class: &str, count: usize) {
    for number in 1..=count {
        let volume = json!({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": format!("{class}-{number}")},
            "spec": {
                "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": class,
                "persistentVolumeReclaimPolicy": "Retain", "hostPath": {"path": "/tmp/none"},
            },
        });
        admin
            .post("/api/v1/persistentvolumes", &volume)
            .await
            .expect("created");
    }
}

pub(crate) fn with_claims(class: &str) -> GroupConfig {
    GroupConfig {
        claims: Some(Claims {
            bytes: 1 << 30,
            class: Some(class.into()),
            reuse: true,
            // There are no spare volumes, so wait for the claim of a terminating executor.
            wait: true,
        }),
        ..evenkeel::defaults::group()
    }
}

/// Returns the claim that each pod mounts.
async fn claims_by_pod(env: &TestEnv, fleet: &Fleet) -> BTreeMap<String, String> {
    let pods = env.admin.get(&fleet.pods_path()).await.expect("a list");
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let claim = |pod: &Value| {
        let volumes = pod["spec"]["volumes"].as_array()?;
        let claim_volume = volumes
            .iter()
            .find(|item| item["name"] == "evenkeel-claim")?;
        let claim = text(&claim_volume["persistentVolumeClaim"]["claimName"]);
        Some((text(&pod["metadata"]["name"]), claim))
    };
    let pods = pods["items"].as_array().expect("items");
    pods.iter().filter_map(claim).collect()
}

/// Deletes all of the fleet's pods as another client.
async fn delete_all_pods(env: &TestEnv, fleet: &Fleet) {
    for name in fleet.pods().await {
        let path = format!("{}/{name}", fleet.pods_path());
        let deleted = env.admin.delete(&path, &json!({})).await;
        deleted.expect("deleted");
    }
}

/// Each executor's claim is reused by its replacements over three generations, the last of them
/// under a new controller. No claim is left after shutdown.
pub async fn claims_are_reused(env: &mut TestEnv) {
    create_volumes(&env.admin, "again", 3).await;
    let fleet = env.fleet("again").await;
    let user = owner_reader_kubeconfig(env).await;
    let builder = || {
        fleet_builder(&fleet, config())
            .group("workers", 3, template(pod()))
            .group_config("workers", with_claims("again"))
    };
    let expected = [1, 2, 3].map(|number| format!("again-claim-1-{number}"));
    let same_claims = async || {
        let mut claims: Vec<_> = claims_by_pod(env, &fleet).await.into_values().collect();
        claims.sort_unstable();
        assert_eq!(claims, expected);
        let path = "/api/v1/namespaces/again/persistentvolumeclaims";
        let all = env.admin.get(path).await.expect("a list");
        assert_eq!(all["items"].as_array().map(Vec::len), Some(3));
    };
    let engine = Engine::start(builder(), fleet.cluster(&user).await);
    engine.wait_for_target(TIMEOUT).await;
    same_claims().await;
    for generation in 1..=2 {
        delete_all_pods(env, &fleet).await;
        engine
            .wait_until("all executors are replaced", TIMEOUT, |engine| {
                engine.lost().len() == 3 * generation && engine.status().at_target
            })
            .await;
        same_claims().await;
    }
    engine.shutdown(Shutdown::Leave, TIMEOUT).await;
    let engine = Engine::start(builder(), fleet.cluster(&user).await);
    engine.wait_for_target(TIMEOUT).await;
    delete_all_pods(env, &fleet).await;
    engine
        .wait_until("all executors are replaced", TIMEOUT, |engine| {
            engine.lost().len() == 3 && engine.status().at_target
        })
        .await;
    same_claims().await;
    let pods = fleet.pods().await;
    assert!(
        pods.iter().all(|name| name.starts_with("again-exec-2-")),
        "{pods:?}"
    );
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
    wait_until("nothing is left", TIMEOUT, async || {
        fleet.leftovers().await.is_empty()
    })
    .await;
}

/// Claims have the same owner as pods, so a fleet that is left running is garbage collected with
/// its owner.
pub async fn claims_of_an_owner(env: &mut TestEnv) {
    create_volumes(&env.admin, "owned", 2).await;
    let fleet = env.fleet("owned").await;
    let user = owner_reader_kubeconfig(env).await;
    let maps = "/api/v1/namespaces/owned/configmaps";
    let owner = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "app"}});
    env.admin.post(maps, &owner).await.expect("created");
    let cluster = fleet.cluster(&user).await;
    let owner = Owner::Object {
        api_version: None,
        kind: "ConfigMap".into(),
        name: "app".into(),
    };
    let owner = cluster
        .resolve_owner(&owner)
        .await
        .expect("the owner exists");
    let builder = fleet_builder(&fleet, config())
        .group("workers", 2, template(pod()))
        .group_config("workers", with_claims("owned"))
        .owner(owner);
    let engine = Engine::start(builder, cluster);
    engine.wait_for_target(TIMEOUT).await;
    engine.shutdown(Shutdown::Leave, TIMEOUT).await;
    let count_leftovers = |what: &'static str| {
        let fleet = &fleet;
        async move {
            let leftovers = fleet.leftovers().await;
            leftovers.iter().filter(|path| path.contains(what)).count()
        }
    };
    assert_eq!(count_leftovers("persistentvolumeclaims").await, 2);
    let deleted = env.admin.delete(&format!("{maps}/app"), &json!({})).await;
    deleted.expect("deleted");
    wait_until("pods and claims are collected", TIMEOUT, async || {
        count_leftovers("/pods/").await + count_leftovers("persistentvolumeclaims").await == 0
    })
    .await;
}

/// Returns the response codes of all resize requests in `namespace`.
fn resizes(env: &TestEnv, namespace: &str) -> Vec<u16> {
    let audit = env.plane.audit();
    let requests = audit.iter().filter(|event| {
        event.namespace() == namespace
            && event.stage == "ResponseComplete"
            && event.subresource() == "resize"
    });
    requests.map(|event| event.code()).collect()
}

/// An executor that runs low on memory is resized in place as often as needed, up to `max`.
pub async fn memory_grown(env: &mut TestEnv) {
    create_manual_node(env, "hand-memory").await;
    let fleet = env.fleet("memory").await;
    let user = owner_reader_kubeconfig(env).await;
    let group = GroupConfig {
        resize: Some(Resize {
            threshold: 90,
            percent: 50,
            max: Some(144 << 20),
        }),
        ..evenkeel::defaults::group()
    };
    let builder = fleet_builder(&fleet, config())
        .group("workers", 1, template(manually_scheduled_pod()))
        .group_config("workers", group);
    let engine = Engine::start(builder, fleet.cluster(&user).await);
    let pod = pod_name(&fleet, 1);
    let path = format!("{}/{pod}", fleet.pods_path());
    wait_until("the pod exists", TIMEOUT, async || {
        env.admin.get(&path).await.is_ok()
    })
    .await;
    let admin = &env.admin;
    let bound = admin.bind(&fleet.name, &pod, "hand-memory").await;
    bound.expect("bound");
    admin
        .set_running(&fleet.name, &pod)
        .await
        .expect("the status is updated");
    engine.wait_for_target(TIMEOUT).await;
    // The pod starts with a request of 16Mi and a limit of 64Mi.
    for (current, limit, request) in [(64u64, "96Mi", "48Mi"), (96, "144Mi", "96Mi")] {
        let updated = admin
            .set_memory(&fleet.name, &pod, current << 20, None)
            .await;
        updated.expect("the status is updated");
        let used = i64::try_from(current << 20).expect("fits in i64");
        let executor = ExecutorId::new(1, 1);
        engine
            .handle
            .metric(executor, "memory", used)
            .expect("the fleet is running");
        wait_until("the pod is resized", TIMEOUT, async || {
            let pod = admin.get(&path).await.unwrap_or_default();
            let resources = &pod["spec"]["containers"][0]["resources"];
            resources["limits"]["memory"] == limit && resources["requests"]["memory"] == request
        })
        .await;
    }
    let updated = admin.set_memory(&fleet.name, &pod, 144 << 20, None).await;
    updated.expect("the status is updated");
    let executor = ExecutorId::new(1, 1);
    engine
        .handle
        .metric(executor, "memory", 144 << 20)
        .expect("the fleet is running");
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    assert_eq!(resizes(env, "memory"), [200, 200]);
    assert_eq!(engine.lost(), []);
    engine
        .handle
        .kill([executor])
        .expect("the fleet is running");
    engine
        .handle
        .shutdown(Shutdown::Delete)
        .expect("the fleet is running");
    wait_until("the pod is terminating", TIMEOUT, async || {
        let current_pod = env.admin.get(&path).await;
        current_pod.is_ok_and(|pod| pod["metadata"]["deletionTimestamp"].is_string())
    })
    .await;
    env.admin
        .force_delete(&fleet.name, &pod)
        .await
        .expect("gone");
    engine.wait_for_shutdown(TIMEOUT).await;
}

/// An executor on a node without resize support keeps running unchanged.
pub async fn memory_not_grown(env: &mut TestEnv) {
    if env.plane.minor_version().await > 37 {
        return evenkeel_tests::skip("requires Kubernetes 1.37 or earlier, to reject the resize");
    }
    let fleet = env.fleet("not-grown").await;
    let user = owner_reader_kubeconfig(env).await;
    let group = GroupConfig {
        resize: Some(Resize {
            threshold: 90,
            percent: 10,
            max: None,
        }),
        ..evenkeel::defaults::group()
    };
    let builder = fleet_builder(&fleet, config())
        .group("workers", 1, template(pod()))
        .group_config("workers", group);
    let engine = Engine::start(builder, fleet.cluster(&user).await);
    engine.wait_for_target(TIMEOUT).await;
    for used in [64 << 20, 65 << 20, 66 << 20] {
        let executor = ExecutorId::new(1, 1);
        engine
            .handle
            .metric(executor, "memory", used)
            .expect("the fleet is running");
        wait_until("a resize was requested", TIMEOUT, async || {
            !resizes(env, "not-grown").is_empty()
        })
        .await;
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    }
    // KWOK does not report a pod's actual resources, so the server rejects the resize.
    assert_eq!(resizes(env, "not-grown"), [422]);
    assert_eq!(engine.lost(), []);
    assert!(engine.status().at_target);
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}
