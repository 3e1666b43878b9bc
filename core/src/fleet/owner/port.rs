//! The requests through which a fleet maintains its executors' owner, and their responses.

use crate::{input::Failure, types::Span};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How far ahead a timer's deadline is set.
pub const DEADLINE: Span = Span::seconds(120);
/// The time between a timer's failure and its deletion. After an outage of the API server, the Job
/// controller fails the timer at once, and the driver has this long to replace it.
pub const TIME_TO_LIVE: Span = Span::seconds(480);

/// A reference to the owner with which an object is garbage-collected.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[allow(missing_docs, reason = "the fields mirror the Kubernetes API")]
pub struct OwnerReference {
    pub api_version: String,
    pub kind: String,
    pub name: String,
    pub uid: String,
}

impl OwnerReference {
    /// Returns `true` if objects may name this owner as their controller, which is safe only for
    /// kinds that manage no pods directly.
    ///
    /// Tools that drain a node check for a controller to decide whether a pod will be recreated.
    /// But a Job or a StatefulSet inspects the pods that it controls, and releases, counts or
    /// deletes those that it did not create.
    #[must_use]
    pub fn may_be_controller(&self) -> bool {
        matches!(
            (&*self.api_version, &*self.kind),
            ("v1", "Pod" | "ConfigMap" | "Service")
                | ("apps/v1", "Deployment")
                | ("coordination.k8s.io/v1", "Lease")
                | ("evenkeel.dev/v1alpha1", "Fleet")
        )
    }
}

/// How long a fleet's executors may live (LIVE-3).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Lifetime {
    /// Until the driver is gone, and no other has taken over in time.
    Driver,
    /// Until the owner that the user has chosen is deleted.
    Owner(OwnerReference),
    /// Until they are deleted.
    Unlimited,
    /// The fleet has deleted its executors, so whatever limited their lifetime can be removed.
    Ended,
}

/// The result of setting the executors' [`Lifetime`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Binding {
    /// For [`Lifetime::Driver`], the owner that the fleet gives its pods and their other objects.
    pub owner: Option<OwnerReference>,
    /// When the fleet has to set the lifetime again, if it expires.
    pub renew_after: Option<Duration>,
    /// Why the lifetime is not fully enforced.
    #[serde(rename = "message")]
    pub warning: Option<String>,
}

/// Why the executors' lifetime could not be set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, thiserror::Error)]
pub enum LifetimeError {
    /// The cluster does not allow it, for the given reason.
    #[error("{0}")]
    #[serde(rename = "message")]
    Refused(String),
    /// A request failed, and may or may not have taken effect.
    #[error(transparent)]
    Failed(#[from] Failure),
}

/// The pod that the driver runs in, if it can own objects in the fleet's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DriverPod {
    /// The pod.
    pub reference: OwnerReference,
    /// Whether the pod can finish. It then remains without a driver, and so would its dependents.
    pub can_finish: bool,
}

/// The Lease that owns the executors.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Anchor {
    /// The reference that the executors have.
    pub reference: OwnerReference,
    /// The `resourceVersion`.
    pub revision: String,
    /// The anchor's own owner.
    pub parent: Parent,
}

/// The owner of an [`Anchor`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Parent {
    /// A timer.
    Timer(OwnerReference),
    /// Any other object, or none. A user may also choose a Job.
    Fixed(Option<OwnerReference>),
}

/// The Job that owns the anchor, as the server has stored it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Timer {
    /// The reference that the anchor has.
    pub reference: OwnerReference,
    /// The `resourceVersion`.
    pub revision: String,
    /// The Job's progress.
    pub state: TimerState,
    /// The time since `status.startTime` by the server's clock, or zero before that is set.
    pub age: Span,
    /// `spec.activeDeadlineSeconds`. The Job fails when its age reaches this.
    pub deadline: Option<Span>,
    /// `spec.ttlSecondsAfterFinished`.
    pub time_to_live: Option<Span>,
}

/// The progress of a [`Timer`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum TimerState {
    /// The Job has not reached its deadline.
    Running,
    /// The Job never expires. Queueing systems suspend Jobs.
    Suspended,
    /// The Job has finished, and cannot be revived.
    Finished,
}

/// A request that concerns the executors' owner. Unless its variant names another response, it is
/// [`Response::Done`] or [`Response::Failed`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Request {
    /// Lets a cluster without timers enforce the lifetime. The response is [`Response::Bound`].
    SetLifetime {
        /// The lifetime.
        lifetime: Lifetime,
        /// Whether no such request has succeeded since the lease was acquired.
        takes_over: bool,
    },
    /// Reads the object that has this owner's name. The response is [`Response::Owner`].
    ReadOwner(OwnerReference),
    /// Adds the owner to the pods and claims that have none.
    Repair(OwnerReference),
    /// Checks whether the object with this UID exists, even if it is being deleted. The response is
    /// [`Response::Exists`].
    Exists(OwnerReference),
    /// Finds the driver's pod. The response is [`Response::DriverPod`].
    ReadDriverPod,
    /// Gets the owner that a driver has given the fleet's Lease. The response is [`Response::Owner`].
    ReadLeaseOwner,
    /// Sets the owner of the fleet's Lease, if the cluster has one.
    SetLeaseOwner(Option<OwnerReference>),
    /// Gives the pods and claims that `from` owns to `to`, or to no owner.
    MoveDependents {
        /// The pod of a driver.
        from: OwnerReference,
        /// The new owner.
        to: Option<OwnerReference>,
    },
    /// A request for the anchor or a timer.
    Expiry(ExpiryRequest),
}

/// A request for the anchor or a timer. Every write of an existing object is conditional on its
/// revision or its UID, which also stops the delayed requests of an earlier driver.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum ExpiryRequest {
    /// The response is [`Response::Anchor`].
    ReadAnchor,
    /// Creates the anchor, or replaces it. The revision always changes. The response is
    /// [`Response::Anchor`].
    WriteAnchor(Option<Anchor>, Parent),
    /// Deletes the anchor, and thereby its dependents.
    DeleteAnchor(Anchor),
    /// Creates a timer with a new name, which this pod owns. The response is [`Response::Timer`].
    CreateTimer(Option<OwnerReference>),
    /// The response is [`Response::Timer`].
    ReadTimer(OwnerReference),
    /// Sets the timer's deadline, and restores its time to live. The response is [`Response::Timer`].
    ExtendTimer(Timer, Span),
    /// Deletes a timer, and thereby its dependents.
    DeleteTimer(OwnerReference),
}

/// The response to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Response {
    /// The request has taken effect.
    Done,
    /// The request has failed.
    Failed(LifetimeError),
    /// The lifetime is set.
    Bound(Binding),
    /// The owner, or `None` if there is none or it is being deleted.
    Owner(Option<OwnerReference>),
    /// Whether the owner exists.
    Exists(bool),
    /// The driver's pod.
    DriverPod(Option<DriverPod>),
    /// The anchor, or `None` if there is none or it is being deleted.
    Anchor(Option<Anchor>),
    /// The timer, or `None` if it is gone or being deleted.
    Timer(Option<Timer>),
}

impl Response {
    /// Returns the error of a response that is not the expected one.
    pub(in crate::fleet) fn into_error(self) -> LifetimeError {
        match self {
            Self::Failed(error) => error,
            _ => Failure::Undecodable.into(),
        }
    }
}

impl<E: Into<LifetimeError>> From<Result<Response, E>> for Response {
    fn from(result: Result<Response, E>) -> Self {
        result.unwrap_or_else(|error| Self::Failed(error.into()))
    }
}
