//! Restores the owner references of pods and claims (LIVE-3). They can be missing after a restore
//! from a backup, after `kubectl delete --cascade=orphan`, or because of an admission policy.
//! Also moves them from a driver's pod to another owner.
//!
//! Evenkeel's first version also marked a Job or StatefulSet as the pods' controller. Such a
//! controller orphans pods that do not match its selector.

use super::{
    KubeCluster, STRATEGIC_MERGE_PATCH,
    transport::{RequestError, encode},
};
use evenkeel_api::{
    labels,
    pod::{Metadata, OwnerReference},
    stored,
};
use evenkeel_core::input::Failure;
use evenkeel_port::PodFilter;
use futures::{StreamExt, TryStreamExt, stream};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{sync::atomic::Ordering, time::Duration};
use tokio::time::timeout;

/// Timeout for each request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum number of patches in flight.
const MAX_CONCURRENT: usize = 16;

/// Returns whether the object has no owner, or will lose it because `owner` is wrongly marked as
/// its controller. Objects that are being deleted, or owned only by others, are left alone.
fn needs_owner(object: &Value, owner: &OwnerReference) -> bool {
    let owners = object["metadata"]["ownerReferences"].as_array();
    let is_wrong_controller = |reference: &Value| {
        reference["controller"] == true
            && reference["uid"] == *owner.uid
            && !owner.may_be_controller()
    };
    object["metadata"]["deletionTimestamp"].is_null()
        && owners.is_none_or(|owners| owners.is_empty() || owners.iter().any(is_wrong_controller))
}

/// Builds a strategic merge patch that sets the owner reference that a new object would have. Owner
/// references are merged by UID.
fn owner_patch(object: &Value, owner: &OwnerReference) -> Value {
    let is_queued = labels::is_queued_separately(&object["metadata"]);
    let mut reference = json!(owner);
    reference["controller"] = (owner.may_be_controller() && !is_queued).into();
    reference["blockOwnerDeletion"] = false.into();
    json!({"metadata": {"uid": object["metadata"]["uid"], "ownerReferences": [reference]}})
}

/// Builds a patch that replaces the owner `from`, or returns `None` if the object has another.
fn move_patch(object: &Value, from: &OwnerReference, to: Option<&OwnerReference>) -> Option<Value> {
    let owners = object["metadata"]["ownerReferences"].as_array()?;
    owners.iter().find(|owner| owner["uid"] == *from.uid)?;
    let mut patch = match to {
        Some(owner) => owner_patch(object, owner),
        None => json!({"metadata": {"uid": object["metadata"]["uid"], "ownerReferences": []}}),
    };
    let references = patch["metadata"]["ownerReferences"].as_array_mut()?;
    references.push(json!({"$patch": "delete", "uid": from.uid}));
    Some(patch)
}

impl KubeCluster {
    pub(super) async fn repair_owners(
        &self,
        owner: &OwnerReference,
        pods: &PodFilter,
    ) -> Result<(), Failure> {
        let patch = |object: &Value| needs_owner(object, owner).then(|| owner_patch(object, owner));
        let patch_pod = |pod: &Value| {
            patch(pod).filter(|_| Metadata::deserialize(&pod["metadata"]).is_ok_and(|it| pods(&it)))
        };
        self.patch_owners(&self.pods_path, &patch_pod, true).await?;
        if self.lists_claims.load(Ordering::Relaxed) {
            self.patch_owners(&self.claims_path, &patch, true).await?;
        }
        Ok(())
    }

    /// Gives the objects that `from` owns to `to`, or to no owner.
    pub(super) async fn move_dependents(
        &self,
        from: &OwnerReference,
        to: Option<&OwnerReference>,
    ) -> Result<(), Failure> {
        let patch = |object: &Value| move_patch(object, from, to);
        self.patch_owners(&self.pods_path, &patch, to.is_some())
            .await?;
        // A driver that takes over has not listed yet, so it cannot tell whether there are claims.
        match self
            .patch_owners(&self.claims_path, &patch, to.is_some())
            .await
        {
            Err(Failure::Forbidden) if !self.lists_claims.load(Ordering::Relaxed) => Ok(()),
            patched => patched,
        }
    }

    /// Applies to each of the fleet's objects in `collection` the patch that `patch_for` returns.
    async fn patch_owners(
        &self,
        collection: &str,
        patch_for: &(dyn Fn(&Value) -> Option<Value> + Sync),
        adds_owner: bool,
    ) -> Result<(), Failure> {
        let selector = labels::selector(&self.fleet, true);
        let mut patches = Vec::new();
        let on_item = |item: &[u8], _| {
            let object: Value = serde_json::from_slice(item).unwrap_or_default();
            if let Some((name, patch)) = object["metadata"]["name"].as_str().zip(patch_for(&object))
            {
                patches.push(self.patch_owner(collection, name.to_owned(), patch, adds_owner));
            }
        };
        self.list_pages(collection, &selector, REQUEST_TIMEOUT, on_item)
            .await?;
        let results = stream::iter(patches).buffer_unordered(MAX_CONCURRENT);
        results.try_collect().await
    }

    async fn patch_owner(
        &self,
        collection: &str,
        name: String,
        patch: Value,
        adds_owner: bool,
    ) -> Result<(), Failure> {
        let path = format!("{collection}/{}?fieldManager=evenkeel", encode(&name));
        let content = Some((STRATEGIC_MERGE_PATCH, patch.to_string().into_bytes()));
        let request = self
            .transport
            .request("patch", Method::PATCH, &path, content);
        let response = timeout(REQUEST_TIMEOUT, request).await;
        let is_ownerless =
            |body: &[u8]| stored::metadata(body).is_some_and(|it| stored::is_ownerless(&it));
        match &response.map_err(|_| Failure::TimedOut)? {
            // An admission policy has removed the reference again.
            Ok(body) if adds_owner && is_ownerless(body) => return Err(Failure::Forbidden),
            Ok(_) => {
                tracing::info!(target: "evenkeel::kube::owner_repair", name, "updated the owner reference")
            }
            // The object may have been deleted or replaced in the meantime.
            Err(RequestError::Refused(refused)) if [404, 409, 422].contains(&refused.code) => {}
            Err(error) => return Err(error.failure()),
        }
        Ok(())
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
