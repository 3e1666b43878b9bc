//! The capability of a cluster to delete executors together with their driver or their owner.

use async_trait::async_trait;
use evenkeel_api::pod::{Metadata, OwnerReference};
pub use evenkeel_core::fleet::{Binding, Lifetime, LifetimeError};
use evenkeel_core::{
    fleet::{OwnerSupport, Request, Response},
    input::Failure,
};

/// Selects pods by their metadata.
pub type PodFilter = dyn Fn(&Metadata) -> bool + Send + Sync;

/// Keeps the fleet's pods and claims attached to their owner (LIVE-3). A fleet on a
/// [`Cluster`](crate::Cluster) without this capability assumes that its owner never changes, and
/// its executors outlive a driver that is killed.
#[async_trait]
pub trait Ownership: Send + Sync {
    /// Sets how long the executors may live, including those of earlier drivers. The fleet calls
    /// this only while it holds the lease: after acquiring it, with `takes_over`; when a renewal is
    /// due or the lifetime changes; and before releasing it. The call may be canceled at any point.
    ///
    /// # Errors
    /// The fleet fails if its first call is refused. Otherwise it retries, and starts without the
    /// lifetime after 10 seconds.
    async fn set_lifetime(
        &self,
        _lifetime: &Lifetime,
        _takes_over: bool,
    ) -> Result<Binding, LifetimeError> {
        Ok(Binding::default())
    }

    /// Returns whether a pod or claim without an owner was seen since the last call, as after a
    /// restore from a backup. The fleet then calls [`own`](Self::own). Must not send a request.
    fn take_ownerless(&self) -> bool;

    /// Adds `owner` to the fleet's pods and claims that have no owner. If the owner
    /// [must not be their controller](OwnerReference::may_be_controller), also corrects the pods
    /// that name it as such, as pods created by Evenkeel's first version do.
    ///
    /// Only the pods that `pods` selects may change. The others merely have the fleet's label, and
    /// an owner would take them along when it is deleted.
    ///
    /// # Errors
    /// Some pods may not have been updated yet.
    async fn own(&self, owner: &OwnerReference, pods: &PodFilter) -> Result<(), Failure>;

    /// Reads the owner again, because it may have been recreated with a different UID. Returns
    /// `None` if it no longer exists. Called when pods are deleted by something other than the
    /// fleet.
    ///
    /// # Errors
    /// The owner could not be read.
    async fn owner_now(&self, owner: &OwnerReference) -> Result<Option<OwnerReference>, Failure> {
        Ok(Some(owner.clone()))
    }

    /// Returns who enforces the lifetime. With timers, the core does, through
    /// [`request`](Self::request) instead of [`set_lifetime`](Self::set_lifetime).
    #[doc(hidden)]
    fn support(&self) -> OwnerSupport {
        OwnerSupport::Delegated
    }

    /// Sends a request that none of the other methods covers.
    #[doc(hidden)]
    async fn request(&self, _request: Request) -> Response {
        Response::Failed(Failure::Server(501).into())
    }
}
