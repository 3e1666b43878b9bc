//! A `Site` on a real control plane with all of its components, and KWOK in place of kubelets.

use super::{
    kube::normalize_namespace,
    steps::{Site, Step, manifest, normalize, pod_state},
};
use crate::control_plane::{Admin, ControlPlane};
use async_trait::async_trait;
use evenkeel::api::answer::Refused;
use serde_json::{Map, Value, json};

/// A namespace with its own storage class and volumes.
pub struct KubeSite {
    admin: Admin,
    namespace: String,
    /// The UID of the most recent instance of each owner.
    owners: [String; 3],
    volumes: u32,
    quota: Option<u8>,
}

impl KubeSite {
    /// Creates the namespace.
    pub async fn new(plane: &ControlPlane, namespace: &str) -> Self {
        let admin = plane.admin();
        admin.create_namespace(namespace).await;
        Self {
            admin,
            namespace: namespace.to_owned(),
            // A UID that no object has.
            owners: [(); 3].map(|()| "6f2c1b0a-0000-4000-8000-000000000001".to_owned()),
            volumes: 0,
            quota: None,
        }
    }

    fn path(&self, resource: &str, name: &str) -> String {
        format!("/api/v1/namespaces/{}/{resource}{name}", self.namespace)
    }

    fn normalize_response(&self, response: Result<Value, Refused>) -> Value {
        normalize(response.map_err(|refused| normalize_namespace(refused, &self.namespace)))
    }

    /// Deletes and recreates the quota, which forces its usage to be recalculated.
    async fn renew_quota(&self) {
        let path = self.path("resourcequotas", "");
        let _ = self.admin.delete(&format!("{path}/few"), &json!({})).await;
        if let Some(pods) = self.quota {
            let quota = json!({
                "apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "few"},
                "spec": {"hard": {"pods": pods.to_string()}},
            });
            self.admin.post(&path, &quota).await.expect("a quota");
        }
    }

    /// Creates a volume that can bind to a claim in this namespace.
    async fn add_volume(&mut self) {
        self.volumes += 1;
        let volume = json!({
            "apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": {"name": format!("{}-{}", self.namespace, self.volumes)},
            "spec": {
                "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": self.namespace,
                "persistentVolumeReclaimPolicy": "Retain", "hostPath": {"path": "/tmp/none"},
            },
        });
        let created = self.admin.post("/api/v1/persistentvolumes", &volume).await;
        created.expect("a volume");
    }
}

#[async_trait]
impl Site for KubeSite {
    async fn apply(&mut self, step: &Step) -> Value {
        let admin = self.admin.clone();
        match step {
            Step::Create { .. } => {
                let pod = manifest(step, |owner| self.owners[usize::from(owner)].clone());
                let (path, pod) = (self.path("pods", ""), pod.expect("a pod"));
                let created = admin.post(&path, &pod).await;
                if created.as_ref().is_err_and(|refused| refused.code == 409) {
                    // The failed create still counts against the quota, for up to 5 minutes.
                    self.renew_quota().await;
                }
                self.normalize_response(created)
            }
            Step::Delete { pod, grace } => {
                let options =
                    grace.map_or_else(|| json!({}), |grace| json!({"gracePeriodSeconds": grace}));
                let path = self.path("pods", &format!("/pod-{pod}"));
                self.normalize_response(admin.delete(&path, &options).await)
            }
            Step::Release(pod) => {
                let patch = json!({"metadata": {"finalizers": []}});
                let path = self.path("pods", &format!("/pod-{pod}"));
                self.normalize_response(admin.merge(&path, &patch).await)
            }
            Step::End(pod, code) => {
                let name = format!("pod-{pod}");
                let existing = admin.get(&self.path("pods", &format!("/{name}"))).await;
                let existing = existing.unwrap_or_default();
                let not_deleting = existing["metadata"]["deletionTimestamp"].is_null();
                if existing["status"]["phase"] == "Running" && not_deleting {
                    let ended = admin.finish(&self.namespace, &name, *code, "Error").await;
                    ended.expect("the pod's status is updated");
                }
                json!("done")
            }
            Step::Owner(owner) => {
                let name = format!("owner-{owner}");
                let object =
                    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});
                // An existing owner is kept.
                let created = admin.post(&self.path("configmaps", ""), &object).await;
                if let Ok(created) = created {
                    let uid = created["metadata"]["uid"].as_str();
                    self.owners[usize::from(*owner)] = uid.expect("a UID").to_owned();
                }
                json!("done")
            }
            Step::OwnerGone(owner) => {
                let path = self.path("configmaps", &format!("/owner-{owner}"));
                let _ = admin.delete(&path, &json!({})).await;
                json!("done")
            }
            Step::Claim(claim) => {
                self.add_volume().await;
                let claim = json!({
                    "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": format!("claim-{claim}")},
                    "spec": {
                        "accessModes": ["ReadWriteOnce"], "storageClassName": self.namespace,
                        "resources": {"requests": {"storage": "1Gi"}},
                    },
                });
                let path = self.path("persistentvolumeclaims", "");
                self.normalize_response(admin.post(&path, &claim).await)
            }
            Step::ClaimGone(claim) => {
                let path = self.path("persistentvolumeclaims", &format!("/claim-{claim}"));
                self.normalize_response(admin.delete(&path, &json!({})).await)
            }
            Step::Quota(pods) => {
                self.quota = *pods;
                self.renew_quota().await;
                json!("done")
            }
        }
    }

    async fn state(&mut self) -> Value {
        let list = async |resource: &str| {
            let list = self.admin.get(&self.path(resource, "")).await;
            let items = list.expect("a list")["items"].take();
            let items: Vec<Value> = serde_json::from_value(items).expect("items");
            items
        };
        let name = |object: &Value| object["metadata"]["name"].as_str().map(str::to_owned);
        let pods: Map<_, _> = list("pods")
            .await
            .into_iter()
            .filter_map(|pod| {
                let name = name(&pod)?;
                let pod = serde_json::from_value(pod).expect("a pod");
                Some((name, pod_state(&pod)))
            })
            .collect();
        let claims: Map<_, _> = list("persistentvolumeclaims")
            .await
            .into_iter()
            .filter_map(|claim| {
                let deleting = !claim["metadata"]["deletionTimestamp"].is_null();
                Some((name(&claim)?, json!({"deleting": deleting})))
            })
            .collect();
        let quota = list("resourcequotas").await;
        let used = quota.first().map(|quota| {
            let used = quota["status"]["used"]["pods"].as_str();
            used.and_then(|used| used.parse::<usize>().ok())
        });
        json!({"pods": pods, "claims": claims, "used": used})
    }
}
