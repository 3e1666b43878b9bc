//! How a request goes wrong.

use super::refusal;
use crate::api::answer::Refused;

/// What becomes of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It is answered so, and has no effect.
    Answer(Refused),
    /// It takes effect, and is answered so none the less.
    AnswerAfterEffect(Refused),
    /// It takes effect, and the connection breaks before the answer.
    LostReply,
    /// The connection breaks after it was sent and before the server has it: no effect, and nobody can tell.
    LostRequest,
    /// No connection: certainly no effect.
    NotSent,
}

impl Fault {
    /// That answer, with a `Retry-After` of so many seconds or without.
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

    /// 503 with a `Retry-After` of so many seconds, without effect: a server that shuts down.
    #[must_use]
    pub fn unavailable_for(seconds: u32) -> Self {
        let message = "apiserver is shutting down";
        Self::error_response(503, "ServiceUnavailable", message, Some(seconds))
    }

    /// 500, since the webhook of that name does not answer. It is asked before anything takes effect.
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

    /// 429 with a `Retry-After` of so many seconds. It is plain text, not a Status: the wait is only in the header.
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

    /// 409 `Conflict` on the quota of that name: what a create is answered where two API servers settle it at once.
    #[must_use]
    pub fn quota_race(quota: &str) -> Self {
        Self::Answer(refusal::modified("resourcequotas", quota))
    }

    /// 400 with that message.
    #[must_use]
    pub fn bad_request(message: &str) -> Self {
        Self::error_response(400, "BadRequest", message, None)
    }

    /// 422 with that message.
    #[must_use]
    pub fn invalid(message: &str) -> Self {
        Self::error_response(422, "Invalid", message, None)
    }

    /// The same, but the request takes effect: its answer misleads. What has no answer stays as it is.
    #[must_use]
    pub fn after_effect(self) -> Self {
        match self {
            Self::Answer(refused) => Self::AnswerAfterEffect(refused),
            other => other,
        }
    }
}
