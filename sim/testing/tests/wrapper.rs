//! The simulation checks a driver that wraps its cluster like any other.

use crate::kit::{secs, serve, template};
use evenkeel::{
    Cluster, Fleet, Shutdown,
    core::{
        Revision,
        observed::{Error, Listing, Outcome, WatchEnd, WatchEvent},
    },
    port::{Lease, LeaseError, LeaseRequest, ListParams, Request, Wrapper, async_trait},
};
use evenkeel_testing::Simulation;
use futures::stream::BoxStream;
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;

/// Delays each write, so that several are on their way at once.
struct Slow(Arc<dyn Cluster>);

#[async_trait]
impl Wrapper for Slow {
    fn inner(&self) -> &dyn Cluster {
        &*self.0
    }

    async fn submit(&self, request: Request) -> Outcome {
        sleep(secs(1)).await;
        self.0.submit(request).await
    }
}

/// Keeps three executors for `seconds`, and registers none of them.
fn forgetful_driver(seconds: u64) -> Simulation {
    let simulation = Simulation::new().driver(move |cluster| async move {
        let builder = Fleet::builder(cluster.fleet()).group("a", 3, template());
        let mut fleet = builder.start(Arc::new(Slow(cluster))).unwrap();
        sleep(secs(seconds)).await;
        fleet.handle.shutdown(Shutdown::Delete).unwrap();
        fleet.finished().await.unwrap();
    });
    simulation.faults([]).with_all_invariants()
}

#[test]
fn delayed_requests_are_matched_with_their_actions() {
    assert_eq!(forgetful_driver(20).check(0..2).seeds(), 2);
}

#[test]
fn missing_registration_is_found_through_a_wrapper() {
    let failure = forgetful_driver(100).try_check(0..1).unwrap_err();
    assert!(failure.message().contains("registered"), "{failure}");
}

/// Forwards only the required methods, and so hides the simulation's observer.
struct Opaque(Arc<dyn Cluster>);

#[async_trait]
impl Cluster for Opaque {
    fn fleet(&self) -> &str {
        self.0.fleet()
    }

    async fn list(&self, params: ListParams, timeout: Duration) -> Result<Listing, Error> {
        self.0.list(params, timeout).await
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        self.0.watch(from).await
    }

    async fn submit(&self, request: Request) -> Outcome {
        self.0.submit(request).await
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        self.0.lease(request).await
    }
}

#[test]
fn cluster_that_hides_the_controller_fails_the_test() {
    let driver = |cluster| async { drop(serve(Arc::new(Opaque(cluster)), template(), 20).await) };
    let failure = Simulation::new()
        .driver(driver)
        .try_check(0..1)
        .unwrap_err();
    assert!(failure.message().contains("port::Wrapper"), "{failure}");
}
