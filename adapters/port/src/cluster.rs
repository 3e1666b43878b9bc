//! The [`Cluster`] trait.

use crate::{
    AvoidedNodes, Inspect, Lease, LeaseError, LeaseRequest, ListParams, Ownership, Request,
    Simulated, Unsupported,
    admission::{Admission, Samples},
};
use async_trait::async_trait;
use evenkeel_core::{
    Config, Group, Revision,
    observed::{Error, Listing, Outcome, WatchEnd, WatchEvent},
};
use futures_util::stream::BoxStream;
use std::time::Duration;

/// A cluster, scoped to one fleet.
///
/// Never report more than is known: if a request may have taken effect, return `Unclear`, and the
/// core will determine what happened. Implementations must not retry on their own; the core decides
/// what to retry and when. If a future is dropped, its request may or may not have taken effect.
///
/// # Assumptions
/// - **Names are unique.** A create for a name that exists returns `Exists` with that pod, so
///   repeating a create is safe. Each pod has a UID that no other pod of that name has had.
/// - **Changes are ordered.** Each one gets a higher revision. A list is complete at its revision and
///   includes every finished write, and a watch delivers every later change in order. A watch that
///   cannot do so must end, and an idle one needs a bookmark within `watch_idle_timeout`.
/// - **An error is never an empty list.** The core treats a pod that is not listed as gone.
/// - **A finished pod stays listed** until it is deleted, and never runs again.
/// - **A deleted pod never returns**, also not to the next driver. It is first seen with
///   `deleting` set, and leaves the watch once it has stopped.
/// - **Preconditions are atomic.** A delete with an outdated UID or revision has no effect.
/// - **Pods outlive the driver**, with their names, UIDs and labels. Revisions need not.
/// - **All drivers share the Lease**, and each write of it is a compare-and-swap.
/// - **A termination is described in Kubernetes' terms**, such as the reason `OOMKilled`.
///   [`ends::TABLE`](evenkeel_core::ends::TABLE) and `docs/reference/causes.md` list them.
///
/// # Methods
/// Five methods are required. The optional capabilities are traits of their own: implement
/// [`Inspect`] or [`Ownership`], and return `Some(self)` from the method of the same name.
///
/// To change the behavior of another cluster, implement [`Wrapper`](crate::Wrapper) instead. It
/// forwards every method that you don't override.
#[async_trait]
pub trait Cluster: Send + Sync + 'static {
    /// Returns the fleet's name.
    fn fleet(&self) -> &str;

    /// Lists all pods of the fleet at one revision, plus anything else that `params` selects. The
    /// implementation must apply `timeout` to each request, such as one page of the list.
    ///
    /// # Errors
    /// A request failed or timed out.
    async fn list(&self, params: ListParams, timeout: Duration) -> Result<Listing, Error>;

    /// Streams the changes after `from`, in order, with bookmarks. The last event is `Ended`.
    ///
    /// # Errors
    /// The watch could not be opened.
    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd>;

    /// Sends one request, without retries, and returns its outcome. For a kind of request that the
    /// cluster does not know, return [`Request::unsupported`].
    async fn submit(&self, request: Request) -> Outcome;

    /// Reads or writes the fleet's Lease and returns its resulting state, or `None` after a delete.
    ///
    /// # Errors
    /// The request had no effect, or its outcome is unknown.
    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError>;

    /// Describes the cluster.
    fn info(&self) -> ClusterInfo {
        ClusterInfo::default()
    }

    /// Checks that a fleet can run on this cluster, before it starts. `pods` yields a group and a
    /// sample manifest for each of the fleet's templates. The default accepts every fleet.
    ///
    /// # Errors
    /// The fleet needs a feature that the cluster lacks.
    fn check_support(
        &self,
        _config: &Config,
        _pods: &mut dyn Iterator<Item = (Group, String)>,
    ) -> Result<(), Unsupported> {
        Ok(())
    }

    /// Completes the request for one of the controller's actions, and waits until it can be sent,
    /// for example until credentials are refreshed. The fleet checks its lease between this call
    /// and [`submit`](Self::submit), so anything slow belongs here. Report errors from `submit`.
    ///
    /// A new pod must stay off the nodes in `avoid`. The default implementation excludes them.
    async fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        request.with_excluded_nodes(&avoid.nodes)
    }

    /// Returns the source of logs and explanations, if the cluster has any.
    fn inspect(&self) -> Option<&dyn Inspect> {
        None
    }

    /// Returns the access to the executors' owner, if the cluster has owners.
    fn ownership(&self) -> Option<&dyn Ownership> {
        None
    }

    /// Sets the pods from which the cluster derives the fleet's other objects.
    #[doc(hidden)]
    fn set_samples(&self, _samples: Samples) {}

    /// Returns the check of permissions, quotas and policies, if the cluster has any.
    #[doc(hidden)]
    fn admission(&self) -> Option<&dyn Admission> {
        None
    }

    /// Returns the hooks of a simulation. A real cluster has none.
    fn simulated(&self) -> Option<&dyn Simulated> {
        None
    }
}

/// The description of a [`Cluster`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterInfo {
    /// Where the executors run, for people, such as `namespace shop of https://10.0.0.1:6443`.
    pub place: Option<String>,
    /// Whether executors are local processes, which need a command but no image.
    pub runs_processes: bool,
    /// Whether pods read their credentials from [Secrets](Request::CreateSecret), because other
    /// users may read the pods themselves.
    pub has_secrets: bool,
}

impl ClusterInfo {
    /// Describes a cluster whose executors run in `place`.
    pub fn new(place: impl Into<String>) -> Self {
        Self {
            place: Some(place.into()),
            ..Self::default()
        }
    }
}
