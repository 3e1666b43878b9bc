//! SEE-4, LIVE-3: the stored pods and claims differ from what the fleet sent.

use crate::{
    TIMEOUT, config,
    extras::{create_volumes, with_claims},
    fleet_builder, pod, template,
};
use evenkeel::{
    api::owner::Owner,
    core::{input::Shutdown, plan::Reason},
};
use evenkeel_tests::{
    end_to_end::{TestEnv, wait_until},
    engine::Engine,
};
use serde_json::{Value, json};

const COLLECTIONS: [&str; 2] = ["pods", "persistentvolumeclaims"];

/// Returns the path and the metadata of every pod and claim in the namespace, whatever its labels.
async fn objects(env: &TestEnv, namespace: &str) -> Vec<(String, Value)> {
    let mut objects = Vec::new();
    for collection in COLLECTIONS {
        let path = format!("/api/v1/namespaces/{namespace}/{collection}");
        let list = env.admin.get(&path).await.expect("a list");
        for item in list["items"].as_array().expect("items") {
            let name = item["metadata"]["name"].as_str().expect("a name");
            objects.push((format!("{path}/{name}"), item["metadata"].clone()));
        }
    }
    objects
}

/// A policy replaces the labels of new pods and claims. Nothing leaks, and the fleet continues once
/// the policy is removed.
pub async fn labels_replaced(env: &mut TestEnv) {
    const API: &str = "admissionregistration.k8s.io/v1";
    let fleet = env.fleet("relabeled").await;
    let policies = format!("/apis/{API}/mutatingadmissionpolicies");
    if env.admin.get(&policies).await.is_err() {
        return evenkeel_tests::skip(
            "requires Kubernetes 1.36 or later, for MutatingAdmissionPolicy",
        );
    }
    let patch = r#"[JSONPatch{op: "add", path: "/metadata/labels", value: {"team": "data"}}]"#;
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": COLLECTIONS});
    let policy = json!({"apiVersion": API, "kind": "MutatingAdmissionPolicy", "metadata": {"name": "team"},
        "spec": {"matchConstraints": {"resourceRules": [rule]}, "reinvocationPolicy": "Never",
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": patch}}]}});
    env.admin.post(&policies, &policy).await.expect("created");
    let selector = json!({"matchLabels": {"kubernetes.io/metadata.name": fleet.name}});
    let binding = json!({"apiVersion": API, "kind": "MutatingAdmissionPolicyBinding", "metadata": {"name": "team"},
        "spec": {"policyName": "team", "matchResources": {"namespaceSelector": selector}}});
    let bindings = format!("/apis/{API}/mutatingadmissionpolicybindings");
    env.admin.post(&bindings, &binding).await.expect("created");
    let mut probe = pod();
    probe["metadata"] = json!({"name": "probe"});
    let dry_run = format!("{}?dryRun=All", fleet.pods_path());
    wait_until("the policy is active", TIMEOUT, async || {
        let stored = env.admin.post(&dry_run, &probe).await;
        stored.is_ok_and(|pod| pod["metadata"]["labels"]["team"] == "data")
    })
    .await;

    probe["metadata"]["labels"] = json!({"evenkeel.dev/fleet": fleet.name});
    let cluster = fleet.cluster(env.kubeconfig()).await;
    let verdict = cluster
        .dry_run(probe.to_string())
        .await
        .expect("a response");
    let warns = |warning: &String| warning.contains("the labels evenkeel.dev/fleet");
    assert!(verdict.warnings.iter().any(warns), "{verdict:?}");

    create_volumes(&env.admin, "relabeled", 4).await;
    let mut config = config();
    config
        .groups
        .insert("stateful".into(), with_claims("relabeled"));
    let builder = fleet_builder(&fleet, config)
        .group("plain", 2, template(pod()))
        .group("stateful", 1, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine
        .wait_until("both groups are held repeatedly", TIMEOUT, |engine| {
            let status = engine.handle.status().borrow().clone();
            let is_held = |group| status.has_reason(group, Reason::LabelsChanged);
            is_held("plain") && is_held("stateful") && engine.lost().len() >= 4
        })
        .await;
    let removed = env
        .admin
        .delete(&format!("{bindings}/team"), &json!({}))
        .await;
    removed.expect("removed");
    engine.wait_for_target(TIMEOUT).await;
    assert!(engine.lost().iter().all(|(_, cause)| !cause.is_failure()));
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
    wait_until("nothing is left", TIMEOUT, async || {
        objects(env, &fleet.name).await.is_empty()
    })
    .await;
}

/// Pods and claims that lost their owner while no driver was running get it back, and are deleted
/// with it.
pub async fn owners_dropped(env: &mut TestEnv) {
    let fleet = env.fleet("restored").await;
    let maps = format!("/api/v1/namespaces/{}/configmaps", fleet.name);
    env.admin
        .post(&maps, &json!({"metadata": {"name": "app"}}))
        .await
        .expect("created");
    create_volumes(&env.admin, "restored", 2).await;
    // The example's role must be enough, apart from reading this kind of owner.
    let mut rules = evenkeel_tests::end_to_end::permissions();
    let read_owner = json!({"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]});
    rules.as_array_mut().expect("rules").push(read_owner);
    let kubeconfig = env.user("nobody-much", rules).await;
    let start = async || {
        let cluster = fleet.cluster(&kubeconfig).await;
        let owner = Owner::Object {
            api_version: None,
            kind: "ConfigMap".into(),
            name: "app".into(),
        };
        let owner = cluster
            .resolve_owner(&owner)
            .await
            .expect("the owner exists");
        let mut config = config();
        config
            .groups
            .insert("workers".into(), with_claims("restored"));
        let builder = fleet_builder(&fleet, config).group("workers", 2, template(pod()));
        let engine = Engine::start(builder.owner(owner), cluster);
        engine.wait_for_target(TIMEOUT).await;
        engine
    };
    start().await.shutdown(Shutdown::Leave, TIMEOUT).await;
    let before = objects(env, &fleet.name).await;
    assert_eq!(before.len(), 4);
    let no_owner = json!({"metadata": {"ownerReferences": null}});
    for (path, _) in &before {
        env.admin.merge(path, &no_owner).await.expect("patched");
    }

    let engine = start().await;
    let owners = |objects: &[(String, Value)]| -> Vec<Value> {
        objects
            .iter()
            .map(|(_, metadata)| metadata["ownerReferences"].clone())
            .collect()
    };
    wait_until("the references are as before", TIMEOUT, async || {
        owners(&objects(env, &fleet.name).await) == owners(&before)
    })
    .await;
    engine.shutdown(Shutdown::Leave, TIMEOUT).await;
    let removed = env.admin.delete(&format!("{maps}/app"), &json!({})).await;
    removed.expect("removed");
    wait_until("nothing is left", TIMEOUT, async || {
        objects(env, &fleet.name).await.is_empty()
    })
    .await;
}
