//! Reads and writes the fleet's Lease by compare-and-swap on `coordination.k8s.io/v1`.

use super::{
    JSON, cascading_delete_options,
    transport::{RequestError, Transport, encode},
};
use evenkeel_api::{companion, expiry::owner_of, labels, pod::OwnerReference};
use evenkeel_core::{Revision, Uid, input::Failure};
use evenkeel_port::{Lease, LeaseError, LeaseRequest, LeaseSpec, admission::Samples, util::lock};
use http::Method;
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

/// Prefix of Evenkeel's annotations. Other annotations are preserved.
const ANNOTATION_PREFIX: &str = "evenkeel.dev/";

/// Client for the fleet's Lease object, with a cache of the last version seen.
pub(super) struct LeaseObject {
    fleet: String,
    pub(super) collection: String,
    path: String,
    /// The last version seen. A replace starts from it, so that fields written by other clients are
    /// preserved.
    last: Mutex<Option<(Lease, Value)>>,
    /// The labels of a new Lease, apart from Evenkeel's own.
    pub(super) labels: Mutex<BTreeMap<String, String>>,
    /// The source of the pods whose labels it also gets.
    pub(super) samples: Mutex<Samples>,
    /// The server's message, if it has refused the latest write.
    pub(super) refusal: Mutex<Option<String>>,
}

impl LeaseObject {
    pub(super) fn new(namespace: &str, fleet: &str) -> Self {
        let collection = format!(
            "/apis/coordination.k8s.io/v1/namespaces/{}/leases",
            encode(namespace)
        );
        Self {
            fleet: fleet.to_owned(),
            path: format!("{collection}/{}", encode(&lease_name(fleet))),
            collection,
            last: Mutex::default(),
            labels: Mutex::default(),
            samples: Mutex::new(Arc::new(Vec::new)),
            refusal: Mutex::default(),
        }
    }

    pub(super) async fn execute(
        &self,
        wire: &Transport,
        request: LeaseRequest,
    ) -> Result<Option<Lease>, LeaseError> {
        let (verb, method, path, object) = match request {
            LeaseRequest::Get => return self.get(wire).await.map(|(lease, _)| Some(lease)),
            LeaseRequest::Create(spec) => {
                let object = self.new_object(&spec);
                ("create", Method::POST, &self.collection, object)
            }
            LeaseRequest::Replace {
                uid,
                revision,
                spec,
            } => {
                let (last, mut object) = match self.cached_at(&uid, revision) {
                    Some(last) => last,
                    None => self.get(wire).await?,
                };
                if (&last.uid, last.revision) != (&uid, revision) {
                    return Err(LeaseError::Conflict);
                }
                write_into(&mut object, &spec);
                ("update", Method::PUT, &self.path, object)
            }
            LeaseRequest::Delete { uid, revision } => {
                let options = cascading_delete_options(uid, Some(revision));
                let options = options.into_bytes();
                self.write(wire, "delete", Method::DELETE, &self.path, options)
                    .await?;
                return Ok(None);
            }
        };
        let path = format!("{path}?fieldManager=evenkeel");
        let object = object.to_string().into_bytes();
        let body = self.write(wire, verb, method, &path, object).await?;
        self.parse_and_cache(body).map(|(lease, _)| Some(lease))
    }

    /// Returns the Lease's owner if a driver has set it (LIVE-3).
    pub(super) fn owner(&self) -> Option<OwnerReference> {
        let last = lock(&self.last);
        let owner = owner_of(&last.as_ref()?.1);
        owner.filter(|owner| matches!(&*owner.kind, "Lease" | "Pod"))
    }

    /// Sets the owner of the Lease that this driver holds. Does nothing if the cluster has no Lease.
    pub(super) async fn set_owner(
        &self,
        wire: &Transport,
        owner: Option<&OwnerReference>,
    ) -> Result<(), Failure> {
        let held = lock(&self.last)
            .as_ref()
            .map(|(lease, _)| lease.spec.holder.clone());
        let Some(holder) = held.filter(|_| self.owner().as_ref() != owner) else {
            return Ok(());
        };
        let update = async {
            let (lease, mut object) = self.get(wire).await?;
            if lease.spec.holder != holder {
                return Err(LeaseError::Conflict);
            }
            object["metadata"]["ownerReferences"] = json!(Vec::from_iter(owner));
            let path = format!("{}?fieldManager=evenkeel", self.path);
            let object = object.to_string().into_bytes();
            self.parse_and_cache(
                self.write(wire, "update", Method::PUT, &path, object)
                    .await?,
            )
        };
        match update.await {
            Ok(_) | Err(LeaseError::Absent) => Ok(()),
            Err(LeaseError::Conflict) => Err(Failure::Server(409)),
            Err(LeaseError::Failed(failure)) => Err(failure),
        }
    }

