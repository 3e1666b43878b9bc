//! Repairs the owner references of pods created by an earlier version (LIVE-3). That version marked
//! a Job or StatefulSet as the pods' controller. Such a controller orphans pods that do not match
//! its selector, so they lost their owner.

use super::{KubeCluster, STRATEGIC_MERGE_PATCH, transport::RequestError};
use crate::api::pod::OwnerReference;
use evenkeel_core::input::Failure;
use http::Method;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::timeout;

/// Timeout for each request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Returns whether the pod has been orphaned, or will be because `owner` is marked as its
/// controller. Pods owned only by other objects are left alone.
fn needs_owner(pod: &Value, owner: &OwnerReference) -> bool {
    let owners = pod["metadata"]["ownerReferences"].as_array();
    let is_controlled_by_owner =
        |reference: &Value| reference["controller"] == true && reference["uid"] == *owner.uid;
    owners.is_none_or(|owners| owners.is_empty() || owners.iter().any(is_controlled_by_owner))
}

/// Builds a strategic merge patch that sets `owner` as a non-controller owner. Owner references are
/// merged by UID.
fn owner_patch(pod: &Value, owner: &OwnerReference) -> Value {
    let mut owner = json!(owner);
    (owner["controller"], owner["blockOwnerDeletion"]) = (false.into(), false.into());
    json!({"metadata": {"uid": pod["metadata"]["uid"], "ownerReferences": [owner]}})
}

impl KubeCluster {
    pub(super) async fn set_owner_on_orphans(&self, owner: &OwnerReference) -> Result<(), Failure> {
        for pod in self.list_pods_needing_owner(owner).await? {
            let name = pod["metadata"]["name"].as_str().unwrap_or_default();
            let path = format!("{}?fieldManager=evenkeel", self.pod_path(name));
            let content = Some((
                STRATEGIC_MERGE_PATCH,
                owner_patch(&pod, owner).to_string().into_bytes(),
            ));
            let request = self
                .transport
                .request("patch", Method::PATCH, &path, content);
            let response = timeout(REQUEST_TIMEOUT, request).await;
            match response.map_err(|_| Failure::TimedOut)? {
                Ok(_) => tracing::info!(pod = name, "restored the pod's owner reference"),
                // The pod may have been deleted or replaced in the meantime.
                Err(RequestError::Refused(refused)) if [404, 409, 422].contains(&refused.code) => {}
                Err(error) => return Err(error.failure()),
            }
        }
        Ok(())
    }

    /// Lists the fleet's pods that `owner` has orphaned or will orphan.
    async fn list_pods_needing_owner(&self, owner: &OwnerReference) -> Result<Vec<Value>, Failure> {
        let selector = crate::api::labels::selector(&self.fleet, true);
        let mut pods = Vec::new();
        let on_item = |item: &[u8], _| {
            let pod = serde_json::from_slice(item).ok();
            pods.extend(pod.filter(|pod| needs_owner(pod, owner)));
        };
        self.list_pages(&self.pods_path, &selector, REQUEST_TIMEOUT, on_item)
            .await?;
        Ok(pods)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_orphaned_or_controlled_pods_need_an_owner() {
        let owner = OwnerReference {
            api_version: "batch/v1".to_owned(),
            kind: "Job".to_owned(),
            name: "nightly".to_owned(),
            uid: "job".to_owned(),
        };
        let check = |owners: Value| {
            let metadata = json!({"name": "p", "uid": "u", "ownerReferences": owners});
            needs_owner(&json!({"metadata": metadata}), &owner)
        };
        for (owners, expected) in [
            (json!([]), true),
            (json!([{"uid": "job", "controller": true}]), true),
            (json!([{"uid": "job", "controller": false}]), false),
            (json!([{"uid": "job"}]), false),
            (json!([{"uid": "another", "controller": true}]), false),
        ] {
            assert_eq!(check(owners.clone()), expected, "{owners}");
        }
    }
}
