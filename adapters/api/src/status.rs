//! The Kubernetes `Status` object, which reports failed requests and watch errors.

use super::answer::Refused;
use serde::Deserialize;

/// The fields of a Kubernetes `Status` that are needed to classify an error.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Status {
    kind: Option<String>,
    code: Option<u16>,
    reason: Option<String>,
    message: Option<String>,
    details: Option<Details>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Details {
    causes: Option<Vec<Cause>>,
    retry_after_seconds: Option<u64>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Cause {
    reason: Option<String>,
}

impl Status {
    /// Converts the status to an error response. Uses the HTTP status `code` unless it is 200, as
    /// in a watch, where the body's code applies.
    pub fn refused(self, code: u16, retry_after_ms: Option<u64>) -> Refused {
        let details = self.details.unwrap_or_default();
        let reason = match (self.kind.as_deref(), self.reason) {
            (Some("Status"), Some(reason)) if !reason.is_empty() => reason,
            // Webhooks may deny a request without a reason.
            (Some("Status"), _) => "Unknown".to_owned(),
            _ => String::new(),
        };
        Refused {
            code: self.code.filter(|_| code == 200).unwrap_or(code),
            reason,
            message: self.message.unwrap_or_default(),
            causes: details
                .causes
                .unwrap_or_default()
                .into_iter()
                .filter_map(|cause| cause.reason)
                .collect(),
            retry_after_ms: retry_after_ms.or(details
                .retry_after_seconds
                .map(|seconds| seconds.saturating_mul(1000))),
        }
    }
}
