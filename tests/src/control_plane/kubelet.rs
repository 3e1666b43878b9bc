//! Simulates a kubelet step by step, for pods on nodes that KWOK does not manage.

use super::admin::Admin;
use evenkeel::api::answer::Refused;
use serde_json::{Value, json};

/// The pod's path in the API.
fn pod_path(namespace: &str, name: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/pods/{name}")
}

impl Admin {
    /// Binds the pod to a node, as a scheduler does. The node need not exist.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn bind(&self, namespace: &str, name: &str, node: &str) -> Result<Value, Refused> {
        let binding = json!({
            "apiVersion": "v1", "kind": "Binding", "metadata": {"name": name},
            "target": {"apiVersion": "v1", "kind": "Node", "name": node},
        });
        self.post(&format!("{}/binding", pod_path(namespace, name)), &binding)
            .await
    }

    /// Merges `status` into the pod's status.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn patch_status(
        &self,
        namespace: &str,
        name: &str,
        status: Value,
    ) -> Result<Value, Refused> {
        let path = format!("{}/status", pod_path(namespace, name));
        self.merge(&path, &json!({"status": status})).await
    }

    /// Sets one pod condition from its type, status, reason and message, and keeps the other
    /// conditions.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn set_condition(
        &self,
        namespace: &str,
        name: &str,
        [kind, status, reason, message]: [&str; 4],
    ) -> Result<Value, Refused> {
        let existing = self.get(&pod_path(namespace, name)).await?;
        let existing = existing["status"]["conditions"].as_array().cloned();
        let mut conditions = existing.unwrap_or_default();
        conditions.retain(|condition| condition["type"] != kind);
        conditions
            .push(json!({"type": kind, "status": status, "reason": reason, "message": message}));
        self.patch_status(namespace, name, json!({"conditions": conditions}))
            .await
    }

    /// Marks the pod as running and ready.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn set_running(&self, namespace: &str, name: &str) -> Result<Value, Refused> {
        let container = json!({"running": {"startedAt": "2026-01-01T00:00:00Z"}});
        let status = json!({
            "phase": "Running", "podIP": "10.1.0.7",
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [container_status(&container, true)],
        });
        self.patch_status(namespace, name, status).await
    }

    /// Reports that the main container runs with `bytes` of memory. `pending` is the reason
    /// (`Deferred`, `Infeasible`) why a resize is still pending, if any.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn set_memory(
        &self,
        namespace: &str,
        name: &str,
        bytes: u64,
        pending: Option<&str>,
    ) -> Result<Value, Refused> {
        let state = json!({"running": {"startedAt": "2026-01-01T00:00:00Z"}});
        let amount = json!({"memory": bytes.to_string()});
        let mut container = container_status(&state, true);
        container["resources"] = json!({"requests": amount, "limits": amount});
        let mut conditions = vec![json!({"type": "Ready", "status": "True"})];
        let resize_pending =
            |reason| json!({"type": "PodResizePending", "status": "True", "reason": reason});
        conditions.extend(pending.map(resize_pending));
        let status = json!({"conditions": conditions, "containerStatuses": [container]});
        self.patch_status(namespace, name, status).await
    }

    /// Marks the main container as waiting for `reason`, such as `ImagePullBackOff`.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn set_waiting(
        &self,
        namespace: &str,
        name: &str,
        reason: &str,
    ) -> Result<Value, Refused> {
        let container = json!({"waiting": {"reason": reason}});
        let status =
            json!({"phase": "Pending", "containerStatuses": [container_status(&container, false)]});
        self.patch_status(namespace, name, status).await
    }

    /// Marks the main container and the pod as terminated, with the given exit code and reason
    /// (`Completed`, `Error`, `OOMKilled`).
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn finish(
        &self,
        namespace: &str,
        name: &str,
        exit_code: i32,
        reason: &str,
    ) -> Result<Value, Refused> {
        let container = json!({"terminated": {"exitCode": exit_code, "reason": reason}});
        let status = json!({
            "phase": if exit_code == 0 { "Succeeded" } else { "Failed" },
            "conditions": [{"type": "Ready", "status": "False"}],
            "containerStatuses": [container_status(&container, false)],
        });
        self.patch_status(namespace, name, status).await
    }

    /// Deletes the pod with no grace period, as a kubelet does once it has stopped the containers.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn force_delete(&self, namespace: &str, name: &str) -> Result<Value, Refused> {
        self.delete(
            &pod_path(namespace, name),
            &json!({"gracePeriodSeconds": 0}),
        )
        .await
    }

    /// Evicts the pod through the eviction API.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn evict(&self, namespace: &str, name: &str) -> Result<Value, Refused> {
        let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name, "namespace": namespace}});
        self.post(
            &format!("{}/eviction", pod_path(namespace, name)),
            &eviction,
        )
        .await
    }
}

fn container_status(state: &Value, ready: bool) -> Value {
    json!({
        "name": "main", "image": "registry.example/worker:1", "imageID": "", "restartCount": 0, "ready": ready, "state": state,
    })
}
