//! Faults that can be injected into a request.

use super::refusal;
use evenkeel_api::answer::Refused;

/// A way in which a request fails.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// The request fails with this error and has no effect.
    Answer(Refused),
    /// The request takes effect, but still fails with this error.
    AnswerAfterEffect(Refused),
    /// The request takes effect, but the connection breaks before the response arrives.
    LostReply,
    /// The connection breaks before the server receives the request. It has no effect, but the
    /// client cannot know that.
    LostRequest,
    /// The client cannot connect, so it knows that the request had no effect.
    NotSent,
}

impl Fault {
    /// Builds an error response. `retry` is its `Retry-After` in seconds, if any.
    fn error_response(code: u16, reason: &str, message: &str, retry: Option<u32>) -> Self {
        Self::Answer(Refused {
            retry_after_ms: retry.map(|seconds| u64::from(seconds) * 1000),
            ..refusal::refused(code, reason, message.to_owned())
        })
    }

    /// 500, without effect.
    #[must_use]
    pub fn internal_error() -> Self {
        let message = "Internal error occurred: etcdserver: request timed out";
        Self::error_response(500, "InternalError", message, None)
    }

    /// 503, without effect.
    #[must_use]
    pub fn unavailable() -> Self {
        let message = "the server is currently unable to handle the request";
        Self::error_response(503, "ServiceUnavailable", message, None)
    }

    /// 503 with a `Retry-After` of `seconds`, without effect, as from a server that is shutting
    /// down.
    #[must_use]
    pub fn unavailable_for(seconds: u32) -> Self {
        let message = "apiserver is shutting down";
        Self::error_response(503, "ServiceUnavailable", message, Some(seconds))
    }

    /// 500 because the named admission webhook does not respond, without effect.
    #[must_use]
    pub fn webhook_fails(name: &str) -> Self {
        let message = format!(
            "Internal error occurred: failed calling webhook {name:?}: failed to call webhook: \
             Post \"https://webhook.example/?timeout=10s\": context deadline exceeded"
        );
        Self::error_response(500, "InternalError", &message, None)
    }

    /// 429 with `Retry-After: 1`.
    #[must_use]
    pub fn throttled() -> Self {
        Self::throttled_for(1)
    }

    /// 429 with a `Retry-After` of `seconds`. The body is plain text instead of a Status, so the
    /// delay is only in the header.
    #[must_use]
    pub fn throttled_for(seconds: u32) -> Self {
        let message = "Too many requests, please try again later.\n";
        Self::error_response(429, "", message, Some(seconds))
    }

    /// 504, without effect.
    #[must_use]
    pub fn timeout() -> Self {
        let message = "Timeout: request did not complete within the allotted timeout";
        Self::error_response(504, "Timeout", message, None)
    }

    /// 500 with reason `ServerTimeout`, without effect.
    #[must_use]
    pub fn server_timeout() -> Self {
        let message = "The operation against the object could not be completed at this time, please try again.";
        Self::error_response(500, "ServerTimeout", message, Some(1))
    }

    /// 409 `Conflict` on the named quota. A create gets this when two API servers update the quota
    /// concurrently.
    #[must_use]
    pub fn quota_race(quota: &str) -> Self {
        Self::Answer(refusal::modified("resourcequotas", quota))
    }

    /// 400 with the given message.
    #[must_use]
    pub fn bad_request(message: &str) -> Self {
        Self::error_response(400, "BadRequest", message, None)
    }

    /// 422 with the given message.
    #[must_use]
    pub fn invalid(message: &str) -> Self {
        Self::error_response(422, "Invalid", message, None)
    }

    /// Makes the request take effect although it returns this error. Faults without a response are
    /// returned unchanged.
    #[must_use]
    pub fn after_effect(self) -> Self {
        match self {
            Self::Answer(refused) => Self::AnswerAfterEffect(refused),
            other => other,
        }
    }
}
