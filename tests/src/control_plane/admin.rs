//! An administrator client that tests use to change the cluster without the fleet's knowledge. It
//! sends plain JSON to the API.

use evenkeel::api::answer::Refused;
use http::{Method, Request};
use serde_json::{Value, json};

/// An API client with all permissions.
#[derive(Clone)]
pub struct Admin {
    client: kube::Client,
}

impl Admin {
    pub(crate) fn new(client: kube::Client) -> Self {
        Self { client }
    }

    /// Sends a GET request.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn get(&self, path: &str) -> Result<Value, Refused> {
        self.send(Method::GET, path, "application/json", None).await
    }

    /// Sends a POST request.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn post(&self, path: &str, object: &Value) -> Result<Value, Refused> {
        self.send(Method::POST, path, "application/json", Some(object))
            .await
    }

    /// Sends a PUT request.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn put(&self, path: &str, object: &Value) -> Result<Value, Refused> {
        self.send(Method::PUT, path, "application/json", Some(object))
            .await
    }

    /// Sends a JSON merge patch.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn merge(&self, path: &str, patch: &Value) -> Result<Value, Refused> {
        self.send(
            Method::PATCH,
            path,
            "application/merge-patch+json",
            Some(patch),
        )
        .await
    }

    /// Sends a DELETE request with the given options.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn delete(&self, path: &str, options: &Value) -> Result<Value, Refused> {
        self.send(Method::DELETE, path, "application/json", Some(options))
            .await
    }

    /// Sends a GET request and returns the response as plain text.
    ///
    /// # Errors
    /// Returns an error if the server rejects the request.
    pub async fn text(&self, path: &str) -> Result<String, Refused> {
        let request = Request::get(path).body(Vec::new()).expect("a path");
        self.client.request_text(request).await.map_err(to_refused)
    }

    /// Creates a namespace without waiting for controllers to set it up.
    pub async fn create_namespace(&self, name: &str) {
        let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        self.post("/api/v1/namespaces", &object)
            .await
            .unwrap_or_else(|error| panic!("namespace {name}: {error:?}"));
    }

    /// Returns whether `user` may apply `verb` to a resource of the core API group. An empty
    /// `namespace` means all namespaces.
    ///
    /// # Panics
    /// Panics if the request fails.
    pub async fn may(&self, user: &str, namespace: &str, verb: &str, resource: &str) -> bool {
        const REVIEWS: &str = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        let request = json!({"namespace": namespace, "verb": verb, "resource": resource});
        let review = json!({"spec": {"user": user, "resourceAttributes": request}});
        self.post(REVIEWS, &review).await.expect("a review")["status"]["allowed"] == true
    }

    /// Creates a node with 64 CPUs, 256 GiB, capacity for 1,000 pods and the given annotations.
    pub async fn create_node(&self, name: &str, annotations: Value) {
        let capacity = json!({"cpu": "64", "memory": "256Gi", "pods": "1000"});
        let object = json!({
            "apiVersion": "v1", "kind": "Node",
            "metadata": {"name": name, "annotations": annotations, "labels": {"kubernetes.io/hostname": name}},
            "status": {"allocatable": capacity, "capacity": capacity},
        });
        self.post("/api/v1/nodes", &object)
            .await
            .unwrap_or_else(|error| panic!("node {name}: {error:?}"));
    }

    /// Returns whether the node exists and is ready.
    pub async fn node_is_ready(&self, name: &str) -> bool {
        let node = self.get(&format!("/api/v1/nodes/{name}")).await;
        let conditions = node
            .ok()
            .and_then(|node| node["status"]["conditions"].as_array().cloned());
        conditions
            .unwrap_or_default()
            .iter()
            .any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
    }

    pub(crate) async fn send(
        &self,
        method: Method,
        path: &str,
        content_type: &str,
        body: Option<&Value>,
    ) -> Result<Value, Refused> {
        let body = body.map_or_else(Vec::new, |body| body.to_string().into_bytes());
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(http::header::CONTENT_TYPE, content_type);
        let request = request.body(body).expect("a path");
        self.client.request(request).await.map_err(to_refused)
    }
}

/// Converts a kube error to `Refused`. The code is 0 if there was no response.
pub(crate) fn to_refused(error: kube::Error) -> Refused {
    let kube::Error::Api(status) = error else {
        return Refused {
            message: error.to_string(),
            ..Refused::default()
        };
    };
    let causes = status
        .details
        .into_iter()
        .flat_map(|details| details.causes);
    Refused {
        code: status.code,
        reason: status.reason,
        message: status.message,
        causes: causes.map(|cause| cause.reason).collect(),
        ..Refused::default()
    }
}
