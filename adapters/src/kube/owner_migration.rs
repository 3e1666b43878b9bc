//! LIVE-3: gives pods their owner that an earlier version had made: it named a Job or a StatefulSet as their controller, and that
//! one looked through them, and let them go.

use super::{KubeCluster, STRATEGIC_MERGE_PATCH, transport::RequestError};
use crate::api::pod::OwnerReference;
use evenkeel_core::input::Failure;
use http::Method;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::timeout;

/// How long each request may take.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Whether that pod was let go, or will be. One that somebody else owns or controls is left to that one.
fn needs_owner(pod: &Value, owner: &OwnerReference) -> bool {
    let owners = pod["metadata"]["ownerReferences"].as_array();
    let is_controlled_by_owner =
        |reference: &Value| reference["controller"] == true && reference["uid"] == *owner.uid;
    owners.is_none_or(|owners| owners.is_empty() || owners.iter().any(is_controlled_by_owner))
}

/// The references are merged by their UIDs.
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
                Ok(_) => tracing::info!(pod = name, "it has its owner again"),
                // It may be gone by now, or another one.
                Err(RequestError::Refused(refused)) if [404, 409, 422].contains(&refused.code) => {}
                Err(error) => return Err(error.failure()),
            }
        }
        Ok(())
    }

    /// Those that the owner has let go, or will.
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
