//! Removes what would block a drain or a deletion once no operator runs: the Fleets' finalizers and
//! their disruption budgets.

use super::{
    drains::disruption_budget::{self, Summary},
    finalizer,
    resource::{self, Lenient},
};
use evenkeel_api::labels;
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::{ResourceExt, core::ObjectList};
use serde_json::Value;

/// Cleans up in `namespace`, or in all namespaces.
pub(super) async fn run(objects: &Objects, namespace: Option<&str>) -> Result<(), ObjectError> {
    let fleets = match objects.get(&resource::collection(namespace)).await {
        Ok(ObjectList::<Lenient> { items, .. }) => items,
        Err(error) if error.code == Some(404) => Vec::new(),
        Err(error) => return Err(error),
    };
    for fleet in fleets {
        ignore_missing(remove_finalizer(objects, fleet).await)?;
    }
    let collection = disruption_budget::collection(namespace);
    let path = format!("{collection}?labelSelector={}", labels::FLEET);
    let budgets: ObjectList<PodDisruptionBudget> = objects.get(&path).await?;
    for budget in budgets {
        let collection = disruption_budget::collection(budget.namespace().as_deref());
        let path = format!("{collection}/{}", budget.name_any());
        if Summary::of(budget).fleet.is_some() {
            ignore_missing(objects.delete(&path).await.map(drop))?;
        }
    }
    Ok(())
}

async fn remove_finalizer(objects: &Objects, mut fleet: Lenient) -> Result<(), ObjectError> {
    while fleet.0.has_finalizer() {
        match finalizer::set(objects, &fleet.0, false).await {
            Err(error) if error.code == Some(409) => {}
            result => return result,
        }
        fleet = objects.get(&resource::path(&fleet.0.key())).await?;
    }
    Ok(())
}

fn ignore_missing(result: Result<(), ObjectError>) -> Result<(), ObjectError> {
    match result {
        Err(error) if error.code == Some(404) => Ok(()),
        result => result,
    }
}

/// Cleans up in `scope` if the operator's own `namespace` is being deleted, so that no operator follows.
pub(super) async fn after_last_operator(objects: &Objects, namespace: &str, scope: Option<&str>) {
    let path = format!("/api/v1/namespaces/{namespace}");
    let namespace: Value = objects.get(&path).await.unwrap_or_default();
    if namespace["metadata"]["deletionTimestamp"].is_string()
        && let Err(error) = run(objects, scope).await
    {
        tracing::warn!(target: "evenkeel::operator::clean_up", "cannot remove the finalizers and the budgets: {error}");
    }
}
