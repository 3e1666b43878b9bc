//! The `Fleet` custom resource. Its schema is in [`crd`](super::crd).

// Clippy mistakes printer columns of the same type for duplicated attributes.
#![allow(clippy::duplicated_attributes)]

use super::status::Status;
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::operator::Existence;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use kube::{CustomResource, Resource, ResourceExt, core::NamespaceResourceScope};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::{borrow::Cow, collections::BTreeMap};

/// A Fleet's spec. It stays undecoded until the Fleet's own runner validates it, so that an invalid
/// spec cannot fail a list or a watch.
#[derive(Clone, CustomResource, Debug, Default, Deserialize, Serialize)]
#[kube(
    group = "evenkeel.dev",
    version = "v1alpha1",
    kind = "Fleet",
    root = "FleetResource",
    shortname = "ekf",
    namespaced,
    schema = "manual",
    status = "Status",
    scale(
        spec_replicas_path = ".spec.replicas",
        status_replicas_path = ".status.replicas",
        label_selector_path = ".status.selector"
    ),
    printcolumn(name = "Desired", type_ = "integer", json_path = ".spec.replicas"),
    printcolumn(name = "Current", type_ = "integer", json_path = ".status.replicas"),
    printcolumn(name = "Ready", type_ = "integer", json_path = ".status.readyReplicas"),
    printcolumn(
        name = "Up-to-date",
        type_ = "integer",
        json_path = ".status.updatedReplicas"
    ),
    printcolumn(name = "Busy", type_ = "integer", json_path = ".status.busyReplicas"),
    printcolumn(
        name = "Draining",
        type_ = "integer",
        json_path = ".status.drainingReplicas"
    ),
    printcolumn(
        name = "Status",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].reason"
    ),
    printcolumn(
        name = "Age",
        type_ = "date",
        json_path = ".metadata.creationTimestamp"
    )
)]
pub(super) struct FleetSpec(pub Box<RawValue>);

/// A Fleet's namespace and name.
pub(super) type Key = (String, String);

/// The finalizer with which version 0.3 kept a deleted Fleet until its workers had drained.
pub(super) const FINALIZER: &str = "evenkeel.dev/drain-workers";

/// The finalizer of `kubectl delete --cascade=orphan`.
const ORPHAN: &str = "orphan";
/// Maximum number of a Fleet's labels that its objects get.
const MAX_LABELS: usize = 64;

/// Returns the path of the Fleets in a namespace, or in all namespaces.
pub(super) fn collection(namespace: Option<&str>) -> String {
    FleetResource::url_path(&(), namespace)
}

/// Returns the path of one Fleet.
pub(super) fn path((namespace, name): &Key) -> String {
    format!("{}/{name}", collection(Some(namespace)))
}

impl FleetResource {
    pub fn is_deleted(&self) -> bool {
        self.metadata.deletion_timestamp.is_some()
    }

    /// Returns this Fleet as one that has been deleted.
    pub fn into_deleted(mut self) -> Self {
        (self.metadata.deletion_timestamp).get_or_insert(Time(Timestamp::UNIX_EPOCH));
        self
    }

    pub fn existence(&self) -> Existence {
        match self.is_deleted() {
            false => Existence::Present(self.metadata.uid.as_deref().unwrap_or_default().into()),
            true if self.finalizers().iter().any(|it| it == ORPHAN) => Existence::Orphaned,
            true => Existence::Deleted,
        }
    }

    pub fn has_finalizer(&self) -> bool {
        self.finalizers().iter().any(|it| it == FINALIZER)
    }

    pub fn key(&self) -> Key {
        (self.namespace().unwrap_or_default(), self.name_any())
    }

    pub fn generation(&self) -> i64 {
        self.metadata.generation.unwrap_or_default()
    }

    /// Returns `spec.replicas`, without building the rest of the spec in memory. A deleted Fleet
    /// wants no workers, unless it orphans them.
    pub fn replicas(&self) -> Option<i64> {
        #[derive(Deserialize)]
        struct Scale {
            replicas: Option<i64>,
        }
        if self.existence() == Existence::Deleted {
            return Some(0);
        }
        serde_json::from_str::<Scale>(self.spec.0.get())
            .ok()?
            .replicas
    }

    /// Returns the name in `spec.workloadRef`, however invalid the rest of the spec is.
    pub fn workload(&self) -> Option<String> {
        #[derive(Deserialize)]
        struct Reference {
            name: String,
        }
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Workload {
            workload_ref: Reference,
        }
        let workload = serde_json::from_str::<Workload>(self.spec.0.get());
        Some(workload.ok()?.workload_ref.name)
    }

