//! The parts of a Deployment that the operator decodes.

use crate::resource::Key;
use k8s_openapi::{api::apps::v1, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use kube::Resource;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, value::RawValue};

/// Identifies one version of a Deployment's spec.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Version {
    uid: Box<str>,
    pub generation: i64,
}

impl Version {
    pub fn of(metadata: &ObjectMeta) -> Self {
        Self {
            uid: metadata.uid.as_deref().unwrap_or_default().into(),
            generation: metadata.generation.unwrap_or_default(),
        }
    }
}

/// A Deployment without its spec, for the watch of all Deployments.
#[derive(Clone, Debug, Deserialize, Resource)]
#[resource(inherit = v1::Deployment)]
pub(super) struct BareDeployment {
    #[serde(deserialize_with = "identity")]
    pub metadata: ObjectMeta,
}

/// A Deployment that a Fleet refers to.
#[derive(Debug, Deserialize)]
pub(super) struct Deployment {
    #[serde(deserialize_with = "identity")]
    pub metadata: ObjectMeta,
    pub spec: Spec,
}

#[derive(Debug, Deserialize)]
pub(super) struct Spec {
    #[serde(default)]
    pub replicas: u64,
    #[serde(default)]
    pub paused: bool,
    #[serde(default)]
    strategy: Strategy,
    pub template: Box<RawValue>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Strategy {
    r#type: String,
    rolling_update: Value,
}

impl Spec {
    pub fn is_recreate(&self) -> bool {
        self.strategy.r#type == "Recreate"
    }

    /// Returns `maxSurge` or `maxUnavailable`, or `null` if the strategy has no such limit.
    pub fn rollout_limit(&self, name: &str) -> &Value {
        &self.strategy.rolling_update[name]
    }
}

pub(crate) fn path((namespace, name): &Key) -> String {
    format!("/apis/apps/v1/namespaces/{namespace}/deployments/{name}")
}

/// Skips the labels, the annotations and `managedFields`, which are most of the metadata.
fn identity<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ObjectMeta, D::Error> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Identity {
        name: Option<String>,
        namespace: Option<String>,
        uid: Option<String>,
        generation: Option<i64>,
        resource_version: Option<String>,
    }
    let identity = Identity::deserialize(deserializer)?;
    Ok(ObjectMeta {
        name: identity.name,
        namespace: identity.namespace,
        uid: identity.uid,
        generation: identity.generation,
        resource_version: identity.resource_version,
        ..ObjectMeta::default()
    })
}
