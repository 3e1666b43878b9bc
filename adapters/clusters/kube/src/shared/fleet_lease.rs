//! A fleet's Lease under a shared leader Lease (LIVE-1).
//!
//! The leader Lease excludes the other operators of its namespace, and the fleet's Lease those of
//! other namespaces.

use super::{Hooks, Term};
use crate::KubeCluster;
use evenkeel_core::input::Failure;
use evenkeel_port::{Cluster, Lease, LeaseError, LeaseRequest};
use tokio::sync::Semaphore;

/// Executes `request` during `term`, with a permit from `limit`.
pub(super) async fn execute(
    cluster: &KubeCluster,
    (term, hooks): (&Term, &dyn Hooks),
    limit: &Semaphore,
    request: LeaseRequest,
) -> Result<Option<Lease>, LeaseError> {
    let _permit = limit.acquire().await;
    let is_create = matches!(request, LeaseRequest::Create(_));
    if !term.is_active() || is_create && !hooks.may_create_lease() {
        return Err(LeaseError::Failed(Failure::TimedOut));
    }
    let mut result = cluster.lease(request).await;
    match &mut result {
        Ok(Some(lease)) => hooks.on_lease(Some(lease)).await,
        Err(LeaseError::Absent) => hooks.on_lease(None).await,
        _ => {}
    }
    result
}