    /// Returns whether the spec sets `surviveDrains` to false, however invalid the rest of it is.
    pub fn allows_evictions(&self) -> bool {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Drains {
            survive_drains: bool,
        }
        serde_json::from_str::<Drains>(self.spec.0.get()).is_ok_and(|it| !it.survive_drains)
    }

    pub fn owner_reference(&self) -> OwnerReference {
        OwnerReference {
            api_version: Self::api_version(&()).into_owned(),
            kind: Self::kind(&()).into_owned(),
            name: self.name_any(),
            uid: self.uid().unwrap_or_default(),
        }
    }
}

/// Decodes any Fleet that the API server can store. An invalid status counts as missing.
///
/// It keeps only the metadata that the operator uses. In particular, `managedFields` is nested as
/// deeply as the template, which may exceed the recursion limit of the JSON decoder.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "RawFleet")]
pub(super) struct Lenient(pub FleetResource);

#[derive(Deserialize)]
struct RawFleet {
    metadata: RawMetadata,
    spec: Option<FleetSpec>,
    status: Option<Box<RawValue>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct RawMetadata {
    name: Option<String>,
    namespace: Option<String>,
    uid: Option<String>,
    generation: Option<i64>,
    #[serde(default)]
    labels: BTreeMap<String, String>,
    resource_version: Option<String>,
    deletion_timestamp: Option<Time>,
    finalizers: Option<Vec<String>>,
}

impl From<RawFleet> for Lenient {
    fn from(raw: RawFleet) -> Self {
        // `kubectl apply --prune` would delete the objects that seem to be part of its set.
        let labels = raw.metadata.labels.into_iter();
        let labels = labels.filter(|(key, _)| !key.starts_with("applyset.kubernetes.io/"));
        let metadata = ObjectMeta {
            name: raw.metadata.name,
            namespace: raw.metadata.namespace,
            uid: raw.metadata.uid,
            generation: raw.metadata.generation,
            labels: Some(labels.take(MAX_LABELS).collect()),
            resource_version: raw.metadata.resource_version,
            deletion_timestamp: raw.metadata.deletion_timestamp,
            finalizers: raw.metadata.finalizers,
            ..ObjectMeta::default()
        };
        let status = raw.status.map(|status| serde_json::from_str(status.get()));
        Self(FleetResource {
            metadata,
            spec: raw.spec.unwrap_or_default(),
            status: status.and_then(Result::ok),
        })
    }
}

impl Resource for Lenient {
    type DynamicType = ();
    type Scope = NamespaceResourceScope;

    fn kind(unit: &()) -> Cow<'_, str> {
        FleetResource::kind(unit)
    }

    fn group(unit: &()) -> Cow<'_, str> {
        FleetResource::group(unit)
    }

    fn version(unit: &()) -> Cow<'_, str> {
        FleetResource::version(unit)
    }

    fn plural(unit: &()) -> Cow<'_, str> {
        FleetResource::plural(unit)
    }

    fn meta(&self) -> &ObjectMeta {
        &self.0.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.0.metadata
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::Spec;
    use kube::core::{ObjectList, WatchEvent};

    #[test]
    fn invalid_fleet_fails_neither_a_list_nor_a_watch() {
        let deep = format!("{}1{}", r#"{"a":"#.repeat(500), "}".repeat(500));
        let metadata = format!(r#"{{"name":"a","managedFields":[{{"fieldsV1":{deep}}}]}}"#);
        for fields in [
            format!(r#","spec":{{"template":{deep}}},"status":{{"details":{deep}}}"#),
            r#","spec":{"replicas":"x"},"status":{"replicas":-1}"#.to_owned(),
            r#","spec":[]"#.to_owned(),
            String::new(),
        ] {
            let fleet = format!(r#"{{"metadata":{metadata}{fields}}}"#);
            let event = format!(r#"{{"type":"ADDED","object":{fleet}}}"#);
            serde_json::from_str::<WatchEvent<Lenient>>(&event).expect("the event is decoded");
            let list = format!(r#"{{"items":[{fleet}],"metadata":{{}}}}"#);
            let list: ObjectList<Lenient> =
                serde_json::from_str(&list).expect("the list is decoded");
            let fleet = &list.items[0].0;
            let spec = serde_json::from_str(fleet.spec.0.get()).unwrap_or_default();
            let error = Spec::parse(&fleet.metadata, &spec).err();
            let error = error.expect("the spec is invalid");
            assert!(error.starts_with("spec"), "{error}");
        }
    }
}
