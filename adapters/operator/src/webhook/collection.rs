//! Answers the garbage collector's delete of a worker. With `--cascade=foreground`, the collector does
//! not wait for the Fleet's finalizer.

use super::server::AdmissionRequest;
use crate::resource::{self, Lenient, is_fleet_reference};
use evenkeel_api::pod::Metadata;
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use serde::Deserialize;

/// Returns why the delete is refused, or `None` to admit it.
pub(super) async fn review(
    objects: &Objects,
    request: &AdmissionRequest,
) -> Result<Option<String>, ObjectError> {
    let pod = Metadata::deserialize(&request.old_object["metadata"]).unwrap_or_default();
    let Some(owner) = pod.owner_references.into_iter().find(is_fleet_reference) else {
        return Ok(None);
    };
    let path = resource::path(&(request.namespace.clone(), owner.name.clone()));
    let Lenient(fleet) = match objects.get(&path).await {
        Err(error) if error.code == Some(404) => return Ok(None),
        result => result?,
    };
    let drains = fleet.owner_reference() == owner && fleet.is_deleted() && fleet.has_finalizer();
    Ok(drains.then(|| "the Fleet deletes its workers once they have drained".to_owned()))
}
