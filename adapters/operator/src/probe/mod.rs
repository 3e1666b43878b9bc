//! Asks a worker that cannot report whether it is busy, and asks it to take no more tasks, with HTTP
//! requests to its pod.

mod accepted;
mod answer;
mod connector;
mod headers;
mod json;
mod metric;

mod samples;

pub(super) use self::{
    accepted::{Accepted, Candidates},
    headers::Secrets,
    samples::{Meaning, Samples},
};

use self::{connector::CONNECTOR, headers::Header, json::Path, metric::Series, samples::Absence};
use super::pods::Pods;
use bytes::Bytes;
use evenkeel_core::{observed::Load, operator::probes::Answer};
use futures::{StreamExt, TryStreamExt, future::ready};
use http::{Method, Request, Uri, header, uri::PathAndQuery};
use http_body_util::{BodyExt, Empty};
use hyper_util::{client::legacy::Client, rt::TokioExecutor};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    error::Error,
    io, iter,
    net::{IpAddr, SocketAddr},
    num::NonZeroU16,
    time::Duration,
};
use tokio::time::{sleep, timeout};

const DEFAULT_TIMEOUT_SECONDS: u64 = 3;
pub(super) const MAX_TIMEOUT_SECONDS: u64 = 30;
/// How long a task that has begun just before the drain request may take to show.
const SETTLE_TIME: Duration = Duration::from_secs(2);
const CANNOT_CONNECT: &str = "cannot connect";
const REFUSED: &str = "cannot connect, because nothing listens at the port";
const NO_RESPONSE: &str = "no response";
const CLOSED: &str = "the connection was closed without a response";
/// The statuses with which a proxy says that it cannot connect to its server.
const NO_UPSTREAM: [&str; 2] = [
    "HTTP status 502 Bad Gateway",
    "HTTP status 503 Service Unavailable",
];
const UNCONFIRMED: &str = "cannot confirm that the pod has this address";

/// A worker's response to a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    /// The worker has a task. Only JSON and metrics show its load.
    Busy(Option<Load>),
    Idle,
    /// The page has no sample of the probe's metric.
    NoSample(Absence),
}

/// A failed request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{request} failed: {cause}")]
pub(super) struct Failure {
    pub request: String,
    pub cause: String,
}

impl Failure {
    /// Returns the failure of a request that was not sent, because it might reach another pod.
    pub fn unsent(address: &str) -> Self {
        Self {
            request: format!("the probe of {address}"),
            cause: UNCONFIRMED.to_owned(),
        }
    }

    /// Returns what the failure shows about the worker.
    pub fn answer(&self) -> Answer {
        match &*self.cause {
            REFUSED => Answer::Refused,
            CANNOT_CONNECT | UNCONFIRMED => Answer::Missing,
            cause if cause.starts_with(NO_RESPONSE) => Answer::Missing,
            cause if cause == CLOSED || NO_UPSTREAM.contains(&cause) => Answer::NoUpstream,
            _ => Answer::Invalid,
        }
    }
}

