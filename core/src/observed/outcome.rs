//! The results of requests to the cluster.

use super::PodView;
use crate::{
    flight::encoding::StoredRefusal,
    input::Failure,
    plan::Reason,
    types::{Name, Revision, Uid},
};
use serde::{Deserialize, Serialize};

/// The result of an action: whether it took effect, as far as is known.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Outcome {
    /// The action took effect.
    Done {
        /// The revision at which the change appears in the watch. A delete that removes the object
        /// immediately returns the revision of the removal; removing the last finalizer does not.
        revision: Option<Revision>,
        /// The object's UID.
        uid: Option<Uid>,
    },
    /// 409 AlreadyExists, with the pod that a follow-up GET returned. `None` if the GET found
    /// nothing or, for a claim, nothing that this fleet may use. If the GET itself fails, the
    /// outcome is `Unclear` instead. Also reports a new pod whose
    /// [labels were changed](super::Conditions::labels_changed).
    Exists(Option<Box<PodView>>),
    /// 404: the object does not exist. Deletes go to the store, not to a cache, so this counts as
    /// observing the removal.
    Absent,
    /// 409 Conflict: the precondition failed, and the action had no effect.
    #[serde(rename = "Changed")]
    Conflict,
    /// The action definitely had no effect.
    Refused(Refusal),
    /// The action may or may not have taken effect: 500, 502, 503, 504, a timeout, or a connection
    /// lost after the first byte was sent.
    Unclear(Error),
}

/// Why an action definitely had no effect.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[serde(from = "StoredRefusal", into = "StoredRefusal")]
#[non_exhaustive]
pub enum Refusal {
    /// The request was never sent: connection refused, or a TLS or DNS error.
    NotSent(Error),
    /// The action's `not_after` deadline had passed.
    TooLate,
    /// 429, or 503 with `Retry-After`.
    Throttled {
        /// The `Retry-After` header.
        retry_after_ms: Option<u64>,
    },
    /// A resource quota is exceeded. Holds the server's message.
    Quota(Name),
    /// The request conflicted with a concurrent write, to a quota or to the object itself. It can be
    /// retried.
    QuotaRace,
    /// The request is not permitted at the moment. Holds the cause and the server's message.
    NotPermitted(Denial, Name),
    /// Any other 403. Holds the server's message.
    Forbidden(Name),
    /// 400, 413 or 422. Holds the server's message.
    Invalid(Name),
    /// The namespace is terminating or missing, or its service account does not exist yet.
    NamespaceGone,
    /// 401: the token is invalid or has expired.
    Unauthorized,
}

impl Refusal {
    /// Message fragments that show a problem in the server itself: it has just started, or cannot
    /// read its admission rules.
    pub const SERVER_NOT_READY: [&str; 3] = [
        "not yet ready to handle request",
        "error looking up service account",
        "error enforcing limit ranges",
    ];

    /// Returns the refusal's message for people, if it has one.
    #[must_use]
    pub fn message(&self) -> Option<&str> {
        match self {
            Self::Quota(message)
            | Self::NotPermitted(_, message)
            | Self::Forbidden(message)
            | Self::Invalid(message) => Some(message),
            _ => None,
        }
    }

    /// Returns `true` if the refusal is due to missing permissions or a policy, which an
    /// administrator can change.
    #[must_use]
    pub fn is_permission_error(&self) -> bool {
        matches!(
            self,
            Self::Forbidden(_) | Self::NotPermitted(Denial::Permission, _)
        )
    }
}

/// The cause of a [`Refusal::NotPermitted`]. Each of them can end without a change to the request,
/// so the request is retried (FAIL-3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Denial {
    /// The driver lacks a permission (RBAC). A server that has just started also denies everyone
    /// but administrators until it has loaded its roles.
    Permission,
    /// The server has just started, or cannot evaluate its admission rules.
    ServerNotReady,
    /// An admission webhook is unreachable or returns a temporary error.
    WebhookFailing,
    /// The executors' owner no longer exists, so the request was not sent.
    OwnerMissing,
    /// The PriorityClass that the pod names does not exist.
    PriorityClassMissing,
    /// The RuntimeClass that the pod names does not exist.
    RuntimeClassMissing,
    /// Admission control changed the labels of the new claim, so the adapter deleted it again. For
    /// pods, see [`labels_changed`](super::Conditions::labels_changed).
    LabelsChanged,
    /// The cluster has no resources for the executor, and does not queue it. This can select a
    /// fallback (NEXT).
    NoCapacity,
}

impl Denial {
    /// Returns the reason that a group reports while this denial holds its creates.
    #[must_use]
    pub const fn reason(self) -> Reason {
        match self {
            Self::Permission => Reason::PermissionDenied,
            Self::ServerNotReady => Reason::ServerNotReady,
            Self::WebhookFailing => Reason::WebhookFailing,
            Self::OwnerMissing => Reason::OwnerMissing,
            Self::PriorityClassMissing => Reason::PriorityClassMissing,
            Self::RuntimeClassMissing => Reason::RuntimeClassMissing,
            Self::LabelsChanged => Reason::LabelsChanged,
            Self::NoCapacity => Reason::NoCapacity,
        }
    }
}

/// A failed request. Construct it from its [`Failure`] with `into`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
#[serde(transparent)]
#[error("{failure}")]
#[non_exhaustive]
pub struct Error {
    /// The kind of error, which is all that decisions use.
    pub failure: Failure,
    /// The cluster's own description of the error, for people. Flight records omit it.
    #[serde(skip)]
    pub message: Option<Name>,
}

impl Error {
    /// Returns an error with the cluster's own description.
    #[must_use]
    pub fn with_message(failure: Failure, message: impl Into<Name>) -> Self {
        let message = Some(message.into());
        Self { failure, message }
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        let message = None;
        Self { failure, message }
    }
}
