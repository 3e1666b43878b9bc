//! The locked-down profile, on which the other cases run, refuses what it should.

use crate::TIMEOUT;
use evenkeel_tests::{
    compliant::{self, NAME_LABEL},
    control_plane::workspace,
    end_to_end::{TestEnv, USER, permissions, wait_until},
};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// Returns the response to a dry run of the object's creation, or the message of its refusal.
async fn try_create(env: &TestEnv, namespace: &str, object: &Value) -> Result<Value, String> {
    let (group, resource) = match object["kind"].as_str() {
        Some("Pod") => ("api/v1", "pods"),
        Some("Secret") => ("api/v1", "secrets"),
        Some("Job") => ("apis/batch/v1", "jobs"),
        _ => ("apis/apps/v1", "deployments"),
    };
    let path = format!("/{group}/namespaces/{namespace}/{resource}?dryRun=All");
    let response = env.admin.post(&path, object).await;
    response.map_err(|refused| refused.message.to_string())
}

async fn assert_refused(env: &TestEnv, namespace: &str, object: &Value, reason: &str) {
    let response = try_create(env, namespace, object).await;
    let is_refused = response.as_ref().is_err_and(|it| it.contains(reason));
    assert!(is_refused, "{reason}: {response:?}");
}

/// Returns the pod, and a Job and a Deployment with the same template.
fn workloads(pod: &Value) -> [Value; 3] {
    let metadata = json!({"name": "a", "labels": {NAME_LABEL: "a"}});
    let mut template =
        json!({"metadata": {"labels": pod["metadata"]["labels"]}, "spec": pod["spec"]});
    template["metadata"]["labels"]["app"] = "a".into();
    let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
        "spec": {"selector": {"matchLabels": {"app": "a"}}, "template": template}});
    template["spec"]["restartPolicy"] = "Never".into();
    let job = json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": {"template": template}});
    [pod.clone(), job, deployment]
}

/// Returns a compliant pod in which one field is replaced.
fn pod_with(pointer: &str, value: Value) -> Value {
    let mut pod = compliant::pod("a");
    *pod.pointer_mut(pointer).expect(pointer) = value;
    pod
}

pub async fn profile_enforces_its_policies(env: &mut TestEnv) {
    let namespace = &env.fleet("policies").await.name;
    for object in workloads(&compliant::pod("a")) {
        try_create(env, namespace, &object).await.expect("admitted");
    }
    let requests = json!({"requests": {"cpu": "10m", "memory": "16Mi"}});
    let limits = json!({"limits": {"memory": "16Mi"}});
    for (pointer, value, reason) in [
        ("/spec/containers/0/image", json!("a:1"), "must come from"),
        ("/metadata/labels", json!({}), "pods need the label"),
        ("/spec/containers/0/livenessProbe", Value::Null, "probe"),
        ("/spec/containers/0/resources", requests, "memory limit"),
        ("/spec/containers/0/resources", limits, "requests for CPU"),
    ] {
        for object in workloads(&pod_with(pointer, value)) {
            assert_refused(env, namespace, &object, reason).await;
        }
    }

    let [_, mut job, _] = workloads(&compliant::pod("a"));
    job["metadata"]["labels"] = json!({"app": "a"});
    let owner = json!({"apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "a"});
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a", "ownerReferences": [owner]}});
    for object in [job, secret] {
        assert_refused(env, namespace, &object, "need the label").await;
    }
}

/// These parts of the profile also apply to a namespace that is exempt from the policies.
pub async fn profile_restricts_pods(env: &mut TestEnv) {
    let namespace = &env.fleet_without_policies("pods").await.name;
    let foreign = pod_with("/spec/containers/0/image", json!("a:1"));
    try_create(env, namespace, &foreign).await.expect("exempt");

    let began = Instant::now();
    let mut pod = compliant::pod("a");
    let admitted = try_create(env, namespace, &pod).await.expect("admitted");
    assert!(began.elapsed() >= Duration::from_millis(100));
    let user = admitted["spec"]["securityContext"]["runAsUser"].as_u64();
    assert!(user >= Some(1_000_000_000), "{admitted}");
    pod["spec"]["containers"][0]["securityContext"]["runAsUser"] = 65532.into();
    assert_refused(env, namespace, &pod, "runAsUser must be").await;

    let baseline = pod_with("/spec/containers/0/securityContext", json!({}));
    assert_refused(env, namespace, &baseline, "PodSecurity \"restricted").await;

    let large = json!({"requests": {"cpu": "10m"}, "limits": {"memory": "11Ti"}});
    let large = pod_with("/spec/containers/0/resources", large);
    wait_until("the quota applies", TIMEOUT, async || {
        let response = try_create(env, namespace, &large).await;
        response.is_err_and(|it| it.contains("exceeded quota: locked-down"))
    })
    .await;
}

/// Returns the API group and the resource of everything that these RBAC rules allow `verb` on.
fn allowed<'a>(rules: &'a Value, verb: &str) -> Vec<(&'a str, &'a str)> {
    let names = |list: &'a Value| {
        list.as_array()
            .into_iter()
            .flatten()
            .flat_map(Value::as_str)
    };
    let rules = rules.as_array().expect("rules").iter();
    let rules = rules.filter(|rule| names(&rule["verbs"]).any(|it| it == verb));
    let pairs = rules.flat_map(|rule| {
        let group = rule["apiGroups"][0].as_str().expect("a group");
        names(&rule["resources"]).map(move |resource| (group, resource))
    });
    pairs.collect()
}

/// The kinds come from the driver's Role and from the chart's rules.
pub async fn profile_has_a_quota_on_every_kind(env: &mut TestEnv) {
    let namespace = &env.fleet("quota").await.name;
    let admitted = try_create(env, namespace, &compliant::pod("a")).await;
    admitted.expect("admitted");
    let path = format!("/api/v1/namespaces/{namespace}/resourcequotas/locked-down");
    let quota = env.admin.get(&path).await.expect("a quota");

    let mut roles = vec![permissions()];
    for file in std::fs::read_dir(workspace().join("adapters/helm/files")).expect("the chart") {
        let path = file.expect("a file").path();
        if path.to_string_lossy().ends_with("-rules.yaml") {
            let text = std::fs::read_to_string(path).expect("a file");
            roles.push(evenkeel::file::from_yaml(&text, "rules").expect("YAML"));
        }
    }
    let created = roles.iter().flat_map(|rules| allowed(rules, "create"));
    let counted = created.filter(|(_, resource)| *resource != "events" && !resource.contains('/'));
    let keys: Vec<_> = counted
        .map(|(group, resource)| format!("count/{resource}.{group}"))
        .collect();
    assert!(keys.iter().any(|key| key.ends_with(".policy")), "{keys:?}");
    for key in keys {
        let limit = &quota["status"]["hard"][key.trim_end_matches('.')];
        assert!(limit.is_string(), "{key} is not in {quota}");
    }
}

pub async fn profile_grants_only_the_documented_role(env: &mut TestEnv) {
    let namespace = &*env.fleet("role").await.name;
    for (namespace, verb, resource, is_allowed) in [
        (namespace, "create", "secrets", true),
        (namespace, "get", "secrets", false),
        (namespace, "list", "configmaps", false),
        (namespace, "get", "namespaces", false),
        ("default", "create", "pods", false),
        ("", "list", "pods", false),
    ] {
        assert_eq!(
            env.admin.may(USER, namespace, verb, resource).await,
            is_allowed,
            "{verb} {resource} in {namespace:?}"
        );
    }
}
