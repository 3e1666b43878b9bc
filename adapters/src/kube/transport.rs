//! One request, one answer: sent through kube's client, read by ourselves.
//!
//! Nothing is repeated here. What matters is what is known of a request that brought no answer: whether it left.

use super::{client_manager::ClientManager, dry_run::warnings};
use crate::{
    api::{
        answer::{self, Refused},
        status::Status,
    },
    lock::lock,
};
use bytes::{Bytes, BytesMut};
use evenkeel_core::input::Failure;
use http::{
    HeaderMap, Method, Request,
    header::{CONTENT_TYPE, DATE, RETRY_AFTER},
};
use http_body_util::BodyExt;
use hyper_util::client::legacy;
use jiff::Timestamp;
use kube::client::{AuthError, Body};
use std::{
    collections::BTreeMap,
    error::Error as StdError,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

/// No whole answer is longer: etcd takes objects of 1.5 MiB, and lists are read item by item.
const MAX_BODY_BYTES: usize = 16 << 20;
/// For how long a server may put off a read: the page of one under maintenance may name hours.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(60);

/// Why there is no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TransportError {
    /// The request never left: no connection, no TLS, no credentials. Certainly no effect.
    NotSent(Failure),
    /// It left, and the connection broke before the whole answer was here.
    Lost,
    /// It is longer than any of an API server.
    TooLong,
}

impl TransportError {
    /// What is said of one that is too long.
    pub(super) const TOO_LONG: &str = "its answer is longer than 16 MiB";

    /// For requests where the difference does not matter.
    pub(super) fn failure(&self) -> Failure {
        match self {
            Self::NotSent(failure) => failure.clone(),
            Self::Lost => Failure::Unreachable,
            Self::TooLong => Failure::Undecodable,
        }
    }
}

/// The head of an answer; the body is still to be read.
pub(super) struct Response {
    pub(super) code: u16,
    pub(super) clock: ServerClock,
    /// What the server warns of.
    pub(super) warnings: Vec<String>,
    retry_after_ms: Option<u64>,
    body: Body,
}

impl Response {
    pub(super) fn is_success(&self) -> bool {
        (200..300).contains(&self.code)
    }

    /// What has come next of the body; None at its end.
    pub(super) async fn chunk(&mut self) -> Result<Option<Bytes>, TransportError> {
        while let Some(frame) = self.body.frame().await {
            let frame = frame.map_err(|error| on_body_error(&error))?;
            if let Ok(chunk) = frame.into_data() {
                return Ok(Some(chunk));
            }
        }
        Ok(None)
    }

    /// The whole body.
    pub(super) async fn bytes(mut self) -> Result<Bytes, TransportError> {
        let mut body = BytesMut::new();
        while let Some(chunk) = self.chunk().await? {
            if body.len().saturating_add(chunk.len()) > MAX_BODY_BYTES {
                tracing::warn!(code = self.code, "{}", TransportError::TOO_LONG);
                return Err(TransportError::TooLong);
            }
            body.extend_from_slice(&chunk);
        }
        Ok(body.freeze())
    }

    /// The whole of an answer that is no success.
    pub(super) async fn into_refusal(self) -> Result<Refused, TransportError> {
        let (code, retry_after_ms) = (self.code, self.retry_after_ms);
        Ok(refusal(code, retry_after_ms, &self.bytes().await?))
    }
}

fn on_body_error(error: &kube::Error) -> TransportError {
    tracing::debug!(why = %root_cause(error), "the answer broke off");
    TransportError::Lost
}

/// Why a request brought nothing.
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

    /// The same, once the server wants to be asked again.
    pub(super) async fn failure_after_retry_delay(&self) -> Failure {
        if let Self::Refused(refused) = self
            && let Some(after) = refused.retry_after_ms
        {
            tokio::time::sleep(Duration::from_millis(after).min(MAX_RETRY_AFTER)).await;
        }
        self.failure()
    }
}

