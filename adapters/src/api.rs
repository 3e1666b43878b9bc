//! The subset of the Kubernetes API that a fleet needs, shared by the Kubernetes adapter and the
//! fake. Evenkeel defines its own types, so that no client library's types appear in its API.

#[doc(inline)]
pub use evenkeel_api::{claim, owner, pod, quantity, view};

/// The API server's responses.
pub mod answer {
    pub use evenkeel_api::answer::Refused;
}

/// The labels and annotations that Evenkeel sets or reads.
pub mod labels {
    pub use evenkeel_api::labels::{
        CLAIM_VOLUME, DISPLACED, EXECUTOR, FINISHED, FLEET, GATE, GROUP, HAS_REPORTERS,
        INHERIT_ENV, LEFT_OUT, MAIN_CONTAINER, MAIN_CONTAINER_OVERRIDE, MANAGED_BY, OWN_FOLDER,
        PROBED, QUEUE, QUEUED_WITH_OWNER, REPORTER_PREFIX, RESTARTS, ROLLED, STATE, TEMPLATE,
        TOKEN_DIGEST, selector, template_hash, template_value,
    };
}

/// Why a pod is not running.
pub mod waits {
    pub use evenkeel_api::waits::{PendingReason, of_status};
}
