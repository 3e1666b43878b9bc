//! Removes the finalizer with which version 0.3 kept a deleted Fleet until its workers had drained.

use super::resource::{self, FINALIZER, Key, Lenient};
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use kube::ResourceExt;
use serde::de::IgnoredAny;
use serde_json::json;

/// Removes the finalizer, if the Fleet exists and has it.
pub(super) async fn remove(objects: &Objects, key: &Key) -> Result<(), ObjectError> {
    let path = resource::path(key);
    let attempt = async || {
        let Lenient(fleet) = objects.get(&path).await?;
        if !fleet.has_finalizer() {
            return Ok(IgnoredAny);
        }
        let others = Vec::from_iter(fleet.finalizers().iter().filter(|it| *it != FINALIZER));
        let metadata = json!({"resourceVersion": fleet.resource_version(), "finalizers": others});
        objects.patch(&path, &json!({"metadata": metadata})).await
    };
    loop {
        match attempt().await {
            Err(ObjectError {
                code: Some(409), ..
            }) => {}
            Ok(_)
            | Err(ObjectError {
                code: Some(404), ..
            }) => return Ok(()),
            Err(error) => return Err(error),
        }
    }
}