/// The `probe` of a Fleet. It has no host, so it can only reach the Fleet's own pods.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Probe {
    port: NonZeroU16,
    #[serde(default = "root")]
    path: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    scheme: Option<Scheme>,
    #[serde(skip_serializing_if = "Option::is_none")]
    timeout_seconds: Option<u64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    http_headers: Vec<Header>,
    #[serde(skip_serializing_if = "Option::is_none")]
    json: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    metric: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    idle_values: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    drain: Option<Drain>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum Scheme {
    Http,
    Https,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Drain {
    path: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    port: Option<NonZeroU16>,
    #[serde(skip_serializing_if = "Option::is_none")]
    method: Option<DrainMethod>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum DrainMethod {
    Get,
    Post,
    Put,
}

fn root() -> String {
    "/".to_owned()
}

fn is_url_path(path: &str) -> bool {
    path.starts_with('/') && path.parse::<PathAndQuery>().is_ok()
}

fn causes<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    // The `source` of an I/O error skips the error that it wraps.
    iter::successors(Some(error), |error| {
        match error.downcast_ref::<io::Error>() {
            Some(error) => Some(error.get_ref()? as _),
            None => (*error).source(),
        }
    })
}

fn has_cause(error: &(dyn Error + 'static), kind: io::ErrorKind) -> bool {
    let mut causes = causes(error).filter_map(|error| error.downcast_ref::<io::Error>());
    causes.any(|error| error.kind() == kind)
}

fn is_tls_error(error: &(dyn Error + 'static)) -> bool {
    causes(error).any(<dyn Error>::is::<rustls::Error>)
}

/// Returns whether the server has closed the connection without sending anything.
fn is_closed(error: &(dyn Error + 'static)) -> bool {
    use io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
    let mut http = causes(error).filter_map(|error| error.downcast_ref::<hyper::Error>());
    http.any(|error| error.is_incomplete_message() || error.is_canceled())
        || [BrokenPipe, ConnectionReset, UnexpectedEof]
            .into_iter()
            .any(|kind| has_cause(error, kind))
}

/// Replaces the name of a port with its number in `template`.
fn resolve_port(owner: Option<&mut Value>, template: &Value) -> Result<(), String> {
    let Some(port) = owner
        .and_then(|it| it.get_mut("port"))
        .filter(|it| it.is_string())
    else {
        return Ok(());
    };
    let lists = ["containers", "initContainers"].into_iter();
    let containers = lists.filter_map(|list| template["spec"][list].as_array());
    let ports = containers.flatten().filter_map(|it| it["ports"].as_array());
    let found = ports.flatten().find(|it| it["name"] == *port);
    let found = found.ok_or_else(|| format!("port: no container has a port named {port}"))?;
    port.clone_from(&found["containerPort"]);
    Ok(())
}

/// Removes the credentials from the probe of a spec, which is to be stored in the status.
pub(super) fn remove_credentials(spec: &mut Value) {
    let headers = spec.pointer_mut("/probe/httpHeaders");
    for header in headers.and_then(Value::as_array_mut).into_iter().flatten() {
        let is_credential = Header::deserialize(&*header).is_ok_and(|it| it.is_credential());
        if let Some(fields) = header.as_object_mut().filter(|_| is_credential) {
            fields.retain(|key, _| key != "value");
        }
    }
}

impl Probe {
    /// Validates the probe for the pods of `template`.
    pub fn parse(value: &Value, template: &Value) -> Result<Self, String> {
        let mut value = value.clone();
        resolve_port(Some(&mut value), template).map_err(|error| format!("spec.probe.{error}"))?;
        resolve_port(value.get_mut("drain"), template)
            .map_err(|error| format!("spec.probe.drain.{error}"))?;
        let probe = Self::deserialize(value).map_err(|error| format!("spec.probe: {error}"))?;
        probe
            .check()
            .map_err(|error| format!("spec.probe.{error}"))?;
        Ok(probe)
    }

    /// Returns the probe as the status stores it.
    pub fn without_credentials(mut self) -> Self {
        for header in self.http_headers.iter_mut().filter(|it| it.is_credential()) {
            header.value = None;
        }
        self
    }

    /// Takes the credentials that a stored probe lacks from the `latest` one, which may be invalid.
    pub fn restore_credentials(&mut self, latest: &Value) {
        let is_missing =
            |it: &&mut Header| it.value.is_none() && it.value_from.is_none() && it.is_credential();
        for header in self.http_headers.iter_mut().filter(is_missing) {
            let latest = Vec::<Header>::deserialize(&latest["httpHeaders"]).unwrap_or_default();
            let mut candidates = latest.into_iter().filter(|it| it.check().is_ok());
            if let Some(same) = candidates.find(|it| it.name.eq_ignore_ascii_case(&header.name)) {
                *header = same;
            }
        }
    }

    /// Reads the values of the headers that refer to Secrets.
    pub async fn read_secrets(&mut self, secrets: &Secrets, pods: &Pods) -> Result<(), Failure> {
        for header in &mut self.http_headers {
            if let Some(source) = &header.value_from {
                let value = secrets.value(pods, source).await.map_err(|cause| Failure {
                    request: format!("the probe with the header {}", header.name),
                    cause,
                });
                header.value = Some(value?);
            }
        }
        Ok(())
    }

    async fn in_time<T>(
        &self,
        request: String,
        exchange: impl Future<Output = Result<T, String>>,
    ) -> Result<T, Failure> {
        let limit = Duration::from_secs(self.timeout_seconds.unwrap_or(DEFAULT_TIMEOUT_SECONDS));
        let result = timeout(limit, exchange).await;
        let result = result.unwrap_or_else(|_| Err(format!("{NO_RESPONSE} within {limit:?}")));
        result.map_err(|cause| Failure { request, cause })
    }

    fn check(&self) -> Result<(), &'static str> {
        self.http_headers.iter().try_for_each(Header::check)?;
        self.json_path()?;
        let has_metric = self.metric_selector()?.is_some();
        if !is_url_path(&self.path) {
            Err("path: expected a URL path, such as /busy")
        } else if self.drain.as_ref().is_some_and(|it| !is_url_path(&it.path)) {
            Err("drain.path: expected a URL path, such as /drain")
        } else if (self.timeout_seconds).is_some_and(|it| !(1..=MAX_TIMEOUT_SECONDS).contains(&it))
        {
            Err("timeoutSeconds: expected a number from 1 to 30")
        } else if has_metric && (self.json.is_some() || !self.idle_values.is_empty()) {
            Err("metric: cannot be combined with json or idleValues")
        } else {
            Ok(())
        }
    }

    fn json_path(&self) -> Result<Option<Path<'_>>, &'static str> {
        let error = "json: expected a path without filters, such as value.slots[*].session";
        let path = self.json.as_deref();
        path.map(|path| Path::parse(path).ok_or(error)).transpose()
    }

    fn metric_selector(&self) -> Result<Option<Series<'_>>, &'static str> {
        let error = r#"metric: expected a name with exact labels, such as tasks{state="running"}"#;
        let metric = self.metric.as_deref();
        metric.map(|it| Series::parse(it).ok_or(error)).transpose()
    }

    pub fn has_drain(&self) -> bool {
        self.drain.is_some()
    }

    /// Identifies the samples that the probe reads, if it reads a metric.
    pub fn series(&self) -> Option<String> {
        let metric = self.metric.as_deref()?;
        Some(format!("{}{} {metric}", self.port, self.path))
    }

    /// Returns the failure for a page whose lack of a sample does not mean zero.
    pub fn no_sample(&self, ip: &str) -> Failure {
        Failure {
            request: format!("the probe of {ip}:{}{}", self.port, self.path),
            cause: "no sample matches probe.metric".to_owned(),
        }
    }

    /// Polls the pod at `ip`. Fails unless its response shows in time whether it is busy.
    pub async fn poll(&self, ip: IpAddr) -> Result<Activity, Failure> {
        let address = SocketAddr::new(ip, self.port.get());
        let exchange = async {
            let body = self.request(Method::GET, address, &self.path).await?;
            match (self.json_path()?, self.metric_selector()?) {
                (Some(path), _) => answer::json(body, &path, &self.idle_values).await,
                (_, Some(selector)) => answer::metric(body, &selector).await,
                _ => answer::text(body, &self.idle_values).await,
            }
        };
        self.in_time(format!("the probe of {address}{}", self.path), exchange)
            .await
    }

    /// Sends the drain request, if there is one. A poll that finds the worker idle afterwards is final.
    pub async fn drain(&self, ip: IpAddr) -> Result<(), Failure> {
        let Some(drain) = &self.drain else {
            return Ok(());
        };
        let address = SocketAddr::new(ip, drain.port.unwrap_or(self.port).get());
        let method = match drain.method {
            Some(DrainMethod::Get) => Method::GET,
            Some(DrainMethod::Put) => Method::PUT,
            Some(DrainMethod::Post) | None => Method::POST,
        };
        let request = format!("the drain request {method} {address}{}", drain.path);
        drop(
            self.in_time(request, self.request(method, address, &drain.path))
                .await?,
        );
        sleep(SETTLE_TIME).await;
        Ok(())
    }

    async fn request(
        &self,
        method: Method,
        address: SocketAddr,
        path: &str,
    ) -> Result<impl answer::Body + use<>, String> {
        let scheme = match self.scheme {
            Some(Scheme::Https) => "https",
            Some(Scheme::Http) | None => "http",
        };
        let uri = Uri::builder().scheme(scheme).authority(address.to_string());
        let uri = uri.path_and_query(path).build();
        let mut request = Request::builder()
            .uri(uri.map_err(|error| error.to_string())?)
            .header(header::CONNECTION, "close");
        // Some servers refuse a POST without a length.
        if method != Method::GET {
            request = request.header(header::CONTENT_LENGTH, 0);
        }
        for Header { name, value, .. } in &self.http_headers {
            request = request.header(name, value.as_deref().unwrap_or_default());
        }
        let request = request.method(method).body(Empty::<Bytes>::new());
        let request = request.map_err(|error| error.to_string())?;
        let client = Client::builder(TokioExecutor::new()).build(CONNECTOR.clone());
        let response = match client.request(request).await {
            Ok(response) => response,
            Err(error) if has_cause(&error, io::ErrorKind::ConnectionRefused) => {
                return Err(REFUSED.to_owned());
            }
            Err(error) if is_tls_error(&error) => return Err("the TLS handshake failed".to_owned()),
            Err(error) if is_closed(&error) => return Err(CLOSED.to_owned()),
            Err(error) if error.is_connect() => return Err(CANNOT_CONNECT.to_owned()),
            Err(_) => return Err("the connection broke, or does not use HTTP".to_owned()),
        };
        if !response.status().is_success() {
            return Err(format!("HTTP status {}", response.status()));
        }
        // Many servers close a TLS connection without announcing it. If the body has no length, that
        // is its end, as it is without TLS.
        let mut lengths = [header::CONTENT_LENGTH, header::TRANSFER_ENCODING].into_iter();
        let has_length = lengths.any(|name| response.headers().contains_key(name));
        let body = response.into_body().into_data_stream();
        let body = body.take_while(move |chunk| {
            let error = chunk.as_ref().err().filter(|_| !has_length);
            ready(error.is_none_or(|error| !has_cause(error, io::ErrorKind::UnexpectedEof)))
        });
        Ok(body.map_err(|_| "the connection broke".to_owned()))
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
            .route(
                "/long",
                get(async || "idle".to_owned() + &" ".repeat(1 << 20)),
            )
            .route("/error", get(async || (StatusCode::BAD_GATEWAY, "idle")));
        tokio::spawn(axum::serve(listener, router).into_future());
        for (path, expected) in [
            ("/busy", Some(Activity::Busy(None))),
            ("/idle", Some(Activity::Idle)),
            ("/other", None),
            ("/long", None),
            ("/error", None),
        ] {
            let probe = Probe::parse(&json!({"port": address.port(), "path": path}), &Value::Null);
            let activity = probe.expect("valid").poll(address.ip()).await;
            assert_eq!(activity.ok(), expected, "{path}");
        }
    }

    #[tokio::test]
    async fn closed_port_is_distinguished_from_a_server_that_hangs() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("an address");
        let probe = Probe::parse(&json!({"port": address.port()}), &Value::Null).expect("valid");
        let answer = async || {
            probe
                .poll(address.ip())
                .await
                .expect_err("no server")
                .answer()
        };
        assert_eq!(answer().await, Answer::Missing);
        drop(listener);
        assert_eq!(answer().await, Answer::Refused);
    }

    #[tokio::test]
    async fn proxy_without_its_server_is_distinguished_from_a_wrong_probe() {
        use tokio::io::{AsyncReadExt, AsyncWriteExt};
        for (response, expected) in [
            (None, Answer::NoUpstream),
            (Some(""), Answer::NoUpstream),
            (Some("HTTP/1.1 502 x\r\n\r\n"), Answer::NoUpstream),
            (Some("HTTP/1.1 503 x\r\n\r\n"), Answer::NoUpstream),
            (Some("HTTP/1.1 504 x\r\n\r\n"), Answer::Invalid),
            (Some("HTTP/1.1 404 x\r\n\r\n"), Answer::Invalid),
            (Some("-ERR unknown command\r\n"), Answer::Invalid),
        ] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await;
            let listener = listener.expect("a free port");
            let address = listener.local_addr().expect("an address");
            tokio::spawn(async move {
                let (mut stream, _) = listener.accept().await.expect("a connection");
                if let Some(response) = response {
                    let _ = stream.read(&mut [0; 1024]).await;
                    let _ = stream.write_all(response.as_bytes()).await;
                }
            });
            let probe = Probe::parse(&json!({"port": address.port()}), &Value::Null);
            let failure = probe.expect("valid").poll(address.ip()).await;
            let failure = failure.expect_err("no valid answer");
            assert_eq!(failure.answer(), expected, "{response:?}: {failure}");
        }
    }

    #[test]
    fn named_ports_come_from_the_template() {
        let ports =
            json!([{"name": "http", "containerPort": 80}, {"name": "admin", "containerPort": 81}]);
        let template = json!({"spec": {"containers": [{}, {"ports": ports}]}});
        let with = |port, drain| json!({"port": port, "drain": {"path": "/", "port": drain}});
        let named = Probe::parse(&with(json!("http"), json!("admin")), &template);
        let numbered = Probe::parse(&with(json!(80), json!(81)), &template);
        assert_eq!(named.expect("valid"), numbered.expect("valid"));
    }

    #[test]
    fn credentials_are_not_stored_but_restored_from_the_spec() {
        let headers =
            json!([{"name": "X-Api-Key", "value": "hunter2"}, {"name": "Accept", "value": "a"}]);
        let mut spec = json!({"probe": {"port": 80, "httpHeaders": headers}});
        let probe = Probe::parse(&spec["probe"], &Value::Null).expect("valid");
        let mut stored = probe.clone().without_credentials();
        assert!(!json!(stored).to_string().contains("hunter2"));
        stored.restore_credentials(&spec["probe"]);
        assert_eq!(stored, probe);
        remove_credentials(&mut spec);
        let remaining = json!([{"name": "X-Api-Key"}, {"name": "Accept", "value": "a"}]);
        assert_eq!(spec["probe"]["httpHeaders"], remaining);
    }

    #[test]
    fn mistakes_name_their_field() {
        let paths = ["", "busy", "@host/", "/a b"].map(|path| ("path", json!(path)));
        let others = [
            ("json", json!("slots[?(@.session)]")),
            ("port", json!("http")),
            ("timeoutSeconds", json!(0)),
            ("metric", json!("sum(tasks)")),
            ("drain", json!({"path": "drain"})),
            ("httpHeaders", json!([{"name": "a", "value": "b\r\nc: d"}])),
        ];
        for (field, value) in paths.into_iter().chain(others) {
            let error =
                Probe::parse(&json!({"port": 80, field: value}), &Value::Null).expect_err(field);
            assert!(error.starts_with(&format!("spec.probe.{field}")), "{error}");
        }
    }
}
