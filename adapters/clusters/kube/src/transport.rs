//! The HTTP layer: sends single requests through kube's client and reads the raw responses.
//!
//! Nothing is retried here. When a request gets no response, the important distinction is whether
//! it may have reached the server.

use super::{
    check::rehearsal::Rehearsal, client_manager::ClientManager, dry_run::warnings, gzip::Inflater,
};
use bytes::{Bytes, BytesMut};
use evenkeel_api::{answer, answer::Refused, status::Status};
use evenkeel_core::input::Failure;
use evenkeel_port::util::lock;
use http::{
    HeaderMap, HeaderValue, Method, Request,
    header::{ACCEPT, ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_TYPE, DATE, RETRY_AFTER},
};
use http_body_util::BodyExt;
use hyper_util::client::legacy;
use jiff::Timestamp;
use kube::client::{AuthError, Body};
use std::{
    collections::BTreeMap,
    error::Error as StdError,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::Instant;

/// Maximum size of a buffered response body. etcd limits objects to 1.5 MiB, and lists are streamed
/// item by item.
const MAX_BODY_BYTES: usize = 16 << 20;
/// Upper limit on the `Retry-After` delay for reads. A maintenance page may ask for hours.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(60);

/// Asks for an object's metadata without its spec and status, or else for the whole object.
const METADATA_ONLY: &str =
    "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json";

/// The kind of response that a request expects.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expect {
    /// A whole object or a stream, starting promptly.
    Object,
    /// Only the object's metadata, which is less for the server to encode.
    Metadata,
    /// A page of a list, which the server may compress.
    List,
    /// A response whose headers may take arbitrarily long.
    LongPoll,
}

/// Why a request produced no usable response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TransportError {
    /// The request was never sent, because connecting, the TLS handshake or getting credentials
    /// failed. It certainly had no effect.
    NotSent(Failure),
    /// The request may have been sent, but the connection broke before the response was complete.
    Lost,
    /// The response is larger than any that an API server would send.
    TooLong,
}

impl TransportError {
    /// The message for [`TooLong`](Self::TooLong).
    pub(super) const TOO_LONG: &str = "the response is larger than 16 MiB";

    /// Converts the error to a `Failure`, for callers that do not need to know whether the request
    /// was sent.
    pub(super) fn failure(&self) -> Failure {
        match self {
            Self::NotSent(failure) => failure.clone(),
            Self::Lost => Failure::Unreachable,
            Self::TooLong => Failure::Undecodable,
        }
    }
}

/// A response whose headers have arrived and whose body has not been read yet.
pub(super) struct Response {
    pub(super) code: u16,
    pub(super) clock: ServerClock,
    /// The text of the response's `Warning` headers.
    pub(super) warnings: Vec<String>,
    retry_after_ms: Option<u64>,
    body: Body,
    /// Set if the body is compressed.
    inflater: Option<Inflater>,
}

impl Response {
    /// Returns a response that has not come from the server.
    pub(super) fn from_bytes(code: u16, body: Bytes) -> Self {
        Self {
            code,
            clock: ServerClock::from_headers(&HeaderMap::new()),
            warnings: Vec::new(),
            retry_after_ms: None,
            body: Body::from(body),
            inflater: None,
        }
    }

    pub(super) fn is_success(&self) -> bool {
        (200..300).contains(&self.code)
    }

    /// Returns the next chunk of the body, or `None` at its end.
    pub(super) async fn chunk(&mut self) -> Result<Option<Bytes>, TransportError> {
        loop {
            if let Some(inflater) = &mut self.inflater
                && let Some(chunk) = inflater.next_chunk().map_err(on_gzip_error)?
            {
                return Ok(Some(chunk));
            }
            match (self.raw_chunk().await?, &mut self.inflater) {
                (chunk, None) => return Ok(chunk),
                (Some(chunk), Some(inflater)) => inflater.push(chunk),
                (None, Some(inflater)) => return inflater.finish().map_err(on_gzip_error),
            }
        }
    }

