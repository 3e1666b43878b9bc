//! A fleet on the fake cluster whose pods and claims lose their labels (SEE-4) or their owner
//! (LIVE-3).

use crate::on_fake::{at_target, healthy_cluster, no_engine, start, template};
use evenkeel::{
    Fleet, Running,
    api::pod::OwnerReference,
    core::{
        Config,
        config::Claims,
        input::Failure,
        plan::{Problem, Reason},
    },
    fake::FakeCluster,
    port::{Cluster, Ownership, PodFilter, Wrapper, async_trait},
};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::sleep;

fn with_claims() -> Config {
    let mut config = no_engine();
    config.other_groups.claims = Some(Claims {
        bytes: 1 << 30,
        class: None,
        reuse: true,
        wait: false,
    });
    config
}

/// Returns the number of pods and of claims.
fn objects(cluster: &FakeCluster) -> (usize, usize) {
    cluster.world(|world| (world.pods().count(), world.claims().count()))
}

#[tokio::test(start_paused = true)]
async fn objects_with_replaced_labels_do_not_accumulate() {
    for (config, claims) in [(no_engine(), 0), (with_claims(), 2)] {
        let cluster = healthy_cluster();
        cluster.world(|world| world.set_replacing_labels(true));
        let fleet = start(&cluster, config, &[("a", 2)]);
        for _ in 0..3600 {
            sleep(Duration::from_secs(1)).await;
            let (pods, claims) = objects(&cluster);
            assert!(pods + claims <= 2, "{pods} pods, {claims} claims");
        }
        assert!(
            fleet
                .handle
                .status()
                .borrow()
                .has_reason("a", Reason::LabelsChanged)
        );
        let creates = cluster.world(|world| world.calls("demo")["create"]);
        assert!(creates < 80, "{creates} creates in an hour");
        cluster.world(|world| world.set_replacing_labels(false));
        assert_eq!(at_target(&fleet).await.groups["a"].failures, 0);
        assert_eq!(objects(&cluster), (2, claims));
    }
}

/// A fake cluster on which reading the owner has the given result.
struct WithOwner {
    fake: FakeCluster,
    owner: Mutex<Result<Option<OwnerReference>, Failure>>,
}

#[async_trait]
impl Wrapper for WithOwner {
    fn inner(&self) -> &dyn Cluster {
        &self.fake
    }

    fn ownership(&self) -> Option<&dyn Ownership> {
        Some(self)
    }
}

#[async_trait]
impl Ownership for WithOwner {
    fn take_ownerless(&self) -> bool {
        self.fake.take_ownerless()
    }

    async fn own(&self, owner: &OwnerReference, pods: &PodFilter) -> Result<(), Failure> {
        self.fake.own(owner, pods).await
    }

    async fn owner_now(&self, _: &OwnerReference) -> Result<Option<OwnerReference>, Failure> {
        self.owner.lock().expect("no panic").clone()
    }
}

impl WithOwner {
    /// Starts a fleet of two executors with claims, and waits until it is at its target.
    async fn start() -> (Arc<Self>, Running) {
        let (fake, owner) = (healthy_cluster(), Mutex::new(Ok(None)));
        let cluster = Arc::new(Self { fake, owner });
        let builder = Fleet::builder("demo").config(with_claims());
        let builder = builder.owner(Some(cluster.create_owner("first")));
        let fleet = builder.group("a", 2, template()).start(cluster.clone());
        let fleet = fleet.expect("the fleet starts");
        at_target(&fleet).await;
        (cluster, fleet)
    }

    fn create_owner(&self, uid: &str) -> OwnerReference {
        let owner = OwnerReference {
            api_version: "apps/v1".to_owned(),
            kind: "Deployment".to_owned(),
            name: "app".to_owned(),
            uid: uid.to_owned(),
        };
        self.fake.world(|world| world.add_owner(uid));
        *self.owner.lock().expect("no panic") = Ok(Some(owner.clone()));
        owner
    }

    /// Deletes the owner, and waits for the garbage collector.
    async fn delete_owner(&self, uid: &str) {
        *self.owner.lock().expect("no panic") = Ok(None);
        self.fake.world(|world| world.delete_owner(uid));
        sleep(Duration::from_secs(120)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn malformed_pods_get_no_owner() {
    let (cluster, _fleet) = WithOwner::start().await;
    let malformed = [
        ("copy", "1-1", "a"),
        ("demo-exec-first", "first", "a"),
        ("demo-exec-1-9", "1-9", ""),
    ];
    for (name, executor, group) in malformed {
        let labels = [
            ("evenkeel.dev/fleet", "demo"),
            ("evenkeel.dev/executor", executor),
            ("evenkeel.dev/group", group),
        ];
        let created = (cluster.fake).world(|world| world.create_labelled(name, &labels));
        created.expect("a pod");
    }
    cluster.fake.world(|world| world.drop_owners());
    sleep(Duration::from_secs(60)).await;
    cluster.delete_owner("first").await;
    assert_eq!(objects(&cluster.fake), (malformed.len(), 0));
}

#[tokio::test(start_paused = true)]
async fn dropped_owner_is_restored() {
    let (cluster, fleet) = WithOwner::start().await;
    *cluster.owner.lock().expect("no panic") = Err(Failure::Forbidden);
    cluster.fake.world(|world| world.drop_owners());
    sleep(Duration::from_secs(20)).await;
    let problems = || Vec::from_iter(fleet.handle.status().borrow().problems.clone());
    assert_eq!(
        problems(),
        [Problem::OwnerNotSet {
            why: Failure::Forbidden
        }]
    );
    cluster.create_owner("first");
    sleep(Duration::from_secs(400)).await;
    assert_eq!(problems(), []);
    cluster.delete_owner("first").await;
    assert_eq!(objects(&cluster.fake), (0, 0));
}

/// `kubectl delete --cascade=orphan` keeps the executors. A reference to the deleted owner would
/// make the garbage collector delete them.
#[tokio::test(start_paused = true)]
async fn orphaned_executors_wait_for_a_new_owner() {
    let (cluster, _fleet) = WithOwner::start().await;
    cluster.fake.world(|world| world.drop_owners());
    cluster.delete_owner("first").await;
    assert_eq!(objects(&cluster.fake), (2, 2));
    cluster.create_owner("second");
    sleep(Duration::from_secs(20)).await;
    cluster.delete_owner("second").await;
    assert_eq!(objects(&cluster.fake), (0, 0));
}
