//! Pods that a [locked-down](crate::control_plane::ControlPlane::lock_down) namespace admits.

use serde_json::{Value, json};

/// The prefix that all images must have.
pub const REGISTRY: &str = "registry.example/";
/// The label that all pods must have.
pub const NAME_LABEL: &str = "app.kubernetes.io/name";

/// Returns a container that runs `image` from [`REGISTRY`].
#[must_use]
pub fn container(name: &str, image: &str) -> Value {
    json!({
        "name": name, "image": format!("{REGISTRY}{image}"),
        "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"memory": "16Mi"}},
        "livenessProbe": {"exec": {"command": ["true"]}},
        "securityContext": {
            "allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]},
            "runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"},
        },
    })
}

/// Returns a pod template with one [`container`].
#[must_use]
pub fn template(name: &str, image: &str) -> Value {
    json!({"metadata": {"labels": {NAME_LABEL: name}}, "spec": {"containers": [container(name, image)]}})
}

/// Returns a pod with one [`container`].
#[must_use]
pub fn pod(name: &str) -> Value {
    let mut pod = template("main", "other:1");
    pod["apiVersion"] = "v1".into();
    pod["kind"] = "Pod".into();
    pod["metadata"]["name"] = name.into();
    pod
}
