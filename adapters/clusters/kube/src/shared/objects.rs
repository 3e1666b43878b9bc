//! Requests for objects of any kind as plain JSON. They use the adapter's transport, so credentials
//! and connections are refreshed as they are for pods.

use crate::{
    JSON, KubeCluster,
    transport::{RequestError, Response, ServerClock, Transport},
    watch,
};
use bytes::Bytes;
use evenkeel_api::{decode, lines::Lines};
use evenkeel_core::{Revision, input::Failure, observed::WatchEnd};
use http::Method;
use kube::client::Body;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::{sync::Arc, time::Duration};
use tokio::{sync::Semaphore, time::timeout};
use tower::{BoxError, service_fn};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The server sends a bookmark every minute, so a watch that is silent for longer is broken.
const WATCH_IDLE_TIMEOUT: Duration = Duration::from_secs(80);
const MAX_CONCURRENT_REQUESTS: usize = 16;

/// A failed request.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct ObjectError {
    /// The HTTP status, if the server responded.
    pub code: Option<u16>,
    /// The server's reason, such as `AlreadyExists`. Empty if it gave none.
    pub reason: String,
    /// A description of the error for people.
    pub message: String,
}

impl ObjectError {
    /// Returns whether the server has refused the request, as it would do again.
    pub fn is_refusal(&self) -> bool {
        matches!(self.code, Some(400 | 403 | 422))
    }
}

/// A client for objects of any kind.
pub struct Objects {
    base: Arc<KubeCluster>,
    requests: Semaphore,
}

impl Objects {
    /// Returns a client that sends its requests through `base`.
    pub fn new(base: Arc<KubeCluster>) -> Self {
        Self::with_limit(base, MAX_CONCURRENT_REQUESTS)
    }

    /// Returns a client that sends at most `limit` requests at a time.
    pub fn with_limit(base: Arc<KubeCluster>, limit: usize) -> Self {
        let requests = Semaphore::new(limit);
        Self { base, requests }
    }

    /// Reads the object at `path`.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ObjectError> {
        self.request("get", Method::GET, path, None).await
    }

    /// Creates an object in `collection`.
    pub async fn create(&self, collection: &str, object: &Value) -> Result<Value, ObjectError> {
        self.request("create", Method::POST, collection, Some((JSON, object)))
            .await
    }

    /// Deletes the object at `path`.
    pub async fn delete(&self, path: &str) -> Result<Value, ObjectError> {
        self.request("delete", Method::DELETE, path, None).await
    }

    /// Deletes the object at `path` with these `DeleteOptions`.
    pub async fn delete_with(&self, path: &str, options: &Value) -> Result<Value, ObjectError> {
        self.request("delete", Method::DELETE, path, Some((JSON, options)))
            .await
    }

    /// Sends a JSON patch if `patch` is an array, and a merge patch otherwise.
    pub async fn patch<T: DeserializeOwned>(
        &self,
        path: &str,
        patch: &Value,
    ) -> Result<T, ObjectError> {
        let content_type = match patch.is_array() {
            true => "application/json-patch+json",
            false => "application/merge-patch+json",
        };
        let path = format!("{path}?fieldManager=evenkeel");
        self.request("patch", Method::PATCH, &path, Some((content_type, patch)))
            .await
    }

    /// Sends a strategic merge patch, which only built-in kinds support.
    pub async fn patch_strategically<T: DeserializeOwned>(
        &self,
        path: &str,
        patch: &Value,
    ) -> Result<T, ObjectError> {
        let content = Some(("application/strategic-merge-patch+json", patch));
        let path = format!("{path}?fieldManager=evenkeel");
        self.request("patch", Method::PATCH, &path, content).await
    }

    /// Returns a kube client for lists and watches. It stays valid when the transport replaces its
    /// own client.
    pub fn read_only_client(&self) -> kube::Client {
        let base = self.base.clone();
        let service = service_fn(move |request: http::Request<Body>| {
            let (base, path) = (base.clone(), request.uri().to_string());
            assert_eq!(request.method(), Method::GET, "the client is read-only");
            async move { timeout(REQUEST_TIMEOUT, forward(&base, &path)).await? }
        });
        kube::Client::new(service, self.base.namespace())
    }

    async fn request<T: DeserializeOwned>(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content: Option<(&'static str, &Value)>,
    ) -> Result<T, ObjectError> {
        let content = content.map(|(kind, body)| (kind, body.to_string().into_bytes()));
        let _permit = self.requests.acquire().await;
        let request = self.base.transport.request(verb, method, path, content);
        let mut reason = String::new();
        let (code, message) = match timeout(REQUEST_TIMEOUT, request).await {
            Ok(Ok(body)) => match serde_json::from_slice(&body) {
                Ok(object) => return Ok(object),
                Err(error) => (None, format!("invalid response: {error}")),
            },
            Ok(Err(RequestError::Refused(refused))) => {
                reason.clone_from(&refused.reason);
                (Some(refused.code), refused.message.to_string())
            }
            Ok(Err(RequestError::Transport(error))) => {
                (None, self.base.transport_error(&error).to_string())
            }
            Err(_) => (None, "the request timed out".to_owned()),
        };
        Err(ObjectError {
            code,
            reason,
            message,
        })
    }
}

