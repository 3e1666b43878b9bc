//! Answers the eviction of a pod, and makes the writes that [`decide`] asks for.

use super::{budgets::Budgets, server::AdmissionRequest};
use crate::{
    drains::disruption_budget::{Coverage, collection},
    resource::{self, Key, Lenient, is_fleet_reference},
};
use evenkeel_api::{labels, pod::Pod, view::pod_view};
use evenkeel_core::operator::evictions::{Decision, Removal, decide};
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use jiff::Timestamp;
use kube::ResourceExt;
use serde::de::IgnoredAny;
use serde_json::json;

/// The pod whose eviction the leader tries as a dry run. No worker has the id 0-0.
pub(super) const CHECK_POD: &str = "evenkeel-exec-0-0";
/// The refusal by which the leader recognizes that its check has reached the webhook.
pub(super) const CHECK_ANSWER: &str = "the webhook is reachable";
const DRAINING: &str = "the worker is finishing its tasks, and its pod is deleted afterwards";
/// How often a decision is repeated because the pod or its budget has changed.
const MAX_ATTEMPTS: usize = 5;

/// Returns why the eviction is refused, or `None` to admit it.
pub(super) async fn review(
    objects: &Objects,
    request: &AdmissionRequest,
) -> Result<Option<String>, ObjectError> {
    if request.dry_run && request.name == CHECK_POD {
        return Ok(Some(CHECK_ANSWER.to_owned()));
    }
    for _ in 1..MAX_ATTEMPTS {
        match attempt(objects, request).await {
            Err(error) if matches!(error.code, Some(404 | 409)) => {}
            result => return result,
        }
    }
    attempt(objects, request).await
}

async fn attempt(
    objects: &Objects,
    request: &AdmissionRequest,
) -> Result<Option<String>, ObjectError> {
    let (namespace, options) = (&request.namespace, &request.object["deleteOptions"]);
    let path = format!("/api/v1/namespaces/{namespace}/pods/{}", request.name);
    let pod: Pod = match objects.get(&path).await {
        // The API server's own 404 ends the drain.
        Err(error) if error.code == Some(404) => return Ok(None),
        result => result?,
    };
    let metadata = &pod.metadata;
    // No controller drains a pod that was orphaned or has lost the Fleet's label.
    let is_owned = metadata.owner_references.iter().any(is_fleet_reference);
    let fleet = metadata.labels.get(labels::FLEET).filter(|_| is_owned);
    let view = fleet.and_then(|fleet| pod_view(&pod, fleet, Timestamp::now()).ok());
    let uid = options["preconditions"]["uid"].as_str();
    let is_same = uid.is_none_or(|uid| uid == metadata.uid);
    let Some((fleet, view)) = fleet.zip(view).filter(|_| is_same) else {
        return Ok(None);
    };
    // `kubectl drain --dry-run=server` sets only the option.
    let is_dry_run = request.dry_run || options["dryRun"][0].is_string();
    let budgets = Budgets::of(objects, namespace, metadata).await?;
    let (reserves, removal) = match decide(&view, &budgets.statuses(), is_dry_run) {
        Decision::Admit => return Ok(None),
        Decision::Wait => return Ok(Some(DRAINING.to_owned())),
        Decision::Forbid => return Ok(Some(budgets.describe_refusal())),
        Decision::Remove { reserves, removal } => (reserves, removal),
    };
    if reserves {
        budgets.reserve(objects).await?;
    }
    match removal {
        Removal::Delete => {
            let options = json!({
                "gracePeriodSeconds": options["gracePeriodSeconds"],
                "preconditions": {"uid": metadata.uid, "resourceVersion": metadata.resource_version},
            });
            objects.delete_with(&path, &options).await?;
            Ok(None)
        }
        Removal::Drain => {
            if !budgets.has_own {
                // The leader retries this, and reports a failure.
                let _ = create_budget(objects, &(namespace.clone(), fleet.clone())).await;
            }
            let patch =
                json!({"metadata": {"uid": metadata.uid, "labels": {labels::EVICTED: "true"}}});
            objects.patch::<IgnoredAny>(&path, &patch).await?;
            Ok(Some(DRAINING.to_owned()))
        }
    }
}

/// Creates the budget for a Fleet's evicted pods before their replacements exist. Karpenter would
/// otherwise start a node for both within a second.
async fn create_budget(objects: &Objects, key: &Key) -> Result<(), ObjectError> {
    let Lenient(fleet) = objects.get(&resource::path(key)).await?;
    let budget =
        Coverage::Evicted.manifest(&key.1, fleet.labels(), &json!(fleet.owner_reference()));
    objects
        .create(&collection(Some(&key.0)), &budget)
        .await
        .map(drop)
}