    /// Returns the next chunk of the body as it was sent.
    async fn raw_chunk(&mut self) -> Result<Option<Bytes>, TransportError> {
        while let Some(frame) = self.body.frame().await {
            let frame = frame.map_err(|error| on_body_error(&error))?;
            if let Ok(chunk) = frame.into_data() {
                return Ok(Some(chunk));
            }
        }
        Ok(None)
    }

    /// Returns the unread body of a response to a request that did not allow compression.
    pub(super) fn into_body(self) -> Body {
        self.body
    }

    /// Reads the whole body, up to `MAX_BODY_BYTES`.
    pub(super) async fn bytes(mut self) -> Result<Bytes, TransportError> {
        let mut body = BytesMut::new();
        while let Some(chunk) = self.chunk().await? {
            if body.len().saturating_add(chunk.len()) > MAX_BODY_BYTES {
                tracing::warn!(target: "evenkeel::kube::transport", code = self.code, "{}", TransportError::TOO_LONG);
                return Err(TransportError::TooLong);
            }
            body.extend_from_slice(&chunk);
        }
        Ok(body.freeze())
    }

    /// Reads and parses the body of an error response.
    pub(super) async fn into_refusal(self) -> Result<Refused, TransportError> {
        let (code, retry_after_ms) = (self.code, self.retry_after_ms);
        Ok(refusal(code, retry_after_ms, &self.bytes().await?))
    }
}

fn on_body_error(error: &kube::Error) -> TransportError {
    tracing::debug!(target: "evenkeel::kube::transport", why = %root_cause(error), "connection broke while reading the response");
    TransportError::Lost
}

fn on_gzip_error(error: std::io::Error) -> TransportError {
    tracing::debug!(target: "evenkeel::kube::transport", why = %error, "the compressed response is incomplete or corrupt");
    TransportError::Lost
}

/// Why a request failed: a transport error, or an error response from the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RequestError {
    Transport(TransportError),
    Refused(Refused),
}

impl RequestError {
    pub(super) fn failure(&self) -> Failure {
        match self {
            Self::Transport(error) => error.failure(),
            Self::Refused(refused) => answer::failure(refused),
        }
    }

    /// Like [`failure`](Self::failure), but first waits for the server's `Retry-After` delay, if
    /// any.
    pub(super) async fn failure_after_retry_delay(&self) -> Failure {
        if let Self::Refused(refused) = self
            && let Some(after) = refused.retry_after_ms
        {
            tokio::time::sleep(Duration::from_millis(after).min(MAX_RETRY_AFTER)).await;
        }
        self.failure()
    }
}

/// An estimate of the API server's clock: a response's `Date` header, advanced by the local
/// monotonic clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct ServerClock {
    date: Timestamp,
    received_at: Instant,
}

impl ServerClock {
    /// Reads the `Date` header. Falls back to the local wall clock if a proxy has removed it.
    fn from_headers(headers: &HeaderMap) -> Self {
        let date = headers.get(DATE);
        let date = date.and_then(|value| http_date(value.to_str().ok()?));
        Self {
            date: date.unwrap_or_else(Timestamp::now),
            received_at: Instant::now(),
        }
    }

    pub(super) fn now(self) -> Timestamp {
        let now = self.date.checked_add(self.received_at.elapsed());
        now.unwrap_or(self.date)
    }
}

/// Sends requests and counts them by verb.
pub(super) struct Transport {
    clients: Arc<ClientManager>,
    calls: Mutex<BTreeMap<&'static str, u64>>,
    /// The message of the most recent transport error.
    last_error: Mutex<String>,
    /// Receives all requests instead of the server.
    rehearsal: Option<Arc<Rehearsal>>,
}

impl Transport {
    pub(super) fn new(clients: Arc<ClientManager>) -> Self {
        Self {
            clients,
            calls: Mutex::default(),
            last_error: Mutex::default(),
            rehearsal: None,
        }
    }

    /// Returns a transport whose requests go to `rehearsal`.
    pub(super) fn rehearsing(&self, rehearsal: Arc<Rehearsal>) -> Self {
        Self {
            rehearsal: Some(rehearsal),
            ..self.shared()
        }
    }

    /// Returns a transport that shares this one's connections but has its own request counters.
    pub(super) fn shared(&self) -> Self {
        Self::new(Arc::clone(&self.clients))
    }

