//! Describes what stops working when a Fleet takes over a Deployment: the Deployment's autoscalers,
//! and the strategy `Recreate`.

use super::{spec::reference, status::Verdict};
use k8s_openapi::{api::autoscaling::v2, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use kube::Resource;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;

const HPA: &str = "HorizontalPodAutoscaler";
/// KEDA's resource, which owns a HorizontalPodAutoscaler and overwrites changes to it.
const SCALED_OBJECT: &str = "ScaledObject";
/// Maximum number of autoscalers that a message names.
const MAX_NAMED: usize = 3;

/// The fields that a HorizontalPodAutoscaler and a ScaledObject have in common.
#[derive(Clone, Debug, Deserialize, Resource)]
#[resource(inherit = v2::HorizontalPodAutoscaler)]
pub(super) struct BareAutoscaler {
    metadata: ObjectMeta,
    spec: Spec,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Spec {
    scale_target_ref: Target,
}

#[derive(Clone, Debug, Deserialize)]
struct Target {
    /// KEDA's default is Deployment.
    kind: Option<String>,
    name: String,
}

/// An autoscaler that targets a Deployment.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Autoscaler {
    deployment: String,
    /// The kind and the name of the object that the user has to edit.
    object: String,
}

impl Autoscaler {
    pub fn of_hpa(hpa: BareAutoscaler) -> Option<Self> {
        Self::of(HPA, hpa)
    }

    fn of(kind: &str, BareAutoscaler { metadata, spec }: BareAutoscaler) -> Option<Self> {
        let target = spec.scale_target_ref;
        let mut owners = metadata.owner_references.into_iter().flatten();
        let object = match owners.find(|owner| owner.kind == SCALED_OBJECT) {
            Some(owner) => format!("{SCALED_OBJECT} {}", owner.name),
            None => format!("{kind} {}", metadata.name?),
        };
        let deployment = target.name;
        let is_deployment = target.kind.is_none_or(|kind| kind == "Deployment");
        is_deployment.then_some(Self { deployment, object })
    }
}

/// Returns the reason and the message of each conflict between a Fleet and its Deployment.
pub(super) fn find<'a>(
    (fleet, deployment): (&str, &str),
    is_recreate: bool,
    autoscalers: impl Iterator<Item = &'a Autoscaler>,
) -> Vec<(&'static str, String)> {
    let own = autoscalers.filter(|it| it.deployment == deployment);
    let objects: BTreeSet<_> = own.map(|it| &it.object).collect();
    let describe = |object| {
        let message = format!(
            "{object} targets Deployment {deployment}, so it cannot scale the Fleet's workers; set its \
             scaleTargetRef to {{apiVersion: evenkeel.dev/v1alpha1, kind: Fleet, name: {fleet}}}, or \
             turn it off in its chart and create your own"
        );
        ("AutoscalerTargetsDeployment", message)
    };
    let mut conflicts: Vec<_> = objects.into_iter().take(MAX_NAMED).map(describe).collect();
    if is_recreate {
        conflicts.push(recreate(deployment));
    }
    conflicts
}

/// Returns the reason and the message why a Fleet refuses a Deployment with the strategy `Recreate`.
pub(super) fn recreate(deployment: &str) -> (&'static str, String) {
    let message = format!(
        "Deployment {deployment} has the strategy Recreate, so the Fleet refuses it, because a Fleet \
         runs old and new pods at the same time; if they may overlap, set the strategy to \
         RollingUpdate, and otherwise use no Fleet"
    );
    ("RecreateStrategy", message)
}

/// Returns the condition `WorkloadCompatible`.
pub(super) fn verdict(conflicts: Vec<(&'static str, String)>) -> Verdict {
    let Some(&(reason, _)) = conflicts.first() else {
        return (true, "NoConflicts", String::new());
    };
    let messages: Vec<_> = conflicts.into_iter().map(|(_, message)| message).collect();
    (false, reason, messages.join(". "))
}

/// Describes what a Fleet's takeover would break among these `objects`, which come from a manifest or
/// from the cluster.
#[must_use]
pub fn takeover_warnings(fleet: &Value, objects: &[Value]) -> Vec<String> {
    let Ok(Some(deployment)) = reference(&fleet["spec"]) else {
        return Vec::new();
    };
    let namespace = fleet["metadata"]["namespace"].as_str();
    let objects = objects.iter().filter(|object| {
        let both = namespace.zip(object["metadata"]["namespace"].as_str());
        both.is_none_or(|(own, other)| own == other)
    });
    let is_recreate = objects.clone().any(|it| {
        let is_own = it["kind"] == "Deployment" && it["metadata"]["name"] == deployment;
        is_own && it["spec"]["strategy"]["type"] == "Recreate"
    });
    let autoscaler = |object: &Value| {
        let kind = [HPA, SCALED_OBJECT]
            .into_iter()
            .find(|it| object["kind"] == *it)?;
        Autoscaler::of(kind, BareAutoscaler::deserialize(object).ok()?)
    };
    let autoscalers: Vec<_> = objects.filter_map(autoscaler).collect();
    let name = fleet["metadata"]["name"].as_str().unwrap_or_default();
    let conflicts = find((name, deployment), is_recreate, autoscalers.iter());
    conflicts.into_iter().map(|(_, message)| message).collect()
}
