//! A real API server as the reference `Server`, with a dedicated namespace, plain requests and no
//! controllers.

use super::{Call, Reply, Server, Version};
use crate::control_plane::{Admin, ControlPlane, to_refused};
use async_trait::async_trait;
use evenkeel::{
    api::{answer::Refused, claim::Claim, pod::Pod, quantity::binary},
    core::{Revision, Uid},
    fake::{DeleteOptions, Patch},
};
use futures::TryStreamExt as _;
use http::{Method, Request};
use kube::core::WatchEvent;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::pin::pin;

/// A namespace of a control plane.
pub struct KubeServer {
    admin: Admin,
    client: kube::Client,
    namespace: String,
}

/// Rejects unknown fields, as in the adapter's requests.
const STRICT_VALIDATION: &str = "?fieldValidation=Strict";

impl KubeServer {
    /// Creates the namespace.
    pub async fn new(plane: &ControlPlane, namespace: &str) -> Self {
        plane.admin().create_namespace(namespace).await;
        Self::with_client(plane.client(), namespace)
    }

    /// Uses an existing namespace.
    pub(super) fn with_client(client: kube::Client, namespace: &str) -> Self {
        Self {
            admin: Admin::new(client.clone()),
            client,
            namespace: namespace.to_owned(),
        }
    }

    fn core(&self, resource: &str, suffix: &str) -> String {
        format!("/api/v1/namespaces/{}/{resource}{suffix}", self.namespace)
    }

    fn pod(&self, suffix: &str) -> String {
        self.core("pods/", suffix)
    }

    fn claim(&self, name: &str) -> String {
        self.core("persistentvolumeclaims/", name)
    }

    fn lease(&self, suffix: &str) -> String {
        let namespace = &self.namespace;
        format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases{suffix}")
    }

    /// Waits until the server's cache has caught up with the latest write, because the server
    /// decides some requests from its cache.
    async fn catch_up(&self, name: &str) {
        let newest = self.admin.get(&self.core("pods", "?limit=1")).await;
        let newest = newest.expect("a list");
        let newest = newest["metadata"]["resourceVersion"].as_str();
        let path = self.pod(&format!("{name}?resourceVersion={}", newest.expect("one")));
        let _ = self.admin.get(&path).await;
    }

    /// Returns all events up to the first one for the pod named `until`.
    async fn watch(&self, selector: &str, from: u64, until: &str) -> Result<Reply, Refused> {
        let query = format!(
            "?watch=1&resourceVersion={from}&labelSelector={}",
            encoded(selector)
        );
        let request = Request::get(self.core("pods", &query)).body(Vec::new());
        let watch = self.client.request_events::<Pod>(request.expect("a path"));
        let mut watch = pin!(watch.await.map_err(to_refused)?);
        let mut events = Vec::new();
        while let Some(event) = watch.try_next().await.expect("the watch stays open") {
            let (kind, pod) = match event {
                WatchEvent::Added(pod) => ("ADDED", pod),
                WatchEvent::Modified(pod) => ("MODIFIED", pod),
                WatchEvent::Deleted(pod) => ("DELETED", pod),
                WatchEvent::Error(status) => return Err(to_refused(kube::Error::Api(status))),
                WatchEvent::Bookmark(_) => continue,
            };
            events.push((kind.to_owned(), json!(pod)));
            if pod.metadata.name == until {
                return Ok(Reply::Events(events));
            }
        }
        panic!("the watch ended before it showed {until}: {events:?}");
    }
}

/// Reduces an object to the fields that a fleet reads, serialized as the fake does.
fn decoded<T: Serialize + DeserializeOwned>(object: Value) -> Value {
    let object: T = serde_json::from_value(object).expect("an object");
    serde_json::to_value(object).expect("JSON")
}

fn claim(object: Value) -> Value {
    let mut claim = decoded::<Claim>(object);
    claim["kind"] = json!("claims");
    claim
}

fn lease(object: &Value) -> Reply {
    let meta = &object["metadata"];
    Reply::Object(json!({
        "kind": "leases", "holder": object["spec"]["holderIdentity"], "metadata": {
            "name": meta["name"], "uid": meta["uid"], "resourceVersion": meta["resourceVersion"],
        },
    }))
}

fn lease_spec(name: &str, holder: &str, at: Option<&Version>) -> Value {
    let mut meta = json!({"name": name});
    if let Some(at) = at {
        meta["uid"] = json!(at.uid);
        meta["resourceVersion"] = json!(at.revision.to_string());
    }
    json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": meta,
        "spec": {"holderIdentity": holder, "leaseTransitions": 1, "leaseDurationSeconds": 15},
    })
}

fn list(mut list: Value, kind: fn(Value) -> Value) -> Reply {
    let meta = list["metadata"].take();
    let items = list["items"].as_array_mut().map(std::mem::take);
    let revision = meta["resourceVersion"].as_str();
    Reply::List {
        revision: revision
            .and_then(|text| text.parse().ok())
            .expect("a revision"),
        items: items.unwrap_or_default().into_iter().map(kind).collect(),
        next: meta["continue"]
            .as_str()
            .filter(|token| !token.is_empty())
            .map(str::to_owned),
    }
}