/// Sends a GET request on behalf of kube. Only the response to a watch is streamed, because kube
/// has no timeout for other responses.
async fn forward(base: &KubeCluster, path: &str) -> Result<http::Response<Body>, BoxError> {
    let is_watch = path.split(['?', '&']).any(|part| part == "watch=true");
    let verb = if is_watch { "watch" } else { "list" };
    let response = base.transport.send(verb, Method::GET, path, None).await;
    let response = response.map_err(|error| base.transport_error(&error))?;
    let head = http::Response::builder().status(response.code);
    let body = match is_watch {
        true => response.into_body(),
        false => response.into_body().collect_bytes().await?.into(),
    };
    Ok(head.body(body)?)
}

/// An open watch whose events are not decoded yet.
pub(super) struct RawWatch {
    response: Response,
    lines: Lines,
}

impl RawWatch {
    /// Opens a watch. `selector` is a percent-encoded label selector.
    pub(super) async fn open(
        transport: &Transport,
        collection: &str,
        selector: &str,
        from: Revision,
    ) -> Result<Self, WatchEnd> {
        let path = format!(
            "{collection}?watch=1&allowWatchBookmarks=true&resourceVersion={from}&labelSelector={selector}&timeoutSeconds={}",
            watch::timeout_s()
        );
        match timeout(REQUEST_TIMEOUT, transport.open("watch", &path)).await {
            Ok(Ok(response)) => Ok(Self {
                response,
                lines: Lines::default(),
            }),
            Ok(Err(RequestError::Refused(refused))) => Err(decode::gone(&refused)),
            Ok(Err(error)) => Err(WatchEnd::Failed(error.failure().into())),
            Err(_) => Err(WatchEnd::Failed(Failure::TimedOut.into())),
        }
    }

    /// Returns the next event, or why the watch has ended. A silent watch counts as expired,
    /// because the cluster may have been restored to a revision before the watch's.
    pub async fn next_line(&mut self) -> Result<Bytes, WatchEnd> {
        loop {
            if let Some(line) = self.lines.next_line() {
                return Ok(line);
            }
            let chunk = timeout(WATCH_IDLE_TIMEOUT, self.response.chunk()).await;
            let Ok(Some(chunk)) = chunk.map_err(|_| WatchEnd::Expired)? else {
                return Err(WatchEnd::Closed);
            };
            let pushed = self.lines.push(&chunk);
            pushed.map_err(|_| WatchEnd::Failed(Failure::Undecodable.into()))?;
        }
    }

    pub(super) fn clock(&self) -> ServerClock {
        self.response.clock
    }
}
