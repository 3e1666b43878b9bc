//! Asks a worker that cannot report whether it is busy, with an HTTP request to its pod.

use bytes::Bytes;
use http::{Request, Uri, header, uri::PathAndQuery};
use http_body_util::{BodyExt, Empty, Limited};
use hyper_util::{client::legacy::Client, rt::TokioExecutor};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    net::{IpAddr, SocketAddr},
    num::NonZeroU16,
    time::Duration,
};
use tokio::time::timeout;

const TIMEOUT: Duration = Duration::from_secs(3);
const MAX_BODY_BYTES: usize = 64;

/// A worker's response to a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    Busy,
    Idle,
}

/// The `probe` of a Fleet. It has no host, so it can only reach the Fleet's own pods.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Probe {
    port: NonZeroU16,
    #[serde(default = "root")]
    path: String,
}

fn root() -> String {
    "/".to_owned()
}

impl Probe {
    pub fn parse(value: &Value) -> Result<Self, String> {
        let probe = Self::deserialize(value).map_err(|error| format!("spec.probe: {error}"))?;
        if !probe.path.starts_with('/') || probe.path.parse::<PathAndQuery>().is_err() {
            return Err("spec.probe.path: expected a URL path, such as /busy".to_owned());
        }
        Ok(probe)
    }

    /// Polls the pod at `ip`. Fails unless it responds with `busy` or `idle` in time. The error never
    /// quotes the body, because more users may read a Fleet than reach its pods.
    pub async fn poll(&self, ip: IpAddr) -> Result<Activity, String> {
        let address = SocketAddr::new(ip, self.port.get());
        let result = timeout(TIMEOUT, self.request(address)).await;
        let result = result.unwrap_or_else(|_| Err(format!("no response within {TIMEOUT:?}")));
        result.map_err(|error| format!("the probe of {address}{} failed: {error}", self.path))
    }

    async fn request(&self, address: SocketAddr) -> Result<Activity, String> {
        let uri = Uri::builder().scheme("http").authority(address.to_string());
        let uri = uri.path_and_query(&*self.path).build();
        let request = Request::get(uri.map_err(|error| error.to_string())?);
        let request = request.header(header::CONNECTION, "close");
        let request = request.body(Empty::<Bytes>::new());
        let request = request.map_err(|error| error.to_string())?;
        let client = Client::builder(TokioExecutor::new()).build_http();
        let response = match client.request(request).await {
            Ok(response) => response,
            Err(error) if error.is_connect() => return Err("cannot connect".to_owned()),
            Err(_) => return Err("the connection broke, or does not use HTTP".to_owned()),
        };
        if !response.status().is_success() {
            return Err(format!("HTTP status {}", response.status()));
        }
        let body = Limited::new(response.into_body(), MAX_BODY_BYTES);
        let body = body.collect().await.map(|body| body.to_bytes());
        match body.unwrap_or_default().trim_ascii() {
            b"busy" => Ok(Activity::Busy),
            b"idle" => Ok(Activity::Idle),
            _ => Err("the body is neither `busy` nor `idle`".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::{Router, http::StatusCode, routing::get};
    use serde_json::json;

    #[tokio::test]
    async fn only_a_successful_busy_or_idle_counts() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await;
        let listener = listener.expect("a free port");
        let address = listener.local_addr().expect("an address");
        let router = Router::new()
            .route("/busy", get(async || "busy"))
            .route("/idle", get(async || "idle\n"))
            .route("/other", get(async || "ok"))
            .route("/long", get(async || format!("idle{:100}", "")))
            .route("/error", get(async || (StatusCode::BAD_GATEWAY, "idle")));
        tokio::spawn(axum::serve(listener, router).into_future());
        for (path, expected) in [
            ("/busy", Some(Activity::Busy)),
            ("/idle", Some(Activity::Idle)),
            ("/other", None),
            ("/long", None),
            ("/error", None),
        ] {
            let probe = Probe::parse(&json!({"port": address.port(), "path": path}));
            let activity = probe.expect("valid").poll(address.ip()).await;
            assert_eq!(activity.ok(), expected, "{path}");
        }
    }

    #[test]
    fn path_must_begin_with_a_slash() {
        for path in ["", "busy", "@host/", "/a b"] {
            let probe = Probe::parse(&json!({"port": 80, "path": path}));
            assert!(probe.is_err(), "{path}");
        }
    }
}