fn encoded(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

fn preconditions(uid: Option<&Uid>, revision: Option<Revision>) -> Value {
    let mut preconditions = json!({});
    if let Some(uid) = uid {
        preconditions["uid"] = json!(uid.to_string());
    }
    if let Some(revision) = revision {
        preconditions["resourceVersion"] = json!(revision.to_string());
    }
    preconditions
}

fn delete_options(options: &DeleteOptions) -> Value {
    let mut body = json!({"preconditions": preconditions(options.uid.as_ref(), options.revision)});
    if let Some(grace) = options.grace {
        body["gracePeriodSeconds"] = json!(grace);
    }
    body
}

fn merge_patch(patch: &Patch) -> Value {
    let mut meta = preconditions(patch.uid.as_ref(), patch.revision);
    if !patch.labels.is_empty() {
        meta["labels"] = json!(patch.labels);
    }
    if !patch.annotations.is_empty() {
        meta["annotations"] = json!(patch.annotations);
    }
    if let Some(finalizers) = &patch.finalizers {
        meta["finalizers"] = json!(finalizers);
    }
    json!({"metadata": meta})
}

impl KubeServer {
    async fn execute(&self, call: Call) -> Result<Reply, Refused> {
        let admin = &self.admin;
        let pod = |object: Value| Reply::Object(decoded::<Pod>(object));
        let (reply, written) = match call {
            Call::Create(manifest) => {
                let name = manifest["metadata"]["name"].as_str().map(str::to_owned);
                let path = self.core("pods", STRICT_VALIDATION);
                let created = admin.post(&path, &manifest).await?;
                (pod(created), name)
            }
            Call::Get(name) => (pod(admin.get(&self.pod(&name)).await?), None),
            Call::Delete(name, options) => {
                let options = delete_options(&options);
                let deleted = admin.delete(&self.pod(&name), &options).await?;
                (pod(deleted), Some(name))
            }
            Call::Patch(name, patch) => {
                let patched = admin.merge(&self.pod(&name), &merge_patch(&patch)).await?;
                (pod(patched), Some(name))
            }
            Call::Status(name, status) => {
                let mut object = admin.get(&self.pod(&name)).await?;
                object["status"] = json!(status);
                let path = self.pod(&format!("{name}/status"));
                let written = admin.put(&path, &object).await?;
                (pod(written), Some(name))
            }
            Call::Bind(name, node) => {
                admin.bind(&self.namespace, &name, &node).await?;
                (Reply::Empty, Some(name))
            }
            Call::Evict(name) => {
                admin.evict(&self.namespace, &name).await?;
                (Reply::Empty, Some(name))
            }
            Call::Resize(name, resize) => {
                let (request, limit) = (binary(resize.request), binary(resize.limit));
                let resources =
                    json!({"requests": {"memory": request}, "limits": {"memory": limit}});
                let patch = json!({
                    "metadata": preconditions(resize.uid.as_ref(), None),
                    "spec": {"containers": [{"name": resize.container, "resources": resources}]},
                });
                let path = self.pod(&format!("{name}/resize"));
                let kind = "application/strategic-merge-patch+json";
                let resized = admin.send(Method::PATCH, &path, kind, Some(&patch)).await?;
                (pod(resized), Some(name))
            }
            Call::List(options) => {
                let mut query = format!("?labelSelector={}", encoded(&options.selector));
                if let Some(limit) = options.limit {
                    query += &format!("&limit={limit}");
                }
                if let Some(token) = &options.continue_token {
                    query += &format!("&continue={}", encoded(token));
                }
                let pods = admin.get(&self.core("pods", &query)).await?;
                (list(pods, decoded::<Pod>), None)
            }
            Call::Watch {
                selector,
                from,
                until,
            } => (self.watch(&selector, from, &until).await?, None),
            Call::CreateClaim(manifest) => {
                let path = self.core("persistentvolumeclaims", STRICT_VALIDATION);
                let created = admin.post(&path, &manifest).await?;
                (Reply::Object(claim(created)), None)
            }
            Call::GetClaim(name) => {
                let existing = admin.get(&self.claim(&name)).await?;
                (Reply::Object(claim(existing)), None)
            }
            Call::DeleteClaim(name) => {
                let path = self.claim(&name);
                let deleted = admin.delete(&path, &json!({})).await?;
                (Reply::Object(claim(deleted)), None)
            }
            Call::ListClaims(selector) => {
                let query = format!("?labelSelector={}", encoded(&selector));
                let path = self.core("persistentvolumeclaims", &query);
                (list(admin.get(&path).await?, claim), None)
            }
            Call::GetLease(name) => {
                let existing = admin.get(&self.lease(&format!("/{name}"))).await?;
                (lease(&existing), None)
            }
            Call::CreateLease(name, holder) => {
                let spec = lease_spec(&name, &holder, None);
                let created = admin.post(&self.lease(""), &spec).await?;
                (lease(&created), None)
            }
            Call::ReplaceLease(name, at, holder) => {
                let spec = lease_spec(&name, &holder, Some(&at));
                let path = self.lease(&format!("/{name}"));
                let written = admin.put(&path, &spec).await?;
                (lease(&written), None)
            }
            Call::DeleteLease(name, at) => {
                let (uid, revision) = (Uid::from(at.uid.as_str()), Revision::new(at.revision));
                let options = json!({"preconditions": preconditions(Some(&uid), revision)});
                let path = self.lease(&format!("/{name}"));
                admin.delete(&path, &options).await?;
                (Reply::Empty, None)
            }
        };
        if let Some(name) = written {
            self.catch_up(&name).await;
        }
        Ok(reply)
    }
}

#[async_trait]
impl Server for KubeServer {
    async fn send(&mut self, call: Call) -> Result<Reply, Refused> {
        let response = self.execute(call).await;
        response.map_err(|refused| normalize_namespace(refused, &self.namespace))
    }
}

/// Rewrites the namespace in an error message to `default`, which the fake uses.
pub(super) fn normalize_namespace(refused: Refused, namespace: &str) -> Refused {
    let message = refused.message;
    let message = message.replace(&format!("\"{namespace}\""), "\"default\"");
    Refused {
        message: message.replace(&format!("/{namespace}/"), "/default/"),
        ..refused
    }
}