    /// Returns a transport for the same server that shares no connection with this one.
    pub(super) async fn reconnect(&self) -> Result<Self, super::ConnectError> {
        Ok(Self::new(Arc::new(self.clients.duplicate().await?)))
    }

    /// Returns the message of the most recent transport error. It never contains secrets.
    pub(super) fn last_error(&self) -> String {
        lock(&self.last_error).clone()
    }

    pub(super) fn calls(&self) -> BTreeMap<&'static str, u64> {
        lock(&self.calls).clone()
    }

    /// Waits until any required refresh of the client and its credentials has succeeded or failed.
    pub(super) async fn ready(&self) {
        let _ = self.clients.current_client().await;
    }

    /// Sends one request, once. `path` is percent-encoded and may have a query.
    pub(super) async fn send(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content: Option<(&'static str, Vec<u8>)>,
    ) -> Result<Response, TransportError> {
        self.exchange(verb, method, path, content, Expect::Object)
            .await
    }

    /// Sends one request. Unless it is a long poll, canceling the request before its response
    /// arrives marks the client's connections as possibly dead.
    async fn exchange(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content: Option<(&'static str, Vec<u8>)>,
        expect: Expect,
    ) -> Result<Response, TransportError> {
        if let Some(rehearsal) = &self.rehearsal {
            return rehearsal.respond(verb, path, content).await;
        }
        let mut request = Request::builder().method(method).uri(path);
        let mut body = Body::empty();
        if let Some((content_type, bytes)) = content {
            request = request.header(CONTENT_TYPE, content_type);
            body = Body::from(bytes);
        }
        let Ok(mut request) = request.body(body) else {
            tracing::debug!(target: "evenkeel::kube::transport", path, "invalid request path");
            return Err(TransportError::NotSent(Failure::Undecodable));
        };
        let state = self.clients.current_client().await?;
        let header = match expect {
            Expect::Metadata => Some((ACCEPT, METADATA_ONLY)),
            Expect::List if state.allows_compression() => Some((ACCEPT_ENCODING, "gzip")),
            _ => None,
        };
        if let Some((name, value)) = header {
            let value = HeaderValue::from_static(value);
            request.headers_mut().insert(name, value);
        }
        self.count(verb, 1);
        let guard =
            (expect != Expect::LongPoll).then(|| self.clients.track_request(state.generation));
        let result = state.client.send(request).await;
        if let Some(guard) = guard {
            guard.complete();
        }
        match result {
            Ok(response) => {
                let (head, body) = response.into_parts();
                let code = head.status.as_u16();
                if code == 401 {
                    self.clients.mark_credentials_rejected(state.generation);
                }
                let clock = ServerClock::from_headers(&head.headers);
                let encoding = head.headers.get(CONTENT_ENCODING);
                let is_gzip = encoding.is_some_and(|encoding| encoding == "gzip");
                Ok(Response {
                    inflater: is_gzip.then(Inflater::new),
                    code,
                    warnings: warnings(&head.headers),
                    retry_after_ms: retry_after(&head.headers, clock.date),
                    clock,
                    body,
                })
            }
            Err(error) => {
                let lost = classify_error(&error);
                if lost != TransportError::Lost {
                    self.count(verb, -1);
                }
                match lost {
                    TransportError::NotSent(Failure::Unauthorized) => {
                        self.clients.mark_credentials_rejected(state.generation)
                    }
                    // With TLS 1.3, a rejected client certificate is reported only after the
                    // connection is established, so reload the config for any other error.
                    _ => self.clients.mark_connection_failed(state.generation),
                }
                let why = describe_error(&error);
                tracing::debug!(target: "evenkeel::kube::transport", verb, ?lost, why, "request got no response");
                *lock(&self.last_error) = why;
                Err(lost)
            }
        }
    }

    /// Sends one request and returns the whole body of a successful response.
    pub(super) async fn request(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content: Option<(&'static str, Vec<u8>)>,
    ) -> Result<Bytes, RequestError> {
        let response = self.timed_request(verb, method, path, content).await;
        response.map(|(body, _)| body)
    }

    /// Like [`request`](Self::request), but also returns the server's time.
    pub(super) async fn timed_request(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content: Option<(&'static str, Vec<u8>)>,
    ) -> Result<(Bytes, Timestamp), RequestError> {
        let response = require_success(self.send(verb, method, path, content).await).await?;
        let now = response.clock.now();
        Ok((
            response.bytes().await.map_err(RequestError::Transport)?,
            now,
        ))
    }

    /// Like [`request`](Self::request), for writes of which only the resulting metadata is needed.
    pub(super) async fn write(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content: Option<(&'static str, Vec<u8>)>,
    ) -> Result<Bytes, RequestError> {
        let result = self.exchange(verb, method, path, content, Expect::Metadata);
        let response = require_success(result.await).await?;
        response.bytes().await.map_err(RequestError::Transport)
    }

    /// Requests one page of a list, and returns a successful response with its body unread.
    pub(super) async fn open_list(&self, path: &str) -> Result<Response, RequestError> {
        let result = self.exchange("list", Method::GET, path, None, Expect::List);
        require_success(result.await).await
    }

    /// Sends a GET request and returns a successful response with its body unread.
    pub(super) async fn open(
        &self,
        verb: &'static str,
        path: &str,
    ) -> Result<Response, RequestError> {
        require_success(self.send(verb, Method::GET, path, None).await).await
    }

    /// Like [`open`](Self::open), for requests whose response headers may take arbitrarily long.
    pub(super) async fn open_long_poll(
        &self,
        verb: &'static str,
        path: &str,
    ) -> Result<Response, RequestError> {
        let result = self.exchange(verb, Method::GET, path, None, Expect::LongPoll);
        require_success(result.await).await
    }

    /// Sends a GET request and returns the body of a successful response, with the server's clock.
    pub(super) async fn read(
        &self,
        verb: &'static str,
        path: &str,
    ) -> Result<(Bytes, ServerClock), RequestError> {
        let response = self.open(verb, path).await?;
        let clock = response.clock;
        let bytes = response.bytes().await.map_err(RequestError::Transport)?;
        Ok((bytes, clock))
    }

    fn count(&self, verb: &'static str, delta: i64) {
        let mut calls = lock(&self.calls);
        let count = calls.entry(verb).or_default();
        *count = count.saturating_add_signed(delta);
    }
}

async fn require_success(
    result: Result<Response, TransportError>,
) -> Result<Response, RequestError> {
    let response = result.map_err(RequestError::Transport)?;
    if response.is_success() {
        return Ok(response);
    }
    let refused = response
        .into_refusal()
        .await
        .map_err(RequestError::Transport)?;
    Err(RequestError::Refused(refused))
}

/// Determines whether a failed request may have been sent.
pub(super) fn classify_error(error: &kube::Error) -> TransportError {
    if lacks_credentials(error) {
        return TransportError::NotSent(Failure::Unauthorized);
    }
    // Name resolution, TCP and TLS are all inside the connector.
    let mut legacy = chain(error).filter_map(|cause| cause.downcast_ref::<legacy::Error>());
    match legacy.any(legacy::Error::is_connect) {
        true => TransportError::NotSent(Failure::Unreachable),
        false => TransportError::Lost,
    }
}

/// Returns whether the error is a failure to get credentials, either while building the client or
/// before sending a request.
fn lacks_credentials(error: &kube::Error) -> bool {
    chain(error).any(|cause| cause.is::<AuthError>())
}

/// Describes `error` without exposing secrets.
pub(super) fn describe_error(error: &kube::Error) -> String {
    match lacks_credentials(error) {
        // Auth errors may quote the output of a credential plugin.
        true => "the credentials could not be obtained".into(),
        false => root_cause(error),
    }
}

fn root_cause(error: &kube::Error) -> String {
    let last = chain(error).last();
    last.map_or_else(String::new, |cause| cause.to_string())
}

fn chain<'a>(
    error: &'a (dyn StdError + 'static),
) -> impl Iterator<Item = &'a (dyn StdError + 'static)> {
    std::iter::successors(Some(error), |&error| error.source())
}

/// Parses an error response. A body that is not a `Status`, such as the plain text of a 429,
/// becomes the message.
pub(super) fn refusal(code: u16, retry_after_ms: Option<u64>, body: &[u8]) -> Refused {
    match serde_json::from_slice::<Status>(body) {
        Ok(status) => status.refused(code, retry_after_ms),
        Err(_) => Refused {
            code,
            message: String::from_utf8_lossy(body).trim().to_owned(),
            retry_after_ms,
            ..Refused::default()
        },
    }
}

/// Returns the `Retry-After` delay in milliseconds. The header holds either seconds or a date.
fn retry_after(headers: &HeaderMap, server_now: Timestamp) -> Option<u64> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if let Ok(seconds) = text.parse::<u64>() {
        return Some(seconds.saturating_mul(1000));
    }
    let wait = http_date(text)?.as_millisecond() - server_now.as_millisecond();
    Some(u64::try_from(wait).unwrap_or(0))
}