/// The API server's clock, as its last `Date` header gave it. Counts on by our monotonic clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct ServerClock {
    date: Timestamp,
    received_at: Instant,
}

impl ServerClock {
    /// From an answer's `Date`; our own wall clock where something between has taken that away.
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

/// Sends requests, and counts them.
pub(super) struct Transport {
    clients: Arc<ClientManager>,
    calls: Mutex<BTreeMap<&'static str, u64>>,
    /// Why the last request brought no answer.
    last_error: Mutex<String>,
}

impl Transport {
    pub(super) fn new(clients: Arc<ClientManager>) -> Self {
        Self {
            clients,
            calls: Mutex::default(),
            last_error: Mutex::default(),
        }
    }

    /// The same way, for another who counts his own.
    pub(super) fn shared(&self) -> Self {
        Self::new(Arc::clone(&self.clients))
    }

    /// Why the last request that brought no answer brought none. Holds no secret.
    pub(super) fn last_error(&self) -> String {
        lock(&self.last_error).clone()
    }

    pub(super) fn calls(&self) -> BTreeMap<&'static str, u64> {
        lock(&self.calls).clone()
    }

    /// Waits until there are credentials and a client to use, or why there are none.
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
        self.exchange(verb, method, path, content, true).await
    }

    /// `due`: that no answer comes says that the connection may be dead.
    async fn exchange(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content: Option<(&'static str, Vec<u8>)>,
        expect_prompt_response: bool,
    ) -> Result<Response, TransportError> {
        let mut request = Request::builder().method(method).uri(path);
        let mut body = Body::empty();
        if let Some((content_type, bytes)) = content {
            request = request.header(CONTENT_TYPE, content_type);
            body = Body::from(bytes);
        }
        let Ok(request) = request.body(body) else {
            tracing::debug!(path, "the path makes no request");
            return Err(TransportError::NotSent(Failure::Undecodable));
        };
        let state = self.clients.current_client().await?;
        self.count(verb, 1);
        let guard = expect_prompt_response.then(|| self.clients.track_request(state.generation));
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
                Ok(Response {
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
                    // With TLS 1.3, whose certificate is refused learns that once the connection is made.
                    _ => self.clients.mark_connection_failed(state.generation),
                }
                let why = describe_error(&error);
                tracing::debug!(verb, ?lost, why, "no answer");
                *lock(&self.last_error) = why;
                Err(lost)
            }
        }
    }

    /// Sends one request: the whole of its answer, where that is a success.
    pub(super) async fn request(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content: Option<(&'static str, Vec<u8>)>,
    ) -> Result<Bytes, RequestError> {
        let response = require_success(self.send(verb, method, path, content).await).await?;
        response.bytes().await.map_err(RequestError::Transport)
    }

    /// A read: its answer, where that is a success.
    pub(super) async fn open(
        &self,
        verb: &'static str,
        path: &str,
    ) -> Result<Response, RequestError> {
        require_success(self.send(verb, Method::GET, path, None).await).await
    }

    /// The same, where the answer may take as long as it likes to begin.
    pub(super) async fn open_long_poll(
        &self,
        verb: &'static str,
        path: &str,
    ) -> Result<Response, RequestError> {
        let result = self.exchange(verb, Method::GET, path, None, false);
        require_success(result.await).await
    }

    /// A read: the body of a success, and the server's clock.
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

/// Whether a failed request had left.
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

/// Whether that is why: as the client was made, or before a request could leave.
fn lacks_credentials(error: &kube::Error) -> bool {
    chain(error).any(|cause| cause.is::<AuthError>())
}

/// What went wrong, in words that hold no secret.
pub(super) fn describe_error(error: &kube::Error) -> String {
    match lacks_credentials(error) {
        // These may quote what a credential plugin printed.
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

/// An answer that is no success. What is no `Status` (429s are plain text) is kept as its message.
fn refusal(code: u16, retry_after_ms: Option<u64>, body: &[u8]) -> Refused {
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

/// `Retry-After`: seconds, or a date.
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
        // JSON, and no Status.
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
