//! Answers the eviction of a pod, and makes the writes that [`decide`] asks for.

use super::{Webhook, budgets::Budgets, server::AdmissionRequest};
use crate::{
    drains::{annotations::EVICTION_IN_PROGRESS, disruption_budget, nodes::BareNode},
    resource::{self, FleetResource, Lenient},
    wall_time,
};
use evenkeel_api::{
    labels,
    operator::{is_fleet_owner, recorded_time, timestamp},
    pod::Pod,
    view::pod_view,
};
use evenkeel_core::{
    Time,
    operator::{
        Coverage,
        evictions::{Decision, Removal, Request, decide},
    },
};
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use jiff::Timestamp;
use kube::ResourceExt;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::json;

/// The pod whose eviction the leader tries as a dry run. No worker has the id 0-0.
pub(super) const CHECK_POD: &str = "evenkeel-exec-0-0";
/// The refusal by which the leader recognizes that its check has reached the webhook.
pub(super) const CHECK_ANSWER: &str = "the webhook is reachable";
/// The descheduler recognizes an eviction that continues in the background by the first words.
const DRAINING: &str = "Eviction triggered evacuation: the worker is finishing its tasks, and its pod \
                        is deleted afterwards";
const POSTPONED: &str = "too many workers of the Fleet have just been evicted; try again in a minute, or \
                         cordon the node";
/// How often a decision is repeated because the pod or its budget has changed.
const MAX_ATTEMPTS: usize = 5;

/// Returns why the eviction is refused, or `None` to admit it.
pub(super) async fn review(
    webhook: &Webhook,
    request: &AdmissionRequest,
) -> Result<Option<String>, ObjectError> {
    if request.dry_run && request.name == CHECK_POD {
        return Ok(Some(CHECK_ANSWER.to_owned()));
    }
    for _ in 1..MAX_ATTEMPTS {
        match attempt(webhook, request).await {
            Err(error) if matches!(error.code, Some(404 | 409)) => {}
            result => return result,
        }
    }
    attempt(webhook, request).await
}

async fn attempt(
    webhook: &Webhook,
    request: &AdmissionRequest,
) -> Result<Option<String>, ObjectError> {
    let objects = &webhook.objects;
    let (namespace, options) = (&request.namespace, &request.object["deleteOptions"]);
    let path = format!("/api/v1/namespaces/{namespace}/pods/{}", request.name);
    let pod: Pod = match objects.get(&path).await {
        // The API server's own 404 ends the drain.
        Err(error) if error.code == Some(404) => return Ok(None),
        result => result?,
    };
    let metadata = &pod.metadata;
    // No controller drains a pod that was orphaned or has lost the Fleet's label.
    let fleet = metadata.labels.get(labels::FLEET);
    let mut owners = metadata.owner_references.iter();
    let owner = fleet.and_then(|fleet| owners.rfind(|it| is_fleet_owner(it, fleet)));
    let fleet = fleet.filter(|_| owner.is_some());
    let view = fleet.and_then(|fleet| pod_view(&pod, fleet, Timestamp::now()).ok());
    let uid = options["preconditions"]["uid"].as_str();
    let is_same = uid.is_none_or(|uid| uid == metadata.uid);
    let Some((fleet, view)) = fleet.zip(view).filter(|_| is_same) else {
        return Ok(None);
    };
    // `kubectl drain --dry-run=server` sets only the option.
    let is_dry_run = request.dry_run || options["dryRun"][0].is_string();
    let mut eviction = Request {
        now: wall_time(),
        is_dry_run,
        ..Request::default()
    };
    // Further facts can only hold a removal back, and a client repeats its request for hours.
    match decide(&view, &eviction) {
        Decision::Admit => return Ok(None),
        Decision::Wait => return Ok(Some(DRAINING.to_owned())),
        _ => {}
    }
    let (budgets, resource, evictions) = tokio::try_join!(
        Budgets::of(objects, namespace, metadata),
        find_fleet(objects, namespace, fleet),
        list_evictions(objects, (namespace, fleet), view.node.as_deref()),
    )?;
    let (statuses, status) = (
        budgets.statuses(),
        resource.as_ref().and_then(|it| it.status.as_ref()),
    );
    let replicas = resource.as_ref().and_then(FleetResource::replicas);
    eviction.budgets = &statuses;
    eviction.node_stays = evictions.is_some();
    eviction.evictions = evictions.as_deref().unwrap_or_default();
    eviction.replicas = replicas.and_then(|it| it.try_into().ok()).unwrap_or(0);
    eviction.expects_reports = status.is_none_or(|it| it.expects_reports());
    let (reserves, removal) = match decide(&view, &eviction) {
        Decision::Postpone => return Ok(Some(POSTPONED.to_owned())),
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
                // Karpenter would start a node for the pod within a second of its replacement. The
                // leader retries this request, and reports a failure.
                let labels = resource
                    .as_ref()
                    .map(|it| it.labels().clone())
                    .unwrap_or_default();
                let owner = webhook.installation.current().or(owner.cloned());
                let budget =
                    disruption_budget::manifest(Coverage::Evicted, (fleet, &labels), owner);
                let _ = objects
                    .create(&disruption_budget::collection(Some(namespace)), &budget)
                    .await;
            }
            let patch = json!({"metadata": {
                "uid": metadata.uid,
                "labels": {labels::EVICTED: "true"},
                "annotations": {labels::EVICTED_AT: timestamp(eviction.now), EVICTION_IN_PROGRESS: "true"},
            }});
            objects.patch::<IgnoredAny>(&path, &patch).await?;
            Ok(Some(DRAINING.to_owned()))
        }
    }
}

async fn find_fleet(
    objects: &Objects,
    namespace: &str,
    name: &str,
) -> Result<Option<FleetResource>, ObjectError> {
    match objects
        .get(&resource::path(&(namespace.to_owned(), name.to_owned())))
        .await
    {
        Ok(Lenient(fleet)) => Ok(Some(fleet)),
        Err(error) if error.code == Some(404) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Returns when the Fleet's evicted pods were evicted, or `None` unless `node` is known to stay.
async fn list_evictions(
    objects: &Objects,
    (namespace, fleet): (&str, &str),
    node: Option<&str>,
) -> Result<Option<Vec<Time>>, ObjectError> {
    #[derive(Deserialize)]
    struct List {
        items: Vec<Pod>,
    }
    let Some(node) = node else {
        return Ok(None);
    };
    let node = objects
        .get::<BareNode>(&format!("/api/v1/nodes/{node}"))
        .await;
    if !node.is_ok_and(|it| it.mark().is_none()) {
        return Ok(None);
    }
    let selector = format!("{}%3D{fleet},{}", labels::FLEET, labels::EVICTED);
    let path = format!("/api/v1/namespaces/{namespace}/pods?labelSelector={selector}");
    let List { items } = objects.get(&path).await?;
    let times = items
        .iter()
        .filter_map(|it| recorded_time(&it.metadata, labels::EVICTED_AT));
    Ok(Some(times.collect()))
}
