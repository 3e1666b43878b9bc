//! A `Fleet` object as the API server sends it.

use crate::api::pod::OwnerReference;
use serde::Deserialize;
use serde_json::Value;

pub(super) const API_GROUP: &str = "evenkeel.dev";
pub(super) const VERSION: &str = "v1alpha1";
pub(super) const KIND: &str = "Fleet";

/// Returns the path of the Fleets in a namespace, or in all namespaces.
pub(super) fn collection(namespace: Option<&str>) -> String {
    match namespace {
        Some(namespace) => format!("/apis/{API_GROUP}/{VERSION}/namespaces/{namespace}/fleets"),
        None => format!("/apis/{API_GROUP}/{VERSION}/fleets"),
    }
}

/// A Fleet. The spec stays untyped, so that an invalid one affects only its own Fleet.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Resource {
    pub metadata: Metadata,
    pub spec: Value,
    pub status: Value,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Metadata {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    pub generation: i64,
    pub resource_version: String,
    pub deletion_timestamp: Option<String>,
}

impl Metadata {
    pub fn path(&self) -> String {
        format!("{}/{}", collection(Some(&self.namespace)), self.name)
    }

    pub fn owner_reference(&self) -> OwnerReference {
        OwnerReference {
            api_version: format!("{API_GROUP}/{VERSION}"),
            kind: KIND.to_owned(),
            name: self.name.clone(),
            uid: self.uid.clone(),
        }
    }
}
