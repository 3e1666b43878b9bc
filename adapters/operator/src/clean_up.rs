//! Does what the garbage collector does after an uninstall, for an operator whose role has not owned
//! anything: it deletes the budgets, and makes the pods depend on their Fleets alone.

use super::{
    drains::disruption_budget,
    finalizer, record,
    resource::{self, Lenient},
};
use evenkeel_api::operator::lease_name;
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use kube::core::ObjectList;
use serde::de::IgnoredAny;
use serde_json::json;

/// Cleans up in `namespace`, or in all namespaces.
pub(super) async fn run(objects: &Objects, namespace: Option<&str>) -> Result<(), ObjectError> {
    let fleets = match objects.get(&resource::collection(namespace)).await {
        Ok(ObjectList::<Lenient> { items, .. }) => items,
        Err(error) if error.code == Some(404) => Vec::new(),
        Err(error) => return Err(error),
    };
    for Lenient(fleet) in fleets.iter().filter(|it| it.0.has_finalizer()) {
        finalizer::remove(objects, &fleet.key()).await?;
    }
    for key in disruption_budget::list_fleets(objects, namespace).await? {
        disruption_budget::delete(objects, &key).await?;
    }
    for recorded in record::list(objects, namespace).await? {
        let key = recorded.key();
        let Some(Lenient(fleet)) = fleets.iter().find(|it| it.0.key() == key) else {
            let ((namespace, name), lease) = (&key, lease_name(&key.1));
            tracing::warn!(
                target: "evenkeel::operator::clean_up",
                "workers of the deleted Fleet {name} may still have tasks; remove them later with: kubectl -n {namespace} delete lease {lease}"
            );
            continue;
        };
        let patch = json!({"metadata": {"ownerReferences": [fleet.owner_reference()]}});
        match objects
            .patch::<IgnoredAny>(&record::path(&key), &patch)
            .await
        {
            Err(error) if error.code != Some(404) => return Err(error),
            _ => {}
        }
    }
    Ok(())
}