    /// Returns the object reference that Events use for the Lease.
    pub(super) fn reference(&self) -> Value {
        let last = lock(&self.last);
        let uid = last.as_ref().map(|(lease, _)| lease.uid.to_string());
        json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "name": lease_name(&self.fleet), "uid": uid})
    }

    async fn get(&self, wire: &Transport) -> Result<(Lease, Value), LeaseError> {
        let body = wire.request("get", Method::GET, &self.path, None).await;
        let body = body.map_err(|failure| lease_error(&Method::GET, &failure))?;
        self.parse_and_cache(serde_json::from_slice(&body).unwrap_or_default())
    }

    async fn write(
        &self,
        wire: &Transport,
        verb: &'static str,
        method: Method,
        path: &str,
        object: Vec<u8>,
    ) -> Result<Value, LeaseError> {
        let content = Some((JSON, object));
        let body = wire.request(verb, method.clone(), path, content).await;
        *lock(&self.refusal) = match &body {
            Err(RequestError::Refused(it)) if it.code != 409 => Some(it.message.clone()),
            _ => None,
        };
        let body = body.map_err(|failure| lease_error(&method, &failure))?;
        serde_json::from_slice(&body).map_err(|_| LeaseError::Failed(Failure::Undecodable))
    }

    fn parse_and_cache(&self, object: Value) -> Result<(Lease, Value), LeaseError> {
        let lease = parse_lease(&object).ok_or(LeaseError::Failed(Failure::Undecodable))?;
        let mut last = lock(&self.last);
        *last = Some((lease.clone(), object.clone()));
        Ok((lease, object))
    }

    fn cached_at(&self, uid: &Uid, revision: Revision) -> Option<(Lease, Value)> {
        let last = lock(&self.last);
        last.clone()
            .filter(|(lease, _)| lease.uid == *uid && lease.revision == revision)
    }

    /// Returns the pods from which the fleet's other objects are derived.
    pub(super) fn samples(&self) -> Vec<Value> {
        let samples = lock(&self.samples).clone();
        samples()
    }

    /// Returns the labels of the Lease, and of the fleet's other objects but its pods.
    pub(super) fn all_labels(&self) -> BTreeMap<String, String> {
        let mut all = companion::labels(&self.samples());
        all.extend(lock(&self.labels).clone());
        all.insert(labels::FLEET.to_owned(), self.fleet.clone());
        let (key, value) = labels::MANAGED_BY;
        all.insert(key.to_owned(), value.to_owned());
        all
    }

    /// Gives a new object of the fleet its labels and annotations.
    pub(super) fn complete(&self, metadata: &mut Value) {
        companion::complete(metadata, &self.all_labels(), &self.samples());
    }

    fn new_object(&self, spec: &LeaseSpec) -> Value {
        let mut object = json!({
            "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
            "metadata": {"name": lease_name(&self.fleet)},
        });
        self.complete(&mut object["metadata"]);
        write_into(&mut object, spec);
        object
    }
}

/// Returns the name of the fleet's Lease (LIVE-1).
fn lease_name(fleet: &str) -> String {
    format!("evenkeel-{fleet}")
}

fn lease_error(method: &Method, failure: &RequestError) -> LeaseError {
    match failure {
        RequestError::Refused(refused) if refused.code == 409 => LeaseError::Conflict,
        // A 404 on create means that the namespace is missing instead.
        RequestError::Refused(refused) if refused.is_absent() && *method != Method::POST => {
            LeaseError::Absent
        }
        _ => LeaseError::Failed(failure.failure()),
    }
}

