//! Derives the objects that accompany a fleet's pods from those pods, so that a policy which admits
//! the pods also admits the Leases, the timer and the Secrets.

use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The prefixes of the labels that identify a pod to Evenkeel or to the Job controller.
const IDENTIFYING: [&str; 4] = [
    "evenkeel.dev/",
    "batch.kubernetes.io/",
    "controller-uid",
    "job-name",
];
/// The prefixes of the keys with which other tools would suspend, prune or interpret an object.
const INTERPRETED: [&str; 7] = [
    "kueue.x-k8s.io/",
    "applyset.kubernetes.io/",
    "argocd.argoproj.io/",
    "helm.sh/hook",
    "meta.helm.sh/",
    "kubectl.kubernetes.io/",
    "kubernetes.io/",
];
/// The endings of the keys with which cleanup tools delete an object by its age. Deleting the timer
/// would delete even the newest executors.
const EXPIRING: [&str; 2] = ["/ttl", "/expires"];
/// Longer annotations are not inherited, because a Lease is written every few seconds.
const MAX_VALUE_BYTES: usize = 1024;
/// The label by which Argo CD can track the objects of an application.
const TRACKING: &str = "app.kubernetes.io/instance";

fn has_prefix(key: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| key.starts_with(prefix))
}

/// Returns the `labels` or `annotations` that other objects inherit. The first pod takes precedence.
fn inherited(pods: &[Value], field: &str) -> BTreeMap<String, String> {
    let is_inherited = |key: &str| {
        !has_prefix(key, &IDENTIFYING)
            && !has_prefix(key, &INTERPRETED)
            && !EXPIRING.iter().any(|ending| key.ends_with(ending))
    };
    let all = pods.iter().rev();
    all.filter_map(|pod| pod["metadata"][field].as_object())
        .flatten()
        .filter_map(|(key, value)| Some((key, value.as_str()?)))
        .filter(|(key, value)| is_inherited(key) && value.len() <= MAX_VALUE_BYTES)
        .map(|(key, value)| (key.clone(), value.to_owned()))
        .collect()
}

/// Returns the labels that other objects inherit from these pods.
#[must_use]
pub fn labels(pods: &[Value]) -> BTreeMap<String, String> {
    inherited(pods, "labels")
}

/// Sets an object's labels, and adds the annotations of `pods` to its own.
///
/// Argo CD prunes an object without an owner that has an application's label, which would delete the
/// executors, so such an object is also marked as exempt.
pub fn complete(metadata: &mut Value, labels: &BTreeMap<String, String>, pods: &[Value]) {
    metadata["labels"] = json!(labels);
    for (key, value) in inherited(pods, "annotations") {
        let annotation = &mut metadata["annotations"][key];
        if annotation.is_null() {
            *annotation = value.into();
        }
    }
    if labels.contains_key(TRACKING) {
        let annotations = &mut metadata["annotations"];
        annotations["argocd.argoproj.io/sync-options"] = "Prune=false".into();
        annotations["argocd.argoproj.io/compare-options"] = "IgnoreExtraneous".into();
    }
}

/// Returns a Job's template that meets the same policies as `pod`. If someone raises the Job's
/// parallelism, a scheduling gate keeps its pods from running.
#[must_use]
pub fn job_template(pod: &Value) -> Value {
    let (mut labels, mut spec) = (pod["metadata"]["labels"].clone(), pod["spec"].clone());
    if let Some(labels) = labels.as_object_mut() {
        labels.retain(|key, _| !has_prefix(key, &IDENTIFYING));
    }
    if let Some(spec) = spec.as_object_mut() {
        // A pod with a gate must not name its node.
        spec.remove("nodeName");
        spec.insert("restartPolicy".into(), "Never".into());
        let gates = json!([{"name": "evenkeel.dev/never-runs"}]);
        spec.insert("schedulingGates".into(), gates);
    }
    let annotations = &pod["metadata"]["annotations"];
    json!({"metadata": {"labels": labels, "annotations": annotations}, "spec": spec})
}

/// Returns a pod for a fleet that has none to derive from. It meets the `restricted` Pod Security
/// Standard, and has limits.
#[must_use]
pub fn placeholder_pod() -> Value {
    let resources = json!({"cpu": "1m", "memory": "16Mi"});
    json!({"spec": {"containers": [{
        "name": "unused", "image": "evenkeel-never-started:0",
        "resources": {"requests": resources, "limits": resources},
        "securityContext": {
            "allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]},
            "readOnlyRootFilesystem": true, "runAsNonRoot": true,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
    }]}})
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(labels: Value) -> Value {
        json!({"metadata": {"name": "p", "labels": labels},
            "spec": {"nodeName": "n", "restartPolicy": "Always", "containers": [{"image": "i"}]}})
    }

    #[test]
    fn labels_that_would_affect_other_objects_are_not_inherited() {
        let first = pod(json!({"team": "a", "evenkeel.dev/executor": "1-1",
            "kueue.x-k8s.io/queue-name": "q", "job-name": "j", "cleanup.kyverno.io/ttl": "2h"}));
        let second = pod(json!({"team": "b", "tier": "x"}));
        assert_eq!(
            json!(labels(&[first, second])),
            json!({"team": "a", "tier": "x"})
        );
    }

    #[test]
    fn annotations_are_added_to_an_objects_own() {
        let annotations = json!({"cost": "7", "own": "pod", "janitor/ttl": "1h", "large": "x".repeat(2000),
            "argocd.argoproj.io/hook": "Sync"});
        let mut metadata = json!({"annotations": {"own": "object"}});
        complete(
            &mut metadata,
            &BTreeMap::new(),
            &[json!({"metadata": {"annotations": annotations}})],
        );
        assert_eq!(
            metadata["annotations"],
            json!({"cost": "7", "own": "object"})
        );
    }

    #[test]
    fn tracked_objects_are_exempt_from_pruning() {
        let annotations = |key: &str| {
            let mut metadata = json!({});
            complete(
                &mut metadata,
                &[(key.to_owned(), "shop".to_owned())].into(),
                &[],
            );
            metadata["annotations"]["argocd.argoproj.io/sync-options"].clone()
        };
        assert_eq!(annotations("app.kubernetes.io/instance"), "Prune=false");
        assert_eq!(annotations("team"), Value::Null);
    }

    #[test]
    fn job_template_cannot_become_an_executor() {
        let template = job_template(&pod(json!({"team": "a", "evenkeel.dev/fleet": "f"})));
        assert_eq!(template["metadata"]["labels"], json!({"team": "a"}));
        assert_eq!(
            template["spec"],
            json!({"restartPolicy": "Never", "containers": [{"image": "i"}],
                "schedulingGates": [{"name": "evenkeel.dev/never-runs"}]})
        );
    }
}
