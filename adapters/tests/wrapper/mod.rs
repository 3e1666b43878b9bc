//! A `Wrapper` loses nothing of its cluster, and a `Cluster` needs only five methods.

mod logged;

use crate::on_fake::{at_target, healthy_cluster, no_engine, shut_down, template};
use evenkeel::{
    Cluster, FakeCluster, Fleet, Running, Shutdown,
    core::{
        Config, Group, Revision,
        observed::{Error, Listing, Outcome, WatchEnd, WatchEvent},
    },
    port::{
        AvoidedNodes, ClusterInfo, Inspect, Lease, LeaseError, LeaseRequest, ListParams, LogError,
        LogParams, Ownership, Request, Unsupported, async_trait,
    },
};
use futures::stream::BoxStream;
use logged::Logged;
use std::{iter, ptr, sync::Arc, time::Duration};

/// Implements `Cluster` with the required methods of the fake cluster in `self.0`, and `$optional`.
macro_rules! cluster {
    ($name:ident { $($optional:tt)* }) => {
        struct $name(FakeCluster);

        #[async_trait]
        impl Cluster for $name {
            fn fleet(&self) -> &str {
                self.0.fleet()
            }

            async fn list(&self, params: ListParams, timeout: Duration) -> Result<Listing, Error> {
                self.0.list(params, timeout).await
            }

            async fn watch(
                &self,
                from: Revision,
            ) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
                self.0.watch(from).await
            }

            async fn submit(&self, request: Request) -> Outcome {
                self.0.submit(request).await
            }

            async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
                self.0.lease(request).await
            }

            $($optional)*
        }
    };
}

cluster!(Minimal {});

// Each method differs from its default. sim/testing/tests/wrapper.rs covers `simulated`.
cluster!(Capable {
    fn info(&self) -> ClusterInfo {
        ClusterInfo::new("a capable cluster")
    }

    fn check_support(
        &self,
        _: &Config,
        _: &mut dyn Iterator<Item = (Group, String)>,
    ) -> Result<(), Unsupported> {
        Err(Unsupported::new("no fleet is supported"))
    }

    async fn prepare(&self, _: Request, avoid: &AvoidedNodes) -> Request {
        let name = avoid.nodes[0].clone();
        Request::DeleteClaim { name }
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(&self.0)
    }

    fn ownership(&self) -> Option<&dyn Ownership> {
        Some(&self.0)
    }
});

async fn converged_fleet(cluster: impl Cluster) -> Running {
    let builder = Fleet::builder("demo").config(no_engine());
    let fleet = builder.group("a", 3, template()).start(Arc::new(cluster));
    let fleet = fleet.expect("the fleet starts");
    assert_eq!(at_target(&fleet).await.groups["a"].serving, 3);
    fleet
}

#[tokio::test]
async fn wrapper_forwards_the_optional_methods() {
    let inner = Arc::new(Capable(healthy_cluster()));
    let wrapper = Logged(inner.clone());
    assert_eq!(wrapper.info(), ClusterInfo::new("a capable cluster"));
    let support = wrapper.check_support(&Config::default(), &mut iter::empty());
    assert_eq!(support, Err(Unsupported::new("no fleet is supported")));
    let request = |name: &str| Request::DeleteClaim { name: name.into() };
    let avoid = AvoidedNodes::new(vec!["new".into()], false);
    assert_eq!(
        wrapper.prepare(request("old"), &avoid).await,
        request("new")
    );
    assert!(
        wrapper
            .inspect()
            .is_some_and(|it| ptr::addr_eq(it, &inner.0))
    );
    assert!(
        wrapper
            .ownership()
            .is_some_and(|it| ptr::addr_eq(it, &inner.0))
    );
}

#[tokio::test(start_paused = true)]
async fn fleet_on_a_wrapper_keeps_the_capabilities() {
    let fake = healthy_cluster();
    let mut fleet = converged_fleet(Logged(Arc::new(fake.clone()))).await;
    assert_eq!(fleet.handle.place().as_deref(), Some("a fake cluster"));
    assert_eq!(fleet.handle.calls(), fake.calls());
    shut_down(&mut fleet, Shutdown::Delete).await;
    assert_eq!(fake.world(|world| world.pods().count()), 0);
}

#[tokio::test(start_paused = true)]
async fn fleet_runs_on_the_required_methods_alone() {
    let mut fleet = converged_fleet(Minimal(healthy_cluster())).await;
    assert_eq!(fleet.handle.place(), None);
    assert!(fleet.handle.calls().is_empty());
    let executor = "1-1".parse().expect("an id");
    let log = fleet.handle.log(executor, LogParams::default()).await;
    assert!(matches!(log, Err(LogError::None(_))));
    shut_down(&mut fleet, Shutdown::Delete).await;
}