fn http_date(text: &str) -> Option<Timestamp> {
    let date = jiff::fmt::rfc2822::parse(text).ok()?;
    Some(date.timestamp())
}

/// Percent-encodes a path segment or a query value.
pub(super) fn encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(name: http::HeaderName, value: &'static str) -> HeaderMap {
        HeaderMap::from_iter([(name, http::HeaderValue::from_static(value))])
    }

    #[test]
    fn status_body_is_fully_parsed() {
        let body = br#"{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Failure","message":"too large",
            "reason":"Timeout","details":{"causes":[{"reason":"ResourceVersionTooLarge","message":"m"}],"retryAfterSeconds":1},"code":504}"#;
        assert_eq!(
            refusal(504, None, body),
            Refused {
                code: 504,
                reason: "Timeout".into(),
                message: "too large".into(),
                causes: vec!["ResourceVersionTooLarge".into()],
                retry_after_ms: Some(1000),
            }
        );
    }

    #[test]
    fn plain_text_response_keeps_its_message_and_retry_after() {
        let refused = refusal(
            429,
            Some(1000),
            b"Too many requests, please try again later.\n",
        );
        assert_eq!(
            refused.message,
            "Too many requests, please try again later."
        );
        assert_eq!((refused.code, refused.retry_after_ms), (429, Some(1000)));
        assert!(refused.is_foreign());
        // JSON that is not a `Status` object.
        let from_proxy = br#"{"code":403,"message":"denied","reason":"Forbidden"}"#;
        assert!(refusal(403, None, from_proxy).is_foreign());
        let from_webhook = br#"{"kind":"Status","code":403,"message":"denied"}"#;
        assert!(!refusal(403, None, from_webhook).is_foreign());
    }

    #[test]
    fn auth_error_means_the_request_was_not_sent() {
        let secret = || AuthError::AuthExec("very-secret".to_owned());
        for error in [
            kube::Error::Auth(secret()),
            kube::Error::Service(secret().into()),
        ] {
            let not_sent = TransportError::NotSent(Failure::Unauthorized);
            assert_eq!(classify_error(&error), not_sent);
            assert!(!describe_error(&error).contains("secret"));
        }
    }

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let now = http_date("Sun, 22 Nov 2026 21:38:32 GMT").expect("a date");
        assert_eq!(retry_after(&headers(RETRY_AFTER, "7"), now), Some(7000));
        let date = headers(RETRY_AFTER, "Sun, 22 Nov 2026 21:38:42 GMT");
        assert_eq!(retry_after(&date, now), Some(10_000));
        assert_eq!(retry_after(&headers(RETRY_AFTER, "soon"), now), None);
        assert_eq!(retry_after(&HeaderMap::new(), now), None);
    }

    #[test]
    fn server_clock_follows_the_date_header() {
        let clock = ServerClock::from_headers(&headers(DATE, "Sun, 22 Nov 2026 21:38:32 GMT"));
        assert_eq!(clock.date.to_string(), "2026-11-22T21:38:32Z");
        assert!(clock.now() >= clock.date);
    }

    #[test]
    fn encoding_prevents_path_traversal() {
        assert_eq!(encode("a/../b?c"), "a%2F..%2Fb%3Fc");
    }
}
