//! Direct access to etcd, bypassing the API server, to simulate restores and compactions.

use base64::{Engine, engine::general_purpose::STANDARD};
use http::Request;
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper_util::{client::legacy::Client, rt::TokioExecutor};
use serde_json::{Value, json};

/// A client for etcd's JSON gateway.
pub struct Etcd {
    port: u16,
}

impl Etcd {
    pub(super) fn new(port: u16) -> Self {
        Self { port }
    }

    /// Deletes a pod directly from etcd, as if it had never existed, without going through an API
    /// server.
    ///
    /// # Panics
    /// Panics if the pod does not exist.
    pub async fn erase_pod(&self, namespace: &str, name: &str) {
        let key = STANDARD.encode(format!("/registry/pods/{namespace}/{name}"));
        let response = self.post("kv/deleterange", &json!({"key": key})).await;
        assert_eq!(response["deleted"], "1", "{namespace}/{name}: {response}");
    }

    /// Compacts all history before the current revision.
    ///
    /// # Panics
    /// Panics if the compaction fails.
    pub async fn compact(&self) {
        let key = STANDARD.encode("/");
        let response = self
            .post("kv/range", &json!({"key": key, "count_only": true}))
            .await;
        let revision = &response["header"]["revision"];
        let response = self
            .post(
                "kv/compaction",
                &json!({"revision": revision, "physical": true}),
            )
            .await;
        assert!(response["error"].is_null(), "{response}");
    }

    /// Releases the disk space of compacted history. etcd serves no requests in the meantime.
    ///
    /// # Panics
    /// Panics if the defragmentation fails.
    pub async fn defragment(&self) {
        let response = self.post("maintenance/defragment", &json!({})).await;
        assert!(response["error"].is_null(), "{response}");
    }

    async fn post(&self, path: &str, body: &Value) -> Value {
        let client = Client::builder(TokioExecutor::new()).build_http::<Full<Bytes>>();
        let request = Request::post(format!("http://127.0.0.1:{}/v3/{path}", self.port))
            .body(Full::from(body.to_string()))
            .expect("a request");
        let response = client.request(request).await.expect("a response from etcd");
        let body = response
            .into_body()
            .collect()
            .await
            .expect("a complete body");
        serde_json::from_slice(&body.to_bytes()).expect("JSON")
    }
}
