//! The [`Wrapper`] trait, which builds a cluster from another one.

use crate::{
    AvoidedNodes, Cluster, ClusterInfo, Inspect, Lease, LeaseError, LeaseRequest, ListParams,
    Ownership, Request, Simulated, Unsupported,
    admission::{Admission, Samples},
};
use async_trait::async_trait;
use evenkeel_core::{
    Config, Group, Revision,
    observed::{Error, Listing, Outcome, WatchEnd, WatchEvent},
};
use futures_util::stream::BoxStream;
use std::time::Duration;

/// A [`Cluster`] that changes the behavior of another one.
///
/// Implement [`inner`](Self::inner), and override the methods that you want to intercept. All
/// others are forwarded, including the capabilities and any methods that later versions add. Every
/// wrapper implements `Cluster`.
#[async_trait]
pub trait Wrapper: Send + Sync + 'static {
    /// Returns the wrapped cluster.
    fn inner(&self) -> &dyn Cluster;

    /// See [`Cluster::fleet`].
    fn fleet(&self) -> &str {
        self.inner().fleet()
    }

    /// See [`Cluster::list`].
    async fn list(&self, params: ListParams, timeout: Duration) -> Result<Listing, Error> {
        self.inner().list(params, timeout).await
    }

    /// See [`Cluster::watch`].
    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        self.inner().watch(from).await
    }

    /// See [`Cluster::submit`].
    async fn submit(&self, request: Request) -> Outcome {
        self.inner().submit(request).await
    }

    /// See [`Cluster::lease`].
    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        self.inner().lease(request).await
    }

    /// See [`Cluster::info`].
    fn info(&self) -> ClusterInfo {
        self.inner().info()
    }

    /// See [`Cluster::check_support`].
    fn check_support(
        &self,
        config: &Config,
        pods: &mut dyn Iterator<Item = (Group, String)>,
    ) -> Result<(), Unsupported> {
        self.inner().check_support(config, pods)
    }

    /// See [`Cluster::prepare`].
    async fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        self.inner().prepare(request, avoid).await
    }

    /// See [`Cluster::inspect`].
    fn inspect(&self) -> Option<&dyn Inspect> {
        self.inner().inspect()
    }

    /// See [`Cluster::ownership`].
    fn ownership(&self) -> Option<&dyn Ownership> {
        self.inner().ownership()
    }

    /// See [`Cluster::simulated`].
    fn simulated(&self) -> Option<&dyn Simulated> {
        self.inner().simulated()
    }
}

#[async_trait]
#[deny(clippy::missing_trait_methods)]
impl<W: Wrapper> Cluster for W {
    fn fleet(&self) -> &str {
        Wrapper::fleet(self)
    }

    async fn list(&self, params: ListParams, timeout: Duration) -> Result<Listing, Error> {
        Wrapper::list(self, params, timeout).await
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        Wrapper::watch(self, from).await
    }

    async fn submit(&self, request: Request) -> Outcome {
        Wrapper::submit(self, request).await
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        Wrapper::lease(self, request).await
    }

    fn info(&self) -> ClusterInfo {
        Wrapper::info(self)
    }

    fn check_support(
        &self,
        config: &Config,
        pods: &mut dyn Iterator<Item = (Group, String)>,
    ) -> Result<(), Unsupported> {
        Wrapper::check_support(self, config, pods)
    }

    async fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        Wrapper::prepare(self, request, avoid).await
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Wrapper::inspect(self)
    }

    fn ownership(&self) -> Option<&dyn Ownership> {
        Wrapper::ownership(self)
    }

    fn set_samples(&self, samples: Samples) {
        self.inner().set_samples(samples);
    }

    fn admission(&self) -> Option<&dyn Admission> {
        self.inner().admission()
    }

    fn simulated(&self) -> Option<&dyn Simulated> {
        Wrapper::simulated(self)
    }
}
