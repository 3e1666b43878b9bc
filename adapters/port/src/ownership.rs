//! The capability of a cluster to delete executors together with their owner.

use async_trait::async_trait;
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::input::Failure;

/// Keeps the fleet's pods and claims attached to their owner (LIVE-3). A fleet on a
/// [`Cluster`](crate::Cluster) without this capability assumes that its owner never changes.
#[async_trait]
pub trait Ownership: Send + Sync {
    /// Returns whether a pod or claim without an owner was seen since the last call, as after a
    /// restore from a backup. The fleet then calls [`own`](Self::own). Must not send a request.
    fn take_ownerless(&self) -> bool;

    /// Adds `owner` to the fleet's pods and claims that have no owner. If the owner
    /// [must not be their controller](OwnerReference::may_be_controller), also corrects the pods
    /// that name it as such, as pods created by Evenkeel's first version do.
    ///
    /// # Errors
    /// Some pods may not have been updated yet.
    async fn own(&self, owner: &OwnerReference) -> Result<(), Failure>;

    /// Reads the owner again, because it may have been recreated with a different UID. Returns
    /// `None` if it no longer exists. Called when pods are deleted by something other than the
    /// fleet.
    ///
    /// # Errors
    /// The owner could not be read.
    async fn owner_now(&self, owner: &OwnerReference) -> Result<Option<OwnerReference>, Failure> {
        Ok(Some(owner.clone()))
    }
}