#[derive(Deserialize)]
struct Object {
    metadata: Meta,
    #[serde(default)]
    spec: Option<Spec>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Meta {
    uid: String,
    resource_version: String,
    annotations: Option<BTreeMap<String, String>>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Spec {
    holder_identity: Option<String>,
    lease_transitions: Option<u32>,
    lease_duration_seconds: Option<u32>,
    acquire_time: Option<Timestamp>,
    renew_time: Option<Timestamp>,
}

fn parse_lease(object: &Value) -> Option<Lease> {
    let Object { metadata, spec } = Object::deserialize(object).ok()?;
    let spec = spec.unwrap_or_default();
    let annotations = metadata.annotations.unwrap_or_default();
    let has_prefix = |(key, _): &(String, String)| key.starts_with(ANNOTATION_PREFIX);
    Some(Lease {
        uid: Uid::from(metadata.uid.as_str()),
        revision: metadata.resource_version.parse().ok()?,
        spec: LeaseSpec {
            // client-go writes an empty holder when it releases a lease.
            holder: spec.holder_identity.filter(|holder| !holder.is_empty()),
            transitions: spec.lease_transitions.unwrap_or(0),
            duration_s: spec.lease_duration_seconds.unwrap_or(0),
            acquired: spec.acquire_time,
            renewed: spec.renew_time,
            annotations: annotations.into_iter().filter(has_prefix).collect(),
        },
    })
}

/// Writes the spec and our annotations; leaves the rest as it is.
fn write_into(object: &mut Value, spec: &LeaseSpec) {
    let micro = |time: Timestamp| json!(format!("{time:.6}"));
    let fields = [
        (
            "holderIdentity",
            spec.holder.as_ref().map(|holder| json!(holder)),
        ),
        ("leaseTransitions", Some(json!(spec.transitions))),
        ("leaseDurationSeconds", Some(json!(spec.duration_s))),
        ("acquireTime", spec.acquired.map(micro)),
        ("renewTime", spec.renewed.map(micro)),
    ];
    let written = object_field(object, "spec");
    for (key, value) in fields {
        match value {
            Some(value) => written.insert(key.into(), value),
            None => written.remove(key),
        };
    }
    let mut metadata = Value::Object(std::mem::take(object_field(object, "metadata")));
    let annotations = object_field(&mut metadata, "annotations");
    annotations.retain(|key, _| !key.starts_with(ANNOTATION_PREFIX));
    for (key, value) in &spec.annotations {
        annotations.insert(key.clone(), json!(value));
    }
    object["metadata"] = metadata;
}

/// Returns the JSON object in `field`, inserting an empty one if needed.
fn object_field<'a>(object: &'a mut Value, field: &str) -> &'a mut Map<String, Value> {
    let value = &mut object[field];
    if !value.is_object() {
        *value = json!({});
    }
    match value {
        Value::Object(map) => map,
        _ => unreachable!("the value was just set to an object"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spec() -> LeaseSpec {
        LeaseSpec {
            holder: None,
            transitions: 3,
            duration_s: 15,
            acquired: None,
            renewed: Some(
                "2026-11-22T21:00:00.5Z"
                    .parse()
                    .expect("timestamp is valid"),
            ),
            annotations: BTreeMap::from([("evenkeel.dev/halted".into(), "true".into())]),
        }
    }

    #[test]
    fn replace_preserves_foreign_fields() {
        let mut object = json!({
            "metadata": {"uid": "u", "resourceVersion": "4", "labels": {"a": "b"},
                "annotations": {"theirs": "kept", "evenkeel.dev/old": "dropped"}},
            "spec": {"holderIdentity": "me", "strategy": "kept", "acquireTime": "2026-11-22T21:00:00.000000Z"},
        });
        write_into(&mut object, &spec());
        assert_eq!(
            object,
            json!({
                "metadata": {"uid": "u", "resourceVersion": "4", "labels": {"a": "b"},
                    "annotations": {"theirs": "kept", "evenkeel.dev/halted": "true"}},
                "spec": {"strategy": "kept", "leaseTransitions": 3, "leaseDurationSeconds": 15,
                    "renewTime": "2026-11-22T21:00:00.500000Z"},
            })
        );
        let lease = parse_lease(&object).expect("lease parses");
        assert_eq!(lease.spec, spec());
    }
}
